/*
 * rewrite.c
 *	  ALTER TABLE whose rows are computed on the origin.
 *
 * A volatile default, or a conversion that depends on the clock, on settings or on a user's function, cannot be
 * evaluated by each node.  Such a statement becomes a transaction (ddl/origin/transaction.c) of three steps:
 *
 *	1	the rows are converted into a tuplestore, and the table is truncated;
 *	2	the empty table is altered;
 *	3	the rows get their new columns, are checked, and are inserted.
 *
 * So other nodes evaluate nothing, and users' code runs only in the user's session.  As in PostgreSQL's own rewrite, no
 * trigger, policy or rule applies, older snapshots see an empty table, and logical decoding sees nothing.  For the
 * last, all nodes insert with TABLE_INSERT_NO_LOGICAL: see paxos_rewrite_end_step().
 *
 * Step 2 would validate a foreign key against the empty table.  A statement that validates one is therefore refused if
 * the table has rows.
 *
 * A constraint that only the origin evaluates (tables/origin_only.c) is validated in such a transaction, too.  The rows
 * then stay where they are.
 *
 * State: the tuplestores, which go with the transaction, and the tables of step 3.
 */
#include "postgres.h"

#include "catalog/partition.h"
#include "access/detoast.h"
#include "access/heapam.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/index.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_inherits.h"
#include "commands/tablecmds.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_coerce.h"
#include "parser/parse_collate.h"
#include "parser/parse_expr.h"
#include "parser/parse_relation.h"
#include "parser/parse_type.h"
#include "rewrite/rewriteHandler.h"
#include "storage/lmgr.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/tuplestore.h"

#include "apply/write_set.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/flag.h"
#include "ddl/apply/alter.h"
#include "ddl/apply/origin_only.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/rewrite.h"
#include "ddl/origin/transaction.h"
#include "feed/capture.h"
#include "indexes/entry.h"
#include "tables/foreign_key.h"
#include "tables/normalize.h"
#include "tables/not_null.h"
#include "tables/table.h"
#include "writeset/assemble.h"
#include "writeset/capture.h"

/* A table with rows: the one that the statement names, or one below it. */
struct PaxosRewrite
{
	Oid relid;
	TupleDesc desc; /* its old columns, with their new types */
	Tuplestorestate *rows;
	Bitmapset *converted; /* as pull_varattnos() has them */
	List *regenerated;    /* names of the columns that get a new expression */
	List *checked;        /* the expressions of its valid CHECK constraints */
};

/* They lack rows and index entries, so a query, or the check of a foreign key, would give a wrong result. */
static List *incomplete_tables = NIL;

/*
 * The user's functions cannot begin a new step while rows are computed or checked.  They could take a column from a table
 * that is yet to be read.  And until the indexes are built, the rows cannot be found by their keys.
 */
#define WITHOUT_DDL(statement) PAXOS_WITH_FLAG(paxos_ddl_computes_rows, true, statement)

/* ---- which tables ---- */

static bool
has_rows(Oid relid)
{
	Relation rel = table_open(relid, AccessShareLock);
	TupleTableSlot *row = table_slot_create(rel, NULL);
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	TableScanDesc scan = table_beginscan(rel, snapshot, 0, NULL);
	bool found = table_scan_getnextslot(scan, ForwardScanDirection, row);

	table_endscan(scan);
	UnregisterSnapshot(snapshot);
	ExecDropSingleTupleTableSlot(row);
	table_close(rel, AccessShareLock);
	return found;
}

static List *
tables_with_rows(Oid table)
{
	List *tables = NIL;
	ListCell *lc;

	foreach (lc, find_all_inheritors(table, NoLock, NULL))
	{
		if (get_rel_relkind(lfirst_oid(lc)) == RELKIND_RELATION && has_rows(lfirst_oid(lc)))
			tables = lappend_oid(tables, lfirst_oid(lc));
	}
	return tables;
}

static bool
clause_validates_foreign_key(Oid relid, const AlterTableCmd *cmd)
{
	if (cmd->subtype == AT_ValidateConstraint)
		return paxos_is_foreign_key(relid, cmd->name);
	return PaxosRebuildsColumn(cmd) && paxos_fkey_has_column(relid, get_attnum(relid, cmd->name));
}

