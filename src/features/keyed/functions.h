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

#include "keyed/call.h"

/* For a function that waits for what its caller is to see then: a member, and 25001 under one snapshot
 * for all statements. */
extern void paxos_api_begin_read(const char *function);

/* The same for one that reads with snapshots of its own.  Any isolation level will do if nothing else reads in the transaction. */
extern void paxos_api_begin_wait(const char *function);

/* How long a function waits that is asked to wait so long: a statement that waits holds back vacuum. */
#define PAXOS_LONGEST_WAIT_US (UINT64CONST(10) * 60 * 1000000)
extern px_usec paxos_wait_us(const Interval *wait);

/* Like text_to_cstring(), but raises 22021 for a zero byte or invalid text, which PostgreSQL's casts can produce. */
extern char *paxos_api_cstring(const text *argument);

/* The image of a row in a result, as jsonb; null if there is none or it is not for the
 * caller. */
extern void paxos_api_image(const char *json, bool visible, Datum *value, bool *isnull);

/*
 * Adds an operation from JSON to the call, and checks names, types and the caller's privileges.  'what' is the
 * word for the row or the condition in messages; a condition may be NULL.
 */
extern void paxos_api_insert(PaxosCall *call, PaxosVerb verb, Oid relid, const char *what,
							 Jsonb *new_row);
extern void paxos_api_update(PaxosCall *call, Oid relid, Jsonb *key_json, Jsonb *set_json,
							 const char *what, Jsonb *condition_json);

/* DELETE, EXISTS, ABSENT, GET: those that give the row nothing. */
extern void paxos_api_look(PaxosCall *call, PaxosVerb verb, Oid relid, Jsonb *key_json,
						   const char *what, Jsonb *condition_json);

#endif /* PAXOS_KEYED_FUNCTIONS_H */
