/*
 * command.c
 *	  Encoding of commands: what travels in origin batches (protocol.md § 5).
 *
 * Layout (numbers and str: command/bytes.c).  Formats before 4 are only read.
 *
 *	command:	u8 version | u8 kind | u8 flags (HEADER_...)
 *				| [16 bytes request id | u64 retention_us] | since format 4 [i64 lease] | since 6 [u64 as of]
 *				| [u64 after] | since 7 [u64 call | u8 has failed | [result]] | body
 *	column:		i16 attnum | u8 op (in keys and rows 0, since format 3 also an expression's, since 5 a kept value's)
 *				| str, or since format 3 what TEXT_... below stand for
 *	keyed:		i64 table id | u8 verb, + 0x80 for images as records | since format 7 [u16 returned columns, and 0]
 *				| 4 lists: key, row, sets, conditions
 *	list:		u16 count | count * column
 *	several:	u32 count | count * keyed
 *	txn:		3 lists (guards, then, else): u32 count | count * keyed
 *	ddl:		u8 kind | str sql | str schema | str owner
 *				| u16 count | count * i64 table id | since format 2 more (put_ddl())
 *	verify:		i64 table id
 *	analyze:	u16 count * (str schema | str table)
 *	missed:		u64 slot | u8 count * (u16 node | u8 announced)
 *	server:		u8 step | i64 number | str name | str options | u8 template | i32 limit | u8 room
 *				| u8 count * (i64 number | u64 stamp)
 *	set:		u64 base | u64 snapshot | u64 number of its parts | u32 how many
 *				| tables | for each of the five holds: u32 count * u64 key | rows
 *				| since format 3: [u32 first part with its rows | u32 first with steps | u32 last
 *				| u32 first with notifications | u32 last]
 *				| u16 count * step | u32 count * (str channel | str payload)
 *				| since format 7: u32 count * (16 bytes request id | u64 retention_us | result)
 *	result:		u32 length | bytes (command/result.c)
 *	prepare:	str gid | str owner | i64 its id | i64 time | u32 count * i64 table id | set
 *	finish:		str gid | u64 slot of the prepare | u8 commits | u8 has DDL
 *	step:		u8 0 | tables | rows, or u8 1 | ddl, or u8 2 | tables | u32 first part | u32 last
 *	tables:		u16 count * (i64 table id | u16 hold)
 *	rows:		u32 count * (u16 table | u8 what | list key | list row | since format 5 [u64 old version | u64 new])
 *	part:		u64 number of the parts | u32 which | set
 *				or, since format 4, with HEADER_FRAGMENT: u64 | u32 | u32 first fragment | u32 length | bytes
 *
 * The decoder takes bytes that a faulty or hostile member may have made: it allocates no more than
 * they can back, and insists on ranges, and on nothing being
 * left over.  A command that does not decode is the same bytes on every node,
 * and so fails in the same way on every node (apply/command.c).
 *
 * A large command is compressed (command/compress.c).
 *
 * Not here: what a command means (keyed/keyed_row.c, ddl/origin/table.c), and its place in
 * a batch (core/px_value.c).  No state; a crash loses nothing.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "lib/stringinfo.h"
#include "nodes/bitmapset.h"
#include "utils/memutils.h"

#include "base/error.h"
#include "base/places.h"
#include "base/version.h"
#include "command/bytes.h"
#include "command/command.h"
#include "command/compress.h"
#include "command/kept_value.h"
#include "command/result.h"

#define HEADER_REQUEST_ID 0x01
#define HEADER_LEASE 0x02
#define HEADER_FRAGMENT 0x04
#define HEADER_AS_OF 0x08
#define HEADER_CALL 0x10
#define HEADER_AFTER 0x40

#define KEYED_AS_RECORD 0x80
#define ROW_FATE_SHIFT 6  /* from version 4 on, the fate is in the top bits of PaxosSetRow.what */
#define ROW_VERSIONS 0x20 /* from version 5 on, in the same byte */
#define KEYED_SIGNED 0x40 /* from version 4 on: 'role' and 'acts_for' follow, 8 bytes each */

/* From version 7 on.  With KEYED_AS_RECORD the returned columns follow, and a zero, 2 bytes each. */
#define KEYED_ABRIDGED 0x20

/*
 * Since this version of the protocol no text of a column is said twice, nor twice as long as it
 * need be: paxos_upsert() gives a value as one of a new row and as one that an old row is to
 * get, and a bytea's text has two digits for each byte.  What stands for the length then:
 */
#define VERSION_COMPACT 3
#define TEXT_NONE UINT32_MAX         /* (in every version) a null */
#define TEXT_BEFORE (UINT32_MAX - 1) /* as the column has it in a list of the same row before */
#define TEXT_BYTES (UINT32_MAX - 2)  /* u32 length and bytes: \x and their hexadecimal digits */

/* Since the same version: conditions of which the outcome is known for some values. */
#define VERSION_KNOWN 3

/* Shorter ones are digits. */
#define MIN_TEXT_BYTES 8

/* In a list; there a comparison may be a group. */
#define MAX_CONDITIONS (MaxHeapAttributeNumber * (PAXOS_MAX_KNOWN + 1))
StaticAssertDecl(MAX_CONDITIONS <= PG_UINT16_MAX, "a list's length has two bytes");

/* table, what is said, and two counts of columns */
#define SET_ROW_MIN_BYTES (2 + 1 + 2 + 2)

/* what it is, and two counts */
#define STEP_MIN_BYTES (1 + 2 + 4)

#define STEP_ROWS 0
#define STEP_DDL 1
#define STEP_PARTS 2

/* what a table's part in a set can be, before format 3 and before format 5 */
#define TABLE_ALL_2 0x1ff
#define TABLE_ALL_4 0x7ff
#define TABLE_ALL_5 0xfff

/*
 * ---- writing ----
 */

/* Lists of the same row that stand before another, the nearest first. */
typedef struct Before
{
	int n;
	const PaxosColumn *columns;
	const struct Before *before;
} Before;

/* What they say of a column; NULL: nothing, or a null. */
static char *
text_before(const Before *before, AttrNumber attnum)
{
	for (; before != NULL; before = before->before)
	{
		for (int i = 0; i < before->n; i++)
		{
			if (before->columns[i].attnum == attnum)
				return before->columns[i].isnull ? NULL : before->columns[i].text;
		}
	}
	return NULL;
}

