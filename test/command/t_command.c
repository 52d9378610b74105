/*
 * t_command.c
 *	  What is encoded is decoded to the same; and no bytes whatever make the
 *	  decoders read outside them, or give something that they would not have
 *	  been encoded as.
 *
 * The second half of that is the test of most lines of the decoders: for every
 * cut, for every changed byte and for noise, either the decoder says no or
 * encoding its answer gives the very bytes back.  A range that is not checked,
 * bytes left over, or a flag that is passed over breaks it, or trips a
 * sanitizer.
 */
#include "postgres.h"

#include "postgres_ext.h"

#include "base/settings.h"
#include "base/version.h"
#include "command/command.h"
#include "command/compress.h"
#include "command/kept_value.h"
#include "command/result.h"
#include "server.h"

static int tests = 0;
static int failures = 0;

static void
ok(bool condition, const char *name)
{
	tests++;
	if (!condition)
		failures++;
	printf("%sok %d - %s\n", condition ? "" : "not ", tests, name);
}

static bool
same_text(const char *a, const char *b)
{
	return a == b || (a != NULL && b != NULL && strcmp(a, b) == 0);
}

static PaxosColumn
column(AttrNumber attnum, uint8 op, const char *text)
{
	PaxosColumn c = {attnum, op, text == NULL, (char *) (text == NULL ? "" : text)};

	return c;
}

static PaxosCommand
set_command(void)
{
	PaxosCommand c;
	PaxosWriteSet *w = &c.u.set;

	memset(&c, 0, sizeof(c));
	c.kind = PAXOS_COMMAND_SET;
	w->base = 77;
	w->n_tables = 2;
	w->tables = palloc0(sizeof(PaxosSetTable) * 2);
	w->tables[0].table_id = 65536;
	w->tables[1].table_id = 131072;
	w->snapshot = 66;
	w->tables[0].hold = PAXOS_TABLE_READ | PAXOS_TABLE_CHANGED | PAXOS_TABLE_LOCKED;
	w->tables[1].hold = PAXOS_TABLE_CHANGED | PAXOS_TABLE_EXCLUSIVE;
	w->n_keys[PAXOS_HOLD_NO_KEY_UPDATE] = 3;
	w->keys[PAXOS_HOLD_NO_KEY_UPDATE] = palloc0(sizeof(uint64) * 3);
	w->keys[PAXOS_HOLD_NO_KEY_UPDATE][0] = 1;
	w->keys[PAXOS_HOLD_NO_KEY_UPDATE][1] = UINT64_MAX;
	w->keys[PAXOS_HOLD_NO_KEY_UPDATE][2] = UINT64CONST(0x123456789abcdef0);
	w->n_keys[PAXOS_HOLD_READ] = 1;
	w->keys[PAXOS_HOLD_READ] = palloc0(sizeof(uint64));
	w->keys[PAXOS_HOLD_READ][0] = 5;
	w->n_rows = 3;
	w->rows = palloc0(sizeof(PaxosSetRow) * 3);
	w->rows[0].table = 1;
	w->rows[0].what = PAXOS_ROW_PRESENT;
	w->rows[0].n_key = 1;
	w->rows[0].key = palloc0(sizeof(PaxosColumn));
	w->rows[0].key[0] = column(1, 0, "7");
	w->rows[0].n_row = 3;
	w->rows[0].row = palloc0(sizeof(PaxosColumn) * 3);
	w->rows[0].row[0] = column(1, 0, "7");
	w->rows[0].row[1] = column(2, 0, "seven");
	w->rows[0].row[2] = column(3, 0, NULL);
	w->rows[1].n_key = 1;
	w->rows[1].key = palloc0(sizeof(PaxosColumn));
	w->rows[1].key[0] = column(2, 0, "x");
	w->rows[2].what = PAXOS_ROW_LOCKED + PAXOS_HOLD_UPDATE;
	w->rows[2].n_key = 1;
	w->rows[2].key = palloc0(sizeof(PaxosColumn));
	w->rows[2].key[0] = column(2, 0, "y");
	return c;
}

static bool
same_columns(int n, const PaxosColumn *a, int m, const PaxosColumn *b)
{
	if (n != m)
		return false;
	for (int i = 0; i < n; i++)
	{
		if (a[i].attnum != b[i].attnum || a[i].op != b[i].op || a[i].isnull != b[i].isnull ||
			strcmp(a[i].text, b[i].text) != 0)
			return false;
	}
	return true;
}

static PaxosCommand
keyed_command(void)
{
	static PaxosColumn key[2], row[4], sets[4], conditions[6];
	PaxosCommand c;

	key[0] = column(1, 0, "42");
	key[1] = column(1600, 0, "");
	row[0] = column(1, 0, "42");
	row[1] = column(2, 0, NULL);
	row[2] = column(3, 0, "gr\xc3\xbc\xc3\x9f dich \xf0\x9f\x90\x98");
	row[3] = column(5, 0, "\\x00017f80feff2020ab");
	sets[0] = column(2, PAXOS_SET_ASSIGN, NULL);
	sets[1] = column(3, PAXOS_SET_ADD, "1");
	sets[2] = column(4, PAXOS_SET_SUBTRACT, "-1");
	sets[3] = column(5, PAXOS_SET_ASSIGN, row[3].text);
	for (int i = 0; i < 6; i++)
		conditions[i] = column(i + 1, PAXOS_COND_EQ + i, i % 2 ? NULL : "x");
	memset(&c, 0, sizeof(c));
	c.kind = PAXOS_COMMAND_KEYED;
	c.has_request_id = true;
	for (int i = 0; i < UUID_LEN; i++)
		c.request_id.data[i] = (unsigned char) (i * 17);
	c.request_retention_us = UINT64CONST(0x8123456789ABCDEF);
	c.u.keyed.table_id = INT64CONST(-0x123456789ABCDEF);
	c.u.keyed.verb = PAXOS_VERB_UPSERT;
	c.u.keyed.n_key = 2;
	c.u.keyed.key = key;
	c.u.keyed.n_row = 4;
	c.u.keyed.row = row;
	c.u.keyed.n_sets = 4;
	c.u.keyed.sets = sets;
	c.u.keyed.n_conditions = 6;
	c.u.keyed.conditions = conditions;
	return c;
}

