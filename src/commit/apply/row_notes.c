/*
 * row_notes.c
 *	  What one pass over a write set leaves for a later one (apply/write_set.c).
 *
 * The first notes are kept in memory, and the others in a temporary file.  So the memory of the process that applies a
 * set does not grow with the set.
 *
 * State: the caller's.  After an error, memory and file go with the transaction.
 */
#include "postgres.h"

#include "apply/row_notes.h"

#define FEW_NOTES 16
#define NOTES_IN_MEMORY 16384

void
paxos_row_notes_add(PaxosRowNotes *notes, MemoryContext cxt, PaxosRowNote note)
{
	MemoryContext old = MemoryContextSwitchTo(cxt);

	if (notes->n == 0)
		notes->first = palloc(sizeof(PaxosRowNote) * FEW_NOTES);
	else if (notes->n == FEW_NOTES)
		notes->first = repalloc(notes->first, sizeof(PaxosRowNote) * NOTES_IN_MEMORY);
	else if (notes->n == NOTES_IN_MEMORY)
		notes->others = BufFileCreateTemp(false);
	if (notes->n < NOTES_IN_MEMORY)
		notes->first[notes->n] = note;
	else
		BufFileWrite(notes->others, &note, sizeof(note));
	notes->n++;
	MemoryContextSwitchTo(old);
}

void
paxos_row_notes_rewind(PaxosRowNotes *notes)
{
	notes->n_read = 0;
	notes->has_next = false;
	if (notes->others != NULL && BufFileSeek(notes->others, 0, 0, SEEK_SET) != 0)
		ereport(ERROR, (errcode_for_file_access(), errmsg("could not rewind a temporary file")));
}

bool
paxos_row_notes_next(PaxosRowNotes *notes, uint64 end, PaxosRowNote *note)
{
	if (!notes->has_next && notes->n_read < notes->n)
	{
		if (notes->n_read < NOTES_IN_MEMORY)
			notes->next = notes->first[notes->n_read];
		else if (BufFileRead(notes->others, &notes->next, sizeof(*note)) != sizeof(*note))
			ereport(ERROR, (errcode_for_file_access(),
							errmsg("could not read from a temporary file: %m")));
		notes->n_read++;
		notes->has_next = true;
	}
	if (!notes->has_next || notes->next.row >= end)
		return false;
	*note = notes->next;
	notes->has_next = false;
	return true;
}

void
paxos_row_notes_free(PaxosRowNotes *notes)
{
	if (notes->first != NULL)
		pfree(notes->first);
	if (notes->others != NULL)
		BufFileClose(notes->others);
}
