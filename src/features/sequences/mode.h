/*
 * mode.h
 *	  How sequences become ordered or interleaved (sequences/mode.c).
 */
#ifndef PAXOS_SEQUENCES_MODE_H
#define PAXOS_SEQUENCES_MODE_H

#include "command/command.h"
#include "sequences/ordered_catalog.h"

/* If paxos.sequences is "ordered", let the sequences that this command creates be so. */
extern void paxos_sequence_mode_of_new(PaxosDdlOp *op);

/*
 * Changes the mode of a replicated sequence on all nodes.  Returns false if it had that mode.  Takes effect
 * at once, so the transaction must not have used the sequence or its table.
 */
extern bool paxos_sequence_set_mode(Oid relid, bool ordered);

/* Makes all replicated sequences ordered.  If a member does not answer, that is a warning. */
extern void paxos_sequences_make_ordered(void);

/* The position of a sequence that was interleaved: after the numbers of all members. */
extern px_sequence_position paxos_sequence_gather(const PaxosOrdered *sequence);

/* Before a write set is proposed: append the positions of the sequences that it has restarted. */
extern void paxos_sequence_publish_positions(void);

#endif /* PAXOS_SEQUENCES_MODE_H */
