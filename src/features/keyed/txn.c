/*
 * txn.c
 *	  paxos_txn(): guards over rows of any consensus tables, and the one list of
 *	  operations or the other, decided at one slot (protocol.md § 6).
 *
 * On the fast path it is one keyed command: every node evaluates the guards on the same rows and runs
 * the same list.  What an operation is, is keyed/functions.c's (each is that of one of its functions,
 * from the same JSON); how they are carried out, keyed/call.c's.  Here: the shape of the three lists,
 * and of the answer.
 *
 * Which list runs is known at the slot only.  So all of both is checked here, and on the fast path the
 * defaults of every row to insert are evaluated: a sequence moves for an insert that
 * does not happen, as it does for a statement that fails.
 *
 * The answer's rows are shown table by table to who may read whole rows of it.  Under a
 * request id it may be the answer to somebody else: which table a row
 * is of stands in what was remembered.
 *
 * No state; a crash loses nothing.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgrprotos.h"
#include "utils/jsonb.h"
#include "utils/uuid.h"

#include "base/settings.h"
#include "base/sql_function.h"
#include "command/command.h"
#include "command/result.h"
#include "keyed/functions.h"
#include "tables/readable.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_txn);

/* Elements of each of the three lists. */
#define MAX_OPERATIONS 10000

/* The members of an element, and of what kind of element they may be. */
typedef enum Member
{
	M_OP,
	M_TABLE,
	M_KEY,
	M_ROW,
	M_SET,
	M_WHERE,
	M_EXISTS,
	M_LOCK,
	N_MEMBERS
} Member;

static const char *const member_names[N_MEMBERS] = {"op",  "table", "key",    "row",
													"set", "where", "exists", "lock"};

typedef struct Form
{
	const char *op; /* NULL: a comparison */
	PaxosVerb verb;
	int required; /* bits of Member */
	int optional;
} Form;

#define BIT(member) (1 << (member))

static const Form guard_form = {NULL, PAXOS_VERB_EXISTS, BIT(M_TABLE) | BIT(M_KEY),
								BIT(M_WHERE) | BIT(M_EXISTS)};

static const Form lock_form = {NULL, PAXOS_VERB_HOLDS, BIT(M_LOCK), 0};

static const Form op_forms[] = {
	{"insert", PAXOS_VERB_INSERT_NEW, BIT(M_OP) | BIT(M_TABLE) | BIT(M_ROW), 0},
	{"insert_if_not_exists", PAXOS_VERB_INSERT, BIT(M_OP) | BIT(M_TABLE) | BIT(M_ROW), 0},
	{"upsert", PAXOS_VERB_UPSERT, BIT(M_OP) | BIT(M_TABLE) | BIT(M_ROW), 0},
	{"update", PAXOS_VERB_UPDATE, BIT(M_OP) | BIT(M_TABLE) | BIT(M_KEY) | BIT(M_SET), BIT(M_WHERE)},
	{"delete", PAXOS_VERB_DELETE, BIT(M_OP) | BIT(M_TABLE) | BIT(M_KEY), BIT(M_WHERE)},
	{"get", PAXOS_VERB_GET, BIT(M_OP) | BIT(M_TABLE) | BIT(M_KEY), 0},
};

/* Where in the arguments an error is. */
static void
place_error_context(void *arg)
{
	const PaxosCall *call = arg;
	int then_begins = call->n_comparisons;
	int else_begins = then_begins + call->n_then;

	if (call->at >= else_begins)
		errcontext("element %d of %s", call->at - else_begins + 1, "else_ops");
	else if (call->at >= then_begins)
		errcontext("element %d of %s", call->at - then_begins + 1, "then_ops");
	else if (call->at >= 0)
		errcontext("element %d of %s", call->at + 1, "compare");
}

/*
 * ---- the lists ----
 */

static void
need_type(bool good, Member member, const char *type)
{
	if (!good)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("\"%s\" must be a JSON %s", member_names[member], type)));
}

static char *
text_of(const JsonbValue *v, Member member)
{
	need_type(v->type == jbvString, member, "string");
	return pnstrdup(v->val.string.val, v->val.string.len);
}

static Jsonb *
object_of(JsonbValue *v, Member member)
{
	if (v == NULL)
		return NULL;
	need_type(v->type == jbvBinary && JsonContainerIsObject(v->val.binary.data), member, "object");
	return JsonbValueToJsonb(v);
}

/* A fraction is no token, and one too large is that of no lock.  Some drivers return a bigint as a string. */
static int64
token_of(const JsonbValue *v)
{
	bool good = v->type == jbvNumeric || v->type == jbvString;
	int64 token = 0;

	if (good)
	{
		char *text = v->type == jbvString ? text_of(v, M_LOCK) : numeric_normalize(v->val.numeric);
		char *end;

		errno = 0;
		token = strtoi64(text, &end, 10);
		good = errno == 0 && *end == '\0' && token > 0;
	}
	if (!good)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("\"lock\" must be a token of paxos_lock()")));
	return token;
}

