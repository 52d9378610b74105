/*
 * json.c
 *	  JSON objects, as users give them to functions, as lists of columns: names resolved,
 *	  values checked by the types' input functions and written as every node's learner reads
 *	  them (values/value_text.c).
 *
 * Not its business: what the caller may do with the columns (keyed/columns.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_attribute.h"
#include "catalog/pg_type.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/jsonb.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "base/catalog_scan.h"
#include "command/command.h"
#include "keyed/columns.h"
#include "keyed/json.h"
#include "keyed/sum.h"
#include "values/exact_text.h"
#include "values/value_text.h"

/* ------------------------------------------------------------------
 * JSON values to text
 * ------------------------------------------------------------------
 */

typedef struct ColumnContext
{
	const char *table;
	const char *column;
} ColumnContext;

static void
column_error_context(void *arg)
{
	ColumnContext *c = arg;

	errcontext("column \"%s\" of table \"%s\"", c->column, c->table);
}

static char *
json_text(JsonbValue *v)
{
	Jsonb *jb;

	if (v->type == jbvBinary)
		return JsonbToCString(NULL, v->val.binary.data, v->val.binary.len);
	jb = JsonbValueToJsonb(v);
	return JsonbToCString(NULL, &jb->root, VARSIZE(jb));
}

static void
append_element(StringInfo out, const char *text)
{
	appendStringInfoChar(out, '"');
	for (const char *p = text; *p != '\0'; p++)
	{
		if (*p == '"' || *p == '\\')
			appendStringInfoChar(out, '\\');
		appendStringInfoChar(out, *p);
	}
	appendStringInfoChar(out, '"');
}

static bool
is_json(Oid type)
{
	return type == JSONBOID || type == JSONOID;
}

/* Every element is quoted, and NULL is bare. */
static void
append_array(StringInfo out, Oid element, JsonbContainer *array)
{
	Oid base = getBaseType(element);
	bool nests = !is_json(base) && !type_is_array(base);
	int16 len;
	bool byval;
	char align;
	char delimiter;
	Oid unused;

	check_stack_depth();
	get_type_io_data(element, IOFunc_input, &len, &byval, &align, &delimiter, &unused, &unused);
	appendStringInfoChar(out, '{');
	for (uint32 i = 0; i < JsonContainerSize(array); i++)
	{
		JsonbValue *v = getIthJsonbValueFromContainer(array, i);

		if (i > 0)
			appendStringInfoChar(out, delimiter);
		if (v->type == jbvNull)
			appendStringInfoString(out, "NULL");
		else if (nests && v->type == jbvBinary && JsonContainerIsArray(v->val.binary.data))
			append_array(out, element, v->val.binary.data);
		else
			append_element(out, paxos_json_input_text(base, v));
	}
	appendStringInfoChar(out, '}');
}

/* A field that the object lacks is null. */
static void
append_record(StringInfo out, Oid type, JsonbContainer *object)
{
	TupleDesc desc = lookup_rowtype_tupdesc_copy(type, -1);
	uint32 n_found = 0;
	int n_fields = 0;

	appendStringInfoChar(out, '(');
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute field = TupleDescAttr(desc, i);
		const char *name = NameStr(field->attname);
		JsonbValue *v;

		if (field->attisdropped)
			continue;
		if (n_fields++ > 0)
			appendStringInfoChar(out, ',');
		v = getKeyJsonValueFromContainer(object, name, (int) strlen(name), NULL);
		n_found += v != NULL;
		if (v != NULL && v->type != jbvNull)
			append_element(out, paxos_json_input_text(getBaseType(field->atttypid), v));
	}
	appendStringInfoChar(out, ')');
	if (n_found != JsonContainerSize(object))
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_COLUMN),
						errmsg("a JSON object has a member that is not a field of type %s",
							   format_type_be(type))));
}

static void
append_hstore(StringInfo out, JsonbContainer *object)
{
	JsonbIterator *it = JsonbIteratorInit(object);
	JsonbValue v;

	(void) JsonbIteratorNext(&it, &v, true);
	while (JsonbIteratorNext(&it, &v, true) == WJB_KEY)
	{
		appendStringInfoString(out, out->len > 0 ? "," : "");
		append_element(out, paxos_json_input_text(TEXTOID, &v));
		appendStringInfoString(out, "=>");
		(void) JsonbIteratorNext(&it, &v, true);
		if (v.type == jbvNull)
			appendStringInfoString(out, "NULL");
		else
			append_element(out, paxos_json_input_text(TEXTOID, &v));
	}
}

