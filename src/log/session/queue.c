/*
 * queue.c
 *	  The workers' side of the queue: the proposer takes commands, requests for a read index and
 *	  forwarded batches; the learner brings results, and gives turns.
 *
 * What a command means is command/command.c's business; when a batch may be formed is the core's and
 * proposer/proposer.c's.
 *
 * Leaving the queue and getting a number are one locked step.  Otherwise a session could be cancelled
 * between the two, be told "never sent", and the proposer, which already copied the command, would
 * send it.
 *
 * State: the cells (cells.c), and the ring of forwarded batches.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/latch.h"
#include "storage/proc.h"
#include "utils/dsa.h"

#include "base/compat.h"
#include "base/shmem.h"
#include "session/cells.h"
#include "session/group_commit.h"
#include "session/queue.h"
#include "session/wait_state.h"

typedef struct ForwardHeader
{
	px_node from;
	bool resend;
	uint16 n_batches;
	uint64 incarnation;
	uint64 read_seq;
	px_usec back_in_us;
	/* n_batches lengths (uint32) follow, then the bytes of all batches */
} ForwardHeader;

/* ---- attaching ---- */

void
paxos_queue_in_use(uint64 *cells, uint64 *bytes)
{
	LWLockAcquire(paxos_queue_lock, LW_SHARED);
	*cells = 0;
	*bytes = paxos_queue->forward_bytes;
	for (int i = 0; i < paxos_queue->n_cells; i++)
	{
		const PaxosCell *cell = &paxos_queue->cells[i];

		/* It stays so until its process sends again, which the learner may not do for days. */
		if (cell->state == PAXOS_CELL_DONE && cell->abandoned)
			continue;
		*cells += cell->state != PAXOS_CELL_FREE;
		*bytes += cell->bytes != InvalidDsaPointer ? cell->len : 0;
	}
	LWLockRelease(paxos_queue_lock);
}

/* ---- learner side ---- */

void
paxos_queue_defines(px_slot slot)
{
	if (slot > pg_atomic_read_u64(&paxos_queue->defined))
		pg_atomic_write_u64(&paxos_queue->defined, slot);
	pg_memory_barrier();
}

void
paxos_queue_forget_definitions(void)
{
	pg_atomic_write_u64(&paxos_queue->defined, 0);
}

/* Is the cell waiting for this result?  Lock held. */
static bool
awaits(const PaxosDelivery *d)
{
	const PaxosCell *cell;

	if (d->cell >= (uint32) paxos_queue->n_cells)
		return false; /* the log is not ours to trust */
	cell = &paxos_queue->cells[d->cell];
	return cell->state == PAXOS_CELL_NUMBERED && cell->generation == d->generation &&
		   cell->incarnation == d->incarnation && cell->sequence == d->sequence &&
		   cell->index == d->index;
}

/* Lock held.  'bytes' has a result that is too long for the cell, if there was room for it. */
static void
put_result(const PaxosDelivery *d, dsa_pointer bytes, px_usec now)
{
	PaxosCell *cell = &paxos_queue->cells[d->cell];

	paxos_cell_drop_bytes(cell);
	if (d->len > PAXOS_CELL_BYTES && bytes == InvalidDsaPointer)
		cell->reply = PAXOS_REPLY_UNKNOWN; /* the truth: its result is lost */
	else
	{
		if (bytes == InvalidDsaPointer)
			memcpy(cell->here, d->result, d->len);
		cell->bytes = bytes;
		cell->len = d->len;
		cell->reply = PAXOS_REPLY_RESULT;
	}
	cell->decided_at = d->decided_at;
	paxos_cell_move((int) d->cell, PAXOS_CELL_DONE);
	paxos_group_commit_answer((int) d->cell, now);
}

/* A result that its cell has no room for.  It is copied before the lock is taken. */
static void
deliver_long(PaxosDelivery *d)
{
	dsa_pointer bytes =
		dsa_allocate_extended(paxos_queue_area, d->len, DSA_ALLOC_NO_OOM | DSA_ALLOC_HUGE);

	if (bytes != InvalidDsaPointer)
		memcpy(dsa_get_address(paxos_queue_area, bytes), d->result, d->len);
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	d->awaited = awaits(d);
	if (d->awaited)
		put_result(d, bytes, paxos_now_us());
	LWLockRelease(paxos_queue_lock);
	if (!d->awaited && bytes != InvalidDsaPointer)
		dsa_free(paxos_queue_area, bytes);
}

