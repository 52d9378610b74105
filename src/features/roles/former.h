/*
 * former.h
 *	  The roles that were replicated when this server left its cluster (roles/former.c).
 */
#ifndef PAXOS_ROLES_FORMER_H
#define PAXOS_ROLES_FORMER_H

#include "catalog/objectaccess.h"
#include "nodes/pg_list.h"

/* Before paxos.replicated_role is lost. */
extern void paxos_former_roles_mark(void);

/* The same when the extension is dropped. */
extern void paxos_former_roles_access(ObjectAccessType access, Oid class_id, Oid object_id,
									  int sub_id, void *arg);

/* Removes the marks of this cluster.  Returns their roles, as PaxosReplicatedRole *. */
extern List *paxos_former_roles_take(void);

#endif /* PAXOS_ROLES_FORMER_H */
