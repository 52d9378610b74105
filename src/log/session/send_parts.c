/*
 * send_parts.c
 *	  Rows on their way into the log, in parts, where a session sends them: those of a write
 *	  set (writeset/assemble.c), and those of a table that becomes a consensus table
 *	  (convert/become.c).
 *
 * Owns: how a row is described; how much of them is held in memory before it is sent.  Not
 * its business: which rows, and in what order; what becomes of parts (replicated/parts.c).
 *
 * State: the caller's.  Who fails has sent parts that mean nothing without what names their
 * number, and are forgotten when it says so, or after a while.
 */
#include "postgres.h"

#include "access/detoast.h"
#include "access/transam.h"
#include "executor/tuptable.h"
#include "miscadmin.h"
#include "storage/proc.h"
#include "utils/acl.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/once.h"
#include "base/trial.h"
#include "command/command.h"
#include "command/compress.h"
#include "command/kept_value.h"
#include "command/result.h"
#include "session/send_parts.h"
#include "session/wait.h"
#include "tables/origin_only.h"
#include "tables/parsed_text.h"
#include "tables/setting_use.h"
#include "tables/table.h"
#include "values/value_check.h"
#include "values/value_text.h"

uint64
paxos_part_new_set(void)
{
	uint64 set;

	if (!pg_strong_random(&set, sizeof(set)))
		ereport(ERROR, (errcode(ERRCODE_INTERNAL_ERROR), errmsg("could not get random bytes")));
	return set;
}

Size
paxos_part_put_column(PaxosColumn *out, AttrNumber attnum, FmgrInfo *outputs, Datum value,
					  bool isnull)
{
	out->attnum = attnum;
	out->op = 0;
	out->isnull = isnull;
	out->text = isnull ? "" : paxos_fixed_output(&outputs[attnum - 1], value);
	return PAXOS_PART_COLUMN_BYTES + paxos_command_text_bytes(out->text);
}

static uint64 constraint_changes = 1;

static void
count_change(Datum arg, int cache, uint32 hash)
{
	constraint_changes++;
}

/* The answer is kept until a constraint changes, at most for the transaction. */
static bool
is_origin_only(Oid type)
{
	static struct
	{
		Oid type;
		LocalTransactionId asked_in;
		uint64 asked_at;
		bool answer;
	} known[16];
	int i = (int) (type % lengthof(known));

	PAXOS_ONCE(CacheRegisterSyscacheCallback(CONSTROID, count_change, (Datum) 0));
	while (known[i].type != type || known[i].asked_in != PaxosMyTransaction() ||
		   known[i].asked_at != constraint_changes)
	{
		uint64 before = constraint_changes;

		known[i].answer = paxos_type_is_origin_only(type);
		known[i].type = type;
		known[i].asked_in = PaxosMyTransaction();
		known[i].asked_at = before;
	}
	return known[i].answer;
}

/*
 * With its own settings, a session could test a hidden value by whether the constraints of its domain hold.  And DDL that
 * runs as another role sends the earlier rows.  They are then checked as the role that would commit, unless that could add
 * privileges.
 */
static void
check_as(Oid type, int32 typmod, Datum value, const char *text)
{
	int nest_level;
	Oid user;
	int security;

	if (type < FirstNormalObjectId)
	{
		(void) paxos_value_check_sent(type, typmod, value, text);
		return;
	}
	nest_level = paxos_settings_fix(PAXOS_USES_NOTATION);
	GetUserIdAndSecContext(&user, &security);
	if (has_privs_of_role(user, GetOuterUserId()) && !superuser_arg(GetOuterUserId()))
		SetUserIdAndSecContext(GetOuterUserId(), security);
	(void) paxos_value_check_sent(type, typmod, value, text);
	SetUserIdAndSecContext(user, security);
	paxos_settings_restore(nest_level);
}

/* Other nodes do not evaluate such constraints, and a value that an update keeps need not satisfy them any more. */
static void
check_value(const FormData_pg_attribute *att, Datum value, const char *text)
{
	Oid type = att->atttypid;
	int32 typmod = att->atttypmod;

	if (type >= FirstNormalObjectId && is_origin_only(type))
		type = getBaseTypeAndTypmod(type, &typmod);
	check_as(type, typmod, value, text);
}

/* Nodes do not check the constraints of a domain when they read a key. */
void
paxos_part_check_key(const FormData_pg_attribute *att, Datum value, const char *text)
{
	Oid type = att->atttypid;
	int32 typmod = att->atttypmod;

	if (type >= FirstGenbkiObjectId)
		type = getBaseTypeAndTypmod(type, &typmod);
	check_as(type, typmod, value, text);
}

/*
 * As in a learner, because the role that sends a row need not be the one that has written it.  That includes the search
 * path and the limits on users' functions: the planner parses the bodies of functions, and could run the sender's code.
 */
static void
check_parsed_text(Relation rel, TupleTableSlot *row, List *arguments)
{
	PaxosPowers before;

	if (paxos_parsed_are_columns(arguments))
	{
		paxos_parsed_check_row(arguments, row);
		return;
	}
	before = paxos_restrict_to_owner(rel->rd_rel->relowner);
	paxos_parsed_check_row(arguments, row);
	paxos_give_back(before);
}

