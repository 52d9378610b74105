/*
 * caller.c
 *	  Who calls the functions for peers: a member of this cluster, in a version that we speak, as the
 *	  role for it.  And their arguments.
 *
 * Peers are trusted to follow the protocol, but not to be of our version or cluster.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xlog.h"
#include "catalog/pg_type.h"
#include "commands/dbcommands.h"
#include "miscadmin.h"
#include "nodes/parsenodes.h"
#include "utils/array.h"
#include "utils/uuid.h"

#include "acceptor/caller.h"
#include "acceptor/lineage.h"
#include "acceptor/log.h"
#include "acceptor/memory.h"
#include "acceptor/node.h"
#include "base/clusters.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "base/version.h"
#include "base/worker_settings.h"
#include "tables/table.h"

uint64
paxos_check_u64(int64 v, const char *name)
{
	/* Far below the end of the range, so that sums of two do not overflow. */
	if (v < 0 || v > PG_INT64_MAX / 4 * 3)
		ereport(ERROR,
				(errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE), errmsg("%s is out of range", name)));
	return (uint64) v;
}

uint64
paxos_arg_u64(FunctionCallInfo fcinfo, int n, const char *name)
{
	paxos_require_argument(fcinfo, n, name);
	return paxos_check_u64(PG_GETARG_INT64(n), name);
}

int
paxos_arg_bytes_array(FunctionCallInfo fcinfo, int n, const char *name, int max, uint32 max_bytes,
					  px_bytes *elements)
{
	ArrayType *array;
	Datum *values;
	bool *nulls;
	int count;

	paxos_require_argument(fcinfo, n, name);
	array = PG_GETARG_ARRAYTYPE_P(n);
	if (ARR_NDIM(array) > 1 || ARR_ELEMTYPE(array) != BYTEAOID || array_contains_nulls(array))
		ereport(ERROR, (errcode(ERRCODE_ARRAY_SUBSCRIPT_ERROR),
						errmsg("%s must be a one-dimensional array without nulls", name)));
	if (ArrayGetNItems(ARR_NDIM(array), ARR_DIMS(array)) > max)
		ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
						errmsg("%s has more than %d elements", name, max)));
	deconstruct_array(array, BYTEAOID, -1, false, TYPALIGN_INT, &values, &nulls, &count);
	for (int i = 0; i < count; i++)
	{
		bytea *v = DatumGetByteaPP(values[i]);

		if (VARSIZE_ANY_EXHDR(v) > max_bytes)
			ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
							errmsg("an element of %s is longer than %u bytes", name, max_bytes)));
		elements[i].data = (const uint8_t *) VARDATA_ANY(v);
		elements[i].len = VARSIZE_ANY_EXHDR(v);
	}
	return count;
}

px_ballot
paxos_check_ballot(px_ballot ballot, const char *name)
{
	if (ballot != 0 && (px_ballot_round(ballot) == 0 || px_ballot_node(ballot) == 0 ||
						px_ballot_round(ballot) > PX_MAX_ROUND))
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("%s is not a valid ballot", name)));
	return ballot;
}

/*
 * Rounds grow by one above the highest seen, so a leap is a bug at the peer; once promised, it
 * would be durable, and leave no rounds for anybody.
 */
px_ballot
paxos_check_own_ballot(px_ballot ballot, px_node from)
{
	ballot = paxos_check_ballot(ballot, "ballot");
	if (px_ballot_node(ballot) != from)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("the ballot does not belong to node %u", from)));
	if (px_ballot_round(ballot) > px_ballot_round(paxos_acceptor_look().promised) + PX_MAX_LEAP)
		ereport(ERROR, (errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
						errmsg("the ballot is too far ahead")));
	return ballot;
}

void
paxos_require_nonatomic(FunctionCallInfo fcinfo)
{
	if (fcinfo->context == NULL || !IsA(fcinfo->context, CallContext) ||
		castNode(CallContext, fcinfo->context)->atomic)
		ereport(ERROR,
				(errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
				 errmsg("an acceptor's procedures cannot be called inside a transaction block")));
}

void
paxos_trace_message(const char *message, px_node from, px_ballot ballot, uint64 stream,
					px_slot position, px_refusal refusal)
{
	if (paxos_trace_level < (refusal == PX_REFUSED_NOT ? PAXOS_TRACE_MESSAGES : PAXOS_TRACE_ROLES))
		return;
	ereport(LOG, (errhidestmt(true), errhidecontext(true),
				  errmsg("paxos: %s from node %u, ballot " UINT64_FORMAT ".%u, slot " UINT64_FORMAT
						 ", stream " UINT64_FORMAT ": %s",
						 message, from, px_ballot_round(ballot), px_ballot_node(ballot), position,
						 stream, refusal == PX_REFUSED_NOT ? "taken" : px_refusal_name(refusal))));
}

