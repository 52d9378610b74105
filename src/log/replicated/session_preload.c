/*
 * session_preload.c
 *	  The setting that loads the library into sessions if the server has not.
 *
 * Without the library, a replicated database looks like a local one: it hands out the cluster's numbers again, and acknowledges
 * new tables.  So a member has ALTER ROLE ALL SET session_preload_libraries = paxos_ext, and the library then turns clients away
 * (guard/not_preloaded.c).  A setting of the database would not do: it would be in dumps, and lock everybody out of their
 * restores on servers without paxos_ext.  Neither pg_dumpall nor pg_upgrade copies this one.
 *
 * The entry belongs to this server, and is not replicated (roles/catalog_read.c).  An administrator's own value takes its place.
 * If the library is preloaded, the entry has no effect, and so does not hide the value of postgresql.conf.
 *
 * It must be gone before the package is.  So it is removed whenever a database leaves its cluster, and the learners of the
 * others add it again.  Further databases leave all that to their root, which holds the row while it makes them leave.
 * The entry waits for version 1.5, because 1.4 would not remove it.
 *
 * State: when the learner looks again.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_database.h"
#include "catalog/pg_db_role_setting.h"
#include "commands/dbcommands.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/lmgr.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/guc_tables.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/own_objects.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/version.h"
#include "replicated/closed.h"
#include "replicated/database.h"
#include "replicated/session_preload.h"
#include "tables/table.h"

#define SETTING "session_preload_libraries"
#define LIBRARY "paxos_ext"

#define LOOK_US UINT64CONST(5000000)

/* An open transaction can have changed the row, and wait for the learner at its commit. */
#define LOCK_TIMEOUT "50ms"

static bool
keep_value(char **value, void **extra, GucSource source)
{
	const char *kept =
		session_preload_libraries_string != NULL ? session_preload_libraries_string : "";
	char *copy;

	if (source != PGC_S_GLOBAL || *value == NULL || strcmp(*value, LIBRARY) != 0)
		return true;
	copy = PaxosGucAlloc(strlen(kept) + 1);
	if (copy == NULL)
		return false;
	PaxosGucFree(*value);
	*value = memcpy(copy, kept, strlen(kept) + 1);
	return true;
}

void
paxos_session_preload_install(void)
{
	struct config_string *setting = (struct config_string *) paxos_setting_record(SETTING);

	setting->check_hook = keep_value;
}

/* Ours or an administrator's; NULL if there is none.  Needs an active snapshot. */
static const char *
current_entry(void)
{
	Relation rel = table_open(DbRoleSettingRelationId, AccessShareLock);
	const char *found = NULL;
	ScanKeyData keys[2];
	SysScanDesc scan;
	HeapTuple row;
	Datum array = 0;
	Datum *entries;
	bool isnull = true;
	int n = 0;

	ScanKeyInit(&keys[0], Anum_pg_db_role_setting_setdatabase, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(InvalidOid));
	ScanKeyInit(&keys[1], Anum_pg_db_role_setting_setrole, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(InvalidOid));
	InvalidateCatalogSnapshot();
	scan = systable_beginscan(rel, DbRoleSettingDatidRolidIndexId, true, NULL, 2, keys);
	row = systable_getnext(scan);
	if (HeapTupleIsValid(row))
		array =
			heap_getattr(row, Anum_pg_db_role_setting_setconfig, RelationGetDescr(rel), &isnull);
	if (!isnull)
		deconstruct_array(DatumGetArrayTypeP(array), TEXTOID, -1, false, TYPALIGN_INT, &entries,
						  NULL, &n);
	for (int i = 0; i < n; i++)
	{
		const char *entry = TextDatumGetCString(entries[i]);

		if (strncmp(entry, SETTING "=", strlen(SETTING "=")) == 0)
			found = entry;
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return found;
}

/* Until the transaction ends.  The clusters of a server share the row. */
static void
lock_entry(void)
{
	LockSharedObject(DbRoleSettingRelationId, InvalidOid, 1, ExclusiveLock);
}

static void
write_entry(bool present)
{
	VariableSetStmt *statement = makeNode(VariableSetStmt);
	A_Const *library = makeNode(A_Const);
	Oid user;
	int security;

	library->val.sval = *makeString(LIBRARY);
	statement->name = SETTING;
	statement->kind = present ? VAR_SET_VALUE : VAR_RESET;
	statement->args = present ? list_make1(library) : NIL;
	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, security | SECURITY_LOCAL_USERID_CHANGE);
	AlterSetting(InvalidOid, InvalidOid, statement);
	SetUserIdAndSecContext(user, security);
	CommandCounterIncrement();
	ForceSyncCommit();
}

/* DROP EXTENSION leaves the database closed, and does not tell the learner. */
static bool
is_missing(void)
{
	return OidIsValid(paxos_internal_relid(PAXOS_DATABASE_TABLE)) &&
		   (paxos_database_replicated() || paxos_is_closed()) && current_entry() == NULL;
}

void
paxos_session_preload_look(void)
{
	static px_usec look_at = 0;
	static uint64 seen = 0;
	uint64 defined_at = pg_atomic_read_u64(&paxos_shared->defined_at);

	if (PaxosIsFurther(paxos_cluster) || (defined_at == seen && paxos_now_us() < look_at) ||
		paxos_version_in_use() < PAXOS_VERSION_1_5)
		return;
	seen = defined_at;
	look_at = paxos_now_us() + LOOK_US;
	StartTransactionCommand();
	(void) set_config_option("lock_timeout", LOCK_TIMEOUT, PGC_SUSET, PGC_S_SESSION,
							 GUC_ACTION_LOCAL, true, 0, false);
	PushActiveSnapshot(GetTransactionSnapshot());
	if (is_missing())
	{
		lock_entry();
		if (is_missing())
			write_entry(true);
	}
	PopActiveSnapshot();
	CommitTransactionCommand();
	MemoryContextSwitchTo(TopMemoryContext);
}

void
paxos_session_preload_remove(void)
{
	const char *entry;

	lock_entry();
	PushActiveSnapshot(GetTransactionSnapshot());
	entry = current_entry();
	if (entry != NULL && strcmp(entry, PAXOS_SESSION_PRELOAD_ENTRY) == 0)
		write_entry(false);
	PopActiveSnapshot();
}

/* A database also leaves its cluster if it is dropped, or its extension is. */
void
paxos_session_preload_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
							 void *arg)
{
	Oid database = object_id;

	if (access != OAT_DROP)
		return;
	if (class_id == RelationRelationId && sub_id == 0 &&
		object_id == paxos_internal_relid(PAXOS_DATABASE_TABLE))
		database = MyDatabaseId;
	else if (class_id != DatabaseRelationId)
		return;
	for (int i = 0; i < paxos_n_clusters; i++)
	{
		if (!PaxosIsFurther(i) && database == get_database_oid(paxos_cluster_database(i), true))
			paxos_session_preload_remove();
	}
}
