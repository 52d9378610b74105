/*
 * spatial_key.h
 *	  Keys that fit into a GiST or SP-GiST index beside any others (indexes/spatial_key.c).
 */
#ifndef PAXOS_INDEXES_SPATIAL_KEY_H
#define PAXOS_INDEXES_SPATIAL_KEY_H

#include "utils/relcache.h"

/* Is it such an index, with a column of which some keys must be rejected? */
extern bool paxos_spatial_has_limits(Relation index);

/* Raises 54000 for such a key.  That depends on the entry alone. */
extern void paxos_spatial_check_entry(Relation index, const Datum *values, const bool *isnull);

#endif /* PAXOS_INDEXES_SPATIAL_KEY_H */
