/*
 * keyless.c
 *	  The rows of tables without a primary key, when a write set is assembled (protocol.md § 6).
 *
 * Each change is captured by the places of the row version that it removes and of the one that it creates.  Together
 * they form a chain for each row, in whichever order the triggers have fired.  A chain begins with an insert, or with a
 * version that other nodes have.  Only that first change is sent, with the identity of its old version and with the row
 * at the end of the chain.  So each row is sent once, which matters because equal rows are counted.
 *
 * All these versions stay in their places until the transaction ends.  VACUUM cannot remove them, CLUSTER is refused,
 * and DDL that rewrites the table begins a new step.  The same holds for locked rows, except under FOR KEY SHARE: another
 * transaction can update such a row, and the locked version can be pruned.  Its identity is therefore captured, too.
 *
 * State: a bit for each created version, while the set is assembled.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/transam.h"
#include "catalog/pg_type.h"
#include "commands/trigger.h"
#include "miscadmin.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/error.h"
#include "session/send_parts.h"
#include "values/inner_types.h"
#include "writeset/keyless.h"
#include "writeset/moved_rows.h"

typedef struct PageKey
{
	int table;
	BlockNumber block;
} PageKey;

typedef struct PageVersions
{
	PageKey key; /* hash key */
	bits8 created[MaxHeapTuplesPerPage / BITS_PER_BYTE + 1];
} PageVersions;

StaticAssertDecl(sizeof(PaxosCapturePlace) % MAXIMUM_ALIGNOF == 0, "a tuple can follow a place");

/* With nulls in all other columns, a row has the same identity. */
char *
paxos_keyless_add_identity(char *place, uint32 *len, const PaxosCaptureTable *table,
						   TupleTableSlot *row)
{
	const PaxosIdentityColumns *columns = paxos_identity_columns(table->identity, row);
	TupleDesc desc = row->tts_tupleDescriptor;
	Datum *values = palloc0_array(Datum, desc->natts);
	bool *nulls = palloc_array(bool, desc->natts);
	MinimalTuple tuple;

	memset(nulls, true, sizeof(bool) * desc->natts);
	for (int i = 0; i < columns->n; i++)
	{
		int at = columns->attnum[i] - 1;

		values[at] = slot_getattr(row, at + 1, &nulls[at]);
		if (!nulls[at] && TupleDescAttr(desc, at)->attlen == -1)
			values[at] = PointerGetDatum(PG_DETOAST_DATUM_PACKED(values[at]));
	}
	tuple = PaxosFormMinimalTuple(desc, values, nulls);
	place = repalloc(place, *len + tuple->t_len);
	memcpy(place + *len, tuple, tuple->t_len);
	*len += tuple->t_len;
	return place;
}

/* Returns false if the table has been truncated since. */
static bool
place_of(const PaxosCaptureChange *change, PaxosCapturePlace *place)
{
	memcpy(place, change->bytes, sizeof(*place));
	return place->n_truncations == paxos_capture_truncations(change->table);
}

static void
note_version(HTAB *versions, PaxosCapture *set, const PaxosCaptureChange *change)
{
	PaxosCaptureTable *table = &set->tables[change->table];
	PaxosCapturePlace place;
	PageVersions *page;
	PageKey key;
	OffsetNumber at;
	bool found;

	if (!table->identifies)
		return;
	paxos_capture_describe(table); /* a savepoint may have added or dropped a primary key */
	if (table->n_key > 0 || !place_of(change, &place) || !ItemPointerIsValid(&place.after))
		return;
	key = (PageKey){change->table, ItemPointerGetBlockNumber(&place.after)};
	at = ItemPointerGetOffsetNumber(&place.after);
	page = hash_search(versions, &key, HASH_ENTER, &found);
	if (!found)
		memset(page->created, 0, sizeof(page->created));
	page->created[at / BITS_PER_BYTE] |= 1 << at % BITS_PER_BYTE;
}

bool
paxos_keyless_was_created(HTAB *versions, int table, ItemPointer tid)
{
	PageKey key = {table, ItemPointerGetBlockNumber(tid)};
	OffsetNumber at = ItemPointerGetOffsetNumber(tid);
	const PageVersions *page = hash_search(versions, &key, HASH_FIND, NULL);

	return page != NULL && (page->created[at / BITS_PER_BYTE] & 1 << at % BITS_PER_BYTE) != 0;
}

