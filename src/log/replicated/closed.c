/*
 * closed.c
 *	  The mark of a database that this server must not serve.
 *
 * Outside its cluster, a replicated database is an empty local one, which would acknowledge writes that no member ever sees.
 * So it is *closed* unless this server is a member that has the data:
 *
 *		closed	by the first step of a join					admin/add_member.c, snapshot/load.c, paxosctl
 *				by leaving, and by DROP EXTENSION			admin/leave.c, this file
 *				when the node learns of its removal			learner/learner.c
 *				on a witness								learner/slots.c, replicated/database.c
 *		opened	when the learner finds the data				learner/slots.c
 *				by forming a cluster, or by a recovery		admin/form_node.c, admin/recover.c
 *				by paxos_detach_database()					admin/leave.c
 *				by ALTER DATABASE ... RESET paxos.closed
 *
 * A further database that is in a cluster is also closed while its root is.  It would check privileges by outdated roles, and
 * change roles and databases on this server alone.
 *
 * The mark is the database's setting paxos.closed.  So it commits with the step that needs it, and survives a crash, DROP
 * EXTENSION and pg_upgrade.  Unlike other settings of the database, it is not replicated (roles/catalog_write.c).
 * Not its business: what happens to clients (drain/admission.c).
 *
 * State: a copy of each cluster's mark in shared memory.  A client goes on to its next host only if it is refused during
 * authentication, and pg_db_role_setting cannot be read that early.  After a start, the copy is unknown until the learner or a
 * session loads it.  From then on, each transaction that may have changed a mark writes the copy, under a lock that it keeps
 * until its end.  Invariant: if a mark is committed, its copy does not say "open".  So a copy is closed before the commit,
 * and opened after it.  A physical standby leaves it unknown.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xlog.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_database.h"
#include "catalog/pg_db_role_setting.h"
#include "commands/dbcommands.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "storage/shmem.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/guc_tables.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"

#include "base/clusters.h"
#include "base/places.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "replicated/closed.h"
#include "replicated/database.h"
#include "tables/table.h"

/* What a transaction that is committing does to a copy. */
typedef struct Ending
{
	enum
	{
		NO_EFFECT,
		CLOSES,
		OPENS
	} effect;
	uint64 before; /* for CLOSES */
} Ending;

bool paxos_closed_setting = false;

static pg_atomic_uint64 *marks = NULL; /* by cluster */

/* Of the current transaction. */
static bool may_have_changed = false;
static Ending ending[PAXOS_MAX_ALL_CLUSTERS];

Size
paxos_closed_shmem_size(void)
{
	return MAXALIGN(sizeof(pg_atomic_uint64) * PAXOS_MAX_ALL_CLUSTERS);
}

void
paxos_closed_shmem_init(void)
{
	bool found;

	marks = ShmemInitStruct("paxos closed databases", paxos_closed_shmem_size(), &found);
	for (int i = 0; !found && i < PAXOS_MAX_ALL_CLUSTERS; i++)
		pg_atomic_init_u64(&marks[i], PAXOS_MARK_UNKNOWN);
}

pg_atomic_uint64 *
paxos_closed_mark_of(int cluster)
{
	return &marks[cluster];
}

static bool
follows_root(void)
{
	PaxosMembership membership = *(volatile PaxosMembership *) &paxos_shared->membership;

	return PaxosIsFurther(paxos_cluster) && membership != PAXOS_NO_EXTENSION &&
		   membership != PAXOS_NO_CLUSTER;
}

bool
paxos_is_closed(void)
{
	return pg_atomic_read_u64(&marks[paxos_cluster]) == PAXOS_MARK_CLOSED ||
		   (pg_atomic_read_u64(&marks[PAXOS_ROOT]) == PAXOS_MARK_CLOSED && follows_root());
}

/*
 * The programs of a major upgrade visit every database of a server that has left, and administrators and monitors expect
 * "postgres" on any server.  Other further databases refuse them, so that an application of a superuser tries its next host.
 */
