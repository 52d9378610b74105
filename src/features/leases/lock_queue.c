/*
 * lock_queue.c
 *	  Who holds a lock, as a snapshot shows it.
 *
 * A lock is the rows of paxos.lock with its name, in the order of their tokens, and so of the log.
 * Each is a *place* of a session, which counts as long as the session lives; and, if it has a delay, for a
 * while after the session was lost (leases/lock_delay.c).  A place says with how
 * many others it holds the lock at most, itself counted: 1 is a lock as one knows it, 5 a semaphore,
 * the highest number there is a shared lock.  It holds the lock if there are fewer before it than
 * any of these, or itself, allows.
 *
 * Nothing ever comes before a place, and those before it only go.  So who holds a lock keeps it until
 * its own row goes or its session ends, and a node that is behind learns of it late, never wrongly.
 *
 * A sharer of an advisory lock that wants it exclusively must overtake those that wait for it.  So it keeps
 * its place, and adds a row under the lock's name and PAXOS_UPGRADE_SUFFIX.  Shared places with higher
 * tokens than that row do not hold the lock.  Once nobody else holds it, one command makes the place
 * exclusive and deletes the row (leases/lock_request.c).
 *
 * Owns: this rule.  Not its business: taking a place and giving it up (leases/lock.c), making a
 * transaction depend on one (leases/fence.c).  The view paxos.locks says the same in SQL.
 *
 * State: a count of the rows that have been read.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"
#include "utils/timestamp.h"

#include "base/own_scan.h"
#include "leases/lock_queue.h"
#include "tables/table.h"

/* Columns of paxos.session; src/sql/1.1/70-session.sql. */
#define SESSION_ID 1
#define SESSION_ENDED 2
#define SESSION_CONNECTION 5
#define SESSION_ROLE 7
#define SESSION_COLUMNS 8

bool
paxos_lock_is_advisory(const char *name)
{
	return strncmp(name, PAXOS_ADVISORY_NAME, strlen(PAXOS_ADVISORY_NAME)) == 0;
}

/* The name of an advisory lock itself ends with a parenthesis. */
static bool
is_upgrade(const char *name)
{
	return paxos_lock_is_advisory(name) &&
		   strcmp(name + strlen(name) - strlen(PAXOS_UPGRADE_SUFFIX), PAXOS_UPGRADE_SUFFIX) == 0;
}

const char *
paxos_lock_upgraded(const char *name)
{
	return is_upgrade(name) ? pnstrdup(name, strlen(name) - strlen(PAXOS_UPGRADE_SUFFIX)) : name;
}

uint64 paxos_places_read = 0;

static void
read_place(HeapTuple tuple, TupleDesc desc, PaxosPlace *place)
{
	Datum values[PAXOS_LOCK_COLUMNS];
	bool nulls[PAXOS_LOCK_COLUMNS];

	paxos_places_read++;
	heap_deform_tuple(tuple, desc, values, nulls);
	place->name = TextDatumGetCString(values[PAXOS_LOCK_NAME - 1]);
	place->session = DatumGetInt64(values[PAXOS_LOCK_SESSION - 1]);
	place->token = DatumGetInt64(values[PAXOS_LOCK_TOKEN - 1]);
	place->places = DatumGetInt32(values[PAXOS_LOCK_PLACES - 1]);
	place->call = DatumGetInt64(values[PAXOS_LOCK_CALL - 1]);
	place->stays = DatumGetBool(values[PAXOS_LOCK_STAYS - 1]);
	place->delay_ms = DatumGetInt32(values[PAXOS_LOCK_DELAY_MS - 1]);
	place->since = DatumGetTimestampTz(values[PAXOS_LOCK_SINCE - 1]);
	place->tid = tuple->t_self;
}

