/*
 * further.h
 *	  The further databases of a server that is replicated as a whole.
 */
#ifndef PAXOSCTL_FURTHER_H
#define PAXOSCTL_FURTHER_H

#include "cluster.h"

/* A condition for the functions below.  The parameter is a name. */
#define LACKS_MEMBER "NOT EXISTS (SELECT FROM paxos.members WHERE name = $1)"

/* Each 'root' is a connection to the root database of any member. */
extern bool replicates_server(PGconn *root);

/* Their names, in the column "name".  There are no rows unless the server is replicated. */
extern PGresult *further_databases(PGconn *root);

/* The root and the further databases of this server, for a sentence. */
extern const char *all_databases_text(void);

/* The row of that database in paxos.databases.  There is none if it has been dropped. */
extern PGresult *further_database(PGconn *root, const char *database);

/* Runs the statement there, in a connection of its own.  NULL if that fails, or the extension is not there yet. */
extern PGresult *query_further(PGconn *root, const char *database, const char *sql,
							   Parameters parameters);

/* The same, but it exits after an error, unless the database has been dropped. */
extern void execute_further(PGconn *root, const char *database, const char *sql);

/* The first further database in which the condition is not true, or NULL. */
extern const char *further_without(PGconn *root, const char *condition, Parameters parameters);

/* Waits until there is none, for options.timeout at most.  Returns one that is left then, or NULL. */
extern const char *await_further(PGconn *root, const char *condition, Parameters parameters);

/* Exits unless all further databases lose this member in time. */
extern void await_further_removal(PGconn *root, const char *member);

/* Adds that to the plan, if the surveyed cluster has further databases. */
extern void plan_further_removal(const Cluster *cluster, const char *member);

extern void update_further_extensions(void);

#endif /* PAXOSCTL_FURTHER_H */