static int
digit(char c)
{
	return c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

/* Is it what a bytea's output writes of so many bytes?  -1: no, or they are few. */
static int
bytes_in_text(const char *text)
{
	Size len;

	if (text[0] != '\\' || text[1] != 'x')
		return -1;
	text += 2;
	len = strlen(text);
	if (len / 2 < MIN_TEXT_BYTES || len % 2 != 0)
		return -1;
	for (Size i = 0; i < len; i++)
	{
		if (digit(text[i]) < 0)
			return -1;
	}
	return (int) (len / 2);
}

Size
paxos_command_text_bytes(const char *text)
{
	int n = text[0] == '\\' ? bytes_in_text(text) : -1;

	return n >= 0 ? (Size) n + 4 : strlen(text);
}

static void
put_text(StringInfo buf, const char *text, const char *before)
{
	int n;

	if (before != NULL && strcmp(before, text) == 0)
		paxos_put_uint(buf, TEXT_BEFORE, 4);
	else if ((n = bytes_in_text(text)) >= 0)
	{
		paxos_put_uint(buf, TEXT_BYTES, 4);
		paxos_put_uint(buf, n, 4);
		for (text += 2; n > 0; n--, text += 2)
			paxos_put_uint(buf, (uint64) (digit(text[0]) * 16 + digit(text[1])), 1);
	}
	else
		paxos_put_string(buf, text);
}

static void
put_columns(StringInfo buf, int n, const PaxosColumn *columns, const Before *before)
{
	Assert(n >= 0 && n <= MAX_CONDITIONS);
	paxos_put_uint(buf, n, 2);
	for (int i = 0; i < n; i++)
	{
		paxos_put_uint(buf, (uint16) columns[i].attnum, 2);
		paxos_put_uint(buf, columns[i].op, 1);
		if (columns[i].isnull)
			paxos_put_uint(buf, TEXT_NONE, 4);
		else
			put_text(buf, columns[i].text, text_before(before, columns[i].attnum));
	}
}

static void
put_keys(StringInfo buf, int n, const uint64 *keys)
{
	paxos_put_uint(buf, n, 4);
	for (int i = 0; i < n; i++)
		paxos_put_uint(buf, keys[i], 8);
}

/*
 * ---- reading: after the first fault every further read gives zeros ----
 */

/* A bytea's text, of its bytes. */
static char *
get_text_of_bytes(PaxosReader *r)
{
	static const char digits[] = "0123456789abcdef";
	Size n = (Size) paxos_get_uint(r, 4);
	char *text;
	char *to;

	if (r->bad || n > r->left || n < MIN_TEXT_BYTES || n >= MaxAllocSize / 2 - 2)
	{
		r->bad = true;
		return NULL;
	}
	to = text = palloc(2 * n + 3);
	*to++ = '\\';
	*to++ = 'x';
	for (Size i = 0; i < n; i++)
	{
		*to++ = digits[r->at[i] >> 4];
		*to++ = digits[r->at[i] & 0x0f];
	}
	*to = '\0';
	r->at += n;
	r->left -= n;
	return text;
}

/*
 * Of two ways to say it, only the shorter is right.  What stands before is no copy: a few bytes
 * could ask for a great many.
 */
static char *
get_text(PaxosReader *r, char *before)
{
	uint32 len;
	char *text;

	if (r->version < VERSION_COMPACT || r->bad || r->left < 4)
		return paxos_get_string(r);
	len = (uint32) paxos_get_uint(r, 4);
	if (len == TEXT_BEFORE)
	{
		r->bad = before == NULL;
		return before;
	}
	if (len == TEXT_BYTES)
		text = get_text_of_bytes(r);
	else
	{
		r->at -= 4;
		r->left += 4;
		text = paxos_get_string(r);
		if (text != NULL && bytes_in_text(text) >= 0)
			r->bad = true;
	}
	if (text != NULL && before != NULL && strcmp(text, before) == 0)
		r->bad = true;
	return text;
}

static PaxosColumn *
get_columns(PaxosReader *r, int *n, uint8 min_op, uint8 max_op, const Before *before)
{
	int count = (int) paxos_get_uint(r, 2);
	int max = max_op == PAXOS_COND_KNOWN_FALSE ? MAX_CONDITIONS : MaxHeapAttributeNumber;
	PaxosColumn *columns;

	*n = 0;
	if (r->bad || count == 0)
		return NULL;

	/* a count is believed only as far as the bytes can back it */
	if (count > max || r->left / PAXOS_COLUMN_MIN_BYTES < (Size) count)
	{
		r->bad = true;
		return NULL;
	}
	columns = palloc0(sizeof(PaxosColumn) * count);
	for (int i = 0; i < count && !r->bad; i++)
	{
		char *text;

		columns[i].attnum = (AttrNumber) (int16) paxos_get_uint(r, 2);
		columns[i].op = (uint8) paxos_get_uint(r, 1);
		text = get_text(r, text_before(before, columns[i].attnum));
		columns[i].isnull = (text == NULL);
		columns[i].text = text != NULL ? text : "";
		if (columns[i].attnum <= 0 || columns[i].attnum > MaxHeapAttributeNumber ||
			columns[i].op < min_op || columns[i].op > max_op)
			r->bad = true;
	}
	*n = count;
	return columns;
}

/*
 * ---- commands ----
 */

/* A member of version 1.4 would take paxos.kv_expiry for a table that has been dropped, and give the command another result. */
static void
put_table_id(StringInfo buf, int64 table_id)
{
	if (table_id == PAXOS_TABLE_ID_OF_1_5 && !paxos_version_reached(PAXOS_VERSION_1_5))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("table paxos.kv_expiry cannot be used until all members run version 1.5"),
				 errhint("Upgrade the other members.")));
	paxos_put_uint(buf, (uint64) table_id, 8);
}

static void
put_keyed(StringInfo buf, const PaxosKeyedOp *op, int version)
{
	Before key = {op->n_key, op->key, NULL};
	Before row = {op->n_row, op->row, &key};
	bool is_signed = op->role != 0;
	bool abridged = op->abridged && version >= PAXOS_VERSION_1_5;

	put_table_id(buf, op->table_id);
	paxos_put_uint(buf, op->definition, 4);
	paxos_put_uint(buf,
				   op->verb | (op->as_record ? KEYED_AS_RECORD : 0) |
					   (is_signed ? KEYED_SIGNED : 0) | (abridged ? KEYED_ABRIDGED : 0),
				   1);
	if (abridged && op->as_record)
	{
		for (int attnum = 0; (attnum = bms_next_member(op->returned, attnum)) > 0;)
			paxos_put_uint(buf, attnum, 2);
		paxos_put_uint(buf, 0, 2);
	}
	if (is_signed)
	{
		paxos_put_uint(buf, (uint64) op->role, 8);
		paxos_put_uint(buf, (uint64) op->acts_for, 8);
	}
	put_columns(buf, op->n_key, op->key, NULL);
	put_columns(buf, op->n_row, op->row, &key);
	put_columns(buf, op->n_sets, op->sets, &row);
	if (op->known != NULL)
		put_columns(buf, op->n_known, op->known, NULL);
	else
		put_columns(buf, op->n_conditions, op->conditions, NULL);
}

static void
put_keyed_list(StringInfo buf, const PaxosKeyedList *list, int version)
{
	paxos_put_uint(buf, list->n, 4);
	for (int i = 0; i < list->n; i++)
		put_keyed(buf, &list->ops[i], version);
}

/* In the byte that says whether PaxosDdlOp.altered follows. */
#define DDL_SAYS_ROLES 0x80
#define DDL_SAYS_UNSEEN 0x40

