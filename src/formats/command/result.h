/*
 * result.h
 *	  What a command did and answered, and how that is written (command/result.c).
 */
#ifndef PAXOS_COMMAND_RESULT_H
#define PAXOS_COMMAND_RESULT_H

#include "base/compat.h"
#include "core/px_base.h"

/* What one operation of a list did. */
typedef struct PaxosResultPart
{
	int64 table_id; /* in a transaction; else 0, and the result has it */
	bool applied;
	bool existed;
	char *previous;
	char *current;
} PaxosResultPart;

/*
 * Failed with 40001: the command has had no effect, is not remembered, and can be sent again.  If
 * column_name is there, because nothing was known of a value of that column, which is in 'detail';
 * in a transaction, constraint_name is the number of the operation, from 0 through all lists.
 */
typedef struct PaxosCommandResult
{
	bool failed;        /* the command itself failed: error fields say how */
	bool applied;       /* of a transaction: its comparisons held */
	bool existed;       /* a row with the key existed before the command */
	px_slot decided_at; /* the slot */
	int64 table_id;     /* 0 for DDL and transactions */
	bool replayed;      /* remembered under a request id, not executed now */
	char *previous;     /* row before as JSON text, NULL if none */
	char *current;      /* row after as JSON text, NULL if none */
	int n_parts;        /* of the list that ran: one for each operation */
	PaxosResultPart *parts;
	uint64 call;   /* as in the command that had the request id */
	uint64 reader; /* with that, or 0: the role whose policies have shown the rows, as a digest */
	/* failed: */
	int sqlstate;  /* ERRCODE_... */
	char *message; /* the rest may be NULL */
	char *detail;
	char *hint;
	char *schema_name;
	char *table_name;
	char *column_name;
	char *datatype_name;
	char *constraint_name;
	bool unreadable; /* not sent: the session may no longer read the rows (keyed/recheck.c) */
} PaxosCommandResult;

extern char *paxos_result_encode(const PaxosCommandResult *result, Size *len);
extern bool paxos_result_decode(const char *bytes, Size len, PaxosCommandResult *result);

extern void paxos_result_of_error(const ErrorData *edata, int64 table_id,
								  PaxosCommandResult *result);

/* Raise the error a failed result describes; never returns. */
extern void paxos_result_raise(const PaxosCommandResult *result) pg_attribute_noreturn();

#endif /* PAXOS_COMMAND_RESULT_H */
