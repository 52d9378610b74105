/*
 * accept.h
 *	  An Accept at this node's acceptor.
 */
#ifndef PAXOS_ACCEPTOR_ACCEPT_H
#define PAXOS_ACCEPTOR_ACCEPT_H

#include "core/px_message.h"

/*
 * Take m, as the core decides, and answer when that is durable.  It may commit the transaction.
 * may_vote: see acceptor/caller.h, which has checked who sends it.  may_journal: false stores it in the log table.
 */
extern void paxos_accept(px_accept *m, bool may_vote, bool may_journal, px_accepted *reply);

#endif /* PAXOS_ACCEPTOR_ACCEPT_H */
