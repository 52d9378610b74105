/*
 * queue.h
 *	  Sessions waiting for the log: commands on their way to the proposer,
 *	  results on their way back, and requests for a read index.
 *
 * One cell per backend (indexed by its number in ProcGlobal), guarded by
 * paxos_queue_lock; command and result bytes live in a bounded dsa area inside
 * the main shared memory segment.  The life of a cell:
 *
 *	FREE -> QUEUED		session: command in the queue, proposer's latch set
 *	QUEUED -> FREE		session: withdrawn by cancel or time-out; a definite
 *						"never sent", because numbering and leaving the queue
 *						are one locked step
 *	QUEUED -> NUMBERED	proposer: in origin batch (incarnation, sequence, index)
 *	NUMBERED -> DONE	learner: result, never-took-effect, or unknown
 *	NUMBERED -> FREE	session gave up (cancel, time-out, exit): outcome unknown;
 *						the generation moves on, so a late result is dropped
 *	DONE -> FREE		session took it
 *
 * of a write set that is certified, besides (writeset/propose.c):
 *
 *	NUMBERED -> TURN	learner: commit now
 *	TURN -> COMMITTING	session: from here on it is certain to end, one way or the other
 *	TURN -> DONE		learner: not taken in time; outcome unknown to the session
 *	COMMITTING -> FREE	session, when its transaction has ended
 */
#ifndef PAXOS_SESSION_QUEUE_H
#define PAXOS_SESSION_QUEUE_H

#include "nodes/pg_list.h"

#include "core/px_message.h"

typedef enum PaxosReplyKind
{
	PAXOS_REPLY_RESULT,    /* result bytes, see command/command.h */
	PAXOS_REPLY_NEVER,     /* the command never took effect and never will */
	PAXOS_REPLY_NO_MEMBER, /* nor this one, because this node is no member any more */
	PAXOS_REPLY_UNKNOWN    /* decided, perhaps, but the result is lost */
} PaxosReplyKind;

/* ---- learner side ---- */

/* Its transaction changes a definition at this slot; said before it commits. */
extern void paxos_queue_defines(px_slot slot);

/* This node has left its cluster; the slots of the next one begin anew. */
extern void paxos_queue_forget_definitions(void);

/* ---- learner side, after its transaction has committed ---- */

/* The result of the command that (cell, generation) submitted and that stands at (incarnation, sequence, index). */
typedef struct PaxosDelivery
{
	uint32 cell;
	uint64 generation;
	uint64 incarnation;
	uint64 sequence;
	uint32 index;
	px_slot decided_at;
	char *result;
	Size len;
	bool awaited; /* paxos_queue_deliver() sets it: the cell has not moved on */
} PaxosDelivery;

/* A list of these. */
extern void paxos_queue_deliver(List *deliveries);

/*
 * The turn of a session whose write set stands at (incarnation, sequence).  Give:
 * false if nobody waits for it any more.  Withdraw: false if it has been taken.
 * Taken: it is committing, or has just ended; over: it has ended.
 */
extern bool paxos_queue_give_turn(uint32 cell, uint64 generation, uint64 incarnation,
								  uint64 sequence);
extern bool paxos_queue_turn_taken(uint32 cell, uint64 generation);
extern bool paxos_queue_turn_over(uint32 cell, uint64 generation);
extern bool paxos_queue_withdraw_turn(uint32 cell, uint64 generation);

/*
 * The set is applied without its session, which cannot know: its outcome is unknown.  Unless it has left
 * the set to the log (session/wait.c): then it waits for the result.
 */
extern void paxos_queue_disown(uint32 cell, uint64 generation);

/* A new learner: turns its predecessor gave are withdrawn.  False: one is taken and not over. */
extern bool paxos_queue_withdraw_turns(void);

/* The cell of the session that has taken its turn and not ended it, and its generation; or -1. */
extern int paxos_queue_committer(uint64 *generation);

/*
 * Cells numbered (incarnation, <= last), or in an older incarnation, that still
 * wait will get no result any more (the learner restarted between its
 * transaction and the delivery, or a batch of theirs was executed elsewhere):
 * their outcome is unknown.
 */
extern void paxos_queue_lost(uint64 incarnation, uint64 last);

/*
 * A new incarnation's first batch has been applied; before it the state of this
 * origin was (old_incarnation, old_last).  Waiting cells of incarnations below
 * new_incarnation: numbered at or below old_last of old_incarnation, or in an
 * incarnation before it -> unknown; all others -> never took effect.  With
 * PAXOS_NO_MORE_INCARNATIONS the configuration applied is one without this node.
 */
#define PAXOS_NO_MORE_INCARNATIONS PG_UINT64_MAX
extern void paxos_queue_settle(uint64 old_incarnation, uint64 old_last, uint64 new_incarnation);

/*
 * This node takes part no more, and nothing more is applied here: nobody waits for what
 * cannot come.  Those in the queue are never sent.  Numbered commands are unknown, unless
 * the configuration that removed this node was applied with all before it, and so none of
 * them (settled).
 */
extern void paxos_queue_reject_waiting(bool settled);

/*
 * Does any session of this node wait for anything, be it for what others change?  Only a hint: a
 * session that begins to wait for an applied watermark wakes the learner.
 */
extern bool paxos_queue_anyone_waits(void);

/*
 * Wake the learner because more slots are known chosen: not while it gathers them and no session
 * waits.  A session that begins to wait just then wakes it itself, or waits for a slot that is yet
 * to be chosen.
 */
extern void paxos_wake_learner_for_chosen(void);

/* This node accepts a value for the slot: the learner may go ahead with it (learner/ahead.c). */
extern void paxos_wake_learner_for_proposed(px_slot slot);

/* Wake sessions that wait for an applied watermark or a read index.  After every
 * publication of paxos_shared->applied. */
extern void paxos_queue_applied(px_slot applied);

/* ---- proposer side ---- */

/* A new proposer process: read requests its predecessor had sent are to be sent
 * again, and what was forwarded to that one is dropped (its origin sends again). */
extern void paxos_queue_proposer_started(void);

/*
 * Move queued commands into the batch being written, oldest first, as long as
 * they fit, numbering each (incarnation, sequence, index) in the same locked
 * step.  Returns how many.  A command larger than the batch has room for ends
 * the batch, except as its first.  *back_in_us is for PX_EV_BATCH.
 */
extern int paxos_queue_drain(px_batch_writer *w, uint64 incarnation, uint64 sequence,
							 uint32 soft_max_bytes, bool only_urgent, px_usec *back_in_us);
extern bool paxos_queue_pending(void);
extern bool paxos_queue_has_urgent(void);

/* Read-index requests: is one waiting that no request sent covers? */
extern bool paxos_queue_read_wanted(void);
extern void paxos_queue_read_sent(uint64 read_seq);
extern void paxos_queue_read_done(uint64 read_seq, px_slot index);

/*
 * Forwarded batches from other nodes, put here by paxos.forward() and taken by
 * the proposer.  False: full.
 */
extern bool paxos_queue_put_forward(const px_forward *f);

/* Takes the oldest; bytes are palloc'd in the current context. */
extern bool paxos_queue_take_forward(px_forward *f);

extern Size paxos_queue_shmem_size(void);
extern void paxos_queue_shmem_init(void);

/*
 * For operators: cells that are not FREE, and bytes of commands, results and
 * forwarded batches that lie outside of cells.  Both are 0 when nobody waits.
 */
extern void paxos_queue_in_use(uint64 *cells, uint64 *bytes);

#endif /* PAXOS_SESSION_QUEUE_H */
