/*
 * px_journal.c
 *	  Which entries of the log the journal takes, and which of its records count after a crash
 *	  (architecture.md, "The journal").
 *
 * The log is a table and, behind it, the journal.  They are flushed apart, and no transaction spans both.  These
 * rules make them one log all the same:
 *
 * - The journal holds one *run* of consecutive slots, above all that the table has had.  So it never replaces an
 *	 entry, and no slot is in both.
 * - Whoever puts entries into the table, or cuts the log where the run is, moves all of the run there in the same
 *	 transaction.  Only then does another run begin, and its records overwrite those of the last.
 * - Each record names the first slot of its run, the *base*.  So the youngest run has the highest base, and it is in
 *	 the table if and only if the table has come that far.  Nothing has to be erased.
 *
 * Not its business: shared memory and locks (acceptor/journal.c), the file (acceptor/journal_file.c).
 */
#include "px_journal.h"
#include "px_value.h"

bool
px_journal_takes(const px_journal *j, const px_journal_limits *limits, const px_acceptor_todo *todo,
				 const px_entry *entries, px_slot table_end, px_usec now)
{
	uint64_t bytes = 0;

	/* The promise and the lease are a row of a table; so is each configuration. */
	if (todo->store == 0 || todo->persist_state)
		return false;
	for (uint16_t i = 0; i < todo->store; i++)
	{
		if (px_value_is_config(entries[i].value))
			return false;
		bytes += entries[i].value.len;
	}
	if (entries[0].slot <= table_end)
		return false;
	if (j->n > 0 && entries[0].slot != j->base + j->n)
		return false;
	return bytes <= limits->record_bytes && j->bytes + bytes <= limits->bytes &&
		   j->n + todo->store <= limits->entries && (j->n == 0 || now < j->since + limits->old_us);
}

void
px_journal_add(px_journal *j, const px_entry *entries, uint32_t n, px_usec now)
{
	if (j->n == 0 && n > 0)
		*j = (px_journal){.base = entries[0].slot, .since = now};
	for (uint32_t i = 0; i < n; i++)
		j->bytes += entries[i].value.len;
	j->n += n;
}

/* Otherwise the table would have come as far as the base, and not have the rest of the run. */
bool
px_journal_moves_with_cut(const px_journal *j, px_slot cut)
{
	return j->n > 0 && j->base <= cut;
}

static void
take_record(const px_journal_record *r, px_entry *entries)
{
	for (uint32_t i = 0; i < r->n; i++)
		entries[i] = (px_entry){.slot = r->first + i, .ballot = r->ballot, .value = r->values[i]};
}

uint32_t
px_journal_recover(const px_journal_record *records, uint32_t n_records, px_slot table_end,
				   px_slot applied, px_entry entries[PX_JOURNAL_ENTRIES])
{
	px_slot base = table_end + 1;
	px_slot next;

	for (uint32_t i = 0; i < n_records; i++)
		base = px_max64(base, records[i].base);
	for (uint32_t i = 0; i < PX_JOURNAL_ENTRIES; i++)
		entries[i] = (px_entry){.slot = base + i};

	/* What has been applied was in the log. */
	next = px_max64(base, px_min64(applied + 1, base + PX_JOURNAL_ENTRIES));
	for (uint32_t i = 0; i < n_records; i++)
	{
		const px_journal_record *r = &records[i];

		if (r->base != base)
			continue;
		PX_ASSERT(r->first >= base && r->first - base + r->n <= PX_JOURNAL_ENTRIES);
		take_record(r, entries + (r->first - base));
		next = px_max64(next, r->first + r->n);
	}
	return (uint32_t) (next - base);
}
