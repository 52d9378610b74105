/*
 * capture.c
 *	  What an ordinary transaction does to consensus tables, noted while it runs
 *	  (architecture.md § 6, protocol.md § 6).
 *
 * Owns: what such a transaction may do, as statements announce it; what is captured of
 * it; what of that a rolled-back savepoint takes back.  Not its business: how the set is
 * put together, proposed and committed (writeset/propose.c).
 *
 * Changes are reported by the access method, or by an AFTER ROW trigger (tables/own_triggers.c): see
 * is_captured_by_trigger().  What is captured are primary keys, not rows.  The row is looked up when
 * the set is put together, by its key, as this transaction sees it last: there or not, and how.  So
 * the order in which triggers fire does not matter, savepoints are easy, and large rows cost nothing
 * before the commit.
 * Besides, the keys (tables/row_key.h) of every row before and after each change: by them the
 * set is judged.
 *
 * Rows that were locked without being changed (row_locks/locking_clause.c) are in the set by their
 * key and the lock's strength; so are tables that were locked as a whole.  A
 * transaction that has locked, and changed nothing, goes through the log all the same:
 * it is told at its COMMIT whether nobody else changed what it had locked.
 *
 * What a rolled-back savepoint has captured is cut off again: entries stand in the order
 * in which they were made, and those of a subtransaction (and of its own, which have higher
 * numbers) are at the end when it is rolled back.
 *
 * Definitions that the transaction changes (ddl/origin/transaction.c) stand among its changes, as steps: what
 * was captured before one goes with it, and a row that is changed again behind it is captured again.
 *
 * What is captured beyond some ten thousand rows goes to temporary files (writeset/spill.c).
 *
 * In a table without a primary key, changes are captured by the places of row versions (writeset/keyless.c).  For logical
 * decoding, those of all tables are captured in that way, too (logical/in_order.c).
 *
 * The rows of a partitioned table are those of its partitions, each a table with a number,
 * triggers and keys of its own; a row that an UPDATE moves from one to another is deleted here and
 * inserted there.
 *
 * TRUNCATE is announced by the statement trigger of the backstop, which fires for tables it
 * reaches by CASCADE too.  It is captured once the table is empty: see note_emptied().
 *
 * A transaction that changes permanent local tables, too, is refused unless
 * paxos.local_writes allows it: after a crash between the decision and the commit the
 * learner applies the set, and the local part is lost.  One that changes foreign tables is refused
 * always (writeset/foreign.c), also if it merely locks rows.
 *
 * State: per transaction, in memory of the transaction; it goes with it.  An error can be caught, so whatever
 * can fail is done before the state is changed.  The rollback of a savepoint must not fail.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/heapam.h"
#include "access/parallel.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/partition.h"
#include "catalog/pg_class.h"
#include "commands/trigger.h"
#include "common/hashfn.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "storage/bufmgr.h"
#include "utils/datum.h"
#include "utils/guc.h"
#include "utils/hsearch.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/trial.h"
#include "command/command.h"
#include "ddl/origin/events.h"
#include "feed/subscription.h"
#include "leases/fence.h"
#include "leases/lease_keys.h"
#include "logical/decoding.h"
#include "logical/in_order.h"
#include "replicated/stored_form.h"
#include "row_locks/access_method.h"
#include "session/doomed.h"
#include "tables/library.h"
#include "tables/number.h"
#include "tables/object.h"
#include "tables/own_triggers.h"
#include "tables/row_key.h"
#include "tables/table.h"
#include "writeset/capture.h"
#include "writeset/commit.h"
#include "writeset/cursor_locks.h"
#include "writeset/keyless.h"
#include "writeset/moved_rows.h"
#include "writeset/spill.h"

PG_FUNCTION_INFO_V1(paxos_capture);

/* Who reads more rows one by one than so many has read the table. */
#define MOST_READ 4096

/* More is written to files. */
#define CHANGES_IN_MEMORY 16384
#define KEYS_IN_MEMORY 32768

typedef struct ChangeEntry
{
	PaxosCaptureChange change; /* hash key: by its bytes */
	int at;
} ChangeEntry;

typedef struct KeyEntry
{
	uint64 key;  /* hash key */
	uint8 holds; /* a bit for each */
} KeyEntry;

/* The subtransaction that made the entries from here on. */
typedef struct PaxosCaptureMark
{
	SubTransactionId subid;
	int n_changes;
	int n_keys[PAXOS_HOLDS];
	PaxosSpillMark changes;
	PaxosSpillMark keys;
} Mark;

static PaxosCapture *set = NULL; /* of the running transaction */
static bool proposing = false;   /* it changes consensus tables, or locks their rows */
static bool changing = false;    /* it changes consensus tables */
static uint64 local = 0;         /* how often it has changed permanent local tables */
static const char *local_hint = NULL;
static bool foreign = false;    /* it has changed foreign tables */
static bool restarting = false; /* a TRUNCATE ... RESTART IDENTITY is running */

/* ------------------------------------------------------------------
 * What may be
 * ------------------------------------------------------------------
 */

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
paxos_writeset_active(void)
{
	return changing;
}

void
paxos_writeset_check(void)
{
	if (set != NULL && paxos_is_doomed() != PAXOS_NOT_DOOMED)
		paxos_doomed_raise();
}

