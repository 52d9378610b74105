/*
 * cursor_locks.h
 *	  The locks of a cursor that has added to the write set outlive its failure (writeset/cursor_locks.c).
 */
#ifndef PAXOS_WRITESET_CURSOR_LOCKS_H
#define PAXOS_WRITESET_CURSOR_LOCKS_H

/* The write set relies on the locks of the current resource owner. */
extern void paxos_cursor_locks_note(void);

/* This subtransaction is being aborted, and has not released its locks yet. */
extern void paxos_cursor_locks_keep(SubTransactionId aborted);

#endif /* PAXOS_WRITESET_CURSOR_LOCKS_H */
