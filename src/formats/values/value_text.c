/*
 * value_text.c
 *	  Values as text, the same whatever a session has chosen for itself: so they travel
 *	  (protocol.md § 6).
 *
 * A type's output depends on settings of the session.  paxos_fix_worker_settings() gives the
 * learners those under which they read; by the same ones is written what they are to read.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_ts_config.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "pgtime.h"
#include "postmaster/bgworker.h"
#include "utils/array.h"
#include "utils/bytea.h"
#include "utils/float.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/multirangetypes.h"
#include "utils/syscache.h"
#include "utils/typcache.h"
#include "utils/xml.h"

#include "base/version.h"
#include "values/inner_types.h"
#include "values/value_parts.h"
#include "values/value_text.h"

/* Their header depends on the version of PostgreSQL, and can need those of ICU. */
extern PGDLLIMPORT char *locale_monetary;
extern void assign_locale_monetary(const char *newval, void *extra);

/* What values have had in their text since PostgreSQL 17; older ones cannot read it. */
static const char *const since_17[][2] = {
	{"interval", "infinity"},  {"jsonpath", ".bigint("},    {"jsonpath", ".boolean("},
	{"jsonpath", ".date("},    {"jsonpath", ".decimal("},   {"jsonpath", ".integer("},
	{"jsonpath", ".number("},  {"jsonpath", ".string("},    {"jsonpath", ".time("},
	{"jsonpath", ".time_tz("}, {"jsonpath", ".timestamp("}, {"jsonpath", ".timestamp_tz("}};

/* 'type' is NULL for any. */
static bool
has_word_of_17(const char *type, const char *text)
{
	for (int i = 0; i < lengthof(since_17); i++)
	{
		if ((type == NULL || strcmp(since_17[i][0], type) == 0) &&
			strstr(text, since_17[i][1]) != NULL)
			return true;
	}
	return false;
}

static bool
check_part(Oid type, int32 typmod, Datum value, void *context)
{
	const char *name = type == INTERVALOID ? "interval" : "jsonpath";
	char *text;

	if (type != INTERVALOID && type != JSONPATHOID)
		return true;
	text = OidOutputFunctionCall(type == INTERVALOID ? F_INTERVAL_OUT : F_JSONPATH_OUT, value);
	if (has_word_of_17(name, text) && !paxos_all_run_postgres(17))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("value of type %s needs PostgreSQL 17 on all members", name),
				 errdetail_log("The value is \"%s\".", text),
				 errhint("Upgrade the members that run an older version.  Unreachable members "
						 "count as older.")));
	pfree(text);
	return false;
}

/* The type of the value, if it can be or contain one of those; or InvalidOid. */
static Oid
type_to_check(Oid output, Datum value)
{
	switch (output)
	{
		case F_INTERVAL_OUT:
			return INTERVALOID;
		case F_JSONPATH_OUT:
			return JSONPATHOID;
		case F_ARRAY_OUT:
			return get_array_type(ARR_ELEMTYPE(DatumGetArrayTypeP(value)));
		case F_RECORD_OUT:
			return HeapTupleHeaderGetTypeId(DatumGetHeapTupleHeader(value));
		case F_RANGE_OUT:
			return RangeTypeGetOid(DatumGetRangeTypeP(value));
		case F_MULTIRANGE_OUT:
			return MultirangeTypeGetOid(DatumGetMultirangeTypeP(value));
		default:
			return InvalidOid;
	}
}

/*
 * A session of a newer server refuses what an older member could not read.  At the slot that would
 * be an error there and a change here.
 */
static void
check_read_by_all(Oid output, Datum value, const char *text)
{
	Oid type;

	if (PG_VERSION_NUM < 170000 ||
		(MyBgworkerEntry != NULL && strcmp(MyBgworkerEntry->bgw_type, "paxos learner") == 0))
		return;
	type = type_to_check(output, value);
	if (OidIsValid(type) && has_word_of_17(NULL, text))
		paxos_value_visit(type, -1, value, check_part, NULL);
}

/* Is it money, or made of it?  The text of its values then depends on lc_monetary. */
static bool
has_money(Oid type, int32 typmod)
{
	TupleDesc desc;
	bool has = false;

	if (type < FirstGenbkiObjectId && type != RECORDOID)
		return type == MONEYOID || type == MONEYARRAYOID;
	if (type != RECORDOID)
		return list_member_oid(paxos_types_within(type), MONEYOID);
	desc = lookup_rowtype_tupdesc(type, typmod);
	for (int i = 0; i < desc->natts && !has; i++)
		has = has_money(TupleDescAttr(desc, i)->atttypid, -1);
	ReleaseTupleDesc(desc);
	return has;
}

static void
use_monetary_locale(char *locale)
{
	if (strcmp(locale, locale_monetary) != 0)
		assign_locale_monetary(locale, NULL);
	locale_monetary = locale;
}

