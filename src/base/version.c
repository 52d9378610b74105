/*
 * version.c
 *	  Versions: what this build speaks, and what the cluster lets it use.
 *
 * A cluster is upgraded one node at a time, so nodes of neighbouring versions work
 * together.  A node *speaks* paxos_protocol_min .. paxos_protocol_max.  Every greeting
 * and its answer say the highest, and each node remembers what it was told last
 * (paxos.member_memory; a member never heard counts as the oldest there is).  Messages
 * to a member are of the highest version both speak.  The version *in use* is that
 * of the commands a node puts into the log: the highest that all members speak,
 * voters or not, those that are away too.  So nothing is written to the log that a
 * member could not apply.  A member that is older than paxos_protocol_min does not count.  Its
 * greeting is refused (acceptor/greeting.c), so it takes no part until it is upgraded.
 *
 * Each node finds the version in use for itself.  Two nodes may differ about it
 * for as long as one does not hear a member; whatever either uses, all can read.
 *
 * It falls back when a member is added that has not been heard yet, or one goes
 * back to an older build.  What stands in the log then in the newer format stops
 * that member's learner at its slot (alarm "stuck", learner/state.c); a newcomer is
 * taken only if its build is the caller's (admin/add_member.c), so it cannot meet such
 * a value.
 *
 * A node asks the others about a member that it cannot reach (proposer/member_version.c).  Nothing can be
 * inferred from the other members' versions: they may have been upgraded since the unheard one joined.
 *
 * It is computed from the configuration that governs and from what is
 * remembered of members (acceptor/memory.c).  A crash changes nothing.
 *
 * PostgreSQL itself is upgraded member by member, too, and a newer one may write down what an
 * older one cannot read.  So definitions come from members of the oldest version alone, and
 * of functions and values that came later only what all can read.  Which version a member runs
 * is what the proposer was told when it connected.
 *
 * PAXOS_PRETEND_NEXT makes the same code as a later version, for tests of upgrades
 * (make PRETEND_NEXT=1); nothing but this file depends on it.
 *
 * The layout of values (header, batches, configurations) has its own version byte, which px_value_open checks.
 * It is 1.  A build that changes the layout must tie it to the version in use, as for commands.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"

#include "base/error.h"
#include "base/places.h"
#include "base/require.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "base/version.h"

/* What each version brought stands in protocol.md § 13. */
#define OWN_VERSION 7

/* So long a member not heard yet is waited for, and looked for so often. */
#define HEARD_WITHIN_US UINT64CONST(5000000)
#define LOOK_MS 20

#ifndef PAXOS_PRETEND_NEXT
#define PAXOS_PRETEND_NEXT 0
#endif

const int paxos_protocol_max = OWN_VERSION + PAXOS_PRETEND_NEXT;
const int paxos_protocol_min = OWN_VERSION + PAXOS_PRETEND_NEXT - 1;

int
paxos_peer_memory_version(px_node node)
{
	int version = 0;

	LWLockAcquire(paxos_integrity_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_memories; i++)
	{
		if (paxos_shared->memories[i].node == node)
			version = paxos_shared->memories[i].version;
	}
	LWLockRelease(paxos_integrity_lock);
	return version;
}

int
paxos_version_with(px_node node)
{
	if (node == paxos_shared->node_id)
		return paxos_protocol_max;
	return Max(Min(paxos_protocol_max, paxos_peer_memory_version(node)), paxos_protocol_min);
}

/*
 * The version that all members were heard to speak earlier in this transaction, or 0.  It may have built parts of a command
 * that need it.  A member that is added meanwhile speaks it, too.
 */
static int spoken_by_all = 0;
static TimestampTz spoken_in = 0;

/* What a member that has not been heard must speak, or 0.  A newcomer can take long to get to a further database. */
static int
least_version(void)
{
	PaxosDatabasePlace place;

	if (spoken_by_all < PAXOS_VERSION_1_5 && paxos_place_get(paxos_cluster, &place) &&
		paxos_has_root_ids(place.number))
		return PAXOS_VERSION_1_5;
	return spoken_by_all;
}

