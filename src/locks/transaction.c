/*
 * transaction.c
 *	  The cluster-wide row locks of the running transaction: acquiring, waiting, releasing (protocol.md § 6.4).
 *
 * The first lock of a mode on a table comes with an intent lock on the table.  A transaction that has many
 * locks escalates: it locks the whole table in that mode, and takes no further row locks there.  So its memory
 * is bounded, here and in the lock manager.  A table in which it has few locks is spared up to a second limit.
 *
 * The lock on the table has to wait for all other transactions that have rows in it.  If they do not end soon, the
 * transaction locks the rest of the table, and continues.  It then locks each row only for a moment, which makes it
 * wait if one of those transactions has the row.  It stops doing so when the first request has been granted.
 *
 * The first locks of every transaction have room reserved in the lock manager, so that large transactions cannot
 * crowd out the others.  A few more are reserved for the escalation that follows if there is no other room.
 *
 * Locks are released when the transaction has ended, with the slot that it has committed.  A rolled-back
 * subtransaction releases its own.
 *
 * State: a stack of the locks that are held, and a hash table that finds them by key.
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
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/version.h"
#include "core/px_table.h"
#include "locks/manager.h"
#include "locks/transaction.h"
#include "replicated/turn.h"
#include "session/deadlock.h"
#include "session/wait.h"
#include "session/wait_state.h"

#define ESCALATE_AFTER 4096
#define ALWAYS_ESCALATE_AFTER (2 * ESCALATE_AFTER)
#define FEW_LOCKS 256
#define RESERVED_FOR_ROWS 32
#define RESERVED_IN_ALL 48
#define CHECK_INTERVAL_MS 100
#define ESCALATION_WAIT_US 200000
#define BRIEF_LOCKS_AT_ONCE 256

typedef enum Wait
{
	NO_WAIT, /* the request is refused if it would have to wait */
	WAIT_UNTIL_GRANTED,
	WAIT_BRIEFLY, /* the request then stays in the queue */
	ONLY_ENQUEUE
} Wait;

typedef struct Held
{
	uint64 key;
	int64 table_id;
	uint64 first_id; /* of the request that it was a part of */
	SubTransactionId subid;
	uint8 scope;
	uint8 before;  /* the modes in which the key was held until then */
	uint8 awaited; /* the modes of an escalation that has stayed in the queue */
} Held;

typedef struct KeyModes
{
	uint64 key;
	int n_held;
	uint8 modes[PX_LOCK_REST + 1]; /* by scope */
} KeyModes;

/* These outlive transactions, so that a short one allocates nothing. */
static Held *held = NULL;
static int n_held = 0;
static int held_room = 0;
static HTAB *by_key = NULL;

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

static void
at_transaction_end(XactEvent event, void *arg)
{
	/* After an error its write set or keyed operation may have been applied nevertheless. */
	if ((event == XACT_EVENT_COMMIT || event == XACT_EVENT_ABORT || event == XACT_EVENT_PREPARE) &&
		(n_held > 0 || pending_id != 0))
		release_since(0, paxos_turn_last_slot());
}

static void
at_subtransaction_end(SubXactEvent event, SubTransactionId subid, SubTransactionId parent,
					  void *arg)
{
	int mark = n_held;

	if (event != SUBXACT_EVENT_ABORT_SUB)
		return;
	while (mark > 0 && held[mark - 1].subid >= subid)
		mark--;
	release_since(mark, 0);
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
		RegisterXactCallback(at_transaction_end, NULL);
		RegisterSubXactCallback(at_subtransaction_end, NULL);
	}
	if (n_held + n <= held_room)
		return;
	held = repalloc(held, sizeof(Held) * 2 * (n_held + n));
	held_room = 2 * (n_held + n);
}

static void
remember(const px_lock *lock, uint64 first_id, bool granted)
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
							.before = entry->modes[lock->scope],
							.awaited = granted ? 0 : lock->modes};
	entry->n_held++;
	if (granted)
		entry->modes[lock->scope] |= lock->modes;
}

/* Those of 'modes' that the transaction's locks on the key do not include. */
static uint8
missing(uint64 key, px_lock_scope scope, uint8 modes)
{
	const KeyModes *entry = find(key);
	uint8 has = entry != NULL ? entry->modes[scope] : 0;

	/* Each of PostgreSQL's modes includes the weaker ones. */
	for (uint8 mode = PX_LOCK_UPDATE; mode > PX_LOCK_KEY_SHARE; mode >>= 1)
		has |= (has & mode) >> 1;
	return modes & ~has;
}

