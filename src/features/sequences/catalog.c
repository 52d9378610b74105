/*
 * catalog.c
 *	  The local relations of replicated sequences, and the arithmetic of interleaved ones, from which each
 *	  node draws numbers of its own.  For ordered sequences see sequences/ordered_catalog.c.
 *
 * The numbers of all nodes are start + by * m; those of one node have the m that leave the remainder
 * of its id (PAXOS_SEQUENCE_STEP).  A number is never given twice by what is done here: the sequence
 * is looked at and raised under its buffer's lock, as nextval() does it.  As in PostgreSQL that is
 * not undone when the transaction is.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/relation.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "access/xloginsert.h"
#include "catalog/dependency.h"
#include "catalog/pg_sequence.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "commands/sequence.h"
#include "common/int.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/bufmgr.h"
#include "storage/bufpage.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/shmem.h"
#include "sequences/catalog.h"
#include "sequences/ordered_catalog.h"
#include "tables/table.h"

/* What it would count in if there were one node. */
int64
paxos_sequence_step(int64 increment)
{
	return increment % PAXOS_SEQUENCE_STEP == 0 ? increment / PAXOS_SEQUENCE_STEP : increment;
}

int64
paxos_sequence_last_of_type(Oid type)
{
	return type == INT2OID ? PG_INT16_MAX : type == INT4OID ? PG_INT32_MAX : PG_INT64_MAX;
}

bool
paxos_sequence_leaves_room(int64 value, int64 max)
{
	return value <= max && (uint64) max - (uint64) value >= PAXOS_SEQUENCE_STEP;
}

static DefElem *
number(const char *name, int64 value)
{
	return makeDefElem(pstrdup(name), (Node *) makeFloat(psprintf(INT64_FORMAT, value)), -1);
}

void
paxos_sequence_alter(Oid sequence, List *options)
{
	AlterSeqStmt *stmt = makeNode(AlterSeqStmt);

	stmt->sequence = paxos_range_var(sequence);
	stmt->options = options;
	AlterSequence(make_parsestate(NULL), stmt);
	CommandCounterIncrement();
}

/* Go on at this node's first number that is not before 'least', also if that is further back. */
static void
restart(Oid sequence, int64 least)
{
	FormData_pg_sequence s = paxos_sequence_options(sequence);
	int64 first;
	bool any_left = paxos_sequence_own_from(&s, least, &first);

	if (!any_left)
		first = s.seqincrement > 0 ? s.seqmax : s.seqmin;
	paxos_sequence_alter(sequence, list_make1(number("restart", first)));
	if (!any_left)
		paxos_sequence_set_position(sequence, (px_sequence_position){first, true});
}

void
paxos_sequence_created(Oid sequence)
{
	int64 increment = paxos_sequence_options(sequence).seqincrement;

	if (paxos_ordered_seed == 0 && paxos_sequence_step(increment) != increment &&
		!pg_mul_s64_overflow(increment, PAXOS_SEQUENCE_STEP, &increment))
		paxos_sequence_alter(sequence, list_make1(number("increment", increment)));
}

void
paxos_sequence_spread(Oid sequence)
{
	int64 next = paxos_sequence_next(sequence);
	FormData_pg_sequence s = paxos_sequence_options(sequence);
	int64 increment;

	if (paxos_is_ordered(sequence))
		return;
	if (paxos_ordered_seed != 0)
		paxos_ordered_create(sequence, &(px_sequence_position){s.seqstart, false});
	else if (!pg_mul_s64_overflow(paxos_sequence_step(s.seqincrement), PAXOS_SEQUENCE_STEP,
								  &increment)) /* else a snapshot is about to make it ordered */
	{
		paxos_sequence_alter(sequence, list_make1(number("increment", increment)));
		restart(sequence, next);
	}
}

void
paxos_sequence_adopt_column(Oid sequence, bool new_table)
{
	int64 start = paxos_sequence_options(sequence).seqstart;
	px_sequence_position position = {start, false};

	if (paxos_is_ordered(sequence))
		return;
	if (!new_table)
		position = paxos_sequence_position(sequence);
	if (paxos_ordered_seed != 0)
		paxos_ordered_create(sequence, &position);
	else
		paxos_sequence_spread_column(sequence, start,
									 new_table ? PG_INT64_MIN : paxos_sequence_next(sequence));
}

