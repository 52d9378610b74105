/*
 * row_image.h
 *	  A row as the text that a command answers and that its digest is made of.
 */
#ifndef PAXOS_APPLY_ROW_IMAGE_H
#define PAXOS_APPLY_ROW_IMAGE_H

#include "executor/tuptable.h"

/* As JSON, or as text of a record; palloc'd in 'where'. */
extern char *paxos_row_image(TupleTableSlot *row, bool as_record, MemoryContext where);

/*
 * The text of a record in which only the columns in 'whole' are exact.  The others are there for the digest, and can only be
 * read as text.  No large value of theirs is fetched.
 */
extern char *paxos_row_abridged(TupleTableSlot *row, const Bitmapset *whole, MemoryContext where);

#endif /* PAXOS_APPLY_ROW_IMAGE_H */
