/*
 * propose.c
 *	  Ordinary transactions on consensus tables, where they run: what they change is put
 *	  together and proposed before the commit, and committed in its turn
 *	  (architecture.md § 6, protocol.md § 6).
 *
 * Owns: the way of a set from XACT_EVENT_PRE_COMMIT to its turn.  Not its business: what is
 * captured (writeset/capture.c); whose turn it is (replicated/turn.c); how the transaction ends
 * behind it (writeset/commit.c); what a set does at its slot (apply/write_set.c); what a statement
 * hears that was made to make way (writeset/cancel.c).
 *
 * A transaction runs as PostgreSQL runs it: any WHERE, join, function, savepoint.  Its
 * row locks and unique index entries are this node's alone; the rest of the cluster
 * hears of it when it commits.  Then, in XACT_EVENT_PRE_COMMIT, its *write set* is
 * queued, and the session waits, with all its locks, for one of these:
 *
 *	- its turn: everything below the set's slot is applied here, and nothing that was
 *	  applied since its base has changed one of its keys.  It writes the applied watermark
 *	  and what else belongs to the slot in its own transaction, and commits;
 *	- the verdict "lost": 40001;
 *	- "too old" (replicated/window.c): it proposes again, with a newer base;
 *	- the mark that it must make way for an earlier slot (session/doomed.c): 40001, or 40003
 *	  where it may be certified yet.  A single statement that has changed nothing else needs its transaction
 *	  no more: it is rolled back, and the log says what becomes of the set (writeset/repeat.c);
 *	- cancel, time-out, termination: not sent (57014, 57P03) or unknown (40003).
 *
 * Whatever becomes of the session, its set is decided by the log: if it has gone when
 * its slot comes, and the set is certified, the learner applies it (apply/write_set.c).  Never
 * both: the watermark moves with the rows, in one transaction, once.
 *
 * A set that is too large for one command is proposed in parts (replicated/parts.c), each
 * put together while the one before is on its way, and sent when that is applied: no node holds all
 * of it in memory, and others' commands come between.  Such a set counts as a change of its tables as wholes.
 * A heavy set is announced first, and proposed when the other nodes have applied it (parallel_apply/origin.c).
 *
 * base is the applied watermark when the set is proposed, not when the transaction
 * began: what was applied in between has not touched a row this transaction has
 * locked, or else had it make way.  Rows it has merely read are not protected, in READ
 * COMMITTED and REPEATABLE READ as PostgreSQL has them; in SERIALIZABLE they are part of
 * the set (writeset/serializable.c), with the last slot at which they are known to be unchanged.
 *
 * Nothing may fail between the turn and the commit.  Our callback is the last of the
 * PRE_COMMIT callbacks of libraries loaded after ours; PostgreSQL's own work
 * behind it (a full NOTIFY queue, for example) can fail: then the session is told
 * 40003 (writeset/cancel.c), and the set is applied nevertheless.
 *
 * A statement that stands alone is proposed before its commit, by writeset/repeat.c.
 *
 * State: per transaction, in memory of the transaction; it goes with it.  A crash of the
 * session or the server: as above.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/pg_language.h"
#include "executor/executor.h"
#include "fmgr.h"
#include "libpq/be-fsstubs.h"
#include "miscadmin.h"
#include "storage/predicate.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/next_row.h"
#include "base/shmem.h"
#include "base/version.h"
#include "command/command.h"
#include "command/result.h"
#include "feed/capture.h"
#include "feed/kv_version.h"
#include "feed/record.h"
#include "large_objects/capture.h"
#include "leases/advisory_fence.h"
#include "leases/fence.h"
#include "leases/lease_keys.h"
#include "logical/extra_rows.h"
#include "logical/in_order.h"
#include "notify/capture.h"
#include "notify/commit_lock.h"
#include "parallel_apply/origin.h"
#include "replicated/history.h"
#include "replicated/set_index.h"
#include "replicated/turn.h"
#include "replicated/watermark.h"
#include "replicated/window.h"
#include "row_locks/access_method.h"
#include "row_locks/queue.h"
#include "row_locks/transaction.h"
#include "sequences/follow.h"
#include "session/doomed.h"
#include "session/hot_rows.h"
#include "session/missed_ddl.h"
#include "session/row_handover.h"
#include "session/send_parts.h"
#include "session/wait.h"
#include "table_locks/table_lock.h"
#include "tables/parsed_text.h"
#include "tables/recorded.h"
#include "tables/table.h"
#include "values/value_text.h"
#include "writeset/beside.h"
#include "writeset/capture.h"
#include "writeset/commit.h"
#include "writeset/cursor_locks.h"
#include "writeset/kept_values.h"
#include "writeset/keyless.h"
#include "writeset/moved_rows.h"
#include "writeset/on_commit.h"
#include "writeset/propose.h"
#include "writeset/referred.h"
#include "writeset/spill.h"

/* "Too old" is answered by another proposal; who is told so again and again has
 * another trouble. */
#define MAX_PROPOSALS 20
#define MAX_CONFLICTS 1000

/* Applying a row takes its time however short it is, so it counts as this much towards a heavy set. */
#define LEAST_ROW_BYTES 256

/* What has been sent of the running transaction's set. */
static struct
{
	uint64 set;        /* its number; 0: nothing */
	uint32 n;          /* parts */
	uint32 n_doubtful; /* the last so many may not have reached the log, and are not needed */
	uint64 bytes;      /* of their rows and keys */
	bool decided;
	bool heavy; /* because of its DDL */
} sent = {0};

/* ------------------------------------------------------------------
 * Putting the set together
 * ------------------------------------------------------------------
 */

typedef struct OpenTable
{
	Relation rel;
	Relation pk; /* NULL: rows are found by their place */
	TupleTableSlot *row;
	TupleTableSlot *old; /* as the transaction found it; NULL: changes are not recorded */
	FmgrInfo *output;    /* by column */
	List *parsed;        /* tables/parsed_text.c */
	ScanKeyData scankey[INDEX_MAX_KEYS];
	PaxosNextRow next;
	PaxosFollower *follower; /* NULL: no column draws from a sequence */
	Snapshot before;         /* shows the former rows; NULL: their fate is not needed */
	Snapshot original;       /* paxos_kept_values_snapshot(), once it is needed */
	TupleTableSlot *former;
	PaxosRowFate fate;  /* without a primary key: of the row in 'former' */
	Bitmapset *checked; /* paxos_keyless_checked_columns() */
	bool in_order;      /* PAXOS_TABLE_IN_ORDER */
} OpenTable;

