/*
 * stored_tree.c
 *	  The expressions and queries that the catalogs keep as parsed trees.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_index.h"
#include "catalog/pg_partitioned_table.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_rewrite.h"
#include "catalog/pg_statistic_ext.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "tables/cascade.h"
#include "tables/stored_tree.h"

/* The OID of the object is the first column of each catalog. */
static const struct
{
	Oid class_id;
	Oid catalog;
	Oid index;
	AttrNumber trees[2];
} stores[] = {
	{RewriteRelationId,
	 RewriteRelationId,
	 RewriteOidIndexId,
	 {Anum_pg_rewrite_ev_qual, Anum_pg_rewrite_ev_action}},
	{ProcedureRelationId,
	 ProcedureRelationId,
	 ProcedureOidIndexId,
	 {Anum_pg_proc_proargdefaults, Anum_pg_proc_prosqlbody}},
	{TypeRelationId, TypeRelationId, TypeOidIndexId, {Anum_pg_type_typdefaultbin}},
	{AttrDefaultRelationId, AttrDefaultRelationId, AttrDefaultOidIndexId, {Anum_pg_attrdef_adbin}},
	{ConstraintRelationId, ConstraintRelationId, ConstraintOidIndexId, {Anum_pg_constraint_conbin}},
	{PolicyRelationId,
	 PolicyRelationId,
	 PolicyOidIndexId,
	 {Anum_pg_policy_polqual, Anum_pg_policy_polwithcheck}},
	{TriggerRelationId, TriggerRelationId, TriggerOidIndexId, {Anum_pg_trigger_tgqual}},
	{StatisticExtRelationId,
	 StatisticExtRelationId,
	 StatisticExtOidIndexId,
	 {Anum_pg_statistic_ext_stxexprs}},
	{RelationRelationId,
	 IndexRelationId,
	 IndexRelidIndexId,
	 {Anum_pg_index_indexprs, Anum_pg_index_indpred}},
	{RelationRelationId,
	 PartitionedRelationId,
	 PartitionedRelidIndexId,
	 {Anum_pg_partitioned_table_partexprs}},
};

bool
paxos_class_has_trees(Oid class_id)
{
	for (int i = 0; i < lengthof(stores); i++)
	{
		if (stores[i].class_id == class_id)
			return true;
	}
	return false;
}

/* Calls 'visit' with each tree as a string, and its place in the catalogs. */
static void
visit_trees(const ObjectAddress *part,
			void (*visit)(char *tree, Oid catalog, HeapTuple row, int column, void *arg), void *arg)
{
	for (int i = 0; i < lengthof(stores); i++)
	{
		for (int j = 0; j < 2 && stores[i].class_id == part->classId && stores[i].trees[j] != 0;
			 j++)
		{
			Relation catalog = table_open(stores[i].catalog, AccessShareLock);
			ScanKeyData key;
			SysScanDesc scan;
			HeapTuple row;
			Datum tree = 0;
			bool isnull = true;

			ScanKeyInit(&key, 1, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(part->objectId));
			scan = systable_beginscan(catalog, stores[i].index, true, NULL, 1, &key);
			row = systable_getnext(scan);
			if (row != NULL)
				tree = heap_getattr(row, stores[i].trees[j], RelationGetDescr(catalog), &isnull);
			if (!isnull)
				visit(TextDatumGetCString(tree), stores[i].catalog, row, stores[i].trees[j], arg);
			systable_endscan(scan);
			table_close(catalog, AccessShareLock);
		}
	}
}

static void
collect_tree(char *tree, Oid catalog, HeapTuple row, int column, void *trees)
{
	*(List **) trees = lappend(*(List **) trees, tree);
}

/* As strings. */
static List *
trees_of(const ObjectAddress *part)
{
	List *trees = NIL;

	visit_trees(part, collect_tree, &trees);
	return trees;
}

typedef struct Mutation
{
	const ObjectAddress *part;
	PaxosTreeMutator mutator;
} Mutation;

/* Those that it depends on, which include its own. */
static void
invalidate_relations_of(const ObjectAddress *part)
{
	ListCell *lc;

	if (part->classId == RelationRelationId)
		CacheInvalidateRelcacheByRelid(part->objectId);
	foreach (lc, paxos_dependencies_of(part))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (d->refclassid == RelationRelationId)
			CacheInvalidateRelcacheByRelid(d->refobjid);
	}
}

