/*
 * connection_lock.h
 *	  paxos.connection_lock: a lock that a connection has from its first statement on
 *	  (leases/connection_lock.c).
 */
#ifndef PAXOS_LEASES_CONNECTION_LOCK_H
#define PAXOS_LEASES_CONNECTION_LOCK_H

#include "utils/guc.h"

extern char *paxos_connection_lock; /* paxos.connection_lock */

extern bool paxos_check_connection_lock(char **newval, void **extra, GucSource source);

/* Does the session want such a lock, or still hold one? */
extern bool paxos_connection_lock_is_used(void);

/* Between requests (hooks/client_message.c): must the lock be taken before the next one? */
extern bool paxos_connection_lock_is_due(void);
extern void paxos_connection_lock_take(void);

/* Release the lock if the setting has become empty. */
extern void paxos_connection_lock_release_unwanted(void);

#endif /* PAXOS_LEASES_CONNECTION_LOCK_H */
