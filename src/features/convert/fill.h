/*
 * fill.h
 *	  The rows of a table that becomes a consensus table, at its slot, on every node: also
 *	  on the one where they come from.
 */
#ifndef PAXOS_CONVERT_FILL_H
#define PAXOS_CONVERT_FILL_H

#include "replicated/watermark.h"

/* 'again': this node has had the rows in a logged table, so logical decoding must skip them. */
extern void paxos_fill_table(Oid relid, bool again, const PaxosReplicated *r, px_node origin,
							 uint64 set, uint32 n_parts);

#endif /* PAXOS_CONVERT_FILL_H */