void
paxos_queue_deliver(List *deliveries)
{
	px_usec now;
	ListCell *lc;

	if (deliveries == NIL)
		return;
	paxos_queue_attach();

	/* All before any session wakes: the first one back must find the others expected (session/group_commit.c). */
	now = paxos_now_us();
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	foreach (lc, deliveries)
	{
		PaxosDelivery *d = lfirst(lc);

		d->awaited = d->len <= PAXOS_CELL_BYTES && awaits(d);
		if (d->awaited)
			put_result(d, InvalidDsaPointer, now);
	}
	LWLockRelease(paxos_queue_lock);

	/*
	 * Not under the lock: woken on another processor, the session would run into it and sleep once
	 * more.  If it has looked by itself meanwhile and gone, somebody's latch is set for nothing.
	 */
	foreach (lc, deliveries)
	{
		PaxosDelivery *d = lfirst(lc);

		if (d->len > PAXOS_CELL_BYTES)
			deliver_long(d);
		if (d->awaited)
			SetLatch(PaxosProcLatch(d->cell));
	}
}

bool
paxos_queue_give_turn(uint32 number, uint64 generation, uint64 incarnation, uint64 sequence)
{
	PaxosCell *cell;
	bool waits;

	if (number >= (uint32) paxos_queue->n_cells)
		return false;
	paxos_queue_attach();
	cell = &paxos_queue->cells[number];
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	waits = cell->state == PAXOS_CELL_NUMBERED && cell->generation == generation &&
			cell->incarnation == incarnation && cell->sequence == sequence && cell->alone;
	if (waits)
		paxos_cell_move((int) number, PAXOS_CELL_TURN);
	LWLockRelease(paxos_queue_lock);
	if (waits)
		SetLatch(PaxosProcLatch(number));
	return waits;
}

bool
paxos_queue_turn_taken(uint32 number, uint64 generation)
{
	bool taken;

	LWLockAcquire(paxos_queue_lock, LW_SHARED);
	taken = paxos_queue->cells[number].generation != generation ||
			paxos_queue->cells[number].state != PAXOS_CELL_TURN;
	LWLockRelease(paxos_queue_lock);
	return taken;
}

bool
paxos_queue_turn_over(uint32 number, uint64 generation)
{
	bool over;

	LWLockAcquire(paxos_queue_lock, LW_SHARED);
	over = paxos_queue->cells[number].generation != generation ||
		   paxos_queue->cells[number].state != PAXOS_CELL_COMMITTING;
	LWLockRelease(paxos_queue_lock);
	return over;
}

bool
paxos_queue_withdraw_turn(uint32 number, uint64 generation)
{
	bool withdrawn;

	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	withdrawn = paxos_queue->cells[number].generation == generation &&
				paxos_queue->cells[number].state == PAXOS_CELL_TURN;
	if (withdrawn)
		paxos_cell_finish((int) number, PAXOS_REPLY_UNKNOWN);
	LWLockRelease(paxos_queue_lock);
	return withdrawn;
}

void
paxos_queue_disown(uint32 number, uint64 generation)
{
	if (number >= (uint32) paxos_queue->n_cells)
		return;
	paxos_queue_attach();
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	if (paxos_queue->cells[number].generation == generation && paxos_queue->cells[number].alone &&
		(paxos_queue->cells[number].state == PAXOS_CELL_NUMBERED ||
		 paxos_queue->cells[number].state == PAXOS_CELL_TURN))
		paxos_cell_finish((int) number, PAXOS_REPLY_UNKNOWN);
	LWLockRelease(paxos_queue_lock);
}

bool
paxos_queue_withdraw_turns(void)
{
	bool clear = true;

	paxos_queue_attach();
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	for (int i = 0; i < paxos_queue->n_cells; i++)
	{
		if (paxos_queue->cells[i].state == PAXOS_CELL_TURN)
			paxos_cell_finish(i, PAXOS_REPLY_UNKNOWN);
		else if (paxos_queue->cells[i].state == PAXOS_CELL_COMMITTING)
			clear = false;
	}
	LWLockRelease(paxos_queue_lock);
	return clear;
}

int
paxos_queue_committer(uint64 *generation)
{
	int number = -1;

	if (pg_atomic_read_u32(&paxos_queue->n_waiting) == 0)
		return -1;
	LWLockAcquire(paxos_queue_lock, LW_SHARED);
	for (int i = 0; i < paxos_queue->n_cells && number < 0; i++)
	{
		if (paxos_queue->cells[i].state == PAXOS_CELL_COMMITTING)
		{
			number = i;
			*generation = paxos_queue->cells[i].generation;
		}
	}
	LWLockRelease(paxos_queue_lock);
	return number;
}

