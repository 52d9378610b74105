/*
 * find_rows.c
 *	  Finding the rows that a write set changes or locks in a table without a primary key (protocol.md § 6).
 *
 * The set names each row by the text of some columns (tables/row_identity.c), and equal rows as often as it changes
 * them.  All rows are found before the first is changed, so a new version is never mistaken for an old row.
 *
 * Any B-tree index on such columns will do, or that of a key WITHOUT OVERLAPS, and each node chooses for itself.  If there is none, or it returns too many
 * other rows, one sequential scan finds all rows of the set.  So the time never grows with the product of the sizes of
 * set and table.  A hash table of up to maintenance_work_mem holds the wanted rows.  Those that do not fit are matched
 * with the rows of the sequential scan by sorting (apply/match_rows.c).
 *
 * Rows are compared by their text, or its SHA-256.  The 64-bit key of a row merely spares a scan most of that work: a user
 * could construct two rows with one key, and nodes would then change different rows.  Rows with one text can still differ in
 * an xml or tsquery value (values/exact_text.c).  In such a table all of them are found, and the one that is meant is preferred.
 *
 * State: the places of the rows, while one set is applied.  In the learner they stay valid, because nobody else commits
 * a change.  A parallel apply worker gives up if it misses a row (apply/write_set.c).
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/tableam.h"
#include "catalog/pg_am.h"
#include "common/cryptohash.h"
#include "lib/bloomfilter.h"
#include "miscadmin.h"
#include "storage/bufmgr.h"
#include "utils/hsearch.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "apply/find_rows.h"
#include "apply/match_rows.h"
#include "apply/row.h"
#include "apply/row_notes.h"
#include "base/compat.h"
#include "base/secret_hash.h"
#include "tables/row_identity.h"
#include "values/exact_text.h"
#include "values/value_text.h"

/* Index scans may pass over this many rows for each page of the table, before a sequential scan is cheaper. */
#define MISSES_PER_PAGE 16
#define MIN_MISSES 64

/* Roughly what the hash tables take for a row. */
#define BYTES_PER_WANTED 192

/* The filter for further rows.  With more rows than this, more of the table's are sorted in vain. */
#define FILTER_ROWS 4000000
#define FILTER_KB 8192

typedef struct Places
{
	Size n;
	Size room;
	ItemPointerData *at;
} Places;

/* The rows with one identity. */
typedef struct Wanted
{
	PaxosRowDigest digest; /* hash key */
	Size changes;          /* how often the set changes one of them, and locks one */
	Size locks;
	Size changed; /* how much of that has been done */
	Size locked;
	bool wants_all; /* they can differ */
	Places found;
} Wanted;

typedef struct PaxosFinder
{
	MemoryContext cxt;
	MemoryContext per_row;
	PaxosIdentity *identity;
	FmgrInfo *output;
	FmgrInfo *exact_output; /* NULL if no column needs it */
	HTAB *wanted;
	HTAB *keys;        /* paxos_identity_key() of all that are wanted */
	int64 misses_left; /* negative: indexes have been given up */
	PaxosRowNotes replaced;

	/* the rows that the hash table has no room for; NULL if there are none */
	bloom_filter *further_keys;
	PaxosMatcher *further_changes;
	PaxosMatcher *further_locks;
} PaxosFinder;

static void
add_place(PaxosFinder *f, Places *places, ItemPointerData tid)
{
	if (places->n == places->room)
	{
		Size bytes;

		places->room = Max(places->room * 2, 1);
		bytes = sizeof(ItemPointerData) * places->room;
		places->at = places->at == NULL ? MemoryContextAllocHuge(f->cxt, bytes)
										: repalloc_huge(places->at, bytes);
	}
	places->at[places->n++] = tid;
}

static bool
is_complete(const Wanted *w)
{
	return !w->wants_all && w->found.n >= Max(w->changes, w->locks);
}

