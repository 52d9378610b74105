/*
 * become.h
 *	  ALTER TABLE ... SET ACCESS METHOD paxos on a table of this node, and CREATE TABLE AS
 *	  ... USING paxos, where they are issued.
 */
#ifndef PAXOS_CONVERT_BECOME_H
#define PAXOS_CONVERT_BECOME_H

#include "nodes/parsenodes.h"

#include "base/utility.h"

/*
 * An ordinary table of this node becomes a consensus table, with its rows; one is made of
 * what a query gives (convert/become.c).  Each ends transactions on its way; the second can be part
 * of one.
 */
extern void paxos_become_alter(PaxosUtility *u, AlterTableStmt *stmt);
extern void paxos_become_as(PaxosUtility *u);

/* Makes the statement fill a new temporary table instead. */
extern void paxos_create_aside(CreateTableAsStmt *stmt);

/* Creates the table in this transaction, with the columns, options and rows of another. */
extern void paxos_create_from(Oid source, const IntoClause *into, Oid nsp);

#endif /* PAXOS_CONVERT_BECOME_H */
