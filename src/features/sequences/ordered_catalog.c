/*
 * ordered_catalog.c
 *	  The catalog of ordered sequences, and their ranges.  core/px_sequence.h has the protocol.
 *
 * paxos.ordered_sequence says which sequences are ordered, and where they were last restarted.  DDL
 * changes it, in the learner or in a user's transaction.  paxos.sequence_range has the reservations, and
 * only the learner changes it.  They are two tables so that a reservation never has to wait for a
 * transaction that alters the sequence.
 *
 * pg_sequence has the options as the user gave them.  The sequence's own relation is only a copy of the
 * end of the range (sequences/last_value.c).  There is one exception.  A transaction that has created or
 * restarted a sequence is its only user, and draws from the relation as PostgreSQL does.  Its write set
 * ends with the position (sequences/mode.c).
 *
 * State: whether there are any ordered sequences, and which ones the current transaction has restarted.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/relation.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "catalog/pg_class.h"
#include "commands/defrem.h"
#include "nodes/makefuncs.h"
#include "storage/proc.h"
#include "storage/sinval.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/memutils.h"
#include "utils/plancache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/invalidation.h"
#include "base/settings.h"
#include "base/stand_aside.h"
#include "sequences/catalog.h"
#include "sequences/ordered_catalog.h"
#include "tables/object.h"
#include "tables/table.h"

/* Columns, as in src/sql/1.2/50-sequences.sql, from 0. */
enum
{
	ORDERED_ID,
	ORDERED_RELID,
	ORDERED_VERSION,
	ORDERED_RESTARTED,
	ORDERED_RESTARTED_BY,
	ORDERED_START_VALUE,
	ORDERED_START_CALLED,
	ORDERED_START_KNOWN,
	ORDERED_COLUMNS
};

enum
{
	RANGE_ID,
	RANGE_TERM,
	RANGE_HOLDER,
	RANGE_TOKEN,
	RANGE_FORCED,
	RANGE_VERSION,
	RANGE_INCREMENT,
	RANGE_MIN,
	RANGE_MAX,
	RANGE_CYCLE,
	RANGE_START_VALUE,
	RANGE_START_CALLED,
	RANGE_RESERVED,
	RANGE_COLUMNS
};

/* A unique index of one of the two tables.  All their columns are passed by value and not null. */
typedef struct Key
{
	const char *table;
	const char *index;
	int column;
	RegProcedure equal;
} Key;

static const Key by_id = {"ordered_sequence", "ordered_sequence_pkey", ORDERED_ID, F_INT8EQ};
static const Key by_relid = {"ordered_sequence", "ordered_sequence_relid_key", ORDERED_RELID,
							 F_OIDEQ};
static const Key range_by_id = {"sequence_range", "sequence_range_pkey", RANGE_ID, F_INT8EQ};

uint64 paxos_ordered_seed = 0;

static enum
{
	ANY_UNKNOWN,
	ANY_NO,
	ANY_YES
} any = ANY_UNKNOWN;
static Oid any_catalog = InvalidOid;

/* Lists of OIDs in TopTransactionContext, if 'noted_in' is the current transaction. */
static List *restarted = NIL;
static List *repositioned = NIL;
static LocalTransactionId noted_in = InvalidLocalTransactionId;

/* ------------------------------------------------------------------
 * Rows
 * ------------------------------------------------------------------
 */

/*
 * A copy of the row, or NULL.  The scan takes a new snapshot.  SnapshotSelf would miss a row whose update
 * commits between the visits of its two versions.
 */
static HeapTuple
find_row(Relation rel, const Key *key, Datum value)
{
	ScanKeyData scan_key;
	SysScanDesc scan;
	HeapTuple tuple;

	ScanKeyInit(&scan_key, (AttrNumber) (key->column + 1), BTEqualStrategyNumber, key->equal,
				value);
	scan = systable_beginscan(rel, paxos_internal_relid(key->index), true, NULL, 1, &scan_key);
	tuple = heap_copytuple(systable_getnext(scan));
	systable_endscan(scan);
	return tuple;
}