static bool
find(const char *index, int n_keys, ScanKey keys, Snapshot snapshot, PaxosPlace *place)
{
	Relation rel = paxos_open_internal("lock", AccessShareLock);
	SysScanDesc scan =
		systable_beginscan(rel, paxos_internal_relid(index), true, snapshot, n_keys, keys);
	HeapTuple tuple = systable_getnext(scan);
	bool found = HeapTupleIsValid(tuple);

	if (found)
		read_place(tuple, RelationGetDescr(rel), place);
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return found;
}

bool
paxos_place_of_token(int64 token, Snapshot snapshot, PaxosPlace *place)
{
	ScanKeyData key;

	ScanKeyInit(&key, PAXOS_LOCK_TOKEN, BTEqualStrategyNumber, F_INT8EQ, Int64GetDatum(token));
	return find("lock_token", 1, &key, snapshot, place);
}

bool
paxos_place_of_session(const char *name, int64 session, Snapshot snapshot, PaxosPlace *place)
{
	ScanKeyData keys[2];

	ScanKeyInit(&keys[0], PAXOS_LOCK_SESSION, BTEqualStrategyNumber, F_INT8EQ,
				Int64GetDatum(session));
	ScanKeyInit(&keys[1], PAXOS_LOCK_NAME, BTEqualStrategyNumber, F_TEXTEQ,
				CStringGetTextDatum(name));
	return find("lock_pkey", 2, keys, snapshot, place);
}

typedef enum State
{
	GONE,
	LIVES,
	CLOSED, /* by the client's own word */
	LOST
} State;

static State
state_of(const text *ended)
{
	static const char closed[] = "closed";

	if (VARSIZE_ANY_EXHDR(ended) == 0)
		return LIVES;
	return VARSIZE_ANY_EXHDR(ended) == strlen(closed) &&
				   memcmp(VARDATA_ANY(ended), closed, strlen(closed)) == 0
			   ? CLOSED
			   : LOST;
}

static State
look_up(int64 session, Snapshot snapshot, PaxosPlaceOwner *owner)
{
	Relation rel = paxos_open_internal("session", AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;
	Datum values[SESSION_COLUMNS];
	bool nulls[SESSION_COLUMNS];
	State state = GONE;

	ScanKeyInit(&key, SESSION_ID, BTEqualStrategyNumber, F_INT8EQ, Int64GetDatum(session));
	scan = systable_beginscan(rel, paxos_internal_relid("session_pkey"), true, snapshot, 1, &key);
	tuple = systable_getnext(scan);
	if (HeapTupleIsValid(tuple))
	{
		heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
		state = state_of(DatumGetTextPP(values[SESSION_ENDED - 1]));
		if (owner != NULL)
		{
			owner->role = TextDatumGetCString(values[SESSION_ROLE - 1]);
			owner->connection = DatumGetBool(values[SESSION_CONNECTION - 1]);
		}
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return state;
}

bool
paxos_place_owner(int64 session, Snapshot snapshot, PaxosPlaceOwner *owner)
{
	return look_up(session, snapshot, owner) == LIVES;
}

bool
paxos_connection_lease_lives(int64 session, Snapshot snapshot)
{
	PaxosPlaceOwner owner;

	return paxos_place_owner(session, snapshot, &owner) && owner.connection;
}

bool
paxos_place_counts(const PaxosPlace *place, Snapshot snapshot, PaxosPlaceOwner *owner)
{
	State state = look_up(place->session, snapshot, owner);

	return state == LIVES || (state == LOST && place->delay_ms > 0);
}

/*
 * A queue from its beginning, by those places that count.
 */
typedef struct Walk
{
	Relation rel;
	Relation index;
	Snapshot snapshot;
	SysScanDesc scan;
} Walk;

static Walk
begin_walk(const char *name, Snapshot snapshot)
{
	Walk w = {.snapshot = snapshot};
	ScanKeyData key;

	w.rel = paxos_open_internal("lock", AccessShareLock);
	w.index = index_open(paxos_internal_relid("lock_queue"), AccessShareLock);
	ScanKeyInit(&key, PAXOS_LOCK_NAME, BTEqualStrategyNumber, F_TEXTEQ, CStringGetTextDatum(name));
	w.scan = systable_beginscan_ordered(w.rel, w.index, snapshot, 1, &key);
	return w;
}

/* The next one that counts, if it is before this token. */
static bool
next_place(Walk *w, int64 before, PaxosPlace *place)
{
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext_ordered(w->scan, ForwardScanDirection)))
	{
		CHECK_FOR_INTERRUPTS();
		read_place(tuple, RelationGetDescr(w->rel), place);
		if (place->token >= before)
			return false;
		if (paxos_place_counts(place, w->snapshot, NULL))
			return true;
	}
	return false;
}

