/*
 * retention.c
 *	  Subscriptions as claims on recorded changes: from which position, and up to what size.
 *
 * The size is the value of paxos.change_hold_size that ALTER ROLE has set for the subscription's owner on
 * this server.  feed/trim.c enforces it.
 *
 * The keeper holds them all in memory, and a role can insert any number.  So the reading has a budget.
 *
 * No state.
 */
#include "postgres.h"

#include "access/detoast.h"
#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_db_role_setting.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/rel.h"

#include "base/own_scan.h"
#include "feed/position.h"
#include "feed/retention.h"
#include "feed/subscription.h"
#include "tables/table.h"

#define LIMIT_SETTING "paxos.change_hold_size="

/* A row costs its name and ROW_COST.  With owner rows, that is enough for 100,000 names of 32 bytes. */
#define READ_BUDGET (32 * 1024 * 1024)
#define ROW_COST 128

/* Any role can give itself a gigabyte of settings.  Beyond this size they are not read, and it gets the least limit. */
#define MOST_SETTINGS_BYTES (64 * 1024)
#define LEAST_LIMIT_MB 1

typedef struct RoleLimit
{
	int64 tag;
	int limit_mb;
} RoleLimit;

/* From the setconfig of pg_db_role_setting; false if it is not there. */
static bool
find_limit(Datum settings, int *limit_mb)
{
	Datum *entries;
	int n;

	if (toast_raw_datum_size(settings) > MOST_SETTINGS_BYTES)
	{
		*limit_mb = LEAST_LIMIT_MB;
		return true;
	}
	deconstruct_array(DatumGetArrayTypeP(settings), TEXTOID, -1, false, TYPALIGN_INT, &entries,
					  NULL, &n);
	for (int i = 0; i < n; i++)
	{
		char *entry = TextDatumGetCString(entries[i]);

		if (pg_strncasecmp(entry, LIMIT_SETTING, strlen(LIMIT_SETTING)) == 0)
			return parse_int(entry + strlen(LIMIT_SETTING), limit_mb, GUC_UNIT_MB, NULL);
	}
	return false;
}

/* Settings for this database come before those for all databases. */
static List *
add_role_limit(List *limits, HeapTuple row, TupleDesc desc)
{
	Form_pg_db_role_setting form = (Form_pg_db_role_setting) GETSTRUCT(row);
	char *role = GetUserNameFromId(form->setrole, true);
	bool here = form->setdatabase == MyDatabaseId;
	RoleLimit *limit = palloc(sizeof(RoleLimit));
	bool isnull;
	Datum settings = heap_getattr(row, Anum_pg_db_role_setting_setconfig, desc, &isnull);

	if (role == NULL || isnull || (OidIsValid(form->setdatabase) && !here) ||
		!find_limit(settings, &limit->limit_mb))
		return limits;
	limit->tag = paxos_role_tag(role);
	return here ? lcons(limit, limits) : lappend(limits, limit);
}

static List *
read_role_limits(void)
{
	Relation rel = table_open(DbRoleSettingRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, NULL, 0, NULL);
	List *limits = NIL;
	HeapTuple row;

	while (HeapTupleIsValid(row = systable_getnext(scan)))
		limits = add_role_limit(limits, row, RelationGetDescr(rel));
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return limits;
}

static int
limit_of(Relation subscriptions, const char *name, const List *limits)
{
	int64 owner = limits == NIL ? 0 : paxos_subscription_owner_tag(subscriptions, name);
	ListCell *lc;

	foreach (lc, limits)
	{
		const RoleLimit *limit = lfirst(lc);

		CHECK_FOR_INTERRUPTS();
		if (limit->tag == owner)
			return limit->limit_mb;
	}
	return 0;
}

static int
compare_positions(const ListCell *a, const ListCell *b)
{
	int64 x = ((const PaxosClaim *) lfirst(a))->position;
	int64 y = ((const PaxosClaim *) lfirst(b))->position;

	return (x > y) - (x < y);
}

bool
paxos_claims_read(List **claims)
{
	List *limits = read_role_limits();
	Relation rel = paxos_open_internal("subscription", AccessShareLock);
	SysScanDesc scan = paxos_own_scan(rel, InvalidOid, 0, NULL);
	Size cost = 0;
	HeapTuple row;

	*claims = NIL;
	while (cost <= READ_BUDGET && HeapTupleIsValid(row = systable_getnext(scan)))
	{
		PaxosClaim *claim = palloc(sizeof(PaxosClaim));

		claim->name = TextDatumGetCString(paxos_own_value(rel, row, PAXOS_SUBSCRIPTION_NAME));
		claim->position = paxos_own_int64(rel, row, PAXOS_SUBSCRIPTION_POSITION);
		cost += strlen(claim->name) + ROW_COST;
		if (!paxos_is_owner_row(claim->name) && paxos_position_hear(&claim->position))
		{
			claim->limit_mb = limit_of(rel, claim->name, limits);
			*claims = lappend(*claims, claim);
		}
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	list_sort(*claims, compare_positions);
	return cost <= READ_BUDGET;
}