bool
paxos_closed_admits_administrators(void)
{
	PaxosDatabasePlace place;

	return paxos_place_get(paxos_cluster, &place) && place.ready &&
		   (namestrcmp(&place.name, "postgres") == 0 ||
			*(volatile PaxosMembership *) &paxos_shared_of(PAXOS_ROOT)->membership < PAXOS_FORMING);
}

/* ---- the catalog ---- */

static bool
has_mark(ArrayType *entries)
{
	static const char prefix[] = PAXOS_CLOSED_SETTING "=";
	ArrayIterator iterator = array_create_iterator(entries, 0, NULL);
	bool closed = false;
	Datum value;
	bool isnull;

	while (array_iterate(iterator, &value, &isnull))
	{
		const char *entry = isnull ? "" : TextDatumGetCString(value);

		if (pg_strncasecmp(entry, prefix, strlen(prefix)) == 0 &&
			!parse_bool(entry + strlen(prefix), &closed))
			closed = true;
	}
	array_free_iterator(iterator);
	return closed;
}

static bool
is_marked(Oid database)
{
	Relation rel;
	ScanKeyData keys[2];
	SysScanDesc scan;
	HeapTuple row;
	bool closed = false;
	Snapshot snapshot;

	if (!OidIsValid(database))
		return false;
	rel = table_open(DbRoleSettingRelationId, AccessShareLock);
	ScanKeyInit(&keys[0], Anum_pg_db_role_setting_setdatabase, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(database));
	ScanKeyInit(&keys[1], Anum_pg_db_role_setting_setrole, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(InvalidOid));
	InvalidateCatalogSnapshot();
	snapshot = RegisterSnapshot(GetCatalogSnapshot(DbRoleSettingRelationId));
	PushActiveSnapshot(snapshot); /* the entries can be toasted */
	scan = systable_beginscan(rel, DbRoleSettingDatidRolidIndexId, true, snapshot, 2, keys);
	row = systable_getnext(scan);
	if (HeapTupleIsValid(row))
	{
		bool isnull;
		Datum entries =
			heap_getattr(row, Anum_pg_db_role_setting_setconfig, RelationGetDescr(rel), &isnull);

		closed = !isnull && has_mark(DatumGetArrayTypeP(entries));
	}
	systable_endscan(scan);
	PopActiveSnapshot();
	UnregisterSnapshot(snapshot);
	table_close(rel, AccessShareLock);
	return closed;
}

bool
paxos_has_mark(void)
{
	return is_marked(MyDatabaseId);
}

void
paxos_set_closed(bool closed)
{
	VariableSetStmt *statement;
	Oid user;
	int security;

	if (is_marked(MyDatabaseId) == closed)
		return;
	statement = makeNode(VariableSetStmt);
	statement->kind = closed ? VAR_SET_VALUE : VAR_RESET;
	statement->name = PAXOS_CLOSED_SETTING;
	if (closed)
	{
		A_Const *on = makeNode(A_Const);

		on->val.sval = *makeString("on");
		statement->args = list_make1(on);
	}

	/* The caller can be the nodes' role, or have only EXECUTE on a function. */
	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, security | SECURITY_LOCAL_USERID_CHANGE);
	PushActiveSnapshot(GetTransactionSnapshot());
	AlterSetting(MyDatabaseId, InvalidOid, statement);
	PopActiveSnapshot();
	SetUserIdAndSecContext(user, security);
	CommandCounterIncrement();
	ForceSyncCommit();
}

void
paxos_close_if_replicated(void)
{
	if (paxos_database_replicated())
		paxos_set_closed(true);
}

