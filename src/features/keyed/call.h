/*
 * call.h
 *	  A call of paxos_cas() or a related function, and the two ways to carry it out (keyed/call.c).
 */
#ifndef PAXOS_KEYED_CALL_H
#define PAXOS_KEYED_CALL_H

#include "fmgr.h"

#include "command/result.h"
#include "keyed/columns.h"

/* An operation as the caller has given it: without defaults, and for an insert perhaps without a key. */
typedef struct PaxosCallOp
{
	PaxosVerb verb;
	int64 token; /* for PAXOS_VERB_HOLDS, which has nothing else */
	PaxosApiTable *table;
	Relation rel; /* open until the call is sent or done */
	PaxosChecked checked;
	PaxosApiList key;
	PaxosApiList row;
	PaxosApiList sets;
	PaxosApiList conditions;
} PaxosCallOp;

typedef struct PaxosCall
{
	/* From the function. */
	const char *function;
	FunctionCallInfo fcinfo;
	int request_arg;
	void (*parse)(struct PaxosCall *call); /* adds the operations; again for each attempt */
	bool
		is_txn; /* the result has a part for each operation, and says whether the comparisons held */
	ErrorContextCallback *context; /* or NULL */

	/* From 'parse'.  Without is_txn, the result is that of the first operation behind the comparisons. */
	List *ops; /* the comparisons, what runs if they hold, and what runs otherwise */
	int n_comparisons;
	int n_then; /* initially 1 */
	int at;     /* the operation at hand, for the context of errors; or -1 */

	bool alone;      /* the statement consists of the call, and is a transaction of its own */
	bool needs_rows; /* otherwise the result has none */
	PaxosCommandResult result;
	px_slot slot; /* 0: none, or not known yet */
} PaxosCall;

static inline PaxosCallOp *
paxos_call_op(const PaxosCall *call, int n)
{
	return list_nth(call->ops, n);
}

/* For 'parse'.  The first function opens the table. */
extern PaxosCallOp *paxos_call_add(PaxosCall *call, PaxosVerb verb, Oid relid);
extern void paxos_call_add_token(PaxosCall *call, int64 token);

/* Sets 'result' and 'slot'.  A failed result is the caller's to raise; other errors are raised here. */
extern void paxos_call_run(PaxosCall *call);

#endif /* PAXOS_KEYED_CALL_H */
