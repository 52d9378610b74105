/*
 * members.c
 *	  Before a statement is sent, the other members are asked whether they can
 *	  carry it out.
 *
 * Owns: the question (paxos_ddl_ask_members) and the answer of a peer,
 * paxos.check_statement().  Not its business: trying the statement where it is
 * issued, and carrying it out at its slot (ddl/origin/table.c).
 *
 * Roles, schemas, grants and ordinary relations are each node's own.  A slot
 * that needs a schema which only one node has holds up every other learner
 * until somebody creates it there (protocol.md § 6): correct, but any user who
 * may create tables in a schema that one node alone has could stop the
 * cluster, without a bad intention.  So what a member lacks is said before
 * anything is sent.
 *
 * This is a courtesy, not a guarantee: what is there now may be dropped before
 * the slot comes, and a member that is away is not asked, because a minority
 * that is down must not make DDL impossible.  What they lack then shows as
 * before: that learner is stuck, alone.  Nothing that all nodes must agree on
 * depends on the answers.
 *
 * A member that is behind would give the answer of yesterday: the schema, or the table
 * of a view, that has just been made is not there.  So it is asked whether it has applied
 * what this node has (paxos.caught_up), waits for it a little, and is not asked if it has
 * not.  Others may have gone on meanwhile: what the log itself decides is never an answer,
 * another consensus table of that name, a table that is dropped.
 *
 * No member sees what the asking transaction has done, such as a new schema or a GRANT.  Neither does another backend of
 * this node.  So an objection to a definition does not count if that backend has it, too: the statement has passed its
 * trial here, and what has removed the objection here will remove it there.
 *
 * No state but the connections (ddl/origin/check_connection.c), which are never taken from
 * those reserved for the cluster's work.  A crash of either side leaves nothing.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "acceptor/caller.h"
#include "acceptor/configuration.h"
#include "base/compat.h"
#include "base/confidential.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "command/command.h"
#include "ddl/apply/target_schema.h"
#include "ddl/bindings/binding.h"
#include "ddl/origin/check_connection.h"
#include "ddl/origin/members.h"
#include "ddl/origin/transaction.h"
#include "extensions/record.h"
#include "gate/function_objects.h"
#include "net/connection.h"
#include "replicated/database.h"
#include "roles/origin.h"
#include "roles/replicated.h"
#include "session/fitness.h"
#include "session/wait.h"
#include "tables/extension_member.h"
#include "tables/number.h"
#include "tables/object.h"
#include "tables/table.h"
#include "writeset/capture.h"

/* The longest paxos.connect_timeout, of which it is a part. */
#define MAX_PATIENCE_MS (60 * 1000)

/* How often the fitness of members that have not answered is checked. */
#define LOOK_US UINT64CONST(100000)

PG_FUNCTION_INFO_V1(paxos_sql_caught_up);
PG_FUNCTION_INFO_V1(paxos_sql_check_statement);
PG_FUNCTION_INFO_V1(paxos_sql_check_roles);
PG_FUNCTION_INFO_V1(paxos_sql_check_function);

bool paxos_ddl_asks_members = true;

/* ------------------------------------------------------------------
 * The member that is asked
 * ------------------------------------------------------------------
 */

/*
 * Is it on its way to become a consensus table, and was made for that?  Then it goes when another
 * table of its name comes (convert/access_method.c), and its statement finds that one.
 */
