/*
 * function_rules.h
 *	  Which functions of users every node may execute (tables/function_rules.c).
 */
#ifndef PAXOS_TABLES_FUNCTION_RULES_H
#define PAXOS_TABLES_FUNCTION_RULES_H

#include "catalog/objectaddress.h"
#include "nodes/pg_list.h"

#define PAXOS_CAPTURE_HINT "Give that object another name or schema, or make a superuser its owner."

/* Is it written in C? */
extern bool paxos_function_is_compiled(Oid function);

/* Does a superuser answer for its code? */
extern bool paxos_function_is_trusted(Oid function);

/* If the object is installed code, or an operator that calls such code: that function.  Otherwise InvalidOid. */
extern Oid paxos_installed_code(Oid class_id, Oid object_id);

/*
 * Why not every node may execute this function, as a sentence; NULL if they may.  The replicated functions that an
 * untrusted one calls are added to '*callees', and have to be examined, too.  Errors in its body are raised.
 */
extern const char *paxos_function_trouble(Oid function, List **callees);

/* The same for the operators that can take the place of this one. */
extern const char *paxos_substitute_trouble(Oid operator, List ** callees);

/* What to do about the trouble of a trusted function. */
extern const char *paxos_trusted_function_hint(Oid function);

/* Why not every node may evaluate the domain constraints and default arguments among these objects, or NULL. */
extern const char *paxos_objects_trouble(const List *objects);

/*
 * The same as paxos_function_trouble() for a replicated function that is not declared IMMUTABLE, and that an index would
 * have to inline.  If it may, '*meaning' is set to a text that stands for its body.
 */
extern const char *paxos_function_inlining_trouble(Oid function, char **meaning);

/* Does the body mean that with the current search path and settings, too?  Errors in it are raised. */
extern bool paxos_function_means(Oid function, const char *meaning);

/* Is the body of this function in SQL a string with one expression that is not volatile?  Parses it as inlining would. */
extern bool paxos_function_is_stable_string(Oid function);

/* The search path with which every node executes it. */
extern char *paxos_function_search_path(Oid function);

/* The names of the settings in its SET clauses. */
extern List *paxos_function_settings(Oid function);

/*
 * If its body is a string: the schemas in which it looks for names, and the objects there that are not built in and
 * whose names occur in it, as ObjectAddress *.  The body can depend on no others, unless it computes names.
 */
extern List *paxos_function_names(Oid function);

/* Of an ordinary role's function, only those that it uses; none unless it is verified.  Errors in its body are raised. */
extern List *paxos_function_names_used(Oid function);

/* The extension that a body needs because it names this object, or InvalidOid. */
extern Oid paxos_function_extension_of(const ObjectAddress *named);

/* The OIDs of those schemas that a role must be able to look into, for the body to have its one meaning. */
extern List *paxos_function_schemas(Oid function);

/* Has it an argument of a pseudo-type, such as anyelement or record? */
extern bool paxos_function_is_polymorphic(Oid function);

/* May a name in a body mean this object?  One of an ordinary role needs 'may_be_users', and must be replicated. */
extern bool paxos_function_may_use(const ObjectAddress *object, bool may_be_users);

/* Is another type of its name among paxos_function_names(), and do all nodes have that one? */
extern bool paxos_type_has_namesake(const List *names, const ObjectAddress *type);

/* The OIDs of ordinary roles' types that have the name of another type in the body of a trusted function. */
extern List *paxos_function_hiding_types(Oid function);

/* The functions, operators and types of that name in any schema, as ObjectAddress *.  Without built-in ones. */
extern List *paxos_callables_named(const char *name);

/* If the node applies a user-defined cast to text that it does not show: the type of the operand.  Otherwise InvalidOid. */
extern Oid paxos_hidden_cast_source(const Node *node);

/* Could the value of the expression depend on the OID of a text search configuration or dictionary? */
extern bool paxos_expression_exposes_oid(Node *expr);

#endif /* PAXOS_TABLES_FUNCTION_RULES_H */
