/*
 * own_reads.c
 *	  Who may read the extension's tables that hold users' data.
 *
 * The log, the change feed and a few other tables have values, or digests of values, of all consensus
 * tables.  They are granted to nobody, but pg_read_all_data needs no grant, and would find there the rows
 * that row-level security hides from it.  So only a role that can read every row of every table may read
 * them: a superuser, or a member of pg_read_all_data with BYPASSRLS.
 *
 * The check is made in ExecutorCheckPerms_hook, which queries and COPY TO pass.  Unlike row-level
 * security on these tables, it covers their TOAST tables, and it does not wait for ALTER EXTENSION UPDATE.
 * pg_dump does not read them.
 *
 * State: the OIDs of the tables, cached until pg_class changes.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_class.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "guard/own_reads.h"
#include "tables/readable.h"
#include "tables/table.h"

/* paxos.node has the cluster id, which is the key of digests (admin/cluster_key.c).  Subscriptions have passwords. */
static const char *const protected_tables[] = {"change",
											   "log_entry",
											   "node",
											   "notification",
											   "prepared",
											   "replicated",
											   "replicated_subscription",
											   "request",
											   "set_part",
											   "setting",
											   "verification",
											   "window"};

static Oid protected_oids[2 * lengthof(protected_tables)];
static int n_protected = 0;
static Oid highest_protected = InvalidOid; /* most tables are newer than the extension */
static uint64 invalidations = 1;
static uint64 cached_at = 0; /* the value of the former for which the OIDs are valid */

static void
invalidate(Datum arg, int cache, uint32 hash)
{
	invalidations++;
}

static void
look_up_tables(void)
{
	uint64 began = invalidations;

	n_protected = 0;
	for (int i = 0; i < lengthof(protected_tables); i++)
	{
		Oid relid = paxos_internal_relid(protected_tables[i]);
		HeapTuple tuple =
			OidIsValid(relid) ? SearchSysCache1(RELOID, ObjectIdGetDatum(relid)) : NULL;

		if (!HeapTupleIsValid(tuple))
			continue;
		protected_oids[n_protected++] = relid;
		protected_oids[n_protected++] = ((Form_pg_class) GETSTRUCT(tuple))->reltoastrelid;
		ReleaseSysCache(tuple);
	}
	highest_protected = InvalidOid;
	for (int i = 0; i < n_protected; i++)
		highest_protected = Max(highest_protected, protected_oids[i]);
	cached_at = began;
}

static bool
is_protected(Oid relid)
{
	if (relid < FirstNormalObjectId)
		return false;
	while (cached_at != invalidations)
		look_up_tables();
	for (int i = 0; relid <= highest_protected && i < n_protected; i++)
	{
		if (protected_oids[i] == relid)
			return true;
	}
	return false;
}

/* PostgreSQL's own check has passed. */
bool
paxos_own_reads_permitted(List *permissions, bool report)
{
	ListCell *lc;

	foreach (lc, permissions)
	{
		const PaxosPermission *p = lfirst(lc);
		Oid role;

		if ((p->requiredPerms & ACL_SELECT) == 0 || !is_protected(p->relid))
			continue;
		role = OidIsValid(p->checkAsUser) ? p->checkAsUser : GetUserId();
		if (paxos_role_reads_everything(role) || PaxosOwnsRelation(p->relid, role))
			continue;
		if (!report)
			return false;
		ereport(
			ERROR,
			(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			 errmsg("permission denied for table %s", get_rel_name(p->relid)),
			 errdetail(
				 "The table holds secrets, or data of all consensus tables.  Only superusers, and "
				 "members of \"pg_read_all_data\" with the BYPASSRLS attribute, may read it."),
			 errhint("Use paxos_changes(), paxos_outcome(), or the views of schema \"paxos\".")));
	}
	return true;
}

void
paxos_own_reads_install(void)
{
	CacheRegisterSyscacheCallback(RELOID, invalidate, (Datum) 0);
}
