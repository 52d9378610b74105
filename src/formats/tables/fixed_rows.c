/*
 * fixed_rows.c
 *	  A session stores only what a learner would compute from the same row.
 *
 * Other nodes evaluate a table's index expressions and domains when they apply a row, its generated columns on the
 * fast path, and its constraints and partition key when they load a snapshot.  Some of these depend on settings (tables/setting_use.c).  So a
 * statement fixes the settings for them (hooks/fixed_statement.c), which is enough for ordinary sessions.
 *
 * It is no guarantee.  A trigger can change a setting again, and PostgreSQL caches expressions with their constant parts
 * evaluated, under the settings of that moment.  The access method therefore checks each row here, after which no code
 * of a user runs until the index entries are made:
 *
 *	indexes			the settings and the cached expressions must be those of a learner
 *	all the rest	is evaluated again, from the catalogs and with the learner's settings
 *
 * State: what each table depends on, until it changes; the conditions of the last table that had any.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/transam.h"
#include "catalog/partition.h"
#include "catalog/pg_am.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_trigger.h"
#include "executor/executor.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "partitioning/partbounds.h"
#include "rewrite/rewriteHandler.h"
#include "utils/builtins.h"
#include "utils/datum.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/partcache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/invalidation.h"
#include "base/stand_aside.h"
#include "tables/fixed_rows.h"
#include "tables/origin_only.h"
#include "tables/range_difference.h"
#include "tables/setting_use.h"
#include "tables/stored_tree.h"
#include "tables/table.h"
#include "values/value_check.h"
#include "values/value_text.h"

typedef struct Uses
{
	Oid relid;        /* hash key */
	bool is_examined; /* a learner needs none of the following settings */
	int of_indexes;
	int of_deferrable; /* the part of that which deferrable constraints use */
	int of_conditions;
	bool casts_to_domain; /* an index does, whose constraints depend on settings */
	bool has_own_objects; /* types and functions can change without an invalidation of the table */
	uint64 known_at;      /* values of 'invalidations' */
	uint64 indexes_good_at;
} Uses;

typedef struct Condition
{
	Expr *expr;        /* NULL: the domains in the column's type */
	AttrNumber column; /* whose value 'expr' must give; 0: it must not be false */
	char *name;
} Condition;

static HTAB *known = NULL;
static uint64 invalidations = 1;
static bool reloads_domains = false;
static bool has_met_stale_index = false;

static MemoryContext last_context = NULL;
static List *last_conditions = NIL;
static Oid last_relid = InvalidOid;
static uint64 last_at = 0;

/* ---- what a table depends on ---- */

static void
invalidate_relation(Datum arg, Oid relid)
{
	HASH_SEQ_STATUS scan;
	const Uses *uses;

	invalidations++;
	if (OidIsValid(relid))
	{
		(void) hash_search(known, &relid, HASH_REMOVE, NULL);
		return;
	}
	hash_seq_init(&scan, known);
	while ((uses = hash_seq_search(&scan)) != NULL)
		(void) hash_search(known, &uses->relid, HASH_REMOVE, NULL);
}

static void
invalidate_object(Datum arg, int cache, uint32 hash)
{
	if (!reloads_domains)
		invalidations++;
}

static void
add_condition(List **conditions, Expr *expr, AttrNumber column, char *name)
{
	Condition *condition = palloc(sizeof(Condition));

	*condition = (Condition){expr, column, name};
	*conditions = lappend(*conditions, condition);
}

/* PostgreSQL makes the constraint of a partition from the cached key, so that is exchanged meanwhile. */
static Expr *
partition_constraint(Relation rel, Oid child, Oid parent_id, List *expressions)
{
	Node *bound = paxos_cached_tree(RELOID, child, Anum_pg_class_relpartbound);
	Relation parent = table_open(parent_id, AccessShareLock);
	PartitionKey key = RelationGetPartitionKey(parent);
	List *cached = key->partexprs;
	List *volatile quals = NIL;

	PG_TRY();
	{
		key->partexprs = expressions;
		if (bound != NULL)
			quals = get_qual_from_partbound(parent, castNode(PartitionBoundSpec, bound));
	}
	PG_FINALLY();
	{
		key->partexprs = cached;
	}
	PG_END_TRY();
	quals = map_partition_varattnos(quals, 1, rel, parent);
	table_close(parent, NoLock);
	return make_ands_explicit(quals);
}

