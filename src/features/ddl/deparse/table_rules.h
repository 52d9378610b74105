/*
 * table_rules.h
 *	  What a table may consist of to exist on every node: types, collations, expressions, and the objects
 *	  that it uses.
 */
#ifndef PAXOS_DDL_DEPARSE_TABLE_RULES_H
#define PAXOS_DDL_DEPARSE_TABLE_RULES_H

#include "catalog/objectaddress.h"

#include "base/compat.h"
#include "command/command.h"

/* 0A000: "... is not supported for a consensus table"; hint may be NULL. */
extern void paxos_ddl_not_supported(const char *what, const char *hint) pg_attribute_noreturn();

/* 0A000 if other nodes may order by it otherwise. */
extern void paxos_ddl_check_collation(const char *column, Oid collation);

/* If the object is a collation of the system, notes that all members need it, and returns true. */
extern bool paxos_ddl_need_collation(PaxosDdlOp *op, Oid class_id, Oid object_id);

/* The same, also for an object of an extension, and for one that is built in or replicated. */
extern bool paxos_ddl_need_object(PaxosDdlOp *op, const ObjectAddress *other);

/* Raises an error if the name stands for a dropped column in a snapshot. */
extern void paxos_ddl_check_column_name(const char *name);
extern void paxos_ddl_check_column_names(Oid relid);

/* 0A000 for what the table must not refer to.  The objects that it refers to are noted in 'op'.  'suspects': see ddl/deparse/suspect.h. */
extern void paxos_ddl_check_dependencies(PaxosDdlOp *op, Oid relid, const List *suspects);

/* That error for an object of this node alone. */
extern void paxos_ddl_refuse_local(const ObjectAddress *other) pg_attribute_noreturn();

#endif /* PAXOS_DDL_DEPARSE_TABLE_RULES_H */
