/*
 * own_table.c
 *	  Opening, emptying and resetting the extension's own tables: results by request id, the window,
 *	  parts of write sets, and those that have one row.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "executor/spi.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/error.h"
#include "base/own_scan.h"
#include "base/settings.h"
#include "replicated/own_table.h"
#include "session/yield.h"
#include "tables/table.h"

Relation
paxos_own_table(const char *name, const char *index_name, Oid *index)
{
	Oid relid = paxos_internal_relid(name);

	*index = paxos_internal_relid(index_name);
	if (!OidIsValid(relid) || !OidIsValid(*index) || !paxos_lock_for_apply(relid, RowExclusiveLock))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("table %s.%s or its index \"%s\" is missing", PAXOS_SCHEMA, name,
							   index_name)));
	return table_open(relid, NoLock);
}

void
paxos_own_table_clear(const char *name)
{
	Oid relid = paxos_internal_relid(name);
	Relation rel;

	if (!OidIsValid(relid) || !paxos_lock_for_apply(relid, AccessExclusiveLock))
		return; /* the script of 1.4 lacks paxos.kv_expiry */
	rel = table_open(relid, NoLock);
	paxos_own_delete_all(rel, SnapshotSelf);
	table_close(rel, NoLock);
}

/* A copy of it, or NULL. */
static HeapTuple
only_row(Relation rel)
{
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, snapshot, 0, NULL);
	HeapTuple row = heap_copytuple(systable_getnext(scan));

	systable_endscan(scan);
	UnregisterSnapshot(snapshot);
	return row;
}

void
paxos_own_row_update(const char *name, const PaxosOwnColumn *columns)
{
	Relation rel = paxos_open_internal(name, RowExclusiveLock);
	TupleDesc desc = RelationGetDescr(rel);
	HeapTuple row = only_row(rel);

	if (row == NULL)
		ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED),
						errmsg("table %s.%s is empty", PAXOS_SCHEMA, name)));
	for (; columns->name != NULL; columns++)
	{
		int attnum = SPI_fnumber(desc, columns->name);
		bool isnull = false;
		Oid input;
		Oid parameter;
		Datum value;

		getTypeInputInfo(SPI_gettypeid(desc, attnum), &input, &parameter);
		value = OidInputFunctionCall(input, pstrdup(columns->text), parameter, -1);
		row = heap_modify_tuple_by_cols(row, desc, 1, &attnum, &value, &isnull);
	}
	CatalogTupleUpdate(rel, &row->t_self, row);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

void
paxos_own_row_delete(const char *name)
{
	Relation rel = paxos_open_internal(name, RowExclusiveLock);
	HeapTuple row = only_row(rel);

	if (row != NULL)
		CatalogTupleDelete(rel, &row->t_self);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}
