/*
 * call_sql.c
 *	  A call as SQL statements in the caller's transaction.
 *
 * An operation looks at its row, locking it if the caller may, and then changes it.  PostgreSQL's executor does the rest:
 * privileges, policies, triggers, foreign keys and partitions.  The statements run with the caller's search path, which
 * triggers may rely on, so every name in them is qualified and every value is a parameter.
 *
 * A row without a lock can change between the two steps, and the operation then begins again.  Several operations must
 * also take effect at one instant, so their transaction relies on such rows until it commits (keyed/unlocked.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/xact.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "rewrite/rewriteHandler.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/rls.h"
#include "utils/typcache.h"

#include "apply/row_image.h"
#include "base/error.h"
#include "base/subtransaction.h"
#include "base/worker_settings.h"
#include "keyed/call_sql.h"
#include "keyed/unlocked.h"
#include "leases/fence.h"
#include "tables/readable.h"
#include "tables/table.h"
#include "values/value_text.h"

typedef struct Statement
{
	StringInfoData text;
	int n_params;
	Oid *types;
	Datum *values;
	char *nulls;
} Statement;

/* What a statement has met. */
typedef struct Row
{
	bool found;
	bool meets; /* the conditions */
	bool locked;
	char *image; /* NULL if the caller may not read all columns */
} Row;

/* ---- the text of statements ---- */

static char *
name_of(Oid relid)
{
	return quote_qualified_identifier(get_namespace_name(get_rel_namespace(relid)),
									  get_rel_name(relid));
}

/* The statement up to its table, which it calls t. */
static Statement
begin(const PaxosCallOp *op, const char *before, bool only)
{
	int most = op->key.n + op->row.n + op->sets.n + op->conditions.n;
	Statement s = {.types = palloc_array(Oid, most),
				   .values = palloc_array(Datum, most),
				   .nulls = palloc(most)};

	initStringInfo(&s.text);
	appendStringInfo(&s.text, "%s %s%s AS t", before,
					 only && op->rel->rd_rel->relkind == RELKIND_RELATION ? "ONLY " : "",
					 name_of(op->table->relid));
	return s;
}

static Oid
type_of(const PaxosApiList *list, int i)
{
	return list->operand != NULL && OidIsValid(list->operand[i]) ? list->operand[i]
																 : list->column[i]->base;
}

/* Returns what stands for the value in the text. */
static char *
add_value(Statement *s, const PaxosApiList *list, int i)
{
	const PaxosColumn *value = &list->at[i];

	if (value->op == PAXOS_SET_DEFAULT)
		return "DEFAULT";
	s->types[s->n_params] = type_of(list, i);
	s->values[s->n_params] =
		value->isnull ? (Datum) 0 : paxos_fixed_input(type_of(list, i), -1, value->text);
	s->nulls[s->n_params] = value->isnull ? 'n' : ' ';
	return psprintf("$%d", ++s->n_params);
}

