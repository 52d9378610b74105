/*
 * announce.c
 *	  What a statement is about to do to consensus tables: whether the transaction may, and what the rows of each table are known by.
 *
 * The rows of a partitioned table are those of its partitions, each a table with a number,
 * triggers and keys of its own; a row that an UPDATE moves from one to another is deleted here and
 * inserted there.
 *
 * A transaction that changes permanent local tables, too, is refused unless
 * paxos.local_writes allows it: after a crash between the decision and the commit the
 * learner applies the set, and the local part is lost.  One that changes foreign tables is refused
 * always (writeset/foreign.c), also if it merely locks rows.
 *
 * State: what kinds of tables the transaction has changed.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/parallel.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/partition.h"
#include "catalog/pg_class.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "replicated/stored_form.h"
#include "row_locks/access_method.h"
#include "session/doomed.h"
#include "tables/library.h"
#include "tables/number.h"
#include "tables/object.h"
#include "tables/own_triggers.h"
#include "tables/table.h"
#include "writeset/captured.h"
#include "writeset/cursor_locks.h"

/* Who reads more rows one by one than so many has read the table. */
#define MOST_READ 4096

static bool proposing = false; /* it changes consensus tables, or locks their rows */
static bool changing = false;  /* it changes consensus tables */
static uint64 local = 0;       /* how often it has changed permanent local tables */
static const char *local_hint = NULL;
static bool foreign = false; /* it has changed foreign tables */

/* ---- what the transaction may do ---- */

static void
refuse_mixed(const char *hint)
{
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot change consensus tables and local tables in one transaction"),
					errdetail("If this node crashed during the commit, the changes to consensus "
							  "tables could persist while the others are lost."),
					hint != NULL ? errhint("%s", hint)
								 : errhint("Use two transactions, or a temporary table, or set "
										   "paxos.local_writes to \"allow\".")));
}

static void
refuse_foreign(void)
{
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot change foreign tables in a transaction that changes "
						   "consensus tables or locks their rows"),
					errdetail("The foreign server would commit first, and would keep its "
							  "changes if the transaction then fails."),
					errhint("Use two transactions.")));
}

bool
paxos_is_serializable(void)
{
	return XactIsoLevel == XACT_SERIALIZABLE;
}

bool
paxos_writeset_active(void)
{
	return changing;
}

void
paxos_writeset_check(void)
{
	if (paxos_captured != NULL && paxos_is_doomed() != PAXOS_NOT_DOOMED)
		paxos_doomed_raise();
}

void
paxos_writeset_local_by(const char *hint)
{
	/* An event trigger that keeps a local table must not make all replicated DDL fail. */
	if (paxos_event_trigger_depth > 0)
		return;
	if (changing && paxos_local_writes == PAXOS_LOCAL_REFUSE)
		refuse_mixed(hint);
	if (local == 0)
		local_hint = hint;
	local++;
}

bool
paxos_writeset_take_back_local(void)
{
	if (local != 1)
		return false;
	local = 0;
	return true;
}

void
paxos_writeset_check_local(void)
{
	if (local > 0 && paxos_local_writes == PAXOS_LOCAL_REFUSE)
		refuse_mixed(local_hint);
}

void
paxos_writeset_local(void)
{
	paxos_writeset_local_by(NULL);
}

bool
paxos_capture_local(void)
{
	return local > 0;
}

void
paxos_writeset_foreign(void)
{
	if (proposing || PaxosFenceIsSet())
		refuse_foreign();
	foreign = true;
}

/*
 * The transaction is one that will be proposed.  Locks alone go together with local changes: the
 * log has nothing then that would stand without them.  But not if it is serializable: before it
 * is proposed it leaves what watches over local tables.
 */
void
paxos_capture_begin(bool changes)
{
	bool in_order = false;

	paxos_require_uncertified();
	if (IsParallelWorker() || IsInParallelMode())
		ereport(ERROR, (errcode(ERRCODE_INVALID_TRANSACTION_STATE),
						errmsg("cannot change consensus tables during a parallel operation")));
	paxos_require_tables();
	if (foreign)
		refuse_foreign();
	changes = changes || paxos_is_serializable();
	if (changes)
		paxos_writeset_check_local();
	if (changes && !changing)
	{
		PAXOS_EACH_FEATURE (f, needs_order)
			in_order |= f->needs_order();
	}
	changing = changing || changes;
	proposing = true;
	paxos_capture_make();
	paxos_captured->in_order |= in_order;
	paxos_doomed_register();
	paxos_writeset_check();
}

