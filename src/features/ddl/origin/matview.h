/*
 * matview.h
 *	  CREATE and REFRESH MATERIALIZED VIEW (ddl/origin/matview.c).
 */
#ifndef PAXOS_DDL_ORIGIN_MATVIEW_H
#define PAXOS_DDL_ORIGIN_MATVIEW_H

#include "base/utility.h"

/* 'execute' has PostgreSQL execute a REFRESH on this node.  The second function is for local views, too. */
extern void paxos_matview_create(PaxosUtility *u, void (*execute)(PaxosUtility *u));
extern void paxos_matview_refresh(PaxosUtility *u, void (*execute)(PaxosUtility *u));

/* CREATE, with the rows of a table that holds the result of the query. */
extern void paxos_matview_create_from(PaxosUtility *u, Oid source);

#endif /* PAXOS_DDL_ORIGIN_MATVIEW_H */