static void
put_ddl(StringInfo buf, const PaxosDdlOp *op)
{
	Assert(op->n_tables >= 0 && op->n_tables <= PG_UINT16_MAX);
	paxos_put_uint(buf, op->kind, 1);
	paxos_put_uint(buf, op->flags, 1);
	paxos_put_string(buf, op->sql);
	paxos_put_string(buf, op->schema);
	paxos_put_string(buf, op->owner);
	paxos_put_uint(buf, op->n_tables, 2);
	for (int i = 0; i < op->n_tables; i++)
		put_table_id(buf, op->table_ids[i]);
	paxos_put_uint(buf,
				   (op->altered != NULL) | (op->roles != 0 ? DDL_SAYS_ROLES : 0) |
					   (op->unseen != 0 ? DDL_SAYS_UNSEEN : 0),
				   1);
	if (op->roles != 0)
		paxos_put_uint(buf, op->roles, 8);
	if (op->unseen != 0)
		paxos_put_uint(buf, (uint64) op->unseen, 8);
	for (int i = 0; op->altered != NULL && i < op->n_tables; i++)
		paxos_put_uint(buf, (uint64) op->altered[i], 8);
	paxos_put_uint(buf, op->n_settings, 1);
	for (int i = 0; i < op->n_settings * 2; i++)
		paxos_put_string(buf, op->settings[i]);
	paxos_put_uint(buf, op->n_objects, 2);
	for (int i = 0; i < op->n_objects; i++)
	{
		paxos_put_uint(buf, (uint64) op->object_ids[i], 8);
		paxos_put_uint(buf, (uint64) op->objects_altered[i], 8);
	}
	if ((op->flags & PAXOS_DDL_ROWS) != 0)
	{
		paxos_put_uint(buf, op->parts_of, 8);
		paxos_put_uint(buf, op->n_parts, 4);
	}
}

static void
put_tables(StringInfo buf, const PaxosWriteSet *op)
{
	paxos_put_uint(buf, op->n_tables, 2);
	for (int i = 0; i < op->n_tables; i++)
	{
		put_table_id(buf, op->tables[i].table_id);
		paxos_put_uint(buf, op->tables[i].hold, 2);
	}
}

static void
put_rows(StringInfo buf, const PaxosWriteSet *op)
{
	paxos_put_uint(buf, op->n_rows, 4);
	for (int i = 0; i < op->n_rows; i++)
	{
		const PaxosSetRow *row = &op->rows[i];
		Before key = {row->n_key, row->key, NULL};
		bool has_versions = row->old_version != 0 || row->new_version != 0;

		paxos_put_uint(buf, row->table, 2);
		paxos_put_uint(
			buf, row->what | row->fate << ROW_FATE_SHIFT | (has_versions ? ROW_VERSIONS : 0), 1);
		put_columns(buf, row->n_key, row->key, NULL);
		put_columns(buf, row->n_row, row->row, &key);
		if (row->fate == PAXOS_FATE_NEW_KEY)
			put_columns(buf, row->n_key, row->new_key, &key);
		if (has_versions)
		{
			paxos_put_uint(buf, row->old_version, 8);
			paxos_put_uint(buf, row->new_version, 8);
		}
	}
}

static void
put_step(StringInfo buf, const PaxosSetStep *step)
{
	if (step->defines)
	{
		paxos_put_uint(buf, STEP_DDL, 1);
		put_ddl(buf, &step->ddl);
		return;
	}
	paxos_put_uint(buf, step->rows.first_part > 0 ? STEP_PARTS : STEP_ROWS, 1);
	put_tables(buf, &step->rows);
	if (step->rows.first_part > 0)
	{
		paxos_put_uint(buf, step->rows.first_part, 4);
		paxos_put_uint(buf, step->rows.n_parts, 4);
	}
	else
		put_rows(buf, &step->rows);
}

static void
put_result(StringInfo buf, const PaxosCommandResult *result)
{
	Size len;
	char *bytes = paxos_result_encode(result, &len);

	paxos_put_uint(buf, len, 4);
	appendBinaryStringInfo(buf, bytes, (int) len);
}

static void
put_set(StringInfo buf, const PaxosWriteSet *op, int version)
{
	paxos_put_uint(buf, op->base, 8);
	paxos_put_uint(buf, op->snapshot, 8);
	paxos_put_uint(buf, op->parts_of, 8);
	paxos_put_uint(buf, op->n_parts, 4);
	put_tables(buf, op);
	for (int i = 0; i < PAXOS_HOLDS; i++)
		put_keys(buf, op->n_keys[i], op->keys[i]);
	put_rows(buf, op);
	if (op->n_parts > 0)
	{
		paxos_put_uint(buf, op->first_part, 4);
		paxos_put_uint(buf, op->first_steps, 4);
		paxos_put_uint(buf, op->last_steps, 4);
		paxos_put_uint(buf, op->first_notifying, 4);
		paxos_put_uint(buf, op->last_notifying, 4);
	}
	paxos_put_uint(buf, op->n_steps, 2);
	for (int i = 0; i < op->n_steps; i++)
		put_step(buf, &op->steps[i]);
	paxos_put_uint(buf, op->n_notifications, 4);
	for (int i = 0; i < op->n_notifications; i++)
	{
		paxos_put_string(buf, op->notifications[i].channel);
		paxos_put_string(buf, op->notifications[i].payload);
	}
	if (version < PAXOS_VERSION_1_5)
		return;
	paxos_put_uint(buf, op->n_requests, 4);
	for (int i = 0; i < op->n_requests; i++)
	{
		appendBinaryStringInfo(buf, (const char *) op->requests[i].id.data, UUID_LEN);
		paxos_put_uint(buf, op->requests[i].retention_us, 8);
		put_result(buf, op->requests[i].result);
	}
}

static void
put_verify(StringInfo buf, const PaxosVerifyOp *op)
{
	put_table_id(buf, op->table_id);
	if (op->step == PAXOS_VERIFY_READ)
		return;
	paxos_put_uint(buf, op->step, 1);
	paxos_put_uint(buf, op->key, 8);
	paxos_put_uint(buf, op->n_reports, 1);
	for (int i = 0; i < op->n_reports; i++)
	{
		paxos_put_uint(buf, op->reports[i].node, 2);
		paxos_put_uint(buf, op->reports[i].unreadable, 1);
		paxos_put_uint(buf, op->reports[i].rows, 8);
		paxos_put_uint(buf, op->reports[i].digest, 8);
	}
}

static void
put_analyze(StringInfo buf, const PaxosAnalyzeOp *op)
{
	paxos_put_uint(buf, op->n_tables, 2);
	for (int i = 0; i < 2 * op->n_tables; i++)
		paxos_put_string(buf, op->names[i]);
}

static void
put_missed(StringInfo buf, const PaxosMissedOp *op)
{
	paxos_put_uint(buf, op->slot, 8);
	paxos_put_uint(buf, op->n_members, 1);
	for (int i = 0; i < op->n_members; i++)
	{
		paxos_put_uint(buf, op->members[i].node, 2);
		paxos_put_uint(buf, op->members[i].announced, 1);
	}
}

static pg_noinline void
put_prepare(StringInfo buf, const PaxosPrepareOp *op, int version)
{
	paxos_put_string(buf, op->as->gid);
	paxos_put_string(buf, op->as->owner);
	paxos_put_uint(buf, (uint64) op->as->owner_id, 8);
	paxos_put_uint(buf, (uint64) op->as->time, 8);
	put_keys(buf, op->as->n_tables, (const uint64 *) op->as->tables);
	put_set(buf, &op->set, version);
}

static pg_noinline void
put_finish(StringInfo buf, const PaxosFinishOp *op)
{
	paxos_put_string(buf, op->gid);
	paxos_put_uint(buf, op->prepared_at, 8);
	paxos_put_uint(buf, op->commits, 1);
	paxos_put_uint(buf, op->has_ddl, 1);
}

