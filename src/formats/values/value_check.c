/*
 * value_check.c
 *	  Checks that every node can read a value that is about to be stored.
 *
 * Values travel as text in write sets, snapshots and dumps.  PostgreSQL can compute values whose
 * text its own input functions reject: a timestamp that was rounded past the end of the range, a
 * tsquery with 33 negations in a row.  A write set with such a value would be committed on its
 * origin, and no other node could ever apply it.  So the text is read back before the value is
 * accepted, except for the common types, whose text is known to be readable.  Strings must also be
 * valid in the database encoding: a cast from "char", for one, can produce a stray byte.
 *
 * The text must not be that of another value, either, or an INSERT could replace another row on the other nodes.  A string is
 * cut off at a zero byte.  A value is rounded to its type modifier, which a column definition list can claim without cause.
 */
#include "postgres.h"

#include "access/detoast.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/transam.h"
#include "catalog/pg_type.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/date.h"
#include "utils/datum.h"
#include "utils/guc.h"
#include "utils/jsonb.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/error.h"
#include "base/stand_aside.h"
#include "base/subtransaction.h"
#include "base/version.h"
#include "values/nesting.h"
#include "values/value_check.h"
#include "values/value_parts.h"
#include "values/value_text.h"

/*
 * Nothing is known of how deeply the types of extensions, or the constraints of domains, recurse.
 * The sender reads such a value on a stack of this size, which is well below that of any node.
 */
#define SENDER_STACK "1MB"

/*
 * A shorter text can be parsed as jsonb or as an array.  It has fewer than 2^23 elements, or 2^22 pairs, which PostgreSQL collects in one
 * allocation of under 400 MB.  An element of two bytes is stored in at most 16, so the value stays below the limit of 256 MB.
 */
#define SAFE_TEXT_BYTES ((Size) 16 * 1024 * 1024)

/* Types that do not nest, and that read every text that they write. */
static bool
is_plain_type(Oid type)
{
	switch (type)
	{
		case BOOLOID:
		case BYTEAOID:
		case INT2OID:
		case INT4OID:
		case INT8OID:
		case FLOAT4OID:
		case FLOAT8OID:
		case NUMERICOID:
		case TEXTOID:
		case VARCHAROID:
		case BPCHAROID:
		case UUIDOID:
			return true;
		default:
			return false;
	}
}

/* Reading it back would give the same bytes.  That is not so for a needless null bitmap or a NaN (values/normal_value.c). */
static bool
is_plain_array(Oid type, Datum value, const char *text)
{
	Oid element =
		type < FirstGenbkiObjectId && type != INT2VECTOROID ? get_element_type(type) : InvalidOid;
	const ArrayType *array;

	if (!is_plain_type(element) || element == FLOAT4OID || element == FLOAT8OID ||
		strnlen(text, SAFE_TEXT_BYTES) == SAFE_TEXT_BYTES)
		return false;
	array = DatumGetArrayTypeP(value);
	return ARR_NDIM(array) == 1 && !ARR_HASNULL(array) && ARR_LBOUND(array)[0] == 1 &&
		   ARR_DIMS(array)[0] > 0;
}

static bool
is_plain_value(Oid type, Datum value)
{
	if (type == TIMESTAMPOID || type == TIMESTAMPTZOID)
		return IS_VALID_TIMESTAMP(DatumGetTimestamp(value));
	if (type == DATEOID)
		return IS_VALID_DATE(DatumGetDateADT(value));
	return is_plain_type(type);
}

/* JSON can nest, but its text is always readable. */
static bool
is_json(Oid type)
{
	return type == JSONOID || type == JSONBOID;
}

static bool
is_string(Oid type)
{
	return type == TEXTOID || type == VARCHAROID || type == BPCHAROID;
}

static void
check_encoding(const char *text, Size len)
{
	(void) pg_verifymbstr(text, (int) len, false);
}

static void
check_json_strings(Jsonb *json)
{
	JsonbIterator *iterator = JsonbIteratorInit(&json->root);
	JsonbIteratorToken token;
	JsonbValue item;

	while ((token = JsonbIteratorNext(&iterator, &item, false)) != WJB_DONE)
	{
		if ((token == WJB_KEY || token == WJB_VALUE || token == WJB_ELEM) && item.type == jbvString)
			check_encoding(item.val.string.val, item.val.string.len);
	}
}

static void
refuse_value(Oid type, int32 typmod, const char *detail)
{
	ereport(ERROR, (errcode(ERRCODE_DATA_EXCEPTION),
					errmsg("value of type %s cannot be stored in a consensus table",
						   format_type_with_typemod(type, typmod)),
					errdetail_internal("%s", detail)));
}