/* The value that a session got from its database is that of its login. */
const char *
paxos_show_closed(void)
{
	bool by_file =
		paxos_closed_setting && paxos_setting_record(PAXOS_CLOSED_SETTING)->source <= PGC_S_ARGV;

	if (!IsTransactionState() || !OidIsValid(MyDatabaseId))
		return paxos_closed_setting ? "on" : "off";
	return by_file || is_marked(MyDatabaseId) ? "on" : "off";
}

/* ---- the copy ---- */

/* A transaction that changes the mark meanwhile writes the copy in any case. */
void
paxos_closed_load(void)
{
	uint64 unknown = PAXOS_MARK_UNKNOWN;

	if (pg_atomic_read_u64(&marks[paxos_cluster]) == unknown && !RecoveryInProgress())
		(void) pg_atomic_compare_exchange_u64(&marks[paxos_cluster], &unknown,
											  is_marked(MyDatabaseId) ? PAXOS_MARK_CLOSED
																	  : PAXOS_MARK_NEVER_CLOSED);
}

/* The extension can also go with its schema or its owner.  The copies are by name, so a database's fate changes them, too. */
void
paxos_closed_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	if (class_id == DatabaseRelationId ||
		(class_id == DbRoleSettingRelationId && access == OAT_POST_ALTER &&
		 !OidIsValid(((ObjectAccessPostAlter *) arg)->auxiliary_id)))
		may_have_changed = true;
	else if (access == OAT_DROP && class_id == RelationRelationId && sub_id == 0 &&
			 object_id == paxos_internal_relid(PAXOS_DATABASE_TABLE) &&
			 MyDatabaseId == get_database_oid(paxos_database, true))
		paxos_close_if_replicated();
}

static bool
cluster_is_marked(int cluster)
{
	return is_marked(get_database_oid(paxos_cluster_database(cluster), true));
}

/* A cluster that stays open needs no lock, which the transaction would hold while it waits for the log. */
static void
before_commit(void)
{
	CommandCounterIncrement();
	for (int i = 0; i < PaxosAllClusters(); i++)
	{
		if (!cluster_is_marked(i) && pg_atomic_read_u64(&marks[i]) > PAXOS_MARK_CLOSED)
			continue;
		LockSharedObject(DbRoleSettingRelationId, i, 0, ExclusiveLock);
		if (cluster_is_marked(i))
			ending[i] = (Ending){CLOSES, pg_atomic_exchange_u64(&marks[i], PAXOS_MARK_CLOSED)};
		else
			ending[i] = (Ending){OPENS};
	}
}

/* Nothing would tell of COMMIT PREPARED. */
static void
before_prepare(void)
{
	CommandCounterIncrement();
	for (int i = 0; i < PaxosAllClusters(); i++)
	{
		if (cluster_is_marked(i) != (pg_atomic_read_u64(&marks[i]) == PAXOS_MARK_CLOSED))
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("cannot PREPARE a transaction that has changed %s",
								   PAXOS_CLOSED_SETTING),
							errhint("Use COMMIT.")));
	}
}

static void
open_copy(pg_atomic_uint64 *mark)
{
	uint64 before = pg_atomic_read_u64(mark);

	if (before == PAXOS_MARK_UNKNOWN)
		pg_atomic_write_u64(mark, PAXOS_MARK_NEVER_CLOSED);
	else if (before == PAXOS_MARK_CLOSED)
		pg_atomic_write_u64(mark, (uint64) GetCurrentTimestamp());
}

void
paxos_closed_at_end(bool committed)
{
	for (int i = 0; may_have_changed && i < PaxosAllClusters(); i++)
	{
		if (committed && ending[i].effect == OPENS)
			open_copy(&marks[i]);
		else if (!committed && ending[i].effect == CLOSES)
			pg_atomic_write_u64(&marks[i], ending[i].before);
		ending[i].effect = NO_EFFECT;
	}
	may_have_changed = false;
}

void
paxos_closed_before_commit(bool prepares)
{
	if (may_have_changed && prepares)
		before_prepare();
	else if (may_have_changed)
		before_commit();
}
