/*
 * wait.h
 *	  What a session sends to the log and waits for (session/wait.c, session/read_wait.c).
 */
#ifndef PAXOS_SESSION_WAIT_H
#define PAXOS_SESSION_WAIT_H

#include "utils/uuid.h"

#include "core/px_base.h"

/*
 * Queue an encoded command and wait for its outcome.  Returns the result bytes,
 * palloc'd in the current context, with the deciding slot in *decided_at.
 * Raises (docs/errors.md):
 *	57P03	not decided within paxos.statement_timeout and never numbered
 *	57014	cancelled while still in the queue (definitely not sent)
 *	40003	numbered, and no result came back: time-out, cancel, termination,
 *			restart of a worker; DETAIL gives request_id when not NULL
 *	53400	queue memory full;	54000 larger than PX_MAX_COMMAND_BYTES
 *	55000	not preloaded, no cluster, quarantined, removed; also if that came about while
 *			the session waited, and then the command never takes effect
 * The caller holds no lock on a consensus table.  Commands about leases and locks are 'urgent' (session/cells.h).
 */
extern char *paxos_submit(const char *command, Size len, bool urgent, const pg_uuid_t *request_id,
						  Size *result_len, px_slot *decided_at);

/*
 * The same of a statement that changes definitions, which may take long at its slot:
 * paxos.statement_timeout counts only while the learner has nothing to apply.
 */
extern char *paxos_submit_definition(const char *command, Size len, const pg_uuid_t *request_id,
									 Size *result_len, px_slot *decided_at);

/* A command of this session's statement has been decided; whoever looks at it
 * clears it (keyed/plan.c). */
extern bool paxos_command_decided;

/*
 * The same of a write set, which gets an origin batch and a slot of its own.
 * Returns NULL if the learner has given this session its turn: interrupts are then
 * held, and the session calls paxos_queue_end_turn() when its transaction has ended.
 * Also raises 40001 if the learner had to end the transaction (session/doomed.h).
 * 'meanwhile' is called when the set is on its way, and must not fail.
 */
extern char *paxos_submit_set(const char *command, Size len, bool may_be_left,
							  void (*meanwhile)(void), Size *result_len, px_slot *decided_at);

/*
 * With 'may_be_left' that 40001 may also mean that the set is on its way without its transaction.  Asked
 * once, when that has been rolled back; the next call is then to hear what has become of the set:
 * its result, as above.  If it is certified, the learner has applied it.
 */
extern bool paxos_set_was_left(void);
extern char *paxos_submit_hear(Size *result_len, px_slot *decided_at);

extern void paxos_queue_end_turn(void);

/*
 * The same of a part of a write set that is on its way there: never "unknown", for it
 * has no effect by itself.
 */
extern char *paxos_submit_part(const char *command, Size len, bool urgent, Size *result_len);

/*
 * The same without waiting: the answer has to be taken before anything else is sent, or it is lost.
 * NULL: there is none to take.
 */
extern void paxos_submit_part_ahead(const char *command, Size len);
extern char *paxos_submit_part_answer(Size *result_len);

/*
 * Give a command to the proposer, if that takes it soon, and do not wait for what
 * becomes of it; or, if 'decided', wait a little for that, too.  Returns whether it has come so far.  If the
 * proposer has not taken it by then it does so later, unless this session sends something else before.
 * Raises nothing; for a transaction that is being aborted, or has just ended.
 */
extern bool paxos_submit_and_leave(const char *command, Size len, bool decided);

/* Is that command still waiting for the proposer? */
extern bool paxos_submit_is_queued(void);

/* Has the client's current message queued a command in the current transaction? */
extern bool paxos_statement_has_sent(void);

/* 57P03 if this node cannot apply the log. */
extern void paxos_refuse_if_stuck(void);

/* Why nothing is being decided, as far as this node can tell: a sentence, palloc'd. */
extern char *paxos_why_undecided(void);

/*
 * Wait until this node has applied every write acknowledged anywhere before
 * the call; returns the slot.  The caller takes its snapshot afterwards.
 * Errors as above (a read is never "unknown": 57P03 on time-out).
 */
extern px_slot paxos_wait_read_index(void);

/*
 * The same without a message, if this node holds a read lease and paxos.lease_reads is on.  That relies on clocks,
 * so it is for ordinary reads, and not for what must be right whatever they do.
 */
extern px_slot paxos_wait_up_to_date(void);

/*
 * When this session sent its last write that has reached its slot; 0: never.  This node has applied all
 * that any node had applied by then.
 */
extern px_usec paxos_caught_up_at(void);

/* Wait until this node has applied 'upto'; 57P03 on time-out.  Or until 'deadline'
 * (CLOCK_BOOTTIME): false if it has not by then. */
extern void paxos_wait_applied(px_slot upto);
extern bool paxos_applied_in_time(px_slot upto, px_usec deadline);

/* The same of every write acknowledged anywhere before the call. */
extern bool paxos_caught_up_in_time(px_usec deadline);

/*
 * The same as paxos_wait_up_to_date(), for a caller that has seen this node to be a member.  It reads no catalog, so
 * it needs no transaction.
 */
extern bool paxos_up_to_date_in_time(px_usec deadline);

/* For the learner, which cannot wait for itself: has it applied the read index that an earlier call has asked for? */
extern bool paxos_poll_read_index(void);

/*
 * The highest slot at which definitions have been changed here.  Above the applied watermark:
 * that change is about to become visible, or has just become so.
 */
extern px_slot paxos_queue_defined(void);

/* A read index this node asked for at 'since' or later (CLOCK_BOOTTIME); false: none. */
extern bool paxos_queue_fresh(px_usec since, px_slot *index);

#endif /* PAXOS_SESSION_WAIT_H */
