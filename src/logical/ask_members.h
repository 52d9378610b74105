/*
 * ask_members.h
 *	  The proposer finds out whether any member can decode logically (logical/ask_members.c).
 */
#ifndef PAXOS_LOGICAL_ASK_MEMBERS_H
#define PAXOS_LOGICAL_ASK_MEMBERS_H

#include "proposer/life.h"

/* In each pass of the proposer's loop. */
extern void paxos_decoding_ask_members(const PaxosLife *life);

#endif /* PAXOS_LOGICAL_ASK_MEMBERS_H */
