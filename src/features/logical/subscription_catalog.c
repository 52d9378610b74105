/*
 * subscription_catalog.c
 *	  A replicated subscription in PostgreSQL's catalogs: reading it there, and writing it there.
 *
 * The origin executes a statement as it was typed.  The other nodes cannot, because it would contact the publisher again, so
 * they get the resulting row of pg_subscription.  Its columns travel by name, since major versions have different ones.
 *
 * The name ties the row to the cluster's record, because pg_upgrade changes its OID.  So a local subscription must give way
 * to a replicated one of the same name.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/reloptions.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/catalog.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_subscription.h"
#include "catalog/pg_subscription_rel.h"
#include "catalog/pg_type.h"
#include "commands/comment.h"
#include "commands/defrem.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "replication/logicallauncher.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/pg_lsn.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/catalog_scan.h"
#include "base/digest.h"
#include "base/own_scan.h"
#include "logical/subscription_catalog.h"
#include "logical/workers.h"
#include "roles/replicated.h"
#include "session/yield.h"
#include "tables/table.h"

#define COMMENT_OPTION "comment"

/* The objsubid of a lock.  PostgreSQL takes the first. */
enum
{
	LOCK_OF_DEFINITION,
	LOCK_OF_TERM,
	LOCK_OF_NAME
};

void
paxos_subscription_lock(Oid oid, LOCKMODE mode)
{
	paxos_lock_shared_for_apply(SubscriptionRelationId, oid, LOCK_OF_DEFINITION, mode);
}

void
paxos_subscription_lock_term(Oid oid, LOCKMODE mode)
{
	paxos_lock_shared_for_apply(SubscriptionRelationId, oid, LOCK_OF_TERM, mode);
}

void
paxos_subscription_lock_name(const char *name)
{
	paxos_lock_shared_for_apply(SubscriptionRelationId, (Oid) paxos_digest_text(MyDatabaseId, name),
								LOCK_OF_NAME, AccessExclusiveLock);
}

static bool
is_option(AttrNumber column)
{
	return column != Anum_pg_subscription_oid && column != Anum_pg_subscription_subdbid &&
		   column != Anum_pg_subscription_subname && column != Anum_pg_subscription_subowner;
}

/* ---- owners ---- */

static int64
id_of_role(Oid role)
{
	const PaxosReplicatedRole *known;

	if (role == BOOTSTRAP_SUPERUSERID)
		return 0;
	known = paxos_replicated_role(GetUserNameFromId(role, false), NULL);
	return known != NULL ? known->id : PAXOS_LOCAL_OWNER;
}

static Oid
role_of_id(int64 id)
{
	ListCell *lc;

	if (id == 0)
		return BOOTSTRAP_SUPERUSERID;
	foreach (lc, paxos_replicated_roles(NULL))
	{
		const PaxosReplicatedRole *known = lfirst(lc);

		if (known->id == id)
			return get_role_oid(NameStr(known->name), true);
	}
	return InvalidOid;
}

/* ---- pg_subscription ---- */

static ArrayBuildState *
add_option(ArrayBuildState *options, const char *name, const char *value)
{
	return accumArrayResult(options, CStringGetTextDatum(psprintf("%s=%s", name, value)), false,
							TEXTOID, CurrentMemoryContext);
}

void
paxos_subscription_describe(Oid oid, PaxosSubscription *s)
{
	Relation catalog = table_open(SubscriptionRelationId, AccessShareLock);
	HeapTuple tuple = SearchSysCacheCopy1(SUBSCRIPTIONOID, ObjectIdGetDatum(oid));
	const char *comment = GetComment(oid, SubscriptionRelationId, 0);
	ArrayBuildState *options = NULL;
	int64 owner;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for subscription %u", oid);
	for (AttrNumber column = 1; column <= Natts_pg_subscription; column++)
	{
		Form_pg_attribute att = TupleDescAttr(RelationGetDescr(catalog), column - 1);
		bool isnull;
		Datum value = heap_getattr(tuple, column, RelationGetDescr(catalog), &isnull);
		Oid output;
		bool is_varlena;

		if (isnull || !is_option(column))
			continue;
		getTypeOutputInfo(att->atttypid, &output, &is_varlena);
		options = add_option(options, NameStr(att->attname), OidOutputFunctionCall(output, value));
	}
	table_close(catalog, AccessShareLock);
	if (comment != NULL)
		options = add_option(options, COMMENT_OPTION, comment);
	s->name = NameStr(((Form_pg_subscription) GETSTRUCT(tuple))->subname);
	s->options = OidOutputFunctionCall(F_ARRAY_OUT, makeArrayResult(options, CurrentMemoryContext));

	/* After paxos_unreplicate_database() no role has an id, and a subscription keeps its former one. */
	owner = id_of_role(((Form_pg_subscription) GETSTRUCT(tuple))->subowner);
	if (owner != PAXOS_LOCAL_OWNER || OidIsValid(role_of_id(s->owner)))
		s->owner = owner;
}

