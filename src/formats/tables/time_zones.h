/*
 * time_zones.h
 *	  Whether the time zone rules have changed under this node (tables/time_zones.c).
 */
#ifndef PAXOS_TABLES_TIME_ZONES_H
#define PAXOS_TABLES_TIME_ZONES_H

/*
 * Learner only, in a transaction with a snapshot: compare the zone files with those of last time,
 * raise the alarm or say that it is over.  True: look again.
 */
extern bool paxos_zones_look(void);

/* Are they of another release than the one written down? */
extern bool paxos_zones_changed(void);

/* Write down the release of now: what depends on it has been made anew. */
extern void paxos_zones_remember(void);

#endif /* PAXOS_TABLES_TIME_ZONES_H */
