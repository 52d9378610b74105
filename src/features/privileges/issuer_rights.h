/*
 * issuer_rights.h
 *	  The privileges of a statement's user on the relations that it locks (privileges/issuer_rights.c).
 */
#ifndef PAXOS_PRIVILEGES_ISSUER_RIGHTS_H
#define PAXOS_PRIVILEGES_ISSUER_RIGHTS_H

#include "command/command.h"

/* Call this before waiting for the locks of the command, and the next one afterwards. */
extern List *paxos_issuer_rights(const PaxosDdlOp *op);
extern bool paxos_issuer_has_lost(const List *rights);

#endif /* PAXOS_PRIVILEGES_ISSUER_RIGHTS_H */