static void
check_foreign_keys(const PaxosAlter *s, const AlterTableStmt *stmt, Oid relid)
{
	bool validates = s->op.kind == PAXOS_DDL_ALTER_KEYS;
	ListCell *lc;

	foreach (lc, stmt->cmds)
		validates |= clause_validates_foreign_key(relid, lfirst_node(AlterTableCmd, lc));
	if (validates)
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot validate a foreign key while the rows of table \"%s\" are recomputed",
					s->name),
			 errdetail("The statement has a volatile default, or a conversion that other nodes "
					   "cannot repeat."),
			 errhint(
				 "Drop the foreign key first, and add it in a separate statement afterwards.")));
}

/* Takes the statement's locks before any row is read.  Returns false if the statement has been overtaken. */
static bool
take_tables(PaxosAlter *s)
{
	s->op.sql = s->sql.data;
	UnlockRelationOid(s->table, AccessShareLock);
	if (!paxos_ddl_reserve(&s->op))
		return false;
	LockRelationOid(s->table, AccessShareLock); /* paxos_alter_send() releases it */
	return true;
}

/* ---- logical decoding and change feeds ---- */

void
paxos_rewrite_end_step(const List *rewritten)
{
	PaxosCapture *set = paxos_capture_current();
	PaxosSetStep step = {0};
	Size bytes;

	if (set != NULL && (set->in_order || paxos_recording_is_needed()) &&
		paxos_writeset_rows_so_far(set, rewritten, &step.rows, &bytes))
		paxos_capture_add_step(&step, bytes);
}

/* ---- step 1 ---- */

static bool
is_stored(const FormData_pg_attribute *att)
{
	return !att->attisdropped &&
		   (att->attgenerated == '\0' || att->attgenerated == ATTRIBUTE_GENERATED_STORED);
}

/* As in PostgreSQL, the clause is parsed for the table that the statement names.  The trial has found its errors. */
static Node *
conversion_of(const PaxosAlter *s, Relation rel, const AlterTableCmd *cmd)
{
	ColumnDef *def = castNode(ColumnDef, cmd->def);
	Relation named = table_open(s->table, NoLock);
	Form_pg_attribute att =
		TupleDescAttr(RelationGetDescr(named), get_attnum(s->table, cmd->name) - 1);
	ParseState *pstate = make_parsestate(NULL);
	Node *expr =
		(Node *) makeVar(1, att->attnum, att->atttypid, att->atttypmod, att->attcollation, 0);
	Oid type;
	int32 typmod;

	pstate->p_sourcetext = s->u->query_string;
	addNSItemToQuery(
		pstate, addRangeTableEntryForRelation(pstate, named, AccessShareLock, NULL, false, true),
		false, true, true);
	typenameTypeIdAndMod(pstate, def->typeName, &type, &typmod);
	if (!is_stored(att))
		expr = (Node *) makeNullConst(type, typmod, InvalidOid);
	else if (def->raw_default != NULL)
		expr = transformExpr(pstate, copyObject(def->raw_default), EXPR_KIND_ALTER_COL_TRANSFORM);
	expr = coerce_to_target_type(pstate, expr, exprType(expr), type, typmod, COERCION_ASSIGNMENT,
								 COERCE_IMPLICIT_CAST, -1);
	if (expr == NULL)
		elog(ERROR, "column \"%s\" cannot be converted", cmd->name);
	assign_expr_collations(pstate, expr);
	free_parsestate(pstate);
	if (RelationGetRelid(rel) != s->table)
		expr = linitial(map_partition_varattnos(list_make1(expr), 1, rel, named));
	table_close(named, NoLock);
	return PaxosExpandGenerated(expr, rel);
}

