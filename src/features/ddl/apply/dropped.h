/*
 * dropped.h
 *	  Replicated objects that the current command has dropped (ddl/apply/dropped.c).
 */
#ifndef PAXOS_DDL_APPLY_DROPPED_H
#define PAXOS_DDL_APPLY_DROPPED_H

/* PostgreSQL is about to drop this object, which need not be replicated. */
extern void paxos_dropped_note(Oid class_id, Oid object_id);

/* Removes those that are gone from paxos.object. */
extern void paxos_dropped_purge(void);

/* The command has ended, in whatever way. */
extern void paxos_dropped_reset(void);

#endif /* PAXOS_DDL_APPLY_DROPPED_H */
