/*
 * volume.h
 *	  What "run" does before the server starts.
 */
#ifndef PAXOSCTL_VOLUME_H
#define PAXOSCTL_VOLUME_H

/*
 * Locks the data directory, initializes it if it is empty, and gives it a node's certificate.  The
 * process then works there, and has given up root's privileges for good.
 */
extern void prepare_volume(void);

/* Records the name of the database, and admits the other nodes to it in pg_hba.conf. */
extern void configure_node(void);

/* The program and its arguments, which end with NULL. */
extern char **server_command(void);

#endif /* PAXOSCTL_VOLUME_H */