/* A set on its way: what of it is in memory, and what has been sent. */
typedef struct Sending
{
	PaxosCapture *set;
	OpenTable *open;           /* by table of the set */
	int *number;               /* of each in what is sent; -1: not in it */
	PaxosPartRows rows;        /* tables, and rows not sent yet */
	uint32 first_part;         /* of those sent of it; 0: none */
	PaxosRecording *recording; /* NULL: no table's changes are recorded */
	HTAB *versions;            /* paxos_keyless_versions() */
	bool in_order;             /* changes have been captured so, and all members can read them */
} Sending;

static void
open_table(OpenTable *o, const PaxosCapture *set, const PaxosCaptureTable *t, bool records)
{
	o->rel = table_open(t->relid, NoLock);
	o->row = table_slot_create(o->rel, NULL);
	paxos_next_row_begin(&o->next, o->rel);
	o->follower = paxos_follow_begin(o->rel);
	o->old = records && paxos_is_recorded(t->relid) ? table_slot_create(o->rel, NULL) : NULL;
	o->output = paxos_outputs(RelationGetDescr(o->rel));
	o->parsed = paxos_parsed_arguments(o->rel, PAXOS_PARSED_BY_ANY);
	o->pk = OidIsValid(t->pk) ? index_open(t->pk, AccessShareLock) : NULL;
	if (o->pk == NULL && t->identifies)
		o->checked = paxos_keyless_checked_columns(RelationGetDescr(o->rel));
	if (o->pk != NULL && paxos_moved_rows_possible(t))
		o->before = paxos_moved_rows_snapshot(set);
	o->former = table_slot_create(o->rel, NULL);
	for (int i = 0; i < t->n_key; i++)
	{
		Oid op = get_opfamily_member(o->pk->rd_opfamily[i], o->pk->rd_opcintype[i],
									 o->pk->rd_opcintype[i], BTEqualStrategyNumber);

		if (!OidIsValid(op))
			elog(ERROR, "no equality operator for column %d of index %u", i + 1, t->pk);
		ScanKeyInit(&o->scankey[i], (AttrNumber) (i + 1), BTEqualStrategyNumber, get_opcode(op),
					(Datum) 0);
		o->scankey[i].sk_collation = o->pk->rd_indcollation[i];
	}
}

static void
close_table(OpenTable *o)
{
	if (o->follower != NULL)
		paxos_follow_end(o->follower);
	ExecDropSingleTupleTableSlot(o->row);
	if (o->old != NULL)
		ExecDropSingleTupleTableSlot(o->old);
	if (o->before != NULL)
		UnregisterSnapshot(o->before);
	if (o->original != NULL)
		UnregisterSnapshot(o->original);
	ExecDropSingleTupleTableSlot(o->former);
	if (o->pk != NULL)
		index_close(o->pk, NoLock);
	table_close(o->rel, NoLock);
}

/* By the key that was looked for last. */
static bool
look_up(OpenTable *o, const PaxosCaptureTable *t, Snapshot snapshot, TupleTableSlot *row)
{
	IndexScanDesc scan = PaxosIndexBeginScan(o->rel, o->pk, snapshot, t->n_key);
	bool found;

	index_rescan(scan, o->scankey, t->n_key, NULL, 0);
	found = index_getnext_slot(scan, ForwardScanDirection, row);
	if (found)
		ExecMaterializeSlot(row);
	index_endscan(scan);
	return found;
}

/* Find a row by its key, as the transaction leaves it, and describe the key. */
static bool
find_by_key(PaxosSetRow *out, OpenTable *o, const PaxosCaptureTable *t, const PaxosCaptureChange *c,
			Size *bytes)
{
	Datum values[INDEX_MAX_KEYS];
	bool nulls[INDEX_MAX_KEYS];
	HeapTupleData key;

	key.t_len = c->len + MINIMAL_TUPLE_OFFSET;
	key.t_data = (HeapTupleHeader) (c->bytes - MINIMAL_TUPLE_OFFSET);
	heap_deform_tuple(&key, t->key_desc, values, nulls);
	out->n_key = t->n_key;
	out->key = palloc(sizeof(PaxosColumn) * t->n_key);
	for (int i = 0; i < t->n_key; i++)
	{
		*bytes += paxos_part_put_column(&out->key[i], t->key[i], o->output, values[i], false);
		paxos_part_check_key(TupleDescAttr(RelationGetDescr(o->rel), t->key[i] - 1), values[i],
							 out->key[i].text);
		o->scankey[i].sk_argument = values[i];
	}

	/* Of a locked row only the key is sent, and a deleted one cannot have come back. */
	if (c->what >= PAXOS_ROW_LOCKED || !t->more_than_deleted)
		return false;
	if (paxos_next_row_find(&o->next, o->rel, t->n_key, t->key, values, o->row))
		return true;
	if (!look_up(o, t, SnapshotSelf, o->row))
		return false;
	paxos_next_row_after(&o->next, o->row);
	return true;
}

/* The row with this key as the transaction leaves it.  Without a primary key it has been fetched already. */
static bool
find_row(PaxosSetRow *out, OpenTable *o, const PaxosCaptureTable *t, const PaxosCaptureChange *c,
		 Size *bytes)
{
	if (o->pk != NULL)
	{
		ExecClearTuple(o->row);
		return find_by_key(out, o, t, c, bytes);
	}
	if (!TTS_EMPTY(o->former))
		*bytes += paxos_keyless_put_key(out, t, o->former, o->output, o->checked);
	out->fate = o->fate;
	return !TTS_EMPTY(o->row);
}

/* Of the row that had the key which was looked for last.  Returns the bytes that this adds. */
static Size
describe_fate(PaxosSetRow *out, OpenTable *o, const PaxosCaptureTable *t)
{
	Size bytes = 0;

	if (!look_up(o, t, o->before, o->former))
		return 0;
	out->fate = paxos_moved_rows_follow(o->rel, o->former, o->row);
	if (out->fate == PAXOS_FATE_NEW_KEY)
	{
		out->new_key = palloc(sizeof(PaxosColumn) * t->n_key);
		bytes += sizeof(uint16);
		for (int i = 0; i < t->n_key; i++)
		{
			bool isnull;
			Datum value = slot_getattr(o->former, t->key[i], &isnull);

			bytes += paxos_part_put_column(&out->new_key[i], t->key[i], o->output, value, false);
		}
	}
	ExecClearTuple(o->former);
	return bytes;
}

