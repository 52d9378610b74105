/*
 * plan.c
 *	  Plain INSERT, UPDATE and DELETE of one row as keyed operations
 *	  (architecture.md § 6, protocol.md § 6).
 *
 * The planner hook looks at every statement that changes a consensus table.  If
 * it certainly is of the form of a keyed operation - one row inserted, or a
 * WHERE that fixes the whole primary key, and expressions over that row alone -
 * a custom scan takes the place of its plan, which sends the command when it is
 * executed (keyed/scan.c).
 * INSERT of several rows of VALUES is one command with an operation for each, all
 * or none.  Everything else is left as it is, and becomes part of the
 * transaction's write set (writeset/propose.c).
 *
 * PostgreSQL's own planner plans the statement first: range table, permissions
 * and what invalidates the plan are taken from it, so that privileges,
 * read-only transactions and plan caching are PostgreSQL's own business.
 *
 * RETURNING may name columns and constants only: an expression that fails after
 * the slot would report a failure that did not happen.  For the same reason no
 * cancel is heard between the answer and the end of the executor's run.
 *
 * State: none but the plan's.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/nbtree.h"
#include "access/stratnum.h"
#include "access/sysattr.h"
#include "access/table.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/extensible.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteManip.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "base/settings.h"
#include "base/stand_aside.h"
#include "command/command.h"
#include "ddl/deparse/suspect.h"
#include "keyed/plan.h"
#include "keyed/recheck.h"
#include "keyed/scan.h"
#include "tables/restriction.h"
#include "tables/setting_use.h"
#include "tables/table.h"
#include "values/exact_text.h"
#include "values/expression_rules.h"
#include "values/expression_write.h"
#include "values/position.h"
#include "values/value_text.h"
#include "writeset/alone.h"
#include "writeset/propose.h"
#include "writeset/restart.h"

/* ------------------------------------------------------------------
 * Recognising
 * ------------------------------------------------------------------
 */

/*
 * Does an equality with a value of type 'value' fix the column?  The value
 * becomes one of the column's type, and that must not change it: numeric(5,2)
 * would round it to that of another row.
 */
static bool
key_type_fits(Form_pg_attribute att, Oid value)
{
	if (!paxos_expr_portable_type(att->atttypid))
		return false;
	if (paxos_is_integer(att->atttypid))
		return paxos_is_integer(value);
	if (att->atttypid == VARCHAROID)
		return value == TEXTOID || value == VARCHAROID;
	return value == att->atttypid && att->atttypmod == -1;
}

static bool
is_column(Node *node, AttrNumber attnum)
{
	while (IsA(node, RelabelType))
		node = (Node *) ((RelabelType *) node)->arg;
	return IsA(node, Var) && ((Var *) node)->varno == 1 && ((Var *) node)->varattno == attnum &&
		   ((Var *) node)->varlevelsup == 0;
}

/* "column = value", either way round, as the primary key compares; or NULL. */
static Node *
key_value(Node *clause, Relation index, int i, Form_pg_attribute att)
{
	OpExpr *op = (OpExpr *) clause;
	Node *value;

	if (!IsA(clause, OpExpr) || list_length(op->args) != 2 ||
		get_op_opfamily_strategy(op->opno, index->rd_opfamily[i]) != BTEqualStrategyNumber ||
		op->inputcollid != index->rd_indcollation[i])
		return NULL;
	if (is_column(linitial(op->args), att->attnum))
		value = lsecond(op->args);
	else if (is_column(lsecond(op->args), att->attnum))
		value = linitial(op->args);
	else
		return NULL;

	/* once for each row, in PostgreSQL: no key of one row */
	if (contain_var_clause(value) || contain_volatile_functions(value))
		return NULL;
	return key_type_fits(att, exprType(value)) ? value : NULL;
}

/* Always false. */
static bool
is_not(PaxosKeyedForm *form, const char *why)
{
	form->why = why;
	return false;
}

