/*
 * copy.h
 *	  Empty copies of consensus tables, to try a statement on.
 */
#ifndef PAXOS_DDL_TRIAL_COPY_H
#define PAXOS_DDL_TRIAL_COPY_H

#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"

#include "ddl/origin/statement.h"

/*
 * In a trial: copies of the table and, if it is one of a tree of partitions, of those above
 * and below.  A statement about it then is about those below as well; it and they are
 * returned.
 */
extern List *paxos_alter_make_copy(PaxosAlter *s);

/* An empty copy of a table, under its own name in a new schema. */
extern Oid paxos_ddl_make_copy(Oid table, const char *schema);

/* The same for the trial of a foreign key.  It may have only the columns and, if 'referenced', the unique indexes. */
extern Oid paxos_copy_for_key(Oid table, const char *schema, bool referenced);

/*
 * Empty copies of these tables, parents before their partitions, which are locked; which
 * copy a table has; and the schema that stands for another (where it is not made by a table
 * of it).
 */
extern void paxos_copy_make(List *relids);

/* Before the copy of this table loses a child: drops what stands in for its foreign keys. */
extern void paxos_copy_drop_key_names(Oid parent);
extern Oid paxos_copy_of(Oid relid);
extern RangeVar *paxos_copy_name(Oid relid);
extern void paxos_copy_make_schema(Oid nsp);

#endif /* PAXOS_DDL_TRIAL_COPY_H */