static bool
read_row(const Key *key, Datum value, Datum *values, TransactionId *xmin)
{
	bool nulls[RANGE_COLUMNS];
	Relation rel;
	HeapTuple tuple;

	if (!OidIsValid(paxos_internal_relid(key->table)))
		return false; /* no extension, or its scripts are still running */
	rel = paxos_open_internal(key->table, AccessShareLock);
	tuple = find_row(rel, key, value);
	if (tuple != NULL)
	{
		heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
		*xmin = HeapTupleHeaderGetXmin(tuple->t_data);
		heap_freetuple(tuple);
	}
	table_close(rel, AccessShareLock);
	return tuple != NULL;
}

/* Returns true if the row is new. */
static bool
write_row(const Key *key, Datum *values)
{
	bool nulls[RANGE_COLUMNS] = {false};
	Relation rel = paxos_open_internal(key->table, RowExclusiveLock);
	HeapTuple old = find_row(rel, key, values[key->column]);
	HeapTuple tuple = heap_form_tuple(RelationGetDescr(rel), values, nulls);

	if (old == NULL)
		CatalogTupleInsert(rel, tuple);
	else
		CatalogTupleUpdate(rel, &old->t_self, tuple);
	table_close(rel, RowExclusiveLock);
	return old == NULL;
}

/* ------------------------------------------------------------------
 * paxos.ordered_sequence
 * ------------------------------------------------------------------
 */

/* Plans that were made while there was none call PostgreSQL's nextval(). */
static void
invalidate_any(Datum arg, Oid relid)
{
	if (OidIsValid(relid) && relid != any_catalog && OidIsValid(any_catalog))
		return;
	if (any == ANY_NO && OidIsValid(any_catalog))
		ResetPlanCache();
	any = ANY_UNKNOWN;
}

static List *
scan_relids(int limit)
{
	Relation rel = paxos_open_internal(by_id.table, AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, NULL, 0, NULL);
	List *relids = NIL;
	HeapTuple tuple;
	bool isnull;

	while (list_length(relids) < limit && HeapTupleIsValid(tuple = systable_getnext(scan)))
		relids =
			lappend_oid(relids, DatumGetObjectId(heap_getattr(tuple, ORDERED_RELID + 1,
															  RelationGetDescr(rel), &isnull)));
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return relids;
}

bool
paxos_ordered_any(void)
{
	static bool registered = false;

	if (!registered)
		paxos_register_relcache_callback(invalidate_any);
	registered = true;

	/* An invalidation during the scan makes it unknown again. */
	while (any == ANY_UNKNOWN)
	{
		Oid catalog = paxos_internal_relid(by_id.table);
		uint64 before = SharedInvalidMessageCounter;
		bool found = OidIsValid(catalog) && scan_relids(1) != NIL;

		any_catalog = catalog;
		if (found || SharedInvalidMessageCounter == before)
			any = found ? ANY_YES : ANY_NO;
	}
	return any == ANY_YES;
}

List *
paxos_ordered_relids(void)
{
	return paxos_ordered_any() ? scan_relids(INT_MAX) : NIL;
}

static bool
find(const Key *key, Datum value, PaxosOrdered *sequence)
{
	Datum values[ORDERED_COLUMNS];
	TransactionId xmin;
	HeapTuple tuple;
	Form_pg_sequence options;

	if (!read_row(key, value, values, &xmin))
		return false;
	tuple = SearchSysCache1(SEQRELID, values[ORDERED_RELID]);
	if (!HeapTupleIsValid(tuple))
		return false;
	options = (Form_pg_sequence) GETSTRUCT(tuple);
	*sequence = (PaxosOrdered){
		.id = DatumGetUInt64(values[ORDERED_ID]),
		.relid = DatumGetObjectId(values[ORDERED_RELID]),
		.state.options = {options->seqincrement, options->seqmin, options->seqmax,
						  options->seqcycle},
		.state.version = DatumGetUInt64(values[ORDERED_VERSION]),
		.state.restarted = DatumGetUInt64(values[ORDERED_RESTARTED]),
		.state.start = {DatumGetInt64(values[ORDERED_START_VALUE]),
						DatumGetBool(values[ORDERED_START_CALLED])},
		.state.start_unknown = !DatumGetBool(values[ORDERED_START_KNOWN]),
		.restarted_by = DatumGetTransactionId(values[ORDERED_RESTARTED_BY]),
		.altered_here = TransactionIdIsCurrentTransactionId(xmin),
	};
	ReleaseSysCache(tuple);
	sequence->restarted_here =
		sequence->altered_here && TransactionIdIsCurrentTransactionId(sequence->restarted_by);
	return true;
}