/* The columns of o->row that need not be sent. */
static Bitmapset *
find_kept_values(const PaxosCapture *set, OpenTable *o, const PaxosCaptureTable *t)
{
	Bitmapset *kept = NULL;

	if (!paxos_kept_values_possible(o->row))
		return NULL;
	if (o->pk == NULL)
		return TTS_EMPTY(o->former) ? NULL : paxos_kept_values(set, t, o->rel, o->former, o->row);
	if (o->original == NULL)
		o->original = paxos_kept_values_snapshot();
	if (look_up(o, t, o->original, o->former))
		kept = paxos_kept_values(set, t, o->rel, o->former, o->row);
	ExecClearTuple(o->former);
	return kept;
}

/* Returns what it takes; the row, if there is one, stands in o->row. */
static Size
describe_row(PaxosSetRow *out, const PaxosCapture *set, OpenTable *o, const PaxosCaptureChange *c)
{
	const PaxosCaptureTable *t = &set->tables[c->table];
	Size bytes = PAXOS_PART_ROW_BYTES;

	memset(out, 0, sizeof(*out));
	out->what = c->what;
	if (find_row(out, o, t, c, &bytes))
	{
		if (c->what < PAXOS_ROW_LOCKED)
			bytes += paxos_part_put_row(out, o->rel, o->row, o->output, o->parsed,
										find_kept_values(set, o, t));
	}
	else if (c->what < PAXOS_ROW_LOCKED)
		out->what = PAXOS_ROW_GONE;
	if (o->before != NULL && c->what < PAXOS_ROW_LOCKED)
		bytes += describe_fate(out, o, t);
	return bytes;
}

/* The same of one change, whose versions have been fetched. */
static Size
describe_change(PaxosSetRow *out, const Sending *s, int table)
{
	const PaxosCaptureTable *t = &s->set->tables[table];
	OpenTable *o = &s->open[table];
	bool inserts = TTS_EMPTY(o->former);
	Size bytes = PAXOS_PART_ROW_BYTES;

	*out = (PaxosSetRow){.what = TTS_EMPTY(o->row) ? PAXOS_ROW_GONE : PAXOS_ROW_PRESENT};
	if (o->pk != NULL)
		bytes += paxos_in_order_put_key(out, t, inserts ? o->row : o->former, o->output);
	else
		bytes += paxos_in_order_put_versions(out, o->rel, table, s->versions, o->former, o->row);
	if (o->pk == NULL && !inserts)
		bytes += paxos_keyless_put_key(out, t, o->former, o->output, o->checked);
	if (out->what == PAXOS_ROW_GONE)
		out->fate = paxos_in_order_fate(o->former);
	else
		bytes += paxos_part_put_row(out, o->rel, o->row, o->output, o->parsed,
									inserts ? NULL : paxos_kept_by_update(o->former, o->row));
	return bytes;
}

/*
 * After an error, nothing will refer to the parts that follow the first 'n_before'.  One of them can have been on its way, and
 * another waiting for it.  Their numbers are not used again, because it is unknown whether they arrive.
 */
static void
abandon_parts(uint32 n_before)
{
	if (sent.n > n_before)
		sent.n_doubtful = Min(sent.n - n_before, 2);
}

/* A set whose parts are not numbered consecutively would lose. */
static void
fill_gaps(void)
{
	for (; sent.n_doubtful > 0; sent.n_doubtful--)
		paxos_part_fill(sent.set, sent.n - sent.n_doubtful + 1);
}

/* To be called before a part is sent. */
static void
begin_part(void)
{
	paxos_writeset_check();
	fill_gaps();
	if (sent.set == 0)
	{
		sent.set = paxos_part_new_set();
		paxos_doomed_sends(sent.set);
	}
}

static void
send_next(const PaxosWriteSet *body)
{
	begin_part();
	paxos_part_send_ahead(sent.set, &sent.n, body);
}

uint64
paxos_writeset_send_part(const PaxosWriteSet *body)
{
	send_next(body);
	return sent.set;
}

bool
paxos_writeset_send_held(const PaxosWriteSet *body)
{
	uint32 n_before = sent.n;

	begin_part();
	PG_TRY();
	{
		if (!paxos_part_send(sent.set, paxos_part_count(&sent.n), body))
			sent.n--;
	}
	PG_CATCH();
	{
		abandon_parts(n_before);
		PG_RE_THROW();
	}
	PG_END_TRY();
	return sent.n > n_before;
}

/* One command of a set that is too large for one. */
static void
send_part(Sending *s, const PaxosWriteSet *body)
{
	send_next(body);
	if (s->first_part == 0)
		s->first_part = sent.n;
}

static uint64
weight_of(const PaxosPartRows *rows)
{
	return Max(rows->bytes, (Size) rows->body.n_rows * LEAST_ROW_BYTES);
}

static void
send_rows(Sending *s)
{
	if (s->rows.body.n_rows > 0)
		send_part(s, &s->rows.body);
	sent.bytes += weight_of(&s->rows);
	paxos_part_empty(&s->rows);
}

/*
 * A change of a recorded table.  False: the row has been met under a key that is equal and written
 * otherwise, or before the set was too large for memory; everybody would record it again.
 */
static bool
record_row(Sending *s, OpenTable *o, const PaxosCaptureTable *t, const PaxosSetRow *row)
{
	bool present = row->what == PAXOS_ROW_PRESENT;
	bool was;

	if (o->old == NULL || row->what >= PAXOS_ROW_LOCKED)
		return true;
	if (o->pk == NULL)
	{
		paxos_change_row(t->table_id, row->n_key > 0 ? o->former : NULL, present ? o->row : NULL);
		return true;
	}
	was = look_up(o, t, paxos_recording_before(s->recording), o->old);
	if (!present && !was)
		return true;
	if (!paxos_recording_is_new(s->recording, present ? o->row : o->old))
		return false;
	paxos_change_row(t->table_id, was ? o->old : NULL, present ? o->row : NULL);
	ExecClearTuple(o->old);
	return true;
}

