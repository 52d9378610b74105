/*
 * clusters.h
 *	  The clusters of this server: one for each database that paxos.database names (base/clusters.c).
 */
#ifndef PAXOS_BASE_CLUSTERS_H
#define PAXOS_BASE_CLUSTERS_H

#define PAXOS_MAX_CLUSTERS 16

/* "paxos learner", "proposer", "keeper", "notifier" */
#define PAXOS_WORKERS 4

extern int paxos_n_clusters;

/* The cluster that this process works for: 0 where its database has none. */
extern int paxos_cluster;

/* By the database's name; -1: it has none. */
extern int paxos_cluster_find(const char *database);
extern char *paxos_cluster_database(int cluster);

/* 'database "shop"', or 'databases "shop" and "stock"': for messages. */
extern char *paxos_databases_text(void);

/* From now on this process works for that one; -1: its database has none.  Before it has used anything in
 * shared memory. */
extern void paxos_cluster_use(int cluster);

/* What paxos.database says: the name of the database where it is asked, if that has a cluster.  So other
 * nodes ask. */
extern const char *paxos_show_database(void);

/* What a part of a cluster's shared memory is called. */
extern const char *paxos_shmem_name(const char *part);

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