static bool
find_key(PaxosKeyedForm *form, Relation rel, Relation index, List *clauses)
{
	form->never = list_length(clauses) == 1 && IsA(linitial(clauses), Const);
	for (int i = 0; i < IndexRelationGetNumberOfKeyAttributes(index) && !form->never; i++)
	{
		Form_pg_attribute att =
			TupleDescAttr(RelationGetDescr(rel), index->rd_index->indkey.values[i] - 1);
		Node *value = NULL;
		ListCell *lc;

		foreach (lc, clauses)
		{
			value = key_value(lfirst(lc), index, i, att);
			if (value != NULL)
			{
				clauses = list_delete_ptr(clauses, lfirst(lc));
				break;
			}
		}
		if (value == NULL)
			return is_not(form, "Its WHERE does not fix the whole primary key.");
		form->key = lappend(form->key, value);
	}
	form->conditions = clauses;
	return true;
}

static bool
in_key(Relation index, AttrNumber attnum)
{
	for (int i = 0; i < IndexRelationGetNumberOfKeyAttributes(index); i++)
	{
		if (index->rd_index->indkey.values[i] == attnum)
			return true;
	}
	return false;
}

/* ON CONFLICT: as long as it is about the primary key, and nothing else. */
static bool
conflict_fits(PaxosKeyedForm *form, Query *query, PlannedStmt *plan, Relation rel, Oid primary)
{
	static const char *const why = "Its ON CONFLICT target is not the primary key.";
	ModifyTable *modify = (ModifyTable *) plan->planTree;
	ListCell *lc;

	if (query->onConflict == NULL)
		return true;
	if (!IsA(modify, ModifyTable))
		return false;
	if (modify->arbiterIndexes != NIL)
		return (list_length(modify->arbiterIndexes) == 1 &&
				linitial_oid(modify->arbiterIndexes) == primary) ||
			   is_not(form, why);
	foreach (lc, RelationGetIndexList(rel))
	{
		Relation index;
		bool other;

		if (lfirst_oid(lc) == primary)
			continue;
		index = index_open(lfirst_oid(lc), AccessShareLock);
		other = index->rd_index->indisunique || index->rd_index->indisexclusion;
		index_close(index, NoLock);
		if (other)
			return is_not(form, why);
	}
	return true;
}

static bool
assignable(TargetEntry *tle, Relation rel)
{
	TupleDesc desc = RelationGetDescr(rel);
	Form_pg_attribute att;

	if (tle->resno < 1 || tle->resno > desc->natts)
		return false;
	att = TupleDescAttr(desc, tle->resno - 1);
	return !att->attisdropped && att->attgenerated == '\0' &&
		   exprType((Node *) tle->expr) == att->atttypid;
}

/* SET id = EXCLUDED.id: that is how the row was found. */
static bool
keeps_key(TargetEntry *tle)
{
	Var *var = (Var *) tle->expr;

	return IsA(var, Var) && (var->varno == 1 || var->varno == PAXOS_EXPR_PROPOSED) &&
		   var->varattno == tle->resno;
}

/*
 * As foreign keys see it: a numeric key of 1.00 finds the row of 1.0, and would change what its
 * children have to follow.
 */
static bool
keeps_bytes(TargetEntry *tle, Relation pk)
{
	return keeps_key(tle) && (((Var *) tle->expr)->varno == 1 ||
							  (in_key(pk, tle->resno) && _bt_allequalimage(pk, false)));
}

static bool
fits_slot(PaxosKeyedForm *form, Node *expr)
{
	List *at_slot = NIL;
	ListCell *lc;

	if (!paxos_expr_expressible(expr, &form->why, &at_slot))
		return false;
	foreach (lc, at_slot)
		form->settings |= paxos_settings_of_node(lfirst(lc));
	return true;
}

