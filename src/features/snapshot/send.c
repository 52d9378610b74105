/*
 * send.c
 *	  Giving a snapshot: this node's consensus tables and what goes with them, as
 *	  they are at one slot, to a member whose log has a hole that no log can fill
 *	  (protocol.md § 8).
 *
 * Owns: paxos.snapshot_open(), snapshot_parts() and snapshot_read(), which a
 * learner (snapshot/source.c) calls over a connection of its own, in one
 * transaction.  Not its business: what becomes of it there.
 *
 * snapshot_open locks every consensus table ACCESS SHARE, takes a snapshot, and
 * reads under it the list of tables; if that names one not locked, it locks that
 * and takes another.  In this order, because TRUNCATE and what rewrites a table are
 * not MVCC-safe: seen from a snapshot taken before the lock, a table rewritten in
 * between would be empty.  The snapshot shows paxos.replicated and the tables at
 * one slot, for the learner changes them together.  What the catalogs say is read
 * later and without that snapshot, but for the list of indexes: a table that is
 * locked so can neither go nor get another shape, but it can get an index
 * (ShareLock), whose slot lies above and will be applied there again.
 *
 * The snapshot is ours and not the transaction's: a transaction-wide one is taken
 * before the first function is entered, before any lock.
 *
 * Once tables and objects have been described, a table stays locked only until its rows have
 * been read (snapshot/rows.c), which is done at once if DDL waits for it
 * (snapshot/serve.c).
 *
 * Functions are SECURITY DEFINER: peers have no rights on tables.  Only who has
 * opened a snapshot in this transaction can read from it, and only members can.
 *
 * While a snapshot is being read, and for a while after, this node's log keeps
 * what lies above its slot (serving_slot): else the receiver would find itself
 * where it began.
 *
 * All state belongs to the transaction; a crash ends it.
 */
#include "postgres.h"

#include "access/heapam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/pg_class.h"
#include "catalog/pg_largeobject.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_type.h"
#include "executor/spi.h"
#include "funcapi.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/resowner.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "acceptor/caller.h"
#include "base/alarm.h"
#include "base/catalog_scan.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "base/stand_aside.h"
#include "base/version.h"
#include "ddl/apply/replace_table.h"
#include "ddl/bindings/resolution.h"
#include "ddl/bindings/snapshot_calls.h"
#include "ddl/catalog/row_type.h"
#include "ddl/deparse/inheritance.h"
#include "ddl/deparse/not_null.h"
#include "ddl/deparse/object.h"
#include "ddl/deparse/table.h"
#include "extensions/snapshot.h"
#include "large_objects/catalog.h"
#include "large_objects/snapshot.h"
#include "logical/progress.h"
#include "logical/subscription_rows.h"
#include "prepared/table.h"
#include "privileges/built_in.h"
#include "privileges/deparse.h"
#include "replicated/database.h"
#include "replicated/part_reference.h"
#include "replicated/server.h"
#include "roles/deparse.h"
#include "sequences/deparse.h"
#include "sequences/ordered_catalog.h"
#include "sequences/snapshot.h"
#include "session/yield.h"
#include "snapshot/functions.h"
#include "snapshot/local_schemas.h"
#include "snapshot/objects.h"
#include "snapshot/rows.h"
#include "snapshot/schemas.h"
#include "snapshot/send.h"
#include "snapshot/serve.h"
#include "tables/foreign_key.h"
#include "tables/object.h"
#include "tables/table.h"

/* So many tables are described by one query.  Planning it costs more than running it for a hundred. */
#define BATCH_TABLES 500

/* How long after the last piece the log is kept for the receiver, at most. */
#define SERVE_US (UINT64CONST(10) * 60 * 1000 * 1000)

PG_FUNCTION_INFO_V1(paxos_sql_snapshot_open);
PG_FUNCTION_INFO_V1(paxos_sql_snapshot_parts);
PG_FUNCTION_INFO_V1(paxos_sql_snapshot_objects);
PG_FUNCTION_INFO_V1(paxos_sql_snapshot_read);

typedef struct Part
{
	int64 table_id; /* 0: one of ours */
	Oid relid;
	int64 altered;
	PaxosRows *rows;
	PaxosLargeObjectCursor *large_objects; /* in place of 'rows' */
} Part;

/* Everything in TopTransactionContext; forgotten when the transaction ends. */
static bool has_sent = false;
static Snapshot kept = NULL;
static List *parts = NIL; /* of Part * */
static px_slot kept_slot = 0;
static bool with_definitions = true;
static bool tables_described = false;

void
paxos_snapshot_send_before_commit(void)
{
	if (kept != NULL)
		paxos_snapshot_close();
}

void
paxos_snapshot_send_forget(void)
{
	if (!has_sent)
		return;
	kept = NULL;
	parts = NIL;
	paxos_rows_end(true);
	paxos_serve_end();
	paxos_refuses_user_code = false;
}

static void
require_open(void)
{
	if (kept == NULL)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("no snapshot is open in this transaction"),
						errhint("Call paxos.snapshot_open() first.")));
}