void
paxos_queue_lost(uint64 incarnation, uint64 last)
{
	paxos_queue_attach();
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	for (int i = 0; i < paxos_queue->n_cells; i++)
	{
		PaxosCell *cell = &paxos_queue->cells[i];

		if (cell->state != PAXOS_CELL_NUMBERED)
			continue;

		/*
		 * A cell of an older incarnation whose settling was missed as well
		 * cannot be told from one that was executed.
		 */
		if (cell->incarnation < incarnation ||
			(cell->incarnation == incarnation && cell->sequence <= last))
			paxos_cell_finish(i, PAXOS_REPLY_UNKNOWN);
	}
	LWLockRelease(paxos_queue_lock);
}

void
paxos_queue_settle(uint64 old_incarnation, uint64 old_last, uint64 new_incarnation)
{
	paxos_queue_attach();
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	for (int i = 0; i < paxos_queue->n_cells; i++)
	{
		PaxosCell *cell = &paxos_queue->cells[i];

		if (cell->state != PAXOS_CELL_NUMBERED || cell->incarnation >= new_incarnation)
			continue;

		/*
		 * What the old state covers was executed and its result, if it did not
		 * come, is lost.  Anything between the old state and the new
		 * incarnation is stale from now on, wherever its batch may still be.
		 * Of an incarnation before the old state we know nothing any more.
		 */
		if (cell->incarnation < old_incarnation ||
			(cell->incarnation == old_incarnation && cell->sequence <= old_last))
			paxos_cell_finish(i, PAXOS_REPLY_UNKNOWN);
		else
			paxos_cell_finish(i, new_incarnation == PAXOS_NO_MORE_INCARNATIONS
									 ? PAXOS_REPLY_NO_MEMBER
									 : PAXOS_REPLY_NEVER);
	}
	LWLockRelease(paxos_queue_lock);
}

void
paxos_queue_reject_waiting(bool settled)
{
	if (pg_atomic_read_u32(&paxos_queue->n_waiting) == 0)
		return;
	paxos_queue_attach();
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	for (int i = 0; i < paxos_queue->n_cells; i++)
	{
		switch (paxos_queue->cells[i].state)
		{
			case PAXOS_CELL_QUEUED:
			case PAXOS_CELL_READ_WANTED:
			case PAXOS_CELL_READ_SENT:
			case PAXOS_CELL_WAIT_APPLIED:
				paxos_cell_finish(i, PAXOS_REPLY_NO_MEMBER);
				break;
			case PAXOS_CELL_NUMBERED:
				paxos_cell_finish(i, settled ? PAXOS_REPLY_NO_MEMBER : PAXOS_REPLY_UNKNOWN);
				break;
			case PAXOS_CELL_TURN:
				paxos_cell_finish(i, PAXOS_REPLY_UNKNOWN);
				break;
			case PAXOS_CELL_COMMITTING: /* is certain to end */
			case PAXOS_CELL_FREE:
			case PAXOS_CELL_DONE:
				break;
		}
	}
	LWLockRelease(paxos_queue_lock);
}

bool
paxos_queue_anyone_waits(void)
{
	return pg_atomic_read_u32(&paxos_queue->n_waiting) > 0 || paxos_waits_watched();
}

void
paxos_wake_learner_for_chosen(void)
{
	if (pg_atomic_read_u32(&paxos_shared->learner_gathers) == 0 || paxos_queue_anyone_waits())
		paxos_wake_learner();
}

void
paxos_wake_learner_for_proposed(px_slot slot)
{
	if (paxos_queue_anyone_waits() && pg_atomic_read_u64(&paxos_queue->applied) + 1 == slot)
		paxos_wake_learner();
}