static bool
sets_fit(PaxosKeyedForm *form, List *list, Relation rel, Relation pk)
{
	ListCell *lc;

	foreach (lc, list)
	{
		TargetEntry *tle = lfirst_node(TargetEntry, lc);

		if (tle->resjunk)
			continue;
		if (!assignable(tle, rel))
			return false;
		if (in_key(pk, tle->resno) && !keeps_key(tle))
			return is_not(form, "It changes the primary key.");
		if (bms_is_member(tle->resno, form->referred) && !keeps_bytes(tle, pk))
			return is_not(form, "It changes a column that foreign keys refer to.");
		if (!fits_slot(form, (Node *) tle->expr))
			return false;
		form->sets = lappend(form->sets, tle);
	}
	return form->sets != NIL;
}

/* The expressions of VALUES, for columns of which the target list has Vars. */
static bool
values_fit(PaxosKeyedForm *form, Query *query, int values)
{
	RangeTblEntry *rte;
	ListCell *lc;

	if (values == 0)
		return true;
	rte = rt_fetch(values, query->rtable);
	foreach (lc, rte->values_lists)
	{
		List *row = (List *) eval_const_expressions(NULL, lfirst(lc));
		ListCell *lc2;

		foreach (lc2, row)
		{
			if (contain_var_clause(lfirst(lc2)) || !paxos_expr_evaluable(lfirst(lc2), &form->why))
				return false;
		}
		form->rows = lappend(form->rows, row);
	}
	return true;
}

static bool
is_other_var(Node *node, void *context)
{
	if (node == NULL)
		return false;
	if (IsA(node, Var))
		return ((Var *) node)->varno != *(int *) context || ((Var *) node)->varlevelsup != 0;
	return expression_tree_walker(node, is_other_var, context);
}

/* What is given at the slot: can the rest of the expression be evaluated there, too? */
static bool
positions_fit(PaxosKeyedForm *form, TargetEntry *tle)
{
	ListCell *lc;

	if (form->rows == NIL)
		return !paxos_has_position((Node *) tle->expr) || fits_slot(form, (Node *) tle->expr);
	foreach (lc, form->rows)
	{
		Node *expr = paxos_keyed_over_values((Node *) tle->expr, lfirst(lc));

		if (paxos_has_position(expr) && !fits_slot(form, expr))
			return false;
	}
	return true;
}

static bool
row_fits(PaxosKeyedForm *form, Query *query, Relation rel, Relation pk)
{
	TupleDesc desc = RelationGetDescr(rel);
	List *from = query->jointree->fromlist;
	int values = from != NIL ? linitial_node(RangeTblRef, from)->rtindex : 0;
	bool positions;
	ListCell *lc;

	if (!values_fit(form, query, values))
		return false;
	positions =
		paxos_has_position((Node *) form->rows) || paxos_has_position((Node *) query->targetList);
	foreach (lc, query->targetList)
	{
		TargetEntry *tle = lfirst_node(TargetEntry, lc);

		if (tle->resjunk)
			continue;
		if (!assignable(tle, rel) || is_other_var((Node *) tle->expr, &values) ||
			!paxos_expr_evaluable((Node *) tle->expr, &form->why) ||
			(positions && !positions_fit(form, tle)))
			return false;
		form->row = lappend(form->row, tle);
	}

	/* The row's key must be known: none of it generated. */
	for (int i = 0; i < IndexRelationGetNumberOfKeyAttributes(pk); i++)
	{
		if (TupleDescAttr(desc, pk->rd_index->indkey.values[i] - 1)->attgenerated != '\0')
			return false;
	}
	return true;
}

static bool
returning_fits(PaxosKeyedForm *form, Query *query)
{
	ListCell *lc;

	foreach (lc, query->returningList)
	{
		Node *expr = (Node *) lfirst_node(TargetEntry, lc)->expr;

		if (IsA(expr, Const))
			continue;
		if (!IsA(expr, Var) || ((Var *) expr)->varno != 1 || ((Var *) expr)->varattno <= 0 ||
			!PaxosVarIsOfRow((Var *) expr))
			return is_not(form, "Its RETURNING has more than columns and constants.");
	}
	return true;
}