static void
require_locked(void)
{
	require_open();
	if (paxos_serve_releases_tables())
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("the snapshot has been described already"),
						errhint("The snapshot can be requested again.")));
}

/* The log stays above the slot for so long. */
static void
hold_log(void)
{
	px_usec now = paxos_now_us();

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	if (now >= paxos_shared->serving_until || kept_slot < paxos_shared->serving_slot)
		paxos_shared->serving_slot = kept_slot;
	paxos_shared->serving_until = now + SERVE_US;
	LWLockRelease(paxos_learner_lock);
}

static void
query_now(const char *sql)
{
	int rc = SPI_execute(sql, true, 0);

	if (rc != SPI_OK_SELECT)
		elog(ERROR, "could not read for a snapshot: %s", SPI_result_code_string(rc));
}

static Datum
value_at(uint64 row, int column, bool *isnull)
{
	return SPI_getbinval(SPI_tuptable->vals[row], SPI_tuptable->tupdesc, column, isnull);
}

/* In the snapshot that is kept. */
static bool
has_rows(Oid relid)
{
	Relation rel = table_open(relid, AccessShareLock);
	TableScanDesc scan = table_beginscan(rel, kept, 0, NULL);
	TupleTableSlot *row = table_slot_create(rel, NULL);
	bool any = table_scan_getnextslot(scan, ForwardScanDirection, row);

	ExecDropSingleTupleTableSlot(row);
	table_endscan(scan);
	table_close(rel, NoLock);
	return any;
}

static bool
is_granted(Oid relid)
{
	bool isnull;
	Datum acl = SysCacheGetAttr(RELOID, paxos_object_row(RelationRelationId, relid),
								Anum_pg_class_relacl, &isnull);

	return !isnull && ACL_NUM(DatumGetAclP(acl)) > 1; /* the first is the owner's */
}

static Part *
add_part(int64 table_id, Oid relid)
{
	MemoryContext old = MemoryContextSwitchTo(TopTransactionContext);
	Part *part = palloc0(sizeof(Part));

	part->table_id = table_id;
	part->relid = relid;
	if (relid == paxos_internal_relid(PAXOS_LARGE_OBJECT_TABLE))
		part->large_objects = palloc0(sizeof(PaxosLargeObjectCursor));
	else
		part->rows = paxos_rows_open((PaxosRowsSpec){
			.relid = relid,
			.snapshot = kept,
			.may_use_text = table_id > PAXOS_LAST_OWN_TABLE_ID,
			.has_limit = table_id == 0 && relid == paxos_internal_relid("configuration"),
			.limit = kept_slot,
			.rewrite = relid == paxos_internal_relid("set_part") ? paxos_reference_expand : NULL});
	parts = lappend(parts, part);
	MemoryContextSwitchTo(old);
	return part;
}

/* A table comes after those whose row types it uses. */
static void
order_parts(void)
{
	MemoryContext old = MemoryContextSwitchTo(TopTransactionContext);
	List *relids = NIL;
	List *ordered = NIL;
	ListCell *lc;

	foreach (lc, parts)
		relids = lappend_oid(relids, ((Part *) lfirst(lc))->relid);
	foreach (lc, paxos_row_type_order(relids))
		ordered = lappend(ordered, list_nth(parts, lfirst_int(lc)));
	parts = ordered;
	MemoryContextSwitchTo(old);
}

/*
 * A migration can have the table for long, and go on to need another one.  So the others are released before they
 * hold up anybody for long, and before PostgreSQL would report a deadlock.
 */
static List *
lock_table(List *locked, Oid relid)
{
	ResourceOwner caller = CurrentResourceOwner;
	LOCKTAG tag;
	ListCell *lc;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, relid);
	CurrentResourceOwner =
		CurTransactionResourceOwner; /* which gets that of paxos_lock_in_time() */
	while (!ConditionalLockRelationOid(relid, AccessShareLock) &&
		   !paxos_lock_in_time(&tag, AccessShareLock, DeadlockTimeout / 2 + 1))
	{
		foreach (lc, locked)
			UnlockRelationOid(lfirst_oid(lc), AccessShareLock);
		locked = NIL;
	}
	CurrentResourceOwner = caller;
	return lappend_oid(locked, relid);
}

/*
 * Lock, look, and look again: when it returns, 'kept' is a snapshot taken after
 * every table that its own list of tables names was locked.  SPI is connected;
 * SPI_tuptable is that list.
 */
static void
keep_snapshot(void)
{
	static const char *const own[] = {
		"replicated",        "tables", "request",  "configuration", "window",
		"set_part",          "object", "recorded", "change",        PAXOS_LARGE_OBJECT_TABLE,
		PAXOS_PREPARED_TABLE};
	List *locked = NIL;

	paxos_read_as_it_is = true;
	for (int i = 0; i < lengthof(own); i++)
		LockRelationOid(paxos_internal_relid(own[i]), AccessShareLock);
	for (;;)
	{
		bool all = true;

		kept = RegisterSnapshotOnOwner(GetLatestSnapshot(), TopTransactionResourceOwner);
		PushActiveSnapshot(kept);
		query_now("SELECT table_id, relid::oid, altered FROM paxos.tables ORDER BY table_id");
		PopActiveSnapshot();
		for (uint64 i = 0; i < SPI_processed; i++)
		{
			bool isnull;
			Oid relid = DatumGetObjectId(value_at(i, 2, &isnull));

			if (list_member_oid(locked, relid))
				continue;
			locked = lock_table(locked, relid);
			all = false;
		}
		if (all)
			return;
		UnregisterSnapshotFromOwner(kept, TopTransactionResourceOwner);
		kept = NULL;
	}
}

