/*
 * names.c
 *	  Names at the slot: an ordinary relation of this node that has the name which a consensus table is to
 *	  get steps aside.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "commands/tablecmds.h"
#include "commands/typecmds.h"
#include "miscadmin.h"
#include "parser/scansup.h"
#include "storage/procarray.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/sleep.h"
#include "base/stand_aside.h"
#include "convert/access_method.h"
#include "ddl/apply/definition.h"
#include "ddl/apply/names.h"
#include "ddl/trial/scratch_name.h"
#include "gate/function_objects.h"
#include "gate/mention.h"
#include "indexes/pending_apply.h"
#include "session/yield.h"
#include "tables/function_catalog.h"
#include "tables/table.h"

/* A transaction that makes a relation of a name we need is let be for so long. */
#define NAME_PATIENCE_MS 200

/*
 * The name is taken.  By something every node has, and so everywhere, or by
 * something of this node alone?
 */
void
paxos_ddl_name_taken(const char *name, Oid existing)
{
	if (paxos_ddl_is_known(existing))
		ereport(ERROR, (errcode(ERRCODE_DUPLICATE_TABLE),
						errmsg("relation \"%s\" already exists", name), paxos_err_decided()));
	paxos_becoming_blocks(&(ObjectAddress){RelationRelationId, existing, 0});
	ereport(ERROR, (errcode(ERRCODE_DUPLICATE_TABLE),
					errmsg("local relation \"%s\" blocks replication", name),
					errhint("Rename or drop it.")));
}

/* The transaction that is making something of this name just now, if any. */
static TransactionId
maker_of_name(Oid class_id, const char *name, Oid nsp)
{
	static const struct
	{
		Oid class_id;
		Oid index;
		AttrNumber name;
		AttrNumber nsp;
	} catalogs[] = {
		{RelationRelationId, ClassNameNspIndexId, Anum_pg_class_relname,
		 Anum_pg_class_relnamespace},
		{TypeRelationId, TypeNameNspIndexId, Anum_pg_type_typname, Anum_pg_type_typnamespace},
		{ProcedureRelationId, ProcedureNameArgsNspIndexId, Anum_pg_proc_proname,
		 Anum_pg_proc_pronamespace},
		{NamespaceRelationId, NamespaceNameIndexId, Anum_pg_namespace_nspname, 0}};
	SnapshotData dirty;
	Relation catalog = table_open(class_id, AccessShareLock);
	ScanKeyData key[2];
	SysScanDesc scan;
	TransactionId xid = InvalidTransactionId;
	int i = 0;

	while (catalogs[i].class_id != class_id)
		i++;
	InitDirtySnapshot(dirty);
	ScanKeyInit(&key[0], catalogs[i].name, BTEqualStrategyNumber, F_NAMEEQ, CStringGetDatum(name));
	if (catalogs[i].nsp != 0)
		ScanKeyInit(&key[1], catalogs[i].nsp, BTEqualStrategyNumber, F_OIDEQ,
					ObjectIdGetDatum(nsp));
	scan = systable_beginscan(catalog, catalogs[i].index, true, &dirty,
							  catalogs[i].nsp != 0 ? 2 : 1, key);
	while (!TransactionIdIsValid(xid) && HeapTupleIsValid(systable_getnext(scan)))
	{
		/* the one that is making it, or the one that is dropping it */
		xid = TransactionIdIsValid(dirty.xmin) ? dirty.xmin : dirty.xmax;
		if (TransactionIdIsCurrentTransactionId(xid))
			xid = InvalidTransactionId;
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return xid;
}

/*
 * See that no local transaction is making something of this name: the catalog's
 * unique index would have the learner wait for its end, and a session may take as
 * long as it likes.  One that only tries a statement is gone in a moment by
 * itself; who stays longer is ended.
 */
void
paxos_ddl_clear_name(Oid class_id, const char *name, Oid nsp)
{
	TransactionId xid;

	if (!paxos_applying)
		return; /* a session waits for another one's name as in PostgreSQL */
	while (TransactionIdIsValid(xid = maker_of_name(class_id, name, nsp)))
	{
		TimestampTz began = GetCurrentTimestamp();

		while (TransactionIdIsInProgress(xid) &&
			   !TimestampDifferenceExceeds(began, GetCurrentTimestamp(), NAME_PATIENCE_MS))
			PAXOS_SLEEP(5L, "PaxosLearnerName");
		if (TransactionIdIsInProgress(xid))
			paxos_end_transaction_in_the_way(xid);
		SetLatch(MyLatch); /* for the learner's loop, whose latch it is */
	}
}

Oid
paxos_ddl_holder_for_sequence(const char *name, Oid nsp)
{
	paxos_ddl_clear_name(RelationRelationId, name, nsp);
	return get_relname_relid(name, nsp);
}

/*
 * What has this name, after whoever is making it has been cleared away;
 * InvalidOid if the name is free.  The sequence of a serial or identity column
 * gives way: each node has named it by itself, so that it must not decide
 * anything, and it cannot be renamed by hand.  (When the table was sent, it had
 * not taken this name yet on the node that sent it.)
 */
Oid
paxos_ddl_holder_of_name(const char *name, Oid nsp)
{
	Oid existing;
	Oid table;

	paxos_ddl_clear_name(RelationRelationId, name, nsp);
	paxos_pending_free_name(name, nsp);
	existing = get_relname_relid(name, nsp);
	table = OidIsValid(existing) ? paxos_consensus_owner(existing) : InvalidOid;
	if (OidIsValid(table) && paxos_table_id(table) == 0)
	{
		paxos_becoming_give_way(table, paxos_ddl_current_role());
		existing = get_relname_relid(name, nsp);
	}
	if (OidIsValid(existing) && get_rel_relkind(existing) == RELKIND_SEQUENCE &&
		OidIsValid(paxos_consensus_owner(existing)))
	{
		char *other;

		(void) paxos_lock_for_apply(existing, AccessExclusiveLock);
		other = ChooseRelationName(name, NULL, "seq", nsp, false);
		ereport(
			LOG,
			(errmsg(
				"paxos: renaming sequence \"%s\" to \"%s\", because a replicated object needs its name",
				name, other)));
		RenameRelationInternal(existing, other, false, false);
		CommandCounterIncrement();
		existing = InvalidOid;
	}
	return existing;
}

static bool
is_written_now(HeapTuple row)
{
	return TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data));
}

