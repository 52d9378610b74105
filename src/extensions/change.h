/*
 * change.h
 *	  ALTER EXTENSION and DROP EXTENSION in a replicated database (extensions/change.c).
 */
#ifndef PAXOS_EXTENSIONS_CHANGE_H
#define PAXOS_EXTENSIONS_CHANGE_H

#include "base/utility.h"

/* True: the statement has been replicated.  False: it is another one, or PostgreSQL is to execute it on this node. */
extern bool paxos_extension_statement(PaxosUtility *u);

/* A step of the REASSIGN OWNED in 'u', which has passed its trial. */
extern void paxos_extension_send_owner(const PaxosUtility *u, Oid extension);

#endif /* PAXOS_EXTENSIONS_CHANGE_H */
