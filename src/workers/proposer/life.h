/*
 * life.h
 *	  One life of the proposer (proposer/proposer.c): its connections to the members, and each event's
 *	  way through the core, whose actions are carried out in their order.
 */
#ifndef PAXOS_PROPOSER_LIFE_H
#define PAXOS_PROPOSER_LIFE_H

#include <signal.h>

#include "lib/stringinfo.h"
#include "storage/latch.h"

#include "acceptor/configuration.h"
#include "core/px_proposer.h"
#include "proposer/peer.h"

/* Waited for: latch, postmaster, each member's stream and mail, the forwarding connection. */
#define PAXOS_MAX_EVENTS (2 * PX_MAX_MEMBERS + 3)

/* The connection that carries the mailbox's messages to one member (proposer/mail.c). */
typedef struct PaxosMailRoute
{
	PaxosPeer *peer;
	StringInfoData waiting; /* encoded messages, until it is up */
	bool overflowed;
	uint64 errors;        /* its error_count when a loss was last reported */
	px_usec member_up_at; /* of the member's stream, when last looked at */
	px_usec moved_at;     /* when it last had an answer, or nothing to wait for */
	px_usec reported_at;  /* a loss, because it did not move */
} PaxosMailRoute;

/* One life. */
typedef struct PaxosLife
{
	MemoryContext context;
	MemoryContext pass_context; /* reset in every pass that used it */
	px_proposer *core;
	px_update update;
	px_usec wake_at;
	px_usec now;
	px_usec begun_at;

	px_node self;
	pg_uuid_t cluster_id;
	uint64 incarnation;
	uint64 identity_generation; /* as last looked at */
	px_config config;
	bool may_vote;
	px_usec unled_at; /* it may vote, and had never promised anything */
	bool removed;     /* as last published: no member any more */

	px_local local; /* as last told to the core */
	bool local_told;
	bool read_told; /* PX_EV_READ sent and not answered by READ_SENT */

	int n_members;
	PaxosMember members[PX_MAX_MEMBERS]; /* of 'config' */
	int n_peers;
	PaxosPeer *peers[PX_MAX_MEMBERS];
	PaxosPeer *forward;   /* to the leader, NULL if there was never another */
	px_usec forwarded_at; /* commands, last */
	uint64 own_errors;    /* own acceptor's error_count when last looked */
	int n_mail;
	PaxosMailRoute mail[PX_MAX_MEMBERS];

	/* as last published */
	px_role role;
	px_ballot ballot;
	px_node leader;
	px_slot chosen;
	bool ready;
	px_slot counted_proposed;           /* n_proposals counts up to it */
	px_usec proposed_at[PX_MAX_WINDOW]; /* by slot, as a ring: those in flight */
	bool had_majority;                  /* a majority was connected when last looked at */
	bool said_partition;                /* the server's log says that none is */
	bool status_stale;                  /* a connection came or went */
	px_usec status_at;                  /* paxos_shared->peers written then */
	px_usec row_locks_at;               /* the row lock manager gets its next tick then */
	px_usec make_room_at;               /* an unfit leader does not hand over before */
	px_usec compare_at;                 /* digests are to be compared then */

	/* hand-over at the end */
	bool ending;
	px_usec end_by;

	/* waiting */
	WaitEventSet *set;
	uint64 set_generation;
	int n_waited;
	PaxosPeer *waited[PAXOS_MAX_EVENTS];
	int waited_at[PAXOS_MAX_EVENTS];
	uint32 waited_for[PAXOS_MAX_EVENTS];
} PaxosLife;

/* The loop of a life looks at SIGTERM by itself.  False while it may wait in a transaction. */
extern volatile sig_atomic_t paxos_in_life;

/* Is this node a member?  In a transaction. */
extern PaxosMembership paxos_look_up_membership(void);

/*
 * Connections to the members as they are now; those that stay are kept unless
 * their address changed.
 */
extern void paxos_load_peers(PaxosLife *life);

/* NULL: no member. */
extern PaxosPeer *paxos_find_peer(PaxosLife *life, px_node node);

/* Run one event through the core and do what it says. */
extern void paxos_step(PaxosLife *life, px_event *ev);

/* The same for an event that has a node at most. */
extern void paxos_step_simple(PaxosLife *life, px_event_kind kind, px_node node);

#endif /* PAXOS_PROPOSER_LIFE_H */