HTAB *
paxos_keyless_versions(PaxosCapture *set)
{
	PaxosCaptureStep from = paxos_capture_last_step(set);
	HASHCTL ctl = {.keysize = sizeof(PageKey),
				   .entrysize = sizeof(PageVersions),
				   .hcxt = CurrentMemoryContext};
	bool needed = false;
	HTAB *versions;
	PaxosSpillReader *reader;
	StringInfoData record;
	uint32 tag;

	for (int i = 0; i < set->n_tables; i++)
		needed |= set->tables[i].identifies;
	if (!needed)
		return NULL;

	versions = hash_create("paxos row versions", 16, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	for (int i = from.n_changes; i < set->n_changes; i++)
		note_version(versions, set, &set->changes[i]);
	if (set->more_changes == NULL)
		return versions;

	initStringInfo(&record);
	reader = paxos_spill_read_from(set->more_changes, from.more_changes);
	while (paxos_spill_next(reader, &tag, &record))
	{
		PaxosCaptureChange change = {(int) (tag & 0xffff), (uint8) (tag >> 16), (uint32) record.len,
									 record.data};

		CHECK_FOR_INTERRUPTS();
		note_version(versions, set, &change);
	}
	return versions;
}

static void
fetch_version(Relation rel, ItemPointer tid, TupleTableSlot *row)
{
	if (!table_tuple_fetch_row_version(rel, tid, SnapshotAny, row))
		elog(ERROR, "a row of table \"%s\" is not where it was put", RelationGetRelationName(rel));
}

bool
paxos_keyless_fetch(Relation rel, HTAB *versions, const PaxosCaptureChange *change,
					TupleTableSlot *before, TupleTableSlot *after, PaxosRowFate *fate)
{
	PaxosCapturePlace place;
	bool inserted;

	ExecClearTuple(before);
	ExecClearTuple(after);
	*fate = PAXOS_FATE_SAME_KEY;
	if (!place_of(change, &place))
		return false;
	if (change->what == PAXOS_ROW_LOCKED + PAXOS_HOLD_KEY_SHARE)
	{
		ExecForceStoreMinimalTuple((MinimalTuple) (change->bytes + sizeof(place)), before, false);
		return true;
	}
	inserted = !ItemPointerIsValid(&place.before);
	if (!inserted && paxos_keyless_was_created(versions, change->table, &place.before))
		return false;

	if (change->what < PAXOS_ROW_LOCKED)
	{
		PaxosRowFate end;

		/* 'before' is empty, so any row that is left counts as having a new key. */
		fetch_version(rel, inserted ? &place.after : &place.before, after);
		end = paxos_moved_rows_follow(rel, after, before);
		if (end != PAXOS_FATE_NEW_KEY)
		{
			ExecClearTuple(after);
			if (inserted)
				return false;
			*fate = end;
		}
	}
	if (!inserted)
		fetch_version(rel, &place.before, before);
	return true;
}

/*
 * Other nodes read an old value without the constraints of the column's own domain.  But the input functions of arrays,
 * rows and ranges check the domains within, and a stored value need not satisfy those any more.
 */
Bitmapset *
paxos_keyless_checked_columns(TupleDesc desc)
{
	Bitmapset *checked = NULL;

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute column = TupleDescAttr(desc, i);
		ListCell *lc;

		if (column->attisdropped || column->atttypid < FirstGenbkiObjectId)
			continue;
		foreach (lc, paxos_types_within(getBaseType(column->atttypid)))
		{
			/* Asking the type cache for constraints would simplify them, which can call a user's function. */
			if (get_typtype(lfirst_oid(lc)) == TYPTYPE_DOMAIN)
				checked = bms_add_member(checked, column->attnum);
		}
	}
	return checked;
}

Size
paxos_keyless_put_key(PaxosSetRow *out, const PaxosCaptureTable *table, TupleTableSlot *before,
					  FmgrInfo *outputs, const Bitmapset *checked)
{
	const PaxosIdentityColumns *columns = paxos_identity_columns(table->identity, before);
	Size bytes = 0;

	if (columns->n == 0)
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot delete or lock rows of consensus table \"%s\", which has no columns",
					get_rel_name(table->relid)),
			 errdetail("Other nodes find a row by its values."), errhint("Use TRUNCATE.")));
	out->n_key = columns->n;
	out->key = palloc(sizeof(PaxosColumn) * columns->n);
	for (int i = 0; i < columns->n; i++)
	{
		bool isnull;
		Datum value = slot_getattr(before, columns->attnum[i], &isnull);

		bytes += paxos_part_put_column(&out->key[i], columns->attnum[i], outputs, value, isnull);
		if (!isnull && bms_is_member(columns->attnum[i], checked))
			paxos_part_check_key(TupleDescAttr(before->tts_tupleDescriptor, columns->attnum[i] - 1),
								 value, out->key[i].text);
	}
	return bytes;
}

void
paxos_keyless_refuse_step(Relation rel)
{
	ereport(ERROR, (errcode(ERRCODE_OBJECT_IN_USE),
					errmsg("cannot run DDL while a statement is changing table \"%s\"",
						   RelationGetRelationName(rel)),
					errdetail("The table has no primary key, and has pending trigger events."),
					errhint("Run the DDL before or after the statement, or add a primary key.")));
}

/* A change whose trigger has not fired yet would be sent twice: as the end of a chain now, and by itself later. */
void
paxos_keyless_check_idle(const PaxosCapture *set)
{
	for (int i = 0; i < set->n_tables; i++)
	{
		const PaxosCaptureTable *table = &set->tables[i];
		Relation rel;

		if (!table->identifies || table->n_key > 0 || !AfterTriggerPendingOnRel(table->relid))
			continue;
		rel = table_open(table->relid, NoLock);
		if (rel->rd_refcnt > 1)
			paxos_keyless_refuse_step(rel);
		table_close(rel, NoLock);
	}
}