/* What kind of operation: the one that "op" names. */
static const Form *
form_of(const JsonbValue *op)
{
	char *name;

	if (op == NULL)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("\"op\" is missing")));
	name = text_of(op, M_OP);
	for (int i = 0; i < lengthof(op_forms); i++)
	{
		if (strcmp(op_forms[i].op, name) == 0)
			return &op_forms[i];
	}
	ereport(ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("\"%s\" is not an operation", name),
			 errhint("It is one of insert, insert_if_not_exists, upsert, update, delete, get.")));
	return NULL; /* keep compiler quiet */
}

static void
check_members(const Form *form, JsonbContainer *json, JsonbValue **values)
{
	const char *what = form->op != NULL ? form->op : "a guard";
	JsonbIterator *it = JsonbIteratorInit(json);
	JsonbValue v;

	(void) JsonbIteratorNext(&it, &v, true);
	while (JsonbIteratorNext(&it, &v, true) == WJB_KEY)
	{
		int member;

		for (member = 0; member < N_MEMBERS; member++)
		{
			if (((form->required | form->optional) & BIT(member)) != 0 &&
				strlen(member_names[member]) == v.val.string.len &&
				memcmp(member_names[member], v.val.string.val, v.val.string.len) == 0)
				break;
		}
		if (member == N_MEMBERS)
			ereport(ERROR,
					(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					 errmsg("%s has no \"%.*s\"", what, v.val.string.len, v.val.string.val)));
		(void) JsonbIteratorNext(&it, &v, true);
	}
	for (int member = 0; member < N_MEMBERS; member++)
	{
		if ((form->required & BIT(member)) != 0 && values[member] == NULL)
			ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
							errmsg("%s needs \"%s\"", what, member_names[member])));
	}
}

static void
read_op(PaxosCall *call, bool guard, JsonbValue *element)
{
	JsonbContainer *json;
	JsonbValue *values[N_MEMBERS];
	const Form *form;
	PaxosVerb verb;
	Oid relid;

	if (element->type != jbvBinary || !JsonContainerIsObject(element->val.binary.data))
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("every element must be a JSON object")));
	json = element->val.binary.data;
	for (int i = 0; i < N_MEMBERS; i++)
		values[i] =
			getKeyJsonValueFromContainer(json, member_names[i], strlen(member_names[i]), NULL);
	if (guard)
		form = values[M_LOCK] != NULL ? &lock_form : &guard_form;
	else
		form = form_of(values[M_OP]);
	check_members(form, json, values);
	if (form == &lock_form)
	{
		paxos_call_add_token(call, token_of(values[M_LOCK]));
		return;
	}

	relid = DatumGetObjectId(
		DirectFunctionCall1(regclassin, CStringGetDatum(text_of(values[M_TABLE], M_TABLE))));
	verb = form->verb;
	if (values[M_EXISTS] != NULL)
	{
		need_type(values[M_EXISTS]->type == jbvBool, M_EXISTS, "boolean");
		if (!values[M_EXISTS]->val.boolean)
			verb = PAXOS_VERB_ABSENT;
		if (verb == PAXOS_VERB_ABSENT && values[M_WHERE] != NULL)
			ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
							errmsg("a row that must not exist cannot have a \"where\"")));
	}

	switch (verb)
	{
		case PAXOS_VERB_INSERT_NEW:
		case PAXOS_VERB_INSERT:
		case PAXOS_VERB_UPSERT:
			paxos_api_insert(call, verb, relid, "row", object_of(values[M_ROW], M_ROW));
			break;
		case PAXOS_VERB_UPDATE:
			paxos_api_update(call, relid, object_of(values[M_KEY], M_KEY),
							 object_of(values[M_SET], M_SET), "where",
							 object_of(values[M_WHERE], M_WHERE));
			break;
		default:
			paxos_api_look(call, verb, relid, object_of(values[M_KEY], M_KEY), "where",
						   object_of(values[M_WHERE], M_WHERE));
			break;
	}
}

/* '*n' is set first, for the context of errors. */
static void
read_list(PaxosCall *call, int arg, const char *name, int *n)
{
	FunctionCallInfo fcinfo = call->fcinfo;
	Jsonb *json;
	JsonbIterator *it;
	JsonbValue v;

	paxos_require_argument(fcinfo, arg, name);
	json = PG_GETARG_JSONB_P(arg);
	if (!JB_ROOT_IS_ARRAY(json) || JB_ROOT_IS_SCALAR(json))
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("%s must be a JSON array", name)));
	if (JB_ROOT_COUNT(json) > MAX_OPERATIONS)
		ereport(
			ERROR,
			(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED), errmsg("too many operations in %s", name),
			 errdetail("It has %u elements; the limit is %d.", JB_ROOT_COUNT(json), MAX_OPERATIONS),
			 errhint("Divide them among several calls, or use a transaction block.")));

	*n = (int) JB_ROOT_COUNT(json);
	it = JsonbIteratorInit(&json->root);
	(void) JsonbIteratorNext(&it, &v, true);
	while (JsonbIteratorNext(&it, &v, true) == WJB_ELEM)
	{
		call->at = list_length(call->ops);
		read_op(call, arg == 0, &v);
	}
	call->at = -1;
}

