/*
 * ordered_apply.h
 *	  Executes the statements about ordered sequences (sequences/ordered_apply.c).
 */
#ifndef PAXOS_SEQUENCES_ORDERED_APPLY_H
#define PAXOS_SEQUENCES_ORDERED_APPLY_H

#include "nodes/nodes.h"

#include "command/command.h"

/* A command has this among its settings if its new sequences are ordered.  The value is their seed. */
#define PAXOS_ORDERED_SEED_SETTING "ordered sequences"

/* 0 if it has none. */
extern uint64 paxos_ordered_seed_of(const PaxosDdlOp *op);

/*
 * Returns false if the statement is not one of sequences/ordered_deparse.c.  'subject' is the sequence or
 * table that the surrounding command is about, or InvalidOid.
 */
extern bool paxos_ordered_apply(Node *statement, Oid subject);

#endif /* PAXOS_SEQUENCES_ORDERED_APPLY_H */