PaxosCapture *
paxos_capture_for_notifications(void)
{
	if (local > 0 || foreign)
		return NULL;
	paxos_capture_begin(false);
	return paxos_captured;
}

void
paxos_capture_forget(void)
{
	paxos_captured = NULL; /* its memory goes with the transaction's */
	proposing = changing = false;
	foreign = false;
	local = 0;
}

/* ---- tables ---- */

static PaxosCaptureTable *
append_table(Oid relid, int64 table_id)
{
	PaxosCaptureTable *t;

	if (paxos_captured->n_tables == PG_UINT16_MAX)
		ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
						errmsg("too many consensus tables in one transaction")));
	PAXOS_MAKE_ROOM(paxos_captured->n_tables, paxos_captured->tables_room, paxos_captured->tables);
	t = &paxos_captured->tables[paxos_captured->n_tables++];
	memset(t, 0, sizeof(*t));
	t->relid = relid;
	t->table_id = table_id;
	return t;
}

PaxosCaptureTable *
paxos_capture_table(Oid relid)
{
	PaxosCaptureTable *t = paxos_capture_find(relid);

	return t != NULL ? t : append_table(relid, paxos_known_table_id(relid));
}

static void
require_capture(Oid relid)
{
	Relation rel = table_open(relid, NoLock);

	if (!paxos_has_capture_trigger(rel->trigdesc) &&
		!(paxos_reports_row_changes(rel) && paxos_has_backstop(rel->trigdesc)))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("changes of table \"%s\" cannot be captured", get_rel_name(relid)),
						errdetail("Its internal triggers are missing or disabled.")));
	table_close(rel, NoLock);
}

/*
 * The access method is preferred, because it reports a change at once.  But the extension's own tables are also written
 * without triggers, which must not be captured.  And if the handler is replaced during the transaction, the
 * trigger can still have pending events.
 */
static bool
is_captured_by_trigger(Relation rel, int64 table_id, bool so_far)
{
	return paxos_has_capture_trigger(rel->trigdesc) &&
		   (!paxos_reports_row_changes(rel) || PaxosTableIsOwn(table_id) || so_far);
}

/* Stores the numbers of the index's key columns in 'key'. */
static TupleDesc
describe_primary_key(Relation rel, Oid index, AttrNumber *key)
{
	Relation pk = index_open(index, AccessShareLock);
	TupleDesc desc = CreateTemplateTupleDesc(IndexRelationGetNumberOfKeyAttributes(pk));

	for (int i = 0; i < desc->natts; i++)
	{
		key[i] = pk->rd_index->indkey.values[i];
		TupleDescCopyEntry(desc, (AttrNumber) (i + 1), RelationGetDescr(rel), key[i]);
	}
	index_close(pk, NoLock);
	return desc;
}

/*
 * What the table's rows are found and judged by.  It stays so as long as the lock is held
 * under which it was looked up; see described() and paxos_writeset_changes().
 *
 * After an error, outer statements and open cursors go on with the previous description.  Returns the table's entry,
 * which has moved if a function in an index has added others.
 */
static PaxosCaptureTable *
describe(PaxosCaptureTable *t)
{
	int table = (int) (t - paxos_captured->tables);
	Relation rel = table_open(t->relid, AccessShareLock);

	/* It may even have become another consensus table. */
	int64 table_id = t->stale ? paxos_table_id(t->relid) : t->table_id;
	MemoryContext cxt =
		AllocSetContextCreate(CurTransactionContext, "paxos keys", ALLOCSET_SMALL_SIZES);
	MemoryContext old = MemoryContextSwitchTo(cxt);
	PaxosIdentity *identity = NULL;
	TupleDesc key_desc = NULL;
	AttrNumber key[INDEX_MAX_KEYS] = {0};
	PaxosKeys *keys;
	bool has_trigger;
	Oid pk;

	has_trigger = is_captured_by_trigger(rel, table_id, t->has_trigger);
	keys = paxos_keys_of(rel, table_id);
	pk = PaxosPrimaryKeyIndex(rel);
	if (OidIsValid(pk))
		key_desc = describe_primary_key(rel, pk, key);
	else
		identity = paxos_identity_of(rel, table_id);
	MemoryContextSwitchTo(old);
	table_close(rel, NoLock);

	t = &paxos_captured->tables[table];
	if (t->cxt != NULL)
		MemoryContextDelete(t->cxt);
	MemoryContextSetParent(cxt, paxos_captured->cxt);
	t->cxt = cxt;
	t->table_id = table_id;
	t->described_in = GetCurrentSubTransactionId();
	t->stale = false;
	t->has_trigger = has_trigger;
	t->keys = keys;
	t->plain_keys = paxos_keys_are_plain(keys);
	t->pk = pk;
	t->n_key = key_desc != NULL ? key_desc->natts : 0;
	memcpy(t->key, key, sizeof(key));
	t->key_desc = key_desc;
	t->identity = identity;
	return t;
}

