/*
 * stand_aside.h
 *	  When hooks let everything pass: the learner applies, a statement is tried, the extension's own
 *	  script runs, or there is no extension here.
 */
#ifndef PAXOS_BASE_STAND_ASIDE_H
#define PAXOS_BASE_STAND_ASIDE_H

#include "base/flag.h"

/* True while a statement is tried in a subtransaction that will be rolled back:
 * the dispatcher stands aside. */
extern bool paxos_trying;

/* The role that has issued the statement, while paxos_is_for_issuer() (base/trial.h). */
extern Oid paxos_trying_for;

/* The issuing role while a part of its statement is executed as another role (base/powers.c), else InvalidOid. */
extern Oid paxos_acting_for;

/* Set the flag, and restore what the first call has returned.  A user's function can nest them, with setval(). */
extern bool paxos_begin_trying(void);
extern void paxos_end_trying(bool outer);

/* In the extension's own script, which may do with paxos.kv what it likes. */
extern bool paxos_in_own_script(void);

/* Is the extension in this database? */
extern bool paxos_extension_here(void);

/* No more of users' code runs than in applying.  True in our workers, while a snapshot is sent, and within the macro. */
extern bool paxos_refuses_user_code;

#define PAXOS_WITHOUT_USER_CODE(statement) PAXOS_WITH_FLAG(paxos_refuses_user_code, true, statement)

/* A trial runs as another role than its issuer, and may enter only compiled functions (privileges/owner_privileges.c). */
extern bool paxos_trying_as_owner;

/* The elements of CREATE SCHEMA run as statements of another role than its issuer (ddl/origin/split_table.c). */
extern bool paxos_creating_as_schema_owner;

/* True in the learner process while it applies (hooks stand aside). */
extern bool paxos_applying;

/* And what it applies is not known chosen yet (learner/ahead.c). */
extern bool paxos_applying_ahead;

/* A statement of its own runs, in a subtransaction that is there to repeat it (writeset/repeat.c): for its
 * client this is no transaction block. */
extern bool paxos_attempting;

/* What this transaction reads from here on is read as it is: it has a snapshot of its
 * own choice. */
extern bool paxos_read_as_it_is;

/* The number of running event triggers that replicated DDL has fired (ddl/origin/events.c). */
extern int paxos_event_trigger_depth;

#endif /* PAXOS_BASE_STAND_ASIDE_H */
