/*
 * forward.h
 *	  A Forward at the node that is taken to lead (acceptor/forward.c).
 */
#ifndef PAXOS_ACCEPTOR_FORWARD_H
#define PAXOS_ACCEPTOR_FORWARD_H

#include "core/px_message.h"

/*
 * Give it to the proposer; its sender has been checked.  False: this node does not lead.  An error
 * if its batches are malformed.
 */
extern bool paxos_forward(const px_forward *m);

#endif /* PAXOS_ACCEPTOR_FORWARD_H */
