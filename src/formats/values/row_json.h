/*
 * row_json.h
 *	  Rows as JSON, the same on every node (values/row_json.c).
 */
#ifndef PAXOS_VALUES_ROW_JSON_H
#define PAXOS_VALUES_ROW_JSON_H

#include "executor/tuptable.h"
#include "lib/stringinfo.h"
#include "utils/jsonb.h"

/* The longest string that is a value of type jsonb.  It is stored as an array of one element. */
#define PAXOS_MAX_JSONB_STRING ((int) (JENTRY_OFFLENMASK - sizeof(uint32) - sizeof(JEntry)))

/* palloc'd. */
extern char *paxos_row_json(TupleTableSlot *row);

/* The same for two versions with one descriptor.  A value that they share is converted once. */
extern void paxos_row_versions_json(TupleTableSlot *old, TupleTableSlot *new, char **old_json,
									char **new_json);

/* A value that is not null, as it stands in a row. */
extern char *paxos_value_json(Oid type, Datum value);

/* That text as jsonb; NULL if jsonb cannot represent it. */
extern Jsonb *paxos_row_jsonb(const char *json);

/* Objects and arrays, with the caller's way to write their values.  Digests depend on this text (apply/row_image.c). */
typedef void (*PaxosJsonWriter)(StringInfo out, Oid type, Datum value, bool isnull);

extern void paxos_json_columns(StringInfo out, TupleDesc desc, const Datum *values,
							   const bool *nulls, PaxosJsonWriter put);
extern void paxos_json_composite(StringInfo out, Datum value, PaxosJsonWriter put);
extern void paxos_json_array(StringInfo out, Datum value, PaxosJsonWriter put);

#endif /* PAXOS_VALUES_ROW_JSON_H */
