/*
 * paced_scan.h
 *	  Scans by the keeper that give way to renewals even where no row is visible (changes/paced_scan.c).
 */
#ifndef PAXOS_CHANGES_PACED_SCAN_H
#define PAXOS_CHANGES_PACED_SCAN_H

#include "access/genam.h"
#include "access/htup.h"
#include "utils/relcache.h"
#include "utils/snapshot.h"

/* Calls 'visit' for each row of a heap table that the snapshot sees, until it returns false. */
extern void paxos_paced_scan(Relation rel, Snapshot snapshot,
							 bool (*visit)(HeapTuple row, TupleDesc desc, void *arg), void *arg);

/* Replaces systable_getnext_ordered(), forward.  For tables whose rows are never updated. */
extern HeapTuple paxos_paced_next(SysScanDesc scan);

#endif /* PAXOS_CHANGES_PACED_SCAN_H */
