/*
 * expression_write.h
 *	  An expression of a statement as bytes that every node can evaluate, or the reason why it cannot
 *	  travel.
 */
#ifndef PAXOS_VALUES_EXPRESSION_WRITE_H
#define PAXOS_VALUES_EXPRESSION_WRITE_H

#include "nodes/nodes.h"
#include "nodes/primnodes.h"

/*
 * May the expression be executed at a slot?  If not, *why says why: a DETAIL.  Its nodes that do not become constants
 * here are appended to *at_slot, unless that is NULL.
 */
extern bool paxos_expr_expressible(Node *expr, const char **why, List **at_slot);

/* May it be evaluated once, here, in a statement that may yet have no effect? */
extern bool paxos_expr_evaluable(Node *expr, const char **why);

/* Would a second evaluation leave a trace, other than a gap in a sequence? */
extern bool paxos_expr_has_effect(Node *expr);

/* The value, where the statement was issued, of a part that names no column. */
typedef Datum (*PaxosExprFold)(Expr *part, void *arg, bool *isnull);

/* Write an expressible expression; what names no column becomes a constant. */
extern char *paxos_expr_encode(Node *expr, PaxosExprFold fold, void *arg);

#endif /* PAXOS_VALUES_EXPRESSION_WRITE_H */