bool
paxos_subscription_is_changed(Oid oid)
{
	HeapTuple tuple = SearchSysCache1(SUBSCRIPTIONOID, ObjectIdGetDatum(oid));
	bool is_changed;

	if (!HeapTupleIsValid(tuple))
		return false;
	is_changed = TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(tuple->t_data));
	ReleaseSysCache(tuple);
	return is_changed;
}

/* NULL if there is none. */
static char *
option_named(const List *options, const char *name)
{
	ListCell *lc;

	foreach (lc, options)
	{
		if (strcmp(lfirst_node(DefElem, lc)->defname, name) == 0)
			return defGetString(lfirst(lc));
	}
	return NULL;
}

static List *
options_of(const PaxosSubscription *s)
{
	return untransformRelOptions(OidInputFunctionCall(F_ARRAY_IN, s->options, TEXTOID, -1));
}

bool
paxos_subscription_has_option(const PaxosSubscription *s, const char *name, const char *value)
{
	const char *found = option_named(options_of(s), name);

	return found != NULL && pg_strcasecmp(found, value) == 0;
}

/* A column that the origin's version lacks gets the value that pg_upgrade would give it. */
static Datum
value_of_column(const List *options, const FormData_pg_attribute *att, bool *isnull)
{
	const char *name = NameStr(att->attname);
	char *text = option_named(options, name);
	Oid input;
	Oid parameter;

	*isnull = text == NULL && att->attnum == Anum_pg_subscription_subslotname;
	if (*isnull)
		return (Datum) 0;
	if (text == NULL)
		text = strcmp(name, "subpasswordrequired") == 0 ? "t"
			   : strcmp(name, "suborigin") == 0         ? "any"
														: "f";

	/* substream has a third value from PostgreSQL 16 on. */
	if (att->atttypid == BOOLOID)
		return BoolGetDatum(text[0] != 'f');
	getTypeInputInfo(att->atttypid, &input, &parameter);
	return OidInputFunctionCall(input, text, parameter, -1);
}

static SysScanDesc
scan_subscription(Relation catalog, Oid oid)
{
	ScanKeyData key;

	ScanKeyInit(&key, Anum_pg_subscription_oid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(oid));
	return paxos_own_scan(catalog, SubscriptionObjectIndexId, 1, &key);
}

/* 'owner' is invalid if the present one stays. */
static void
write_subscription(Relation catalog, Oid oid, const char *name, Oid owner, const List *options)
{
	TupleDesc desc = RelationGetDescr(catalog);
	Datum values[Natts_pg_subscription];
	bool nulls[Natts_pg_subscription] = {false};
	SysScanDesc scan = scan_subscription(catalog, oid);
	HeapTuple old = paxos_next_row_to_change(scan);

	if (!OidIsValid(owner))
		owner = ((Form_pg_subscription) GETSTRUCT(old))->subowner;
	values[Anum_pg_subscription_oid - 1] = ObjectIdGetDatum(oid);
	values[Anum_pg_subscription_subdbid - 1] = ObjectIdGetDatum(MyDatabaseId);
	values[Anum_pg_subscription_subname - 1] = DirectFunctionCall1(namein, CStringGetDatum(name));
	values[Anum_pg_subscription_subowner - 1] = ObjectIdGetDatum(owner);
	for (int i = 0; i < Natts_pg_subscription; i++)
	{
		if (is_option((AttrNumber) (i + 1)))
			values[i] = value_of_column(options, TupleDescAttr(desc, i), &nulls[i]);
	}
	if (old != NULL)
		CatalogTupleUpdate(catalog, &old->t_self, heap_form_tuple(desc, values, nulls));
	else
	{
		CatalogTupleInsert(catalog, heap_form_tuple(desc, values, nulls));
		pgstat_create_subscription(oid);
	}
	systable_endscan(scan);
	paxos_lock_shared_for_apply(AuthIdRelationId, owner, 0, AccessShareLock);
	changeDependencyOnOwner(SubscriptionRelationId, oid, owner);
	CreateComments(oid, SubscriptionRelationId, 0, option_named(options, COMMENT_OPTION));
	CommandCounterIncrement();
}

/* It may use the same slot on the publisher, and each of the two would then get only some of the changes. */
static void
set_aside_namesake(const char *name)
{
	Oid oid;
	char *new_name;

	paxos_subscription_lock_name(name);
	oid = get_subscription_oid(name, true);
	if (!OidIsValid(oid))
		return;
	new_name = psprintf("local_%u", oid);
	paxos_subscription_lock(oid, AccessExclusiveLock);
	paxos_subscription_signal_workers(oid, InvalidOid);
	(void) paxos_object_set(SubscriptionRelationId, oid, Anum_pg_subscription_subname,
							DirectFunctionCall1(namein, CStringGetDatum(new_name)), false);
	CommandCounterIncrement();
	DisableSubscription(oid);
	CommandCounterIncrement();
	ereport(WARNING,
			(errmsg("local subscription \"%s\" is disabled and renamed to \"%s\"", name, new_name),
			 errdetail("The cluster has a subscription of that name.")));
}