/* Only a table of which a row is left may be opened: of others the lock may have gone with a savepoint. */
static OpenTable *
opened(Sending *s, int table)
{
	PaxosCaptureTable *t = &s->set->tables[table];
	OpenTable *o = &s->open[table];
	uint16 *hold = &s->rows.body.tables[s->number[table]].hold;

	if (o->rel != NULL)
		return o;
	paxos_capture_describe(t);
	open_table(o, s->set, t, s->recording != NULL);
	o->in_order = s->in_order && paxos_in_order(t) && (*hold & PAXOS_TABLE_CHANGED) != 0;
	if (o->in_order)
		*hold |= PAXOS_TABLE_IN_ORDER;
	return o;
}

/* Only a part can be divided into fragments; the set itself cannot. */
static void
append_row(Sending *s, const PaxosSetRow *row, Size bytes)
{
	paxos_part_add_row(&s->rows, row, bytes);
	if (bytes > PAXOS_COMMAND_ROW_BYTES)
		send_rows(s);
}

static Size
describe(PaxosSetRow *out, Sending *s, const PaxosCaptureChange *c)
{
	return c->what == PAXOS_CAPTURED_IN_ORDER ? describe_change(out, s, c->table)
											  : describe_row(out, s->set, &s->open[c->table], c);
}

/* Its versions have been fetched, unless they are found by their key. */
static void
add_row(Sending *s, const PaxosCaptureChange *c)
{
	OpenTable *o = &s->open[c->table];
	MemoryContext old = MemoryContextSwitchTo(s->rows.cxt);
	PaxosSetRow row;
	Size bytes = describe(&row, s, c);
	bool is_new;

	paxos_part_check_row(o->rel, o->row, bytes);
	if (!paxos_part_has_room(&s->rows, bytes))
	{
		/* what has been described goes with the memory of those sent before it */
		send_rows(s);
		bytes = describe(&row, s, c);
	}
	if (o->follower != NULL && row.what == PAXOS_ROW_PRESENT)
		paxos_follow_inserted(o->follower, o->row);
	row.table = (uint16) s->number[c->table];
	is_new =
		c->what == PAXOS_CAPTURED_IN_ORDER || record_row(s, o, &s->set->tables[c->table], &row);
	ExecClearTuple(o->row);
	if (o->in_order && c->what < PAXOS_ROW_LOCKED)
	{
		row.what = row.what == PAXOS_ROW_PRESENT ? PAXOS_ROW_FEED_PRESENT : PAXOS_ROW_FEED_GONE;
		row.fate = PAXOS_FATE_SAME_KEY;
	}
	if (is_new)
		append_row(s, &row, bytes);
	MemoryContextSwitchTo(old);
}

/* A lock, or the net effect on a row. */
static void
add_net_row(Sending *s, const PaxosCaptureChange *c)
{
	OpenTable *o = &s->open[c->table];

	if (o->pk != NULL || paxos_keyless_fetch(o->rel, s->versions, c, o->former, o->row, &o->fate))
		add_row(s, c);
}

/* Those that were added before that serial number. */
static void
add_extra_rows(Sending *s, uint64 before)
{
	MemoryContext old = MemoryContextSwitchTo(s->rows.cxt);
	const PaxosSetRow *row;
	Size bytes;

	while ((row = paxos_extra_row_take(before, &bytes)) != NULL)
	{
		if (!paxos_part_has_room(&s->rows, bytes))
			send_rows(s);
		append_row(s, row, bytes);
	}
	MemoryContextSwitchTo(old);
}

static void
send_large_objects(void *s)
{
	send_rows(s);
}

static bool
is_large_object(const Sending *s, const PaxosCaptureChange *c)
{
	return s->set->tables[c->table].table_id == PAXOS_LARGE_OBJECT_TABLE_ID;
}

static void
add_for_feed(Sending *s, const PaxosCaptureChange *c)
{
	const OpenTable *o = is_large_object(s, c) ? NULL : opened(s, c->table);

	if (o != NULL && o->in_order && o->old != NULL && c->what < PAXOS_ROW_LOCKED)
		add_net_row(s, c);
}

static void
add_for_table(Sending *s, const PaxosCaptureChange *c)
{
	OpenTable *o;
	PaxosOrderedChange change;

	if (is_large_object(s, c))
	{
		paxos_large_object_describe(c, &s->rows, (uint16) s->number[c->table], send_large_objects,
									s);
		return;
	}
	o = opened(s, c->table);
	if (c->what != PAXOS_CAPTURED_IN_ORDER)
	{
		if (!o->in_order || PaxosRowIsLock(c->what))
			add_net_row(s, c);
		return;
	}
	memcpy(&change, c->bytes, sizeof(change));
	add_extra_rows(s, change.serial);
	if (o->in_order && paxos_in_order_fetch(o->rel, c->table, &change, o->former, o->row))
		add_row(s, c);
}

/* A part that says nothing but keys of one kind. */
static void
send_some_keys(Sending *s, PaxosHold hold, uint64 *keys, int n)
{
	PaxosWriteSet body = s->rows.body;

	body.n_rows = 0;
	memset(body.n_keys, 0, sizeof(body.n_keys));
	body.n_keys[hold] = n;
	body.keys[hold] = keys;
	if (n > 0)
		send_part(s, &body);
	sent.bytes += n * sizeof(uint64);
}

/* All keys, those that are held in memory and those that are not. */
static void
send_keys(Sending *s)
{
	const int most = PAXOS_PART_BYTES / (int) sizeof(uint64);
	PaxosCapture *set = s->set;
	uint64 *more[PAXOS_HOLDS] = {NULL};
	int n[PAXOS_HOLDS] = {0};
	StringInfoData record;
	PaxosSpillReader *reader;
	uint32 hold;

	for (int i = 0; i < PAXOS_HOLDS; i++)
	{
		for (int at = 0; at < set->n_keys[i]; at += most)
			send_some_keys(s, (PaxosHold) i, set->keys[i] + at, Min(most, set->n_keys[i] - at));
	}
	if (set->more_keys == NULL)
		return;
	initStringInfo(&record);
	reader = paxos_spill_read_from(set->more_keys, (PaxosSpillMark){0});
	while (paxos_spill_next(reader, &hold, &record))
	{
		if (more[hold] == NULL)
			more[hold] = palloc(sizeof(uint64) * most);
		memcpy(&more[hold][n[hold]++], record.data, sizeof(uint64));
		if (n[hold] < most)
			continue;
		send_some_keys(s, (PaxosHold) hold, more[hold], most);
		n[hold] = 0;
	}
	for (int i = 0; i < PAXOS_HOLDS; i++)
		send_some_keys(s, (PaxosHold) i, more[i], n[i]);
}

