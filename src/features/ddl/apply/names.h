/*
 * names.h
 *	  Names at the slot: an ordinary relation of this node that has the name which a consensus table is to
 *	  get steps aside.
 */
#ifndef PAXOS_DDL_APPLY_NAMES_H
#define PAXOS_DDL_APPLY_NAMES_H

#include "base/compat.h"

/*
 * What has this name, after whoever is making it has been cleared away;
 * InvalidOid if the name is free.  And to say that it is not.
 */
extern Oid paxos_ddl_holder_of_name(const char *name, Oid nsp);

/* The same for the sequence of a column, which can take another name.  So nothing makes room for it. */
extern Oid paxos_ddl_holder_for_sequence(const char *name, Oid nsp);

/* In the learner: end whoever is making something of this name, of this catalog. */
extern void paxos_ddl_clear_name(Oid class_id, const char *name, Oid nsp);

/* 42P07 and its kin: the name belongs to this relation. */
extern void paxos_ddl_name_taken(const char *name, Oid existing) pg_attribute_noreturn();

/* Gives an array type the name that PostgreSQL generates for this element type, or one with its OID if none is left. */
extern void paxos_array_type_rename(Oid array, const char *element, Oid nsp);

/* Renames the array type that has this generated name, if there is one. */
extern void paxos_array_type_give_way(const char *name, Oid nsp);

typedef struct PaxosArrayName
{
	char *name; /* NULL if none had to be borrowed */
	Oid nsp;
	Oid lender;
} PaxosArrayName;

/*
 * Before and after a snapshot creates a type or relation.  An array type with its name gives way.  If no name is left for
 * its own array type, another type lends one meanwhile.
 */
extern PaxosArrayName paxos_array_name_borrow(const char *element, Oid nsp);
extern void paxos_array_name_return(const PaxosArrayName *borrowed);

/*
 * After DDL: PostgreSQL would take a call of a polymorphic function for a cast to an array type with its name.  If this
 * transaction has brought the two together, or all nodes have both, the array type is renamed.
 */
extern void paxos_array_types_leave_functions(void);

#endif /* PAXOS_DDL_APPLY_NAMES_H */
