/*
 * functions.h
 *	  The functions of triggers in a snapshot (snapshot/functions.c).
 */
#ifndef PAXOS_SNAPSHOT_FUNCTIONS_H
#define PAXOS_SNAPSHOT_FUNCTIONS_H

#include "nodes/parsenodes.h"

/* A statement that creates the PL/pgSQL trigger function on a node that has none of its name. */
extern char *paxos_trigger_function_describe(Oid function);

/* Is it such a statement? */
extern bool paxos_copies_trigger_function(const Node *stmt);

/* Renames the trigger's function if it makes a call ambiguous, and adds it to the list. */
extern List *paxos_trigger_function_hide(List *hidden, const CreateTrigStmt *stmt);

/* If the trigger's function is hidden, puts its present name into the statement and returns true. */
extern bool paxos_trigger_function_redirect(const List *hidden, CreateTrigStmt *stmt);

extern void paxos_trigger_functions_show(const List *hidden);

#endif /* PAXOS_SNAPSHOT_FUNCTIONS_H */
