/*
 * stored_tree.h
 *	  The expressions and queries that the catalogs keep as parsed trees (tables/stored_tree.c).
 */
#ifndef PAXOS_TABLES_STORED_TREE_H
#define PAXOS_TABLES_STORED_TREE_H

#include "catalog/objectaddress.h"

/* Those of a part of an object.  A view has them in its rule, and a column in its default. */
extern List *paxos_stored_trees(const ObjectAddress *part);
extern bool paxos_has_stored_trees(const ObjectAddress *part);
extern bool paxos_class_has_trees(Oid class_id);

/* One column of a row in a system cache; NULL if either is missing.  The relation cache would simplify the tree. */
extern Node *paxos_cached_tree(int cache, Oid key, AttrNumber column);
extern Node *paxos_index_expressions(Oid index);
extern Node *paxos_index_predicate(Oid index);
extern Node *paxos_partition_expressions(Oid table);

/* What a cast is applied to; NULL if the node is no cast. */
extern Node *paxos_cast_operand(const Node *node);

/* Like exprInputCollation(), which does not know that a row comparison has one for each column. */
extern List *paxos_input_collations(const Node *node);

typedef struct PaxosDomainCheck
{
	char *name;
	Node *expr;
} PaxosDomainCheck;

/* The CHECK constraints of this very domain.  The type cache would simplify them, and could call their functions for that. */
extern List *paxos_domain_checks(Oid domain);

/* In a trial: replaces the trees that this transaction has stored for the part.  Their dependencies must stay the same. */
typedef Node *(*PaxosTreeMutator)(Node *tree, const ObjectAddress *part);

extern void paxos_mutate_new_trees(const ObjectAddress *part, PaxosTreeMutator mutator);

/* Some built-in functions are written in SQL, and cast an argument to text when they are executed. */
extern bool paxos_casts_argument_to_text(Oid function);

/* That argument of a function or operator; NULL for other nodes. */
extern Node *paxos_operand_cast_to_text(const Node *call);

#endif /* PAXOS_TABLES_STORED_TREE_H */
