/*
 * converted_code.c
 *	  Users' code in the indexes and partition keys of converted tables.
 *
 * The entries of a local index prove nothing.  Its function may have been replaced, and has run with the settings of
 * each writer, whereas it runs with fixed ones from now on (gate/index_function.c).  Queries would miss rows, and a node
 * that joins might be unable to build the index.  So the origin rebuilds it.  For the same reason it checks that each
 * row is in the right partition.
 *
 * The same goes for whatever has been computed from composite values, or has converted to a domain: ALTER TYPE and
 * ALTER DOMAIN can have changed these while the table was local (ddl/origin/attribute.c).  It also goes for built-in expressions that depend
 * on settings (tables/setting_use.c).
 *
 * No state; all of it is part of the caller's transaction.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/transam.h"
#include "catalog/partition.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_partitioned_table.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_ts_config.h"
#include "catalog/pg_ts_dict.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "rewrite/rewriteHandler.h"
#include "utils/lsyscache.h"
#include "utils/partcache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/trial.h"
#include "convert/converted_code.h"
#include "ddl/bindings/simplified.h"
#include "indexes/build.h"
#include "session/yield.h"
#include "tables/cascade.h"
#include "tables/composite.h"
#include "tables/extension_member.h"
#include "tables/function_catalog.h"
#include "tables/origin_only.h"
#include "tables/setting_use.h"
#include "tables/stored_tree.h"
#include "values/value_text.h"

/* For an index or a partitioned table, whether it is replicated yet or not. */
static bool
calls_users_code(Oid relid)
{
	ListCell *lc;

	foreach (lc, paxos_dependencies_of(&(ObjectAddress){RelationRelationId, relid, 0}))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if ((d->refclassid == ProcedureRelationId || d->refclassid == OperatorRelationId ||
			 d->refclassid == TSConfigRelationId || d->refclassid == TSDictionaryRelationId) &&
			d->refobjid >= FirstNormalObjectId &&
			(!paxos_extension_trusted(d->refclassid, d->refobjid) ||
			 OidIsValid(paxos_installed_code(d->refclassid, d->refobjid))))
			return true;
	}
	return false;
}

/* For an index or a partitioned table, and the types of its plain keys. */
static bool
may_be_outdated(Oid relid, const List *types)
{
	Node *expressions = (Node *) paxos_stored_trees(&(ObjectAddress){RelationRelationId, relid, 0});
	bool may = calls_users_code(relid) || paxos_expression_has_rows(expressions) ||
			   paxos_casts_to_domain(expressions, NULL) || paxos_settings_used(expressions) != 0;

	for (int i = 0; !may && i < list_length(types); i++)
		may = paxos_type_holds_rows(list_nth_oid(types, i));
	return may;
}

/* Not from the relation cache, which would simplify the key's expressions. */
static List *
partition_column_types(Oid relid)
{
	HeapTuple tuple = SearchSysCacheCopy1(PARTRELID, ObjectIdGetDatum(relid));
	Form_pg_partitioned_table key;
	List *types = NIL;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for the partition key of relation %u", relid);
	key = (Form_pg_partitioned_table) GETSTRUCT(tuple);
	for (int i = 0; i < key->partnatts; i++)
		types = lappend_oid(types, get_atttype(relid, key->partattrs.values[i]));
	return types;
}

List *
paxos_converted_code_indexes(Oid relid)
{
	Relation rel = table_open(relid, NoLock);
	List *indexes = RELKIND_HAS_STORAGE(rel->rd_rel->relkind) ? RelationGetIndexList(rel) : NIL;
	ListCell *lc;

	table_close(rel, NoLock);
	foreach (lc, indexes)
	{
		if (!may_be_outdated(lfirst_oid(lc), paxos_index_column_types(lfirst_oid(lc))))
			indexes = foreach_delete_current (indexes, lc);
	}
	return indexes;
}

static bool
may_be_misrouted(Oid relid)
{
	ListCell *lc;

	if (get_rel_relkind(relid) != RELKIND_RELATION || !get_rel_relispartition(relid))
		return false;
	foreach (lc, get_partition_ancestors(relid))
	{
		if (may_be_outdated(lfirst_oid(lc), partition_column_types(lfirst_oid(lc))))
			return true;
	}
	return false;
}

static void
check_rows(Relation partition)
{
	EState *estate = CreateExecutorState();
	ExprContext *econtext = GetPerTupleExprContext(estate);
	ExprState *constraint = ExecPrepareCheck(RelationGetPartitionQual(partition), estate);
	TupleTableSlot *row = table_slot_create(partition, NULL);
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	TableScanDesc scan = table_beginscan(partition, snapshot, 0, NULL);

	econtext->ecxt_scantuple = row;
	while (table_scan_getnextslot(scan, ForwardScanDirection, row))
	{
		CHECK_FOR_INTERRUPTS();
		if (!ExecCheck(constraint, econtext))
			ereport(ERROR,
					(errcode(ERRCODE_CHECK_VIOLATION),
					 errmsg("partition constraint of relation \"%s\" is violated by some row",
							RelationGetRelationName(partition)),
					 errdetail(
						 "A function or type of the partition key has been changed, or depends on "
						 "settings."),
					 errhint("Move such rows to the right partitions.")));
		ResetExprContext(econtext);
	}
	table_endscan(scan);
	UnregisterSnapshot(snapshot);
	ExecDropSingleTupleTableSlot(row);
	FreeExecutorState(estate);
}

