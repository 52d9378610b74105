/*
 * slots.h
 *	  Invalidating logical slots (logical/slots.c).
 */
#ifndef PAXOS_LOGICAL_SLOTS_H
#define PAXOS_LOGICAL_SLOTS_H

/* Durably invalidates the logical slots of the current database, and ends the processes that use them. */
extern void paxos_slots_invalidate(void);

#endif /* PAXOS_LOGICAL_SLOTS_H */
