/*
 * member_version.h
 *	  Asking other members for the protocol version of one that is unreachable (proposer/member_version.c).
 */
#ifndef PAXOS_PROPOSER_MEMBER_VERSION_H
#define PAXOS_PROPOSER_MEMBER_VERSION_H

#include "proposer/life.h"

/* Called in each pass of the proposer, before it sends the mailbox's messages. */
extern void paxos_member_versions_ask(const PaxosLife *life);

/* For hooks/mail.c. */
extern void paxos_member_versions_receive(px_node from, const char *data, uint32 len);

#endif /* PAXOS_PROPOSER_MEMBER_VERSION_H */
