/*
 * snapshot_extensions.h
 *	  The extensions of a replicated database, in a snapshot.
 */
#ifndef PAXOS_LEARNER_SNAPSHOT_EXTENSIONS_H
#define PAXOS_LEARNER_SNAPSHOT_EXTENSIONS_H

#include "nodes/pg_list.h"

#include "tables/object.h"

/* They are sent like objects, but have no number. */
#define PaxosPartIsExtension(part) ((part)->id == 0)

/* Those of this node, as a list of PaxosObjectPart *; NIL unless the database is replicated. */
extern List *paxos_deparse_extensions(void);

/* In the learner: create it unless it is here.  A failure is a warning. */
extern void paxos_extension_load(const PaxosObjectPart *part);

#endif /* PAXOS_LEARNER_SNAPSHOT_EXTENSIONS_H */
