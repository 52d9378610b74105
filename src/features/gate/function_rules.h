/*
 * function_rules.h
 *	  Which functions of users every node may execute (gate/function_rules.c).
 */
#ifndef PAXOS_GATE_FUNCTION_RULES_H
#define PAXOS_GATE_FUNCTION_RULES_H

#include "catalog/objectaddress.h"
#include "nodes/pg_list.h"

#define PAXOS_CAPTURE_HINT "Give that object another name or schema, or make a superuser its owner."

/*
 * Why not every node may execute this function, as a sentence; NULL if they may.  The replicated functions that an
 * untrusted one calls are added to '*callees', and have to be examined, too.  Errors in its body are raised.
 *
 * With 'minds_changes', a built-in object that has been changed on this node counts.  That is for DDL on its origin: when the
 * function runs, a refusal would stop the learner.
 */
extern const char *paxos_function_trouble(Oid function, bool minds_changes, List **callees);

/* May the function of an ordinary role call this one for an index? */
extern bool paxos_function_may_be_called(Oid function);

/* The same as paxos_function_trouble() for the operators that can take the place of this one. */
extern const char *paxos_substitute_trouble(Oid operator, List ** callees);

/* What to do about the trouble of a trusted function. */
extern const char *paxos_trusted_function_hint(Oid function);

/* Why not every node may evaluate the domain constraints and default arguments among these objects, or NULL. */
extern const char *paxos_objects_trouble(const List *objects);

/*
 * The same as paxos_function_trouble() for a replicated function that is not declared IMMUTABLE, and that an index would
 * have to inline.  If it may, '*meaning' is set to a text that stands for its body.
 */
extern const char *paxos_function_inlining_trouble(Oid function, bool minds_changes,
												   char **meaning);

/* Does the body mean that with the current search path and settings, too?  Errors in it are raised. */
extern bool paxos_function_means(Oid function, const char *meaning);

/* Is the body of this function in SQL a string with one expression that is not volatile?  Parses it as inlining would. */
extern bool paxos_function_is_stable_string(Oid function);

/* Of an ordinary role's function, only those that it uses; none unless it qualifies.  Errors in its body are raised. */
extern List *paxos_function_names_used(Oid function);

/* Could the value of the expression depend on the OID of a text search configuration or dictionary? */
extern bool paxos_expression_exposes_oid(Node *expr);

/* May an ordinary role make it that of an operator or cast in trusted code?  Only an untrusted one is examined at its call. */
extern bool paxos_function_may_be_chosen(Oid function);

/* Do these expressions leave it a default argument that calls a function that is neither built in nor written in C? */
extern bool paxos_function_defaults_need_settings(Oid function, List *expressions);

#endif /* PAXOS_GATE_FUNCTION_RULES_H */
