/*
 * px_message.h
 *	  The messages between nodes, as structs.  How they travel (SQL calls over
 *	  libpq, or the simulator's network) is not the core's business.
 *
 * Cluster uuid, protocol version and "from" are checked by the glue before a
 * message reaches the core; see acceptor/procedures.c.
 *
 *	message		protocol.md		from -> to
 *	PreVote		§ 3.1			pre-candidate -> every voter
 *	Prepare		§ 3.3			candidate or leader -> every member (opens a stream)
 *	Accept		§ 4				leader -> every member; without values: heartbeat
 *	Vote		§ 4.1			acceptor -> origin of a slot that it has accepted
 *	HandOver	§ 3.6			leader -> target
 *	Forward		§ 5, § 9		origin -> leader: origin batches, read-index request
 *	Fetch		§ 4, § 8		learner -> any member
 *
 * Values inside messages are px_bytes that point into the sender's or the
 * transport's memory and are valid for the call only.
 */
#ifndef PX_MESSAGE_H
#define PX_MESSAGE_H

#include "px_value.h"

/* One log entry.  'chosen' entries outrank every ballot (§ 4). */
typedef struct px_entry
{
	px_slot slot;
	px_ballot ballot;
	bool chosen; /* durably marked as known chosen */
	px_bytes value;
} px_entry;

/* Why something was refused; px_refusal_name() gives the word. */
typedef enum px_refusal
{
	PX_REFUSED_NOT = 0,
	PX_REFUSED_BALLOT,    /* promised is higher */
	PX_REFUSED_STREAM,    /* stream number not above the last of this ballot,
								 * or not the open stream */
	PX_REFUSED_POSITION,  /* first slot does not continue the stream */
	PX_REFUSED_LEASE,     /* a live lease stands for another leader */
	PX_REFUSED_TRUNCATED, /* this log is cut above the asker's watermark:
								 * catch up first */
	PX_REFUSED_RESTART,   /* restarted less than a readable lease ago */
	PX_REFUSED_REMOVED,   /* the asker is known to be removed (§ 7); it is
								 * final, node ids are not used again */
	PX_REFUSED_NOT_VOTING /* this node may not vote (not a voter, amnesic, no
								 * cluster, fsync off) */
} px_refusal;

extern const char *px_refusal_name(px_refusal r);

/*
 * ---- read leases (§ 9.3) ----
 *
 * A set of nodes that needs no configuration.  Nodes that share a bit are listed together, which can only
 * lengthen a wait.
 */
typedef uint64_t px_holders;

#define PX_ALL_HOLDERS UINT64_MAX

static inline px_holders
px_holder_bit(px_node node)
{
	return UINT64_C(1) << node % 64;
}

static inline bool
px_is_listed(px_holders holders, px_node node)
{
	return (holders & px_holder_bit(node)) != 0;
}

/* These nodes may hold a lease for so long after the message is received.  All zero: nobody. */
typedef struct px_leases
{
	px_holders holders;
	px_usec us;
} px_leases;

/* These numbers are part of the protocol. */
typedef enum px_lease_wish
{
	PX_LEASE_NONE,
	PX_LEASE_IF_NEAR,
	PX_LEASE_ALWAYS
} px_lease_wish;

typedef struct px_grant
{
	px_usec asked_at; /* px_accepted.asked_at, from this stream */
	px_usec us;       /* the lease lasts so long from then; 0: none is granted */
	bool recall;      /* the receiver is to return its lease */
} px_grant;

typedef struct px_prevote
{
	px_node from;
	px_slot chosen; /* the candidate's chosen watermark */
} px_prevote;

typedef struct px_prevote_reply
{
	px_refusal refusal; /* PX_REFUSED_NOT: yes */
	px_ballot promised;
	px_slot chosen; /* the voter's chosen watermark */
	px_slot truncated;
	px_slot config; /* slot of the newest configuration it has recorded as
								 * chosen; with PX_REFUSED_REMOVED that one, or an
								 * earlier one, removed the asker */
} px_prevote_reply;

typedef struct px_prepare
{
	px_node from;
	px_ballot ballot;
	uint64_t stream;    /* grows with each opening in one ballot */
	px_slot w;          /* the sender's chosen watermark */
	px_ballot handover; /* ballot of the leader that handed over, or 0 */
} px_prepare;

