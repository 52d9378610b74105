/*
 * vote.h
 *	  Votes that acceptors send directly to an origin (acceptor/vote.c).
 */
#ifndef PAXOS_ACCEPTOR_VOTE_H
#define PAXOS_ACCEPTOR_VOTE_H

#include "core/px_message.h"

/* Sends this acceptor's vote to the members that the Accept names.  'reply' is its durable answer. */
extern void paxos_vote_send(const px_accept *m, const px_accepted *reply);

/* To be called when the library is loaded. */
extern void paxos_vote_install(void);

#endif /* PAXOS_ACCEPTOR_VOTE_H */
