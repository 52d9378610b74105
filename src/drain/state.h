/*
 * state.h
 *	  Whether this node is draining (drain/state.c).
 */
#ifndef PAXOS_DRAIN_STATE_H
#define PAXOS_DRAIN_STATE_H

/* While this is true, the node asks for no role that would make others wait if it stopped.  Takes no lock. */
extern bool paxos_is_draining(void);

/* Acts as a memory barrier.  Returns the previous value. */
extern bool paxos_set_draining(bool draining);

extern Size paxos_drain_state_shmem_size(void);
extern void paxos_drain_state_shmem_init(void);

#endif /* PAXOS_DRAIN_STATE_H */
