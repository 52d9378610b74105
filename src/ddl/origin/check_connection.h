/*
 * check_connection.h
 *	  A session's connections for the check that precedes DDL (ddl/origin/check_connection.c).
 */
#ifndef PAXOS_DDL_ORIGIN_CHECK_CONNECTION_H
#define PAXOS_DDL_ORIGIN_CHECK_CONNECTION_H

#include "net/connection.h"

/*
 * Not "paxos ...": that name is for the connections by which the cluster works,
 * for which members keep some free.  However many sessions ask at once, they
 * take what clients may take; a member that is full is not asked.
 */
#define PAXOS_CHECK_APPLICATION PAXOS_STATEMENT_APPLICATION "check"

/*
 * The connection to this member that a recent statement has kept, or NULL.  It belongs to the transaction
 * again.  The member may have closed it.  '*applied' is set to the slot that was kept with it.
 */
extern PaxosConn *paxos_check_connection_take(px_node node, px_slot *applied);

/* Keeps a connection whose statements have all been answered.  The member is known to have applied that slot, or it is 0. */
extern void paxos_check_connection_keep(px_node node, PaxosConn *conn, px_slot applied);

/* On the member that is asked: if this is such a connection, it ends when it has been idle for a while. */
extern void paxos_check_connection_serve(void);

/* Is this message the normal end of such a connection? */
extern bool paxos_check_connection_ends(const ErrorData *error);

#endif /* PAXOS_DDL_ORIGIN_CHECK_CONNECTION_H */
