/*
 * lock_key.c
 *	  The keys by which rows and unique values are locked across nodes.
 *
 * A key is a digest of the table's number and of a row's values in one unique index.  A row is locked by its key
 * in the primary key, or else by its identity (tables/row_identity.c).  Unlike the keys of write sets (tables/row_key.c), which are a stored format, these
 * evaluate index expressions and predicates, so that unrelated rows do not wait for each other.
 *
 * Equal values must give equal keys on every node.  A column is left out if that is not certain: because of its
 * type or its operator class, or because an exclusion constraint does not compare it with =.  More rows then share a
 * key, which costs waits only.
 *
 * State: what is known about the tables of the running transaction.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/relscan.h"
#include "access/sysattr.h"
#include "access/transam.h"
#include "catalog/index.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/typcache.h"

#include "base/compat.h"
#include "base/digest.h"
#include "base/invalidation.h"
#include "base/once.h"
#include "row_locks/lock_key.h"
#include "tables/row_identity.h"
#include "tables/row_key.h"
#include "tables/setting_use.h"
#include "tables/stored_tree.h"
#include "tables/table.h"

/* For the expressions and the predicate of an index.  All of it is in the memory of 'estate'. */
typedef struct Evaluator
{
	EState *estate;
	IndexInfo info;
	ExprState *predicate;
} Evaluator;

typedef struct KeyIndex
{
	Oid oid;
	IndexInfo *info;
	Evaluator *idle; /* or NULL */
	bool deferrable;
	int settings;       /* on which its expressions depend */
	Bitmapset *columns; /* as paxos_key_columns() has them */
	Bitmapset
		*named; /* by its expressions as they are stored; simplifying them depends on privileges */
	Oid type[INDEX_MAX_KEYS]; /* InvalidOid: the column is left out */
} KeyIndex;

struct PaxosLockKeys
{
	struct PaxosLockKeys *next;
	Oid relid;
	bool stale;
	int64 table_id; /* 0: its rows are not locked */
	bool has_primary;
	PaxosIdentity *identity; /* NULL if it has a primary key */
	int n;
	KeyIndex *indexes;
	Bitmapset *columns; /* as paxos_key_columns() has them */
	TupleTableSlot *slot;
};

static MemoryContext context = NULL;
static MemoryContextCallback context_gone;
static PaxosLockKeys *known = NULL;

static void
forget_all(void *arg)
{
	context = NULL;
	known = NULL;
}

static void
invalidate(Datum arg, Oid relid)
{
	for (PaxosLockKeys *keys = known; keys != NULL; keys = keys->next)
		keys->stale |= !OidIsValid(relid) || keys->relid == relid;
}

static void
make_context(void)
{
	PAXOS_ONCE(paxos_register_relcache_callback(invalidate));
	context = TopTransactionContext;
	context_gone.func = forget_all;
	MemoryContextRegisterResetCallback(context, &context_gone);
}

static Oid
comparable_type(Relation index, int column, Oid type)
{
	Oid collation = index->rd_indcollation[column];

	if (!paxos_key_opclass_is_built_in(index, column) ||
		(OidIsValid(collation) && !get_collation_isdeterministic(collation)))
		return InvalidOid;
	type = index->rd_opcintype[column] == BPCHAROID ? BPCHAROID : getBaseType(type);
	return paxos_key_tells_apart(type) ? type : InvalidOid;
}

/*
 * Further types for exclusion constraints, whose keys need not agree with those of certification.  Their hashes
 * contain no OID, and are the same in all versions of PostgreSQL, because hash partitioning depends on that.
 */
static bool
has_portable_hash(Oid type)
{
	switch (type)
	{
		case CIDROID:
		case INETOID:
		case INTERVALOID:
		case JSONBOID:
		case MACADDR8OID:
		case MACADDROID:
		case OIDOID:
		case TIMETZOID:
			return true;
		default:
			return type < FirstNormalObjectId && (type_is_range(type) || type_is_multirange(type));
	}
}

static uint64
fold_value(uint64 digest, Oid type, Datum value)
{
	FmgrInfo *hash;

	if (!has_portable_hash(type))
		return paxos_key_fold(digest, type, value);
	hash = &lookup_type_cache(type, TYPECACHE_HASH_EXTENDED_PROC_FINFO)->hash_extended_proc_finfo;
	return paxos_digest_fold(digest, DatumGetUInt64(FunctionCall2(hash, value, UInt64GetDatum(0))));
}

