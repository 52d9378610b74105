/*
 * validate.h
 *	  VALIDATE CONSTRAINT checks the rows on the origin, before its command is sent (ddl/origin/validate.c).
 */
#ifndef PAXOS_DDL_ORIGIN_VALIDATE_H
#define PAXOS_DDL_ORIGIN_VALIDATE_H

#include "ddl/origin/statement.h"

/* If the statement only validates constraints, checks the rows and says so in the command. */
extern void paxos_validate_here(PaxosAlter *s, const AlterTableStmt *stmt);

#endif /* PAXOS_DDL_ORIGIN_VALIDATE_H */
