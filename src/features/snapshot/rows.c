/*
 * rows.c
 *	  The rows of a snapshot, on the node that gives it.
 *
 * Rows leave in pieces of about PIECE_BYTES, so memory does not depend on the table.  They are written as COPY writes them
 * in binary, or else in text.  COPY itself would need privileges on every table for the peer's
 * role, and cannot be sent from within a function.
 *
 * A piece can be read before the receiver asks for it.  The next one is, while the receiver stores the last.  And if DDL
 * waits for a table, all that remains of it is spooled to a temporary file, so that its lock can be released.
 *
 * State: the readers and the file, which belong to the transaction.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/tableam.h"
#include "catalog/pg_type.h"
#include "libpq/pqformat.h"
#include "miscadmin.h"
#include "storage/buffile.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "snapshot/rows.h"
#include "tables/origin_only.h"
#include "values/exact_text.h"
#include "values/value_text.h"

#define PIECE_BYTES (1024 * 1024)

typedef struct Piece
{
	int64 count;
	size_t size;
	bytea *data; /* NULL: it is in the spool */
	int segment;
	off_t offset;
} Piece;

typedef struct Scanner
{
	MemoryContext cxt;
	Relation rel;
	TableScanDesc scan;
	TupleTableSlot *row;
	bool as_text;
	int n_columns;
	AttrNumber *columns;
	FmgrInfo *outputs;
	Datum *values;
	bool *nulls;
} Scanner;

struct PaxosRows
{
	PaxosRowsSpec spec;
	Scanner *scanner;
	bool is_read; /* the table is needed no more */
	List *pieces; /* that have been read, and not sent */
};

/* All in TopTransactionContext. */
static struct
{
	List *readers;
	List *wanted;
	PaxosRows *current; /* the one that was asked last */
	ResourceOwner lock_owner;
	BufFile *spool;
	int64 n_spooled;
	int end_segment;
	off_t end_offset;
} state;

static void
append_to(List **list, void *element)
{
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);

	*list = lappend(*list, element);
	MemoryContextSwitchTo(caller);
}

PaxosRows *
paxos_rows_open(PaxosRowsSpec spec)
{
	PaxosRows *rows = MemoryContextAllocZero(TopTransactionContext, sizeof(PaxosRows));
	Relation rel = table_open(spec.relid, AccessShareLock);

	rows->spec = spec;
	rows->is_read = !RELKIND_HAS_STORAGE(rel->rd_rel->relkind) || !RelationIsPopulated(rel);
	table_close(rel, NoLock);
	append_to(&state.readers, rows);
	return rows;
}

/* ---- reading a table ---- */

/*
 * Some types have no send function (isbn13), and some cannot receive all that they send (an empty int2vector).  Text
 * always works, because values are replicated as text, and are checked for that (values/value_check.c).  The binary
 * format is faster, and is used for tables that consist of the common types listed here.
 */
static bool
has_binary_form(Oid type)
{
	Oid element;

	type = getBaseType(type);
	element = get_element_type(type);

	/* int2vector has an element type, too */
	if (OidIsValid(element) && get_array_type(element) == type)
		type = element;
	switch (type)
	{
		case BOOLOID:
		case BYTEAOID:
		case INT2OID:
		case INT4OID:
		case INT8OID:
		case FLOAT4OID:
		case FLOAT8OID:
		case NUMERICOID:
		case TEXTOID:
		case VARCHAROID:
		case BPCHAROID:
		case UUIDOID:
		case DATEOID:
		case TIMEOID:
		case TIMESTAMPOID:
		case TIMESTAMPTZOID:
		case INTERVALOID:
		case JSONOID:
		case JSONBOID:
			return true;
		default:
			return type_is_enum(type);
	}
}

/* No server encoding has ASCII bytes inside a multibyte character. */
static void
append_escaped(StringInfo out, const char *text)
{
	for (;;)
	{
		size_t plain = strcspn(text, "\\\t\n\r");

		appendBinaryStringInfo(out, text, (int) plain);
		text += plain;
		if (*text == '\0')
			return;
		appendStringInfoString(out, *text == '\t'   ? "\\t"
									: *text == '\n' ? "\\n"
									: *text == '\r' ? "\\r"
													: "\\\\");
		text++;
	}
}

/* Appends one line.  'outputs' are the output functions of the columns. */
static void
write_text(StringInfo out, int n, FmgrInfo *outputs, const Datum *values, const bool *nulls)
{
	for (int i = 0; i < n; i++)
	{
		if (i > 0)
			appendStringInfoChar(out, '\t');
		if (nulls[i])
			appendStringInfoString(out, "\\N");
		else
			append_escaped(out, paxos_fixed_output(&outputs[i], values[i]));
	}
	appendStringInfoChar(out, '\n');
}