void
paxos_sequence_spread_column(Oid sequence, int64 start, int64 least)
{
	int64 max = paxos_sequence_options(sequence).seqmax;
	int64 first;

	if (!paxos_sequence_first_own(start, 1, start, &first) || first > max)
		first = max;
	paxos_sequence_alter(sequence, list_make3(number("increment", PAXOS_SEQUENCE_STEP),
											  number("start", first), number("restart", first)));
	if (least > first)
		paxos_sequence_raise(sequence, least);
}

void
paxos_sequence_become(Oid sequence, const CreateSeqStmt *definition)
{
	int64 next = paxos_sequence_next(sequence);
	List *options = list_make1(makeDefElem("cycle", (Node *) makeBoolean(false), -1));
	ListCell *lc;

	/* A snapshot describes an ordered sequence as an interleaved one first. */
	paxos_ordered_forget(sequence);
	foreach (lc, definition->options)
	{
		DefElem *e = lfirst_node(DefElem, lc);
		int64 increment;

		if (strcmp(e->defname, "increment") == 0)
			e = number("increment",
					   pg_mul_s64_overflow(defGetInt64(e), PAXOS_SEQUENCE_STEP, &increment)
						   ? PAXOS_SEQUENCE_STEP
						   : increment);
		if (strcmp(e->defname, "cycle") != 0)
			options = lappend(options, e);
	}
	/* The position differs between nodes, and must not fail the check against the new bounds. */
	paxos_sequence_alter(sequence, lappend(options, makeDefElem("restart", NULL, -1)));
	restart(sequence, next);
}

/* ------------------------------------------------------------------
 * ALTER SEQUENCE
 * ------------------------------------------------------------------
 */

void
paxos_sequence_change(const ObjectAddress *object, Node *stmt)
{
	if (paxos_is_ordered(object->objectId))
		paxos_ordered_alter(object->objectId, IsA(stmt, CreateSeqStmt)
												  ? ((CreateSeqStmt *) stmt)->options
												  : castNode(AlterSeqStmt, stmt)->options);
	else if (IsA(stmt, CreateSeqStmt))
		paxos_sequence_become(object->objectId, (CreateSeqStmt *) stmt);
	else
		restart(object->objectId,
				defGetInt64(linitial_node(DefElem, castNode(AlterSeqStmt, stmt)->options)));
}

void
paxos_sequence_alter_in_place(Oid sequence, List *options)
{
	px_sequence_position position = paxos_sequence_position(sequence);

	paxos_sequence_alter(sequence, lappend(list_copy(options), makeDefElem("restart", NULL, -1)));
	paxos_sequence_set_position(sequence, position);
}

void
paxos_sequence_fit_type(Oid sequence, Oid type)
{
	FormData_pg_sequence s = paxos_sequence_options(sequence);
	px_sequence_position position = paxos_sequence_position(sequence);
	int64 last = paxos_sequence_last_of_type(type);
	int64 min = Max(s.seqmin, -last - 1);
	int64 max = Min(s.seqmax, last);
	int64 start = Min(Max(s.seqstart, min), max);
	int64 value = Min(Max(position.value, min), max);

	if (min > max || (start == s.seqstart && value == position.value))
		return;

	/* RESTART gives it a new file, so a rollback brings the old position back. */
	paxos_sequence_alter(sequence, list_make2(number("start", start), number("restart", value)));
	if (value == position.value)
		paxos_sequence_set_position(sequence, position);
	else if ((position.value > value) == (s.seqincrement > 0))
		paxos_sequence_set_position(sequence, (px_sequence_position){value, true});
	else
		paxos_sequence_raise(sequence, value);
}

List *
paxos_sequence_option_list(const FormData_pg_sequence *s)
{
	return list_concat(
		list_make4(number("increment", s->seqincrement), number("minvalue", s->seqmin),
				   number("maxvalue", s->seqmax), number("start", s->seqstart)),
		list_make3(number("cache", s->seqcache),
				   makeDefElem("as", (Node *) makeTypeNameFromOid(s->seqtypid, -1), -1),
				   makeDefElem("cycle", (Node *) makeBoolean(s->seqcycle), -1)));
}

/* ------------------------------------------------------------------
 * Changing the mode
 * ------------------------------------------------------------------
 */

