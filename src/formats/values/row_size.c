/*
 * row_size.c
 *	  Limits on the size of a row.
 *
 * Every node must be able to form the row as one tuple, and to send it in one message of a snapshot.
 * PostgreSQL limits both to 1 GB.  The origin proves nothing in that respect, because it can have
 * stored the columns one at a time.  A value therefore counts with the larger of its text and its
 * stored form.  Its binary form, which snapshots use, is at most three times as large as that.
 *
 * Learners apply these limits at a slot, so each measure depends on the value alone, and not on how
 * a node has compressed it.
 */
#include "postgres.h"

#include "access/detoast.h"
#include "access/htup_details.h"
#include "access/sysattr.h"
#include "access/toast_compression.h"
#include "access/toast_internals.h"
#include "access/transam.h"
#include "catalog/pg_type.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "values/row_size.h"
#include "values/value_text.h"

/*
 * A composite value can contain fields that only its origin has compressed, so its stored size
 * differs between nodes.  That of any user-defined type is therefore estimated from its text.
 */
#define STORED_PER_TEXT_BYTE 8

/* A value that is stored in its row has no more, even if it is compressed. */
#define MAX_INLINE_BYTES ((Size) BLCKSZ * 512)

bool
paxos_is_sent_as_stored(Oid type)
{
	return type == TEXTOID || type == VARCHAROID || type == BPCHAROID || type == BYTEAOID ||
		   type == JSONOID;
}

static Size
raw_bytes(Datum value)
{
	return toast_raw_datum_size(value) - VARHDRSZ;
}

/* As paxos_part_put_column() counts it.  'known' is its text, or NULL. */
static Size
text_bytes(Oid type, Datum value, const char *known)
{
	Oid base = getBaseType(type);
	char *text;
	Size bytes;

	if (paxos_is_sent_as_stored(base))
		return raw_bytes(value) + (base == BYTEAOID ? sizeof(uint32) : 0);
	if (known != NULL)
		return strlen(known);
	text = paxos_fixed_text(type, value);
	bytes = strlen(text);
	pfree(text);
	return bytes;
}

/* 'bytes' are those of its text. */
static Size
larger_form_bytes(Oid type, Datum value, Size bytes)
{
	Oid base = getBaseType(type);

	if (get_typlen(base) != -1)
		return bytes;
	if (base >= FirstGenbkiObjectId || type_is_rowtype(base) ||
		type_is_rowtype(get_element_type(base)))
		return bytes * STORED_PER_TEXT_BYTE;
	return Max(bytes, raw_bytes(value));
}

Size
paxos_value_bytes(Oid type, Datum value)
{
	return larger_form_bytes(type, value, text_bytes(type, value, NULL));
}

/* 'only': NULL for all columns. */
static Size
measure(Relation rel, TupleTableSlot *row, bool larger_form, const Bitmapset *only,
		char *const *texts)
{
	TupleDesc desc = RelationGetDescr(rel);
	Bitmapset *key = RelationGetIndexAttrBitmap(rel, INDEX_ATTR_BITMAP_PRIMARY_KEY);
	Size total = PAXOS_PART_ROW_BYTES;

	slot_getallattrs(row);
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);
		Size bytes = 0;

		if (att->attisdropped)
			continue;
		if (!row->tts_isnull[i] && (only == NULL || bms_is_member(att->attnum, only)))
		{
			bytes = text_bytes(att->atttypid, row->tts_values[i], texts != NULL ? texts[i] : NULL);
			if (larger_form)
				bytes = larger_form_bytes(att->atttypid, row->tts_values[i], bytes);
		}
		bytes += PAXOS_PART_COLUMN_BYTES;
		total += bytes;
		if (bms_is_member(att->attnum - FirstLowInvalidHeapAttributeNumber, key))
			total += bytes;
	}
	return total;
}

Size
paxos_row_command_bytes(Relation rel, TupleTableSlot *row)
{
	return measure(rel, row, false, NULL, NULL);
}

Size
paxos_row_columns_bytes(Relation rel, TupleTableSlot *row, const Bitmapset *columns)
{
	return bms_is_empty(columns) ? 0 : measure(rel, row, false, columns, NULL);
}

Size
paxos_row_least_bytes(TupleTableSlot *row)
{
	TupleDesc desc = row->tts_tupleDescriptor;
	Size total = 0;

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);
		Size bytes;

		if (!paxos_is_sent_as_stored(att->atttypid) || slot_attisnull(row, i + 1))
			continue;
		bytes = raw_bytes(row->tts_values[i]);

		/* A damaged length must stop this node.  It must not make the command fail here alone. */
		if (bytes > MAX_INLINE_BYTES && !VARATT_IS_EXTERNAL(DatumGetPointer(row->tts_values[i])) &&
			(!att->atthasmissing || bytes > PAXOS_MAX_ROW_BYTES))
			ereport(ERROR, (errcode(ERRCODE_DATA_CORRUPTED),
							errmsg("value of column \"%s\" has an invalid length",
								   NameStr(att->attname))));
		total += bytes;
	}
	return total;
}

