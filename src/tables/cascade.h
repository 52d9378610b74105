/*
 * cascade.h
 *	  What DROP ... CASCADE takes along (tables/cascade.c).
 */
#ifndef PAXOS_TABLES_CASCADE_H
#define PAXOS_TABLES_CASCADE_H

#include "nodes/pg_list.h"

/*
 * Descriptions (char *) of what goes with these objects or columns (ObjectAddress *), without
 * them; taken before the statement is sent.
 */
extern List *paxos_cascade_from(const List *objects);

/* The consensus tables that go with these objects, or lose a column, an index or a default. */
extern List *paxos_cascade_tables(const List *objects);

/* Descriptions of these themselves. */
extern List *paxos_cascade_describe(const List *objects);

/* NOTICE: "drop cascades to ...", as PostgreSQL says it; nothing for none. */
extern void paxos_cascade_notice(const List *descriptions);

#endif /* PAXOS_TABLES_CASCADE_H */