Oid
paxos_subscription_derive(const PaxosSubscription *s, const char *old_name)
{
	Oid oid = old_name != NULL ? get_subscription_oid(old_name, true) : InvalidOid;
	Oid owner = role_of_id(s->owner);
	Relation catalog;

	if (!OidIsValid(oid) || strcmp(old_name, s->name) != 0)
		set_aside_namesake(s->name);
	if (!OidIsValid(oid) && !OidIsValid(owner))
	{
		ereport(WARNING, (errmsg("subscription \"%s\" is not created on this node", s->name),
						  errdetail("Its owner is not a replicated role."),
						  errhint("Give it another owner.")));
		return InvalidOid;
	}
	catalog = table_open(SubscriptionRelationId, RowExclusiveLock);
	if (!OidIsValid(oid))
		oid = GetNewOidWithIndex(catalog, SubscriptionObjectIndexId, Anum_pg_subscription_oid);

	/* This mode excludes statements, but not workers. */
	paxos_subscription_lock(oid, RowExclusiveLock);
	write_subscription(catalog, oid, s->name, owner, options_of(s));
	table_close(catalog, NoLock);
	paxos_subscription_add_tables(oid, s->id);
	ApplyLauncherWakeupAtCommit();
	return oid;
}

void
paxos_subscription_remove(Oid oid)
{
	Relation catalog = table_open(SubscriptionRelationId, RowExclusiveLock);
	SysScanDesc scan;

	paxos_subscription_lock(oid, AccessExclusiveLock);
	paxos_subscription_lock_term(oid, AccessExclusiveLock);
	paxos_subscription_signal_workers(oid, InvalidOid);
	scan = scan_subscription(catalog, oid);
	CatalogTupleDelete(catalog, &paxos_next_row_to_change(scan)->t_self);
	systable_endscan(scan);
	table_close(catalog, NoLock);
	(void) paxos_lock_for_apply(SubscriptionRelRelationId, RowExclusiveLock);
	RemoveSubscriptionRel(oid, InvalidOid);
	deleteSharedDependencyRecordsFor(SubscriptionRelationId, oid, 0);
	DeleteComments(oid, SubscriptionRelationId, 0);
	pgstat_drop_subscription(oid);
	CommandCounterIncrement();
	paxos_origins_drop(oid, NIL);
}

/* ---- pg_subscription_rel ---- */

/* PostgreSQL's own functions would wait for every statement about the subscription. */
void
paxos_subscription_set_table(Oid oid, Oid relid, char state, XLogRecPtr lsn)
{
	Datum values[Natts_pg_subscription_rel] = {ObjectIdGetDatum(oid), ObjectIdGetDatum(relid),
											   CharGetDatum(state), LSNGetDatum(lsn)};
	bool nulls[Natts_pg_subscription_rel] = {false, false, false, XLogRecPtrIsInvalid(lsn)};
	ScanKeyData keys[2];
	Relation catalog;
	SysScanDesc scan;
	HeapTuple old;
	HeapTuple new;

	(void) paxos_lock_for_apply(SubscriptionRelRelationId, RowExclusiveLock);
	catalog = table_open(SubscriptionRelRelationId, NoLock);
	ScanKeyInit(&keys[0], Anum_pg_subscription_rel_srrelid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(relid));
	ScanKeyInit(&keys[1], Anum_pg_subscription_rel_srsubid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(oid));
	scan = paxos_own_scan(catalog, SubscriptionRelSrrelidSrsubidIndexId, lengthof(keys), keys);
	old = paxos_next_row_to_change(scan);
	new = heap_form_tuple(RelationGetDescr(catalog), values, nulls);
	if (old != NULL && state == SUBREL_STATE_UNKNOWN)
		CatalogTupleDelete(catalog, &old->t_self);
	else if (old != NULL)
		CatalogTupleUpdate(catalog, &old->t_self, new);
	else if (state != SUBREL_STATE_UNKNOWN)
		CatalogTupleInsert(catalog, new);
	systable_endscan(scan);
	table_close(catalog, NoLock);
	CommandCounterIncrement();
}

void
paxos_subscription_add_tables(Oid oid, int64 id)
{
	ListCell *lc;

	foreach (lc, paxos_subscription_table_states(id))
	{
		const PaxosSubscriptionState *s = lfirst(lc);
		Oid relid = paxos_table_relid(s->table_id);

		if (OidIsValid(relid) && !SearchSysCacheExists2(SUBSCRIPTIONRELMAP, ObjectIdGetDatum(relid),
														ObjectIdGetDatum(oid)))
			paxos_subscription_set_table(oid, relid, s->state, s->state_lsn);
	}
}
