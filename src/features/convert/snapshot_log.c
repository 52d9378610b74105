/*
 * snapshot_log.c
 *	  A snapshot of converted objects that travels through the log (moving-in.md).
 *
 * The members of a cluster need of a converted database what a joining node needs.  So the origin calls the functions
 * that a joining node would call (snapshot/send.c), in the same order, and sends their answers as parts of its
 * write set.  On the other members the loader reads these answers in place of a connection (snapshot/source.c).
 *
 * The answers form a stream of bytes.  Each has its length, its numbers of rows and columns, and its values with their
 * lengths.  The stream is cut into chunks, and a part has one chunk as the only value of its only row.
 *
 * State: the stream that this process is reading.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "common/base64.h"
#include "executor/spi.h"
#include "libpq/pqformat.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "apply/write_set.h"
#include "base/error.h"
#include "convert/snapshot_log.h"
#include "core/px_table.h"
#include "ddl/bindings/snapshot_calls.h"
#include "replicated/parts.h"
#include "session/send_parts.h"
#include "snapshot/load.h"
#include "snapshot/send.h"
#include "snapshot/source.h"
#include "tables/table.h"
#include "writeset/sent.h"

/* Values in commands are text, and base64 makes a third more of it. */
#define CHUNK_BYTES (PAXOS_PART_BYTES / 4 * 3)

/* ---- sending ---- */

typedef struct Writer
{
	PaxosConversion *conversion;
	StringInfoData chunk;
} Writer;

static void
send_chunk(Writer *w)
{
	int room = pg_b64_enc_len(w->chunk.len);
	PaxosColumn value = {.attnum = 1, .text = palloc0(room + 1)};
	PaxosSetRow row = {.what = PAXOS_ROW_PRESENT, .n_row = 1, .row = &value};
	PaxosSetTable table = {.hold = PAXOS_TABLE_CHANGED};
	PaxosWriteSet body = {.n_tables = 1, .tables = &table, .n_rows = 1, .rows = &row};

	if (pg_b64_encode((const void *) w->chunk.data, w->chunk.len, value.text, room) < 0)
		elog(ERROR, "could not encode a part of a snapshot");
	w->conversion->set = paxos_writeset_send_part(&body);
	w->conversion->n_parts++;
	pfree(value.text);
	resetStringInfo(&w->chunk);
}

static void
write_bytes(Writer *w, const char *bytes, int len)
{
	while (len > 0)
	{
		int n = Min(len, CHUNK_BYTES - w->chunk.len);

		appendBinaryStringInfo(&w->chunk, bytes, n);
		bytes += n;
		len -= n;
		if (w->chunk.len == CHUNK_BYTES)
			send_chunk(w);
	}
}

static void
append_value(StringInfo answer, HeapTuple tuple, TupleDesc desc, int column, bool binary)
{
	bool isnull;
	Datum value = SPI_getbinval(tuple, desc, column, &isnull);

	if (isnull)
		pq_sendint32(answer, -1);
	else if (binary)
	{
		Oid send;
		bool varlena;
		bytea *bytes;

		getTypeBinaryOutputInfo(SPI_gettypeid(desc, column), &send, &varlena);
		bytes = OidSendFunctionCall(send, value);
		pq_sendint32(answer, VARSIZE(bytes) - VARHDRSZ);
		appendBinaryStringInfo(answer, VARDATA(bytes), (int) VARSIZE(bytes) - VARHDRSZ);
	}
	else
	{
		char *text = SPI_getvalue(tuple, desc, column);

		pq_sendint32(answer, strlen(text));
		appendStringInfoString(answer, text);
	}
}

/* Leaves the result in SPI_tuptable.  Returns its size. */
static int
write_answer(Writer *w, const char *query, bool binary)
{
	StringInfoData answer;
	uint32 len;

	if (SPI_execute(query, false, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not execute \"%s\"", query);
	initStringInfo(&answer);
	pq_sendint32(&answer, SPI_processed);
	pq_sendint32(&answer, SPI_tuptable->tupdesc->natts);
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		for (int column = 1; column <= SPI_tuptable->tupdesc->natts; column++)
			append_value(&answer, SPI_tuptable->vals[i], SPI_tuptable->tupdesc, column, binary);
	}
	len = pg_hton32(answer.len);
	write_bytes(w, (const char *) &len, sizeof(len));
	write_bytes(w, answer.data, answer.len);
	return answer.len;
}

/* Returns false after the last one. */
static bool
write_piece(Writer *w, int part, void (*report)(int64 rows, int64 bytes))
{
	bool isnull;
	int bytes;
	int64 rows;

	SPI_connect();
	bytes = write_answer(w, psprintf("SELECT * FROM paxos.snapshot_read(%d)", part), true);
	rows = DatumGetInt64(SPI_getbinval(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1, &isnull));
	SPI_finish();
	report(rows, bytes);
	return rows > 0;
}