static PaxosFinder *
make_finder(PaxosApply *apply, PaxosApplyTable *t)
{
	MemoryContext cxt =
		AllocSetContextCreate(apply->cxt, "paxos find rows", ALLOCSET_DEFAULT_SIZES);
	MemoryContext old = MemoryContextSwitchTo(cxt);
	PaxosFinder *f = palloc0(sizeof(PaxosFinder));
	HASHCTL wanted = {.keysize = sizeof(PaxosRowDigest),
					  .entrysize = sizeof(Wanted),
					  .hash = paxos_secret_hash,
					  .hcxt = cxt};
	HASHCTL keys = {.keysize = sizeof(uint64),
					.entrysize = sizeof(uint64),
					.hash = paxos_secret_hash,
					.hcxt = cxt};

	f->cxt = cxt;
	f->per_row = AllocSetContextCreate(cxt, "paxos compared row", ALLOCSET_DEFAULT_SIZES);
	f->identity = paxos_identity_of(t->rel, t->table_id);
	f->output = paxos_outputs(RelationGetDescr(t->rel));
	for (int i = 0; i < t->info->natts && f->exact_output == NULL; i++)
	{
		if (paxos_needs_exact_text(t->info->columns[i].type))
			f->exact_output = paxos_exact_outputs(RelationGetDescr(t->rel));
	}
	f->wanted =
		hash_create("paxos wanted rows", 16, &wanted, HASH_ELEM | HASH_FUNCTION | HASH_CONTEXT);
	f->keys = hash_create("paxos wanted keys", 16, &keys, HASH_ELEM | HASH_FUNCTION | HASH_CONTEXT);
	f->misses_left = MIN_MISSES + (int64) RelationGetNumberOfBlocks(t->rel) * MISSES_PER_PAGE;
	MemoryContextSwitchTo(old);
	return f;
}

/* ---- comparing ---- */

/* The key as a row, whose other columns are null.  It therefore has the identity of the row that is meant. */
static TupleTableSlot *
key_as_row(PaxosApplyTable *t, const PaxosSetRow *row)
{
	TupleTableSlot *slot = ExecClearTuple(t->proposed);

	memset(slot->tts_isnull, true, sizeof(bool) * t->info->natts);
	for (int i = 0; i < row->n_key; i++)
	{
		const PaxosColumn *c = &row->key[i];
		int at = c->attnum - 1;

		if (at >= t->info->natts || !OidIsValid(t->info->columns[at].type))
			elog(ERROR, "a write set names column %d of table \"%s\", which it has not", c->attnum,
				 RelationGetRelationName(t->rel));
		slot->tts_isnull[at] = c->isnull;
		if (!c->isnull)
			slot->tts_values[at] = paxos_column_stored_value(&t->info->columns[at], c);
	}
	return ExecStoreVirtualTuple(slot);
}

/*
 * Beginning a hash takes longer than deleting a row, so a text that is shorter than a digest stands for itself.  The last
 * byte is its length, and tells it from a hash.
 */
#define LENGTH_BYTE (PG_SHA256_DIGEST_LENGTH - 1)

typedef struct Digester
{
	PaxosRowDigest digest;
	pg_cryptohash_ctx *hash; /* NULL while the text is short */
} Digester;

static void
check_hash(pg_cryptohash_ctx *hash, int result)
{
	if (result < 0)
		elog(ERROR, "could not compute the digest of a row: %s", pg_cryptohash_error(hash));
}

static void
add_to_digest(Digester *d, const void *data, Size size)
{
	uint8 *bytes = d->digest.bytes;

	if (d->hash == NULL && bytes[LENGTH_BYTE] + size <= LENGTH_BYTE)
	{
		memcpy(bytes + bytes[LENGTH_BYTE], data, size);
		bytes[LENGTH_BYTE] += size;
		return;
	}
	if (d->hash == NULL)
	{
		d->hash = pg_cryptohash_create(PG_SHA256);
		check_hash(d->hash, pg_cryptohash_init(d->hash));
		check_hash(d->hash, pg_cryptohash_update(d->hash, bytes, bytes[LENGTH_BYTE]));
	}
	check_hash(d->hash, pg_cryptohash_update(d->hash, data, size));
}

