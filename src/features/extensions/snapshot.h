/*
 * snapshot.h
 *	  The extensions of the source, in a snapshot.
 */
#ifndef PAXOS_EXTENSIONS_SNAPSHOT_H
#define PAXOS_EXTENSIONS_SNAPSHOT_H

#include "nodes/pg_list.h"

#include "tables/object.h"

/* Those of this node, as a list of PaxosObjectPart * without numbers. */
extern List *paxos_deparse_extensions(void);

/* In the learner, before the definitions: tells ddl/bindings/local_extension.c that the source has these.  Raises 55000 if one that is needed is missing. */
extern void paxos_extensions_expect_parts(const List *parts);

/* In the learner: create it unless it is here.  A failure is a warning. */
extern void paxos_extension_load(const PaxosObjectPart *part);

/* Has this node the extension in another schema? */
extern bool paxos_extension_moves(const PaxosObjectPart *part);

/* Would loading create, update or move it? */
extern bool paxos_extension_changes(const PaxosObjectPart *part);

/* Their OIDs, except for paxos_ext. */
extern List *paxos_extensions_in_schema(Oid nsp);

/* Drops the extensions in these schemas, except for those that loading the parts will move out. */
extern void paxos_extensions_drop_from(const List *schemas, const List *parts);

#endif /* PAXOS_EXTENSIONS_SNAPSHOT_H */
