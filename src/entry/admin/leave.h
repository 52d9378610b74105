/*
 * leave.h
 *	  A server leaves its cluster (admin/leave.c).
 */
#ifndef PAXOS_ADMIN_LEAVE_H
#define PAXOS_ADMIN_LEAVE_H

#include "base/shmem.h"

extern void paxos_leave_at_outcome(bool committed);

/* Catches up, and raises an error if a detachment would discard a prepared transaction. */
extern void paxos_check_detach_here(PaxosMembership membership);

/* Of this database alone.  Only with force does it discard prepared transactions. */
extern void paxos_detach_here(bool force);

/* Without any check.  If it does not detach, it drops what is replicated. */
extern void paxos_leave_here(bool detach);

/* In a copy of a replicated database: forgets the original's cluster, but keeps what its log has made. */
extern void paxos_leave_as_copy(void);

#endif /* PAXOS_ADMIN_LEAVE_H */