/* The types of extensions are left to values/normal_value.c. */
static void
check_typmod(Oid type, int32 typmod, Datum value)
{
	static const struct
	{
		PGFunction cast;
		Oid type;
		int16 length;
		bool by_value;
	} types[] = {{varchar, VARCHAROID, -1, false},
				 {bpchar, BPCHAROID, -1, false},
				 {numeric, NUMERICOID, -1, false},
				 {timestamp_scale, TIMESTAMPOID, sizeof(Timestamp), FLOAT8PASSBYVAL},
				 {timestamptz_scale, TIMESTAMPTZOID, sizeof(TimestampTz), FLOAT8PASSBYVAL},
				 {time_scale, TIMEOID, sizeof(TimeADT), FLOAT8PASSBYVAL},
				 {timetz_scale, TIMETZOID, sizeof(TimeADT) + sizeof(int32), false},
				 {interval_scale, INTERVALOID, sizeof(Interval), false},
				 {bit, BITOID, -1, false},
				 {varbit, VARBITOID, -1, false}};

	for (int i = 0; i < lengthof(types); i++)
	{
		Datum fitted;

		if (types[i].type != type)
			continue;
		fitted =
			DirectFunctionCall3(types[i].cast, value, Int32GetDatum(typmod), BoolGetDatum(true));
		if (fitted != value && !datum_image_eq(value, fitted, types[i].by_value, types[i].length))
			refuse_value(type, typmod,
						 "It does not have the length or precision that its type declares.");
		return;
	}
}

/* C code such as moddatetime() stores times without rounding them, so a column's are rounded instead (tables/normalize.c). */
static bool
is_time(Oid type)
{
	return type == TIMESTAMPOID || type == TIMESTAMPTZOID;
}

static bool
check_part(Oid type, int32 typmod, Datum value, void *context)
{
	bool *is_inner = context;

	if (is_string(type))
	{
		const text *string = DatumGetTextPP(value);

		check_encoding(VARDATA_ANY(string), VARSIZE_ANY_EXHDR(string));
	}
	else if (type == JSONBOID)
		check_json_strings(DatumGetJsonbP(value));
	if (typmod >= 0 && (*is_inner || !is_time(type)))
		check_typmod(type, typmod, value);
	*is_inner = true;
	return !is_plain_type(type);
}

typedef struct Reading
{
	Oid type;
	int32 typmod;
	const char *text;
	Datum value;
} Reading;

static void
read_text(void *arg)
{
	Reading *r = arg;

	r->value = paxos_fixed_input(r->type, r->typmod, r->text);
}

/*
 * The current user need not be the role that has written the value, and no lock has kept a domain within the type from
 * getting a constraint.  So users' functions are refused, as in a learner.  gate/domain_check.c then examines all domains
 * that have been checked in the memory context, so each value has its own.
 */
static ErrorData *
read_without_user_code(Reading *reading)
{
	MemoryContext scratch =
		AllocSetContextCreate(CurrentMemoryContext, "paxos value check", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);
	ErrorData *error;
	int16 length;
	bool by_value;

	PAXOS_WITHOUT_USER_CODE(error = paxos_intercept_error(read_text, reading));
	MemoryContextSwitchTo(caller);
	if (error != NULL)
		return error;
	get_typlenbyval(reading->type, &length, &by_value);
	reading->value = datumCopy(reading->value, by_value, length);
	MemoryContextDelete(scratch);
	return NULL;
}

static bool
quotes_no_value(const ErrorData *error)
{
	return paxos_error_is_transient(error) ||
		   ERRCODE_TO_CATEGORY(error->sqlerrcode) == ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION ||
		   error->sqlerrcode == ERRCODE_INSUFFICIENT_PRIVILEGE ||
		   error->sqlerrcode == ERRCODE_STATEMENT_TOO_COMPLEX;
}

/*
 * The reason can quote the value, and a write set also has the columns that its user may not read.  The DETAIL of an
 * error at a slot is shown only to a role that may read the row, so there it has the reason.
 */
static Datum
read_back(Oid type, int32 typmod, const char *text, bool at_slot)
{
	Reading reading = {type, typmod, text};
	int message_level = client_min_messages;
	ErrorData *error;
	bool is_invalid;

	check_encoding(text, strlen(text));

	/* A warning can quote the value, too.  This is done for every value, so it avoids a nesting level of settings. */
	client_min_messages = ERROR;
	error = type >= FirstNormalObjectId ? read_without_user_code(&reading)
										: paxos_intercept_error(read_text, &reading);
	client_min_messages = message_level;
	if (error == NULL)
		return reading.value;
	is_invalid = ERRCODE_TO_CATEGORY(error->sqlerrcode) == ERRCODE_DATA_EXCEPTION ||
				 paxos_error_of_values(error);
	if (paxos_error_is_ambiguous(error) || (!is_invalid && (at_slot || quotes_no_value(error))))
		ReThrowError(error);
	ereport(ERROR,
			(errcode(is_invalid ? ERRCODE_DATA_EXCEPTION : error->sqlerrcode),
			 errmsg("value of type %s cannot be stored in a consensus table", format_type_be(type)),
			 errdetail("Values are replicated as text, and the type does not accept the "
					   "text of this one%s%s.",
					   at_slot ? ": " : "", at_slot ? error->message : ""),
			 at_slot ? 0
					 : errdetail_log("The type does not accept the text of the value: %s.",
									 error->message),
			 at_slot ? 0 : errhint("See the server log for the reason.")));
}