static void
put_server(StringInfo buf, const PaxosServerOp *op)
{
	paxos_put_uint(buf, op->step, 1);
	paxos_put_uint(buf, (uint64) op->number, 8);
	paxos_put_string(buf, op->name != NULL ? op->name : "");
	paxos_put_string(buf, op->options != NULL ? op->options : "");
	paxos_put_uint(buf, op->is_template, 1);
	paxos_put_uint(buf, (uint32) op->connection_limit, 4);
	paxos_put_uint(buf, op->room, 1);
	paxos_put_uint(buf, op->n_awaited, 1);
	for (int i = 0; i < 2 * op->n_awaited; i++)
		paxos_put_uint(buf, op->awaited[i], 8);
}

/* Definitions of a further database name roles, which its root's log makes (roles/order.c). */
static uint64
stamp_for(const PaxosCommand *command)
{
	bool has_set = command->kind == PAXOS_COMMAND_SET || command->kind == PAXOS_COMMAND_PREPARE;
	bool defines = command->kind == PAXOS_COMMAND_DDL ||
				   (has_set && PaxosSetDefines(&command->u.set)) ||
				   (command->kind == PAXOS_COMMAND_FINISH && command->u.finish.has_ddl);

	return command->after == 0 && defines ? paxos_stamp_for_definitions() : command->after;
}

char *
paxos_command_encode(const PaxosCommand *command, Size *len)
{
	StringInfoData buf;
	int version = paxos_version_in_use();
	bool has_lease = command->lease != 0;
	bool has_as_of = command->as_of != 0;
	bool has_call = command->call != 0 && version >= PAXOS_VERSION_1_5;
	bool is_fragment = command->kind == PAXOS_COMMAND_PART && command->u.part.fragment != NULL;
	uint64 after = stamp_for(command);

	initStringInfo(&buf);
	paxos_put_uint(&buf, version, 1);
	paxos_put_uint(&buf, command->kind, 1);
	paxos_put_uint(&buf,
				   (command->has_request_id ? HEADER_REQUEST_ID : 0) |
					   (has_lease ? HEADER_LEASE : 0) | (is_fragment ? HEADER_FRAGMENT : 0) |
					   (has_as_of ? HEADER_AS_OF : 0) | (after != 0 ? HEADER_AFTER : 0) |
					   (has_call ? HEADER_CALL : 0),
				   1);
	if (command->has_request_id)
	{
		appendBinaryStringInfo(&buf, (const char *) command->request_id.data, UUID_LEN);
		paxos_put_uint(&buf, command->request_retention_us, 8);
	}
	if (has_lease)
		paxos_put_uint(&buf, (uint64) command->lease, 8);
	if (has_as_of)
		paxos_put_uint(&buf, command->as_of, 8);
	if (after != 0)
		paxos_put_uint(&buf, after, 8);
	if (has_call)
	{
		paxos_put_uint(&buf, command->call, 8);
		paxos_put_uint(&buf, command->failure != NULL, 1);
		if (command->failure != NULL)
			put_result(&buf, command->failure);
	}

	switch (command->kind)
	{
		case PAXOS_COMMAND_KEYED:
			put_keyed(&buf, &command->u.keyed, version);
			break;
		case PAXOS_COMMAND_LIST:
			put_keyed_list(&buf, &command->u.list, version);
			break;
		case PAXOS_COMMAND_TXN:
			put_keyed_list(&buf, &command->u.txn.comparisons, version);
			put_keyed_list(&buf, &command->u.txn.then_ops, version);
			put_keyed_list(&buf, &command->u.txn.else_ops, version);
			break;
		case PAXOS_COMMAND_DDL:
			put_ddl(&buf, &command->u.ddl);
			break;
		case PAXOS_COMMAND_VERIFY:
			put_verify(&buf, &command->u.verify);
			break;
		case PAXOS_COMMAND_ANALYZE:
			put_analyze(&buf, &command->u.analyze);
			break;
		case PAXOS_COMMAND_MISSED:
			put_missed(&buf, &command->u.missed);
			break;
		case PAXOS_COMMAND_SERVER:
			put_server(&buf, &command->u.server);
			break;
		case PAXOS_COMMAND_SET:
			put_set(&buf, &command->u.set, version);
			break;
		case PAXOS_COMMAND_PREPARE:
			put_prepare(&buf, &command->u.prepare, version);
			break;
		case PAXOS_COMMAND_FINISH:
			put_finish(&buf, &command->u.finish);
			break;
		case PAXOS_COMMAND_PART:
			paxos_put_uint(&buf, command->u.part.set, 8);
			paxos_put_uint(&buf, command->u.part.number, 4);
			if (is_fragment)
			{
				paxos_put_uint(&buf, command->u.part.first_fragment, 4);
				paxos_put_uint(&buf, command->u.part.fragment_len, 4);
				appendBinaryStringInfo(&buf, command->u.part.fragment,
									   (int) command->u.part.fragment_len);
			}
			else
				put_set(&buf, &command->u.part.body, version);
			break;
	}
	*len = buf.len;
	return buf.data;
}

/* The verbs that may stand there: from one to another, and one more. */
typedef struct Verbs
{
	uint8 min;
	uint8 max;
	uint8 also;
} Verbs;

static const Verbs changes = {PAXOS_VERB_INSERT, PAXOS_VERB_INSERT_UPDATE, 0};
static const Verbs changes_and_get = {PAXOS_VERB_INSERT, PAXOS_VERB_INSERT_UPDATE, PAXOS_VERB_GET};
static const Verbs looks = {PAXOS_VERB_EXISTS, PAXOS_VERB_ABSENT, PAXOS_VERB_HOLDS};

static bool
is_known(const PaxosColumn *condition)
{
	return condition->op == PAXOS_COND_KNOWN_TRUE || condition->op == PAXOS_COND_KNOWN_FALSE;
}

static bool
inserts(PaxosVerb verb)
{
	return verb == PAXOS_VERB_INSERT || verb == PAXOS_VERB_UPSERT ||
		   (verb >= PAXOS_VERB_INSERT_NEW && verb <= PAXOS_VERB_INSERT_UPDATE);
}

/* Who carries them out goes through a group up to its null. */
static PaxosColumn *
get_conditions(PaxosReader *r, int *n)
{
	PaxosColumn *list = get_columns(
		r, n, PAXOS_COND_EQ,
		r->version >= VERSION_KNOWN ? PAXOS_COND_KNOWN_FALSE : PAXOS_COND_EXPRESSION, NULL);

	for (int i = 0; i < *n && !r->bad; i++)
	{
		if (is_known(&list[i]) && !list[i].isnull &&
			(i + 1 == *n || !is_known(&list[i + 1]) || list[i + 1].attnum != list[i].attnum))
			r->bad = true;
	}
	return list;
}