static PaxosCommand
list_command(void)
{
	static PaxosKeyedOp ops[2];
	PaxosCommand c = keyed_command();

	ops[0] = c.u.keyed;
	ops[1] = c.u.keyed;
	ops[0].n_conditions = 0;
	ops[0].as_record = true;
	ops[1].table_id = 65537;
	ops[1].verb = PAXOS_VERB_INSERT_UPDATE;
	c.kind = PAXOS_COMMAND_LIST;
	c.u.list.n = 2;
	c.u.list.ops = ops;
	return c;
}

static PaxosCommand
txn_command(void)
{
	static PaxosKeyedOp guards[2], get;
	PaxosCommand c = list_command();
	PaxosKeyedList list = c.u.list;

	guards[0] = list.ops[0];
	guards[0].verb = PAXOS_VERB_EXISTS;
	guards[1] = list.ops[1];
	guards[1].verb = PAXOS_VERB_ABSENT;
	get = list.ops[1];
	get.verb = PAXOS_VERB_GET;
	c.kind = PAXOS_COMMAND_TXN;
	c.u.txn.comparisons.n = 2;
	c.u.txn.comparisons.ops = guards;
	c.u.txn.then_ops = list;
	c.u.txn.else_ops.n = 1;
	c.u.txn.else_ops.ops = &get;
	return c;
}

static PaxosCommand
ddl_command(void)
{
	static int64 ids[2] = {1, PG_INT64_MAX};
	PaxosCommand c;

	memset(&c, 0, sizeof(c));
	c.kind = PAXOS_COMMAND_DDL;
	c.u.ddl.kind = PAXOS_DDL_DROP_TABLE;
	c.u.ddl.sql = "DROP TABLE a, b";
	c.u.ddl.schema = "public";
	c.u.ddl.owner = "me";
	c.u.ddl.n_tables = 2;
	c.u.ddl.table_ids = ids;
	return c;
}

static PaxosCommandResult
good_result(void)
{
	PaxosCommandResult r;

	memset(&r, 0, sizeof(r));
	r.applied = true;
	r.existed = true;
	r.decided_at = UINT64CONST(0x0102030405060708);
	r.table_id = 7;
	r.previous = "{\"id\":1}";
	return r;
}

static PaxosCommandResult
failed_result(void)
{
	PaxosCommandResult r;

	memset(&r, 0, sizeof(r));
	r.failed = true;
	r.replayed = true;
	r.decided_at = 9;
	r.sqlstate = ERRCODE_UNIQUE_VIOLATION;
	r.message = "100% taken";
	r.detail = "Key (u)=(1) already exists.";
	r.schema_name = "public";
	r.table_name = "t";
	r.column_name = "u";
	r.datatype_name = "d";
	r.constraint_name = "t_u_key";
	return r;
}

/*
 * ---- either no, or the same bytes again ----
 */

static bool decoded;

static bool
command_is_canonical(const char *bytes, Size len)
{
	int format = format_in_use;
	char *exact = palloc(len); /* a byte beyond is out of bounds */
	PaxosCommand c;
	bool result = true;

	memcpy(exact, bytes, len);
	decoded = paxos_command_decode(exact, len, &c);

	/* The encoder cannot write the layouts before format 3. */
	if (decoded && c.version >= 3)
	{
		Size again_len;
		char *again;

		format_in_use = (unsigned char) bytes[0];
		again = paxos_command_encode(&c, &again_len);
		result = again_len == len && memcmp(again, bytes, len) == 0;
		format_in_use = format;
		pfree(again);
	}
	pfree(exact);
	return result;
}

static bool
result_is_canonical(const char *bytes, Size len)
{
	char *exact = palloc(len);
	PaxosCommandResult r;
	bool result = true;

	memcpy(exact, bytes, len);
	decoded = paxos_result_decode(exact, len, &r);
	if (decoded)
	{
		Size again_len;
		char *again = paxos_result_encode(&r, &again_len);

		result = again_len == len && memcmp(again, bytes, len) == 0;
		pfree(again);
	}
	pfree(exact);
	return result;
}

static void
torment(const char *bytes, Size len, bool (*canonical)(const char *, Size), const char *name)
{
	char *copy = palloc(len + 8);
	bool cuts = true;
	bool longer;
	bool changes = true;
	bool noise = true;
	int refused = 0;
	uint64 random = 20;
	char title[200];

	memcpy(copy, bytes, len);
	snprintf(title, sizeof(title), "%s: encoded again it is the same", name);
	ok(canonical(bytes, len) && decoded, title);

	for (Size n = 0; n < len; n++)
	{
		(void) canonical(bytes, n);
		cuts = cuts && !decoded;
	}
	snprintf(title, sizeof(title), "%s: no part of it decodes", name);
	ok(cuts, title);

	memset(copy + len, 0, 8);
	(void) canonical(copy, len + 1);
	longer = decoded;
	snprintf(title, sizeof(title), "%s: nor does it with a byte more", name);
	ok(!longer, title);

	for (Size n = 0; n < len; n++)
	{
		for (int v = 0; v < 256; v++)
		{
			copy[n] = (char) v;
			changes = changes && canonical(copy, len);
			refused += !decoded;
		}
		copy[n] = bytes[n];
	}
	snprintf(title, sizeof(title), "%s: a changed byte is refused or kept", name);
	ok(changes && refused > 0, title);

	for (int round = 0; round < 50000; round++)
	{
		Size n = 1 + px_random(&random) % len;

		for (int i = 1 + (int) (px_random(&random) % 6); i > 0; i--)
			copy[px_random(&random) % n] = (char) px_random(&random);
		noise = noise && canonical(copy, n);
		memcpy(copy, bytes, len);
	}
	snprintf(title, sizeof(title), "%s: so is noise", name);
	ok(noise, title);
	pfree(copy);
}