/* The operator decides which rows conflict, whatever the operator class. */
static Oid
excluded_type(Oid op, Oid collation, Oid type)
{
	type = getBaseType(type);
	if (op >= FirstNormalObjectId || !(paxos_key_tells_apart(type) || has_portable_hash(type)) ||
		(OidIsValid(collation) && !get_collation_isdeterministic(collation)))
		return InvalidOid;
	return op == lookup_type_cache(type, TYPECACHE_EQ_OPR)->eq_opr ? type : InvalidOid;
}

static void
describe_index(KeyIndex *k, Relation rel, Relation index)
{
	IndexInfo *info = BuildIndexInfo(index);
	int expression = 0;

	k->oid = RelationGetRelid(index);
	k->info = info;
	k->settings = info->ii_Expressions != NIL || info->ii_Predicate != NIL
					  ? paxos_settings_of_index(index)
					  : 0;
	k->columns = paxos_key_columns(NULL, index);
	if (info->ii_Expressions != NIL)
		pull_varattnos(paxos_index_expressions(k->oid), 1, &k->named);
	k->deferrable = !index->rd_index->indimmediate;
	for (int i = 0; i < info->ii_NumIndexKeyAttrs; i++)
	{
		AttrNumber attnum = info->ii_IndexAttrNumbers[i];
		Oid type;

		if (attnum > 0)
			type = TupleDescAttr(RelationGetDescr(rel), attnum - 1)->atttypid;
		else if (expression < list_length(info->ii_Expressions))
			type = exprType(list_nth(info->ii_Expressions, expression++));
		else
			elog(ERROR, "too few expressions in index \"%s\"", RelationGetRelationName(index));
		if (info->ii_ExclusionOps == NULL)
			k->type[i] = comparable_type(index, i, type);
		else
			k->type[i] = excluded_type(info->ii_ExclusionOps[i], index->rd_indcollation[i], type);
	}
}

static void
describe(PaxosLockKeys *keys, Relation rel)
{
	List *indexes = RelationGetIndexList(rel);
	Oid primary = PaxosPrimaryKeyIndex(rel);
	ListCell *lc;

	keys->has_primary = OidIsValid(primary);
	if (keys->has_primary)
		indexes = lcons_oid(primary, list_delete_oid(indexes, primary));
	else
		keys->identity = paxos_identity_of(rel, keys->table_id);
	keys->indexes = palloc0(sizeof(KeyIndex) * Max(list_length(indexes), 1));
	foreach (lc, indexes)
	{
		Relation index = index_open(lfirst_oid(lc), AccessShareLock);

		if (index->rd_index->indisunique || index->rd_index->indisexclusion)
		{
			describe_index(&keys->indexes[keys->n], rel, index);
			keys->columns = bms_add_members(keys->columns, keys->indexes[keys->n++].columns);
		}
		index_close(index, AccessShareLock);
	}

	/* A copy of the descriptor is not pinned, so the slot need not be dropped. */
	keys->slot = MakeSingleTupleTableSlot(CreateTupleDescCopyConstr(RelationGetDescr(rel)),
										  &TTSOpsBufferHeapTuple);
}

PaxosLockKeys *
paxos_lock_keys(Relation rel)
{
	PaxosLockKeys *keys = known;
	MemoryContext old;

	while (keys != NULL && (keys->relid != RelationGetRelid(rel) || keys->stale))
		keys = keys->next;
	if (keys != NULL)
		return keys->table_id != 0 ? keys : NULL;

	if (context == NULL)
		make_context();
	old = MemoryContextSwitchTo(context);
	keys = palloc0(sizeof(PaxosLockKeys));
	keys->relid = RelationGetRelid(rel);
	keys->table_id = paxos_table_id(keys->relid);
	if (PaxosTableIsKept(keys->table_id) || px_number_is_open(keys->table_id))
		keys->table_id = 0;
	if (keys->table_id != 0)
		describe(keys, rel);
	MemoryContextSwitchTo(old);
	keys->next = known;
	known = keys;
	return keys->table_id != 0 ? keys : NULL;
}

int64
paxos_lock_keys_table_id(const PaxosLockKeys *keys)
{
	return keys->table_id;
}

int
paxos_lock_keys_count(const PaxosLockKeys *keys)
{
	return keys->n;
}

bool
paxos_lock_keys_have_primary(const PaxosLockKeys *keys)
{
	return keys->has_primary;
}

