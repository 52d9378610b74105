/*
 * ordered_deparse.h
 *	  The state of ordered sequences as statements (sequences/ordered_deparse.c).
 */
#ifndef PAXOS_SEQUENCES_ORDERED_DEPARSE_H
#define PAXOS_SEQUENCES_ORDERED_DEPARSE_H

#include "sequences/ordered_catalog.h"

/* A command for the range of a sequence. */
extern char *paxos_deparse_range_command(uint64 id, const px_range_command *command);

/* The position at the end of a transaction that has restarted the sequence. */
extern char *paxos_deparse_ordered_restart(uint64 id, px_sequence_position position);

/* A change of mode.  'start' is the START of a column's sequence on all nodes. */
extern char *paxos_deparse_sequence_mode(Oid relid, bool ordered, int64 start);

/* For a snapshot: the catalog row and the options.  NULL if the sequence is not ordered. */
extern char *paxos_deparse_ordered(Oid relid);

#endif /* PAXOS_SEQUENCES_ORDERED_DEPARSE_H */
