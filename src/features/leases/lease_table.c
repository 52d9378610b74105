/*
 * lease_table.c
 *	  The sessions that this node keeps, in shared memory.
 *
 * A client's call is a look into this table, and no command.  What it may say of a session is decided
 * by core/px_keeper.c; here are the table, its lock, and who writes to it:
 *
 *	- a backend, when its own command has opened a session, brought it here or ended it;
 *	- the keeper, when it has looked at the tables.  Its look may be older than such a command, which
 *	  then knows better: 'noted_us' says when that was applied.
 *
 * A connection's own session is here before it is in the tables, so that the keeper never takes it for
 * one whose connection has gone.
 *
 * No role can use up the table.  Sessions of connections, and with them advisory locks, have reserved entries.
 * The others share paxos.max_sessions entries, with a limit for each role.  A call reserves its entry before it sends
 * its command, because it can give up and leave the row for the keeper to find.  A reservation expires, so has_room() checks again.
 * An entry counts until its session has ended, even if a call has begun to close it.
 *
 * State: all of it volatile.  After a crash the keeper finds rows that are not here: those of
 * connections have lost them, and those of clients get a full time to live from then on.
 */
#include "postgres.h"

#include <signal.h>

#include "miscadmin.h"
#include "storage/shmem.h"
#include "utils/hsearch.h"

#include "base/clusters.h"
#include "base/secret_hash.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "leases/lease_table.h"
#include "leases/role_limit.h"

/* keeper_lock protects this and the table. */
typedef struct Shared
{
	px_served served;
	px_usec interval_us; /* the keeper sleeps no longer; 0: until the tables change */

	/* All sessions are looked through so seldom that it costs nothing, and when a connection has gone. */
	bool disconnected;
	px_usec struck_us;

	px_usec renewed_us; /* when the keeper sent the last beat that has renewed all sessions */

	px_usec shortest_us; /* no session here has a shorter time to live; 0: there is none */

	int n_pooled; /* sessions that count toward paxos.max_sessions */

	int keepers_limit; /* paxos.max_sessions_per_role in the keeper, which has no user's settings */

	px_usec expired_us; /* when expired reservations were last removed */

	bool recovered; /* the keeper has entered the sessions from before the start of the server */
} Shared;

/* How many of those a role has. */
typedef struct RoleCount
{
	Oid role; /* hash key */
	int n;    /* never 0 */
} RoleCount;

/* paxos.max_sessions_per_role of a role, as of the last call for it.  The keeper does not have the role's settings. */
typedef struct RoleLimit
{
	Oid role; /* hash key */
	int limit;
} RoleLimit;

#define LOOK_THROUGH_US UINT64CONST(100000)
#define RESERVATION_US UINT64CONST(10000000)

static Shared *shared = NULL;
static HTAB *table = NULL;
static HTAB *roles = NULL;
static HTAB *limits = NULL;

/* Its command is on its way: no look knows more. */
#define ON_ITS_WAY PG_UINT64_MAX

/* Twice what connections can have, because an entry outlives its connection until the keeper has ended it. */
static int
reserved_entries(void)
{
	return 2 * PAXOS_SESSIONS_PER_CONNECTION * MaxBackends;
}

Size
paxos_kept_shmem_size(void)
{
	return MAXALIGN(sizeof(Shared)) +
		   add_size(hash_estimate_size(paxos_max_sessions + reserved_entries(), sizeof(PaxosKept)),
					add_size(hash_estimate_size(paxos_max_sessions, sizeof(RoleCount)),
							 hash_estimate_size(paxos_max_sessions, sizeof(RoleLimit))));
}

static void
remove_all(HTAB *hash)
{
	HASH_SEQ_STATUS scan;
	void *entry;

	hash_seq_init(&scan, hash);
	while ((entry = hash_seq_search(&scan)) != NULL)
		(void) hash_search(hash, entry, HASH_REMOVE, NULL);
}

