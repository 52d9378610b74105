/*
 * capture.c
 *	  What an ordinary transaction does to consensus tables, noted while it runs
 *	  (architecture.md § 6, protocol.md § 6).
 *
 * Owns: how that is kept, and what a rolled-back savepoint takes back.  Not its business: what the transaction may do
 * (writeset/announce.c); what is captured of a row (writeset/changed_rows.c); the commit (writeset/propose.c).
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
 * State: per transaction, in memory of the transaction; it goes with it.  An error can be caught, so whatever
 * can fail is done before the state is changed.  The rollback of a savepoint must not fail.
 */
#include "postgres.h"

#include "access/xact.h"
#include "common/hashfn.h"
#include "utils/memutils.h"

#include "tables/number.h"
#include "writeset/captured.h"
#include "writeset/commit.h"
#include "writeset/cursor_locks.h"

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

PaxosCapture *paxos_captured = NULL;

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

void
paxos_capture_make(void)
{
	MemoryContext cxt;
	HASHCTL ctl = {0};
	PaxosCapture *made;

	paxos_cursor_locks_note();
	if (paxos_captured != NULL)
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
	paxos_captured = made;
}

PaxosCapture *
paxos_capture_current(void)
{
	return paxos_captured;
}

bool
paxos_capture_is_empty(void)
{
	if (paxos_captured == NULL)
		return true;
	for (int i = 0; i < paxos_captured->n_tables; i++)
	{
		if (paxos_captured->tables[i].rows != 0 || paxos_captured->tables[i].hold != 0)
			return false;
	}
	return paxos_captured->n_truncations == 0 && paxos_captured->n_truncating == 0 &&
		   paxos_captured->n_steps == 0 && paxos_captured->n_held == 0;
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

/* ---- keys and changes ---- */

/* What came later would be committed on this node only. */
void
paxos_require_uncertified(void)
{
	if (paxos_commit_is_ready())
		elog(ERROR, "cannot add to a write set that has been certified");
}

/*
 * It has come to hold the table so, or rows of it.  Other nodes are told as long as it does: behind a
 * savepoint that is rolled back nothing keeps the table from being dropped, and they could not find it.
 */
void
paxos_capture_take(PaxosCaptureTable *t, uint16 what)
{
	uint16 *held = (what & (PAXOS_TABLE_CHANGED | PAXOS_TABLE_LOCKED)) != 0 ? &t->rows : &t->hold;

	if ((*held & what) != 0)
		return;
	PAXOS_MAKE_ROOM(paxos_captured->n_taken, paxos_captured->taken_room, paxos_captured->taken);
	*held |= what;
	paxos_captured->taken[paxos_captured->n_taken++] =
		(PaxosCaptureTaken){GetCurrentSubTransactionId(), (int) (t - paxos_captured->tables), what};
}

void
paxos_capture_mark(void)
{
	SubTransactionId subid = GetCurrentSubTransactionId();

	paxos_require_uncertified();
	if (paxos_captured->n_marks > 0 &&
		paxos_captured->marks[paxos_captured->n_marks - 1].subid == subid)
		return;
	PAXOS_MAKE_ROOM(paxos_captured->n_marks, paxos_captured->marks_room, paxos_captured->marks);
	paxos_captured->marks[paxos_captured->n_marks] = (Mark){subid, paxos_captured->n_changes};
	memcpy(paxos_captured->marks[paxos_captured->n_marks].n_keys, paxos_captured->n_keys,
		   sizeof(paxos_captured->n_keys));
	if (paxos_captured->more_changes != NULL)
		paxos_captured->marks[paxos_captured->n_marks].changes =
			paxos_spill_tell(paxos_captured->more_changes);
	if (paxos_captured->more_keys != NULL)
		paxos_captured->marks[paxos_captured->n_marks].keys =
			paxos_spill_tell(paxos_captured->more_keys);
	paxos_captured->n_marks++;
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

void
paxos_capture_key(uint64 key, PaxosHold hold)
{
	bool found;
	KeyEntry *e;

	/* what was read stays when a savepoint goes, and is not too much: MOST_READ */
	if (hold != PAXOS_HOLD_READ &&
		goes_to_file(paxos_captured->more_keys, paxos_captured->n_keys[hold], KEYS_IN_MEMORY))
	{
		/* To look for it in memory would take longer than to send it twice. */
		if (paxos_captured->more_keys == NULL)
			paxos_captured->more_keys = paxos_spill_create(paxos_captured->cxt);
		paxos_spill_put(paxos_captured->more_keys, (uint32) hold, &key, sizeof(key));
		return;
	}
	e = hash_search(paxos_captured->known_keys, &key, HASH_FIND, NULL);
	if (e != NULL && (e->holds & at_least(hold)) != 0)
		return;
	e = hash_search(paxos_captured->known_keys, &key, HASH_ENTER, &found);
	if (!found)
		e->holds = 0;
	PAXOS_MAKE_ROOM(paxos_captured->n_keys[hold], paxos_captured->keys_room[hold],
					paxos_captured->keys[hold]);
	paxos_captured->keys[hold][paxos_captured->n_keys[hold]++] = key;
	e->holds |= 1 << hold;
}

void
paxos_capture_depends_on(uint64 key)
{
	paxos_capture_mark();
	paxos_capture_key(key, PAXOS_HOLD_SHARE);
}

uint16
paxos_capture_held(uint8 what)
{
	return PaxosRowIsLock(what) ? PAXOS_TABLE_LOCKED : PAXOS_TABLE_CHANGED;
}

void
paxos_capture_entry(int table, uint8 what, char *bytes, uint32 len)
{
	PaxosCaptureChange c = {table, what, len, bytes};
	bool found;
	ChangeEntry *e;

	paxos_capture_take(&paxos_captured->tables[table], paxos_capture_held(what));
	e = hash_search(paxos_captured->known_changes, &c, HASH_FIND, &found);
	if (found && e->at >= paxos_capture_last_step(paxos_captured).n_changes)
		return;
	if (goes_to_file(paxos_captured->more_changes, paxos_captured->n_changes, CHANGES_IN_MEMORY))
	{
		if (paxos_captured->more_changes == NULL)
			paxos_captured->more_changes = paxos_spill_create(paxos_captured->cxt);
		paxos_spill_put(paxos_captured->more_changes, (uint32) table | (uint32) what << 16, bytes,
						c.len);
		return;
	}
	PAXOS_MAKE_ROOM(paxos_captured->n_changes, paxos_captured->changes_room,
					paxos_captured->changes);
	c.bytes = MemoryContextAlloc(paxos_captured->cxt, c.len);
	memcpy(c.bytes, bytes, c.len);
	e = hash_search(paxos_captured->known_changes, &c, HASH_ENTER, &found);
	e->at = paxos_captured->n_changes;
	paxos_captured->changes[paxos_captured->n_changes++] = c;
}

/* ---- definitions among the changes ---- */

PaxosCaptureStep
paxos_capture_last_step(const PaxosCapture *of)
{
	PaxosCaptureStep none = {0};

	return of->n_steps > 0 ? of->steps[of->n_steps - 1] : none;
}

void
paxos_capture_add_step(const PaxosSetStep *step, Size bytes)
{
	PaxosSpillMark more = {0};

	if (paxos_captured->n_steps == PG_UINT16_MAX)
		ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
						errmsg("too many DDL statements in one transaction")));
	PAXOS_MAKE_ROOM(paxos_captured->n_steps, paxos_captured->steps_room, paxos_captured->steps);
	if (paxos_captured->more_changes != NULL)
		more = paxos_spill_tell(paxos_captured->more_changes);
	paxos_captured->steps[paxos_captured->n_steps++] =
		(PaxosCaptureStep){GetCurrentSubTransactionId(),
						   paxos_captured->n_changes,
						   paxos_captured->n_truncations,
						   more,
						   bytes,
						   *step,
						   GetCurrentCommandId(false)};
}

