/*
 * sim_journal.c
 *	  The journal, as src/log/acceptor/journal.c has it: the decisions are the servers' own, src/core/px_journal.c.
 *
 * An Accept that the journal takes flushes nothing of the WAL.  So a crash can keep it, and lose what was
 * committed long before it.
 *
 * Both images show the table and the journal as one log, and mark the entries that only the journal has.  That is
 * the observer's knowledge.  A server that starts has only the records of its file, and must find in them exactly the
 * entries that are so marked.
 *
 * A crash keeps any subset of the sectors of the record on its way, and a start must never take that for a loss.  Each
 * start also tries damaged copies of the file: with those, the node must know every slot that it had, or know that it
 * does not.  The run goes on with the undamaged file.
 *
 * Not here: what a node does with a damaged entry or a lost journal (test/t/log/440_journal_damage.pl).
 */
#include "sim.h"

#define BLOCK_SECTORS 2
#define ALL_SECTORS (~0u)
#define DAMAGED_COPIES 8

/* Not the run's generator, so that its seeds do not depend on the format of the file. */
static uint64_t
own_generator(const sim_node *n)
{
	return W->seed ^ W->now ^ (uint64_t) n->id << 56;
}

/* In most runs all members have one, and in the others some.  By a generator of its own, so that older seeds stay. */
void
journal_setup(void)
{
	uint64_t state = W->seed ^ UINT64_C(0x70a2a1);
	bool all = px_random(&state) % 100 < 60;

	for (int i = 1; i <= SIM_MAX_NODES && !W->options->tables; i++)
	{
		sim_node *n = &W->nodes[i];
		px_journal_limits *l = &n->journal_limits;

		n->journals = all || px_random(&state) % 2 == 0;
		l->entries = (uint32_t) (1 + px_random(&state) % SIM_JOURNAL_ENTRIES);
		l->record_bytes = (uint32_t) (200 + px_random(&state) % 8000);
		l->bytes = l->record_bytes * (uint32_t) (1 + px_random(&state) % 16);
		l->old_us = SIM_MS << px_random(&state) % 11;
	}
}

static void
entries_of(const sim_node *n, px_entry *entries)
{
	const px_accept *m = &n->job_msg->u.accept;

	for (uint16_t i = 0; i < n->job_todo.store; i++)
	{
		int at = n->job_todo.skip + i;

		entries[i] = (px_entry){.slot = m->first + at, .ballot = m->ballot, .value = m->values[at]};
	}
}

/* Records of one and of two blocks occur. */
static uint16_t
sectors_of(const sim_wal *w)
{
	return (uint16_t) (BLOCK_SECTORS * (1 + (w->first + w->n) % 3 / 2));
}

/* The record of the Accept at hand.  kept: a bit for each sector that reaches the disk. */
static void
write_record(sim_node *n, const sim_wal *w, uint32_t kept)
{
	sim_journal_file *file = &n->durable.file;
	const px_accept *m = &n->job_msg->u.accept;
	px_slot base = n->journal.n > 0 ? n->journal.base : w->first;
	px_journal_stamp stamp = {.number = file->written + 1,
							  .base = base,
							  .offset = (uint16_t) (w->first - base),
							  .n = w->n,
							  .sectors = sectors_of(w)};

	if (n->journal_at + stamp.sectors + BLOCK_SECTORS > SIM_JOURNAL_SECTORS)
		sim_fail("node %u writes beyond the end of its journal", n->id);
	for (; stamp.index < stamp.sectors; stamp.index++)
	{
		if (kept >> stamp.index & 1)
			file->sectors[n->journal_at + stamp.index] =
				(sim_journal_sector){stamp, m->ballot, m->values + n->job_todo.skip};
	}
}