void
paxos_kept_shmem_init(void)
{
	int entries = paxos_max_sessions + reserved_entries();
	HASHCTL ctl = {0};
	bool found;

	shared = paxos_shmem_part("paxos keeper", sizeof(Shared), &found);
	if (!found)
		*shared = (Shared){.keepers_limit = paxos_max_sessions_per_role};
	ctl.keysize = sizeof(int64);
	ctl.entrysize = sizeof(PaxosKept);
	ctl.hash = paxos_secret_hash;
	table = ShmemInitHash(paxos_shmem_name("paxos sessions"), entries, entries, &ctl,
						  HASH_ELEM | HASH_FUNCTION | HASH_FIXED_SIZE);
	ctl.keysize = sizeof(Oid);
	ctl.entrysize = sizeof(RoleCount);
	roles = ShmemInitHash(paxos_shmem_name("paxos sessions by role"), paxos_max_sessions,
						  paxos_max_sessions, &ctl, HASH_ELEM | HASH_BLOBS | HASH_FIXED_SIZE);
	ctl.entrysize = sizeof(RoleLimit);
	limits = ShmemInitHash(paxos_shmem_name("paxos role limits"), paxos_max_sessions,
						   paxos_max_sessions, &ctl, HASH_ELEM | HASH_BLOBS | HASH_FIXED_SIZE);

	/* A place that is laid out anew has the entries of its last database. */
	if (!found)
	{
		remove_all(table);
		remove_all(roles);
		remove_all(limits);
	}
}

/* ---- sessions of PostgreSQL ---- */

static px_usec
served_now(void)
{
	return px_served_at(&shared->served, paxos_now_us());
}

bool
paxos_kept_find(int64 id, bool heard, PaxosKept *copy)
{
	PaxosKept *kept;
	bool found;

	LWLockAcquire(paxos_keeper_lock, heard ? LW_EXCLUSIVE : LW_SHARED);
	kept = hash_search(table, &id, HASH_FIND, NULL);
	found = kept != NULL && !kept->s.struck && !kept->closing && kept->noted_us != ON_ITS_WAY;
	if (found && heard)
		(void) px_kept_heard(&kept->s, paxos_now_us(), served_now());
	if (found)
		*copy = *kept;
	LWLockRelease(paxos_keeper_lock);
	return found;
}

static void
too_many(bool connection)
{
	ereport(
		ERROR,
		(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED), errmsg("too many sessions"),
		 connection
			 ? errdetail("The sessions of closed connections have not been ended yet.")
			 : errdetail("This node has %d sessions, which is the limit set by paxos.max_sessions.",
						 paxos_max_sessions),
		 connection ? errhint("Check that the process \"paxos keeper\" is running.")
					: errhint("Close some, use another node, or raise paxos.max_sessions and "
							  "restart.")));
}

/* By default a role has to leave a tenth of what the other roles do not use. */
static int
default_limit(int used_by_others)
{
	int available = paxos_max_sessions - used_by_others;

	return available - available / 10;
}

static int
count_of_role(Oid role)
{
	const RoleCount *count = hash_search(roles, &role, HASH_FIND, NULL);

	return count != NULL ? count->n : 0;
}

static int
count_reserved(void)
{
	return (int) hash_get_num_entries(table) - shared->n_pooled;
}

bool
paxos_kept_has_backlog(Oid role)
{
	HASH_SEQ_STATUS seq;
	PaxosKept *kept;
	int n = 0;

	LWLockAcquire(paxos_keeper_lock, LW_SHARED);
	if (count_reserved() >= reserved_entries() / 4)
	{
		hash_seq_init(&seq, table);
		while ((kept = hash_seq_search(&seq)) != NULL)
			n += kept->s.disconnected && kept->charged == role;
	}
	LWLockRelease(paxos_keeper_lock);
	return n >= reserved_entries() / 8;
}

static void
note_limit(Oid role, int limit)
{
	RoleLimit *entry = hash_search(limits, &role, limit >= 0 ? HASH_ENTER_NULL : HASH_REMOVE, NULL);

	if (limit >= 0 && entry != NULL)
		entry->limit = limit;
}

