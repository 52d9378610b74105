/*
 * functions.c
 *	  What users call: paxos_insert_if_not_exists(), paxos_cas() and their kin,
 *	  the key-value functions, paxos_barrier() and paxos_outcome().
 *
 * A writing function turns its arguments into operations, checking names, types and the caller's
 * privileges; has them carried out (keyed/call.c); and translates the result.  Values become text as the
 * type's output function writes it under one fixed set of settings, so that they mean the same on every
 * node (protocol.md § 6).
 *
 * Not this file's business: what is known about a table (keyed/columns.c) and how JSON is read
 * (keyed/json.c).
 *
 * No state.
 *
 * Privileges are the caller's, checked before the command is sent: a condition
 * reads (SELECT on the column), a set writes (UPDATE on it; both for += and -=,
 * which read what they add to), naming a row of UPDATE or DELETE reads its key.
 * The images of the row before and after are returned only to a caller who may
 * read all of it, and so is the DETAIL of an error, for it quotes values.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_type.h"
#include "fmgr.h"
#include "funcapi.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/jsonb.h"
#include "utils/rel.h"
#include "utils/rls.h"
#include "utils/snapmgr.h"
#include "utils/uuid.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/require.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "command/command.h"
#include "command/result.h"
#include "keyed/call_sql.h"
#include "keyed/columns.h"
#include "keyed/functions.h"
#include "keyed/json.h"
#include "replicated/request.h"
#include "session/wait.h"
#include "tables/readable.h"
#include "tables/table.h"
#include "values/row_json.h"
#include "values/value_check.h"
#include "writeset/alone.h"
#include "writeset/calls.h"

PG_FUNCTION_INFO_V1(paxos_insert_if_not_exists);
PG_FUNCTION_INFO_V1(paxos_upsert);
PG_FUNCTION_INFO_V1(paxos_cas);
PG_FUNCTION_INFO_V1(paxos_update_if);
PG_FUNCTION_INFO_V1(paxos_delete_if);
PG_FUNCTION_INFO_V1(paxos_kv_put);
PG_FUNCTION_INFO_V1(paxos_kv_get);
PG_FUNCTION_INFO_V1(paxos_kv_cas);
PG_FUNCTION_INFO_V1(paxos_kv_delete);
PG_FUNCTION_INFO_V1(paxos_barrier);
PG_FUNCTION_INFO_V1(paxos_outcome);

/* ------------------------------------------------------------------
 * Arguments and results
 * ------------------------------------------------------------------
 */

void
paxos_api_begin_read(const char *function)
{
	paxos_require_preload();

	if (IsolationUsesXactSnapshot())
		ereport(
			ERROR,
			(errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
			 errmsg("%s cannot run in a transaction with isolation level %s", function,
					XactIsoLevel == XACT_SERIALIZABLE ? "SERIALIZABLE" : "REPEATABLE READ"),
			 errdetail(
				 "The transaction's snapshot was taken before the call and would hide what the call waits for."),
			 errhint("Use READ COMMITTED.")));
	paxos_require_tables();
}

static bool
is_any_function(Oid function)
{
	return true;
}

/* Could the caller's transaction read anything from a snapshot that is older than the call? */
static bool
keeps_snapshot(void)
{
	QueryDesc *query;

	if (!IsolationUsesXactSnapshot())
		return false;
	query = paxos_alone_select();
	return query == NULL || paxos_calls_reader(query->plannedstmt) ||
		   paxos_calls_writer(query->plannedstmt) ||
		   paxos_calls_user_function(query->plannedstmt, is_any_function);
}

void
paxos_api_begin_wait(const char *function)
{
	paxos_require_preload();
	if (keeps_snapshot())
		paxos_api_begin_read(function);
	paxos_require_tables();
}

