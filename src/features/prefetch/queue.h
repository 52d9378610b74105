/*
 * queue.h
 *	  Rows whose next block is known only when a requested one has been read (prefetch/queue.c).
 */
#ifndef PAXOS_PREFETCH_QUEUE_H
#define PAXOS_PREFETCH_QUEUE_H

#include "prefetch/row.h"

#define PAXOS_PREFETCH_ROWS 256

/* The caller sets the first two fields, and fills the rest with zeros. */
typedef struct PaxosPrefetchQueue
{
	MemoryContext cxt;                /* for the rows */
	void (*on_request)(px_slot slot); /* can be NULL */
	int n;
	struct
	{
		px_slot slot;
		PaxosPrefetchRow row;
		MemoryContext cxt;
	} waiting[PAXOS_PREFETCH_ROWS]; /* in the order of their slots */
} PaxosPrefetchQueue;

/* Request the first blocks of these rows.  They wait for reads only if the queue is full. */
extern void paxos_prefetch_add_ops(PaxosLook *look, PaxosPrefetchQueue *queue, px_slot slot,
								   const PaxosCommand *command);
extern void paxos_prefetch_add_rows(PaxosLook *look, PaxosPrefetchQueue *queue, px_slot slot,
									const PaxosWriteSet *body, int from, int to);

/* The number of its keyed operations. */
extern int paxos_prefetch_count_ops(const PaxosCommand *command);

/* Advances the rows up to this slot by one stage.  If they have to wait for another read, so do the later rows. */
extern void paxos_prefetch_advance(PaxosLook *look, PaxosPrefetchQueue *queue, px_slot slot);

/* Advances all rows, until their last blocks have been requested. */
extern void paxos_prefetch_finish(PaxosLook *look, PaxosPrefetchQueue *queue);

/* Forgets the rows before this slot. */
extern void paxos_prefetch_keep_from(PaxosPrefetchQueue *queue, px_slot slot);

#endif /* PAXOS_PREFETCH_QUEUE_H */