static bool
makes_way(Oid relid)
{
	Relation rel;
	SysScanDesc scan;
	HeapTuple tuple;
	bool found = false;

	if (pg_atomic_read_u32(&paxos_shared->becoming) == 0)
		return false;
	rel = table_open(paxos_internal_relid("becoming"), AccessShareLock);
	scan = systable_beginscan(rel, InvalidOid, false, NULL, 0, NULL);
	while (!found && HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		bool isnull;
		Datum of = heap_getattr(tuple, get_attnum(RelationGetRelid(rel), "relid"),
								RelationGetDescr(rel), &isnull);
		Datum made = heap_getattr(tuple, get_attnum(RelationGetRelid(rel), "made"),
								  RelationGetDescr(rel), &isnull);

		found = DatumGetObjectId(of) == relid && DatumGetBool(made);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return found;
}

/*
 * Is a relation of this node alone in the way?  One that seems to be is looked at
 * twice: between finding its name and finding what it is, the learner may have
 * dropped it or made it.
 */
static bool
relation_in_the_way(const char *name, Oid nsp)
{
	for (int i = 0; i < 2; i++)
	{
		Oid relid = get_relname_relid(name, nsp);

		if (!OidIsValid(relid) || paxos_ddl_is_known(relid) || makes_way(relid) ||
			get_rel_relkind(relid) == '\0')
			return false;
		AcceptInvalidationMessages();
	}
	return true;
}

/*
 * The row type of a table needs the name among types too.  A relation of that
 * name has been looked at already, and an array type would move away.
 */
bool
paxos_ddl_type_in_the_way(const char *name, Oid nsp)
{
	Oid type = GetSysCacheOid2(TYPENAMENSP, Anum_pg_type_oid, CStringGetDatum(name),
							   ObjectIdGetDatum(nsp));
	Oid element;

	if (!OidIsValid(type) || OidIsValid(get_typ_typrelid(type)))
		return false;
	element = get_element_type(type);
	return !OidIsValid(element) || get_array_type(element) != type;
}

/*
 * What this node lacks to make a table (table_id 0) or an index of that table;
 * NULL if nothing.  The same things in the same order as at the slot.
 */
static char *
lack_here(char *schema, char *owner, int64 table_id, char **names, int n_names)
{
	Oid role;
	Oid nsp;

	if (table_id == 0)
	{
		nsp = get_namespace_oid(schema, true);
		if (!OidIsValid(nsp))
			return psprintf("schema \"%s\" does not exist", schema);
	}
	else
	{
		/* By its number; not here yet, or no longer: that is for the log to say. */
		Oid table = paxos_table_relid(table_id);

		nsp = OidIsValid(table) ? get_rel_namespace(table) : InvalidOid;
		if (!OidIsValid(nsp))
			return NULL;
		schema = get_namespace_name(nsp);
		if (schema == NULL)
			return NULL;
	}

	role =
		strcmp(owner, PAXOS_DDL_SUPERUSER) == 0 ? BOOTSTRAP_SUPERUSERID : get_role_oid(owner, true);
	if (!OidIsValid(role))
		return psprintf("role \"%s\" does not exist", owner);
	if (PaxosSchemaAclCheck(nsp, role, ACL_USAGE) != ACLCHECK_OK)
		return psprintf("role \"%s\" has no USAGE privilege on schema \"%s\"", owner, schema);
	if (PaxosSchemaAclCheck(nsp, role, ACL_CREATE) != ACLCHECK_OK)
		return psprintf("role \"%s\" has no CREATE privilege on schema \"%s\"", owner, schema);

	for (int i = 0; i < n_names; i++)
	{
		if (relation_in_the_way(names[i], nsp))
			return psprintf("relation \"%s\" already exists in schema \"%s\" on that node",
							names[i], schema);
	}
	if (table_id == 0 && paxos_ddl_type_in_the_way(names[0], nsp))
		return psprintf("type \"%s\" already exists in schema \"%s\" on that node", names[0],
						schema);
	return NULL;
}

/*
 * paxos.caught_up(cluster, version, sender, applied, patience_ms): has this node applied that
 * slot, or does it so in time?  One that is behind gives another answer than it will at the
 * statement's slot: it does not know the schema, or the table, that has just been made.
 */
Datum
paxos_sql_caught_up(PG_FUNCTION_ARGS)
{
	px_usec began = paxos_now_us();
	px_slot applied;
	int32 patience_ms;

	(void) paxos_peer_check(fcinfo, NULL);
	applied = paxos_arg_u64(fcinfo, 3, "applied");
	if (PG_ARGISNULL(4))
		ereport(ERROR,
				(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("patience_ms must not be null")));
	patience_ms = PG_GETARG_INT32(4);
	if (patience_ms < 0 || patience_ms > MAX_PATIENCE_MS)
		ereport(ERROR, (errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
						errmsg("patience_ms must be between 0 and %d", MAX_PATIENCE_MS)));

	paxos_check_connection_serve();

	/* a witness is never asked: it lacks everything, and needs nothing */
	PG_RETURN_BOOL(!paxos_witness &&
				   paxos_applied_in_time(applied, began + (px_usec) patience_ms * 1000));
}

/*
 * paxos.check_statement(cluster, version, sender, schema, owner, table_id, names):
 * what this node lacks to create a table (table_id null; names are its own and
 * those of its keys' indexes) or an index of table table_id (names is its name;
 * its schema is the table's, whatever it is called here).  Null: nothing.
 */
Datum
paxos_sql_check_statement(PG_FUNCTION_ARGS)
{
	int64 table_id = PG_ARGISNULL(5) ? 0 : PG_GETARG_INT64(5);
	ArrayType *array;
	Datum *values;
	bool *nulls;
	char **names;
	int n_names;
	char *lack;

	(void) paxos_peer_check(fcinfo, NULL);
	if (PG_ARGISNULL(3) || PG_ARGISNULL(4) || PG_ARGISNULL(6))
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
						errmsg("schema, owner and names must not be null")));
	array = PG_GETARG_ARRAYTYPE_P(6);

	/* A statement on an existing table may need the privileges without taking a name. */
	if (ARR_NDIM(array) > 1 || (ARR_NDIM(array) == 0 && table_id == 0) ||
		array_contains_nulls(array))
		ereport(ERROR, (errcode(ERRCODE_ARRAY_SUBSCRIPT_ERROR),
						errmsg("names must be a one-dimensional array without nulls")));
	deconstruct_array(array, TEXTOID, -1, false, TYPALIGN_INT, &values, &nulls, &n_names);
	names = palloc_array(char *, n_names);
	for (int i = 0; i < n_names; i++)
		names[i] = TextDatumGetCString(values[i]);

	lack = lack_here(text_to_cstring(PG_GETARG_TEXT_PP(3)), text_to_cstring(PG_GETARG_TEXT_PP(4)),
					 table_id, names, n_names);
	if (lack == NULL)
		PG_RETURN_NULL();
	PG_RETURN_TEXT_P(cstring_to_text(lack));
}