/* By the type's default operator class, as at a slot.  The values of a key have no 'op'. */
static void
append_comparison(StringInfo out, Statement *s, const PaxosApiList *list, int i)
{
	static const struct
	{
		const char *name;
		StrategyNumber strategy;
	} operators[] = {[PAXOS_VALUE_GIVEN] = {"=", BTEqualStrategyNumber},
					 [PAXOS_COND_EQ] = {"=", BTEqualStrategyNumber},
					 [PAXOS_COND_NE] = {"=", BTEqualStrategyNumber},
					 [PAXOS_COND_LT] = {"<", BTLessStrategyNumber},
					 [PAXOS_COND_LE] = {"<=", BTLessEqualStrategyNumber},
					 [PAXOS_COND_GT] = {">", BTGreaterStrategyNumber},
					 [PAXOS_COND_GE] = {">=", BTGreaterEqualStrategyNumber}};
	const PaxosApiColumn *c = list->column[i];
	uint8 op = list->at[i].op;
	char *column = psprintf("t.%s", quote_identifier(c->name));

	appendStringInfoString(
		out, op == PAXOS_COND_NE || op == PAXOS_COND_JSON_NE ? "true IS DISTINCT FROM (" : "(");
	if (op == PAXOS_COND_JSON_EQ || op == PAXOS_COND_JSON_NE)
		appendStringInfo(
			out,
			"coalesce(pg_catalog.to_jsonb(%s), 'null') OPERATOR(pg_catalog.=) coalesce(pg_catalog.to_jsonb(%s), 'null')",
			column, add_value(s, list, i));
	else if (list->at[i].isnull)
		appendStringInfo(out, "%s IS NOT DISTINCT FROM NULL%s", column,
						 op == PAXOS_COND_EQ || op == PAXOS_COND_NE ? "" : " AND false");
	else if (type_of(list, i) != c->base)
		appendStringInfo(out, "%s OPERATOR(pg_catalog.%s) %s", column, operators[op].name,
						 add_value(s, list, i));
	else
	{
		TypeCacheEntry *type = lookup_type_cache(c->base, TYPECACHE_BTREE_OPFAMILY);

		/* A domain over an enum is no anyenum. */
		if (c->type != c->base && type_is_enum(c->base))
			column = psprintf("%s::%s", column, format_type_be_qualified(c->base));
		generate_operator_clause(out, column, c->type,
								 get_opfamily_member(type->btree_opf, type->btree_opintype,
													 type->btree_opintype,
													 (int16) operators[op].strategy),
								 add_value(s, list, i), c->base);
	}
	appendStringInfoChar(out, ')');
}

static char *
all_of(Statement *s, const PaxosApiList *list)
{
	StringInfoData out;

	initStringInfo(&out);
	appendStringInfoString(&out, list->n == 0 ? "true" : "");
	for (int i = 0; i < list->n; i++)
	{
		appendStringInfoString(&out, i > 0 ? " AND " : "");
		append_comparison(&out, s, list, i);
	}
	return out.data;
}

/* Only types of pg_catalog have sums. */
static void
append_sets(Statement *s, const PaxosApiList *sets)
{
	for (int i = 0; i < sets->n; i++)
	{
		const char *column = quote_identifier(sets->column[i]->name);
		uint8 op = sets->at[i].op;

		appendStringInfo(&s->text, "%s %s = ", i > 0 ? "," : " SET", column);
		if (op == PAXOS_SET_ADD || op == PAXOS_SET_SUBTRACT)
			appendStringInfo(&s->text, "t.%s OPERATOR(pg_catalog.%s) ", column,
							 op == PAXOS_SET_ADD ? "+" : "-");
		appendStringInfoString(&s->text, add_value(s, sets, i));
	}
}

/* ---- running them ---- */

static bool
shows_rows(const PaxosCallOp *op)
{
	return paxos_role_reads_columns(op->table->relid, GetUserId());
}

/* As a learner would write it. */
static char *
image_of(const PaxosCallOp *op, Datum record)
{
	TupleTableSlot *row = MakeSingleTupleTableSlot(RelationGetDescr(op->rel), &TTSOpsVirtual);
	int nest_level = NewGUCNestLevel();
	char *image;

	paxos_fix_settings_of_data();
	ExecStoreHeapTupleDatum(record, row);
	image = paxos_row_image(row, false, CurrentMemoryContext);
	AtEOXact_GUC(false, nest_level);
	ExecDropSingleTupleTableSlot(row);
	return image;
}

/* Leaves the result in SPI_tuptable. */
static void
execute(const Statement *s)
{
	MemoryContext caller = CurrentMemoryContext;
	int rc =
		SPI_execute_with_args(s->text.data, s->n_params, s->types, s->values, s->nulls, false, 0);

	if (rc < 0)
		elog(ERROR, "could not execute \"%s\": %s", s->text.data, SPI_result_code_string(rc));
	MemoryContextSwitchTo(caller);
}

/* A result has the whole row or a null, and perhaps whether it meets the conditions. */
static Row
run(const PaxosCallOp *op, const Statement *s)
{
	SPITupleTable *result;
	Row row = {0};

	execute(s);
	result = SPI_tuptable;
	row.found = SPI_processed > 0;
	if (row.found && result != NULL)
	{
		bool isnull;
		Datum value = SPI_getbinval(result->vals[0], result->tupdesc, 1, &isnull);

		row.image = isnull ? NULL : image_of(op, value);
		if (result->tupdesc->natts > 1)
			row.meets = DatumGetBool(SPI_getbinval(result->vals[0], result->tupdesc, 2, &isnull)) &&
						!isnull;
	}
	SPI_freetuptable(result);
	return row;
}