bool
paxos_ordered_find(Oid relid, PaxosOrdered *sequence)
{
	return find(&by_relid, ObjectIdGetDatum(relid), sequence);
}

bool
paxos_ordered_find_id(uint64 id, PaxosOrdered *sequence)
{
	return find(&by_id, UInt64GetDatum(id), sequence);
}

bool
paxos_is_ordered(Oid relid)
{
	PaxosOrdered sequence;

	return paxos_ordered_any() && paxos_ordered_find(relid, &sequence);
}

void
paxos_ordered_store(const PaxosOrdered *sequence)
{
	Datum values[ORDERED_COLUMNS] = {
		[ORDERED_ID] = UInt64GetDatum(sequence->id),
		[ORDERED_RELID] = ObjectIdGetDatum(sequence->relid),
		[ORDERED_VERSION] = UInt64GetDatum(sequence->state.version),
		[ORDERED_RESTARTED] = UInt64GetDatum(sequence->state.restarted),
		[ORDERED_RESTARTED_BY] = TransactionIdGetDatum(sequence->restarted_by),
		[ORDERED_START_VALUE] = Int64GetDatum(sequence->state.start.value),
		[ORDERED_START_CALLED] = BoolGetDatum(sequence->state.start.called),
		[ORDERED_START_KNOWN] = BoolGetDatum(!sequence->state.start_unknown),
	};

	/* For sessions whose plans are older than the table. */
	if (!paxos_ordered_any())
		CacheInvalidateRelcacheAll();
	if (write_row(&by_id, values))
		CacheInvalidateRelcacheByRelid(paxos_internal_relid(by_id.table));
	CacheInvalidateRelcacheByRelid(sequence->relid);
	CommandCounterIncrement();
}

void
paxos_ordered_forget(Oid relid)
{
	Relation rel;
	HeapTuple tuple;

	if (!OidIsValid(paxos_internal_relid(by_id.table)))
		return;
	rel = paxos_open_internal(by_relid.table, RowExclusiveLock);
	tuple = find_row(rel, &by_relid, ObjectIdGetDatum(relid));
	if (tuple != NULL)
	{
		CatalogTupleDelete(rel, &tuple->t_self);
		CacheInvalidateRelcacheByRelid(relid);
	}
	table_close(rel, RowExclusiveLock);
	CommandCounterIncrement();
}

/* ------------------------------------------------------------------
 * paxos.sequence_range
 * ------------------------------------------------------------------
 */

px_range
paxos_range_read(uint64 id)
{
	Datum values[RANGE_COLUMNS];
	TransactionId xmin;

	if (!read_row(&range_by_id, UInt64GetDatum(id), values, &xmin))
		return (px_range){0};
	return (px_range){
		.term = DatumGetUInt64(values[RANGE_TERM]),
		.holder = (px_node) DatumGetInt64(values[RANGE_HOLDER]),
		.token = DatumGetUInt64(values[RANGE_TOKEN]),
		.forced = DatumGetBool(values[RANGE_FORCED]),
		.version = DatumGetUInt64(values[RANGE_VERSION]),
		.options = {DatumGetInt64(values[RANGE_INCREMENT]), DatumGetInt64(values[RANGE_MIN]),
					DatumGetInt64(values[RANGE_MAX]), DatumGetBool(values[RANGE_CYCLE])},
		.start = {DatumGetInt64(values[RANGE_START_VALUE]),
				  DatumGetBool(values[RANGE_START_CALLED])},
		.reserved = DatumGetUInt64(values[RANGE_RESERVED]),
	};
}

/*
 * Removes the ranges of dropped sequences, and returns how many others there are.  Ids are not reused,
 * so it does not matter when a node does this.
 */