/*
 * paxos.check_function(cluster, version, sender, function, schema, owner): the same of a
 * function of that owner; schema not null: it can be made.
 */
Datum
paxos_sql_check_function(PG_FUNCTION_ARGS)
{
	LOCAL_FCINFO(find, 1);
	char *function;
	Datum found;
	Oid save_user;
	int save_context;

	(void) paxos_peer_check(fcinfo, NULL);
	if (PG_ARGISNULL(3))
		ereport(ERROR,
				(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("function must not be null")));
	function = text_to_cstring(PG_GETARG_TEXT_PP(3));
	InitFunctionCallInfoData(*find, NULL, 1, InvalidOid, NULL, NULL);
	find->args[0].value = PG_GETARG_DATUM(3);
	find->args[0].isnull = false;

	/*
	 * The learner may look everywhere, and it is in its place that this is asked: as the
	 * node's own role a schema closed to it would be an error, which counts as no answer,
	 * and the statement would be sent.
	 */
	GetUserIdAndSecContext(&save_user, &save_context);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, save_context | SECURITY_RESTRICTED_OPERATION);
	found = to_regprocedure(find); /* null if there is none */
	SetUserIdAndSecContext(save_user, save_context);
	if (!find->isnull)
	{
		ObjectAddress object;
		char *lack = NULL;

		/* It is asked for triggers only. */
		ObjectAddressSet(object, ProcedureRelationId, DatumGetObjectId(found));
		if (get_func_rettype(object.objectId) != TRIGGEROID)
			lack = psprintf("function %s of that node does not return type trigger", function);
		else if (!PG_ARGISNULL(5))
			lack = paxos_binding_trigger_objection(object.objectId,
												   text_to_cstring(PG_GETARG_TEXT_PP(5)));
		if (lack == NULL)
			PG_RETURN_NULL();
		PG_RETURN_TEXT_P(cstring_to_text(lack));
	}
	if (!PG_ARGISNULL(4) && !PG_ARGISNULL(5))
	{
		char *schema = text_to_cstring(PG_GETARG_TEXT_PP(4));
		char *owner = text_to_cstring(PG_GETARG_TEXT_PP(5));

		if (!OidIsValid(get_namespace_oid(schema, true)))
			PG_RETURN_TEXT_P(cstring_to_text(psprintf("schema \"%s\" does not exist", schema)));
		if (!OidIsValid(get_role_oid(owner, true)))
			PG_RETURN_TEXT_P(cstring_to_text(psprintf("role \"%s\" does not exist", owner)));
		PG_RETURN_NULL();
	}
	PG_RETURN_TEXT_P(cstring_to_text(psprintf("function %s does not exist", function)));
}

/* paxos.check_roles(cluster, version, sender, roles): which of them this node lacks. */
Datum
paxos_sql_check_roles(PG_FUNCTION_ARGS)
{
	Datum *values;
	int n;

	(void) paxos_peer_check(fcinfo, NULL);
	if (PG_ARGISNULL(3) || array_contains_nulls(PG_GETARG_ARRAYTYPE_P(3)))
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("roles must not be null")));
	deconstruct_array(PG_GETARG_ARRAYTYPE_P(3), TEXTOID, -1, false, TYPALIGN_INT, &values, NULL,
					  &n);
	for (int i = 0; i < n; i++)
	{
		char *role = TextDatumGetCString(values[i]);

		if (!OidIsValid(get_role_oid(role, true)))
			PG_RETURN_TEXT_P(cstring_to_text(psprintf("role \"%s\" does not exist", role)));
	}
	PG_RETURN_NULL();
}

/* ------------------------------------------------------------------
 * Where the statement is issued
 * ------------------------------------------------------------------
 */

static char *
names_as_text(List *names)
{
	Datum *values = palloc_array(Datum, list_length(names));
	ListCell *lc;
	int n = 0;

	foreach (lc, names)
		values[n++] = CStringGetTextDatum((char *) lfirst(lc));
	return OidOutputFunctionCall(
		F_ARRAY_OUT, PointerGetDatum(construct_array(values, n, TEXTOID, -1, false, TYPALIGN_INT)));
}

/* What all of them are asked.  The first three parameters say who asks. */
typedef struct Question
{
	const char *sql;
	const char *const *params;
	int n_params;
	px_usec deadline;
} Question;

/* What a member is doing. */
typedef enum Step
{
	CONNECTING,
	CATCHING_UP,
	ANSWERING
} Step;

