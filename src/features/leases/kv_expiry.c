/*
 * kv_expiry.c
 *	  Keys of paxos.kv that belong to a lease or have a time to live.
 *
 * Such a key has a row in paxos.kv_expiry, which is written in the same transaction.  Sweepers find the key by that row
 * (leases/sweeper.c), and delete it like any other.
 *
 * Invariant: an update or deletion of a key deletes that row, so an expiry never outlasts the value for which it was given.  A
 * transaction does that here, and a keyed operation at its slot (keyed/keyed_row.c).  An insertion does not, because a restore can
 * load the two tables in either order.
 *
 * No state.
 */
#include "postgres.h"

#include "access/stratnum.h"
#include "access/table.h"
#include "catalog/pg_type.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "storage/bufmgr.h"
#include "utils/acl.h"
#include "utils/fmgroids.h"
#include "utils/fmgrprotos.h"
#include "utils/guc.h"
#include "utils/timestamp.h"

#include "base/compat.h"
#include "base/own_objects.h"
#include "base/own_scan.h"
#include "ddl/origin/members.h"
#include "leases/kv_expiry.h"
#include "leases/session.h"
#include "tables/table.h"

/* Of both tables. */
#define KEY_COLUMN 1

/* The privileges on paxos.kv are those that count. */
static void
execute_as_owner(const char *sql, int n, Datum *values, const char *nulls)
{
	Oid types[] = {TEXTOID, INT8OID, INTERVALOID};
	int nest_level = paxos_secure_search_path();
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(paxos_ddl_owner_of(paxos_table_relid(PAXOS_KV_EXPIRY_TABLE_ID)),
						   security | SECURITY_LOCAL_USERID_CHANGE);
	SPI_connect();
	if (SPI_execute_with_args(sql, n, types, values, nulls, false, 0) < 0)
		elog(ERROR, "could not execute \"%s\"", sql);
	SPI_finish();
	SetUserIdAndSecContext(user, security);
	AtEOXact_GUC(true, nest_level);
}

/* Until the first use, a member's script may lack the table. */
static void
require_table_everywhere(void)
{
	Relation rel = paxos_open_internal("kv_expiry", AccessShareLock);
	bool is_used = RelationGetNumberOfBlocks(rel) > 0;

	table_close(rel, AccessShareLock);
	if (!is_used)
		paxos_ddl_ask(
			"SELECT format('table %s does not exist', $4::text) WHERE to_regclass($4) IS NULL",
			"paxos.kv_expiry", "Run ALTER EXTENSION paxos_ext UPDATE there.");
}

bool
paxos_kv_expiry_wanted(FunctionCallInfo fcinfo, int first)
{
	Interval zero = {0};

	if (PG_NARGS() <= first || (PG_ARGISNULL(first) && PG_ARGISNULL(first + 1)))
		return false;
	if (PG_ARGISNULL(first - 2))
		ereport(ERROR,
				(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
				 errmsg("the value of a key with a lease or a time to live must not be null")));
	if (!PG_ARGISNULL(first + 1) &&
		DatumGetBool(
			DirectFunctionCall2(interval_le, PG_GETARG_DATUM(first + 1), IntervalPGetDatum(&zero))))
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("the time to live of a key must be positive"),
						errhint("Pass null for a key that does not expire.")));
	if (pg_class_aclcheck(paxos_table_relid(PAXOS_KV_TABLE_ID), GetUserId(), ACL_DELETE) !=
		ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_TABLE, "kv");
	require_table_everywhere();
	return true;
}

void
paxos_kv_expiry_set(FunctionCallInfo fcinfo, int first, bool applied)
{
	Datum values[] = {PG_GETARG_DATUM(0), PG_GETARG_DATUM(first), PG_GETARG_DATUM(first + 1)};
	char nulls[] = {' ', PG_ARGISNULL(first) ? 'n' : ' ', PG_ARGISNULL(first + 1) ? 'n' : ' '};

	if (!PG_ARGISNULL(first))
		paxos_session_refer_to(PG_GETARG_INT64(first));
	if (applied)
		execute_as_owner("INSERT INTO paxos.kv_expiry VALUES ($1, $2, clock_timestamp() + $3)"
						 " ON CONFLICT (key) DO UPDATE"
						 " SET session = excluded.session, expires = excluded.expires",
						 lengthof(values), values, nulls);
}

/* Most keys have none, and this is far cheaper than a statement. */
static bool
has_expiry(int n_keys, Datum key)
{
	Relation rel = paxos_open_internal("kv_expiry", AccessShareLock);
	ScanKeyData scankey;
	SysScanDesc scan;
	bool found;

	ScanKeyInit(&scankey, KEY_COLUMN, BTEqualStrategyNumber, F_TEXTEQ, key);
	scan = paxos_own_scan(rel, PaxosPrimaryKeyIndex(rel), n_keys, &scankey);
	found = HeapTupleIsValid(systable_getnext(scan));
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return found;
}

void
paxos_kv_expiry_forget(const TriggerData *trigger)
{
	bool all = TRIGGER_FIRED_BY_TRUNCATE(trigger->tg_event);
	bool isnull;
	Datum key = all ? (Datum) 0 : slot_getattr(trigger->tg_trigslot, KEY_COLUMN, &isnull);
	int n_keys = all ? 0 : 1;

	if (!TRIGGER_FIRED_BY_INSERT(trigger->tg_event) &&
		OidIsValid(paxos_internal_relid("kv_expiry")) && has_expiry(n_keys, key))
		execute_as_owner(all ? "DELETE FROM paxos.kv_expiry"
							 : "DELETE FROM paxos.kv_expiry WHERE key = $1",
						 n_keys, &key, NULL);
}