/* As paxos_version_in_use(); 'heard' false: it is so low because a member's version is not known. */
static int
in_use(bool *heard)
{
	px_config config;
	px_node self;
	int version = paxos_protocol_max;

	if (!IsTransactionState() || spoken_in != GetCurrentTransactionStartTimestamp())
		spoken_by_all = 0;
	*heard = true;
	paxos_require_started();
	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	config = paxos_shared->config;
	self = paxos_shared->node_id;
	LWLockRelease(paxos_identity_lock);

	/* Who does not know the members yet, because it is about to join. */
	if (config.n_members == 0)
		return paxos_protocol_min;

	for (int i = 0; i < config.n_members; i++)
	{
		int speaks;

		if (config.members[i].node == self)
			continue;
		speaks = paxos_peer_memory_version(config.members[i].node);
		if (speaks == 0)
			speaks = least_version();
		if (speaks >= version)
			continue;
		version = speaks;
		*heard = speaks != 0;
	}
	spoken_by_all = version;
	spoken_in = GetCurrentTransactionStartTimestamp();
	return Max(version, paxos_protocol_min);
}

int
paxos_version_in_use(void)
{
	bool heard;

	return in_use(&heard);
}

bool
paxos_version_reached(int version)
{
	px_usec until = 0;
	bool heard;

	while (in_use(&heard) < version)
	{
		if (until == 0)
			until = paxos_now_us() + HEARD_WITHIN_US;
		if (heard || paxos_now_us() >= until)
			return false;
		PAXOS_SLEEP(LOOK_MS, "PaxosVersion");
	}
	return true;
}

/* The oldest PostgreSQL that a member runs, as far as they have been reached since the start. */
static int
oldest_postgres(px_node *node, bool *all_known)
{
	int oldest = PG_VERSION_NUM / 10000;

	*all_known = true;
	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_peers; i++)
	{
		const PaxosPeerStatus *peer = &paxos_shared->peers[i];

		if (peer->postgres == 0)
			*all_known = false;
		else if (peer->postgres < oldest)
		{
			oldest = peer->postgres;
			*node = peer->node;
		}
	}
	LWLockRelease(paxos_proposer_lock);
	return oldest;
}

bool
paxos_all_run_postgres(int major)
{
	px_node node;
	bool all_known;

	return oldest_postgres(&node, &all_known) >= major && all_known;
}

bool
paxos_only_others_run_postgres(int major)
{
	bool found = false;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_peers; i++)
		found |= paxos_shared->peers[i].postgres >= major;
	LWLockRelease(paxos_proposer_lock);
	return found && PG_VERSION_NUM / 10000 < major;
}

/* Who has not been reached is not asked, as with everything that a statement needs (ddl/origin/members.c). */
void
paxos_version_require_oldest(void)
{
	int own = PG_VERSION_NUM / 10000;
	px_node node = 0;
	bool all_known;
	int oldest = oldest_postgres(&node, &all_known);

	if (oldest < own)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot run DDL on a node with PostgreSQL %d while a member runs "
						"PostgreSQL %d",
						own, oldest),
				 errdetail("Member %u might not be able to execute it.", node),
				 errhint("Issue the statement on a member that runs PostgreSQL %d, or upgrade all "
						 "members first.",
						 oldest)));
}

void
paxos_version_refuse(int version)
{
	ereport(
		ERROR,
		(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
		 errmsg("the peer uses protocol version %d, but this node supports versions %d to %d",
				version, paxos_protocol_min, paxos_protocol_max),
		 version > paxos_protocol_max
			 ? errhint("Install a newer version of paxos_ext on this node: nodes of one cluster "
					   "may be one version apart.")
			 : errhint("Install a newer version of paxos_ext on the peer: nodes of one cluster "
					   "may be one version apart.")));
}
