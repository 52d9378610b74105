/*
 * keyed_row.c
 *	  One keyed operation against the local tables, and lists of them (protocol.md § 6,
 *	  architecture.md §§ 3, 6).
 *
 * A keyed operation names one row by its primary key, looks at it, and changes
 * it or not.  What it does depends on that row and on the operation alone: no
 * planner, no statistics, no physical order, no clock, and no setting that
 * paxos_fix_worker_settings() has not fixed.
 *
 * Everything of the owner's that runs here (CHECK, index, generated-column and
 * domain expressions) runs as the owner, in a security-restricted operation,
 * and with settings it changes put back: on every node these run in a process
 * that is otherwise a superuser's.
 *
 * Two layers of memory.  PaxosRelInfo is what is costly to find out about a
 * table (functions of its column types, scan keys); it lives as long as no
 * relcache invalidation strikes it.  PaxosApply holds relations and the
 * executor state open over the commands of one transaction (or one
 * subtransaction).  After an error both are forgotten: the transaction's end has
 * released the relations, and what was half built is not worth reasoning about.
 *
 * No state of its own survives, and none has to: a crash loses caches.
 *
 * Not here: the values of columns (keyed/column.c); how a row is found and stored (apply/store.c); in which
 * order and transaction commands run and what becomes of
 * their errors (apply/command.c); DDL (ddl/origin/table.c); who may ask (keyed/functions.c).
 */
#include "postgres.h"

#include "access/detoast.h"
#include "access/genam.h"
#include "access/sysattr.h"
#include "access/xact.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "executor/nodeModifyTable.h"
#include "miscadmin.h"
#include "nodes/execnodes.h"
#include "optimizer/optimizer.h"
#include "rewrite/rewriteHandler.h"
#include "utils/builtins.h"
#include "utils/datum.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "apply/execution.h"
#include "apply/limits.h"
#include "apply/open_table.h"
#include "apply/row.h"
#include "apply/row_image.h"
#include "apply/store.h"
#include "base/error.h"
#include "base/version.h"
#include "command/command.h"
#include "command/result.h"
#include "feed/kv_version.h"
#include "feed/record.h"
#include "feed/subscription.h"
#include "indexes/entry.h"
#include "keyed/column.h"
#include "keyed/cost_limit.h"
#include "keyed/keyed_row.h"
#include "leases/lock_queue.h"
#include "prefetch/learner.h"
#include "tables/normalize.h"
#include "tables/parsed_text.h"
#include "tables/table.h"
#include "values/nesting.h"
#include "values/normal_value.h"
#include "values/row_size.h"
#include "values/value_check.h"

/* A row whose image is shorter than this is not measured against the limit on its size. */
#define SMALL_IMAGE_BYTES (PAXOS_COMMAND_ROW_BYTES / 16)

/* A number has fewer than 150,000 digits, and is stored in more than five bytes. */
#define MOST_DIGITS_PER_BYTE 30000

/* A comparison on a lock also passes dead rows, which differ between nodes.  It counts as reading this many more. */
#define UNSEEN_PLACES 256

/* Commands of version 1.1 have no limits. */
static bool
has_limits(const PaxosApply *apply)
{
	return apply->version >= PAXOS_VERSION_1_2;
}

static void
begin_command(const PaxosApply *apply)
{
	paxos_apply_forget_changed();
	paxos_cost_begin(has_limits(apply));
}

/* Those that depend on a column which the operation sets, as attribute numbers.  The others keep their values unread. */
static Bitmapset *
update_generated(PaxosApply *apply, PaxosApplyTable *t, const PaxosKeyedOp *op)
{
	TupleDesc desc = RelationGetDescr(t->rel);
	ExprContext *econtext = GetPerTupleExprContext(apply->estate);
	TupleTableSlot *row = t->fresh;
	Bitmapset *sets = NULL;
	Bitmapset *computed = NULL;

	for (int i = 0; i < op->n_sets; i++)
		sets = bms_add_member(sets, op->sets[i].attnum - FirstLowInvalidHeapAttributeNumber);
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);
		Bitmapset *used = NULL;
		Node *expr;

		if (att->attgenerated != ATTRIBUTE_GENERATED_STORED)
			continue;
		expr = build_column_default(t->rel, att->attnum);
		pull_varattnos(expr, 1, &used);
		if (!bms_overlap(used, sets))
			continue;
		computed = bms_add_member(computed, att->attnum);
		paxos_parsed_check_row(paxos_nesting_parsed_arguments(expr), row);
		econtext->ecxt_scantuple = row;
		row->tts_values[i] = ExecEvalExpr(ExecInitExpr(expression_planner((Expr *) expr), NULL),
										  econtext, &row->tts_isnull[i]);
		if (row->tts_isnull[i])
			continue;
		row->tts_values[i] = datumCopy(row->tts_values[i], att->attbyval, att->attlen);
		(void) paxos_value_check_computed(att->atttypid, att->atttypmod, row->tts_values[i]);
		if (!paxos_value_round_time(att, &row->tts_values[i]) &&
			!paxos_text_preserves(att->atttypid))
			(void) paxos_normalize_value(att, &row->tts_values[i]);
	}
	return computed;
}