Datum
paxos_sql_snapshot_open(PG_FUNCTION_ARGS)
{
	TupleDesc desc;
	Datum values[9];
	bool nulls[9];
	HeapTupleHeader row;
	Oid recorded = paxos_internal_relid("recorded");
	Oid progress = paxos_internal_relid(PAXOS_PROGRESS_TABLE);
	Oid subscriptions = paxos_internal_relid(PAXOS_SUBSCRIPTIONS_TABLE);
	Oid database = paxos_internal_relid(PAXOS_DATABASE_TABLE);
	Oid prepared = paxos_internal_relid(PAXOS_PREPARED_TABLE);

	(void) paxos_peer_check(fcinfo, NULL);
	if (PG_GETARG_INT32(1) < paxos_protocol_min) /* the caller would expect another format */
		paxos_version_refuse(PG_GETARG_INT32(1));
	if (paxos_alarm_highest(PAXOS_ALARM_DIVERGENCE) != 0)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node's own state is in doubt"),
						errdetail("It differs from that of other members.")));
	if (paxos_witness)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node is a witness and has no tables")));
	if (kept != NULL)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("a snapshot is open in this transaction already")));
	if (!IsTransactionBlock())
		ereport(ERROR, (errcode(ERRCODE_NO_ACTIVE_SQL_TRANSACTION),
						errmsg("a snapshot can only be opened in a transaction block")));
	if (get_call_result_type(fcinfo, NULL, &desc) != TYPEFUNC_COMPOSITE)
		elog(ERROR, "return type must be a row type");

	has_sent = true;
	parts = NIL;
	paxos_refuses_user_code = true;
	with_definitions = true;
	tables_described = false;
	paxos_serve_begin();
	if (SPI_connect() != SPI_OK_CONNECT)
		elog(ERROR, "SPI_connect failed");
	keep_snapshot();
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		bool isnull;
		int64 table_id = DatumGetInt64(value_at(i, 1, &isnull));
		int64 altered = DatumGetInt64(value_at(i, 3, &isnull));
		Oid relid = DatumGetObjectId(value_at(i, 2, &isnull));

		/* The receiver's script may lack this table.  It has been used only if all members speak that version. */
		if (table_id != PAXOS_KV_EXPIRY_TABLE_ID || has_rows(relid) ||
			(PG_GETARG_INT32(1) >= PAXOS_VERSION_1_5 && is_granted(relid)))
			add_part(table_id, relid)->altered = altered;
	}
	order_parts();

	PushActiveSnapshot(kept);
	query_now("SELECT applied, digest, log_time_us, origins, requests, request_bytes,"
			  " configuration, window_from, window_used FROM paxos.replicated");
	if (SPI_processed != 1)
		elog(ERROR, "%s.replicated has " UINT64_FORMAT " rows", PAXOS_SCHEMA, SPI_processed);
	PopActiveSnapshot();
	heap_deform_tuple(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, values, nulls);
	kept_slot = (px_slot) DatumGetInt64(values[0]);
	(void) add_part(0, paxos_internal_relid("request"));
	(void) add_part(0, paxos_internal_relid("window"));
	(void) add_part(0, paxos_internal_relid("set_part"));
	if (has_rows(recorded))
	{
		(void) add_part(0, recorded);
		(void) add_part(0, paxos_internal_relid("change"));
	}
	if (has_rows(database))
		(void) add_part(0, database);
	if (paxos_ordered_any())
		(void) add_part(0, paxos_internal_relid("sequence_range"));
	if (OidIsValid(paxos_large_object_next(InvalidOid, kept)))
		(void) add_part(0, paxos_internal_relid(PAXOS_LARGE_OBJECT_TABLE));
	if (has_rows(prepared))
		(void) add_part(0, prepared);
	if (has_rows(progress))
		(void) add_part(0, progress);
	if (has_rows(subscriptions))
	{
		(void) add_part(0, subscriptions);
		(void) add_part(0, paxos_internal_relid(PAXOS_STATES_TABLE));
	}
	for (int i = 0; paxos_server_tables[i] != NULL; i++)
	{
		Oid relid = paxos_internal_relid(paxos_server_tables[i]);

		if (OidIsValid(relid) && has_rows(relid)) /* the script of 1.4 lacks some */
			(void) add_part(0, relid);
	}
	(void) add_part(0, paxos_internal_relid("configuration"));
	hold_log();

	desc = BlessTupleDesc(desc);
	row = SPI_returntuple(heap_form_tuple(desc, values, nulls), desc);
	SPI_finish();
	PG_RETURN_HEAPTUPLEHEADER(row);
}

