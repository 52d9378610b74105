/*
 * snapshot.h
 *	  Privileges in a snapshot: the statements of privileges/deparse.c, executed by the receiver.
 */
#ifndef PAXOS_PRIVILEGES_SNAPSHOT_H
#define PAXOS_PRIVILEGES_SNAPSHOT_H

#include "nodes/pg_list.h"

/*
 * Execute these statements (of char *).  If they are those of a table, 'table' is its OID, else
 * InvalidOid.  A role that does not exist on this node gets nothing.
 */
extern void paxos_snapshot_grant(List *statements, Oid table);

/* Afterwards only the owner has privileges on the table and its sequences, and has all. */
extern void paxos_snapshot_revoke(Oid table);

#endif /* PAXOS_PRIVILEGES_SNAPSHOT_H */