/* ---- waiting ---- */

static void
check_timeouts(const PaxosRowLocks *wanted, px_usec began, px_usec confirmed_at, bool may_wait)
{
	px_usec now = paxos_now_us();

	if (may_wait && LockTimeout > 0 && now - began >= (px_usec) LockTimeout * 1000)
		ereport(
			ERROR,
			(errcode(ERRCODE_LOCK_NOT_AVAILABLE), errmsg("canceling statement due to lock timeout"),
			 errcontext("while waiting for a row lock in relation \"%s\"", wanted->table_name)));

	/* The leader confirms once in a heartbeat interval. */
	if (paxos_statement_timeout_ms > 0 &&
		now > Max(began, confirmed_at + (px_usec) paxos_election_timeout_ms * 1000) +
				  (px_usec) paxos_statement_timeout_ms * 1000)
		ereport(ERROR,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("could not reach the row lock manager within %d ms",
						paxos_statement_timeout_ms),
				 errdetail("%s", paxos_why_undecided()),
				 errhint("See paxos.members for the members that this node reaches.  All of them "
						 "need version 1.2 of the extension.")));
}

static px_lock_state
await_decision(const PaxosRowLocks *wanted, Wait wait, px_slot *slot)
{
	static uint32 wait_event = 0;
	px_usec began = paxos_now_us();

	for (;;)
	{
		px_usec confirmed_at;
		px_lock_state state;

		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH,
						 LockTimeout > 0 ? Min(LockTimeout, CHECK_INTERVAL_MS) : CHECK_INTERVAL_MS,
						 paxos_wait_event(&wait_event, "PaxosRowLock"));
		ResetLatch(MyLatch);
		state = paxos_lock_manager_state(pending_id, slot, &confirmed_at);
		if (state != PX_LOCK_WAITING ||
			(wait == WAIT_BRIEFLY && paxos_now_us() - began >= ESCALATION_WAIT_US))
			return state;
		CHECK_FOR_INTERRUPTS();
		check_timeouts(wanted, began, confirmed_at, wait != NO_WAIT);
		paxos_deadlock_check();
	}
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
request(const PaxosRowLocks *wanted, px_lock *locks, int n, Wait wait)
{
	px_slot slot = 0;
	px_lock_state state;

	for (int i = 0; i < n; i++)
	{
		locks[i].table = wanted->table_id;
		locks[i].flags = (locks[i].flags & PX_LOCK_BRIEF) | (wanted->keyed ? PX_LOCK_KEYED : 0) |
						 (wait == NO_WAIT ? PX_LOCK_NOWAIT : 0) |
						 (is_reserved(&locks[i], n_held + i) ? PX_LOCK_RESERVED : 0);
	}
	make_room(n);
	state = paxos_lock_manager_request(locks, n, &pending_id, &slot);
	if (state == PX_LOCK_WAITING && wait != ONLY_ENQUEUE)
	{
		bool shown = paxos_waits_begin(PAXOS_WAIT_ROW_LOCK, wanted->table_id);

		paxos_deadlock_wait_begin();
		PG_TRY();
		{
			state = await_decision(wanted, wait, &slot);
		}
		PG_FINALLY();
		{
			paxos_deadlock_wait_end();
		}
		PG_END_TRY();
		paxos_waits_end(shown);
	}
	if (state == PX_LOCK_BUSY || state == PX_LOCK_FULL)
	{
		release_since(n_held, 0);
		return state;
	}
	for (int i = 0; i < n; i++)
		remember(&locks[i], pending_id, state == PX_LOCK_GRANTED);
	pending_id = 0;

	/* A keyed operation comes after that slot anyway. */
	if (!wanted->keyed && slot > paxos_turn_base())
		paxos_wait_applied(slot);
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

	if (n_held + n <= ESCALATE_AFTER)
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
lock_table(const PaxosRowLocks *wanted, px_lock_scope scope, uint8 modes, Wait wait)
{
	px_lock lock = {.key = px_key_any(wanted->table_id), .modes = modes, .scope = (uint8) scope};

	return require_room(request(wanted, &lock, 1, wait));
}

/* Takes over the escalations on the table that have been granted since they were left in the queue. */
static void
collect_escalations(uint64 table, uint8 modes)
{
	for (int i = n_held - 1; i >= 0 && missing(table, PX_LOCK_TABLE, modes) != 0; i--)
	{
		px_usec confirmed_at;
		px_slot slot;

		if (held[i].key != table || held[i].awaited == 0)
			continue;
		if (paxos_lock_manager_state(held[i].first_id, &slot, &confirmed_at) != PX_LOCK_GRANTED)
			return;
		if (slot > paxos_turn_base())
			paxos_wait_applied(slot);
		find(table)->modes[PX_LOCK_TABLE] |= held[i].awaited;
	}
}

/* The transaction has the rest of the table, so a row that is free now stays free. */
static px_lock_state
check_rows(const PaxosRowLocks *wanted, px_lock *rows, int n, Wait wait)
{
	px_lock_state state = PX_LOCK_GRANTED;
	int mark = n_held;

	for (int i = 0; i < n; i++)
		rows[i].flags |= PX_LOCK_BRIEF;
	for (int done = 0, at_once = BRIEF_LOCKS_AT_ONCE; done < n && state == PX_LOCK_GRANTED;)
	{
		int count = Min(n - done, at_once);

		state = request(wanted, rows + done, count, wait);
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

static px_lock_state
escalate(const PaxosRowLocks *wanted, uint8 modes, Wait wait)
{
	uint64 table = px_key_any(wanted->table_id);
	int mark = n_held;

	if (wanted->keyed)
		return lock_table(wanted, PX_LOCK_TABLE, modes, wait);
	if (missing(table, PX_LOCK_REST, modes) != 0)
	{
		if (lock_table(wanted, PX_LOCK_TABLE, modes,
					   wait == NO_WAIT ? ONLY_ENQUEUE : WAIT_BRIEFLY) == PX_LOCK_GRANTED)
			return PX_LOCK_GRANTED;
		if (lock_table(wanted, PX_LOCK_REST, modes, wait) != PX_LOCK_GRANTED)
		{
			release_since(mark, 0);
			return PX_LOCK_BUSY;
		}
	}
	collect_escalations(table, modes);
	if (missing(table, PX_LOCK_TABLE, modes) == 0)
		return PX_LOCK_GRANTED;
	return check_rows(wanted, wanted->locks + 1, wanted->n, wait);
}

/* Returns PX_LOCK_FULL if the transaction must escalate. */
static px_lock_state
lock_rows(const PaxosRowLocks *wanted, uint8 modes, Wait wait)
{
	uint64 table = px_key_any(wanted->table_id);
	int n_intents = missing(table, PX_LOCK_INTENT, modes) != 0;

	if (missing(table, PX_LOCK_REST, modes) == 0 ||
		!has_room(wanted->table_id, n_intents + wanted->n))
		return PX_LOCK_FULL;
	wanted->locks[0] = (px_lock){.key = table, .modes = modes, .scope = PX_LOCK_INTENT};
	return request(wanted, wanted->locks + 1 - n_intents, n_intents + wanted->n, wait);
}

/* A leader that runs release 1.1 appoints no lock manager. */
static void
require_support(void)
{
	static bool supported = false;

	paxos_require_member();
	if (!supported)
		paxos_version_require(PAXOS_VERSION_1_2, "cluster-wide row locks");
	supported = true;
}

bool
paxos_row_locks_acquire(PaxosRowLocks *wanted, LockWaitPolicy policy)
{
	Wait wait = policy == LockWaitBlock ? WAIT_UNTIL_GRANTED : NO_WAIT;
	px_lock_state state;
	uint8 modes = 0;

	if (n_held == 0 && (wanted->n > 0 || wanted->table_modes != 0))
		require_support();
	if (missing(px_key_any(wanted->table_id), PX_LOCK_TABLE, wanted->table_modes) != 0)
		(void) lock_table(wanted, PX_LOCK_TABLE, wanted->table_modes, WAIT_UNTIL_GRANTED);
	if (wanted->n == 0)
		return true;
	for (int i = 1; i <= wanted->n; i++)
		modes |= wanted->locks[i].modes;
	state = lock_rows(wanted, modes, wait);
	if (state == PX_LOCK_FULL)
		state = escalate(wanted, modes, wait);
	pfree(wanted->locks);
	wanted->n = wanted->room = 0;
	if (state != PX_LOCK_GRANTED && policy == LockWaitError)
		ereport(ERROR,
				(errcode(ERRCODE_LOCK_NOT_AVAILABLE),
				 errmsg("could not obtain lock on row in relation \"%s\"", wanted->table_name)));
	return state == PX_LOCK_GRANTED;
}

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
	/* An escalation stays, or the next row would have to wait for it again. */
	for (int i = mark; i < n_held; i++)
	{
		if (held[i].scope >= PX_LOCK_TABLE)
			mark = i + 1;
	}
	release_since(mark, 0);
}
