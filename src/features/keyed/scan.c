/*
 * scan.c
 *	  The custom scan in the place of the plan of a keyed operation (plan.c).
 *
 * When it is executed it settles what depends on this session (parameters, defaults, the clock),
 * checks that nothing around it could roll back, gives up the statement's locks, sends the command,
 * waits, and returns what RETURNING asked for from the row's image.
 *
 * A statement that turns out too large for one command, or that DDL has overtaken, starts over on the
 * ordinary path (writeset/restart.c).
 *
 * Locks: the planner locks the table and its indexes to the transaction's end.  Held while we wait,
 * they would meet a DROP TABLE or CREATE INDEX decided at an earlier slot: the learner waits for this
 * session and this session for the learner.
 *
 * No state but the plan's.
 */
#include "postgres.h"

#include "base/builtin_call.h"
#include "base/compat.h"

#include PAXOS_EXPLAIN_HEADER
#include "access/genam.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/dependency.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "nodes/extensible.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteManip.h"
#include "storage/lmgr.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/datum.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/ruleutils.h"

#include "base/require.h"
#include "base/stand_aside.h"
#include "command/command.h"
#include "command/result.h"
#include "ddl/catalog/definition.h"
#include "keyed/functions.h"
#include "keyed/plan.h"
#include "keyed/recheck.h"
#include "keyed/row_lock.h"
#include "keyed/scan.h"
#include "keyed/submit.h"
#include "replicated/database.h"
#include "row_locks/access_method.h"
#include "row_locks/transaction.h"
#include "session/late_cancel.h"
#include "session/send_parts.h"
#include "session/wait.h"
#include "tables/composite.h"
#include "tables/library.h"
#include "tables/parsed_text.h"
#include "tables/readable.h"
#include "tables/table.h"
#include "values/expression_rules.h"
#include "values/expression_write.h"
#include "values/position.h"
#include "values/value_check.h"
#include "values/value_text.h"
#include "writeset/alone.h"
#include "writeset/restart.h"

typedef struct KeyedState
{
	CustomScanState css;
	PaxosKeyedForm form;
	PaxosChecked checked;
	bool sent;
	bool deaf;      /* interrupts are held */
	TupleDesc desc; /* of the images */
	List *images;   /* what RETURNING returns */
	int returned;   /* so many of them */
} KeyedState;

static Node *keyed_create_state(CustomScan *scan);
static void keyed_begin(CustomScanState *node, EState *estate, int eflags);
static TupleTableSlot *keyed_exec(CustomScanState *node);
static void keyed_end(CustomScanState *node);
static void keyed_rescan(CustomScanState *node);
static void keyed_explain(CustomScanState *node, List *ancestors, ExplainState *es);

const CustomScanMethods paxos_keyed_scan = {"PaxosKeyed", keyed_create_state};
static const CustomExecMethods exec_methods = {.CustomName = "PaxosKeyed",
											   .BeginCustomScan = keyed_begin,
											   .ExecCustomScan = keyed_exec,
											   .EndCustomScan = keyed_end,
											   .ReScanCustomScan = keyed_rescan,
											   .ExplainCustomScan = keyed_explain};

/* ------------------------------------------------------------------
 * Executing
 * ------------------------------------------------------------------
 */

static void
read_form(PaxosKeyedForm *form, List *private)
{
	List *numbers = linitial(private);

	form->verb = (PaxosVerb) linitial_int(numbers);
	form->returning = lsecond_int(numbers) != 0;
	form->excluded = lthird_int(numbers);
	form->never = lfourth_int(numbers) != 0;
	form->relid = linitial_oid((List *) lsecond(private));
	form->key = lthird(private);
	form->row = lfourth(private);
	form->rows = list_nth(private, 4);
	form->sets = list_nth(private, 5);
	form->conditions = list_nth(private, 6);
}

static const char *
statement_name(PaxosVerb verb)
{
	return verb == PAXOS_VERB_UPDATE ? "UPDATE" : verb == PAXOS_VERB_DELETE ? "DELETE" : "INSERT";
}

