/*
 * px_sequence.h
 *	  Ordered sequences: all nodes draw from one counter.
 *
 * The log records a *range* for each sequence: a start position, how many numbers are reserved from
 * there, and the *holder*, the one node that may hand them out.  The holder counts in memory.  Other
 * nodes ask it.  Each change of holder begins a new *term*, with a new range.
 *
 *	px_sequence.c			the numbers of a sequence, and the commands that change its range
 *	px_sequence_counter.c	the holder's counter, which answers requests
 *	px_sequence_call.c		the steps of one call of nextval() or setval()
 *
 * Invariants:
 *
 * Unique.  A counter is created at most once for a term, and hands out only reserved numbers.  The
 * next term starts where the counter stopped for good, or else after the whole range.  This depends
 * on no clock and no message.
 *
 * Dense.  Numbers are skipped only if a holder has lost its counter or does not answer, or if an
 * answer is lost.
 *
 * Ordered.  A call that begins after another has returned gets a later number.  A holder that was
 * replaced without its knowledge must therefore stop.  It serves for PX_SEQUENCE_LEASE_US after
 * somebody has seen its term in an up-to-date copy of the log, and a successor that took the sequence
 * by force waits that long.  This assumes that clocks run at about the same rate.
 */
#ifndef PX_SEQUENCE_H
#define PX_SEQUENCE_H

#include "px_fitness.h"

/* A successor waits a quarter longer, for clocks that drift. */
#define PX_SEQUENCE_LEASE_US UINT64_C(250000)
#define PX_SEQUENCE_TAKEOVER_US (PX_SEQUENCE_LEASE_US + PX_SEQUENCE_LEASE_US / 4)

/* A reservation doubles if the last one lasted less than PX_SEQUENCE_BATCH_US, and halves otherwise. */
#define PX_SEQUENCE_MIN_BATCH 32
#define PX_SEQUENCE_MAX_BATCH (UINT64_C(1) << 20)
#define PX_SEQUENCE_BATCH_US UINT64_C(500000)

/* After so many consecutive requests of one other node, the holder gives the sequence up. */
#define PX_SEQUENCE_STREAK 32

/* ---- numbers ---- */

typedef struct px_sequence_options
{
	int64_t increment; /* not 0 */
	int64_t min;
	int64_t max;
	bool cycle;
} px_sequence_options;

/* As last_value and is_called in PostgreSQL. */
typedef struct px_sequence_position
{
	int64_t value;
	bool called;
} px_sequence_position;

/* What DDL has said about a sequence. */
typedef struct px_sequence
{
	px_sequence_options options;
	uint64_t version;   /* from 1; rises with each change */
	uint64_t restarted; /* the version that set 'start' */
	px_sequence_position start;
	bool start_unknown; /* it was interleaved, and must start above the numbers of all nodes */
} px_sequence;

/* All zeroes until the sequence is first used. */
typedef struct px_range
{
	uint64_t term;
	px_node holder; /* 0: none */
	uint64_t token; /* from px_counters_expect() on the holder */
	bool forced;    /* an earlier holder may still be serving */
	uint64_t version;
	px_sequence_options options; /* of that version */
	px_sequence_position start;
	uint64_t reserved;
} px_range;

/* How many numbers follow the start; UINT64_MAX if there is no end. */
extern uint64_t px_range_capacity(const px_range *range);

/* The number with this index, which counts from 0 and is below the capacity. */
extern int64_t px_range_number(const px_range *range, uint64_t index);

/* The position after 'used' numbers. */
extern px_sequence_position px_range_position(const px_range *range, uint64_t used);

/* A position that no number handed out since the last restart is beyond. */
extern px_sequence_position px_sequence_bound(const px_sequence *sequence, const px_range *range);

/* ---- commands in the log ---- */

typedef enum px_range_action
{
	PX_RANGE_CLAIM = 1, /* begin the term after 'term', unless somebody else has */
	PX_RANGE_EXTEND,    /* reserve 'count' numbers in all for 'term' */
	PX_RANGE_SET,       /* setval() */
	PX_RANGE_START      /* give the position, if that is still unknown */
} px_range_action;

/* What is known about the holder of the term that a command ends. */
typedef enum px_term_end
{
	PX_TERM_LOST,     /* it has no counter, or there is no holder */
	PX_TERM_RELEASED, /* it has stopped after 'used' numbers */
	PX_TERM_SILENT    /* it does not answer */
} px_term_end;

typedef struct px_range_command
{
	px_range_action action;
	uint64_t term;
	px_term_end end;
	uint64_t used;
	px_node holder; /* CLAIM: 0 only returns the unused numbers */
	uint64_t token;
	uint64_t count;
	px_sequence_position position; /* SET, START */
} px_range_command;

/* Executes a command at its slot.  Returns false if it has no effect. */
extern bool px_range_apply(px_range *range, const px_sequence *sequence,
						   const px_range_command *command);

/* ---- the holder ---- */

typedef enum px_counter_verb
{
	PX_COUNTER_DRAW = 1,
	PX_COUNTER_RELEASE,
	PX_COUNTER_PEEK
} px_counter_verb;

