/*
 * statements.h
 *	  CREATE, DROP and ALTER DATABASE on a replicated server (server/statements.c).
 */
#ifndef PAXOS_SERVER_STATEMENTS_H
#define PAXOS_SERVER_STATEMENTS_H

#include "base/hook_call.h"

extern void paxos_server_utility(PaxosUtility *u);

#endif /* PAXOS_SERVER_STATEMENTS_H */