/* Those that COPY of the whole table takes on the receiver (ddl/apply/origin_only.c). */
static void
choose_columns(Scanner *s, const PaxosRowsSpec *spec)
{
	TupleDesc desc = RelationGetDescr(s->rel);

	s->columns = palloc_array(AttrNumber, desc->natts);
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);

		if (att->attisdropped || !paxos_column_is_in_snapshot(desc, att->attnum))
			continue;
		s->columns[s->n_columns++] = att->attnum;
		s->as_text |= spec->may_use_text && !has_binary_form(att->atttypid);
	}
	s->values = palloc_array(Datum, s->n_columns);
	s->nulls = palloc_array(bool, s->n_columns);
	s->outputs = palloc_array(FmgrInfo, s->n_columns);
	for (int i = 0; i < s->n_columns; i++)
	{
		Oid type = TupleDescAttr(desc, s->columns[i] - 1)->atttypid;
		Oid output;
		bool varlena;

		if (s->as_text)
			getTypeOutputInfo(type, &output, &varlena);
		else
			getTypeBinaryOutputInfo(type, &output, &varlena);
		fmgr_info(output, &s->outputs[i]);
		if (s->as_text)
			paxos_use_exact_text(&s->outputs[i], type);
	}
}

static Scanner *
begin_scan(const PaxosRowsSpec *spec)
{
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(
		TopTransactionContext, "paxos snapshot scan", ALLOCSET_DEFAULT_SIZES));
	Scanner *s = palloc0(sizeof(Scanner));

	s->cxt = CurrentMemoryContext;
	s->rel = table_open(spec->relid, NoLock);
	choose_columns(s, spec);
	s->scan = table_beginscan_strat(s->rel, spec->snapshot, 0, NULL, true, false);
	s->row = table_slot_create(s->rel, NULL);
	MemoryContextSwitchTo(caller);
	return s;
}

static void
end_scan(PaxosRows *rows)
{
	ResourceOwner caller = CurrentResourceOwner;
	Scanner *s = rows->scanner;

	CurrentResourceOwner = TopTransactionResourceOwner;
	ExecDropSingleTupleTableSlot(s->row);
	table_endscan(s->scan);
	table_close(s->rel, NoLock);
	MemoryContextDelete(s->cxt);
	rows->scanner = NULL;
	rows->is_read = true;
	if (state.lock_owner != NULL)
	{
		CurrentResourceOwner = state.lock_owner;
		UnlockRelationOid(rows->spec.relid, AccessShareLock);
	}
	CurrentResourceOwner = caller;
}

static void
write_row(StringInfo out, Scanner *s, const PaxosRowsSpec *spec)
{
	for (int i = 0; i < s->n_columns; i++)
		s->values[i] = slot_getattr(s->row, s->columns[i], &s->nulls[i]);
	if (spec->rewrite != NULL)
		spec->rewrite(s->values, spec->snapshot);
	if (s->as_text)
	{
		write_text(out, s->n_columns, s->outputs, s->values, s->nulls);
		return;
	}
	pq_sendint16(out, s->n_columns);
	for (int i = 0; i < s->n_columns; i++)
	{
		bytea *bytes;

		if (s->nulls[i])
		{
			pq_sendint32(out, -1);
			continue;
		}
		bytes = SendFunctionCall(&s->outputs[i], s->values[i]);
		pq_sendint32(out, VARSIZE(bytes) - VARHDRSZ);
		appendBinaryStringInfo(out, VARDATA(bytes), (int) VARSIZE(bytes) - VARHDRSZ);
		pfree(bytes);
	}
}

