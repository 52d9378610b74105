/*
 * row_version.h
 *	  xmin of a consensus table: the same on every node (row_version/row_version.c).
 */
#ifndef PAXOS_HOOKS_ROW_VERSION_H
#define PAXOS_HOOKS_ROW_VERSION_H

#include "nodes/parsenodes.h"

/* paxos.xmin */
typedef enum PaxosXmin
{
	PAXOS_XMIN_VERSION,
	PAXOS_XMIN_TRANSACTION
} PaxosXmin;

extern int paxos_xmin;
extern void paxos_xmin_assign(int value, void *extra);

/* A query, and the one in which it stands. */
typedef struct PaxosQueryLevel
{
	const Query *query;
	const struct PaxosQueryLevel *above;
} PaxosQueryLevel;

/*
 * The consensus table whose xmin this column is, InvalidOid if it is anything else.  level: of the
 * query in which it stands.
 */
extern Oid paxos_row_version_table(const Var *var, const PaxosQueryLevel *level);

/* The same query with the version in the place of each. */
extern Query *paxos_row_version_replace(Query *query);

/*
 * Before planning: would inlining this function in FROM bring in such an xmin?  Then it will not be
 * inlined.
 */
extern bool paxos_row_version_check_function(const RangeTblFunction *function);

/* Has that been found of this function? */
extern bool paxos_row_version_is_read_by(Oid function);

#endif /* PAXOS_HOOKS_ROW_VERSION_H */
