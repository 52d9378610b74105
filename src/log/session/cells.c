/*
 * cells.c
 *	  Where sessions and workers meet: a cell for each process, three lists through the cells, and the
 *	  memory that long commands and results live in.
 *
 * What a state means and who changes it is said in queue.h.  Here are the changes themselves: a cell
 * is in the list of its state (QUEUED; READ_WANTED and READ_SENT; WAIT_APPLIED), and in none otherwise.
 *
 * Everything is guarded by paxos_queue_lock, save what is said to be atomic.  A cell in state DONE is
 * changed by nobody but its session, so the session copies the result without the lock.
 *
 * Whoever answers names the generation it answers to.  A session gives up by raising the generation; a
 * result that comes later finds it moved on.  So a session never takes the result of a command of its
 * predecessor in the cell.
 *
 * Short commands and results live in the cell; longer ones in a dsa area inside the main shared memory
 * segment with a hard limit of its size (paxos.queue_memory), as the cumulative statistics have it.
 *
 * A crash of any server process reinitialises all of this, and every session that waited is gone with
 * it.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "storage/shmem.h"
#include "utils/memutils.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/early_exit.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "session/cells.h"

PaxosQueue *paxos_queue = NULL;
dsa_area *paxos_queue_area = NULL;

/* ---- memory ---- */

static int
n_cells(void)
{
	/* Process numbers of everything that can run SQL are below this. */
	return MaxBackends;
}

static Size
header_size(void)
{
	return MAXALIGN(add_size(offsetof(PaxosQueue, cells), mul_size(sizeof(PaxosCell), n_cells())));
}

static Size
area_size(void)
{
	/* There are many further databases, and large transactions come in parts. */
	int kb = PaxosIsFurther(paxos_cluster) ? Max(paxos_queue_memory_kb / 8, 8 * 1024)
										   : paxos_queue_memory_kb;

	return MAXALIGN(Max((Size) kb * 1024, dsa_minimum_size()));
}

Size
paxos_queue_shmem_size(void)
{
	return add_size(header_size(), area_size());
}

/* After paxos_queue_lock has been set up. */
void
paxos_queue_shmem_init(void)
{
	bool found_queue;
	dsa_area *a;

	paxos_queue = paxos_shmem_part("paxos queue", paxos_queue_shmem_size(), &found_queue);
	if (found_queue)
		return;

	memset(paxos_queue, 0, header_size());
	paxos_queue->n_cells = n_cells();
	for (int i = 0; i < PAXOS_N_LISTS; i++)
		paxos_queue->head[i] = paxos_queue->tail[i] = -1;
	for (int i = 0; i < paxos_queue->n_cells; i++)
	{
		paxos_queue->cells[i].next = paxos_queue->cells[i].prev = -1;
		paxos_queue->cells[i].bytes = InvalidDsaPointer;
	}
	pg_atomic_init_u32(&paxos_queue->n_queued, 0);
	pg_atomic_init_u32(&paxos_queue->n_urgent, 0);
	pg_atomic_init_u64(&paxos_queue->queued_bytes, 0);
	pg_atomic_init_u32(&paxos_queue->n_read_wanted, 0);
	pg_atomic_init_u32(&paxos_queue->n_wait_applied, 0);
	pg_atomic_init_u32(&paxos_queue->n_waiting, 0);
	pg_atomic_init_u32(&paxos_queue->n_forwards, 0);
	pg_atomic_init_u64(&paxos_queue->applied, 0);
	pg_atomic_init_u64(&paxos_queue->defined, 0);

	/*
	 * The limit keeps the area inside its place: it must not grow by dynamic
	 * segments, or a queue that nobody drains would eat the machine's memory.
	 */
	paxos_queue->area_bytes = area_size();
	paxos_queue->area_offset = header_size();
	a = dsa_create_in_place((char *) paxos_queue + paxos_queue->area_offset,
							paxos_queue->area_bytes, paxos_queue_lock->tranche, NULL);
	dsa_pin(a);
	dsa_set_size_limit(a, paxos_queue->area_bytes);
	dsa_detach(a);
}

/* Free what the cell's bytes occupy outside of it. */
void
paxos_cell_drop_bytes(PaxosCell *cell)
{
	if (cell->bytes != InvalidDsaPointer)
		dsa_free(paxos_queue_area, cell->bytes);
	cell->bytes = InvalidDsaPointer;
	cell->len = 0;
}

const char *
paxos_cell_bytes(const PaxosCell *cell)
{
	return cell->bytes == InvalidDsaPointer ? cell->here
											: dsa_get_address(paxos_queue_area, cell->bytes);
}

/* ---- lists; all with the lock held exclusively ---- */

static void
list_append(PaxosCellList list, int number)
{
	PaxosCell *cell = &paxos_queue->cells[number];

	cell->next = -1;
	cell->prev = paxos_queue->tail[list];
	if (cell->prev >= 0)
		paxos_queue->cells[cell->prev].next = number;
	else
		paxos_queue->head[list] = number;
	paxos_queue->tail[list] = number;
}

static void
list_remove(PaxosCellList list, int number)
{
	PaxosCell *cell = &paxos_queue->cells[number];

	if (cell->prev >= 0)
		paxos_queue->cells[cell->prev].next = cell->next;
	else
		paxos_queue->head[list] = cell->next;
	if (cell->next >= 0)
		paxos_queue->cells[cell->next].prev = cell->prev;
	else
		paxos_queue->tail[list] = cell->prev;
	cell->next = cell->prev = -1;
}

