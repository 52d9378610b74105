/*
 * ask_decoding.h
 *	  The proposer finds out whether any member can decode logically (proposer/ask_decoding.c).
 */
#ifndef PAXOS_PROPOSER_ASK_DECODING_H
#define PAXOS_PROPOSER_ASK_DECODING_H

#include "proposer/life.h"

/* In each pass of the proposer's loop. */
extern void paxos_decoding_ask_members(const PaxosLife *life);

#endif /* PAXOS_PROPOSER_ASK_DECODING_H */