static bool
refuses(const PaxosCommand *c)
{
	Size len;
	char *bytes = paxos_command_encode(c, &len);
	PaxosCommand back;

	return !paxos_command_decode(bytes, len, &back);
}

static void
test_commands(void)
{
	PaxosCommand c = keyed_command();
	PaxosCommand back;
	Size len;
	char *bytes = paxos_command_encode(&c, &len);

	ok(paxos_command_decode(bytes, len, &back) && back.kind == c.kind && back.has_request_id &&
		   memcmp(&back.request_id, &c.request_id, UUID_LEN) == 0 &&
		   back.request_retention_us == c.request_retention_us &&
		   back.u.keyed.table_id == c.u.keyed.table_id && back.u.keyed.verb == c.u.keyed.verb &&
		   same_columns(2, c.u.keyed.key, back.u.keyed.n_key, back.u.keyed.key) &&
		   same_columns(4, c.u.keyed.row, back.u.keyed.n_row, back.u.keyed.row) &&
		   same_columns(4, c.u.keyed.sets, back.u.keyed.n_sets, back.u.keyed.sets) &&
		   same_columns(6, c.u.keyed.conditions, back.u.keyed.n_conditions,
						back.u.keyed.conditions),
	   "a keyed operation is decoded to what it was");
	torment(bytes, len, command_is_canonical, "keyed operation");

	c = list_command();
	bytes = paxos_command_encode(&c, &len);
	ok(paxos_command_decode(bytes, len, &back) && back.kind == PAXOS_COMMAND_LIST &&
		   back.u.list.n == 2 && back.u.list.ops[0].as_record && !back.u.list.ops[1].as_record &&
		   back.u.list.ops[1].table_id == 65537 &&
		   back.u.list.ops[1].verb == PAXOS_VERB_INSERT_UPDATE &&
		   same_columns(4, c.u.list.ops[1].row, back.u.list.ops[1].n_row, back.u.list.ops[1].row),
	   "several keyed operations are decoded to what they were");
	torment(bytes, len, command_is_canonical, "several keyed operations");
	c.u.list.n = 0;
	ok(refuses(&c), "no operation at all is refused");
	c = list_command();
	c.u.list.ops[1].verb = PAXOS_VERB_GET;
	ok(refuses(&c), "among several operations none only reads");

	c = txn_command();
	bytes = paxos_command_encode(&c, &len);
	ok(paxos_command_decode(bytes, len, &back) && back.kind == PAXOS_COMMAND_TXN &&
		   back.u.txn.comparisons.n == 2 &&
		   back.u.txn.comparisons.ops[0].verb == PAXOS_VERB_EXISTS &&
		   back.u.txn.comparisons.ops[1].verb == PAXOS_VERB_ABSENT && back.u.txn.then_ops.n == 2 &&
		   back.u.txn.then_ops.ops[1].verb == PAXOS_VERB_INSERT_UPDATE &&
		   back.u.txn.else_ops.n == 1 && back.u.txn.else_ops.ops[0].verb == PAXOS_VERB_GET &&
		   same_columns(4, c.u.txn.else_ops.ops[0].row, back.u.txn.else_ops.ops[0].n_row,
						back.u.txn.else_ops.ops[0].row),
	   "a transaction is decoded to what it was");
	torment(bytes, len, command_is_canonical, "transaction");
	c.u.txn.comparisons.ops[1].verb = PAXOS_VERB_HOLDS;
	ok(!refuses(&c), "a guard may be a condition on a lock");
	c.u.txn.comparisons.ops[1].verb = PAXOS_VERB_GET;
	ok(refuses(&c), "a guard that is none is refused");
	c = txn_command();
	c.u.txn.then_ops.ops[0].verb = PAXOS_VERB_ABSENT;
	ok(refuses(&c), "a guard among the operations is refused");
	c = txn_command();
	c.u.txn.comparisons.n = c.u.txn.then_ops.n = c.u.txn.else_ops.n = 0;
	bytes = paxos_command_encode(&c, &len);
	ok(paxos_command_decode(bytes, len, &back) && back.u.txn.comparisons.n == 0 &&
		   back.u.txn.then_ops.n == 0 && back.u.txn.else_ops.n == 0,
	   "the lists of a transaction may be empty");

	c = ddl_command();
	bytes = paxos_command_encode(&c, &len);
	ok(paxos_command_decode(bytes, len, &back) && back.kind == c.kind && !back.has_request_id &&
		   back.u.ddl.kind == c.u.ddl.kind && same_text(back.u.ddl.sql, c.u.ddl.sql) &&
		   same_text(back.u.ddl.schema, c.u.ddl.schema) &&
		   same_text(back.u.ddl.owner, c.u.ddl.owner) && back.u.ddl.n_tables == 2 &&
		   memcmp(back.u.ddl.table_ids, c.u.ddl.table_ids, sizeof(int64) * 2) == 0,
	   "a DDL statement is decoded to what it was");
	torment(bytes, len, command_is_canonical, "DDL statement");

	memset(&back, 0, sizeof(back));
	memset(&c, 0, sizeof(c));
	c.kind = PAXOS_COMMAND_VERIFY;
	c.u.verify.table_id = 65537;
	bytes = paxos_command_encode(&c, &len);
	ok(paxos_command_decode(bytes, len, &back) && back.kind == PAXOS_COMMAND_VERIFY &&
		   back.u.verify.table_id == 65537,
	   "a verification is decoded to what it was");
	torment(bytes, len, command_is_canonical, "verification");

	c = (PaxosCommand){.kind = PAXOS_COMMAND_ANALYZE};
	c.u.analyze = (PaxosAnalyzeOp){2, (char *[]){"public", "sale", "shop", "item"}};
	bytes = paxos_command_encode(&c, &len);
	ok(format_in_use < PAXOS_VERSION_1_3
		   ? refuses(&c)
		   : paxos_command_decode(bytes, len, &back) && back.kind == PAXOS_COMMAND_ANALYZE &&
				 back.u.analyze.n_tables == 2 && same_text(back.u.analyze.names[3], "item"),
	   "from format 5 on, an ANALYZE is decoded to what it was");
	if (format_in_use >= PAXOS_VERSION_1_3)
		torment(bytes, len, command_is_canonical, "ANALYZE");

	c = (PaxosCommand){.kind = PAXOS_COMMAND_MISSED, .as_of = 40};
	c.u.missed = (PaxosMissedOp){41, 2, (PaxosMissingMember[]){{2, false}, {65535, true}}};
	bytes = paxos_command_encode(&c, &len);
	ok(format_in_use < PAXOS_VERSION_1_4
		   ? refuses(&c)
		   : paxos_command_decode(bytes, len, &back) && back.as_of == 40 &&
				 back.u.missed.slot == 41 && back.u.missed.n_members == 2 &&
				 back.u.missed.members[1].node == 65535 && back.u.missed.members[1].announced,
	   "from format 6 on, missed DDL and a condition are decoded to what they were");
	if (format_in_use >= PAXOS_VERSION_1_4)
		torment(bytes, len, command_is_canonical, "missed DDL");

	if (format_in_use >= PAXOS_VERSION_1_4)
	{
		c = (PaxosCommand){.kind = PAXOS_COMMAND_SERVER};
		c.u.server =
			(PaxosServerOp){PAXOS_SERVER_ORDER, 5, "shop", "", true, -1, 8, 1, (uint64[]){6, 7}};
		bytes = paxos_command_encode(&c, &len);
		ok(paxos_command_decode(bytes, len, &back) && back.u.server.connection_limit == -1 &&
			   strcmp(back.u.server.name, "shop") == 0 && back.u.server.awaited[1] == 7,
		   "a step of the server is decoded to what it was");
		torment(bytes, len, command_is_canonical, "step of the server");

		c = set_command();
		c.kind = PAXOS_COMMAND_PREPARE;
		c.u.prepare.as = &(PaxosPreparation){"gid", "ada", 3, 4, 1, (int64[]){9}};
		bytes = paxos_command_encode(&c, &len);
		ok(paxos_command_decode(bytes, len, &back) && back.u.prepare.set.n_rows == 3 &&
			   strcmp(back.u.prepare.as->gid, "gid") == 0 && back.u.prepare.as->tables[0] == 9,
		   "so is PREPARE");
		torment(bytes, len, command_is_canonical, "PREPARE");

		c = (PaxosCommand){
			.kind = PAXOS_COMMAND_FINISH, .after = 12, .u.finish = {"gid", 11, true}};
		bytes = paxos_command_encode(&c, &len);
		ok(paxos_command_decode(bytes, len, &back) && back.after == 12 &&
			   back.u.finish.prepared_at == 11 && back.u.finish.commits && !back.u.finish.has_ddl,
		   "and FINISH, with a stamp");
		torment(bytes, len, command_is_canonical, "FINISH");
	}

	c = set_command();
	bytes = paxos_command_encode(&c, &len);
	ok(paxos_command_decode(bytes, len, &back) && back.kind == PAXOS_COMMAND_SET &&
		   back.u.set.base == 77 && back.u.set.n_tables == 2 && back.u.set.snapshot == 66 &&
		   back.u.set.tables[1].table_id == 131072 &&
		   back.u.set.tables[1].hold == c.u.set.tables[1].hold &&
		   back.u.set.n_keys[PAXOS_HOLD_SHARE] == 0 &&
		   back.u.set.n_keys[PAXOS_HOLD_NO_KEY_UPDATE] == 3 &&
		   back.u.set.keys[PAXOS_HOLD_NO_KEY_UPDATE][2] ==
			   c.u.set.keys[PAXOS_HOLD_NO_KEY_UPDATE][2] &&
		   back.u.set.n_keys[PAXOS_HOLD_READ] == 1 && back.u.set.keys[PAXOS_HOLD_READ][0] == 5 &&
		   back.u.set.n_rows == 3 && back.u.set.rows[0].table == 1 &&
		   back.u.set.rows[0].what == PAXOS_ROW_PRESENT &&
		   same_columns(1, c.u.set.rows[0].key, back.u.set.rows[0].n_key, back.u.set.rows[0].key) &&
		   same_columns(3, c.u.set.rows[0].row, back.u.set.rows[0].n_row, back.u.set.rows[0].row) &&
		   back.u.set.rows[1].what == PAXOS_ROW_GONE && back.u.set.rows[1].n_row == 0 &&
		   back.u.set.rows[2].what == PAXOS_ROW_LOCKED + PAXOS_HOLD_UPDATE,
	   "a write set is decoded to what it was");
	torment(bytes, len, command_is_canonical, "write set");
	c = set_command();
	c.u.set.tables[0].hold = 0;
	ok(refuses(&c), "a table that has no part in a write set is refused");
	c = set_command();
	c.u.set.tables[0].hold = PAXOS_TABLE_READ | PAXOS_TABLE_LOCKED;
	ok(refuses(&c), "a changed row of a table that was not changed is refused");
	c = set_command();
	c.u.set.tables[0].hold = PAXOS_TABLE_CHANGED;
	ok(refuses(&c), "a locked row of a table of which none was locked is refused");
	c = set_command();
	c.u.set.rows[2].what = PAXOS_ROW_LOCKED + PAXOS_HOLD_READ;
	ok(refuses(&c), "a lock that there is not is refused");
	c = set_command();
	c.u.set.rows[0].table = 2;
	ok(refuses(&c), "a row of a table that is not named is refused");
	c = set_command();
	c.u.set.rows[1].what = PAXOS_ROW_PRESENT;
	ok(refuses(&c), "a row that is there but has no columns is refused");
	c = set_command();
	c.u.set.rows[1].n_key = 0;
	ok(refuses(&c), "a row without a key is refused");
	c = set_command();
	c.u.set.rows[0].row[2].op = PAXOS_VALUE_KEPT;
	bytes = paxos_command_encode(&c, &len);
	ok(format_in_use < PAXOS_VERSION_1_3
		   ? refuses(&c)
		   : paxos_command_decode(bytes, len, &back) && paxos_row_keeps_values(&back.u.set.rows[0]),
	   "from format 5 on, a row can keep a value");
	c.u.set.rows[0].fate = PAXOS_FATE_DELETED;
	ok(refuses(&c), "but not that of a deleted row");
	c = set_command();
	c.u.set.rows[0].row[1].op = PAXOS_VALUE_KEPT;
	ok(refuses(&c), "a kept value with a text is refused");

	c = set_command();
	c.u.set.rows[0].new_version = 5;
	ok(refuses(&c), "a version's name is refused in a table that is not in order");
	c.u.set.tables[1].hold |= PAXOS_TABLE_IN_ORDER;
	bytes = paxos_command_encode(&c, &len);
	ok(format_in_use < PAXOS_VERSION_1_3
		   ? refuses(&c)
		   : paxos_command_decode(bytes, len, &back) && back.u.set.rows[0].new_version == 5 &&
				 back.u.set.rows[0].what == PAXOS_ROW_PRESENT,
	   "and kept in one that is");
	c = set_command();
	c.u.set.rows[0].what = PAXOS_ROW_FEED_PRESENT;
	ok(refuses(&c), "a row for a feed is refused in a table that is not in order");
	c.u.set.rows[0].what = PAXOS_ROW_MESSAGE;
	ok(refuses(&c), "a message with a table is refused");
	c.u.set.rows[0].table = PAXOS_NO_TABLE;
	c.u.set.rows[0].n_key = 0;
	c.u.set.rows[0].n_row = PAXOS_MESSAGE_COLUMNS;
	bytes = paxos_command_encode(&c, &len);
	ok(format_in_use < PAXOS_VERSION_1_3 ? refuses(&c)
										 : paxos_command_decode(bytes, len, &back) &&
											   back.u.set.rows[0].what == PAXOS_ROW_MESSAGE,
	   "a message is a row without a table");
	c.u.set.rows[0].n_row--;
	ok(refuses(&c), "one that lacks a column is refused");

	c = keyed_command();
	c.u.keyed.n_key = 0;
	ok(refuses(&c), "an operation without a key is refused");
	c = keyed_command();
	c.u.keyed.key[0].attnum = 0;
	ok(refuses(&c), "column 0 is refused");
	c = keyed_command();
	c.u.keyed.key[0].attnum = -1;
	ok(refuses(&c), "a system column is refused");
	c = keyed_command();
	c.u.keyed.key[0].attnum = 1601;
	ok(refuses(&c), "a column no table can have is refused");
	c = keyed_command();
	c.u.keyed.row[0].op = PAXOS_VALUE_EXPRESSION + 1;
	ok(refuses(&c), "an operator in a row is refused");
	c = keyed_command();
	c.u.keyed.sets[0].op = PAXOS_SET_EXPRESSION + 1;
	ok(refuses(&c), "an unknown operator of a set is refused");
	c = keyed_command();
	c.u.keyed.conditions[0].op = 0;
	ok(refuses(&c), "a condition without operator is refused");
	c = keyed_command();
	c.u.keyed.row[2].text = "\xc3";
	ok(refuses(&c), "text that ends within a character is refused");
	c = ddl_command();
	c.u.ddl.owner = NULL;
	ok(refuses(&c), "a statement without owner is refused");
}