/* Computes the generated columns of a row whose values are in place, checks its constraints, and returns what it has computed. */
static Bitmapset *
complete_row(PaxosApply *apply, PaxosApplyTable *t, const PaxosKeyedOp *op, TupleTableSlot *row)
{
	Bitmapset *computed = NULL;
	EState *estate = apply->estate;
	TupleConstr *constr = RelationGetDescr(t->rel)->constr;

	ExecStoreVirtualTuple(row);
	row->tts_tableOid = RelationGetRelid(t->rel);

	if (constr != NULL && constr->has_generated_stored && row == t->fresh && op->abridged)
		computed = update_generated(apply, t, op);
	else if (constr != NULL && constr->has_generated_stored)
	{
		/* As for an INSERT even if the row is updated: every generated column is computed. */
		if (has_limits(apply))
			paxos_parsed_check_row(paxos_parsed_arguments(t->rel, PAXOS_PARSED_BY_GENERATED), row);
		ExecComputeStoredGenerated(t->result, estate, row, CMD_INSERT);
		row->tts_tableOid = RelationGetRelid(t->rel);
		if (has_limits(apply))
		{
			paxos_limits_check_generated(row);
			paxos_normalize_generated(t->rel, row);
		}
	}
	if (has_limits(apply))
	{
		paxos_row_check_fits(t->rel, row);
		paxos_parsed_check_row(paxos_parsed_arguments(t->rel, PAXOS_PARSED_BY_OTHERS), row);
	}
	if (constr != NULL)
		ExecConstraints(t->result, row, estate);
	if (t->rel->rd_rel->relispartition)
		(void) ExecPartitionCheck(t->result, row, estate, true);
	return computed;
}

/* A plain statement whose row is too large starts over as a write set (keyed/scan.c). */
static void
check_size(const PaxosApplyTable *t, Size bytes, Size limit)
{
	paxos_row_check_fast_path(RelationGetRelationName(t->rel), bytes, limit, true);
}

/*
 * The keeper ends leases and deletes locks of many roles in one command.  Their labels and values must not make it
 * exceed a limit, and it needs no images.
 */
static bool
has_images(const PaxosApply *apply, const PaxosKeyedOp *op)
{
	return !has_limits(apply) || op->verb == PAXOS_VERB_GET ||
		   (op->table_id != PAXOS_SESSION_TABLE_ID && op->table_id != PAXOS_LOCK_TABLE_ID);
}

/* Could the text of the row that was found exceed the limit?  This reads no value. */
static bool
may_be_too_large(PaxosApplyTable *t)
{
	TupleDesc desc = RelationGetDescr(t->rel);
	uint64 most = 0;

	for (int i = 0; i < desc->natts; i++)
	{
		Oid type = t->info->columns[i].base_type;

		if (TupleDescAttr(desc, i)->attisdropped || TupleDescAttr(desc, i)->attlen > 0 ||
			slot_attisnull(t->found, i + 1))
			continue;
		if (type == TEXTOID || type == VARCHAROID || type == BPCHAROID || type == BYTEAOID ||
			type == JSONOID)
			most += toast_raw_datum_size(t->found->tts_values[i]);
		else if (type == NUMERICOID || type == JSONBOID)
			most += (uint64) toast_raw_datum_size(t->found->tts_values[i]) * MOST_DIGITS_PER_BYTE;
		else
			return true;
	}

	/* The key counts twice, and columns of fixed length have not been counted. */
	return most > PAXOS_KEYED_READ_BYTES / 4;
}

