/*
 * unpublished.h
 *	  The extension's own tables are in no publication, and no slot gets their changes (logical/unpublished.c).
 */
#ifndef PAXOS_LOGICAL_UNPUBLISHED_H
#define PAXOS_LOGICAL_UNPUBLISHED_H

#include "nodes/primnodes.h"

struct LogicalDecodingContext;
struct XLogRecordBuffer;

/* rm_decode of a resource manager. */
typedef void PaxosDecodeRecord(struct LogicalDecodingContext *decoding,
							   struct XLogRecordBuffer *record);

/* Puts the filter in front of the output plugin, unless it is there. */
extern void paxos_unpublished_filter(struct LogicalDecodingContext *decoding);

/* For a call of pg_get_publication_tables() that is being planned. */
extern void paxos_unpublished_replace(FuncExpr *call);

/* Raises 22023 if this is a statement that adds such a table to a publication. */
extern void paxos_unpublished_check(const Node *stmt);

#endif /* PAXOS_LOGICAL_UNPUBLISHED_H */