static int
purge_ranges(void)
{
	Relation rel = paxos_open_internal(range_by_id.table, RowExclusiveLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, NULL, 0, NULL);
	HeapTuple tuple;
	int kept = 0;

	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Datum values[ORDERED_COLUMNS];
		TransactionId xmin;
		bool isnull;
		Datum id = heap_getattr(tuple, RANGE_ID + 1, RelationGetDescr(rel), &isnull);

		if (read_row(&by_id, id, values, &xmin))
			kept++;
		else
			CatalogTupleDelete(rel, &tuple->t_self);
	}
	systable_endscan(scan);
	table_close(rel, RowExclusiveLock);
	return kept;
}

void
paxos_range_write(uint64 id, const px_range *range)
{
	static int until_purge = 0;
	Datum values[RANGE_COLUMNS] = {
		[RANGE_ID] = UInt64GetDatum(id),
		[RANGE_TERM] = UInt64GetDatum(range->term),
		[RANGE_HOLDER] = Int64GetDatum(range->holder),
		[RANGE_TOKEN] = UInt64GetDatum(range->token),
		[RANGE_FORCED] = BoolGetDatum(range->forced),
		[RANGE_VERSION] = UInt64GetDatum(range->version),
		[RANGE_INCREMENT] = Int64GetDatum(range->options.increment),
		[RANGE_MIN] = Int64GetDatum(range->options.min),
		[RANGE_MAX] = Int64GetDatum(range->options.max),
		[RANGE_CYCLE] = BoolGetDatum(range->options.cycle),
		[RANGE_START_VALUE] = Int64GetDatum(range->start.value),
		[RANGE_START_CALLED] = BoolGetDatum(range->start.called),
		[RANGE_RESERVED] = UInt64GetDatum(range->reserved),
	};

	/* Purge whenever the table may have doubled. */
	if (write_row(&range_by_id, values) && --until_purge < 0)
		until_purge = purge_ranges();
	CommandCounterIncrement();
}

/* ------------------------------------------------------------------
 * DDL
 * ------------------------------------------------------------------
 */

/* A trial can give a new sequence to a consensus table. */
static bool
is_made_by_trial(Oid relid)
{
	Relation rel = paxos_trying ? try_relation_open(relid, AccessShareLock) : NULL;
	bool made = rel != NULL && rel->rd_createSubid == GetCurrentSubTransactionId();

	if (rel != NULL)
		relation_close(rel, AccessShareLock);
	return made;
}

bool
paxos_ordered_or_to_be(Oid relid)
{
	if (paxos_is_ordered(relid))
		return true;
	return (paxos_applying ? paxos_ordered_seed != 0
						   : paxos_sequences == PAXOS_SEQUENCES_ORDERED) &&
		   (!paxos_ddl_is_known(relid) || is_made_by_trial(relid)) &&
		   paxos_object_id(RelationRelationId, relid) == 0;
}

static void
note(List **list, Oid relid)
{
	MemoryContext old = MemoryContextSwitchTo(TopTransactionContext);

	if (noted_in != PaxosMyTransaction())
		restarted = repositioned = NIL;
	noted_in = PaxosMyTransaction();
	*list = list_append_unique_oid(*list, relid);
	MemoryContextSwitchTo(old);
}

/* Stores a sequence that the current transaction has restarted. */
static void
store_restarted(PaxosOrdered *sequence)
{
	sequence->restarted_by = paxos_applying ? InvalidTransactionId : GetCurrentTransactionId();
	if (!paxos_applying)
		note(&restarted, sequence->relid);
	paxos_ordered_store(sequence);
}

void
paxos_ordered_restart(PaxosOrdered *sequence, px_sequence_position start)
{
	sequence->state.restarted = ++sequence->state.version;
	sequence->state.start = start;
	sequence->state.start_unknown = false;
	paxos_sequence_set_position(sequence->relid, start);
	store_restarted(sequence);
}

static uint64
fold_name(uint64 hash, const char *name)
{
	for (; *name != '\0'; name++)
		hash = px_fold(hash, (unsigned char) *name);
	return px_fold(hash, 0);
}

