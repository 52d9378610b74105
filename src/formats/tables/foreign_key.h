/*
 * foreign_key.h
 *	  The foreign keys of a table, and the tables at their other ends.
 */
#ifndef PAXOS_TABLES_FOREIGN_KEY_H
#define PAXOS_TABLES_FOREIGN_KEY_H

#include "catalog/pg_depend.h"
#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"
#include "utils/relcache.h"

/* Has the table foreign keys, or others to it? */
extern bool paxos_fkey_any(Oid relid);

/* The other tables that this one refers to or is referred to by, also in FROM of a constraint trigger. */
extern List *paxos_fkey_partners(Oid relid);

/* Those that lose a trigger if the table is dropped.  A key that a partition has inherited has none at its other end. */
extern List *paxos_fkey_own_partners(Oid relid);

/*
 * Foreign keys, as copies of their rows in pg_constraint: of the table, or that point to it.
 */
extern List *paxos_fkey_at(Oid relid, bool from);

/* Those of them that have the column at that end. */
extern List *paxos_fkey_with_column(Oid relid, AttrNumber attnum, bool referencing);

/* Is the column at either end of a foreign key? */
extern bool paxos_fkey_has_column(Oid relid, AttrNumber attnum);

/* The foreign key of that name and its parent, or InvalidOid. */
extern Oid paxos_fkey_named(Oid table, const char *name, Oid *parent);

/* The one foreign key that the statement adds. */
extern Constraint *paxos_fkey_added(AlterTableStmt *stmt);

/* The key columns of an index.  NULL unless it is unique, and has neither expressions nor a predicate. */
extern Bitmapset *paxos_referable_columns(Relation index);

/*
 * SQL cannot say which of several unique indexes a foreign key uses.  So the text that adds one has this in place of the
 * key word CONSTRAINT, with the name of the index in hexadecimal.
 */
#define PAXOS_INDEX_NOTE "CONSTRAINT /* index %s */"
extern char *paxos_fkey_index_note(Oid index);

/* A constraint trigger is dropped with the table in its FROM clause, but is no part of that. */
extern bool paxos_is_from_of_trigger(const FormData_pg_depend *d);

/* The dependencies of triggers on the tables in their FROM clauses that lead to this table, or else from it. */
extern List *paxos_links_by_triggers(Oid table, bool to_it);

/* The other tables that lose a constraint trigger when this one is dropped, because it is in the FROM clause. */
extern List *paxos_tables_with_triggers_from(Oid table);

#endif /* PAXOS_TABLES_FOREIGN_KEY_H */
