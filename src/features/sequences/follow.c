/*
 * follow.c
 *	  Each node moves its interleaved sequences past the numbers in the rows that it stores.
 *
 * nextval() changes the sequence of one node only.  Without this file a node that takes no writes
 * would stay at the start: its dump would restore a sequence whose numbers are in use, and its
 * first row would sort before all older ones.
 *
 * A column is followed if it is an integer or numeric column, and either owns a sequence or has
 * nextval() of a replicated sequence as its whole default.  For a partition, the columns of its
 * ancestors count too.  Anybody can name any sequence in a default, so the owner of the table must
 * also be allowed to call nextval() on it.
 *
 * A row does not say whether its number was drawn or given explicitly, and applications use
 * numbers near the end of the range as markers.  Following one of these would exhaust the
 * sequence.  So any number in the first half of the range is followed, but one in the second half
 * only if it is close to where the sequence stands; see reach().
 *
 * The position of a sequence is local state.  It never decides the result of a command, so nodes
 * of different versions may differ in it, and no value of a row causes an error here.  A
 * sequence is moved before the transaction that stores the rows commits.  Therefore a dump that
 * sees a row also sees the move, and a crash that loses the move loses the row, which is then
 * applied again.
 *
 * State: a cache of the followed columns of each table, kept until the table is invalidated.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/partition.h"
#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "common/int.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "rewrite/rewriteHandler.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/hsearch.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/numeric.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/invalidation.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/table_query.h"
#include "sequences/catalog.h"
#include "sequences/follow.h"
#include "sequences/ordered_catalog.h"
#include "session/yield.h"
#include "tables/object.h"
#include "tables/owned_sequences.h"
#include "tables/readable.h"
#include "tables/table.h"

/* In the second half, a number is close within this part of the rest, or within so many steps. */
#define CLOSE_PART 16
#define CLOSE_STEPS 8

/* A restored sequence is about to run into rows that are within so many steps. */
#define AHEAD_STEPS 1024

typedef struct Column
{
	AttrNumber attnum;
	Oid type; /* base type */
	Oid sequence;
	Oid borrower; /* the table's owner, unless the sequence belongs to the column */
} Column;

/*
 * The numbers of a sequence that fit into a column.  They are handled as offsets from the bound
 * that the sequence counts away from, so that its direction makes no difference.
 */
typedef struct Range
{
	FormData_pg_sequence options;
	uint64 middle; /* halfway from the start to the end */
	uint64 end;
} Range;

/* What has been seen in one column. */
typedef struct Seen
{
	Column column;
	enum
	{
		RANGE_UNKNOWN,
		RANGE_KNOWN,
		RANGE_NONE
	} state;
	Range range;
	bool any;        /* is 'furthest' set? */
	uint64 furthest; /* in the first half */
	uint64 *late;    /* all in the second half */
	Size n_late;
	Size late_room;
} Seen;

struct PaxosFollower
{
	MemoryContext cxt;
	int n_columns;
	Seen columns[FLEXIBLE_ARRAY_MEMBER];
};

/* ------------------------------------------------------------------
 * Which columns are followed
 * ------------------------------------------------------------------
 */

typedef struct CacheEntry
{
	Oid relid; /* hash key */
	int n_columns;
	Column *columns; /* in CacheMemoryContext, or NULL */
} CacheEntry;

static HTAB *cache = NULL;
static uint64 n_invalidations = 0;

static void
remove_entry(CacheEntry *entry)
{
	if (entry->columns != NULL)
		pfree(entry->columns);
	(void) hash_search(cache, &entry->relid, HASH_REMOVE, NULL);
}

static void
invalidate(Datum arg, Oid relid)
{
	HASH_SEQ_STATUS scan;
	CacheEntry *entry;

	n_invalidations++;
	if (OidIsValid(relid))
	{
		entry = hash_search(cache, &relid, HASH_FIND, NULL);
		if (entry != NULL)
			remove_entry(entry);
		return;
	}
	hash_seq_init(&scan, cache);
	while ((entry = hash_seq_search(&scan)) != NULL)
		remove_entry(entry);
}

