/*
 * library.h
 *	  Whether the server could start with the installed library.
 */
#ifndef PAXOSCTL_LIBRARY_H
#define PAXOSCTL_LIBRARY_H

/* Exits if it could not.  Needs the data directory. */
extern void check_library_loads(void);

#endif /* PAXOSCTL_LIBRARY_H */
