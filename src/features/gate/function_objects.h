/*
 * function_objects.h
 *	  The objects that take part when the function of an index runs (gate/function_objects.c).
 *
 * A list of objects consists of ObjectAddress *.
 */
#ifndef PAXOS_GATE_FUNCTION_OBJECTS_H
#define PAXOS_GATE_FUNCTION_OBJECTS_H

#include "catalog/objectaddress.h"
#include "catalog/pg_cast.h"
#include "nodes/pg_list.h"
#include "utils/snapshot.h"

#define PAXOS_CAST_HINT "Drop the cast, or create it as a replicated object."

/* Is it built in, replicated, or part of an extension? */
extern bool paxos_is_on_all_nodes(Oid class_id, Oid object_id);

/* Can a call with that many arguments mean the function? */
extern bool paxos_function_takes(Oid function, int n_arguments);

/* NIL unless the object is a domain. */
extern List *paxos_domain_constraints(const ObjectAddress *object);

/* The OIDs of the other operators that PostgreSQL can put in its place: commutators and negators, at any depth. */
extern List *paxos_operator_substitutes(Oid operator);

/*
 * These objects, the types within them, and the types, functions and operators in their signatures, default arguments and
 * constraints, at any depth, with their commutators and negators.  Without built-in objects, array types and multirange types.
 */
extern List *paxos_objects_involved(const List *used);

/* The object that an index needs because its function names this one, or NULL if DDL on it does not concern the index. */
extern const ObjectAddress *paxos_object_needed_for(const ObjectAddress *named);

/* The objects involved in a call, apart from those of polymorphic arguments.  An index that calls it needs them all. */
extern List *paxos_function_objects(Oid function);

/* Is it local to this node, between types that all nodes have?  Can an ordinary role have created it so? */
extern bool paxos_is_local_cast(const FormData_pg_cast *cast);
extern bool paxos_is_users_local_cast(const FormData_pg_cast *cast);

/* All such casts, as Form_pg_cast. */
extern List *paxos_users_local_casts(void);

/* The matching casts that are not built in, as Form_pg_cast. */
extern List *paxos_created_casts(bool (*matches)(const FormData_pg_cast *));

/* The OIDs of the ordinary roles' types in a result of paxos_objects_involved(), with their array and multirange types. */
extern List *paxos_users_types_among(const List *objects);

/*
 * If one of these types has such a cast: a sentence about it.  Otherwise NULL.  With a registered snapshot, each cast
 * counts that has existed at any time since.
 */
extern const char *paxos_cast_trouble(const List *types, Snapshot since);

/* Can an ordinary role have created it? */
extern bool paxos_is_users_cast(const FormData_pg_cast *cast);

#endif /* PAXOS_GATE_FUNCTION_OBJECTS_H */