void
paxos_snapshot_open_tables(List *relids, bool definitions)
{
	ListCell *lc;

	has_sent = true;
	paxos_read_as_it_is = true;
	with_definitions = definitions;
	kept = RegisterSnapshotOnOwner(GetLatestSnapshot(), TopTransactionResourceOwner);
	kept_slot = 0;
	parts = NIL;
	foreach (lc, relids)
		(void) add_part(paxos_table_id(lfirst_oid(lc)), lfirst_oid(lc));
	order_parts();
}

void
paxos_snapshot_close(void)
{
	paxos_rows_end(false);
	UnregisterSnapshotFromOwner(kept, TopTransactionResourceOwner);
	kept = NULL;
}

/*
 * ---- what there is ----
 */

static Datum
array_of_oids(const List *oids)
{
	Datum *elements = palloc_array(Datum, list_length(oids));
	ListCell *lc;

	foreach (lc, oids)
		elements[foreach_current_index(lc)] = ObjectIdGetDatum(lfirst_oid(lc));
	return PointerGetDatum(
		construct_array(elements, list_length(oids), OIDOID, sizeof(Oid), true, TYPALIGN_INT));
}

/*
 * Runs the query for each of the relations, with the snapshot that is kept.  In it, $1 is the relation, and $2 is
 * 'objects'.  Returns a list of texts for each.
 */
static List **
texts_for_each(const char *query, const List *relids, Datum objects)
{
	Oid types[] = {OIDARRAYOID, OIDARRAYOID};
	Datum args[] = {array_of_oids(relids), objects};
	List **texts = palloc0_array(List *, list_length(relids));
	StringInfoData sql;
	int rc;

	initStringInfo(&sql);
	appendStringInfoString(&sql, "SELECT ARRAY(");
	for (const char *at; (at = strstr(query, "$1")) != NULL; query = at + 2)
		appendStringInfo(&sql, "%.*sbatch.relid", (int) (at - query), query);
	appendStringInfo(&sql, "%s)::text[] FROM unnest($1) batch(relid)", query);

	PushActiveSnapshot(kept);
	rc = SPI_execute_with_args(sql.data, lengthof(args), types, args, NULL, true, 0);
	PopActiveSnapshot();
	if (rc != SPI_OK_SELECT)
		elog(ERROR, "could not read for a snapshot: %s", SPI_result_code_string(rc));
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		bool isnull;
		ArrayIterator it =
			array_create_iterator(DatumGetArrayTypeP(value_at(i, 1, &isnull)), 0, NULL);
		Datum element;

		while (array_iterate(it, &element, &isnull))
		{
			if (isnull) /* the definition of what has been dropped since */
				paxos_serve_concurrent_ddl(ERROR);
			texts[i] = lappend(texts[i], TextDatumGetCString(element));
		}
	}
	paxos_serve_heartbeat();
	return texts;
}

static Datum
array_of(const List *texts)
{
	Datum *elements = palloc_array(Datum, list_length(texts));
	ListCell *lc;

	foreach (lc, texts)
		elements[foreach_current_index(lc)] = CStringGetTextDatum(lfirst(lc));
	return PointerGetDatum(
		construct_array(elements, list_length(texts), TEXTOID, -1, false, TYPALIGN_INT));
}

#define TRIGGER_STATE \
	"CASE t.tgenabled WHEN 'D' THEN 'DISABLE' WHEN 'R' THEN 'ENABLE REPLICA' ELSE 'ENABLE ALWAYS' END"

/*
 * With the table at the top of a tree of partitions, all that puts these in their places;
 * and foreign keys (ddl/origin/foreign_key.c).  A default that uses one of the replicated objects in $2 is part of CREATE TABLE.
 */