static PaxosRowDigest
digest_by(PaxosFinder *f, FmgrInfo *output, TupleTableSlot *row)
{
	const PaxosIdentityColumns *columns = paxos_identity_columns(f->identity, row);
	Digester d = {0};

	for (int i = 0; i < columns->n; i++)
	{
		AttrNumber attnum = columns->attnum[i];
		bool isnull;
		Datum value = slot_getattr(row, attnum, &isnull);
		char *text;

		if (isnull)
			continue;
		text = paxos_fixed_output(&output[attnum - 1], value);
		add_to_digest(&d, &attnum, sizeof(attnum));
		add_to_digest(&d, text, strlen(text) + 1);
	}
	if (d.hash != NULL)
	{
		check_hash(d.hash, pg_cryptohash_final(d.hash, d.digest.bytes, sizeof(d.digest.bytes)));
		pg_cryptohash_free(d.hash);
		d.digest.bytes[LENGTH_BYTE] = PG_UINT8_MAX;
	}
	return d.digest;
}

static PaxosRowDigest
digest_of(PaxosFinder *f, TupleTableSlot *row)
{
	return digest_by(f, f->output, row);
}

/* NULL if the set wants no row like this one. */
static Wanted *
wanted_like(PaxosFinder *f, TupleTableSlot *row)
{
	MemoryContext old = MemoryContextSwitchTo(f->per_row);
	uint64 key = paxos_identity_key(f->identity, row);
	Wanted *w = NULL;

	if (hash_search(f->keys, &key, HASH_FIND, NULL) != NULL)
	{
		PaxosRowDigest digest = digest_of(f, row);

		w = hash_search(f->wanted, &digest, HASH_FIND, NULL);
	}
	MemoryContextSwitchTo(old);
	MemoryContextReset(f->per_row);
	return w;
}

/* ---- by an index ---- */

static bool
identifies(const PaxosIdentityColumns *columns, AttrNumber attnum)
{
	for (int i = 0; i < columns->n; i++)
	{
		if (columns->attnum[i] == attnum)
			return true;
	}
	return false;
}

/* A key WITHOUT OVERLAPS has no empty ranges, so a row overlaps itself and no other. */
static bool
is_temporal_key(Relation index)
{
	return index->rd_index->indisunique && index->rd_index->indisexclusion;
}

/* How many of its first columns can be searched for.  0 if the index may lack the row. */
static int
searchable_columns(Relation index, const PaxosIdentityColumns *columns)
{
	int n = 0;

	if ((index->rd_rel->relam != BTREE_AM_OID && !is_temporal_key(index)) ||
		!index->rd_index->indisvalid ||
		!heap_attisnull(index->rd_indextuple, Anum_pg_index_indpred, NULL))
		return 0;
	while (n < IndexRelationGetNumberOfKeyAttributes(index) &&
		   identifies(columns, index->rd_index->indkey.values[n]))
		n++;
	return n;
}

/* A unique index that identifies the row is best, and then the one with the most columns to search for. */
static Relation
best_index(PaxosApplyTable *t, const PaxosIdentityColumns *columns, int *n_keys)
{
	Relation best = NULL;

	*n_keys = 0;
	for (int i = 0; i < t->result->ri_NumIndices; i++)
	{
		Relation index = t->result->ri_IndexRelationDescs[i];
		int n = searchable_columns(index, columns);

		if (n > *n_keys || (n > 0 && n == *n_keys && index->rd_index->indisunique))
		{
			best = index;
			*n_keys = n;
		}
	}
	return best;
}

