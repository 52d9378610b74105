/*
 * amcheck.c
 *	  paxos_amcheck(): the heaps and B-tree indexes of consensus tables, checked on all nodes.
 *
 * pg_amcheck skips tables whose access method is not "heap", and their indexes.  verify_heapam() rejects them, although their
 * files are heaps.  So while it runs, this process's description of the table names the heap as its access method.
 *
 * All members check the same table at the same time, each in a transaction of its own (indexes/member_calls.c).  The table is
 * locked ACCESS SHARE.
 *
 * No state.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/pg_am.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "acceptor/caller.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/subtransaction.h"
#include "ddl/deparse/query.h"
#include "indexes/member_calls.h"
#include "net/node_ids.h"
#include "session/wait.h"
#include "tables/missing.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_amcheck);
PG_FUNCTION_INFO_V1(paxos_sql_check_storage);

/* Of one heap. */
#define MOST_PROBLEMS "100"

#define CATCH_UP_US UINT64CONST(10000000)

/* Versions before 1.3 lack verify_heapam(), so a function of that name could be anybody's. */
static const char *const schema_query =
	"SELECT extnamespace::regnamespace::text FROM pg_extension"
	" WHERE extname = 'amcheck' AND extversion NOT IN ('1.0', '1.1', '1.2')";

/* The arguments have the exact types, so no other function of these names can be chosen. */
#define HEAP_QUERY                                                                                                \
	"SELECT concat_ws(', ', 'block ' || blkno::text, 'offset ' || offnum::text, 'column ' || (attnum + 1)::text)" \
	" || ': ' || msg FROM %s.verify_heapam($1::regclass, false, true, 'none'::text, NULL::bigint, NULL::bigint)"  \
	" LIMIT " MOST_PROBLEMS
#define INDEX_QUERY "SELECT ''::text FROM %s.bt_index_check($1::regclass, %s)"

static const char *const indexes_query =
	"SELECT indexrelid::text FROM pg_index JOIN pg_class c ON c.oid = indexrelid"
	" WHERE indrelid = $1 AND indisvalid AND indisready AND relam = " CppAsString2(
		BTREE_AM_OID) " ORDER BY indexrelid";

/* ---- on each node ---- */

typedef struct Check
{
	const char *schema; /* of amcheck, quoted */
	bool heapallindexed;
	Oid relid; /* what is checked now */
	List *found;
	ArrayBuildState *problems;
} Check;

static const char *
amcheck_schema(void)
{
	List *schemas = paxos_ddl_texts(schema_query, 0, NULL, NULL, NULL);

	if (schemas == NIL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("extension \"amcheck\" is not installed, or is older than version 1.3"),
				 errhint("Run CREATE EXTENSION amcheck, or ALTER EXTENSION amcheck UPDATE.")));
	return linitial(schemas);
}

static void
check_heap(void *arg)
{
	Check *check = arg;
	Relation rel = table_open(check->relid, AccessShareLock);
	Oid method = rel->rd_rel->relam;

	AcceptInvalidationMessages();
	PG_TRY();
	{
		rel->rd_rel->relam = HEAP_TABLE_AM_OID;
		check->found = paxos_ddl_texts_of(psprintf(HEAP_QUERY, check->schema), check->relid);
	}
	PG_FINALLY();
	{
		rel->rd_rel->relam = method;
	}
	PG_END_TRY();
	table_close(rel, NoLock);
}

static void
check_index(void *arg)
{
	const Check *check = arg;

	(void) paxos_ddl_texts_of(
		psprintf(INDEX_QUERY, check->schema, check->heapallindexed ? "true" : "false"),
		check->relid);
}

/* Damage makes PostgreSQL raise an internal error.  After any other, the result is unknown. */
static void
run_check(Check *check, void (*function)(void *arg), Oid relid)
{
	ErrorData *error;
	ListCell *lc;

	check->relid = relid;
	check->found = NIL;
	error = paxos_catch_error(function, check);
	if (error != NULL && ERRCODE_TO_CATEGORY(error->sqlerrcode) != ERRCODE_INTERNAL_ERROR)
		ReThrowError(error);
	if (error != NULL)
		check->found = list_make1(error->message);
	foreach (lc, check->found)
		accumArrayResult(
			check->problems,
			CStringGetTextDatum(psprintf("%s: %s", get_rel_name(relid), (char *) lfirst(lc))),
			false, TEXTOID, CurrentMemoryContext);
}

static void
check_table(Check *check, Oid relid)
{
	Relation rel = table_open(relid, AccessShareLock);
	Oid toast = rel->rd_rel->reltoastrelid;
	ListCell *lc;

	table_close(rel, NoLock);
	run_check(check, check_heap, relid);
	foreach (lc, paxos_ddl_texts_of(indexes_query, relid))
		run_check(check, check_index, atooid(lfirst(lc)));
	if (OidIsValid(toast))
		check_table(check, toast);
}

