/*
 * extension.h
 *	  ALTER EXTENSION and DROP EXTENSION at their slot (apply/extension.c).
 */
#ifndef PAXOS_APPLY_EXTENSION_H
#define PAXOS_APPLY_EXTENSION_H

#include "nodes/nodes.h"
#include "nodes/pg_list.h"

#include "command/command.h"

/* True while ALTER EXTENSION runs, whose script may execute DDL even in a trial (hooks/user_code.c). */
extern bool paxos_updating_extension;

extern void paxos_extension_apply(const PaxosDdlOp *op, Node *stmt);

/* What depends on these extensions, given by OID, or on their members: a list of PaxosUse *. */
extern List *paxos_extension_uses(const List *extensions);

#endif /* PAXOS_APPLY_EXTENSION_H */
