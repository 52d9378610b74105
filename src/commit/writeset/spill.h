/*
 * spill.h
 *	  Records in a temporary file, in the order in which they came
 *	  (writeset/spill.c).
 */
#ifndef PAXOS_WRITESET_SPILL_H
#define PAXOS_WRITESET_SPILL_H

#include "lib/stringinfo.h"

typedef struct PaxosSpill PaxosSpill;
typedef struct PaxosSpillReader PaxosSpillReader;

/* A place in it; all zeros is its beginning. */
typedef struct PaxosSpillMark
{
	int64 n;
	off_t offset;
} PaxosSpillMark;

/* Lives as long as the transaction, in any subtransaction's stead; memory in 'cxt'. */
extern PaxosSpill *paxos_spill_create(MemoryContext cxt);

/* After an error, the records are as before. */
extern void paxos_spill_put(PaxosSpill *spill, uint32 tag, const void *bytes, uint32 len);
extern int64 paxos_spill_count(const PaxosSpill *spill);
extern PaxosSpillMark paxos_spill_tell(PaxosSpill *spill);

/* Discards the records after the mark.  It cannot fail. */
extern void paxos_spill_cut(PaxosSpill *spill, PaxosSpillMark mark);

/* Reads from this record on.  The reader is in the current memory context, and is freed when it returns false. */
extern PaxosSpillReader *paxos_spill_read_from(const PaxosSpill *spill, PaxosSpillMark mark);
extern bool paxos_spill_next(PaxosSpillReader *reader, uint32 *tag, StringInfo into);

/* Before the transaction commits; an abort sees to it by itself. */
extern void paxos_spill_close(PaxosSpill *spill);

#endif /* PAXOS_WRITESET_SPILL_H */
