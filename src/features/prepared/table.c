/*
 * table.c
 *	  The table paxos.prepared: a row for each prepared transaction, with the command that has prepared it.
 *
 * It is replicated state.  The command keeps the format in which it was sent, so later releases read it as they read the log.
 * Whether a large set has got row pins depends on the sets that were there before it, so a byte before the command says that.
 *
 * The owner is known by its id if it is a replicated role, and so stays the owner when it is renamed.  Other roles are known by name.
 *
 * No state.
 */
#include "postgres.h"

#include "access/stratnum.h"
#include "access/table.h"
#include "catalog/indexing.h"
#include "catalog/pg_authid.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/error.h"
#include "base/own_scan.h"
#include "prepared/table.h"
#include "replicated/own_table.h"
#include "roles/replicated.h"
#include "tables/table.h"

#define INDEX "prepared_pkey"

/* No command begins with it, because there is no version 0. */
#define PINS_ROWS '\0'

/* src/sql/1.4/50-prepared.sql */
enum
{
	COLUMN_GID = 1,
	COLUMN_SLOT,
	COLUMN_ORIGIN,
	COLUMN_PREPARED,
	COLUMN_OWNER,
	COLUMN_OWNER_ID,
	COLUMN_HAS_DDL,
	COLUMN_COMMAND,
	COLUMNS = COLUMN_COMMAND
};

static SysScanDesc
begin_scan(Relation rel, const char *gid, Snapshot snapshot)
{
	ScanKeyData key;

	if (gid == NULL)
		return systable_beginscan(rel, InvalidOid, false, snapshot, 0, NULL);
	ScanKeyInit(&key, COLUMN_GID, BTEqualStrategyNumber, F_TEXTEQ, CStringGetTextDatum(gid));
	return systable_beginscan(rel, paxos_internal_relid(INDEX), true, snapshot, 1, &key);
}

static PaxosPrepared *
entry_of(Relation rel, HeapTuple row)
{
	PaxosPrepared *entry = palloc0_object(PaxosPrepared);

	entry->slot = (px_slot) paxos_own_int64(rel, row, COLUMN_SLOT);
	entry->origin = (px_node) DatumGetInt32(paxos_own_value(rel, row, COLUMN_ORIGIN));
	entry->as.gid = TextDatumGetCString(paxos_own_value(rel, row, COLUMN_GID));
	entry->as.time = paxos_own_int64(rel, row, COLUMN_PREPARED);
	entry->as.owner = TextDatumGetCString(paxos_own_value(rel, row, COLUMN_OWNER));
	entry->as.owner_id = paxos_own_int64(rel, row, COLUMN_OWNER_ID);
	entry->has_ddl = DatumGetBool(paxos_own_value(rel, row, COLUMN_HAS_DDL));
	return entry;
}

/* No lock is kept, because a session may go on to wait for the learner. */
static List *
read_entries(const char *gid)
{
	Oid relid = paxos_internal_relid(PAXOS_PREPARED_TABLE);
	List *entries = NIL;
	Snapshot snapshot;
	SysScanDesc scan;
	Relation rel;
	HeapTuple row;

	if (!OidIsValid(relid))
		return NIL;
	rel = table_open(relid, AccessShareLock);

	/* It is new, and does not become the snapshot of the transaction. */
	snapshot = RegisterSnapshot(GetNonHistoricCatalogSnapshot(relid));
	scan = begin_scan(rel, gid, snapshot);
	while (HeapTupleIsValid(row = systable_getnext(scan)))
		entries = lappend(entries, entry_of(rel, row));
	systable_endscan(scan);
	UnregisterSnapshot(snapshot);
	table_close(rel, AccessShareLock);
	return entries;
}

PaxosPrepared *
paxos_prepared_find(const char *gid)
{
	List *entries = read_entries(gid);

	return entries != NIL ? linitial(entries) : NULL;
}

static int
compare_slots(const ListCell *a, const ListCell *b)
{
	px_slot x = ((const PaxosPrepared *) lfirst(a))->slot;
	px_slot y = ((const PaxosPrepared *) lfirst(b))->slot;

	return (x > y) - (x < y);
}

List *
paxos_prepared_all(void)
{
	List *entries = read_entries(NULL);

	list_sort(entries, compare_slots);
	return entries;
}

/* ---- owners ---- */

void
paxos_prepared_set_owner(PaxosPreparation *as, Oid role)
{
	const PaxosReplicatedRole *replicated;

	as->owner =
		role == BOOTSTRAP_SUPERUSERID ? PAXOS_DDL_SUPERUSER : GetUserNameFromId(role, false);
	replicated = paxos_replicated_role(as->owner, NULL);
	as->owner_id = replicated != NULL && !px_number_is_open(replicated->id) ? replicated->id : 0;
}