/* The replicated sequence if the expression is nextval() of one, apart from casts. */
static Oid
sequence_in_default(Node *expr)
{
	while (expr != NULL)
	{
		FuncExpr *call = (FuncExpr *) expr;
		Const *name;

		if (IsA(expr, CoerceToDomain))
			expr = (Node *) ((CoerceToDomain *) expr)->arg;
		else if (IsA(expr, RelabelType))
			expr = (Node *) ((RelabelType *) expr)->arg;
		else if (!IsA(expr, FuncExpr) || call->args == NIL)
			break;
		else if (call->funcformat == COERCE_IMPLICIT_CAST ||
				 call->funcformat == COERCE_EXPLICIT_CAST)
			expr = linitial(call->args);
		else
		{
			name = linitial(call->args);
			if (call->funcid == F_NEXTVAL && IsA(name, Const) && !name->constisnull &&
				paxos_object_id(RelationRelationId, DatumGetObjectId(name->constvalue)) != 0)
				return DatumGetObjectId(name->constvalue);
			break;
		}
	}
	return InvalidOid;
}

static Oid
owned_sequence(Relation rel, Form_pg_attribute att)
{
	Oid relid = RelationGetRelid(rel);
	Oid sequence = paxos_sequence_of_column(relid, NameStr(att->attname), att->attidentity != '\0');
	List *ancestors = rel->rd_rel->relispartition ? get_partition_ancestors(relid) : NIL;
	ListCell *lc;

	foreach (lc, ancestors)
	{
		if (!OidIsValid(sequence))
			sequence = paxos_sequence_of_column(lfirst_oid(lc), NameStr(att->attname),
												att->attidentity != '\0');
		if (!OidIsValid(sequence))
			sequence = paxos_ddl_sequence_of(lfirst_oid(lc),
											 get_attnum(lfirst_oid(lc), NameStr(att->attname)));
	}
	return sequence;
}

/* Looks the columns up in the catalogs; the array is in the current memory context. */
static CacheEntry
find_columns(Relation rel)
{
	TupleDesc desc = RelationGetDescr(rel);
	CacheEntry found = {RelationGetRelid(rel), 0, palloc(sizeof(Column) * desc->natts)};

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);
		Column column = {att->attnum};

		if (att->attisdropped || att->attgenerated != '\0')
			continue;
		column.type = getBaseType(att->atttypid);
		if (column.type != INT2OID && column.type != INT4OID && column.type != INT8OID &&
			column.type != NUMERICOID)
			continue;
		column.sequence = owned_sequence(rel, att);
		if (!OidIsValid(column.sequence) && att->attidentity == '\0')
		{
			column.sequence = sequence_in_default(build_column_default(rel, att->attnum));
			column.borrower = rel->rd_rel->relowner;
		}
		if (OidIsValid(column.sequence))
			found.columns[found.n_columns++] = column;
	}
	return found;
}

/* The result is valid until the next access to the catalogs. */
static CacheEntry
columns_of(Relation rel)
{
	Oid relid = RelationGetRelid(rel);
	uint64 before = n_invalidations;
	Column *kept = NULL;
	CacheEntry *entry;
	CacheEntry found;

	if (cache == NULL)
	{
		HASHCTL ctl = {.keysize = sizeof(Oid), .entrysize = sizeof(CacheEntry)};

		cache = hash_create("paxos followed columns", 64, &ctl, HASH_ELEM | HASH_BLOBS);
		paxos_register_relcache_callback(invalidate);
	}
	entry = hash_search(cache, &relid, HASH_FIND, NULL);
	if (entry != NULL)
		return *entry;

	found = find_columns(rel);
	if (n_invalidations != before)
		return found;
	if (found.n_columns > 0)
	{
		kept = MemoryContextAlloc(CacheMemoryContext, sizeof(Column) * found.n_columns);
		memcpy(kept, found.columns, sizeof(Column) * found.n_columns);
	}
	entry = hash_search(cache, &relid, HASH_ENTER, NULL);
	entry->n_columns = found.n_columns;
	entry->columns = kept;
	return found;
}

/* ------------------------------------------------------------------
 * Which numbers are followed
 * ------------------------------------------------------------------
 */

static uint64
offset_of(const Range *range, int64 number)
{
	const FormData_pg_sequence *s = &range->options;

	number = Min(Max(number, s->seqmin), s->seqmax);
	return s->seqincrement > 0 ? (uint64) number - (uint64) s->seqmin
							   : (uint64) s->seqmax - (uint64) number;
}

static int64
number_at(const Range *range, uint64 offset)
{
	const FormData_pg_sequence *s = &range->options;

	return (int64) (s->seqincrement > 0 ? (uint64) s->seqmin + offset
										: (uint64) s->seqmax - offset);
}