static const char *const keys_query =
	"WITH RECURSIVE t(relid, level) AS (SELECT c.oid, 0 FROM pg_class c"
	"  WHERE c.oid = $1 AND c.relkind = 'p' AND NOT c.relispartition"
	"  UNION ALL SELECT h.inhrelid, level + 1 FROM t JOIN pg_inherits h ON h.inhparent = t.relid)"
	"SELECT s.statement FROM (SELECT 0 AS part, row_number() OVER (ORDER BY p.pass, p.place, t.level,"
	"  t.relid) AS oid,"
	/* A default must not replace those of the partitions below. */
	"  CASE p.pass WHEN 4 THEN regexp_replace(p.statement, 'ALTER TABLE', 'ALTER TABLE ONLY')"
	/* The text of a key lacks its storage parameters.  They stand before DEFERRABLE. */
	"  ELSE coalesce((SELECT format('%s WITH (%s)%s', substring(p.statement, '^.*[)]'),"
	"    (SELECT string_agg(format('%I = %L', option_name, option_value), ', ')"
	"     FROM pg_options_to_table(i.reloptions)), substring(p.statement, '[^)]*$'))"
	"   FROM pg_constraint k JOIN pg_class i ON i.oid = k.conindid"
	"   WHERE k.conrelid = t.relid AND k.contype IN ('p', 'u') AND i.reloptions IS NOT NULL"
	"   AND starts_with(p.statement,"
	"    format('ALTER TABLE ONLY %s ADD CONSTRAINT %I ', t.relid::regclass, k.conname))),"
	"  p.statement) END AS statement FROM t, paxos.table_place(t.relid::regclass) p"
	"  WHERE p.pass <> 4 OR NOT EXISTS (SELECT FROM pg_attrdef a JOIN pg_depend d"
	"   ON (d.classid, d.objid, d.refclassid) = (a.tableoid, a.oid, 'pg_class'::regclass)"
	"   WHERE (a.adrelid, a.adnum) = (t.relid, p.place) AND d.refobjid = ANY ($2))"
	/*
	 * The keys of partitions come before that of their parent, so that they keep their names when it adopts them.  It must
	 * find no other key to adopt, so each key is complete before the next, and those of higher tables come first.
	 */
	" UNION ALL SELECT f.part, row_number() OVER (ORDER BY t.level - root.steps, root.oid, t.level DESC, c.oid), f.statement"
	"  FROM (TABLE t UNION SELECT oid, 0 FROM pg_class WHERE oid = $1 AND NOT relispartition) t"
	"  JOIN pg_constraint c ON c.conrelid = t.relid AND c.contype = 'f',"
	"  LATERAL (WITH RECURSIVE up(oid, parent) AS (SELECT c.oid, c.conparentid"
	"    UNION ALL SELECT p.oid, p.conparentid FROM up JOIN pg_constraint p ON p.oid = up.parent)"
	"   SELECT max(oid) FILTER (WHERE parent = 0) AS oid, count(*) AS steps FROM up) root,"
	/* PostgreSQL rejects a key if a partition has a like one of the other kind.  So NOT ENFORCED comes when all are there. */
	"  pg_get_constraintdef(c.oid) def, LATERAL (SELECT CASE WHEN EXISTS (TABLE t)"
	"   THEN regexp_replace(def, ' NOT ENFORCED$', ' NOT VALID') ELSE def END) d(added),"
	"  LATERAL (SELECT 1, format('ALTER TABLE %s ADD " PAXOS_INDEX_NOTE
	" %I %s', c.conrelid::regclass,"
	"    (SELECT encode(convert_to(relname::text, getdatabaseencoding()), 'hex') FROM pg_class WHERE oid = c.conindid),"
	"    c.conname, added)"
	"   UNION ALL SELECT 2, format('ALTER TABLE %s ALTER CONSTRAINT %I NOT ENFORCED', c.conrelid::regclass, c.conname)"
	"    WHERE added <> def AND c.conparentid = 0) f(part, statement)"
	"  WHERE NOT EXISTS (SELECT FROM pg_constraint p WHERE p.oid = c.conparentid AND p.conrelid = c.conrelid)"
	" ) s ORDER BY s.part, s.oid";

static const char *const trigger_functions_query =
	"SELECT DISTINCT p.oid FROM pg_trigger t JOIN pg_proc p ON p.oid = t.tgfoid"
	" JOIN pg_language l ON l.oid = p.prolang JOIN pg_authid o ON o.oid = p.proowner"
	" WHERE t.tgrelid = $1 AND NOT t.tgisinternal AND (l.lanname = 'plpgsql' OR NOT o.rolsuper) ORDER BY 1";

/*
 * Users' triggers (ddl/origin/trigger.c).  A constraint trigger and its constraint can be renamed separately.  If they have been,
 * they are created under a name that collides with nothing.
 */