/* A change feed has whole rows.  In a list, only the limit on the answer bounds their sum. */
static bool
is_abridged(const PaxosApply *apply, const PaxosApplyTable *t, const PaxosKeyedOp *op)
{
	return op->abridged && !(t->info->recorded && apply->in_list);
}

/* The columns that the operation returns, and those that it has computed for this row. */
static Bitmapset *
whole_columns(const PaxosApplyTable *t, const PaxosKeyedOp *op, const TupleTableSlot *row,
			  const Bitmapset *generated)
{
	Bitmapset *whole = bms_union(op->returned, generated);

	if (row == t->found)
		return whole;
	for (int i = 0; i < op->n_sets; i++)
		whole = bms_add_member(whole, op->sets[i].attnum);
	return whole;
}

/* Only the origin needs the image of a row that is updated.  The other nodes must refuse the same rows. */
static void
check_without_image(PaxosApply *apply, PaxosApplyTable *t, const PaxosKeyedOp *op)
{
	if (has_limits(apply) && has_images(apply, op) && may_be_too_large(t))
		check_size(t, paxos_row_command_bytes(t->rel, t->found), PAXOS_KEYED_READ_BYTES);
}

/* The image of the row that was found, or of one that was stored.  Raises an error above the limit. */
static char *
image_of(PaxosApply *apply, PaxosApplyTable *t, const PaxosKeyedOp *op, TupleTableSlot *row,
		 const Bitmapset *generated, MemoryContext where)
{
	Size limit = row == t->found ? PAXOS_KEYED_READ_BYTES : PAXOS_COMMAND_ROW_BYTES;
	char *image;

	if (!has_images(apply, op))
		return NULL;
	if (is_abridged(apply, t, op) && row != t->proposed)
	{
		Bitmapset *whole = whole_columns(t, op, row, generated);

		image = paxos_row_abridged(row, whole, where);
		if (strlen(image) >= SMALL_IMAGE_BYTES)
			check_size(t, paxos_row_columns_bytes(t->rel, row, whole), limit);
		return image;
	}
	image = paxos_row_image(row, op->as_record, where);
	if (has_limits(apply) && strlen(image) >= SMALL_IMAGE_BYTES)
		check_size(t, paxos_row_command_bytes(t->rel, row), limit);
	return image;
}

/* A value that has been read from text can lose more in the next conversion. */
static void
normalize_sent(const PaxosApply *apply, const PaxosApplyTable *t, TupleTableSlot *row, int at)
{
	if (t->info->columns[at].text_loses_content && has_limits(apply) && !row->tts_isnull[at])
		(void) paxos_normalize_value(TupleDescAttr(RelationGetDescr(t->rel), at),
									 &row->tts_values[at]);
}

static void
propose_row(PaxosApply *apply, PaxosApplyTable *t, const PaxosKeyedOp *op)
{
	PaxosRelInfo *info = t->info;

	ExecClearTuple(t->proposed);
	for (int i = 0; i < info->natts; i++)
	{
		t->proposed->tts_values[i] = (Datum) 0;
		t->proposed->tts_isnull[i] = true;
	}
	for (int i = 0; i < op->n_row; i++)
	{
		PaxosColumnInfo *column = paxos_column_info(t, op->row[i].attnum);

		t->proposed->tts_values[op->row[i].attnum - 1] = paxos_column_value(column, &op->row[i]);
		t->proposed->tts_isnull[op->row[i].attnum - 1] = op->row[i].isnull;
		normalize_sent(apply, t, t->proposed, op->row[i].attnum - 1);
	}

	/* A domain may refuse NULL for a column the command does not name. */
	if (info->has_domain)
	{
		for (int i = 0; i < info->natts; i++)
		{
			if (info->columns[i].settable && info->columns[i].is_domain &&
				t->proposed->tts_isnull[i])
				(void) InputFunctionCall(&info->columns[i].input, NULL, info->columns[i].ioparam,
										 info->columns[i].typmod);
		}
	}
	(void) complete_row(apply, t, op, t->proposed);
}

/*
 * INSERT ... ON CONFLICT DO UPDATE of two rows with one key: which of them would
 * stay is nothing SQL says, so it says no.
 */