void
paxos_writeset_local_by(const char *hint)
{
	/* An event trigger that keeps a local table must not make all replicated DDL fail. */
	if (paxos_events_are_firing())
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

void
paxos_writeset_foreign(void)
{
	if (proposing || paxos_fence_is_set())
		refuse_foreign();
	foreign = true;
}

static uint32
change_hash(const void *key, Size size)
{
	const PaxosCaptureChange *c = key;

	return hash_bytes((const unsigned char *) c->bytes, (int) c->len) ^ (uint32) c->table ^
		   (uint32) c->what << 16;
}

static int
change_match(const void *a, const void *b, Size size)
{
	const PaxosCaptureChange *x = a;
	const PaxosCaptureChange *y = b;

	return !(x->table == y->table && x->what == y->what && x->len == y->len &&
			 memcmp(x->bytes, y->bytes, x->len) == 0);
}

static void
make_set(void)
{
	MemoryContext cxt;
	HASHCTL ctl = {0};
	PaxosCapture *made;

	paxos_cursor_locks_note();
	if (set != NULL)
		return;
	cxt = AllocSetContextCreate(TopTransactionContext, "paxos write set", ALLOCSET_DEFAULT_SIZES);
	made = MemoryContextAllocZero(cxt, sizeof(PaxosCapture));
	made->cxt = cxt;
	made->row_cxt = AllocSetContextCreate(cxt, "paxos changed row", ALLOCSET_DEFAULT_SIZES);
	ctl.keysize = sizeof(PaxosCaptureChange);
	ctl.entrysize = sizeof(ChangeEntry);
	ctl.hash = change_hash;
	ctl.match = change_match;
	ctl.hcxt = cxt;
	made->known_changes = hash_create("paxos changes", 64, &ctl,
									  HASH_ELEM | HASH_FUNCTION | HASH_COMPARE | HASH_CONTEXT);
	memset(&ctl, 0, sizeof(ctl));
	ctl.keysize = sizeof(uint64);
	ctl.entrysize = sizeof(KeyEntry);
	ctl.hcxt = cxt;
	made->known_keys = hash_create("paxos keys", 64, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	set = made;
}

/* What came later would be committed on this node only. */
static void
require_uncertified(void)
{
	if (paxos_commit_is_ready())
		elog(ERROR, "cannot add to a write set that has been certified");
}

/*
 * The transaction is one that will be proposed.  Locks alone go together with local changes: the
 * log has nothing then that would stand without them.  But not if it is serializable: before it
 * is proposed it leaves what watches over local tables.
 */
static void
begin(bool changes)
{
	bool in_order;

	require_uncertified();
	if (IsParallelWorker() || IsInParallelMode())
		ereport(ERROR, (errcode(ERRCODE_INVALID_TRANSACTION_STATE),
						errmsg("cannot change consensus tables during a parallel operation")));
	paxos_require_tables();
	if (foreign)
		refuse_foreign();
	changes = changes || paxos_is_serializable();
	if (changes)
		paxos_writeset_check_local();
	in_order = changes && !changing && paxos_decoding_wanted();
	changing = changing || changes;
	proposing = true;
	make_set();
	set->in_order |= in_order;
	paxos_doomed_register();
	paxos_writeset_check();
}

PaxosCapture *
paxos_capture_for_notifications(void)
{
	if (local > 0 || foreign)
		return NULL;
	begin(false);
	return set;
}

/* Room for one more in an array of the set. */
#define MAKE_ROOM(n, room, array)                                                             \
	do                                                                                        \
	{                                                                                         \
		if ((n) == (room))                                                                    \
		{                                                                                     \
			int more = Max(16, 2 * (room));                                                   \
			(array) = (array) == NULL ? MemoryContextAlloc(set->cxt, sizeof(*(array)) * more) \
									  : repalloc_huge((array), sizeof(*(array)) * more);      \
			(room) = more;                                                                    \
		}                                                                                     \
	} while (0)

static PaxosCaptureTable *
find_table(Oid relid)
{
	for (int i = 0; set != NULL && i < set->n_tables; i++)
	{
		if (set->tables[i].relid == relid)
			return &set->tables[i];
	}
	return NULL;
}

static PaxosCaptureTable *
append_table(Oid relid, int64 table_id)
{
	PaxosCaptureTable *t;

	if (set->n_tables == PG_UINT16_MAX)
		ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
						errmsg("too many consensus tables in one transaction")));
	MAKE_ROOM(set->n_tables, set->tables_room, set->tables);
	t = &set->tables[set->n_tables++];
	memset(t, 0, sizeof(*t));
	t->relid = relid;
	t->table_id = table_id;
	return t;
}

static PaxosCaptureTable *
add_table(Oid relid)
{
	PaxosCaptureTable *t = find_table(relid);

	return t != NULL ? t : append_table(relid, paxos_known_table_id(relid));
}

/*
 * It has come to hold the table so, or rows of it.  Other nodes are told as long as it does: behind a
 * savepoint that is rolled back nothing keeps the table from being dropped, and they could not find it.
 */
static void
take(PaxosCaptureTable *t, uint16 what)
{
	uint16 *held = (what & (PAXOS_TABLE_CHANGED | PAXOS_TABLE_LOCKED)) != 0 ? &t->rows : &t->hold;

	if ((*held & what) != 0)
		return;
	MAKE_ROOM(set->n_taken, set->taken_room, set->taken);
	*held |= what;
	set->taken[set->n_taken++] =
		(PaxosCaptureTaken){GetCurrentSubTransactionId(), (int) (t - set->tables), what};
}

static void
give_back(SubTransactionId subid)
{
	while (set->n_taken > 0 && set->taken[set->n_taken - 1].subid >= subid)
	{
		const PaxosCaptureTaken *last = &set->taken[--set->n_taken];

		set->tables[last->table].hold &= ~last->what;
		set->tables[last->table].rows &= ~last->what;
	}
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
	int table = (int) (t - set->tables);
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

	paxos_row_locks_require(rel);
	has_trigger = is_captured_by_trigger(rel, table_id, t->has_trigger);
	keys = paxos_keys_of(rel, table_id);
	pk = PaxosPrimaryKeyIndex(rel);
	if (OidIsValid(pk))
		key_desc = describe_primary_key(rel, pk, key);
	else
		identity = paxos_identity_of(rel, table_id);
	MemoryContextSwitchTo(old);
	table_close(rel, NoLock);

	t = &set->tables[table];
	if (t->cxt != NULL)
		MemoryContextDelete(t->cxt);
	MemoryContextSetParent(cxt, set->cxt);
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
	PaxosCaptureTable *t = add_table(relid);

	return t->keys == NULL || t->stale ? describe(t) : t;
}