bool
paxos_lock_keys_use(const PaxosLockKeys *keys, AttrNumber attnum)
{
	return bms_is_member(attnum - FirstLowInvalidHeapAttributeNumber, keys->columns) ||
		   bms_is_member(-FirstLowInvalidHeapAttributeNumber, keys->columns);
}

bool
paxos_lock_keys_change(const PaxosLockKeys *keys, TupleTableSlot *before, TupleTableSlot *after)
{
	return paxos_key_columns_differ(keys->columns, before, after);
}

bool
paxos_lock_key_is_affected(const PaxosLockKeys *keys, int index, TupleTableSlot *before,
						   TupleTableSlot *after)
{
	const KeyIndex *k = &keys->indexes[index];

	/* Other nodes delete and insert the row, and so meet the duplicates that a deferred constraint tolerates. */
	return k->deferrable || paxos_key_columns_differ(k->columns, before, after);
}

bool
paxos_lock_key_is_exact(const PaxosLockKeys *keys, int index)
{
	const KeyIndex *k = &keys->indexes[index];

	for (int i = 0; i < k->info->ii_NumIndexKeyAttrs; i++)
	{
		if (!OidIsValid(k->type[i]))
			return false;
	}
	return !k->deferrable && k->info->ii_ExclusionOps == NULL;
}

static bool
has_key_column(const IndexInfo *info, AttrNumber attnum)
{
	for (int i = 0; i < info->ii_NumIndexKeyAttrs; i++)
	{
		if (info->ii_IndexAttrNumbers[i] == attnum)
			return true;
	}
	return false;
}

bool
paxos_lock_keys_all_have(const PaxosLockKeys *keys, const AttrNumber *columns, int n)
{
	for (int index = 0; index < keys->n; index++)
	{
		for (int i = 0; i < n; i++)
		{
			if (!has_key_column(keys->indexes[index].info, columns[i]))
				return false;
		}
		if (!paxos_lock_key_is_exact(keys, index))
			return false;
	}
	return true;
}

bool (*paxos_number_is_drawn_hook)(Relation rel, AttrNumber attnum, int64 number) = NULL;

static bool
is_drawn(Relation rel, TupleTableSlot *row, AttrNumber attnum, Oid type)
{
	bool isnull;
	Datum value;

	if (attnum <= 0 || (type != INT2OID && type != INT4OID && type != INT8OID))
		return false;
	value = slot_getattr(row, attnum, &isnull);
	return !isnull && paxos_number_is_drawn_hook(rel, attnum,
												 type == INT2OID   ? DatumGetInt16(value)
												 : type == INT4OID ? DatumGetInt32(value)
																   : DatumGetInt64(value));
}

bool
paxos_lock_key_is_drawn(const PaxosLockKeys *keys, int index, Relation rel, TupleTableSlot *row)
{
	const KeyIndex *k = &keys->indexes[index];

	if (paxos_number_is_drawn_hook == NULL || k->info->ii_ExclusionOps != NULL)
		return false;
	for (int i = 0; i < k->info->ii_NumIndexKeyAttrs; i++)
	{
		if (is_drawn(rel, row, k->info->ii_IndexAttrNumbers[i], k->type[i]))
			return true;
	}
	return false;
}

TupleTableSlot *
paxos_lock_keys_slot(PaxosLockKeys *keys)
{
	return keys->slot;
}

/* Not before it is used, because it needs privileges that a role which only locks the row can lack. */
static Evaluator *
make_evaluator(const IndexInfo *info)
{
	MemoryContext old = MemoryContextSwitchTo(CurTransactionContext);
	EState *estate = CreateExecutorState();
	Evaluator *e = MemoryContextAlloc(estate->es_query_cxt, sizeof(Evaluator));

	MemoryContextSwitchTo(old);
	*e = (Evaluator){estate, *info, ExecPrepareQual(info->ii_Predicate, estate)};
	return e;
}

/*
 * Returns false if the row is not in the index.
 *
 * The state of an expression cannot be used again after an error.  So while it is in use, it belongs to the current
 * subtransaction, and the index does not refer to it.
 */
