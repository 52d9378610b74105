/*
 * draining.h
 *	  Whether this node is draining (session/draining.c).
 */
#ifndef PAXOS_SESSION_DRAINING_H
#define PAXOS_SESSION_DRAINING_H

/* While this is true, the node asks for no role that would make others wait if it stopped.  Takes no lock. */
extern bool paxos_is_draining(void);

/* Acts as a memory barrier.  Returns the previous value. */
extern bool paxos_set_draining(bool draining);

extern Size paxos_drain_state_shmem_size(void);
extern void paxos_drain_state_shmem_init(void);

#endif /* PAXOS_SESSION_DRAINING_H */