/* At the top of a target list, t.* would be expanded. */
#define WHOLE_ROW "coalesce(t.*)"

static Row
run_change(const PaxosCallOp *op, Statement *s)
{
	if (shows_rows(op))
		appendStringInfoString(&s->text, " RETURNING " WHOLE_ROW);
	return run(op, s);
}

static Row
select_row(const PaxosCallOp *op, const char *lock)
{
	Statement s = begin(op, "FROM", true);
	char *from = pstrdup(s.text.data);
	char *key = all_of(&s, &op->key);
	Row row;

	resetStringInfo(&s.text);
	appendStringInfo(&s.text, "SELECT %s, %s %s WHERE %s%s", shows_rows(op) ? WHOLE_ROW : "NULL",
					 all_of(&s, &op->conditions), from, key, lock);
	row = run(op, &s);
	row.locked = row.found && lock[0] != '\0';
	return row;
}

/* ---- one operation ---- */

static bool
has_any_privilege(const PaxosCallOp *op, AclMode mode)
{
	return pg_class_aclcheck(op->table->relid, GetUserId(), mode) == ACLCHECK_OK ||
		   pg_attribute_aclcheck_all(op->table->relid, GetUserId(), mode, ACLMASK_ANY) ==
			   ACLCHECK_OK;
}

static bool
reads_key(const PaxosCallOp *op)
{
	if (pg_class_aclcheck(op->table->relid, GetUserId(), ACL_SELECT) == ACLCHECK_OK)
		return true;
	for (int i = 0; i < op->table->n_key; i++)
	{
		if (pg_attribute_aclcheck(op->table->relid, op->table->key[i]->attnum, GetUserId(),
								  ACL_SELECT) != ACLCHECK_OK)
			return false;
	}
	return true;
}

static bool
has_policies(const PaxosCallOp *op)
{
	return check_enable_rls(op->table->relid, InvalidOid, true) == RLS_ENABLED;
}

/* A policy can show a row that it does not let the caller lock. */
static Row
look(const PaxosCallOp *op, bool locks)
{
	Row row = {0};

	if (op->key.n == 0 || !reads_key(op))
		return row;
	locks = locks && has_any_privilege(op, ACL_UPDATE) && !PaxosTableIsKept(op->table->table_id);
	if (locks)
		row = select_row(op, op->verb == PAXOS_VERB_DELETE ? " FOR UPDATE" : " FOR NO KEY UPDATE");
	return row.found || (locks && !has_policies(op)) ? row : select_row(op, "");
}

/* A trigger can still give a row its key.  One that a volatile default gives is taken to be new. */
static void
find_key_of_new_row(PaxosCallOp *op)
{
	PaxosApiList key = {0};

	for (int i = 0; i < op->table->n_key; i++)
	{
		PaxosApiColumn *c = op->table->key[i];
		PaxosColumn *given = paxos_api_find(&op->row, c);
		PaxosColumn value = {.isnull = true};

		if (given != NULL)
			value = *given;
		else if (!c->generated &&
				 !contain_volatile_functions(build_column_default(op->rel, c->attnum)))
			paxos_api_put_default(&value, op->table, c);
		if (value.isnull)
			return;
		paxos_api_add(&key, c, 0, value.text);
	}
	op->key = key;
}

/* With rules there is no ON CONFLICT, so a concurrent insert of the key is an error. */
static void
append_on_conflict(Statement *s, const PaxosCallOp *op, bool updates)
{
	Relation index = index_open(PaxosPrimaryKeyIndex(op->rel), AccessShareLock);

	if (op->verb != PAXOS_VERB_INSERT_NEW && op->rel->rd_rules == NULL)
	{
		/* Naming the key requires SELECT on it. */
		appendStringInfoString(&s->text, " ON CONFLICT");
		if (reads_key(op) || list_length(RelationGetIndexList(op->rel)) > 1)
			appendStringInfo(&s->text, " ON CONSTRAINT %s",
							 quote_identifier(RelationGetRelationName(index)));
		appendStringInfoString(&s->text, updates ? " DO UPDATE" : " DO NOTHING");
		if (updates)
			append_sets(s, &op->sets);
	}
	index_close(index, NoLock);
}

