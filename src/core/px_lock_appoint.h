/*
 * px_lock_appoint.h
 *	  The messages about row locks, and the leader's choice of the lock manager (protocol.md § 6.4).
 */
#ifndef PX_LOCK_APPOINT_H
#define PX_LOCK_APPOINT_H

#include "px_fitness.h"
#include "px_lock_table.h"
#include "px_quorum.h"

/* The term of one lock manager.  Epochs are ordered by ballot and number; all zeros is none. */
typedef struct px_lock_epoch
{
	px_ballot ballot;
	uint32_t number;
	px_node manager;
	uint16_t n_members; /* nodes that must report their locks before any is granted */
} px_lock_epoch;

/*
 * An APPOINT or EXCLUDE has the leader's time in lock.key, the time of the node's last CALL in lock.id, and in lock.slot
 * what the node should have applied.  The STATUS that answers it has that lock.key, the node's instance in lock.id, its
 * applied watermark in lock.slot, and the milliseconds spent on its current command in lock.owner.  Release 1.2 sends only
 * the instance of all these, and ignores CALL and RATING.
 */
typedef enum px_lock_message_kind
{
	PX_LOCK_MSG_APPOINT, /* leader to a member of the epoch */
	PX_LOCK_MSG_EXCLUDE, /* leader to another node */
	PX_LOCK_MSG_STATUS,  /* to the leader; count: requests so far, lock.flags: below */
	PX_LOCK_MSG_LOCK, /* to the manager: a request, or a lock that is held from an earlier epoch */
	PX_LOCK_MSG_REPORTED, /* all of the latter have been sent; lock.slot: the last commit */
	PX_LOCK_MSG_RELEASE,  /* of lock.owner from lock.id on; lock.slot: its commit */
	PX_LOCK_MSG_ANSWER,   /* manager to the node of a request; count: the marks that belong to it */
	PX_LOCK_MSG_PROBE,    /* manager to a node that blocks a NOWAIT request; lock.slot: a number */
	PX_LOCK_MSG_PROBED,   /* the same back, after all releases so far */
	PX_LOCK_MSG_MARK, /* manager to the node of implicit lock lock.id: lock.key is locked already */
	PX_LOCK_MSG_INQUIRE, /* the same: has lock.owner the row, in one of lock.modes?  lock.slot: a number */
	PX_LOCK_MSG_INQUIRED, /* the same back; lock.modes: 0 if it has not */
	PX_LOCK_MSG_CALL, /* on the sender's own connection, to show that this works; lock.id: its time */
	PX_LOCK_MSG_RATING, /* before an APPOINT or EXCLUDE: node lock.owner has the grade 'count' */
	PX_LOCK_MSG_RECALL, /* manager to the node of a kept lock */
	PX_LOCK_MSG_ENDING, /* to the manager: the locks of lock.owner get or lose that one of lock.flags */
	PX_LOCK_MSG_KINDS
} px_lock_message_kind;

#define PX_LOCK_STATUS_LOST 0x01     /* messages of this epoch may have been lost */
#define PX_LOCK_STATUS_IN_USE 0x02   /* always set; a leader of 1.2 becomes idle without it */
#define PX_LOCK_STATUS_CALLS 0x04    /* the node sends CALL */
#define PX_LOCK_STATUS_BEHIND 0x08   /* it has not applied what it should have */
#define PX_LOCK_STATUS_BAD_LINK 0x10 /* it has lately failed to reach a fit node */
#define PX_LOCK_STATUS_MAJORITY 0x20 /* it is connected to a majority of the voters */
#define PX_LOCK_STATUS_DRAINING 0x40 /* it is about to stop, and wants no role */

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
	px_slot pending;    /* likewise: the commands that it has received will have slots up to here */
	px_usec timeout_us; /* a node that is silent for so long loses its locks */
	px_usec lag_us;     /* and one that stalls or lags for so long; 0: never */
	px_usec heartbeat_us;
	bool draining;    /* this node is about to stop */
	bool keeps_keyed; /* all members can keep a table for keyed operations */
	const px_config *config;
	int n_connected; /* members that this node is connected to, including itself */
	px_node connected[PX_MAX_MEMBERS];
} px_lock_view;

extern bool px_lock_view_connected(const px_lock_view *view, px_node node);

/* The average time between two ticks. */
extern px_usec px_lock_view_interval_us(const px_lock_view *view);

typedef struct px_lock_peer
{
	px_node node;
	bool voter;
	bool member; /* of the current epoch */
	bool next_member;
	uint8_t flags;            /* of its last status */
	uint64_t instance;        /* 0: not heard yet */
	px_usec call_time;        /* by its own clock */
	px_usec fit_at;           /* when it was last judged fit */
	px_usec read_at;          /* it has read the appointment of that time */
	uint32_t requests;        /* as it last reported them */
	uint32_t requests_before; /* when the current window began */
	px_fitness fitness;
} px_lock_peer;

/* The leader's state. */
typedef struct px_lock_appointer
{
	px_node self;
	px_ballot ballot;
	px_fitness_limits limits;
	px_lock_epoch epoch;
	bool renew;         /* a new epoch is needed */
	bool due;           /* that has been noticed, and it begins ... */
	px_slot due_at;     /* ... when this slot is chosen */
	px_usec settled_at; /* due_at rises until then; 0: it is final */
	px_usec window_at;
	px_usec ticked_at;
	px_slot required; /* a majority had applied this a moment before sampled_at, */
	px_slot sampled;  /* and this by then */
	px_usec sampled_at;
	int n_peers;
	px_lock_peer peers[PX_MAX_MEMBERS + 1]; /* first the leader, which may have been removed */
} px_lock_appointer;

/* This node has become the leader.  It was last told 'roster', by node 'former' at 'told_at'. */
extern void px_lock_appointer_begin(px_lock_appointer *a, const px_lock_view *view,
									const px_roster *roster, px_node former, px_usec told_at,
									px_usec now);

/* A STATUS or a CALL. */
extern void px_lock_appointer_hear(px_lock_appointer *a, px_node from, const px_lock_message *m,
								   px_usec now);

/* Judges all nodes, and begins a new epoch if one is needed.  'late_us' is by how much this call is overdue. */
extern void px_lock_appointer_tick(px_lock_appointer *a, const px_lock_view *view, px_usec late_us,
								   px_usec now);

/* Is the leader itself draining or in trouble, and would this node do better? */
extern bool px_lock_appointer_prefers(const px_lock_appointer *a, px_node node);

#endif /* PX_LOCK_APPOINT_H */