static void
init_temporal_scan_key(ScanKey key, Relation index, int column, TupleTableSlot *row)
{
	Oid *operators;
	Oid *functions;
	uint16 *strategies;
	bool isnull;
	Datum value = slot_getattr(row, index->rd_index->indkey.values[column], &isnull);

	RelationGetExclusionInfo(index, &operators, &functions, &strategies);
	if (isnull)
		ScanKeyEntryInitialize(key, SK_ISNULL | SK_SEARCHNULL, column + 1, InvalidStrategy,
							   InvalidOid, InvalidOid, InvalidOid, (Datum) 0);
	else
		ScanKeyEntryInitialize(key, 0, column + 1, strategies[column], InvalidOid,
							   index->rd_indcollation[column], functions[column], value);
}

static void
init_scan_key(ScanKey key, Relation index, int column, TupleTableSlot *row)
{
	Oid type = index->rd_opcintype[column];
	Oid equals = get_opfamily_member(index->rd_opfamily[column], type, type, BTEqualStrategyNumber);
	bool isnull;
	Datum value = slot_getattr(row, index->rd_index->indkey.values[column], &isnull);

	if (!OidIsValid(equals))
		elog(ERROR, "no equality operator for column %d of index %u", column + 1,
			 RelationGetRelid(index));
	if (isnull)
		ScanKeyEntryInitialize(key, SK_ISNULL | SK_SEARCHNULL, column + 1, InvalidStrategy,
							   InvalidOid, InvalidOid, InvalidOid, (Datum) 0);
	else
		ScanKeyEntryInitialize(key, 0, column + 1, BTEqualStrategyNumber, InvalidOid,
							   index->rd_indcollation[column], get_opcode(equals), value);
}

/* Looks for all rows of 'w' anew.  Those that were found before count as misses. */
static void
search_index(PaxosFinder *f, PaxosApplyTable *t, TupleTableSlot *key, Wanted *w)
{
	ScanKeyData keys[INDEX_MAX_KEYS];
	IndexScanDesc scan;
	int n_keys;
	Relation index = best_index(t, paxos_identity_columns(f->identity, key), &n_keys);

	if (index == NULL)
	{
		f->misses_left = -1;
		return;
	}
	for (int i = 0; i < n_keys; i++)
	{
		if (is_temporal_key(index))
			init_temporal_scan_key(&keys[i], index, i, key);
		else
			init_scan_key(&keys[i], index, i, key);
	}

	f->misses_left -= w->found.n;
	w->found.n = 0;
	scan = PaxosIndexBeginScan(t->rel, index, SnapshotSelf, n_keys);
	index_rescan(scan, keys, n_keys, NULL, 0);
	while (f->misses_left >= 0 && !is_complete(w) &&
		   index_getnext_slot(scan, ForwardScanDirection, t->found))
	{
		if (wanted_like(f, t->found) == w)
			add_place(f, &w->found, t->found->tts_tid);
		else
			f->misses_left--;
	}
	index_endscan(scan);
	ExecClearTuple(t->found);

	/* A damaged index must not hide the row. */
	if (w->found.n == 0)
		f->misses_left = -1;
}

/* ---- beyond the hash table ---- */

static bool
is_full(const PaxosFinder *f)
{
	return f->further_keys != NULL || hash_get_num_entries(f->wanted) >=
										  (int64) maintenance_work_mem * 1024 / BYTES_PER_WANTED;
}

static PaxosMatcher *
matcher_for(const PaxosFinder *f, const PaxosSetRow *row)
{
	return row->what >= PAXOS_ROW_LOCKED ? f->further_locks : f->further_changes;
}

static void
want_further(PaxosFinder *f, const PaxosSetRow *row, uint64 key, const PaxosRowDigest *digest)
{
	if (f->further_keys == NULL)
	{
		MemoryContext old = MemoryContextSwitchTo(f->cxt);

		f->further_keys = bloom_create(FILTER_ROWS, FILTER_KB, 0);
		f->further_changes = paxos_match_begin(false);
		f->further_locks = paxos_match_begin(true);
		MemoryContextSwitchTo(old);
	}
	f->misses_left = -1;
	bloom_add_element(f->further_keys, (unsigned char *) &key, sizeof(key));
	paxos_match_want(matcher_for(f, row), digest);
}

