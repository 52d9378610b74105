/*
 * apply.h
 *	  Changes of roles and settings, at their slot and from a snapshot (roles/apply.c).
 */
#ifndef PAXOS_ROLES_APPLY_H
#define PAXOS_ROLES_APPLY_H

#include "command/command.h"

/* PAXOS_DDL_ROLE. */
extern void paxos_roles_apply(const PaxosDdlOp *op);

/*
 * Make the roles those of another node's paxos_deparse_roles(); NULL if its database is not replicated.
 * 'joining': this node is new in the cluster.  Returns the OIDs of the roles that are gone there, for
 * paxos_roles_drop() when nothing replicated depends on them any more.
 */
extern List *paxos_roles_restore(const char *description, bool joining);
extern void paxos_roles_drop(const List *roles);

/* On a witness: note whether this command may have changed roles. */
extern void paxos_roles_note_on_witness(const char *bytes, Size len);
extern bool paxos_witness_roles_stale;

#endif /* PAXOS_ROLES_APPLY_H */