/* Returns the conversion of each column, or NULL for it. */
static ExprState **
prepare_conversions(PaxosRewrite *r, const PaxosAlter *s, const AlterTableStmt *stmt, Relation rel,
					EState *estate)
{
	ExprState **conversions = palloc0_array(ExprState *, r->desc->natts);
	ListCell *lc;

	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		AttrNumber attnum;
		Node *expr;

		if (PaxosSetsExpression(cmd))
			r->regenerated = lappend(r->regenerated, cmd->name);
		if (cmd->subtype != AT_AlterColumnType)
			continue;
		attnum = get_attnum(r->relid, cmd->name);
		expr = conversion_of(s, rel, cmd);
		TupleDescInitEntry(r->desc, attnum, cmd->name, exprType(expr), -1, 0);
		conversions[attnum - 1] = ExecPrepareExpr((Expr *) expr, estate);
		r->converted = bms_add_member(r->converted, attnum - FirstLowInvalidHeapAttributeNumber);
	}
	return conversions;
}

static void
save_row(PaxosRewrite *r, ExprState **conversions, ExprContext *econtext)
{
	Datum *values = palloc_array(Datum, r->desc->natts);
	bool *nulls = palloc_array(bool, r->desc->natts);

	for (int i = 0; i < r->desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(r->desc, i);

		if (conversions[i] != NULL)
			values[i] = ExecEvalExpr(conversions[i], econtext, &nulls[i]);
		else
			values[i] = slot_getattr(econtext->ecxt_scantuple, i + 1, &nulls[i]);
		nulls[i] |= att->attisdropped;

		/* The TOAST table is truncated, too. */
		if (!nulls[i] && att->attlen == -1 && VARATT_IS_EXTERNAL(DatumGetPointer(values[i])))
			values[i] =
				PointerGetDatum(detoast_attr((struct varlena *) DatumGetPointer(values[i])));
	}
	tuplestore_putvalues(r->rows, r->desc, values, nulls);
}

static PaxosRewrite *
save_rows(const PaxosAlter *s, const AlterTableStmt *stmt, Oid relid, int memory_kb)
{
	PaxosRewrite *r = palloc0(sizeof(PaxosRewrite));
	Relation rel = table_open(relid, NoLock);
	const TupleConstr *constr = RelationGetDescr(rel)->constr;
	EState *estate = CreateExecutorState();
	ExprContext *econtext = GetPerTupleExprContext(estate);
	ExprState **conversions;
	Snapshot snapshot;
	TableScanDesc scan;

	CheckTableNotInUse(rel, "ALTER TABLE");
	r->relid = relid;
	r->desc = CreateTupleDescCopy(RelationGetDescr(rel));
	r->rows = tuplestore_begin_heap(false, false, memory_kb);
	for (int i = 0; constr != NULL && i < constr->num_check; i++)
	{
		if (constr->check[i].ccvalid)
			r->checked = lappend(r->checked, stringToNode(constr->check[i].ccbin));
	}
	conversions = prepare_conversions(r, s, stmt, rel, estate);

	econtext->ecxt_scantuple = table_slot_create(rel, NULL);
	snapshot = RegisterSnapshot(GetLatestSnapshot());
	scan = table_beginscan_strat(rel, snapshot, 0, NULL, true, false);
	while (table_scan_getnextslot(scan, ForwardScanDirection, econtext->ecxt_scantuple))
	{
		MemoryContext old = MemoryContextSwitchTo(econtext->ecxt_per_tuple_memory);

		CHECK_FOR_INTERRUPTS();
		save_row(r, conversions, econtext);
		MemoryContextSwitchTo(old);
		ResetExprContext(econtext);
	}
	table_endscan(scan);
	UnregisterSnapshot(snapshot);
	ExecDropSingleTupleTableSlot(econtext->ecxt_scantuple);
	FreeExecutorState(estate);
	table_close(rel, NoLock);
	return r;
}

/* As the other nodes will: without triggers, and regardless of foreign keys. */
static void
truncate_table(Oid relid)
{
	PaxosSetTable table = {paxos_table_id(relid), PAXOS_TABLE_TRUNCATED | PAXOS_TABLE_REWRITTEN};
	PaxosWriteSet set = {.n_tables = 1, .tables = &table};
	bool restarts = paxos_writeset_restarts(false);

	paxos_writeset_truncates(relid);
	(void) paxos_writeset_restarts(restarts);
	paxos_apply_truncate(&set, NULL, 0);
}