/* A value as a new row has it and as an old one is to get it; and one of bytes. */
static void
test_compact(void)
{
	static char text[2000], bytes[2003];
	PaxosColumn row[2], sets[2];
	PaxosCommand c = keyed_command();
	PaxosCommand back;
	Size len;
	char *encoded;

	memset(text, 'x', sizeof(text) - 1);
	memset(bytes, 'a', sizeof(bytes) - 1);
	bytes[0] = '\\';
	bytes[1] = 'x';
	row[0] = column(2, 0, text);
	row[1] = column(3, 0, bytes);
	sets[0] = column(2, PAXOS_SET_ASSIGN, text);
	sets[1] = column(3, PAXOS_SET_ASSIGN, bytes);
	c.u.keyed.n_row = c.u.keyed.n_sets = 2;
	c.u.keyed.row = row;
	c.u.keyed.sets = sets;
	format_in_use = 3;
	encoded = paxos_command_encode(&c, &len);
	ok(len < 3300 && paxos_command_text_bytes(bytes) == 1004 &&
		   paxos_command_text_bytes(text) == 1999,
	   "format 3 says it once, and bytes as bytes");
	ok(paxos_command_decode(encoded, len, &back) &&
		   same_columns(2, row, back.u.keyed.n_row, back.u.keyed.row) &&
		   same_columns(2, sets, back.u.keyed.n_sets, back.u.keyed.sets),
	   "and means the same");
	bytes[5] = 'A';
	ok(paxos_command_text_bytes(bytes) == 2002, "other text that begins so stays text");
}

