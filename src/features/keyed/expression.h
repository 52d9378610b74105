/*
 * expression.h
 *	  Expressions of keyed operations, made ready and evaluated (keyed/expression.c).  Learner only.
 */
#ifndef PAXOS_KEYED_EXPRESSION_H
#define PAXOS_KEYED_EXPRESSION_H

#include "apply/open_table.h"
#include "command/command.h"

typedef struct PaxosExpression PaxosExpression;

/* Before each operation: the expressions of the one before may go. */
extern void paxos_expressions_begin(void);

/* The rows that an expression may name. */
typedef enum PaxosExpressionRows
{
	PAXOS_OVER_NO_ROW,
	PAXOS_OVER_FOUND,
	PAXOS_OVER_BOTH /* the one that is proposed, too */
} PaxosExpressionRows;

/* The expression in 'c', which must be of this type.  Before this process becomes the owner. */
extern PaxosExpression *paxos_expression(PaxosApply *apply, PaxosApplyTable *t,
										 const PaxosColumn *c, PaxosExpressionRows rows, Oid type);

/* Over the row that was found and the one that is proposed. */
extern Datum paxos_evaluate(PaxosApply *apply, PaxosApplyTable *t, PaxosExpression *e,
							bool *isnull);

/* 54000 if a computed value is too large. */
extern void paxos_expression_check_size(const PaxosExpression *e, Datum value);

#endif /* PAXOS_KEYED_EXPRESSION_H */
