/*
 * row_notes.h
 *	  What one pass over a write set leaves for a later one (apply/row_notes.c).
 */
#ifndef PAXOS_APPLY_ROW_NOTES_H
#define PAXOS_APPLY_ROW_NOTES_H

#include "storage/buffile.h"
#include "storage/itemptr.h"

typedef struct PaxosRowNote
{
	uint64 row; /* its position in the set */
	ItemPointerData tid;
	uint16 action;
} PaxosRowNote;

/* All zeros is an empty list. */
typedef struct PaxosRowNotes
{
	uint64 n;
	uint64 n_read; /* including 'next', if that is valid */
	PaxosRowNote *first;
	BufFile *others;
	bool has_next;
	PaxosRowNote next;
} PaxosRowNotes;

/* Notes are added in the order of their rows, and before any is read. */
extern void paxos_row_notes_add(PaxosRowNotes *notes, MemoryContext cxt, PaxosRowNote note);

extern void paxos_row_notes_rewind(PaxosRowNotes *notes);

/* Takes the next note if its row comes before 'end'. */
extern bool paxos_row_notes_next(PaxosRowNotes *notes, uint64 end, PaxosRowNote *note);

extern void paxos_row_notes_free(PaxosRowNotes *notes);

#endif /* PAXOS_APPLY_ROW_NOTES_H */