/* Where a role's own limit is not known, it cannot be below the default. */
static bool
has_room(const PaxosSessionRow *row, bool may_fill)
{
	const RoleLimit *known;
	int own;
	int limit;

	if (row->connection)
		return count_reserved() < (may_fill ? reserved_entries() : reserved_entries() / 4 * 3);
	own = count_of_role(row->role);
	known = hash_search(limits, &row->role, HASH_FIND, NULL);
	limit = known != NULL ? known->limit
						  : Max(default_limit(shared->n_pooled - own), shared->keepers_limit);
	return shared->n_pooled < paxos_max_sessions && (may_fill || own < limit);
}

/* Find the entry of a session, or make one without a proof.  NULL: there is no room. */
static PaxosKept *
enter(const PaxosSessionRow *row, bool may_fill)
{
	PaxosKept *kept = hash_search(table, &row->id, HASH_FIND, NULL);

	if (kept != NULL)
		return kept;
	if (!has_room(row, may_fill))
		return NULL;
	kept = hash_search(table, &row->id, HASH_ENTER, NULL);
	memset(kept, 0, sizeof(*kept));
	pg_atomic_init_u32(&kept->deadline, 0);
	kept->s.id = row->id;
	kept->s.kept = -1;
	kept->s.ttl_us = row->ttl_us;
	kept->s.connection = row->connection;
	kept->role = kept->charged = row->role;
	if (!row->connection)
	{
		bool found;
		RoleCount *count = hash_search(roles, &row->role, HASH_ENTER, &found);

		count->n = found ? count->n + 1 : 1;
		shared->n_pooled++;
	}
	return kept;
}

static void
remove_entry(PaxosKept *kept)
{
	if (!kept->s.connection)
	{
		RoleCount *count = hash_search(roles, &kept->role, HASH_FIND, NULL);

		if (--count->n == 0)
			(void) hash_search(roles, &kept->role, HASH_REMOVE, NULL);
		shared->n_pooled--;
	}
	(void) hash_search(table, &kept->s.id, HASH_REMOVE, NULL);
}

static void
expire_reservations(px_usec now)
{
	HASH_SEQ_STATUS seq;
	PaxosKept *kept;

	if (now < shared->expired_us + RESERVATION_US / 10)
		return;
	shared->expired_us = now;
	hash_seq_init(&seq, table);
	while ((kept = hash_seq_search(&seq)) != NULL)
	{
		if (kept->reserved_until != 0 && kept->reserved_until < now)
			remove_entry(kept);
	}
}

void
paxos_kept_reserve(const PaxosSessionRow *row)
{
	Oid role = row->role;
	bool limited = OidIsValid(role) && !superuser_arg(role);
	int limit = limited ? paxos_role_session_limit(role, shared->keepers_limit) : -1;
	px_usec now = paxos_now_us();
	PaxosKept *kept;
	bool counted;
	bool allowed;
	int total;
	int own;

	LWLockAcquire(paxos_keeper_lock, LW_EXCLUSIVE);
	note_limit(role, limit);
	expire_reservations(now);
	kept = hash_search(table, &row->id, HASH_FIND, NULL);
	counted = kept != NULL && !kept->s.connection && kept->role == role;
	own = count_of_role(role);
	total = shared->n_pooled;
	allowed = !limited || own < (limit >= 0 ? limit : default_limit(total - own));
	if (kept == NULL && allowed && (kept = enter(row, true)) != NULL)
	{
		kept->noted_us = ON_ITS_WAY;
		kept->reserved_until = now + RESERVATION_US;
	}
	LWLockRelease(paxos_keeper_lock);
	if (counted)
		return;
	if (total >= paxos_max_sessions)
		too_many(false);
	if (!allowed)
		ereport(ERROR,
				(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
				 errmsg("too many sessions for role \"%s\"", GetUserNameFromId(role, false)),
				 errdetail("This node has %d sessions of the role.", own),
				 errhint("Close some, use another node, or raise paxos.max_sessions_per_role.")));
}

/* The row has come.  Returns true if its role had reserved an entry for it. */
static bool
end_reservation(const PaxosSessionRow *row)
{
	PaxosKept *kept = hash_search(table, &row->id, HASH_FIND, NULL);
	bool own;

	if (kept == NULL || kept->reserved_until == 0)
		return false;
	own = kept->role == row->role;
	remove_entry(kept);
	return own;
}