/* The reverse of what apply/row_image.c writes.  PostGIS reads its own JSON. */
static char *
container_text(Oid type, JsonbValue *v)
{
	JsonbContainer *json = v->val.binary.data;
	bool is_array = JsonContainerIsArray(json);
	StringInfoData out;
	const char *symbol;
	Oid input;
	Oid unused;

	check_stack_depth();
	getTypeInputInfo(type, &input, &unused);
	symbol = paxos_function_symbol(input);
	initStringInfo(&out);
	if (is_array && type_is_array(type))
		append_array(&out, get_element_type(type), json);
	else if (!is_array && type_is_rowtype(type))
		append_record(&out, type, json);
	else if (!is_array && symbol != NULL && strcmp(symbol, "hstore_in") == 0)
		append_hstore(&out, json);
	else if (symbol != NULL && strcmp(symbol, "LWGEOM_in") == 0)
		return json_text(v);
	else
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("a JSON %s cannot be a value of type %s",
							   is_array ? "array" : "object", format_type_be(type))));
	return out.data;
}

/* JSON does not tell 3.0 from 3. */
char *
paxos_json_input_text(Oid type, JsonbValue *v)
{
	if (is_json(type))
		return json_text(v);
	switch (v->type)
	{
		case jbvString:
			return pnstrdup(v->val.string.val, v->val.string.len);
		case jbvNumeric:
			return paxos_is_integer(type) || type == DATEOID
					   ? numeric_normalize(v->val.numeric)
					   : DatumGetCString(
							 DirectFunctionCall1(numeric_out, NumericGetDatum(v->val.numeric)));
		case jbvBool:
			return pstrdup(v->val.boolean ? "true" : "false");
		default:
			return container_text(type, v);
	}
}

static void
refuse_change_of_key(PaxosApiColumn *c)
{
	ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					errmsg("primary key column \"%s\" cannot be changed", c->name),
					errhint("Delete the row and insert another.")));
}

/* "column isnull", which becomes a comparison with a null. */
#define COND_ISNULL 0xf0

static bool
fits_integer(Oid type, const char *text)
{
	int64 most = type == INT2OID ? PG_INT16_MAX : type == INT4OID ? PG_INT32_MAX : PG_INT64_MAX;
	char *end;
	int64 n;

	errno = 0;
	n = strtoi64(text, &end, 10);
	return errno == 0 && *end == '\0' && n <= most && n >= -most - 1;
}

/* Does the column's length or precision leave the value as it is?  If so, it gets the stored form. */
static bool
fits_typmod(PaxosApiColumn *c, char *text, Datum *value)
{
	Datum stored;

	if (c->type >= FirstGenbkiObjectId)
		stored = InputFunctionCall(&c->input, text, c->ioparam, c->typmod);
	else if (!paxos_api_try_input(c->type, c->typmod, text, &stored))
		return false;
	if (!c->comparable || DatumGetInt32(FunctionCall2Coll(
							  &lookup_type_cache(c->type, TYPECACHE_CMP_PROC_FINFO)->cmp_proc_finfo,
							  c->collation, stored, *value)) != 0)
		return false;
	*value = stored;
	return true;
}

/*
 * A value that is compared with the column or added to it, as SQL reads a literal there: without the column's domain, length
 * and precision.  Returns its type if the column cannot hold it, or else InvalidOid.
 */
static Oid
put_operand(PaxosColumn *out, PaxosApiColumn *c, char *text, bool number, bool amount)
{
	Datum value;

	if (number && paxos_is_integer(c->type) && !fits_integer(c->type, text))
	{
		paxos_api_put_text(out, c, text);
		return NUMERICOID;
	}
	if (number && amount && c->type == FLOAT4OID)
	{
		float8 exact = DatumGetFloat8(DirectFunctionCall1(float8in, CStringGetDatum(text)));

		paxos_api_put_text(out, c, text);
		return (float8) (float4) exact == exact ? InvalidOid : FLOAT8OID;
	}
	value = InputFunctionCall(&c->input, text, c->ioparam, -1);
	if (c->typmod >= 0 && !fits_typmod(c, text, &value))
	{
		paxos_api_put_text(out, c, paxos_fixed_output(&c->output, value));
		return c->type;
	}
	paxos_api_put_value(out, c, value);
	return InvalidOid;
}

static bool
flag_of(const PaxosApiColumn *c, const JsonbValue *v, bool is_default)
{
	if (v->type != jbvBool || (is_default && !v->val.boolean))
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						is_default ? errmsg("\"%s default\" must be true", c->name)
								   : errmsg("\"%s isnull\" must be true or false", c->name)));
	return v->val.boolean;
}

/*
 * A returned row shows a JSON null and SQL's null alike, also within an array or a record.  To match that row, such a value
 * is compared as JSON.  So is one whose type has no equality, or whose text omits something.
 */
