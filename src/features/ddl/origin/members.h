/*
 * members.h
 *	  Before a statement is sent, the other members are asked whether they can execute it (ddl/origin/members.c).
 */
#ifndef PAXOS_DDL_ORIGIN_MEMBERS_H
#define PAXOS_DDL_ORIGIN_MEMBERS_H

#include "catalog/pg_cast.h"
#include "nodes/pg_list.h"

#include "command/command.h"

/*
 * Ask every other member that can be reached whether it could create this: a
 * table (table_id 0) with its own name first and those of its keys' indexes, or
 * an index of that table.  55000 if one could not.
 */
extern void paxos_ddl_ask_members(const char *schema, const char *owner, int64 table_id,
								  List *names);

/* The same of a trigger function with this owner, by its signature as to_regprocedure() reads it. */
extern void paxos_ddl_ask_for_function(const char *function, const char *owner);
extern void paxos_ddl_ask_to_try(const struct PaxosDdlOp *op);

/* Only the part of that which concerns the local schemas that get an object (ddl/apply/target_schema.c). */
extern void paxos_ddl_ask_target_schemas(const struct PaxosDdlOp *op);

/* As paxos_ddl_ask_members(), of extensions, by OID: also if it has another version, or has it elsewhere. */
extern void paxos_ddl_ask_extensions(List *extensions);

/* The same of collations in pg_catalog, by OID.  The list can be empty. */
extern void paxos_ddl_ask_collations(List *collations);

/* 55000 if a member that can be reached lacks one of these roles. */
extern void paxos_ddl_ask_roles(List *roles);

/* Refuses (55000) if one of these roles, by name, is a superuser on another member. */
extern void paxos_ddl_ask_namesakes(List *roles);

/* Calls a function of schema paxos on the members that respond.  Returns false if it does so on one of them. */
extern bool paxos_ddl_all_answer_true(const char *function);

/* 55000 if the query, in which $4 is the argument, returns an objection on some member. */
extern void paxos_ddl_ask(const char *query, const char *argument, const char *hint);

/* The same, but it ignores an objection that earlier DDL of this transaction has removed. */
extern void paxos_ddl_ask_for_same(const char *query, const char *argument, const char *hint);

/* Without an error: the first answer that is not null, behind the name of its member; or NULL.  The query has all four parameters. */
extern char *paxos_ddl_first_answer(const char *query, const char *argument);

/* The name of the first other member for which the query returns false, or NULL.  '*all_agree': each has answered true. */
extern char *paxos_ddl_first_dissent(const char *query, const char *argument, bool *all_agree);

/* False while DDL is executed that will never be sent (convert/obstacles.c). */
extern bool paxos_ddl_asks_members;

/* For a local cast that replicated DDL uses: an error unless all nodes can be expected to have it. */
extern void paxos_ddl_require_cast(const FormData_pg_cast *cast);

#endif /* PAXOS_DDL_ORIGIN_MEMBERS_H */
