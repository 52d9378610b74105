/*
 * leave.h
 *	  A server leaves its cluster (admin/leave.c).
 */
#ifndef PAXOS_ADMIN_LEAVE_H
#define PAXOS_ADMIN_LEAVE_H

extern void paxos_leave_at_outcome(bool committed);

#endif /* PAXOS_ADMIN_LEAVE_H */