/*
 * The answer to Prepare.  A promise carries the entries above w, in slot
 * order, at most PX_MAX_WINDOW of them and none above w + PX_MAX_WINDOW;
 * 'last' is the highest slot in the log at all, so that the leader knows when
 * it must open the stream again with a higher w (px_proposer.c, reopening).
 */
typedef struct px_promise
{
	px_refusal refusal;
	px_ballot ballot;   /* echoed */
	uint64_t stream;    /* echoed */
	px_ballot promised; /* what stands now */
	px_slot w;          /* echoed */
	px_slot chosen;
	px_slot truncated;
	px_slot last;     /* highest slot in the log; 0: empty */
	px_slot config;   /* newest configuration recorded, as in px_prevote_reply */
	px_leases leases; /* that this acceptor remembers */
	uint16_t n_entries;
	const px_entry *entries;
} px_promise;

/* What the leader tells a follower that asked for a read index (§ 9). */
typedef struct px_read_answer
{
	uint64_t incarnation; /* the asker's */
	uint64_t seq;         /* every request up to this one is answered; 0: none */
	px_slot index;
} px_read_answer;

/*
 * A vote in a ballot: the acceptor has durably accepted every slot up to 'accepted', except those that
 * the leader knew to be chosen when their stream began.
 */
typedef struct px_vote
{
	px_node from;
	px_ballot ballot;
	px_slot accepted;
} px_vote;

/* What an Accept says about early learning (§ 4.1).  All zero: nothing. */
typedef struct px_early
{
	px_slot upto;        /* up to here the receiver may count the votes itself */
	px_slot config;      /* slot of the configuration whose votes count */
	px_slot leader_vote; /* px_vote.accepted of the leader's acceptor */
	uint32_t vote_to;    /* who wants the receiver's vote, a bit for each index in the members
								 * of that configuration */
} px_early;

typedef struct px_accept
{
	px_node from;
	px_node to; /* does not travel: the receiver sets it */
	px_ballot ballot;
	uint64_t stream;
	px_slot first; /* slot of values[0]; with no values the slot that
								 * comes next in this stream */
	uint16_t n_values;
	const px_bytes *values;
	px_slot config_at;   /* the receiver sets it, with px_accept_config_at():
								 * first slot of these that holds a configuration, or 0 */
	px_slot chosen;      /* the leader's chosen watermark */
	px_usec sent_at;     /* leader's clock, strictly growing; echoed */
	px_usec lease_us;    /* what the acceptor shall grant; 0: nothing */
	bool lease_readable; /* only from a leader of release 1.2, which serves reads under it */
	px_slot truncatable; /* durably applied on every live member */
	px_read_answer read;
	px_early early;
	px_leases leases;
	px_grant grant;
	px_lease_wish wish; /* does not travel: the receiver sets it */
} px_accept;

extern px_slot px_accept_config_at(const px_accept *m);

typedef struct px_accepted
{
	px_refusal refusal;
	px_ballot ballot; /* echoed */
	uint64_t stream;  /* echoed */
	px_ballot promised;
	px_slot first;   /* first slot of the open stream */
	px_slot next;    /* next slot it expects */
	px_slot applied; /* applied here */
	px_slot durable; /* durably applied here (for truncation) */
	px_slot truncated;
	px_slot config;     /* newest configuration recorded, durably: the leader
								 * counts these (§ 7) */
	px_usec sent_at;    /* echoed */
	px_usec leases_us;  /* px_accept.leases.us, echoed */
	px_lease_wish wish; /* PX_LEASE_NONE: it holds no read lease */
	px_usec asked_at;   /* with a wish: the receiver's clock */
	bool watched;       /* sessions there wait for what others change: the receiver sets it */
	bool unused;        /* nobody reads or writes there: the same */
} px_accepted;

typedef struct px_handover
{
	px_node from;
	px_node to;
	px_ballot ballot; /* the leader's, which it no longer uses */
} px_handover;

/*
 * Origin batches on their way to the leader, in ascending sequence without
 * holes.  'resend': take the mark back to the first of these (§ 5).
 */
typedef struct px_forward
{
	px_node from;
	uint64_t incarnation;
	bool resend;
	uint16_t n_batches;
	const px_bytes *batches;
	uint64_t read_seq;  /* a read index is wanted, request number; 0: no */
	px_slot chosen;     /* what the origin knows to be chosen */
	px_usec back_in_us; /* sessions of the last batch will send more within so long of
								 * their results (px_group_commit.c); 0: not known */
} px_forward;

#endif /* PX_MESSAGE_H */