/* Those that depend on settings, which it returns.  What only the origin evaluates is left out. */
static int
find_conditions(Relation rel, List **conditions)
{
	TupleDesc desc = RelationGetDescr(rel);
	Oid child = RelationGetRelid(rel);
	int settings = 0;
	int used;
	ListCell *lc;

	for (int i = 0; desc->constr != NULL && i < desc->constr->num_check; i++)
	{
		const ConstrCheck *check = &desc->constr->check[i];
		Node *expr = PaxosExpandGenerated(stringToNode(check->ccbin), rel);

		if ((used = paxos_settings_used(expr)) == 0 || !PaxosCheckIsEnforced(check) ||
			paxos_check_is_origin_only(check))
			continue;
		settings |= used;
		add_condition(conditions, (Expr *) expr, 0, psprintf("constraint \"%s\"", check->ccname));
	}
	for (int i = 0; i < desc->natts; i++)
	{
		AttrNumber column = (AttrNumber) (i + 1);
		const FormData_pg_attribute *att = TupleDescAttr(desc, i);
		Node *expr = !att->attisdropped && att->attgenerated == ATTRIBUTE_GENERATED_STORED
						 ? build_column_default(rel, column)
						 : NULL;

		if ((used = paxos_settings_used(expr)) != 0 && !paxos_column_is_origin_only(desc, column))
		{
			settings |= used;
			add_condition(conditions, (Expr *) expr, column,
						  psprintf("column \"%s\"", NameStr(att->attname)));
		}
		if ((used = paxos_settings_of_domains(att->atttypid)) != 0 &&
			!paxos_type_is_origin_only(att->atttypid))
		{
			settings |= used;
			add_condition(conditions, NULL, column, NULL);
		}
	}
	foreach (lc, rel->rd_rel->relispartition ? get_partition_ancestors(child) : NIL)
	{
		Node *key = paxos_partition_expressions(lfirst_oid(lc));

		if ((used = paxos_settings_used(key)) != 0)
		{
			settings |= used;
			add_condition(conditions,
						  partition_constraint(rel, child, lfirst_oid(lc), (List *) key), 0,
						  "the partition key");
		}
		child = lfirst_oid(lc);
	}
	return settings;
}

static bool
is_not_built_in(Oid function, void *context)
{
	return function >= FirstNormalObjectId;
}

static bool
uses_own_objects(Node *node, void *context)
{
	return node != NULL &&
		   (IsA(node, CoerceToDomain) || check_functions_in_node(node, is_not_built_in, NULL) ||
			expression_tree_walker(node, uses_own_objects, context));
}

static bool
casts_to_domain_with_settings(Node *node, void *context)
{
	return node != NULL &&
		   ((paxos_may_check_domains(node) && paxos_settings_of_domains(exprType(node)) != 0) ||
			expression_tree_walker(node, casts_to_domain_with_settings, context));
}

static Uses
examine(Relation rel)
{
	MemoryContext scratch =
		AllocSetContextCreate(CurrentMemoryContext, "paxos fixed rows", ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);
	Uses uses = {
		.relid = RelationGetRelid(rel), .is_examined = !paxos_applying, .known_at = invalidations};
	List *conditions = NIL;
	ListCell *lc;

	foreach (lc, RelationGetIndexList(rel))
	{
		Relation index = index_open(lfirst_oid(lc), AccessShareLock);
		int used = uses.is_examined ? paxos_settings_of_index(index) : 0;
		Node *trees = (Node *) list_make2(paxos_index_expressions(RelationGetRelid(index)),
										  paxos_index_predicate(RelationGetRelid(index)));

		paxos_wrap_range_differences(rel, index);
		uses.of_indexes |= used;
		uses.of_deferrable |= index->rd_index->indimmediate ? 0 : used;
		uses.has_own_objects |= uses_own_objects(trees, NULL);
		uses.casts_to_domain |= used != 0 && casts_to_domain_with_settings(trees, NULL);
		index_close(index, AccessShareLock);
	}
	for (int i = 0; i < RelationGetDescr(rel)->natts; i++)
		uses.has_own_objects |=
			TupleDescAttr(RelationGetDescr(rel), i)->atttypid >= FirstNormalObjectId;
	uses.of_conditions = uses.is_examined ? find_conditions(rel, &conditions) : 0;
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
	return uses;
}

static void
remember(const Uses *uses, uint64 as_of)
{
	if (invalidations == as_of)
		*(Uses *) hash_search(known, &uses->relid, HASH_ENTER, NULL) = *uses;
}

