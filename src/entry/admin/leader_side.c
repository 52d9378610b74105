/*
 * leader_side.c
 *	  What a member asks of the leader's server: to change the members, to hand leadership over
 *	  (protocol.md § 7).
 *
 * Owns: the way from the session that serves the member to the proposer of the same server.  Not its
 * business: how the proposer takes the request (proposer/configure.c).
 *
 * Volatile: one request in shared memory, written by the session that holds the heavyweight lock
 * for it.  A crash of anything loses a request, never half of a change.
 */
#include "postgres.h"

#include "funcapi.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "storage/lock.h"
#include "utils/builtins.h"

#include "acceptor/caller.h"
#include "acceptor/lock.h"
#include "admin/member_change.h"
#include "base/compat.h"
#include "base/shmem.h"
#include "base/sql_function.h"

PG_FUNCTION_INFO_V1(paxos_sql_configure);
PG_FUNCTION_INFO_V1(paxos_sql_transfer);

static void
set_configure_tag(LOCKTAG *tag)
{
	SET_LOCKTAG_ADVISORY(*tag, MyDatabaseId, 0, PAXOS_LOCK_CONFIGURE, PAXOS_LOCK_FIELD4);
}

/*
 * Which voters of the configuration this leader hears from, for the message of a
 * refusal.
 */
static char *
why_no_majority(const px_config *config)
{
	int voters = 0;
	int live = 0;
	StringInfoData away;

	initStringInfo(&away);
	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	for (int i = 0; i < config->n_members; i++)
	{
		bool open = false;

		if (!config->members[i].voter)
			continue;
		voters++;
		for (int j = 0; j < paxos_shared->n_peers; j++)
			if (paxos_shared->peers[j].node == config->members[i].node)
				open = paxos_shared->peers[j].open;
		if (open)
			live++;
		else
			appendStringInfo(&away, "%s%u", away.len > 0 ? ", " : "", config->members[i].node);
	}
	LWLockRelease(paxos_proposer_lock);
	return psprintf("only %d of the %d voters of the new configuration can be reached%s%s", live,
					voters, away.len > 0 ? ", not node " : "", away.data);
}

static void
withdraw_request(int code, Datum arg)
{
	LWLockAcquire(paxos_proposer_lock, LW_EXCLUSIVE);
	paxos_shared->configure.state = PAXOS_CONFIGURE_NONE;
	LWLockRelease(paxos_proposer_lock);
}

px_change_result
paxos_configure_here(px_slot base, px_bytes value, bool force, int patience_ms, px_slot *at)
{
	px_usec deadline = paxos_now_us() + (px_usec) patience_ms * 1000;
	volatile px_change_result result = PX_CHANGE_UNKNOWN;
	PaxosConfigure *c = &paxos_shared->configure;
	bool answered = false;

	*at = 0;
	PG_ENSURE_ERROR_CLEANUP(withdraw_request, (Datum) 0);
	{
		LWLockAcquire(paxos_proposer_lock, LW_EXCLUSIVE);
		c->request++;
		c->base = base;
		c->force = force;
		c->len = value.len;
		memcpy(c->value, value.data, value.len);
		c->waiter = PaxosMyProcNumber();
		c->state = PAXOS_CONFIGURE_WANTED;
		LWLockRelease(paxos_proposer_lock);
		paxos_wake_proposer();

		while (!answered && paxos_now_us() <= deadline)
		{
			LWLockAcquire(paxos_proposer_lock, LW_SHARED);
			answered = c->state == PAXOS_CONFIGURE_ANSWERED;
			if (answered)
			{
				result = c->result;
				*at = c->slot;
			}
			LWLockRelease(paxos_proposer_lock);
			if (!answered)
				paxos_change_await();
		}
	}
	PG_END_ENSURE_ERROR_CLEANUP(withdraw_request, (Datum) 0);
	withdraw_request(0, (Datum) 0);
	return result;
}

/*
 * paxos.configure(cluster, version, sender, base, configuration, force, patience_ms,
 *				   OUT result int, OUT slot bigint, OUT why text)
 *
 * Have a configuration chosen, if this node leads (px_configure); an empty one
 * only confirms that the one of slot 'base' is recorded by a majority.
 */
Datum
paxos_sql_configure(PG_FUNCTION_ARGS)
{
	Datum values[3] = {0};
	bool nulls[3] = {false, false, true};
	px_slot base;
	px_bytes value;
	px_value_view view;
	px_config config;
	bytea *bytes;
	int patience_ms;
	LOCKTAG tag;
	px_slot at = 0;
	px_change_result result = PX_CHANGE_BUSY;

	(void) paxos_peer_check(fcinfo, NULL);
	base = paxos_arg_u64(fcinfo, 3, "base");
	if (PG_ARGISNULL(4) || PG_ARGISNULL(5) || PG_ARGISNULL(6))
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
						errmsg("configuration, force and patience_ms must not be null")));
	bytes = PG_GETARG_BYTEA_PP(4);
	patience_ms = Max(0, Min(PG_GETARG_INT32(6), 3600 * 1000));
	value.data = (const uint8_t *) VARDATA_ANY(bytes);
	value.len = VARSIZE_ANY_EXHDR(bytes);
	memset(&config, 0, sizeof(config));
	if (value.len > PX_MAX_CONFIG_BYTES ||
		(value.len > 0 && (!px_value_open(value, &view) || !px_value_config(&view, 0, &config))))
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("the configuration is malformed")));

	set_configure_tag(&tag);
	if (LockAcquire(&tag, ExclusiveLock, false, true) != LOCKACQUIRE_NOT_AVAIL)
	{
		result = paxos_configure_here(base, value, PG_GETARG_BOOL(5), patience_ms, &at);
		(void) LockRelease(&tag, ExclusiveLock, false);
	}

	values[0] = Int32GetDatum(result);
	values[1] = Int64GetDatum((int64) at);
	if (result == PX_CHANGE_NO_MAJORITY)
	{
		values[2] = CStringGetTextDatum(why_no_majority(&config));
		nulls[2] = false;
	}
	return paxos_result_row(fcinfo, values, nulls);
}

/*
 * paxos.transfer(cluster, version, sender, node): the proposer, if it leads,
 * shall hand over to that node; 0: to the one that is furthest.  False: this
 * node does not lead.
 */
Datum
paxos_sql_transfer(PG_FUNCTION_ARGS)
{
	int32 node;
	bool leads;

	(void) paxos_peer_check(fcinfo, NULL);
	paxos_require_argument(fcinfo, 3, "node");
	node = PG_GETARG_INT32(3);
	if (node < 0 || node > PG_UINT16_MAX)
		ereport(ERROR,
				(errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE), errmsg("node is out of range")));
	LWLockAcquire(paxos_proposer_lock, LW_EXCLUSIVE);
	leads = paxos_shared->role == PX_LEADER && paxos_shared->ready;
	if (leads)
	{
		paxos_shared->transfer_to = (px_node) node;
		paxos_shared->transfer_wanted = true;
	}
	LWLockRelease(paxos_proposer_lock);
	if (leads)
		paxos_wake_proposer();
	PG_RETURN_BOOL(leads);
}
