/*
 * lock_queue.h
 *	  Who holds a lock, as a snapshot shows it (leases/lock_queue.c).
 */
#ifndef PAXOS_LEASES_LOCK_QUEUE_H
#define PAXOS_LEASES_LOCK_QUEUE_H

#include "datatype/timestamp.h"
#include "nodes/pg_list.h"
#include "storage/itemptr.h"
#include "utils/snapshot.h"

#include "command/command.h"
#include "leases/lock_wait.h"

/* Columns of paxos.lock, as src/sql/1.1/80-lock.sql makes them. */
enum
{
	PAXOS_LOCK_SESSION = 1,
	PAXOS_LOCK_NAME,
	PAXOS_LOCK_TOKEN,
	PAXOS_LOCK_PLACES,
	PAXOS_LOCK_CALL,
	PAXOS_LOCK_STAYS,
	PAXOS_LOCK_SINCE,
	PAXOS_LOCK_VALUE,
	PAXOS_LOCK_DELAY_MS
};

#define PAXOS_LOCK_COLUMNS PAXOS_LOCK_DELAY_MS

/* The names of advisory locks begin with this, and no others do. */
#define PAXOS_ADVISORY_NAME "pg_advisory_lock("

/* After the name of an advisory lock: a request of one of its sharers to hold it exclusively. */
#define PAXOS_UPGRADE_SUFFIX " upgrade"

extern bool paxos_lock_is_advisory(const char *name);

/* The lock that a request for an upgrade is about.  Any other name is returned as it is. */
extern const char *paxos_lock_upgraded(const char *name);

/* A place in the queue of a lock. */
typedef struct PaxosPlace
{
	char *name;
	int64 session;
	int64 token;
	int32 places;
	int64 call;
	bool stays;
	int32 delay_ms;
	TimestampTz since;
	ItemPointerData tid;
} PaxosPlace;

/* A session. */
typedef struct PaxosPlaceOwner
{
	char *role;
	bool connection;
} PaxosPlaceOwner;

/* The place with this token; the one that the session has.  False: there is none. */
extern bool paxos_place_of_token(int64 token, Snapshot snapshot, PaxosPlace *place);
extern bool paxos_place_of_session(const char *name, int64 session, Snapshot snapshot,
								   PaxosPlace *place);

/* Is the first place of all the session's?  Then it holds the lock, whatever comes behind it. */
extern bool paxos_place_first(const char *name, int64 session, Snapshot snapshot,
							  PaxosPlace *place);

/* Does the session live?  'owner' may be NULL. */
extern bool paxos_place_owner(int64 session, Snapshot snapshot, PaxosPlaceOwner *owner);

/* The same for a connection's session.  Once that is gone, any client can open one with its number. */
extern bool paxos_connection_lease_lives(int64 session, Snapshot snapshot);

/*
 * Does it keep others out?  As long as its session lives; and after that if the session was lost, until
 * the keeper has counted its delay.  'owner' may be NULL.
 */
extern bool paxos_place_counts(const PaxosPlace *place, Snapshot snapshot, PaxosPlaceOwner *owner);

/*
 * Do those before it leave the place the lock?  The session of the place itself is the caller's to look
 * at; of the place only name, session, token and places matter.  A request for an upgrade holds if nobody
 * else shares the lock.
 */
extern bool paxos_place_holds(const PaxosPlace *place, Snapshot snapshot);

/* How many rows this process has read, as a measure of its work. */
extern uint64 paxos_places_read;

/* All of it: is there such a place, does its session live, and does it hold its lock? */
extern bool paxos_token_holds(int64 token, Snapshot snapshot);

/* The places that this one waits for.  *any_one: it is enough that one of them leaves. */
extern List *paxos_place_blockers(const PaxosPlace *place, Snapshot snapshot, bool *any_one);

/*
 * Does this request for an upgrade hold?  If so, *barrier is the exclusive request that keeps older shared
 * requests waiting; its token is 0 if there is none.
 */
extern bool paxos_upgrade_is_ready(const PaxosPlace *upgrade, Snapshot snapshot,
								   PaxosPlace *barrier);

/* All places of a session, as a list of PaxosPlace. */
extern List *paxos_places_of_session(int64 session, Snapshot snapshot);

/* At most 'most' places of a session, in the order of their names, beginning with the name 'from'. */
extern List *paxos_places_from(int64 session, const char *from, int most, Snapshot snapshot);

/* Learner: adds the locks that may have got another holder by this operation. */
extern void paxos_locks_freed(const PaxosKeyedOp *op, PaxosFreed *freed);

/* The same for a write set without parts, among whose tables paxos.lock has this number. */
extern void paxos_locks_freed_by_set(const PaxosWriteSet *set, int table, PaxosFreed *freed);

#endif /* PAXOS_LEASES_LOCK_QUEUE_H */