static void
get_keyed(PaxosReader *r, PaxosKeyedOp *op, const Verbs *verbs)
{
	Before key = {0};
	Before row = {.before = &key};
	uint8 verb;
	uint8 max_op;

	op->table_id = (int64) paxos_get_uint(r, 8);
	if (r->version >= PAXOS_VERSION_DEFINITIONS)
		op->definition = (uint32) paxos_get_uint(r, 4);
	verb = (uint8) paxos_get_uint(r, 1);
	op->as_record = (verb & KEYED_AS_RECORD) != 0;
	verb &= ~KEYED_AS_RECORD;
	if ((verb & KEYED_ABRIDGED) != 0 && r->version >= PAXOS_VERSION_1_5)
	{
		int attnum;

		verb &= ~KEYED_ABRIDGED;
		op->abridged = true;
		while (op->as_record && !r->bad && (attnum = (int) paxos_get_uint(r, 2)) != 0)
		{
			if (attnum > MaxHeapAttributeNumber)
				r->bad = true;
			else
				op->returned = bms_add_member(op->returned, attnum);
		}
	}
	if ((verb & KEYED_SIGNED) != 0 && r->version >= PAXOS_VERSION_1_2)
	{
		verb &= ~KEYED_SIGNED;
		op->role = (int64) paxos_get_uint(r, 8);
		op->acts_for = (int64) paxos_get_uint(r, 8);
		r->bad |= op->role == 0;
	}
	if (((verb < verbs->min || verb > verbs->max) && (verb == 0 || verb != verbs->also)) ||
		(verb == PAXOS_VERB_HOLDS && r->version < PAXOS_VERSION_SESSIONS))
	{
		r->bad = true;
		return;
	}
	op->verb = (PaxosVerb) verb;
	max_op = r->version >= PAXOS_VERSION_POSITION && inserts(op->verb) ? PAXOS_VALUE_EXPRESSION
																	   : PAXOS_VALUE_GIVEN;
	key.columns = op->key = get_columns(r, &op->n_key, PAXOS_VALUE_GIVEN, max_op, NULL);
	key.n = op->n_key;
	row.columns = op->row = get_columns(r, &op->n_row, PAXOS_VALUE_GIVEN, max_op, &key);
	row.n = op->n_row;
	op->sets = get_columns(r, &op->n_sets, PAXOS_SET_ASSIGN, PAXOS_SET_EXPRESSION, &row);
	op->conditions = get_conditions(r, &op->n_conditions);
	if (op->n_key == 0)
		r->bad = true;
}

static void
get_keyed_list(PaxosReader *r, PaxosKeyedList *list, const Verbs *verbs)
{
	uint32 count = (uint32) paxos_get_uint(r, 4);

	if (r->bad || r->left / PAXOS_KEYED_MIN_BYTES < count)
	{
		r->bad = true;
		return;
	}
	list->n = (int) count;
	list->ops = palloc0(sizeof(PaxosKeyedOp) * Max(count, 1));
	for (uint32 i = 0; i < count && !r->bad; i++)
		get_keyed(r, &list->ops[i], verbs);
}

static void
get_analyze(PaxosReader *r, PaxosAnalyzeOp *op)
{
	r->bad |= r->version < PAXOS_VERSION_1_3;
	op->n_tables = paxos_get_count(r, 2, 4 + 4);
	op->names = palloc0(sizeof(char *) * (2 * op->n_tables + 1));
	for (int i = 0; i < 2 * op->n_tables && !r->bad; i++)
		op->names[i] = paxos_get_string_required(r);
}

static void
get_missed(PaxosReader *r, PaxosMissedOp *op)
{
	r->bad |= r->version < PAXOS_VERSION_1_4;
	op->slot = paxos_get_uint(r, 8);
	op->n_members = paxos_get_count(r, 1, 2 + 1);
	op->members = palloc0(sizeof(PaxosMissingMember) * (op->n_members + 1));
	for (int i = 0; i < op->n_members && !r->bad; i++)
	{
		px_node node = (px_node) paxos_get_uint(r, 2);
		uint64 announced = paxos_get_uint(r, 1);

		op->members[i] = (PaxosMissingMember){node, announced != 0};
		r->bad |= announced > 1;
	}
}

static void
get_server(PaxosReader *r, PaxosServerOp *op)
{
	uint64 is_template;

	op->step = (PaxosServerStep) paxos_get_uint(r, 1);
	op->number = (int64) paxos_get_uint(r, 8);
	op->name = paxos_get_string_required(r);
	op->options = paxos_get_string_required(r);
	is_template = paxos_get_uint(r, 1);
	op->is_template = is_template != 0;
	r->bad |= is_template > 1;
	op->connection_limit = (int32) paxos_get_uint(r, 4);
	op->room = (int) paxos_get_uint(r, 1);
	op->n_awaited = paxos_get_count(r, 1, 8 + 8);
	op->awaited = palloc0(sizeof(uint64) * (2 * op->n_awaited + 1));
	for (int i = 0; i < 2 * op->n_awaited && !r->bad; i++)
		op->awaited[i] = paxos_get_uint(r, 8);
	r->bad =
		r->bad || r->version < PAXOS_VERSION_1_4 || op->step < PAXOS_SERVER_BEGIN ||
		op->step > (r->version >= PAXOS_VERSION_1_5 ? PAXOS_SERVER_RENAME : PAXOS_SERVER_RELEASE) ||
		strlen(op->name) >= NAMEDATALEN || (op->step != PAXOS_SERVER_BEGIN && op->number <= 0) ||
		op->room > PAXOS_MAX_PLACES;
}

static void
get_verify(PaxosReader *r, PaxosVerifyOp *op)
{
	op->table_id = (int64) paxos_get_uint(r, 8);
	if (r->version < PAXOS_VERSION_1_2 || r->left == 0)
		return;
	op->step = (PaxosVerifyStep) paxos_get_uint(r, 1);
	op->key = paxos_get_uint(r, 8);
	op->n_reports = (int) paxos_get_uint(r, 1);
	if (op->step != (op->n_reports == 0 ? PAXOS_VERIFY_SNAPSHOT : PAXOS_VERIFY_COMPARE))
		r->bad = true;
	op->reports = palloc(sizeof(PaxosVerifyReport) * (op->n_reports + 1));
	for (int i = 0; i < op->n_reports; i++)
	{
		uint64 unreadable;

		op->reports[i].node = (px_node) paxos_get_uint(r, 2);
		unreadable = paxos_get_uint(r, 1);
		r->bad |= unreadable > 1;
		op->reports[i].unreadable = unreadable != 0;
		op->reports[i].rows = paxos_get_uint(r, 8);
		op->reports[i].digest = paxos_get_uint(r, 8);
	}
}