/* ---- step 3 ---- */

/* The user's functions have run in between, and can have changed a type, or what its name means. */
void
paxos_check_computed_types(TupleDesc computed, Relation rel)
{
	TupleDesc desc = RelationGetDescr(rel);

	if (computed->natts > desc->natts)
		elog(ERROR, "rows have more columns than relation \"%s\"", RelationGetRelationName(rel));
	for (int i = 0; i < computed->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);
		Oid type = TupleDescAttr(computed, i)->atttypid;

		if (!att->attisdropped && att->atttypid != type)
			ereport(ERROR,
					(errcode(ERRCODE_DATATYPE_MISMATCH),
					 errmsg("column \"%s\" of relation \"%s\" is of type %s, but its values were "
							"computed as type %s",
							NameStr(att->attname), RelationGetRelationName(rel),
							format_type_be(att->atttypid), format_type_be(type)),
					 errdetail("A type or the search path was changed during the statement.")));
	}
}

/* What a query would evaluate.  The planner's hook redirects the calls of ordered sequences. */
static Expr *
as_planned(Node *expr)
{
	Query *query = makeNode(Query);
	Plan *plan;

	query->commandType = CMD_SELECT;
	query->jointree = makeFromExpr(NIL, NULL);
	query->targetList = list_make1(makeTargetEntry((Expr *) expr, 1, NULL, false));
	plan = pg_plan_query(query, "", 0, NULL)->planTree;
	if (!IsA(plan, Result))
		elog(ERROR, "unexpected plan for a default: %d", (int) nodeTag(plan));
	return linitial_node(TargetEntry, plan->targetlist)->expr;
}

static ExprState *
prepare_default(Relation rel, const FormData_pg_attribute *att, EState *estate)
{
	Node *expr = build_column_default(rel, att->attnum);
	Oid base = getBaseType(att->atttypid);

	if (att->attgenerated != '\0')
		return ExecPrepareExpr((Expr *) expr, estate);
	if (expr == NULL) /* a domain may refuse the null */
		expr = coerce_to_target_type(NULL, (Node *) makeNullConst(base, -1, att->attcollation),
									 base, att->atttypid, att->atttypmod, COERCION_ASSIGNMENT,
									 COERCE_IMPLICIT_CAST, -1);
	return ExecInitExpr(as_planned(expr), NULL);
}

typedef struct Check
{
	const char *name;
	AttrNumber not_null; /* the virtual column that it tests, if it is no CHECK constraint */
	ExprState *state;
} Check;

static Check *
prepare_check(Relation rel, const ConstrCheck *constraint, EState *estate)
{
	Check *check = palloc0(sizeof(Check));

	check->name = pstrdup(constraint->ccname);
	check->state = ExecPrepareExpr(
		(Expr *) PaxosExpandGenerated(stringToNode(constraint->ccbin), rel), estate);
	return check;
}

static List *
prepare_virtual_not_null(Relation rel, EState *estate)
{
	List *checks = NIL;

	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		const FormData_pg_attribute *att = TupleDescAttr(RelationGetDescr(rel), i);
		NullTest *test;
		Check *check;

		if (att->attisdropped || is_stored(att) || !att->attnotnull ||
			paxos_not_null_is_invalid(att))
			continue;
		test = makeNode(NullTest);
		test->arg = (Expr *) build_column_default(rel, att->attnum);
		test->nulltesttype = IS_NOT_NULL;
		check = palloc(sizeof(Check));
		*check = (Check){NULL, att->attnum, ExecPrepareExpr((Expr *) test, estate)};
		checks = lappend(checks, check);
	}
	return checks;
}

/* As in PostgreSQL, a constraint is checked only if it is new or one of its columns was converted. */
static List *
prepare_checks(const PaxosRewrite *r, Relation rel, EState *estate)
{
	const TupleConstr *constr = RelationGetDescr(rel)->constr;
	List *checks = prepare_virtual_not_null(rel, estate);

	for (int i = 0; constr != NULL && i < constr->num_check; i++)
	{
		Node *expr = stringToNode(constr->check[i].ccbin);
		Bitmapset *columns = NULL;

		pull_varattnos(expr, 1, &columns);
		if (!constr->check[i].ccvalid ||
			(list_member(r->checked, expr) && !bms_overlap(columns, r->converted)))
			continue;
		checks = lappend(checks, prepare_check(rel, &constr->check[i], estate));
	}
	return checks;
}