void
paxos_capture_holds(int64 table_id, bool by_lock)
{
	PAXOS_MAKE_ROOM(paxos_captured->n_held, paxos_captured->held_room, paxos_captured->held);
	paxos_captured->held[paxos_captured->n_held++] = (PaxosCaptureHeld){
		table_id, by_lock ? GetCurrentSubTransactionId() : InvalidSubTransactionId};
}

void
paxos_capture_defined(int64 table_id)
{
	for (int i = 0; i < paxos_captured->n_tables; i++)
	{
		if (paxos_captured->tables[i].table_id != table_id)
			continue;
		paxos_captured->tables[i].stale = true;
		paxos_captured->tables[i].changes = false;
	}
}

/* ---- savepoints ---- */

static void
give_back(SubTransactionId subid)
{
	while (paxos_captured->n_taken > 0 &&
		   paxos_captured->taken[paxos_captured->n_taken - 1].subid >= subid)
	{
		const PaxosCaptureTaken *last = &paxos_captured->taken[--paxos_captured->n_taken];

		paxos_captured->tables[last->table].hold &= ~last->what;
		paxos_captured->tables[last->table].rows &= ~last->what;
	}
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
	for (int i = 0; i < paxos_captured->n_tables; i++)
	{
		if (paxos_captured->tables[i].keys == NULL ||
			paxos_captured->tables[i].described_in < subid)
			continue;
		paxos_captured->tables[i].stale = true;
		paxos_captured->tables[i].changes = false;
	}
}