/* Not cached, because GRANT on the sequence does not invalidate the table. */
static bool
may_advance(const Column *column)
{
	bool missing = false;

	return !OidIsValid(column->borrower) ||
		   pg_class_aclcheck_ext(column->sequence, column->borrower, ACL_USAGE | ACL_UPDATE,
								 &missing) == ACLCHECK_OK;
}

/*
 * False if the sequence is gone, is closed to the column, or is not one of which each node has its
 * own numbers.
 */
static bool
find_range(const Column *column, Range *range)
{
	HeapTuple tuple = SearchSysCache1(SEQRELID, ObjectIdGetDatum(column->sequence));
	int64 type_max = paxos_sequence_last_of_type(column->type);
	uint64 start;

	if (!HeapTupleIsValid(tuple))
		return false;
	range->options = *(Form_pg_sequence) GETSTRUCT(tuple);
	ReleaseSysCache(tuple);
	range->end = offset_of(range, range->options.seqincrement > 0 ? type_max : -type_max - 1);
	start = Min(offset_of(range, range->options.seqstart), range->end);
	range->middle = start + (range->end - start) / 2;
	return range->options.seqincrement % PAXOS_SEQUENCE_STEP == 0 && may_advance(column) &&
		   !paxos_is_ordered(column->sequence);
}

static uint64
step_of(const Range *range)
{
	int64 increment = range->options.seqincrement;

	return increment > 0 ? (uint64) increment : -(uint64) increment;
}

/* The furthest number that a sequence follows when it stands at 'position'. */
static uint64
reach(const Range *range, uint64 position)
{
	uint64 step = step_of(range);
	uint64 rest = range->end - Min(position, range->end);

	if (rest / CLOSE_STEPS <= step)
		return range->end;
	return Max(range->middle, position + Max(rest / CLOSE_PART, step * CLOSE_STEPS));
}

/* The sequence is locked.  It stays where it is if this node has no number beyond that one. */
static void
move_past(Oid sequence, const Range *range, uint64 offset)
{
	int64 first;

	if (offset < range->end &&
		paxos_sequence_own_from(&range->options, number_at(range, offset + 1), &first) &&
		offset_of(range, first) <= range->end)
		paxos_sequence_raise(sequence, first);
}

/* ------------------------------------------------------------------
 * Rows as they are stored
 * ------------------------------------------------------------------
 */

Oid
paxos_followed_sequence(Relation rel, AttrNumber attnum)
{
	CacheEntry entry = columns_of(rel);

	for (int i = 0; i < entry.n_columns; i++)
	{
		if (entry.columns[i].attnum == attnum)
			return entry.columns[i].sequence;
	}
	return InvalidOid;
}

PaxosFollower *
paxos_follow_begin(Relation rel)
{
	CacheEntry entry = columns_of(rel);
	PaxosFollower *follower;

	if (entry.n_columns == 0)
		return NULL;
	follower = palloc0(offsetof(PaxosFollower, columns) + sizeof(Seen) * entry.n_columns);
	follower->cxt = CurrentMemoryContext;
	follower->n_columns = entry.n_columns;
	for (int i = 0; i < entry.n_columns; i++)
		follower->columns[i].column = entry.columns[i];
	return follower;
}

static bool
numeric_fits(Datum value)
{
	/* NaN sorts above all numbers. */
	return DatumGetBool(DirectFunctionCall2(numeric_ge, value,
											NumericGetDatum(int64_to_numeric(PG_INT64_MIN)))) &&
		   DatumGetBool(DirectFunctionCall2(numeric_le, value,
											NumericGetDatum(int64_to_numeric(PG_INT64_MAX))));
}

/* False if the column is null, or has a value that no sequence returns. */
static bool
read_number(TupleTableSlot *row, const Column *column, int64 *number)
{
	bool isnull;
	Datum value = slot_getattr(row, column->attnum, &isnull);

	if (isnull || (column->type == NUMERICOID && !numeric_fits(value)))
		return false;
	if (column->type == NUMERICOID)
		value = DirectFunctionCall1(numeric_int8, value);
	*number = column->type == INT2OID   ? DatumGetInt16(value)
			  : column->type == INT4OID ? DatumGetInt32(value)
										: DatumGetInt64(value);
	return true;
}

