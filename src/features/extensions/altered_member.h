/*
 * altered_member.h
 *	  No replicated definition relies on a local change of an extension's member (extensions/altered_member.c).
 */
#ifndef PAXOS_EXTENSIONS_ALTERED_MEMBER_H
#define PAXOS_EXTENSIONS_ALTERED_MEMBER_H

#include "catalog/objectaddress.h"

#include "command/command.h"

/* Before a command is sent: 55000 if it names a member of a replicated extension that another node has otherwise. */
extern void paxos_members_require_same(const PaxosDdlOp *op);

/* After a local statement has redefined such a member: 2BP01 if a replicated definition uses it. */
extern void paxos_member_require_unused(const ObjectAddress *object);

#endif /* PAXOS_EXTENSIONS_ALTERED_MEMBER_H */
