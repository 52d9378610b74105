/*
 * catalog.h
 *	  Sequences that every node has: each node draws numbers of its own from them.
 */
#ifndef PAXOS_SEQUENCES_CATALOG_H
#define PAXOS_SEQUENCES_CATALOG_H

#include "catalog/objectaddress.h"
#include "catalog/pg_sequence.h"
#include "nodes/nodes.h"
#include "nodes/parsenodes.h"

#include "core/px_sequence.h"

/* A sequence has just been created from a replicated definition.  Keeps the next function from misreading its INCREMENT. */
extern void paxos_sequence_created(Oid sequence);

/* A sequence has just become replicated.  It is ordered if the command says so, and else interleaved. */
extern void paxos_sequence_spread(Oid sequence);

/* The same for that of a column.  In a new table it begins at START. */
extern void paxos_sequence_adopt_column(Oid sequence, bool new_table);

/*
 * Interleave the sequence of a column, which counts up by one.  It starts at this node's first
 * number not below 'start', and continues at the first not below 'least'.
 */
extern void paxos_sequence_spread_column(Oid sequence, int64 start, int64 least);

/* It is altered to this definition, and goes on where it was. */
extern void paxos_sequence_become(Oid sequence, const CreateSeqStmt *definition);

/* It is changed by a statement of a command: such a definition, or RESTART. */
extern void paxos_sequence_change(const ObjectAddress *object, Node *stmt);

/* A change of mode, at its slot.  'start' becomes START. */
extern void paxos_sequence_to_ordered(Oid sequence, int64 start);
extern void paxos_sequence_to_interleaved(Oid sequence);

/*
 * ALTER SEQUENCE on this node.  The second takes no RESTART, and does not check the position against new
 * bounds, because it differs between nodes.
 */
extern void paxos_sequence_alter(Oid sequence, List *options);
extern void paxos_sequence_alter_in_place(Oid sequence, List *options);
extern List *paxos_sequence_option_list(const FormData_pg_sequence *s);

/*
 * Before the sequence gets another type.  PostgreSQL checks START and the position against the new bounds, but they
 * differ between nodes.  So they are moved within the bounds, and a sequence that has passed its new end is exhausted.
 */
extern void paxos_sequence_fit_type(Oid sequence, Oid type);

/* The default MAXVALUE of an ascending sequence of this type. */
extern int64 paxos_sequence_last_of_type(Oid type);

/* Does every node have a number of its own from 'value' to 'max'? */
extern bool paxos_sequence_leaves_room(int64 value, int64 max);

/* last_value and is_called of the local relation.  A change is not undone by a rollback. */
extern px_sequence_position paxos_sequence_position(Oid sequence);
extern void paxos_sequence_set_position(Oid sequence, px_sequence_position position);

/* The same for readers of an ordered sequence.  Does nothing while a transaction alters it. */
extern void paxos_sequence_show_position(Oid sequence, px_sequence_position position);

/* The position, or the one before if that is the end.  A subscription draws from the relation (sequences/subscriber_defaults.c). */
extern px_sequence_position paxos_sequence_leave_one(Oid sequence, px_sequence_position position);

/* What the catalog says of a sequence. */
extern FormData_pg_sequence paxos_sequence_options(Oid sequence);

/*
 * This node's first number that is not before 'least', in the direction in which the sequence
 * counts; 'by' is what it would count in if there were one node.  False: beyond all numbers.
 */
extern bool paxos_sequence_first_own(int64 start, int64 by, int64 least, int64 *first);

/* What nextval() would give here. */
extern int64 paxos_sequence_next(Oid sequence);

/* Go on at this node's first number that is not before 'least'; never back.  It is locked. */
extern void paxos_sequence_raise(Oid sequence, int64 least);

/* The same of a sequence that is spread; false: it has none left. */
extern bool paxos_sequence_own_from(const FormData_pg_sequence *s, int64 least, int64 *first);

/* What a sequence would count in if there were one node. */
extern int64 paxos_sequence_step(int64 increment);

#endif /* PAXOS_SEQUENCES_CATALOG_H */
