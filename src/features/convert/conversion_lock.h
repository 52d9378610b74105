/*
 * conversion_lock.h
 *	  The locks under which a database is converted (convert/conversion_lock.c).
 */
#ifndef PAXOS_CONVERT_CONVERSION_LOCK_H
#define PAXOS_CONVERT_CONVERSION_LOCK_H

#include "storage/lockdefs.h"

#include "nodes/pg_list.h"

/*
 * Locks the local objects until the transaction ends, and returns them behind 'extensions' (extensions/adopt.h).
 * A dry run only keeps DDL away from the tables.  Otherwise all writes and all local DDL wait.
 */
extern List *paxos_conversion_lock(bool dry_run, const List *extensions);

/*
 * Has the database no objects to convert?  The answer is true only after open DDL has ended, and further DDL then waits
 * until paxos_conversion_unlock_empty().
 */
extern bool paxos_conversion_lock_empty(void);
extern void paxos_conversion_unlock_empty(void);

/* A number that rises with all DDL on this node.  Waits for the transactions that have run local DDL. */
extern uint64 paxos_schema_version(void);

/* For a statement that is about to find out whether its objects are replicated. */
extern void paxos_conversion_await(bool is_ddl);

/* Until the transaction ends: RowExclusiveLock to add a local dependent, ExclusiveLock to know them all. */
extern void paxos_conversion_lock_dependents(Oid relid, LOCKMODE mode);

/* After local DDL has updated the relation's catalog rows.  40001 if it is being converted. */
extern void paxos_conversion_check_change(Oid relid);

/* Waits for uncommitted changes of privileges, and for new dependents.  No more can be made until the transaction ends. */
extern void paxos_conversion_lock_grants(const List *relids);

/* The table, its indexes and its sequences, and the same for its TOAST table. */
extern List *paxos_conversion_relations(Oid relid);

/*
 * Waits for the transactions that have altered its indexes or sequences, changed privileges, or made something depend
 * on it, and keeps others from doing so.  The lock on the table keeps it from getting further indexes or sequences.
 *
 * The mode conflicts with all DDL, but not with nextval(), whose transaction may go on to wait for the table.
 */
extern void paxos_conversion_lock_definition(Oid relid);

#endif /* PAXOS_CONVERT_CONVERSION_LOCK_H */
