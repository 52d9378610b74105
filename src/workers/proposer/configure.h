/*
 * configure.h
 *	  A change of the members, asked for by a session of the leader's server, as the proposer takes it up
 *	  and answers it.
 */
#ifndef PAXOS_PROPOSER_CONFIGURE_H
#define PAXOS_PROPOSER_CONFIGURE_H

#include "core/px_proposer.h"

/* The requests of this server's sessions are numbered from 1; this is the leader's own. */
#define PAXOS_OWN_REQUEST 0

/* The proposer's part: take a waiting request (true), whose bytes are valid until
 * the next call; and give an answer back. */
extern bool paxos_configure_take(px_configure *configure);
extern void paxos_configure_answer(uint64 request, px_change_result result, px_slot at);

/* The proposer ends its life: nobody will answer what it has taken. */
extern void paxos_configure_abandon(void);

#endif /* PAXOS_PROPOSER_CONFIGURE_H */
