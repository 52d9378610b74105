/*
 * lock_space.h
 *	  Terminates the sessions that keep PostgreSQL's lock table full (session/lock_space.c).
 */
#ifndef PAXOS_SESSION_LOCK_SPACE_H
#define PAXOS_SESSION_LOCK_SPACE_H

#include "core/px_base.h"

/* To be called several times a second, outside a transaction. */
extern void paxos_lock_space_watch(px_usec now);

#endif /* PAXOS_SESSION_LOCK_SPACE_H */