static void
parse_txn(PaxosCall *call)
{
	int n_else;

	if (PaxosFenceIsSet())
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("paxos_txn() does not support paxos.fence"),
						errhint("RESET paxos.fence, and put {\"lock\": %s} in \"compare\".",
								paxos_fence)));
	read_list(call, 0, "compare", &call->n_comparisons);
	read_list(call, 1, "then_ops", &call->n_then);
	read_list(call, 2, "else_ops", &n_else);
}

/*
 * ---- the answer ----
 */

static void
put(JsonbParseState **state, const char *name, JsonbValue *value)
{
	JsonbValue key;

	key.type = jbvString;
	key.val.string.val = unconstify(char *, name);
	key.val.string.len = strlen(name);
	(void) pushJsonbValue(state, WJB_KEY, &key);
	(void) pushJsonbValue(state, WJB_VALUE, value);
}

static void
put_bool(JsonbParseState **state, const char *name, bool b)
{
	JsonbValue value;

	value.type = jbvBool;
	value.val.boolean = b;
	put(state, name, &value);
}

static void
put_row(JsonbParseState **state, const char *name, const char *image, bool visible)
{
	JsonbValue value;
	Datum row;
	bool isnull;

	paxos_api_image(image, visible, &row, &isnull);
	if (isnull)
		value.type = jbvNull;
	else
		JsonbToJsonbValue(DatumGetJsonbP(row), &value);
	put(state, name, &value);
}

static Jsonb *
answer(const PaxosCommandResult *result, px_slot slot)
{
	JsonbParseState *state = NULL;
	JsonbValue key;
	JsonbValue value;

	(void) pushJsonbValue(&state, WJB_BEGIN_OBJECT, NULL);
	put_bool(&state, "succeeded", result->applied);
	value.type = slot != 0 ? jbvNumeric : jbvNull;
	value.val.numeric = int64_to_numeric((int64) slot);
	put(&state, "slot", &value);

	key.type = jbvString;
	key.val.string.val = "results";
	key.val.string.len = strlen("results");
	(void) pushJsonbValue(&state, WJB_KEY, &key);
	(void) pushJsonbValue(&state, WJB_BEGIN_ARRAY, NULL);
	for (int i = 0; i < result->n_parts; i++)
	{
		PaxosResultPart *part = &result->parts[i];
		bool visible = paxos_result_shows_rows(result, paxos_table_relid(part->table_id));

		(void) pushJsonbValue(&state, WJB_BEGIN_OBJECT, NULL);
		put_bool(&state, "applied", part->applied);
		put_bool(&state, "existed", part->existed);
		put_row(&state, "previous", part->previous, visible);
		put_row(&state, "current", part->current, visible);
		(void) pushJsonbValue(&state, WJB_END_OBJECT, NULL);
	}
	(void) pushJsonbValue(&state, WJB_END_ARRAY, NULL);
	return JsonbValueToJsonb(pushJsonbValue(&state, WJB_END_OBJECT, NULL));
}

/* Which operation failed is not told: its DETAIL is for who may read all tables. */
static bool
may_see_all(const PaxosCall *call)
{
	for (int i = 0; i < list_length(call->ops); i++)
	{
		const PaxosApiTable *t = paxos_call_op(call, i)->table;

		if (t != NULL && !paxos_may_see_error(paxos_table_relid(t->table_id), call->slot))
			return false;
	}
	return true;
}

/* paxos_txn(compare jsonb, then_ops jsonb, else_ops jsonb, request_id uuid) */
Datum
paxos_txn(PG_FUNCTION_ARGS)
{
	PaxosCall call = {.function = "paxos_txn()",
					  .fcinfo = fcinfo,
					  .request_arg = 3,
					  .parse = parse_txn,
					  .is_txn = true,
					  .at = -1};
	ErrorContextCallback callback = {.callback = place_error_context, .arg = &call};

	call.context = &callback;
	paxos_call_run(&call);
	if (call.result.failed)
	{
		/* of which tables a remembered error speaks is not known */
		if (call.result.replayed || !may_see_all(&call))
			call.result.detail = NULL;
		paxos_result_raise(&call.result);
	}
	PG_RETURN_JSONB_P(answer(&call.result, call.slot));
}
