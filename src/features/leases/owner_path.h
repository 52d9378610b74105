/*
 * owner_path.h
 *	  The search path with which a sweeper runs an owner's code (leases/owner_path.c).
 */
#ifndef PAXOS_LEASES_OWNER_PATH_H
#define PAXOS_LEASES_OWNER_PATH_H

/* The present search_path is that of a role for which neither it nor the database has a setting. */
extern void paxos_owner_path_init(void);

/* Sets the path of the current user.  Returns the GUC nesting level, which the caller ends. */
extern int paxos_owner_path_set(void);

/* Before a statement is planned, or a function is called: 40001 if a path that was set has become unsafe. */
extern void paxos_owner_path_check(void);

/* A schema that has been left out of a path, or NULL. */
extern const char *paxos_owner_path_omitted;

#endif /* PAXOS_LEASES_OWNER_PATH_H */
