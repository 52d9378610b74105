/*
 * functions.c
 *	  The view paxos.stat_activity, paxos_cancel_backend() and paxos_terminate_backend().
 *
 * They work on a quarantined node, and without a majority.  The members are those that this node knows.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "activity/request.h"
#include "admin/member_change.h"
#include "base/error.h"
#include "base/require.h"
#include "base/shmem.h"
#include "net/node_ids.h"

PG_FUNCTION_INFO_V1(paxos_activity_reports);
PG_FUNCTION_INFO_V1(paxos_cancel_backend);
PG_FUNCTION_INFO_V1(paxos_terminate_backend);

static List *
known_members(void)
{
	paxos_require_database();
	paxos_require_started();
	if (paxos_membership_here() < PAXOS_JOINING || paxos_membership_here() == PAXOS_REMOVED)
		paxos_require_member();
	return paxos_node_members();
}

/* The errors of a connection can have addresses, and the names of files. */
static const char *
why_unanswered(const PaxosQuestion *answer)
{
	if (answer->sent && answer->sqlstate != 0)
		return psprintf("The node has answered: %s.", answer->error);
	return "The node has not answered.  The view paxos.cluster shows why.";
}

/* paxos.activity_reports(OUT node, OUT node_name, OUT is_local, OUT sessions) */
Datum
paxos_activity_reports(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;
	List *members = known_members();
	const PaxosQuestion *answers = paxos_request(members, PAXOS_REQUEST_SESSIONS, 0);
	ListCell *lc;

	InitMaterializedSRF(fcinfo, 0);
	foreach (lc, members)
	{
		const PaxosMember *member = lfirst(lc);
		const PaxosQuestion *answer = &answers[foreach_current_index(lc)];

		if (answer->error != NULL)
			ereport(WARNING, (errmsg("sessions on node \"%s\" are not shown", member->name),
							  errdetail_internal("%s", why_unanswered(answer))));
		else if (answer->values[0] != NULL)
			tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc,
								 (Datum[]){Int32GetDatum(paxos_shown_id(member->node)),
										   CStringGetTextDatum(member->name),
										   BoolGetDatum(member->node == paxos_shared->node_id),
										   CStringGetTextDatum(answer->values[0])},
								 (bool[]){false, false, false, false});
	}
	return (Datum) 0;
}

/* The first argument is a node id, or text with a name or an id. */
static PaxosMember *
member_argument(FunctionCallInfo fcinfo)
{
	PaxosMemberList *members = palloc0(sizeof(PaxosMemberList));
	Oid *types;
	int n_types;
	ListCell *lc;

	foreach (lc, known_members())
		members->m[members->n++] = *(PaxosMember *) lfirst(lc);
	(void) get_func_signature(fcinfo->flinfo->fn_oid, &types, &n_types);
	return paxos_members_find(members, types[0] == INT4OID ? psprintf("#%d", PG_GETARG_INT32(0))
														   : text_to_cstring(PG_GETARG_TEXT_PP(0)));
}

static bool
signal_backend(FunctionCallInfo fcinfo, PaxosRequest request)
{
	PaxosMember *member = member_argument(fcinfo);
	int pid = PG_GETARG_INT32(1);
	const PaxosQuestion *answer = paxos_request(list_make1(member), request, pid);

	if (answer->sent && answer->sqlstate == ERRCODE_INSUFFICIENT_PRIVILEGE)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE), errmsg_internal("%s", answer->error),
				 answer->detail != NULL ? errdetail_internal("%s", answer->detail) : 0,
				 errcontext("on node \"%s\"", member->name)));
	if (answer->error != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("could not signal process %d on node \"%s\"", pid, member->name),
				 errdetail_internal("%s", why_unanswered(answer)),
				 answer->sent && answer->sqlstate == 0
					 ? errhint("The signal may have been sent.  Look at paxos.stat_activity.")
					 : 0));
	if (answer->values[0] == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied to signal a process on node \"%s\"", member->name),
				 errdetail("Role \"%s\" is not replicated to that node.",
						   GetUserNameFromId(GetUserId(), false)),
				 errhint("Connect to that node, or use a replicated role or a superuser.")));
	if (answer->values[0][0] == 't')
		return true;

	/* PostgreSQL's own warning stays on its node. */
	if (answer->sent)
		ereport(WARNING, (errmsg("PID %d is not a PostgreSQL backend process on node \"%s\"", pid,
								 member->name)));
	return false;
}

Datum
paxos_cancel_backend(PG_FUNCTION_ARGS)
{
	PG_RETURN_BOOL(signal_backend(fcinfo, PAXOS_REQUEST_CANCEL));
}

Datum
paxos_terminate_backend(PG_FUNCTION_ARGS)
{
	PG_RETURN_BOOL(signal_backend(fcinfo, PAXOS_REQUEST_TERMINATE));
}