/* paxos.check_storage(cluster, version, sender, applied, table_id, heapallindexed): null on a witness */
Datum
paxos_sql_check_storage(PG_FUNCTION_ARGS)
{
	Check check = {0};
	Oid relid;

	if (paxos_witness)
		PG_RETURN_NULL();
	(void) paxos_called_begin(fcinfo, 6);
	if (!paxos_applied_in_time(paxos_arg_u64(fcinfo, 3, "applied"), paxos_now_us() + CATCH_UP_US))
		ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW), errmsg("it has not caught up")));
	AcceptInvalidationMessages();
	relid = paxos_table_relid(PG_GETARG_INT64(4));
	if (!OidIsValid(relid))
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_TABLE), errmsg("the table has been dropped")));
	check.schema = amcheck_schema();
	check.heapallindexed = PG_GETARG_BOOL(5);
	check.problems = initArrayResult(TEXTOID, CurrentMemoryContext, false);
	check_table(&check, relid);
	PG_RETURN_DATUM(makeArrayResult(check.problems, CurrentMemoryContext));
}

/* ---- the caller ---- */

static List *
tables_to_check(FunctionCallInfo fcinfo)
{
	List *relids = NIL;
	ListCell *lc;

	if (PG_ARGISNULL(0))
	{
		foreach (lc, paxos_ddl_texts("SELECT relid::oid::text FROM paxos.tables ORDER BY table_id",
									 0, NULL, NULL, NULL))
			relids = lappend_oid(relids, atooid(lfirst(lc)));
		return relids;
	}
	if (get_rel_name(PG_GETARG_OID(0)) == NULL)
		paxos_raise_missing_table(PG_GETARG_OID(0));
	if (paxos_table_id(PG_GETARG_OID(0)) == 0)
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
						errmsg("\"%s\" is not a consensus table", get_rel_name(PG_GETARG_OID(0)))));
	return find_all_inheritors(PG_GETARG_OID(0), NoLock, NULL);
}

static void
put_result(ReturnSetInfo *rsinfo, const PaxosMemberCall *call, Oid relid)
{
	bool is_known = call->message == NULL;
	Datum values[] = {Int32GetDatum(paxos_shown_id(call->member->node)),
					  CStringGetTextDatum(call->member->name), ObjectIdGetDatum(relid), 0, 0};
	bool nulls[] = {false, false, false, !is_known, false};

	if (is_known && call->values[0] == NULL)
		return;
	if (is_known)
	{
		values[3] = BoolGetDatum(strcmp(call->values[0], "{}") == 0);
		values[4] = OidInputFunctionCall(F_ARRAY_IN, call->values[0], TEXTOID, -1);
	}
	else
	{
		Datum why = CStringGetTextDatum(psprintf("not checked: %s", call->message));

		values[4] = PointerGetDatum(construct_array(&why, 1, TEXTOID, -1, false, TYPALIGN_INT));
	}
	tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
}

/* A member that has not answered, or lags, is not asked again. */
static bool
is_given_up(const PaxosMemberCall *call)
{
	return call->message != NULL &&
		   (call->sqlstate == 0 || call->sqlstate == ERRCODE_CANNOT_CONNECT_NOW);
}

/* paxos_amcheck(tbl regclass, heapallindexed boolean): a row for each table and member */
Datum
paxos_amcheck(PG_FUNCTION_ARGS)
{
	const char *params[3];
	List *calls;
	ListCell *lt;
	ListCell *lc;

	paxos_require_preload();
	paxos_require_tables();
	(void) amcheck_schema();
	InitMaterializedSRF(fcinfo, 0);
	calls = paxos_calls_new(paxos_node_members(), "amcheck");
	params[0] = psprintf(UINT64_FORMAT, paxos_applied_here());
	params[2] = !PG_ARGISNULL(1) && PG_GETARG_BOOL(1) ? "true" : "false";
	foreach (lt, tables_to_check(fcinfo))
	{
		int64 table_id = paxos_table_id(lfirst_oid(lt));

		if (table_id == 0 || !RELKIND_HAS_STORAGE(get_rel_relkind(lfirst_oid(lt))))
			continue;
		params[1] = psprintf(INT64_FORMAT, table_id);
		foreach (lc, calls)
		{
			if (!is_given_up(lfirst(lc)))
				paxos_call_send(lfirst(lc), "SELECT paxos.check_storage($1, $2, $3, $4, $5, $6)",
								lengthof(params), params);
		}
		while (paxos_calls_next(calls) != NULL)
			;
		foreach (lc, calls)
			put_result((ReturnSetInfo *) fcinfo->resultinfo, lfirst(lc), lfirst_oid(lt));
	}
	paxos_calls_close(calls);
	return (Datum) 0;
}