Oid
paxos_prepared_owner(const PaxosPreparation *as)
{
	const PaxosReplicatedRole *namesake;
	List *roles;
	ListCell *lc;

	if (strcmp(as->owner, PAXOS_DDL_SUPERUSER) == 0)
		return BOOTSTRAP_SUPERUSERID;
	namesake = paxos_replicated_role(as->owner, NULL);
	if (as->owner_id == 0 || (namesake != NULL && namesake->id == as->owner_id))
		return get_role_oid(as->owner, true);
	roles = paxos_replicated_roles(NULL);
	foreach (lc, roles)
	{
		const PaxosReplicatedRole *role = lfirst(lc);

		if (role->id == as->owner_id)
			return get_role_oid(NameStr(role->name), true);
	}
	return InvalidOid;
}

void
paxos_prepared_check_none(const char *action, bool force)
{
	List *entries = paxos_prepared_all();
	ListCell *lc;

	if (entries != NIL && !force)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot %s while there are prepared transactions", action),
				 errdetail("The oldest of %d is \"%s\".", list_length(entries),
						   ((const PaxosPrepared *) linitial(entries))->as.gid),
				 errhint("Finish those in pg_prepared_xacts with COMMIT PREPARED or ROLLBACK "
						 "PREPARED.  paxos_detach_database(force => true) discards them.")));
	foreach (lc, entries)
		ereport(WARNING, (errmsg("discarding prepared transaction \"%s\"",
								 ((const PaxosPrepared *) lfirst(lc))->as.gid)));
}

/* ---- learner ---- */

static Relation
open_for_apply(void)
{
	Oid index;

	return paxos_own_table(PAXOS_PREPARED_TABLE, INDEX, &index);
}

void
paxos_prepared_insert(const PaxosPrepared *entry, px_bytes command, bool pins_rows)
{
	Relation rel = open_for_apply();
	Datum values[COLUMNS];
	bool nulls[COLUMNS] = {false};
	StringInfoData bytes;

	initStringInfo(&bytes);
	if (pins_rows)
		appendStringInfoChar(&bytes, PINS_ROWS);
	appendBinaryStringInfo(&bytes, (const char *) command.data, (int) command.len);
	values[COLUMN_GID - 1] = CStringGetTextDatum(entry->as.gid);
	values[COLUMN_SLOT - 1] = Int64GetDatum((int64) entry->slot);
	values[COLUMN_ORIGIN - 1] = Int32GetDatum(entry->origin);
	values[COLUMN_PREPARED - 1] = TimestampTzGetDatum(entry->as.time);
	values[COLUMN_OWNER - 1] = CStringGetTextDatum(entry->as.owner);
	values[COLUMN_OWNER_ID - 1] = Int64GetDatum(entry->as.owner_id);
	values[COLUMN_HAS_DDL - 1] = BoolGetDatum(entry->has_ddl);
	values[COLUMN_COMMAND - 1] = PointerGetDatum(cstring_to_text_with_len(bytes.data, bytes.len));
	paxos_own_insert(rel, values, nulls);
	table_close(rel, NoLock);
}

static HeapTuple
existing_row(Relation rel, const char *gid)
{
	SysScanDesc scan = begin_scan(rel, gid, SnapshotSelf);
	HeapTuple row = heap_copytuple(systable_getnext(scan));

	systable_endscan(scan);
	if (row == NULL)
		elog(ERROR, "prepared transaction \"%s\" is missing", gid);
	return row;
}

void
paxos_prepared_delete(const char *gid)
{
	Relation rel = open_for_apply();

	CatalogTupleDelete(rel, &existing_row(rel, gid)->t_self);
	table_close(rel, NoLock);
}

PaxosCommand
paxos_prepared_command(const char *gid, bool *pins_rows)
{
	Relation rel = open_for_apply();
	bytea *bytes = DatumGetByteaPP(paxos_own_value(rel, existing_row(rel, gid), COLUMN_COMMAND));
	int marked = VARSIZE_ANY_EXHDR(bytes) > 0 && *VARDATA_ANY(bytes) == PINS_ROWS;
	PaxosCommand command;

	table_close(rel, NoLock);
	if (pins_rows != NULL)
		*pins_rows = marked;
	if (!paxos_command_decode(VARDATA_ANY(bytes) + marked, VARSIZE_ANY_EXHDR(bytes) - marked,
							  &command) ||
		command.kind != PAXOS_COMMAND_PREPARE)
		ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED),
						errmsg("prepared transaction \"%s\" is damaged", gid)));
	return command;
}
