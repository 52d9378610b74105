/*
 * matview.h
 *	  Materialized views among the consensus tables (tables/matview.c).
 */
#ifndef PAXOS_TABLES_MATVIEW_H
#define PAXOS_TABLES_MATVIEW_H

extern bool paxos_is_matview(Oid relid);

/* Can the relation, which is locked, be read?  True for a table. */
extern bool paxos_is_populated(Oid relid);

/* Between RELKIND_RELATION and RELKIND_MATVIEW.  The caller has the relation to itself. */
extern void paxos_set_relkind(Oid relid, char relkind);

/* Call before a trigger is dropped.  A materialized view becomes a table, so this is for one that is being dropped itself. */
extern void paxos_matview_release_trigger(Oid trigger);

#endif /* PAXOS_TABLES_MATVIEW_H */
