/*
 * inheritance.h
 *	  Statements about inheritance, where they are issued (ddl/origin/inheritance.c).
 */
#ifndef PAXOS_DDL_ORIGIN_INHERITANCE_H
#define PAXOS_DDL_ORIGIN_INHERITANCE_H

#include "nodes/parsenodes.h"

#include "base/utility.h"
#include "command/command.h"
#include "ddl/origin/statement.h"

/* What CREATE TABLE ... INHERITS has to do beyond creating a table. */
typedef struct PaxosChild
{
	List *parents;
	PaxosDdlOp link;
	List *defaults; /* statements */
} PaxosChild;

/*
 * The first locks the parents, and makes the statement part of a transaction; false means that it was overtaken.  The second
 * is called in the trial, before the table is written down, and the third when it has been created.
 */
pg_nodiscard extern bool paxos_child_begin(PaxosChild *child, const CreateStmt *stmt,
										   const PaxosDdlOp *create);
extern void paxos_child_tried(PaxosChild *child, Oid relid);
extern void paxos_child_finish(PaxosChild *child, Oid relid);

/* An attempt at ALTER TABLE whose only clause is INHERIT or NO INHERIT. */
extern bool paxos_inheritance_alter(PaxosAlter *s);

#endif /* PAXOS_DDL_ORIGIN_INHERITANCE_H */