void
paxos_sequence_to_ordered(Oid sequence, int64 start)
{
	FormData_pg_sequence s = paxos_sequence_options(sequence);
	px_sequence_position position = paxos_sequence_position(sequence);
	int64 first = s.seqstart;

	/* A node that has drawn nothing must not keep the sequence from starting at START. */
	if (!OidIsValid(paxos_consensus_owner(sequence)))
		(void) paxos_sequence_own_from(&s, s.seqstart, &first);
	if (!position.called && position.value == first)
		position.value = start;
	paxos_sequence_alter_in_place(
		sequence, list_make2(number("increment", paxos_sequence_step(s.seqincrement)),
							 number("start", start)));
	paxos_sequence_set_position(sequence, position);
	paxos_ordered_create(sequence, NULL);
}

void
paxos_sequence_to_interleaved(Oid sequence)
{
	FormData_pg_sequence s = paxos_sequence_options(sequence);
	int64 next;

	paxos_ordered_end(sequence);
	next = paxos_sequence_next(sequence);
	paxos_sequence_alter_in_place(
		sequence, list_make1(number("increment", s.seqincrement * PAXOS_SEQUENCE_STEP)));
	if (OidIsValid(paxos_consensus_owner(sequence)))
		paxos_sequence_spread_column(sequence, s.seqstart, PG_INT64_MIN);
	restart(sequence, next);
}

/* ------------------------------------------------------------------
 * Numbers
 * ------------------------------------------------------------------
 */

FormData_pg_sequence
paxos_sequence_options(Oid sequence)
{
	HeapTuple tuple = SearchSysCache1(SEQRELID, ObjectIdGetDatum(sequence));
	FormData_pg_sequence s;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for sequence %u", sequence);
	s = *(Form_pg_sequence) GETSTRUCT(tuple);
	ReleaseSysCache(tuple);
	return s;
}

/*
 * The numbers of all nodes are start + by * m, for any m; those of one node have the m that
 * leave, with the start, the remainder of its id.  (Where by = 1, as for every column, that is
 * the remainder of the number itself.)
 */
bool
paxos_sequence_first_own(int64 start, int64 by, int64 least, int64 *first)
{
	int64 apart = by > 0 ? by : -by;
	int64 distance;
	int64 m;
	int64 class;

	if (by > 0 ? pg_sub_s64_overflow(least, start, &distance)
			   : pg_sub_s64_overflow(start, least, &distance))
		return false;
	m = distance / apart + (distance > 0 && distance % apart != 0 ? 1 : 0);
	class = (paxos_shared->node_id - m % PAXOS_SEQUENCE_STEP - start % PAXOS_SEQUENCE_STEP) %
			PAXOS_SEQUENCE_STEP;
	if (class < 0)
		class += PAXOS_SEQUENCE_STEP;
	return !pg_add_s64_overflow(m, class, &m) && !pg_mul_s64_overflow(m, by, first) &&
		   !pg_add_s64_overflow(*first, start, first);
}

/* The same of a sequence that is spread; false: it has none left. */
bool
paxos_sequence_own_from(const FormData_pg_sequence *s, int64 least, int64 *first)
{
	return paxos_sequence_first_own(s->seqstart, s->seqincrement / PAXOS_SEQUENCE_STEP, least,
									first) &&
		   *first >= s->seqmin && *first <= s->seqmax;
}

/* The row of a sequence, in its buffer, locked. */
static Form_pg_sequence_data
lock_row(Relation rel, Buffer *buffer, HeapTupleData *tuple)
{
	Page page;
	ItemId item;

	*buffer = ReadBuffer(rel, 0);
	LockBuffer(*buffer, BUFFER_LOCK_EXCLUSIVE);
	page = BufferGetPage(*buffer);
	item = PageGetItemId(page, FirstOffsetNumber);
	tuple->t_data = (HeapTupleHeader) PageGetItem(page, item);
	tuple->t_len = ItemIdGetLength(item);
	return (Form_pg_sequence_data) GETSTRUCT(tuple);
}

/* What nextval() would give; the last number of all if there is none. */
static int64
next_of(const FormData_pg_sequence_data *row, int64 increment)
{
	int64 next = row->last_value;

	if (row->is_called && pg_add_s64_overflow(row->last_value, increment, &next))
		return increment > 0 ? PG_INT64_MAX : PG_INT64_MIN;
	return next;
}

int64
paxos_sequence_next(Oid sequence)
{
	int64 increment = paxos_sequence_options(sequence).seqincrement;
	Relation rel = relation_open(sequence, AccessShareLock);
	HeapTupleData tuple;
	Buffer buffer;
	int64 next = next_of(lock_row(rel, &buffer, &tuple), increment);

	UnlockReleaseBuffer(buffer);
	relation_close(rel, AccessShareLock);
	return next;
}

