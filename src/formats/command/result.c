/*
 * result.c
 *	  Encoding of results: what a learner hands to a waiting session, and what is remembered under a
 *	  request id (protocol.md § 6).
 *
 * Layout (numbers and str: command/bytes.c):
 *
 *	result:		u8 version | u8 flags | u64 slot | i64 table id
 *				| [u64 call | u64 reader] | str previous | str current
 *				| [u32 count | count * ([i64 table id] | u8 flags | str previous
 *				   | str current)]
 *				| [u32 sqlstate | str message, detail, hint, schema, table,
 *				   column, datatype, constraint]
 *
 * No state.
 */
#include "postgres.h"

#include "lib/stringinfo.h"

#include "base/error.h"
#include "command/bytes.h"
#include "command/result.h"

#define RESULT_VERSION 1

#define RESULT_FAILED 0x01
#define RESULT_APPLIED 0x02
#define RESULT_EXISTED 0x04
#define RESULT_REPLAYED 0x08
#define RESULT_PARTS 0x10
#define RESULT_TABLES 0x20 /* parts have a table each */
#define RESULT_CALL 0x40   /* only for commands from version 7 on */
#define RESULT_ALL_FLAGS 0x7f

/* the least a part of a result can take */
#define PART_MIN_BYTES (1 + 4 + 4)

static void
put_parts(StringInfo buf, int n, const PaxosResultPart *parts)
{
	paxos_put_uint(buf, n, 4);
	for (int i = 0; i < n; i++)
	{
		if (parts[0].table_id != 0)
			paxos_put_uint(buf, (uint64) parts[i].table_id, 8);
		paxos_put_uint(
			buf, (parts[i].applied ? RESULT_APPLIED : 0) | (parts[i].existed ? RESULT_EXISTED : 0),
			1);
		paxos_put_string(buf, parts[i].previous);
		paxos_put_string(buf, parts[i].current);
	}
}

static void
get_parts(PaxosReader *r, bool tables, PaxosCommandResult *result)
{
	uint32 count = (uint32) paxos_get_uint(r, 4);

	if (r->bad || count == 0 || r->left / PART_MIN_BYTES < count)
	{
		r->bad = true;
		return;
	}
	result->n_parts = (int) count;
	result->parts = palloc0(sizeof(PaxosResultPart) * count);
	for (uint32 i = 0; i < count && !r->bad; i++)
	{
		uint8 flags;

		if (tables)
			result->parts[i].table_id = (int64) paxos_get_uint(r, 8);
		if (tables && result->parts[i].table_id == 0)
			r->bad = true;
		flags = (uint8) paxos_get_uint(r, 1);
		if ((flags & ~(RESULT_APPLIED | RESULT_EXISTED)) != 0)
			r->bad = true;
		result->parts[i].applied = (flags & RESULT_APPLIED) != 0;
		result->parts[i].existed = (flags & RESULT_EXISTED) != 0;
		result->parts[i].previous = paxos_get_string(r);
		result->parts[i].current = paxos_get_string(r);
	}
}

char *
paxos_result_encode(const PaxosCommandResult *result, Size *len)
{
	StringInfoData buf;

	initStringInfo(&buf);
	paxos_put_uint(&buf, RESULT_VERSION, 1);
	paxos_put_uint(
		&buf,
		(result->failed ? RESULT_FAILED : 0) | (result->applied ? RESULT_APPLIED : 0) |
			(result->existed ? RESULT_EXISTED : 0) | (result->replayed ? RESULT_REPLAYED : 0) |
			(result->call != 0 ? RESULT_CALL : 0) | (result->n_parts > 0 ? RESULT_PARTS : 0) |
			(result->n_parts > 0 && result->parts[0].table_id != 0 ? RESULT_TABLES : 0),
		1);
	paxos_put_uint(&buf, result->decided_at, 8);
	paxos_put_uint(&buf, (uint64) result->table_id, 8);
	if (result->call != 0)
	{
		paxos_put_uint(&buf, result->call, 8);
		paxos_put_uint(&buf, result->reader, 8);
	}
	paxos_put_string(&buf, result->previous);
	paxos_put_string(&buf, result->current);
	if (result->n_parts > 0)
		put_parts(&buf, result->n_parts, result->parts);
	if (result->failed)
	{
		paxos_put_uint(&buf, (uint32) result->sqlstate, 4);
		paxos_put_string(&buf, result->message);
		paxos_put_string(&buf, result->detail);
		paxos_put_string(&buf, result->hint);
		paxos_put_string(&buf, result->schema_name);
		paxos_put_string(&buf, result->table_name);
		paxos_put_string(&buf, result->column_name);
		paxos_put_string(&buf, result->datatype_name);
		paxos_put_string(&buf, result->constraint_name);
	}
	*len = buf.len;
	return buf.data;
}

