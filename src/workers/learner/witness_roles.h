/*
 * witness_roles.h
 *	  A witness fetches the roles of a replicated database (learner/witness_roles.c).
 */
#ifndef PAXOS_LEARNER_WITNESS_ROLES_H
#define PAXOS_LEARNER_WITNESS_ROLES_H

/* Outside a transaction: fetch them if they may have changed.  Returns true if that remains to be done. */
extern bool paxos_witness_fetch_roles(void);

#endif /* PAXOS_LEARNER_WITNESS_ROLES_H */