/* Until the piece is full, or the table ends.  Returns the number of rows. */
static int64
write_rows(StringInfo out, Scanner *s, const PaxosRowsSpec *spec)
{
	MemoryContext row_cxt =
		AllocSetContextCreate(s->cxt, "paxos snapshot row", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(s->cxt);
	int64 count = 0;

	while (out->len < PIECE_BYTES && table_scan_getnextslot(s->scan, ForwardScanDirection, s->row))
	{
		slot_getallattrs(s->row);
		if (spec->has_limit && (px_slot) DatumGetInt64(s->row->tts_values[0]) > spec->limit)
			continue;
		MemoryContextSwitchTo(row_cxt);
		write_row(out, s, spec);
		MemoryContextSwitchTo(s->cxt);
		MemoryContextReset(row_cxt);
		count++;
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(row_cxt);
	return count;
}

/* ---- the spool ---- */

static void
seek_spool(int segment, off_t offset)
{
	if (BufFileSeek(state.spool, segment, offset, SEEK_SET) != 0)
		elog(ERROR, "could not seek in the temporary file of a snapshot");
}

static void
spool_piece(Piece *piece)
{
	if (state.n_spooled++ == 0)
		state.spool = BufFileCreateTemp(false);
	else
		seek_spool(state.end_segment, state.end_offset);
	BufFileTell(state.spool, &piece->segment, &piece->offset);
	BufFileWrite(state.spool, piece->data, piece->size);
	BufFileTell(state.spool, &state.end_segment, &state.end_offset);
	pfree(piece->data);
	piece->data = NULL;
}

static void
unspool_piece(const Piece *piece, bytea *data)
{
	seek_spool(piece->segment, piece->offset);
	if (BufFileRead(state.spool, data, piece->size) != piece->size)
		elog(ERROR, "could not read the temporary file of a snapshot");
	if (--state.n_spooled == 0)
		BufFileClose(state.spool);
}

/* ---- pieces ---- */

/* The scan and the spool outlive the statement that has begun them. */
static void
read_piece(PaxosRows *rows, bool to_spool)
{
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
	ResourceOwner owner = CurrentResourceOwner;
	StringInfoData out;
	int64 count;

	CurrentResourceOwner = TopTransactionResourceOwner;
	PushActiveSnapshot(rows->spec.snapshot);
	if (rows->scanner == NULL)
		rows->scanner = begin_scan(&rows->spec);
	pq_begintypsend(&out);
	if (rows->scanner->as_text)
		appendStringInfoChar(&out, PAXOS_TEXT_PIECE);
	count = write_rows(&out, rows->scanner, &rows->spec);
	if (out.len < PIECE_BYTES)
		end_scan(rows);
	if (count > 0)
	{
		Piece *piece = palloc(sizeof(Piece));

		*piece = (Piece){count, out.len, pq_endtypsend(&out)};
		if (to_spool)
			spool_piece(piece);
		rows->pieces = lappend(rows->pieces, piece);
	}
	else
		pfree(out.data);
	PopActiveSnapshot();
	CurrentResourceOwner = owner;
	MemoryContextSwitchTo(caller);
}

static bool
prepare_piece(PaxosRows *rows)
{
	if (rows->pieces != NIL || rows->is_read)
		return false;
	read_piece(rows, false);
	return true;
}

bytea *
paxos_rows_next(PaxosRows *rows, int64 *count)
{
	Piece *piece;
	bytea *data;

	state.current = rows;
	(void) prepare_piece(rows);
	*count = 0;
	if (rows->pieces == NIL)
		return NULL;
	piece = linitial(rows->pieces);
	data = palloc(piece->size);
	if (piece->data == NULL)
		unspool_piece(piece, data);
	else
	{
		memcpy(data, piece->data, piece->size);
		pfree(piece->data);
	}
	*count = piece->count;
	rows->pieces = list_delete_first(rows->pieces);
	pfree(piece);
	return data;
}

void
paxos_rows_hold_tables(ResourceOwner owner)
{
	ResourceOwner caller = CurrentResourceOwner;
	ListCell *lc;

	CurrentResourceOwner = state.lock_owner = owner;
	foreach (lc, state.readers)
	{
		const PaxosRows *rows = lfirst(lc);

		if (!rows->is_read)
			LockRelationOid(rows->spec.relid, AccessShareLock);
	}
	CurrentResourceOwner = caller;
}

/* The table stays wanted, so DDL that has run into lock_timeout succeeds when it is retried. */
bool
paxos_rows_want(Oid relid)
{
	ListCell *lc;

	foreach (lc, state.readers)
	{
		PaxosRows *rows = lfirst(lc);

		if (rows->spec.relid != relid || rows->is_read)
			continue;
		if (!list_member_ptr(state.wanted, rows))
			append_to(&state.wanted, rows);
		return true;
	}
	return false;
}

/* The tables take turns, so that a small one does not wait for a large one. */
bool
paxos_rows_work(void)
{
	ListCell *lc;

	if (state.wanted == NIL)
		return state.current != NULL && prepare_piece(state.current);
	foreach (lc, state.wanted)
	{
		PaxosRows *rows = lfirst(lc);

		if (rows->is_read)
			state.wanted = foreach_delete_current (state.wanted, lc);
		else
			read_piece(rows, true);
	}
	return true;
}

void
paxos_rows_end(bool aborted)
{
	ListCell *lc;

	foreach (lc, aborted ? NIL : state.readers)
	{
		if (((PaxosRows *) lfirst(lc))->scanner != NULL)
			end_scan(lfirst(lc));
	}
	if (!aborted && state.n_spooled > 0)
		BufFileClose(state.spool);
	memset(&state, 0, sizeof(state));
}
