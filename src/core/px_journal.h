/*
 * px_journal.h
 *	  Which entries of the log the journal takes, and which of its records count after a crash.
 */
#ifndef PX_JOURNAL_H
#define PX_JOURNAL_H

#include "px_acceptor.h"

#define PX_JOURNAL_ENTRIES 256

typedef struct px_journal_limits
{
	uint32_t entries;      /* PX_JOURNAL_ENTRIES at most */
	uint32_t bytes;        /* of all values */
	uint32_t record_bytes; /* of the values of one Accept */
	px_usec old_us;        /* so long after its first entry it takes no more */
} px_journal_limits;

/* The *run* of entries that it holds.  All zero: none. */
typedef struct px_journal
{
	px_slot base; /* the first slot */
	uint32_t n;
	uint32_t bytes;
	px_usec since;
} px_journal;

/*
 * May the journal make this Accept durable?  entries: those that 'todo' says to store.  table_end: the log table has
 * never had a slot above it.  False: the table takes them, and all that the journal has, in one transaction.
 */
extern bool px_journal_takes(const px_journal *j, const px_journal_limits *limits,
							 const px_acceptor_todo *todo, const px_entry *entries,
							 px_slot table_end, px_usec now);

/* These entries are durable in it. */
extern void px_journal_add(px_journal *j, const px_entry *entries, uint32_t n, px_usec now);

/* Must its entries move to the table in the transaction that cuts the log up to this slot? */
extern bool px_journal_moves_with_cut(const px_journal *j, px_slot cut);

/* One Accept, as it is found in the file. */
typedef struct px_journal_record
{
	px_slot base; /* of its run */
	px_slot first;
	px_ballot ballot;
	uint32_t n; /* first - base + n <= PX_JOURNAL_ENTRIES */
	const px_bytes *values;
} px_journal_record;

/*
 * What the journal holds after a start, with consecutive slots; returns how many.  records: all whole ones, of any
 * run and in any order.  table_end: the last slot that the table has, or has had.  An entry that must have been
 * there and is not has an empty value.
 */
extern uint32_t px_journal_recover(const px_journal_record *records, uint32_t n_records,
								   px_slot table_end, px_slot applied,
								   px_entry entries[PX_JOURNAL_ENTRIES]);

#endif /* PX_JOURNAL_H */
