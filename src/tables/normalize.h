/*
 * normalize.h
 *	  A row is stored as other nodes will read it from its text (tables/normalize.c).
 */
#ifndef PAXOS_TABLES_NORMALIZE_H
#define PAXOS_TABLES_NORMALIZE_H

#include "executor/tuptable.h"
#include "utils/relcache.h"

/* These replace a value that would change, and return whether they have. */
extern bool paxos_normalize_value(const FormData_pg_attribute *att, Datum *value);
extern bool paxos_normalize_values(TupleTableSlot *row, bool only_generated);

/* For the access method.  If the row changes, its generated columns and constraints are evaluated again. */
extern void paxos_normalize_row(Relation rel, TupleTableSlot *row);

#endif /* PAXOS_TABLES_NORMALIZE_H */
