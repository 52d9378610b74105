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

/* In a trial: replaces the trees that this transaction has stored for the part.  Their dependencies must stay the same. */
typedef Node *(*PaxosTreeMutator)(Node *tree, void *context);

extern void paxos_mutate_new_trees(const ObjectAddress *part, PaxosTreeMutator mutator);

#endif /* PAXOS_TABLES_STORED_TREE_H */
