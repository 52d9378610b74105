/*
 * transaction.c
 *	  The cluster-wide row locks of the running transaction: acquiring, waiting, releasing (protocol.md § 6.4).
 *
 * The first lock of a mode on a table comes with an intent lock on the table.  A transaction that has many
 * locks escalates: it takes an implicit lock on the table in that mode, and lists further rows in a temporary file.
 * The lock manager asks this node about the rows that others request.  So memory is bounded, here and in the lock
 * manager.  A table in which the transaction has few locks is spared up to a second limit.
 *
 * A row that another transaction may have is still requested, but only for the moment in which it is listed.
 *
 * The first locks of every transaction have room reserved in the lock manager, so that large transactions cannot
 * crowd out the others.  A few more are reserved for the escalation that follows if there is no other room.
 *
 * Locks are released when the transaction has ended, with the slot that it has committed.  A rolled-back
 * subtransaction releases its own, except for rows that it has listed under an older implicit lock.
 *
 * *Unawaited* locks (row_locks/child_key.c) have another owner in the lock manager, so that no wait includes them.
 *
 * State: a stack of the locks that are held, a hash table that finds them by key, and the list; a stack of unawaited locks.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "core/px_table.h"
#include "deadlocks/session.h"
#include "replicated/turn.h"
#include "row_locks/manager.h"
#include "row_locks/transaction.h"
#include "session/fitness.h"
#include "session/wait.h"
#include "session/wait_state.h"

#define ALWAYS_ESCALATE_AFTER (2 * PAXOS_ESCALATE_AFTER)
#define FEW_LOCKS 256
#define RESERVED_FOR_ROWS 32
#define RESERVED_IN_ALL 48
#define CHECK_INTERVAL_MS 100
#define BRIEF_LOCKS_AT_ONCE 256
#define MOST_UNAWAITED 64

typedef struct Held
{
	uint64 key;
	int64 table_id;
	uint64 first_id; /* of the request that it was a part of */
	SubTransactionId subid;
	uint8 scope;
	uint8 before; /* the modes in which the key was held until then */
} Held;

typedef struct KeyModes
{
	uint64 key;
	int n_held;
	uint8 modes[PX_LOCK_IMPLICIT + 1]; /* by scope */
} KeyModes;

/* These outlive transactions, so that a short one allocates nothing. */
static Held *held = NULL;
static int n_held = 0;
static int held_room = 0;
static HTAB *by_key = NULL;
static const KeyModes *last_table = NULL; /* every row asks for its table's entry several times */

/* The rows of implicit locks.  It goes with the first of those, which is held[listed_from]. */
static PaxosKeyFile *listed = NULL;
static int listed_from = 0;
static bool list_has_released_rows = false; /* a later implicit lock has been rolled back */

typedef struct Unawaited
{
	px_lock lock; /* its id is the first of the request that it was a part of */
	SubTransactionId subid;
} Unawaited;

static Unawaited unawaited[MOST_UNAWAITED];
static int n_unawaited = 0;

static bool keeps_ahead = false;
static uint64 n_waits = 0;

/* The request that is being waited for; an error leaves it to the abort. */
static uint64 pending_id = 0;

static KeyModes *
find(uint64 key)
{
	return n_held > 0 ? hash_search(by_key, &key, HASH_FIND, NULL) : NULL;
}

static void
forget_since(int mark)
{
	if (n_held > mark)
		last_table = NULL;
	while (n_held > mark)
	{
		const Held *last = &held[n_held - 1];
		KeyModes *entry = find(last->key);

		entry->modes[last->scope] = last->before;
		if (--entry->n_held == 0)
			(void) hash_search(by_key, &last->key, HASH_REMOVE, NULL);
		n_held--;
	}
}

static void
release_since(int mark, px_slot committed)
{
	uint64 first_id = mark < n_held ? held[mark].first_id : pending_id;

	if (first_id != 0)
		paxos_lock_manager_release(first_id, committed);
	pending_id = 0;
	forget_since(mark);
}

