/*
 * further_logs.h
 *	  Further databases learn that a member has missed a change of their root (roles/further_logs.c).
 */
#ifndef PAXOS_ROLES_FURTHER_LOGS_H
#define PAXOS_ROLES_FURTHER_LOGS_H

#include "nodes/pg_list.h"

#include "base/database_worker.h"

/* Before the change: waits until this node is a member of each database but the one of this number, or raises 57P03. */
extern void paxos_further_logs_require(int64 except);

/* In the transaction of the root that makes the change. */
extern void paxos_further_logs_prepare(void);

/* After it, with the IDs of the other members that have applied it, and whether these are all.  Needs no transaction. */
extern void paxos_further_logs_record(const List *confirmed, bool by_all);

/* Calls the function in the further database of this number.  Returns NULL if that database is dropped meanwhile. */
extern char *paxos_call_unless_dropped(int64 number, PaxosDatabaseFunction function,
									   const void *argument, Size size);

#endif /* PAXOS_ROLES_FURTHER_LOGS_H */
