/*
 * witness.h
 *	  A witness fetches the roles of a replicated database (roles/witness.c).
 */
#ifndef PAXOS_ROLES_WITNESS_H
#define PAXOS_ROLES_WITNESS_H

/* Outside a transaction: fetch them if they may have changed.  Returns true if that remains to be done. */
extern bool paxos_witness_fetch_roles(void);

#endif /* PAXOS_ROLES_WITNESS_H */