static void
note_ttl(px_usec ttl_us)
{
	if (shared->shortest_us == 0 || ttl_us < shared->shortest_us)
		shared->shortest_us = ttl_us;
}

/* A connection is closed with a fifth of its lease left. */
static void
prove(PaxosKept *kept, int32 times_moved, px_usec sent_us, px_usec served)
{
	px_kept_proved(&kept->s, times_moved, sent_us, served);
	px_served_limit(&shared->served, served, kept->s.ttl_us);
	paxos_deadline_set(&kept->deadline, kept->s.proof_us + kept->s.ttl_us / 5 * 4);
}

/*
 * Called by the backend whose session it is.  Others remove a watched entry only after they have terminated
 * that backend, so it does no harm if its timer then reads the deadline of another session.
 */
static void
watch(PaxosKept *kept)
{
	paxos_deadline_watch(kept->s.id, kept->disconnects ? &kept->deadline : NULL);
}

/* A backend takes its number out under the lock before it ends, so the process is still that one. */
static int
end_connection(PaxosKept *kept)
{
	if (kept->pid == 0 || !kept->disconnects)
		return 0;
	(void) kill(kept->pid, SIGTERM);
	kept->pid = 0;
	return 1;
}

void
paxos_kept_begin(const PaxosSessionRow *row, Oid login, bool disconnects)
{
	PaxosKept *kept;

	LWLockAcquire(paxos_keeper_lock, LW_EXCLUSIVE);
	kept = enter(row, true);
	if (kept != NULL)
	{
		kept->charged = login;
		kept->pid = MyProcPid;
		kept->disconnects = disconnects;
		kept->noted_us = ON_ITS_WAY;
	}
	LWLockRelease(paxos_keeper_lock);
	if (kept == NULL)
		too_many(true);
}

bool
paxos_kept_note(const PaxosSessionRow *row, px_usec sent_us, bool opened)
{
	bool may_fill = row->connection || !OidIsValid(row->role) || superuser_arg(row->role);
	PaxosKept *kept;
	bool too_late;

	LWLockAcquire(paxos_keeper_lock, LW_EXCLUSIVE);

	may_fill |= end_reservation(row);

	/* The number of a session that is gone can be used again before the keeper has noticed. */
	kept = hash_search(table, &row->id, HASH_FIND, NULL);
	if (kept != NULL && (kept->role != row->role || kept->s.connection != row->connection ||
						 (opened && !row->connection && kept->s.kept != row->kept)))
	{
		(void) end_connection(kept);
		remove_entry(kept);
	}
	kept = enter(row, may_fill);
	if (kept != NULL)
	{
		kept->s.ttl_us = row->ttl_us;
		kept->noted_us = paxos_now_us();
		kept->closing = false;
		note_ttl(row->ttl_us);
		prove(kept, row->kept, sent_us, served_now());
		if (kept->pid == MyProcPid)
			watch(kept);
	}
	too_late = shared->interval_us == 0 || px_beat_interval(row->ttl_us) < shared->interval_us;
	LWLockRelease(paxos_keeper_lock);
	if (kept != NULL && too_late)
		paxos_wake_keeper();
	return kept != NULL;
}

void
paxos_kept_refuse(const PaxosSessionRow *row)
{
	if (!row->connection)
		paxos_kept_reserve(row); /* says which limit it is */
	too_many(row->connection);
}

bool
paxos_kept_asks(int64 id)
{
	PaxosKept *kept;
	bool might;

	LWLockAcquire(paxos_keeper_lock, LW_EXCLUSIVE);
	kept = hash_search(table, &id, HASH_FIND, NULL);
	might = kept == NULL || !kept->s.connection || kept->places > 0;
	if (kept != NULL)
		kept->places++;
	LWLockRelease(paxos_keeper_lock);
	return might;
}

