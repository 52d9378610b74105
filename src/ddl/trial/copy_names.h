/*
 * copy_names.h
 *	  The names of copies in the statement and the messages of a trial (ddl/trial/copy_names.c).
 */
#ifndef PAXOS_DDL_TRIAL_COPY_NAMES_H
#define PAXOS_DDL_TRIAL_COPY_NAMES_H

#include "nodes/nodes.h"

/* For the copies of this schema's tables.  Call it within PAXOS_TRIAL(), whose end removes its error context callback. */
extern void paxos_copy_show(Oid nsp);

/* Changes s.t.a to t.a in raw expressions, columns, constraints, or keys of an index or partitioning, because a copy is in another schema. */
extern void paxos_copy_remove_schema(Node *expr, Oid nsp, const char *table);

/* Changes NEW::t and the like in a raw expression, column or constraint, because the row of a copy cannot be cast to the type of its original. */
extern void paxos_copy_remove_row_casts(Node *expr, Oid table);

#endif /* PAXOS_DDL_TRIAL_COPY_NAMES_H */
