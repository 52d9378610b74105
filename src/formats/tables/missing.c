/*
 * missing.c
 *	  The error for a table whose OID no longer exists.
 *
 * A function gets its table as a regclass, which locks nothing.  When the node loads a snapshot, every
 * consensus table is replaced by one with another OID.  An application must not conclude from that that
 * the table was dropped: it gets a serialization failure, and its retry looks up the name again.
 *
 * State: the last such error.
 */
#include "postgres.h"

#include "access/xact.h"

#include "base/error.h"
#include "base/shmem.h"
#include "tables/missing.h"

static bool
snapshot_loaded_during_statement(void)
{
	const PaxosSnapshotProgress *progress = &paxos_shared->snapshot;
	bool loaded;

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	loaded = progress->state == PAXOS_SNAPSHOT_FINISHING ||
			 (progress->state == PAXOS_SNAPSHOT_LOADED &&
			  progress->ended >= GetCurrentStatementStartTimestamp());
	LWLockRelease(paxos_learner_lock);
	return loaded;
}

/* An automatic retry keeps the plan and the parameters, and so the OID if it is in these (writeset/repeat.c). */
static bool
is_first_report(Oid relid)
{
	static Oid reported = InvalidOid;
	static TimestampTz reported_in = 0;
	bool first = relid != reported || reported_in != GetCurrentStatementStartTimestamp();

	reported = relid;
	reported_in = GetCurrentStatementStartTimestamp();
	return first;
}

void
paxos_raise_missing_table(Oid relid)
{
	const char *domain = is_first_report(relid) ? PAXOS_ERROR_DOMAIN : NULL;

	if (snapshot_loaded_during_statement())
		ereport_domain(
			ERROR, domain,
			(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			 errmsg("could not serialize access because this node has loaded a snapshot"),
			 errdetail("The relation with OID %u was replaced during the statement.", relid),
			 errhint("The statement might succeed if retried.")));
	ereport(ERROR, (errcode(ERRCODE_UNDEFINED_TABLE),
					errmsg("relation with OID %u does not exist", relid)));
}
