/*
 * decoding.h
 *	  Whether any member can decode logically (logical/decoding.c).
 */
#ifndef PAXOS_LOGICAL_DECODING_H
#define PAXOS_LOGICAL_DECODING_H

#include "core/px_base.h"

/* Should this node's write sets be fit for logical decoding? */
extern bool paxos_decoding_wanted(void);

/* Does this node have a logical slot in the current database? */
extern bool paxos_decoding_has_slot(void);

/* For the proposer: a member's wal_level is logical; or all have answered, and none is. */
extern void paxos_decoding_note(bool any);

/* For the proposer: makes what is known survive a restart.  Does nothing unless it has changed. */
extern void paxos_decoding_save(void);

/* Tells that member that this node's wal_level is logical. */
extern void paxos_decoding_report(px_node member);

/* For hooks/mail.c. */
extern void paxos_decoding_receive(px_node from, const char *data, uint32 len);

extern Size paxos_decoding_shmem_size(void);
extern void paxos_decoding_shmem_init(void);

#endif /* PAXOS_LOGICAL_DECODING_H */