static void
note_number(PaxosFollower *follower, Seen *seen, int64 number)
{
	uint64 offset;

	if (seen->state == RANGE_UNKNOWN)
		seen->state = find_range(&seen->column, &seen->range) ? RANGE_KNOWN : RANGE_NONE;
	if (seen->state == RANGE_NONE || number < seen->range.options.seqmin ||
		number > seen->range.options.seqmax)
		return;
	offset = offset_of(&seen->range, number);
	if (offset <= seen->range.middle)
	{
		seen->furthest = Max(seen->furthest, offset);
		seen->any = true;
		return;
	}
	if (seen->n_late == seen->late_room)
	{
		seen->late_room = Max(seen->late_room * 2, 16);
		seen->late = seen->late == NULL
						 ? MemoryContextAllocHuge(follower->cxt, sizeof(uint64) * seen->late_room)
						 : repalloc_huge(seen->late, sizeof(uint64) * seen->late_room);
	}
	seen->late[seen->n_late++] = offset;
}

void
paxos_follow_row(PaxosFollower *follower, TupleTableSlot *old, TupleTableSlot *new)
{
	for (int i = 0; i < follower->n_columns; i++)
	{
		Seen *seen = &follower->columns[i];
		int64 number;
		int64 before;

		/* An update of another column must not undo ALTER SEQUENCE ... RESTART. */
		if (read_number(new, &seen->column, &number) &&
			!(old != NULL && read_number(old, &seen->column, &before) && before == number))
			note_number(follower, seen, number);
	}
}

void
paxos_follow_inserted(PaxosFollower *follower, TupleTableSlot *row)
{
	if ((ExecFetchSlotHeapTuple(row, false, NULL)->t_data->t_infomask & HEAP_UPDATED) == 0)
		paxos_follow_row(follower, NULL, row);
}

static int
compare_offsets(const void *a, const void *b)
{
	uint64 x = *(const uint64 *) a;
	uint64 y = *(const uint64 *) b;

	return (x > y) - (x < y);
}

/* Go through the numbers of the second half in order, as long as each is close to the last. */
static void
follow_late(Seen *seen)
{
	uint64 position = offset_of(&seen->range, paxos_sequence_next(seen->column.sequence));

	qsort(seen->late, seen->n_late, sizeof(uint64), compare_offsets);
	for (Size i = 0; i < seen->n_late; i++)
	{
		if (seen->late[i] > reach(&seen->range, Max(position, seen->furthest)))
			break;
		seen->furthest = seen->late[i];
		seen->any = true;
	}
}

void
paxos_follow_end(PaxosFollower *follower)
{
	for (int i = 0; i < follower->n_columns; i++)
	{
		Seen *seen = &follower->columns[i];
		Oid sequence = seen->column.sequence;

		/*
		 * The lock is not free while a transaction of this node alters the sequence.  To wait
		 * would stop replication, and to cancel that transaction would let none succeed on a
		 * busy table.  The next row makes up for what is skipped.
		 */
		if ((!seen->any && seen->n_late == 0) ||
			!ConditionalLockRelationOid(sequence, RowExclusiveLock))
			continue;
		if (SearchSysCacheExists1(SEQRELID, ObjectIdGetDatum(sequence)) &&
			!paxos_is_ordered(sequence))
		{
			if (seen->n_late > 0)
				follow_late(seen);
			if (seen->any)
				move_past(sequence, &seen->range, seen->furthest);
		}
		UnlockRelationOid(sequence, RowExclusiveLock);
	}
}

/* ------------------------------------------------------------------
 * Rows that are there already
 * ------------------------------------------------------------------
 */

/* The furthest number of a column between two offsets, both included; false if there is none. */
static bool
find_furthest(Oid relid, const Column *column, const Range *range, uint64 from, uint64 to,
			  uint64 *furthest)
{
	const char *name = quote_identifier(get_attname(relid, column->attnum, false));
	char *found = paxos_query_table(
		relid,
		psprintf("SELECT %s(%s)::bigint FROM ONLY %s WHERE %s BETWEEN " INT64_FORMAT
				 " AND " INT64_FORMAT,
				 range->options.seqincrement > 0 ? "max" : "min", name, paxos_qualified_name(relid),
				 name, Min(number_at(range, from), number_at(range, to)),
				 Max(number_at(range, from), number_at(range, to))));

	if (found != NULL)
		*furthest = offset_of(range, strtoi64(found, NULL, 10));
	return found != NULL;
}

