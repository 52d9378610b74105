/*
 * row.h
 *	  The blocks that the change of one row will read (prefetch/row.c).
 */
#ifndef PAXOS_PREFETCH_ROW_H
#define PAXOS_PREFETCH_ROW_H

#include "command/command.h"
#include "prefetch/look.h"

/* What has been requested last. */
typedef enum PaxosPrefetchStage
{
	PAXOS_PREFETCH_NOTHING,
	PAXOS_PREFETCH_LEAF,
	PAXOS_PREFETCH_HEAP
} PaxosPrefetchStage;

typedef struct PaxosPrefetchRow
{
	int64 table_id;
	int n_key; /* 0: the row is not looked for */
	const PaxosColumn *key;
	int n_values;
	const PaxosColumn *values;
	uint8 given;  /* the 'op' of those values that are known before the slot */
	bool inserts; /* them, if there is no row with the key */
	bool updates; /* such a row with them */
	PaxosPrefetchStage stage;
} PaxosPrefetchRow;

/* The results point into the arguments. */
extern PaxosPrefetchRow paxos_prefetch_row_of_op(const PaxosKeyedOp *op);
extern PaxosPrefetchRow paxos_prefetch_row_of_set(const PaxosWriteSet *body, int number);

/*
 * Reads what has been requested for the row, and requests the blocks to which that leads.  Returns true if these lead to
 * further ones, so that it must be called again.
 */
extern bool paxos_prefetch_row_advance(PaxosLook *look, PaxosPrefetchRow *row);

/* Copies the columns that indexes have into the current memory context, and forgets the others. */
extern void paxos_prefetch_row_keep(PaxosLook *look, PaxosPrefetchRow *row);

#endif /* PAXOS_PREFETCH_ROW_H */
