/*
 * hold_off.h
 *	  DROP DATABASE and its kin need the database for themselves: the workers and the connections of
 *	  peers leave it, and come back when the statement has ended.
 */
#ifndef PAXOS_BASE_HOLD_OFF_H
#define PAXOS_BASE_HOLD_OFF_H

#include "core/px_base.h"

extern Size paxos_hold_off_shmem_size(void);
extern void paxos_hold_off_shmem_init(void);

/* During authentication: is this one of the connections that are ended? */
extern void paxos_hold_off_note_client(bool is_peer);

/*
 * DROP DATABASE of a cluster's database: true makes its workers and the connections
 * of other nodes end and keeps them from connecting again, and returns when
 * they have let go; false lets them come back.  A backend that ends without saying false says it on its way out.
 */
extern void paxos_workers_hold_off(int cluster, bool hold);

/*
 * The same for a copy of the database, which has what was acknowledged by 'as_of'.  The second returns false, and does nothing,
 * unless another session holds the workers off for a copy that is as recent.  paxos_workers_hold_off() lets go of both.
 */
extern void paxos_hold_off_share(int cluster, px_usec as_of);
extern bool paxos_hold_off_join(int cluster, px_usec as_of);

/* For a process that would need the workers of a template, before it connects there. */
extern void paxos_wait_while_copied(int cluster);

/* The processes in the cluster's database that neither a hold-off nor PostgreSQL would end. */
extern int paxos_count_other_users(int cluster, Oid database);

/* As paxos_workers_hold_off() until the end of the transaction, whichever way it ends. */
extern void paxos_hold_off_until_end(void);

/*
 * While the workers are held off, after a statement has dropped or renamed the database.  Sessions in the next one of
 * that name then wait for the workers, as after a start of the server.
 */
extern void paxos_workers_forget_database(int cluster);

/* For workers, before they connect to the database (base/worker.c). */
extern void paxos_wait_while_held_off(void);

extern void paxos_hold_off_release(SubTransactionId ended);

#endif /* PAXOS_BASE_HOLD_OFF_H */
