/*
 * guards.h
 *	  The volumes that "run" must not use.
 */
#ifndef PAXOSCTL_GUARDS_H
#define PAXOSCTL_GUARDS_H

/*
 * Exits if another container has the data directory.  Otherwise the lock lasts until this process and all that it starts
 * have ended.  Does nothing while the directory is empty or cannot be written, so call it again.
 */
extern void lock_volume(void);

/* For an empty data directory.  Exits if the volume has a server's data in another place. */
extern void check_no_data_nearby(void);

#endif /* PAXOSCTL_GUARDS_H */