static bool
conditions_fit(PaxosKeyedForm *form)
{
	ListCell *lc;

	/* Commands of every version can hold so many. */
	if (list_length(form->conditions) > MaxHeapAttributeNumber)
		return is_not(form, "It has too many conditions.");
	foreach (lc, form->conditions)
	{
		if (!fits_slot(form, lfirst(lc)))
			return false;
	}
	return true;
}

static List *
conditions_of(Node *quals)
{
	quals = eval_const_expressions(NULL, quals);
	return quals != NULL ? make_ands_implicit(canonicalize_qual((Expr *) quals, false)) : NIL;
}

static PaxosVerb
verb_of(Query *query)
{
	switch (query->commandType)
	{
		case CMD_UPDATE:
			return PAXOS_VERB_UPDATE;
		case CMD_DELETE:
			return PAXOS_VERB_DELETE;
		default:
			return query->onConflict == NULL                         ? PAXOS_VERB_INSERT_NEW
				   : query->onConflict->action == ONCONFLICT_NOTHING ? PAXOS_VERB_INSERT_NOTHING
																	 : PAXOS_VERB_INSERT_UPDATE;
	}
}

/* A keyed operation stores and returns what the type's own text gives. */
static bool
uses_lossy_value(Node *node, void *context)
{
	Node *value =
		node != NULL && IsA(node, TargetEntry) ? (Node *) ((TargetEntry *) node)->expr : node;

	if (value == NULL || (IsA(value, Const) && ((Const *) value)->constisnull))
		return false;
	if ((value != node || IsA(node, Var)) && paxos_needs_exact_text(exprType(value)))
		return true;
	return expression_tree_walker(node, uses_lossy_value, context);
}

static bool
loses_values(const Query *query, Relation rel)
{
	const OnConflictExpr *conflict = query->onConflict;

	return paxos_fast_path_loses_values(rel, true) ||
		   (paxos_fast_path_loses_values(rel, false) &&
			uses_lossy_value(
				(Node *) list_make5(query->targetList, query->returningList, query->jointree->quals,
									conflict != NULL ? conflict->onConflictSet : NIL,
									conflict != NULL ? conflict->onConflictWhere : NULL),
				NULL));
}

/* 'query' is ours: what PostgreSQL's planner got was another copy. */
static bool
recognise(PaxosKeyedForm *form, Query *query, PlannedStmt *plan, Relation rel)
{
	Oid primary = PaxosPrimaryKeyIndex(rel);
	Relation pk;
	bool good;

	if (paxos_needs_origin(rel) || loses_values(query, rel))
		return false;
	if (paxos_only_by_writeset(rel))
	{
		form->referred = paxos_referred_columns(rel);
		if (form->referred == NULL)
			return false;
		if (query->commandType == CMD_DELETE)
			return is_not(form, "It deletes a row that foreign keys may refer to.");
	}
	if (!OidIsValid(primary) || !conflict_fits(form, query, plan, rel, primary))
		return false;
	form->why = paxos_portable_row_trouble(rel);
	if (form->why != NULL)
		return false;

	query->targetList = (List *) eval_const_expressions(NULL, (Node *) query->targetList);
	query->returningList = (List *) eval_const_expressions(NULL, (Node *) query->returningList);
	form->relid = RelationGetRelid(rel);
	form->returning = query->returningList != NIL;
	form->verb = verb_of(query);

	pk = index_open(primary, AccessShareLock);
	good = returning_fits(form, query);
	switch (form->verb)
	{
		case PAXOS_VERB_UPDATE:
		case PAXOS_VERB_DELETE:
			good =
				good &&
				(form->verb == PAXOS_VERB_DELETE || sets_fit(form, query->targetList, rel, pk)) &&
				find_key(form, rel, pk, conditions_of(query->jointree->quals)) &&
				conditions_fit(form);
			break;
		case PAXOS_VERB_INSERT_UPDATE:
		{
			OnConflictExpr *conflict = query->onConflict;

			form->excluded = conflict->exclRelIndex;
			conflict->onConflictSet =
				(List *) eval_const_expressions(NULL, (Node *) conflict->onConflictSet);
			form->conditions = conditions_of(conflict->onConflictWhere);
			ChangeVarNodes((Node *) conflict->onConflictSet, form->excluded, PAXOS_EXPR_PROPOSED,
						   0);
			ChangeVarNodes((Node *) form->conditions, form->excluded, PAXOS_EXPR_PROPOSED, 0);
			good = good && row_fits(form, query, rel, pk) &&
				   sets_fit(form, conflict->onConflictSet, rel, pk) && conditions_fit(form);
			break;
		}
		default:
			good = good && row_fits(form, query, rel, pk);
			break;
	}
	index_close(pk, NoLock);

	/* The ordinary plan has no position to give. */
	if (form->settings != 0 && paxos_has_position((Node *) list_make4(
								   form->row, form->rows, form->sets, form->conditions)))
		form->settings = 0;
	return good;
}