static Node *
keyed_create_state(CustomScan *scan)
{
	KeyedState *state = (KeyedState *) newNode(sizeof(KeyedState), T_CustomScanState);

	state->css.methods = &exec_methods;
	read_form(&state->form, scan->custom_private);
	return (Node *) state;
}

static void
keyed_begin(CustomScanState *node, EState *estate, int eflags)
{
}

/* Cancel requests are heard again; one that came meanwhile came too late. */
static void
hear(KeyedState *state)
{
	if (!state->deaf)
		return;
	paxos_cancel_postpone();
	RESUME_INTERRUPTS();
	state->deaf = false;
}

static void
keyed_end(CustomScanState *node)
{
	hear((KeyedState *) node);
}

static void
keyed_rescan(CustomScanState *node)
{
}

static Datum
evaluate_here(Expr *part, void *arg, bool *isnull)
{
	PlanState *ps = arg;

	if (IsA(part, Const))
	{
		*isnull = ((Const *) part)->constisnull;
		return ((Const *) part)->constvalue;
	}
	return ExecEvalExprSwitchContext(ExecInitExpr(part, ps), ps->ps_ExprContext, isnull);
}

static void
put_value(PaxosColumn *out, AttrNumber attnum, Oid type, Datum value, bool isnull)
{
	memset(out, 0, sizeof(*out));
	out->attnum = attnum;
	out->isnull = isnull;
	out->text = isnull ? "" : paxos_fixed_text(type, value);
	if (!isnull)
		(void) paxos_value_check_sent(type, -1, value, out->text);
}

/* False: no row can have such a key. */
static bool
put_key(PaxosColumn *out, Form_pg_attribute att, Node *expr, PlanState *ps)
{
	bool isnull;
	Oid type = exprType(expr);
	Datum value = evaluate_here((Expr *) expr, ps, &isnull);

	if (isnull)
		return false;
	if (paxos_is_integer(type))
	{
		int64 number = type == INT2OID   ? DatumGetInt16(value)
					   : type == INT4OID ? DatumGetInt32(value)
										 : DatumGetInt64(value);

		if ((att->atttypid == INT2OID && (number < PG_INT16_MIN || number > PG_INT16_MAX)) ||
			(att->atttypid == INT4OID && (number < PG_INT32_MIN || number > PG_INT32_MAX)))
			return false;
	}
	put_value(out, att->attnum, type, value, false);
	return att->atttypid != VARCHAROID || att->atttypmod < (int32) VARHDRSZ ||
		   pg_mbstrlen(out->text) <= att->atttypmod - (int32) VARHDRSZ;
}

/* An expression for the slot, with what does not depend on the row settled now. */
static void
put_expression(PaxosColumn *out, AttrNumber attnum, uint8 op, Expr *expr, PlanState *ps)
{
	(void) ExecInitExpr(expr, ps); /* may the caller call what the learner will? */
	memset(out, 0, sizeof(*out));
	out->attnum = attnum;
	out->op = op;
	out->text = paxos_expr_encode((Node *) expr, evaluate_here, ps);
}

static void
put_sets(PaxosKeyedOp *op, PaxosKeyedForm *form, TupleDesc desc, PlanState *ps)
{
	ListCell *lc;

	op->sets = palloc_array(PaxosColumn, list_length(form->sets) + 1);
	foreach (lc, form->sets)
	{
		TargetEntry *tle = lfirst_node(TargetEntry, lc);
		PaxosColumn *c = &op->sets[op->n_sets++];

		if (contain_var_clause((Node *) tle->expr) || paxos_has_position((Node *) tle->expr))
			put_expression(c, tle->resno, PAXOS_SET_EXPRESSION, tle->expr, ps);
		else
		{
			bool isnull;
			Datum value = evaluate_here(tle->expr, ps, &isnull);

			put_value(c, tle->resno, TupleDescAttr(desc, tle->resno - 1)->atttypid, value, isnull);
			c->op = PAXOS_SET_ASSIGN;
		}
	}
}

static void
put_conditions(PaxosKeyedOp *op, PaxosKeyedForm *form, PlanState *ps)
{
	ListCell *lc;

	op->conditions = palloc_array(PaxosColumn, list_length(form->conditions) + 1);
	foreach (lc, form->conditions)
		put_expression(&op->conditions[op->n_conditions++], 1, PAXOS_COND_EXPRESSION, lfirst(lc),
					   ps);
}

