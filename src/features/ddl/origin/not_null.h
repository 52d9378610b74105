/*
 * not_null.h
 *	  NOT NULL constraints in the DDL commands of this node (ddl/origin/not_null.c).
 */
#ifndef PAXOS_DDL_ORIGIN_NOT_NULL_H
#define PAXOS_DDL_ORIGIN_NOT_NULL_H

#include "ddl/origin/statement.h"

/* In the trial, after the statement: writes down a clause for which paxos_is_not_null_clause() is true. */
extern void paxos_deparse_not_null_clause(PaxosAlter *s, StringInfo out, const AlterTableCmd *cmd);

/* In the trial of a statement that can create constraints, after it: the command gets them as they are now. */
extern void paxos_not_null_tried(PaxosDdlOp *op);

/* The same before the command is sent. */
extern void paxos_not_null_send(PaxosDdlOp *op);

#endif /* PAXOS_DDL_ORIGIN_NOT_NULL_H */