static void
refuse_second_time(PaxosApply *apply, PaxosApplyTable *t)
{
	bool isnull;
	Datum xmin = slot_getsysattr(t->found, MinTransactionIdAttributeNumber, &isnull);
	Datum cmin = slot_getsysattr(t->found, MinCommandIdAttributeNumber, &isnull);

	if (TransactionIdIsCurrentTransactionId(DatumGetTransactionId(xmin)) &&
		DatumGetCommandId(cmin) >= apply->list_began)
		ereport(
			ERROR,
			(errcode(ERRCODE_CARDINALITY_VIOLATION),
			 errmsg("%s command cannot affect row a second time", "ON CONFLICT DO UPDATE"),
			 errhint(
				 "Ensure that no rows proposed for insertion within the same command have duplicate constrained values.")));
}

/*
 * What a table has is looked at where an operation is issued (tables/restriction.c); this came
 * while it was on its way.
 */
static void
refuse_transactions_only(PaxosApplyTable *t)
{
	ereport(ERROR,
			(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			 errmsg("table \"%s\" was altered concurrently and no longer supports the fast path",
					RelationGetRelationName(t->rel)),
			 errhint("The statement might succeed if retried."), paxos_err_decided()));
}

/*
 * Nodes of version 1.0 refuse every operation on a table with a foreign key at either end.  They
 * read no later format, so a command in theirs is judged as they do, and one in a later format by
 * what it does.
 */
static bool
needs_transaction(const PaxosApply *apply, const PaxosApplyTable *t, PaxosVerb verb)
{
	return t->info->triggers && (apply->version < PAXOS_VERSION_REFERRED ||
								 t->info->referred == NULL || verb == PAXOS_VERB_DELETE);
}

static bool
changes_referred(PaxosApplyTable *t)
{
	int attnum = -1;

	while ((attnum = bms_next_member(t->info->referred, attnum)) >= 0)
	{
		if (paxos_apply_changes_column(t, attnum))
			return true;
	}
	return false;
}

/* Into the history of the table, if it has one. */
static void
record_change(PaxosApplyTable *t, TupleTableSlot *old, TupleTableSlot *new)
{
	if (!t->info->recorded)
		return;
	paxos_change_row(t->table_id, old, new);
	if (t->table_id == PAXOS_KV_TABLE_ID)
		paxos_kv_version_of_row(old, new, paxos_change_position());
}

/* Not when the entries are inserted: an update needs them on some nodes only. */
static void
check_index_entries(PaxosApply *apply, PaxosApplyTable *t, TupleTableSlot *row)
{
	if (!t->info->has_limited_index || apply->version < PAXOS_VERSION_1_4)
		return;
	paxos_apply_open_indexes(apply, t);
	paxos_index_entry_check_row(t->result, row, apply->estate);
}

static void
check_computed(PaxosApply *apply, PaxosApplyTable *t, int at)
{
	const PaxosColumnInfo *column = &t->info->columns[at];

	if (!has_limits(apply) || t->fresh->tts_isnull[at])
		return;
	(void) paxos_value_check_computed(column->base_type, column->base_typmod,
									  t->fresh->tts_values[at]);
	if (!paxos_text_preserves(column->base_type))
		(void) paxos_normalize_value(TupleDescAttr(RelationGetDescr(t->rel), at),
									 &t->fresh->tts_values[at]);
}

