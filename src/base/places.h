/*
 * places.h
 *	  Room in shared memory for the clusters of further databases (base/places.c).
 */
#ifndef PAXOS_BASE_PLACES_H
#define PAXOS_BASE_PLACES_H

#include "base/clusters.h"

/* What survives a restart. */
typedef struct PaxosDatabasePlace
{
	int64 number; /* as in paxos.server_database; 0: the place is free */
	Oid database; /* which does not exist yet while it is being created */
	NameData name;
	int root_node; /* this server's node in the root when it joined or founded the database's cluster */
	bool founder;  /* this server has created or converted it */
	bool existed;  /* a user had made it on this server before */
	bool prepared; /* it has the extension, so its workers may run */
	bool ready;    /* the root's log has said so */
} PaxosDatabasePlace;

/* Do the nodes of the database with this number have the ids that they have in the root?  Those of version 1.4 have their own. */
static inline bool
paxos_has_root_ids(int64 number)
{
	return number % 2 == 0;
}

/* In the postmaster, when the settings are known. */
extern void paxos_places_count(void);
extern void paxos_places_shmem_request(void);
extern void paxos_places_shmem_init(void);

/* The cluster of the database with that name, number or OID; -1: it has no place. */
extern int paxos_place_named(const char *name);
extern int paxos_place_numbered(int64 number);
extern int paxos_place_of_database(Oid database);

/* False if it is free, or that cluster has no place. */
extern bool paxos_place_get(int cluster, PaxosDatabasePlace *place);

/* This process holds it until it ends.  False if it is free, or no longer has that name (NULL: any). */
extern bool paxos_place_attach(int cluster, const char *name);

/* Ends a worker of a place that has been given up. */
extern void paxos_place_check_worker(void);

/*
 * Records a new one; 'owned': this session is at work on it, until it says otherwise or ends.  Returns its cluster; or -1 if none is
 * free at the moment, or one has that name.
 */
extern int paxos_place_give(const PaxosDatabasePlace *place, bool owned);
extern bool paxos_place_is_owned(int cluster);
extern void paxos_place_disown(void);

/* Records a change, unless the place no longer has that number. */
extern void paxos_place_update(int cluster, const PaxosDatabasePlace *place);

/* Starts those of its workers that are missing.  False if PostgreSQL has no room for one. */
extern bool paxos_place_start_workers(int cluster);

/* Its workers do not come back when they end. */
extern void paxos_place_stop_workers(int cluster);
extern void paxos_place_free(int cluster);

/* New workers take their places, without the delay of a restart. */
extern void paxos_place_renew_workers(int cluster);

/* Makes released places ready for their next database.  False if a process still holds one. */
extern bool paxos_places_clean(void);

/*
 * A stamp is a slot of a cluster's log.  It also tells that cluster from one that a recovery has made of it, whose slots
 * mean something else.  Those stamps count as applied, and cover nothing.
 */
extern uint64 paxos_stamp(int cluster, uint64 slot);
extern bool paxos_stamp_is_applied(int cluster, uint64 stamp);
extern bool paxos_stamp_covers(int cluster, uint64 stamp, uint64 slot);

/* Of the root's log: the roles of this node are no newer.  0 if that is not known. */
extern uint64 paxos_stamp_of_roles(void);

/* The same in a further database, and 0 in any other. */
extern uint64 paxos_stamp_for_definitions(void);

#endif /* PAXOS_BASE_PLACES_H */