static TupleDesc
result_descriptor(FunctionCallInfo fcinfo)
{
	TupleDesc desc = fcinfo->flinfo->fn_extra;

	if (desc == NULL)
	{
		MemoryContext old;

		if (get_call_result_type(fcinfo, NULL, &desc) != TYPEFUNC_COMPOSITE)
			elog(ERROR, "return type must be a row type");
		old = MemoryContextSwitchTo(fcinfo->flinfo->fn_mcxt);
		desc = BlessTupleDesc(CreateTupleDescCopy(desc));
		MemoryContextSwitchTo(old);
		fcinfo->flinfo->fn_extra = desc;
	}
	return desc;
}

/*
 * A row's image.  Not every json is a jsonb (a NUL character, say), but the
 * command has been decided, and an error would say that it has failed.
 */
void
paxos_api_image(const char *json, bool visible, Datum *value, bool *isnull)
{
	Jsonb *row;

	*isnull = json == NULL || !visible;
	if (*isnull)
		return;
	row = paxos_row_jsonb(json);
	*value = PointerGetDatum(row);
	*isnull = row == NULL;
	if (*isnull)
		ereport(
			WARNING,
			(errcode(ERRCODE_UNTRANSLATABLE_CHARACTER), errmsg("the row cannot be shown as jsonb"),
			 errdetail(
				 "The command was applied nevertheless, and the rest of the result is valid.")));
}

/* Carries out a call of one operation, and makes a paxos_result. */
static Datum
run(FunctionCallInfo fcinfo, const char *function, int request_arg, void (*parse)(PaxosCall *))
{
	PaxosCall call = {
		.function = function, .fcinfo = fcinfo, .request_arg = request_arg, .parse = parse};
	PaxosCommandResult *result = &call.result;
	Oid relid;
	bool visible;
	Datum values[6] = {0};
	bool nulls[6] = {0};

	paxos_call_run(&call);

	/*
	 * A result remembered under a request id may be that of another role, and from version 1.4 even of another
	 * table.  And a snapshot may have given the table another OID meanwhile.
	 */
	if (result->table_id == 0 && !result->replayed)
		result->table_id = paxos_call_op(&call, call.n_comparisons)->table->table_id;
	relid = result->table_id == 0 ? InvalidOid : paxos_table_relid(result->table_id);
	if (result->failed)
	{
		if (!paxos_may_see_error(relid, call.slot))
			result->detail = NULL;
		paxos_result_raise(result);
	}
	visible = paxos_result_shows_rows(result, relid);

	values[0] = BoolGetDatum(result->applied);
	values[1] = BoolGetDatum(result->existed);
	values[2] = Int64GetDatum((int64) call.slot);
	nulls[2] = call.slot == 0;
	paxos_api_image(result->previous, visible, &values[3], &nulls[3]);
	paxos_api_image(result->current, visible, &values[4], &nulls[4]);
	values[5] = PG_GETARG_DATUM(request_arg);
	nulls[5] = PG_ARGISNULL(request_arg);

	return HeapTupleGetDatum(heap_form_tuple(result_descriptor(fcinfo), values, nulls));
}

static Jsonb *
json_arg(FunctionCallInfo fcinfo, int n, const char *what)
{
	paxos_require_argument(fcinfo, n, what);
	return PG_GETARG_JSONB_P(n);
}

static Oid
table_arg(FunctionCallInfo fcinfo)
{
	paxos_require_argument(fcinfo, 0, "table");
	return PG_GETARG_OID(0);
}

/* ------------------------------------------------------------------
 * Tables
 * ------------------------------------------------------------------
 */

/* Naming a row reads its key, and a condition what it compares. */
static void
add_condition(PaxosCallOp *op, const char *what, bool ops, Jsonb *json)
{
	paxos_api_need_columns(op->table, &op->key, ACL_SELECT);
	if (json == NULL)
		return;
	op->conditions = paxos_api_conditions_from_json(op->table, what, ops, json);
	paxos_api_need_columns(op->table, &op->conditions, ACL_SELECT);
}

