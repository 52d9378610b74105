/*
 * step_role.c
 *	  The privileges with which a transaction's DDL was executed.
 *
 * The other nodes execute a step at the transaction's slot, and PostgreSQL checks its role's privileges again there.  If
 * the role has lost a membership by then, they would all be stuck at a transaction that its origin has committed.  Revoking
 * a membership does not wait for that transaction, so it has to fail instead (ddl/origin/referred.c).  The same holds if the
 * owner of an extension's member that the step uses is no superuser any more (ddl/bindings/binding.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/pg_auth_members.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_database.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/catcache.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "privileges/step_role.h"

/* A version of a catalog row, and how to find it. */
typedef struct Source
{
	Oid catalog;
	Oid index;
	AttrNumber column;
	Oid key;
	ItemPointerData tid;
	TransactionId xmin;
} Source;

struct PaxosStepRole
{
	Oid role;
	List *inherited;  /* the roles whose privileges it has, if it is no superuser */
	List *superusers; /* the roles that must remain superusers */
	List *sources;    /* the rows from which all that follows */
	bool lost;        /* already while the step was executed */
};

static void
add_source(PaxosStepRole *role, Source source, HeapTuple row)
{
	source.tid = row->t_self;
	source.xmin = HeapTupleHeaderGetRawXmin(row->t_data);
	role->sources = lappend(role->sources, memcpy(palloc(sizeof(Source)), &source, sizeof(Source)));
}

static void
add_cached_source(PaxosStepRole *role, int cache, Source source)
{
	HeapTuple row = SearchSysCache1(cache, ObjectIdGetDatum(source.key));

	if (!HeapTupleIsValid(row))
		return;
	add_source(role, source, row);
	ReleaseSysCache(row);
}

static void
add_attributes(PaxosStepRole *role, Oid of)
{
	add_cached_source(role, AUTHOID,
					  (Source){AuthIdRelationId, AuthIdOidIndexId, Anum_pg_authid_oid, of});
}

static void
add_memberships(PaxosStepRole *role, Oid of)
{
	Source source = {AuthMemRelationId, AuthMemMemRoleIndexId, Anum_pg_auth_members_member, of};
	CatCList *grants = SearchSysCacheList1(AUTHMEMMEMROLE, ObjectIdGetDatum(of));

	for (int i = 0; i < grants->n_members; i++)
	{
		HeapTuple row = &grants->members[i]->tuple;
		Oid granted = ((Form_pg_auth_members) GETSTRUCT(row))->roleid;

		if (!has_privs_of_role(role->role, granted))
			continue;
		role->inherited = list_append_unique_oid(role->inherited, granted);
		add_source(role, source, row);
	}
	ReleaseSysCacheList(grants);
}

void
paxos_step_role_add_superusers(PaxosStepRole *role, const List *superusers)
{
	ListCell *lc;

	foreach (lc, superusers)
	{
		role->superusers = lappend_oid(role->superusers, lfirst_oid(lc));
		add_attributes(role, lfirst_oid(lc));
		role->lost |= !superuser_arg(lfirst_oid(lc));
	}
}

PaxosStepRole *
paxos_step_role(const PaxosDdlOp *op)
{
	Oid role = op->owner != NULL ? get_role_oid(op->owner, true) : InvalidOid;
	PaxosStepRole *result = palloc0(sizeof(PaxosStepRole));
	ListCell *lc;

	/* A change of roles is sent as its result. */
	if (!OidIsValid(role) || op->kind == PAXOS_DDL_ROLE)
		return result;
	result->role = role;
	if (superuser_arg(role))
	{
		paxos_step_role_add_superusers(result, list_make1_oid(role));
		return result;
	}
	result->inherited = list_make1_oid(role);
	if (has_privs_of_role(role, ROLE_PG_DATABASE_OWNER))
	{
		result->inherited = lappend_oid(result->inherited, ROLE_PG_DATABASE_OWNER);
		add_cached_source(
			result, DATABASEOID,
			(Source){DatabaseRelationId, DatabaseOidIndexId, Anum_pg_database_oid, MyDatabaseId});
	}
	foreach (lc, result->inherited)
	{
		Oid next = lfirst_oid(lc);

		add_attributes(result, next);
		add_memberships(result, next);
	}
	return result;
}

/* Has another transaction replaced or deleted the row?  One that this transaction has deleted cannot be vacuumed yet. */
static bool
has_changed(const Source *source)
{
	Relation catalog = table_open(source->catalog, AccessShareLock);
	ItemPointerData tid = source->tid;
	bool changed = true;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple row;

	ScanKeyInit(&key, source->column, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(source->key));
	scan = systable_beginscan(catalog, source->index, true, SnapshotAny, 1, &key);
	while (HeapTupleIsValid(row = systable_getnext(scan)))
	{
		uint16 mask = row->t_data->t_infomask;

		if (ItemPointerEquals(&row->t_self, &tid) &&
			HeapTupleHeaderGetRawXmin(row->t_data) == source->xmin)
			changed = (mask & HEAP_XMAX_INVALID) == 0 && !HEAP_XMAX_IS_LOCKED_ONLY(mask) &&
					  TransactionIdDidCommit(HeapTupleHeaderGetUpdateXid(row->t_data));
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return changed;
}

/* If no other transaction has touched the sources, a loss is this transaction's own work, and follows the step. */
bool
paxos_step_role_has_lost(const PaxosStepRole *role)
{
	bool lost = false;
	ListCell *lc;

	if (role == NULL)
		return false;
	if (role->lost)
		return true;
	AcceptInvalidationMessages();
	foreach (lc, role->superusers)
		lost |= !superuser_arg(lfirst_oid(lc));
	foreach (lc, role->inherited)
		lost |= !has_privs_of_role(role->role, lfirst_oid(lc));
	if (!lost)
		return false;
	foreach (lc, role->sources)
	{
		if (has_changed(lfirst(lc)))
			return true;
	}
	return false;
}
