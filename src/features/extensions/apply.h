/*
 * apply.h
 *	  Commands about extensions at their slot (extensions/apply.c).
 */
#ifndef PAXOS_EXTENSIONS_APPLY_H
#define PAXOS_EXTENSIONS_APPLY_H

#include "nodes/nodes.h"
#include "nodes/pg_list.h"

#include "command/command.h"

/* True while CREATE or ALTER EXTENSION runs, whose script may execute DDL even in a trial (gate/user_code.c). */
extern bool paxos_runs_script;

/* 'stmt' is the command's first statement, and 'number' its own. */
extern void paxos_extension_apply(const PaxosDdlOp *op, Node *stmt, int64 number, bool checking);

/* False for paxos_ext, and for those that every new database has. */
extern bool paxos_extension_can_be_replicated(Oid extension);

/* A sentence that says why this local extension cannot stand for one that the role creates, or NULL. */
extern const char *paxos_extension_objection_to_adoption(Oid extension, Oid owner);

/* The extensions (OIDs) with their members, and with the parts of those, such as the indexes of a table. */
extern List *paxos_extension_parts(const List *extensions);

/*
 * Raises 55000 if a local one among them has a replicated member.  ALTER EXTENSION ... ADD is then local, and can have preceded the
 * command that made the object replicated.
 */
extern void paxos_extension_check_local(const List *extensions);

/* The members (ObjectAddress *) that belong to ordinary roles. */
extern List *paxos_extension_added_members(Oid extension);

/* Before it is moved: raises 55000 if it, or a member, belongs to an ordinary role other than 'owner', or is replicated. */
extern void paxos_extension_check_move(Oid extension, const char *owner);

/* Raises 2BP01 if a function of an index names a member of the extension in its body. */
extern void paxos_extension_check_not_named(Oid extension);

/* What depends on these extensions, given by OID, or on their members: a list of PaxosUse *. */
extern List *paxos_extension_uses(const List *extensions);

/* Keeps it from being dropped or getting members.  InvalidOid if there is none. */
extern Oid paxos_extension_lock(const char *name);

#endif /* PAXOS_EXTENSIONS_APPLY_H */