/* Dropping a large file takes time, so it is left to the end of the transaction's memory unless 'now'. */
static void
forget_list(bool now)
{
	if (listed == NULL || n_held > listed_from)
		return;
	if (now)
		paxos_key_file_drop(listed);
	listed = NULL;
}

static void
release_unawaited(SubTransactionId since, px_slot committed)
{
	int before = n_unawaited;

	while (n_unawaited > 0 && unawaited[n_unawaited - 1].subid >= since)
		n_unawaited--;
	if (n_unawaited < before)
		paxos_lock_manager_release_unawaited(unawaited[n_unawaited].lock.id, committed);
}

void
paxos_row_locks_give_back_ahead(void)
{
	if (keeps_ahead)
		paxos_lock_manager_give_back_ahead(false);
}

void
paxos_row_locks_transaction_at_end(void)
{
	/* After an error its write set or keyed operation may have been applied nevertheless. */
	if (n_held > 0 || pending_id != 0 || keeps_ahead || n_unawaited > 0)
	{
		px_slot committed = paxos_turn_last_slot();

		release_unawaited(TopSubTransactionId, committed);
		release_since(0, committed);
		if (keeps_ahead)
			paxos_lock_manager_give_back_ahead(true);
		keeps_ahead = false;
	}
	n_waits = 0;
	forget_list(false);
}

void
paxos_row_locks_transaction_at_rollback(SubTransactionId ended)
{
	int mark = n_held;

	while (mark > 0 && held[mark - 1].subid >= ended)
		list_has_released_rows |= held[--mark].scope == PX_LOCK_IMPLICIT;
	release_unawaited(ended, 0);
	release_since(mark, 0);
	forget_list(true);
}

/* Everything that could fail after the grant is done before the request. */
static void
make_room(int n)
{
	if (by_key == NULL)
	{
		HASHCTL ctl = {.keysize = sizeof(uint64), .entrysize = sizeof(KeyModes)};

		held_room = 64;
		held = MemoryContextAlloc(TopMemoryContext, sizeof(Held) * held_room);
		by_key = hash_create("paxos row locks", held_room, &ctl, HASH_ELEM | HASH_BLOBS);
	}
	if (n_held + n <= held_room)
		return;
	held = repalloc(held, sizeof(Held) * 2 * (n_held + n));
	held_room = 2 * (n_held + n);
}

static void
remember(const px_lock *lock, uint64 first_id)
{
	bool found;
	KeyModes *entry = hash_search(by_key, &lock->key, HASH_ENTER, &found);

	if (!found)
		*entry = (KeyModes){.key = lock->key};
	held[n_held++] = (Held){.key = lock->key,
							.table_id = lock->table,
							.first_id = first_id,
							.subid = GetCurrentSubTransactionId(),
							.scope = lock->scope,
							.before = entry->modes[lock->scope]};
	entry->n_held++;
	entry->modes[lock->scope] |= lock->modes;
}

/* Each of PostgreSQL's modes includes the weaker ones. */
static uint8
not_included(uint8 modes, uint8 has)
{
	for (uint8 mode = PX_LOCK_UPDATE; mode > PX_LOCK_KEY_SHARE; mode >>= 1)
		has |= (has & mode) >> 1;
	return modes & ~has;
}

/* Those of 'modes' that the transaction's locks on the key do not include. */
static uint8
missing(uint64 key, px_lock_scope scope, uint8 modes)
{
	const KeyModes *entry = last_table != NULL && last_table->key == key ? last_table : find(key);

	if (scope != PX_LOCK_ROW)
		last_table = entry;
	return not_included(modes, entry != NULL ? entry->modes[scope] : 0);
}

/* ---- waiting ---- */

