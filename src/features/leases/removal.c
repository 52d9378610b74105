/*
 * removal.c
 *	  Deleting the rows of ended sessions from paxos.session.
 *
 * PostgreSQL's ON DELETE actions must not run here: they would execute statement triggers of users' tables as a
 * superuser, even where no row refers to the session.  So the actions are switched off, and the foreign keys are
 * enforced by hand.  The rows of the sessions are locked, which keeps new references out on all nodes.  Then the
 * referencing tables are searched, and only sessions that were not found are deleted.
 *
 * A key that needs a cast cannot be searched without running a user's function.  The owner of its table has had
 * one attempt to delete the rows by then (leases/sweep.c), and the key is not enforced here.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "executor/spi.h"
#include "storage/lmgr.h"
#include "utils/array.h"
#include "utils/guc.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"

#include "base/shmem.h"
#include "leases/removal.h"
#include "leases/session_row.h"

/* Half the time between two beats at the shortest time to live. */
#define PROBE_US UINT64CONST(200000)

px_usec
paxos_probe_deadline(void)
{
	return paxos_now_us() + PROBE_US;
}

/* All referencing tables and their indexes together may not fit into the lock table, so no lock is kept. */
PaxosProbe
paxos_probe(const PaxosSessionKey *key, const int64 *sessions, int n, px_usec deadline, bool *found)
{
	ResourceOwner caller = CurrentResourceOwner;
	ResourceOwner locks;
	PaxosProbe result = PAXOS_PROBE_DONE;

	if (!key->needs_cast && deadline != 0 && paxos_now_us() >= deadline)
		return PAXOS_PROBE_TOO_SLOW;
	CurrentResourceOwner = locks = ResourceOwnerCreate(caller, "paxos probe");
	if (!ConditionalLockRelationOid(key->table, AccessShareLock) ||
		!paxos_session_key_is_current(key))
		result = PAXOS_PROBE_LOCKED;
	else if (!paxos_session_key_find(key, sessions, n, deadline != 0, found))
		result = key->needs_cast ? PAXOS_PROBE_NEEDS_CAST : PAXOS_PROBE_TOO_SLOW;
	LockReleaseCurrentOwner(NULL, 0);
	CurrentResourceOwner = caller;
	ResourceOwnerDelete(locks);
	return result;
}

static void
set_locally(const char *name, const char *value)
{
	(void) set_config_option(name, value, PGC_SUSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, ERROR,
							 false);
}

static void
delete_rows(Datum *ids, int n_ids, const int64 *sessions, int n, bool *removed)
{
	Oid type = INT8ARRAYOID;
	Datum array = PointerGetDatum(
		construct_array(ids, n_ids, INT8OID, sizeof(int64), FLOAT8PASSBYVAL, TYPALIGN_DOUBLE));
	int nest_level = NewGUCNestLevel();
	int rc;

	set_locally("session_replication_role", "replica");
	set_locally("allow_system_table_mods", "on");
	set_locally("enable_seqscan", "off"); /* the tables may never have been analyzed */
	PushActiveSnapshot(GetLatestSnapshot());
	SPI_connect();
	rc = SPI_execute_with_args("DELETE FROM paxos.session s WHERE id = ANY ($1)"
							   " AND NOT EXISTS (SELECT FROM paxos.lock l WHERE l.session = s.id)"
							   " RETURNING id",
							   1, &type, &array, NULL, false, 0);
	if (rc != SPI_OK_DELETE_RETURNING)
		elog(ERROR, "could not delete sessions: %s", SPI_result_code_string(rc));
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		bool isnull;
		int64 id =
			DatumGetInt64(SPI_getbinval(SPI_tuptable->vals[i], SPI_tuptable->tupdesc, 1, &isnull));
		const int64 *match = bsearch(&id, sessions, n, sizeof(int64), paxos_compare_sessions);

		removed[match - sessions] = true;
	}
	SPI_finish();
	PopActiveSnapshot();
	AtEOXact_GUC(true, nest_level);
}

PaxosProbe
paxos_remove_sessions(const int64 *sessions, int n, px_usec deadline, bool *removed)
{
	bool *stays = palloc_array(bool, n);
	Datum *ids = palloc_array(Datum, n);
	int n_ids = 0;
	ListCell *lc;

	for (int i = 0; i < n; i++)
	{
		removed[i] = false;
		stays[i] = paxos_session_row_lock(sessions[i], LockTupleExclusive, LockWaitSkip, true) !=
				   PAXOS_SESSION_LOCKED_ENDED;
	}
	foreach (lc, paxos_session_keys())
	{
		const PaxosSessionKey *key = lfirst(lc);
		PaxosProbe probe =
			key->needs_cast ? PAXOS_PROBE_DONE : paxos_probe(key, sessions, n, deadline, stays);

		if (probe != PAXOS_PROBE_DONE)
			return probe;
	}
	for (int i = 0; i < n; i++)
	{
		if (!stays[i])
			ids[n_ids++] = Int64GetDatum(sessions[i]);
	}
	if (n_ids > 0)
		delete_rows(ids, n_ids, sessions, n, removed);
	return PAXOS_PROBE_DONE;
}
