/*
 * owner.h
 *	  The owner of an extension in a replicated database (extensions/owner.c).
 */
#ifndef PAXOS_EXTENSIONS_OWNER_H
#define PAXOS_EXTENSIONS_OWNER_H

#include "nodes/parsenodes.h"

#include "command/command.h"

/* Describes this node's version and schema of the extension.  The string is empty if it has none. */
extern const char *paxos_extension_digest_here(const char *name);

/* The part of REASSIGN OWNED that concerns the command's extension. */
extern void paxos_extension_reassign(const PaxosDdlOp *op, const ReassignOwnedStmt *stmt);

/* The source of a snapshot has the extension as this node has, but with this owner. */
extern void paxos_extension_load_owner(const char *name, const char *owner);

#endif /* PAXOS_EXTENSIONS_OWNER_H */
