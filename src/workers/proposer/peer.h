/*
 * peer.h
 *	  One libpq connection of the proposer to another node (or to its own), as
 *	  a state machine that never blocks.
 *
 * What is sent on it: proposer/message.h.  What happens to it: proposer/peer_events.h.
 */
#ifndef PAXOS_PROPOSER_PEER_H
#define PAXOS_PROPOSER_PEER_H

#include "libpq-fe.h"
#include "utils/uuid.h"

#include "acceptor/divergence.h"
#include "base/log_rate.h"
#include "base/shmem.h"
#include "net/login.h"

typedef enum PaxosPeerState
{
	PAXOS_PEER_WAITING, /* not connected; next try at retry_at */
	PAXOS_PEER_CONNECTING,
	PAXOS_PEER_PREPARING, /* connected; statements are prepared, then it greets */
	PAXOS_PEER_UP
} PaxosPeerState;

/* Who has been UP for so long is there for good, as far as anybody can tell. */
#define PAXOS_PEER_STEADY_US 1000000

/* Messages in flight on one connection. */
#define PAXOS_MAX_PENDING 4096

typedef enum PaxosMessageKind
{
	PAXOS_MESSAGE_STATEMENTS, /* preparing the statements */
	PAXOS_MESSAGE_GREET,
	PAXOS_MESSAGE_INTRODUCE,
	PAXOS_MESSAGE_PREVOTE,
	PAXOS_MESSAGE_PREPARE,
	PAXOS_MESSAGE_ACCEPT_SLOTS,
	PAXOS_MESSAGE_HANDOVER,
	PAXOS_MESSAGE_LOOK,
	PAXOS_MESSAGE_DIGESTS,
	PAXOS_MESSAGE_MAIL,
	PAXOS_MESSAGE_FORWARD_BATCHES
} PaxosMessageKind;

/* What was sent and is not answered: what the core wants echoed and does not travel. */
typedef struct PaxosPending
{
	PaxosMessageKind kind;
	uint32 bytes;
	px_ballot ballot;
	uint64 stream;
	px_slot w;
	px_usec sent_at;
	px_usec leases_us;
	bool commands; /* a Forward with batches */
} PaxosPending;

/* Parameters of one message. */
#define PAXOS_MAX_PARAMS 16

/* A message that waits for the connection to come up (forwarding only). */
typedef struct PaxosParked
{
	struct PaxosParked *next;
	int len;
	char bytes[FLEXIBLE_ARRAY_MEMBER];
} PaxosParked;

typedef struct PaxosPeer
{
	px_node node;
	bool forwarding; /* no stream: it carries Forward only, to the leader, */
	bool mail;       /* or only the messages of the mailbox */
	char conninfo[PX_MAX_CONNINFO];

	PaxosPeerState state;
	PaxosLogin *login; /* while CONNECTING */
	PGconn *conn;      /* from PREPARING on */
	px_usec deadline;  /* of CONNECTING, PREPARING */
	px_usec retry_at;  /* while WAITING */
	int failures;      /* since the last time it was UP for a while */
	px_usec up_at;     /* when it was UP last */

	bool decodes;        /* its wal_level is logical, as it has answered the last greeting */
	px_usec reported_up; /* 'up_at' when it was told the same of this node (logical/decoding.c) */

	bool told_up;   /* UP has been reported and DOWN has not */
	bool tell_down; /* DOWN is owed */

	/* unsent and unanswered */
	bool unsent;         /* libpq could not write everything */
	uint64 unsent_bytes; /* at most this much */
	uint64 pending_bytes;
	int n_commands_pending; /* Forwards with batches, not answered */
	int pending_first;
	int n_pending;
	PaxosPending *pending; /* ring */
	PGresult *answer;      /* row of the oldest, its Sync not seen yet */
	PGresult *lent;        /* an event points into it */
	px_entry *entries;     /* of the promise lent */
	PaxosParked *parked;
	uint64 parked_bytes;

	bool refused;   /* the last login failed, although the server accepts connections */
	bool sql_error; /* the last failure was an error the other server
								 * raised, not a lost connection */
	char last_error[PAXOS_ERROR_TEXT]; /* "" when all is well */
	uint64 error_count;                /* changes with each failure */
	PaxosLogRate said;                 /* failures in the server's log, lately */
	bool said_down;                    /* the last line there says that it failed */
	px_usec answered_at;               /* last answer to anything; 0: never */
	px_usec awaited_since; /* forwarding: when the wait for the next answer began, or 0 */
	int silences;          /* how often it was cut because that wait was too long */

	PaxosDivergence divergence; /* the member's state beside this node's */
	bool comparing;             /* digests are sent and not answered */
	bool asked;                 /* what it is like has been asked and not answered */
	px_usec asked_at;           /* when */
	PaxosLook look;             /* as it answered last */

	px_ballot noted_promised; /* what the proposer has made known of it last */
	px_usec noted_at;
} PaxosPeer;

/* Of the random part of each back-off; set once before any peer is created. */
extern void paxos_peer_seed(uint64 seed);

/* palloc'd in the current context; connects at the first tick. */
extern PaxosPeer *paxos_peer_create(px_node node, const char *conninfo, bool forwarding,
									px_usec now);

/* Close without a word and free. */
extern void paxos_peer_destroy(PaxosPeer *peer);

/* Close the connection, give the reason, try again after a back-off. */
extern void paxos_peer_cut(PaxosPeer *peer, const char *why, px_usec now);

/* Close the connection, nothing being wrong with it, and connect again at once. */
extern void paxos_peer_renew(PaxosPeer *peer, px_usec now);

/* Connect at once, whatever the back-off says (the node was heard of). */
extern void paxos_peer_hurry(PaxosPeer *peer, px_usec now);

/* A message has been given to libpq; there is room for one (PAXOS_MAX_PENDING). */
extern PaxosPending *paxos_peer_pending_add(PaxosPeer *peer, PaxosMessageKind kind, uint64 bytes);

/* Push what libpq holds; false and cut when the connection is broken. */
extern bool paxos_peer_push(PaxosPeer *peer, px_usec now);

/* The last event has been dealt with: free what it pointed into. */
extern void paxos_peer_drop_lent(PaxosPeer *peer);

/* Is a HandOver on its way, not answered yet? */
extern bool paxos_peer_handing_over(const PaxosPeer *peer);

/* WL_SOCKET_* to wait for; 0 and PGINVALID_SOCKET when there is no socket. */
extern uint32 paxos_peer_interest(const PaxosPeer *peer, pgsocket *sock);

/* Raised whenever any peer's socket may have changed: wait event sets built at
 * another value are stale. */
extern uint64 paxos_peer_sockets_generation;

#endif /* PAXOS_PROPOSER_PEER_H */
