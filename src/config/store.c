/*
 * store.c
 *	  This node's copy of the shared settings, in the table paxos.setting.
 *
 * A setting that has been reset keeps its row, or a node that was down would bring the old value back.  Values can be
 * secrets, so the table is closed even to pg_read_all_data (guard/own_reads.c).
 *
 * State: the table.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "funcapi.h"
#include "utils/builtins.h"
#include "utils/snapmgr.h"

#include "base/own_scan.h"
#include "base/require.h"
#include "config/store.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_sql_shared_settings);

enum
{
	COLUMN_NAME,
	COLUMN_VALUE,
	COLUMN_VERSION,
	COLUMN_ERROR,
	N_COLUMNS
};

static int
by_version(const ListCell *a, const ListCell *b)
{
	int64 x = ((const PaxosSetting *) lfirst(a))->version;
	int64 y = ((const PaxosSetting *) lfirst(b))->version;

	return (x > y) - (x < y);
}

List *
paxos_settings_read(Relation rel)
{
	SysScanDesc scan = paxos_own_scan(rel, InvalidOid, 0, NULL);
	List *settings = NIL;
	HeapTuple row;

	while ((row = systable_getnext(scan)) != NULL)
	{
		PaxosSetting *setting = palloc(sizeof(PaxosSetting));
		Datum values[N_COLUMNS];
		bool nulls[N_COLUMNS];

		heap_deform_tuple(row, RelationGetDescr(rel), values, nulls);
		setting->name = TextDatumGetCString(values[COLUMN_NAME]);
		setting->value = nulls[COLUMN_VALUE] ? NULL : TextDatumGetCString(values[COLUMN_VALUE]);
		setting->version = DatumGetInt64(values[COLUMN_VERSION]);
		setting->error = nulls[COLUMN_ERROR] ? NULL : TextDatumGetCString(values[COLUMN_ERROR]);
		settings = lappend(settings, setting);
	}
	systable_endscan(scan);
	list_sort(settings, by_version);
	return settings;
}

static void
form_row(const PaxosSetting *setting, Datum *values, bool *nulls)
{
	nulls[COLUMN_NAME] = nulls[COLUMN_VERSION] = false;
	nulls[COLUMN_VALUE] = setting->value == NULL;
	nulls[COLUMN_ERROR] = setting->error == NULL;
	values[COLUMN_NAME] = CStringGetTextDatum(setting->name);
	values[COLUMN_VALUE] = nulls[COLUMN_VALUE] ? (Datum) 0 : CStringGetTextDatum(setting->value);
	values[COLUMN_VERSION] = Int64GetDatum(setting->version);
	values[COLUMN_ERROR] = nulls[COLUMN_ERROR] ? (Datum) 0 : CStringGetTextDatum(setting->error);
}

void
paxos_settings_write(Relation rel, List *settings)
{
	ListCell *lc;

	paxos_own_delete_all(rel, SnapshotSelf);
	foreach (lc, settings)
	{
		Datum values[N_COLUMNS];
		bool nulls[N_COLUMNS];

		form_row(lfirst(lc), values, nulls);
		paxos_own_insert(rel, values, nulls);
	}
	CommandCounterIncrement();
	ForceSyncCommit();
}

PaxosSetting *
paxos_setting_find(List *settings, const char *name)
{
	ListCell *lc;

	foreach (lc, settings)
	{
		if (pg_strcasecmp(((PaxosSetting *) lfirst(lc))->name, name) == 0)
			return lfirst(lc);
	}
	return NULL;
}

bool
paxos_setting_merge(List **settings, PaxosSetting *setting)
{
	PaxosSetting *known = paxos_setting_find(*settings, setting->name);

	if (known != NULL && known->version >= setting->version)
		return false;
	*settings = lappend(list_delete_ptr(*settings, known), setting);
	list_sort(*settings, by_version);
	return true;
}

/* paxos.shared_settings(): the rows, for other nodes and for paxosctl */
Datum
paxos_sql_shared_settings(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;
	Relation rel;
	ListCell *lc;

	paxos_require_database();
	InitMaterializedSRF(fcinfo, 0);
	rel = paxos_open_internal(PAXOS_SETTING_TABLE, AccessShareLock);
	foreach (lc, paxos_settings_read(rel))
	{
		Datum values[N_COLUMNS];
		bool nulls[N_COLUMNS];

		form_row(lfirst(lc), values, nulls);
		tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
	}
	table_close(rel, AccessShareLock);
	return (Datum) 0;
}