void
paxos_refuse_removed(px_node sender)
{
	px_acceptor a = paxos_acceptor_look();

	if (px_config_removed(&a.config, sender))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("node %u has been removed from this cluster", sender)));
}

px_node
paxos_peer_check(FunctionCallInfo fcinfo, bool *may_vote)
{
	px_node sender = paxos_peer_check_asker(fcinfo, may_vote);

	paxos_refuse_removed(sender);
	return sender;
}

px_node
paxos_peer_check_asker(FunctionCallInfo fcinfo, bool *may_vote)
{
	if (PG_ARGISNULL(0) || PG_ARGISNULL(1) || PG_ARGISNULL(2))
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
						errmsg("cluster, version and sender must not be null")));
	return paxos_check_sender(PG_GETARG_UUID_P(0), PG_GETARG_INT32(1), PG_GETARG_INT32(2),
							  may_vote);
}

px_node
paxos_check_sender(const pg_uuid_t *cluster, int32 version, int32 sender, bool *may_vote)
{
	static Oid checked_database = InvalidOid;
	pg_uuid_t own;
	Oid relid;
	PaxosMembership membership;
	bool known;
	bool superseded;

	paxos_require_preload();
	paxos_fix_peer_settings();
	if (RecoveryInProgress())
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("this server is a physical standby and is not a member of any cluster")));
	if (checked_database != MyDatabaseId)
	{
		char *name = get_database_name(MyDatabaseId);

		if (name == NULL || strcmp(name, paxos_database) != 0)
			ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
							errmsg("the node of this server is in %s, not in this one",
								   paxos_databases_text())));
		checked_database = MyDatabaseId;
	}

	/* A node of the previous release names its own oldest version until it has heard all members. */
	if (version < paxos_protocol_min - 1 || version > paxos_protocol_max)
		paxos_version_refuse(version);

	/*
	 * What shared memory says must be what the tables of *this* extension say.
	 * After DROP EXTENSION and CREATE EXTENSION the log is empty, but the old
	 * promise would still be published: an acceptor that has forgotten
	 * everything, answering for the old cluster.
	 */
	relid = paxos_internal_relid("log_entry");
	LWLockAcquire(paxos_acceptor_lock, LW_SHARED);
	known = paxos_shared->acceptor_loaded && paxos_shared->acceptor_relid == relid &&
			paxos_shared->database_oid == MyDatabaseId;
	LWLockRelease(paxos_acceptor_lock);
	if (!known)
	{
		paxos_require_script();
		(void) paxos_node_load();
	}

	if (paxos_shared->hold_off)
		ereport(FATAL, (errcode(ERRCODE_OBJECT_IN_USE),
						errmsg("database \"%s\" is being dropped", paxos_database)));

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	membership = paxos_shared->membership;
	own = paxos_shared->cluster_id;
	superseded =
		membership == PAXOS_QUARANTINED && paxos_shared->quarantine_kind == PAXOS_ALARM_SUPERSEDED;
	LWLockRelease(paxos_identity_lock);

	if (membership < PAXOS_FORMING)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node is not in a cluster")));
	if (paxos_lineage_supersedes(&own, cluster) ||
		(superseded && memcmp(cluster, &own, sizeof(own)) == 0))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg_internal(PAXOS_SUPERSEDED_ERROR)));
	if (memcmp(cluster, &own, sizeof(own)) != 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("this node belongs to another cluster"),
				 errdetail("The peer belongs to cluster %s, but this node belongs to cluster %s.",
						   paxos_uuid_text(cluster), paxos_uuid_text(&own))));
	if (membership == PAXOS_FORMING)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("this node is not active yet: its cluster has not been formed completely"),
				 errhint("Call paxos_create_cluster() again with the same connection strings.")));
	if (sender < 1 || sender > PG_UINT16_MAX)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("node %d is not a member of this cluster", sender)));

	paxos_peer_memory_check_sender((px_node) sender);

	/*
	 * This process' own view of the settings: it reads the file again before
	 * its next message, perhaps before a worker has quarantined the node.
	 */
	if (may_vote != NULL)
		*may_vote = membership != PAXOS_QUARANTINED &&
					((enableFsync && fullPageWrites) || paxos_allow_unsafe_fsync);
	return (px_node) sender;
}

pg_uuid_t
paxos_own_cluster_id(void)
{
	pg_uuid_t cluster;

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	cluster = paxos_shared->cluster_id;
	LWLockRelease(paxos_identity_lock);
	return cluster;
}

px_node
paxos_caller_arguments(char **cluster, char **version, char **sender)
{
	pg_uuid_t id;
	px_node self;

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	id = paxos_shared->cluster_id;
	self = paxos_shared->node_id;
	LWLockRelease(paxos_identity_lock);
	*cluster = paxos_uuid_text(&id);
	*version = psprintf("%d", paxos_version_in_use());
	*sender = psprintf("%u", self);
	return self;
}
