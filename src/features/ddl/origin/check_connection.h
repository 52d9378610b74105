/*
 * check_connection.h
 *	  A session's connections for the check that precedes DDL (ddl/origin/check_connection.c).
 */
#ifndef PAXOS_DDL_ORIGIN_CHECK_CONNECTION_H
#define PAXOS_DDL_ORIGIN_CHECK_CONNECTION_H

#include "nodes/pg_list.h"

#include "net/connection.h"

/* These connections get no reserved slots, so a member that has no room for a client is not asked. */
#define PAXOS_CHECK_APPLICATION PAXOS_STATEMENT_APPLICATION "check"

/* Each member's answer, in their order; NULL: null, or no answer in time.  Sets the first three parameters, which say who asks. */
extern char **paxos_check_connection_ask(List *members, bool with_self, const char *sql,
										 const char **params, int n_params);

/* On the member that is asked: if this is such a connection, it ends when it has been idle for a while. */
extern void paxos_check_connection_serve(void);

/* Is this message the normal end of such a connection? */
extern bool paxos_check_connection_ends(const ErrorData *error);

#endif /* PAXOS_DDL_ORIGIN_CHECK_CONNECTION_H */