static void
sleep_briefly(void)
{
	static uint32 wait_event = 0;

	(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH,
					 LockTimeout > 0 ? Min(LockTimeout, CHECK_INTERVAL_MS) : CHECK_INTERVAL_MS,
					 paxos_wait_event(&wait_event, "PaxosRowLock"));
	ResetLatch(MyLatch);
}

static void
raise_lost(void)
{
	ereport(
		ERROR,
		(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
		 errmsg("could not serialize access due to a lost row lock"),
		 errdetail(
			 "While this node was unreachable or lagged, another node took a lock of the transaction."),
		 errhint("The transaction might succeed if retried.")));
}

void
paxos_row_locks_confirm(void)
{
	px_usec began = paxos_now_us();
	px_slot slot;

	while (n_held > 0)
	{
		px_lock_state state = paxos_lock_manager_state(0, &slot);

		if (state > PX_LOCK_GRANTED)
			raise_lost();
		if (paxos_fitness_check(began) && state == PX_LOCK_GRANTED)
			break;
		sleep_briefly();
		CHECK_FOR_INTERRUPTS();
	}
}

static px_lock_state
await_decision(const PaxosRowLocks *wanted, bool may_wait, px_usec began, px_slot *slot)
{
	for (;;)
	{
		px_lock_state state;

		sleep_briefly();
		state = paxos_lock_manager_state(pending_id, slot);
		if (state != PX_LOCK_WAITING)
			return state;
		CHECK_FOR_INTERRUPTS();
		if (may_wait && LockTimeout > 0 && paxos_now_us() - began >= (px_usec) LockTimeout * 1000)
			ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
							errmsg("canceling statement due to lock timeout"),
							errcontext("while waiting for a row lock in relation \"%s\"",
									   wanted->table_name)));
		if (paxos_lock_manager_state(0, slot) > PX_LOCK_GRANTED &&
			paxos_lock_manager_state(pending_id, slot) == PX_LOCK_WAITING)
			raise_lost();
		(void) paxos_fitness_check(began);
		paxos_deadlock_check();
	}
}

/* Leaves the request in pending_id. */
static px_lock_state
request_once(const PaxosRowLocks *wanted, const px_lock *locks, int n, bool may_wait, px_slot *slot)
{
	px_lock_state state = paxos_lock_manager_request(locks, n, &pending_id, slot);
	bool shown;

	if (state != PX_LOCK_WAITING)
		return state;
	elog(DEBUG1, "waiting for the row lock manager");
	n_waits++;
	shown = paxos_waits_begin(PAXOS_WAIT_ROW_LOCK, wanted->table_id);
	paxos_deadlock_wait_begin();
	PG_TRY();
	{
		state = await_decision(wanted, may_wait, paxos_now_us(), slot);
	}
	PG_FINALLY();
	{
		paxos_deadlock_wait_end();
	}
	PG_END_TRY();
	paxos_waits_end(shown);
	return state;
}

/* 'position' is the number of locks that the transaction has before this one. */
static bool
is_reserved(const px_lock *lock, int position)
{
	bool stays_on_row = lock->scope == PX_LOCK_ROW && (lock->flags & PX_LOCK_BRIEF) == 0;

	return position <
		   (stays_on_row || lock->scope == PX_LOCK_INTENT ? RESERVED_FOR_ROWS : RESERVED_IN_ALL);
}