static void
offer_further(PaxosFinder *f, TupleTableSlot *row)
{
	MemoryContext old = MemoryContextSwitchTo(f->per_row);
	uint64 key = paxos_identity_key(f->identity, row);

	if (!bloom_lacks_element(f->further_keys, (unsigned char *) &key, sizeof(key)))
	{
		PaxosRowDigest digest = digest_of(f, row);

		paxos_match_offer(f->further_changes, &digest, row->tts_tid);
		paxos_match_offer(f->further_locks, &digest, row->tts_tid);
	}
	MemoryContextSwitchTo(old);
	MemoryContextReset(f->per_row);
}

static bool
take_further(PaxosApplyTable *t, const PaxosSetRow *row, TupleTableSlot *key)
{
	PaxosRowDigest digest = digest_of(t->finder, key);
	ItemPointerData tid;

	return paxos_match_next(matcher_for(t->finder, row), &digest, &tid) &&
		   table_tuple_fetch_row_version(t->rel, &tid, SnapshotSelf, t->found);
}

/* ---- collecting them ---- */

void
paxos_find_want(PaxosApply *apply, PaxosApplyTable *t, const PaxosSetRow *row)
{
	PaxosFinder *f = t->finder != NULL ? t->finder : (t->finder = make_finder(apply, t));
	TupleTableSlot *key = key_as_row(t, row);
	uint64 short_key = paxos_identity_key(f->identity, key);
	PaxosRowDigest digest = digest_of(f, key);
	bool known;
	Wanted *w = hash_search(f->wanted, &digest, is_full(f) ? HASH_FIND : HASH_ENTER, &known);

	if (w == NULL)
	{
		want_further(f, row, short_key, &digest);
		return;
	}
	if (!known)
		*w = (Wanted){digest, .wants_all = f->exact_output != NULL};
	if (row->what >= PAXOS_ROW_LOCKED)
		w->locks++;
	else
		w->changes++;
	(void) hash_search(f->keys, &short_key, HASH_ENTER, NULL);

	paxos_apply_open_indexes(apply, t);
	if (f->misses_left >= 0 && !is_complete(w))
		search_index(f, t, key, w);
}

/* ---- by a sequential scan ---- */

void
paxos_find_rest(PaxosApplyTable *t)
{
	PaxosFinder *f = t->finder;
	HASH_SEQ_STATUS all;
	TableScanDesc scan;
	Wanted *w;
	long incomplete;

	if (f == NULL || f->misses_left >= 0)
		return;
	incomplete = hash_get_num_entries(f->wanted);
	hash_seq_init(&all, f->wanted);
	while ((w = hash_seq_search(&all)) != NULL)
		w->found.n = 0;

	scan = table_beginscan(t->rel, SnapshotSelf, 0, NULL);
	while ((incomplete > 0 || f->further_keys != NULL) &&
		   table_scan_getnextslot(scan, ForwardScanDirection, t->found))
	{
		CHECK_FOR_INTERRUPTS();
		w = wanted_like(f, t->found);
		if (w == NULL && f->further_keys != NULL)
			offer_further(f, t->found);
		if (w == NULL || is_complete(w))
			continue;
		add_place(f, &w->found, t->found->tts_tid);
		if (is_complete(w))
			incomplete--;
	}
	table_endscan(scan);
	ExecClearTuple(t->found);
	if (f->further_keys != NULL)
	{
		paxos_match_run(f->further_changes);
		paxos_match_run(f->further_locks);
	}
}

/* ---- using them ---- */

/* Of the rows that have not been changed yet, one that is exactly like the key becomes the next. */
static void
prefer_exact(PaxosApplyTable *t, Wanted *w, TupleTableSlot *key)
{
	PaxosFinder *f = t->finder;
	MemoryContext old = MemoryContextSwitchTo(f->per_row);
	PaxosRowDigest wanted = digest_by(f, f->exact_output, key);

	for (Size i = w->changed; i < w->found.n; i++)
	{
		ItemPointerData tid = w->found.at[i];
		PaxosRowDigest digest;

		CHECK_FOR_INTERRUPTS();
		MemoryContextReset(f->per_row);
		if (!table_tuple_fetch_row_version(t->rel, &tid, SnapshotSelf, t->found))
			continue;
		digest = digest_by(f, f->exact_output, t->found);
		if (memcmp(&digest, &wanted, sizeof(digest)) != 0)
			continue;
		w->found.at[i] = w->found.at[w->changed];
		w->found.at[w->changed] = tid;
		break;
	}
	MemoryContextSwitchTo(old);
}