static bool
is_waiting(PaxosCellState state)
{
	return state != PAXOS_CELL_FREE && state != PAXOS_CELL_DONE;
}

/* The one place where a cell's state changes: lists and counters follow. */
void
paxos_cell_move(int number, PaxosCellState to)
{
	PaxosCell *cell = &paxos_queue->cells[number];
	PaxosCellState from = cell->state;

	if (from == PAXOS_CELL_QUEUED)
	{
		list_remove(PAXOS_LIST_COMMANDS, number);
		pg_atomic_fetch_sub_u32(&paxos_queue->n_queued, 1);
		pg_atomic_fetch_sub_u32(&paxos_queue->n_urgent, cell->urgent);
		pg_atomic_fetch_sub_u64(&paxos_queue->queued_bytes, cell->len);
	}
	else if (from == PAXOS_CELL_READ_WANTED || from == PAXOS_CELL_READ_SENT)
	{
		list_remove(PAXOS_LIST_READS, number);
		if (from == PAXOS_CELL_READ_WANTED)
			pg_atomic_fetch_sub_u32(&paxos_queue->n_read_wanted, 1);
		if (cell->mark != 0)
			pg_atomic_fetch_sub_u32(&paxos_queue->n_wait_applied, 1);
	}
	else if (from == PAXOS_CELL_WAIT_APPLIED)
	{
		list_remove(PAXOS_LIST_APPLIED, number);
		pg_atomic_fetch_sub_u32(&paxos_queue->n_wait_applied, 1);
	}

	if (is_waiting(from) && !is_waiting(to))
		pg_atomic_fetch_sub_u32(&paxos_queue->n_waiting, 1);
	else if (!is_waiting(from) && is_waiting(to))
		pg_atomic_fetch_add_u32(&paxos_queue->n_waiting, 1);

	cell->state = to;

	if (to == PAXOS_CELL_QUEUED)
	{
		list_append(PAXOS_LIST_COMMANDS, number);
		pg_atomic_fetch_add_u32(&paxos_queue->n_queued, 1);
		pg_atomic_fetch_add_u32(&paxos_queue->n_urgent, cell->urgent);
		pg_atomic_fetch_add_u64(&paxos_queue->queued_bytes, cell->len);
	}
	else if (to == PAXOS_CELL_READ_WANTED || to == PAXOS_CELL_READ_SENT)
	{
		list_append(PAXOS_LIST_READS, number);
		if (to == PAXOS_CELL_READ_WANTED)
			pg_atomic_fetch_add_u32(&paxos_queue->n_read_wanted, 1);
		if (cell->mark != 0)
			pg_atomic_fetch_add_u32(&paxos_queue->n_wait_applied, 1);
	}
	else if (to == PAXOS_CELL_WAIT_APPLIED)
	{
		list_append(PAXOS_LIST_APPLIED, number);
		pg_atomic_fetch_add_u32(&paxos_queue->n_wait_applied, 1);
	}
}

/* The session is done with its cell: late answers to this use find nobody. */
void
paxos_cell_release(int number)
{
	PaxosCell *cell = &paxos_queue->cells[number];

	paxos_cell_move(number, PAXOS_CELL_FREE);
	paxos_cell_drop_bytes(cell);
	cell->abandoned = false;
	cell->generation++;
}

void
paxos_cell_finish(int number, PaxosReplyKind reply)
{
	paxos_queue->cells[number].reply = reply;
	paxos_cell_move(number, PAXOS_CELL_DONE);
	SetLatch(PaxosProcLatch(number));
}

/* ---- attaching ---- */

/* A process ends: nobody will come for its cell. */
static void
at_exit(void)
{
	int number = PaxosMyProcNumber();

	/* an error may have thrown us out of a locked section */
	LWLockReleaseAll();
	if (number < paxos_queue->n_cells && paxos_queue->cells[number].state != PAXOS_CELL_FREE)
	{
		LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
		if (paxos_queue->cells[number].state == PAXOS_CELL_NUMBERED)
			pg_atomic_fetch_add_u64(&paxos_shared->n_unknown_outcomes, 1);
		paxos_cell_release(number);
		LWLockRelease(paxos_queue_lock);
	}
	dsa_detach(paxos_queue_area);
	paxos_queue_area = NULL;
	dsa_release_in_place((char *) paxos_queue + paxos_queue->area_offset);
}

void
paxos_queue_attach(void)
{
	MemoryContext caller;

	if (paxos_queue_area != NULL)
		return;
	caller = MemoryContextSwitchTo(TopMemoryContext);
	paxos_queue_area = dsa_attach_in_place((char *) paxos_queue + paxos_queue->area_offset, NULL);
	dsa_pin_mapping(paxos_queue_area);
	MemoryContextSwitchTo(caller);
	paxos_at_early_exit(at_exit);
}

/* ---- session side ---- */

/*
 * Let the cell wait until the watermark has come to 'target'; done at once if
 * it has.  Lock held.  Either we see the watermark that paxos_queue_applied()
 * stored, or it sees our count: both store first and look afterwards, with a
 * full barrier between.
 */
void
paxos_cell_wait_applied(int number, px_slot target)
{
	paxos_queue->cells[number].target = target;
	paxos_cell_move(number, PAXOS_CELL_WAIT_APPLIED);
	pg_memory_barrier();
	if (pg_atomic_read_u64(&paxos_queue->applied) >= target)
		paxos_cell_finish(number, PAXOS_REPLY_RESULT);
	else
		paxos_wake_learner(); /* it may be gathering slots at its leisure */
}