static const char *const triggers_query =
	/* its own triggers, and their clones on partitions */
	"WITH RECURSIVE g(oid, root) AS (SELECT oid, oid FROM pg_trigger WHERE tgrelid = $1"
	"  AND NOT tgisinternal AND tgparentid = 0"
	"  UNION ALL SELECT c.oid, root FROM g JOIN pg_trigger c ON c.tgparentid = g.oid),"
	" apart AS (SELECT DISTINCT root, 'paxos_trigger_' || md5(root::text || now()::text) AS scratch"
	"  FROM g JOIN pg_trigger t USING (oid) JOIN pg_constraint c ON c.oid = t.tgconstraint"
	"  WHERE c.conname <> t.tgname)"
	"SELECT s.statement FROM ("
	" SELECT 1, t.oid::bigint, CASE WHEN scratch IS NULL THEN def ELSE 'CREATE CONSTRAINT TRIGGER ' ||"
	"  scratch || substr(def, length('CREATE CONSTRAINT TRIGGER ' || quote_ident(t.tgname)) + 1) END"
	"  FROM pg_trigger t LEFT JOIN apart ON root = t.oid, pg_get_triggerdef(t.oid) def"
	"  WHERE t.tgrelid = $1 AND NOT t.tgisinternal AND t.tgparentid = 0"
	" UNION ALL SELECT 2, t.oid::bigint, format('ALTER TRIGGER %I ON %s RENAME TO %I', scratch,"
	"  t.tgrelid::regclass, t.tgname) FROM apart JOIN pg_trigger t ON t.oid = root"
	" UNION ALL SELECT 3, t.oid::bigint, format('ALTER TABLE %s RENAME CONSTRAINT %I TO %I',"
	"  t.tgrelid::regclass, scratch, c.conname) FROM apart JOIN g USING (root)"
	"  JOIN pg_trigger t USING (oid) JOIN pg_constraint c ON c.oid = t.tgconstraint"
	/* and that the triggers have not got another role's function, or a closed one (ddl/bindings/binding.c) */
	" UNION ALL SELECT 6, t.oid::bigint, format('DO %L', format('DECLARE objection text; BEGIN"
	"  SELECT CASE WHEN NOT r.rolsuper"
	"   THEN format(''function %%s of this node belongs to role \"%%s\"'', tgfoid::regprocedure, r.rolname)"
	"   WHEN NOT (has_function_privilege(caller, tgfoid, ''EXECUTE'') AND has_schema_privilege(caller, pronamespace, ''USAGE''))"
	"   THEN format(''role \"%%s\" has no permission for function %%s of this node'', meant, tgfoid::regprocedure) END"
	"  INTO objection FROM pg_trigger JOIN pg_proc p ON p.oid = tgfoid JOIN pg_roles r ON r.oid = proowner,"
	"  (VALUES (%3$L::name)) m(meant) LEFT JOIN pg_roles o ON o.rolname = meant, coalesce(o.rolname, ''public'') caller"
	"  WHERE tgrelid = %1$L::regclass AND tgname = %2$L AND r.rolname <> meant; IF objection IS NOT NULL THEN"
	"  RAISE USING MESSAGE = objection, ERRCODE = ''55000'',"
	"  HINT = ''Drop or rename it, or give it the owner that it has on the other nodes.''; END IF; END',"
	"  $1::regclass, t.tgname, pg_get_userbyid(p.proowner)))"
	"  FROM pg_trigger t JOIN pg_proc p ON p.oid = t.tgfoid WHERE t.tgrelid = $1 AND NOT t.tgisinternal"
	"  AND t.tgparentid = 0"
	" UNION ALL SELECT 4, t.oid::bigint, format('ALTER TABLE ONLY %s %s TRIGGER %I', t.tgrelid::regclass,"
	"  " TRIGGER_STATE ", t.tgname)"
	"  FROM g JOIN pg_trigger t USING (oid) WHERE t.tgenabled <> 'O'"
	/* Each node names the triggers of foreign keys, and the keys that it derives for partitions, by itself. */
	" UNION ALL SELECT 4, t.oid::bigint, format('DO %L', format('DECLARE n name; BEGIN FOR n IN"
	"  WITH RECURSIVE k(oid) AS (SELECT oid FROM pg_constraint WHERE conrelid = to_regclass(%L) AND conname = %L"
	"   UNION ALL SELECT c.oid FROM k JOIN pg_constraint c ON c.conparentid = k.oid)"
	"  SELECT tgname FROM k JOIN pg_trigger ON tgconstraint = k.oid WHERE tgrelid = to_regclass(%L) AND tgfoid = %s"
	"  LOOP EXECUTE %L || quote_ident(n); END LOOP; END', k.conrelid::regclass, k.conname, t.tgrelid::regclass,"
	"  t.tgfoid, format('ALTER TABLE ONLY %s %s TRIGGER ', t.tgrelid::regclass, " TRIGGER_STATE
	")))"
	"  FROM pg_trigger t, LATERAL (WITH RECURSIVE up AS (SELECT * FROM pg_constraint WHERE oid = t.tgconstraint"
	"   UNION ALL SELECT c.* FROM up JOIN pg_constraint c ON c.oid = up.conparentid)"
	"   SELECT conrelid, conname FROM up WHERE conparentid = 0 AND contype = 'f') k"
	"  WHERE t.tgrelid = $1 AND t.tgenabled <> 'O'"
	" UNION ALL SELECT 5, t.oid::bigint, format('COMMENT ON TRIGGER %I ON %s IS %L', t.tgname, t.tgrelid::regclass, d.description)"
	"  FROM g JOIN pg_trigger t USING (oid)"
	"  JOIN pg_description d ON d.classoid = 'pg_trigger'::regclass AND d.objoid = t.oid"
	" ) s(part, oid, statement) ORDER BY s.part, s.oid";

/* Indexes are described by their present names, which DDL can change under our lock. */
static const char *const renamed_query =
	"SELECT c.relname::text FROM pg_index i JOIN pg_class c ON c.oid = i.indexrelid"
	" WHERE i.indrelid = $1 AND i.indisvalid AND quote_ident(c.relname) IS DISTINCT FROM"
	" (pg_identify_object(c.tableoid, c.oid, 0)).name";

/* What the queries say of a batch of tables. */
typedef struct Batch
{
	List **rest;
	List **keys;
	List **trigger_functions;
	List **triggers;
	List **grants;
} Batch;

static List *
describe_keys_and_triggers(const Batch *batch, int i)
{
	List *statements = batch->keys[i];
	ListCell *lc;

	foreach (lc, batch->trigger_functions[i])
		statements = lappend(statements, paxos_trigger_function_describe(atooid(lfirst(lc))));
	return list_concat(statements, batch->triggers[i]);
}

