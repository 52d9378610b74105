/*
 * counter.h
 *	  The counters of ordered sequences in shared memory, and requests to those of other nodes.
 */
#ifndef PAXOS_SEQUENCES_COUNTER_H
#define PAXOS_SEQUENCES_COUNTER_H

#include "core/px_sequence.h"

/* As px_counters_expect(). */
extern uint64 paxos_counter_expect(uint64 id, uint64 term, px_eviction *eviction);

/* The ids of the sequences for which this node has a counter.  Returns their number. */
extern int paxos_counter_ids(uint64 **ids);

/* Asks a node, which may be this one.  Waits for another node, and can then be canceled. */
extern px_counter_answer paxos_counter_ask(px_node holder, const px_counter_request *request);

/* Sleeps, and can be canceled. */
extern void paxos_counter_sleep(px_usec duration_us);

/* For hooks/mail.c. */
extern void paxos_counter_receive(px_node from, const char *data, uint32 len);
extern void paxos_counter_mail_lost(px_node node);

extern Size paxos_counter_shmem_size(void);
extern void paxos_counter_shmem_init(void);

#endif /* PAXOS_SEQUENCES_COUNTER_H */