/*
 * A savepoint that is rolled back gives its locks on tables back, and a change of the
 * definition decided since is nothing the transaction would be told of: it has not seen, nor
 * locked, anything.  Judged by the keys of before it could take a value of a new unique
 * index that somebody else has taken, and every learner would stop at it.
 */
static void
forget_definitions(SubTransactionId subid)
{
	for (int i = 0; i < set->n_tables; i++)
	{
		if (set->tables[i].keys == NULL || set->tables[i].described_in < subid)
			continue;
		set->tables[i].stale = true;
		set->tables[i].changes = false;
	}
}

void
paxos_capture_unlocked(void)
{
	if (set != NULL)
		forget_definitions(TopSubTransactionId);
}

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
	old = MemoryContextSwitchTo(set->cxt);
	set->trees = list_append_unique_oid(set->trees, top_of(relid));
	MemoryContextSwitchTo(old);
	return true;
}

static void
announce(Oid relid)
{
	PaxosCaptureTable *t = add_table(relid);

	if (t->changes)
		return;

	/* its rows may have been locked before: that kept no CREATE INDEX away */
	t = describe(t);
	require_capture(relid);
	t->changes = true;
}

static void
add_truncation(PaxosCaptureTruncation truncation)
{
	PaxosCaptureTable *t = &set->tables[truncation.table];

	/* rows of before and of after it may have one key */
	t->more_than_new |= (t->rows & PAXOS_TABLE_CHANGED) != 0;
	MAKE_ROOM(set->n_truncations, set->truncations_room, set->truncations);
	set->truncations[set->n_truncations++] = truncation;
}

/*
 * TRUNCATE removes the rows that its BEFORE triggers write, and keeps those of its AFTER triggers.  No hook lies between
 * them if the table has the heap's handler.  So its file is looked at before anything else is added to the set, and
 * when the statement ends.  A table that is empty from the start may be noted twice, which does no harm.
 *
 * The truncation belongs to the subtransaction of the statement, also if a trigger has begun another.
 */
static void
note_emptied(void)
{
	for (int i = 0; i < set->n_truncating; i++)
	{
		PaxosCaptureTruncation truncation = set->truncating[i].truncation;
		PaxosCaptureTable *t = &set->tables[truncation.table];
		Relation rel;

		if (t->noted_empty)
			continue;
		rel = table_open(t->relid, NoLock);
		if (RelationGetNumberOfBlocks(rel) == 0)
		{
			add_truncation(truncation);
			t->noted_empty = true;
		}
		table_close(rel, NoLock);
	}
}

void
paxos_writeset_changes(Oid relid)
{
	begin(true);
	paxos_cursor_locks_take(relid, RowExclusiveLock);
	note_emptied();
	if (!announce_tree(relid))
		announce(relid);
	paxos_fix_compression();
}

void
paxos_writeset_locks(Oid relid)
{
	begin(false);
	paxos_cursor_locks_take(relid, RowShareLock);
	(void) described(relid);
}

void
paxos_writeset_want_all_locks(Oid relid)
{
	add_table(relid)->all_locks = true;
}

bool
paxos_writeset_wants_all_locks(Oid relid)
{
	const PaxosCaptureTable *t = find_table(relid);

	return t != NULL && t->all_locks;
}

void
paxos_writeset_whole(Oid relid, LOCKMODE mode)
{
	begin(false);
	take(add_table(relid), mode == ShareLock ? PAXOS_TABLE_SHARE : PAXOS_TABLE_EXCLUSIVE);
}

bool
paxos_writeset_captures(Oid relid)
{
	PaxosCaptureTable *t = find_table(relid);

	if (t != NULL && t->changes)
		return true;
	if (set == NULL || set->trees == NIL || !list_member_oid(set->trees, top_of(relid)))
		return false;
	announce(relid);
	return true;
}

bool
paxos_writeset_inserts_need_no_backstop(Oid relid)
{
	const PaxosCaptureTable *t = find_table(relid);

	return t != NULL && t->changes && !paxos_is_serializable();
}

bool
paxos_writeset_needs_no_backstop(Oid relid)
{
	return paxos_writeset_inserts_need_no_backstop(relid) && find_table(relid)->n_key > 0;
}

/* ------------------------------------------------------------------
 * Capture
 * ------------------------------------------------------------------
 */

static void
mark(void)
{
	SubTransactionId subid = GetCurrentSubTransactionId();

	require_uncertified();
	if (set->n_marks > 0 && set->marks[set->n_marks - 1].subid == subid)
		return;
	MAKE_ROOM(set->n_marks, set->marks_room, set->marks);
	set->marks[set->n_marks] = (Mark){subid, set->n_changes};
	memcpy(set->marks[set->n_marks].n_keys, set->n_keys, sizeof(set->n_keys));
	if (set->more_changes != NULL)
		set->marks[set->n_marks].changes = paxos_spill_tell(set->more_changes);
	if (set->more_keys != NULL)
		set->marks[set->n_marks].keys = paxos_spill_tell(set->more_keys);
	set->n_marks++;
}

/* What is put there once stands behind what is in memory, until it is cut off. */
static bool
goes_to_file(const PaxosSpill *spill, int n, int most)
{
	return n >= most || (spill != NULL && paxos_spill_count(spill) > 0);
}

/* The locks that include this one. */
static uint8
at_least(PaxosHold hold)
{
	return hold == PAXOS_HOLD_READ ? 1 << PAXOS_HOLD_READ : (1 << PAXOS_HOLD_READ) - (1 << hold);
}

