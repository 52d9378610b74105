/*
 * table.h
 *	  Definitions written down: what a consensus table may consist of, and the
 *	  statement that makes one like it.
 */
#ifndef PAXOS_DDL_DEPARSE_TABLE_H
#define PAXOS_DDL_DEPARSE_TABLE_H

#include "catalog/objectaddress.h"
#include "access/attnum.h"
#include "catalog/pg_trigger.h"
#include "lib/stringinfo.h"
#include "nodes/nodes.h"
#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"
#include "utils/relcache.h"

/* For snapshots: the statement that makes a table like this one, which is a consensus table,
 * locked. */
extern char *paxos_deparse_consensus_table(Oid relid, bool holes);

/* That a table has nothing for which a consensus table has no place (convert/become.c). */
extern void paxos_ddl_check_parts(Oid relid);

/*
 * The whole statement that makes a table like this one; checks on the way.  schema: in
 * the place of its own, or NULL.  spread: it is a consensus table already; its sequences are
 * those of one, and the keys of a partitioned one come when its partitions are in their
 * places.  holes: with columns in the place of those that were dropped, so that all others
 * get the same numbers.
 */
extern char *paxos_deparse_table(Oid relid, const char *schema, bool if_not_exists, bool spread,
								 bool holes);

/* " WITH (" and what a relation has of options, the bracket open; *any: there are some. */
extern void paxos_deparse_reloptions(StringInfo out, const char *prefix, Oid relid, bool *any);

/* WARNING if a default names, as text, a sequence that other nodes have not. */
extern void paxos_ddl_warn_of_default(const char *column, Node *expr);

/* One column of it.  instead: an expression that stands in the place of its default. */
extern void paxos_deparse_column(StringInfo out, Relation rel, AttrNumber attnum, bool spread,
								 const char *instead);

/* Appends a further statement if the column has another storage mode than its type. */
extern void paxos_deparse_storage(StringInfo out, const char *table,
								  const FormData_pg_attribute *att);

/* 0A000 unless a column of a consensus table may have this type. */
extern void paxos_ddl_check_type(const char *column, Oid type);

/* The clause GENERATED ... AS IDENTITY of a column, with a leading space.  'sequence_name' is quoted, or NULL. */
extern void paxos_deparse_identity(StringInfo out, Relation rel, AttrNumber attnum, bool spread,
								   const char *sequence_name);

/* Could this sequence become that of a column of a table of this role?  'used_by' is that column's default, if any. */
extern bool paxos_ddl_may_take_sequence(Oid relid, Oid role, Oid used_by);

/* Is the column what "serial" makes, apart from its default? */
extern bool paxos_is_serial_like(const FormData_pg_attribute *att);

/* The sequence if the column's default is nothing but a call of nextval(); else InvalidOid. */
extern Oid paxos_default_sequence(Relation rel, AttrNumber attnum);

/*
 * The same if the sequence belongs to a column, and CREATE TABLE cannot say so with "serial".  Each node has its own name for
 * it, so a snapshot sets these defaults afterwards, with the statements of paxos_deparse_late_defaults().
 */
extern Oid paxos_late_sequence(Relation rel, AttrNumber attnum);

/* The text of another default that has to wait for the tables, because a function that it calls does; or NULL. */
extern char *paxos_late_default(Relation rel, AttrNumber attnum);

extern List *paxos_deparse_late_defaults(Relation rel);

/* A column's own default, or what it is generated from; NULL: it has none. */
extern Node *paxos_ddl_default(Relation rel, AttrNumber attnum);

/*
 * The sequence of a serial column; InvalidOid: it is none.  0A000 if it draws from a sequence
 * of its own and is otherwise not what "serial" makes.
 */
extern Oid paxos_serial_sequence(Relation rel, AttrNumber attnum);

/* 0A000 if a column of a local table would be deparsed as serial, and so lose the rest of its default. */
extern void paxos_check_serial_columns(Relation rel);

/* The sequence in nextval('...'), as it was parsed (sequences/origin.c). */
extern Oid paxos_ddl_sequence_drawn_from(Node *raw);

/* The sequence of a table above, if the default of a partition's column is nothing but nextval() of that. */
extern Oid paxos_ddl_sequence_above(Relation rel, AttrNumber attnum);

/* FOR VALUES ..., or DEFAULT, of a partition; an expression over a row of the table. */
extern char *paxos_deparse_bound(Oid relid);
extern char *paxos_deparse_expression(Relation rel, Node *expr);

/* Its constraints, checked, in the order made. */
typedef struct PaxosConstraint
{
	Oid oid;
	char *name;
	char type; /* as in pg_constraint */
	bool validated;
	char *definition;
} PaxosConstraint;

extern List *paxos_ddl_constraints(Oid relid);

/* PRIMARY KEY, UNIQUE, EXCLUDE: has it an index of its name? */
extern bool paxos_ddl_has_index(const Constraint *c);

/* The columns' part in the name of an index, as PostgreSQL chooses it; of IndexElem. */
extern char *paxos_ddl_index_columns(List *elements);

/* The statements that follow: indexes, and what CREATE TABLE cannot say; the query for table $1. */
extern const char *const paxos_rest_query;
extern List *paxos_deparse_rest(Oid relid);

/*
 * The value behind the highest that an integer column has, or its sequence has given here;
 * NULL: there is none.
 */
extern char *paxos_ddl_next_value(Oid relid, AttrNumber attnum, Oid sequence);

/* The names that a table takes in its schema; not of sequences, which give way. */
extern List *paxos_ddl_names_taken(Oid relid);

/* Has an expression of this part the relation as a constant?  The dependency on one of its columns would hide that. */
extern bool paxos_part_names_relation(const ObjectAddress *part, Oid relid);

#endif /* PAXOS_DDL_DEPARSE_TABLE_H */