bool
paxos_place_first(const char *name, int64 session, Snapshot snapshot, PaxosPlace *place)
{
	Walk w;
	HeapTuple tuple;
	PaxosPlace first = {0};

	if (is_upgrade(name))
		return false;
	w = begin_walk(name, snapshot);
	tuple = systable_getnext_ordered(w.scan, ForwardScanDirection);
	if (HeapTupleIsValid(tuple))
		read_place(tuple, RelationGetDescr(w.rel), &first);
	paxos_end_ordered(w.scan, AccessShareLock);
	if (!HeapTupleIsValid(tuple) || first.session != session)
		return false;
	*place = first;
	return true;
}

static List *
append_copy(List *places, const PaxosPlace *place)
{
	return lappend(places, memcpy(palloc(sizeof(*place)), place, sizeof(*place)));
}

/* The other sharers that a request for an upgrade waits for. */
static List *
other_sharers(const PaxosPlace *upgrade, Snapshot snapshot, PaxosPlace *barrier)
{
	Walk w = begin_walk(paxos_lock_upgraded(upgrade->name), snapshot);
	PaxosPlace other;
	List *sharers = NIL;

	barrier->token = 0;
	while (barrier->token == 0 && next_place(&w, upgrade->token, &other))
	{
		if (other.session == upgrade->session)
			continue;
		if (other.places == 1)
			*barrier = other;
		else
			sharers = append_copy(sharers, &other);
	}
	paxos_end_ordered(w.scan, AccessShareLock);
	return sharers;
}

bool
paxos_upgrade_is_ready(const PaxosPlace *upgrade, Snapshot snapshot, PaxosPlace *barrier)
{
	return other_sharers(upgrade, snapshot, barrier) == NIL;
}

/* Is a request for an upgrade older than this shared place? */
static bool
follows_upgrade(const PaxosPlace *place, Snapshot snapshot, PaxosPlace *upgrade)
{
	Walk w;
	bool found;

	if (place->places == 1 || !paxos_lock_is_advisory(place->name))
		return false;
	w = begin_walk(psprintf("%s" PAXOS_UPGRADE_SUFFIX, place->name), snapshot);
	found = next_place(&w, place->token, upgrade);
	paxos_end_ordered(w.scan, AccessShareLock);
	return found;
}

/* (One who waits behind a thousand others looks at the first of them alone.) */
bool
paxos_place_holds(const PaxosPlace *place, Snapshot snapshot)
{
	Walk w;
	PaxosPlace other;
	int32 allowed = place->places;
	int32 before = 0;

	if (is_upgrade(place->name))
		return paxos_upgrade_is_ready(place, snapshot, &other);
	w = begin_walk(place->name, snapshot);
	while (before < allowed && next_place(&w, place->token, &other))
	{
		before++;
		allowed = Min(allowed, other.places);
	}
	paxos_end_ordered(w.scan, AccessShareLock);
	return before < allowed && !follows_upgrade(place, snapshot, &other);
}

bool
paxos_token_holds(int64 token, Snapshot snapshot)
{
	PaxosPlace place;

	return paxos_place_of_token(token, snapshot, &place) &&
		   paxos_place_owner(place.session, snapshot, NULL) && paxos_place_holds(&place, snapshot);
}