static void
add_key(uint64 key, PaxosHold hold)
{
	bool found;
	KeyEntry *e;

	/* what was read stays when a savepoint goes, and is not too much: MOST_READ */
	if (hold != PAXOS_HOLD_READ && goes_to_file(set->more_keys, set->n_keys[hold], KEYS_IN_MEMORY))
	{
		/* To look for it in memory would take longer than to send it twice. */
		if (set->more_keys == NULL)
			set->more_keys = paxos_spill_create(set->cxt);
		paxos_spill_put(set->more_keys, (uint32) hold, &key, sizeof(key));
		return;
	}
	e = hash_search(set->known_keys, &key, HASH_FIND, NULL);
	if (e != NULL && (e->holds & at_least(hold)) != 0)
		return;
	e = hash_search(set->known_keys, &key, HASH_ENTER, &found);
	if (!found)
		e->holds = 0;
	MAKE_ROOM(set->n_keys[hold], set->keys_room[hold], set->keys[hold]);
	set->keys[hold][set->n_keys[hold]++] = key;
	e->holds |= 1 << hold;
}

int
paxos_capture_truncations(int table)
{
	int n = 0;

	for (int i = 0; i < set->n_truncations; i++)
		n += set->truncations[i].table == table;
	return n;
}

/* By what a change is found again if the table has no primary key; palloc'd.  Either version may be NULL. */
static char *
locate(int table, const TupleTableSlot *before, const TupleTableSlot *after, uint32 *len)
{
	PaxosCapturePlace *place = palloc0(sizeof(PaxosCapturePlace));

	if (before != NULL)
		place->before = before->tts_tid;
	if (after != NULL)
		place->after = after->tts_tid;
	place->n_truncations = paxos_capture_truncations(table);
	*len = sizeof(PaxosCapturePlace);
	return (char *) place;
}

/* By what the row is found again; palloc'd. */
static char *
identify(int table, TupleTableSlot *row, uint32 *len)
{
	const PaxosCaptureTable *t = &set->tables[table];
	Datum values[INDEX_MAX_KEYS];
	bool nulls[INDEX_MAX_KEYS];
	MinimalTuple tuple;

	for (int i = 0; i < t->n_key; i++)
	{
		values[i] = slot_getattr(row, t->key[i], &nulls[i]);
		if (TupleDescAttr(t->key_desc, i)->attlen == -1)
			values[i] = PointerGetDatum(PG_DETOAST_DATUM(values[i]));
	}
	tuple = PaxosFormMinimalTuple(t->key_desc, values, nulls);
	*len = tuple->t_len;
	return (char *) tuple;
}

uint16
paxos_capture_held(uint8 what)
{
	return PaxosRowIsLock(what) ? PAXOS_TABLE_LOCKED : PAXOS_TABLE_CHANGED;
}

static void
add_entry(int table, uint8 what, char *bytes, uint32 len)
{
	PaxosCaptureChange c = {table, what, len, bytes};
	bool found;
	ChangeEntry *e;

	take(&set->tables[table], paxos_capture_held(what));
	e = hash_search(set->known_changes, &c, HASH_FIND, &found);
	if (found && e->at >= paxos_capture_last_step(set).n_changes)
		return;
	if (goes_to_file(set->more_changes, set->n_changes, CHANGES_IN_MEMORY))
	{
		if (set->more_changes == NULL)
			set->more_changes = paxos_spill_create(set->cxt);
		paxos_spill_put(set->more_changes, (uint32) table | (uint32) what << 16, bytes, c.len);
		return;
	}
	MAKE_ROOM(set->n_changes, set->changes_room, set->changes);
	c.bytes = MemoryContextAlloc(set->cxt, c.len);
	memcpy(c.bytes, bytes, c.len);
	e = hash_search(set->known_changes, &c, HASH_ENTER, &found);
	e->at = set->n_changes;
	set->changes[set->n_changes++] = c;
}

static void
add_change(int table, TupleTableSlot *row, uint8 what)
{
	uint32 len;
	char *bytes = identify(table, row, &len);

	add_entry(table, what, bytes, len);
}

static void
add_place(int table, TupleTableSlot *before, const TupleTableSlot *after, uint8 what)
{
	uint32 len;
	char *bytes = locate(table, before, after, &len);

	if (what == PAXOS_ROW_LOCKED + PAXOS_HOLD_KEY_SHARE)
		bytes = paxos_keyless_add_identity(bytes, &len, &set->tables[table], before);
	add_entry(table, what, bytes, len);
}

/* Either row may be NULL. */
static void
add_in_order(const PaxosCaptureTable *t, const TupleTableSlot *before, const TupleTableSlot *after)
{
	int table = (int) (t - set->tables);
	PaxosOrderedChange change;

	if (!set->in_order || !paxos_in_order(t))
		return;
	paxos_in_order_capture(&change, table, before, after);
	add_entry(table, PAXOS_CAPTURED_IN_ORDER, (char *) &change, sizeof(change));
}

/*
 * One more row of a large load.  Its keys are unique and nothing else was done to the table, so memory has
 * none of them; to look would cost a tenth of a COPY.  False: it is no such row.
 */
static bool
spill_new_row(int table, TupleTableSlot *row, const uint64 *keys, int n_keys)
{
	PaxosCaptureTable *t = &set->tables[table];
	uint32 len;
	char *bytes;

	if (t->more_than_new || !t->plain_keys || set->more_changes == NULL ||
		paxos_spill_count(set->more_changes) == 0 || (n_keys > 0 && set->more_keys == NULL))
		return false;
	take(t, PAXOS_TABLE_CHANGED);
	for (int i = 0; i < n_keys; i++)
		paxos_spill_put(set->more_keys, PAXOS_HOLD_NO_KEY_UPDATE, &keys[i], sizeof(uint64));
	bytes = t->n_key > 0 ? identify(table, row, &len) : locate(table, NULL, row, &len);
	paxos_spill_put(set->more_changes, (uint32) table | PAXOS_ROW_PRESENT << 16, bytes, len);
	return true;
}