/* What ties the relation to others comes when all are there. */
static List *
describe_links(Relation rel)
{
	ObjectAddress self = {RelationRelationId, RelationGetRelid(rel), 0};
	List *statements =
		list_concat(paxos_deparse_late_defaults(rel), paxos_deparse_local_not_nulls(self.objectId));
	char *link = rel->rd_rel->relkind == RELKIND_MATVIEW ? paxos_object_definition(&self)
														 : paxos_deparse_inheritance(self.objectId);

	return link != NULL ? lappend(statements, link) : statements;
}

static char *
describe_calls(void)
{
	PushActiveSnapshot(kept);
	query_now(paxos_calls_query(PAXOS_NONE_CONVERTED));
	PopActiveSnapshot();
	return paxos_calls_check_statement(
		SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1), PAXOS_NONE_CONVERTED);
}

/* A later state could name a role that the snapshot lacks.  Version 1.4 ignores this text. */
static char *
describe_built_ins(void)
{
	char *states = paxos_built_ins_changed();
	ListCell *lc;

	foreach (lc, parts)
	{
		const Part *part = lfirst(lc);

		if (part->table_id == PAXOS_EXTENSIONS_CHANGED_IN &&
			part->altered != paxos_table_altered(part->table_id))
			paxos_serve_concurrent_ddl(ERROR);
	}
	return states;
}

static void
describe_part(ReturnSetInfo *rsinfo, int number, const Batch *batch)
{
	Part *part = list_nth(parts, number);
	int i = number % BATCH_TABLES;
	Relation rel = table_open(part->relid, NoLock);
	ObjectAddress schema = {NamespaceRelationId, RelationGetNamespace(rel), 0};
	bool made = part->table_id != 0 && !PaxosTableIsOwn(part->table_id);
	Datum values[12];
	bool nulls[12] = {false};

	values[0] = Int32GetDatum(number);
	values[1] = Int64GetDatum(part->table_id);
	values[2] = CStringGetTextDatum(get_namespace_name(RelationGetNamespace(rel)));
	values[3] = CStringGetTextDatum(GetUserNameFromId(paxos_object_owner(&schema), false));
	values[4] = CStringGetTextDatum(RelationGetRelationName(rel));
	values[5] = CStringGetTextDatum(GetUserNameFromId(rel->rd_rel->relowner, false));
	values[6] = DirectFunctionCall1(
		pg_table_size,
		ObjectIdGetDatum(part->large_objects != NULL ? LargeObjectRelationId : part->relid));
	if (made)
	{
		List *rest = list_concat(paxos_deparse_late_not_nulls(rel), batch->rest[i]);
		List *afterwards = describe_keys_and_triggers(batch, i);

		paxos_snapshot_postpone(&rest, &afterwards);
		rest = list_concat(rest, paxos_sequences_describe(part->relid));
		afterwards = list_concat(afterwards, paxos_deparse_sequence_comments(part->relid));
		afterwards = list_concat(afterwards, paxos_sequences_describe_ordered(part->relid));
		afterwards = list_concat(afterwards, describe_links(rel));
		if (rel->rd_rel->relkind == RELKIND_MATVIEW)
			rest = lcons(paxos_deparse_matview_state(part->relid, RelationIsPopulated(rel)), rest);
		values[7] = CStringGetTextDatum(
			with_definitions ? paxos_deparse_consensus_table(part->relid, true) : "");
		values[8] = array_of(rest);
		values[10] = array_of(afterwards);
	}
	else
		nulls[7] = nulls[8] = nulls[10] = true;

	/* This part is the last. */
	if (part->relid == paxos_internal_relid("configuration"))
	{
		values[10] = array_of(list_make1(describe_calls()));
		nulls[10] = false;
	}
	if (part->table_id != 0)
		values[9] = array_of(batch->grants[i]);
	else if (part->relid == paxos_internal_relid(PAXOS_DATABASE_TABLE))
		values[9] = array_of(list_make2(paxos_deparse_roles(kept), describe_built_ins()));
	else
		nulls[9] = true;
	values[11] = Int64GetDatum(part->altered);
	tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
	table_close(rel, NoLock);
}

static void
describe_batch(ReturnSetInfo *rsinfo, int first, Datum objects)
{
	int n = Min(BATCH_TABLES, list_length(parts) - first);
	int nest_level = NewGUCNestLevel();
	List *relids = NIL;
	List **renamed;
	Batch batch;

	if (SPI_connect() != SPI_OK_CONNECT)
		elog(ERROR, "SPI_connect failed");
	for (int i = 0; i < n; i++)
		relids = lappend_oid(relids, ((Part *) list_nth(parts, first + i))->relid);

	/* The statistics of the catalogs can be from before the tables were created. */
	(void) set_config_option("enable_seqscan", "off", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE,
							 true, ERROR, false);
	(void) set_config_option("jit", "off", PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, ERROR,
							 false);
	batch.rest = texts_for_each(paxos_rest_query, relids, objects);
	batch.keys = texts_for_each(keys_query, relids, objects);
	batch.trigger_functions = texts_for_each(trigger_functions_query, relids, objects);
	batch.triggers = texts_for_each(triggers_query, relids, objects);
	batch.grants = texts_for_each(paxos_table_grants_query, relids, objects);
	for (int i = 0; i < n; i++)
	{
		describe_part(rsinfo, first + i, &batch);
		paxos_serve_heartbeat();
	}

	AcceptInvalidationMessages();
	renamed = texts_for_each(renamed_query, relids, objects);
	for (int i = 0; i < n; i++)
	{
		if (renamed[i] != NIL)
			paxos_serve_concurrent_ddl(ERROR);
	}
	SPI_finish();
	AtEOXact_GUC(true, nest_level);
}

