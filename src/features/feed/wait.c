/*
 * wait.c
 *	  paxos_wait(): a session sleeps until a table has been changed on its node.
 *
 * What it returns is for the next call: the last position in the log that can be seen by then.  A
 * statement that waits has a snapshot, and so holds back vacuum; therefore it ends after a while,
 * whatever the caller has asked for.
 *
 * No state.
 */
#include "postgres.h"

#include "fmgr.h"
#include "miscadmin.h"
#include "utils/inval.h"
#include "utils/timestamp.h"

#include "base/shmem.h"
#include "base/sql_function.h"
#include "feed/change_wait.h"
#include "feed/position.h"
#include "keyed/functions.h"
#include "session/wait_state.h"
#include "tables/readable.h"
#include "tables/recorded.h"
#include "tables/table.h"
#include "writeset/capture.h"

PG_FUNCTION_INFO_V1(paxos_wait);

px_usec
paxos_wait_us(const Interval *wait)
{
	if (wait->month > 0 || wait->day > 0 || wait->time > (int64) PAXOS_LONGEST_WAIT_US)
		return PAXOS_LONGEST_WAIT_US;
	return wait->month < 0 || wait->day < 0 || wait->time < 0 ? 0 : (px_usec) wait->time;
}

/* paxos_wait(tbl regclass, since bigint, wait interval) */
Datum
paxos_wait(PG_FUNCTION_ARGS)
{
	int64 position;
	px_usec deadline;
	int64 table_id;
	Oid relid;
	bool waits;

	paxos_api_begin_read("paxos_wait()");
	if (paxos_capture_current() != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
				 errmsg("paxos_wait() cannot run in a transaction that has changed or locked "
						"consensus tables"),
				 errdetail("Other transactions would be blocked during the wait."),
				 errhint("Call it in an autocommit statement.")));
	paxos_require_argument(fcinfo, 0, "table");
	table_id = paxos_feed_table_id(PG_GETARG_OID(0));
	paxos_require_select(PG_GETARG_OID(0), false);
	deadline = paxos_now_us() +
			   (PG_ARGISNULL(2) ? PAXOS_LONGEST_WAIT_US : paxos_wait_us(PG_GETARG_INTERVAL_P(2)));

	/* bells know slots alone; what another cluster has given says nothing here */
	position = PG_ARGISNULL(1) ? 0 : PG_GETARG_INT64(1);
	position =
		PG_ARGISNULL(1) || !paxos_position_hear(&position) ? -1 : Max(position - paxos_leap(), -1);
	waits = paxos_waits_begin(PAXOS_WAIT_CHANGE, table_id);
	(void) paxos_change_wait_wait(table_id, &position, deadline);
	paxos_waits_end(waits);

	/* The change may be younger than a REVOKE. */
	AcceptInvalidationMessages();
	relid = paxos_table_relid(table_id);
	if (OidIsValid(relid))
		paxos_require_select(relid, false);
	PG_RETURN_INT64(paxos_position_say(paxos_leap() + position));
}
