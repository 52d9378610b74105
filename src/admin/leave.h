/*
 * leave.h
 *	  A server leaves its cluster (admin/leave.c).
 */
#ifndef PAXOS_ADMIN_LEAVE_H
#define PAXOS_ADMIN_LEAVE_H

extern void paxos_leave_at_outcome(bool committed);

/* Without any check.  If it does not detach, it drops what is replicated. */
extern void paxos_leave_here(bool detach);

#endif /* PAXOS_ADMIN_LEAVE_H */