Size
paxos_part_put_row(PaxosSetRow *out, Relation rel, TupleTableSlot *row, FmgrInfo *outputs,
				   List *parsed, const Bitmapset *kept)
{
	TupleDesc desc = row->tts_tupleDescriptor;
	Size bytes = 0;
	Size stored = 0;

	out->n_row = 0;
	out->row = palloc(sizeof(PaxosColumn) * desc->natts);
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);
		PaxosColumn *column = &out->row[out->n_row];
		bool isnull;
		Datum value;

		if (att->attisdropped)
			continue;
		value = slot_getattr(row, i + 1, &isnull);
		if (!isnull && att->attlen == -1)
		{
			/* before a text is made that might exceed 1 GB */
			stored += toast_raw_datum_size(value);
			paxos_row_check_bytes(rel, stored);
		}
		bytes += paxos_part_put_column(column, (AttrNumber) (i + 1), outputs, value,
									   isnull || bms_is_member(i + 1, kept));
		if (bms_is_member(i + 1, kept))
			column->op = PAXOS_VALUE_KEPT;
		else if (!isnull)
			check_value(att, value, column->text);
		out->n_row++;
	}
	paxos_row_check_fits(rel, row);
	check_parsed_text(rel, row, parsed);
	return bytes;
}

void
paxos_part_check_row(Relation rel, TupleTableSlot *row, const PaxosSetRow *described, Size bytes)
{
	char **texts;

	if (bytes <= PAXOS_COMMAND_ROW_BYTES || TTS_EMPTY(row))
		return;
	texts = palloc0_array(char *, RelationGetNumberOfAttributes(rel));
	for (int i = 0; i < described->n_row; i++)
	{
		if (!described->row[i].isnull)
			texts[described->row[i].attnum - 1] = described->row[i].text;
	}
	paxos_row_check_size(rel, row, texts);
}

static Size
columns_bytes(int n, const PaxosColumn *columns)
{
	Size bytes = 0;

	for (int i = 0; i < n; i++)
		bytes += PAXOS_PART_COLUMN_BYTES + paxos_command_text_bytes(columns[i].text);
	return bytes;
}

/* A row is measured as in a write set, where the key stands by itself and among the columns. */
static void
check_operations(const PaxosKeyedList *list)
{
	for (int i = 0; i < list->n; i++)
	{
		const PaxosKeyedOp *op = &list->ops[i];
		Size key = columns_bytes(op->n_key, op->key);
		Size row = op->n_row > 0 ? columns_bytes(op->n_row, op->row)
								 : key + columns_bytes(op->n_sets, op->sets);
		char *name = get_rel_name(paxos_table_relid(op->table_id));

		paxos_row_check_fast_path(name != NULL ? name : "", PAXOS_PART_ROW_BYTES + key + row,
								  PAXOS_COMMAND_ROW_BYTES, !PaxosTableIsKept(op->table_id));
	}
}

void
paxos_part_check_command(const PaxosCommand *command, Size len)
{
	PaxosKeyedList one = {1, (PaxosKeyedOp *) &command->u.keyed};

	/* of less there is no row so large */
	if (len <= PAXOS_COMMAND_ROW_BYTES)
		return;
	if (command->kind == PAXOS_COMMAND_KEYED)
		check_operations(&one);
	else if (command->kind == PAXOS_COMMAND_LIST)
		check_operations(&command->u.list);
	else if (command->kind == PAXOS_COMMAND_TXN)
	{
		check_operations(&command->u.txn.then_ops);
		check_operations(&command->u.txn.else_ops);
	}
	if (len > PX_MAX_COMMAND_BYTES)
		ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
						errmsg("command is too large for the replicated log"),
						errdetail("It has %zu bytes; the limit is %d.", len, PX_MAX_COMMAND_BYTES),
						errhint("Divide it among several commands.")));
}

void
paxos_part_begin_rows(PaxosPartRows *rows, MemoryContext parent)
{
	memset(rows, 0, sizeof(*rows));
	rows->cxt = AllocSetContextCreate(parent, "paxos rows", ALLOCSET_DEFAULT_SIZES);
}

bool
paxos_part_has_room(const PaxosPartRows *rows, Size bytes)
{
	return rows->body.n_rows == 0 || rows->bytes + bytes <= PAXOS_PART_BYTES;
}

void
paxos_part_add_row(PaxosPartRows *rows, const PaxosSetRow *row, Size bytes)
{
	PaxosWriteSet *body = &rows->body;

	if (body->n_rows == rows->room)
	{
		rows->room = Max(rows->room * 2, 16);
		body->rows = body->rows == NULL
						 ? palloc(sizeof(PaxosSetRow) * rows->room)
						 : repalloc_huge(body->rows, sizeof(PaxosSetRow) * rows->room);
	}
	body->rows[body->n_rows++] = *row;
	rows->bytes += bytes;
}