/* In a table without a primary key.  Either row may be NULL; 'keys' are the unique values of both. */
static void
capture_keyless(int table, TupleTableSlot *before, TupleTableSlot *after, const uint64 *keys,
				int n_keys)
{
	PaxosCaptureTable *t = &set->tables[table];
	bool same_values =
		before != NULL && after != NULL && paxos_keys_unchanged(t->keys, before, after);

	if (before != NULL)
	{
		bool same_identity = same_values && paxos_identity_columns(t->identity, before)->unique;

		paxos_writeset_needs_key(t->relid);
		add_key(paxos_identity_key(t->identity, before),
				same_identity ? PAXOS_HOLD_NO_KEY_UPDATE : PAXOS_HOLD_UPDATE);
	}
	if (!same_values || t->plain_keys || !paxos_row_locks_wanted())
	{
		for (int i = 0; i < n_keys; i++)
			add_key(keys[i], PAXOS_HOLD_NO_KEY_UPDATE);
	}
	add_place(table, before, after, PAXOS_ROW_PRESENT);
}

bool
paxos_capture_key_differs(const PaxosCaptureTable *t, TupleTableSlot *before, TupleTableSlot *after)
{
	for (int i = 0; i < t->n_key; i++)
	{
		Form_pg_attribute column = TupleDescAttr(t->key_desc, i);
		bool isnull;

		if (!datum_image_eq(slot_getattr(before, t->key[i], &isnull),
							slot_getattr(after, t->key[i], &isnull), column->attbyval,
							column->attlen))
			return true;
	}
	return false;
}

/* A row before and after; 'after' is NULL but for an update. */
static void
capture_rows(int table, TupleTableSlot *before, TupleTableSlot *after, bool inserted)
{
	PaxosCaptureTable *t = &set->tables[table];
	int max = paxos_keys_max(t->keys);
	uint64 *keys = palloc(sizeof(uint64) * (2 * max + 1));
	int n = paxos_keys_of_row(t->keys, before, keys);
	int m = after != NULL ? paxos_keys_of_row(t->keys, after, keys + n) : 0;
	uint64 gone = 0;

	t->noted_empty = false;
	t->more_than_deleted |= inserted || after != NULL;
	paxos_moved_rows_note(t, inserted ? NULL : before, inserted ? before : after);
	if (inserted && spill_new_row(table, before, keys, n))
		return;
	if (t->n_key == 0)
	{
		capture_keyless(table, inserted ? NULL : before, inserted ? before : after, keys, n + m);
		return;
	}

	/* All rows share the key of an expression index, but this update leaves the index alone. */
	if (after != NULL && !t->plain_keys && paxos_row_locks_wanted() &&
		paxos_keys_unchanged(t->keys, before, after))
	{
		add_key(paxos_key_of_row(t->keys, before), PAXOS_HOLD_NO_KEY_UPDATE);
		add_change(table, before, PAXOS_ROW_PRESENT);
		return;
	}

	/* Is it still the row that somebody may have locked FOR KEY SHARE?  Who applies an update
	 * of another one will delete and insert. */
	if (!inserted &&
		!(after != NULL && t->plain_keys && paxos_keys_unchanged(t->keys, before, after)))
	{
		gone = paxos_key_of_row(t->keys, before);
		add_key(gone, PAXOS_HOLD_UPDATE);
	}

	/* What goes to a file is not looked for there, so a key that the update keeps would be sent twice. */
	for (int i = 0; i < n + m; i++)
	{
		if (keys[i] != gone && (i < n || n != m || keys[i] != keys[i - n]))
			add_key(keys[i], PAXOS_HOLD_NO_KEY_UPDATE);
	}
	add_change(table, before, PAXOS_ROW_PRESENT);
	if (after != NULL && paxos_capture_key_differs(t, before, after))
		add_change(table, after, PAXOS_ROW_PRESENT);
}

/*
 * What this transaction has changed itself is the others' business only as a change,
 * which no lock but FOR UPDATE goes beyond.
 */
void
paxos_writeset_row_lock(Oid relid, TupleTableSlot *row, PaxosHold hold)
{
	PaxosCaptureTable *t = find_table(relid);
	bool isnull;
	Datum xmin = slot_getsysattr(row, MinTransactionIdAttributeNumber, &isnull);
	uint64 key;

	if (t == NULL || t->keys == NULL)
		elog(ERROR, "a row lock in table %u was not announced", relid);
	paxos_writeset_needs_key(relid);
	if (hold != PAXOS_HOLD_UPDATE &&
		TransactionIdIsCurrentTransactionId(DatumGetTransactionId(xmin)))
		return;
	mark();
	if (t->n_key == 0)
	{
		add_key(paxos_identity_key(t->identity, row), hold);
		add_place((int) (t - set->tables), row, NULL, (uint8) (PAXOS_ROW_LOCKED + hold));
		return;
	}
	key = paxos_key_of_row(t->keys, row);
	add_key(key, hold);
	if (PaxosTableOfSessions(t->table_id))
	{
		MemoryContext caller = MemoryContextSwitchTo(set->cxt);

		t->lease_keys = paxos_lease_keys_note(t->lease_keys, key, hold);
		MemoryContextSwitchTo(caller);
	}
	add_change((int) (t - set->tables), row, (uint8) (PAXOS_ROW_LOCKED + hold));
}

void
paxos_writeset_needs_key(Oid relid)
{
	PaxosCaptureTable *t = find_table(relid);

	if (t != NULL && t->keys != NULL && t->n_key == 0)
		t->identifies = true;
}