Datum
paxos_sql_snapshot_parts(PG_FUNCTION_ARGS)
{
	Datum objects;

	require_locked();
	paxos_schemas_require_unchanged(kept);
	objects = array_of_oids(paxos_objects_of_class(RelationRelationId));
	InitMaterializedSRF(fcinfo, 0);
	for (int first = 0; first < list_length(parts); first += BATCH_TABLES)
		describe_batch((ReturnSetInfo *) fcinfo->resultinfo, first, objects);
	tables_described = true;
	return (Datum) 0;
}

/*
 * Definitions of objects and tables are those of the snapshot only if no object was changed
 * since; so this comes after snapshot_parts().
 */
static void
check_objects(List *objects)
{
	bool same;
	ListCell *lc;

	PushActiveSnapshot(kept);
	query_now(
		"SELECT object_id, altered FROM paxos.object WHERE classid <> 'pg_extension'::regclass");
	PopActiveSnapshot();
	same = list_length(objects) == (int) SPI_processed;
	foreach (lc, objects)
	{
		PaxosObjectPart *part = lfirst(lc);
		bool found = false;

		for (uint64 i = 0; i < SPI_processed && !found; i++)
		{
			bool isnull;

			found = DatumGetInt64(value_at(i, 1, &isnull)) == part->id &&
					DatumGetInt64(value_at(i, 2, &isnull)) == part->altered;
		}
		same = same && found;
	}
	if (!same)
		paxos_serve_concurrent_ddl(ERROR);
}

/* After they have been described. */
static void
check_extensions(void)
{
	char *numbers[2];

	SPI_connect();
	for (int i = 0; i < lengthof(numbers); i++)
	{
		PushActiveSnapshot(i == 0 ? kept : GetLatestSnapshot());
		query_now("SELECT ARRAY(SELECT (object_id, altered) FROM paxos.object"
				  " WHERE classid = 'pg_extension'::regclass ORDER BY object_id)");
		PopActiveSnapshot();
		numbers[i] = SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1);
	}
	if (strcmp(numbers[0], numbers[1]) != 0)
		paxos_serve_concurrent_ddl(ERROR);
	SPI_finish();
}

Datum
paxos_sql_snapshot_objects(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;
	List *objects;
	List *again;
	ListCell *lc;
	ListCell *la;

	require_locked();
	InitMaterializedSRF(fcinfo, 0);
	objects = paxos_deparse_all_objects();
	AcceptInvalidationMessages();
	again = paxos_deparse_all_objects();
	forboth (lc, objects, la, again)
	{
		PaxosObjectPart *a = lfirst(lc);
		PaxosObjectPart *b = lfirst(la);

		/* described while it was being changed */
		if (a->id != b->id || a->altered != b->altered || strcmp(a->definition, b->definition) != 0)
			paxos_serve_concurrent_ddl(ERROR);
	}
	if (SPI_connect() != SPI_OK_CONNECT)
		elog(ERROR, "SPI_connect failed");
	check_objects(again);
	SPI_finish();
	objects = list_concat(objects, paxos_deparse_local_schemas(again));
	objects = list_concat(objects, paxos_deparse_extensions());
	check_extensions();
	paxos_schemas_require_unchanged(kept);
	foreach (lc, objects)
	{
		PaxosObjectPart *part = lfirst(lc);
		Datum values[6];
		bool nulls[6] = {false};

		values[0] = Int64GetDatum(part->id);
		values[1] = Int64GetDatum(part->altered);
		values[2] = BoolGetDatum(part->late);
		values[3] = CStringGetTextDatum(part->owner);
		values[4] = CStringGetTextDatum(part->definition);
		values[5] = array_of(part->rest);
		tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, values, nulls);
	}
	if (tables_described)
		paxos_serve_described();
	return (Datum) 0;
}

Datum
paxos_sql_snapshot_read(PG_FUNCTION_ARGS)
{
	Datum result[2];
	bool result_nulls[2] = {false};
	const Part *part;
	int64 rows;
	int n;

	require_open();
	n = PG_ARGISNULL(0) ? -1 : PG_GETARG_INT32(0);
	if (n < 0 || n >= list_length(parts))
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("the snapshot has no part %d", n)));
	part = list_nth(parts, n);
	result[1] = PointerGetDatum(part->large_objects != NULL
									? paxos_large_objects_piece(part->large_objects, kept, &rows)
									: paxos_rows_next(part->rows, &rows));
	result[0] = Int64GetDatum(rows);
	result_nulls[1] = rows == 0;
	if (kept_slot != 0)
		hold_log();
	return paxos_result_row(fcinfo, result, result_nulls);
}