void
paxos_kept_gave_back(int64 id)
{
	PaxosKept *kept;

	LWLockAcquire(paxos_keeper_lock, LW_EXCLUSIVE);
	kept = hash_search(table, &id, HASH_FIND, NULL);
	if (kept != NULL)
		kept->places--;
	LWLockRelease(paxos_keeper_lock);
}

/* A connection may have lost its session, and a client opened one with that number. */
static PaxosKept *
find_of_connection(int64 id)
{
	PaxosKept *kept = hash_search(table, &id, HASH_FIND, NULL);

	return kept != NULL && kept->s.connection ? kept : NULL;
}

void
paxos_kept_needed(int64 id, bool needed)
{
	PaxosKept *kept;

	LWLockAcquire(paxos_keeper_lock, LW_EXCLUSIVE);
	kept = find_of_connection(id);
	if (kept != NULL)
	{
		kept->disconnects = needed;
		watch(kept);
	}
	LWLockRelease(paxos_keeper_lock);
}

List *
paxos_kept_of_connections(void)
{
	List *sessions = NIL;
	HASH_SEQ_STATUS seq;
	PaxosKept *kept;

	LWLockAcquire(paxos_keeper_lock, LW_SHARED);
	hash_seq_init(&seq, table);
	while ((kept = hash_seq_search(&seq)) != NULL)
	{
		if (kept->pid != 0)
			sessions = lappend(sessions, memcpy(palloc(sizeof(*kept)), kept, sizeof(*kept)));
	}
	LWLockRelease(paxos_keeper_lock);
	return sessions;
}

/* Of one that is not in the tables yet the keeper learns there, and not here. */
void
paxos_kept_disconnect(int64 id)
{
	PaxosKept *kept;

	paxos_deadline_watch(id, NULL);
	LWLockAcquire(paxos_keeper_lock, LW_EXCLUSIVE);
	kept = find_of_connection(id);
	if (kept != NULL && kept->noted_us == ON_ITS_WAY)
		remove_entry(kept);
	else if (kept != NULL)
	{
		kept->pid = 0;
		kept->s.disconnected = shared->disconnected = true;
	}
	LWLockRelease(paxos_keeper_lock);
	paxos_wake_keeper();
}

void
paxos_kept_abandon(const PaxosSessionRow *row, Oid login)
{
	PaxosKept *kept = NULL;

	LWLockAcquire(paxos_keeper_lock, LW_EXCLUSIVE);
	if (hash_search(table, &row->id, HASH_FIND, NULL) == NULL)
		kept = enter(row, false);
	if (kept != NULL)
	{
		kept->charged = login;
		kept->s.kept = row->kept;
		kept->s.disconnected = shared->disconnected = true;
	}
	LWLockRelease(paxos_keeper_lock);
	paxos_wake_keeper();
}

/* ---- connections that must not outlive their session ---- */

static void
say_ended(int n)
{
	if (n > 0)
		ereport(LOG,
				(errmsg_plural("paxos keeper: terminated %d connection whose lease could not be "
							   "renewed in time",
							   "paxos keeper: terminated %d connections whose leases could not "
							   "be renewed in time",
							   (unsigned long) n, n)));
}

void
paxos_kept_closing(int64 id)
{
	PaxosKept *kept;

	LWLockAcquire(paxos_keeper_lock, LW_EXCLUSIVE);
	kept = hash_search(table, &id, HASH_FIND, NULL);
	if (kept != NULL && !kept->s.connection)
		kept->closing = true;
	LWLockRelease(paxos_keeper_lock);
}

bool
paxos_kept_remove(int64 id)
{
	PaxosKept *kept;
	int n_ended = 0;

	paxos_deadline_watch(id, NULL);
	LWLockAcquire(paxos_keeper_lock, LW_EXCLUSIVE);
	kept = hash_search(table, &id, HASH_FIND, NULL);
	if (kept != NULL && kept->pid != MyProcPid)
		n_ended = end_connection(kept);
	if (kept != NULL)
		remove_entry(kept);
	LWLockRelease(paxos_keeper_lock);
	say_ended(n_ended);
	return n_ended > 0;
}

