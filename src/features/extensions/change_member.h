/*
 * change_member.h
 *	  Statements about the members of a replicated extension, where they are issued (extensions/change_member.c).
 */
#ifndef PAXOS_EXTENSIONS_CHANGE_MEMBER_H
#define PAXOS_EXTENSIONS_CHANGE_MEMBER_H

#include "base/utility.h"

/* True: the statement has been replicated.  Raises an error for one that would break the extension on other nodes. */
extern bool paxos_member_change(PaxosUtility *u);

#endif /* PAXOS_EXTENSIONS_CHANGE_MEMBER_H */
