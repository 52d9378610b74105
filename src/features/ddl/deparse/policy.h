/*
 * policy.h
 *	  Row security policies of a table, as statements.
 */
#ifndef PAXOS_DDL_DEPARSE_POLICY_H
#define PAXOS_DDL_DEPARSE_POLICY_H

#include "nodes/pg_list.h"

/*
 * Statements that make the policies of a table, or the one of this name (NULL: all), on a
 * table whose name is written so (ddl/origin/policy.c).
 */
extern List *paxos_policies_of(Oid table, const char *written, const char *name);

#endif /* PAXOS_DDL_DEPARSE_POLICY_H */
