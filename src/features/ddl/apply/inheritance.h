/*
 * inheritance.h
 *	  Links a table to its parents (ddl/apply/inheritance.c).
 */
#ifndef PAXOS_DDL_APPLY_INHERITANCE_H
#define PAXOS_DDL_APPLY_INHERITANCE_H

#include "nodes/parsenodes.h"

/* Is it a statement of paxos_deparse_inheritance()?  The second function executes one, and checks no privileges. */
extern bool paxos_links_parents(const Node *stmt);
extern void paxos_link_parents(const AlterTableStmt *stmt);

/* Is it such a statement, and says that a NOT NULL constraint is inherited? */
extern bool paxos_links_not_null(const Node *stmt);

#endif /* PAXOS_DDL_APPLY_INHERITANCE_H */