/*
 * nextval() logs several numbers ahead, and its transaction then has to flush the WAL.  Skip to
 * 'first' within those numbers if possible: that needs no record, and the next nextval() needs
 * none either.  As there, a record from before the last checkpoint does not count.
 */
static bool
skip_logged(Form_pg_sequence_data row, Buffer buffer, int64 increment, int64 first)
{
	int64 distance;

	if (!row->is_called || PageGetLSN(BufferGetPage(buffer)) <= GetRedoRecPtr() ||
		pg_sub_s64_overflow(first, row->last_value, &distance) || distance % increment != 0 ||
		distance / increment > row->log_cnt)
		return false;
	row->last_value = first - increment;
	row->log_cnt -= distance / increment - 1;
	MarkBufferDirty(buffer);
	return true;
}

static void
write_row(Relation rel, Buffer buffer, HeapTuple tuple, px_sequence_position position)
{
	Form_pg_sequence_data row = (Form_pg_sequence_data) GETSTRUCT(tuple);

	START_CRIT_SECTION();
	row->last_value = position.value;
	row->is_called = position.called;
	row->log_cnt = 0;
	MarkBufferDirty(buffer);
	if (RelationNeedsWAL(rel))
	{
		xl_seq_rec record;
		XLogRecPtr end;

		XLogBeginInsert();
		XLogRegisterBuffer(0, buffer, REGBUF_WILL_INIT);
		PaxosSetSequenceRecord(&record, rel);
		XLogRegisterData((char *) &record, sizeof(record));
		XLogRegisterData((char *) tuple->t_data, tuple->t_len);
		end = XLogInsert(RM_SEQ_ID, XLOG_SEQ_LOG);
		PageSetLSN(BufferGetPage(buffer), end); /* a macro, which names it twice */
	}
	END_CRIT_SECTION();
}

px_sequence_position
paxos_sequence_position(Oid sequence)
{
	Relation rel = relation_open(sequence, AccessShareLock);
	HeapTupleData tuple;
	Buffer buffer;
	Form_pg_sequence_data row = lock_row(rel, &buffer, &tuple);
	px_sequence_position position = {row->last_value, row->is_called};

	UnlockReleaseBuffer(buffer);
	relation_close(rel, AccessShareLock);
	return position;
}

void
paxos_sequence_set_position(Oid sequence, px_sequence_position position)
{
	Relation rel = relation_open(sequence, AccessShareLock);
	HeapTupleData tuple;
	Buffer buffer;
	Form_pg_sequence_data row = lock_row(rel, &buffer, &tuple);

	if (row->last_value != position.value || row->is_called != position.called)
		write_row(rel, buffer, &tuple, position);
	UnlockReleaseBuffer(buffer);
	relation_close(rel, AccessShareLock);
}

void
paxos_sequence_show_position(Oid sequence, px_sequence_position position)
{
	if (!ConditionalLockRelationOid(sequence, RowExclusiveLock))
		return;
	if (paxos_is_ordered(sequence))
		paxos_sequence_set_position(sequence, position);
	UnlockRelationOid(sequence, RowExclusiveLock);
}

px_sequence_position
paxos_sequence_leave_one(Oid sequence, px_sequence_position position)
{
	FormData_pg_sequence s = paxos_sequence_options(sequence);
	int64 next;

	if (!s.seqcycle && (pg_add_s64_overflow(position.value, s.seqincrement, &next) ||
						next > s.seqmax || next < s.seqmin))
		position.called = false;
	return position;
}

void
paxos_sequence_raise(Oid sequence, int64 least)
{
	FormData_pg_sequence s = paxos_sequence_options(sequence);
	Relation rel;
	HeapTupleData tuple;
	Buffer buffer;
	Form_pg_sequence_data row;
	int64 first;
	int64 next;

	if (paxos_is_ordered(sequence))
		return;
	rel = relation_open(sequence, NoLock);

	/* nothing left: it ends, and nextval() says so */
	if (!paxos_sequence_own_from(&s, least, &first))
		first = s.seqincrement > 0 ? s.seqmax : s.seqmin;
	row = lock_row(rel, &buffer, &tuple);
	next = next_of(row, s.seqincrement);
	if ((s.seqincrement > 0 ? next < first : next > first) &&
		!skip_logged(row, buffer, s.seqincrement, first))
		write_row(rel, buffer, &tuple,
				  (px_sequence_position){first, !paxos_sequence_own_from(&s, first, &next) ||
													next != first});
	UnlockReleaseBuffer(buffer);
	relation_close(rel, NoLock);
}
