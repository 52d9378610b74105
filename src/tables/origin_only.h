/*
 * origin_only.h
 *	  CHECK constraints and generated columns that only the origin evaluates (tables/origin_only.c).
 */
#ifndef PAXOS_TABLES_ORIGIN_ONLY_H
#define PAXOS_TABLES_ORIGIN_ONLY_H

#include "utils/relcache.h"

extern bool paxos_check_is_origin_only(const ConstrCheck *check);

/* False for a column that is not generated. */
extern bool paxos_column_is_origin_only(TupleDesc desc, AttrNumber attnum);

/* Has the table such a constraint or column? */
extern bool paxos_has_origin_only(Relation rel);

/* Is this such a constraint of the table?  Does one use this column? */
extern bool paxos_origin_only_named(Oid relid, const char *constraint);
extern bool paxos_origin_only_uses(Oid relid, const char *column);

#endif /* PAXOS_TABLES_ORIGIN_ONLY_H */