/* Outcomes known of values, in place of comparisons that nodes would decide differently. */
static void
test_known(void)
{
	static const char digest[] =
		"\\xe3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
	PaxosColumn conditions[2], known[5];
	PaxosCommand c = keyed_command();
	PaxosCommand back;
	Size len;
	char *bytes;

	conditions[0] = column(2, PAXOS_COND_LT, "m");
	conditions[1] = column(3, PAXOS_COND_EQ, "7");
	known[0] = conditions[1];
	known[1] = column(2, PAXOS_COND_KNOWN_TRUE, digest);
	known[2] = column(2, PAXOS_COND_KNOWN_FALSE, "other");
	known[3] = column(2, PAXOS_COND_KNOWN_FALSE, NULL);
	known[4] = column(5, PAXOS_COND_KNOWN_TRUE, NULL);
	c.u.keyed.n_conditions = 2;
	c.u.keyed.conditions = conditions;
	c.u.keyed.n_known = 5;
	c.u.keyed.known = known;
	format_in_use = 3;
	bytes = paxos_command_encode(&c, &len);
	ok(paxos_command_decode(bytes, len, &back) && back.u.keyed.known == NULL &&
		   same_columns(5, known, back.u.keyed.n_conditions, back.u.keyed.conditions),
	   "format 3 has what is known instead");
	torment(bytes, len, command_is_canonical, "what is known");

	c.u.keyed.n_known = 3;
	ok(refuses(&c), "a group without its null is refused at the end");
	c.u.keyed.n_known = 5;
	known[3] = conditions[1];
	ok(refuses(&c), "and before another condition");
	known[3] = column(4, PAXOS_COND_KNOWN_FALSE, NULL);
	ok(refuses(&c), "and before another column's");
}