static px_lock_state
request(const PaxosRowLocks *wanted, px_lock *locks, int n, bool may_wait)
{
	px_usec patience_us = (px_usec) paxos_election_timeout_ms * 1000 / 2;
	px_slot slot = 0;
	px_lock_state state;

	for (int i = 0; i < n; i++)
	{
		locks[i].table = wanted->table_id;
		locks[i].flags = (locks[i].flags & PX_LOCK_BRIEF) | (wanted->keyed ? PX_LOCK_KEYED : 0) |
						 (may_wait ? 0 : PX_LOCK_NOWAIT) |
						 (is_reserved(&locks[i], n_held + i) ? PX_LOCK_RESERVED : 0);
	}
	make_room(n);
	for (;; patience_us *= 2)
	{
		state = request_once(wanted, locks, n, may_wait, &slot);

		/* A keyed operation comes after that slot anyway. */
		if (state == PX_LOCK_GRANTED && (wanted->keyed || slot <= paxos_turn_base() ||
										 paxos_applied_in_time(slot, paxos_now_us() + patience_us)))
			break;

		/* Other nodes must not wait for a lock that this one cannot use yet. */
		release_since(n_held, 0);
		if (state == PX_LOCK_GRANTED)
			paxos_wait_applied(slot);
		else if (state == PX_LOCK_FULL || !may_wait)
			return state;
	}
	for (int i = 0; i < n; i++)
		remember(&locks[i], pending_id);
	pending_id = 0;
	return state;
}

/* ---- acquiring ---- */

void
paxos_row_locks_add(PaxosRowLocks *wanted, uint64 key, uint8 modes)
{
	if (wanted->n > 0 && wanted->locks[wanted->n].key == key)
	{
		wanted->locks[wanted->n].modes |= modes;
		return;
	}
	modes = missing(px_key_any(wanted->table_id), PX_LOCK_TABLE, missing(key, PX_LOCK_ROW, modes));
	if (modes == 0)
		return;

	if (wanted->n + 2 > wanted->room)
	{
		wanted->room = Max(4, 2 * wanted->room);
		wanted->locks = wanted->n == 0 ? palloc(sizeof(px_lock) * wanted->room)
									   : repalloc(wanted->locks, sizeof(px_lock) * wanted->room);
	}
	wanted->locks[++wanted->n] = (px_lock){.key = key, .modes = modes, .scope = PX_LOCK_ROW};
}

/* May the transaction take n more locks in the table? */
static bool
has_room(int64 table_id, int n)
{
	int in_table = n;

	if (n_held + n <= PAXOS_ESCALATE_AFTER)
		return true;
	for (int i = 0; i < n_held; i++)
		in_table += held[i].table_id == table_id;
	return in_table <= FEW_LOCKS && n_held + n <= ALWAYS_ESCALATE_AFTER;
}

static px_lock_state
require_room(px_lock_state state)
{
	if (state == PX_LOCK_FULL)
		ereport(
			ERROR,
			(errcode(ERRCODE_OUT_OF_MEMORY), errmsg("out of shared memory for row locks"),
			 errdetail("Large transactions of the cluster hold too many locks on rows and tables."),
			 errhint("The transaction might succeed if retried.")));
	return state;
}

static px_lock_state
lock_table(const PaxosRowLocks *wanted, px_lock_scope scope, uint8 modes, bool may_wait)
{
	px_lock lock = {.key = px_key_any(wanted->table_id), .modes = modes, .scope = (uint8) scope};

	return require_room(request(wanted, &lock, 1, may_wait));
}

StaticAssertDecl((PX_LOCK_ALL_MODES & ~PAXOS_KEY_FILE_BITS) == 0, "a list can hold every mode");

/* The transaction has an implicit lock, so a row that it lists while it holds it stays locked. */
static px_lock_state
lock_and_list(const PaxosRowLocks *wanted, px_lock *rows, int n, bool may_wait)
{
	px_lock_state state = PX_LOCK_GRANTED;
	int mark = n_held;

	for (int i = 0; i < n; i++)
		rows[i].flags |= PX_LOCK_BRIEF;
	for (int done = 0, at_once = BRIEF_LOCKS_AT_ONCE; done < n && state == PX_LOCK_GRANTED;)
	{
		int count = Min(n - done, at_once);

		state = request(wanted, rows + done, count, may_wait);
		for (int i = done; i < done + count && state == PX_LOCK_GRANTED; i++)
			paxos_key_file_add(listed, rows[i].key, rows[i].modes);
		release_since(mark, 0);
		if (state == PX_LOCK_FULL && count > 1)
		{
			at_once = 1;
			state = PX_LOCK_GRANTED;
		}
		else
			done += count;
	}
	return require_room(state);
}

