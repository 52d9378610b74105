/*
 * login.h
 *	  A libpq connection to another node, made without blocking the caller: a
 *	  login is begun, and is over when its socket becomes readable.
 */
#ifndef PAXOS_NET_LOGIN_H
#define PAXOS_NET_LOGIN_H

#include "libpq-fe.h"

typedef struct PaxosLogin PaxosLogin;

/*
 * Begin to connect.  The options that every connection between nodes has
 * (paxos_peer_options(), keepalives ...) win over what conninfo says.  Of a
 * host with several addresses the next is tried when one has been silent for
 * timeout_ms.  NULL and *error (palloc'd) if it cannot be begun, as when conninfo
 * does not parse.
 */
extern PaxosLogin *paxos_login_start(const char *conninfo, const char *application_name,
									 int timeout_ms, char **error);

/*
 * While a login is patient, timeout_ms does not apply to a server that has accepted the connection.  It is not at
 * first, and it notices a change within PAXOS_LOGIN_LOOK_MS.
 */
extern void paxos_login_set_patient(PaxosLogin *login, bool patient);
#define PAXOS_LOGIN_LOOK_MS 100

extern bool paxos_login_is_over(const PaxosLogin *login);

/* Readable when the login is over. */
extern pgsocket paxos_login_socket(const PaxosLogin *login);

/*
 * Of a login that is over: did it fail although the server answered and accepts connections?  The
 * cause is then the password, a certificate, pg_hba.conf, or a missing role or database.
 */
extern bool paxos_login_refused(const PaxosLogin *login);

/*
 * Of a login that is over: its connection, which is the caller's from here on, or
 * NULL and *error (palloc'd).  The login is freed.
 */
extern PGconn *paxos_login_finish(PaxosLogin *login, char **error);

/* Nobody waits for it any more; NULL is fine.  At any time; frees it. */
extern void paxos_login_abandon(PaxosLogin *login);

/* How long to wait for a login at the most: a name server may never answer. */
#define PAXOS_LOGIN_PATIENCE_MS 60000

#endif /* PAXOS_NET_LOGIN_H */
