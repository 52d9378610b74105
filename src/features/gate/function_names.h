/*
 * function_names.h
 *	  The objects that the names in the body of a function can mean (gate/function_names.c).
 */
#ifndef PAXOS_GATE_FUNCTION_NAMES_H
#define PAXOS_GATE_FUNCTION_NAMES_H

#include "catalog/objectaddress.h"

/*
 * If its body is a string: the schemas in which it looks for names, and the objects there that are not built in and
 * whose names occur in it, as ObjectAddress *.  The body can depend on no others, unless it computes names.
 */
extern List *paxos_function_names(Oid function);

/* The extension that a body needs because it names this object, or InvalidOid. */
extern Oid paxos_function_extension_of(const ObjectAddress *named);

/* The OIDs of those schemas that a role must be able to look into, for the body to have its one meaning. */
extern List *paxos_function_schemas(Oid function);

/* May a name in a body mean this object?  One of an ordinary role needs 'may_be_users', and must be replicated. */
extern bool paxos_function_may_use(const ObjectAddress *object, bool may_be_users);

/* Is another type of its name among paxos_function_names(), and do all nodes have that one? */
extern bool paxos_type_has_namesake(const List *names, const ObjectAddress *type);

/* Ordinary roles' types, collations and text search objects that have the name of another in the body of a trusted function. */
extern List *paxos_function_hiding_objects(Oid function);

/* Does the current search path lead to that one? */
extern bool paxos_hides_namesakes(const ObjectAddress *object);

/* The functions, operators and types of that name in any schema, as ObjectAddress *.  Without built-in ones. */
extern List *paxos_callables_named(const char *name);

/* The objects in any schema, even built-in ones, whose place one of paxos_function_names() could take.  Includes itself. */
extern List *paxos_namesakes_of(const ObjectAddress *object);

/* A text that changes if renaming or moving the function can change what its own body means. */
extern char *paxos_function_scope(Oid function);

#endif /* PAXOS_GATE_FUNCTION_NAMES_H */
