/*
 * open_table.c
 *	  Consensus tables open over one transaction of the learner, with what is costly to find out about
 *	  them.
 *
 * State: facts about tables, until PostgreSQL says that one has changed.  A crash clears it.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/skey.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "access/tableam.h"
#include "catalog/pg_class.h"
#include "executor/executor.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "apply/execution.h"
#include "apply/new_rows.h"
#include "apply/open_table.h"
#include "apply/pending_rows.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/invalidation.h"
#include "base/version.h"
#include "ddl/catalog/definition.h"
#include "indexes/entry.h"
#include "session/yield.h"
#include "tables/recorded.h"
#include "tables/restriction.h"
#include "tables/row_key.h"
#include "tables/table.h"
#include "values/normal_value.h"

/*
 * ---- what is costly to find out about a table ----
 */

static HTAB *infos = NULL;
static uint64 n_built = 0;
static bool any_struck = false; /* since they were looked through */

/* Of tables that are gone nothing is kept: they may be many.  No table is open. */
static void
drop_struck(void)
{
	HASH_SEQ_STATUS seq;
	PaxosRelInfo *info;

	if (!any_struck)
		return;
	any_struck = false;
	hash_seq_init(&seq, infos);
	while ((info = hash_seq_search(&seq)) != NULL)
	{
		if (info->valid)
			continue;
		if (info->cxt != NULL)
			MemoryContextDelete(info->cxt);
		(void) hash_search(infos, &info->relid, HASH_REMOVE, NULL);
	}
}

static void
forget_infos(void)
{
	HASH_SEQ_STATUS seq;
	PaxosRelInfo *info;

	any_struck = true;
	hash_seq_init(&seq, infos);
	while ((info = hash_seq_search(&seq)) != NULL)
	{
		info->valid = false;
		info->struck = true;
	}
}

static void
relcache_callback(Datum arg, Oid relid)
{
	if (!OidIsValid(relid))
		forget_infos();
	else
	{
		PaxosRelInfo *info = hash_search(infos, &relid, HASH_FIND, NULL);

		if (info != NULL)
		{
			info->valid = false;
			info->struck = any_struck = true;
		}
	}
}

void
paxos_apply_forget(void)
{
	/* the map too: a row put right by hand sends no invalidation */
	paxos_table_forget();
	if (infos != NULL)
		forget_infos();
}

void
paxos_primary_key_scan(Relation pk, ScanKeyData *keys)
{
	for (int i = 0; i < IndexRelationGetNumberOfKeyAttributes(pk); i++)
	{
		Oid op = get_opfamily_member(pk->rd_opfamily[i], pk->rd_opcintype[i], pk->rd_opcintype[i],
									 BTEqualStrategyNumber);

		if (!OidIsValid(op))
			elog(ERROR, "no equality operator for column %d of index %u", i + 1,
				 RelationGetRelid(pk));
		ScanKeyInit(&keys[i], i + 1, BTEqualStrategyNumber, get_opcode(op), (Datum) 0);
		keys[i].sk_collation = pk->rd_indcollation[i];
	}
}