/* PostgreSQL simplifies the expressions of unique indexes, which parses users' functions and can execute others. */
void
paxos_capture_describe(PaxosCaptureTable *t)
{
	PaxosPowers before;

	if (t->keys != NULL && !t->stale)
		return;
	before = paxos_restrict_to_owner(
		paxos_object_owner(&(ObjectAddress){RelationRelationId, t->relid, 0}));
	(void) describe(t);
	paxos_give_back(before);
}

static PaxosCaptureTable *
described(Oid relid)
{
	PaxosCaptureTable *t = paxos_capture_table(relid);

	return t->keys == NULL || t->stale ? describe(t) : t;
}

/* ---- changes and locks ---- */

/* The partitioned table at the top of what the relation is part of; itself if it is in none. */
static Oid
top_of(Oid relid)
{
	List *ancestors;

	if (!get_rel_relispartition(relid))
		return relid;
	ancestors = get_partition_ancestors(relid);
	return ancestors == NIL ? relid : llast_oid(ancestors);
}

/*
 * Which partitions of a table a statement changes shows when it does: an INSERT knows the
 * partitioned table only, an UPDATE moves rows to others than it has named.  So what is
 * announced is the whole, and each partition when its first row is changed.
 */
static bool
announce_tree(Oid relid)
{
	MemoryContext old;

	if (get_rel_relkind(relid) != RELKIND_PARTITIONED_TABLE && !get_rel_relispartition(relid))
		return false;
	old = MemoryContextSwitchTo(paxos_captured->cxt);
	paxos_captured->trees = list_append_unique_oid(paxos_captured->trees, top_of(relid));
	MemoryContextSwitchTo(old);
	return true;
}

static void
announce(Oid relid)
{
	PaxosCaptureTable *t = paxos_capture_table(relid);

	if (t->changes)
		return;

	/* its rows may have been locked before: that kept no CREATE INDEX away */
	t = describe(t);
	require_capture(relid);
	t->changes = true;
}

void
paxos_writeset_changes(Oid relid)
{
	paxos_capture_begin(true);
	paxos_cursor_locks_take(relid, RowExclusiveLock);
	paxos_note_emptied();
	if (!announce_tree(relid))
		announce(relid);
	paxos_fix_compression();
}

void
paxos_writeset_locks(Oid relid)
{
	paxos_capture_begin(false);
	paxos_cursor_locks_take(relid, RowShareLock);
	(void) described(relid);
}

void
paxos_writeset_want_all_locks(Oid relid)
{
	paxos_capture_table(relid)->all_locks = true;
}

bool
paxos_writeset_wants_all_locks(Oid relid)
{
	const PaxosCaptureTable *t = paxos_capture_find(relid);

	return t != NULL && t->all_locks;
}

void
paxos_writeset_whole(Oid relid, LOCKMODE mode)
{
	paxos_capture_begin(false);
	paxos_capture_take(paxos_capture_table(relid),
					   mode == ShareLock ? PAXOS_TABLE_SHARE : PAXOS_TABLE_EXCLUSIVE);
}

bool
paxos_writeset_captures(Oid relid)
{
	PaxosCaptureTable *t = paxos_capture_find(relid);

	if (t != NULL && t->changes)
		return true;
	if (paxos_captured == NULL || paxos_captured->trees == NIL ||
		!list_member_oid(paxos_captured->trees, top_of(relid)))
		return false;
	announce(relid);
	return true;
}