static bool
takes(sim_node *n)
{
	px_entry entries[PX_MAX_WINDOW];

	if (!n->journals || n->job != J_STREAM || n->job_msg->kind != M_ACCEPT)
		return false;
	entries_of(n, entries);
	if (!px_journal_takes(&n->journal, &n->journal_limits, &n->job_todo, entries,
						  n->visible.table_end, sim_clock(n)))
		return false;

	/* A new file takes the place of the old one only when nothing in that one is needed. */
	if (!n->journal_open && n->journal.n == 0)
	{
		n->durable.file = (sim_journal_file){0};
		n->durable.journal_moved = 0;
		n->journal_open = true;
	}
	return n->journal_open;
}

/* The job at hand is to be made durable: by the journal, or by a transaction, which may take the journal along. */
void
journal_place(sim_node *n, sim_wal *w)
{
	w->journaled = takes(n);
	for (uint16_t i = 0; w->journaled && i < w->n; i++)
	{
		if (w->cells[i].value != NULL && px_value_is_config(w->cells[i].value->bytes))
			sim_fail("node %u has a configuration in its journal, where no start looks for one",
					 n->id);
		w->cells[i].journaled = true;
	}
	if (w->journaled)
	{
		node_wake_learner(n);
		return;
	}
	if (w->truncate != 0 && px_journal_moves_with_cut(&n->journal, w->truncate))
		cover(cov_journal_cut);
	else if (w->n == 0 && n->job != J_MOVE)
		return;
	w->moves = n->journal;
	w->journal_moved = n->durable.file.written;
	if (w->n > 0 && w->first < w->moves.base + w->moves.n && w->first + w->n > w->moves.base)
		cover(cov_journal_replaced);
}

void
journal_flushed(sim_node *n, sim_wal *w)
{
	px_entry entries[PX_MAX_WINDOW];

	if (n->wal_head != NULL)
		cover(cov_journaled);
	write_record(n, w, ALL_SECTORS);
	n->durable.file.written++;
	n->journal_at += sectors_of(w);
	entries_of(n, entries);
	px_journal_add(&n->journal, entries, w->n, sim_clock(n));
	if (n->journal.base + n->journal.n != w->first + w->n)
		sim_fail("node %u: the slots of its journal do not follow each other", n->id);
	disk_flush_journaled(n, w);
}

/* The transaction has become visible. */
void
journal_moved(sim_node *n, const sim_wal *w)
{
	if (w->moves.n == 0)
		return;
	n->journal = (px_journal){0};
	n->journal_at = 0;
}

/* The server dies while this record is on its way.  Is it there? */
bool
journal_crash(sim_node *n, const sim_wal *w)
{
	uint64_t state = own_generator(n);
	uint32_t some = (uint32_t) (1 + px_random(&state) % ((1u << sectors_of(w)) - 2));
	bool whole = chance(400);

	if (!whole && chance(500))
		return false;
	cover(whole ? cov_journal_unanswered : cov_journal_torn);
	write_record(n, w, whole ? ALL_SECTORS : some);
	n->durable.file.written += whole;
	return whole;
}

/* What a start finds if the sectors from .. to - 1 are damaged.  False: that the journal is lost. */
static bool
recover(const sim_image *im, uint32_t from, uint32_t to, px_entry *entries, uint32_t *n_entries)
{
	px_journal_sector sectors[SIM_JOURNAL_SECTORS];
	px_journal_file file = {sectors, SIM_JOURNAL_SECTORS, BLOCK_SECTORS, im->journal_moved};
	px_slot table_end = px_max64(im->table_end, im->truncated);
	px_journal_found found[PX_JOURNAL_ENTRIES];
	px_journal_record records[PX_JOURNAL_ENTRIES];
	uint32_t n;
	px_journal_loss loss;

	for (uint32_t i = 0; i < SIM_JOURNAL_SECTORS; i++)
		sectors[i] = (px_journal_sector){i < from || i >= to, im->file.sectors[i].stamp};
	loss = px_journal_scan(&file, found, &n);
	for (uint32_t i = 0; i < n; i++)
	{
		records[i] = found[i].record;
		if (found[i].whole)
		{
			records[i].ballot = im->file.sectors[found[i].at].ballot;
			records[i].values = im->file.sectors[found[i].at].values;
		}
	}
	*n_entries = px_journal_recover(records, n, table_end, im->tables.applied, entries);
	return loss == PX_JOURNAL_COMPLETE &&
		   !px_journal_lacks_applied(records, n, table_end, im->tables.applied);
}