/* What steps bring of the table is judged with its definitions. */
static bool
brings_new_rows_only(const PaxosCapture *set, const PaxosCaptureTable *t)
{
	return set->n_steps == 0 && (t->rows & PAXOS_TABLE_CHANGED) != 0 && !t->more_than_new;
}

/*
 * What it has done to each table since its last step; those it has done nothing to are left out.
 * whole: and what it holds of them from begin to end.
 */
static void
list_tables(Sending *s, bool many, bool whole)
{
	const PaxosCapture *set = s->set;
	PaxosCaptureStep from = paxos_capture_last_step(set);
	uint16 *hold = palloc0(sizeof(uint16) * set->n_tables);

	for (int i = from.n_changes; i < set->n_changes; i++)
		hold[set->changes[i].table] |= paxos_capture_held(set->changes[i].what);
	for (int i = from.n_truncations; i < set->n_truncations; i++)
		hold[set->truncations[i].table] |=
			PAXOS_TABLE_TRUNCATED | PAXOS_TABLE_CHANGED | PAXOS_TABLE_EXCLUSIVE |
			(set->truncations[i].restarts ? PAXOS_TABLE_RESTARTED : 0);
	s->rows.body.tables = palloc0(sizeof(PaxosSetTable) * set->n_tables);
	s->open = palloc0(sizeof(OpenTable) * set->n_tables);
	s->number = palloc0(sizeof(int) * set->n_tables);
	for (int i = 0; i < set->n_tables; i++)
	{
		const PaxosCaptureTable *t = &set->tables[i];

		if (whole)
			hold[i] |= t->hold;
		if (many)
			hold[i] |= t->rows;
		if (whole && brings_new_rows_only(set, t))
			hold[i] |= PAXOS_TABLE_NEW_ROWS;
		if (hold[i] == 0)
			continue;
		s->number[i] = s->rows.body.n_tables;
		s->rows.body.tables[s->rows.body.n_tables].table_id = t->table_id;
		s->rows.body.tables[s->rows.body.n_tables++].hold = hold[i];
	}
}

/* Those captured since the last step. */
static void
for_each_change(Sending *s, void (*add)(Sending *s, const PaxosCaptureChange *c))
{
	PaxosCapture *set = s->set;
	PaxosCaptureStep from = paxos_capture_last_step(set);
	PaxosSpillReader *reader;
	StringInfoData record;
	uint32 tag;

	for (int i = from.n_changes; i < set->n_changes; i++)
	{
		CHECK_FOR_INTERRUPTS();
		add(s, &set->changes[i]);
	}
	if (set->more_changes == NULL)
		return;
	initStringInfo(&record);
	reader = paxos_spill_read_from(set->more_changes, from.more_changes);
	while (paxos_spill_next(reader, &tag, &record))
	{
		PaxosCaptureChange c = {(int) (tag & 0xffff), (uint8) (tag >> 16), (uint32) record.len,
								record.data};

		CHECK_FOR_INTERRUPTS();
		add(s, &c);
	}
}

/* Other nodes record the rows that are sent only for a feed first, and all nodes must record in one order. */
static void
add_rows(Sending *s)
{
	s->in_order = s->set->in_order && paxos_version_in_use() >= PAXOS_VERSION_1_3;
	s->versions = paxos_keyless_versions(s->set);
	if (s->in_order && s->recording != NULL)
		for_each_change(s, add_for_feed);
	for_each_change(s, add_for_table);
	add_extra_rows(s, PG_UINT64_MAX);
}

static void
close_tables(Sending *s)
{
	for (int i = 0; i < s->set->n_tables; i++)
	{
		if (s->open[i].rel != NULL)
			close_table(&s->open[i]);
	}
	if (s->versions != NULL)
		hash_destroy(s->versions);
}

/* Unlike at the commit, the transaction can go on after an error. */
static void
add_rows_of_step(Sending *s)
{
	uint32 n_before = sent.n;

	PG_TRY();
	{
		add_rows(s);
		if (s->first_part > 0)
			send_rows(s);
		paxos_part_settle();
	}
	PG_CATCH();
	{
		abandon_parts(n_before);
		PG_RE_THROW();
	}
	PG_END_TRY();
}

bool
paxos_writeset_rows_so_far(PaxosCapture *set, PaxosWriteSet *rows, Size *bytes)
{
	PaxosCaptureStep from = paxos_capture_last_step(set);
	Sending s = {set};
	MemoryContext old;

	paxos_keyless_check_idle(set);
	paxos_capture_pending_changes();
	if (from.n_changes == set->n_changes && from.n_truncations == set->n_truncations &&
		(set->more_changes == NULL || from.more_changes.n == paxos_spill_count(set->more_changes)))
		return false;
	old = MemoryContextSwitchTo(set->cxt);
	PushActiveSnapshot(GetLatestSnapshot());
	paxos_part_begin_rows(&s.rows, set->cxt);
	list_tables(&s, set->more_changes != NULL, false);
	add_rows_of_step(&s);
	sent.bytes += weight_of(&s.rows);
	close_tables(&s);
	PopActiveSnapshot();
	MemoryContextSwitchTo(old);
	*rows = s.rows.body;
	*bytes = s.rows.bytes;
	rows->first_part = s.first_part;
	rows->n_parts = s.first_part > 0 ? sent.n : 0;
	return true;
}

/* All that others do to it meanwhile makes the set lose, and the other way round. */
static void
take_table(PaxosWriteSet *w, int64 table_id)
{
	int i = 0;

	while (i < w->n_tables && w->tables[i].table_id != table_id)
		i++;
	if (i == w->n_tables)
	{
		if (w->n_tables == PG_UINT16_MAX)
			ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
							errmsg("too many consensus tables in one transaction")));
		w->tables = repalloc(w->tables, sizeof(PaxosSetTable) * (w->n_tables + 1));
		w->tables[w->n_tables++] = (PaxosSetTable){table_id, 0};
	}
	w->tables[i].hold |= PAXOS_TABLE_EXCLUSIVE | PAXOS_TABLE_MANY;
}

