/*
 * px_lock_appoint.h
 *	  The messages about row locks, and the leader's choice of the lock manager (protocol.md § 6.4).
 */
#ifndef PX_LOCK_APPOINT_H
#define PX_LOCK_APPOINT_H

#include "px_lock_table.h"

/* The term of one lock manager.  Epochs are ordered by ballot and number; all zeros is none. */
typedef struct px_lock_epoch
{
	px_ballot ballot;
	uint32_t number;
	px_node manager;
	uint16_t n_members; /* nodes that must report their locks before any is granted */
} px_lock_epoch;

typedef enum px_lock_message_kind
{
	PX_LOCK_MSG_APPOINT, /* leader to a member of the epoch */
	PX_LOCK_MSG_EXCLUDE, /* leader to another node */
	PX_LOCK_MSG_STATUS, /* to the leader; count: requests so far, lock.id: instance, lock.flags: below */
	PX_LOCK_MSG_LOCK, /* to the manager: a request, or a lock that is held from an earlier epoch */
	PX_LOCK_MSG_REPORTED, /* all of the latter have been sent; lock.slot: the last commit */
	PX_LOCK_MSG_RELEASE,  /* of lock.owner from lock.id on; lock.slot: its commit */
	PX_LOCK_MSG_ANSWER,   /* manager to the node of a request; count: the marks that belong to it */
	PX_LOCK_MSG_PROBE,    /* manager to a node that blocks a NOWAIT request; lock.slot: a number */
	PX_LOCK_MSG_PROBED,   /* the same back, after all releases so far */
	PX_LOCK_MSG_MARK, /* manager to the node of implicit lock lock.id: lock.key is locked already */
	PX_LOCK_MSG_INQUIRE, /* the same: has lock.owner the row, in one of lock.modes?  lock.slot: a number */
	PX_LOCK_MSG_INQUIRED, /* the same back; lock.modes: 0 if it has not */
	PX_LOCK_MSG_KINDS
} px_lock_message_kind;

#define PX_LOCK_STATUS_LOST 0x01   /* messages of this epoch may have been lost */
#define PX_LOCK_STATUS_IN_USE 0x02 /* the node has locks or requests */

typedef struct px_lock_message
{
	uint8_t kind;
	uint32_t count; /* a node numbers its messages to the manager from 1 in each epoch */
	px_lock_epoch epoch;
	px_lock lock;
} px_lock_message;

#define PX_LOCK_MESSAGE_BYTES 61

extern void px_lock_message_put(const px_lock_message *m, uint8_t *to);

/* Returns false if the bytes are no valid message. */
extern bool px_lock_message_get(const uint8_t *from, size_t len, px_lock_message *m);

/* Negative, zero or positive as 'a' is older than 'b', the same, or newer. */
extern int px_lock_epoch_compare(const px_lock_epoch *a, const px_lock_epoch *b);

/* What the proposer knows. */
typedef struct px_lock_view
{
	px_node leader;     /* 0: unknown */
	px_ballot ballot;   /* if this node is the leader */
	px_slot chosen;     /* likewise */
	px_slot read_index; /* likewise: another node may have committed slots up to here */
	px_usec timeout_us; /* a node that is silent for so long loses its locks */
	int n_connected;    /* members that this node is connected to, including itself */
	px_node connected[PX_MAX_MEMBERS];
} px_lock_view;

typedef struct px_lock_peer
{
	px_node node;
	bool member;       /* of the current epoch */
	uint64_t instance; /* 0: not heard yet */
	px_usec heard_at;
	uint32_t requests;        /* as it last reported them */
	uint32_t requests_before; /* when the current window began */
} px_lock_peer;

/* The leader's state.  All zeros is an idle one, which sends nothing. */
typedef struct px_lock_appointer
{
	px_lock_epoch epoch;
	bool active;
	bool renew;     /* a new epoch is needed */
	bool due;       /* that has been noticed, and it begins ... */
	px_slot due_at; /* ... when this slot is chosen */
	px_usec used_at;
	px_usec window_at;
	px_usec ticked_at;
	int n_peers;
	px_lock_peer peers[PX_MAX_MEMBERS];
} px_lock_appointer;

extern void px_lock_appointer_hear(px_lock_appointer *a, px_node from,
								   const px_lock_message *status, px_usec now);

/* Begins a new epoch if one is needed.  Returns whether the epoch is to be announced to a->peers. */
extern bool px_lock_appointer_tick(px_lock_appointer *a, px_node self, const px_lock_view *view,
								   px_usec now);

#endif /* PX_LOCK_APPOINT_H */
