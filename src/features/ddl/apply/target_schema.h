/*
 * target_schema.h
 *	  Replicated DDL that puts an object into a local schema (ddl/apply/target_schema.c).
 */
#ifndef PAXOS_DDL_APPLY_TARGET_SCHEMA_H
#define PAXOS_DDL_APPLY_TARGET_SCHEMA_H

#include "command/command.h"

/* Has the role of this name CREATE on the schema, or does it own it?  And the error of this node if not. */
extern bool paxos_may_create_in(const char *name, Oid nsp);
extern void paxos_refuse_closed_schema(const char *role, const char *schema)
	pg_attribute_noreturn();

/* For the owner of a schema.  pg_database_owner stands for the owner of the database. */
extern bool paxos_owner_is_superuser(Oid role);

/* On the origin: adds to the command what other nodes need for their check. */
extern void paxos_target_schemas_send(PaxosDdlOp *op);

/* On the origin: that check as an SQL expression for another node, which returns an objection or null.  NULL if there is nothing to check. */
extern char *paxos_target_schemas_query(const PaxosDdlOp *op);

/* Before the command is executed: keeps their names until the transaction ends. */
extern void paxos_target_schemas_lock(const PaxosDdlOp *op);

/* In the learner, after the command has been executed: raises an error of this node. */
extern void paxos_target_schemas_check(const PaxosDdlOp *op);

#endif /* PAXOS_DDL_APPLY_TARGET_SCHEMA_H */