static bool
is_known_to_be_held(const px_lock *row)
{
	uint8 has;

	if (list_has_released_rows)
		return false;
	has = paxos_key_file_find(paxos_lock_manager_list_of(MyProcPid), &row->key, 1);
	return has != PAXOS_KEY_FILE_UNKNOWN && not_included(row->modes, has) == 0;
}

static px_lock_state
escalate(const PaxosRowLocks *wanted, uint8 modes, bool may_wait)
{
	px_lock *rows = wanted->locks + 1;
	int n_marked = 0;

	if (wanted->keyed)
		return lock_table(wanted, PX_LOCK_TABLE, modes, may_wait);
	if (listed == NULL)
	{
		listed = paxos_key_file_create(paxos_lock_manager_list_of(MyProcPid));
		listed_from = n_held;
		list_has_released_rows = false;
	}
	if (missing(px_key_any(wanted->table_id), PX_LOCK_IMPLICIT, modes) != 0 &&
		lock_table(wanted, PX_LOCK_IMPLICIT, modes, may_wait) != PX_LOCK_GRANTED)
	{
		forget_list(true);
		return PX_LOCK_BUSY;
	}

	/* A request that must not wait could be refused because of an inquiry about the transaction's own row. */
	for (int i = 0; i < wanted->n; i++)
	{
		if (!paxos_lock_manager_list_unmarked(listed, rows[i].key, rows[i].modes) &&
			(may_wait || !is_known_to_be_held(&rows[i])))
			rows[n_marked++] = rows[i];
	}
	return lock_and_list(wanted, rows, n_marked, may_wait);
}

/* Returns PX_LOCK_FULL if the transaction must escalate. */
static px_lock_state
lock_rows(const PaxosRowLocks *wanted, uint8 modes, bool may_wait)
{
	uint64 table = px_key_any(wanted->table_id);
	int n_intents = missing(table, PX_LOCK_INTENT, modes) != 0;

	if (missing(table, PX_LOCK_IMPLICIT, modes) == 0 ||
		!has_room(wanted->table_id, n_intents + wanted->n))
		return PX_LOCK_FULL;
	wanted->locks[0] = (px_lock){.key = table, .modes = modes, .scope = PX_LOCK_INTENT};
	return request(wanted, wanted->locks + 1 - n_intents, n_intents + wanted->n, may_wait);
}

bool
paxos_row_locks_acquire(PaxosRowLocks *wanted, LockWaitPolicy policy)
{
	bool may_wait = policy == LockWaitBlock;
	px_lock_state state;
	uint8 modes = 0;

	if (n_held == 0 && (wanted->n > 0 || wanted->table_modes != 0))
		paxos_require_member();
	if (missing(px_key_any(wanted->table_id), PX_LOCK_TABLE, wanted->table_modes) != 0)
		(void) lock_table(wanted, PX_LOCK_TABLE, wanted->table_modes, true);
	if (wanted->n == 0)
		return true;
	for (int i = 1; i <= wanted->n; i++)
		modes |= wanted->locks[i].modes;
	state = lock_rows(wanted, modes, may_wait);
	if (state == PX_LOCK_FULL)
		state = escalate(wanted, modes, may_wait);
	pfree(wanted->locks);
	wanted->n = wanted->room = 0;
	if (state != PX_LOCK_GRANTED && policy == LockWaitError)
		ereport(ERROR,
				(errcode(ERRCODE_LOCK_NOT_AVAILABLE),
				 errmsg("could not obtain lock on row in relation \"%s\"", wanted->table_name)));
	return state == PX_LOCK_GRANTED;
}

/* ---- saving round trips ---- */

