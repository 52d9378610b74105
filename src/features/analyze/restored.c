/*
 * restored.c
 *	  Statistics that were restored or cleared by a function, as text.
 *
 * pg_restore calls pg_restore_relation_stats() and pg_restore_attribute_stats() in place of ANALYZE.  No hook sees their
 * arguments, so the origin looks at the result: these functions keep the relation locked in SHARE UPDATE EXCLUSIVE mode,
 * and leave catalog rows with the transaction's id.
 *
 * A *record* is the new state of a relation's counters, or of one column's statistics.  It consists of arguments for those
 * functions, each as "name=value", and another node makes the call.  A column's record begins with attnum and inherited,
 * and has nothing else if the statistics were cleared.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/index.h"
#include "catalog/pg_class.h"
#include "catalog/pg_statistic.h"
#include "catalog/pg_type.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "analyze/restored.h"
#include "base/compat.h"
#include "tables/table.h"
#include "values/value_text.h"

typedef enum Source
{
	OF_RELATION, /* the column of pg_class that has this name */
	OF_COLUMN,   /* the column 'number' of pg_statistic */
	SLOT_VALUES, /* this and the rest: of the slot whose kind is 'number' */
	SLOT_NUMBERS,
	SLOT_NUMBER
} Source;

typedef struct Argument
{
	const char *name;
	Oid type;
	Source source;
	int number;
} Argument;

static const Argument arguments[] = {
	{"relpages", INT4OID, OF_RELATION},
	{"reltuples", FLOAT4OID, OF_RELATION},
	{"relallvisible", INT4OID, OF_RELATION},
	{"relallfrozen", INT4OID, OF_RELATION},
	{"attnum", INT2OID, OF_COLUMN, Anum_pg_statistic_staattnum},
	{"inherited", BOOLOID, OF_COLUMN, Anum_pg_statistic_stainherit},
	{"null_frac", FLOAT4OID, OF_COLUMN, Anum_pg_statistic_stanullfrac},
	{"avg_width", INT4OID, OF_COLUMN, Anum_pg_statistic_stawidth},
	{"n_distinct", FLOAT4OID, OF_COLUMN, Anum_pg_statistic_stadistinct},
	{"most_common_vals", TEXTOID, SLOT_VALUES, STATISTIC_KIND_MCV},
	{"most_common_freqs", FLOAT4ARRAYOID, SLOT_NUMBERS, STATISTIC_KIND_MCV},
	{"histogram_bounds", TEXTOID, SLOT_VALUES, STATISTIC_KIND_HISTOGRAM},
	{"correlation", FLOAT4OID, SLOT_NUMBER, STATISTIC_KIND_CORRELATION},
	{"most_common_elems", TEXTOID, SLOT_VALUES, STATISTIC_KIND_MCELEM},
	{"most_common_elem_freqs", FLOAT4ARRAYOID, SLOT_NUMBERS, STATISTIC_KIND_MCELEM},
	{"elem_count_histogram", FLOAT4ARRAYOID, SLOT_NUMBERS, STATISTIC_KIND_DECHIST},
	{"range_length_histogram", TEXTOID, SLOT_VALUES, STATISTIC_KIND_RANGE_LENGTH_HISTOGRAM},
	{"range_empty_frac", FLOAT4OID, SLOT_NUMBER, STATISTIC_KIND_RANGE_LENGTH_HISTOGRAM},
	{"range_bounds_histogram", TEXTOID, SLOT_VALUES, STATISTIC_KIND_BOUNDS_HISTOGRAM},
};

bool
paxos_function_sets_statistics(Oid function)
{
	return PaxosSetsStatistics(function);
}

bool
paxos_can_restore_statistics(void)
{
	return PAXOS_RESTORES_STATISTICS;
}

Oid
paxos_table_of_statistics(Oid relid)
{
	Oid table = IndexGetRelation(relid, true);

	return OidIsValid(table) ? table : relid;
}

/* ---- on the origin ---- */

List *
paxos_restored_relations(void)
{
	const LockData *locks = GetLockStatusData();
	List *relids = NIL;

	for (int i = 0; i < locks->nelements; i++)
	{
		const LockInstanceData *lock = &locks->locks[i];

		if (lock->pid == MyProcPid && lock->locktag.locktag_type == LOCKTAG_RELATION &&
			(lock->holdMask & LOCKBIT_ON(ShareUpdateExclusiveLock)) != 0)
			relids = lappend_oid(relids, lock->locktag.locktag_field2);
	}
	return relids;
}

static bool
is_changed_here(HeapTuple tuple)
{
	return TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetRawXmin(tuple->t_data)) ||
		   TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetRawXmax(tuple->t_data));
}

/* NULL if the row has no such slot. */
static char *
slot_text(HeapTuple row, const Argument *argument)
{
	int first = argument->source == SLOT_VALUES ? Anum_pg_statistic_stavalues1
												: Anum_pg_statistic_stanumbers1;

	for (int i = 0; i < STATISTIC_NUM_SLOTS; i++)
	{
		bool isnull;
		Datum kind = SysCacheGetAttr(STATRELATTINH, row, Anum_pg_statistic_stakind1 + i, &isnull);
		Datum array = SysCacheGetAttr(STATRELATTINH, row, first + i, &isnull);
		int subscript = 1;

		if (DatumGetInt16(kind) != argument->number || isnull)
			continue;
		if (argument->source != SLOT_NUMBER)
			return paxos_fixed_text(ANYARRAYOID, array);
		array = array_get_element(array, 1, &subscript, -1, sizeof(float4), true, TYPALIGN_INT,
								  &isnull);
		return isnull ? NULL : paxos_fixed_text(FLOAT4OID, array);
	}
	return NULL;
}