void
paxos_snapshot_log_send(PaxosConversion *conversion, List *relids,
						void (*report)(int64 rows, int64 bytes))
{
	Writer w = {conversion};
	int nest_level = NewGUCNestLevel();

	/* The binary form of text is in the client's encoding. */
	(void) set_config_option("client_encoding", GetDatabaseEncodingName(), PGC_USERSET,
							 PGC_S_SESSION, GUC_ACTION_SAVE, true, ERROR, false);
	initStringInfo(&w.chunk);
	paxos_snapshot_open_tables(relids, true);

	SPI_connect();
	(void) write_answer(&w, "SELECT * FROM paxos.snapshot_parts()", false);
	(void) write_answer(&w,
						psprintf("SELECT * FROM paxos.snapshot_objects()" /* 0: an extension */
								 " WHERE object_id = 0 OR object_id >= " INT64_FORMAT,
								 PaxosTableId(PX_OPEN_SLOT, 0)),
						false);
	(void) write_answer(&w, paxos_calls_query(PaxosTableId(PX_OPEN_SLOT, 0)), false);
	SPI_finish();
	for (int part = 0; part < list_length(relids); part++)
	{
		while (write_piece(&w, part, report))
			CHECK_FOR_INTERRUPTS();
	}
	if (w.chunk.len > 0)
		send_chunk(&w);
	paxos_part_settle();

	paxos_snapshot_close();
	AtEOXact_GUC(true, nest_level);
}

/* ---- loading ---- */

typedef struct Reader
{
	const PaxosConversion *conversion;
	const PaxosReplicated *replicated;
	px_node origin;
	uint32 part;
	MemoryContext chunk_cxt;
	StringInfoData chunk;
} Reader;

static Reader *reader = NULL;

static void
read_chunk(void)
{
	MemoryContext old;
	PaxosWriteSet body;
	const char *text;
	int len;

	MemoryContextReset(reader->chunk_cxt);
	old = MemoryContextSwitchTo(reader->chunk_cxt);
	if (++reader->part > reader->conversion->n_parts ||
		!paxos_part_read(reader->replicated, reader->origin, reader->conversion->set, reader->part,
						 false, &body) ||
		body.n_rows != 1 || body.rows[0].n_row != 1)
		elog(ERROR, "part %u of the snapshot is missing", reader->part);
	text = body.rows[0].row[0].text;
	len = (int) strlen(text);
	reader->chunk = (StringInfoData){.data = palloc(len)};
	reader->chunk.len = pg_b64_decode(text, len, (void *) reader->chunk.data, len);
	if (reader->chunk.len < 0)
		elog(ERROR, "part %u of the snapshot is malformed", reader->part);
	if (paxos_apply_progress != NULL)
		pg_atomic_write_u32(paxos_apply_progress, reader->part);
	MemoryContextSwitchTo(old);
}

static void
read_bytes(char *bytes, int len)
{
	while (len > 0)
	{
		int n;

		if (reader->chunk.cursor == reader->chunk.len)
			read_chunk();
		n = Min(len, reader->chunk.len - reader->chunk.cursor);
		pq_copymsgbytes(&reader->chunk, bytes, n);
		bytes += n;
		len -= n;
	}
}

bool
paxos_snapshot_log_is_read(void)
{
	return reader != NULL;
}

PGresult *
paxos_snapshot_log_next(void)
{
	StringInfoData answer = {0};
	PGresult *result;
	uint32 len;
	int n_rows;
	int n_columns;
	bool ok;

	read_bytes((char *) &len, sizeof(len));
	answer.len = (int) pg_ntoh32(len);
	answer.data = palloc(answer.len);
	read_bytes(answer.data, answer.len);

	n_rows = (int) pq_getmsgint(&answer, 4);
	n_columns = (int) pq_getmsgint(&answer, 4);
	result = PQmakeEmptyPGresult(NULL, PGRES_TUPLES_OK);
	ok = PQsetResultAttrs(result, n_columns, palloc0_array(PGresAttDesc, n_columns));
	for (int i = 0; ok && i < n_rows * n_columns; i++)
	{
		int bytes = (int) pq_getmsgint(&answer, 4);

		ok = PQsetvalue(result, i / n_columns, i % n_columns,
						bytes < 0 ? NULL : unconstify(char *, pq_getmsgbytes(&answer, bytes)),
						bytes);
	}
	pfree(answer.data);
	if (!ok)
	{
		PQclear(result);
		ereport(ERROR, (errcode(ERRCODE_OUT_OF_MEMORY), errmsg("out of memory")));
	}
	return result;
}

char *
paxos_snapshot_log_calls(void)
{
	PGresult *answer = paxos_snapshot_log_next();
	char *calls = pstrdup(PQgetvalue(answer, 0, 0));

	PQclear(answer);
	return calls;
}

static void
load(const PaxosConversion *conversion, px_slot slot, const PaxosReplicated *r, px_node origin)
{
	Reader own = {conversion, r, origin};

	if (conversion->set == 0)
	{
		paxos_snapshot_order();
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("the database was converted while this node was being added"),
						errdetail("The node loads another snapshot.")));
	}
	own.chunk_cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos snapshot chunk", ALLOCSET_DEFAULT_SIZES);
	reader = &own;
	PG_TRY();
	{
		paxos_snapshot_add(slot);
	}
	PG_FINALLY();
	{
		reader = NULL;
		paxos_source_drop_piece();
	}
	PG_END_TRY();
	MemoryContextDelete(own.chunk_cxt);
}

void
paxos_snapshot_log_install(void)
{
	paxos_conversion_load = load;
}