/* The indexes of the columns in which no row may have a null value. */
static Bitmapset *
required_columns(Relation rel)
{
	Bitmapset *required = NULL;

	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), i);

		if (is_stored(att) && att->attnotnull && !paxos_not_null_is_invalid(att))
			required = bms_add_member(required, i);
	}
	return required;
}

static void
report_null(Relation rel, AttrNumber attnum)
{
	ereport(ERROR, (errcode(ERRCODE_NOT_NULL_VIOLATION),
					errmsg("column \"%s\" of relation \"%s\" contains null values",
						   NameStr(*attnumAttName(rel, attnum)), RelationGetRelationName(rel)),
					errtablecol(rel, attnum)));
}

static void
check_row(Relation rel, const Bitmapset *required, List *checks, ExprContext *econtext)
{
	TupleDesc desc = RelationGetDescr(rel);
	ListCell *lc;

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);

		if (bms_is_member(i, required) && slot_attisnull(econtext->ecxt_scantuple, i + 1))
			report_null(rel, att->attnum);
	}
	foreach (lc, checks)
	{
		const Check *check = lfirst(lc);

		if (ExecCheck(check->state, econtext))
			continue;
		if (check->not_null != InvalidAttrNumber)
			report_null(rel, check->not_null);
		ereport(ERROR, (errcode(ERRCODE_CHECK_VIOLATION),
						errmsg("check constraint \"%s\" of relation \"%s\" is violated by some row",
							   check->name, RelationGetRelationName(rel)),
						errtableconstraint(rel, check->name)));
	}
}

/* Generated columns come last, because they can use the other new ones. */
static void
complete_row(const PaxosRewrite *r, TupleTableSlot *saved, ExprState **defaults,
			 ExprContext *econtext)
{
	TupleTableSlot *row = ExecClearTuple(econtext->ecxt_scantuple);
	TupleDesc desc = row->tts_tupleDescriptor;

	slot_getallattrs(saved);
	for (int i = 0; i < desc->natts; i++)
	{
		row->tts_isnull[i] =
			i >= saved->tts_nvalid || saved->tts_isnull[i] || !is_stored(TupleDescAttr(desc, i));
		row->tts_values[i] = row->tts_isnull[i] ? (Datum) 0 : saved->tts_values[i];
	}
	ExecStoreVirtualTuple(row);
	for (int generated = 0; generated < 2; generated++)
	{
		for (int i = 0; i < desc->natts; i++)
		{
			const FormData_pg_attribute *att = TupleDescAttr(desc, i);

			if ((att->attgenerated != '\0') != generated)
				continue;
			if (defaults[i] != NULL)
				row->tts_values[i] = ExecEvalExpr(defaults[i], econtext, &row->tts_isnull[i]);
			if (!row->tts_isnull[i] &&
				(defaults[i] != NULL ||
				 bms_is_member(att->attnum - FirstLowInvalidHeapAttributeNumber, r->converted)))
				paxos_normalize_computed(att, &row->tts_values[i]);
		}
	}
}

