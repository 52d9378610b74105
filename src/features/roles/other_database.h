/*
 * other_database.h
 *	  Statements about the whole server that are not issued in its replicated database (roles/other_database.c).
 */
#ifndef PAXOS_ROLES_OTHER_DATABASE_H
#define PAXOS_ROLES_OTHER_DATABASE_H

#include "base/hook_call.h"

extern PaxosUtilityHandler paxos_other_database_utility;
extern PaxosAccessHandler paxos_other_database_access;

/* Whether paxos.ddl = tables was set on purpose, which keeps a statement about the server local. */
extern bool paxos_is_meant_for_this_node(void);

/* At XACT_EVENT_PRE_COMMIT and PRE_PREPARE.  It can replace the transaction with a new one. */
extern void paxos_other_database_before_commit(bool prepares);

#endif /* PAXOS_ROLES_OTHER_DATABASE_H */
