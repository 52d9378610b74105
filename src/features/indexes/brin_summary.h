/*
 * brin_summary.h
 *	  Rows that fit into a BRIN index, whatever its summaries are (indexes/brin_summary.c).
 */
#ifndef PAXOS_INDEXES_BRIN_SUMMARY_H
#define PAXOS_INDEXES_BRIN_SUMMARY_H

#include "storage/itemptr.h"
#include "utils/relcache.h"

/* Is it a BRIN index whose summaries vary in size?  The other functions are for these. */
extern bool paxos_brin_can_overflow(Relation index);

/* Raises 54000 if the summary of a range with just this entry would be too large. */
extern void paxos_brin_check_entry(Relation index, const Datum *values, const bool *isnull);

/* Removes the summary of the row's range if it cannot take this entry. */
extern void paxos_brin_make_room(Relation index, const Datum *values, const bool *isnull,
								 ItemPointer tid);

#endif /* PAXOS_INDEXES_BRIN_SUMMARY_H */
