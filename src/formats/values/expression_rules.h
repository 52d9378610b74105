/*
 * expression_rules.h
 *	  Which types, collations and functions may stand in an expression that travels: every node must
 *	  come to the same value, bit by bit.
 */
#ifndef PAXOS_VALUES_EXPRESSION_RULES_H
#define PAXOS_VALUES_EXPRESSION_RULES_H

#include "catalog/pg_proc.h"
#include "nodes/primnodes.h"

/*
 * Vars of varno 1 are columns of the row; of this, columns of the row that INSERT
 * proposes and ON CONFLICT DO UPDATE knows as EXCLUDED.
 */
#define PAXOS_EXPR_PROPOSED INNER_VAR

/* Do values of this type mean the same on every node? */
extern bool paxos_expr_portable_type(Oid type);

/* If they do not, why: the end of a sentence; else NULL. */
extern const char *paxos_expr_type_trouble(Oid type);

/* Is text under this collation ordered alike on every node? */
extern bool paxos_expr_portable_collation(Oid collation);

/*
 * Is it one of the others in pg_catalog, which initdb and pg_import_system_collations() create?  Nodes find it by its
 * name.  Its OID differs between them, and so may its order.
 */
extern bool paxos_is_system_collation(Oid collation);

/* Expressions within expressions. */
#define PAXOS_EXPR_DEPTH 100

/* Operands of AND, OR, COALESCE, GREATEST and LEAST; branches of CASE. */
#define PAXOS_EXPR_OPERANDS 1000

/* May a command that is read call it?  *proc is a copy of what it is. */
extern bool paxos_expr_readable_function(Oid function, FormData_pg_proc *proc);

/* Is a value of the one type a value of the other, bit by bit? */
extern bool paxos_expr_same_bits(Oid from, Oid to);

/* Is text of the one type input of the other, and looks neither at a setting? */
extern bool paxos_expr_via_text(Oid from, Oid to);

/* Is it regclass, or another type whose values are OIDs that are written as names? */
extern bool paxos_expr_is_object_name(Oid type);

#endif /* PAXOS_VALUES_EXPRESSION_RULES_H */
