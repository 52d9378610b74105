/*
 * restored.h
 *	  Statistics that were restored or cleared by a function, as text (analyze/restored.c).
 */
#ifndef PAXOS_ANALYZE_RESTORED_H
#define PAXOS_ANALYZE_RESTORED_H

#include "nodes/pg_list.h"

extern bool paxos_function_sets_statistics(Oid function);

/* Can this server set them? */
extern bool paxos_can_restore_statistics(void);

/* The relations on which this transaction may have set statistics. */
extern List *paxos_restored_relations(void);

/* What it has changed there: a list of records, each a list of strings.  Needs an active snapshot. */
extern List *paxos_restored_records(Oid relid);

/* Sets what a record says, as the owner of the relation. */
extern void paxos_restore_record(Oid relid, const List *record);

/* The table of an index; otherwise the relation itself. */
extern Oid paxos_table_of_statistics(Oid relid);

#endif /* PAXOS_ANALYZE_RESTORED_H */