static void
get_ddl(PaxosReader *r, PaxosDdlOp *op)
{
	uint8 kind = (uint8) paxos_get_uint(r, 1);
	uint8 says_altered;
	int count;

	if (r->version >= PAXOS_VERSION_DEFINITIONS)
		op->flags = (uint8) paxos_get_uint(r, 1);
	if (kind < PAXOS_DDL_CREATE_TABLE || kind > PAXOS_DDL_CONVERT ||
		(kind > PAXOS_DDL_RECORD && r->version < PAXOS_VERSION_1_2) ||
		(kind > PAXOS_DDL_LEAVE && r->version < PAXOS_VERSION_TOOLS) ||
		(kind > PAXOS_DDL_DROP_INDEX && r->version < PAXOS_VERSION_DEFINITIONS) ||
		(op->flags & ~PAXOS_DDL_ALL_FLAGS) != 0 ||
		((op->flags & PAXOS_DDL_ROWS) != 0 && kind != PAXOS_DDL_CREATE_TABLE))
	{
		r->bad = true;
		return;
	}
	op->kind = (PaxosDdlKind) kind;
	op->sql = paxos_get_string_required(r);
	op->schema = paxos_get_string_required(r);
	op->owner = paxos_get_string_required(r);
	count = (int) paxos_get_uint(r, 2);
	if (r->bad || r->left / 8 < (Size) count)
	{
		r->bad = true;
		return;
	}
	op->n_tables = count;
	if (count > 0)
		op->table_ids = palloc(sizeof(int64) * count);
	for (int i = 0; i < count; i++)
		op->table_ids[i] = (int64) paxos_get_uint(r, 8);
	if (r->version < PAXOS_VERSION_DEFINITIONS)
		return;
	says_altered = (uint8) paxos_get_uint(r, 1);
	if ((says_altered & DDL_SAYS_ROLES) != 0 && r->version >= PAXOS_VERSION_1_2)
	{
		says_altered &= ~DDL_SAYS_ROLES;
		op->roles = paxos_get_uint(r, 8);
		r->bad |= op->roles == 0;
	}
	if ((says_altered & DDL_SAYS_UNSEEN) != 0 && r->version >= PAXOS_VERSION_1_2)
	{
		says_altered &= ~DDL_SAYS_UNSEEN;
		op->unseen = (int64) paxos_get_uint(r, 8);
		r->bad |= op->unseen <= 0;
	}
	if (says_altered > 1 || (says_altered && r->left / 8 < (Size) count))
	{
		r->bad = true;
		return;
	}
	if (says_altered)
		op->altered = palloc(sizeof(int64) * Max(count, 1));
	for (int i = 0; says_altered && i < count; i++)
		op->altered[i] = (int64) paxos_get_uint(r, 8);
	op->n_settings = (int) paxos_get_uint(r, 1);
	op->settings = palloc0(sizeof(char *) * (2 * op->n_settings + 1));
	for (int i = 0; i < op->n_settings * 2 && !r->bad; i++)
		op->settings[i] = paxos_get_string_required(r);
	op->n_objects = paxos_get_count(r, 2, 16);
	if (op->kind >= PAXOS_DDL_ALTER_OBJECT && op->kind <= PAXOS_DDL_DROP_OBJECT &&
		op->n_objects == 0)
		r->bad = true;
	op->object_ids = palloc(sizeof(int64) * Max(op->n_objects, 1));
	op->objects_altered = palloc(sizeof(int64) * Max(op->n_objects, 1));
	for (int i = 0; i < op->n_objects; i++)
	{
		op->object_ids[i] = (int64) paxos_get_uint(r, 8);
		op->objects_altered[i] = (int64) paxos_get_uint(r, 8);
	}
	if ((op->flags & PAXOS_DDL_ROWS) != 0)
	{
		op->parts_of = paxos_get_uint(r, 8);
		op->n_parts = (uint32) paxos_get_uint(r, 4);
		if (op->parts_of == 0 || op->n_parts == 0)
			r->bad = true;
	}
}

static uint64 *
get_keys(PaxosReader *r, int *n)
{
	uint64 *keys;

	*n = paxos_get_count(r, 4, 8);
	keys = palloc(sizeof(uint64) * Max(*n, 1));
	for (int i = 0; i < *n; i++)
		keys[i] = paxos_get_uint(r, 8);
	return keys;
}

static void
get_tables(PaxosReader *r, PaxosWriteSet *op)
{
	uint16 all = r->version < PAXOS_VERSION_STEPS ? TABLE_ALL_2
				 : r->version < PAXOS_VERSION_1_3 ? TABLE_ALL_4
				 : r->version < PAXOS_VERSION_1_4 ? TABLE_ALL_5
												  : PAXOS_TABLE_ALL;

	op->n_tables = paxos_get_count(r, 2, 8 + 2);
	op->tables = palloc(sizeof(PaxosSetTable) * Max(op->n_tables, 1));
	for (int i = 0; i < op->n_tables; i++)
	{
		PaxosSetTable *table = &op->tables[i];

		table->table_id = (int64) paxos_get_uint(r, 8);
		table->hold = (uint16) paxos_get_uint(r, 2);
		if (table->hold == 0 || (table->hold & ~all) != 0)
			r->bad = true;
	}
}

static void
get_new_key(PaxosReader *r, PaxosSetRow *row, const Before *key)
{
	int n = row->n_key;

	row->new_key = row->fate == PAXOS_FATE_NEW_KEY ? get_columns(r, &n, 0, 0, key) : NULL;
	if (row->fate != PAXOS_FATE_SAME_KEY &&
		(row->what >= PAXOS_ROW_LOCKED || n == 0 || n != row->n_key))
		r->bad = true;
}

static void
get_new_values(PaxosReader *r, PaxosSetRow *row, const Before *key)
{
	bool may_keep =
		r->version >= PAXOS_VERSION_1_3 && row->n_key > 0 && row->fate == PAXOS_FATE_SAME_KEY;

	row->row = get_columns(r, &row->n_row, PAXOS_VALUE_GIVEN,
						   may_keep ? PAXOS_VALUE_KEPT : PAXOS_VALUE_GIVEN, key);
	for (int i = 0; i < row->n_row; i++)
	{
		const PaxosColumn *c = &row->row[i];

		r->bad |= c->op != PAXOS_VALUE_GIVEN && !(c->op == PAXOS_VALUE_KEPT && c->isnull);
	}
}

static bool
is_extra_row(const PaxosSetRow *row, int version)
{
	if (row->what == PAXOS_ROW_SUBSCRIPTION)
		return version >= PAXOS_VERSION_1_4 && row->n_key == 0 &&
			   row->n_row == PAXOS_SUBSCRIPTION_ROW_COLUMNS;
	return version >= PAXOS_VERSION_1_3 && row->n_key == 0 &&
		   ((row->what == PAXOS_ROW_MESSAGE && row->n_row == PAXOS_MESSAGE_COLUMNS) ||
			(row->what == PAXOS_ROW_PROGRESS && row->n_row == PAXOS_PROGRESS_COLUMNS));
}

static bool
is_row_of_table(const PaxosSetRow *row, const PaxosWriteSet *op, int version)
{
	bool for_feed = row->what == PAXOS_ROW_FEED_GONE || row->what == PAXOS_ROW_FEED_PRESENT;
	uint16 needed = PaxosRowIsLock(row->what) ? PAXOS_TABLE_LOCKED : PAXOS_TABLE_CHANGED;

	if (row->what >= PAXOS_ROW_LOCKED && !PaxosRowIsLock(row->what) && !for_feed)
		return false;
	if (for_feed || row->old_version != 0 || row->new_version != 0)
		needed |= PAXOS_TABLE_IN_ORDER;
	if (row->table >= op->n_tables || (op->tables[row->table].hold & needed) != needed)
		return false;
	if (row->what != PAXOS_ROW_PRESENT && row->what != PAXOS_ROW_FEED_PRESENT)
		return row->n_key > 0 && row->n_row == 0;

	/* Only a new row of a table without columns has no values. */
	return row->n_row > 0 || (row->n_key == 0 && version >= PAXOS_VERSION_1_2);
}