static const PaxosSessionRow *
find_row(const PaxosSessionRow *rows, int n, int64 id)
{
	int low = 0;

	while (low < n)
	{
		int middle = low + (n - low) / 2;

		if (rows[middle].id == id)
			return &rows[middle];
		if (rows[middle].id < id)
			low = middle + 1;
		else
			n = middle;
	}
	return NULL;
}

/* ---- the process "paxos keeper" ---- */

/*
 * How many sessions each role can recover.  There can be more rows than entries: paxos.max_sessions may have been lowered, and
 * a command may have outlasted its reservation.  Then the roles that have most go short.
 */
static int
fair_share(const PaxosSessionRow *rows, int n, px_node self)
{
	int *roles_above = palloc0(sizeof(int) * (n + 1)); /* by number of sessions */
	List *owners = NIL;
	int room = paxos_max_sessions;
	int share = 0;

	for (int i = 0; i < n; i++)
	{
		if (!rows[i].ended && !rows[i].connection && rows[i].node == self)
			owners = lappend_oid(owners, rows[i].role);
	}
	list_sort(owners, list_oid_cmp);
	for (int i = 0, first = 0; i < list_length(owners); i++)
	{
		if (list_nth_oid(owners, i) != list_nth_oid(owners, first))
			first = i;
		roles_above[i - first]++;
	}
	while (roles_above[share] > 0 && roles_above[share] <= room)
		room -= roles_above[share++];
	if (roles_above[share] == 0)
		share = paxos_max_sessions;
	list_free(owners);
	pfree(roles_above);
	return share;
}

void
paxos_kept_compare(const PaxosSessionRow *rows, int n, px_node self, px_usec looked_us,
				   px_usec sent_us)
{
	int share = shared->recovered ? paxos_max_sessions : fair_share(rows, n, self);
	px_usec served;
	HASH_SEQ_STATUS seq;
	PaxosKept *kept;
	int n_ended = 0;

	LWLockAcquire(paxos_keeper_lock, LW_EXCLUSIVE);
	served = served_now();
	shared->shortest_us = 0;
	shared->renewed_us = px_max64(shared->renewed_us, sent_us);
	expire_reservations(paxos_now_us());

	/* What has ended, or moved.  With another count of moves, the row may be that of a later session. */
	hash_seq_init(&seq, table);
	while ((kept = hash_seq_search(&seq)) != NULL)
	{
		const PaxosSessionRow *row = find_row(rows, n, kept->s.id);

		if (kept->noted_us >= looked_us && kept->noted_us != ON_ITS_WAY)
			note_ttl(kept->s.ttl_us);
		if (kept->noted_us >= looked_us ||
			(row != NULL && !row->ended && row->node == self && row->kept == kept->s.kept))
			continue;
		n_ended += end_connection(kept);
		remove_entry(kept);
	}

	for (int i = 0; i < n; i++)
	{
		const PaxosSessionRow *row = &rows[i];
		bool may_fill = !shared->recovered;
		px_usec proof_us;

		if (row->ended || row->node != self)
			continue;
		kept = hash_search(table, &row->id, HASH_FIND, NULL);
		if (kept != NULL && kept->reserved_until != 0)
		{
			may_fill |= end_reservation(row);
			kept = NULL;
		}

		/* Another process may have ended it, and removed its entry, since the look.  The next one will show. */
		proof_us = kept != NULL ? sent_us : 0;
		if (kept != NULL && kept->s.kept != row->kept)
			continue; /* a command knows better than this look */
		if (kept == NULL && (row->connection || count_of_role(row->role) < share) &&
			(kept = enter(row, may_fill)) != NULL)
		{
			kept->s.disconnected = row->connection;
			shared->disconnected = shared->disconnected || row->connection;
			kept->s.heard_us = served;
		}

		/* Without room it waits for a later look, which comes with the next heartbeat. */
		if (kept != NULL)
			prove(kept, row->kept, proof_us, served);
		note_ttl(row->ttl_us);
	}
	shared->recovered = shared->recovered || rows != NULL;
	LWLockRelease(paxos_keeper_lock);
	say_ended(n_ended);
}

