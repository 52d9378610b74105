/*
 * cursor_locks.h
 *	  The locks of a cursor that has added to the write set outlive its failure (writeset/cursor_locks.c).
 */
#ifndef PAXOS_WRITESET_CURSOR_LOCKS_H
#define PAXOS_WRITESET_CURSOR_LOCKS_H

#include "storage/lockdefs.h"

/* The write set relies on the locks of the current resource owner. */
extern void paxos_cursor_locks_note(void);

/* It also relies on this lock, if that is held.  A PL/pgSQL loop gets its locks before its portal exists. */
extern void paxos_cursor_locks_take(Oid relid, LOCKMODE mode);

/* This subtransaction is being aborted, and has not released its locks yet. */
extern void paxos_cursor_locks_keep(SubTransactionId aborted);

extern void paxos_cursor_locks_at_release(void);

#endif /* PAXOS_WRITESET_CURSOR_LOCKS_H */
