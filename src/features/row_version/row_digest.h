/*
 * row_digest.h
 *	  paxos.row_version(): the number that stands for xmin (row_version/row_digest.c).
 */
#ifndef PAXOS_HOOKS_ROW_DIGEST_H
#define PAXOS_HOOKS_ROW_DIGEST_H

#include "nodes/plannodes.h"

/*
 * The call that replaces xmin; 'function' is paxos.row_version(), 'row' a whole-row reference.  'as_other_role': a
 * view or rule reads the row with its owner's privileges.
 */
extern FuncExpr *paxos_row_digest_call(Oid function, Var *row, bool as_other_role);

/* Was the node made by the former? */
extern bool paxos_is_row_digest_call(const Node *node, Oid function);

/* Refuse the plan if it computes versions that the current user may not see. */
extern void paxos_row_digest_check_plan(const PlannedStmt *stmt);

#endif /* PAXOS_HOOKS_ROW_DIGEST_H */
