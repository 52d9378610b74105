/*
 * schemas.h
 *	  Schemas keep their names while a snapshot is described and loaded (snapshot/schemas.c).
 */
#ifndef PAXOS_SNAPSHOT_SCHEMAS_H
#define PAXOS_SNAPSHOT_SCHEMAS_H

#include "utils/snapshot.h"

/* On the source, before and after the description: 40001 if a schema, or the name of a role, is not as it was in 'snapshot'. */
extern void paxos_schemas_require_unchanged(Snapshot snapshot);

/* On the receiver: the schema, which must exist, cannot be renamed or dropped until the transaction ends. */
extern void paxos_schema_hold(const char *name);

/* The same, after creating a placeholder if it is missing. */
extern void paxos_schema_provide(const char *name);

#endif /* PAXOS_SNAPSHOT_SCHEMAS_H */