static Node *
over_values(Node *node, void *context)
{
	if (node == NULL)
		return NULL;
	if (IsA(node, Var))
		return copyObject(list_nth((List *) context, ((Var *) node)->varattno - 1));
	return expression_tree_mutator(node, over_values, context);
}

Node *
paxos_keyed_over_values(Node *expr, List *values)
{
	return over_values(expr, values);
}

static void
put_row(PaxosKeyedOp *op, PaxosKeyedForm *form, List *values, TupleDesc desc, PlanState *ps)
{
	ListCell *lc;

	op->row = palloc_array(PaxosColumn, list_length(form->row) + 1);
	if (form->values == NULL && form->row != NIL)
		form->values = palloc_array(NullableDatum, desc->natts);
	foreach (lc, form->row)
	{
		TargetEntry *tle = lfirst_node(TargetEntry, lc);
		Expr *expr = values != NIL ? (Expr *) over_values((Node *) tle->expr, values) : tle->expr;
		bool isnull;
		Datum value;

		if (paxos_has_position((Node *) expr))
		{
			put_expression(&op->row[op->n_row++], tle->resno, PAXOS_VALUE_EXPRESSION, expr, ps);
			continue;
		}
		value = evaluate_here(expr, ps, &isnull);
		form->values[tle->resno - 1] = (NullableDatum){value, isnull};
		put_value(&op->row[op->n_row++], tle->resno, TupleDescAttr(desc, tle->resno - 1)->atttypid,
				  value, isnull);
	}
}

/*
 * The new row's own key.  A null in it is an error, but not one of ours: at the
 * slot it is found in its turn, and said with the whole row.
 */
static void
key_of_new_row(PaxosKeyedOp *op, AttrNumber attnum)
{
	PaxosColumn *key = &op->key[op->n_key++];

	put_value(key, attnum, InvalidOid, (Datum) 0, true);
	for (int i = 0; i < op->n_row; i++)
	{
		if (op->row[i].attnum == attnum)
			*key = op->row[i];
	}
}

static Bitmapset *
returned_columns(const List *returning)
{
	Bitmapset *returned = NULL;
	ListCell *lc;

	foreach (lc, returning)
	{
		const Expr *expr = lfirst_node(TargetEntry, lc)->expr;

		if (IsA(expr, Var))
			returned = bms_add_member(returned, ((const Var *) expr)->varattno);
	}
	return returned;
}

/* False: no row can be meant. */
static bool
make_op(PaxosKeyedOp *op, PaxosKeyedForm *form, List *values, Relation rel, Relation pk,
		PlanState *ps)
{
	TupleDesc desc = RelationGetDescr(rel);
	int n_key = IndexRelationGetNumberOfKeyAttributes(pk);
	bool possible = true;

	memset(op, 0, sizeof(*op));
	op->table_id = paxos_table_id(form->relid);
	op->definition = paxos_definition_of(rel, pk);
	op->verb = form->verb;
	op->as_record = form->returning;
	op->abridged = form->verb != PAXOS_VERB_INSERT_NEW;
	if (op->abridged && op->as_record)
		op->returned = returned_columns(ps->plan->targetlist);
	put_row(op, form, values, desc, ps);
	put_sets(op, form, desc, ps);

	op->key = palloc_array(PaxosColumn, n_key);
	for (int i = 0; i < n_key && possible; i++)
	{
		AttrNumber attnum = pk->rd_index->indkey.values[i];

		if (form->key == NIL)
			key_of_new_row(op, attnum);
		else
			possible = put_key(&op->key[op->n_key++], TupleDescAttr(desc, attnum - 1),
							   list_nth(form->key, i), ps);
	}
	put_conditions(op, form, ps);
	return possible;
}

/* Upper bounds of what an operation takes in a command. */
static Size
columns_bytes(int n, const PaxosColumn *columns)
{
	Size bytes = (Size) n * PAXOS_COLUMN_MIN_BYTES;

	for (int i = 0; i < n; i++)
		bytes += paxos_command_text_bytes(columns[i].text);
	return bytes;
}