void
paxos_writeset_inserted(Oid relid, TupleTableSlot *row)
{
	PaxosCaptureTable *t = find_table(relid);

	if (t == NULL || !t->changes)
		elog(ERROR, "a change of table %u was not announced", relid);
	mark();
	add_in_order(t, NULL, row);
	capture_rows((int) (t - set->tables), row, NULL, true);
}

void
paxos_capture_other(Oid catalog, int64 table_id, uint64 key, void *bytes, uint32 len)
{
	PaxosCaptureTable *t;

	begin(true);
	t = find_table(catalog);
	if (t == NULL)
		t = append_table(catalog, table_id);
	t->more_than_new = true;
	mark();
	add_key(key, PAXOS_HOLD_NO_KEY_UPDATE);
	add_entry((int) (t - set->tables), PAXOS_ROW_PRESENT, bytes, len);
}

void
paxos_capture_depends_on(uint64 key)
{
	mark();
	add_key(key, PAXOS_HOLD_SHARE);
}

static PaxosCaptureTruncation
begin_truncation(Oid relid)
{
	PaxosCaptureTable *t;

	begin(true);
	t = add_table(relid);
	if (t->table_id == PAXOS_SUBSCRIPTION_TABLE_ID)
		paxos_subscription_check_truncate(relid);
	return (PaxosCaptureTruncation){GetCurrentSubTransactionId(), (int) (t - set->tables),
									restarting};
}

void
paxos_writeset_will_truncate(Oid relid, int depth)
{
	PaxosCaptureTruncation truncation = begin_truncation(relid);

	set->tables[truncation.table].noted_empty = false;
	MAKE_ROOM(set->n_truncating, set->truncating_room, set->truncating);
	set->truncating[set->n_truncating++] = (PaxosCaptureTruncating){truncation, depth};
}

void
paxos_writeset_trial_writes(void)
{
	if (set != NULL)
		note_emptied();
}

void
paxos_writeset_truncate_done(int depth)
{
	if (set == NULL)
		return;
	note_emptied();
	while (set->n_truncating > 0 && set->truncating[set->n_truncating - 1].depth >= depth)
		set->n_truncating--;
}

void
paxos_writeset_truncates(Oid relid)
{
	PaxosCaptureTruncation truncation = begin_truncation(relid);

	note_emptied();
	add_truncation(truncation);
}

bool
paxos_writeset_restarts(bool restarts)
{
	bool before = restarting;

	restarting = restarts;
	return before;
}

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
	make_set();
	add_table(relid)->hold |= PAXOS_TABLE_READ;
}

bool
paxos_writeset_reads(Oid relid)
{
	int64 table_id = paxos_table_id(relid);

	if (table_id == 0 || table_id == PAXOS_KV_VERSION_TABLE_ID || paxos_number_is_open(table_id))
		return false;
	make_set();
	return (described(relid)->hold & PAXOS_TABLE_READ) == 0;
}

static void
read_key(PaxosCaptureTable *t, uint64 key)
{
	if ((t->hold & PAXOS_TABLE_READ) != 0)
		return;
	if (set->n_keys[PAXOS_HOLD_READ] >= MOST_READ)
		t->hold |= PAXOS_TABLE_READ;
	else
	{
		t->hold |= PAXOS_TABLE_LOOKED_UP;
		add_key(key, PAXOS_HOLD_READ);
	}
}

void
paxos_writeset_read_row(Oid relid, const Datum *key)
{
	PaxosCaptureTable *t = find_table(relid);

	if (t == NULL || t->keys == NULL)
		elog(ERROR, "a read of table %u was not announced", relid);
	read_key(t, paxos_key_of_values(t->keys, key));
}

bool
paxos_writeset_upserts(Oid relid)
{
	PaxosCaptureTable *t = find_table(relid);

	if (t == NULL || t->keys == NULL || !t->plain_keys || paxos_keys_are_deferrable(t->keys))
		return false;
	t->upserts = true;
	return true;
}

void
paxos_writeset_proposes(Oid relid, TupleTableSlot *row)
{
	PaxosCaptureTable *t = paxos_is_serializable() ? find_table(relid) : NULL;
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

/*
 * A deferrable key is checked by a trigger, which this setting switches off.  What is there
 * twice then could not be indexed by a node that loads a snapshot.
 */
static void
require_check(const PaxosCaptureTable *t)
{
	if (SessionReplicationRole == SESSION_REPLICATION_ROLE_REPLICA &&
		paxos_keys_are_deferrable(t->keys))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot change table \"%s\" while session_replication_role is replica",
						get_rel_name(t->relid)),
				 errdetail("Its deferrable constraints would not be checked.")));
}

/* The owner rows of a subscription are written without triggers (feed/subscription.c). */
static void
capture_owner_rows(int table, const TriggerData *data)
{
	bool inserted = TRIGGER_FIRED_BY_INSERT(data->tg_event);
	TupleTableSlot *new = inserted                                  ? data->tg_trigslot
						  : TRIGGER_FIRED_BY_UPDATE(data->tg_event) ? data->tg_newslot
																	: NULL;
	List *rows =
		paxos_subscription_changed(data->tg_relation, inserted ? NULL : data->tg_trigslot, new);
	TupleTableSlot *row =
		MakeSingleTupleTableSlot(RelationGetDescr(data->tg_relation), &TTSOpsHeapTuple);
	ListCell *lc;

	mark();
	set->tables[table].more_than_new = set->tables[table].more_than_deleted = true;
	foreach (lc, rows)
		capture_rows(table, ExecStoreHeapTuple(lfirst(lc), row, false), NULL, false);
	ExecDropSingleTupleTableSlot(row);
}

