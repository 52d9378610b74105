/*
 * session.h
 *	  Sessions with a time to live, as functions use them that act in the name of one.
 */
#ifndef PAXOS_LEASES_SESSION_H
#define PAXOS_LEASES_SESSION_H

#include "command/command.h"
#include "core/px_base.h"

/*
 * The session that a call names; or, if it names none, this connection's own, which is opened if
 * there is none yet.  It lives, is the caller's, and this node is its keeper: if that takes a command
 * it is sent and waited for here.  The call is a sign of life.  Errors: 55000 over or unknown; 42501
 * another role's; 25001 as for paxos_session_may_wait(); and those of paxos_submit().
 */
extern int64 paxos_session_use(bool named, int64 session);

/*
 * What is left of this node's promise that nobody has ended the session, from now on; 0: there is
 * none at the moment, or never will be again.  Memory only, and no sign of life.
 */
extern px_usec paxos_session_left(int64 session);

/*
 * The same by a backend that waits in the name of the session, once a second at least: a sign of life
 * of its client, who is looked for first, and so a call like others: if one on another node has made that
 * the keeper, this node becomes it again.  Is the client gone, the next CHECK_FOR_INTERRUPTS() ends the
 * backend.
 */
extern px_usec paxos_session_waits(int64 session);

/*
 * 25001 unless a function may send commands and wait here: in a transaction that has changed or locked
 * consensus tables others would wait for it, and under one snapshot for all statements it would not see
 * what it has waited for.  An ordinary block is no obstacle, and ROLLBACK does not undo what was done.
 */
extern void paxos_session_may_wait(const char *function);

/*
 * Makes 'op' an operation on the session's row, provided that the session lives and is still the one that this node
 * knows: by the command's slot another role may have opened one with that number.  Raises an error if the current user
 * may not act for it.
 */
extern void paxos_session_require(PaxosKeyedOp *op, int64 session);

/* Like a foreign key, keeps this transaction from committing after the session's end.  Errors: 55000 over or unknown; 42501 another role's. */
extern void paxos_session_refer_to(int64 session);

/* Is it one of this connection's own sessions? */
extern bool paxos_session_is_own(int64 session);

/*
 * A connection may use its own sessions whatever role it has taken since, as it may its advisory locks.  Code that
 * maintenance runs may not, because nobody has chosen to call it.
 */
extern bool paxos_session_skips_role_check(int64 session);

/* This connection's own session, if it has one, ends: DISCARD ALL. */
extern void paxos_session_discard(void);

/*
 * The session to which this connection's advisory locks belong, opened if there is none; of no role's
 * business.  If it 'holds' some, and the session is lost, this ends the connection.  For a transaction that
 * may hold locks that the learner needs; errors as of paxos_row_submit_part().  And: it ends, with what it has.
 */
extern int64 paxos_session_for_locks(bool holds);
extern void paxos_session_discard_locks(void);

/* Would a new lease for advisory locks get another time to live than the present one? */
extern bool paxos_session_locks_have_other_ttl(void);

/* This connection has locks by it, and so must not outlive it; or has none any more. */
extern void paxos_session_holds_locks(bool holds);

#endif /* PAXOS_LEASES_SESSION_H */