static Size
op_bytes(const PaxosKeyedOp *op)
{
	Size returned = op->abridged && op->as_record ? bms_num_members(op->returned) + 1 : 0;

	return PAXOS_KEYED_MIN_BYTES + (returned * sizeof(uint16)) + columns_bytes(op->n_key, op->key) +
		   columns_bytes(op->n_row, op->row) + columns_bytes(op->n_sets, op->sets) +
		   columns_bytes(op->n_conditions, op->conditions);
}

/*
 * The values of an INSERT may call functions such as lo_create() or pg_advisory_lock(), and there is
 * no subtransaction that would undo them.  Once they have been evaluated, the statement can start
 * over only with their results.
 */
static bool
can_evaluate_again(const PaxosKeyedForm *form)
{
	return !paxos_expr_has_effect((Node *) form->row) &&
		   !paxos_expr_has_effect((Node *) form->rows);
}

/*
 * The ordinary plan of a single-row INSERT, with the values that have been evaluated in place of their expressions.
 * Returns NULL if the plan has another shape.
 */
static PlannedStmt *
plan_with_values(const PaxosKeyedForm *form, const PaxosKeyedOp *op, PlanState *ps)
{
	PlannedStmt *plan = llast_node(PlannedStmt, ((CustomScan *) ps->plan)->custom_private);
	MemoryContext old;

	if (form->rows != NIL || !IsA(outerPlan(plan->planTree), Result))
		return NULL;
	old = MemoryContextSwitchTo(TopTransactionContext);
	plan = copyObject(plan);
	for (int i = 0; i < op->n_row; i++)
	{
		TargetEntry *tle =
			get_tle_by_resno(outerPlan(plan->planTree)->targetlist, op->row[i].attnum);
		NullableDatum given = form->values[tle->resno - 1];
		Node *expr = (Node *) tle->expr;
		Const *value;

		if (op->row[i].op == PAXOS_VALUE_EXPRESSION)
			continue;
		value = makeNullConst(exprType(expr), exprTypmod(expr), exprCollation(expr));
		value->constisnull = given.isnull;
		if (!given.isnull)
			value->constvalue = datumCopy(given.value, value->constbyval, value->constlen);
		tle->expr = (Expr *) value;
	}
	MemoryContextSwitchTo(old);
	return plan;
}

static bool
has_position(const PaxosKeyedForm *form)
{
	return paxos_has_position(
		(Node *) list_make4(form->row, form->rows, form->sets, form->conditions));
}

static bool
depends_on_moment(Oid function, void *context)
{
	return func_volatile(function) == PROVOLATILE_VOLATILE && function != PAXOS_F_RANDOM &&
		   function != F_GEN_RANDOM_UUID;
}

/* Could one tell whether it was evaluated before or after another change of the row? */
static bool
shows_order(Node *node, void *context)
{
	return node != NULL &&
		   (IsA(node, NextValueExpr) || check_functions_in_node(node, depends_on_moment, NULL) ||
			expression_tree_walker(node, shows_order, NULL));
}

/* Decided before anything is evaluated, so that starting over draws no number twice. */
static bool
can_lock_rows(const PaxosKeyedForm *form, Relation rel)
{
	PaxosKeyedOp op = {.verb = form->verb};
	ListCell *lc;

	if (!paxos_row_locks_wanted())
		return true;

	/*
	 * Many rows would lock the whole table.  And nextval() or clock_timestamp() must be evaluated again if the row has changed
	 * during the wait.  A write set has neither problem, but has no positions.
	 */
	if ((list_length(form->rows) >= PAXOS_ESCALATE_AFTER ||
		 shows_order((Node *) form->sets, NULL) || shows_order((Node *) form->conditions, NULL)) &&
		!has_position(form))
		return false;
	op.sets = palloc_array(PaxosColumn, list_length(form->sets) + 1);
	foreach (lc, form->sets)
		op.sets[op.n_sets++].attnum = lfirst_node(TargetEntry, lc)->resno;
	return paxos_keyed_can_lock(rel, &op);
}

