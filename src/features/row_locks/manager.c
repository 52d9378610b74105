/*
 * manager.c
 *	  This node's part of the row lock manager (core/px_lock_manager.c), in shared memory.
 *
 * There is no process for it.  Whichever process has an event runs the core under one LWLock: a session that
 * requests or releases, the backend that receives another node's messages, or the proposer, which supplies time.
 * Messages are queued before that lock is released, so they keep their order.  The same process then answers the
 * inquiries about implicit locks, for which it reads their holders' files without the lock.
 *
 * State: the core's.  A crash loses it, and so does a new node id.  The leader then begins a new epoch.
 */
#include "postgres.h"

#include "fmgr.h"
#include "miscadmin.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "storage/procarray.h"
#include "storage/shmem.h"

#include "base/clusters.h"
#include "base/require.h"
#include "base/shmem.h"
#include "row_locks/manager.h"
#include "row_locks/row_wait.h"
#include "session/fitness.h"
#include "session/mailbox.h"

PG_FUNCTION_INFO_V1(paxos_row_lock_manager);

/* Added to a process ID, it gives the owner of the locks that the process does not wait for. */
#define UNAWAITED (PX_LOCK_KEEPER / 2)

typedef struct Shared
{
	px_node node; /* for which the core was set up; 0: it was not */
	pg_uuid_t cluster;
	pg_atomic_uint32 wants_tick;
} Shared;

static Shared *shared = NULL; /* the core's memory follows it */
static LWLock *manager_lock = NULL;

Size
paxos_lock_manager_shmem_size(void)
{
	return add_size(MAXALIGN(sizeof(Shared)), px_locks_bytes(PAXOS_MAX_ROW_LOCKS));
}

void
paxos_lock_manager_shmem_init(void)
{
	bool found;

	shared = paxos_shmem_part("paxos row locks", paxos_lock_manager_shmem_size(), &found);
	manager_lock = paxos_lock_of(paxos_cluster, PAXOS_LWLOCK_ROW_LOCKS);
	if (found)
		return;
	shared->node = 0;
	pg_atomic_init_u32(&shared->wants_tick, 0);
}

static px_locks *
core(void)
{
	return (px_locks *) ((char *) shared + MAXALIGN(sizeof(Shared)));
}

/* Takes the lock.  Returns NULL, without it, if this node is in no cluster. */
static px_locks *
enter(void)
{
	px_node node = *(volatile px_node *) &paxos_shared->node_id;

	if (node == 0)
		return NULL;
	LWLockAcquire(manager_lock, LW_EXCLUSIVE);
	if (shared->node != node ||
		memcmp(&shared->cluster, &paxos_shared->cluster_id, sizeof(pg_uuid_t)) != 0)
	{
		shared->node = node;
		shared->cluster = paxos_shared->cluster_id;
		(void) px_locks_init(core(), PAXOS_MAX_ROW_LOCKS, node, paxos_shared->instance,
							 paxos_shared->secret[2]);
	}
	px_locks_observe(core(), *(volatile px_slot *) &paxos_shared->applied,
					 paxos_fitness_command_us(), paxos_now_us());
	return core();
}

static void
wake(int pid)
{
	PGPROC *proc = pid != MyProcPid ? BackendPidGetProc(pid) : NULL;

	if (proc != NULL)
		SetLatch(&proc->procLatch);
}

static void
run_actions(px_locks *locks)
{
	px_lock_action action;
	uint8 bytes[PX_LOCK_MESSAGE_BYTES];

	while (px_locks_next(locks, &action))
	{
		if (action.kind == PX_LOCK_WAKE)
		{
			if (action.message.lock.owner < UNAWAITED)
				wake((int) action.message.lock.owner);
			continue;
		}
		px_lock_message_put(&action.message, bytes);
		if (action.kind == PX_LOCK_REPLY)
			(void) paxos_mailbox_reply(action.to, PAXOS_MAIL_ROW_LOCKS, bytes, sizeof(bytes));
		else if (action.message.kind == PX_LOCK_MSG_LOCK &&
				 action.message.lock.state == PX_LOCK_GRANTED)
			(void) paxos_mailbox_send_later(action.to, PAXOS_MAIL_ROW_LOCKS, bytes, sizeof(bytes));
		else
			(void) paxos_mailbox_send(action.to, PAXOS_MAIL_ROW_LOCKS, bytes, sizeof(bytes));
	}
}

PaxosKeyFileName
paxos_lock_manager_list_of(int pid)
{
	return paxos_key_file_name("locks", (uint64) pid);
}

