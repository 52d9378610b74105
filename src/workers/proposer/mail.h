/*
 * mail.h
 *	  The proposer sends the messages of the mailbox to other nodes (proposer/mail.c).
 */
#ifndef PAXOS_PROPOSER_MAIL_H
#define PAXOS_PROPOSER_MAIL_H

#include "proposer/life.h"

/* Delivers replies and sends what is queued.  Returns when to call it again at the latest, or 0. */
extern px_usec paxos_mail_exchange(PaxosLife *life);

/* Closes the connections. */
extern void paxos_mail_end(PaxosLife *life);

#endif /* PAXOS_PROPOSER_MAIL_H */
