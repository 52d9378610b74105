/*
 * record.h
 *	  Which extensions are replicated, and what belongs to them (extensions/record.c).
 */
#ifndef PAXOS_EXTENSIONS_RECORD_H
#define PAXOS_EXTENSIONS_RECORD_H

#include "catalog/objectaddress.h"
#include "nodes/pg_list.h"

#include "command/command.h"

/* The number of the last command about it, or else its own.  0 for a local one. */
extern int64 paxos_extension_last_change(Oid extension);

/* The OIDs of the replicated ones. */
extern List *paxos_replicated_extensions(void);

/* Has this transaction created or changed one, so that the other members cannot judge what uses it? */
extern bool paxos_extensions_are_uncommitted(void);

/* The replicated extension that has this very object as a member, or InvalidOid. */
extern Oid paxos_replicated_extension_of(const ObjectAddress *object);

/* Its members (ObjectAddress *) in the order of their creation, without the row and array types that come with others. */
extern List *paxos_extension_members(Oid extension);

/* The OIDs of the members that are tables or materialized views. */
extern List *paxos_extension_tables(Oid extension);

extern bool paxos_extension_has_consensus_tables(Oid extension);

/* The command needs the extension as it is now, if that is replicated.  The second also lists its consensus tables. */
extern void paxos_extension_need(PaxosDdlOp *op, Oid extension);
extern void paxos_extension_need_tables(PaxosDdlOp *op, Oid extension);

#endif /* PAXOS_EXTENSIONS_RECORD_H */
