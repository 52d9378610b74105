/*
 * list.c
 *	  pg_prepared_xacts: the prepared transactions of PostgreSQL, and those of the cluster.
 *
 * The view's call of pg_prepared_xact() is replaced when a query is planned (hooks/call_rewrite.c).
 *
 * A transaction manager forgets a branch that it does not find.  So the list takes a read index whatever
 * paxos.read_consistency says, and relies on no clock.  A node that cannot get one raises an error.
 *
 * The other databases of a replicated server are asked by database workers.  They must not make the list fail, so one that has no read
 * index within an election timeout shows what this node has applied.  One that cannot be asked shows its pins, without owners.
 *
 * No state.
 */
#include "postgres.h"

#include "access/twophase.h"
#include "access/xlog.h"
#include "commands/dbcommands.h"
#include "executor/executor.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "storage/proc.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/timestamp.h"

#include "base/builtin_call.h"
#include "base/compat.h"
#include "base/database_worker.h"
#include "base/error.h"
#include "base/places.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/subtransaction.h"
#include "prepared/list.h"
#include "prepared/table.h"
#include "replicated/pins.h"
#include "replicated/server.h"
#include "roles/ddl_pause.h"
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

static List *
add_xact(List *xacts, const char *gid, TimestampTz time, Oid owner, Oid database)
{
	PaxosPreparedXact *xact;

	if (paxos_gid_is_hidden(gid))
		return xacts;
	xact = palloc_object(PaxosPreparedXact);
	*xact = (PaxosPreparedXact){.time = time, .owner = owner, .database = database};
	strlcpy(xact->gid, gid, sizeof(xact->gid));
	return lappend(xacts, xact);
}

static List *
prepared_here(void)
{
	List *xacts = NIL;
	ListCell *lc;

	foreach (lc, paxos_prepared_all())
	{
		const PaxosPreparation *as = &((const PaxosPrepared *) lfirst(lc))->as;

		xacts = add_xact(xacts, as->gid, as->time, paxos_prepared_owner(as), MyDatabaseId);
	}
	return xacts;
}

/* ---- other databases ---- */

/* InvalidOid if the cluster has no database, or this one. */
static Oid
other_database_of(int cluster)
{
	PaxosDatabasePlace place = {0};

	if (cluster == PAXOS_ROOT && paxos_server_is_whole())
		place.database = get_database_oid(paxos_cluster_database(PAXOS_ROOT), true);
	else if (!paxos_place_get(cluster, &place))
		return InvalidOid;
	return place.database != MyDatabaseId ? place.database : InvalidOid;
}

bool
paxos_is_prepared_elsewhere(const char *gid)
{
	for (int cluster = 0; cluster < PaxosAllClusters(); cluster++)
	{
		ListCell *lc;

		foreach (lc, OidIsValid(other_database_of(cluster)) ? paxos_pins_in(cluster) : NIL)
		{
			if (strcmp(((const PaxosPinned *) lfirst(lc))->gid, gid) == 0)
				return true;
		}
	}
	return false;
}

/* Runs in a database worker.  Returns the structs in hex. */
static char *
list_there(const void *argument)
{
	StringInfoData hex;
	ListCell *lc;

	(void) paxos_caught_up_in_time(paxos_now_us() + ((px_usec) paxos_election_timeout_ms * 1000));
	LockTimeout = paxos_election_timeout_ms; /* a snapshot can have begun meanwhile */
	initStringInfo(&hex);
	foreach (lc, prepared_here())
	{
		char digits[2 * sizeof(PaxosPreparedXact)];

		(void) hex_encode(lfirst(lc), sizeof(PaxosPreparedXact), digits);
		appendBinaryStringInfo(&hex, digits, sizeof(digits));
	}
	return hex.data;
}

typedef struct Asking
{
	int cluster;
	List *xacts;
} Asking;

static void
ask(void *arg)
{
	Asking *asking = arg;
	const Size size = 2 * sizeof(PaxosPreparedXact);

	for (const char *hex = paxos_database_worker_call_in(asking->cluster, list_there, NULL, 0);
		 *hex != '\0'; hex += size)
	{
		asking->xacts = lappend(asking->xacts, palloc_object(PaxosPreparedXact));
		(void) hex_decode(hex, size, llast(asking->xacts));
	}
}

/* Returns false if the database is coming, going or being loaded, or no worker is free. */
static bool
has_answered(Asking *asking)
{
	ErrorData *error;

	if (paxos_witness || RecoveryInProgress() || IsInParallelMode() ||
		!paxos_has_data_of(asking->cluster) ||
		pg_atomic_read_u32(&paxos_shared_of(asking->cluster)->loading_pid) != 0)
		return false;
	error = paxos_catch_error(ask, asking);
	if (error != NULL && error->sqlerrcode == ERRCODE_QUERY_CANCELED)
		ReThrowError(error);
	return error == NULL;
}

List *
paxos_prepared_elsewhere(void)
{
	List *xacts = NIL;

	for (int cluster = 0; cluster < PaxosAllClusters(); cluster++)
	{
		Oid database = other_database_of(cluster);
		List *pinned = OidIsValid(database) ? paxos_pins_in(cluster) : NIL;
		Asking asking = {cluster};
		ListCell *lc;

		if (OidIsValid(database) && (max_prepared_xacts > 0 || pinned != NIL) &&
			has_answered(&asking))
		{
			xacts = list_concat(xacts, asking.xacts);
			continue;
		}
		foreach (lc, pinned)
		{
			const PaxosPinned *one = lfirst(lc);

			xacts = add_xact(xacts, one->gid, one->since, InvalidOid, database);
		}
	}
	return xacts;
}

/* ---- the view ---- */

/* They have no transaction ID until they commit, and then another on each node. */
static void
add_rows(ReturnSetInfo *set, const List *xacts)
{
	ListCell *lc;

	foreach (lc, xacts)
	{
		const PaxosPreparedXact *xact = lfirst(lc);
		Datum values[COLUMNS] = {0};
		bool nulls[COLUMNS] = {[COLUMN_TRANSACTION] = true};

		values[COLUMN_GID] = CStringGetTextDatum(xact->gid);
		values[COLUMN_PREPARED] = TimestampTzGetDatum(xact->time);
		values[COLUMN_OWNER] = ObjectIdGetDatum(xact->owner);
		values[COLUMN_DATABASE] = ObjectIdGetDatum(xact->database);
		tuplestore_putvalues(set->setResult, set->setDesc, values, nulls);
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
	add_rows(set, prepared_here());
	add_rows(set, paxos_prepared_elsewhere());
	return (Datum) 0;
}

void
paxos_prepared_replace(FuncExpr *call)
{
	call->funcid = paxos_internal_function("prepared_xact", 0, NULL);
}
