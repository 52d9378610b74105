/*
 * change.h
 *	  ALTER EXTENSION and DROP EXTENSION in a replicated database (extensions/change.c).
 */
#ifndef PAXOS_EXTENSIONS_CHANGE_H
#define PAXOS_EXTENSIONS_CHANGE_H

#include "base/utility.h"

/* True: the statement has been replicated.  False: it is another one, or PostgreSQL is to execute it on this node. */
extern bool paxos_extension_statement(PaxosUtility *u);

#endif /* PAXOS_EXTENSIONS_CHANGE_H */