static Uses
uses_of(Relation rel)
{
	const Uses *entry;
	Uses uses;

	if (known == NULL)
	{
		HASHCTL ctl = {.keysize = sizeof(Oid), .entrysize = sizeof(Uses)};

		known = hash_create("paxos fixed rows", 16, &ctl, HASH_ELEM | HASH_BLOBS);
		last_context =
			AllocSetContextCreate(TopMemoryContext, "paxos fixed rows", ALLOCSET_SMALL_SIZES);
		paxos_register_relcache_callback(invalidate_relation);
		CacheRegisterSyscacheCallback(CONSTROID, invalidate_object, (Datum) 0);
		CacheRegisterSyscacheCallback(PROCOID, invalidate_object, (Datum) 0);
	}
	entry = hash_search(known, &RelationGetRelid(rel), HASH_FIND, NULL);
	if (entry != NULL && (entry->is_examined || paxos_applying) &&
		(!entry->has_own_objects || entry->known_at == invalidations))
		return *entry;
	uses = examine(rel);
	remember(&uses, uses.known_at);
	return uses;
}

/* ---- indexes ---- */

/* These two do what the relation cache does. */
static List *
index_expressions(Relation index)
{
	Node *tree = eval_const_expressions(NULL, paxos_index_expressions(RelationGetRelid(index)));

	fix_opfuncids(tree);
	return (List *) tree;
}

static List *
index_predicate(Relation index)
{
	Node *tree = eval_const_expressions(NULL, paxos_index_predicate(RelationGetRelid(index)));
	List *quals = make_ands_implicit(canonicalize_qual((Expr *) tree, false));

	fix_opfuncids((Node *) quals);
	return quals;
}

static bool
is_cached_well(Relation index)
{
	return equal(RelationGetIndexExpressions(index), index_expressions(index)) &&
		   equal(RelationGetIndexPredicate(index), index_predicate(index));
}

/* Returns false if a statement that has an index open may have copied wrong expressions. */
static bool
correct_cached_indexes(Relation rel, Uses *uses)
{
	uint64 before = invalidations;
	bool good = true;
	bool stays_cached = true;
	int nest_level;
	ListCell *lc;

	if (uses->of_indexes == 0 || uses->indexes_good_at == before)
		return true;
	nest_level = paxos_settings_fix(uses->of_indexes);
	foreach (lc, RelationGetIndexList(rel))
	{
		Relation index = index_open(lfirst_oid(lc), AccessShareLock);

		if (paxos_settings_of_index(index) != 0 && !is_cached_well(index))
		{
			if (index->rd_refcnt == 1)
				index->rd_indexprs = index->rd_indpred = NIL;
			good &= is_cached_well(index);
		}

		/* A predicate that is always true is cached as none, and so is simplified again at each use. */
		if (index->rd_indpred == NIL && paxos_index_predicate(RelationGetRelid(index)) != NULL)
			stays_cached = false;
		index_close(index, AccessShareLock);
	}
	paxos_settings_restore(nest_level);
	uses->indexes_good_at = good && stays_cached ? before : 0;
	remember(uses, before);
	return good;
}

static void
require_settings(Relation rel, Uses *uses, int settings)
{
	int differing = paxos_settings_differing(settings);

	if (differing != 0)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("an index of consensus table \"%s\" depends on a setting",
							   RelationGetRelationName(rel)),
						errdetail("Other nodes would compute other index entries."),
						errhint("Run %s first.", paxos_settings_advice(differing))));
	if (correct_cached_indexes(rel, uses))
		return;
	has_met_stale_index = true;
	ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					errmsg("an index of consensus table \"%s\" was opened with other settings",
						   RelationGetRelationName(rel)),
					errhint("The statement might succeed if retried.")));
}

/* COPY stores many rows at once, and then evaluates these conditions between their index entries. */
static void
check_trigger_conditions(Relation rel)
{
	for (int i = 0; rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
	{
		const Trigger *trigger = &rel->trigdesc->triggers[i];
		Node *when = trigger->tgqual != NULL && TRIGGER_FOR_INSERT(trigger->tgtype) &&
							 TRIGGER_FOR_ROW(trigger->tgtype)
						 ? stringToNode(trigger->tgqual)
						 : NULL;

		if (contain_mutable_functions(when) || uses_own_objects(when, NULL))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("an index of consensus table \"%s\" depends on a setting",
							RelationGetRelationName(rel)),
					 errdetail("The condition of trigger \"%s\" could change it during COPY.",
							   trigger->tgname),
					 errhint("Move the condition into the function of the trigger.")));
	}
}

