/*
 * range_difference.h
 *	  Keeps the SUBTYPE_DIFF function of a range type from failing (tables/range_difference.c).
 */
#ifndef PAXOS_TABLES_RANGE_DIFFERENCE_H
#define PAXOS_TABLES_RANGE_DIFFERENCE_H

#include "utils/relcache.h"

/* Call this before the process adds entries to an index of a consensus table. */
extern void paxos_wrap_range_differences(Relation table, Relation index);

#endif /* PAXOS_TABLES_RANGE_DIFFERENCE_H */