void
paxos_part_empty(PaxosPartRows *rows)
{
	rows->body.n_rows = 0;
	rows->body.rows = NULL;
	rows->room = 0;
	rows->bytes = 0;
	MemoryContextReset(rows->cxt);
}

static char *
encode(uint64 set, uint32 number, const PaxosWriteSet *body, Size *len)
{
	PaxosCommand command = {0};

	command.kind = PAXOS_COMMAND_PART;
	command.u.part.set = set;
	command.u.part.number = number;
	command.u.part.body = *body;
	return paxos_command_encode(&command, len);
}

static void
decode(const char *bytes, Size len, PaxosCommandResult *result)
{
	if (!paxos_result_decode(bytes, len, result))
		elog(ERROR, "the result of a part of a write set is damaged");
}

bool
paxos_part_send(uint64 set, uint32 number, const PaxosWriteSet *body)
{
	PaxosCommandResult result;
	Size len;
	char *bytes = encode(set, number, body, &len);

	paxos_part_settle();
	bytes = paxos_submit_part(bytes, len, false, &len);
	decode(bytes, len, &result);
	if (result.failed && result.sqlstate == ERRCODE_LOCK_NOT_AVAILABLE)
		return false;
	if (result.failed)
		paxos_result_raise(&result);
	return true;
}

void
paxos_part_fill(uint64 set, uint32 number)
{
	Size len;
	char *bytes = encode(set, number, &(PaxosWriteSet){0}, &len);

	(void) paxos_submit_part(bytes, len, false, &len);
}

uint32
paxos_part_count(uint32 *n_sent)
{
	if (*n_sent == PAXOS_MAX_PARTS)
		ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
						errmsg("transaction changes too much for the replicated log"),
						errdetail("A write set may have %u parts of %d kB.", *n_sent,
								  PAXOS_PART_BYTES / 1024),
						errhint("Use several smaller transactions.")));
	return ++*n_sent;
}

/* Frees the bytes. */
static void
submit_ahead(char *bytes, Size len)
{
	/* what takes time is done before the wait */
	const char *packed = paxos_command_pack(bytes, &len);

	paxos_part_settle();
	paxos_submit_part_ahead(packed, len);

	/* of a large transaction there are thousands, some of them in memory that stays until its end */
	if (packed != bytes)
		pfree(unconstify(char *, packed));
	pfree(bytes);
}

/* Sends an encoded part that exceeds one command.  The number of its first fragment has been counted. */
static void
send_fragments(uint64 set, uint32 *n_sent, const char *whole, Size whole_len)
{
	PaxosCommand command = {.kind = PAXOS_COMMAND_PART};
	PaxosSetPart *part = &command.u.part;
	uint32 first = *n_sent;

	part->set = set;
	for (Size at = 0; at < whole_len; at += part->fragment_len)
	{
		char *bytes;
		Size len;

		CHECK_FOR_INTERRUPTS();
		part->number = at == 0 ? first : paxos_part_count(n_sent);
		part->fragment = whole + at;
		part->fragment_len = Min(whole_len - at, PAXOS_PART_BYTES);
		part->first_fragment = at + part->fragment_len == whole_len ? first : 0;
		bytes = paxos_command_encode(&command, &len);
		submit_ahead(bytes, len);
	}
}

void
paxos_part_send_ahead(uint64 set, uint32 *n_sent, const PaxosWriteSet *body)
{
	Size len;
	char *bytes = encode(set, paxos_part_count(n_sent), body, &len);

	if (len <= PX_MAX_COMMAND_BYTES || body->n_rows == 0)
	{
		submit_ahead(bytes, len);
		return;
	}
	send_fragments(set, n_sent, bytes, len);
	pfree(bytes);
}

/* It is a fragment that no other continues, so readers of rows and keys pass over it. */
void
paxos_part_announce(PaxosCommand *set)
{
	PaxosCommand command = {.kind = PAXOS_COMMAND_PART};
	PaxosSetPart *part = &command.u.part;
	char *bytes;
	Size len;

	part->set = set->u.set.parts_of;
	part->number = paxos_part_count(&set->u.set.n_parts);
	part->fragment = paxos_command_encode(set, &part->fragment_len);
	bytes = paxos_command_encode(&command, &len);
	submit_ahead(bytes, len);
	paxos_part_settle();
}

void
paxos_part_settle(void)
{
	PaxosCommandResult result;
	Size len;
	char *bytes = paxos_submit_part_answer(&len);

	if (bytes == NULL)
		return;
	decode(bytes, len, &result);
	if (result.failed)
		paxos_result_raise(&result);
}

static void
say(uint64 set, uint32 what)
{
	PaxosCommand command = {0};
	char *bytes;
	Size len;

	command.kind = PAXOS_COMMAND_PART;
	command.u.part.set = set;
	command.u.part.number = what;
	bytes = paxos_command_encode(&command, &len);
	(void) paxos_submit_and_leave(bytes, len, false);
	pfree(bytes);
}

void
paxos_part_give_up(uint64 set)
{
	say(set, PAXOS_PARTS_FORGET);
}

void
paxos_part_keep(uint64 set)
{
	say(set, PAXOS_PARTS_KEEP);
}