/* An existing row gets just the columns that the caller has named. */
static void
add_sets_of_row(PaxosCallOp *op)
{
	for (int i = 0; i < op->row.n; i++)
	{
		if (op->row.column[i]->is_key)
			continue;
		paxos_api_add(&op->sets, op->row.column[i], PAXOS_SET_ASSIGN, op->row.at[i].text);
		op->sets.at[op->sets.n - 1].isnull = op->row.at[i].isnull;
	}
	paxos_api_need_columns(op->table, &op->sets, ACL_UPDATE);
	paxos_api_need_columns(op->table, &(PaxosApiList){op->table->n_key, NULL, op->table->key},
						   ACL_SELECT);
}

void
paxos_api_insert(PaxosCall *call, PaxosVerb verb, Oid relid, const char *what, Jsonb *new_row)
{
	PaxosCallOp *op = paxos_call_add(call, verb, relid);

	op->row = paxos_api_row_from_json(op->table, what, new_row);
	paxos_api_need_row(op->table, &op->row);
	if (verb == PAXOS_VERB_UPSERT)
		add_sets_of_row(op);
}

void
paxos_api_update(PaxosCall *call, Oid relid, Jsonb *key_json, Jsonb *set_json, const char *what,
				 Jsonb *condition_json)
{
	PaxosCallOp *op = paxos_call_add(call, PAXOS_VERB_UPDATE, relid);

	op->key = paxos_api_key_from_json(op->table, key_json);
	op->sets = paxos_api_sets_from_json(op->table, "set", true, set_json, NULL);
	paxos_api_need_sets(op->table, &op->sets);
	add_condition(op, what, true, condition_json);
}

void
paxos_api_look(PaxosCall *call, PaxosVerb verb, Oid relid, Jsonb *key_json, const char *what,
			   Jsonb *condition_json)
{
	PaxosCallOp *op = paxos_call_add(call, verb, relid);

	op->key = paxos_api_key_from_json(op->table, key_json);
	if (verb == PAXOS_VERB_DELETE)
		paxos_api_need_table(op->table, ACL_DELETE);
	if (verb == PAXOS_VERB_GET)
		paxos_require_select(relid, true);
	add_condition(op, what, true, condition_json);
}

static void
parse_insert(PaxosCall *call)
{
	Oid relid = table_arg(call->fcinfo);

	paxos_api_insert(call, PAXOS_VERB_INSERT, relid, "new_row",
					 json_arg(call->fcinfo, 1, "new_row"));
}

/* paxos_insert_if_not_exists(tbl regclass, new_row jsonb, request_id uuid) */
Datum
paxos_insert_if_not_exists(PG_FUNCTION_ARGS)
{
	return run(fcinfo, "paxos_insert_if_not_exists()", 2, parse_insert);
}

static void
parse_upsert(PaxosCall *call)
{
	Oid relid = table_arg(call->fcinfo);

	paxos_api_insert(call, PAXOS_VERB_UPSERT, relid, "new_row",
					 json_arg(call->fcinfo, 1, "new_row"));
}

/* paxos_upsert(tbl regclass, new_row jsonb, request_id uuid) */
Datum
paxos_upsert(PG_FUNCTION_ARGS)
{
	return run(fcinfo, "paxos_upsert()", 2, parse_upsert);
}

static void
parse_update(PaxosCall *call)
{
	FunctionCallInfo fcinfo = call->fcinfo;

	paxos_api_update(call, table_arg(fcinfo), json_arg(fcinfo, 1, "key"),
					 json_arg(fcinfo, 2, "set"), "condition", json_arg(fcinfo, 3, "condition"));
}

/* paxos_update_if(tbl regclass, key jsonb, set jsonb, condition jsonb, request_id uuid) */
Datum
paxos_update_if(PG_FUNCTION_ARGS)
{
	return run(fcinfo, "paxos_update_if()", 4, parse_update);
}

static void
parse_delete(PaxosCall *call)
{
	FunctionCallInfo fcinfo = call->fcinfo;

	paxos_api_look(call, PAXOS_VERB_DELETE, table_arg(fcinfo), json_arg(fcinfo, 1, "key"),
				   "condition", json_arg(fcinfo, 2, "condition"));
}

