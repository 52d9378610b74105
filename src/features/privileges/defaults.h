/*
 * defaults.h
 *	  The privileges of a table or other object that a command creates.
 */
#ifndef PAXOS_PRIVILEGES_DEFAULTS_H
#define PAXOS_PRIVILEGES_DEFAULTS_H

#include "catalog/objectaddress.h"

#include "command/command.h"

/* On the origin: other nodes are to create the object with the privileges that it has here. */
extern void paxos_privileges_send(PaxosDdlOp *op, const ObjectAddress *object);

/* The same for a table (OBJECT_TABLE), or its sequences, that this role would create in this schema. */
extern void paxos_default_privileges_send(PaxosDdlOp *op, ObjectType type, Oid owner, Oid nsp);

/* The names of the roles that every node needs for this. */
extern List *paxos_privileges_grantees(const PaxosDdlOp *op);

/* Gives a new object the privileges in that option of the command.  False if it has no such option. */
extern bool paxos_privileges_apply(const PaxosDdlOp *op, const char *option,
								   const ObjectAddress *object);

/* Gives it the privileges that it would have if its present owner had created it here. */
extern void paxos_default_privileges_of_owner(const ObjectAddress *object);

#endif /* PAXOS_PRIVILEGES_DEFAULTS_H */
