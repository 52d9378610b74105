/*
 * clusters.h
 *	  The clusters of this server: one for each database that paxos.database names (base/clusters.c).
 */
#ifndef PAXOS_BASE_CLUSTERS_H
#define PAXOS_BASE_CLUSTERS_H

#define PAXOS_MAX_CLUSTERS 16
#define PAXOS_MAX_PLACES 64

/* "paxos learner", "proposer", "keeper", "notifier" */
#define PAXOS_WORKERS 4

extern int paxos_n_clusters;

/* The clusters behind those are for further databases, and follow the first, their root (base/places.h). */
extern int paxos_n_places;

#define PAXOS_ROOT 0
#define PAXOS_MAX_ALL_CLUSTERS (PAXOS_MAX_CLUSTERS + PAXOS_MAX_PLACES)
#define PaxosAllClusters() (paxos_n_clusters + paxos_n_places)
#define PaxosIsFurther(cluster) ((cluster) >= paxos_n_clusters)

/* The cluster that this process works for: 0 where its database has none. */
extern int paxos_cluster;

/* By the database's name; -1: it has none. */
extern int paxos_cluster_find(const char *database);
extern char *paxos_cluster_database(int cluster);

/* The same among those of paxos.database.  It needs no shared memory. */
extern int paxos_cluster_named(const char *database);

/* 'database "shop"', or 'databases "shop" and "stock"': for messages. */
extern char *paxos_databases_text(void);

/* From now on this process works for that one; -1: its database has none.  Before it has used anything in
 * shared memory. */
extern void paxos_cluster_use(int cluster);

/* The same by the database's name.  Returns the cluster. */
extern int paxos_cluster_use_database(const char *database);

/* What paxos.database says: the name of the database where it is asked, if that has a cluster.  So other
 * nodes ask. */
extern const char *paxos_show_database(void);

/* What a part of a cluster's shared memory is called. */
extern const char *paxos_shmem_name(const char *part);

/* ShmemInitStruct() for such a part.  A place that is laid out anew gets it zeroed, and as not found. */
extern void *paxos_shmem_part(const char *part, Size size, bool *found);

/* The same for one that further databases share with their root. */
extern void *paxos_shmem_part_of_root(const char *part, Size size, bool *found);

/* Makes the shared memory of a place what it was at the start.  No process may be using it. */
extern void paxos_cluster_lay_out_anew(int cluster);

/*
 * The next item of a list, NULL at the end.  Items are separated by commas and mean what they say, capitals
 * and spaces within them too; one with a comma stands in double quotes.
 */
extern char *paxos_next_item(char **text);

/* In the postmaster, when paxos.database is known: it cannot start with a wrong one. */
extern void paxos_clusters_read(void);

/* There too.  'attach' lets this process use the shared memory of 'paxos_cluster'. */
extern void paxos_clusters_begin(void (*attach)(void));

/* Before a statement: a process that has not been told finds its cluster by its database. */
extern void paxos_cluster_choose(void);

#endif /* PAXOS_BASE_CLUSTERS_H */