/* paxos_delete_if(tbl regclass, key jsonb, condition jsonb, request_id uuid) */
Datum
paxos_delete_if(PG_FUNCTION_ARGS)
{
	return run(fcinfo, "paxos_delete_if()", 3, parse_delete);
}

/* The key's columns, and the new ones where they do not repeat it. */
static void
add_row_with_key(PaxosCallOp *op, Jsonb *json)
{
	PaxosApiList list = paxos_api_row_from_json(op->table, "new", json);

	for (int i = 0; i < op->key.n; i++)
		paxos_api_add(&op->row, op->key.column[i], 0, op->key.at[i].text);
	for (int i = 0; i < list.n; i++)
	{
		PaxosColumn *same = paxos_api_find(&op->key, list.column[i]);

		if (same == NULL)
		{
			paxos_api_add(&op->row, list.column[i], 0, list.at[i].text);
			op->row.at[op->row.n - 1].isnull = list.at[i].isnull;
		}
		else if (list.at[i].isnull || strcmp(same->text, list.at[i].text) != 0)
			ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
							errmsg("key and new differ in primary key column \"%s\"",
								   list.column[i]->name)));
	}
	paxos_api_need_row(op->table, &op->row);
}

/* If 'expected' is null, the row must not exist.  If 'new' is, the row is deleted. */
static PaxosVerb
verb_of_cas(FunctionCallInfo fcinfo, int expected_arg)
{
	if (PG_ARGISNULL(expected_arg) && PG_ARGISNULL(expected_arg + 1))
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
						errmsg("expected and new must not both be null")));
	return PG_ARGISNULL(expected_arg)       ? PAXOS_VERB_INSERT
		   : PG_ARGISNULL(expected_arg + 1) ? PAXOS_VERB_DELETE
											: PAXOS_VERB_UPDATE;
}

static void
parse_cas(PaxosCall *call)
{
	FunctionCallInfo fcinfo = call->fcinfo;
	Oid relid = table_arg(fcinfo);
	PaxosCallOp *op = paxos_call_add(call, verb_of_cas(fcinfo, 2), relid);

	op->key = paxos_api_key_from_json(op->table, json_arg(fcinfo, 1, "key"));
	if (op->verb == PAXOS_VERB_INSERT)
	{
		add_row_with_key(op, PG_GETARG_JSONB_P(3));
		return;
	}
	add_condition(op, "expected", false, PG_GETARG_JSONB_P(2));
	if (op->verb == PAXOS_VERB_DELETE)
		paxos_api_need_table(op->table, ACL_DELETE);
	else
	{
		op->sets =
			paxos_api_sets_from_json(op->table, "new", false, PG_GETARG_JSONB_P(3), &op->key);
		paxos_api_need_sets(op->table, &op->sets);
	}
}

/* paxos_cas(tbl regclass, key jsonb, expected jsonb, new jsonb, request_id uuid) */
Datum
paxos_cas(PG_FUNCTION_ARGS)
{
	return run(fcinfo, "paxos_cas()", 4, parse_cas);
}

/* ------------------------------------------------------------------
 * Key-value: the table paxos.kv, without the JSON detour
 * ------------------------------------------------------------------
 */

char *
paxos_api_cstring(const text *argument)
{
	(void) pg_verifymbstr(VARDATA_ANY(argument), (int) VARSIZE_ANY_EXHDR(argument), false);
	return text_to_cstring(argument);
}

static PaxosApiColumn *
kv_value_column(PaxosApiTable *t)
{
	PaxosApiColumn *c = paxos_api_column(t, "value", 5);

	if (c == NULL)
		paxos_api_no_column(t, "value", 5);
	return c;
}

static char *
kv_text(Jsonb *json)
{
	char *text = JsonbToCString(NULL, &json->root, VARSIZE(json));

	(void) paxos_value_check_sent(JSONBOID, -1, JsonbPGetDatum(json), text);
	return text;
}