void
paxos_fixed_rows_recheck(Relation rel)
{
	Uses uses = uses_of(rel);

	if (uses.of_deferrable != 0)
		require_settings(rel, &uses, uses.of_deferrable);
}

int
paxos_fixed_rows_build(Relation rel, Relation index, IndexInfo *info)
{
	int settings = paxos_settings_of_index(index);
	int nest_level = paxos_settings_fix(settings);

	paxos_wrap_range_differences(rel, index);
	if (settings != 0)
	{
		MemoryContext caller = MemoryContextSwitchTo(info->ii_Context);

		info->ii_Expressions = index_expressions(index);
		info->ii_Predicate = index_predicate(index);
		MemoryContextSwitchTo(caller);
	}
	return nest_level;
}

/* ---- conditions ---- */

static List *
conditions_of(Relation rel)
{
	if (last_relid != RelationGetRelid(rel) || last_at != invalidations)
	{
		MemoryContext caller = MemoryContextSwitchTo(last_context);

		MemoryContextReset(last_context);
		last_relid = InvalidOid;
		last_at = invalidations;
		last_conditions = NIL;
		(void) find_conditions(rel, &last_conditions);
		last_relid = RelationGetRelid(rel);
		MemoryContextSwitchTo(caller);
	}
	return last_conditions;
}

/* The type cache has simplified the constraints with the session's settings. */
static void
reload_domains(void)
{
	reloads_domains = true;
	CallSyscacheCallbacks(CONSTROID, 0);
	reloads_domains = false;
}

/* Raises the domain's own error, unless that can quote the value: an UPDATE keeps columns that its user may not read. */
static void
check_domains(const FormData_pg_attribute *att, Datum value)
{
	reload_domains();
	(void) paxos_value_check_sent(att->atttypid, att->atttypmod, value,
								  paxos_fixed_text(att->atttypid, value));
}

static bool
holds(const Condition *condition, TupleTableSlot *row, EState *estate)
{
	ExprContext *econtext = GetPerTupleExprContext(estate);
	const FormData_pg_attribute *att;
	bool is_null;
	bool result_is_null;
	Datum value;
	Datum result;

	if (casts_to_domain_with_settings((Node *) condition->expr, NULL))
		reload_domains();
	econtext->ecxt_scantuple = row;
	if (condition->column == 0)
		return ExecCheck(ExecPrepareCheck(list_make1(condition->expr), estate), econtext);
	att = TupleDescAttr(row->tts_tupleDescriptor, condition->column - 1);
	value = slot_getattr(row, condition->column, &is_null);
	if (condition->expr == NULL)
	{
		if (!is_null)
			check_domains(att, value);
		return true;
	}
	result = ExecEvalExpr(ExecPrepareExpr(condition->expr, estate), econtext, &result_is_null);
	if (is_null || result_is_null)
		return is_null == result_is_null;
	return strcmp(paxos_fixed_text(att->atttypid, value),
				  paxos_fixed_text(att->atttypid, result)) == 0;
}

static bool
is_same_value(TupleTableSlot *old, TupleTableSlot *row, AttrNumber column)
{
	const FormData_pg_attribute *att = TupleDescAttr(old->tts_tupleDescriptor, column - 1);
	bool was_null;
	bool is_null;
	Datum before = slot_getattr(old, column, &was_null);
	Datum after = slot_getattr(row, column, &is_null);

	return was_null == is_null &&
		   (is_null || datum_image_eq(before, after, att->attbyval, att->attlen));
}

/* PostgreSQL does not compute a generated column that an update keeps, and a message could quote values that the role may not read. */
static bool
is_unaffected(const Condition *condition, TupleTableSlot *old, TupleTableSlot *row)
{
	ListCell *lc;

	if (old == NULL || condition->column == 0 || condition->expr == NULL ||
		!is_same_value(old, row, condition->column))
		return false;
	foreach (lc, pull_var_clause((Node *) condition->expr, 0))
	{
		AttrNumber used = lfirst_node(Var, lc)->varattno;

		if (used > 0 && !is_same_value(old, row, used))
			return false;
	}
	return true;
}

static TupleTableSlot *
fetch_old_row(Relation rel, ItemPointer place, EState *estate)
{
	TupleTableSlot *old = place != NULL ? table_slot_create(rel, &estate->es_tupleTable) : NULL;

	return old != NULL && table_tuple_fetch_row_version(rel, place, SnapshotAny, old) ? old : NULL;
}

