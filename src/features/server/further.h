/*
 * further.h
 *	  What is done inside of a further database (server/further.c).  Each function starts a database worker there, and waits.
 */
#ifndef PAXOS_SERVER_FURTHER_H
#define PAXOS_SERVER_FURTHER_H

#include "admin/member_change.h"
#include "base/places.h"

/* What a further database has to know of its root. */
typedef struct PaxosRootView
{
	NameData schema;     /* of the extension */
	bool schema_is_open; /* PUBLIC has USAGE on it */
	int version;         /* of the protocol, in use */
	px_node self;
	px_node first; /* the member that is asked first */
	bool only_first;
	PaxosMemberList members; /* with the root's connection strings */
} PaxosRootView;

/* In the root, from what this node has applied. */
extern void paxos_root_view(PaxosRootView *root);

/* With the connection string for the current database. */
extern PaxosMember *paxos_further_own_member(const PaxosRootView *root);

/* In a further database: its place, or an error if a user has taken it out of its cluster. */
extern PaxosDatabasePlace paxos_further_require_number(void);

/* The first value of a statement as text, or NULL.  The parameters are of type text. */
extern char *paxos_server_query(const char *sql, int n, const char *const *params);

/* Of a database without a place: the number that it was given, or 0 if it has none and is empty, or -1. */
extern int64 paxos_further_inspect(Oid database);

/* Installs the extension, and starts the workers.  Returns false if the database had the extension. */
extern bool paxos_further_prepare(int cluster, const PaxosRootView *root);

/* Founds its cluster, and replicates what it has.  If it has the root's ids, enough members have its tables afterwards. */
extern void paxos_further_found(int cluster, const PaxosRootView *root, bool extension_is_new);

/* For one with ids of its own: asks a member to add this server.  'anew': it leaves first, if that member can take it in. */
extern void paxos_further_join(int cluster, const PaxosRootView *root, bool anew);

/* Brings its members one change closer to the root's, unless its configuration is no longer that of 'base'.  False if they agree. */
extern bool paxos_further_align(int cluster, const PaxosRootView *root, px_slot base);

/* Takes it out of its cluster, and removes the extension if that is possible.  Its workers must have ended. */
extern void paxos_further_give_back(int cluster);

/* Sends its owner and privileges to the other members.  This also works for the root. */
extern void paxos_further_send_privileges(int cluster);

#endif /* PAXOS_SERVER_FURTHER_H */