/* Any other configuration can be missing on a node, or be dropped, which leaves a different OID on each. */
static void
check_configuration(Oid config)
{
	const char *name = paxos_built_in_configuration(config);

	if (name == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("a consensus table can store only built-in text search configurations"),
				 errhint("Store the name in a column of type text.")));
	if (strcmp(name, "pg_catalog.estonian") == 0 && !paxos_all_run_postgres(18))
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("text search configuration \"%s\" needs PostgreSQL 18 on all members", name)));
}

static void
check_configurations(Relation rel, int attnum)
{
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	TableScanDesc scan = table_beginscan(rel, snapshot, 0, NULL);
	TupleTableSlot *row = table_slot_create(rel, NULL);
	List *seen = NIL;

	while (table_scan_getnextslot(scan, ForwardScanDirection, row))
	{
		bool isnull;
		Oid config = DatumGetObjectId(slot_getattr(row, attnum, &isnull));

		CHECK_FOR_INTERRUPTS();
		if (isnull || list_member_oid(seen, config))
			continue;
		check_configuration(config);
		seen = lappend_oid(seen, config);
	}
	ExecDropSingleTupleTableSlot(row);
	table_endscan(scan);
	UnregisterSnapshot(snapshot);
}

bool
paxos_value_round_time(const FormData_pg_attribute *column, Datum *value)
{
	int32 typmod = column->atttypmod;
	Oid type = column->atttypid < FirstGenbkiObjectId
				   ? column->atttypid
				   : getBaseTypeAndTypmod(column->atttypid, &typmod);
	Timestamp given;

	if (typmod < 0 || !is_time(type))
		return false;
	given = DatumGetTimestamp(*value);
	*value = DirectFunctionCall2(timestamp_scale, *value, Int32GetDatum(typmod));
	return DatumGetTimestamp(*value) != given;
}

Datum
paxos_value_check_sent(Oid type, int32 typmod, Datum value, const char *text)
{
	bool is_long;
	int nest_level;

	if (paxos_is_integer(type))
		return value;
	if (type == REGCONFIGOID)
		check_configuration(DatumGetObjectId(value));

	/* A long string need not be fetched again. */
	if (type == JSONOID ||
		(is_string(type) && typmod < 0 && toast_raw_datum_size(value) == VARHDRSZ + strlen(text)))
		check_encoding(text, strlen(text));
	else
		paxos_value_visit(type, typmod, value, check_part, &(bool){false});
	if (is_plain_value(type, value) || is_plain_array(type, value, text))
		return value;
	is_long = strnlen(text, PAXOS_MAX_NESTING + 1) > PAXOS_MAX_NESTING;
	if (is_long)
		paxos_nesting_check_value(type, value);

	/* Parsing a very large document can exceed an allocation limit. */
	if (is_json(type) && (!is_long || strnlen(text, SAFE_TEXT_BYTES) < SAFE_TEXT_BYTES))
		return value;
	if (!is_long || type < FirstGenbkiObjectId)
		return read_back(type, typmod, text, false);
	nest_level = NewGUCNestLevel();
	(void) set_config_option("max_stack_depth", SENDER_STACK, PGC_SUSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	value = read_back(type, typmod, text, false);
	AtEOXact_GUC(true, nest_level);
	return value;
}

/* The command has checked the constraints of a domain, unless only a session may evaluate them. */
Datum
paxos_value_check_computed(Oid type, int32 typmod, Datum value)
{
	if (type >= FirstGenbkiObjectId)
		type = getBaseTypeAndTypmod(type, &typmod);
	paxos_value_visit(type, typmod, value, check_part, &(bool){false});
	if (is_plain_value(type, value) ||
		(is_json(type) && toast_raw_datum_size(value) <= PAXOS_MAX_NESTING))
		return value;
	paxos_nesting_check_value(type, value);
	return is_json(type) ? value : read_back(type, typmod, paxos_fixed_text(type, value), true);
}

void
paxos_value_check_stored(Oid relid)
{
	Relation rel = table_open(relid, AccessShareLock);

	for (int i = 0; RELKIND_HAS_TABLE_AM(rel->rd_rel->relkind) && i < RelationGetDescr(rel)->natts;
		 i++)
	{
		if (TupleDescAttr(RelationGetDescr(rel), i)->atttypid == REGCONFIGOID)
			check_configurations(rel, i + 1);
	}
	table_close(rel, NoLock);
}