typedef struct Asked
{
	const PaxosMember *member;
	Step step;
	bool reused;     /* its connection has been idle, and may have been closed */
	bool behind;     /* its answer does not count */
	px_slot applied; /* what it must have applied to answer */
	char *lack;
} Asked;

/*
 * The one value that it answers; NULL: null, or no answer.  '*closed' says whether the member has ended the connection, which libpq
 * does not know yet when it returns the last message.
 */
static char *
value_from(PaxosConn *conn, const PaxosMember *m, bool *closed)
{
	char *error = NULL;
	char *value = NULL;
	PGresult *result = paxos_conn_result(conn, &error);
	const char *severity = PQresultErrorField(result, PG_DIAG_SEVERITY_NONLOCALIZED);

	*closed = result == NULL || (severity != NULL && strcmp(severity, "ERROR") != 0);
	if (result != NULL && PQresultStatus(result) == PGRES_TUPLES_OK && PQntuples(result) == 1)
	{
		if (!PQgetisnull(result, 0, 0))
			value = pstrdup(PQgetvalue(result, 0, 0));
	}
	else
		ereport(DEBUG1, (errmsg_internal("member \"%s\" did not answer: %s", m->name,
										 paxos_confidential_message(
											 result ? PQresultErrorMessage(result) : error))));
	PQclear(result);
	return value;
}

static bool
send_statement(PaxosConn *conn, const char *sql, int n_params, const char *const *params)
{
	char *error = NULL;

	return paxos_conn_send(conn, sql, n_params, params, 0, &error) &&
		   PQpipelineSync(paxos_conn_libpq(conn));
}

/*
 * Two statements, in one round trip.  The first waits until the member has caught up.  The question needs a
 * snapshot that is taken after that, and is not evaluated by a member that is still behind.  A member that has confirmed
 * the slot before gets only the question.
 */
static bool
send_question(Asked *asked, PaxosConn *conn, const Question *q, px_slot confirmed)
{
	px_usec now = paxos_now_us();
	int left_ms = now >= q->deadline ? 0 : (int) ((q->deadline - now) / 1000);
	char *caught_up;

	asked->applied = paxos_applied_here();
	asked->behind = false;
	asked->step = confirmed != 0 && confirmed >= asked->applied ? ANSWERING : CATCHING_UP;
	caught_up = psprintf("paxos.caught_up($1::pg_catalog.uuid, $2::int, $3::int, " UINT64_FORMAT,
						 asked->applied);
	if (!PQenterPipelineMode(paxos_conn_libpq(conn)))
		return false;
	if (asked->step == CATCHING_UP &&
		!send_statement(
			conn, psprintf("SELECT %s, %d)", caught_up, Min(left_ms, paxos_connect_timeout_ms) / 2),
			3, q->params))
		return false;
	return send_statement(conn,
						  psprintf("SELECT CASE WHEN %s, 0) THEN (%s) END", caught_up, q->sql),
						  q->n_params, q->params);
}

static PaxosConn *
connect_to(Asked *asked)
{
	char *error = NULL;
	PaxosConn *conn = paxos_conn_connect(asked->member->conninfo, PAXOS_CHECK_APPLICATION,
										 paxos_connect_timeout_ms, &error);

	if (conn == NULL)
		ereport(DEBUG1, (errmsg_internal("member \"%s\" was not asked: %s", asked->member->name,
										 paxos_confidential_message(error))));
	asked->step = CONNECTING;
	asked->reused = false;
	return conn;
}

/* This and go_on() return the connection to wait for next; NULL: the member has answered, or cannot. */
static PaxosConn *
begin_asking(Asked *asked, const Question *q)
{
	px_slot confirmed = 0;
	PaxosConn *conn = paxos_check_connection_take(asked->member->node, &confirmed);

	asked->reused = true;
	if (conn != NULL && send_question(asked, conn, q, confirmed))
		return conn;
	paxos_conn_close(conn);
	return connect_to(asked);
}

static PaxosConn *
go_on(Asked *asked, PaxosConn *conn, const Question *q)
{
	const PaxosMember *m = asked->member;
	char *error = NULL;
	char *value;
	bool closed;

	switch (asked->step++)
	{
		case CONNECTING:
			if (!paxos_conn_connected(conn, &error))
				ereport(DEBUG1, (errmsg_internal("member \"%s\" was not asked: %s", m->name,
												 paxos_confidential_message(error))));
			else if (send_question(asked, conn, q, 0))
				return conn;
			break;
		case CATCHING_UP:
			value = value_from(conn, m, &closed);
			if (value == NULL)
				break;
			asked->behind = strcmp(value, "t") != 0;
			return conn;
		case ANSWERING:
			value = value_from(conn, m, &closed);
			asked->lack = asked->behind ? NULL : value;
			if (closed)
				break;
			paxos_check_connection_keep(m->node, conn, asked->behind ? 0 : asked->applied);
			return NULL;
	}
	paxos_conn_close(conn);
	return asked->reused ? connect_to(asked) : NULL;
}

/* The transaction may hold table locks while it waits for the answers. */
static bool
is_left_out(const PaxosMember *member)
{
	return !paxos_is_fit(member->node);
}