/* One command can create several.  Nodes agree on the table and column, but not on the sequence's name. */
static uint64
new_id(Oid relid)
{
	uint64 id = paxos_ordered_seed;
	Oid table;
	int32 column;

	if (sequenceIsOwned(relid, DEPENDENCY_INTERNAL, &table, &column))
		id = px_fold(fold_name(id, paxos_relation_name(table)), (uint64) -column);
	else if (sequenceIsOwned(relid, DEPENDENCY_AUTO, &table, &column))
		id = px_fold(fold_name(id, paxos_relation_name(table)), (uint64) column);
	return id >> 3 | 1; /* not 0, and small enough for paxos_arg_u64() */
}

void
paxos_ordered_create(Oid relid, const px_sequence_position *start)
{
	PaxosOrdered sequence = {.id = new_id(relid), .relid = relid};

	Assert(paxos_ordered_seed != 0);
	if (start != NULL)
	{
		paxos_ordered_restart(&sequence, *start);
		return;
	}
	sequence.state = (px_sequence){.version = 1, .restarted = 1, .start_unknown = true};
	sequence.state.start.value = paxos_sequence_options(relid).seqstart;
	paxos_ordered_store(&sequence);
}

static bool
has_restart(const List *options)
{
	ListCell *lc;

	foreach (lc, options)
	{
		if (strcmp(lfirst_node(DefElem, lc)->defname, "restart") == 0)
			return true;
	}
	return false;
}

void
paxos_ordered_alter(Oid relid, List *options)
{
	PaxosOrdered sequence;

	if (!paxos_ordered_find(relid, &sequence))
		elog(ERROR, "sequence %u is not ordered", relid);
	if (has_restart(options))
	{
		paxos_sequence_alter(relid, options);
		paxos_ordered_restart(&sequence, paxos_sequence_position(relid));
		return;
	}
	paxos_sequence_alter_in_place(relid, options);
	sequence.state.version++;
	paxos_ordered_store(&sequence);
}

void
paxos_ordered_move(Oid from, Oid to)
{
	FormData_pg_sequence options = paxos_sequence_options(from);
	PaxosOrdered sequence;

	if (!paxos_ordered_find(from, &sequence))
		return;
	paxos_sequence_alter_in_place(to, paxos_sequence_option_list(&options));
	paxos_sequence_set_position(to, paxos_sequence_position(from));
	CacheInvalidateRelcacheByRelid(from);
	sequence.relid = to;
	if (sequence.restarted_here)
		note(&restarted, to);
	paxos_ordered_store(&sequence);
}

void
paxos_ordered_end(Oid relid)
{
	PaxosOrdered sequence;
	px_range range;

	if (!paxos_ordered_find(relid, &sequence))
		return;
	range = paxos_range_read(sequence.id);

	/* In these two cases the relation has the position. */
	if (!sequence.restarted_here && !(sequence.state.start_unknown && range.term == 0))
		paxos_sequence_set_position(relid, px_sequence_bound(&sequence.state, &range));
	paxos_ordered_forget(relid);
}

/* The version stays, because other nodes learn of the restart only from the published position. */
void
paxos_ordered_repositioned(Oid relid)
{
	PaxosOrdered sequence;

	if (!paxos_ordered_find(relid, &sequence))
		return;
	note(&repositioned, relid);
	store_restarted(&sequence);
}

List *
paxos_ordered_to_publish(void)
{
	List *sequences = NIL;
	ListCell *lc;

	if (noted_in != PaxosMyTransaction())
		return NIL;
	foreach (lc, restarted)
	{
		PaxosOrdered *sequence = palloc(sizeof(PaxosOrdered));
		px_sequence_position position;

		if (!paxos_ordered_find(lfirst_oid(lc), sequence) || !sequence->restarted_here)
			continue;
		position = paxos_sequence_position(sequence->relid);
		if (list_member_oid(repositioned, sequence->relid) ||
			position.value != sequence->state.start.value ||
			position.called != sequence->state.start.called)
			sequences = lappend(sequences, sequence);
	}
	return sequences;
}
