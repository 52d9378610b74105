/*
 * lookup.h
 *	  What a SERIALIZABLE transaction reads when it looks up a value in a unique index (writeset/lookup.c).
 */
#ifndef PAXOS_WRITESET_LOOKUP_H
#define PAXOS_WRITESET_LOOKUP_H

#include "utils/relcache.h"
#include "utils/snapshot.h"

/* Can a lookup in this index count as less than a read of the table? */
extern bool paxos_lookup_is_possible(Relation rel, Relation index);

/* Records a lookup, whether or not it has found a row.  'values' has one for each key column, of the index's type. */
extern void paxos_lookup_record(Relation rel, Relation index, const Datum *values,
								Snapshot snapshot);

#endif /* PAXOS_WRITESET_LOOKUP_H */
