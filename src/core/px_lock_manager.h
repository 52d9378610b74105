/*
 * px_lock_manager.h
 *	  One node's part in cluster-wide row locks (protocol.md § 6.4).
 *
 * Every call may produce actions, which the caller takes with px_locks_next() before it makes the next call.
 * Messages to one node must arrive in order, unless px_locks_lost() is called on one of the two nodes.
 */
#ifndef PX_LOCK_MANAGER_H
#define PX_LOCK_MANAGER_H

#include "px_lock_appoint.h"
#include "px_lock_table.h"

typedef enum px_lock_action_kind
{
	PX_LOCK_SEND,
	PX_LOCK_REPLY, /* a message that need not stay in order */
	PX_LOCK_WAKE   /* a request of message.lock.owner is decided */
} px_lock_action_kind;

typedef struct px_lock_action
{
	px_lock_action_kind kind;
	px_node to;
	px_lock_message message;
} px_lock_action;

/* One block of memory, given by the caller.  It holds no pointers. */
typedef struct px_locks px_locks;

extern size_t px_locks_bytes(uint32_t capacity);

/* 'instance' is a random number below 2^62 that tells this start of the node from others.  'secret' is one that is never sent. */
extern px_locks *px_locks_init(void *memory, uint32_t capacity, px_node self, uint64_t instance,
							   uint64_t secret);

extern bool px_locks_next(px_locks *l, px_lock_action *action);

/*
 * To be called before any other function that changes something.  The node has applied this slot, and its learner has
 * been working on the next command for 'command_us'.
 */
extern void px_locks_observe(px_locks *l, px_slot applied, px_usec command_us, px_usec now);

/* ---- transactions of this node ---- */

/* Requests a lock, given by key, table, owner, modes, scope and flags.  Returns its id, or 0 if memory is full. */
extern uint64_t px_locks_request(px_locks *l, const px_lock *request);

/*
 * The state of the owner's requests from this id on: refused if one is, else waiting if one is.  If all are
 * granted, *slot is what the node must have applied.  The locks of a node that was unfit are requested again, so a
 * granted one can be waiting later, and then be refused.
 */
extern px_lock_state px_locks_state(px_locks *l, uint32_t owner, uint64_t from_id, px_slot *slot);

/* Releases or withdraws them.  'committed' is a slot by which the transaction has committed, or 0. */
extern void px_locks_release(px_locks *l, uint32_t owner, uint64_t from_id, px_slot committed);

/*
 * Others may learn that the owner has ended before it releases its locks; or this no longer holds.  Meanwhile these refuse no
 * request.  Managers before version 7 do not understand that.
 */
extern void px_locks_ending(px_locks *l, uint32_t owner, bool ending);

/* Would that request have to wait for the answer of another node? */
extern bool px_locks_needs_message(px_locks *l, const px_lock *request);

/*
 * The owner, a number below 2^30, will probably make this request soon.  Asks to keep the lock ahead, so that the request
 * needs no message.  A row must follow its intent lock.  The owner must give these locks back when it ends, or earlier.
 *
 * An implicit lock stands for requests for any rows of its table.  Managers before version 7 do not understand that.
 */
extern void px_locks_keep_ahead(px_locks *l, const px_lock *request);

/* Unless 'all', only those that were asked for after the last table. */
extern void px_locks_give_back_ahead(px_locks *l, uint32_t owner, bool all);

/*
 * May another transaction have locked this row?  If not, the holder of an implicit lock may add the row to its own
 * list, provided that no other call is made in between.  Otherwise it must hold a lock on the row while it does so.
 */
extern bool px_locks_is_marked(px_locks *l, uint64_t key);

/*
 * Takes a question: does the list of lock.owner have lock.key in one of lock.modes?  The caller looks, at any
 * later time, and passes the answer.  A list may be dropped only after its implicit locks have been released.
 */
extern bool px_locks_next_inquiry(px_locks *l, px_lock_message *inquiry);
extern void px_locks_answer_inquiry(px_locks *l, px_lock_message inquiry, bool held);

/* ---- fitness ---- */

/* Nodes are judged from the first request or call of this on, on any of them.  Until then no message is sent. */
extern void px_locks_activate(px_locks *l);
extern const px_roster *px_locks_roster(const px_locks *l);

/* Should this node, which leads in that ballot, hand over to that one? */
extern bool px_locks_prefers(const px_locks *l, px_ballot ballot, px_node node);

/* ---- other nodes, and time ---- */

extern void px_locks_receive(px_locks *l, px_node from, const px_lock_message *m);

/* Messages between this node and that one may have been lost. */
extern void px_locks_lost(px_locks *l, px_node node);

/* To be called at the time that it returns, and when the view changes or a first request is made. */
extern px_usec px_locks_tick(px_locks *l, const px_lock_view *view);

/* The node that grants locks, or 0; and the locks.  Only the manager knows those of other nodes. */
extern px_node px_locks_manager(const px_locks *l);
extern px_lock_table *px_locks_table(px_locks *l);

#endif /* PX_LOCK_MANAGER_H */
