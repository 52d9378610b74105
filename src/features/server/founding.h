/*
 * founding.h
 *	  The founder's steps in a further database (server/founding.c).  All but the first two run in a database worker there.
 */
#ifndef PAXOS_SERVER_FOUNDING_H
#define PAXOS_SERVER_FOUNDING_H

#include "server/further.h"

/* The number of a new database. */
extern int64 paxos_founding_number(const PaxosRootView *root);

/* Until its workers have looked at its tables. */
extern void paxos_founding_await_workers(void);

/* Makes this server the only member of a new cluster, and waits until it leads. */
extern void paxos_founding_alone(const PaxosMember *self);

/* Makes the root's members those of this cluster, and waits until enough of them have its tables. */
extern void paxos_founding_share(const PaxosRootView *root, int64 number);

#endif /* PAXOS_SERVER_FOUNDING_H */
