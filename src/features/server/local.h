/*
 * local.h
 *	  The local databases of a replicated server get no objects or privileges by accident (server/local.c).
 */
#ifndef PAXOS_SERVER_LOCAL_H
#define PAXOS_SERVER_LOCAL_H

#include "base/hook_call.h"

extern PaxosUtilityHandler paxos_local_database_utility;
extern PaxosAccessHandler paxos_local_database_access;

#endif /* PAXOS_SERVER_LOCAL_H */