/* Returns the generated columns that an abridged operation has computed. */
static Bitmapset *
update_row(PaxosApply *apply, PaxosApplyTable *t, const PaxosKeyedOp *op, PaxosExpression **states)
{
	int natts = t->info->natts;
	Bitmapset *computed;

	slot_getallattrs(t->found);
	ExecClearTuple(t->fresh);
	memcpy(t->fresh->tts_values, t->found->tts_values, sizeof(Datum) * natts);
	memcpy(t->fresh->tts_isnull, t->found->tts_isnull, sizeof(bool) * natts);

	/* every expression sees the row as it was found */
	for (int i = 0; i < op->n_sets; i++)
	{
		const PaxosColumn *set = &op->sets[i];
		PaxosColumnInfo *column = paxos_column_info(t, set->attnum);
		int at = set->attnum - 1;
		Datum value;

		if (states[i] != NULL)
		{
			bool isnull;

			value = paxos_evaluate(apply, t, states[i], &isnull);
			if (!isnull)
			{
				paxos_expression_check_size(states[i], value);
				value = paxos_column_fit(t, column, value);
			}
			else if (column->is_domain)
				domain_check((Datum) 0, true, column->type, &column->domain_extra, t->info->cxt);
			t->fresh->tts_values[at] = isnull ? (Datum) 0 : value;
			t->fresh->tts_isnull[at] = isnull;
			check_computed(apply, t, at);
			continue;
		}
		if (set->op == PAXOS_SET_ASSIGN || set->isnull)
			value = paxos_column_value(column, set);
		else
			value = paxos_column_stored_value(column, set); /* an operand is of the base type */
		if (set->op == PAXOS_SET_ASSIGN)
		{
			t->fresh->tts_values[at] = value;
			t->fresh->tts_isnull[at] = set->isnull;
			normalize_sent(apply, t, t->fresh, at);
		}
		else if (set->isnull || t->found->tts_isnull[at])
		{
			if (column->is_domain)
				domain_check((Datum) 0, true, column->type, &column->domain_extra, t->info->cxt);
			t->fresh->tts_values[at] = (Datum) 0;
			t->fresh->tts_isnull[at] = true;
		}
		else
		{
			t->fresh->tts_values[at] = paxos_column_arithmetic(
				t, column, set->op, t->found->tts_values[at], value, &t->fresh->tts_isnull[at]);
			check_computed(apply, t, at);
		}
	}
	computed = complete_row(apply, t, op, t->fresh);
	if (t->info->referred != NULL && changes_referred(t))
		refuse_transactions_only(t);
	check_index_entries(apply, t, t->fresh);

	/* before anybody is ended for it */
	paxos_apply_note_changed(t, true, t->fresh);
	record_change(t, t->found, t->fresh);
	paxos_apply_store(apply, t, true);
	return computed;
}

static bool
conditions_hold(PaxosApply *apply, PaxosApplyTable *t, const PaxosKeyedOp *op,
				PaxosExpression **states, MemoryContext where, PaxosCommandResult *result)
{
	for (int i = 0; i < op->n_conditions; i++)
	{
		if (states[i] != NULL)
		{
			bool isnull;

			if (!DatumGetBool(paxos_evaluate(apply, t, states[i], &isnull)) || isnull)
				return false;
		}
		else if (op->conditions[i].op >= PAXOS_COND_KNOWN_TRUE)
		{
			if (!paxos_known_holds(t, op, &i, where, result))
				return false;
		}
		else if (!paxos_condition_holds(t, &op->conditions[i], has_limits(apply)))
			return false;
	}
	return true;
}

static void
result_of_missing_table(int64 table_id, PaxosCommandResult *result)
{
	result->failed = true;
	result->sqlstate = ERRCODE_UNDEFINED_TABLE;
	result->message = pstrdup("the table does not exist any more");
	result->detail =
		psprintf("It was dropped by an earlier log entry (table id " INT64_FORMAT ").", table_id);
}

/*
 * Its columns are not, or not all, what they were when the operation was written:
 * a new one lacks its default, a text is read as another type.  Nothing has been
 * done; what the session makes of the statement now may be right.
 */
static bool
definition_stands(PaxosApplyTable *t, const PaxosKeyedOp *op, PaxosCommandResult *result)
{
	if (op->definition == 0 || op->definition == t->info->definition)
		return true;
	result->failed = true;
	result->sqlstate = ERRCODE_T_R_SERIALIZATION_FAILURE;
	result->message = psprintf("could not serialize access due to concurrent DDL on table \"%s\"",
							   RelationGetRelationName(t->rel));
	result->detail = pstrdup("It was altered by an earlier log entry.");
	result->hint = pstrdup("The statement might succeed if retried.");
	return false;
}

/* Among the rows as they are at this place of the slot. */
static void
apply_holds(PaxosApply *apply, const PaxosKeyedOp *op, PaxosCommandResult *result)
{
	int64 token = strtoi64(op->key[0].text, NULL, 10);
	uint64 before = paxos_places_read;
	MemoryContext caller;

	MemoryContextReset(apply->command_cxt);
	caller = MemoryContextSwitchTo(apply->command_cxt);
	result->applied = result->existed = paxos_token_holds(token, SnapshotSelf);
	MemoryContextSwitchTo(caller);
	paxos_cost_count_rows(paxos_places_read - before + UNSEEN_PLACES);
}

static void apply_keyed(PaxosApply *apply, const PaxosKeyedOp *op, bool want_previous,
						PaxosCommandResult *result);