static uint8
condition_op(const PaxosApiColumn *c, uint8 op, bool isnull)
{
	bool as_json = isnull ? is_json(c->base)
						  : !c->comparable || (c->has_json && c->base != JSONBOID) ||
								paxos_needs_exact_text(c->base);

	if (as_json && (op == PAXOS_COND_EQ || op == PAXOS_COND_NE))
		return op == PAXOS_COND_EQ ? PAXOS_COND_JSON_EQ : PAXOS_COND_JSON_NE;
	if (!c->comparable && op != PAXOS_COND_EQ && op != PAXOS_COND_NE)
		ereport(
			ERROR,
			(errcode(ERRCODE_UNDEFINED_FUNCTION),
			 errmsg("column \"%s\" cannot be compared: type %s has no default btree operator class",
					c->name, format_type_be(c->type))));
	return op;
}

/* One JSON value, validated and in canonical text.  Returns what PaxosApiList.operand says of it. */
static Oid
put_json(PaxosColumn *out, PaxosApiTable *t, PaxosApiColumn *c, JsonbValue *v, bool compares,
		 uint8 op)
{
	ColumnContext where = {t->name, c->name};
	ErrorContextCallback callback = {error_context_stack, column_error_context, &where};
	bool amount = !compares && (op == PAXOS_SET_ADD || op == PAXOS_SET_SUBTRACT);
	Oid operand = InvalidOid;
	char *text = NULL;

	if (op == PAXOS_SET_DEFAULT)
		(void) flag_of(c, v, true);
	else if (op == COND_ISNULL)
		op = flag_of(c, v, false) ? PAXOS_COND_EQ : PAXOS_COND_NE;
	else
	{
		text = v->type == jbvNull ? NULL : paxos_json_input_text(c->base, v);
		if (compares)
			op = condition_op(c, op, text == NULL);
	}
	if (compares || amount)
		c = paxos_api_without_domain(c);

	error_context_stack = &callback;
	if (amount && !(op == PAXOS_SET_ADD ? c->can_add : c->can_subtract))
	{
		operand = paxos_api_sum_operand(c, op == PAXOS_SET_SUBTRACT, text, v->type == jbvNumeric);
		paxos_api_put_text(out, c, text);
	}
	else if (text != NULL && (compares || amount))
		operand = put_operand(out, c, text, v->type == jbvNumeric, amount);
	else if (text != NULL)
		paxos_api_put_value(out, c, InputFunctionCall(&c->input, text, c->ioparam, c->typmod));
	if (text == NULL)
		paxos_api_put_null(out, c);
	out->op = op;
	error_context_stack = callback.previous;
	return operand;
}

/* ------------------------------------------------------------------
 * JSON objects to lists of columns
 * ------------------------------------------------------------------
 */

typedef struct OpName
{
	const char *text;
	uint8 op;
} OpName;

static const OpName condition_ops[] = {
	{"=", PAXOS_COND_EQ},  {"<>", PAXOS_COND_NE},   {"!=", PAXOS_COND_NE},
	{"<", PAXOS_COND_LT},  {"<=", PAXOS_COND_LE},   {">", PAXOS_COND_GT},
	{">=", PAXOS_COND_GE}, {"isnull", COND_ISNULL}, {NULL, 0}};

static const OpName set_ops[] = {{"+=", PAXOS_SET_ADD},
								 {"-=", PAXOS_SET_SUBTRACT},
								 {"=", PAXOS_SET_ASSIGN},
								 {"default", PAXOS_SET_DEFAULT},
								 {NULL, 0}};

static const OpName no_ops[] = {{NULL, 0}};

/*
 * "column" or "column op".  A column that is really called "balance -=" is
 * found first: an exact name takes precedence over an operator.
 */
static PaxosApiColumn *
resolve_name(PaxosApiTable *t, const char *what, const OpName *ops, uint8 plain, const char *name,
			 int len, uint8 *op)
{
	PaxosApiColumn *c = paxos_api_column(t, name, len);
	int space;

	*op = plain;
	if (c != NULL)
		return c;

	for (space = len - 1; space > 0 && name[space] != ' '; space--)
		;
	if (space <= 0 || ops[0].text == NULL)
		paxos_api_no_column(t, name, len);

	c = paxos_api_column(t, name, space);
	if (c == NULL)
		paxos_api_no_column(t, name, space);
	for (const OpName *o = ops; o->text != NULL; o++)
	{
		if (strlen(o->text) == len - space - 1 &&
			memcmp(o->text, name + space + 1, len - space - 1) == 0)
		{
			*op = o->op;
			return c;
		}
	}
	ereport(
		ERROR,
		(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
		 errmsg("\"%.*s\" is not an operator of %s", len - space - 1, name + space + 1, what),
		 ops == set_ops
			 ? errhint("Write \"column\", \"column +=\", \"column -=\" or \"column default\".")
			 : errhint(
				   "Write \"column\", or \"column\", a space and one of =, <>, <, <=, >, >=, isnull.")));
}

