/*
 * named_sequences.h
 *	  The sequences of columns that a replicated definition names (ddl/bindings/named_sequences.c).
 */
#ifndef PAXOS_DDL_BINDINGS_NAMED_SEQUENCES_H
#define PAXOS_DDL_BINDINGS_NAMED_SEQUENCES_H

#include "command/command.h"

/* On the origin: the definition uses this sequence; and at the end, those that were noted become an option of the command. */
extern void paxos_named_sequences_note(PaxosDdlOp *op, Oid sequence);
extern void paxos_named_sequences_send(PaxosDdlOp *op);

/* Raises an error if one of their names belongs to another column's sequence on this node. */
extern void paxos_named_sequences_check(const PaxosDdlOp *op);

#endif /* PAXOS_DDL_BINDINGS_NAMED_SEQUENCES_H */