static void
check_conditions(Relation rel, TupleTableSlot *row, ItemPointer replaced, int settings)
{
	EState *estate = CreateExecutorState();
	MemoryContext caller = MemoryContextSwitchTo(estate->es_query_cxt);
	TupleTableSlot *old = fetch_old_row(rel, replaced, estate);
	int nest_level = paxos_settings_fix(settings);
	ListCell *lc;

	foreach (lc, conditions_of(rel))
	{
		const Condition *condition = lfirst(lc);

		if (!is_unaffected(condition, old, row) && !holds(condition, row, estate))
			ereport(
				ERROR,
				(errcode(ERRCODE_CHECK_VIOLATION),
				 errmsg("new row for consensus table \"%s\" is valid only with the settings of "
						"this session",
						RelationGetRelationName(rel)),
				 errdetail("Other nodes would compute another value for %s.", condition->name)));
	}
	paxos_settings_restore(nest_level);
	MemoryContextSwitchTo(caller);
	ExecResetTupleTable(estate->es_tupleTable, false);
	FreeExecutorState(estate);
}

/* ---- statements and rows ---- */

void
paxos_fixed_rows_check(Relation rel, TupleTableSlot **rows, int n, ItemPointer replaced)
{
	Uses uses = uses_of(rel);

	if (paxos_applying)
		return;
	for (int i = 0; uses.of_conditions != 0 && i < n; i++)
		check_conditions(rel, rows[i], replaced, uses.of_conditions);
	if (uses.of_indexes == 0)
		return;

	/* The statement may already have copied the constraints from the type cache. */
	if (uses.casts_to_domain)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("an index of consensus table \"%s\" depends on a setting",
							   RelationGetRelationName(rel)),
						errdetail("It casts to a domain whose constraints depend on one."),
						errhint("Use the base type of the domain in the index.")));
	if (n > 1)
		check_trigger_conditions(rel);
	require_settings(rel, &uses, uses.of_indexes);
}

static int
begin_table(Relation rel)
{
	Uses uses = uses_of(rel);

	(void) correct_cached_indexes(rel, &uses);
	return (uses.of_indexes | uses.of_conditions) & PAXOS_USES_NOTATION;
}

int
paxos_fixed_rows_begin(Relation rel)
{
	bool is_partitioned = rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE;
	int settings = 0;
	ListCell *lc;

	/* There can be many partitions, and most sessions need not look at them. */
	if ((is_partitioned ? paxos_settings_differing(PAXOS_USES_NOTATION) == 0 && !has_met_stale_index
						: rel->rd_rel->relam == HEAP_TABLE_AM_OID) ||
		paxos_applying || !paxos_extension_here() || paxos_table_id(RelationGetRelid(rel)) == 0)
		return 0;
	if (!is_partitioned)
		return begin_table(rel);
	foreach (lc, find_all_inheritors(RelationGetRelid(rel), NoLock, NULL))
	{
		Relation partition = try_table_open(lfirst_oid(lc), AccessShareLock);

		if (partition == NULL)
			continue;
		if (partition->rd_rel->relkind == RELKIND_RELATION)
			settings |= begin_table(partition);
		table_close(partition, AccessShareLock);
	}
	return settings;
}

/* An invalidation is not enough, because PostgreSQL keeps the key of a table that is open or new.  Others can still point to it. */
static void
forget_partition_key(Oid relid)
{
	Relation rel = table_open(relid, AccessShareLock);

	if (rel->rd_partkeycxt != NULL)
		MemoryContextSetParent(rel->rd_partkeycxt, TopTransactionContext);
	rel->rd_partkeycxt = NULL;
	rel->rd_partkey = NULL;
	table_close(rel, NoLock);
}

void
paxos_fixed_rows_forget_keys(Oid relid)
{
	List *tables =
		lcons_oid(relid, get_rel_relispartition(relid) ? get_partition_ancestors(relid) : NIL);
	bool found = false;
	ListCell *lc;

	foreach (lc, tables)
	{
		if (paxos_settings_used(paxos_partition_expressions(lfirst_oid(lc))) == 0)
			continue;
		forget_partition_key(lfirst_oid(lc));
		found = true;
	}

	/* The constraints of partitions are made from the keys. */
	foreach (lc, found ? tables : NIL)
		RelationCacheInvalidateEntry(lfirst_oid(lc));
}