/* A write of a key ends its expiry (leases/kv_expiry.c).  Where there is none, the result must be that of a node without the table. */
static void
forget_expiry(PaxosApply *apply, const PaxosColumn *kv_key)
{
	PaxosColumn key = {.attnum = kv_key->attnum, .text = pstrdup(kv_key->text)};
	PaxosKeyedOp op = {
		.table_id = PAXOS_KV_EXPIRY_TABLE_ID, .verb = PAXOS_VERB_DELETE, .n_key = 1, .key = &key};
	PaxosApplyTable *t = paxos_apply_open(apply, op.table_id, AccessShareLock);
	bool in_list = apply->in_list;
	PaxosCommandResult result;

	if (paxos_apply_find(t, op.n_key, op.key, true))
	{
		apply->in_list = true; /* it is part of the same command */
		apply_keyed(apply, &op, false, &result);
		apply->in_list = in_list;
	}
	pfree(key.text);
}

static void
apply_keyed(PaxosApply *apply, const PaxosKeyedOp *op, bool want_previous,
			PaxosCommandResult *result)
{
	MemoryContext caller = CurrentMemoryContext;
	PaxosApplyTable *t;
	Oid save_user;
	int save_context;
	int nest_level;
	bool found;
	bool proposed;
	bool guard = op->verb == PAXOS_VERB_EXISTS || op->verb == PAXOS_VERB_ABSENT;
	bool is_signed = op->role != 0 && op->table_id == PAXOS_SUBSCRIPTION_TABLE_ID;
	PaxosKeyedOp settled;
	PaxosExpression **sets;
	PaxosExpression **conditions;

	memset(result, 0, sizeof(*result));
	result->table_id = op->table_id;
	paxos_prefetch_op();
	paxos_expressions_begin();
	if (!apply->in_list)
		begin_command(apply);

	t = paxos_apply_open(apply, op->table_id, PaxosVerbLockMode(op->verb));
	if (t == NULL)
	{
		result_of_missing_table(op->table_id, result);
		return;
	}
	if (!definition_stands(t, op, result))
		return;

	if (op->verb == PAXOS_VERB_HOLDS)
	{
		apply_holds(apply, op, result);
		return;
	}
	if (needs_transaction(apply, t, op->verb))
		refuse_transactions_only(t);

	MemoryContextReset(apply->command_cxt);
	ResetPerTupleExprContext(apply->estate);
	MemoryContextSwitchTo(apply->command_cxt);
	op = paxos_settle(apply, t, op, &settled);
	sets = paxos_expressions(apply, t, op->verb, op->n_sets, op->sets, PAXOS_SET_EXPRESSION);
	conditions = paxos_expressions(apply, t, op->verb, op->n_conditions, op->conditions,
								   PAXOS_COND_EXPRESSION);

	GetUserIdAndSecContext(&save_user, &save_context);
	SetUserIdAndSecContext(t->info->owner, save_context | SECURITY_RESTRICTED_OPERATION);
	nest_level = NewGUCNestLevel();

	/* SQL's INSERT wants a good row before it looks whether there is one. */
	proposed = op->verb == PAXOS_VERB_INSERT_NEW || op->verb == PAXOS_VERB_INSERT_NOTHING ||
			   op->verb == PAXOS_VERB_INSERT_UPDATE;
	if (proposed)
		propose_row(apply, t, op);

	/* INSERT_NEW does not look: the index finds the row, and says so as always. */
	found = op->verb != PAXOS_VERB_INSERT_NEW &&
			paxos_apply_find(t, op->n_key, op->key, has_limits(apply));
	result->existed = found;
	if (found)
	{
		/* Most large rows are refused here, before any of their values is read. */
		if (has_limits(apply) && !guard)
			check_size(t, paxos_row_least_bytes(t->found), PAXOS_KEYED_READ_BYTES);
		switch (op->verb)
		{
			case PAXOS_VERB_INSERT:
			case PAXOS_VERB_INSERT_NOTHING:
			case PAXOS_VERB_ABSENT:
				result->applied = false;
				break;
			case PAXOS_VERB_INSERT_UPDATE:
				if (apply->in_list)
					refuse_second_time(apply, t);
				/* FALLTHROUGH */
			case PAXOS_VERB_UPDATE:
			case PAXOS_VERB_DELETE:
			case PAXOS_VERB_EXISTS:
				result->applied = conditions_hold(apply, t, op, conditions, caller, result);
				break;
			case PAXOS_VERB_UPSERT:
			case PAXOS_VERB_INSERT_NEW:
			case PAXOS_VERB_GET:
			case PAXOS_VERB_HOLDS:
				result->applied = true;
				break;
		}
	}
	else
		result->applied = op->verb != PAXOS_VERB_UPDATE && op->verb != PAXOS_VERB_DELETE &&
						  op->verb != PAXOS_VERB_EXISTS && op->verb != PAXOS_VERB_GET;

	/* A statement has no use for the former version of a row that it updates. */
	if (found && !guard && !result->failed &&
		((want_previous && !is_abridged(apply, t, op)) || !result->applied ||
		 op->verb == PAXOS_VERB_DELETE))
		result->previous = image_of(apply, t, op, t->found, NULL, caller);
	else if (found && !guard && !result->failed && !is_abridged(apply, t, op))
		check_without_image(apply, t, op);

	if (is_signed && found && result->applied)
		paxos_subscription_check(t->rel, op, t->found);

	if (guard || !result->applied)
		result->current = result->previous;
	else if (!found)
	{
		if (!proposed)
			propose_row(apply, t, op);
		check_index_entries(apply, t, t->proposed);
		paxos_apply_note_changed(t, false, t->proposed);
		record_change(t, NULL, t->proposed);
		paxos_apply_store(apply, t, false);
		if (is_signed)
			paxos_subscription_applied(t->rel, op, t->proposed, true);
		result->current = image_of(apply, t, op, t->proposed, NULL, caller);
	}
	else if (op->verb == PAXOS_VERB_DELETE)
	{
		paxos_apply_note_changed(t, true, NULL);
		record_change(t, t->found, NULL);
		paxos_apply_delete(t, false);
		if (is_signed)
			paxos_subscription_applied(t->rel, op, t->found, false);
	}
	else if (op->n_sets > 0)
	{
		Bitmapset *generated = update_row(apply, t, op, sets);

		result->current = image_of(apply, t, op, t->fresh, generated, caller);
	}
	else if (result->previous != NULL)
		result->current = result->previous;
	else
		result->current = image_of(apply, t, op, t->found, NULL, caller);

	ExecClearTuple(t->found);
	ExecClearTuple(t->proposed);
	ExecClearTuple(t->fresh);
	MemoryContextSwitchTo(caller);

	/* undo SET done by an owner's function */
	AtEOXact_GUC(false, nest_level);
	SetUserIdAndSecContext(save_user, save_context);

	if (op->table_id == PAXOS_KV_TABLE_ID && found && result->applied &&
		PaxosVerbWrites(op->verb) && OidIsValid(paxos_internal_relid("kv_expiry")))
		forget_expiry(apply, op->key);
}

