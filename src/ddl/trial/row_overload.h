/*
 * row_overload.h
 *	  Calls with the whole row of a table's copy (ddl/trial/row_overload.c).
 */
#ifndef PAXOS_DDL_TRIAL_ROW_OVERLOAD_H
#define PAXOS_DDL_TRIAL_ROW_OVERLOAD_H

#include "nodes/parsenodes.h"

/* Raises 0A000 if a call in these expressions could mean a function or operator that takes the original's row type. */
extern void paxos_row_overloads_check(Node *trees);

/* The same for a statement that is about to be tried on this copy, or below the copy of its parent. */
extern void paxos_row_overloads_check_alter(const AlterTableStmt *stmt, Oid copy);
extern void paxos_row_overloads_check_partition(const CreateStmt *stmt, Oid parent);

#endif /* PAXOS_DDL_TRIAL_ROW_OVERLOAD_H */
