/*
 * equality.c
 *	  Equality without the collation library.
 *
 * PostgreSQL tests jsonb values and ranges for equality by sorting them, and strcoll() takes quadratic time for some strings.
 * The collation of jsonb is always deterministic, so its strings are equal if their bytes are.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "utils/fmgrprotos.h"
#include "utils/jsonb.h"
#include "utils/lsyscache.h"

#include "apply/equality.h"
#include "base/inner_types.h"
#include "command/value_parts.h"

static bool
items_are_equal(const JsonbValue *a, const JsonbValue *b)
{
	if (a->type != b->type)
		return false;
	switch (a->type)
	{
		case jbvString:
			return a->val.string.len == b->val.string.len &&
				   memcmp(a->val.string.val, b->val.string.val, a->val.string.len) == 0;
		case jbvNumeric:
			return DatumGetBool(DirectFunctionCall2(numeric_eq, NumericGetDatum(a->val.numeric),
													NumericGetDatum(b->val.numeric)));
		case jbvBool:
			return a->val.boolean == b->val.boolean;
		case jbvArray:
			return a->val.array.rawScalar == b->val.array.rawScalar;
		default:
			return true;
	}
}

bool
paxos_jsonb_equal(Datum a, Datum b)
{
	JsonbIterator *of_a = JsonbIteratorInit(&DatumGetJsonbP(a)->root);
	JsonbIterator *of_b = JsonbIteratorInit(&DatumGetJsonbP(b)->root);

	for (;;)
	{
		JsonbValue item_a;
		JsonbValue item_b;
		JsonbIteratorToken token = JsonbIteratorNext(&of_a, &item_a, false);

		if (token != JsonbIteratorNext(&of_b, &item_b, false))
			return false;
		if (token == WJB_DONE)
			return true;
		if (token != WJB_END_ARRAY && token != WJB_END_OBJECT && !items_are_equal(&item_a, &item_b))
			return false;
	}
}

bool
paxos_equality_collates(Oid type)
{
	bool has_string = false;
	bool has_range = false;
	ListCell *lc;

	if (!paxos_type_has_parts(getBaseType(type)))
		return false;
	foreach (lc, paxos_types_within(type))
	{
		if (lfirst_oid(lc) == JSONBOID)
			return true;
		has_string |= type_is_collatable(lfirst_oid(lc));
		has_range |= type_is_range(lfirst_oid(lc));
	}
	return has_string && has_range;
}
