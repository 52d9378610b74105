/*
 * retry.h
 *	  Statements that change definitions, begun anew until they have been carried out or have
 *	  failed for a reason of their own.
 */
#ifndef PAXOS_DDL_ORIGIN_RETRY_H
#define PAXOS_DDL_ORIGIN_RETRY_H

#include "catalog/objectaddress.h"

#include "base/utility.h"
#include "command/command.h"

/*
 * Look at the statement, try it and send it, beginning with the names that were typed.  True: that
 * was it, or it is nothing for us.  False: it was overtaken, and nothing was done.
 */
typedef bool (*PaxosDdlAttempt)(PaxosUtility *u, void *arg);

/*
 * Attempts until one has come to its end; 40001 if others change definitions without an end for
 * longer than paxos.statement_timeout.
 */
extern void paxos_ddl_until_done(PaxosUtility *u, PaxosDdlAttempt attempt, void *arg);

/* An error by which a name, or what the statement refers to, went to somebody quicker. */
extern bool paxos_ddl_was_overtaken(const ErrorData *error);

/* In an attempt: 25006, and who is no member; 25001 where it cannot be part of a transaction. */
extern void paxos_ddl_begin_statement(PaxosUtility *u, const char *what);

/*
 * In an attempt, before it tries a change of the object: a trial would fail on a catalog row that another transaction
 * has changed.  False: DDL has been applied while it waited for the lock, and nothing was done.
 */
pg_nodiscard extern bool paxos_ddl_lock_before_trial(const ObjectAddress *object);

/*
 * The same for a table, and possibly those below it, on all nodes.  Sessions that come later then stay behind the statement,
 * although its trial releases its locks.  The caller has checked the user's privileges, and holds no lock on the table.
 */
pg_nodiscard extern bool paxos_ddl_lock_tables_before_trial(Oid table, LOCKMODE mode, bool below);

/* In an attempt: PaxosDdlOp.unseen, for a command that a later attempt will send. */
extern int64 paxos_ddl_unseen(void);

/*
 * In an attempt, which returns the answer: send it, wait, raise what it failed with.  False: what
 * it was tried on was changed meanwhile, and nothing was done.  In a transaction it is carried out
 * at once, and sent by the commit.
 */
pg_nodiscard extern bool paxos_ddl_submit(PaxosDdlOp *op);

/* In an attempt of an autocommit statement: what it does from here on is a transaction. */
extern void paxos_ddl_continue_as_transaction(void);

/*
 * In an attempt: makes the statement part of a transaction, locks its tables, and keeps the other nodes from changing them until that
 * ends.  False: as above.
 */
pg_nodiscard extern bool paxos_ddl_reserve(const PaxosDdlOp *op);

#endif /* PAXOS_DDL_ORIGIN_RETRY_H */
