/*
 * local_schemas.h
 *	  The local schemas into which a snapshot puts tables and objects (snapshot/local_schemas.c).
 */
#ifndef PAXOS_SNAPSHOT_LOCAL_SCHEMAS_H
#define PAXOS_SNAPSHOT_LOCAL_SCHEMAS_H

#include "nodes/pg_list.h"

#include "tables/object.h"

/* On the source: a PaxosObjectPart without a number for each local schema of these objects and of the tables, and each of their owners. */
extern List *paxos_deparse_local_schemas(const List *objects);

/* On the receiver, before it changes anything: raises an error if that owner needs CREATE on the schema, and lacks it. */
extern void paxos_local_schema_check(const PaxosObjectPart *part);

/* Later: provides the schema, which must not belong to a third role. */
extern void paxos_local_schema_load(const PaxosObjectPart *part);

#endif /* PAXOS_SNAPSHOT_LOCAL_SCHEMAS_H */