/* Executes the core's actions, answers its inquiries, and releases the lock. */
static void
leave(px_locks *locks)
{
	px_lock_message inquiry;

	run_actions(locks);
	while (px_locks_next_inquiry(locks, &inquiry))
	{
		const px_lock *row = &inquiry.lock;
		uint8 modes;

		LWLockRelease(manager_lock);
		modes = paxos_key_file_find(paxos_lock_manager_list_of((int) row->owner), &row->key, 1);
		LWLockAcquire(manager_lock, LW_EXCLUSIVE);
		px_locks_answer_inquiry(locks, inquiry, (modes & row->modes) != 0);
		run_actions(locks);
	}
	LWLockRelease(manager_lock);
}

static void
ask_for_tick(void)
{
	pg_atomic_write_u32(&shared->wants_tick, 1);
	paxos_wake_proposer();
}

/* ---- sessions ---- */

static inline px_lock_state
request_as(uint32 owner, const px_lock *locks, int n, uint64 *first_id, px_slot *slot)
{
	px_locks *l = enter();
	px_lock_state state = PX_LOCK_WAITING;

	*first_id = PG_UINT64_MAX;
	if (l == NULL)
		return PX_LOCK_FULL;
	for (int i = 0; i < n && state != PX_LOCK_FULL; i++)
	{
		px_lock request = locks[i];
		uint64 id;

		request.owner = owner;
		id = px_locks_request(l, &request);
		if (id == 0)
			state = PX_LOCK_FULL;
		else
			*first_id = Min(*first_id, id);
	}
	if (state != PX_LOCK_FULL)
		state = px_locks_state(l, owner, *first_id, slot);
	if (px_locks_manager(l) == 0)
	{
		paxos_fitness_publish(px_locks_roster(l));
		ask_for_tick();
	}
	leave(l);
	return state;
}

px_lock_state
paxos_lock_manager_request(const px_lock *locks, int n, uint64 *first_id, px_slot *slot)
{
	return request_as((uint32) MyProcPid, locks, n, first_id, slot);
}

px_lock_state
paxos_lock_manager_state(uint64 first_id, px_slot *slot)
{
	px_lock_state state;

	LWLockAcquire(manager_lock, LW_SHARED);
	state = px_locks_state(core(), (uint32) MyProcPid, first_id, slot);
	LWLockRelease(manager_lock);
	return state;
}

static inline void
release_as(uint32 owner, uint64 first_id, px_slot committed)
{
	px_locks *l = enter();

	if (l == NULL)
		return;
	px_locks_release(l, owner, first_id, committed);
	leave(l);
}

void
paxos_lock_manager_release(uint64 first_id, px_slot committed)
{
	release_as((uint32) MyProcPid, first_id, committed);
}

uint64
paxos_lock_manager_request_unawaited(const px_lock *locks, int n)
{
	uint64 first_id;
	px_slot slot;

	if (request_as((uint32) MyProcPid + UNAWAITED, locks, n, &first_id, &slot) != PX_LOCK_FULL)
		return first_id;
	paxos_lock_manager_release_unawaited(first_id, 0);
	return 0;
}

void
paxos_lock_manager_release_unawaited(uint64 first_id, px_slot committed)
{
	release_as((uint32) MyProcPid + UNAWAITED, first_id, committed);
}

void
paxos_lock_manager_ending(bool ending)
{
	px_locks *l = enter();

	if (l == NULL)
		return;
	px_locks_ending(l, (uint32) MyProcPid, ending);
	leave(l);
}

bool
paxos_lock_manager_is_here(void)
{
	return shared->node != 0 && px_locks_manager(core()) == shared->node;
}

bool
paxos_lock_manager_needs_message(const px_lock *locks, int n)
{
	bool needs = false;

	LWLockAcquire(manager_lock, LW_SHARED);
	for (int i = 0; i < n && !needs && shared->node != 0; i++)
	{
		px_lock request = locks[i];

		request.owner = (uint32) MyProcPid;
		needs = px_locks_needs_message(core(), &request);
	}
	LWLockRelease(manager_lock);
	return needs;
}

void
paxos_lock_manager_keep_ahead(const px_lock *locks, int n)
{
	px_locks *l = enter();

	if (l == NULL)
		return;
	for (int i = 0; i < n; i++)
	{
		px_lock request = locks[i];

		request.owner = (uint32) MyProcPid;
		px_locks_keep_ahead(l, &request);
	}
	leave(l);
}

void
paxos_lock_manager_give_back_ahead(bool all)
{
	px_locks *l = enter();

	if (l == NULL)
		return;
	px_locks_give_back_ahead(l, (uint32) MyProcPid, all);
	leave(l);
}

bool
paxos_lock_manager_list_unmarked(PaxosKeyFile *list, uint64 key, uint8 modes)
{
	uint64 *place = paxos_key_file_place(list, key);
	bool marked;

	LWLockAcquire(manager_lock, LW_SHARED);
	marked = px_locks_is_marked(core(), key);
	if (!marked)
		paxos_key_file_put(list, place, key, modes);
	LWLockRelease(manager_lock);
	return !marked;
}

/* ---- other nodes, and time ---- */