px_usec
paxos_kept_shortest(void)
{
	px_usec shortest_us;

	LWLockAcquire(paxos_keeper_lock, LW_SHARED);
	shortest_us = shared->shortest_us;
	LWLockRelease(paxos_keeper_lock);
	return shortest_us;
}

px_usec
paxos_kept_renewed(void)
{
	px_usec renewed_us;

	LWLockAcquire(paxos_keeper_lock, LW_SHARED);
	renewed_us = shared->renewed_us;
	LWLockRelease(paxos_keeper_lock);
	return renewed_us;
}

int64 *
paxos_kept_ids(int *n)
{
	HASH_SEQ_STATUS seq;
	PaxosKept *kept;
	int64 *ids;

	*n = 0;
	LWLockAcquire(paxos_keeper_lock, LW_SHARED);
	ids = palloc(sizeof(int64) * hash_get_num_entries(table));
	hash_seq_init(&seq, table);
	while ((kept = hash_seq_search(&seq)) != NULL)
		ids[(*n)++] = kept->s.id;
	LWLockRelease(paxos_keeper_lock);
	return ids;
}

void
paxos_kept_vouch(int64 id, int32 times_moved, px_usec sent_us)
{
	PaxosKept *kept;

	LWLockAcquire(paxos_keeper_lock, LW_EXCLUSIVE);
	kept = hash_search(table, &id, HASH_FIND, NULL);
	if (kept != NULL && kept->s.kept == times_moved)
		prove(kept, times_moved, sent_us, served_now());
	LWLockRelease(paxos_keeper_lock);
}

int
paxos_kept_strike(PaxosKept *found, int most)
{
	px_usec now = paxos_now_us();
	HASH_SEQ_STATUS seq;
	PaxosKept *kept;
	px_usec served;
	int n = 0;

	if (!shared->disconnected && now < shared->struck_us + LOOK_THROUGH_US)
		return 0;
	LWLockAcquire(paxos_keeper_lock, LW_EXCLUSIVE);
	served = served_now();
	hash_seq_init(&seq, table);
	while (n < most && (kept = hash_seq_search(&seq)) != NULL)
	{
		if (kept->noted_us != ON_ITS_WAY && px_kept_strike(&kept->s, served))
			found[n++] = *kept;
	}
	if (n == most)
		hash_seq_term(&seq);
	else
		shared->struck_us = now;
	shared->disconnected = n == most;
	LWLockRelease(paxos_keeper_lock);
	return n;
}

PaxosKept *
paxos_kept_strike_all(int *n)
{
	int most = paxos_max_sessions + reserved_entries();
	PaxosKept *found = MemoryContextAllocHuge(CurrentMemoryContext, sizeof(PaxosKept) * most);

	*n = paxos_kept_strike(found, most);
	return found;
}

/* One that has come back since is no more struck out. */
void
paxos_kept_over(int64 id)
{
	PaxosKept *kept;

	LWLockAcquire(paxos_keeper_lock, LW_EXCLUSIVE);
	kept = hash_search(table, &id, HASH_FIND, NULL);
	if (kept != NULL && kept->s.struck)
		remove_entry(kept);
	LWLockRelease(paxos_keeper_lock);
}

px_usec
paxos_kept_served(px_served *copy)
{
	px_usec served;

	LWLockAcquire(paxos_keeper_lock, LW_SHARED);
	served = served_now();
	if (copy != NULL)
		*copy = shared->served;
	LWLockRelease(paxos_keeper_lock);
	return served;
}

void
paxos_kept_beat(px_usec interval_us)
{
	LWLockAcquire(paxos_keeper_lock, LW_EXCLUSIVE);
	px_served_beat(&shared->served, paxos_now_us(), interval_us);
	LWLockRelease(paxos_keeper_lock);
}

void
paxos_kept_sleeps(px_usec interval_us)
{
	LWLockAcquire(paxos_keeper_lock, LW_EXCLUSIVE);
	shared->interval_us = interval_us;
	shared->keepers_limit = paxos_max_sessions_per_role;
	LWLockRelease(paxos_keeper_lock);
}
