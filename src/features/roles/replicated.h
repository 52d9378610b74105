/*
 * replicated.h
 *	  Which roles are replicated (roles/replicated.c).
 */
#ifndef PAXOS_ROLES_REPLICATED_H
#define PAXOS_ROLES_REPLICATED_H

#include "utils/snapshot.h"

#include "command/command.h"

/* The table in schema paxos. */
#define PAXOS_ROLE_TABLE "replicated_role"

typedef struct PaxosReplicatedRole
{
	NameData name;
	int64 id;
	bool by_superuser;
} PaxosReplicatedRole;

/* What is locked of a role, as the objsubid of the lock (roles/apply.c). */
typedef enum PaxosRolePart
{
	PAXOS_LOCK_OF_MEMBERSHIPS = 0, /* the role itself, as PostgreSQL locks it */
	PAXOS_LOCK_OF_ATTRIBUTES,
	PAXOS_LOCK_OF_SETTINGS
} PaxosRolePart;

/* That objsubid.  A further database changes only its own settings of a role, so its locks concern no other. */
extern uint16 paxos_role_lock_of(PaxosRolePart part);

/* All of them, by name, as PaxosReplicatedRole *.  A snapshot of NULL shows the latest state. */
extern List *paxos_replicated_roles(Snapshot snapshot);

/* NULL if there is none of this name. */
extern PaxosReplicatedRole *paxos_replicated_role(const char *name, Snapshot snapshot);

/* Enter a role, in place of any other of its name. */
extern void paxos_replicated_role_put(const char *name, int64 id, bool by_superuser);
extern void paxos_replicated_role_remove(const char *name);

/* Keep the database replicated until the transaction ends.  Returns false if it is not. */
extern bool paxos_replicated_roles_lock(void);

/* All roles become local. */
extern void paxos_replicated_roles_clear(void);

/* May this text refer to the role? */
extern bool paxos_mentions_role(const char *sql, const char *name);

/* The replicated roles that the command may refer to. */
extern List *paxos_roles_mentioned(const PaxosDdlOp *op);

/* Before the trial of DDL, the roles for the next function.  It may wait. */
extern List *paxos_roles_for_digest(Snapshot snapshot);

/* For PaxosDdlOp.roles: a digest of those of these roles that the command mentions; 0 if none. */
extern uint64 paxos_roles_digest(const PaxosDdlOp *op, const List *roles);

/* Before DDL is applied: lock the roles that it mentions; 40001 if they are not those of op->roles. */
extern void paxos_roles_check(const PaxosDdlOp *op);

#endif /* PAXOS_ROLES_REPLICATED_H */