/* Adds an operation on the key in the first argument.  'expected' and 'value' can be NULL. */
static void
kv_add(PaxosCall *call, PaxosVerb verb, Jsonb *expected, Jsonb *value)
{
	FunctionCallInfo fcinfo = call->fcinfo;
	PaxosCallOp *op = paxos_call_add(call, verb, paxos_table_relid(PAXOS_KV_TABLE_ID));
	PaxosApiTable *t = op->table;
	char *stored = value != NULL ? kv_text(value) : NULL;

	paxos_require_argument(fcinfo, 0, "key");
	paxos_api_add(&op->key, t->key[0], 0, paxos_api_cstring(PG_GETARG_TEXT_PP(0)));
	if (verb == PAXOS_VERB_INSERT || verb == PAXOS_VERB_UPSERT)
	{
		paxos_api_add(&op->row, t->key[0], 0, op->key.at[0].text);
		paxos_api_add(&op->row, kv_value_column(t), 0, stored);
		paxos_api_need_columns(t, &op->row, ACL_INSERT);
	}
	if (verb != PAXOS_VERB_INSERT)
		paxos_api_need_columns(t, &op->key, ACL_SELECT);
	if (expected != NULL)
	{
		paxos_api_add(&op->conditions, kv_value_column(t), PAXOS_COND_EQ, kv_text(expected));
		paxos_api_need_columns(t, &op->conditions, ACL_SELECT);
	}
	if (verb == PAXOS_VERB_UPDATE || verb == PAXOS_VERB_UPSERT)
	{
		paxos_api_add(&op->sets, kv_value_column(t), PAXOS_SET_ASSIGN, stored);
		paxos_api_need_columns(t, &op->sets, ACL_UPDATE);
	}
	if (verb == PAXOS_VERB_DELETE)
		paxos_api_need_table(t, ACL_DELETE);
}

static Jsonb *
optional_json_arg(FunctionCallInfo fcinfo, int n)
{
	return PG_ARGISNULL(n) ? NULL : PG_GETARG_JSONB_P(n);
}

static void
parse_kv_put(PaxosCall *call)
{
	kv_add(call, PAXOS_VERB_UPSERT, NULL, json_arg(call->fcinfo, 1, "value"));
}

/* paxos_kv_put(key text, value jsonb, request_id uuid) */
Datum
paxos_kv_put(PG_FUNCTION_ARGS)
{
	return run(fcinfo, "paxos_kv_put()", 2, parse_kv_put);
}

static void
parse_kv_cas(PaxosCall *call)
{
	FunctionCallInfo fcinfo = call->fcinfo;

	kv_add(call, verb_of_cas(fcinfo, 1), optional_json_arg(fcinfo, 1),
		   optional_json_arg(fcinfo, 2));
}

/* paxos_kv_cas(key text, expected jsonb, new jsonb, request_id uuid) */
Datum
paxos_kv_cas(PG_FUNCTION_ARGS)
{
	return run(fcinfo, "paxos_kv_cas()", 3, parse_kv_cas);
}

static void
parse_kv_delete(PaxosCall *call)
{
	kv_add(call, PAXOS_VERB_DELETE, optional_json_arg(call->fcinfo, 1), NULL);
}

/* paxos_kv_delete(key text, expected jsonb, request_id uuid) */
Datum
paxos_kv_delete(PG_FUNCTION_ARGS)
{
	return run(fcinfo, "paxos_kv_delete()", 2, parse_kv_delete);
}

/* The value in the newest snapshot, or NULL. */
static Jsonb *
kv_read(Oid relid, text *key)
{
	Relation rel;
	PaxosApiTable *t = paxos_api_open(relid, &rel);
	ScanKeyData skey;
	SysScanDesc scan;
	HeapTuple tuple;
	Snapshot snapshot;
	Jsonb *value = NULL;

	/* The value may be younger than a REVOKE. */
	AcceptInvalidationMessages();
	paxos_require_select(relid, true);

	ScanKeyInit(&skey, t->key[0]->attnum, BTEqualStrategyNumber, F_TEXTEQ, PointerGetDatum(key));
	snapshot = RegisterSnapshot(GetLatestSnapshot());
	scan = systable_beginscan(rel, PaxosPrimaryKeyIndex(rel), true, snapshot, 1, &skey);
	tuple = systable_getnext(scan);
	if (HeapTupleIsValid(tuple))
	{
		bool isnull;
		Datum d = heap_getattr(tuple, kv_value_column(t)->attnum, RelationGetDescr(rel), &isnull);

		if (!isnull)
			value = DatumGetJsonbPCopy(d);
	}
	systable_endscan(scan);
	UnregisterSnapshot(snapshot);
	table_close(rel, AccessShareLock);
	return value;
}

