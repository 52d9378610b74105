/*
 * object.h
 *	  Statements about objects that exist on every node (tables/object.c), at their slot; and
 *	  tried beforehand, on the node that issues one and on every other that can be reached.
 */
#ifndef PAXOS_DDL_APPLY_OBJECT_H
#define PAXOS_DDL_APPLY_OBJECT_H

#include "nodes/nodes.h"
#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"

#include "command/command.h"

/* checking: in a trial, where nobody in the way is ended. */
extern void paxos_object_apply(const PaxosDdlOp *op, int64 number, bool checking);

/* What this node lacks to carry it out, tried in a subtransaction; NULL: nothing. */
extern char *paxos_object_try(const PaxosDdlOp *op);

/* Around ALTER TABLE: replicated statistics objects keep their numbers if they get new OIDs. */
extern List *paxos_statistics_remember(void);
extern void paxos_statistics_find_again(List *remembered);

/* At the slot: 40001 unless every object that the statement needs is as it was. */
extern void paxos_objects_check(const PaxosDdlOp *op);

/* An error if anything local to this node uses one of these parts of objects. */
extern void paxos_object_check_users(List *parts);

/* That of the command; in a session, the one in which its transaction will be written. */
extern int paxos_version_of_statement(void);

#endif /* PAXOS_DDL_APPLY_OBJECT_H */