static bool
index_values(KeyIndex *k, TupleTableSlot *row, Datum *values, bool *isnull)
{
	Evaluator *e;
	ExprContext *econtext;
	int message_level = client_min_messages;
	int nest_level;
	bool indexed;

	if (k->info->ii_Expressions == NIL && k->info->ii_Predicate == NIL)
	{
		FormIndexDatum(k->info, row, NULL, values, isnull);
		return true;
	}
	nest_level = paxos_settings_fix(k->settings);
	e = k->idle != NULL ? k->idle : make_evaluator(k->info);
	k->idle = NULL;
	MemoryContextSetParent(e->estate->es_query_cxt, CurTransactionContext);

	econtext = GetPerTupleExprContext(e->estate);
	ResetExprContext(econtext);
	econtext->ecxt_scantuple = row;

	/* PostgreSQL does not evaluate them for an old row, whose values a warning could quote. */
	client_min_messages = ERROR;
	PG_TRY();
	{
		indexed = ExecQual(e->predicate, econtext);
		if (indexed)
			FormIndexDatum(&e->info, row, e->estate, values, isnull);
	}
	PG_FINALLY();
	{
		client_min_messages = message_level;
	}
	PG_END_TRY();

	MemoryContextSetParent(e->estate->es_query_cxt, context);
	k->idle = e;
	paxos_settings_restore(nest_level);
	return indexed;
}

static uint64
key_of_values(const PaxosLockKeys *keys, const KeyIndex *k, const Datum *values, const bool *isnull)
{
	uint64 digest = paxos_digest_fold(0, (uint64) keys->table_id);

	/* All expressions have the column number 0. */
	for (int i = bms_next_member(k->named, -1); i >= 0; i = bms_next_member(k->named, i))
		digest = paxos_digest_fold(digest, (uint64) i);
	for (int i = 0; i < k->info->ii_NumIndexKeyAttrs; i++)
	{
		if (isnull[i] && !k->info->ii_NullsNotDistinct)
			return 0;
		digest = paxos_digest_fold(digest, (uint16) k->info->ii_IndexAttrNumbers[i]);
		if (!isnull[i] && OidIsValid(k->type[i]))
			digest = fold_value(digest, k->type[i], values[i]);
	}
	return Max(digest, 1);
}

static uint64
compute_key(PaxosLockKeys *keys, int index, TupleTableSlot *row)
{
	KeyIndex *k = &keys->indexes[index];
	Datum values[INDEX_MAX_KEYS];
	bool isnull[INDEX_MAX_KEYS];

	return index_values(k, row, values, isnull) ? key_of_values(keys, k, values, isnull) : 0;
}

/* The executor calls the access method in the memory of the whole query. */
static MemoryContext
per_key(void)
{
	static MemoryContext memory = NULL;

	if (memory == NULL)
		memory = AllocSetContextCreate(TopMemoryContext, "paxos lock key", ALLOCSET_SMALL_SIZES);
	return memory;
}

/* Index -1 stands for the row's identity. */
uint64
paxos_lock_key(PaxosLockKeys *keys, int index, TupleTableSlot *row)
{
	MemoryContext old = MemoryContextSwitchTo(per_key());
	uint64 key =
		index < 0 ? paxos_identity_key(keys->identity, row) : compute_key(keys, index, row);

	MemoryContextReset(MemoryContextSwitchTo(old));
	return key;
}

uint64
paxos_lock_key_of_search(const PaxosLockKeys *keys, IndexScanDesc search)
{
	MemoryContext old = MemoryContextSwitchTo(per_key());
	uint64 key = 0;

	for (int i = 0; i < keys->n; i++)
	{
		const KeyIndex *k = &keys->indexes[i];
		Datum values[INDEX_MAX_KEYS];
		bool isnull[INDEX_MAX_KEYS];

		if (k->oid != RelationGetRelid(search->indexRelation) ||
			k->info->ii_NumIndexKeyAttrs != search->numberOfKeys)
			continue;
		for (int column = 0; column < search->numberOfKeys; column++)
		{
			values[column] = search->keyData[column].sk_argument;
			isnull[column] = (search->keyData[column].sk_flags & SK_ISNULL) != 0;
		}
		key = key_of_values(keys, k, values, isnull);
	}
	MemoryContextReset(MemoryContextSwitchTo(old));
	return key;
}

uint64
paxos_lock_key_of_row(PaxosLockKeys *keys, TupleTableSlot *row)
{
	return paxos_lock_key(keys, keys->has_primary ? 0 : -1, row);
}

bool
paxos_lock_key_is_content(const PaxosLockKeys *keys, TupleTableSlot *row)
{
	return !keys->has_primary && !paxos_identity_columns(keys->identity, row)->unique;
}
