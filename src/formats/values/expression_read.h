/*
 * expression_read.h
 *	  An expression that came with a command, made into PostgreSQL's tree.
 */
#ifndef PAXOS_VALUES_EXPRESSION_READ_H
#define PAXOS_VALUES_EXPRESSION_READ_H

#include "access/tupdesc.h"
#include "nodes/primnodes.h"

/*
 * Read it back, trusting nothing: every fault is an error of class 22, the same
 * on every node.  desc NULL: it may name no column.  position: what paxos_position() gives; 0: the
 * command is of a format without.  *has_position: the tree has that number in it.
 */
extern Expr *paxos_expr_decode(const char *text, TupleDesc desc, bool proposed, uint64 position,
							   bool *has_position);

#endif /* PAXOS_VALUES_EXPRESSION_READ_H */
