/*
 * owner_privileges.h
 *	  The role that executes DDL on a table, and its privileges on schemas (privileges/owner_privileges.c).
 */
#ifndef PAXOS_PRIVILEGES_OWNER_PRIVILEGES_H
#define PAXOS_PRIVILEGES_OWNER_PRIVILEGES_H

#include "nodes/parsenodes.h"

#include "base/utility.h"
#include "command/command.h"
#include "ddl/trial/effect.h"

/* For a command that its table's owner could not execute.  If a superuser has issued it, a superuser becomes its role. */
extern bool paxos_ddl_use_superuser(PaxosDdlOp *op);

/* Does the role of the command have this privilege on the schema, or can it be replaced in that way? */
extern bool paxos_ddl_role_may(PaxosDdlOp *op, Oid nsp, AclMode mode);

/* The same for USAGE.  Raises 42501 instead of returning false. */
extern void paxos_ddl_require_usage(PaxosDdlOp *op, Oid nsp);

/* In a trial: executes the statement as the owner.  If that role lacks a privilege, the same rule applies. */
extern PaxosEffect *paxos_ddl_try_as_owner(PaxosDdlOp *op, PaxosUtility *u, Oid owner);

/* The same for all schemas that the command refers to.  False means that it may fail. */
extern bool paxos_ddl_role_suffices(PaxosDdlOp *op);

#endif /* PAXOS_PRIVILEGES_OWNER_PRIVILEGES_H */
