/*
 * object_statement.h
 *	  Which statements are about objects that exist on every node, or will make one: what they name
 *	  is looked up, and ddl/origin/object.c carries them out.
 */
#ifndef PAXOS_DDL_ORIGIN_OBJECT_STATEMENT_H
#define PAXOS_DDL_ORIGIN_OBJECT_STATEMENT_H

#include "base/utility.h"

/* Is the database replicated, and has the session not asked for local objects? */
extern bool paxos_replicates_all_ddl(void);

/* And does that include publications and foreign tables, which version 1.2 has left local? */
extern bool paxos_replicates_recent_ddl(void);

/* True: it has been carried out. */
extern bool paxos_object_statement(PaxosUtility *u);

#endif /* PAXOS_DDL_ORIGIN_OBJECT_STATEMENT_H */