static Row
insert_row(const PaxosCallOp *op, bool updates)
{
	Statement s = begin(op, "INSERT INTO", false);

	for (int i = 0; i < op->row.n; i++)
		appendStringInfo(&s.text, "%s%s", i > 0 ? ", " : " (",
						 quote_identifier(op->row.column[i]->name));
	for (int i = 0; i < op->row.n; i++)
		appendStringInfo(&s.text, "%s%s", i > 0 ? ", " : ") VALUES (", add_value(&s, &op->row, i));
	appendStringInfoString(&s.text, op->row.n > 0 ? ")" : " DEFAULT VALUES");
	append_on_conflict(&s, op, updates);
	return run_change(op, &s);
}

/* Can an insert that meets a row have had an effect, or have been for another key than the caller's? */
static bool
may_fire_triggers(const PaxosCallOp *op)
{
	const TriggerDesc *triggers = op->rel->trigdesc;

	return op->rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE ||
		   (triggers != NULL &&
			(triggers->trig_insert_before_row || triggers->trig_insert_before_statement ||
			 triggers->trig_insert_after_statement));
}

typedef struct Probe
{
	PaxosCallOp op;
	bool keeps_row;
	bool has_run;
	Row row;
} Probe;

static void
run_probe(void *arg)
{
	Probe *probe = arg;

	probe->row = insert_row(&probe->op, false);
	probe->has_run = true;
	if (!probe->row.found || !probe->keeps_row)
		elog(ERROR, "rolling back a tentative insert");
}

/* If it inserts no row, its triggers have no effect either, so that another statement can fire them. */
static Row
insert_row_or_nothing(const PaxosCallOp *op)
{
	Probe probe = {*op, true};
	ErrorData *error = paxos_catch_error(run_probe, &probe);

	if (error != NULL && !probe.has_run)
		ReThrowError(error);
	return probe.row;
}

/* ON CONFLICT DO NOTHING does not tell a row that exists from one that a trigger has skipped. */
static bool
insert_would_conflict(const PaxosCallOp *op)
{
	Probe probe = {*op, false};
	ErrorData *error;

	probe.op.verb = PAXOS_VERB_INSERT_NEW;
	error = paxos_catch_error(run_probe, &probe);
	if (!probe.has_run && error->sqlerrcode != ERRCODE_UNIQUE_VIOLATION)
		ReThrowError(error);
	return !probe.has_run || probe.row.found;
}

static Row
change_row(const PaxosCallOp *op)
{
	Statement s = begin(op, op->verb == PAXOS_VERB_DELETE ? "DELETE FROM" : "UPDATE", true);

	append_sets(&s, &op->sets);
	appendStringInfo(&s.text, " WHERE %s", all_of(&s, &op->key));
	appendStringInfo(&s.text, " AND %s", all_of(&s, &op->conditions));
	return run_change(op, &s);
}

/* Under one snapshot, PostgreSQL reports a concurrent change by itself. */
static bool
was_overtaken(const PaxosCallOp *op, px_slot since)
{
	return !IsolationUsesXactSnapshot() && op->key.n > 0 && reads_key(op) &&
		   paxos_unlocked_has_changed(op, since);
}

/* For a row that the caller has not found.  Returns false if another transaction has inserted it since. */
static bool
try_insert(const PaxosCallOp *op, px_slot since, PaxosResultPart *part)
{
	Row row =
		op->sets.n > 0 && may_fire_triggers(op) ? insert_row_or_nothing(op) : insert_row(op, false);

	if (!row.found && op->verb != PAXOS_VERB_INSERT_NEW &&
		(was_overtaken(op, since) || look(op, false).found))
		return false;

	/* The row is hidden, a trigger has changed the key, or a trigger has skipped the insert. */
	if (!row.found)
	{
		if (op->sets.n > 0)
			row = insert_row(op, true);
		part->existed =
			row.found || (op->verb != PAXOS_VERB_INSERT_NEW && op->rel->rd_rules == NULL &&
						  (!may_fire_triggers(op) || insert_would_conflict(op)));
	}
	part->applied = row.found;
	part->current = row.image;
	return true;
}

