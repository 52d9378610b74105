/*
 * index_values.c
 *	  The values that indexes and partition keys compute from existing rows.
 *
 * A conversion keeps the origin's indexes and partitions as they are.  But from then on their functions run with fixed
 * settings (gate/index_function.c).  A function that is declared immutable, and yet depends on TimeZone, would no longer
 * agree with the index.  The origin would miss rows, and other nodes could fail to build the index.  So the dry run
 * computes the values in both ways, and compares their digests (convert/obstacles.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/table.h"
#include "access/tableam.h"
#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "common/hashfn.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/datum.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/partcache.h"
#include "utils/rel.h"

#include "convert/index_values.h"

bool
paxos_index_values_are_stored(const PaxosCodeUser *user)
{
	return user->called != NIL && user->address.classId == RelationRelationId &&
		   get_rel_relkind(user->address.objectId) != RELKIND_PARTITIONED_INDEX;
}

static uint64
add_values(uint64 digest, List *expressions, ExprContext *econtext)
{
	ListCell *lc;

	foreach (lc, expressions)
	{
		ExprState *state = lfirst(lc);
		bool isnull;
		Datum value = ExecEvalExpr(state, econtext, &isnull);
		int16 length;
		bool by_value;

		get_typlenbyval(exprType((Node *) state->expr), &length, &by_value);
		digest = hash_combine64(digest, isnull ? 0 : datum_image_hash(value, by_value, length));
	}
	return digest;
}

/* Of the expressions, for the rows that satisfy the condition.  The order of the rows counts. */
static uint64
scan_values(Relation table, List *condition, List *expressions, Snapshot snapshot)
{
	EState *estate = CreateExecutorState();
	ExprContext *econtext = GetPerTupleExprContext(estate);
	ExprState *qual = ExecPrepareQual(condition, estate);
	List *states = ExecPrepareExprList(expressions, estate);
	TupleTableSlot *row = table_slot_create(table, NULL);
	TableScanDesc scan = table_beginscan_strat(table, snapshot, 0, NULL, true, false);
	uint64 digest = 0;

	econtext->ecxt_scantuple = row;
	while (table_scan_getnextslot(scan, ForwardScanDirection, row))
	{
		MemoryContext old = MemoryContextSwitchTo(econtext->ecxt_per_tuple_memory);
		bool qualifies = ExecQual(qual, econtext);

		digest = hash_combine64(digest, qualifies);
		if (qualifies)
			digest = add_values(digest, states, econtext);
		MemoryContextSwitchTo(old);
		ResetExprContext(econtext);
		CHECK_FOR_INTERRUPTS();
	}
	table_endscan(scan);
	ExecDropSingleTupleTableSlot(row);
	FreeExecutorState(estate);
	return digest;
}

static uint64
digest_of_index(Relation table, Oid index_id, Snapshot snapshot)
{
	Relation index = index_open(index_id, AccessShareLock);
	uint64 digest = scan_values(table, RelationGetIndexPredicate(index),
								RelationGetIndexExpressions(index), snapshot);

	index_close(index, AccessShareLock);
	return digest;
}

static uint64
digest_of_partitions(Oid parent, Snapshot snapshot)
{
	uint64 digest = 0;
	ListCell *lc;

	foreach (lc, find_all_inheritors(parent, AccessShareLock, NULL))
	{
		Relation partition = table_open(lfirst_oid(lc), NoLock);

		if (partition->rd_rel->relkind == RELKIND_RELATION)
			digest = hash_combine64(
				digest, scan_values(partition, RelationGetPartitionQual(partition), NIL, snapshot));
		table_close(partition, NoLock);
	}
	return digest;
}

uint64
paxos_index_values_digest(const PaxosCodeUser *user, Snapshot snapshot)
{
	Relation table = table_open(user->table, AccessShareLock);
	int nest_level = NewGUCNestLevel();
	Oid caller;
	int security;
	uint64 digest;

	GetUserIdAndSecContext(&caller, &security);
	SetUserIdAndSecContext(table->rd_rel->relowner,
						   security | SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
	digest = user->address.objectId == user->table
				 ? digest_of_partitions(user->table, snapshot)
				 : digest_of_index(table, user->address.objectId, snapshot);
	AtEOXact_GUC(false, nest_level);
	SetUserIdAndSecContext(caller, security);
	table_close(table, AccessShareLock);
	return digest;
}