/* Either row may be NULL. */
static void
capture_change(PaxosCaptureTable *t, TupleTableSlot *before, TupleTableSlot *after)
{
	if (after != NULL)
		require_check(t);
	t->more_than_new |= before != NULL;
	mark();
	add_in_order(t, before, after);
	if (before != NULL)
		capture_rows((int) (t - set->tables), before, after, false);
	else if (after != NULL)
		capture_rows((int) (t - set->tables), after, NULL, true);
}

/*
 * The backstop has rejected the change of a table that was not announced.  The table can have become stale since, by
 * DDL that a function of the running statement has executed, so that is not asked.
 */
void
paxos_capture_row_change(Relation rel, ItemPointer before, TupleTableSlot *after)
{
	PaxosCaptureTable *t = find_table(RelationGetRelid(rel));
	TupleTableSlot *old = NULL;
	MemoryContext caller;

	if (t == NULL || t->keys == NULL || t->has_trigger)
		return;
	caller = MemoryContextSwitchTo(set->row_cxt);
	if (before != NULL)
	{
		old = table_slot_create(rel, NULL);
		if (!table_tuple_fetch_row_version(rel, before, SnapshotAny, old))
			elog(ERROR, "could not fetch the changed row of table \"%s\"",
				 RelationGetRelationName(rel));
	}
	capture_change(t, old, after);
	if (old != NULL)
		ExecDropSingleTupleTableSlot(old);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(set->row_cxt);
}

/* paxos.capture(): the trigger function; runs in per-tuple memory. */
Datum
paxos_capture(PG_FUNCTION_ARGS)
{
	TriggerData *data = (TriggerData *) fcinfo->context;
	PaxosCaptureTable *t;

	if (!CALLED_AS_TRIGGER(fcinfo) || !TRIGGER_FIRED_AFTER(data->tg_event) ||
		!TRIGGER_FIRED_FOR_ROW(data->tg_event))
		ereport(ERROR, (errcode(ERRCODE_E_R_I_E_TRIGGER_PROTOCOL_VIOLATED),
						errmsg("paxos.capture() must be called as an AFTER ROW trigger")));
	t = find_table(RelationGetRelid(data->tg_relation));
	if (t == NULL || t->keys == NULL)
		elog(ERROR, "a change of table \"%s\" was not announced",
			 RelationGetRelationName(data->tg_relation));
	if (!t->has_trigger)
		return PointerGetDatum(NULL);
	if (t->table_id == PAXOS_SUBSCRIPTION_TABLE_ID)
		capture_owner_rows((int) (t - set->tables), data);
	if (TRIGGER_FIRED_BY_INSERT(data->tg_event))
		capture_change(t, NULL, data->tg_trigslot);
	else
		capture_change(t, data->tg_trigslot,
					   TRIGGER_FIRED_BY_UPDATE(data->tg_event) ? data->tg_newslot : NULL);
	return PointerGetDatum(NULL);
}

/* ------------------------------------------------------------------
 * Definitions among the changes
 * ------------------------------------------------------------------
 */

PaxosCaptureStep
paxos_capture_last_step(const PaxosCapture *of)
{
	PaxosCaptureStep none = {0};

	return of->n_steps > 0 ? of->steps[of->n_steps - 1] : none;
}

PaxosCapture *
paxos_capture_defines(void)
{
	begin(true);
	note_emptied();
	return set;
}

/* Has this transaction created or removed the row version? */
static bool
is_changed_here(TupleTableSlot *row)
{
	BufferHeapTupleTableSlot *slot = (BufferHeapTupleTableSlot *) row;
	HeapTupleHeader header = slot->base.tuple->t_data;
	bool changed;

	LockBuffer(slot->buffer, BUFFER_LOCK_SHARE);
	changed = TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(header)) ||
			  (!HeapTupleHeaderIsOnlyLocked(header) &&
			   TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetUpdateXid(header)));
	LockBuffer(slot->buffer, BUFFER_LOCK_UNLOCK);
	return changed;
}

/* A version that is older than the primary key need not have one. */
static bool
has_key(const PaxosCaptureTable *t, TupleTableSlot *row)
{
	for (int i = 0; i < t->n_key; i++)
	{
		if (slot_attisnull(row, t->key[i]))
			return false;
	}
	return true;
}

/* Only the primary keys.  The trigger adds the keys by which the set is judged when it fires. */
static void
capture_by_scan(int table, Relation rel)
{
	TupleTableSlot *row = table_slot_create(rel, NULL);
	TableScanDesc scan = table_beginscan_strat(rel, SnapshotAny, 0, NULL, true, false);

	mark();
	set->tables[table].more_than_new = set->tables[table].more_than_deleted = true;
	while (table_scan_getnextslot(scan, ForwardScanDirection, row))
	{
		MemoryContext old = MemoryContextSwitchTo(set->row_cxt);

		CHECK_FOR_INTERRUPTS();
		if (is_changed_here(row) && has_key(&set->tables[table], row))
			add_change(table, row, PAXOS_ROW_PRESENT);
		MemoryContextSwitchTo(old);
		MemoryContextReset(set->row_cxt);
	}
	table_endscan(scan);
	ExecDropSingleTupleTableSlot(row);
}

/*
 * A step without these changes could have a row with a unique value that one of them has freed, or DDL that needs one of
 * their rows.  PostgreSQL does not show its queue of trigger events, so the table is scanned.  While a WHEN
 * condition is evaluated, the event for that row may not even be queued.
 */
void
paxos_capture_pending_changes(void)
{
	for (int i = 0; i < set->n_tables; i++)
	{
		PaxosCaptureTable *t = &set->tables[i];
		LOCKTAG tag;
		Relation rel;

		SET_LOCKTAG_RELATION(tag, MyDatabaseId, t->relid);
		if (!t->has_trigger || !PaxosLockHeldByMe(&tag, RowExclusiveLock) ||
			(rel = try_table_open(t->relid, NoLock)) == NULL)
			continue;
		if (rel->rd_refcnt > 1 &&
			(AfterTriggerPendingOnRel(t->relid) || paxos_events_with_when(rel->trigdesc) != 0))
		{
			paxos_capture_describe(t);
			if (t->n_key == 0)
				paxos_keyless_refuse_step(rel);
			capture_by_scan(i, rel);
		}
		table_close(rel, NoLock);
	}
}

