/*
 * not_null.h
 *	  NOT NULL constraints of tables, as text (ddl/deparse/not_null.c).
 */
#ifndef PAXOS_DDL_DEPARSE_NOT_NULL_H
#define PAXOS_DDL_DEPARSE_NOT_NULL_H

#include "lib/stringinfo.h"
#include "nodes/pg_list.h"
#include "utils/relcache.h"

/*
 * With ADD COLUMN ... NOT NULL NO INHERIT, PostgreSQL 18 makes the column of children NOT NULL without a constraint.  Its text
 * has a constraint with this name and the column's number, which ddl/apply/create_table.c removes.
 */
#define PAXOS_NOT_NULL_FLAG "paxos: no constraint on column "

/* For text that people read, as in pg_dump.  Another node might choose other names. */
extern bool paxos_omits_default_names;

/* The clause of a column's definition, with a leading space; or nothing.  'is_serial': the type implies NOT NULL. */
extern void paxos_deparse_not_null(StringInfo out, Relation rel, AttrNumber attnum, bool is_serial);

/* The statements that follow the table's rows, for what those clauses cannot say. */
extern List *paxos_deparse_late_not_nulls(Relation rel);

/* The statements that follow ATTACH PARTITION, for the constraints that a partition defines besides inheriting them. */
extern List *paxos_deparse_local_not_nulls(Oid relid);

#endif /* PAXOS_DDL_DEPARSE_NOT_NULL_H */