static void
get_rows(PaxosReader *r, PaxosWriteSet *op)
{
	op->n_rows = paxos_get_count(r, 4, SET_ROW_MIN_BYTES);
	op->rows = palloc0(sizeof(PaxosSetRow) * Max(op->n_rows, 1));
	for (int i = 0; i < op->n_rows && !r->bad; i++)
	{
		PaxosSetRow *row = &op->rows[i];
		Before key = {0};
		bool has_versions;

		row->table = (uint16) paxos_get_uint(r, 2);
		row->what = (uint8) paxos_get_uint(r, 1);
		row->fate = r->version >= PAXOS_VERSION_1_2 ? (PaxosRowFate) (row->what >> ROW_FATE_SHIFT)
													: PAXOS_FATE_SAME_KEY;
		row->what -= row->fate << ROW_FATE_SHIFT;
		has_versions = (row->what & ROW_VERSIONS) != 0;
		row->what &= ~ROW_VERSIONS;
		key.columns = row->key = get_columns(r, &row->n_key, 0, 0, NULL);
		key.n = row->n_key;
		get_new_values(r, row, &key);
		get_new_key(r, row, &key);
		if (has_versions)
		{
			row->old_version = paxos_get_uint(r, 8);
			row->new_version = paxos_get_uint(r, 8);
			r->bad |=
				(row->old_version == 0 && row->new_version == 0) || row->what >= PAXOS_ROW_LOCKED;
		}
		if (!r->bad)
			r->bad = !(row->table == PAXOS_NO_TABLE ? is_extra_row(row, r->version)
													: is_row_of_table(row, op, r->version));
	}
}

/* n_parts: so many have come before it. */
static void
get_step(PaxosReader *r, PaxosSetStep *step, uint32 n_parts)
{
	switch ((uint8) paxos_get_uint(r, 1))
	{
		case STEP_ROWS:
			get_tables(r, &step->rows);
			get_rows(r, &step->rows);
			break;
		case STEP_DDL:
			step->defines = true;
			get_ddl(r, &step->ddl);
			if ((step->ddl.flags & PAXOS_DDL_ROWS) != 0)
				r->bad = true;
			break;
		case STEP_PARTS:
			get_tables(r, &step->rows);
			step->rows.first_part = (uint32) paxos_get_uint(r, 4);
			step->rows.n_parts = (uint32) paxos_get_uint(r, 4);
			if (step->rows.first_part == 0 || step->rows.first_part > step->rows.n_parts ||
				step->rows.n_parts > n_parts)
				r->bad = true;
			break;
		default:
			r->bad = true;
			break;
	}
}

static void
get_notifications(PaxosReader *r, PaxosWriteSet *op)
{
	op->n_notifications = paxos_get_count(r, 4, 4 + 4);
	op->notifications = palloc0(sizeof(PaxosNotification) * Max(op->n_notifications, 1));
	for (int i = 0; i < op->n_notifications && !r->bad; i++)
	{
		PaxosNotification *n = &op->notifications[i];

		n->channel = paxos_get_string_required(r);
		n->payload = paxos_get_string_required(r);
		if (!r->bad && (n->channel[0] == '\0' || strlen(n->channel) > PAXOS_MAX_CHANNEL ||
						strlen(n->payload) > PAXOS_MAX_PAYLOAD))
			r->bad = true;
	}
}

static PaxosCommandResult *
get_result(PaxosReader *r)
{
	PaxosCommandResult *result = palloc0(sizeof(PaxosCommandResult));
	int len = paxos_get_count(r, 4, 1);

	r->bad = r->bad || !paxos_result_decode((const char *) r->at, len, result);
	r->at += len;
	r->left -= len;
	return result;
}

static void
get_requests(PaxosReader *r, PaxosWriteSet *op)
{
	op->n_requests = paxos_get_count(r, 4, UUID_LEN + 8 + 4);
	op->requests = palloc0(sizeof(PaxosSetRequest) * Max(op->n_requests, 1));
	for (int i = 0; i < op->n_requests && !r->bad; i++)
	{
		for (int j = 0; j < UUID_LEN; j++)
			op->requests[i].id.data[j] = (uint8) paxos_get_uint(r, 1);
		op->requests[i].retention_us = paxos_get_uint(r, 8);
		op->requests[i].result = get_result(r);
	}
}

static void
get_call(PaxosReader *r, PaxosCommand *command)
{
	uint64 has_failed;

	command->call = paxos_get_uint(r, 8);
	has_failed = paxos_get_uint(r, 1);
	if (has_failed != 0)
		command->failure = get_result(r);
	r->bad |= command->call == 0 || has_failed > 1 || (has_failed && !command->failure->failed);
}

/* Parts from one to the other, or none. */
static bool
are_parts(uint32 first, uint32 last, uint32 n_parts)
{
	return last <= n_parts && first <= last && (first == 0) == (last == 0);
}

/* number: of the part that it is; 0: it is the set itself. */
static void
get_set(PaxosReader *r, PaxosWriteSet *op, uint32 number)
{
	op->base = paxos_get_uint(r, 8);
	op->snapshot = paxos_get_uint(r, 8);
	op->parts_of = paxos_get_uint(r, 8);
	op->n_parts = (uint32) paxos_get_uint(r, 4);
	if ((op->parts_of == 0) != (op->n_parts == 0))
		r->bad = true;
	get_tables(r, op);
	for (int i = 0; i < PAXOS_HOLDS; i++)
		op->keys[i] = get_keys(r, &op->n_keys[i]);
	get_rows(r, op);
	if (r->version < PAXOS_VERSION_STEPS)
	{
		op->first_part = op->n_parts > 0;
		return;
	}
	if (op->n_parts > 0)
	{
		op->first_part = (uint32) paxos_get_uint(r, 4);
		op->first_steps = (uint32) paxos_get_uint(r, 4);
		op->last_steps = (uint32) paxos_get_uint(r, 4);
		op->first_notifying = (uint32) paxos_get_uint(r, 4);
		op->last_notifying = (uint32) paxos_get_uint(r, 4);
	}
	if (op->first_part > op->n_parts || (op->first_part > 0 && op->n_rows > 0) ||
		!are_parts(op->first_steps, op->last_steps, op->n_parts) ||
		!are_parts(op->first_notifying, op->last_notifying, op->n_parts))
		r->bad = true;
	op->n_steps = paxos_get_count(r, 2, STEP_MIN_BYTES);
	op->steps = palloc0(sizeof(PaxosSetStep) * Max(op->n_steps, 1));
	for (int i = 0; i < op->n_steps && !r->bad; i++)
		get_step(r, &op->steps[i], number > 0 ? number - 1 : op->n_parts);
	get_notifications(r, op);
	if (r->version >= PAXOS_VERSION_1_5)
		get_requests(r, op);
}

/* From version 4 on, a set may consist of notifications, and from version 5 on of rows without a table. */
static bool
is_empty_set(const PaxosWriteSet *op, int version)
{
	bool notifies = op->n_notifications > 0 || op->first_notifying > 0;
	bool has_rows = version >= PAXOS_VERSION_1_3 && (op->n_rows > 0 || op->first_part > 0);

	return op->n_tables == 0 && !has_rows && op->n_requests == 0 && !PaxosSetDefines(op) &&
		   !(notifies && version >= PAXOS_VERSION_1_2);
}

static void
get_part(PaxosReader *r, PaxosSetPart *part)
{
	part->set = paxos_get_uint(r, 8);
	part->number = (uint32) paxos_get_uint(r, 4);
	get_set(r, &part->body, part->number);
	if (part->set == 0 || part->body.n_parts != 0 ||
		((part->number == PAXOS_PARTS_FORGET || part->number == PAXOS_PARTS_KEEP) &&
		 (part->body.n_tables > 0 || part->body.n_notifications > 0)))
		r->bad = true;
}

