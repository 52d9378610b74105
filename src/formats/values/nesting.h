/*
 * nesting.h
 *	  The limit on the nesting of values (values/nesting.c).
 */
#ifndef PAXOS_VALUES_NESTING_H
#define PAXOS_VALUES_NESTING_H

#include "nodes/pg_list.h"
#include "nodes/primnodes.h"

/* A text of up to this many bytes cannot exceed the limit. */
#define PAXOS_MAX_NESTING 1000

/* The languages that PostgreSQL processes by recursion. */
typedef enum PaxosSyntax
{
	PAXOS_SYNTAX_FLAT,
	PAXOS_SYNTAX_JSON,
	PAXOS_SYNTAX_JSONPATH,
	PAXOS_SYNTAX_TSQUERY,
	PAXOS_SYNTAX_SEARCH_WORDS, /* the argument of to_tsquery() and related functions */
	PAXOS_SYNTAX_LIKE
} PaxosSyntax;

/* An argument that an expression parses. */
typedef struct PaxosParsedArgument
{
	PaxosSyntax syntax;
	Expr *expr;
	bool of_elements; /* it is an array, each of whose elements is parsed */
} PaxosParsedArgument;

/* Raises 54001 if the value, or an element or field of it, exceeds the limit. */
extern void paxos_nesting_check_value(Oid type, Datum value);

/* Raises 54001 if this value of the argument exceeds the limit. */
extern void paxos_nesting_check_argument(const PaxosParsedArgument *argument, Datum value);

/* Does this node of an expression parse an argument that may exceed the limit? */
extern bool paxos_nesting_node_parses(Node *node);

/*
 * All such arguments in an expression or a list of expressions, as PaxosParsedArgument.  Inner
 * ones come first, so each is safe to evaluate once those before it have been checked.  An
 * argument is null for a row for which CASE, COALESCE, AND or OR would skip it.
 */
extern List *paxos_nesting_parsed_arguments(Node *expr);

/* The same for an index.  Either part may be NULL. */
extern List *paxos_nesting_index_arguments(Node *expressions, Node *predicate);

#endif /* PAXOS_VALUES_NESTING_H */