static void
mutate_tree(char *tree, Oid catalog_id, HeapTuple row, int column, void *arg)
{
	const Mutation *mutation = arg;
	char *after;
	Relation catalog;
	Datum value;
	bool isnull = false;

	if (!TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data)))
		return;

	/* equal() ignores how a cast is written. */
	after = nodeToString(mutation->mutator(stringToNode(tree), mutation->part));
	if (strcmp(nodeToString(stringToNode(tree)), after) == 0)
		return;
	value = CStringGetTextDatum(after);
	catalog = table_open(catalog_id, RowExclusiveLock);
	CatalogTupleUpdate(
		catalog, &row->t_self,
		heap_modify_tuple_by_cols(row, RelationGetDescr(catalog), 1, &column, &value, &isnull));
	table_close(catalog, RowExclusiveLock);
	invalidate_relations_of(mutation->part);
	CommandCounterIncrement();
}

void
paxos_mutate_new_trees(const ObjectAddress *part, PaxosTreeMutator mutator)
{
	visit_trees(part, mutate_tree, &(Mutation){part, mutator});
}

bool
paxos_has_stored_trees(const ObjectAddress *part)
{
	return trees_of(part) != NIL;
}

List *
paxos_stored_trees(const ObjectAddress *part)
{
	List *trees = trees_of(part);
	ListCell *lc;

	foreach (lc, trees)
		lfirst(lc) = stringToNode(lfirst(lc));
	return trees;
}

Node *
paxos_cached_tree(int cache, Oid key, AttrNumber column)
{
	HeapTuple tuple = SearchSysCache1(cache, ObjectIdGetDatum(key));
	bool isnull;
	Datum stored;
	Node *tree;

	if (!HeapTupleIsValid(tuple))
		return NULL;
	stored = SysCacheGetAttr(cache, tuple, column, &isnull);
	tree = isnull ? NULL : stringToNode(TextDatumGetCString(stored));
	ReleaseSysCache(tuple);
	return tree;
}

Node *
paxos_index_expressions(Oid index)
{
	return paxos_cached_tree(INDEXRELID, index, Anum_pg_index_indexprs);
}

Node *
paxos_partition_expressions(Oid table)
{
	return paxos_cached_tree(PARTRELID, table, Anum_pg_partitioned_table_partexprs);
}

Node *
paxos_index_predicate(Oid index)
{
	return paxos_cached_tree(INDEXRELID, index, Anum_pg_index_indpred);
}

List *
paxos_input_collations(const Node *node)
{
	if (IsA(node, RowCompareExpr))
		return ((const RowCompareExpr *) node)->inputcollids;
	return OidIsValid(exprInputCollation(node)) ? list_make1_oid(exprInputCollation(node)) : NIL;
}

List *
paxos_domain_checks(Oid domain)
{
	Relation catalog = table_open(ConstraintRelationId, AccessShareLock);
	List *checks = NIL;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;

	ScanKeyInit(&key, Anum_pg_constraint_contypid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(domain));
	scan = systable_beginscan(catalog, ConstraintTypidIndexId, true, NULL, 1, &key);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		bool isnull;
		Datum tree =
			heap_getattr(tuple, Anum_pg_constraint_conbin, RelationGetDescr(catalog), &isnull);
		PaxosDomainCheck *check;

		if (isnull)
			continue;
		check = palloc(sizeof(PaxosDomainCheck));
		check->name = pstrdup(NameStr(((Form_pg_constraint) GETSTRUCT(tuple))->conname));
		check->expr = stringToNode(TextDatumGetCString(tree));
		checks = lappend(checks, check);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return checks;
}

Node *
paxos_cast_operand(const Node *node)
{
	if (IsA(node, ConvertRowtypeExpr))
		return (Node *) ((const ConvertRowtypeExpr *) node)->arg;
	if (IsA(node, CoerceViaIO))
		return (Node *) ((const CoerceViaIO *) node)->arg;
	if (IsA(node, RelabelType))
		return (Node *) ((const RelabelType *) node)->arg;
	if (IsA(node, FuncExpr) && (((const FuncExpr *) node)->funcformat == COERCE_EXPLICIT_CAST ||
								((const FuncExpr *) node)->funcformat == COERCE_IMPLICIT_CAST))
		return linitial(((const FuncExpr *) node)->args);
	return NULL;
}

bool
paxos_casts_argument_to_text(Oid function)
{
	return function == F_TEXTANYCAT || function == F_ANYTEXTCAT ||
		   function == F_QUOTE_LITERAL_ANYELEMENT || function == F_QUOTE_NULLABLE_ANYELEMENT;
}

Node *
paxos_operand_cast_to_text(const Node *call)
{
	Oid function = IsA(call, FuncExpr) ? ((const FuncExpr *) call)->funcid
				   : IsA(call, OpExpr) ? get_opcode(((const OpExpr *) call)->opno)
									   : InvalidOid;
	const List *args;

	if (!paxos_casts_argument_to_text(function))
		return NULL;
	args = IsA(call, FuncExpr) ? ((const FuncExpr *) call)->args : ((const OpExpr *) call)->args;
	return function == F_TEXTANYCAT ? lsecond(args) : linitial(args);
}