/* Some steps in a part of their own.  The window knows their tables by the set. */
static void
send_steps(Sending *s, PaxosSetStep *steps, int n)
{
	PaxosWriteSet part = {0};

	part.n_steps = n;
	part.steps = steps;
	send_next(&part);
	for (int i = 0; i < n; i++)
	{
		uint64 *keys = palloc(sizeof(uint64) * (2 * steps[i].ddl.n_tables + 1));

		if (paxos_window_keys_of_ddl(&steps[i].ddl, keys) == keys)
			continue;
		for (int j = 0; j < steps[i].ddl.n_tables; j++)
			take_table(&s->rows.body, steps[i].ddl.table_ids[j]);
	}
}

/* The steps; in parts before the others if they are too large for one command. */
static void
put_steps(Sending *s)
{
	const PaxosCapture *set = s->set;
	PaxosWriteSet *w = &s->rows.body;
	PaxosSetStep *steps = palloc(sizeof(PaxosSetStep) * Max(set->n_steps, 1));
	Size total = 0;
	Size bytes = 0;
	int from = 0;

	for (int i = 0; i < set->n_steps; i++)
	{
		steps[i] = set->steps[i].step;
		total += set->steps[i].bytes;
	}
	for (int i = 0; i < set->n_steps && total > PAXOS_PART_BYTES / 2; i++)
	{
		bytes += set->steps[i].bytes;
		if (i + 1 < set->n_steps && bytes + set->steps[i + 1].bytes <= PAXOS_PART_BYTES)
			continue;
		send_steps(s, steps + from, i + 1 - from);
		if (w->first_steps == 0)
			w->first_steps = sent.n;
		w->last_steps = sent.n;
		from = i + 1;
		bytes = 0;
	}
	w->steps = steps + from;
	w->n_steps = set->n_steps - from;
}

/* What listeners elsewhere are to hear: beside rows that leave room for it, or in parts. */
static void
put_notifications(Sending *s)
{
	PaxosWriteSet *w = &s->rows.body;
	PaxosWriteSet part = {0};
	Size bytes;
	int n;
	PaxosNotification *all = paxos_notified_all(&n, &bytes);

	if (n == 0)
		return;
	if (bytes <= PAXOS_PART_BYTES / 4 && s->rows.bytes <= PAXOS_PART_BYTES)
	{
		w->n_notifications = n;
		w->notifications = all;
		return;
	}
	while (n > 0)
	{
		part.notifications = all;
		part.n_notifications = 0;
		for (bytes = 0; n > 0 && bytes <= PAXOS_PART_BYTES; n--, all++, part.n_notifications++)
			bytes += strlen(all->channel) + strlen(all->payload) + PAXOS_PART_ROW_BYTES;
		send_next(&part);
		if (w->first_notifying == 0)
			w->first_notifying = sent.n;
		w->last_notifying = sent.n;
	}
}

/* Returns false unless the set now has the keys of all rows that it has locked in this table. */
static bool
repeat_lease_keys(PaxosWriteSet *w, const PaxosCapture *set, int64 table_id)
{
	for (int i = 0; PaxosTableOfSessions(table_id) && i < set->n_tables; i++)
	{
		if (set->tables[i].table_id == table_id)
			return paxos_lease_keys_put(w, table_id, set->tables[i].lease_keys);
	}
	return false;
}

/* For a set whose keys have been sent in parts. */
static void
mark_whole_tables(PaxosWriteSet *w, const PaxosCapture *set)
{
	for (int i = 0; i < w->n_tables; i++)
	{
		PaxosSetTable *t = &w->tables[i];

		if ((t->hold & PAXOS_TABLE_CHANGED) != 0 ||
			((t->hold & PAXOS_TABLE_LOCKED) != 0 && !repeat_lease_keys(w, set, t->table_id)))
			t->hold |= PAXOS_TABLE_MANY;
	}
}

/*
 * The set; or what is left of it when it has been sent in parts: then those say what
 * becomes of rows, and on which it depends.
 */
static PaxosWriteSet
put_together(PaxosCapture *set)
{
	Sending s = {set};
	PaxosWriteSet *w = &s.rows.body;
	bool many = set->more_changes != NULL || set->more_keys != NULL;

	paxos_part_begin_rows(&s.rows, set->cxt);
	list_tables(&s, many || set->n_steps > 0, true);
	put_steps(&s);
	paxos_change_begin_here();
	s.recording = paxos_recording_begin(w);
	add_rows(&s);
	paxos_recording_end(s.recording);

	/* The announcement of a heavy set is a copy of it, which must not have the rows. */
	if (s.first_part > 0 || many ||
		(w->n_rows > 0 && paxos_is_heavy(weight_of(&s.rows)) && paxos_parallel_possible()))
	{
		send_rows(&s);
		send_keys(&s);
		mark_whole_tables(w, set);
	}
	else
	{
		memcpy(w->n_keys, set->n_keys, sizeof(w->n_keys));
		memcpy(w->keys, set->keys, sizeof(w->keys));
	}
	if (PaxosSetDefines(w))
		paxos_change_set_defines(w);
	close_tables(&s);
	put_notifications(&s);
	fill_gaps();
	paxos_part_settle();
	w->parts_of = sent.n > 0 ? sent.set : 0; /* its only part can have been refused */
	w->n_parts = sent.n;
	w->first_part = s.first_part;
	paxos_capture_close_files(set);
	return *w;
}

/* ------------------------------------------------------------------
 * Proposal, verdict, turn
 * ------------------------------------------------------------------
 */

/* All that a change of would make the set lose. */
static void
publish_keys(const PaxosWriteSet *w)
{
	int n;
	int n_read;
	uint64 *keys = paxos_window_checked(w, &n, &n_read);

	paxos_rotation_let_pass(keys, n);
	paxos_doomed_publish(keys, n);
	pfree(keys);
}

/* Is there anything for the cluster to decide? */
static bool
to_be_proposed(const PaxosCapture *set)
{
	if (set == NULL)
		return false;
	for (int i = 0; i < set->n_tables; i++)
	{
		if ((set->tables[i].hold & ~PAXOS_TABLE_ONLY_READ) != 0)
			return true;
	}
	return set->n_changes > 0 || set->n_truncations > 0 || set->n_truncating > 0 ||
		   set->n_steps > 0;
}

