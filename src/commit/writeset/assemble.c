/*
 * assemble.c
 *	  Puts a write set together from what has been captured: its tables, steps, rows and keys (protocol.md § 6).
 *
 * A set that is too large for one command is proposed in parts (replicated/parts.c), each
 * put together while the one before is on its way, and sent when that is applied: no node holds all
 * of it in memory, and others' commands come between.  Such a set counts as a change of its tables as wholes.
 *
 * No state.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/snapmgr.h"

#include "feed/capture.h"
#include "parallel_apply/origin.h"
#include "replicated/window.h"
#include "sequences/follow.h"
#include "session/send_parts.h"
#include "tables/recorded.h"
#include "tables/table.h"
#include "writeset/assemble.h"
#include "writeset/describe.h"
#include "writeset/extra_rows.h"
#include "writeset/in_order.h"
#include "writeset/keyless.h"
#include "writeset/lease_keys.h"
#include "writeset/sent.h"

/* Applying a row takes its time however short it is, so it counts as this much towards a heavy set. */
#define LEAST_ROW_BYTES 256

/* A set on its way: what of it is in memory, and what has been sent. */
typedef struct Sending
{
	PaxosCapture *set;
	PaxosOpenTable *open;      /* by table of the set */
	PaxosFollower **followers; /* likewise; NULL: no column draws from a sequence */
	int *number;               /* of each in what is sent; -1: not in it */
	PaxosPartRows rows;        /* tables, and rows not sent yet */
	uint32 first_part;         /* of those sent of it; 0: none */
	PaxosRecording *recording; /* NULL: no table's changes are recorded */
	HTAB *versions;            /* paxos_keyless_versions() */
} Sending;

/* One command of a set that is too large for one. */
static void
send_part(Sending *s, const PaxosWriteSet *body)
{
	(void) paxos_writeset_send_part(body);
	if (s->first_part == 0)
		s->first_part = paxos_sent.n;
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
	paxos_sent.bytes += weight_of(&s->rows);
	paxos_part_empty(&s->rows);
}

/*
 * A change of a recorded table.  False: the row has been met under a key that is equal and written
 * otherwise, or before the set was too large for memory; everybody would record it again.
 */
static bool
record_row(Sending *s, PaxosOpenTable *o, const PaxosCaptureTable *t, const PaxosSetRow *row)
{
	TupleTableSlot *new = row->what == PAXOS_ROW_PRESENT ? o->row : NULL;
	Snapshot before;
	bool was = false;

	if (o->old == NULL || row->what >= PAXOS_ROW_LOCKED)
		return true;
	if (o->pk == NULL)
		return paxos_recording_add(NULL, t->table_id, row->n_key > 0 ? o->former : NULL, new);
	for (int i = 0; !was && (before = paxos_recording_before(s->recording, i)) != NULL; i++)
		was = paxos_describe_look_up(o, t, before, o->old) && paxos_recording_was(i, o->old);
	return paxos_recording_add(s->recording, t->table_id, was ? o->old : NULL, new);
}

/* Only a table of which a row is left may be opened: of others the lock may have gone with a savepoint. */
static PaxosOpenTable *
opened(Sending *s, int table)
{
	PaxosCaptureTable *t = &s->set->tables[table];
	PaxosOpenTable *o = &s->open[table];
	uint16 *hold = &s->rows.body.tables[s->number[table]].hold;

	if (o->rel != NULL)
		return o;
	paxos_capture_describe(t);
	paxos_describe_begin(o, s->set, t,
						 s->recording != NULL && (*hold & PAXOS_TABLE_REWRITTEN) == 0 &&
							 paxos_is_recorded(t->relid));
	s->followers[table] = paxos_follow_begin(o->rel);
	o->in_order = s->set->in_order && paxos_in_order(t) && (*hold & PAXOS_TABLE_CHANGED) != 0;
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
	PaxosOpenTable *o = &s->open[c->table];

	if (c->what == PAXOS_CAPTURED_IN_ORDER)
		return paxos_in_order_describe(out, o, &s->set->tables[c->table], c->table, s->versions);
	return paxos_describe_row(out, s->set, o, c);
}

