/*
 * loadable.h
 *	  DDL must leave the stored definitions such that a snapshot can create them (ddl/bindings/loadable.c).
 */
#ifndef PAXOS_DDL_BINDINGS_LOADABLE_H
#define PAXOS_DDL_BINDINGS_LOADABLE_H

#include "catalog/objectaddress.h"

#include "command/command.h"

/* A change of an object, as far as it can affect other definitions. */
typedef struct PaxosChange PaxosChange;

/* Call it after the object has been created or altered, or before it is dropped.  NULL if nothing can be affected. */
extern PaxosChange *paxos_loadable_change(const PaxosDdlOp *op, const ObjectAddress *object);

/* In a trial, after the change: raise an error if it has invalidated a definition. */
extern void paxos_loadable_check(const PaxosChange *change);

/* The same for the definitions of an object or table that is new, or is about to become replicated. */
extern void paxos_loadable_check_new(const ObjectAddress *object);

/* The same without parsing its queries, for a change that cannot affect their names. */
extern void paxos_loadable_check_altered(const ObjectAddress *object);

/* The same for the overloads of the extensions that this transaction has created, updated or moved. */
extern void paxos_loadable_check_extensions(void);

/* Can the statement change the name or the columns of a relation or composite type? */
extern bool paxos_changes_columns(const Node *stmt);

/* Can the command thereby change what the text of a query means?  Only the origin can check that, in a transaction. */
extern bool paxos_loadable_needs_transaction(const PaxosDdlOp *op);

/* Before the name or the columns of a relation or composite type change: the queries whose text is wrong already. */
extern List *paxos_loadable_faulty(const ObjectAddress *object);

/* Afterwards: raise an error if that has invalidated another definition. */
extern void paxos_loadable_check_columns(const PaxosDdlOp *op, const ObjectAddress *object,
										 const List *faulty);

/* The same after a command has changed the parents or the OF type of a table. */
extern void paxos_loadable_check_parents(Oid relid);

/*
 * After the command has been executed.  Returns false if it has to be retried, because it may affect a definition
 * that its trial has not seen.
 */
pg_nodiscard extern bool paxos_loadable_applied(const PaxosDdlOp *op, const PaxosChange *change);

/* Before a transaction is proposed: the same for all of its DDL. */
extern bool paxos_loadable_still(void);

/* Does the text of a local object mean other functions, operators or casts than the object calls, here or on the origin? */
extern bool paxos_loadable_is_outdated(const ObjectAddress *object);

extern void paxos_loadable_forget(void);

#endif /* PAXOS_DDL_BINDINGS_LOADABLE_H */
