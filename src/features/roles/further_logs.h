/*
 * further_logs.h
 *	  Further databases learn that a member has missed a change of their root (roles/further_logs.c).
 */
#ifndef PAXOS_ROLES_FURTHER_LOGS_H
#define PAXOS_ROLES_FURTHER_LOGS_H

#include "nodes/pg_list.h"

/* In the transaction of the root that makes the change. */
extern void paxos_further_logs_prepare(void);

/* After it, for the IDs of those members.  Needs no transaction. */
extern void paxos_further_logs_record(const List *unconfirmed);

#endif /* PAXOS_ROLES_FURTHER_LOGS_H */
