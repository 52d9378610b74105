/*
 * unseen.h
 *	  Clients neither see the extension's processes in their database, nor pay for them (guard/unseen.c).
 */
#ifndef PAXOS_GUARD_UNSEEN_H
#define PAXOS_GUARD_UNSEEN_H

/* At the end of the authentication of a node or of paxosctl, for the database of a cluster. */
extern void paxos_unseen_admit(const char *database);

/* The first call in a process ends its login. */
extern void paxos_unseen_before_commit(void);

#endif /* PAXOS_GUARD_UNSEEN_H */
