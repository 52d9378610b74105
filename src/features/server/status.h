/*
 * status.h
 *	  This node's status in each database of a replicated server (server/status.c).
 */
#ifndef PAXOS_SERVER_STATUS_H
#define PAXOS_SERVER_STATUS_H

#include "base/shmem.h"
#include "replicated/server.h"

typedef struct PaxosDatabaseStatus
{
	PaxosMembership membership;
	px_node self;
	px_config config;
	px_node leader;
	uint32 leader_address; /* paxos_conninfo_hash() of another node that leads */
	px_slot applied;
	bool has_data; /* or it is a witness that has caught up */
	bool usable;
	int n_alarms;                 /* without those of a kind that the root has, too */
	char alarm[PAXOS_ERROR_TEXT]; /* the first */
} PaxosDatabaseStatus;

extern PaxosDatabaseStatus paxos_database_status(int cluster);

/* What the proposer of that cluster knows of a member; all zero if nothing. */
extern PaxosPeerStatus paxos_peer_in(int cluster, px_node node);

/* In the root, for a database with ids of its own: finds out which member of the root each of its members is (net/node_ids.h). */
extern void paxos_match_ids(int cluster, const char *database);

/* For how many further databases this server has shared memory, workers and connections, in a cluster of that size. */
extern int paxos_room_for_databases(int members);
extern void paxos_refuse_for_room(const char *where, int room) pg_attribute_noreturn();

/* A member's connection string, for another database. */
extern char *paxos_conninfo_for(const char *conninfo, const char *database);

/* Why the launcher does not get on with that database.  NULL: it does. */
extern void paxos_problem_set(int64 number, const char *text);
extern char *paxos_problem_of(int64 number);

/* Does this node have what the root's log says of that database, or lack it if that is gone? */
extern bool paxos_is_in_line(int64 number);

extern void paxos_problems_shmem_request(void);
extern void paxos_problems_shmem_init(void);

#endif /* PAXOS_SERVER_STATUS_H */