/* The one failure that is not thrown, and so would leave half of the list. */
static bool
tables_exist(PaxosApply *apply, const PaxosKeyedList *list, PaxosCommandResult *result)
{
	for (int i = 0; i < list->n; i++)
	{
		PaxosApplyTable *t =
			paxos_apply_open(apply, list->ops[i].table_id, PaxosVerbLockMode(list->ops[i].verb));

		if (t == NULL)
		{
			result_of_missing_table(list->ops[i].table_id, result);
			return false;
		}
		if (!definition_stands(t, &list->ops[i], result))
			return false;
	}
	return true;
}

/* The caller need not be allowed to read the row, and could find its exact length by approaching the limit. */
static Size
counted_bytes(const char *image)
{
	return TYPEALIGN_DOWN(1024, strlen(image));
}

/* Every node builds the answer of a command, and applies nothing else meanwhile. */
static void
count_answer(Size *bytes, const PaxosCommandResult *one)
{
	if (one->previous != NULL)
		*bytes += counted_bytes(one->previous);
	if (one->current != NULL && one->current != one->previous)
		*bytes += counted_bytes(one->current);
	if (*bytes > PAXOS_MAX_ANSWER_BYTES)
		ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
						errmsg("result of the command is too large"),
						errdetail("The rows that its operations read and write may take %d MB.",
								  (int) (PAXOS_MAX_ANSWER_BYTES >> 20)),
						errhint("Divide it among several commands, or use a transaction block.")));
}