char *
paxos_built_in_configuration(Oid config)
{
	HeapTuple tuple = config < FirstNormalObjectId
						  ? SearchSysCache1(TSCONFIGOID, ObjectIdGetDatum(config))
						  : NULL;
	char *name;

	if (!HeapTupleIsValid(tuple))
		return NULL;
	name = psprintf("pg_catalog.%s", NameStr(((Form_pg_ts_config) GETSTRUCT(tuple))->cfgname));
	ReleaseSysCache(tuple);
	return name;
}

/* The variables are exchanged around the call, which reads them and cannot change them. */
static char *
output_with_fixed_settings(FmgrInfo *output, Datum value)
{
	int date_style = DateStyle;
	int date_order = DateOrder;
	int interval_style = IntervalStyle;
	int float_digits = extra_float_digits;
	int bytea_style = bytea_output;
	pg_tz *zone = session_timezone;
	char *monetary = locale_monetary;
	static pg_tz *gmt = NULL;
	char *text;

	/* Its output function depends on the search path. */
	if (output->fn_oid == F_REGCONFIGOUT &&
		(text = paxos_built_in_configuration(DatumGetObjectId(value))) != NULL)
		return text;
	if (gmt == NULL)
		gmt = pg_tzset("GMT"); /* built in, needs no file */

	PG_TRY();
	{
		DateStyle = USE_ISO_DATES;
		DateOrder = DATEORDER_YMD;
		IntervalStyle = INTSTYLE_POSTGRES;
		extra_float_digits = 1;
		bytea_output = BYTEA_OUTPUT_HEX;
		session_timezone = gmt;
		use_monetary_locale("C");
		text = OutputFunctionCall(output, value);
	}
	PG_FINALLY();
	{
		DateStyle = date_style;
		DateOrder = date_order;
		IntervalStyle = interval_style;
		extra_float_digits = float_digits;
		bytea_output = bytea_style;
		session_timezone = zone;
		use_monetary_locale(monetary);
	}
	PG_END_TRY();
	check_read_by_all(output->fn_oid, value, text);
	return text;
}

/* For the usual types, which read no setting, exchanging those would cost more than the call. */
char *
paxos_fixed_output(FmgrInfo *output, Datum value)
{
	switch (output->fn_oid)
	{
		case F_BOOLOUT:
		case F_BPCHAROUT:
		case F_INT2OUT:
		case F_INT4OUT:
		case F_INT8OUT:
		case F_NUMERIC_OUT:
		case F_TEXTOUT:
		case F_UUID_OUT:
		case F_VARCHAROUT:
			return OutputFunctionCall(output, value);
		default:
			return output_with_fixed_settings(output, value);
	}
}

char *
paxos_fixed_text(Oid type, Datum value)
{
	Oid function;
	bool varlena;
	FmgrInfo output;

	getTypeOutputInfo(type, &function, &varlena);
	fmgr_info(function, &output);
	return paxos_fixed_output(&output, value);
}

/* The constraint of a domain can call a function that sets lc_monetary, so that variable cannot just be exchanged. */
Datum
paxos_fixed_input(Oid type, int32 typmod, const char *text)
{
	bool array_nulls = Array_nulls;
	int xml_option = xmloption;
	bool money = strcmp(locale_monetary, "C") != 0 && has_money(type, typmod);
	int nest_level = money ? NewGUCNestLevel() : 0;
	Oid input;
	Oid parameter;
	Datum value;

	getTypeInputInfo(type, &input, &parameter);
	PG_TRY();
	{
		Array_nulls = true;
		xmloption = XMLOPTION_CONTENT;
		if (money)
			(void) set_config_option("lc_monetary", "C", PGC_USERSET, PGC_S_SESSION,
									 GUC_ACTION_SAVE, true, ERROR, false);
		value = OidInputFunctionCall(input, pstrdup(text), parameter, typmod);
	}
	PG_FINALLY();
	{
		if (money)
			AtEOXact_GUC(false, nest_level);
		Array_nulls = array_nulls;
		xmloption = xml_option;
	}
	PG_END_TRY();
	return value;
}

FmgrInfo *
paxos_outputs(TupleDesc desc)
{
	FmgrInfo *outputs = palloc0(sizeof(FmgrInfo) * Max(desc->natts, 1));

	for (int i = 0; i < desc->natts; i++)
	{
		Oid function;
		bool varlena;

		if (TupleDescAttr(desc, i)->attisdropped)
			continue;
		getTypeOutputInfo(TupleDescAttr(desc, i)->atttypid, &function, &varlena);
		fmgr_info(function, &outputs[i]);
	}
	return outputs;
}

bool
paxos_is_integer(Oid type)
{
	return type == INT2OID || type == INT4OID || type == INT8OID;
}
