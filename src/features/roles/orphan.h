/*
 * orphan.h
 *	  Mixed transactions that their sessions have not brought to an end (roles/orphan.c).
 */
#ifndef PAXOS_ROLES_ORPHAN_H
#define PAXOS_ROLES_ORPHAN_H

/* For the launcher, in a transaction.  Returns true if it should look again soon. */
extern bool paxos_orphans_look_after(void);

#endif /* PAXOS_ROLES_ORPHAN_H */