/* The holders are the first in the queue: a place that does not hold the lock keeps all behind from it. */
List *
paxos_place_blockers(const PaxosPlace *place, Snapshot snapshot, bool *any_one)
{
	Walk w;
	PaxosPlace other;
	int32 allowed = PG_INT32_MAX;
	List *holders = NIL;
	bool exclusive = false;

	*any_one = false;
	if (is_upgrade(place->name))
		return other_sharers(place, snapshot, &other);
	if (follows_upgrade(place, snapshot, &other))
		return append_copy(NIL, &other);
	if (paxos_place_holds(place, snapshot))
		return NIL;
	w = begin_walk(place->name, snapshot);
	while (!exclusive && next_place(&w, place->token, &other))
	{
		exclusive = other.places == 1;
		allowed = Min(allowed, other.places);
		if (list_length(holders) < allowed)
			holders = append_copy(holders, &other);
	}
	paxos_end_ordered(w.scan, AccessShareLock);
	if (place->places == 1)
		return holders;
	*any_one = !exclusive;
	return exclusive ? append_copy(NIL, &other) : holders;
}

List *
paxos_places_from(int64 session, const char *from, int most, Snapshot snapshot)
{
	Relation rel = paxos_open_internal("lock", AccessShareLock);
	Relation index = index_open(paxos_internal_relid("lock_pkey"), AccessShareLock);
	List *places = NIL;
	ScanKeyData keys[2];
	SysScanDesc scan;
	HeapTuple tuple;

	ScanKeyInit(&keys[0], PAXOS_LOCK_SESSION, BTEqualStrategyNumber, F_INT8EQ,
				Int64GetDatum(session));
	ScanKeyInit(&keys[1], PAXOS_LOCK_NAME, BTGreaterEqualStrategyNumber, F_TEXT_GE,
				CStringGetTextDatum(from));
	scan = systable_beginscan_ordered(rel, index, snapshot, 2, keys);
	while (list_length(places) < most &&
		   HeapTupleIsValid(tuple = systable_getnext_ordered(scan, ForwardScanDirection)))
	{
		PaxosPlace *place = palloc(sizeof(PaxosPlace));

		CHECK_FOR_INTERRUPTS();
		read_place(tuple, RelationGetDescr(rel), place);
		places = lappend(places, place);
	}
	paxos_end_ordered(scan, AccessShareLock);
	return places;
}

List *
paxos_places_of_session(int64 session, Snapshot snapshot)
{
	return paxos_places_from(session, "", PG_INT32_MAX, snapshot);
}

static void
note_freed(int n_key, const PaxosColumn *key, PaxosFreed *freed)
{
	for (int i = 0; i < n_key; i++)
	{
		if (key[i].attnum == PAXOS_LOCK_NAME)
			paxos_lock_wait_note(freed, paxos_lock_upgraded(key[i].text));
	}
}

void
paxos_locks_freed_by_set(const PaxosWriteSet *set, int table, PaxosFreed *freed)
{
	for (int i = 0; i < set->n_rows; i++)
	{
		if (set->rows[i].table == table)
			note_freed(set->rows[i].n_key, set->rows[i].key, freed);
	}
}

/* Of a session that ends the locks are free at once, and its places are deleted later. */
void
paxos_locks_freed(const PaxosKeyedOp *op, PaxosFreed *freed)
{
	if (op->table_id == PAXOS_LOCK_TABLE_ID &&
		(op->verb == PAXOS_VERB_DELETE || op->verb == PAXOS_VERB_UPDATE))
		note_freed(op->n_key, op->key, freed);
	else if (op->table_id == PAXOS_SESSION_TABLE_ID && op->verb == PAXOS_VERB_UPDATE)
	{
		for (int i = 0; i < op->n_sets; i++)
		{
			if (op->sets[i].attnum == SESSION_ENDED)
				paxos_lock_wait_note_all(freed);
		}
	}
}