/* Like paxos_conn_wait(), but it closes the connections to members that become unfit. */
static int
await_member(const Asked *asked, PaxosConn **conns, int n, px_usec deadline)
{
	for (;;)
	{
		int ready = paxos_conn_wait(conns, n, Min(deadline, paxos_now_us() + LOOK_US));
		bool waits = false;

		if (ready >= 0)
			return ready;
		for (int i = 0; i < n; i++)
		{
			if (conns[i] != NULL && is_left_out(asked[i].member))
			{
				paxos_conn_close(conns[i]);
				conns[i] = NULL;
			}
			waits |= conns[i] != NULL;
		}
		if (!waits || paxos_now_us() >= deadline)
			return -1;
	}
}

/* What each of these members lacks, in their order; NULL: nothing, or it has not said so in time. */
static char **
ask_at_once(List *members, px_node self, const Question *q)
{
	int n = list_length(members);
	PaxosConn **conns = palloc0_array(PaxosConn *, n);
	Asked *asked = palloc0_array(Asked, n);
	char **lacks = palloc0_array(char *, n);
	int i;

	for (i = 0; i < n; i++)
	{
		asked[i].member = list_nth(members, i);
		if (asked[i].member->node != self && !is_left_out(asked[i].member))
			conns[i] = begin_asking(&asked[i], q);
	}
	while ((i = await_member(asked, conns, n, q->deadline)) >= 0)
		conns[i] = go_on(&asked[i], conns[i], q);
	for (i = 0; i < n; i++)
	{
		paxos_conn_close(conns[i]);
		lacks[i] = asked[i].lack;
	}
	return lacks;
}

/* Fills in the first three parameters.  This node is left out unless 'with_self' is set. */
static char **
answers_of(List *members, bool with_self, const char *sql, const char **params, int n_params)
{
	Question q = {.sql = sql, .params = params, .n_params = n_params};
	char *cluster;
	char *version;
	char *sender;
	px_node self = paxos_caller_arguments(&cluster, &version, &sender);

	params[0] = cluster;
	params[1] = version;
	params[2] = sender;
	q.deadline = paxos_now_us() + (px_usec) paxos_connect_timeout_ms * 1000 * 2;
	return ask_at_once(members, with_self ? 0 : self, &q);
}

char *
paxos_ddl_first_answer(const char *query, const char *argument)
{
	List *members = paxos_node_members();
	const char *params[4] = {[3] = argument};
	char **answers = answers_of(members, false, query, params, lengthof(params));

	for (int i = 0; i < list_length(members); i++)
	{
		if (answers[i] != NULL)
			return psprintf("node \"%s\": %s", ((PaxosMember *) list_nth(members, i))->name,
							answers[i]);
	}
	return NULL;
}

char *
paxos_ddl_first_dissent(const char *query, const char *argument, bool *all_agree)
{
	List *members = paxos_node_members();
	const char *params[4] = {[3] = argument};
	char **answers = answers_of(members, false, query, params, lengthof(params));

	*all_agree = true;
	for (int i = 0; i < list_length(members); i++)
	{
		PaxosMember *m = list_nth(members, i);

		if (m->node == paxos_shared->node_id ||
			(answers[i] != NULL && strcmp(answers[i], "t") == 0))
			continue;
		*all_agree = false;
		if (answers[i] != NULL)
			return m->name;
	}
	return NULL;
}

/* A local change can remove an objection here, too, but never reaches the others. */
static bool
has_only_replicated_ddl(void)
{
	const PaxosCapture *set = paxos_capture_current();

	return set != NULL && set->n_steps > 0 && !paxos_capture_local();
}

/* What this node answers outside of the current transaction, or NULL. */
static char *
own_answer(const List *members, const char *sql, const char **params, int n_params)
{
	ListCell *lc;

	foreach (lc, members)
	{
		if (((const PaxosMember *) lfirst(lc))->node == paxos_shared->node_id)
			return answers_of(list_make1(lfirst(lc)), true, sql, params, n_params)[0];
	}
	return NULL;
}

/* The same as answers_of(), without the objections that earlier DDL of this transaction removes. */
static char **
lasting_answers_of(List *members, const char *sql, const char **params, int n_params)
{
	char **lacks = answers_of(members, false, sql, params, n_params);
	bool any = false;
	char *own;

	for (int i = 0; i < list_length(members); i++)
		any |= lacks[i] != NULL;
	own = any && has_only_replicated_ddl() ? own_answer(members, sql, params, n_params) : NULL;
	for (int i = 0; own != NULL && i < list_length(members); i++)
	{
		if (lacks[i] != NULL && strcmp(lacks[i], own) == 0)
			lacks[i] = NULL;
	}
	return lacks;
}

/*
 * All at the same time, so it takes as long as the slowest one.  A server that is down refuses at once; a
 * machine that is silent takes paxos.connect_timeout, and whoever is there has as long again to answer.
 *
 * Does nobody lack anything?  Who wants no error gives no hint.  'was_tried': this node has what the question is
 * about, or the statement would fail here.
 */
