/*
 * portable.h
 *	  May an expression travel?  What its value depends on beside its arguments
 *	  (values/portable.c).
 */
#ifndef PAXOS_VALUES_PORTABLE_H
#define PAXOS_VALUES_PORTABLE_H

#include "nodes/nodes.h"
#include "nodes/pg_list.h"

/*
 * Between which servers a value must be the same: any two of a cluster, today and after an
 * upgrade; or two whose libraries know text alike and whose processors are of one kind,
 * which is what keeps what is stored already.
 */
typedef enum PaxosLikeness
{
	PAXOS_ANY_SERVERS,
	PAXOS_LIKE_SERVERS
} PaxosLikeness;

/* Why a call of an immutable function may differ, a sentence; NULL: it does not. */
extern const char *paxos_portable_call(Oid function, Oid collation, List *args,
									   PaxosLikeness between);

/* Does every PostgreSQL that a member may run have this built-in function? */
extern bool paxos_portable_is_known(Oid function);

/*
 * Do any two servers agree which of two values of the type is the greater, or, unless 'order',
 * whether they are equal?
 */
extern bool paxos_portable_comparison(Oid type, Oid collation, bool order);

/* As paxos_portable_call(), of a whole expression. */
extern const char *paxos_portable_trouble(Node *expr, PaxosLikeness between);

/* The part of that which holds even between servers that are alike in all software and hardware. */
extern const char *paxos_portable_local_trouble(Node *expr);

/* The same for its constant parts.  Any node can evaluate those when it simplifies a definition, even an origin-only one. */
extern const char *paxos_portable_constant_trouble(Node *expr);

/* Does it call a function that can take long even for small arguments? */
extern bool paxos_portable_takes_long(Node *expr);
extern bool paxos_portable_function_takes_long(Oid function, void *context);

/* Does the function belong to an extension, and is it written in SQL or a procedural language? */
extern bool paxos_portable_is_interpreted(Oid function);

/* Does the expression call such a function, or one that depends on the session, on time zone rules or on the C library's arithmetic? */
extern bool paxos_portable_may_vary(Node *expr);

/* Does this node of an expression, itself, call a function that goes by time zone rules? */
extern bool paxos_portable_goes_by_zones(Node *node);

/* Such a definition of a consensus table, made before there was this rule. */
typedef struct PaxosSuspect
{
	Oid relid;
	const char *kind; /* "constraint", "generated column" ... */
	const char *name;
	const char *expression;
	const char *why; /* a sentence */
} PaxosSuspect;

/* For check_functions_in_node(). */
extern bool paxos_function_is_mutable(Oid function, void *context);

#endif /* PAXOS_VALUES_PORTABLE_H */
