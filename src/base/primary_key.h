/*
 * primary_key.h
 *	  For PaxosPrimaryKeyIndex() in base/compat.h (base/catalog_scan.c).
 */
#ifndef PAXOS_BASE_PRIMARY_KEY_H
#define PAXOS_BASE_PRIMARY_KEY_H

/* InvalidOid if the index is that of an exclusion constraint, and else the argument. */
extern Oid paxos_unless_exclusion(Oid index);

#endif /* PAXOS_BASE_PRIMARY_KEY_H */
