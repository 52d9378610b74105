/*
 * lock.c
 *	  paxos_lock(), paxos_unlock() and paxos_holds(): locks that exclude sessions, on all nodes.
 *
 * Owns: these functions.  Not its business: the queue of a lock and waiting in it (leases/lock_request.c), sessions
 * and their promises (leases/session.h), what a transaction does with a token (leases/fence.c).
 *
 * State: none outside of the tables.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/jsonb.h"
#include "utils/snapmgr.h"

#include "base/error.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "keyed/functions.h"
#include "leases/lock_queue.h"
#include "leases/lock_request.h"
#include "leases/session.h"
#include "session/wait.h"
#include "tables/table.h"
#include "values/value_check.h"

/* In bytes: an index entry has room for it. */
#define LONGEST_NAME 1000

PG_FUNCTION_INFO_V1(paxos_lock);
PG_FUNCTION_INFO_V1(paxos_unlock);
PG_FUNCTION_INFO_V1(paxos_holds);

static int32
places_wanted(FunctionCallInfo fcinfo)
{
	bool shared = !PG_ARGISNULL(3) && PG_GETARG_BOOL(3);
	int32 places = PG_ARGISNULL(4) ? 1 : PG_GETARG_INT32(4);

	if (places < 1)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("places must be 1 or more")));
	if (shared && places != 1)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("a shared lock cannot have a number of places")));
	return shared ? PG_INT32_MAX : places;
}

/*
 * paxos_lock(name text, wait interval, session bigint, shared boolean, places int, value jsonb,
 *			  stay boolean, delay interval)
 */
Datum
paxos_lock(PG_FUNCTION_ARGS)
{
	PaxosPlaceCall call = {.function = "paxos_lock()", .others_decided = paxos_command_decided};
	PaxosPlace *place = &call.place;
	px_usec wait = PG_ARGISNULL(1) ? PAXOS_LONGEST_WAIT_US : paxos_wait_us(PG_GETARG_INTERVAL_P(1));
	px_usec deadline = paxos_now_us() + wait;

	paxos_session_may_wait("paxos_lock()");
	paxos_require_argument(fcinfo, 0, "name");
	place->name = paxos_api_cstring(PG_GETARG_TEXT_PP(0));
	if (strlen(place->name) > LONGEST_NAME)
		ereport(
			ERROR,
			(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED), errmsg("name of a lock is too long"),
			 errdetail("It has %zu bytes; the limit is %d.", strlen(place->name), LONGEST_NAME)));
	if (paxos_lock_is_advisory(place->name))
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("\"%s\" is the name of an advisory lock", place->name),
						errhint("Call pg_advisory_lock(), or choose another name.")));
	place->places = places_wanted(fcinfo);
	if (!PG_ARGISNULL(5))
	{
		Jsonb *value = PG_GETARG_JSONB_P(5);

		call.value = JsonbToCString(NULL, &value->root, VARSIZE(value));
		(void) paxos_value_check_sent(JSONBOID, -1, JsonbPGetDatum(value), call.value);
	}
	call.stay = !PG_ARGISNULL(6) && PG_GETARG_BOOL(6);
	if (!PG_ARGISNULL(7))
		place->delay_ms = (int32) (paxos_wait_us(PG_GETARG_INTERVAL_P(7)) / 1000);
	if (pg_class_aclcheck(paxos_internal_relid("lock"), GetUserId(), ACL_INSERT) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_TABLE, "lock");
	place->session = paxos_session_use(!PG_ARGISNULL(2), PG_ARGISNULL(2) ? 0 : PG_GETARG_INT64(2));

	if (!paxos_place_take(&call, deadline))
		PG_RETURN_NULL();
	PG_RETURN_INT64(place->token);
}

/* What is not known here may have been taken on another node. */
static bool
find_place(int64 token, PaxosPlace *place, PaxosPlaceOwner *owner)
{
	for (int attempt = 0; attempt < 2; attempt++)
	{
		Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
		bool found = paxos_place_of_token(token, snapshot, place) &&
					 paxos_place_counts(place, snapshot, owner);

		UnregisterSnapshot(snapshot);
		if (found)
			return true;
		if (attempt == 0)
			(void) paxos_wait_read_index();
	}
	return false;
}

/*
 * The connection may have taken another role since it took the lock.  But the session user counts only where
 * SET ROLE is allowed: not in a SECURITY DEFINER function, nor in maintenance of another role's table.
 */
static bool
may_release(int64 session, const PaxosPlaceOwner *owner)
{
	Oid role = get_role_oid(owner->role, true);

	if (owner->connection && paxos_session_skips_role_check(session))
		return true;
	if (!OidIsValid(role))
		return superuser();
	return has_privs_of_role(GetUserId(), role) ||
		   (!InLocalUserIdChange() && !InSecurityRestrictedOperation() &&
			PaxosCanBecome(GetSessionUserId(), role));
}

/* paxos_unlock(token bigint) */
Datum
paxos_unlock(PG_FUNCTION_ARGS)
{
	PaxosPlace place;
	PaxosPlaceOwner owner;

	paxos_session_may_wait("paxos_unlock()");
	if (PG_ARGISNULL(0))
		PG_RETURN_NULL();
	while (find_place(PG_GETARG_INT64(0), &place, &owner))
	{
		if (!may_release(place.session, &owner))
			ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
							errmsg("permission denied for session that has this token"),
							errdetail("Another role has opened it.")));
		if (paxos_lock_is_advisory(place.name))
			ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
							errmsg("the lock with this token belongs to a connection"),
							errdetail("The connection would continue as if it held the lock."),
							errhint("Terminate the connection on its node with "
									"pg_terminate_backend(); label in paxos.locks says which "
									"process it is.")));
		if (paxos_place_release(&place, "paxos_unlock()"))
			PG_RETURN_BOOL(true);
		CHECK_FOR_INTERRUPTS(); /* another call has been there meanwhile */
	}
	PG_RETURN_BOOL(false);
}

/* paxos_holds(token bigint) */
Datum
paxos_holds(PG_FUNCTION_ARGS)
{
	if (PG_ARGISNULL(0))
		PG_RETURN_NULL();
	PG_RETURN_BOOL(paxos_token_holds(PG_GETARG_INT64(0), GetActiveSnapshot()));
}