void
paxos_lock_manager_receive(px_node from, const char *data, uint32 len)
{
	px_lock_message message;
	px_locks *l;

	if (!px_lock_message_get((const uint8 *) data, len, &message) || (l = enter()) == NULL)
		return;
	px_locks_receive(l, from, &message);
	if (message.kind == PX_LOCK_MSG_APPOINT || message.kind == PX_LOCK_MSG_EXCLUDE)
		paxos_fitness_publish(px_locks_roster(l));
	leave(l);

	/* The proposer gets the answers to its own announcements.  This one has come unasked. */
	if (message.kind == PX_LOCK_MSG_STATUS && MyBackendType != B_BG_WORKER)
		ask_for_tick();
}

void
paxos_lock_manager_mail_lost(px_node node)
{
	px_locks *l = enter();

	if (l == NULL)
		return;
	px_locks_lost(l, node);
	leave(l);
}

bool
paxos_lock_manager_wants_tick(void)
{
	return pg_atomic_read_u32(&shared->wants_tick) != 0;
}

px_usec
paxos_lock_manager_tick(const px_lock_view *view)
{
	px_locks *l = enter();
	px_usec next_at;

	pg_atomic_write_u32(&shared->wants_tick, 0);
	if (l == NULL)
		return paxos_now_us() + view->heartbeat_us;
	if (paxos_fitness_take_wanted())
		px_locks_activate(l);
	next_at = px_locks_tick(l, view);
	paxos_fitness_publish(px_locks_roster(l));
	leave(l);
	return next_at;
}

bool
paxos_lock_manager_prefers(px_ballot ballot, px_node node)
{
	bool prefers;

	LWLockAcquire(manager_lock, LW_SHARED);
	prefers = shared->node != 0 && px_locks_prefers(core(), ballot, node);
	LWLockRelease(manager_lock);
	return prefers;
}

/* ---- monitoring ---- */

px_node
paxos_lock_manager_node(void)
{
	px_node manager;

	LWLockAcquire(manager_lock, LW_SHARED);
	manager = shared->node != 0 ? px_locks_manager(core()) : 0;
	LWLockRelease(manager_lock);
	return manager;
}

/* paxos.row_lock_manager() */
Datum
paxos_row_lock_manager(PG_FUNCTION_ARGS)
{
	px_node manager;

	paxos_require_database();
	manager = paxos_lock_manager_node();
	if (manager == 0)
		PG_RETURN_NULL();
	PG_RETURN_INT32(manager);
}

static const char *
mode_name(const px_lock *lock)
{
	if (lock->scope >= PX_LOCK_TABLE)
		return lock->scope == PX_LOCK_TABLE ? "all rows" : "many rows";
	if (lock->modes & PX_LOCK_UPDATE)
		return "FOR UPDATE";
	if (lock->modes & (PX_LOCK_UNIQUE | PX_LOCK_DRAWN))
		return "unique key";
	if (lock->modes & PX_LOCK_NO_KEY_UPDATE)
		return "FOR NO KEY UPDATE";
	return (lock->modes & PX_LOCK_SHARE) != 0 ? "FOR SHARE" : "FOR KEY SHARE";
}

static List *
add_wait(List *waits, px_lock_table *table, px_lock_ref waiter)
{
	const px_lock *request = px_lock_at(table, waiter);
	PaxosRowWait *wait;
	int n = 0;

	for (px_lock_ref ref = 0; (ref = px_lock_next_blocker(table, waiter, ref)) != 0;)
		n += !px_lock_is_kept(px_lock_at(table, ref));
	if (n == 0 || request->owner >= UNAWAITED) /* or kept */
		return waits;
	wait = palloc(offsetof(PaxosRowWait, blockers) + sizeof(PaxosRowLocker) * n);
	*wait =
		(PaxosRowWait){{request->node, (int) request->owner}, request->table, mode_name(request)};
	for (px_lock_ref ref = 0; (ref = px_lock_next_blocker(table, waiter, ref)) != 0;)
	{
		const px_lock *blocker = px_lock_at(table, ref);

		/* A kept lock is on its way back. */
		if (!px_lock_is_kept(blocker))
			wait->blockers[wait->n_blockers++] =
				(PaxosRowLocker){blocker->node, (int) (blocker->owner % UNAWAITED)};
	}
	return lappend(waits, wait);
}

List *
paxos_row_lock_waits(void)
{
	List *waits = NIL;

	LWLockAcquire(manager_lock, LW_SHARED);
	if (paxos_lock_manager_is_here())
	{
		px_lock_table *table = px_locks_table(core());

		for (px_lock_ref ref = 0; (ref = px_lock_next(table, ref)) != 0;)
		{
			if (px_lock_at(table, ref)->state == PX_LOCK_WAITING)
				waits = add_wait(waits, table, ref);
		}
	}
	LWLockRelease(manager_lock);
	return waits;
}