/* had: what the undamaged file holds. */
static void
try_damaged_copies(const sim_node *n, const px_entry *had, uint32_t n_had)
{
	uint64_t state = own_generator(n);

	for (int copy = 0; copy < DAMAGED_COPIES && n_had > 0; copy++)
	{
		uint32_t from = (uint32_t) (px_random(&state) % ((n_had + 1) * 2 * BLOCK_SECTORS));
		uint32_t to = copy == 0 ? SIM_JOURNAL_SECTORS : from + (uint32_t) copy;
		px_entry entries[PX_JOURNAL_ENTRIES];
		uint32_t found;

		if (!recover(&n->durable, from, to, entries, &found))
		{
			if (to - from < BLOCK_SECTORS)
				sim_fail("node %u gives its journal up for one damaged sector", n->id);
			continue;
		}
		if (found < n_had || entries[0].slot != had[0].slot)
			sim_fail(
				"node %u forgets slots if sectors %u to %u of its journal are damaged (§ 11.2)",
				n->id, from, to - 1);
		for (uint32_t i = 0; i < found; i++)
		{
			if (entries[i].value.len > 0 &&
				(i >= n_had || entries[i].value.data != had[i].value.data))
				sim_fail("node %u finds a wrong value in a damaged journal", n->id);
		}
	}
}

/* The server starts. */
void
journal_load(sim_node *n)
{
	sim_image *im = &n->durable;
	px_entry entries[PX_JOURNAL_ENTRIES];
	uint32_t found;
	uint32_t marked = 0;

	if (!recover(im, 0, 0, entries, &found))
		sim_fail("node %u takes its journal for lost, and its disk has damaged nothing", n->id);
	for (uint32_t i = 0; i < found; i++)
	{
		const sim_cell *cell = disk_cell(im, entries[i].slot);

		if (entries[i].value.len == 0 || !cell->journaled || cell->ballot != entries[i].ballot ||
			cell->value != sim_blob_of(entries[i].value))
			sim_fail("node %u finds in its journal what it did not have there: slot %llu", n->id,
					 (unsigned long long) entries[i].slot);
	}
	for (px_slot s = im->truncated + 1; s <= im->last; s++)
		marked += disk_cell(im, s)->journaled;
	if (marked != found)
		sim_fail("node %u finds %u entries in its journal, and had %u there (§ 11.2)", n->id, found,
				 marked);
	if (found > 0)
		cover(cov_journal_read);
	if (found > 0 && im->journal_moved > 0)
		cover(cov_journal_stale);
	try_damaged_copies(n, entries, found);
	n->journal = (px_journal){0};
	px_journal_add(&n->journal, entries, found, sim_clock(n));
	n->journal_at = 0;
	n->move_waiting = false;

	/* Nothing is added to a file that a crash may have left with a torn record. */
	n->journal_open = false;
}

/* Is it time to move it, although no Accept comes? */
bool
journal_is_idle(sim_node *n)
{
	return n->journal.n > 0 && sim_clock(n) >= n->journal.since + 2 * n->journal_limits.old_us;
}

/* Its entry for the slot, even if the flush is still under way. */
bool
journal_proposed(sim_node *n, px_slot slot, px_entry *entry)
{
	const sim_wal *w = n->job_wal;
	const sim_cell *cell = disk_cell(&n->visible, slot);

	if (w != NULL && w->journaled && slot >= w->first && slot < w->first + w->n)
		cell = &w->cells[slot - w->first];
	if (cell->value == NULL || !cell->journaled)
		return false;
	*entry = (px_entry){.slot = slot, .ballot = cell->ballot, .value = cell->value->bytes};
	return true;
}
