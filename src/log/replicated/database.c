/*
 * database.c
 *	  Whether the whole database is replicated: the table paxos.replicated_database.
 *
 * The table has a row from the slot of paxos_replicate_database() to that of
 * paxos_unreplicate_database().  It follows from the log, and is part of a snapshot.  It is the only
 * such state that a witness keeps, because a witness must tell clients to go elsewhere
 * (reads/read_only_report.c).  What the row means for sessions is in hooks/database_defaults.c.
 *
 * A call that all members understand as version 1.3 does leaves a second row.  A database that 1.2 has replicated thus keeps
 * its behavior until the call is repeated, and the table keeps the columns that the snapshots of 1.2 have.
 *
 * Every transaction asks, so each process caches the answer, and every change of the table sends a
 * relcache invalidation.  Nobody locks the table against readers: a login reads it.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "utils/inval.h"
#include "utils/rel.h"

#include "base/error.h"
#include "base/invalidation.h"
#include "base/once.h"
#include "base/own_scan.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "core/px_table.h"
#include "replicated/closed.h"
#include "replicated/database.h"
#include "roles/replicated.h"
#include "tables/table.h"

/* PaxosDdlOp.sql of the command. */
#define TURN_ON "on"
#define TURN_ON_ALL_KINDS "all"
#define TURN_OFF "off"

/* The command is shorter than this, and too short to be compressed. */
#define MAX_COMMAND_BYTES 128

/* The cached answer is valid while the two counters are equal. */
static uint64 invalidations = 1;
static uint64 loaded_at = 0;
static Oid cached_relid = InvalidOid;
static int cached_rows = 0;

/* While there is no table, any new relation may be it. */
static void
invalidate(Datum arg, Oid relid)
{
	if (!OidIsValid(relid) || !OidIsValid(cached_relid) || relid == cached_relid)
		invalidations++;
}

static int
count_rows(Oid relid, Snapshot snapshot)
{
	Relation rel = try_table_open(relid, AccessShareLock);
	SysScanDesc scan;
	int rows = 0;

	if (rel == NULL)
		return 0;
	scan = systable_beginscan(rel, InvalidOid, false, snapshot, 0, NULL);
	while (HeapTupleIsValid(systable_getnext(scan)))
		rows++;
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return rows;
}

static int
current_rows(void)
{
	PAXOS_ONCE(paxos_register_relcache_callback(invalidate));
	while (loaded_at != invalidations)
	{
		uint64 began_at = invalidations;

		cached_relid = paxos_internal_relid(PAXOS_DATABASE_TABLE);
		cached_rows = OidIsValid(cached_relid) ? count_rows(cached_relid, NULL) : 0;
		loaded_at = began_at;
	}
	return cached_rows;
}

bool
paxos_database_replicated(void)
{
	return current_rows() > 0;
}

bool
paxos_database_was_replicated(void)
{
	return cached_rows > 0;
}

bool
paxos_database_replicates_all_kinds(void)
{
	return current_rows() > 1;
}

bool
paxos_database_lacks_kinds(void)
{
	return current_rows() == 1;
}

bool
paxos_database_replicated_in(Snapshot snapshot)
{
	return count_rows(paxos_database_table(), snapshot) > 0;
}

Oid
paxos_database_table(void)
{
	Oid relid = paxos_internal_relid(PAXOS_DATABASE_TABLE);

	if (!OidIsValid(relid))
		paxos_require_script();
	if (!OidIsValid(relid))
		elog(ERROR, "table %s.%s is missing", PAXOS_SCHEMA, PAXOS_DATABASE_TABLE);
	return relid;
}

PaxosCommand
paxos_database_command(bool replicated)
{
	return (PaxosCommand){.kind = PAXOS_COMMAND_DDL,
						  .u.ddl = {.kind = PAXOS_DDL_REPLICATE,
									.sql = replicated ? TURN_ON_ALL_KINDS : TURN_OFF,
									.schema = "",
									.owner = ""}};
}

PaxosCommand
paxos_database_command_for_new_objects(void)
{
	PaxosCommand command = paxos_database_command(true);

	if (paxos_database_replicated())
		command.u.ddl.sql = TURN_ON;
	return command;
}

void
paxos_database_clear(void)
{
	Relation rel = paxos_open_internal(PAXOS_DATABASE_TABLE, RowExclusiveLock);

	paxos_own_delete_all(rel, NULL);
	CacheInvalidateRelcache(rel);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

void
paxos_database_apply(const PaxosDdlOp *op, px_slot slot)
{
	/* The step of a conversion does not know its slot yet. */
	Datum since = Int64GetDatum((int64) (slot == PX_OPEN_SLOT ? paxos_shared->applied + 1 : slot));
	int wanted = strcmp(op->sql, TURN_ON_ALL_KINDS) == 0 ? 2
				 : strcmp(op->sql, TURN_ON) == 0         ? 1
														 : 0;
	bool isnull = false;
	int rows;
	Relation rel;

	if (wanted == 0)
	{
		paxos_replicated_roles_clear();
		paxos_database_clear();
		return;
	}
	rows = count_rows(paxos_database_table(), NULL);
	if (rows >= wanted)
		return;
	rel = table_open(paxos_database_table(), RowExclusiveLock);
	for (; rows < wanted; rows++)
		CatalogTupleInsert(rel, heap_form_tuple(RelationGetDescr(rel), &since, &isnull));
	CacheInvalidateRelcache(rel);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

void
paxos_database_apply_on_witness(const char *bytes, Size len, px_slot slot)
{
	PaxosCommand command;

	if (len <= MAX_COMMAND_BYTES && !paxos_command_says_keyed(bytes, len) &&
		paxos_command_decode(bytes, len, &command) && command.kind == PAXOS_COMMAND_DDL &&
		command.u.ddl.kind == PAXOS_DDL_REPLICATE)
	{
		paxos_database_apply(&command.u.ddl, slot);
		paxos_set_closed(paxos_database_replicated());
	}
}