bool
paxos_writeset_inserts_need_no_backstop(Oid relid)
{
	const PaxosCaptureTable *t = paxos_capture_find(relid);

	return t != NULL && t->changes && !paxos_is_serializable();
}

bool
paxos_writeset_needs_no_backstop(Oid relid)
{
	return paxos_writeset_inserts_need_no_backstop(relid) && paxos_capture_find(relid)->n_key > 0;
}

void
paxos_capture_other(Oid catalog, int64 table_id, uint64 key, void *bytes, uint32 len)
{
	PaxosCaptureTable *t;

	paxos_capture_begin(true);
	t = paxos_capture_find(catalog);
	if (t == NULL)
		t = append_table(catalog, table_id);
	t->feature = paxos_feature_of_table(table_id);
	t->more_than_new = true;
	paxos_capture_mark();
	paxos_capture_key(key, PAXOS_HOLD_NO_KEY_UPDATE);
	paxos_capture_entry((int) (t - paxos_captured->tables), PAXOS_ROW_PRESENT, bytes, len);
}

PaxosCapture *
paxos_capture_defines(void)
{
	paxos_capture_begin(true);
	paxos_note_emptied();
	return paxos_captured;
}

/* ---- reads of a SERIALIZABLE transaction ---- */

/* A table that the cluster does not know cannot be changed by it.  A new one has the same number as those of other transactions. */
void
paxos_writeset_read_all(Oid relid)
{
	int64 table_id = paxos_table_id(relid);

	if (table_id == 0 || paxos_number_is_open(table_id))
		return;
	/* what changes its rows is told of the keys' own table */
	if (table_id == PAXOS_KV_VERSION_TABLE_ID)
		relid = paxos_table_relid(PAXOS_KV_TABLE_ID);
	paxos_capture_make();
	paxos_capture_table(relid)->hold |= PAXOS_TABLE_READ;
}

bool
paxos_writeset_reads(Oid relid)
{
	int64 table_id = paxos_table_id(relid);

	if (table_id == 0 || table_id == PAXOS_KV_VERSION_TABLE_ID || paxos_number_is_open(table_id))
		return false;
	paxos_capture_make();
	return (described(relid)->hold & PAXOS_TABLE_READ) == 0;
}

static void
read_key(PaxosCaptureTable *t, uint64 key)
{
	if ((t->hold & PAXOS_TABLE_READ) != 0)
		return;
	if (paxos_captured->n_keys[PAXOS_HOLD_READ] >= MOST_READ)
		t->hold |= PAXOS_TABLE_READ;
	else
	{
		t->hold |= PAXOS_TABLE_LOOKED_UP;
		paxos_capture_key(key, PAXOS_HOLD_READ);
	}
}

const PaxosCaptureTable *
paxos_writeset_looks_up(Oid relid)
{
	PaxosCaptureTable *t = paxos_capture_find(relid);

	if (t == NULL || t->keys == NULL)
		elog(ERROR, "a read of table %u was not announced", relid);
	return (t->hold & PAXOS_TABLE_READ) != 0 ? NULL : t;
}

void
paxos_writeset_read_key(Oid relid, uint64 key)
{
	read_key(paxos_capture_find(relid), key);
}

void
paxos_writeset_relies_on(Oid relid, uint64 key, px_slot since)
{
	if (paxos_writeset_reads(relid))
		paxos_writeset_read_key(relid, key);
	if (paxos_captured != NULL && paxos_captured->read_at == 0)
		paxos_captured->read_at = since;
}

bool
paxos_writeset_upserts(Oid relid)
{
	PaxosCaptureTable *t = paxos_capture_find(relid);

	if (t == NULL || t->keys == NULL || !t->plain_keys || paxos_keys_are_deferrable(t->keys))
		return false;
	t->upserts = true;
	return true;
}

void
paxos_writeset_proposes(Oid relid, TupleTableSlot *row)
{
	PaxosCaptureTable *t = paxos_is_serializable() ? paxos_capture_find(relid) : NULL;
	uint64 *keys;
	int n;

	if (t == NULL || !t->upserts)
		return;
	keys = palloc(sizeof(uint64) * paxos_keys_max(t->keys));
	n = paxos_keys_of_row(t->keys, row, keys);
	for (int i = 0; i < n; i++)
		read_key(t, keys[i]);
	pfree(keys);
}