static bool
ask(const char *sql, const char **params, int n_params, const char *hint, bool was_tried)
{
	List *members = paxos_node_members();
	char *first_lack = NULL;
	char *first_name = NULL;
	StringInfoData more;
	char **lacks;

	if (!paxos_ddl_asks_members)
		return true;

	/* nobody has what it has made for this node */
	if (paxos_ddl_in_transaction)
		paxos_writeset_check_local();
	lacks = was_tried ? lasting_answers_of(members, sql, params, n_params)
					  : answers_of(members, false, sql, params, n_params);

	initStringInfo(&more);
	for (int i = 0; i < list_length(members); i++)
	{
		PaxosMember *m = list_nth(members, i);

		if (lacks[i] == NULL)
			continue;
		if (first_lack == NULL)
		{
			first_lack = lacks[i];
			first_name = m->name;
		}
		else
			appendStringInfo(&more, "\nNode \"%s\" cannot execute it either: %s.", m->name,
							 lacks[i]);
	}

	if (first_lack != NULL && hint != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("node \"%s\" could not execute the statement: %s", first_name, first_lack),
				 errdetail("Nothing has been sent.%s", more.data), errhint("%s", hint)));
	return first_lack == NULL;
}

static bool
ask_members(const char *sql, const char **params, int n_params, const char *hint)
{
	return ask(sql, params, n_params, hint, false);
}

static void
ask_about_tried(const char *sql, const char **params, int n_params, const char *hint)
{
	(void) ask(sql, params, n_params, hint, true);
}

/* An expression for the other node to evaluate, which takes the place of any other answer. */
static char *
schema_objection(const char *schema, const char *owner)
{
	ObjectAddress here;

	ObjectAddressSet(here, NamespaceRelationId,
					 schema == NULL ? InvalidOid : get_namespace_oid(schema, true));
	if (!OidIsValid(here.objectId))
		return "NULL";
	return paxos_binding_schema_query(schema, owner,
									  GetUserNameFromId(paxos_object_owner(&here), false));
}

/* The name by which other nodes know a replicated schema that this transaction may have renamed to 'name'. */
static const char *
committed_name(Oid nsp, const char *name)
{
	Relation catalog = table_open(NamespaceRelationId, AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple row;

	ScanKeyInit(&key, Anum_pg_namespace_oid, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(nsp));
	scan = systable_beginscan(catalog, NamespaceOidIndexId, true, SnapshotAny, 1, &key);
	while (HeapTupleIsValid(row = systable_getnext(scan)))
	{
		if (!TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data)) &&
			TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetRawXmax(row->t_data)))
			name = pstrdup(NameStr(((Form_pg_namespace) GETSTRUCT(row))->nspname));
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return name;
}

/* A statement's text names the schemas of all that it refers to. */
static bool
has_renamed_schema(void)
{
	Relation catalog = table_open(NamespaceRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(catalog, InvalidOid, false, NULL, 0, NULL);
	bool has = false;
	HeapTuple row;

	while (!has && HeapTupleIsValid(row = systable_getnext(scan)))
	{
		Form_pg_namespace form = (Form_pg_namespace) GETSTRUCT(row);

		has = TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data)) &&
			  namestrcmp(&form->nspname, committed_name(form->oid, NameStr(form->nspname))) != 0;
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return has;
}

void
paxos_ddl_ask_members(const char *schema, const char *owner, int64 table_id, List *names)
{
	const char *params[7];
	Oid nsp = get_namespace_oid(schema, true);

	if (paxos_number_is_open(paxos_object_id(NamespaceRelationId, nsp)) ||
		paxos_needs_uncommitted_role("", owner))
		return; /* by this transaction, and nobody else has it */
	params[3] =
		paxos_object_id(NamespaceRelationId, nsp) != 0 ? committed_name(nsp, schema) : schema;
	params[4] = owner;
	params[5] = table_id == 0 ? NULL : psprintf(INT64_FORMAT, table_id);
	params[6] = names_as_text(names);
	ask_about_tried(
		psprintf("SELECT coalesce(%s, paxos.check_statement($1::pg_catalog.uuid, $2::int, $3::int, "
				 "$4, $5, $6::bigint, $7::text[]))",
				 schema_objection(table_id == 0 ? schema : NULL, owner)),
		params, lengthof(params),
		"Roles, schemas, grants and local relations are not replicated.  Create the missing "
		"object on that node, or rename the conflicting one.  With paxos.ddl = 'all', schemas "
		"are created on all nodes.");
}

bool
paxos_ddl_all_answer_true(const char *function)
{
	const char *params[3];

	return ask_members(
		psprintf("SELECT 'false' WHERE NOT paxos.%s($1::pg_catalog.uuid, $2::int, $3::int)",
				 function),
		params, lengthof(params), NULL);
}