void
paxos_row_check_fast_path(const char *table, Size bytes, Size limit, bool has_slow_path)
{
	if (bytes > limit)
		ereport(
			ERROR,
			(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
			 errmsg("row of table \"%s\" is too large for the single-row fast path", table),
			 errdetail("It takes %zu bytes; the limit is %zu.", bytes, limit),
			 has_slow_path ? errhint("Use INSERT, UPDATE or DELETE in a transaction block.") : 0));
}

void
paxos_row_check_bytes(Relation rel, Size bytes)
{
	if (bytes > PAXOS_MAX_ROW_BYTES)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("row of table \"%s\" is too large for the replicated log",
						RelationGetRelationName(rel)),
				 errdetail("It takes %zu bytes; a row may have %zu.", bytes, PAXOS_MAX_ROW_BYTES),
				 errhint("Divide the value among several rows.")));
}

void
paxos_row_check_size(Relation rel, TupleTableSlot *row, char *const *texts)
{
	paxos_row_check_bytes(rel, measure(rel, row, true, NULL, texts));
}

static bool
is_always_inline(const FormData_pg_attribute *att)
{
	return att->attlen == -1 && att->attstorage == TYPSTORAGE_PLAIN && !att->attisdropped;
}

/* TOAST leaves smaller values as they are, and makes the others no larger than this. */
#define MAX_TOASTED_BYTES MAXALIGN(TOAST_POINTER_SIZE)

static Size
header_bytes(int natts)
{
	return MAXALIGN(SizeofHeapTupleHeader + BITMAPLEN(natts));
}

bool
paxos_row_always_fits(TupleDesc desc)
{
	Size bytes = header_bytes(desc->natts);

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);

		if (is_always_inline(att))
			return false;
		if (!att->attisdropped)
			bytes = att_align_nominal(bytes, att->attalign) +
					(att->attlen > 0 ? att->attlen : MAX_TOASTED_BYTES);
	}
	return bytes <= MaxHeapTupleSize;
}

const char paxos_compression_methods[] = {TOAST_PGLZ_COMPRESSION,
#ifdef USE_LZ4
										  TOAST_LZ4_COMPRESSION,
#endif
										  InvalidCompressionMethod};

/* No larger value can be compressed to MAX_TOASTED_BYTES. */
#define MAX_SHRINKING_BYTES 8192

/* Where the value ends at most, whatever the column's settings are.  It becomes a pointer unless it is compressed well enough. */
static Size
end_of_toasted(Size start, const FormData_pg_attribute *att, Datum value)
{
	Size end = start + TOAST_POINTER_SIZE;

	if (toast_raw_datum_size(value) > MAX_SHRINKING_BYTES)
		return end;
	value = PointerGetDatum(PG_DETOAST_DATUM(value));
	for (const char *method = paxos_compression_methods; *method != '\0'; method++)
	{
		const char *compressed = DatumGetPointer(toast_compress_datum(value, *method));

		if (compressed != NULL && VARSIZE(compressed) <= MAX_TOASTED_BYTES)
			end = Max(end, att_align_nominal(start, att->attalign) + VARSIZE(compressed));
	}
	return end;
}

/* An upper bound of the row's size on any node, which is lower with 'compress'. */
static Size
stored_bytes(TupleDesc desc, const TupleTableSlot *row, bool compress, bool *any_plain)
{
	Size bytes = header_bytes(desc->natts);

	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);
		Size size;

		if (att->attisdropped || row->tts_isnull[i])
			continue;
		size = att->attlen == -1 ? toast_raw_datum_size(row->tts_values[i]) : (Size) att->attlen;
		*any_plain |= is_always_inline(att);
		if (att->attlen != -1 || is_always_inline(att))
			bytes = att_align_nominal(bytes, att->attalign) + size;
		else if (size <= MAX_TOASTED_BYTES)
			bytes += size - VARHDRSZ + VARHDRSZ_SHORT;
		else if (compress && size - VARHDRSZ + VARHDRSZ_SHORT > MAX_TOASTED_BYTES)
			bytes = end_of_toasted(bytes, att, row->tts_values[i]);
		else
			bytes = att_align_nominal(bytes, att->attalign) + MAX_TOASTED_BYTES;
	}
	return bytes;
}

bool
paxos_row_header_grows(int natts, int new_natts)
{
	return header_bytes(new_natts) > header_bytes(natts);
}

void
paxos_row_check_fits(Relation rel, TupleTableSlot *row)
{
	TupleDesc desc = RelationGetDescr(rel);
	bool any_plain = false;
	Size bytes;

	if (paxos_row_always_fits(desc))
		return;
	slot_getallattrs(row);
	bytes = stored_bytes(desc, row, false, &any_plain);
	if (bytes > MaxHeapTupleSize)
		bytes = stored_bytes(desc, row, true, &any_plain);
	if (bytes > MaxHeapTupleSize)
		ereport(
			ERROR,
			(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
			 errmsg("row is too big: size %zu, maximum size %zu", bytes, (Size) MaxHeapTupleSize),
			 !any_plain
				 ? 0
				 : errdetail("In table \"%s\", columns with storage PLAIN count uncompressed.",
							 RelationGetRelationName(rel)),
			 !any_plain ? 0 : errhint("Use ALTER TABLE ... SET STORAGE to allow compression.")));
}
