/*
 * own_scan.h
 *	  Scanning an internal table that another process may be changing (base/own_scan.c).
 */
#ifndef PAXOS_BASE_OWN_SCAN_H
#define PAXOS_BASE_OWN_SCAN_H

#include "access/genam.h"

/*
 * As systable_beginscan(), for what is committed now and all that this transaction has changed, even in the current
 * command.  'index' may be invalid.
 */
extern SysScanDesc paxos_own_scan(Relation rel, Oid index, int n_keys, ScanKey keys);

#endif /* PAXOS_BASE_OWN_SCAN_H */
