/*
 * missed_ddl.h
 *	  Whether a statement was planned without DDL that had already returned (session/missed_ddl.c).
 */
#ifndef PAXOS_SESSION_MISSED_DDL_H
#define PAXOS_SESSION_MISSED_DDL_H

#include "core/px_base.h"

/* ---- the learner ---- */

/* DDL up to 'slot' may have returned before this node had applied it.  'announced': the node had been told of it. */
extern void paxos_missed_record(px_slot slot, bool announced);

/* ---- the statement at hand ---- */

/* It is about to be planned.  The first function keeps an earlier moment of the same request. */
extern void paxos_plan_begin(void);
extern void paxos_plan_begin_anew(void);

/* No statement is under way. */
extern void paxos_plan_forget(void);

/*
 * Does this node know of DDL that the plan may lack?  Then the statement has to wait for the log.  Otherwise *as_of is the
 * condition for a command that is sent now (PaxosCommand.as_of).
 */
extern bool paxos_plan_is_in_doubt(px_slot *as_of);

/*
 * To be called when the node has applied everything that was acknowledged before the statement began.  Returns false if the
 * statement has to be planned again.  'after_any_ddl': that is so after all DDL, not only after DDL that the node has missed.
 * Raises 42501 if the session's SET ROLE has relied on a membership that had been revoked.
 */
extern bool paxos_plan_confirm(bool after_any_ddl);

/* Has the root been up to date since the start, if this is a further database?  The second function waits for that. */
extern bool paxos_missed_root_is_known(void);
extern bool paxos_missed_await_root(px_usec deadline);

/* A session has seen this node to be up to date.  That of a user also waits for the root; 57P03. */
extern void paxos_missed_node_is_current(void);

/* This session has done so since its login.  The hook is called each time, and may end the session (roles/login.c). */
extern bool paxos_session_has_caught_up;
extern void (*paxos_caught_up_hook)(void);

/* ---- the transaction ---- */

/* The statement adds to the write set, and its plan has not been confirmed. */
extern void paxos_plan_writes(void);

/* Is one of these plans known to be outdated? */
extern bool paxos_writes_are_outdated(void);

/* Raises 57P03 if so.  Returns the condition for the write set, or 0 if it needs none. */
extern px_slot paxos_writes_as_of(void);

/* They are confirmed or undone. */
extern void paxos_writes_forget(void);

#endif /* PAXOS_SESSION_MISSED_DDL_H */
