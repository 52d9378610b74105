/*
 * functions.h
 *	  What plain statements (keyed/plan.c) and paxos_txn() (keyed/txn.c) share
 *	  with the other functions that users call (keyed/functions.c).
 */
#ifndef PAXOS_KEYED_FUNCTIONS_H
#define PAXOS_KEYED_FUNCTIONS_H

#include "fmgr.h"
#include "utils/jsonb.h"
#include "utils/timestamp.h"

#include "command/command.h"
#include "command/result.h"

/*
 * The same for a function, with the request id in its last argument; sent again while its
 * conditions meet values that nothing was known of (keyed/known.c).  False: a table was altered
 * meanwhile, nothing was done, and the call is to be made anew.
 */
extern bool paxos_api_call(FunctionCallInfo fcinfo, int request_arg, PaxosCommand *command,
						   PaxosCommandResult *result, px_slot *slot);

/* For a function that waits for what its caller is to see then: a member, and 25001 under one snapshot
 * for all statements. */
extern void paxos_api_begin_read(const char *function);

/* How long a function waits that is asked to wait so long: a statement that waits holds back vacuum. */
#define PAXOS_LONGEST_WAIT_US (UINT64CONST(10) * 60 * 1000000)
extern px_usec paxos_wait_us(const Interval *wait);

/* Like text_to_cstring(), but raises 22021 for a zero byte or invalid text, which PostgreSQL's casts can produce. */
extern char *paxos_api_cstring(const text *argument);

/* May the caller see whole rows of this table? */
extern bool paxos_may_see_rows(Oid relid);

/* The image of a row in a result, as jsonb; null if there is none or it is not for the
 * caller. */
extern void paxos_api_image(const char *json, bool visible, Datum *value, bool *isnull);

/*
 * A keyed operation from JSON, as the functions take it, checked: names, types, the
 * caller's privileges, row security.  'what' is the word for the row or the condition
 * in messages; a condition may be NULL.
 */
extern void paxos_api_insert(PaxosKeyedOp *op, PaxosVerb verb, Oid relid, const char *what,
							 Jsonb *new_row);
extern void paxos_api_upsert(PaxosKeyedOp *op, Oid relid, const char *what, Jsonb *new_row);
extern void paxos_api_update(PaxosKeyedOp *op, Oid relid, Jsonb *key_json, Jsonb *set_json,
							 const char *what, Jsonb *condition_json);

/* DELETE, EXISTS, ABSENT, GET: those that give the row nothing. */
extern void paxos_api_look(PaxosKeyedOp *op, PaxosVerb verb, Oid relid, Jsonb *key_json,
						   const char *what, Jsonb *condition_json);

#endif /* PAXOS_KEYED_FUNCTIONS_H */
