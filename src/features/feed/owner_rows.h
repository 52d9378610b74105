/*
 * owner_rows.h
 *	  Queries do not see the owner rows of paxos.subscription (feed/owner_rows.c).
 */
#ifndef PAXOS_FEED_OWNER_ROWS_H
#define PAXOS_FEED_OWNER_ROWS_H

#include "nodes/pathnodes.h"

#include "base/utility.h"

/* The statement is COPY TO.  If it names paxos.subscription, replace it by one that copies a query. */
extern void paxos_owner_rows_copy(PaxosUtility *u);

/* For hooks/chains.c. */
extern void paxos_owner_rows_hide(PlannerInfo *root, Oid relid, RelOptInfo *rel);

#endif /* PAXOS_FEED_OWNER_ROWS_H */