/* What can be said without looking at the table. */
static bool
plain_enough(Query *query, RangeTblEntry *rte)
{
	List *from = query->jointree->fromlist;
	int tables = 1;

	if (list_length(from) > 1 || (from != NIL && !IsA(linitial(from), RangeTblRef)) ||
		(query->commandType != CMD_INSERT && from == NIL))
		return false;
	if (query->commandType == CMD_INSERT)
	{
		if (from != NIL)
		{
			int values = linitial_node(RangeTblRef, from)->rtindex;

			if (rt_fetch(values, query->rtable)->rtekind != RTE_VALUES ||
				query->jointree->quals != NULL)
				return false;
			tables++;
		}
		if (query->onConflict != NULL && query->onConflict->action == ONCONFLICT_UPDATE)
			tables++;
	}
	return list_length(query->rtable) == tables && query->resultRelation == 1 &&
		   query->cteList == NIL && !query->hasSubLinks && !query->hasTargetSRFs &&
		   !query->hasAggs && !query->hasWindowFuncs && !query->hasModifyingCTE &&
		   !query->hasRowSecurity && query->withCheckOptions == NIL && query->rowMarks == NIL &&
		   query->canSetTag && rte->securityQuals == NIL && rte->relkind == RELKIND_RELATION &&
		   !has_subclass(rte->relid);
}

/* ------------------------------------------------------------------
 * Versions of rows
 * ------------------------------------------------------------------
 */

typedef struct VersionSearch
{
	int relation; /* range table entry whose rows are changed */
	AttrNumber column;
} VersionSearch;

/* The view paxos.kv_versions asks with the place of the row at hand (feed/kv_view.c). */
static bool
is_kv_number(Oid function)
{
	Oid types[3] = {TEXTOID, TIDOID, INT4OID};

	return function >= FirstNormalObjectId &&
		   function == paxos_internal_function("kv_number", lengthof(types), types);
}

static bool
names_version(Node *node, void *context)
{
	VersionSearch *s = context;

	if (node == NULL || (IsA(node, FuncExpr) && is_kv_number(((FuncExpr *) node)->funcid)))
		return false;
	if (IsA(node, Var) && ((Var *) node)->varno == s->relation &&
		((Var *) node)->varlevelsup == 0 && ((Var *) node)->varattno < 0 &&
		((Var *) node)->varattno != TableOidAttributeNumber)
	{
		s->column = ((Var *) node)->varattno;
		return true;
	}
	return expression_tree_walker(node, names_version, context);
}

/* Does it come from this statement itself, as in ctid IN (SELECT ctid ...)? */
static bool
looks_at_rows(Node *node, void *context)
{
	if (node == NULL)
		return false;
	return IsA(node, Var) || IsA(node, SubLink) ||
		   (IsA(node, Param) && ((Param *) node)->paramkind == PARAM_SUBLINK) ||
		   expression_tree_walker(node, looks_at_rows, context);
}