/* Completes the rows, and puts their intent lock before them. */
static px_lock *
with_intent(PaxosRowLocks *wanted, uint8 flags)
{
	px_lock *locks = wanted->locks;

	locks[0] = (px_lock){.key = px_key_any(wanted->table_id), .scope = PX_LOCK_INTENT};
	for (int i = 0; i <= wanted->n; i++)
	{
		locks[0].modes |= locks[i].modes;
		locks[i].table = wanted->table_id;
		locks[i].flags = flags;
	}
	return locks;
}

bool
paxos_row_locks_need_message(PaxosRowLocks *wanted)
{
	px_lock *locks;
	int first;

	if (wanted->n == 0 || paxos_lock_manager_is_here())
		return false;
	locks = with_intent(wanted, n_held + wanted->n < RESERVED_FOR_ROWS ? PX_LOCK_RESERVED : 0);
	first = missing(locks[0].key, PX_LOCK_INTENT, locks[0].modes) == 0;
	return missing(locks[0].key, PX_LOCK_IMPLICIT, locks[0].modes) != 0 &&
		   paxos_lock_manager_needs_message(locks + first, wanted->n + 1 - first);
}

void
paxos_row_locks_keep_ahead(PaxosRowLocks *wanted)
{
	if (wanted->n == 0)
		return;
	keeps_ahead = true;
	paxos_lock_manager_keep_ahead(with_intent(wanted, 0), wanted->n + 1);
}

void
paxos_row_locks_keep_table_ahead(int64 table_id, uint8 modes)
{
	px_lock locks[2] = {{.key = px_key_any(table_id), .table = table_id, .modes = modes}};

	locks[1] = locks[0];
	locks[0].scope = PX_LOCK_INTENT;
	locks[1].scope = PX_LOCK_IMPLICIT;
	keeps_ahead = true;
	paxos_lock_manager_keep_ahead(locks, lengthof(locks));
}

uint64
paxos_row_locks_waits(void)
{
	return n_waits;
}

static uint8
unawaited_modes(uint64 key, px_lock_scope scope)
{
	uint8 modes = 0;

	for (int i = 0; i < n_unawaited; i++)
	{
		if (unawaited[i].lock.key == key && unawaited[i].lock.scope == scope)
			modes |= unawaited[i].lock.modes;
	}
	return modes;
}

uint8
paxos_row_locks_modes(uint64 key, px_lock_scope scope)
{
	const KeyModes *entry = find(key);

	return (entry != NULL ? entry->modes[scope] : 0) | unawaited_modes(key, scope);
}

bool
paxos_row_locks_request_unawaited(PaxosRowLocks *wanted)
{
	px_lock *locks = with_intent(wanted, PX_LOCK_NOWAIT);
	int first = (locks[0].modes & ~unawaited_modes(locks[0].key, PX_LOCK_INTENT)) == 0;
	int n = wanted->n + 1 - first;
	uint64 id;

	if (n_unawaited + n > MOST_UNAWAITED ||
		(id = paxos_lock_manager_request_unawaited(locks + first, n)) == 0)
		return false;
	for (int i = first; i <= wanted->n; i++)
	{
		locks[i].id = id;
		unawaited[n_unawaited++] = (Unawaited){locks[i], GetCurrentSubTransactionId()};
	}
	pfree(locks);
	wanted->n = wanted->room = 0;
	return true;
}

/* ---- releasing early ---- */

int
paxos_row_locks_mark(void)
{
	return n_held;
}

void
paxos_row_locks_release_applied(int mark)
{
	release_since(mark, paxos_turn_base());
}

void
paxos_row_locks_release_since(int mark)
{
	/* An escalation stays, or the next row would have to request it again. */
	for (int i = mark; i < n_held; i++)
	{
		if (held[i].scope >= PX_LOCK_TABLE)
			mark = i + 1;
	}
	release_since(mark, 0);
}