static PaxosRelInfo *
rel_info(Relation rel)
{
	TupleDesc desc = RelationGetDescr(rel);
	Oid relid = RelationGetRelid(rel);
	PaxosRelInfo *info;
	bool found;
	MemoryContext old;
	Relation pk;

	if (infos == NULL)
	{
		HASHCTL ctl = {0};

		ctl.keysize = sizeof(Oid);
		ctl.entrysize = sizeof(PaxosRelInfo);
		ctl.hcxt = TopMemoryContext;
		infos = hash_create("paxos relations", 64, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
		paxos_register_relcache_callback(relcache_callback);
	}
	info = hash_search(infos, &relid, HASH_ENTER, &found);
	if (!found)
	{
		info->valid = false;
		info->cxt = NULL;
	}
	if (info->valid)
		return info;

	if (info->cxt != NULL)
		MemoryContextDelete(info->cxt);
	info->cxt = NULL;
	info->struck = false;
	info->cxt = AllocSetContextCreate(TopMemoryContext, "paxos relation", ALLOCSET_SMALL_SIZES);
	old = MemoryContextSwitchTo(info->cxt);

	info->serial = ++n_built;
	info->owner = rel->rd_rel->relowner;
	info->natts = desc->natts;
	info->has_domain = false;
	info->has_limited_index = paxos_has_limited_index(rel);
	info->columns = palloc0(sizeof(PaxosColumnInfo) * Max(desc->natts, 1));
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);
		PaxosColumnInfo *column = &info->columns[i];
		Oid input;

		if (att->attisdropped)
			continue;
		column->settable = att->attgenerated == '\0';
		column->type = att->atttypid;
		column->typmod = att->atttypmod;
		column->collation = att->attcollation;
		column->base_typmod = att->atttypmod;
		column->base_type = getBaseTypeAndTypmod(att->atttypid, &column->base_typmod);
		column->is_domain = column->base_type != column->type;
		column->text_loses_content = paxos_text_loss(column->type) == PAXOS_LOSES_CONTENT;
		if (column->is_domain && column->settable)
			info->has_domain = true;
		getTypeInputInfo(att->atttypid, &input, &column->ioparam);
		fmgr_info_cxt(input, &column->input, info->cxt);
		getTypeInputInfo(column->base_type, &input, &column->base_ioparam);
		fmgr_info_cxt(input, &column->base_input, info->cxt);
	}

	info->pk_index = PaxosPrimaryKeyIndex(rel);
	pk = OidIsValid(info->pk_index) ? index_open(info->pk_index, RowExclusiveLock) : NULL;
	info->n_key = pk != NULL ? IndexRelationGetNumberOfKeyAttributes(pk) : 0;
	for (int i = 0; i < info->n_key; i++)
		info->key[i] = pk->rd_index->indkey.values[i];
	if (pk != NULL)
		paxos_primary_key_scan(pk, info->scankey);
	info->definition = paxos_definition_of(rel, pk);
	if (pk != NULL)
		index_close(pk, NoLock);
	info->keys = paxos_keys_of(rel, paxos_table_id(relid));
	info->plain_keys = paxos_keys_are_plain(info->keys);
	info->key_columns = RelationGetIndexAttrBitmap(rel, INDEX_ATTR_BITMAP_KEY);
	info->shared_key_columns = paxos_key_columns_without_pending(rel);
	info->only_key = paxos_keys_max(info->keys) == (info->n_key > 0 ? 1 : 0);
	info->recorded = paxos_is_recorded(relid);
	info->triggers = paxos_only_by_writeset(rel);
	info->referred = info->triggers ? paxos_referred_columns(rel) : NULL;

	MemoryContextSwitchTo(old);

	/* Good as long as the table is locked; but not to be kept if an
	 * invalidation arrived meanwhile. */
	info->valid = !info->struck;
	return info;
}

/*
 * ---- relations open over one transaction ----
 */

PaxosApply *
paxos_apply_begin(void)
{
	MemoryContext cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos apply", ALLOCSET_DEFAULT_SIZES);
	MemoryContext old = MemoryContextSwitchTo(cxt);
	PaxosApply *apply = palloc0(sizeof(PaxosApply));

	drop_struck();
	apply->cxt = cxt;
	apply->command_cxt = AllocSetContextCreate(cxt, "paxos command", ALLOCSET_DEFAULT_SIZES);
	apply->estate = CreateExecutorState();
	MemoryContextSwitchTo(old);
	return apply;
}

void
paxos_apply_end(PaxosApply *apply)
{
	ListCell *lc;

	foreach (lc, apply->tables)
	{
		PaxosApplyTable *t = lfirst(lc);

		if (t->follower != NULL)
			paxos_follow_end(t->follower);
		ExecDropSingleTupleTableSlot(t->found);
		ExecDropSingleTupleTableSlot(t->proposed);
		ExecDropSingleTupleTableSlot(t->fresh);
		ExecDropSingleTupleTableSlot(t->other);
		paxos_new_rows_drop(t);
		ExecCloseIndices(t->result);
		paxos_pending_close(t);
		if (t->pk != NULL)
			index_close(t->pk, NoLock);
		table_close(t->rel, NoLock); /* locked to the transaction's end */
	}
	FreeExecutorState(apply->estate);
	MemoryContextDelete(apply->cxt);
}

/* Those of rank 0 can only raise errors that are results, and keep PostgreSQL's order. */
static int
rank_of(const IndexInfo *info)
{
	if (!info->ii_Unique && info->ii_ExclusionOps == NULL)
		return 2;
	return info->ii_Unique && info->ii_Expressions == NIL && info->ii_Predicate == NIL ? 0 : 1;
}

static bool
precedes(Relation a, const IndexInfo *a_info, Relation b, const IndexInfo *b_info)
{
	if (rank_of(a_info) != rank_of(b_info))
		return rank_of(a_info) < rank_of(b_info);
	return rank_of(a_info) != 0 &&
		   strcmp(RelationGetRelationName(a), RelationGetRelationName(b)) < 0;
}

/*
 * A row can fail in several indexes, with an error that is a result in one and with another in the next.  All nodes must
 * meet the same one, but their OIDs have different orders after a snapshot or REINDEX CONCURRENTLY.
 */
static void
sort_indexes(ResultRelInfo *table)
{
	Relation *indexes = table->ri_IndexRelationDescs;
	IndexInfo **infos = table->ri_IndexRelationInfo;

	for (int i = 1; i < table->ri_NumIndices; i++)
	{
		Relation index = indexes[i];
		IndexInfo *info = infos[i];
		int at = i;

		for (; at > 0 && precedes(index, info, indexes[at - 1], infos[at - 1]); at--)
		{
			indexes[at] = indexes[at - 1];
			infos[at] = infos[at - 1];
		}
		indexes[at] = index;
		infos[at] = info;
	}
}