static void
check_partition(Oid relid)
{
	Relation partition = table_open(relid, NoLock);
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(partition->rd_rel->relowner,
						   security | SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
	check_rows(partition);
	SetUserIdAndSecContext(user, security);
	table_close(partition, NoLock);
}

/* ---- values ---- */

typedef struct Column
{
	const FormData_pg_attribute *att;
	ExprState *generation; /* NULL unless it has to be computed again */
} Column;

static bool
has_range_of_rows(Oid type)
{
	ListCell *lc;

	foreach (lc, paxos_type_holds_rows(type) ? paxos_types_within(type) : NIL)
	{
		if (type_is_range(lfirst_oid(lc)) && paxos_type_holds_rows(lfirst_oid(lc)))
			return true;
	}
	return false;
}

/* Those whose values a node that joins would compute differently, or might be unable to read. */
static List *
doubtful_columns(Relation rel, EState *estate)
{
	TupleDesc desc = RelationGetDescr(rel);
	List *columns = NIL;

	for (int i = 0; i < desc->natts; i++)
	{
		Column column = {TupleDescAttr(desc, i)};
		Node *expr = NULL;

		if (column.att->attisdropped)
			continue;
		if (column.att->attgenerated == ATTRIBUTE_GENERATED_STORED &&
			!paxos_column_is_origin_only(desc, column.att->attnum))
			expr = build_column_default(rel, column.att->attnum);
		if (paxos_expression_has_rows(expr) || paxos_settings_used(expr) != 0)
			column.generation = ExecPrepareExpr((Expr *) expr, estate);
		if (column.generation != NULL || has_range_of_rows(column.att->atttypid))
			columns = lappend(columns, memcpy(palloc(sizeof(column)), &column, sizeof(column)));
	}
	return columns;
}

static void
check_value(Relation rel, const Column *column, ExprContext *econtext)
{
	Oid type = column->att->atttypid;
	bool stored_null;
	Datum stored = slot_getattr(econtext->ecxt_scantuple, column->att->attnum, &stored_null);
	bool computed_null;
	Datum computed;

	if (!stored_null && paxos_type_holds_rows(type))
		(void) paxos_value_as_read(type, stored);
	if (column->generation == NULL)
		return;
	computed = ExecEvalExpr(column->generation, econtext, &computed_null);
	if (computed_null != stored_null ||
		(!stored_null &&
		 strcmp(paxos_fixed_text(type, computed), paxos_fixed_text(type, stored)) != 0))
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("generated column \"%s\" of table \"%s\" has outdated values",
					NameStr(column->att->attname), RelationGetRelationName(rel)),
			 errdetail(
				 "A composite type that it uses has been altered, or its values depend on settings."),
			 errhint("Drop the column, and add it again.")));
}

static void
check_values(Relation rel, const List *columns, ExprContext *econtext)
{
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	TableScanDesc scan = table_beginscan(rel, snapshot, 0, NULL);
	ListCell *lc;

	econtext->ecxt_scantuple = table_slot_create(rel, NULL);
	while (table_scan_getnextslot(scan, ForwardScanDirection, econtext->ecxt_scantuple))
	{
		MemoryContext caller = MemoryContextSwitchTo(econtext->ecxt_per_tuple_memory);

		CHECK_FOR_INTERRUPTS();
		foreach (lc, columns)
			check_value(rel, lfirst(lc), econtext);
		MemoryContextSwitchTo(caller);
		ResetExprContext(econtext);
	}
	table_endscan(scan);
	UnregisterSnapshot(snapshot);
	ExecDropSingleTupleTableSlot(econtext->ecxt_scantuple);
}

void
paxos_converted_check_values(Oid relid)
{
	Relation rel = table_open(relid, NoLock);
	EState *estate = CreateExecutorState();
	PaxosPowers before = paxos_take_powers();
	List *columns;

	SetUserIdAndSecContext(rel->rd_rel->relowner, before.security | SECURITY_LOCAL_USERID_CHANGE |
													  SECURITY_RESTRICTED_OPERATION);
	columns = RELKIND_HAS_STORAGE(rel->rd_rel->relkind) ? doubtful_columns(rel, estate) : NIL;
	if (columns != NIL)
		check_values(rel, columns, GetPerTupleExprContext(estate));
	paxos_give_back(before);
	FreeExecutorState(estate);
	table_close(rel, NoLock);
}

void
paxos_converted_check_rows(Oid relid)
{
	PaxosPowers before = paxos_take_powers();

	paxos_converted_check_values(relid);
	if (may_be_misrouted(relid))
		check_partition(relid);
	paxos_give_back(before);
}

void
paxos_converted_code_adopt(Oid relid)
{
	ListCell *lc;

	paxos_converted_check_rows(relid);
	foreach (lc, paxos_converted_code_indexes(relid))
	{
		if (paxos_lock_for_apply(lfirst_oid(lc), AccessExclusiveLock))
			paxos_index_rebuild(lfirst_oid(lc));
	}
}