/* "xmin = $1", either way round, or "xmin = ANY ($1)": with what was read before. */
static bool
compares_version(Node *node, void *context)
{
	List *args = NIL;

	if (node == NULL || IsA(node, Query))
		return false;
	if (IsA(node, OpExpr) || IsA(node, DistinctExpr))
		args = ((OpExpr *) node)->args;
	else if (IsA(node, ScalarArrayOpExpr))
		args = ((ScalarArrayOpExpr *) node)->args;
	if (list_length(args) == 2 &&
		((names_version(linitial(args), context) && !looks_at_rows(lsecond(args), NULL)) ||
		 (names_version(lsecond(args), context) && !looks_at_rows(linitial(args), NULL))))
		return true;
	return expression_tree_walker(node, compares_version, context);
}

/*
 * Each node gives the versions of a row numbers and places of its own.  A program that keeps
 * one, to see whether somebody has changed the row since, may by chance meet the same on
 * another node, with another version.
 */
static void
warn_of_versions(Query *query, const RangeTblEntry *rte)
{
	VersionSearch s = {.relation = query->resultRelation};

	if (query->commandType == CMD_INSERT || !compares_version(query->jointree->quals, &s))
		return;
	ereport(WARNING,
			(errmsg("\"%s\" distinguishes row versions of consensus table \"%s\" on this node "
					"only",
					get_attname(rte->relid, s.column, false), get_rel_name(rte->relid)),
			 errdetail("Its values differ between nodes.  A value read on another node may "
					   "match a newer version here, which would then be overwritten."),
			 errhint("Compare a version column that every change increments, or xmin with "
					 "paxos.xmin set to \"version\", or read and write on the same node.")));
}

/* RETURNING, over the tuple that keyed_exec() makes of the row's image. */
static Node *
over_scan(Node *node, void *context)
{
	if (node == NULL)
		return NULL;
	if (IsA(node, Var))
	{
		Var *var = copyObject((Var *) node);

		var->varno = INDEX_VAR;
		return (Node *) var;
	}
	return expression_tree_mutator(node, over_scan, context);
}

static void
replace_plan(PlannedStmt *plan, PaxosKeyedForm *form, Query *query, Relation rel)
{
	TupleDesc desc = RelationGetDescr(rel);
	PlannedStmt *ordinary = copyObject(plan);
	CustomScan *scan = makeNode(CustomScan);
	List *columns = NIL;

	scan->scan.plan.startup_cost = plan->planTree->startup_cost;
	scan->scan.plan.total_cost = plan->planTree->total_cost;
	scan->scan.plan.plan_rows = form->returning ? 1 : 0;
	scan->scan.plan.targetlist =
		(List *) expression_tree_mutator((Node *) query->returningList, over_scan, NULL);

	/* One entry for each attribute, at its number; a dropped one is a null. */
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);
		Expr *expr = att->attisdropped ? (Expr *) makeNullConst(INT4OID, -1, InvalidOid)
									   : (Expr *) makeVar(1, att->attnum, att->atttypid,
														  att->atttypmod, att->attcollation, 0);

		columns = lappend(columns, makeTargetEntry(expr, i + 1, NULL, false));
	}
	scan->custom_scan_tlist = columns;
	scan->methods = &paxos_keyed_scan;
	scan->custom_relids = bms_make_singleton(1); /* EXPLAIN names these */
	if (form->excluded != 0)
		scan->custom_relids = bms_add_member(scan->custom_relids, form->excluded);
	fix_opfuncids((Node *) form->key);
	fix_opfuncids((Node *) form->row);
	fix_opfuncids((Node *) form->rows);
	fix_opfuncids((Node *) form->sets);
	fix_opfuncids((Node *) form->conditions);
	scan->custom_private = list_make2(
		list_make5_int(form->verb, form->returning, form->excluded, form->never, form->settings),
		list_make1_oid(form->relid));
	scan->custom_private =
		list_concat(scan->custom_private,
					list_make5(form->key, form->row, form->rows, form->sets, form->conditions));
	scan->custom_private = lappend(scan->custom_private, ordinary);

	plan->planTree = (Plan *) scan;
	plan->resultRelations = NIL;
	plan->rowMarks = NIL;
	plan->subplans = NIL;
	plan->transientPlan = false;
	plan->parallelModeNeeded = false;
}