/* Values that are given at the slot: in the row that is inserted, and its key. */
static void
test_given_at_slot(void)
{
	PaxosColumn key[1], row[2], sets[1];
	PaxosCommand c = keyed_command();
	PaxosCommand back;
	Size len;
	char *bytes;

	key[0] = row[0] = column(1, PAXOS_VALUE_EXPRESSION, "p");
	row[1] = column(2, PAXOS_VALUE_GIVEN, "p");
	sets[0] = column(2, PAXOS_SET_EXPRESSION, "p");
	c.u.keyed.n_key = 1;
	c.u.keyed.key = key;
	c.u.keyed.n_row = 2;
	c.u.keyed.row = row;
	c.u.keyed.n_sets = 1;
	c.u.keyed.sets = sets;
	bytes = paxos_command_encode(&c, &len);
	ok(paxos_command_decode(bytes, len, &back) &&
		   same_columns(1, key, back.u.keyed.n_key, back.u.keyed.key) &&
		   same_columns(2, row, back.u.keyed.n_row, back.u.keyed.row) &&
		   same_columns(1, sets, back.u.keyed.n_sets, back.u.keyed.sets),
	   "format 3 has values that are given at the slot");
	torment(bytes, len, command_is_canonical, "values given at the slot");
	row[0].op = PAXOS_VALUE_GIVEN;
	ok(!refuses(&c), "a key of a row to insert may be given at the slot");
	c.u.keyed.verb = PAXOS_VERB_UPDATE;
	ok(refuses(&c), "that of one to find may not");
}

static void
test_notifications(void)
{
	PaxosCommand set = set_command();
	PaxosNotification said[] = {{"jobs", ""}, {"x", "payload"}};
	char channel[PAXOS_MAX_CHANNEL + 2];
	char payload[PAXOS_MAX_PAYLOAD + 2];
	PaxosCommand back;
	Size len;
	char *bytes;

	set.u.set.n_notifications = 2;
	set.u.set.notifications = said;
	format_in_use = 3;
	bytes = paxos_command_encode(&set, &len);
	ok(paxos_command_decode(bytes, len, &back) && back.u.set.n_notifications == 2 &&
		   same_text(back.u.set.notifications[0].channel, "jobs") &&
		   same_text(back.u.set.notifications[0].payload, "") &&
		   same_text(back.u.set.notifications[1].payload, "payload"),
	   "format 3 does");
	torment(bytes, len, command_is_canonical, "write set with notifications");

	memset(channel, 'c', sizeof(channel));
	memset(payload, 'p', sizeof(payload));
	channel[PAXOS_MAX_CHANNEL] = payload[PAXOS_MAX_PAYLOAD] = '\0';
	said[1] = (PaxosNotification){channel, payload};
	ok(!refuses(&set), "the longest channel and payload");
	channel[PAXOS_MAX_CHANNEL] = 'c';
	channel[PAXOS_MAX_CHANNEL + 1] = '\0';
	ok(refuses(&set), "a longer channel is refused");
	said[1].channel = "";
	ok(refuses(&set), "so is none");
	said[1].channel = "x";
	payload[PAXOS_MAX_PAYLOAD] = 'p';
	payload[PAXOS_MAX_PAYLOAD + 1] = '\0';
	ok(refuses(&set), "and a payload that no row has room for");

	set = set_command();
	set.u.set.n_parts = set.u.set.parts_of = 2;
	set.u.set.first_notifying = 1;
	ok(refuses(&set), "notifications in parts have an end");
	set.u.set.last_notifying = 2;
	ok(!refuses(&set), "and there they may be");
	set.u.set.last_notifying = 3;
	ok(refuses(&set), "if there are so many parts");

	set = (PaxosCommand){.kind = PAXOS_COMMAND_SET};
	set.u.set.n_notifications = 1;
	set.u.set.notifications = said;
	ok(refuses(&set), "format 3 refuses a set that only notifies");
}