/* For a row that meets the conditions.  Returns false if another transaction has changed it since. */
static bool
try_change(const PaxosCallOp *op, const Row *before, px_slot since, PaxosResultPart *part)
{
	Row after = {0};

	/* Only a policy keeps a caller who may update from locking.  DELETE returns the row itself. */
	if (before->locked || op->verb == PAXOS_VERB_DELETE)
		after = change_row(op);
	if (!after.found)
		return before->locked || !was_overtaken(op, since);
	part->applied = true;
	part->previous = op->verb == PAXOS_VERB_DELETE ? after.image : before->image;
	part->current = op->verb == PAXOS_VERB_DELETE ? NULL : after.image;
	return true;
}

/* Is the result remembered at a slot of its own, even if the call changes nothing? */
static bool
gets_slot(const PaxosCall *call)
{
	return call->alone && !call->fcinfo->args[call->request_arg].isnull;
}

/*
 * Returns whether the row is locked or changed.  The verbs are explained in command/command.h.  An insert locks the row
 * that it meets only if that must stay as it is until the slot, which a busy row would never do by itself.
 */
static bool
execute_op(const PaxosCall *call, PaxosResultPart *part)
{
	const PaxosCallOp *op = paxos_call_op(call, call->at);
	PaxosVerb verb = op->verb;
	bool inserts = verb == PAXOS_VERB_INSERT || verb == PAXOS_VERB_INSERT_NEW;

	for (;;)
	{
		px_slot since = paxos_unlocked_since();
		Row row = verb == PAXOS_VERB_INSERT_NEW ? (Row){0} : look(op, !inserts || gets_slot(call));
		bool done = true;

		CHECK_FOR_INTERRUPTS();
		*part = (PaxosResultPart){op->table->table_id, false, row.found, row.image, row.image};
		if (!PaxosVerbWrites(verb))
		{
			part->applied = verb == PAXOS_VERB_ABSENT ? !row.found : row.meets;
			return row.locked;
		}
		if (!row.found && (inserts || verb == PAXOS_VERB_UPSERT))
			done = try_insert(op, since, part);
		else if (verb == PAXOS_VERB_UPSERT && op->sets.n == 0)
			part->applied = true;
		else if (row.meets && !inserts)
			done = try_change(op, &row, since, part);
		if (done)
			return row.locked || part->applied;
	}
}

/* ---- all of them ---- */

static int
compare_rows(const ListCell *left, const ListCell *right)
{
	const PaxosCallOp *a = lfirst(left);
	const PaxosCallOp *b = lfirst(right);
	int order =
		(a->table->table_id > b->table->table_id) - (a->table->table_id < b->table->table_id);

	for (int i = 0; order == 0 && i < a->key.n; i++)
		order = strcmp(a->key.at[i].text, b->key.at[i].text);
	return order;
}

/* In one order for all calls, so that they do not deadlock each other. */
static void
lock_rows(const PaxosCall *call)
{
	List *ops = NIL;
	ListCell *lc;

	foreach (lc, call->ops)
	{
		if (((PaxosCallOp *) lfirst(lc))->key.n > 0)
			ops = lappend(ops, lfirst(lc));
	}
	list_sort(ops, compare_rows);
	foreach (lc, ops)
	{
		if (foreach_current_index(lc) > 0 && compare_rows(lc - 1, lc) == 0)
			continue;
		if (!look(lfirst(lc), true).found && has_any_privilege(lfirst(lc), ACL_INSERT) &&
			!has_policies(lfirst(lc)))
		{
			paxos_unlocked_reserve(lfirst(lc));
			(void) look(lfirst(lc), true);
		}
	}
}