typedef enum Made
{
	MADE_COMMAND,
	MADE_NOTHING, /* no row can be meant */
	NEEDS_WRITE_SET
} Made;

/* One command, an operation for each row.  If a write set is needed, *ordinary may be set to its plan. */
static Made
make_command(PaxosCommand *command, PaxosKeyedForm *form, Relation rel, PlanState *ps,
			 PlannedStmt **ordinary)
{
	Relation pk;
	bool possible = true;
	Size bytes = 0;
	bool too_large = false;

	if (!can_lock_rows(form, rel))
		return NEEDS_WRITE_SET;

	/* As the executor does: subscribers must be able to find the row. */
	if ((form->verb == PAXOS_VERB_DELETE || form->sets != NIL) &&
		paxos_database_replicates_all_kinds())
		CheckCmdReplicaIdentity(rel, form->verb == PAXOS_VERB_DELETE ? CMD_DELETE : CMD_UPDATE);

	pk = index_open(PaxosPrimaryKeyIndex(rel), AccessShareLock);
	memset(command, 0, sizeof(*command));
	if (list_length(form->rows) > 1)
	{
		PaxosKeyedList *list = &command->u.list;

		command->kind = PAXOS_COMMAND_LIST;
		list->ops = palloc_array(PaxosKeyedOp, list_length(form->rows));
		for (; list->n < list_length(form->rows) && !too_large; list->n++)
		{
			(void) make_op(&list->ops[list->n], form, list_nth(form->rows, list->n), rel, pk, ps);
			if (bytes > PAXOS_COMMAND_ROW_BYTES)
				continue;
			bytes += op_bytes(&list->ops[list->n]);
			too_large = bytes > PAXOS_COMMAND_ROW_BYTES && can_evaluate_again(form);
		}
	}
	else
	{
		command->kind = PAXOS_COMMAND_KEYED;
		possible = make_op(&command->u.keyed, form, form->rows != NIL ? linitial(form->rows) : NIL,
						   rel, pk, ps);
		too_large = possible && op_bytes(&command->u.keyed) > PAXOS_COMMAND_ROW_BYTES;
		if (too_large && !can_evaluate_again(form))
		{
			*ordinary = plan_with_values(form, &command->u.keyed, ps);
			too_large = *ordinary != NULL;
		}
	}
	index_close(pk, NoLock);
	return !possible ? MADE_NOTHING : too_large ? NEEDS_WRITE_SET : MADE_COMMAND;
}

/* Sequences that evaluating an expression has locked; 'unknown': it may have been others. */
typedef struct Sequences
{
	List *relids;
	bool unknown;
} Sequences;

static bool
find_sequences(Node *node, Sequences *found)
{
	if (node == NULL)
		return false;
	if (IsA(node, NextValueExpr))
		found->relids = lappend_oid(found->relids, ((NextValueExpr *) node)->seqid);
	else if (IsA(node, FuncExpr))
	{
		FuncExpr *call = (FuncExpr *) node;
		Oid function = paxos_builtin_of(call->funcid);

		if (function == F_NEXTVAL || function == F_CURRVAL)
		{
			Const *name = linitial(call->args);

			/* A branch that is not taken can name any relation. */
			if (IsA(name, Const) && !name->constisnull &&
				get_rel_relkind(DatumGetObjectId(name->constvalue)) == RELKIND_SEQUENCE)
				found->relids = lappend_oid(found->relids, DatumGetObjectId(name->constvalue));
			else
				found->unknown = true;
		}
		else if (function == F_LASTVAL)
			found->unknown = true;
	}
	return expression_tree_walker(node, find_sequences, found);
}

static List *
locked_sequences(const PaxosKeyedForm *form)
{
	Sequences found = {NIL, false};

	(void) find_sequences((Node *) form->row, &found);
	(void) find_sequences((Node *) form->rows, &found);
	(void) find_sequences((Node *) form->sets, &found);
	(void) find_sequences((Node *) form->key, &found);
	(void) find_sequences((Node *) form->conditions, &found);
	return found.unknown ? list_concat(found.relids, getOwnedSequences(form->relid)) : found.relids;
}