/* The fragment stays in the reader's bytes. */
static void
get_fragment(PaxosReader *r, PaxosSetPart *part)
{
	part->set = paxos_get_uint(r, 8);
	part->number = (uint32) paxos_get_uint(r, 4);
	part->first_fragment = (uint32) paxos_get_uint(r, 4);
	part->fragment_len = paxos_get_uint(r, 4);
	part->fragment = (const char *) r->at;
	if (part->set == 0 || part->first_fragment >= part->number ||
		part->number == PAXOS_PARTS_KEEP || r->left == 0 || r->left != part->fragment_len)
		r->bad = true;
	r->left = 0;
}

static char *
get_gid(PaxosReader *r)
{
	char *gid = paxos_get_string_required(r);

	r->bad = r->bad || r->version < PAXOS_VERSION_1_4 || strlen(gid) >= GIDSIZE;
	return gid;
}

static pg_noinline void
get_prepare(PaxosReader *r, PaxosPrepareOp *op)
{
	op->as = palloc0_object(PaxosPreparation);
	op->as->gid = get_gid(r);
	op->as->owner = paxos_get_string_required(r);
	op->as->owner_id = (int64) paxos_get_uint(r, 8);
	op->as->time = (int64) paxos_get_uint(r, 8);
	op->as->tables = (int64 *) get_keys(r, &op->as->n_tables);
	get_set(r, &op->set, 0);
	r->bad = r->bad || strlen(op->as->owner) >= NAMEDATALEN;
}

static pg_noinline void
get_finish(PaxosReader *r, PaxosFinishOp *op)
{
	uint64 commits;
	uint64 has_ddl;

	op->gid = get_gid(r);
	op->prepared_at = paxos_get_uint(r, 8);
	commits = paxos_get_uint(r, 1);
	has_ddl = paxos_get_uint(r, 1);
	op->commits = commits != 0;
	op->has_ddl = has_ddl != 0;
	r->bad |= commits > 1 || has_ddl > 1;
}

bool
paxos_command_says_keyed(const char *bytes, Size len)
{
	return len >= 2 && paxos_kind_is_keyed((PaxosCommandKind) (uint8) bytes[1]);
}

bool
paxos_command_decode(const char *bytes, Size len, PaxosCommand *command)
{
	PaxosReader r = {(const unsigned char *) bytes, len, false, 0};
	int version;
	uint8 kind;
	uint8 flags;
	uint8 known_flags = HEADER_REQUEST_ID;

	memset(command, 0, sizeof(*command));
	if (paxos_command_is_packed(bytes, len) && (uint8) bytes[0] <= paxos_protocol_max)
	{
		char *unpacked = paxos_command_unpack(bytes, &len);

		if (unpacked == NULL)
			return false;
		r = (PaxosReader){(const unsigned char *) unpacked, len, .in_place = true};
	}
	version = (int) paxos_get_uint(&r, 1);
	if (version < 1 || version > paxos_protocol_max)
		return false;
	command->version = version;
	r.version = version;
	kind = (uint8) paxos_get_uint(&r, 1);
	flags = (uint8) paxos_get_uint(&r, 1);
	if (version >= PAXOS_VERSION_1_2)
		known_flags |= HEADER_LEASE | (kind == PAXOS_COMMAND_PART ? HEADER_FRAGMENT : 0);
	if (version >= PAXOS_VERSION_1_4)
		known_flags |= HEADER_AS_OF | HEADER_AFTER;
	if (version >= PAXOS_VERSION_1_5)
		known_flags |= HEADER_CALL;
	if (r.bad || (flags & ~known_flags) != 0)
		return false;
	if ((flags & HEADER_REQUEST_ID) != 0)
	{
		if (r.left < UUID_LEN)
			return false;
		command->has_request_id = true;
		memcpy(command->request_id.data, r.at, UUID_LEN);
		r.at += UUID_LEN;
		r.left -= UUID_LEN;
		command->request_retention_us = paxos_get_uint(&r, 8);
	}
	if ((flags & HEADER_LEASE) != 0)
	{
		command->lease = (int64) paxos_get_uint(&r, 8);
		if (command->lease <= 0)
			return false;
	}
	if ((flags & HEADER_AS_OF) != 0)
	{
		command->as_of = paxos_get_uint(&r, 8);
		if (command->as_of == 0)
			return false;
	}
	if ((flags & HEADER_AFTER) != 0)
	{
		command->after = paxos_get_uint(&r, 8);
		if (command->after == 0)
			return false;
	}
	if ((flags & HEADER_CALL) != 0)
		get_call(&r, command);

	switch (kind)
	{
		case PAXOS_COMMAND_KEYED:
			command->kind = PAXOS_COMMAND_KEYED;
			get_keyed(&r, &command->u.keyed, &changes);
			break;
		case PAXOS_COMMAND_LIST:
			command->kind = PAXOS_COMMAND_LIST;
			get_keyed_list(&r, &command->u.list, &changes);
			if (command->u.list.n == 0)
				return false;
			break;
		case PAXOS_COMMAND_TXN:
			if (version < PAXOS_VERSION_TXN)
				return false;
			command->kind = PAXOS_COMMAND_TXN;
			get_keyed_list(&r, &command->u.txn.comparisons, &looks);
			get_keyed_list(&r, &command->u.txn.then_ops, &changes_and_get);
			get_keyed_list(&r, &command->u.txn.else_ops, &changes_and_get);
			break;
		case PAXOS_COMMAND_DDL:
			command->kind = PAXOS_COMMAND_DDL;
			get_ddl(&r, &command->u.ddl);
			break;
		case PAXOS_COMMAND_VERIFY:
			command->kind = PAXOS_COMMAND_VERIFY;
			get_verify(&r, &command->u.verify);
			break;
		case PAXOS_COMMAND_ANALYZE:
			command->kind = PAXOS_COMMAND_ANALYZE;
			get_analyze(&r, &command->u.analyze);
			break;
		case PAXOS_COMMAND_MISSED:
			command->kind = PAXOS_COMMAND_MISSED;
			get_missed(&r, &command->u.missed);
			break;
		case PAXOS_COMMAND_PREPARE:
			command->kind = PAXOS_COMMAND_PREPARE;
			get_prepare(&r, &command->u.prepare);
			break;
		case PAXOS_COMMAND_FINISH:
			command->kind = PAXOS_COMMAND_FINISH;
			get_finish(&r, &command->u.finish);
			break;
		case PAXOS_COMMAND_SERVER:
			command->kind = PAXOS_COMMAND_SERVER;
			get_server(&r, &command->u.server);
			break;
		case PAXOS_COMMAND_SET:
			if (version < PAXOS_VERSION_SETS)
				return false;
			command->kind = PAXOS_COMMAND_SET;
			get_set(&r, &command->u.set, 0);
			if (is_empty_set(&command->u.set, version))
				return false;
			break;
		case PAXOS_COMMAND_PART:
			if (version < PAXOS_VERSION_SETS)
				return false;
			command->kind = PAXOS_COMMAND_PART;
			if ((flags & HEADER_FRAGMENT) != 0)
				get_fragment(&r, &command->u.part);
			else
				get_part(&r, &command->u.part);
			break;
		default:
			return false;
	}
	return !r.bad && r.left == 0;
}
