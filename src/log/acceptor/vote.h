/*
 * vote.h
 *	  Votes that acceptors send directly to an origin (acceptor/vote.c).
 */
#ifndef PAXOS_ACCEPTOR_VOTE_H
#define PAXOS_ACCEPTOR_VOTE_H

#include "core/px_message.h"

/* Sends this acceptor's vote to the members that the Accept names.  'reply' is its durable answer. */
extern void paxos_vote_send(const px_accept *m, const px_accepted *reply);

/* For hooks/mail.c. */
extern void paxos_vote_receive(px_node from, const char *data, uint32 len);

#endif /* PAXOS_ACCEPTOR_VOTE_H */