void
paxos_ddl_ask_for_function(const char *function, const char *owner)
{
	const char *params[5];

	if (paxos_extensions_are_uncommitted()) /* it can be a member of one */
		return;
	if (paxos_needs_uncommitted_role("", owner))
		return;
	params[3] = function;
	params[4] = owner;
	(void) ask_members(
		"SELECT paxos.check_function($1::pg_catalog.uuid, $2::int, $3::int, $4, NULL, $5)", params,
		lengthof(params), "Create the function there, too, with the same body and owner.");
}

static const char *const local_object_hint =
	"Roles, privileges, languages, extensions and local objects must exist on every node.  "
	"Create the missing object on that node, or drop the conflicting one.";

void
paxos_ddl_ask_target_schemas(const PaxosDdlOp *op)
{
	char *objection = paxos_target_schemas_query(op);
	const char *params[3];

	if (objection != NULL)
		ask_about_tried(
			psprintf("SELECT %s FROM (SELECT $1::uuid, $2::int, $3::int) AS sender", objection),
			params, lengthof(params), local_object_hint);
}

/* Other nodes cannot try a statement that needs what this transaction has done.  Its schemas are checked nevertheless. */
void
paxos_ddl_ask_to_try(const PaxosDdlOp *op)
{
	PaxosCommand command = {0};
	const char *params[4];
	char *objection;
	Size len;
	char *bytes;
	char *hex;

	if (paxos_needs_uncommitted_role(op->sql, op->owner))
		return;
	if (paxos_ddl_needs_own(op) || paxos_extensions_are_uncommitted() ||
		(paxos_ddl_in_transaction && has_renamed_schema()))
	{
		paxos_ddl_ask_target_schemas(op);
		return;
	}
	objection = paxos_target_schemas_query(op);
	command.kind = PAXOS_COMMAND_DDL;
	command.u.ddl = *op;
	bytes = paxos_command_encode(&command, &len);
	hex = palloc(len * 2 + 3);
	hex[0] = '\\';
	hex[1] = 'x';
	hex[2 + hex_encode(bytes, len, hex + 2)] = '\0';
	params[3] = hex;
	ask_about_tried(
		psprintf(
			"SELECT coalesce(%s, paxos.try_statement($1::pg_catalog.uuid, $2::int, $3::int, $4::bytea))",
			objection != NULL ? objection : "NULL"),
		params, lengthof(params), local_object_hint);
}

void
paxos_ddl_ask_extensions(List *extensions)
{
	const char *params[4];

	/* Every node has a replicated one at the slot. */
	extensions = list_difference_oid(extensions, paxos_replicated_extensions());
	if (extensions == NIL)
		return;
	params[3] = names_as_text(paxos_extension_describe(extensions));
	(void) ask_members(
		"SELECT paxos.check_extensions($1::pg_catalog.uuid, $2::int, $3::int, $4::text[])", params,
		lengthof(params),
		"Create the extension on that node, with the same version and in the same schema.");
}

void
paxos_ddl_ask_collations(List *collations)
{
	List *names = NIL;
	ListCell *lc;

	foreach (lc, collations)
	{
		char *name = get_collation_name(lfirst_oid(lc));

		if (name != NULL)
			names = lappend(names, name);
	}
	if (names != NIL)
		paxos_ddl_ask_for_same(
			"SELECT min(format('collation \"%s\" does not exist', c)) FROM unnest($4::text[]) c"
			" WHERE to_regcollation(format('pg_catalog.%I', c)) IS NULL",
			names_as_text(names),
			"Install the locale on that node.  There, SET paxos.ddl = tables, and call "
			"pg_import_system_collations('pg_catalog').");
}

/*
 * An expression for the type's OID on another node.  to_regtype() would need USAGE on the schema, which the nodes' role
 * can lack.  The name of an array type can differ between nodes.
 */
static char *
type_query(Oid type)
{
	Oid element = get_element_type(type);
	bool is_array = OidIsValid(element) && get_array_type(element) == type;
	HeapTuple row = SearchSysCacheCopy1(TYPEOID, ObjectIdGetDatum(is_array ? element : type));
	Form_pg_type form;

	if (!HeapTupleIsValid(row))
		elog(ERROR, "cache lookup failed for type %u", type);
	form = (Form_pg_type) GETSTRUCT(row);
	return psprintf("(SELECT t.%s FROM pg_type t JOIN pg_namespace n ON n.oid = typnamespace"
					" WHERE nspname = %s AND typname = %s)",
					is_array ? "typarray" : "oid",
					quote_literal_cstr(paxos_schema_name(form->typnamespace)),
					quote_literal_cstr(NameStr(form->typname)));
}

