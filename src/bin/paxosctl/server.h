/*
 * server.h
 *	  The PostgreSQL server on which paxosctl is run.
 */
#ifndef PAXOSCTL_SERVER_H
#define PAXOSCTL_SERVER_H

#include "database.h"

typedef struct Server
{
	PGconn *conn;
	const char *database; /* that of the connection */
	bool superuser;

	/* NULL unless this process can read the server's files.  It is then the working directory. */
	const char *data_directory;
} Server;

extern Server server;

/*
 * Both find the server, give up root's privileges, and connect.  The first connects to this database
 * if it exists, and otherwise to "postgres".  The second connects to the database of the cluster.
 */
extern void open_server(const char *database);
extern void open_cluster_database(void);

extern bool started_by_root(void);

/* Replaces the connection. */
extern void use_database(const char *database);

/* For commands that change files.  Also keeps other runs of paxosctl out until this one exits. */
extern void require_server_files(void);

/* Waits until the server accepts connections after a restart. */
extern void reconnect(void);

/* The current value of a setting; NULL if it is unknown. */
extern const char *server_setting(const char *name);
extern bool library_is_loaded(void);

/* The state in paxos.status, in the database of the connection. */
extern const char *node_state(void);

#endif /* PAXOSCTL_SERVER_H */