/* The caller passes on what it has read in the log, so the holder never has to read it. */
typedef struct px_counter_request
{
	uint64_t id; /* of the sequence; not 0 */
	px_counter_verb verb;
	uint64_t count;
	uint64_t term;
	uint64_t token;
	uint64_t reserved;
	bool forced;
	bool fresh;    /* the caller has caught up with the log since its call began */
	px_usec stamp; /* and since it got this stamp from this term's counter; or 0 */
} px_counter_request;

typedef enum px_counter_result
{
	PX_COUNTER_GRANTED = 1, /* 'count' numbers from index 'used' on */
	PX_COUNTER_POSITION,    /* answer to PEEK */
	PX_COUNTER_EMPTY,       /* extend the range to 'count' */
	PX_COUNTER_UNCONFIRMED, /* the lease has run out: catch up, and ask again with 'stamp' */
	PX_COUNTER_WAIT,       /* for 'count' microseconds, until the predecessor's lease has run out */
	PX_COUNTER_RELEASED,   /* the term is over, after 'used' numbers */
	PX_COUNTER_SUPERSEDED, /* there is a later term */
	PX_COUNTER_UNKNOWN,    /* there is no counter for this term, and there will be none */
	PX_COUNTER_SILENT      /* no answer came; said by the caller's own node */
} px_counter_result;

typedef struct px_counter_answer
{
	px_counter_result result;
	uint64_t used;
	uint64_t count;
	px_usec stamp;
} px_counter_answer;

typedef struct px_counter
{
	uint64_t id; /* 0: free */
	px_usec touched_at;

	/* A claim of this node may be under way, for the term after 'claimed_after'. */
	uint64_t token; /* 0: none */
	uint64_t claimed_after;
	px_usec claimed_at;

	uint64_t term; /* 0: none yet */
	uint64_t used;
	uint64_t reserved;
	bool released;
	px_usec confirmed_at; /* no later term had been chosen by then */
	px_usec not_before;

	uint64_t batch;
	uint64_t wanted; /* the extension that was asked for last */
	px_usec wanted_at;

	px_node last_user;
	uint32_t streak;
} px_counter;

/* A node has a fixed number of these sets, and a sequence belongs to one of them.  Initially zeroes. */
#define PX_COUNTER_WAYS 8

typedef struct px_counters
{
	px_counter ways[PX_COUNTER_WAYS];
} px_counters;

/* A counter that had to make room.  Unless 'command' gets into the log, its numbers are skipped. */
typedef struct px_eviction
{
	uint64_t id; /* 0: none */
	px_range_command command;
} px_eviction;

/*
 * Prepares for a claim of the term after 'term', and returns the token for the command.  'new_token' is
 * not 0, and has never been passed on this node.  Concurrent claims of one node get the same token.
 */
extern uint64_t px_counters_expect(px_counters *set, uint64_t id, uint64_t term, uint64_t new_token,
								   px_usec now, px_eviction *eviction);

/* 'from' is 0 for a session of the holder itself. */
extern px_counter_answer px_counters_serve(px_counters *set, const px_counter_request *request,
										   px_node from, px_usec now);

/* ---- the caller ---- */

typedef enum px_call_kind
{
	PX_CALL_NEXTVAL = 1,
	PX_CALL_SETVAL,
	PX_CALL_LAST_VALUE
} px_call_kind;

typedef enum px_call_action
{
	PX_CALL_ASK = 1,  /* send 'request' to the range's holder, and call px_call_answered() */
	PX_CALL_CATCH_UP, /* wait for a read index */
	PX_CALL_SUBMIT,   /* wait until 'command' is applied here; a CLAIM needs its token first */
	PX_CALL_SLEEP,    /* for 'sleep_us' */
	PX_CALL_GATHER,   /* as SUBMIT, after setting the position from those of all nodes */
	PX_CALL_DONE,
	PX_CALL_EXHAUSTED /* the sequence has reached its end */
} px_call_action;

typedef struct px_call_step
{
	px_call_action action;
	px_counter_request request;
	px_range_command command;
	px_usec sleep_us;
} px_call_step;

/* The caller sets the first group, and zeroes the rest. */
typedef struct px_call
{
	px_call_kind kind;
	uint64_t id;
	px_node self;
	uint64_t count; /* NEXTVAL: at most so many; then how many were granted */
	px_usec stamp;  /* or 0; of an earlier call in the term of the first step's range, if the
					* node has caught up since that answer, and the range was read after that */
	px_sequence_position position; /* SETVAL; the result of LAST_VALUE */

	px_grade own_grade; /* these two are set before each step */
	px_grade holder_grade;

	uint64_t index; /* the result of NEXTVAL, in the range that was passed with the answer */
	bool done;
	bool fresh;
	px_counter_answer answer; /* the last one, and the term that it is about */
	uint64_t answer_term;
	bool answer_handled;
} px_call;

/*
 * The next step.  If one fails, the call is abandoned.  Unless the call is done, 'sequence' and 'range'
 * must have been read from this node's tables after the previous step.  For the first step an older
 * copy of the range will do.
 */
extern px_call_step px_call_next(px_call *call, const px_sequence *sequence, const px_range *range);
extern void px_call_answered(px_call *call, const px_range *range, const px_counter_answer *answer);

/* How long to wait for the answer of a holder with this grade, given the election timeout. */
extern px_usec px_call_patience_us(px_grade holder, px_usec timeout_us);

#endif /* PX_SEQUENCE_H */
