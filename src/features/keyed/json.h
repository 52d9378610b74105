/*
 * json.h
 *	  JSON objects, as users give them to functions, as lists of columns: names resolved,
 *	  values checked by the types' input functions and written as every node's learner reads
 *	  them (values/value_text.c).
 */
#ifndef PAXOS_KEYED_JSON_H
#define PAXOS_KEYED_JSON_H

#include "utils/jsonb.h"

#include "keyed/columns.h"

/*
 * Columns from a JSON object, each value checked by its type's input and written as its
 * output.  'what' is the object's name in messages.  A row; conditions; what an existing row is
 * to be changed to; exactly the primary key's columns, in its order.  'ops': "column op" may
 * be said instead of "column".
 */
extern PaxosApiList paxos_api_row_from_json(PaxosApiTable *t, const char *what, Jsonb *json);
extern PaxosApiList paxos_api_conditions_from_json(PaxosApiTable *t, const char *what, bool ops,
												   Jsonb *json);

/*
 * A key column cannot change; naming it with the value it has is harmless only where the
 * caller passes the key, else NULL.
 */
extern PaxosApiList paxos_api_sets_from_json(PaxosApiTable *t, const char *what, bool ops,
											 Jsonb *json, const PaxosApiList *key);
extern PaxosApiList paxos_api_key_from_json(PaxosApiTable *t, Jsonb *json);

/* What the input function of a type, which is no domain, is to be given for a value that is not null. */
extern char *paxos_json_input_text(Oid type, JsonbValue *v);

#endif /* PAXOS_KEYED_JSON_H */
