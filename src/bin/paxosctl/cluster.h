/*
 * cluster.h
 *	  The members of the cluster, and their state.
 */
#ifndef PAXOSCTL_CLUSTER_H
#define PAXOSCTL_CLUSTER_H

#include "address.h"
#include "database.h"

#define MAX_MEMBERS 32
#define NOT_THIS_MEMBER "the server at its address is not this member any more"

typedef struct Member
{
	/* What this server knows about the member. */
	int id;
	const char *name;
	const char *role;
	const char *conninfo;     /* NULL if the user may not see it */
	Address address;          /* from the connection string */
	const char *address_text; /* NULL if the user may not see it */
	bool self;
	bool voter;
	bool witness;
	bool connected;
	const char *error; /* why it is unreachable; NULL if that is not known */
	long long applied; /* -1 if unknown */

	const char *state; /* in a further database, if it is up in the root; otherwise NULL */
	bool is_silent;    /* it has been asked for its state in vain */
	PGconn *session;   /* to the server at its address, even if that does not work as this member */

	/* What the member says itself.  All are NULL if it could not be asked. */
	PGconn *conn;     /* also NULL if it was asked through paxos.cluster */
	PGresult *status; /* paxos.status, server_version, extension_version, available_version */
	PGresult *alarms;
} Member;

typedef struct Cluster
{
	const char *database;
	Member members[MAX_MEMBERS];
	int n_members;
	int voters;
	int voters_up;        /* can_vote() */
	int voters_reliable;  /* those of them for which why_no_vote() has no reason */
	bool superseded;      /* by a recovery from the loss of a majority */
	const Member *leader; /* NULL if there is none */
	long long chosen;     /* the highest log index that any member knows to be chosen */

	/* Of a survey of a server that is replicated as a whole (further.c).  Otherwise NULL. */
	const PGresult *databases;  /* paxos.cluster_databases */
	const struct Cluster *next; /* that of the next further database */
} Cluster;

/* The first reads this server's view only.  The second also asks every other member. */
extern const Cluster *read_cluster(void);
extern const Cluster *survey_cluster(void);

/* By name or node id.  Exits if there is no such member. */
extern const Member *find_member(const Cluster *cluster, const char *name);

/* These return NULL if there is none. */
extern const Member *member_with_id(const Cluster *cluster, int id);
extern const Member *own_member(const Cluster *cluster);

/* The state in the member's paxos.status, "reachable" if only that is known, or "unreachable". */
extern const char *member_state(const Member *member);
extern bool member_is_up(const Member *member);
extern bool has_alarm(const Member *member, const char *alarm);

/* Is it up, and not known to fail at writing its log? */
extern bool can_vote(const Member *member);

/* NULL if its vote can be counted on when another voter stops.  A member that is draining is about to stop itself. */
extern const char *why_no_vote(const Member *member);

/* The cluster's numbers of voters if that member were removed. */
extern Cluster without_member(const Cluster *cluster, const Member *member);

/* A sentence for each voter but 'except' that has such a reason, each after two spaces. */
extern const char *missing_votes(const Cluster *cluster, const Member *except);

/* How many more voters may fail or stop. */
extern int failures_tolerated(const Cluster *cluster);
extern int majority_of(const Cluster *cluster);
extern bool has_quorum(const Cluster *cluster);

/* Of the cluster and its further databases, the one that tolerates the fewest failures. */
extern const Cluster *weakest_of(const Cluster *cluster);

extern void require_quorum(const Cluster *cluster);

/* Exits unless this node is a member that paxosctl has set up, and has the authority's key. */
extern const Member *require_managed_member(const Cluster *cluster);
extern bool is_managed(const Member *member);

#endif /* PAXOSCTL_CLUSTER_H */