PlannedStmt *
paxos_keyed_plan(PaxosPlannerCall *p)
{
	Query *query = p->query;
	RangeTblEntry *rte;
	Query *copy;
	PlannedStmt *plan;
	PaxosKeyedForm form = {0};
	Relation rel;

	if ((query->commandType != CMD_INSERT && query->commandType != CMD_UPDATE &&
		 query->commandType != CMD_DELETE) ||
		query->resultRelation == 0 || paxos_applying || paxos_trying || IsBinaryUpgrade ||
		paxos_in_own_script())
		return paxos_planner_pass(p);
	rte = rt_fetch(query->resultRelation, query->rtable);
	if (!paxos_is_consensus_table(rte->relid) ||
		PaxosTableIsKept(paxos_table_id(rte->relid))) /* refused when it is executed */
		return paxos_planner_pass(p);
	warn_of_versions(query, rte);
	if (!plain_enough(query, rte))
		return paxos_planner_pass(p);

	copy = copyObject(query);
	plan = paxos_planner_pass(p);
	rel = table_open(rte->relid, NoLock); /* locked by the parser */
	if (recognise(&form, copy, plan, rel))
		replace_plan(plan, &form, copy, rel);
	else
		elog(DEBUG1, "no keyed operation, part of a write set: %s",
			 form.why != NULL ? form.why : "its form");
	table_close(rel, NoLock);
	return plan;
}

/* ------------------------------------------------------------------
 * Which of the two plans
 * ------------------------------------------------------------------
 */

/* The slot has fixed settings, so an expression such as bytea::text could have another value there. */
static bool
needs_own_settings(const CustomScan *scan)
{
	return paxos_settings_differing(llast_int(linitial(scan->custom_private))) != 0;
}

/*
 * In a block, a function, a DO the ordinary plan is executed, and becomes part of the
 * transaction's write set.  So it is if the statement starts over (writeset/restart.c), or if a function
 * has written before it.  Decided here and not where it is planned: a plan may be
 * kept and executed elsewhere.  What follows in a
 * pipeline is not looked at while this is Bind, whose client may wait for an answer before it goes on.
 */
void
paxos_keyed_choose_plan(PaxosExecutorCall *e)
{
	PlannedStmt *plan = e->query->plannedstmt;

	if (plan->planTree == NULL || !IsA(plan->planTree, CustomScan) ||
		((CustomScan *) plan->planTree)->methods != &paxos_keyed_scan)
		paxos_executor_pass(e);
	else if (paxos_restarting() || paxos_writeset_pending() ||
			 (MyXactFlags & XACT_FLAGS_PIPELINING) != 0 || !paxos_stands_alone(plan, 0) ||
			 PaxosFenceIsSet() || needs_own_settings((CustomScan *) plan->planTree))
	{
		e->query->plannedstmt =
			llast_node(PlannedStmt, ((CustomScan *) plan->planTree)->custom_private);
		paxos_executor_pass(e);
	}
	else
	{
		PaxosChecked checked = paxos_recheck_begin(rt_fetch(1, plan->rtable)->relid);

		paxos_executor_pass(e);
		paxos_keyed_scan_note_checked(e->query->planstate, checked);
	}
}

/* ------------------------------------------------------------------
 * EXPLAIN
 * ------------------------------------------------------------------
 */

void
paxos_keyed_install(void)
{
	RegisterCustomScanMethods(&paxos_keyed_scan);
}
