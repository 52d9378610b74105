/*
 * column.h
 *	  Values of columns as a keyed operation gives, computes and compares them (keyed/column.c).
 *	  Learner only.
 */
#ifndef PAXOS_KEYED_COLUMN_H
#define PAXOS_KEYED_COLUMN_H

#include "apply/open_table.h"
#include "command/command.h"
#include "command/result.h"
#include "keyed/expression.h"

/* A column that a command may set; 22023 for any other. */
extern PaxosColumnInfo *paxos_column_info(PaxosApplyTable *t, AttrNumber attnum);

/* What assigning a value computed in the base type to the column does to it. */
extern Datum paxos_column_fit(PaxosApplyTable *t, PaxosColumnInfo *column, Datum value);

/* PAXOS_SET_ADD and its kin. */
extern Datum paxos_column_arithmetic(PaxosApplyTable *t, PaxosColumnInfo *column, uint8 op,
									 Datum left, Datum right, bool *isnull);

/*
 * The expressions of a list of sets or conditions, ready to be evaluated; NULL
 * for the others.  Before this process becomes the owner.
 */
extern PaxosExpression **paxos_expressions(PaxosApply *apply, PaxosApplyTable *t, PaxosVerb verb,
										   int n, const PaxosColumn *list, uint8 op);

/* The operation with a row and a key of which every value is known. */
extern const PaxosKeyedOp *paxos_settle(PaxosApply *apply, PaxosApplyTable *t,
										const PaxosKeyedOp *op, PaxosKeyedOp *settled);

/* Does the row that was found meet it?  With 'of_base_type', the constraints of a domain are not evaluated for the operand. */
extern bool paxos_condition_holds(PaxosApplyTable *t, const PaxosColumn *condition,
								  bool of_base_type);

/*
 * A group of conditions, of which '*i' is the first and becomes the last: what is known of the
 * value that is there?  If nothing is, the result says so, in 'where', and of which value.
 */
extern bool paxos_known_holds(PaxosApplyTable *t, const PaxosKeyedOp *op, int *i,
							  MemoryContext where, PaxosCommandResult *result);

#endif /* PAXOS_KEYED_COLUMN_H */
