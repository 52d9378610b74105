/*
 * list.c
 *	  pg_prepared_xacts: the prepared transactions of PostgreSQL, and those of the cluster.
 *
 * The view's call of pg_prepared_xact() is replaced when a query is planned (hooks/call_rewrite.c).
 *
 * A transaction manager forgets a branch that it does not find.  So the list takes a read index whatever
 * paxos.read_consistency says, and relies on no clock.  A node that cannot get one raises an error.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xlog.h"
#include "executor/executor.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/timestamp.h"

#include "base/builtin_call.h"
#include "base/compat.h"
#include "base/places.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "prepared/list.h"
#include "prepared/table.h"
#include "replicated/pins.h"
#include "session/wait.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_prepared_xact);

enum
{
	COLUMN_TRANSACTION,
	COLUMN_GID,
	COLUMN_PREPARED,
	COLUMN_OWNER,
	COLUMN_DATABASE,
	COLUMNS
};

/* The rows of pg_prepared_xact(), as HeapTupleHeader. */
static List *
local_rows(void)
{
	LOCAL_FCINFO(fcinfo, 0);
	ReturnSetInfo set = {.type = T_ReturnSetInfo,
						 .econtext = CreateStandaloneExprContext(),
						 .allowedModes = SFRM_ValuePerCall};
	FmgrInfo function;
	List *rows = NIL;

	fmgr_info(F_PG_PREPARED_XACT, &function);
	InitFunctionCallInfoData(*fcinfo, &function, 0, InvalidOid, NULL, (Node *) &set);
	for (;;)
	{
		Datum row = FunctionCallInvoke(fcinfo);

		if (set.isDone != ExprMultipleResult)
			break;
		rows = lappend(rows, DatumGetHeapTupleHeader(row));
	}
	FreeExprContext(set.econtext, true);
	return rows;
}

bool
paxos_is_prepared_locally(const char *gid)
{
	ListCell *lc;

	foreach (lc, local_rows())
	{
		bool isnull;

		if (strcmp(TextDatumGetCString(GetAttributeByNum(lfirst(lc), COLUMN_GID + 1, &isnull)),
				   gid) == 0)
			return true;
	}
	return false;
}

bool
paxos_prepared_possible(void)
{
	if (paxos_shared == NULL || !paxos_extension_here())
		return false;
	return paxos_member_here() || paxos_membership_here() > PAXOS_FORMING;
}

void
paxos_prepared_catch_up(void)
{
	paxos_require_tables();
	(void) paxos_wait_read_index();
}

/* They have no transaction ID until they commit, and then another on each node. */
static void
add_replicated(ReturnSetInfo *set)
{
	ListCell *lc;

	foreach (lc, paxos_prepared_all())
	{
		const PaxosPrepared *entry = lfirst(lc);
		Datum values[COLUMNS] = {0};
		bool nulls[COLUMNS] = {[COLUMN_TRANSACTION] = true};

		values[COLUMN_GID] = CStringGetTextDatum(entry->as.gid);
		values[COLUMN_PREPARED] = TimestampTzGetDatum(entry->as.time);
		values[COLUMN_OWNER] = ObjectIdGetDatum(paxos_prepared_owner(&entry->as));
		values[COLUMN_DATABASE] = ObjectIdGetDatum(MyDatabaseId);
		tuplestore_putvalues(set->setResult, set->setDesc, values, nulls);
	}
}

/* As far as this node has applied their logs, and without owners.  DROP DATABASE looks for them (paxos.check_drop()). */
static void
add_of_further_databases(ReturnSetInfo *set)
{
	for (int cluster = paxos_n_clusters; cluster < PaxosAllClusters(); cluster++)
	{
		PaxosDatabasePlace place;
		ListCell *lc;

		if (!paxos_place_get(cluster, &place) || place.database == MyDatabaseId)
			continue;
		foreach (lc, paxos_pins_in(cluster))
		{
			const PaxosPinned *one = lfirst(lc);
			Datum values[COLUMNS] = {0};
			bool nulls[COLUMNS] = {[COLUMN_TRANSACTION] = true, [COLUMN_OWNER] = true};

			values[COLUMN_GID] = CStringGetTextDatum(one->gid);
			values[COLUMN_PREPARED] = TimestampTzGetDatum(one->since);
			values[COLUMN_DATABASE] = ObjectIdGetDatum(place.database);
			tuplestore_putvalues(set->setResult, set->setDesc, values, nulls);
		}
	}
}

/* paxos.prepared_xact() */
Datum
paxos_prepared_xact(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *set = (ReturnSetInfo *) fcinfo->resultinfo;
	ListCell *lc;

	paxos_builtin_check_execute(F_PG_PREPARED_XACT);

	/* Neither can finish one.  A physical standby shows what it has replayed, and a witness has none. */
	if (!RecoveryInProgress() && !paxos_witness && paxos_prepared_possible())
		paxos_prepared_catch_up();
	InitMaterializedSRF(fcinfo, 0);
	foreach (lc, local_rows())
	{
		HeapTupleHeader row = lfirst(lc);

		tuplestore_puttuple(set->setResult, &(HeapTupleData){
												.t_len = HeapTupleHeaderGetDatumLength(row),
												.t_data = row,
											});
	}
	add_replicated(set);
	add_of_further_databases(set);
	return (Datum) 0;
}

void
paxos_prepared_replace(FuncExpr *call)
{
	call->funcid = paxos_internal_function("prepared_xact", 0, NULL);
}
