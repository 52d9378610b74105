/*
 * ddl_option.h
 *	  Options of a DDL command that say what was done before its slot (command/ddl_option.c).
 */
#ifndef PAXOS_COMMAND_DDL_OPTION_H
#define PAXOS_COMMAND_DDL_OPTION_H

#include "command/command.h"

/* CREATE INDEX: the name of a pending index that nodes may have built (tables/pending_index.c). */
#define PAXOS_OPTION_BUILT_AS "built as"

/* VALIDATE CONSTRAINT: the origin has checked the rows (ddl/origin/validate.c). */
#define PAXOS_OPTION_VALIDATED "validated"

/* ALTER: the name of an index of its table that is to be rebuilt (gate/origin.c). */
#define PAXOS_OPTION_REBUILD "rebuild"

/* The origin's name of each table's schema, as a list of identifiers (ddl/catalog/schema_names.c). */
#define PAXOS_OPTION_SCHEMAS "schemas"

/* ALTER EXTENSION ... SET SCHEMA: the owner of the extension on the origin. */
#define PAXOS_OPTION_EXTENSION_OWNER "extension owner"

/* REASSIGN OWNED of an extension: its version and schema on the origin. */
#define PAXOS_OPTION_EXTENSION_DIGEST "extension digest"

/* A table of an extension that becomes replicated: its columns on the origin. */
#define PAXOS_OPTION_LAYOUT "layout"

/* A sequence likewise: its last value has been used.  The value is empty. */
#define PAXOS_OPTION_CALLED "called"

/* CREATE TRIGGER with the definition of a local function, or CREATE EXTENSION: the owner of its local schema on the origin. */
#define PAXOS_OPTION_SCHEMA_OWNER "schema owner"

/* The same: a superuser has issued it.  The value is empty. */
#define PAXOS_OPTION_BY_SUPERUSER "by superuser"

/* DDL that can have expressions: digests of the origin's local casts of users' types, if any (ddl/bindings/binding.c). */
#define PAXOS_OPTION_CASTS "casts"

/* The same: digests of all extensions of the origin (ddl/bindings/local_extension.c). */
#define PAXOS_OPTION_EXTENSIONS "extensions"

/* The same: name, version, schema and number of the schema of each that it uses, if any (ddl/bindings/needed_extension.c). */
#define PAXOS_OPTION_NEEDED_EXTENSIONS "needed extensions"
#define PAXOS_NEEDED_EXTENSION_FIELDS 4

/* The same: extensions are replicated, so only changes of those that concern it count (ddl/bindings/resolution.c).  The value is empty. */
#define PAXOS_OPTION_EXTENSION_NUMBERS "extension numbers"

/* An object: schema, name, table and column of each column's sequence that it names, if any (ddl/bindings/named_sequences.c). */
#define PAXOS_OPTION_SEQUENCES "named sequences"

/* CREATE TABLE: paxos_fkey_parents_altered() on the origin, if it has foreign keys to other tables. */
#define PAXOS_OPTION_PARENTS_ALTERED "parents altered"

/* Once for each table whose row type a column has: its number and that of its last change (ddl/catalog/row_type.c). */
#define PAXOS_OPTION_ROW_TYPE "row type"

/* The local schemas that get an object, each followed by its owner on the origin (ddl/apply/target_schema.c). */
#define PAXOS_OPTION_TARGET_SCHEMAS "target schemas"

/* With it: the ordinary role that has issued the statement. */
#define PAXOS_OPTION_ISSUER "issuer"

/* A local function that becomes replicated: no node may create it (ddl/origin/trigger.c).  The value is empty. */
#define PAXOS_OPTION_MUST_EXIST "must exist"

/* The origin's privileges on the table or object that the command creates (privileges/defaults.c). */
#define PAXOS_OPTION_PRIVILEGES "privileges"

/* The same for the sequences that it creates for columns. */
#define PAXOS_OPTION_SEQUENCE_PRIVILEGES "sequence privileges"

extern void paxos_ddl_add_option(PaxosDdlOp *op, const char *name, const char *value);

/* Its value; NULL if the command does not have it. */
extern const char *paxos_ddl_option(const PaxosDdlOp *op, const char *name);

/* Is it one of the two commands that cannot make the rows of a concurrent transaction invalid? */
extern bool paxos_ddl_leaves_writers_alone(const PaxosDdlOp *op);

#endif /* PAXOS_COMMAND_DDL_OPTION_H */