/*
 * Might the statement succeed if it were planned again and took the ordinary path?  That is so if
 * DDL at an earlier slot has changed or replaced the table, and if a limit was exceeded, because
 * some limits are those of the fast path only.
 */
static bool
deserves_another_plan(const PaxosCommandResult *result)
{
	return (result->sqlstate == ERRCODE_T_R_SERIALIZATION_FAILURE ||
			result->sqlstate == ERRCODE_UNDEFINED_TABLE ||
			result->sqlstate == ERRCODE_PROGRAM_LIMIT_EXCEEDED) &&
		   paxos_restart_can_replan();
}

/*
 * Sends the command, waits, and raises what it failed with.  Returns false if it had no effect and
 * the statement starts over; otherwise it cannot be rolled back from here on.
 */
static bool
submit(const PaxosCommand *command, const PaxosKeyedForm *form, List *sequences,
	   PaxosCommandResult *result)
{
	px_slot slot = paxos_submit_command(command, result);

	if (!result->failed)
		return true;
	if (!deserves_another_plan(result) || !can_evaluate_again(form))
	{
		if (!paxos_may_see_error(form->relid, slot))
			result->detail = NULL;
		paxos_result_raise(result);
	}

	paxos_command_decided = false;
	paxos_restart_replanned(slot);
	paxos_restart_relock(sequences);
	return false;
}

/* Count what was done, and keep what RETURNING wants of it. */
static void
take(KeyedState *state, bool applied, char *previous, char *current)
{
	char *image = state->form.verb == PAXOS_VERB_DELETE ? previous : current;

	if (!applied)
		return;
	state->css.ss.ps.state->es_processed++;
	if (state->form.returning && image != NULL)
		state->images = lappend(state->images, image);
}

/*
 * How the row's image is read.  An error would say that the statement has failed, and could quote a column that the
 * user may not read.  So a column that is not returned stays text.  Domains are read as their base types, because a
 * value that the statement has kept need not satisfy a constraint that is NOT VALID.
 */
static TupleDesc
image_descriptor(Relation rel, const List *returning)
{
	TupleDesc desc = CreateTupleDescCopy(RelationGetDescr(rel));
	Bitmapset *returned = returned_columns(returning);

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);

		if (bms_is_member(att->attnum, returned))
			att->atttypid = getBaseTypeAndTypmod(att->atttypid, &att->atttypmod);
		else if (!att->attisdropped)
			TupleDescInitEntry(desc, att->attnum, NameStr(att->attname), TEXTOID, -1, 0);
	}
	desc->tdtypeid = RECORDOID;
	desc->tdtypmod = -1;
	return BlessTupleDesc(desc);
}

/* The input function of an array, row or range checks the domains within it, and stored values need not pass. */
static bool
can_read_image(PaxosVerb verb, TupleDesc desc)
{
	if (verb == PAXOS_VERB_INSERT_NEW || verb == PAXOS_VERB_INSERT_NOTHING)
		return true;
	for (int i = 0; i < desc->natts; i++)
	{
		ListCell *lc;

		if (TupleDescAttr(desc, i)->atttypid < FirstGenbkiObjectId)
			continue;
		foreach (lc, paxos_types_within(TupleDescAttr(desc, i)->atttypid))
		{
			if (get_typtype(lfirst_oid(lc)) == TYPTYPE_DOMAIN)
				return false;
		}
	}
	return true;
}

/* A character that the client's encoding lacks must make the statement fail before it takes effect. */
static bool
can_send_result(const List *returning)
{
	int client = pg_get_client_encoding();
	ListCell *lc;

	if (client == GetDatabaseEncoding() || client == PG_SQL_ASCII ||
		(client == PG_UTF8 && GetDatabaseEncoding() == PG_LATIN1))
		return true;
	foreach (lc, returning)
	{
		Oid type = getBaseType(exprType((Node *) lfirst_node(TargetEntry, lc)->expr));

		if (type != UUIDOID && (!get_typbyval(type) || type_is_enum(type) || type == MONEYOID))
			return false;
	}
	return true;
}