bool
paxos_result_decode(const char *bytes, Size len, PaxosCommandResult *result)
{
	PaxosReader r = {(const unsigned char *) bytes, len, false, 0};
	uint8 flags;

	memset(result, 0, sizeof(*result));
	if (paxos_get_uint(&r, 1) != RESULT_VERSION)
		return false;
	flags = (uint8) paxos_get_uint(&r, 1);
	if (r.bad || (flags & ~RESULT_ALL_FLAGS) != 0)
		return false;
	result->failed = (flags & RESULT_FAILED) != 0;
	result->applied = (flags & RESULT_APPLIED) != 0;
	result->existed = (flags & RESULT_EXISTED) != 0;
	result->replayed = (flags & RESULT_REPLAYED) != 0;
	result->decided_at = paxos_get_uint(&r, 8);
	result->table_id = (int64) paxos_get_uint(&r, 8);
	if ((flags & RESULT_CALL) != 0)
	{
		result->call = paxos_get_uint(&r, 8);
		result->reader = paxos_get_uint(&r, 8);
		r.bad |= result->call == 0;
	}
	result->previous = paxos_get_string(&r);
	result->current = paxos_get_string(&r);
	if ((flags & RESULT_PARTS) != 0)
		get_parts(&r, (flags & RESULT_TABLES) != 0, result);
	else if ((flags & RESULT_TABLES) != 0)
		r.bad = true;
	if (result->failed)
	{
		result->sqlstate = (int) paxos_get_uint(&r, 4);
		result->message = paxos_get_string_required(&r);
		result->detail = paxos_get_string(&r);
		result->hint = paxos_get_string(&r);
		result->schema_name = paxos_get_string(&r);
		result->table_name = paxos_get_string(&r);
		result->column_name = paxos_get_string(&r);
		result->datatype_name = paxos_get_string(&r);
		result->constraint_name = paxos_get_string(&r);
	}
	return !r.bad && r.left == 0;
}

void
paxos_result_of_error(const ErrorData *edata, int64 table_id, PaxosCommandResult *result)
{
	memset(result, 0, sizeof(*result));
	result->failed = true;
	result->table_id = table_id;
	result->sqlstate = edata->sqlerrcode;
	result->message = edata->message;
	result->detail = edata->detail;
	result->hint = edata->hint;
	result->schema_name = edata->schema_name;
	result->table_name = edata->table_name;
	result->column_name = edata->column_name;
	result->datatype_name = edata->datatype_name;
	result->constraint_name = edata->constraint_name;
}

/*
 * The session raises what the learner met at the slot, as if it had met it
 * itself: the same SQLSTATE and the same fields a program may look at.
 */
void
paxos_result_raise(const PaxosCommandResult *result)
{
	Assert(result->failed);
	ereport(
		ERROR,
		(errcode(result->sqlstate),
		 errmsg_internal("%s", result->message != NULL ? result->message
													   : "command failed when it was applied"),
		 result->detail != NULL ? errdetail_internal("%s", result->detail) : 0,
		 result->hint != NULL ? errhint("%s", result->hint) : 0,
		 result->schema_name != NULL ? err_generic_string(PG_DIAG_SCHEMA_NAME, result->schema_name)
									 : 0,
		 result->table_name != NULL ? err_generic_string(PG_DIAG_TABLE_NAME, result->table_name)
									: 0,
		 result->column_name != NULL ? err_generic_string(PG_DIAG_COLUMN_NAME, result->column_name)
									 : 0,
		 result->datatype_name != NULL
			 ? err_generic_string(PG_DIAG_DATATYPE_NAME, result->datatype_name)
			 : 0,
		 result->constraint_name != NULL
			 ? err_generic_string(PG_DIAG_CONSTRAINT_NAME, result->constraint_name)
			 : 0));
	pg_unreachable();
}