static void
follow_column(Oid relid, const Column *column)
{
	Range range;
	uint64 from;
	uint64 furthest;

	if (!paxos_lock_for_apply(column->sequence, RowExclusiveLock) || !find_range(column, &range))
		return;
	from = offset_of(&range, paxos_sequence_next(column->sequence));
	while (from < range.end &&
		   find_furthest(relid, column, &range, from, reach(&range, from), &furthest))
	{
		move_past(column->sequence, &range, furthest);
		from = furthest < range.end ? furthest + 1 : range.end;
		CHECK_FOR_INTERRUPTS();
	}
}

/* Has the sequence never been used, or is it about to run into rows of this column? */
static bool
looks_left_behind(Oid relid, const Column *column)
{
	Range range;
	uint64 from;
	uint64 steps;
	uint64 furthest;

	if (!find_range(column, &range))
		return false;
	from = Min(offset_of(&range, paxos_sequence_next(column->sequence)), range.end);
	steps = Min((range.end - from) / step_of(&range), AHEAD_STEPS);
	return from <= offset_of(&range, range.options.seqstart) + step_of(&range) ||
		   find_furthest(relid, column, &range, from, from + steps * step_of(&range), &furthest);
}

/* Not from the cache, since queries are run in between.  Locks the table. */
static CacheEntry
columns_of_table(Oid relid)
{
	Relation rel = try_table_open(relid, AccessShareLock);
	CacheEntry entry = {0};

	if (rel == NULL)
		return entry;
	if (rel->rd_rel->relkind == RELKIND_RELATION && paxos_is_consensus_table(relid))
		entry = find_columns(rel);
	table_close(rel, NoLock);
	return entry;
}

void
paxos_follow_table(Oid relid)
{
	CacheEntry entry = columns_of_table(relid);

	for (int i = 0; i < entry.n_columns; i++)
		follow_column(relid, &entry.columns[i]);
}

/* Does a query on one of the tables return this column of 'relid'? */
static bool
is_column_of_any(List *tables, Oid relid, AttrNumber column)
{
	ListCell *lc;

	if (list_member_oid(tables, relid))
		return true;
	foreach (lc, tables)
	{
		if (get_attnum(lfirst_oid(lc), get_attname(relid, column, false)) != InvalidAttrNumber &&
			list_member_oid(find_all_inheritors(lfirst_oid(lc), NoLock, NULL), relid))
			return true;
	}
	return false;
}

void
paxos_follow_sequence(Oid sequence)
{
	static const char *const users_query =
		"SELECT d.refobjid FROM pg_depend d WHERE d.classid = 'pg_class'::regclass"
		"  AND d.objid = $1 AND d.refclassid = 'pg_class'::regclass"
		" UNION SELECT a.adrelid FROM pg_depend d JOIN pg_attrdef a ON a.oid = d.objid"
		"  WHERE d.classid = 'pg_attrdef'::regclass AND d.refclassid = 'pg_class'::regclass"
		"  AND d.refobjid = $1";
	List *readable = NIL;
	List *tables = NIL;
	List *users = NIL; /* of each of 'columns', its table */
	List *columns = NIL;
	bool behind = false;
	ListCell *lc;
	ListCell *lk;

	foreach (lc, paxos_ddl_texts_of(users_query, sequence))
	{
		Oid relid = atooid(lfirst(lc));

		/* The caller chooses the position, and could probe for numbers in a table closed to it. */
		if (paxos_is_consensus_table(relid) && paxos_role_reads_table(relid, GetUserId()))
			readable = lappend_oid(readable, relid);
	}
	foreach (lc, readable)
		tables = list_concat_unique_oid(tables, find_all_inheritors(lfirst_oid(lc), NoLock, NULL));
	foreach (lc, tables)
	{
		CacheEntry entry = columns_of_table(lfirst_oid(lc));

		for (int i = 0; i < entry.n_columns; i++)
		{
			if (entry.columns[i].sequence != sequence ||
				!is_column_of_any(readable, lfirst_oid(lc), entry.columns[i].attnum))
				continue;
			users = lappend_oid(users, lfirst_oid(lc));
			columns = lappend(columns, &entry.columns[i]);
			behind = behind || looks_left_behind(lfirst_oid(lc), &entry.columns[i]);
		}
	}
	if (!behind)
		return;
	forboth (lc, users, lk, columns)
		follow_column(lfirst_oid(lc), lfirst(lk));
}
