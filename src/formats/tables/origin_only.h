/*
 * origin_only.h
 *	  CHECK constraints and generated columns that only the origin evaluates (tables/origin_only.c).
 */
#ifndef PAXOS_TABLES_ORIGIN_ONLY_H
#define PAXOS_TABLES_ORIGIN_ONLY_H

#include "nodes/pg_list.h"
#include "utils/relcache.h"

extern bool paxos_check_is_origin_only(const ConstrCheck *check);

/* False for a column that is not generated. */
extern bool paxos_column_is_origin_only(TupleDesc desc, AttrNumber attnum);

/* The names of such constraints of this very domain, as String nodes. */
extern List *paxos_domain_origin_only(Oid domain);

/*
 * A snapshot is loaded without the constraints of domains, but has the values of the generated columns that would check
 * them.  So call the first before a domain loses its constraints, and the second when all have them again.
 */
extern void paxos_domain_stays_origin_only(Oid domain);
extern void paxos_domains_resumed(void);

/* Would reading a value of the type evaluate one of those? */
extern bool paxos_type_is_origin_only(Oid type);
extern bool paxos_converts_to_origin_only(Node *expr);

/* Raises 0A000 if the table uses such a type in a way that every node would evaluate. */
extern void paxos_origin_only_check_domains(Oid relid);

/* Has the table such a constraint or column? */
extern bool paxos_has_origin_only(Relation rel);

/* The same, but not counting those that merely vary between nodes. */
extern bool paxos_has_origin_only_code(Relation rel);

/* For one constraint or column.  'varying' says whether those count. */
extern bool paxos_check_needs_origin(const ConstrCheck *check, bool varying);
extern bool paxos_column_needs_origin(TupleDesc desc, AttrNumber attnum, bool varying);

/* Does a snapshot carry the values of the column? */
extern bool paxos_column_is_in_snapshot(TupleDesc desc, AttrNumber attnum);

/* Is this such a constraint of the table?  Does one use this column? */
extern bool paxos_origin_only_named(Oid relid, const char *constraint);
extern bool paxos_origin_only_uses(Oid relid, const char *column);

/* Does the node apply one?  Its function may be built in, but PostgreSQL can call that of a negator, which can be added at any time. */
extern bool paxos_is_replicated_operator(const Node *node);

#endif /* PAXOS_TABLES_ORIGIN_ONLY_H */