/* Its versions have been fetched, unless they are found by their key. */
static void
add_row(Sending *s, const PaxosCaptureChange *c)
{
	PaxosOpenTable *o = &s->open[c->table];
	MemoryContext old = MemoryContextSwitchTo(s->rows.cxt);
	PaxosSetRow row;
	Size bytes = describe(&row, s, c);
	bool is_new;

	paxos_part_check_row(o->rel, o->row, &row, bytes);
	if (!paxos_part_has_room(&s->rows, bytes))
	{
		/* what has been described goes with the memory of those sent before it */
		send_rows(s);
		bytes = describe(&row, s, c);
	}
	if (s->followers[c->table] != NULL && row.what == PAXOS_ROW_PRESENT)
		paxos_follow_inserted(s->followers[c->table], o->row);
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
	PaxosOpenTable *o = &s->open[c->table];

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
send_rows_of_feature(void *s)
{
	send_rows(s);
}

static void
add_for_feed(Sending *s, const PaxosCaptureChange *c)
{
	const PaxosOpenTable *o = s->set->tables[c->table].feature != NULL ? NULL : opened(s, c->table);

	if (o != NULL && o->in_order && o->old != NULL && c->what < PAXOS_ROW_LOCKED)
		add_net_row(s, c);
}

static void
add_for_table(Sending *s, const PaxosCaptureChange *c)
{
	const PaxosSetFeature *feature = s->set->tables[c->table].feature;
	PaxosOpenTable *o;
	PaxosOrderedChange change;

	if (feature != NULL)
	{
		feature->describe(c->bytes, &s->rows, (uint16) s->number[c->table], send_rows_of_feature,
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
	paxos_sent.bytes += n * sizeof(uint64);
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
	s->open = palloc0(sizeof(PaxosOpenTable) * set->n_tables);
	s->followers = palloc0(sizeof(PaxosFollower *) * set->n_tables);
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
	s->recording = paxos_recording_begin(&s->rows.body);
	s->versions = paxos_keyless_versions(s->set);
	if (s->set->in_order && s->recording != NULL)
		for_each_change(s, add_for_feed);
	for_each_change(s, add_for_table);
	add_extra_rows(s, PG_UINT64_MAX);
	paxos_recording_end(s->recording);
}

static void
close_tables(Sending *s)
{
	for (int i = 0; i < s->set->n_tables; i++)
	{
		if (s->followers[i] != NULL)
			paxos_follow_end(s->followers[i]);
		if (s->open[i].rel != NULL)
			paxos_describe_end(&s->open[i]);
	}
	if (s->versions != NULL)
		hash_destroy(s->versions);
}

/* Unlike at the commit, the transaction can go on after an error. */
static void
add_rows_of_step(Sending *s)
{
	uint32 n_before = paxos_sent.n;

	PG_TRY();
	{
		add_rows(s);
		if (s->first_part > 0)
			send_rows(s);
		paxos_part_settle();
	}
	PG_CATCH();
	{
		paxos_sent_abandon(n_before);
		PG_RE_THROW();
	}
	PG_END_TRY();
}

bool
paxos_writeset_rows_so_far(PaxosCapture *set, const List *rewritten, PaxosWriteSet *rows,
						   Size *bytes)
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
	for (int i = 0; rewritten != NIL && i < s.rows.body.n_tables; i++)
	{
		if (list_member_oid(rewritten, paxos_table_relid(s.rows.body.tables[i].table_id)))
			s.rows.body.tables[i].hold |= PAXOS_TABLE_REWRITTEN;
	}
	add_rows_of_step(&s);
	paxos_sent.bytes += weight_of(&s.rows);
	close_tables(&s);
	PopActiveSnapshot();
	MemoryContextSwitchTo(old);
	*rows = s.rows.body;
	*bytes = s.rows.bytes;
	rows->first_part = s.first_part;
	rows->n_parts = s.first_part > 0 ? paxos_sent.n : 0;
	return true;
}

/* All that others do to it meanwhile makes the set lose, and the other way round. */
static void
take_table(PaxosWriteSet *w, int64 table_id, uint16 hold)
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
	w->tables[i].hold |= hold | PAXOS_TABLE_MANY;
}

/* Some steps in a part of their own.  The window knows their tables by the set. */
static void
send_steps(Sending *s, PaxosSetStep *steps, int n)
{
	PaxosWriteSet part = {0};

	part.n_steps = n;
	part.steps = steps;
	(void) paxos_writeset_send_part(&part);
	for (int i = 0; i < n; i++)
	{
		uint64 *keys = palloc(sizeof(uint64) * (2 * steps[i].ddl.n_tables + 1));

		for (int j = 0; j < steps[i].rows.n_tables; j++)
		{
			if ((steps[i].rows.tables[j].hold & PAXOS_TABLE_TRUNCATED) != 0)
				take_table(&s->rows.body, steps[i].rows.tables[j].table_id, PAXOS_TABLE_CHANGED);
		}
		if (paxos_window_keys_of_ddl(&steps[i].ddl, keys) == keys)
			continue;
		for (int j = 0; j < steps[i].ddl.n_tables; j++)
			take_table(&s->rows.body, steps[i].ddl.table_ids[j], PAXOS_TABLE_EXCLUSIVE);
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
			w->first_steps = paxos_sent.n;
		w->last_steps = paxos_sent.n;
		from = i + 1;
		bytes = 0;
	}
	w->steps = steps + from;
	w->n_steps = set->n_steps - from;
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

PaxosWriteSet
paxos_writeset_assemble(PaxosCapture *set)
{
	Sending s = {set};
	PaxosWriteSet *w = &s.rows.body;
	bool many = set->more_changes != NULL || set->more_keys != NULL;

	paxos_part_begin_rows(&s.rows, set->cxt);
	list_tables(&s, many || set->n_steps > 0, true);
	put_steps(&s);
	add_rows(&s);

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
	close_tables(&s);
	PAXOS_EACH_FEATURE (f, put)
		f->put(&s.rows);
	paxos_sent_fill_gaps();
	paxos_part_settle();
	w->parts_of = paxos_sent.n > 0 ? paxos_sent.set : 0; /* its only part can have been refused */
	w->n_parts = paxos_sent.n;
	w->first_part = s.first_part;
	paxos_capture_close_files(set);
	return *w;
}
