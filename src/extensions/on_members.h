/*
 * on_members.h
 *	  CREATE EXTENSION outside the log (extensions/on_members.c).
 */
#ifndef PAXOS_EXTENSIONS_ON_MEMBERS_H
#define PAXOS_EXTENSIONS_ON_MEMBERS_H

#include "nodes/parsenodes.h"

/*
 * True: every member that can be reached has the extension now, and there is nothing left to do.  False:
 * it is for this server alone, or PostgreSQL is to say what is wrong with it, or that it was there.
 * '*failure' is set to the error of this node's own connection, if that has had one.
 */
extern bool paxos_extension_create_on_members(const CreateExtensionStmt *stmt, char **failure);

#endif /* PAXOS_EXTENSIONS_ON_MEMBERS_H */