/*
 * paxos_kv_get(key text): linearizable.  The snapshot is taken after the wait, so it includes every write acknowledged
 * anywhere before the call.  A transaction with one snapshot reads from that, as a query would.
 */
Datum
paxos_kv_get(PG_FUNCTION_ARGS)
{
	Oid relid;
	Jsonb *value;

	paxos_require_preload();
	paxos_require_tables();
	if (PG_ARGISNULL(0))
		PG_RETURN_NULL();
	relid = paxos_table_relid(PAXOS_KV_TABLE_ID);
	paxos_require_select(relid, true);
	if (!keeps_snapshot())
		paxos_wait_up_to_date();
	if (keeps_snapshot() || check_enable_rls(relid, InvalidOid, false) == RLS_ENABLED)
		value = paxos_call_select_value(relid, PG_GETARG_TEXT_PP(0));
	else
		value = kv_read(relid, PG_GETARG_TEXT_PP(0));
	if (value == NULL)
		PG_RETURN_NULL();
	PG_RETURN_JSONB_P(value);
}

/* ------------------------------------------------------------------
 * Reads and outcomes
 * ------------------------------------------------------------------
 */

/* paxos_barrier() */
Datum
paxos_barrier(PG_FUNCTION_ARGS)
{
	paxos_api_begin_wait("paxos_barrier()");
	PG_RETURN_INT64((int64) paxos_wait_read_index());
}

/*
 * paxos_outcome(request_id uuid): what became of a command, as the cluster
 * remembers it at a moment after this call began.
 *
 * "unknown" says that no such command had been decided by then, or that it has
 * been forgotten since: one still on its way may yet be decided, and calling
 * the function again under the same id is the safe way to find out.
 */
Datum
paxos_outcome(PG_FUNCTION_ARGS)
{
	Datum values[8] = {0};
	bool nulls[8];
	PaxosCommandResult result;

	memset(nulls, true, sizeof(nulls));
	paxos_api_begin_wait("paxos_outcome()");
	paxos_require_argument(fcinfo, 0, "request_id");
	paxos_wait_read_index();

	nulls[0] = false;
	if (!paxos_request_read(PG_GETARG_UUID_P(0), &result))
		values[0] = CStringGetTextDatum("unknown");
	else
	{
		bool visible;

		values[3] = Int64GetDatum((int64) result.decided_at);
		nulls[3] = false;
		result.reader = 0; /* what a policy shows can depend on the session */
		paxos_result_restrict(&result, false);
		visible = result.table_id != 0 &&
				  paxos_result_shows_rows(&result, paxos_table_relid(result.table_id));

		if (result.failed)
		{
			values[0] = CStringGetTextDatum("failed");
			values[6] = CStringGetTextDatum(unpack_sql_state(result.sqlstate));
			nulls[6] = false;
			if (result.message != NULL)
			{
				values[7] = CStringGetTextDatum(result.message);
				nulls[7] = false;
			}
		}
		else
			values[0] = CStringGetTextDatum(result.applied ? "applied" : "not applied");
		values[1] = BoolGetDatum(!result.failed && result.applied);
		nulls[1] = false;
		values[2] = BoolGetDatum(result.existed);
		nulls[2] = result.failed;
		paxos_api_image(result.previous, visible, &values[4], &nulls[4]);
		paxos_api_image(result.current, visible, &values[5], &nulls[5]);
	}
	return HeapTupleGetDatum(heap_form_tuple(result_descriptor(fcinfo), values, nulls));
}
