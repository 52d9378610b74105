/*
 * message.c
 *	  pg_logical_emit_message() for the slots of all nodes.
 *
 * Its calls are replaced when a query is planned (hooks/call_rewrite.c).  The replacement emits the message on this node, and adds
 * it to the write set.  In a replicated database a message needs no change of a table beside it.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "fmgr.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"

#include "base/builtin_call.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/stand_aside.h"
#include "logical/apply.h"
#include "logical/decoding.h"
#include "logical/message.h"
#include "replicated/database.h"
#include "tables/table.h"
#include "values/row_size.h"
#include "writeset/extra_rows.h"

PG_FUNCTION_INFO_V1(paxos_emit_text_message);
PG_FUNCTION_INFO_V1(paxos_emit_bytea_message);

static char *
hex_of(const struct varlena *content)
{
	Size len = VARSIZE_ANY_EXHDR(content);
	char *text = palloc(2 * len + 3);

	text[0] = '\\';
	text[1] = 'x';
	text[2 + hex_encode(VARDATA_ANY(content), len, text + 2)] = '\0';
	return text;
}

static void
capture(bool transactional, char *prefix, const struct varlena *content)
{
	PaxosColumn columns[PAXOS_MESSAGE_COLUMNS] = {{1}, {2}, {3}};
	PaxosSetRow row = {.table = PAXOS_NO_TABLE,
					   .what = PAXOS_ROW_MESSAGE,
					   .n_row = lengthof(columns),
					   .row = columns};

	if (strlen(prefix) + VARSIZE_ANY_EXHDR(content) > PAXOS_MAX_ROW_BYTES)
		ereport(ERROR,
				(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
				 errmsg("logical message is too large for the replicated log"),
				 errdetail("A message may have %zu MB.", PAXOS_MAX_ROW_BYTES / 1024 / 1024)));

	/* PostgreSQL's casts can produce invalid text, which no node would decode. */
	(void) pg_verifymbstr(prefix, (int) strlen(prefix), false);
	columns[PAXOS_MESSAGE_TRANSACTIONAL].text = transactional ? "t" : "f";
	columns[PAXOS_MESSAGE_PREFIX].text = prefix;
	columns[PAXOS_MESSAGE_CONTENT].text = hex_of(content);
	paxos_extra_row_add(&row,
						paxos_database_replicated() ? PAXOS_EXTRA_UNLESS_LOCAL : PAXOS_EXTRA_NEVER);
}

/* Before PostgreSQL 17, the built-in function ignores the last argument. */
static Datum
emit(Oid builtin, FunctionCallInfo fcinfo)
{
	paxos_builtin_check_execute(builtin);
	if (!paxos_applying && !paxos_trying && paxos_member_here() && !paxos_witness &&
		paxos_decoding_wanted())
		capture(PG_GETARG_BOOL(0), text_to_cstring(PG_GETARG_TEXT_PP(1)), PG_GETARG_VARLENA_PP(2));
	return OidFunctionCall4(builtin, PG_GETARG_DATUM(0), PG_GETARG_DATUM(1), PG_GETARG_DATUM(2),
							PG_GETARG_DATUM(3));
}

/* paxos.emit_message(boolean, text, text, boolean) */
Datum
paxos_emit_text_message(PG_FUNCTION_ARGS)
{
	return emit(PAXOS_EMIT_TEXT_MESSAGE, fcinfo);
}

/* paxos.emit_message(boolean, text, bytea, boolean) */
Datum
paxos_emit_bytea_message(PG_FUNCTION_ARGS)
{
	return emit(PAXOS_EMIT_BYTEA_MESSAGE, fcinfo);
}

void
paxos_message_replace(FuncExpr *call)
{
	Oid types[] = {BOOLOID, TEXTOID, call->funcid == PAXOS_EMIT_TEXT_MESSAGE ? TEXTOID : BYTEAOID,
				   BOOLOID};

	call->funcid = paxos_internal_function("emit_message", lengthof(types), types);
}
