/*
 * px_failure.h
 *	  Deciding that a command which no member can apply has failed (protocol.md § 6.3).
 */
#ifndef PX_FAILURE_H
#define PX_FAILURE_H

#include "px_quorum.h"

/* What a node has durably recorded about a command.  The numbers are stored. */
typedef enum px_record
{
	PX_RECORD_NONE = 0,
	PX_RECORD_PROMISED = 1,  /* this node does not apply it */
	PX_RECORD_FAILED = 2,    /* every member with tables has promised */
	PX_RECORD_ORDERED = 3,   /* failed by an operator; some member may not know yet */
	PX_RECORD_SETTLED = 4,   /* failed by an operator, and every member knows */
	PX_RECORD_OVERRULED = 5, /* failed by an operator, but these tables may have its effects */
} px_record;

/* What a member reports about a command.  The numbers are sent. */
typedef enum px_stance
{
	PX_STANCE_UNKNOWN = 0,    /* no answer */
	PX_STANCE_WITNESS = 1,    /* it has no tables */
	PX_STANCE_PENDING = 2,    /* it has not reached the slot, or is working on it */
	PX_STANCE_FAILING = 3,    /* it cannot apply the slot, and keeps trying */
	PX_STANCE_PROMISED = 4,   /* it cannot apply the command, and has stopped trying */
	PX_STANCE_UNFLUSHED = 5,  /* it has applied the command; a crash would undo that */
	PX_STANCE_APPLIED = 6,    /* it has applied the command durably */
	PX_STANCE_PASSED = 7,     /* it is past the slot, and does not know the outcome */
	PX_STANCE_FAILED = 8,     /* the command has failed */
	PX_STANCE_ORDERED = 9,    /* the command has failed by an operator's order */
	PX_STANCE_OVERRULED = 10, /* the same, and its tables have yet to be replaced */
	PX_STANCE_EARLIER = 11    /* it has promised for an earlier command of the slot */
} px_stance;

/* Where a node stands.  Read in this order: durable and applied, the record, truncated. */
typedef struct px_failure_status
{
	bool witness;
	bool failing; /* at the slot in question */
	px_slot durable;
	px_slot applied;
	px_record record;
	bool promised_earlier; /* for an earlier command of that slot */
	px_slot truncated;
} px_failure_status;

extern px_stance px_failure_stance(const px_failure_status *s, px_slot slot);

/* Does the record make the command a failed one when its slot is applied? */
extern bool px_record_fails(px_record record);

/* May the record of a command in that slot be deleted? */
extern bool px_record_expired(px_record record, px_slot slot, px_slot truncated);

/*
 * After a crash: the highest slot that this node may have applied and lost again.  'promised' is
 * whether it has a promise for the slot after 'applied'.
 */
extern px_slot px_failure_lost_up_to(px_slot applied, px_slot log_end, bool promised);

/* The command at which this node fails. */
typedef struct px_failure
{
	px_node self;
	uint32_t error;         /* its SQLSTATE */
	px_node set_origin;     /* for a write set; 0: any other command */
	bool of_machine;        /* the error says nothing about the command */
	bool may_have_applied;  /* before a crash */
	bool applied_elsewhere; /* a member was seen to have applied it */
	bool promised;
} px_failure;

/* One for each other node that is a member now, or was one at the slot. */
typedef struct px_report
{
	px_node node;
	bool elector;   /* it is in the configuration that governs the slot */
	bool answered;  /* false for a witness that is away, too */
	bool overruled; /* by any order: its tables are about to be replaced */
	px_stance stance;
	uint32_t error;   /* PROMISED, EARLIER: its own; FAILED, ORDERED, OVERRULED: the result */
	uint32_t earlier; /* EARLIER: the index of that command */
} px_report;

typedef enum px_failure_step
{
	PX_FAILURE_RETRY,    /* try the slot again */
	PX_FAILURE_BEHIND,   /* the same, but another member has applied it: a snapshot would do */
	PX_FAILURE_PROMISE,  /* record PROMISED, and look at the reports again */
	PX_FAILURE_JOIN,     /* record PROMISED for the command of px_failure_earliest(), too */
	PX_FAILURE_WAIT,     /* ask again later */
	PX_FAILURE_RELEASE,  /* delete the promise, and try the slot again */
	PX_FAILURE_SNAPSHOT, /* keep the promise, and load a snapshot from beyond the slot */
	PX_FAILURE_FAIL,     /* record FAILED */
	PX_FAILURE_FOLLOW    /* record ORDERED */
} px_failure_step;

/* The result of a command for which members report different errors: XX000. */
#define PX_ERROR_MIXED UINT32_C(0xA28)

/* What to do next.  *error is the result of the command, for FAIL and FOLLOW. */
extern px_failure_step px_failure_next(const px_failure *f, const px_report *reports, int n,
									   uint32_t *error);

/* The report of a promise for the first of the earlier commands; NULL: there is none. */
extern const px_report *px_failure_earliest(const px_report *reports, int n);

typedef enum px_order_result
{
	PX_ORDER_TAKEN,      /* record ORDERED */
	PX_ORDER_NOT_STUCK,  /* the caller's own answer: it fails at no command of that slot */
	PX_ORDER_APPLIED,    /* *who has applied the command */
	PX_ORDER_PENDING,    /* *who answers, and has not failed at the slot */
	PX_ORDER_WRITE_SET,  /* *who is its origin, and may have committed it */
	PX_ORDER_NO_MAJORITY /* of the voters of 'config' answers */
} px_order_result;

/* An operator wants the command failed.  'config' is the newest that this node knows. */
extern px_order_result px_failure_order(const px_failure *f, const px_report *reports, int n,
										const px_config *config, uint32_t *error, px_node *who);

/* This node is told of an operator's order: its record from now on. */
extern px_record px_failure_told(px_record record, px_slot slot, px_slot applied);

#endif /* PX_FAILURE_H */
