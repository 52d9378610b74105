/*
 * call_sql.h
 *	  A call as SQL statements in the caller's transaction (keyed/call_sql.c).
 */
#ifndef PAXOS_KEYED_CALL_SQL_H
#define PAXOS_KEYED_CALL_SQL_H

#include "utils/jsonb.h"

#include "keyed/call.h"

/* Sets the result of a call that has been parsed.  Its errors are raised. */
extern void paxos_call_execute(PaxosCall *call);

/* The value of a key of paxos.kv as a query of the caller would read it, or NULL. */
extern Jsonb *paxos_call_select_value(Oid relid, text *key);

#endif /* PAXOS_KEYED_CALL_SQL_H */