/*
 * A set can lock one row in several modes, so locks go round the rows that there are.  A row that is missing
 * is treated as in a table with a primary key: this node has diverged, which paxos_verify() reports.
 */
bool
paxos_find_take(PaxosApplyTable *t, const PaxosSetRow *row)
{
	TupleTableSlot *key = key_as_row(t, row);
	Wanted *w = wanted_like(t->finder, key);
	Size at;

	if (w == NULL && t->finder->further_keys != NULL)
		return take_further(t, row, key);
	if (w == NULL || w->found.n == 0)
		return false;
	if (w->wants_all && row->what < PAXOS_ROW_LOCKED && w->changed + 1 < w->found.n)
		prefer_exact(t, w, key);
	at = row->what >= PAXOS_ROW_LOCKED ? w->locked++ % w->found.n : w->changed++;
	return at < w->found.n &&
		   table_tuple_fetch_row_version(t->rel, &w->found.at[at], SnapshotSelf, t->found);
}

void
paxos_find_replaces(PaxosApplyTable *t)
{
	paxos_row_notes_add(&t->finder->replaced, t->finder->cxt,
						(PaxosRowNote){.tid = t->found->tts_tid});
}

void
paxos_find_replaced(PaxosApplyTable *t)
{
	PaxosRowNotes *replaced = &t->finder->replaced;
	PaxosRowNote old;

	if (replaced->n_read == 0)
		paxos_row_notes_rewind(replaced);
	if (!paxos_row_notes_next(replaced, PG_UINT64_MAX, &old) ||
		!table_tuple_fetch_row_version(t->rel, &t->proposed->tts_tid, SnapshotSelf, t->found))
		elog(ERROR, "a row of a write set vanished");
	paxos_apply_link(t, old.tid);
}

void
paxos_find_end(PaxosApplyTable *t)
{
	PaxosFinder *f = t->finder;

	if (f == NULL)
		return;
	if (f->further_keys != NULL)
	{
		paxos_match_end(f->further_changes);
		paxos_match_end(f->further_locks);
	}
	paxos_row_notes_free(&f->replaced);
	MemoryContextDelete(f->cxt);
	t->finder = NULL;
}

/*
 * In a table without a primary key, all old rows are found before the first is changed.  A version that the
 * set itself creates and changes again therefore has a name, and its place is kept between the two changes.
 */
typedef struct VersionName
{
	int64 table_id;
	uint64 version;
} VersionName;

typedef struct Version
{
	VersionName name; /* hash key */
	ItemPointerData tid;
} Version;

void
paxos_versions_put(HTAB **versions, MemoryContext cxt, int64 table_id, uint64 version,
				   ItemPointerData tid)
{
	HASHCTL ctl = {.keysize = sizeof(VersionName), .entrysize = sizeof(Version), .hcxt = cxt};
	VersionName name = {table_id, version};

	if (*versions == NULL)
		*versions =
			hash_create("paxos named versions", 16, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	((Version *) hash_search(*versions, &name, HASH_ENTER, NULL))->tid = tid;
}

bool
paxos_versions_take(HTAB *versions, int64 table_id, uint64 version, ItemPointer tid)
{
	VersionName name = {table_id, version};
	const Version *found = versions != NULL ? hash_search(versions, &name, HASH_FIND, NULL) : NULL;

	if (found == NULL)
		return false;
	*tid = found->tid;
	(void) hash_search(versions, &name, HASH_REMOVE, NULL);
	return true;
}
