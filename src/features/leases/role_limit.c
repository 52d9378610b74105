/*
 * role_limit.c
 *	  The value of paxos.max_sessions_per_role that applies to a role.
 *
 * PostgreSQL gives a session the settings of the role that has logged in.  A lease may be another role's: after
 * SET ROLE, in a SECURITY DEFINER function, or in maintenance of that role's table.  Its limit is then the one that
 * it would get at login.  Otherwise a role could escape its own limit, or impose that on another role.
 *
 * A value that a superuser has set in the session applies to every role.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "catalog/pg_db_role_setting.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "storage/proc.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/guc_tables.h"
#include "utils/rel.h"

#include "base/settings.h"
#include "leases/role_limit.h"

#define SETTING "paxos.max_sessions_per_role"

static GucSource
source_in_session(void)
{
	static const struct config_generic *setting = NULL;

	if (setting == NULL)
		setting = paxos_setting_record(SETTING);
	return setting->source;
}

static bool
find_in_array(ArrayType *settings, int *limit)
{
	static const char prefix[] = SETTING "=";
	Datum *entries;
	int n;

	deconstruct_array(settings, TEXTOID, -1, false, TYPALIGN_INT, &entries, NULL, &n);
	for (int i = 0; i < n; i++)
	{
		char *entry = TextDatumGetCString(entries[i]);

		if (pg_strncasecmp(entry, prefix, strlen(prefix)) == 0)
			return parse_int(entry + strlen(prefix), limit, 0, NULL);
	}
	return false;
}

/* What ALTER ROLE or ALTER DATABASE has set.  InvalidOid stands for all databases, or all roles. */
static bool
find_in_catalog(Oid database, Oid role, int *limit)
{
	Relation rel = table_open(DbRoleSettingRelationId, AccessShareLock);
	ScanKeyData keys[2];
	SysScanDesc scan;
	HeapTuple row;
	bool found = false;

	ScanKeyInit(&keys[0], Anum_pg_db_role_setting_setdatabase, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(database));
	ScanKeyInit(&keys[1], Anum_pg_db_role_setting_setrole, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(role));
	scan = systable_beginscan(rel, DbRoleSettingDatidRolidIndexId, true, NULL, 2, keys);
	if (HeapTupleIsValid(row = systable_getnext(scan)))
	{
		bool isnull;
		Datum settings =
			heap_getattr(row, Anum_pg_db_role_setting_setconfig, RelationGetDescr(rel), &isnull);

		found = !isnull && find_in_array(DatumGetArrayTypeP(settings), limit);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return found;
}

int
paxos_role_session_limit(Oid role, int of_server)
{
	GucSource source = source_in_session();
	int limit;

	if (role == MyProc->roleId || source >= PGC_S_CLIENT)
		return paxos_max_sessions_per_role;
	if (find_in_catalog(MyDatabaseId, role, &limit) || find_in_catalog(InvalidOid, role, &limit) ||
		find_in_catalog(MyDatabaseId, InvalidOid, &limit) ||
		find_in_catalog(InvalidOid, InvalidOid, &limit))
		return limit;
	return source < PGC_S_GLOBAL ? paxos_max_sessions_per_role : of_server;
}
