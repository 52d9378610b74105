/*
 * address.h
 *	  Where the members are that have come to this node.  (protocol.md § 7)
 */
#ifndef PAXOS_ACCEPTOR_ADDRESS_H
#define PAXOS_ACCEPTOR_ADDRESS_H

#include "nodes/pg_list.h"

/*
 * Whom to ask for what this node lacks: the members it knows of, and who has introduced
 * itself and is none of those, as a list of PaxosMember.  In a transaction.
 */
extern List *paxos_address_givers(void);

#endif /* PAXOS_ACCEPTOR_ADDRESS_H */
