/*
 * watched_key.c
 *	  The argument "key" of paxos_changes(), which means the same however a client spells its values.
 *
 * A value is read by its column's type, rounded like any key, and written as the images of rows have it.  Images are not read by the type, because older
 * ones may be of another.  Strings are the exception: any text can be read as one, and different ones can be equal.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "parser/parse_coerce.h"
#include "utils/builtins.h"
#include "utils/json.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/typcache.h"

#include "feed/watched_key.h"
#include "keyed/json.h"
#include "values/row_json.h"
#include "values/value_text.h"

typedef struct WatchedColumn
{
	JsonbValue name;
	Jsonb *contained; /* in the image; NULL for a string */
	Oid type;
	Oid collation;
	Datum string;
} WatchedColumn;

static Datum
read_value(Oid type, int32 typmod, JsonbValue *value)
{
	Oid input;
	Oid parameter;

	getTypeInputInfo(type, &input, &parameter);
	return OidInputFunctionCall(input, paxos_json_input_text(type, value), parameter, typmod);
}

/* Equal numbers are equal in jsonb, also where one is no integer's text. */
static bool
is_as_in_images(Oid type, const JsonbValue *value)
{
	return value->type == jbvNull || (value->type == jbvBinary && !type_is_array(type)) ||
		   type == JSONOID || type == JSONBOID ||
		   (value->type == jbvNumeric && paxos_is_integer(type));
}

static WatchedColumn *
watch_column(Relation rel, const JsonbValue *name, JsonbValue *value)
{
	WatchedColumn *column = palloc(sizeof(WatchedColumn));
	char *attname = pnstrdup(name->val.string.val, name->val.string.len);
	AttrNumber attnum = get_attnum(RelationGetRelid(rel), attname);
	Jsonb *given = JsonbValueToJsonb(value);
	Form_pg_attribute att;
	int32 typmod;
	StringInfoData object;

	if (attnum <= 0)
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_COLUMN),
						errmsg("column \"%s\" of table \"%s\" does not exist", attname,
							   RelationGetRelationName(rel))));
	att = TupleDescAttr(RelationGetDescr(rel), attnum - 1);
	typmod = att->atttypmod;
	*column = (WatchedColumn){*name, NULL, getBaseTypeAndTypmod(att->atttypid, &typmod),
							  att->attcollation};
	if (!is_as_in_images(column->type, value) && TypeCategory(column->type) == TYPCATEGORY_STRING &&
		OidIsValid(lookup_type_cache(column->type, TYPECACHE_CMP_PROC)->cmp_proc))
	{
		column->string = read_value(column->type, -1, value);
		return column;
	}
	initStringInfo(&object);
	appendStringInfoChar(&object, '{');
	escape_json(&object, attname);
	appendStringInfo(&object, ":%s}",
					 is_as_in_images(column->type, value)
						 ? JsonbToCString(NULL, &given->root, VARSIZE(given))
						 : paxos_value_json(column->type, read_value(column->type, typmod, value)));
	column->contained = DatumGetJsonbP(DirectFunctionCall1(jsonb_in, CStringGetDatum(object.data)));
	return column;
}

List *
paxos_watched_key(Relation rel, Jsonb *json)
{
	JsonbIterator *it = JsonbIteratorInit(&json->root);
	JsonbValue name;
	JsonbValue value;
	List *key = NIL;

	if (JsonbIteratorNext(&it, &name, true) != WJB_BEGIN_OBJECT)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("%s must be a JSON object with column names as keys", "key")));
	while (JsonbIteratorNext(&it, &name, true) == WJB_KEY)
	{
		(void) JsonbIteratorNext(&it, &value, true);
		key = lappend(key, watch_column(rel, &name, &value));
	}
	return key;
}

static bool
matches(WatchedColumn *column, Jsonb *row)
{
	JsonbValue *field;

	if (column->contained != NULL)
		return DatumGetBool(DirectFunctionCall2(jsonb_contains, JsonbPGetDatum(row),
												JsonbPGetDatum(column->contained)));
	field = findJsonbValueFromContainer(&row->root, JB_FOBJECT, &column->name);
	return field != NULL && field->type == jbvString &&
		   DatumGetInt32(FunctionCall2Coll(
			   &lookup_type_cache(column->type, TYPECACHE_CMP_PROC_FINFO)->cmp_proc_finfo,
			   column->collation, column->string, read_value(column->type, -1, field))) == 0;
}

bool
paxos_watched_key_matches(const List *key, Jsonb *row)
{
	ListCell *lc;

	foreach (lc, key)
	{
		if (!matches(lfirst(lc), row))
			return false;
	}
	return true;
}