void
paxos_capture_unlocked(void)
{
	if (paxos_captured != NULL)
		forget_definitions(TopSubTransactionId);
}

/* A savepoint that is rolled back releases its table locks, but not what it holds through the log. */
static void
forget_held(SubTransactionId subid)
{
	int n = 0;

	for (int i = 0; i < paxos_captured->n_held; i++)
	{
		if (paxos_captured->held[i].subid < subid)
			paxos_captured->held[n++] = paxos_captured->held[i];
	}
	paxos_captured->n_held = n;
}

/* Those made by definitions that are no more.  Their numbers will be others'. */
static void
forget_tables_made(void)
{
	for (int i = 0; i < paxos_captured->n_tables; i++)
	{
		PaxosCaptureTable *t = &paxos_captured->tables[i];

		if (!paxos_number_is_open(t->table_id) ||
			paxos_number_place(t->table_id) < paxos_captured->n_steps)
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
	int n_changes = paxos_captured->n_changes;
	int n_keys[PAXOS_HOLDS];
	Mark first = {0};
	bool any = false;

	memcpy(n_keys, paxos_captured->n_keys, sizeof(n_keys));

	while (paxos_captured->n_marks > 0 &&
		   paxos_captured->marks[paxos_captured->n_marks - 1].subid >= subid)
	{
		paxos_captured->n_marks--;
		first = paxos_captured->marks[paxos_captured->n_marks];
		any = true;
		n_changes = paxos_captured->marks[paxos_captured->n_marks].n_changes;
		memcpy(n_keys, paxos_captured->marks[paxos_captured->n_marks].n_keys, sizeof(n_keys));
	}
	if (any && paxos_captured->more_changes != NULL)
		paxos_spill_cut(paxos_captured->more_changes, first.changes);
	if (any && paxos_captured->more_keys != NULL)
		paxos_spill_cut(paxos_captured->more_keys, first.keys);
	give_back(subid);
	while (paxos_captured->n_truncations > 0 &&
		   paxos_captured->truncations[paxos_captured->n_truncations - 1].subid >= subid)
		paxos_captured->n_truncations--;
	while (paxos_captured->n_truncating > 0 &&
		   paxos_captured->truncating[paxos_captured->n_truncating - 1].truncation.subid >= subid)
		paxos_captured->n_truncating--;
	while (paxos_captured->n_steps > 0 &&
		   paxos_captured->steps[paxos_captured->n_steps - 1].subid >= subid)
		paxos_captured->n_steps--;
	while (paxos_captured->requests != NIL &&
		   ((PaxosCaptureRequest *) llast(paxos_captured->requests))->subid >= subid)
		paxos_captured->requests = list_delete_last(paxos_captured->requests);
	while (paxos_captured->tokens != NIL &&
		   ((PaxosCaptureToken *) llast(paxos_captured->tokens))->subid >= subid)
		paxos_captured->tokens = list_delete_last(paxos_captured->tokens);
	forget_held(subid);
	forget_tables_made();
	while (paxos_captured->n_changes > n_changes)
		(void) hash_search(paxos_captured->known_changes,
						   &paxos_captured->changes[--paxos_captured->n_changes], HASH_REMOVE,
						   NULL);
	/* what was read in it has been seen for all that */
	for (int hold = 0; hold < PAXOS_HOLD_READ; hold++)
	{
		while (paxos_captured->n_keys[hold] > n_keys[hold])
		{
			uint64 key = paxos_captured->keys[hold][--paxos_captured->n_keys[hold]];
			KeyEntry *e = hash_search(paxos_captured->known_keys, &key, HASH_FIND, NULL);

			e->holds &= ~(1 << hold);
			if (e->holds == 0)
				(void) hash_search(paxos_captured->known_keys, &key, HASH_REMOVE, NULL);
		}
	}
}

void
paxos_capture_cut_off(SubTransactionId subid)
{
	if (paxos_captured == NULL)
		return;
	cut_off(subid);
	forget_definitions(subid);
}