/* The row, as the scan's tuple.  Its text was written under the learner's settings. */
static void
fill_tuple(TupleTableSlot *tuple, TupleDesc desc, const char *image)
{
	HeapTupleHeader header;
	HeapTupleData row = {0};

	/* No lock has kept the types from getting a domain since can_read_image(). */
	PAXOS_WITHOUT_USER_CODE(
		header = DatumGetHeapTupleHeader(paxos_fixed_input(RECORDOID, desc->tdtypmod, image)));
	row.t_len = HeapTupleHeaderGetDatumLength(header);
	row.t_data = header;
	ExecClearTuple(tuple);
	heap_deform_tuple(&row, desc, tuple->tts_values, tuple->tts_isnull);
	ExecStoreVirtualTuple(tuple);
}

void
paxos_keyed_scan_note_checked(PlanState *node, PaxosChecked checked)
{
	((KeyedState *) node)->checked = checked;
}

static void
execute(KeyedState *state)
{
	PlanState *ps = &state->css.ss.ps;
	PaxosKeyedForm *form = &state->form;
	PaxosCommand command;
	PaxosCommandResult result;
	const char *name = statement_name(form->verb);
	List *locked;
	List *sequences;
	Relation rel;
	PlannedStmt *ordinary = NULL;
	Made made;

	if (form->never)
		return;
	if (!paxos_stands_alone(ps->state->es_plannedstmt, 1))
		ereport(ERROR, (errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
						errmsg("%s on consensus table \"%s\" cannot run inside a transaction "
							   "block, function or procedure",
							   name, get_rel_name(form->relid)),
						errdetail("Its effect cannot be rolled back."),
						errhint("Run it as an autocommit statement.")));
	paxos_begin_write(name);

	rel = table_open(form->relid, AccessShareLock);
	(void) paxos_known_table_id(form->relid);
	if (form->returning)
		state->desc = image_descriptor(rel, ps->plan->targetlist);
	if (form->returning && (!can_read_image(form->verb, state->desc) ||
							(!can_send_result(ps->plan->targetlist) && !has_position(form))))
		made = NEEDS_WRITE_SET;
	else
		made = make_command(&command, form, rel, ps, &ordinary);
	locked = list_copy(RelationGetIndexList(rel));
	locked = lappend_oid(locked, form->relid);
	sequences = locked_sequences(form);
	locked = list_concat(locked, sequences);
	table_close(rel, NoLock);
	if (made == NEEDS_WRITE_SET)
		paxos_restart(ordinary);
	if (made != MADE_COMMAND)
		return;

	(command.kind == PAXOS_COMMAND_LIST ? command.u.list.ops : &command.u.keyed)->checked =
		state->checked;
	paxos_release_statement_locks(locked);
	if (!submit(&command, form, sequences, &result))
		return;
	if (form->returning && result.unreadable)
		ereport(ERROR,
				(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
				 errmsg("the table could no longer be read when the command had been committed"),
				 errdetail("The command is not undone.  Its result is withheld.")));
	paxos_alone_committed();

	/* A cancel would be told as one that came before the answer: not done. */
	HOLD_INTERRUPTS();
	state->deaf = true;
	if (command.kind == PAXOS_COMMAND_KEYED)
		take(state, result.applied, result.previous, result.current);
	for (int i = 0; i < result.n_parts; i++)
		take(state, result.parts[i].applied, result.parts[i].previous, result.parts[i].current);
}

static TupleTableSlot *
keyed_exec(CustomScanState *node)
{
	KeyedState *state = (KeyedState *) node;
	PlanState *ps = &node->ss.ps;
	MemoryContext old;

	if (!state->sent)
	{
		state->sent = true;
		execute(state);
	}
	if (state->returned == list_length(state->images))
	{
		hear(state);
		return NULL;
	}
	ResetExprContext(ps->ps_ExprContext);
	old = MemoryContextSwitchTo(ps->ps_ExprContext->ecxt_per_tuple_memory);
	fill_tuple(node->ss.ss_ScanTupleSlot, state->desc, list_nth(state->images, state->returned++));
	MemoryContextSwitchTo(old);
	ps->ps_ExprContext->ecxt_scantuple = node->ss.ss_ScanTupleSlot;
	return ps->ps_ProjInfo ? ExecProject(ps->ps_ProjInfo) : node->ss.ss_ScanTupleSlot;
}

