/*
 * copied_functions.c
 *	  The local functions that triggers on consensus tables have from before version 1.5.
 *
 * CREATE TRIGGER used to copy its function, and each node could then change its copy.  Once all members run 1.5, a worker
 * makes such a function a replicated object if every member says that its triggers have the same one.  Otherwise nobody
 * knows which is right, so an alarm stands until CREATE OR REPLACE FUNCTION, which replicates it (ddl/origin/object_statement.c).
 *
 * State: in the learner, when it has last started the worker.
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xact.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "postmaster/bgworker.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/regproc.h"
#include "utils/snapmgr.h"

#include "base/alarm.h"
#include "base/clusters.h"
#include "base/database_worker.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/subtransaction.h"
#include "base/version.h"
#include "base/worker.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "ddl/origin/copied_functions.h"
#include "ddl/origin/members.h"
#include "ddl/origin/object.h"

/* A member that comes back compares at once, so the others need not do so often. */
#define FIRST_INTERVAL_US (UINT64CONST(5) * 1000 * 1000)
#define LAST_INTERVAL_US (UINT64CONST(600) * 1000 * 1000)

/* The triggers of users on consensus tables. */
#define TRIGGERS                                                                   \
	" FROM pg_trigger t JOIN paxos.tables ON relid = tgrelid AND NOT tgisinternal" \
	" JOIN pg_proc p ON p.oid = tgfoid"

#define TRIGGER_ID "table_id || ' ' || tgname"
#define FUNCTION_DIGEST                                                                                        \
	"encode(sha256(convert_to(pg_get_functiondef(p.oid) || pg_get_userbyid(proowner) ||"                       \
	" ARRAY(SELECT unnest(coalesce(proacl, acldefault('f', proowner)))::text COLLATE \"C\" ORDER BY 1)::text," \
	" getdatabaseencoding())), 'hex')"

PGDLLEXPORT void paxos_copied_functions_main(Datum arg);

bool
paxos_is_copied_function(const ObjectAddress *object)
{
	ListCell *lc;
	int64 id;

	if (object->classId != ProcedureRelationId || object->objectId < FirstNormalObjectId ||
		paxos_object_id(object->classId, object->objectId) != 0 ||
		OidIsValid(getExtensionOfObject(object->classId, object->objectId)))
		return false;
	foreach (lc, paxos_object_uses(list_make1((ObjectAddress *) object)))
	{
		const PaxosUse *use = lfirst(lc);

		if (paxos_use_is_of_trigger_function(use) &&
			paxos_object_place(&use->user, &id) == PAXOS_PLACE_TABLE)
			return true;
	}
	return false;
}

static List *
copied_functions(void)
{
	List *functions = NIL;
	ListCell *lc;

	foreach (lc, paxos_ddl_texts("SELECT DISTINCT tgfoid::text" TRIGGERS " ORDER BY 1", 0, NULL,
								 NULL, NULL))
	{
		if (paxos_is_copied_function(&(ObjectAddress){ProcedureRelationId, atooid(lfirst(lc)), 0}))
			functions = lappend_oid(functions, atooid(lfirst(lc)));
	}
	return functions;
}

/* Raises an error if a member has another function for one of its triggers.  Does nothing while one does not answer. */
static void
adopt(void *function)
{
	Oid oid = *(Oid *) function;
	List *digests = paxos_ddl_texts_of("SELECT json_object_agg(" TRIGGER_ID ", " FUNCTION_DIGEST
									   ")::text" TRIGGERS " WHERE p.oid = $1 GROUP BY p.oid",
									   oid);
	bool all_agree = false;
	char *other =
		digests == NIL
			? NULL
			: paxos_ddl_first_dissent("SELECT NOT EXISTS (SELECT" TRIGGERS
									  " JOIN json_each_text($4::json) ON key = " TRIGGER_ID
									  " WHERE value <> " FUNCTION_DIGEST
									  ") FROM (SELECT $1::uuid, $2::int, $3::int) AS sender",
									  linitial(digests), &all_agree);

	if (other != NULL)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("differs on node \"%s\"", other)));
	if (all_agree)
		(void) paxos_object_adopt_function(oid, false);
}

void
paxos_copied_functions_main(Datum arg)
{
	StringInfoData left;
	List *functions;
	ListCell *lc;

	paxos_cluster_use(DatumGetInt32(arg));
	pqsignal(SIGTERM, die);
	BackgroundWorkerUnblockSignals();
	BackgroundWorkerInitializeConnection(paxos_database, NULL, BGWORKER_BYPASS_ALLOWCONN);
	paxos_worker_secure();
	initStringInfo(&left);
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	MemoryContextSwitchTo(TopMemoryContext);
	functions = copied_functions();
	foreach (lc, functions)
	{
		Oid function = lfirst_oid(lc);
		char *name = format_procedure(function);
		ErrorData *error = paxos_catch_error(adopt, &function);

		if (error != NULL)
			appendStringInfo(&left, "%s%s: %s", left.len > 0 ? "; " : "", name, error->message);
		paxos_database_worker_commit();
	}
	if (left.len > 0)
		paxos_alarm_raise(PAXOS_ALARM_TRIGGER_FUNCTIONS, 0, left.data);
	else
		(void) paxos_alarm_clear(PAXOS_ALARM_TRIGGER_FUNCTIONS, 0);
	PopActiveSnapshot();
	CommitTransactionCommand();
}

bool
paxos_copied_functions_look(void)
{
	static px_usec due_at = 0;
	static px_usec interval_us = FIRST_INTERVAL_US;

	if (paxos_version_in_use() < PAXOS_VERSION_1_5)
		return true;
	if (copied_functions() == NIL)
	{
		(void) paxos_alarm_clear(PAXOS_ALARM_TRIGGER_FUNCTIONS, 0);
		return false;
	}
	if ((paxos_now_us() >= due_at || paxos_alarm_stands(PAXOS_ALARM_TRIGGER_FUNCTIONS)) &&
		paxos_worker_launch("paxos adoption", "paxos_copied_functions_main"))
	{
		due_at = paxos_now_us() + interval_us;
		interval_us = Min(2 * interval_us, LAST_INTERVAL_US);
	}
	return true;
}
