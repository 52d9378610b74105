/*
 * table.h
 *	  Between the dispatcher, which sees every statement (hooks/dispatch.c), and the
 *	  statements that go through the log (ddl/origin/table.c).
 */
#ifndef PAXOS_DDL_ORIGIN_TABLE_H
#define PAXOS_DDL_ORIGIN_TABLE_H

#include "nodes/parsenodes.h"

#include "base/utility.h"
#include "command/command.h"

/*
 * Statements through the log.  Each checks, tries where it can, submits and
 * waits; on return the statement is done on this node.  In a transaction it is done
 * here, and elsewhere by the commit.
 */
extern void paxos_ddl_create_table(PaxosUtility *u);

/* 55000 if a member that can be reached could not carry out this statement, which is one
 * about objects (ddl/apply/object.c): it tries. */
struct PaxosDdlOp;

#endif /* PAXOS_DDL_ORIGIN_TABLE_H */
