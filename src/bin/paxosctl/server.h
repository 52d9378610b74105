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

/* The same as the second, for commands that change nothing: --dbname can also name a further database (further.c). */
extern void open_database_to_look(void);

/* The same as the second, but the database need not be in a cluster.  Returns the state of its node. */
extern const char *open_node_database(void);

/* The same for all clusters of the server, or only for that of 'database'.  Returns their databases, followed by NULL. */
extern const char **open_cluster_databases(const char *database);

/* From --dbname or PGDATABASE; or NULL. */
extern const char *named_database(void);

/* How many further databases the server of the connection has room for. */
#define MAX_DATABASES "paxos.max_databases"
#define DEFAULT_MAX_DATABASES 16
#define MOST_DATABASES 64
extern int max_databases(PGconn *conn);

/* The root, if that is a further database of this server, and otherwise the argument.  Exits if --dbname names a further one. */
extern const char *instead_of_further(const char *database);

/* The databases of the server's clusters, except further ones, in the column "datname". */
extern PGresult *databases_with_workers(void);

/* Exits if the server has several.  NULL if it has not loaded the library. */
extern const char *only_cluster_database(void);
extern _Noreturn void fail_no_cluster(void);

/* Finds the server in the same way, and asks only whether it accepts connections. */
extern PGPing ping_server(const char *database);

/* Only finds the server, and gives up root's privileges. */
extern void locate_server(void);

/* Connects to the server of the working directory with its node's certificate.  Keeps the connection if that fails. */
extern bool try_as_node(const char *database);

/* Root continues as the owner of the directory, or as postgres if that is NULL. */
extern void leave_root(const char *data_directory);
extern bool started_by_root(void);

/* Both replace the connection.  The first keeps it, and sets *error, if it fails. */
extern bool try_database(const char *database, const char **error);
extern void use_database(const char *database);

/* For commands that change files.  Also keeps other runs of paxosctl out until this one exits. */
extern void require_server_files(void);

/* Waits until the server accepts connections after a restart.  Returns why it does not, or NULL. */
extern const char *try_reconnect(void);

/* Is it neither running nor starting? */
extern bool server_is_down(void);

/* The path of one of the server's programs. */
extern const char *server_program(const char *name);

/* The current value of a setting; NULL if it is unknown. */
extern const char *server_setting(const char *name);
extern bool library_is_loaded(void);

/* Has "run" started the server?  It passes a member's settings on the command line, and the list of peers in this one. */
#define PEERS_SETTING "paxosctl.peers"
extern bool is_container(void);

/* The state in paxos.status, in the database of the connection. */
extern const char *node_state(void);

#endif /* PAXOSCTL_SERVER_H */