/* Definitions and rows in turn, which format 2 cannot say. */
static void
test_steps(void)
{
	PaxosCommand set = set_command();
	PaxosCommand ddl = ddl_command();
	PaxosCommand rows = set_command();
	PaxosSetStep steps[3];
	PaxosCommand back;
	Size len;
	char *bytes;

	memset(steps, 0, sizeof(steps));
	steps[0].defines = steps[2].defines = true;
	steps[0].ddl = steps[2].ddl = ddl.u.ddl;
	steps[1].rows = rows.u.set;
	set.u.set.n_steps = 3;
	set.u.set.steps = steps;
	bytes = paxos_command_encode(&set, &len);
	ok(paxos_command_decode(bytes, len, &back) && back.version == 3 && back.u.set.n_steps == 3 &&
		   back.u.set.steps[0].defines && back.u.set.steps[0].ddl.n_tables == 2 &&
		   same_text(back.u.set.steps[2].ddl.sql, ddl.u.ddl.sql) && !back.u.set.steps[1].defines &&
		   back.u.set.steps[1].rows.n_tables == 2 && back.u.set.steps[1].rows.n_rows == 3 &&
		   back.u.set.n_rows == 3,
	   "the steps of a write set are decoded to what they were");
	torment(bytes, len, command_is_canonical, "write set with steps");
	steps[2].ddl.kind = PAXOS_DDL_CREATE_TABLE;
	steps[2].ddl.flags = PAXOS_DDL_ROWS;
	steps[2].ddl.parts_of = steps[2].ddl.n_parts = 1;
	ok(refuses(&set), "a step whose rows came before is refused");
	steps[2] = steps[0];
	set.kind = PAXOS_COMMAND_PART;
	set.u.part.body = rows.u.set;
	set.u.part.set = set.u.part.number = 1;
	set.u.part.body.parts_of = set.u.part.body.n_parts = 0;
	ok(!refuses(&set), "a part is not");
	set.u.part.number = 3;
	set.u.part.body.n_steps = 2;
	set.u.part.body.steps = steps;
	memset(&steps[1].rows, 0, sizeof(steps[1].rows));
	steps[1].rows.first_part = 1;
	steps[1].rows.n_parts = 2;
	bytes = paxos_command_encode(&set, &len);
	ok(paxos_command_decode(bytes, len, &back) && back.u.part.body.n_steps == 2 &&
		   back.u.part.body.steps[1].rows.first_part == 1 &&
		   back.u.part.body.steps[1].rows.n_parts == 2,
	   "nor one with steps, whose rows are in parts before it");
	torment(bytes, len, command_is_canonical, "part with steps");
	set.u.part.number = 2;
	ok(refuses(&set), "they cannot be in itself");
	set = set_command();
	set.u.set.n_parts = set.u.set.parts_of = 2;
	ok(!refuses(&set), "rows may be in the set although parts have come");
	set.u.set.first_part = 2;
	ok(refuses(&set), "but not here and there");
	set.u.set.n_rows = 0;
	ok(!refuses(&set), "they may be in the parts");
	set.u.set.first_part = 3;
	ok(refuses(&set), "of which there must be so many");
	set.u.set.first_part = 0;
	set.u.set.first_steps = 1;
	ok(refuses(&set), "steps in parts have an end");
	set.u.set.last_steps = 2;
	ok(!refuses(&set), "and there they may be");
	set.u.set.last_steps = 3;
	ok(refuses(&set), "if there are so many");
	set = set_command();
	set.u.set.tables[0].hold |= PAXOS_TABLE_HELD;
	ok(!refuses(&set), "a table may be held");
}

static void
test_parts(void)
{
	PaxosResultPart parts[2] = {{0, true, false, NULL, "(1,a)"}, {0, false, true, "(2,b)", NULL}};
	PaxosCommandResult r = good_result();
	PaxosCommandResult back;
	Size len;
	char *bytes;

	r.n_parts = 2;
	r.parts = parts;
	bytes = paxos_result_encode(&r, &len);
	ok(paxos_result_decode(bytes, len, &back) && back.n_parts == 2 && back.parts[0].applied &&
		   !back.parts[0].existed && same_text(back.parts[0].current, "(1,a)") &&
		   back.parts[0].previous == NULL && !back.parts[1].applied && back.parts[1].existed &&
		   same_text(back.parts[1].previous, "(2,b)"),
	   "the parts of a result are decoded to what they were");
	torment(bytes, len, result_is_canonical, "result in parts");

	parts[0].table_id = 1;
	parts[1].table_id = 65537;
	bytes = paxos_result_encode(&r, &len);
	ok(paxos_result_decode(bytes, len, &back) && back.n_parts == 2 && back.parts[0].table_id == 1 &&
		   back.parts[1].table_id == 65537 && same_text(back.parts[1].previous, "(2,b)"),
	   "parts of several tables, too");
	torment(bytes, len, result_is_canonical, "result in parts of several tables");
}

static void
test_fragments(void)
{
	PaxosCommand command = {.kind = PAXOS_COMMAND_PART};
	PaxosSetPart *part = &command.u.part;
	PaxosCommand back;
	char *bytes;
	Size len;

	*part = (PaxosSetPart){
		.set = 9, .number = 5, .fragment = "a\0b", .fragment_len = 3, .first_fragment = 4};
	if (format_in_use < PAXOS_VERSION_1_2)
	{
		ok(refuses(&command), "older formats have no fragments");
		return;
	}
	bytes = paxos_command_encode(&command, &len);
	ok(paxos_command_decode(bytes, len, &back) && back.u.part.number == 5 &&
		   back.u.part.first_fragment == 4 && back.u.part.fragment_len == 3 &&
		   memcmp(back.u.part.fragment, part->fragment, 3) == 0 && back.u.part.body.n_rows == 0,
	   "a fragment is decoded to what it was");
	torment(bytes, len, command_is_canonical, "fragment");
	part->first_fragment = 5;
	ok(refuses(&command), "the first fragment comes before the last");
	part->first_fragment = 0;
	part->fragment_len = 0;
	ok(refuses(&command), "a fragment is not empty");
}

static void
test_results(void)
{
	PaxosCommandResult r = good_result();
	PaxosCommandResult back;
	Size len;
	char *bytes = paxos_result_encode(&r, &len);
	jmp_buf jump;

	ok(paxos_result_decode(bytes, len, &back) && !back.failed && back.applied && back.existed &&
		   !back.replayed && back.decided_at == r.decided_at && back.table_id == r.table_id &&
		   same_text(back.previous, r.previous) && back.current == NULL,
	   "a result is decoded to what it was");
	torment(bytes, len, result_is_canonical, "result");

	r = failed_result();
	bytes = paxos_result_encode(&r, &len);
	ok(paxos_result_decode(bytes, len, &back) && back.failed && back.replayed && !back.applied &&
		   back.sqlstate == r.sqlstate && same_text(back.message, r.message) &&
		   same_text(back.detail, r.detail) && back.hint == NULL &&
		   same_text(back.schema_name, r.schema_name) && same_text(back.table_name, r.table_name) &&
		   same_text(back.column_name, r.column_name) &&
		   same_text(back.datatype_name, r.datatype_name) &&
		   same_text(back.constraint_name, r.constraint_name),
	   "a failure is decoded to what it was");
	torment(bytes, len, result_is_canonical, "failure");

	raised_jump = &jump;
	if (setjmp(jump) == 0)
		paxos_result_raise(&back);
	raised_jump = NULL;
	ok(raised.sqlstate == ERRCODE_UNIQUE_VIOLATION && same_text(raised.message, "100% taken") &&
		   same_text(raised.detail, "Key (u)=(1) already exists.") && raised.hint == NULL &&
		   same_text(raised.generic[PG_DIAG_SCHEMA_NAME], "public") &&
		   same_text(raised.generic[PG_DIAG_TABLE_NAME], "t") &&
		   same_text(raised.generic[PG_DIAG_COLUMN_NAME], "u") &&
		   same_text(raised.generic[PG_DIAG_DATATYPE_NAME], "d") &&
		   same_text(raised.generic[PG_DIAG_CONSTRAINT_NAME], "t_u_key"),
	   "and raised with every field");
}

