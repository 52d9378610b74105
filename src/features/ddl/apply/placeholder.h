/*
 * placeholder.h
 *	  Local roles, schemas and trigger functions that a replicated definition names, and that this node lacks.
 */
#ifndef PAXOS_DDL_APPLY_PLACEHOLDER_H
#define PAXOS_DDL_APPLY_PLACEHOLDER_H

#include "nodes/parsenodes.h"

#define PAXOS_NOT_COPIED "function %s could not be copied to this node"
#define PAXOS_NOT_COPIED_HINT "Replace it with the function that the other nodes have."

/* In the learner, before the statement is looked at: create the grantees and the schema that it names. */
extern void paxos_placeholders_for(const Node *stmt);

/* Create the role unless it exists, or is the administrator's to create. */
extern void paxos_placeholder_role(const char *name);

/* Create the schema unless it exists. */
extern void paxos_placeholder_schema(const char *name);

/* The definition of a trigger function that only raises an error.  'name' is quoted, and ends in "()". */
extern char *paxos_placeholder_function_sql(const char *name);

/* Create the trigger function, or that placeholder if PostgreSQL rejects its definition. */
extern void paxos_function_or_placeholder(CreateFunctionStmt *stmt, const char *sql);

#endif /* PAXOS_DDL_APPLY_PLACEHOLDER_H */