void
paxos_capture_add_step(const PaxosSetStep *step, Size bytes)
{
	PaxosSpillMark more = {0};

	if (set->n_steps == PG_UINT16_MAX)
		ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
						errmsg("too many DDL statements in one transaction")));
	MAKE_ROOM(set->n_steps, set->steps_room, set->steps);
	if (set->more_changes != NULL)
		more = paxos_spill_tell(set->more_changes);
	set->steps[set->n_steps++] = (PaxosCaptureStep){
		GetCurrentSubTransactionId(), set->n_changes, set->n_truncations, more, bytes, *step,
		GetCurrentCommandId(false)};
}

void
paxos_capture_holds(int64 table_id, bool by_lock)
{
	MAKE_ROOM(set->n_held, set->held_room, set->held);
	set->held[set->n_held++] = (PaxosCaptureHeld){table_id, by_lock ? GetCurrentSubTransactionId()
																	: InvalidSubTransactionId};
}

/* A savepoint that is rolled back releases its table locks, but not what it holds through the log. */
static void
forget_held(SubTransactionId subid)
{
	int n = 0;

	for (int i = 0; i < set->n_held; i++)
	{
		if (set->held[i].subid < subid)
			set->held[n++] = set->held[i];
	}
	set->n_held = n;
}

void
paxos_capture_defined(int64 table_id)
{
	for (int i = 0; i < set->n_tables; i++)
	{
		if (set->tables[i].table_id != table_id)
			continue;
		set->tables[i].stale = true;
		set->tables[i].changes = false;
	}
}

/* Those made by definitions that are no more.  Their numbers will be others'. */
static void
forget_tables_made(void)
{
	for (int i = 0; i < set->n_tables; i++)
	{
		PaxosCaptureTable *t = &set->tables[i];

		if (!paxos_number_is_open(t->table_id) || paxos_number_place(t->table_id) < set->n_steps)
			continue;
		t->relid = InvalidOid;
		t->hold = 0;
		t->rows = 0;
		t->changes = false;
	}
}

/* What stands at the end and was made in the subtransaction, or in one of its own. */
static void
cut_off(SubTransactionId subid)
{
	int n_changes = set->n_changes;
	int n_keys[PAXOS_HOLDS];
	Mark first = {0};
	bool any = false;

	memcpy(n_keys, set->n_keys, sizeof(n_keys));

	while (set->n_marks > 0 && set->marks[set->n_marks - 1].subid >= subid)
	{
		set->n_marks--;
		first = set->marks[set->n_marks];
		any = true;
		n_changes = set->marks[set->n_marks].n_changes;
		memcpy(n_keys, set->marks[set->n_marks].n_keys, sizeof(n_keys));
	}
	if (any && set->more_changes != NULL)
		paxos_spill_cut(set->more_changes, first.changes);
	if (any && set->more_keys != NULL)
		paxos_spill_cut(set->more_keys, first.keys);
	give_back(subid);
	while (set->n_truncations > 0 && set->truncations[set->n_truncations - 1].subid >= subid)
		set->n_truncations--;
	while (set->n_truncating > 0 &&
		   set->truncating[set->n_truncating - 1].truncation.subid >= subid)
		set->n_truncating--;
	while (set->n_steps > 0 && set->steps[set->n_steps - 1].subid >= subid)
		set->n_steps--;
	forget_held(subid);
	forget_tables_made();
	while (set->n_changes > n_changes)
		(void) hash_search(set->known_changes, &set->changes[--set->n_changes], HASH_REMOVE, NULL);
	/* what was read in it has been seen for all that */
	for (int hold = 0; hold < PAXOS_HOLD_READ; hold++)
	{
		while (set->n_keys[hold] > n_keys[hold])
		{
			uint64 key = set->keys[hold][--set->n_keys[hold]];
			KeyEntry *e = hash_search(set->known_keys, &key, HASH_FIND, NULL);

			e->holds &= ~(1 << hold);
			if (e->holds == 0)
				(void) hash_search(set->known_keys, &key, HASH_REMOVE, NULL);
		}
	}
}

void
paxos_capture_cut_off(SubTransactionId subid)
{
	if (set == NULL)
		return;
	cut_off(subid);
	forget_definitions(subid);
}

PaxosCapture *
paxos_capture_current(void)
{
	return set;
}

bool
paxos_capture_is_empty(void)
{
	if (set == NULL)
		return true;
	for (int i = 0; i < set->n_tables; i++)
	{
		if (set->tables[i].rows != 0 || set->tables[i].hold != 0)
			return false;
	}
	return set->n_truncations == 0 && set->n_truncating == 0 && set->n_steps == 0 &&
		   set->n_held == 0;
}

bool
paxos_capture_local(void)
{
	return local > 0;
}

void
paxos_capture_close_files(PaxosCapture *of)
{
	if (of->more_changes != NULL)
		paxos_spill_close(of->more_changes);
	if (of->more_keys != NULL)
		paxos_spill_close(of->more_keys);
	of->more_changes = of->more_keys = NULL;
}

void
paxos_capture_forget(void)
{
	set = NULL; /* its memory goes with the transaction's */
	proposing = changing = false;
	foreign = false;
	local = 0;
}

/* ------------------------------------------------------------------
 * The plan
 * ------------------------------------------------------------------
 */

bool
paxos_is_serializable(void)
{
	return XactIsoLevel == XACT_SERIALIZABLE;
}