static void
check_recorded(PaxosCommand expected, const char *hex, const char *name)
{
	Size len = strlen(hex) / 2;
	char *bytes = palloc(len);
	PaxosCommand back;
	Size expected_len;
	Size back_len;
	char *expected_bytes = paxos_command_encode(&expected, &expected_len);
	char *back_bytes;

	for (Size i = 0; i < len; i++)
		bytes[i] = (char) strtol((char[]){hex[2 * i], hex[2 * i + 1], '\0'}, NULL, 16);
	back_bytes =
		paxos_command_decode(bytes, len, &back) ? paxos_command_encode(&back, &back_len) : NULL;
	ok(back_bytes != NULL && back.version == 2 && back_len == expected_len &&
		   memcmp(back_bytes, expected_bytes, back_len) == 0,
	   name);
	torment(bytes, len, command_is_canonical, name);
}

/* Commands in the format of release 1.0, which repeats texts, and has no steps. */
static void
test_format_2(void)
{
	static const char keyed[] =
		"02010100112233445566778899aabbccddeeffefcdab89674523811132547698badcfe000000000402000100"
		"00020000003432400600000000000400010000020000003432020000ffffffff030000100000006772c3bcc3"
		"9f206469636820f09f9098050000140000005c783030303137663830666566663230323061620400020001ff"
		"ffffff0300020100000031040003020000002d31050001140000005c78303030313766383066656666323032"
		"30616206000100010100000078020002ffffffff0300030100000078040004ffffffff050005010000007806"
		"0006ffffffff";
	static const char set[] =
		"0205004d00000000000000420000000000000000000000000000000000000002000000010000000000070000"
		"0002000000000012000000000000000000030000000100000000000000fffffffffffffffff0debc9a785634"
		"1200000000010000000500000000000000030000000100010100010000010000003703000100000100000037"
		"02000005000000736576656e030000ffffffff00000001000200000100000078000000000501000200000100"
		"0000790000";

	check_recorded(keyed_command(), keyed, "keyed operation of format 2");
	check_recorded(set_command(), set, "write set of format 2");
}

/* Kinds of definitions that version 2 has not. */
static void
test_new_definitions(void)
{
	PaxosCommand c = ddl_command();
	PaxosCommand back;
	Size len;
	char *bytes;

	c.u.ddl.kind = PAXOS_DDL_RAISE;
	bytes = paxos_command_encode(&c, &len);
	ok(paxos_command_decode(bytes, len, &back) && back.u.ddl.kind == PAXOS_DDL_RAISE,
	   "a definition of a kind of version 3 is decoded to what it was");
	torment(bytes, len, command_is_canonical, "definition of version 3");
	c.u.ddl.kind = PAXOS_DDL_RECORD + 1;
	ok(refuses(&c), "one of a kind that there is not is refused");
	format_in_use = 2;
	c.u.ddl.kind = PAXOS_DDL_ALTER_KEYS;
	ok(refuses(&c), "one of a kind of version 3 is refused in format 2");
	format_in_use = paxos_protocol_max;
}

/* A large value: what it says, and what becomes of damage. */
static void
test_packed(void)
{
	static char value[10001];
	PaxosCommand c = keyed_command();
	PaxosCommand back;
	Size len;
	Size packed_len;
	Size again;
	char *bytes;
	const char *packed;
	char *damaged;
	bool good = true;

	ok(paxos_command_pack(paxos_command_encode(&c, &len), &len) != NULL &&
		   !paxos_command_is_packed(paxos_command_encode(&c, &len), len),
	   "a short command is not packed");
	memset(value, 'v', sizeof(value) - 1);
	c.u.keyed.row[0].text = value;
	bytes = paxos_command_encode(&c, &len);
	packed_len = len;
	packed = paxos_command_pack(bytes, &packed_len);
	ok(paxos_command_is_packed(packed, packed_len) && packed_len < len / 4, "a large one is");
	ok(paxos_command_decode(packed, packed_len, &back) &&
		   same_text(back.u.keyed.row[0].text, value) && back.version == paxos_protocol_max,
	   "and decoded to what it was");
	again = packed_len;
	ok(paxos_command_pack(packed, &again) == packed && again == packed_len, "once");
	damaged = palloc(packed_len);
	for (Size i = 0; i < packed_len; i++)
	{
		memcpy(damaged, packed, packed_len);
		damaged[i] ^= 0x55;
		(void) paxos_command_decode(damaged, packed_len, &back);
		good = good && !paxos_command_decode(packed, i, &back);
	}
	ok(good, "one that is cut off is refused");

	again = len;
	paxos_compression = PAXOS_COMPRESSION_OFF;
	ok(paxos_command_pack(bytes, &again) == bytes, "none is packed where that is switched off");
	paxos_compression = PAXOS_COMPRESSION_LZ4;
}

int
main(void)
{
	for (format_in_use = 3; format_in_use <= paxos_protocol_max; format_in_use++)
	{
		test_commands();
		test_fragments();
	}
	format_in_use = paxos_protocol_max;
	test_format_2();
	test_compact();
	test_known();
	test_given_at_slot();
	test_steps();
	test_notifications();
	test_new_definitions();
	test_results();
	test_parts();
	test_packed();
	printf("1..%d\n", tests);
	return failures == 0 ? 0 : 1;
}
