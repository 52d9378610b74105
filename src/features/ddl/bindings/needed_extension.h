/*
 * needed_extension.h
 *	  Extensions that a definition uses on the origin, and that this node lacks (ddl/bindings/needed_extension.c).
 */
#ifndef PAXOS_DDL_BINDINGS_NEEDED_EXTENSION_H
#define PAXOS_DDL_BINDINGS_NEEDED_EXTENSION_H

#include "command/command.h"

/* On the origin: makes the command list the extensions that it uses. */
extern void paxos_needed_extensions_send(PaxosDdlOp *op);

/* Raises 55000 unless this node has them.  In advance it is enough that they exist, because the command's transaction can alter them. */
extern void paxos_needed_extensions_check(const PaxosDdlOp *op, bool in_advance);

/* The same for one.  'schema_id' is the number of its schema if that is replicated and can have been renamed, or else 0. */
extern void paxos_extension_require(const char *name, const char *version, const char *schema,
									int64 schema_id);

/* Does a consensus table or a replicated object use it, other than as the function of a trigger? */
extern bool paxos_extension_is_needed(Oid extension);

#endif /* PAXOS_DDL_BINDINGS_NEEDED_EXTENSION_H */
