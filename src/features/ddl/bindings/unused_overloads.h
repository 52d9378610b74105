/*
 * unused_overloads.h
 *	  A command must not be bound to an overload that its trial has not used (ddl/bindings/unused_overloads.c).
 */
#ifndef PAXOS_DDL_BINDINGS_UNUSED_OVERLOADS_H
#define PAXOS_DDL_BINDINGS_UNUSED_OVERLOADS_H

#include "catalog/objectaddress.h"

#include "command/command.h"

/* Is it a replicated object that the command does not list? */
extern bool paxos_is_unused_by(const PaxosDdlOp *op, const ObjectAddress *object);

/* Those of other ordinary roles that the parser will consider: ObjectAddress *. */
extern List *paxos_unused_overloads(const PaxosDdlOp *op);

/* Does the command use something that has the name of one, but another owner?  The name can also be that of a table. */
extern bool paxos_calls_namesake(const PaxosDdlOp *op, const List *overloads);

/* Raises 0A000 if this transaction has made something depend on one of them, in command 'since' or later. */
extern void paxos_require_unused(const List *overloads, CommandId since);

#endif /* PAXOS_DDL_BINDINGS_UNUSED_OVERLOADS_H */
