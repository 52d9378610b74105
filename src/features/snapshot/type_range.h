/*
 * type_range.h
 *	  Range types in a snapshot (snapshot/type_range.c).
 */
#ifndef PAXOS_SNAPSHOT_TYPE_RANGE_H
#define PAXOS_SNAPSHOT_TYPE_RANGE_H

#include "nodes/parsenodes.h"

/* A list with the statement that names the type's constructors; NIL if CREATE TYPE gives them these names. */
extern List *paxos_range_describe_constructors(Oid type);

/* Is it that statement?  It is not to be executed. */
extern bool paxos_range_names_constructors(const Node *stmt);

/* Create the type.  'rest' has the statements that follow it in the snapshot. */
extern void paxos_range_load(CreateRangeStmt *stmt, const char *sql, const List *rest);

#endif /* PAXOS_SNAPSHOT_TYPE_RANGE_H */