/*
 * Each on what those before it left, with a position of its own; 'applied' says whether any was.
 * One of them may not know the value it meets: if nothing has been done yet the result says so, else
 * it takes an error to undo it.
 * 'before': operations in the lists before this one.
 */
static void
apply_in_order(PaxosApply *apply, const PaxosKeyedList *list, int before, bool want_previous,
			   PaxosCommandResult *result)
{
	Size answer_bytes = 0;

	/* The size of the answer must not depend on whether somebody on this node waits for it. */
	want_previous = want_previous || (has_limits(apply) && list->n > 1);
	result->n_parts = list->n;
	result->parts = palloc0_array(PaxosResultPart, Max(list->n, 1));
	for (int i = 0; i < list->n; i++)
	{
		PaxosCommandResult one;

		/* what follows may change the row again */
		if (i > 0)
			CommandCounterIncrement();
		apply_keyed(apply, &list->ops[i], want_previous, &one);
		if (apply->position != 0)
			apply->position++;
		if (one.failed)
		{
			one.constraint_name = psprintf("%d", before + i);
			if (result->applied)
			{
				(void) paxos_err_decided();
				paxos_result_raise(&one);
			}
			*result = one;
			return;
		}
		if (has_limits(apply) && list->n > 1)
			count_answer(&answer_bytes, &one);
		result->parts[i].applied = one.applied;
		result->parts[i].existed = one.existed;
		result->parts[i].previous = one.previous;
		result->parts[i].current = one.current;
		result->applied = result->applied || one.applied;
	}
}

/* The operations of a list, each on what those before it left.  An error of any is the whole list's. */
static void
apply_list(PaxosApply *apply, const PaxosKeyedList *list, bool want_previous,
		   PaxosCommandResult *result)
{
	memset(result, 0, sizeof(*result));
	result->table_id = list->ops[0].table_id;
	begin_command(apply);
	if (!tables_exist(apply, list, result))
		return;

	apply->in_list = true;
	apply->list_began = GetCurrentCommandId(true);
	apply_in_order(apply, list, 0, want_previous, result);
	apply->in_list = false;
}

/*
 * Guards, and one list or the other.  A table that is gone fails all of it, also if
 * only the list that does not run names it: an answer that depended on the guards would
 * hide from the caller that half of what it sent means nothing any more.
 */
static void
apply_txn(PaxosApply *apply, const PaxosTxn *txn, bool want_previous, PaxosCommandResult *result)
{
	const PaxosKeyedList *list;
	bool held = true;

	memset(result, 0, sizeof(*result));
	begin_command(apply);
	if (!tables_exist(apply, &txn->comparisons, result) ||
		!tables_exist(apply, &txn->then_ops, result) ||
		!tables_exist(apply, &txn->else_ops, result))
		return;

	apply->in_list = true;
	apply->list_began = GetCurrentCommandId(true);
	for (int i = 0; i < txn->comparisons.n && held; i++)
	{
		PaxosCommandResult one;

		apply_keyed(apply, &txn->comparisons.ops[i], false, &one);
		held = one.applied;
		if (one.failed)
		{
			*result = one;
			result->constraint_name = psprintf("%d", i);
		}
	}
	list = held ? &txn->then_ops : &txn->else_ops;
	if (!result->failed)
		apply_in_order(apply, list, txn->comparisons.n + (held ? 0 : txn->then_ops.n),
					   want_previous, result);
	apply->in_list = false;
	if (result->failed)
		return;
	for (int i = 0; i < list->n; i++)
		result->parts[i].table_id = list->ops[i].table_id;
	result->applied = held;
}

void
paxos_keyed_execute(const PaxosCommandCall *call, PaxosCommandResult *result)
{
	const PaxosCommand *command = call->command;
	PaxosApply *apply;

	paxos_execution_open();
	apply = paxos_execution.apply;
	apply->version = command->version;
	apply->position =
		command->version >= PAXOS_VERSION_POSITION
			? (uint64) paxos_execution_position(call->slot, paxos_execution.at_operation)
			: 0;
	if (command->kind == PAXOS_COMMAND_KEYED)
		apply_keyed(apply, &command->u.keyed, call->want_previous, result);
	else if (command->kind == PAXOS_COMMAND_TXN)
		apply_txn(apply, &command->u.txn, call->want_previous, result);
	else
		apply_list(apply, &command->u.list, call->want_previous, result);
}
