/*
 * altered_built_in.h
 *	  No replicated definition relies on a change of a built-in object (ddl/bindings/altered_built_in.c).
 */
#ifndef PAXOS_DDL_BINDINGS_ALTERED_BUILT_IN_H
#define PAXOS_DDL_BINDINGS_ALTERED_BUILT_IN_H

#include "catalog/objectaddress.h"

/*
 * For a part of a definition: 0A000 if it uses a built-in object that has been changed on this node.  'only_if_new' passes over a
 * part that this transaction has not written, because version 1.3 may have accepted it.
 */
extern void paxos_require_original_built_ins(const ObjectAddress *part, bool only_if_new);

/* Next, for a part of a table: 55000 if another member has changed such an object, as this hook finds out. */
extern void paxos_require_original_elsewhere(const ObjectAddress *part);
extern void (*paxos_ask_for_built_ins)(const List *objects);

/* Does an expression that is not stored use one that has been changed on this node? */
extern bool paxos_uses_altered_built_in(Node *expr);

/* After a statement has changed this built-in object: 2BP01 if a replicated definition now relies on the change. */
extern void paxos_require_change_unused(const ObjectAddress *built_in);

#endif /* PAXOS_DDL_BINDINGS_ALTERED_BUILT_IN_H */
