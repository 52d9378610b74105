/*
 * impostor.h
 *	  Local objects that can change what replicated DDL does on one node, and leave no trace in its dependencies.
 */
#ifndef PAXOS_DDL_BINDINGS_IMPOSTOR_H
#define PAXOS_DDL_BINDINGS_IMPOSTOR_H

#include "nodes/nodes.h"

#include "command/command.h"

/* Before a command is parsed.  'op' is NULL where no error is a result: in a snapshot, or a concurrent index build. */
extern void paxos_impostors_begin(const PaxosDdlOp *op);

/*
 * When it has succeeded, or has been rolled back after an error that would be its result.  Raises an error of this node
 * if an impostor has come or gone meanwhile.  Does nothing without paxos_impostors_begin().
 */
extern void paxos_impostors_end(void);

/* Before that, after such an error: the same if a local user of an altered type has. */
extern void paxos_impostors_check_users(void);

/* What can make a statement fail on this node alone, or NULL. */
typedef struct PaxosImpostors
{
	char *of_definition; /* an objection to an overload */
	char *of_rows;       /* the same for one that can also be executed */
	char *possibly;      /* what else can cause an error of values */
	char *cast;          /* its description */
} PaxosImpostors;

/* Before the learner executes a statement of a command.  NULL stands for one that has no expressions. */
extern PaxosImpostors paxos_impostors_of(const Node *stmt, const char *sql);

/* In PG_CATCH(): if one of them can have caused the error, replaces it with an objection, or keeps it from being a result. */
extern void paxos_impostors_blame(const PaxosImpostors *impostors);

extern void paxos_impostor_release_all(void);

#endif /* PAXOS_DDL_BINDINGS_IMPOSTOR_H */
