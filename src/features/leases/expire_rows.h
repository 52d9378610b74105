/*
 * expire_rows.h
 *	  The statements with which a sweeper deletes expired rows, and keys of paxos.kv (leases/expire_rows.c).
 */
#ifndef PAXOS_LEASES_EXPIRE_ROWS_H
#define PAXOS_LEASES_EXPIRE_ROWS_H

#include "leases/sweeper.h"

/* Is pg_restore connected to this database on any node?  Runs a transaction, as a superuser. */
extern bool paxos_restore_is_running(void);

/* What paxos_expire_rows() has created for the table, or InvalidOid. */
extern Oid paxos_expiry_policy(Oid table);

/* Deletes the next batch, and advances the pass. */
extern void paxos_expire_batch(PaxosExpiryPass *pass);

/* Deletes the keys that belong to these sessions, which are an array. */
extern void paxos_expire_keys_of(Datum sessions);

#endif /* PAXOS_LEASES_EXPIRE_ROWS_H */