/* Only a replicated database has another way to get a cast on all nodes than to create it on each. */
void
paxos_ddl_require_cast(const FormData_pg_cast *cast)
{
	if (paxos_database_replicated() && paxos_is_users_local_cast(cast))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("%s cannot be part of a replicated definition",
							   getObjectDescription(&(ObjectAddress){CastRelationId, cast->oid, 0},
													false)),
						errdetail("It is local to this node."), errhint(PAXOS_CAST_HINT)));
	if (paxos_extension_id(paxos_extension_of(CastRelationId, cast->oid)) != 0)
		return;
	if (paxos_extension_trusted(CastRelationId, cast->oid))
		paxos_ddl_ask_extensions(list_make1_oid(paxos_extension_of(CastRelationId, cast->oid)));
	paxos_ddl_ask(
		psprintf("SELECT $4::text WHERE NOT EXISTS (SELECT FROM pg_cast"
				 " WHERE (castsource, casttarget, castmethod, castcontext) = (%s, %s, '%c', '%c'))",
				 type_query(cast->castsource), type_query(cast->casttarget), cast->castmethod,
				 cast->castcontext),
		psprintf("the cast from %s to %s is missing or differs",
				 format_type_be_qualified(cast->castsource),
				 format_type_be_qualified(cast->casttarget)),
		"Create the cast on every node.");
}

void
paxos_ddl_ask_roles(List *roles)
{
	const char *params[4];
	List *committed = NIL;
	ListCell *lc;

	foreach (lc, roles)
	{
		if (paxos_replicated_role(lfirst(lc), NULL) == NULL ||
			!paxos_needs_uncommitted_role(lfirst(lc), NULL))
			committed = lappend(committed, lfirst(lc));
	}
	if (committed == NIL)
		return;
	params[3] = names_as_text(committed);
	(void) ask_members(
		"SELECT paxos.check_roles($1::pg_catalog.uuid, $2::int, $3::int, $4::text[])", params,
		lengthof(params),
		paxos_database_replicated()
			? "To replicate a local role, run ALTER ROLE on it here as a superuser."
			: "Roles are not replicated.  Create the role on that node.");
}

void
paxos_ddl_ask_namesakes(List *roles)
{
	const char *params[4];

	params[3] = names_as_text(roles);
	(void) ask_members(
		"SELECT min(format('role \"%s\" is a superuser there, and not here', rolname))"
		" FROM (SELECT $1::uuid, $2::int, $3::int) AS sender, pg_roles"
		" WHERE rolsuper AND rolname = ANY ($4::name[])",
		params, lengthof(params),
		"Give the role the same attributes on all nodes, or issue the statement as a superuser.");
}

void
paxos_ddl_ask_about_role(const char *query, const char *role, const char *hint)
{
	paxos_ddl_ask(query, role, hint);
}

static void
ask_query(const char *query, const char *argument, const char *hint, bool was_tried)
{
	const char *params[4];

	params[3] = argument;
	(void) ask(psprintf("SELECT (%s) FROM (SELECT $1::uuid, $2::int, $3::int) AS sender", query),
			   params, lengthof(params), hint, was_tried);
}

void
paxos_ddl_ask(const char *query, const char *argument, const char *hint)
{
	ask_query(query, argument, hint, false);
}

void
paxos_ddl_ask_for_same(const char *query, const char *argument, const char *hint)
{
	ask_query(query, argument, hint, true);
}

PG_FUNCTION_INFO_V1(paxos_sql_check_extensions);

/* paxos.check_extensions(cluster, version, sender, extensions) */
Datum
paxos_sql_check_extensions(PG_FUNCTION_ARGS)
{
	ArrayType *array;
	Datum *values;
	int n;

	(void) paxos_peer_check(fcinfo, NULL);
	if (PG_ARGISNULL(3))
		ereport(ERROR,
				(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("extensions must not be null")));
	array = PG_GETARG_ARRAYTYPE_P(3);
	if (ARR_NDIM(array) != 1 || array_contains_nulls(array) ||
		ArrayGetNItems(1, ARR_DIMS(array)) % 3 != 0)
		ereport(ERROR, (errcode(ERRCODE_ARRAY_SUBSCRIPT_ERROR),
						errmsg("extensions must be a one-dimensional array of names, versions and "
							   "schemas")));
	deconstruct_array(array, TEXTOID, -1, false, TYPALIGN_INT, &values, NULL, &n);
	for (int i = 0; i < n; i += 3)
	{
		char *name = TextDatumGetCString(values[i]);
		char *wanted_version = TextDatumGetCString(values[i + 1]);
		char *wanted_schema = TextDatumGetCString(values[i + 2]);
		char *version;
		char *schema;
		char *lack = NULL;

		if (!paxos_extension_look_up(name, &version, &schema) || schema == NULL)
			lack = psprintf("extension \"%s\" does not exist", name);
		else if (strcmp(paxos_extension_compared_version(name, version), wanted_version) != 0)
			lack = psprintf("extension \"%s\" has version %s there, and %s here", name, version,
							wanted_version);
		else if (strcmp(schema, wanted_schema) != 0)
			lack = psprintf("extension \"%s\" is in schema \"%s\" there, and in \"%s\" here", name,
							schema, wanted_schema);
		if (lack != NULL)
			PG_RETURN_TEXT_P(cstring_to_text(lack));
	}
	PG_RETURN_NULL();
}