static char *
argument_text(HeapTuple row, const Argument *argument)
{
	bool isnull;

	if (argument->source == OF_RELATION)
		return paxos_fixed_text(
			argument->type,
			SysCacheGetAttr(RELOID, row, get_attnum(RelationRelationId, argument->name), &isnull));
	if (argument->source == OF_COLUMN)
		return paxos_fixed_text(argument->type,
								SysCacheGetAttr(STATRELATTINH, row, argument->number, &isnull));
	return slot_text(row, argument);
}

/* Releases the row, which is one of pg_class or of pg_statistic. */
static List *
record_of(HeapTuple row, bool of_relation)
{
	List *record = NIL;

	for (size_t i = 0; i < lengthof(arguments); i++)
	{
		char *text = (arguments[i].source == OF_RELATION) == of_relation
						 ? argument_text(row, &arguments[i])
						 : NULL;

		if (text != NULL)
			record = lappend(record, psprintf("%s=%s", arguments[i].name, text));
	}
	ReleaseSysCache(row);
	return record;
}

/* Twice the number of each column, plus 1 for the statistics that include children. */
static List *
changed_columns(Oid relid)
{
	Relation rel = table_open(StatisticRelationId, AccessShareLock);
	List *columns = NIL;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;

	ScanKeyInit(&key, Anum_pg_statistic_starelid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(relid));
	scan = systable_beginscan(rel, StatisticRelidAttnumInhIndexId, true, SnapshotAny, 1, &key);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_statistic form = (Form_pg_statistic) GETSTRUCT(tuple);

		if (is_changed_here(tuple))
			columns = list_append_unique_int(columns, 2 * form->staattnum + form->stainherit);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return columns;
}

List *
paxos_restored_records(Oid relid)
{
	HeapTuple row = SearchSysCache1(RELOID, ObjectIdGetDatum(relid));
	List *records = NIL;
	ListCell *lc;

	if (!HeapTupleIsValid(row))
		return NIL;
	if (is_changed_here(row))
		records = list_make1(record_of(row, true));
	else
		ReleaseSysCache(row);
	foreach (lc, changed_columns(relid))
	{
		int attnum = lfirst_int(lc) / 2;
		bool inherited = lfirst_int(lc) % 2 != 0;

		row = SearchSysCache3(STATRELATTINH, ObjectIdGetDatum(relid), Int16GetDatum((int16) attnum),
							  BoolGetDatum(inherited));
		records = lappend(records, HeapTupleIsValid(row)
									   ? record_of(row, false)
									   : list_make2(psprintf("attnum=%d", attnum),
													psprintf("inherited=%d", inherited)));
	}
	return records;
}

/* ---- on the other nodes ---- */

/* NULL unless the string is about that argument. */
static const char *
value_in(const char *string, const char *name)
{
	size_t len = strlen(name);

	return strncmp(string, name, len) == 0 && string[len] == '=' ? string + len + 1 : NULL;
}

/* An argument of a later version of PostgreSQL is left out. */
static void
append_arguments(StringInfo call, const List *record)
{
	const ListCell *lc;

	foreach (lc, record)
	{
		for (size_t i = 0; i < lengthof(arguments); i++)
		{
			const char *value = value_in(lfirst(lc), arguments[i].name);

			if (value != NULL)
				appendStringInfo(call, ", '%s', %s::%s", arguments[i].name,
								 quote_literal_cstr(value),
								 format_type_be_qualified(arguments[i].type));
		}
	}
}

static void
execute(const char *sql)
{
	if (SPI_execute(sql, false, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not set statistics");
}

static void
call_functions(Oid relid, const List *record)
{
	char *schema = quote_literal_cstr(get_namespace_name(get_rel_namespace(relid)));
	char *name = quote_literal_cstr(get_rel_name(relid));
	const char *attnum = value_in(linitial(record), "attnum");
	const char *inherited = list_length(record) > 1 ? value_in(lsecond(record), "inherited") : NULL;
	StringInfoData call;

	/* Restoring alone would keep the slots that the origin does not have. */
	if (attnum != NULL && inherited != NULL)
	{
		if (!SearchSysCacheExistsAttName(relid, get_attname(relid, pg_strtoint16(attnum), false)))
			return; /* it has been dropped since */
		execute(psprintf("SELECT pg_catalog.pg_clear_attribute_stats(%s, %s, %s, %s)", schema, name,
						 quote_literal_cstr(get_attname(relid, pg_strtoint16(attnum), false)),
						 quote_literal_cstr(inherited)));
		if (list_length(record) == 2)
			return;
	}
	initStringInfo(&call);
	appendStringInfo(&call, "SELECT pg_catalog.pg_restore_%s_stats('schemaname', %s, 'relname', %s",
					 attnum != NULL ? "attribute" : "relation", schema, name);
	append_arguments(&call, record);
	appendStringInfoChar(&call, ')');
	execute(call.data);
}

/* Reading a value checks the constraints of its domain, which are users' code.  An abort restores the user. */
void
paxos_restore_record(Oid relid, const List *record)
{
	int nest_level = NewGUCNestLevel();
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(paxos_ddl_owner_of(relid), security | SECURITY_RESTRICTED_OPERATION);
	SPI_connect();
	call_functions(relid, record);
	SPI_finish();
	AtEOXact_GUC(false, nest_level);
	SetUserIdAndSecContext(user, security);
}
