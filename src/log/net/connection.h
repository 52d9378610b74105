/*
 * connection.h
 *	  A libpq connection to another node for callers that may wait (session
 *	  backends forming a cluster, the learner fetching): every wait ends on
 *	  latch, time-out, postmaster death or interrupt, and an error thrown
 *	  anywhere closes the connection.
 *
 * The proposer does not use this: it never waits (proposer/peer.h).
 */
#ifndef PAXOS_NET_CONNECTION_H
#define PAXOS_NET_CONNECTION_H

#include "libpq-fe.h"

#include "core/px_base.h"

/* What application_name of every connection between nodes begins with. */
#define PAXOS_NODE_APPLICATION "paxos "

/* The same of the short connections that a statement opens, for which no slots are reserved. */
#define PAXOS_STATEMENT_APPLICATION "paxos_ext "

/* The only connection that is accepted by a database without the extension.  Its user must check for that. */
#define PAXOS_SURVEY_APPLICATION PAXOS_NODE_APPLICATION "survey"

/* The name in the startup packet, or "".  Unlike the setting, the owner of the database cannot give it a default. */
extern const char *paxos_client_application(void);

/* Does it begin with one of them?  Any client can claim that, so it must grant nothing. */
extern bool paxos_client_claims_node(void);

/* During authentication: the role of such a client is a superuser, or a member of paxos_peer. */
extern void paxos_client_confirm_node(void);
extern bool paxos_client_is_node(void);

/* Is it a node, and its connection one of those for which slots are reserved? */
extern bool paxos_client_has_node_slot(void);

/* By which the proposer publishes whom it is in contact with. */
extern uint32 paxos_conninfo_hash(const char *conninfo);

/* Has the member with that address recently answered this node's proposer? */
extern bool paxos_is_in_contact(const char *conninfo);

typedef struct PaxosConn PaxosConn;

/*
 * Connect; an address that is silent for timeout_ms is given up, unless it belongs to a member that is
 * only slow to log us in.  Our own options (paxos_peer_options,
 * application_name, keepalives, tcp_user_timeout, connect_timeout) are added to
 * conninfo; those win over what conninfo says.  NULL and *error (palloc'd) on
 * failure.  The connection belongs to the current resource owner's transaction
 * or, when 'session' is true, lives until paxos_conn_close().
 */
extern PaxosConn *paxos_conn_open(const char *conninfo, int timeout_ms, bool session, char **error);

/* The same under another application_name than that of nodes at work. */
extern PaxosConn *paxos_conn_open_as(const char *conninfo, const char *application_name,
									 int timeout_ms, bool session, char **error);
extern void paxos_conn_close(PaxosConn *c);

/* Changes 'session' of a connection that is open. */
extern void paxos_conn_set_session(PaxosConn *c, bool session);

/* From now on, the timeout of paxos_conn_exec() begins anew whenever something arrives. */
extern void paxos_conn_set_patient(PaxosConn *c);

/* For a caller that sends and receives by itself.  It is in nonblocking mode. */
extern PGconn *paxos_conn_libpq(PaxosConn *c);

/*
 * Run one statement with text parameters; the result (any status) or NULL and
 * *error on time-out or a lost connection.  The caller clears it with PQclear.
 */
extern PGresult *paxos_conn_exec(PaxosConn *c, const char *sql, int n_params,
								 const char *const *params, int result_format, int timeout_ms,
								 char **error);

/* The same for a query, in text format.  NULL and *error unless it has succeeded. */
extern PGresult *paxos_conn_query(PaxosConn *c, const char *sql, int n_params,
								  const char *const *params, int timeout_ms, char **error);

/*
 * Runs one query and closes the connection.  Returns the first value if the answer has exactly one row.  NULL
 * otherwise, and if the connection is NULL.
 */
extern char *paxos_conn_ask_once(PaxosConn *c, const char *sql, int n_params,
								 const char *const *params, int timeout_ms);

/*
 * For who talks to many nodes at the same time, the same in halves.  connect() and send() begin, and
 * paxos_conn_wait() says which connection has come to the end of that, whatever came of it; then connected()
 * or result() is called.  All of these connections belong to the transaction.  Slow logins get no
 * more time here.
 *
 * wait: the place of one that is ready; -1 when the time is up, or all are NULL.
 */
extern PaxosConn *paxos_conn_connect(const char *conninfo, const char *application_name,
									 int timeout_ms, char **error);
extern bool paxos_conn_connected(PaxosConn *c, char **error);
extern bool paxos_conn_send(PaxosConn *c, const char *sql, int n_params, const char *const *params,
							int result_format, char **error);
extern PGresult *paxos_conn_result(PaxosConn *c, char **error);
extern int paxos_conn_wait(PaxosConn *const *conns, int n, px_usec deadline);

/* Connections that are waited for together.  The caller closes those that have ended, and sets them to NULL. */
typedef struct PaxosConnSet
{
	PaxosConn **conns;
	int n;
	void *arg;
	px_usec (*wait_until)(const struct PaxosConnSet *set); /* called before each wait */
	bool (*gives_up)(const struct PaxosConnSet *set,
					 int i); /* called for each connection when a wait has timed out */
	bool timed_out;          /* the last wait */
	int n_unchecked;
} PaxosConnSet;

/* The place of a connection that is ready or, if 'timed_out' is set, given up.  -1: all are NULL. */
extern int paxos_conn_next(PaxosConnSet *set);

extern void paxos_conn_at_end(void);

#endif /* PAXOS_NET_CONNECTION_H */
