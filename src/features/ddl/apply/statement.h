/*
 * statement.h
 *	  Carrying out one statement of a definition at its slot: parsed, with the names and the owner that it
 *	  had where it was issued, and with all locks taken in a way that lets the learner pass.
 */
#ifndef PAXOS_DDL_APPLY_STATEMENT_H
#define PAXOS_DDL_APPLY_STATEMENT_H

#include "nodes/nodes.h"
#include "nodes/primnodes.h"
#include "storage/lockdefs.h"

#include "command/command.h"

/* The settings under which statements are carried out; ended by AtEOXact_GUC(true, the level
 * returned). */
extern int paxos_ddl_begin_apply(void);

/* In the learner: raises an error of this node if a name in the command could lead to another table. */
extern void paxos_ddl_check_schema_names(const PaxosDdlOp *op);

/* One statement, of this kind. */
extern Node *paxos_ddl_parse_one(const char *sql, NodeTag tag);
extern void paxos_ddl_run_statement(Node *stmt, const char *sql);

/*
 * Removes OR REPLACE and IF NOT EXISTS from the statement of an object that was found missing.  Another role can create one
 * of that name at any moment, which would take its place, with that role's triggers and rules.
 */
extern void paxos_ddl_only_create(Node *stmt);

/*
 * If it is a range type, its multirange type gets the same owner, as it always has since PostgreSQL 17.  Otherwise that would
 * remain the superuser who creates replicated types.
 */
extern void paxos_ddl_give_multirange(Oid type);

/* What is missing on this node is trouble of this node.  The schema keeps its name until the transaction ends. */
extern Oid paxos_ddl_schema_here(const char *schema);
extern Oid paxos_ddl_role_here(const char *role);

/*
 * The table a statement speaks of, locked; InvalidOid if an earlier slot has
 * dropped it, which every node knows.  That its relation has vanished from this
 * node by itself is another matter, and no answer.
 */
extern Oid paxos_ddl_lock_table(int64 table_id, LOCKMODE mode);

/* What goes with a table is locked too: nobody may keep us waiting there. */
extern void paxos_ddl_lock_parts(Oid relid);

/* An error that the rows cause, and so the same rows on every node. */
extern bool paxos_ddl_is_data_error(void);

/* Raises an error of this node, where a schema has another name than in the command. */
extern void paxos_ddl_name_differs(const char *kind, const char *name) pg_attribute_noreturn();

/* Which of the command's tables, or 'made', has this name, or an index of this name? */
extern Oid paxos_alter_table_named(const PaxosDdlOp *op, const RangeVar *rv, Oid made);

/* From now on this relation is table_id, here and (with others) everywhere. */
extern void paxos_ddl_record_table(int64 table_id, Oid relid, int64 altered);

/* The definition of this table has been changed by statement 'altered'. */
extern void paxos_ddl_note_altered(int64 table_id, Oid relid, int64 altered);

/* Take down a relation and whatever of this node hangs on it. */
extern void paxos_ddl_drop_relation(Oid relid);

/*
 * Columns that stand in the place of dropped ones go, so that the others have the same numbers
 * everywhere.
 */
extern void paxos_ddl_drop_holes(const char *schema, Oid relid);

/* False while a step of a write set, a snapshot or a command of version 1.1 is applied. */
extern bool paxos_ddl_can_be_refused(void);

#endif /* PAXOS_DDL_APPLY_STATEMENT_H */