void
paxos_queue_applied(px_slot applied)
{
	int next;

	pg_atomic_write_u64(&paxos_queue->applied, applied);
	pg_memory_barrier();
	if (pg_atomic_read_u32(&paxos_queue->n_wait_applied) == 0)
		return;

	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	for (int i = paxos_queue->head[PAXOS_LIST_APPLIED]; i >= 0; i = next)
	{
		next = paxos_queue->cells[i].next;
		if (paxos_queue->cells[i].target <= applied)
			paxos_cell_finish(i, PAXOS_REPLY_RESULT);
	}
	for (int i = paxos_queue->head[PAXOS_LIST_READS]; i >= 0; i = next)
	{
		PaxosCell *cell = &paxos_queue->cells[i];

		next = cell->next;
		if (cell->mark != 0 && cell->mark <= applied)
			paxos_cell_wait_applied(i, cell->mark);
	}
	LWLockRelease(paxos_queue_lock);
}

/* ---- proposer side ---- */

void
paxos_queue_proposer_started(void)
{
	int next;

	paxos_queue_attach();
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	for (int i = paxos_queue->head[PAXOS_LIST_READS]; i >= 0; i = next)
	{
		next = paxos_queue->cells[i].next;
		if (paxos_queue->cells[i].state == PAXOS_CELL_READ_SENT)
			paxos_cell_move(i, PAXOS_CELL_READ_WANTED);
	}
	while (pg_atomic_read_u32(&paxos_queue->n_forwards) > 0)
	{
		dsa_free(paxos_queue_area, paxos_queue->forwards[paxos_queue->forward_first]);
		paxos_queue->forward_first = (paxos_queue->forward_first + 1) % PAXOS_FORWARD_RING;
		pg_atomic_fetch_sub_u32(&paxos_queue->n_forwards, 1);
	}
	paxos_queue->forward_bytes = 0;
	paxos_queue->asked_seq = 0;
	paxos_queue->fresh_at = 0;
	LWLockRelease(paxos_queue_lock);
}

bool
paxos_queue_pending(void)
{
	return pg_atomic_read_u32(&paxos_queue->n_queued) > 0;
}

bool
paxos_queue_has_urgent(void)
{
	return pg_atomic_read_u32(&paxos_queue->n_urgent) > 0;
}

int
paxos_queue_drain(px_batch_writer *w, uint64 incarnation, uint64 sequence, uint32 soft_max_bytes,
				  bool only_urgent, px_usec *back_in_us)
{
	int n = 0;
	int next;

	*back_in_us = 0;
	paxos_queue_attach();
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	for (int i = paxos_queue->head[PAXOS_LIST_COMMANDS]; i >= 0; i = next)
	{
		PaxosCell *cell = &paxos_queue->cells[i];
		uint32 index = w->n_commands;

		next = cell->next;
		if (only_urgent && !cell->urgent)
			continue;
		if (index > 0 &&
			(cell->alone || w->len + PX_COMMAND_HEADER_BYTES + cell->len > soft_max_bytes))
			break;
		if (!px_batch_add(w, (uint32) i, cell->generation, paxos_cell_bytes(cell), cell->len))
			break;

		/* From here on nobody can withdraw it. */
		cell->incarnation = incarnation;
		cell->sequence = sequence;
		cell->index = index;
		paxos_cell_move(i, PAXOS_CELL_NUMBERED);
		paxos_cell_drop_bytes(cell);
		*back_in_us = Max(*back_in_us, paxos_group_commit_back_in_us(i));
		n++;
		if (cell->alone)
		{
			px_batch_alone(w);
			break;
		}
	}
	LWLockRelease(paxos_queue_lock);
	return n;
}

bool
paxos_queue_read_wanted(void)
{
	return pg_atomic_read_u32(&paxos_queue->n_read_wanted) > 0;
}

void
paxos_queue_read_sent(uint64 read_seq)
{
	int next;

	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	paxos_queue->asked_seq = read_seq;
	paxos_queue->asked_at = paxos_now_us();
	for (int i = paxos_queue->head[PAXOS_LIST_READS]; i >= 0; i = next)
	{
		PaxosCell *cell = &paxos_queue->cells[i];

		next = cell->next;
		if (cell->state != PAXOS_CELL_READ_WANTED)
			continue;

		/*
		 * It goes to the end of the list and is met again; not WANTED any more
		 * by then.
		 */
		cell->read_seq = read_seq;
		paxos_cell_move(i, PAXOS_CELL_READ_SENT);
	}
	LWLockRelease(paxos_queue_lock);
}

void
paxos_queue_read_done(uint64 read_seq, px_slot index)
{
	int next;

	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	if (paxos_queue->asked_seq == read_seq)
	{
		paxos_queue->fresh_index = index;
		paxos_queue->fresh_at = paxos_queue->asked_at;
	}
	for (int i = paxos_queue->head[PAXOS_LIST_READS]; i >= 0; i = next)
	{
		PaxosCell *cell = &paxos_queue->cells[i];

		next = cell->next;
		if (cell->state == PAXOS_CELL_READ_SENT && cell->read_seq <= read_seq)
			paxos_cell_wait_applied(i, index);
	}
	LWLockRelease(paxos_queue_lock);
}

