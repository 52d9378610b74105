/*
 * pending_rows.c
 *	  The learner maintains pending indexes (tables/pending_index.c), but they decide nothing.
 *
 * A row may not fit a pending index: it is a duplicate, is too large, or makes an expression fail.  Other nodes may
 * not have the index, and store the row.  So it is the index that gives way.  The error is no result of the command,
 * the index is given up, and the slot is retried.  A complete pending index therefore proves that the table's rows
 * allow it, and CREATE INDEX can adopt it at its slot with the same result as if it had built it there.
 *
 * State: the index that has failed.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/sysattr.h"
#include "executor/executor.h"
#include "utils/rel.h"

#include "apply/pending_rows.h"
#include "tables/pending_index.h"

/* The index into which a row is being inserted.  An error leaves it set. */
static Oid inserting_into = InvalidOid;

void
paxos_pending_set_apart(PaxosApplyTable *t)
{
	ResultRelInfo *all = t->result;
	int n = 0;

	for (int i = 0; i < all->ri_NumIndices; i++)
	{
		Relation index = all->ri_IndexRelationDescs[i];
		IndexInfo *info = all->ri_IndexRelationInfo[i];
		ResultRelInfo *to = all;
		int at = 0;

		if (paxos_index_is_pending(RelationGetRelid(index)))
		{
			to = memcpy(palloc(sizeof(*all)), all, sizeof(*all));
			to->ri_NumIndices = 1;
			to->ri_IndexRelationDescs = palloc(sizeof(Relation));
			to->ri_IndexRelationInfo = palloc(sizeof(IndexInfo *));
			t->pending = lappend(t->pending, to);
		}
		else
			at = n++;
		to->ri_IndexRelationDescs[at] = index;
		to->ri_IndexRelationInfo[at] = info;
	}
	all->ri_NumIndices = n;
}

void
paxos_pending_close(PaxosApplyTable *t)
{
	ListCell *lc;

	foreach (lc, t->pending)
		ExecCloseIndices(lfirst(lc));
}

void
paxos_pending_insert(PaxosApply *apply, PaxosApplyTable *t, TupleTableSlot *row, bool update,
					 PaxosUpdateIndexes which)
{
	ListCell *lc;

	foreach (lc, t->pending)
	{
		ResultRelInfo *one = lfirst(lc);

		inserting_into = RelationGetRelid(one->ri_IndexRelationDescs[0]);
		(void) PaxosInsertIndexTuples(one, row, apply->estate, update, false, which);
		inserting_into = InvalidOid;
	}
}

bool
paxos_pending_failed(void)
{
	return OidIsValid(inserting_into);
}

Oid
paxos_pending_take_failed(void)
{
	Oid index = inserting_into;

	inserting_into = InvalidOid;
	return index;
}

Bitmapset *
paxos_key_columns_without_pending(Relation rel)
{
	Bitmapset *columns = NULL;
	ListCell *lc;

	foreach (lc, RelationGetIndexList(rel))
	{
		Relation index = index_open(lfirst_oid(lc), AccessShareLock);
		bool is_key = index->rd_index->indisunique &&
					  heap_attisnull(index->rd_indextuple, Anum_pg_index_indexprs, NULL) &&
					  heap_attisnull(index->rd_indextuple, Anum_pg_index_indpred, NULL) &&
					  !paxos_index_is_pending(lfirst_oid(lc));

		for (int i = 0; is_key && i < IndexRelationGetNumberOfKeyAttributes(index); i++)
			columns = bms_add_member(columns, index->rd_index->indkey.values[i] -
												  FirstLowInvalidHeapAttributeNumber);
		index_close(index, AccessShareLock);
	}
	return columns;
}
