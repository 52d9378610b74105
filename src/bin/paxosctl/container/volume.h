/*
 * volume.h
 *	  What "run" does before the server starts.
 */
#ifndef PAXOSCTL_VOLUME_H
#define PAXOSCTL_VOLUME_H

/*
 * Initializes the data directory if it is empty, and gives it a node's certificate and pg_hba.conf.  The
 * process then works there, and has given up root's privileges for good.
 */
extern void prepare_volume(void);

/* The program and its arguments, which end with NULL. */
extern char **server_command(void);

#endif /* PAXOSCTL_VOLUME_H */
