/*
 * copied_statistics.h
 *	  The statistics objects that LIKE copies to a new table or foreign table (ddl/origin/copied_statistics.c).
 */
#ifndef PAXOS_DDL_ORIGIN_COPIED_STATISTICS_H
#define PAXOS_DDL_ORIGIN_COPIED_STATISTICS_H

#include "nodes/pg_list.h"

/* In the trial, after paxos_deparse_begin(): drops them again, and returns their descriptions. */
extern List *paxos_copied_statistics_postpone(Oid relid);

/* After the table has been created as a step of a transaction. */
extern void paxos_copied_statistics_create(List *postponed);

#endif /* PAXOS_DDL_ORIGIN_COPIED_STATISTICS_H */