/* ------------------------------------------------------------------
 * EXPLAIN
 * ------------------------------------------------------------------
 */

static void append_part(StringInfo out, const char *between, const char *format, ...)
	pg_attribute_printf(3, 4);

static void
append_part(StringInfo out, const char *between, const char *format, ...)
{
	va_list args;

	if (out->len > 0)
		appendStringInfoString(out, between);
	for (;;)
	{
		int needed;

		va_start(args, format);
		needed = appendStringInfoVA(out, format, args);
		va_end(args);
		if (needed == 0)
			break;
		enlargeStringInfo(out, needed);
	}
}

/* An expression as SQL; columns with their table's name where there is EXCLUDED. */
static char *
said(PaxosKeyedForm *form, Node *expr, List *context)
{
	expr = copyObject(expr);
	ChangeVarNodes(expr, PAXOS_EXPR_PROPOSED, form->excluded, 0);
	return deparse_expression(expr, context, form->excluded != 0, false);
}

static void
explain_targets(const char *label, PaxosKeyedForm *form, List *list, List *context,
				ExplainState *es)
{
	StringInfoData text;
	ListCell *lc;

	initStringInfo(&text);
	foreach (lc, list)
	{
		TargetEntry *tle = lfirst_node(TargetEntry, lc);

		append_part(&text, ", ", "%s = %s",
					quote_identifier(get_attname(form->relid, tle->resno, false)),
					said(form, (Node *) tle->expr, context));
	}
	if (text.len > 0)
		ExplainPropertyText(label, text.data, es);
}

static void
keyed_explain(CustomScanState *node, List *ancestors, ExplainState *es)
{
	PaxosKeyedForm *form = &((KeyedState *) node)->form;
	List *context = set_deparse_context_plan(es->deparse_cxt, node->ss.ps.plan, ancestors);
	Relation rel = table_open(form->relid, AccessShareLock);
	Relation pk;
	StringInfoData text;
	ListCell *lc;

	ExplainPropertyText("Operation", statement_name(form->verb), es);
	ExplainPropertyText(
		"Table",
		es->verbose ? quote_qualified_identifier(get_namespace_name(RelationGetNamespace(rel)),
												 RelationGetRelationName(rel))
					: quote_identifier(RelationGetRelationName(rel)),
		es);

	if (form->never)
	{
		ExplainPropertyText("Condition", "false", es);
		table_close(rel, AccessShareLock);
		return;
	}
	initStringInfo(&text);
	if (form->key != NIL)
	{
		pk = index_open(PaxosPrimaryKeyIndex(rel), AccessShareLock);

		/* With ANALYZE, DDL can have changed the key while the statement has waited. */
		for (int i = 0; i < Min(list_length(form->key), pk->rd_index->indnkeyatts); i++)
			append_part(
				&text, " AND ", "(%s = %s)",
				quote_identifier(get_attname(form->relid, pk->rd_index->indkey.values[i], false)),
				said(form, list_nth(form->key, i), context));
		index_close(pk, AccessShareLock);
		ExplainPropertyText("Key", text.data, es);
	}
	if (form->rows == NIL)
		explain_targets("Row", form, form->row, context, es);
	else
		ExplainPropertyInteger("Rows", NULL, list_length(form->rows), es);
	if (form->verb == PAXOS_VERB_INSERT_NOTHING || form->verb == PAXOS_VERB_INSERT_UPDATE)
		ExplainPropertyText("Conflict Resolution",
							form->verb == PAXOS_VERB_INSERT_NOTHING ? "NOTHING" : "UPDATE", es);
	explain_targets("Set", form, form->sets, context, es);
	resetStringInfo(&text);
	foreach (lc, form->conditions)
		append_part(&text, " AND ", "%s", said(form, lfirst(lc), context));
	if (text.len > 0)
		ExplainPropertyText("Condition", text.data, es);
	table_close(rel, AccessShareLock);
}