/* The heap is called directly, because the rows need no cluster-wide locks.  Building the indexes checks the keys. */
static void
restore_rows(PaxosRewrite *r)
{
	Relation rel = table_open(r->relid, NoLock);
	TupleDesc desc = RelationGetDescr(rel);
	TupleTableSlot *saved = MakeSingleTupleTableSlot(r->desc, &TTSOpsMinimalTuple);
	TupleTableSlot *row = MakeSingleTupleTableSlot(desc, &TTSOpsVirtual);
	ExprState **defaults = palloc0_array(ExprState *, desc->natts);
	EState *estate = CreateExecutorState();
	ExprContext *econtext = GetPerTupleExprContext(estate);
	Bitmapset *required = required_columns(rel);
	BulkInsertState bulk = GetBulkInsertState();
	Bitmapset *regenerated = NULL;
	List *checks;
	ListCell *lc;

	paxos_check_computed_types(r->desc, rel);
	foreach (lc, r->regenerated)
		regenerated = bms_add_member(regenerated, get_attnum(r->relid, lfirst(lc)) -
													  FirstLowInvalidHeapAttributeNumber);
	r->converted = bms_add_members(r->converted, regenerated);
	checks = prepare_checks(r, rel, estate);
	for (int i = 0; i < desc->natts; i++)
	{
		if (is_stored(TupleDescAttr(desc, i)) &&
			(i >= r->desc->natts ||
			 bms_is_member(i + 1 - FirstLowInvalidHeapAttributeNumber, regenerated)))
			defaults[i] = prepare_default(rel, TupleDescAttr(desc, i), estate);
	}
	paxos_writeset_changes(r->relid);
	(void) paxos_writeset_captures(r->relid); /* announces a partition */

	econtext->ecxt_scantuple = row;
	row->tts_tableOid = r->relid;
	while (tuplestore_gettupleslot(r->rows, true, false, saved))
	{
		MemoryContext old = MemoryContextSwitchTo(econtext->ecxt_per_tuple_memory);

		CHECK_FOR_INTERRUPTS();
		complete_row(r, saved, defaults, econtext);
		check_row(rel, required, checks, econtext);
		GetHeapamTableAmRoutine()->tuple_insert(rel, row, GetCurrentCommandId(true),
												TABLE_INSERT_NO_LOGICAL, bulk);
		paxos_writeset_inserted(r->relid, row);
		MemoryContextSwitchTo(old);
		ResetExprContext(econtext);
	}
	FreeBulkInsertState(bulk);
	ExecDropSingleTupleTableSlot(row);
	ExecDropSingleTupleTableSlot(saved);
	FreeExecutorState(estate);
	tuplestore_end(r->rows);
	table_close(rel, NoLock);

	CommandCounterIncrement();
	PaxosReindexRelation(r->relid, REINDEX_REL_CHECK_CONSTRAINTS);
	CommandCounterIncrement();
	paxos_index_entry_check_table(r->relid);
}

static void
restore_tables(Oid table, List *rewrites)
{
	List *outer = incomplete_tables;

	incomplete_tables = find_all_inheritors(table, NoLock, NULL);
	PG_TRY();
	{
		ListCell *lc;

		foreach (lc, rewrites)
			(void) paxos_rewrite_restore(lfirst(lc));
	}
	PG_FINALLY();
	{
		incomplete_tables = outer;
	}
	PG_END_TRY();
}

void
paxos_rewrite_call_in_trial(const List *tables, void (*function)(PaxosAlter *s), PaxosAlter *s)
{
	List *outer = incomplete_tables;
	ListCell *lc;

	incomplete_tables = NIL;
	foreach (lc, tables)
	{
		Relation rel = table_open(lfirst_oid(lc), NoLock);

		if (PaxosNewFileSubid(rel) == GetCurrentSubTransactionId())
			incomplete_tables = lappend_oid(incomplete_tables, lfirst_oid(lc));
		table_close(rel, NoLock);
	}
	PG_TRY();
	{
		function(s);
	}
	PG_FINALLY();
	{
		incomplete_tables = outer;
	}
	PG_END_TRY();
}

void
paxos_rewrite_check_query(const PlannedStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->rtable)
	{
		Oid relid = lfirst_node(RangeTblEntry, lc)->relid;

		if (list_member_oid(incomplete_tables, relid))
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_IN_USE),
					 errmsg("cannot access table \"%s\" while ALTER TABLE is rewriting it",
							get_rel_name(relid)),
					 errdetail("The function of a default or constraint would not see all rows."),
					 errhint("Add the column without a default, and fill it with UPDATE.  Drop the "
							 "constraint first, and add it afterwards.")));
	}
}

/* ---- the same rows again ---- */