/*
 * From here on the cluster has decided, and this transaction stands for the slot on
 * this node.  An error makes the learner apply the set: the outcome is not what an
 * ordinary error would say.
 */
static void
write_slot(const PaxosWriteSet *w, const PaxosTurnTables *tables, const uint64 *changed,
		   int n_changed, bool notifies)
{
	MemoryContext caller = CurrentMemoryContext;

	PG_TRY();
	{
		if (notifies)
			paxos_notify_lock();
		(void) paxos_turn_write_slot(tables, paxos_shared->node_id, w, changed, n_changed);
		sent.decided = true;
	}
	PG_CATCH();
	{
		ErrorData *edata;

		MemoryContextSwitchTo(caller);
		edata = CopyErrorData();
		FlushErrorState();
		ereport(ERROR, (errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
						errmsg("outcome of the transaction is unknown: %s", edata->message),
						errdetail(PAXOS_DECIDED_DETAIL)));
	}
	PG_END_TRY();
}

/*
 * Such a trigger may notify by itself, as that of the extension tcn does, and the set does not say so.  A
 * table that was touched in a savepoint, and no more, may have gone with it.
 */
static bool
has_trigger_in_c(const PaxosCapture *set)
{
	for (int i = 0; i < set->n_tables; i++)
	{
		Relation rel = try_table_open(set->tables[i].relid, AccessShareLock);
		TriggerDesc *triggers = rel != NULL ? rel->trigdesc : NULL;
		bool found = false;

		for (int j = 0; triggers != NULL && j < triggers->numtriggers && !found; j++)
			found = !triggers->triggers[j].tgisinternal &&
					paxos_function_language(triggers->triggers[j].tgfoid) == ClanguageId;
		if (rel != NULL)
			table_close(rel, NoLock);
		if (found)
			return true;
	}
	return false;
}

/*
 * Can the set of a lone statement do without the transaction?  It says what listeners are to hear, those on
 * this node among them.
 */
static bool
may_be_left(const PaxosCapture *set, bool local, bool notifies)
{
	return !local && (MyXactFlags & XACT_FLAGS_ACCESSEDTEMPNAMESPACE) == 0 &&
		   (!notifies || (paxos_notified_by_log() && !has_trigger_in_c(set)));
}

/*
 * If nothing that a SERIALIZABLE transaction has read was changed up to a later slot, it would have read the same
 * there.  The set then names that slot as its snapshot, so the window need not reach back to the real one.
 */
static px_history_answer
advance_snapshot(PaxosWriteSet *w, const PaxosCapture *set, px_slot to)
{
	PaxosWriteSet reads = {.n_tables = w->n_tables, .tables = w->tables};
	px_history_answer answer = PX_HISTORY_UNCHANGED;
	uint64 *keys;
	int n;
	int n_read;

	if (!paxos_is_serializable() || to <= w->snapshot)
		return answer;

	/* 'w' lacks them if they have been sent in parts. */
	reads.n_keys[PAXOS_HOLD_READ] = set->n_keys[PAXOS_HOLD_READ];
	reads.keys[PAXOS_HOLD_READ] = set->keys[PAXOS_HOLD_READ];
	keys = paxos_window_checked(&reads, &n, &n_read);
	if (n_read > 0)
		answer = paxos_history_search(w->snapshot, to, keys, n_read);
	if (answer == PX_HISTORY_UNCHANGED)
		w->snapshot = to;
	pfree(keys);
	return answer;
}

/*
 * The keys of a set are coarser than cluster-wide locks, so it can lose to other rows or to DDL.  If it still
 * has its local locks, nothing that was applied meanwhile has needed them, and a newer base is as valid as the
 * first.  Parts are kept only after a conflict of keys, whose
 * verdict has no DETAIL (apply/execute_set.c).  A heavy set is worth another proposal even without cluster-wide locks.
 */
static bool
may_propose_again(const PaxosWriteSet *w, bool heavy, const PaxosCommandResult *verdict,
				  int attempt)
{
	bool locks = heavy || paxos_locks_tables_everywhere() ||
				 (paxos_row_locks_wanted() && !PaxosSetDefines(w));
	bool has_parts = w->n_parts == 0 || verdict->detail == NULL;

	return locks && has_parts && verdict->sqlstate == ERRCODE_T_R_SERIALIZATION_FAILURE &&
		   attempt < MAX_CONFLICTS && paxos_is_doomed() == PAXOS_NOT_DOOMED;
}

void
paxos_writeset_is_heavy(void)
{
	sent.heavy = true;
}

static bool
is_heavy(void)
{
	return sent.heavy || (sent.bytes > 0 && paxos_is_heavy(sent.bytes));
}

/* This ends the workers of an earlier announcement, for which the set now has too many parts. */
static PaxosAnnouncement
announce(PaxosCommand *command)
{
	PaxosWriteSet *w = &command->u.set;

	begin_part();
	w->parts_of = sent.set;
	publish_keys(w); /* so that the workers of other sets spare this transaction */
	paxos_part_announce(command);
	sent.n = w->n_parts;
	return (PaxosAnnouncement){sent.set, sent.n, paxos_turn_base()};
}

void (*paxos_writeset_before_proposal)(void) = NULL;

