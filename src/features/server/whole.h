/*
 * whole.h
 *	  What an administrator does in the root, for all databases of the server (server/whole.c).
 */
#ifndef PAXOS_SERVER_WHOLE_H
#define PAXOS_SERVER_WHOLE_H

typedef enum PaxosForAll
{
	PAXOS_ALL_DRAIN,
	PAXOS_ALL_UNDRAIN,
	PAXOS_ALL_LEAVE,
	PAXOS_ALL_CHECK_DETACH, /* catches up, and fails if a detachment would lose something */
	PAXOS_ALL_DETACH,
	PAXOS_ALL_FORCE_DETACH,
	PAXOS_ALL_DROP_EXTENSION, /* where the server has left */
	PAXOS_ALL_RECOVER,
	PAXOS_ALL_TRUST
} PaxosForAll;

/*
 * In the root, does the same in each further database; elsewhere nothing.  RECOVER has the address and name of this node.  Returns false if
 * one could not hand over its leadership.
 */
extern bool paxos_for_all_databases(PaxosForAll what, const char *conninfo, const char *name);

extern void paxos_trust_further_databases(void);

/* 55000 in a further database. */
extern void paxos_refuse_in_further_database(const char *function);

/* After a change of the root's members: until further databases have followed, or with a warning. */
extern void paxos_further_await_members(void);

/* 53400 unless the server at that address has room for them. */
extern void paxos_further_require_room(const char *conninfo, int members);

#endif /* PAXOS_SERVER_WHOLE_H */