PaxosRewrite *
paxos_rewrite_save(Oid relid, int memory_kb)
{
	return save_rows(NULL, &(AlterTableStmt){.type = T_AlterTableStmt}, relid, memory_kb);
}

Oid
paxos_rewrite_restore(PaxosRewrite *r)
{
	WITHOUT_DDL(restore_rows(r));
	return r->relid;
}

/* ---- without a rewrite ---- */

static void
validate_rows(Oid relid, List *names)
{
	Relation rel = table_open(relid, NoLock);
	const TupleConstr *constr = RelationGetDescr(rel)->constr;
	EState *estate = CreateExecutorState();
	ExprContext *econtext = GetPerTupleExprContext(estate);
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	TableScanDesc scan = table_beginscan(rel, snapshot, 0, NULL);
	Bitmapset *required = required_columns(rel);
	List *checks = NIL;
	ListCell *lc;

	/* The slot pins the descriptor, and so 'constr', before the planner calls any function. */
	econtext->ecxt_scantuple = table_slot_create(rel, NULL);
	foreach (lc, names)
	{
		for (int i = 0; constr != NULL && i < constr->num_check; i++)
		{
			if (strcmp(constr->check[i].ccname, lfirst(lc)) == 0)
				checks = lappend(checks, prepare_check(rel, &constr->check[i], estate));
		}
	}
	while (table_scan_getnextslot(scan, ForwardScanDirection, econtext->ecxt_scantuple))
	{
		CHECK_FOR_INTERRUPTS();
		check_row(rel, required, checks, econtext);
		ResetExprContext(econtext);
	}
	table_endscan(scan);
	UnregisterSnapshot(snapshot);
	ExecDropSingleTupleTableSlot(econtext->ecxt_scantuple);
	FreeExecutorState(estate);
	table_close(rel, NoLock);
}

static bool
send_and_validate(PaxosAlter *s)
{
	List *inherited = NIL;
	ListCell *lc;

	if (!take_tables(s) || !paxos_alter_send(s, CMDTAG_ALTER_TABLE))
		return false;
	foreach (lc, s->validated)
	{
		if (paxos_constraint_is_inherited(s->table, lfirst(lc)))
			inherited = lappend(inherited, lfirst(lc));
	}
	foreach (lc, tables_with_rows(s->table))
		WITHOUT_DDL(
			validate_rows(lfirst_oid(lc), lfirst_oid(lc) == s->table ? s->validated : inherited));
	return true;
}

/* ---- the statement ---- */

bool
paxos_alter_needs_origin(const PaxosAlter *s)
{
	return (s->op.flags & PAXOS_DDL_EMPTY) != 0 || s->validated != NIL;
}

bool
paxos_alter_rewrite(PaxosAlter *s, const AlterTableStmt *stmt)
{
	List *rewrites = NIL;
	List *tables;
	ListCell *lc;

	if ((s->op.flags & PAXOS_DDL_EMPTY) == 0)
		return send_and_validate(s);

	/* If rows arrive before its slot, the statement is tried again (ddl/origin/retry.c). */
	if (!paxos_ddl_in_transaction && tables_with_rows(s->table) == NIL)
		return paxos_alter_send(s, CMDTAG_ALTER_TABLE);

	if (!take_tables(s))
		return false;
	tables = tables_with_rows(s->table);
	foreach (lc, tables)
		check_foreign_keys(s, stmt, lfirst_oid(lc));
	foreach (lc, tables)
	{
		int memory_kb = Max(maintenance_work_mem / list_length(tables), 64);

		WITHOUT_DDL(rewrites = lappend(rewrites, save_rows(s, stmt, lfirst_oid(lc), memory_kb)));
	}
	paxos_rewrite_end_step(NIL);
	foreach (lc, tables)
		truncate_table(lfirst_oid(lc));
	paxos_rewrite_end_step(tables);

	if (!paxos_alter_send(s, CMDTAG_ALTER_TABLE))
	{
		if (tables == NIL)
			return false;
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("an object that the statement uses was changed concurrently"),
						errhint("The statement might succeed if retried.")));
	}
	restore_tables(s->table, rewrites);
	paxos_rewrite_end_step(tables);
	return true;
}