static void
propose(PaxosCapture *set, bool repeatable)
{
	MemoryContext old = MemoryContextSwitchTo(set->cxt);
	PaxosCommand command = {0};
	PaxosWriteSet *w = &command.u.set;
	PaxosTurnTables tables;
	PaxosAnnouncement announced = {0};
	uint64 *changed;
	int n_changed;
	px_slot snapshot = 0;
	bool notifies = paxos_notify_pending();
	bool local = paxos_capture_local() || paxos_commit_changed_by_functions();
	bool leaves = repeatable && may_be_left(set, local, notifies);

	if (paxos_writeset_before_proposal != NULL)
		paxos_writeset_before_proposal();
	paxos_writeset_check();
	tables = paxos_turn_open_tables();
	if (paxos_is_serializable())
	{
		ReleasePredicateLocks(false, false);
		snapshot = paxos_replicated_applied(tables.replicated, GetTransactionSnapshot());
	}
	PushActiveSnapshot(GetLatestSnapshot());

	command.kind = PAXOS_COMMAND_SET;
	*w = put_together(set);
	w->base = w->snapshot = snapshot;
	paxos_lease_keys_fence(w, paxos_advisory_lease);
	paxos_lease_keys_fence(w, paxos_fence_lease());
	changed = paxos_window_keys_of_set(w, &n_changed);
	tables.versions = paxos_kv_version_concerns(w, true);
	if (is_heavy())
		paxos_set_index_build_own(w);
	if (is_heavy() && paxos_parallel_possible())
		announced = announce(&command);

	/* PostgreSQL would close them during the turn, in a time that grows with the square of their number. */
	AtEOXact_LargeObject(true);
	for (int attempt = 1;; attempt++)
	{
		PaxosCommandResult result;
		px_history_answer reads;
		px_slot decided_at;
		char *bytes;
		Size len;

		if (announced.set != 0)
			paxos_parallel_await(&announced);
		paxos_row_locks_confirm();
		if (notifies)
			paxos_notify_look();

		/* what the snapshot shows is committed, said or not */
		w->base = Max(paxos_turn_base(), snapshot);
		(void) advance_snapshot(w, set, w->base);
		paxos_advisory_fence_check();
		paxos_fence_check();
		if (set->n_steps > 0)
			paxos_define_check(set);

		/* After a result, this node knows of all DDL that has returned before the transaction's statements. */
		command.as_of = paxos_writes_as_of();
		if (attempt > 1)
			command.as_of = 0;
		publish_keys(w);
		bytes = paxos_command_encode(&command, &len);
		bytes = paxos_submit_set(bytes, len, leaves && w->n_parts == 0, paxos_row_queue_call_next,
								 &len, &decided_at);
		if (bytes == NULL)
			break;
		if (!paxos_result_decode(bytes, len, &result) || !result.failed)
			ereport(ERROR, (errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
							errmsg("outcome of the transaction is unknown")));
		paxos_advisory_fence_check(); /* then a retry is of no use */
		if (result.sqlstate == ERRCODE_SNAPSHOT_TOO_OLD && attempt < MAX_PROPOSALS)
			continue;
		reads = advance_snapshot(w, set, paxos_turn_base());
		if (reads == PX_HISTORY_UNCHANGED && may_propose_again(w, is_heavy(), &result, attempt))
		{
			/* A stronger lock on the other nodes would wait for our own workers. */
			if (announced.set != 0 && PaxosSetDefines(w) && paxos_locks_tables_everywhere() &&
				paxos_queue_defined() <= w->base)
				announced = announce(&command);
			paxos_lock_out_writers(set, w->base);
			continue;
		}
		if (result.sqlstate == ERRCODE_SNAPSHOT_TOO_OLD)
			result.sqlstate = ERRCODE_T_R_SERIALIZATION_FAILURE;
		if (result.sqlstate == ERRCODE_T_R_SERIALIZATION_FAILURE && reads == PX_HISTORY_CHANGED)
			result.detail = pstrdup("A row or table that the transaction has read was changed.");
		if (result.sqlstate == ERRCODE_T_R_SERIALIZATION_FAILURE)
			pg_atomic_fetch_add_u64(&paxos_shared->n_conflicts, 1);
		paxos_result_raise(&result);
	}

	/* Interrupts are held until the transaction has ended. */
	paxos_commit_begin(local);
	write_slot(w, &tables, changed, n_changed, notifies);
	paxos_commit_ready();
	paxos_turn_close_tables(&tables);
	PopActiveSnapshot();
	MemoryContextSwitchTo(old);
}

static void
forget(void)
{
	paxos_doomed_unregister();
	memset(&sent, 0, sizeof(sent));
	paxos_capture_forget();
}

/*
 * Its parts need not be kept.  If the set itself is on its way, this comes behind it, and
 * finds it decided.
 */
static void
give_up_parts(void)
{
	if (sent.set != 0 && !sent.decided)
		paxos_part_give_up(sent.set);
}

bool
paxos_writeset_pending(void)
{
	return to_be_proposed(paxos_capture_current());
}

bool
paxos_writeset_certify(void)
{
	PaxosCapture *set;

	paxos_fence_take();
	set = paxos_capture_current();
	if (!to_be_proposed(set))
		return false;
	paxos_beside_commit();
	propose(set, true);
	return true;
}

void
paxos_writeset_begin_anew(void)
{
	if (paxos_capture_current() != NULL)
		paxos_capture_close_files(paxos_capture_current());
	give_up_parts();
	forget();
}

/*
 * A transaction that changes no consensus table is proposed for its notifications or logical messages only if it changes no
 * local table either.  Otherwise they are about rows that other nodes do not have.
 */
static void
propose_notifications(void)
{
	PaxosExtraRowNeed need = paxos_extra_rows_need();
	PaxosCapture *set;

	if (need == PAXOS_EXTRA_NEVER && !paxos_notified_alone())
		return;
	if (need != PAXOS_EXTRA_ALWAYS && paxos_commit_changed_by_functions())
		return;
	paxos_beside_commit();
	if ((set = paxos_capture_for_notifications()) != NULL)
		propose(set, false);
}

static void
propose_at_commit(void)
{
	PaxosCapture *set;

	paxos_fence_take();
	set = paxos_capture_current();
	if (to_be_proposed(set))
	{
		paxos_beside_commit();
		propose(set, false);
		return;
	}
	if (set != NULL)
		paxos_capture_close_files(set);
	propose_notifications();
}

/* If the set is certified already, writeset/repeat.c has done all this. */
void
paxos_writeset_before_commit(void)
{
	bool has_actions = paxos_on_commit_possible();

	if (!paxos_commit_begun())
	{
		if (has_actions)
			paxos_on_commit_run();
		propose_at_commit();
	}
	if (has_actions)
		paxos_on_commit_done();
}

void
paxos_writeset_before_prepare(void)
{
	paxos_fence_take();
	if (paxos_capture_current() != NULL)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot PREPARE a transaction that has used consensus tables")));
}

void
paxos_writeset_at_outcome(bool committed)
{
	if (!committed)
		paxos_hand_over(false);
	give_up_parts(); /* after a commit, of definitions that are no more */
	paxos_commit_end(committed);
	forget();
}

void
paxos_writeset_at_prepare(void)
{
	forget();
}

void
paxos_writeset_at_rollback(SubTransactionId ended)
{
	paxos_hand_over(true);
	paxos_cursor_locks_keep(ended);
	paxos_capture_cut_off(ended);
}

void
paxos_writeset_install_hooks(void)
{
	paxos_row_change_hook = paxos_capture_row_change;
}