void
paxos_apply_open_indexes(PaxosApply *apply, PaxosApplyTable *t)
{
	MemoryContext old;

	if (t->with_indexes)
		return;
	old = MemoryContextSwitchTo(apply->cxt);
	ExecOpenIndices(t->result, false);
	for (int i = 0; i < t->result->ri_NumIndices; i++)
		paxos_index_entry_prepare(t->result->ri_IndexRelationDescs[i]);
	paxos_pending_set_apart(t);
	if (paxos_execution.version >= PAXOS_VERSION_1_2)
		sort_indexes(t->result);
	t->with_indexes = true;
	MemoryContextSwitchTo(old);
}

PaxosApplyTable *
paxos_apply_open(PaxosApply *apply, int64 table_id, LOCKMODE lock)
{
	Oid relid;
	PaxosApplyTable *t;
	ListCell *lc;
	List *indexes;
	MemoryContext old;

	foreach (lc, apply->tables)
	{
		t = lfirst(lc);
		if (t->table_id != table_id)
			continue;
		if (t->lock < lock)
			(void) paxos_lock_for_apply(RelationGetRelid(t->rel), lock);
		t->lock = Max(t->lock, lock);
		return t;
	}

	relid = paxos_table_relid(table_id);
	if (!OidIsValid(relid))
		return NULL;

	/*
	 * The replicated catalogue has it, so it must be here.  If it is not, this
	 * node is damaged; to answer "no such table" would be this node's own
	 * opinion.
	 */
	if (!paxos_lock_for_apply(relid, lock))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("relation %u of consensus table " INT64_FORMAT " is missing on this node",
						relid, table_id)));

	old = MemoryContextSwitchTo(apply->cxt);
	t = palloc0(sizeof(PaxosApplyTable));
	t->table_id = table_id;
	t->lock = lock;
	t->rel = table_open(relid, NoLock);
	if (!RELKIND_HAS_TABLE_AM(t->rel->rd_rel->relkind) || !paxos_is_consensus_table(relid))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("relation \"%s\" stands for consensus table " INT64_FORMAT
							   " but is not one",
							   RelationGetRelationName(t->rel), table_id)));

	/*
	 * An index can be locked by itself (ALTER INDEX): clear that way too.  PostgreSQL looks at all of
	 * them now and then, also where none is changed.
	 */
	indexes = RelationGetIndexList(t->rel);
	foreach (lc, indexes)
		(void) paxos_lock_for_apply(lfirst_oid(lc), RowExclusiveLock);
	list_free(indexes);

	t->info = rel_info(t->rel);
	t->follower = paxos_follow_begin(t->rel);
	t->result = makeNode(ResultRelInfo);
	InitResultRelInfo(t->result, t->rel, 0, NULL, 0);
	t->result->ri_TrigDesc = NULL; /* see the top of apply/store.c */
	if (OidIsValid(t->info->pk_index))
		t->pk = index_open(t->info->pk_index, NoLock);
	t->found = table_slot_create(t->rel, NULL);
	t->proposed = MakeSingleTupleTableSlot(RelationGetDescr(t->rel), &TTSOpsVirtual);
	t->fresh = MakeSingleTupleTableSlot(RelationGetDescr(t->rel), &TTSOpsVirtual);
	t->other = table_slot_create(t->rel, NULL);
	apply->tables = lappend(apply->tables, t);
	MemoryContextSwitchTo(old);
	return t;
}

static bool
is_read_only(Oid input)
{
	return input == F_INT4IN || input == F_INT8IN || input == F_INT2IN || input == F_TEXTIN ||
		   input == F_VARCHARIN || input == F_BOOLIN || input == F_NUMERIC_IN ||
		   input == F_JSONB_IN;
}

/* An input function may write into its argument, as pgvector's does, and the command's text goes into the digest. */
static Datum
read_copy(FmgrInfo *input, const char *text, Oid ioparam, int32 typmod)
{
	char *copy;
	Datum value;

	if (text == NULL || is_read_only(input->fn_oid))
		return InputFunctionCall(input, unconstify(char *, text), ioparam, typmod);
	copy = pstrdup(text);
	value = InputFunctionCall(input, copy, ioparam, typmod);
	pfree(copy);
	return value;
}

Datum
paxos_column_value(PaxosColumnInfo *column, const PaxosColumn *c)
{
	/* even for NULL: a domain may refuse it */
	return read_copy(&column->input, c->isnull ? NULL : c->text, column->ioparam, column->typmod);
}

Datum
paxos_column_stored_value(PaxosColumnInfo *column, const PaxosColumn *c)
{
	return read_copy(&column->base_input, c->text, column->base_ioparam, column->base_typmod);
}