bool
paxos_queue_put_forward(const px_forward *f)
{
	Size len = MAXALIGN(sizeof(ForwardHeader)) + f->n_batches * sizeof(uint32);
	dsa_pointer message;
	ForwardHeader *header;
	uint32 *lengths;
	char *to;
	bool taken = false;

	paxos_queue_attach();
	for (int i = 0; i < f->n_batches; i++)
		len += f->batches[i].len;

	message = dsa_allocate_extended(paxos_queue_area, len, DSA_ALLOC_NO_OOM | DSA_ALLOC_HUGE);
	if (message == InvalidDsaPointer)
		return false;
	header = dsa_get_address(paxos_queue_area, message);
	header->from = f->from;
	header->resend = f->resend;
	header->back_in_us = f->back_in_us;
	header->n_batches = f->n_batches;
	header->incarnation = f->incarnation;
	header->read_seq = f->read_seq;
	lengths = (uint32 *) ((char *) header + MAXALIGN(sizeof(ForwardHeader)));
	to = (char *) (lengths + f->n_batches);
	for (int i = 0; i < f->n_batches; i++)
	{
		lengths[i] = f->batches[i].len;
		memcpy(to, f->batches[i].data, f->batches[i].len);
		to += f->batches[i].len;
	}

	/*
	 * Other nodes may fill at most half of the memory, so that a flood of
	 * theirs leaves room for the results this node's own sessions wait for.
	 */
	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	if (pg_atomic_read_u32(&paxos_queue->n_forwards) < PAXOS_FORWARD_RING &&
		paxos_queue->forward_bytes + len <= paxos_queue->area_bytes / 2)
	{
		uint32 at = (paxos_queue->forward_first + pg_atomic_read_u32(&paxos_queue->n_forwards)) %
					PAXOS_FORWARD_RING;

		paxos_queue->forwards[at] = message;
		paxos_queue->forward_len[at] = len;
		paxos_queue->forward_bytes += len;
		pg_atomic_fetch_add_u32(&paxos_queue->n_forwards, 1);
		taken = true;
	}
	LWLockRelease(paxos_queue_lock);

	if (!taken)
		dsa_free(paxos_queue_area, message);
	else if (f->read_seq != 0)
		paxos_wake_proposer(); /* the read index is asked for at once */
	else
		paxos_wake_proposer_for_crowd();
	return taken;
}

bool
paxos_queue_take_forward(px_forward *f)
{
	dsa_pointer message;
	ForwardHeader *header;
	uint32 *lengths;
	uint32 len;
	const uint8 *from;
	px_bytes *batches;

	if (pg_atomic_read_u32(&paxos_queue->n_forwards) == 0)
		return false;
	paxos_queue_attach();

	LWLockAcquire(paxos_queue_lock, LW_EXCLUSIVE);
	message = paxos_queue->forwards[paxos_queue->forward_first];
	len = paxos_queue->forward_len[paxos_queue->forward_first];
	paxos_queue->forward_first = (paxos_queue->forward_first + 1) % PAXOS_FORWARD_RING;
	paxos_queue->forward_bytes -= len;
	pg_atomic_fetch_sub_u32(&paxos_queue->n_forwards, 1);
	LWLockRelease(paxos_queue_lock);

	/* one copy, in which the batches then lie */
	header = palloc(len);
	memcpy(header, dsa_get_address(paxos_queue_area, message), len);
	dsa_free(paxos_queue_area, message);

	lengths = (uint32 *) ((char *) header + MAXALIGN(sizeof(ForwardHeader)));
	from = (const uint8 *) (lengths + header->n_batches);
	batches = palloc(sizeof(px_bytes) * Max(header->n_batches, 1));
	for (int i = 0; i < header->n_batches; i++)
	{
		batches[i].data = from;
		batches[i].len = lengths[i];
		from += lengths[i];
	}
	f->from = header->from;
	f->incarnation = header->incarnation;
	f->resend = header->resend;
	f->back_in_us = header->back_in_us;
	f->n_batches = header->n_batches;
	f->batches = batches;
	f->read_seq = header->read_seq;
	return true;
}