/* Returns the operations whose rows are not locked. */
static List *
execute_all(PaxosCall *call)
{
	PaxosCommandResult *result = &call->result;
	List *unlocked = NIL;
	int first = call->n_comparisons;
	int end = first + call->n_then;

	*result = (PaxosCommandResult){.applied = true};
	for (call->at = 0; call->at < call->n_comparisons && result->applied; call->at++)
	{
		PaxosCallOp *op = paxos_call_op(call, call->at);
		PaxosResultPart comparison;

		if (op->verb == PAXOS_VERB_HOLDS)
			comparison.applied = paxos_fence_add(op->token);
		else if (!execute_op(call, &comparison))
			unlocked = lappend(unlocked, op);
		result->applied = comparison.applied;
	}
	if (!result->applied)
	{
		first = end;
		end = list_length(call->ops);
	}
	result->parts = palloc_array(PaxosResultPart, end - first);
	for (call->at = first; call->at < end; call->at++)
	{
		PaxosCallOp *op = paxos_call_op(call, call->at);

		if (!execute_op(call, &result->parts[result->n_parts++]) && op->key.n > 0)
			unlocked = lappend(unlocked, op);
	}
	call->at = -1;
	return unlocked;
}

static bool
has_written(const PaxosCall *call)
{
	int first = call->n_comparisons + (call->result.applied ? 0 : call->n_then);

	for (int i = 0; i < call->result.n_parts; i++)
	{
		if (call->result.parts[i].applied && PaxosVerbWrites(paxos_call_op(call, first + i)->verb))
			return true;
	}
	return false;
}

/*
 * A single operation takes effect when it looks at its row, unless its snapshot is older than the call, or its result is
 * remembered at a slot.  In a transaction block, a call that has written nothing is a read like any other.  The attempts of a
 * call that stands alone are subtransactions, which PostgreSQL counts as blocks.
 */
static void
keep_unlocked(const PaxosCall *call, const List *unlocked, px_slot since)
{
	bool has_changed = has_written(call);
	bool is_single =
		list_length(call->ops) == 1 && !IsolationUsesXactSnapshot() && !gets_slot(call);
	ListCell *lc;

	if (is_single || (!has_changed && !call->alone && IsTransactionBlock()))
		return;
	foreach (lc, unlocked)
	{
		if (paxos_unlocked_has_changed(lfirst(lc), since))
			ereport(ERROR,
					(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					 errmsg("could not serialize access due to a concurrent change of the row"),
					 errhint("The transaction might succeed if retried.")));
		if (has_changed || call->alone)
			paxos_unlocked_rely_on(lfirst(lc), since);
	}
}

void
paxos_call_execute(PaxosCall *call)
{
	MemoryContext caller = CurrentMemoryContext;
	px_slot since;
	ListCell *lc;

	SPI_connect();
	MemoryContextSwitchTo(caller);
	foreach (lc, call->ops)
	{
		PaxosCallOp *op = lfirst(lc);

		if (op->verb != PAXOS_VERB_HOLDS && op->key.n == 0)
			find_key_of_new_row(op);
	}
	if (list_length(call->ops) > 1)
		lock_rows(call);
	since = paxos_unlocked_since();
	keep_unlocked(call, execute_all(call), since);
	call->result.reader = paxos_result_reader();
	SPI_finish();

	/* paxos_outcome() shows this form. */
	if (!call->is_txn && call->result.n_parts > 0)
	{
		PaxosResultPart *part = call->result.parts;

		call->result = (PaxosCommandResult){.applied = part->applied,
											.existed = part->existed,
											.table_id = part->table_id,
											.previous = part->previous,
											.current = part->current,
											.reader = call->result.reader};
	}
}

Jsonb *
paxos_call_select_value(Oid relid, text *key)
{
	MemoryContext caller = CurrentMemoryContext;
	Statement s = {
		.n_params = 1, .types = &(Oid){TEXTOID}, .values = &(Datum){PointerGetDatum(key)}};
	Jsonb *value = NULL;
	bool isnull;

	initStringInfo(&s.text);
	appendStringInfo(&s.text, "SELECT value FROM %s WHERE key OPERATOR(pg_catalog.=) $1",
					 name_of(relid));
	SPI_connect();
	MemoryContextSwitchTo(caller);
	execute(&s);
	if (SPI_processed > 0)
		value = DatumGetJsonbPCopy(
			SPI_getbinval(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1, &isnull));
	SPI_finish();
	return value;
}