static void
rename_array_type(Oid array, Oid nsp)
{
	char *name;
	Oid n = array;

	do
		name = psprintf("_array_%u", n++);
	while (paxos_name_exists(TypeRelationId, name) || paxos_name_exists(ProcedureRelationId, name));
	RenameTypeInternal(array, name, nsp);
	CommandCounterIncrement();
}

static Oid
type_named(const char *name, Oid nsp)
{
	return GetSysCacheOid2(TYPENAMENSP, Anum_pg_type_oid, CStringGetDatum(name),
						   ObjectIdGetDatum(nsp));
}

/*
 * PostgreSQL 15 names an array type by prepending underscores.  Returns the last such name if all are taken, or NULL.
 * Later versions append a number, and always find a name.
 */
static char *
last_array_name(const char *element, Oid nsp)
{
	char *name = NULL;

	if (PG_VERSION_NUM >= 160000)
		return NULL;
	for (int i = 1; i < NAMEDATALEN - 1; i++)
	{
		name = psprintf("_%s", name != NULL ? name : element);
		truncate_identifier(name, strlen(name), false);
		if (!OidIsValid(type_named(name, nsp)))
			return NULL;
	}
	return name;
}

void
paxos_array_type_rename(Oid array, const char *element, Oid nsp)
{
	if (last_array_name(element, nsp) != NULL)
		rename_array_type(array, nsp);
	else
	{
		RenameTypeInternal(array, makeArrayTypeName(element, nsp), nsp);
		CommandCounterIncrement();
	}
}

void
paxos_array_type_give_way(const char *name, Oid nsp)
{
	Oid existing = type_named(name, nsp);

	if (OidIsValid(existing) && get_array_type(get_element_type(existing)) == existing)
		paxos_array_type_rename(existing, name, nsp);
}

/* RenameTypeInternal() would need a name for its array type, too. */
static void
set_type_name(Oid type, const char *name)
{
	(void) paxos_object_set(TypeRelationId, type, Anum_pg_type_typname,
							DirectFunctionCall1(namein, CStringGetDatum(name)), false);
	CommandCounterIncrement();
}

PaxosArrayName
paxos_array_name_borrow(const char *element, Oid nsp)
{
	PaxosArrayName borrowed = {.nsp = nsp};

	paxos_array_type_give_way(element, nsp);
	borrowed.name = last_array_name(element, nsp);
	if (borrowed.name != NULL)
	{
		borrowed.lender = type_named(borrowed.name, nsp);
		set_type_name(borrowed.lender, paxos_unused_name());
	}
	return borrowed;
}

void
paxos_array_name_return(const PaxosArrayName *borrowed)
{
	Oid array;

	if (borrowed->name == NULL)
		return;
	array = type_named(borrowed->name, borrowed->nsp);
	if (OidIsValid(array))
		rename_array_type(array, borrowed->nsp);
	set_type_name(borrowed->lender, borrowed->name);
}

/* The generated names of array types begin with an underscore. */
void
paxos_array_types_leave_functions(void)
{
	Relation catalog = table_open(ProcedureRelationId, AccessShareLock);
	ScanKeyData key[2];
	SysScanDesc scan;
	HeapTuple row;

	ScanKeyInit(&key[0], Anum_pg_proc_proname, BTGreaterEqualStrategyNumber, F_NAMEGE,
				DirectFunctionCall1(namein, CStringGetDatum("_")));
	ScanKeyInit(&key[1], Anum_pg_proc_proname, BTLessStrategyNumber, F_NAMELT,
				DirectFunctionCall1(namein, CStringGetDatum("`")));
	scan = systable_beginscan(catalog, ProcedureNameArgsNspIndexId, true, NULL, 2, key);
	while (HeapTupleIsValid(row = systable_getnext(scan)))
	{
		Form_pg_proc function = (Form_pg_proc) GETSTRUCT(row);
		HeapTuple namesake = SearchSysCacheCopy2(TYPENAMENSP, NameGetDatum(&function->proname),
												 ObjectIdGetDatum(function->pronamespace));
		Form_pg_type type = namesake != NULL ? (Form_pg_type) GETSTRUCT(namesake) : NULL;

		if (type != NULL && type->oid >= FirstNormalObjectId &&
			get_array_type(type->typelem) == type->oid &&
			(is_written_now(row) || is_written_now(namesake) ||
			 (paxos_is_on_all_nodes(ProcedureRelationId, function->oid) &&
			  paxos_is_on_all_nodes(TypeRelationId, type->oid))) &&
			paxos_function_is_polymorphic(function->oid))
			rename_array_type(type->oid, type->typnamespace);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
}