static PaxosApiList
columns_from_json(PaxosApiTable *t, const char *what, const OpName *ops, uint8 plain, bool compares,
				  Jsonb *json)
{
	PaxosApiList out;
	JsonbIterator *it;
	JsonbValue v;
	int max;

	if (!JB_ROOT_IS_OBJECT(json))
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("%s must be a JSON object with column names as keys", what)));

	max = JB_ROOT_COUNT(json);
	out.n = 0;
	out.at = palloc_array(PaxosColumn, max + 1);
	out.column = palloc_array(PaxosApiColumn *, max + 1);
	out.operand = palloc_array(Oid, max + 1);

	it = JsonbIteratorInit(&json->root);
	JsonbIteratorNext(&it, &v, true);
	while (JsonbIteratorNext(&it, &v, true) == WJB_KEY)
	{
		uint8 op;
		PaxosApiColumn *c =
			resolve_name(t, what, ops, plain, v.val.string.val, v.val.string.len, &op);

		/* The stored row has a null there. */
		if (c->generated && get_attgenerated(t->relid, c->attnum) != ATTRIBUTE_GENERATED_STORED)
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("%s cannot name virtual generated column \"%s\"", what, c->name),
							errhint("Use INSERT, UPDATE or DELETE.")));

		/* The same column twice: a contradiction, except between conditions. */
		if (ops != condition_ops)
		{
			for (int i = 0; i < out.n; i++)
			{
				if (out.column[i] == c)
					ereport(ERROR,
							(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
							 errmsg("column \"%s\" appears in %s more than once", c->name, what)));
			}
		}

		JsonbIteratorNext(&it, &v, true);
		if (c->is_key && ops == set_ops)
			refuse_change_of_key(c);
		out.operand[out.n] = put_json(&out.at[out.n], t, c, &v, compares, op);
		out.column[out.n] = c;
		out.n++;
	}
	return out;
}

PaxosApiList
paxos_api_row_from_json(PaxosApiTable *t, const char *what, Jsonb *json)
{
	return columns_from_json(t, what, no_ops, 0, false, json);
}

PaxosApiList
paxos_api_conditions_from_json(PaxosApiTable *t, const char *what, bool ops, Jsonb *json)
{
	return columns_from_json(t, what, ops ? condition_ops : no_ops, PAXOS_COND_EQ, true, json);
}

PaxosApiList
paxos_api_sets_from_json(PaxosApiTable *t, const char *what, bool ops, Jsonb *json,
						 const PaxosApiList *key)
{
	PaxosApiList all =
		columns_from_json(t, what, ops ? set_ops : no_ops, PAXOS_SET_ASSIGN, false, json);
	PaxosApiList out = all;

	out.n = 0;
	for (int i = 0; i < all.n; i++)
	{
		PaxosApiColumn *c = all.column[i];

		if (c->is_key)
		{
			PaxosColumn *same = key ? paxos_api_find(key, c) : NULL;

			if (same != NULL && !all.at[i].isnull && strcmp(same->text, all.at[i].text) == 0)
				continue;
			refuse_change_of_key(c);
		}
		paxos_api_refuse_unassignable(c, false);
		out.at[out.n] = all.at[i];
		out.operand[out.n] = all.operand[i];
		out.column[out.n] = c;
		out.n++;
	}
	if (out.n == 0)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("%s names no column to change", what)));
	return out;
}

PaxosApiList
paxos_api_key_from_json(PaxosApiTable *t, Jsonb *json)
{
	PaxosApiList given = columns_from_json(t, "key", no_ops, 0, false, json);
	PaxosApiList out = {0};

	for (int i = 0; i < given.n; i++)
	{
		if (!given.column[i]->is_key)
			ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
							errmsg("column \"%s\" is not part of the primary key of table \"%s\"",
								   given.column[i]->name, t->name)));
	}

	out.n = t->n_key;
	out.at = palloc_array(PaxosColumn, t->n_key);
	out.column = t->key;
	for (int i = 0; i < t->n_key; i++)
	{
		PaxosColumn *c = paxos_api_find(&given, t->key[i]);

		if (c == NULL)
			ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
							errmsg("key lacks primary key column \"%s\" of table \"%s\"",
								   t->key[i]->name, t->name)));
		if (c->isnull)
			paxos_api_refuse_null_key(t, t->key[i]);
		out.at[i] = *c;
	}
	return out;
}
