/*
 * expire_rows.c
 *	  The statements with which a sweeper deletes expired rows, and keys of paxos.kv.
 *
 * Rows are first locked, and then deleted by a statement that tests their time again.  One statement would not do: having waited for
 * a writer of a key, it would judge the new value by the old row of paxos.kv_expiry.  A writer on another node conflicts with the
 * deletion like with any other.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_type.h"
#include "commands/policy.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"

#include "base/error.h"
#include "base/own_objects.h"
#include "leases/expire_rows.h"
#include "tables/table.h"

#define KEYS_WHERE(condition) "key IN (SELECT key FROM paxos.kv_expiry WHERE " condition ")"

/* Rows are named by two arrays, because partitions have the same places. */
#define LIST_ROWS(query) \
	"SELECT array_agg(tableoid), array_agg(ctid), count(*) FROM (SELECT tableoid, ctid " query ") r"
#define FROM_LISTED \
	"FROM %s WHERE %s AND ctid = ANY ($2) AND (tableoid, ctid) IN (SELECT * FROM unnest($1, $2))"

bool
paxos_restore_is_running(void)
{
	int nest_level;
	bool runs;

	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	nest_level = paxos_secure_search_path();
	SPI_connect();
	runs = paxos_sweeper_execute("SELECT FROM paxos.stat_activity WHERE application_name = "
								 "'pg_restore' AND datname = current_database()",
								 0, NULL, NULL) > 0;
	SPI_finish();
	AtEOXact_GUC(true, nest_level);
	PopActiveSnapshot();
	CommitTransactionCommand();
	return runs;
}

/* Executes a LIST_ROWS query, which may use 'rows', and replaces them.  Returns their number. */
static int64
list_rows(const char *sql, int n_arguments, Oid *types, Datum *rows)
{
	Datum values[3];
	bool nulls[3];

	(void) paxos_sweeper_execute(sql, n_arguments, types, rows);
	heap_deform_tuple(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, values, nulls);
	memcpy(rows, values, 2 * sizeof(Datum));
	return DatumGetInt64(values[2]);
}

static void
delete_batch(PaxosExpiryPass *pass)
{
	bool is_kv = paxos_table_id(pass->table) == PAXOS_KV_EXPIRY_TABLE_ID;
	const char *table = is_kv ? "paxos.kv" : paxos_qualified_name(pass->table);
	const char *is_due = is_kv ? KEYS_WHERE("expires <= now()")
							   : psprintf("%s OPERATOR(pg_catalog.<=) now()",
										  quote_identifier(NameStr(pass->column)));
	const char *from_listed = psprintf(FROM_LISTED, table, is_due);
	Oid types[] = {OIDARRAYOID, TIDARRAYOID};
	Datum rows[2];
	int64 found = list_rows(psprintf(LIST_ROWS("FROM %s WHERE %s OFFSET " INT64_FORMAT " LIMIT %d"),
									 table, is_due, pass->passed, pass->batch),
							0, NULL, rows);
	int64 locked = found == 0
					   ? 0
					   : list_rows(psprintf(LIST_ROWS("%s FOR UPDATE SKIP LOCKED"), from_listed), 2,
								   types, rows);
	int64 deleted =
		locked == 0 ? 0 : paxos_sweeper_execute(psprintf("DELETE %s", from_listed), 2, types, rows);

	/* A BEFORE trigger may skip the deletion, if it changes the row instead. */
	if (deleted < locked &&
		paxos_sweeper_execute(psprintf("SELECT %s", from_listed), 2, types, rows) > 0)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("triggers have kept expired rows of table %s", table)));
	pass->passed += found - deleted;
	pass->has_deleted |= deleted > 0;
	pass->is_over = found < pass->batch;
}

Oid
paxos_expiry_policy(Oid table)
{
	return get_relation_policy_oid(table, "paxos_expiry", true);
}

/* Since the pass has begun, the table may have got another owner, or another rule of expiry, or none. */
void
paxos_expire_batch(PaxosExpiryPass *pass)
{
	LockRelationOid(pass->table, AccessShareLock);
	if (paxos_expiry_policy(pass->table) == pass->policy && get_rel_relkind(pass->table) != '\0' &&
		paxos_ddl_owner_of(pass->table) == GetUserId())
		delete_batch(pass);
	else
		pass->is_over = true;
}

void
paxos_expire_keys_of(Datum sessions)
{
	Oid type = INT8ARRAYOID;

	(void) paxos_sweeper_execute(
		"SELECT FROM paxos.kv WHERE " KEYS_WHERE("session = ANY ($1)") " FOR UPDATE", 1, &type,
		&sessions);
	(void) paxos_sweeper_execute("DELETE FROM paxos.kv WHERE " KEYS_WHERE("session = ANY ($1)"), 1,
								 &type, &sessions);
}
