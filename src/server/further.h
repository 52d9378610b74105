/*
 * further.h
 *	  What is done inside of a further database (server/further.c).  Each function sends an errand there, and waits.
 */
#ifndef PAXOS_SERVER_FURTHER_H
#define PAXOS_SERVER_FURTHER_H

#include "admin/member_change.h"

/* What a further database has to know of its root. */
typedef struct PaxosRootView
{
	NameData schema;     /* of the extension */
	bool schema_is_open; /* PUBLIC has USAGE on it */
	px_node self;
	px_node first; /* the member that is asked first */
	bool only_first;
	PaxosMemberList members; /* with the root's connection strings */
} PaxosRootView;

/* In the root, from what this node has applied. */
extern void paxos_root_view(PaxosRootView *root);

/* The first value of a statement as text, or NULL.  The parameters are of type text. */
extern char *paxos_server_query(const char *sql, int n, const char *const *params);

/* Of a database without a place: the number that it was given, or 0 if it has none and is empty, or -1. */
extern int64 paxos_further_inspect(Oid database);

/* Installs the extension, and starts the workers.  Returns false if the database had the extension. */
extern bool paxos_further_prepare(int cluster, const PaxosRootView *root);

/* Makes this server the only member of its cluster, and replicates what it has. */
extern void paxos_further_found(int cluster, const PaxosRootView *root, bool extension_is_new);

/* Asks a member to add this server.  'anew': it leaves first, if that member can take it in. */
extern void paxos_further_join(int cluster, const PaxosRootView *root, bool anew);

/* Brings its members one change closer to the root's, unless its configuration is no longer that of 'base'.  False if they agree. */
extern bool paxos_further_align(int cluster, const PaxosRootView *root, px_slot base);

/* Takes it out of its cluster, and removes the extension if that is possible.  Its workers must have ended. */
extern void paxos_further_give_back(int cluster);

/* Sends its owner and privileges to the other members.  This also works for the root. */
extern void paxos_further_send_privileges(int cluster);

#endif /* PAXOS_SERVER_FURTHER_H */
