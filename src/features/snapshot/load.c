/*
 * load.c
 *	  Loading a snapshot: this node's consensus tables become those of another
 *	  member at one slot (protocol.md § 8).
 *
 * Owns: the one local transaction in which everything changes.  Not its business: whom
 * to ask, and what the other node says (snapshot/source.c); when
 * (learner/learner.c calls it, when the slots it needs are truncated on every member
 * that answers, or this is a new member).
 *
 * Tables are loaded beside the old ones, which are read on meanwhile: each is
 * created in a schema of its own for loading, as the other node describes it, filled
 * with COPY, and indexed.  Only then, with everything here, the old ones are locked
 * - sessions in the way are ended, as for DDL - and dropped, and the new ones take
 * their place.  paxos.kv and paxos.request, which belong to the extension and stay,
 * get their rows in a new heap, which is swapped for the old one as CLUSTER does it.
 * In the same transaction: paxos.tables, paxos.configuration up to the slot,
 * paxos.replicated, and, under the acceptor lock taken last, truncated (and with its
 * commit chosen) = the slot.  It is flushed before it is published, because from
 * then on the acceptor acknowledges all slots up to there without storing them.
 *
 * If a column has the row type of a table, the old tables are dropped first, and that table takes its place at once.
 *
 * Log entries at or below the slot stay behind and are swept away by
 * acceptor/truncate.c; nobody reads them any more (paxos.fetch() refuses them: some
 * were accepted and never chosen).
 *
 * The acceptor votes all the while; only the learner is busy here.  The source's
 * ids, origins and request results are the cluster's; what is this node's own is
 * kept: where its sequences stand.  Rows are frozen: a local transaction whose
 * snapshot is older than the load sees the new rows of a table that it opens only
 * afterwards (and not none at all, as after TRUNCATE).
 *
 * A witness takes what goes with the log alone: its tables go, and those of the extension
 * are empty.
 *
 * An error or a crash leaves the old state; the next attempt begins with another
 * member.
 */
#include "postgres.h"

#include "access/multixact.h"
#include "access/table.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_publication.h"
#include "catalog/pg_type.h"
#include "commands/cluster.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "parser/parser.h"
#include "storage/bufmgr.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "acceptor/configuration.h"
#include "acceptor/lock.h"
#include "acceptor/node.h"
#include "acceptor/node_row.h"
#include "acceptor/transition.h"
#include "analyze/queue.h"
#include "base/catalog_scan.h"
#include "base/error.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "convert/access_method.h"
#include "convert/snapshot_log.h"
#include "core/px_table.h"
#include "ddl/apply/derived_key.h"
#include "ddl/apply/foreign_key.h"
#include "ddl/apply/inheritance.h"
#include "ddl/apply/matview.h"
#include "ddl/apply/names.h"
#include "ddl/apply/not_null_older.h"
#include "ddl/apply/origin_only.h"
#include "ddl/apply/placeholder.h"
#include "ddl/apply/replace_table.h"
#include "ddl/apply/statement.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/impostor.h"
#include "ddl/bindings/snapshot_calls.h"
#include "ddl/deparse/query.h"
#include "ddl/trial/scratch_name.h"
#include "extensions/dependency.h"
#include "extensions/replace.h"
#include "extensions/restore.h"
#include "extensions/table.h"
#include "large_objects/apply.h"
#include "large_objects/catalog.h"
#include "large_objects/snapshot.h"
#include "logical/progress.h"
#include "logical/slots.h"
#include "logical/subscribed.h"
#include "logical/subscription_apply.h"
#include "prepared/table.h"
#include "privileges/built_in.h"
#include "privileges/snapshot.h"
#include "replicated/closed.h"
#include "replicated/database.h"
#include "replicated/own_table.h"
#include "replicated/server.h"
#include "replicated/watermark.h"
#include "roles/apply.h"
#include "roles/ddl_pause.h"
#include "sequences/apply.h"
#include "sequences/follow.h"
#include "sequences/snapshot.h"
#include "session/yield.h"
#include "snapshot/compare.h"
#include "snapshot/functions.h"
#include "snapshot/load.h"
#include "snapshot/objects.h"
#include "snapshot/progress.h"
#include "snapshot/schemas.h"
#include "snapshot/source.h"
#include "tables/object.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_resync);

/*
 * paxos_resync(): the learner loads a snapshot of another member, whatever this
 * node has.  None that is in doubt itself gives one (snapshot/send.c), and
 * the running digest comes along, so that the alarm ends when it was right.
 */
Datum
paxos_resync(PG_FUNCTION_ARGS)
{
	paxos_require_member();
	ereport(LOG,
			(errmsg("paxos: the tables of this node are to be replaced, at the request of \"%s\"",
					GetUserNameFromId(GetUserId(), false))));
	paxos_snapshot_order();
	PG_RETURN_VOID();
}

/* Schemas that exist only inside the transaction. */
static char *
loading_schema(int number)
{
	return psprintf("%s_%d", paxos_scratch_name("loading"), number);
}

/*
 * ---- the local side ----
 */

static void
run(const char *sql)
{
	if (SPI_connect() != SPI_OK_CONNECT)
		elog(ERROR, "SPI_connect failed");
	if (SPI_execute(sql, false, 0) < 0)
		elog(ERROR, "could not execute \"%s\": %s", sql, SPI_result_code_string(SPI_result));
	SPI_finish();
	CommandCounterIncrement();
	paxos_binding_check_noted();
}

/* DDL leaves much in the current memory context, and there can be thousands of tables. */
#define IN_OWN_CONTEXT(statement)                                                               \
	do                                                                                          \
	{                                                                                           \
		MemoryContext step = AllocSetContextCreate(CurrentMemoryContext, "paxos snapshot step", \
												   ALLOCSET_DEFAULT_SIZES);                     \
		MemoryContext outer = MemoryContextSwitchTo(step);                                      \
		statement;                                                                              \
		MemoryContextSwitchTo(outer);                                                           \
		MemoryContextDelete(step);                                                              \
	} while (0)

static Node *
parse(const char *sql)
{
	return linitial_node(RawStmt, raw_parser(sql, RAW_PARSE_DEFAULT))->stmt;
}

static void
require_role(const char *role)
{
	if (!OidIsValid(get_role_oid(role, true)))
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_OBJECT),
						errmsg("role \"%s\" does not exist on this node", role),
						errhint("Create it as on the other nodes.")));
}

static void
provide_schema(const PaxosSourcePart *part)
{
	if (!OidIsValid(get_namespace_oid(part->schema, true)))
	{
		require_role(part->schema_owner);
		run(psprintf("CREATE SCHEMA %s AUTHORIZATION %s", quote_identifier(part->schema),
					 quote_identifier(part->schema_owner)));
	}
	paxos_schema_hold(part->schema);
	paxos_binding_check_schema(get_namespace_oid(part->schema, false), part->owner,
							   part->schema_owner);
}

/* One schema for loading per schema, so that names meet in it only as they do there. */
static void
make_loading_schemas(List *parts)
{
	List *schemas = NIL;
	ListCell *lc;

	foreach (lc, parts)
	{
		PaxosSourcePart *part = lfirst(lc);
		ListCell *other;
		int n = 0;

		if (part->definition == NULL)
			continue;
		require_role(part->owner);
		provide_schema(part);
		foreach (other, schemas)
		{
			if (strcmp(lfirst(other), part->schema) == 0)
				break;
			n++;
		}
		part->loading = n;
		if (n < list_length(schemas))
			continue;
		schemas = lappend(schemas, part->schema);
		run(psprintf("CREATE SCHEMA %s", loading_schema(n)));
	}
}

/* Marks the tables whose row types columns have (ddl/catalog/row_type.c).  Returns whether there are any. */
static bool
mark_sources(List *parts)
{
	List *types = NIL;
	bool any = false;
	ListCell *lp;
	ListCell *lc;

	foreach (lp, parts)
	{
		const char *definition = ((PaxosSourcePart *) lfirst(lp))->definition;

		foreach (lc, definition != NULL ? castNode(CreateStmt, parse(definition))->tableElts : NIL)
		{
			const ColumnDef *column = lfirst(lc);

			if (IsA(column, ColumnDef) && column->typeName != NULL)
				types = list_append_unique(types, column->typeName->names);
		}
	}
	foreach (lp, parts)
	{
		PaxosSourcePart *part = lfirst(lp);

		part->is_source =
			part->definition != NULL &&
			list_member(types, list_make2(makeString(part->schema), makeString(part->name)));
		any |= part->is_source;
	}
	return any;
}

/*
 * Logical decoding skips a relation that is marked as the new heap of a rewrite.  The slots outlive a conversion, and
 * would get its rows under the name of the loading schema.  COPY cannot be told TABLE_INSERT_NO_LOGICAL.
 */
static void
hide_from_decoding(Oid relid, bool hide)
{
	Relation rel = table_open(relid, AccessShareLock);
	Oid heaps[] = {relid, rel->rd_rel->reltoastrelid};

	table_close(rel, NoLock);
	if (!XLogLogicalInfoActive())
		return;
	for (int i = 0; i < lengthof(heaps) && OidIsValid(heaps[i]); i++)
		(void) paxos_object_set(RelationRelationId, heaps[i], Anum_pg_class_relrewrite,
								ObjectIdGetDatum(hide ? heaps[i] : InvalidOid), false);
	CommandCounterIncrement();
}

static void take_place(PaxosSourcePart *part);

/* A table as it is over there, beside the one that is here. */
static void
load_table(PaxosSourcePart *part, PaxosSnapshotSequences *sequences)
{
	char *schema = loading_schema(part->loading);
	List *described = NIL;
	MemoryContext old;
	ListCell *lc;

	if (OidIsValid(part->relid)) /* with those of extensions */
		return;
	part->relid = paxos_ddl_create_in(schema, part->definition);
	old = MemoryContextSwitchTo(sequences->cxt);
	part->suspended = paxos_origin_only_suspend(part->relid);
	MemoryContextSwitchTo(old);
	hide_from_decoding(part->relid, true);
	paxos_source_copy_rows(part->relid, part, true);
	hide_from_decoding(part->relid, false);
	paxos_origin_only_resume(part->suspended);
	foreach (lc, paxos_not_null_is_unnamed(part->relid, part->definition) ? part->indexes : NIL)
		paxos_not_null_make_way(part->relid, lfirst(lc));
	foreach (lc, part->indexes)
	{
		Node *stmt = parse(lfirst(lc));

		if (IsA(stmt, CreateSeqStmt))
			described = lappend(described, stmt);
		else
			paxos_ddl_run_in(schema, lfirst(lc));
	}
	paxos_sequences_load(sequences, part->table_id, part->relid, described);
	run(psprintf("ALTER TABLE %s OWNER TO %s", quote_qualified_identifier(schema, part->name),
				 quote_identifier(part->owner)));
	if (part->is_source)
		take_place(part);
}

/* What is a witness to have?  Nothing that is defined, and of the extension's tables no rows. */
static List *
parts_of_witness(List *parts)
{
	List *few = NIL;
	ListCell *lc;

	foreach (lc, parts)
	{
		if (((PaxosSourcePart *) lfirst(lc))->definition == NULL)
			few = lappend(few, lfirst(lc));
	}
	return few;
}

static void
state_of_witness(PaxosSourceState *state)
{
	state->digest = psprintf("%d", PAXOS_DIGEST_OF_WITNESS);
	state->requests = state->request_bytes = state->window_from = state->window_used = "0";
}

static void
store_state(const PaxosSourceState *state)
{
	PaxosOwnColumn columns[] = {{"applied", psprintf(UINT64_FORMAT, state->applied)},
								{"digest", state->digest},
								{"log_time_us", state->log_time_us},
								{"origins", state->origins},
								{"requests", state->requests},
								{"request_bytes", state->request_bytes},
								{"configuration", state->configuration},
								{"window_from", state->window_from},
								{"window_used", state->window_used},
								{0}};

	paxos_own_row_update("replicated", columns);
}

static Oid
own_table_of(const PaxosSourcePart *part)
{
	Oid relid = part->table_id != 0
					? paxos_table_relid(part->table_id)
					: get_relname_relid(part->name, get_namespace_oid(part->schema, false));

	if (!OidIsValid(relid))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("table %s.%s is missing on this node", part->schema, part->name),
						errhint("Execute ALTER EXTENSION paxos_ext UPDATE here, too.")));
	return relid;
}

/* Rows for a table that stays, in a heap that will take its place. */
static void
load_heap(PaxosSourcePart *part)
{
	Oid relid = own_table_of(part);
	Relation rel = table_open(relid, AccessShareLock);
	Oid am;
	Oid tablespace;
	char persistence;

	am = rel->rd_rel->relam;
	tablespace = rel->rd_rel->reltablespace;
	persistence = rel->rd_rel->relpersistence;
	table_close(rel, NoLock);
	part->relid = make_new_heap(relid, tablespace, am, persistence, AccessShareLock);
	CommandCounterIncrement();
	if (!paxos_witness)
		paxos_source_copy_rows(part->relid, part, true);
}

static bool
has_no_pages(Oid relid)
{
	Relation rel = table_open(relid, NoLock);
	bool is_empty = RelationGetNumberOfBlocks(rel) == 0;

	table_close(rel, NoLock);
	return is_empty;
}

/* Most of these tables are empty in a new database, and a swap would build their indexes again. */
static void
swap_heap(PaxosSourcePart *part)
{
	Oid relid = get_relname_relid(part->name, get_namespace_oid(part->schema, false));

	(void) paxos_lock_for_apply(relid, AccessExclusiveLock);
	LockRelationOid(part->relid, AccessExclusiveLock);
	if (has_no_pages(relid) && has_no_pages(part->relid))
		performDeletion(&(ObjectAddress){RelationRelationId, part->relid, 0}, DROP_RESTRICT,
						PERFORM_DELETION_INTERNAL);
	else
		finish_heap_swap(relid, part->relid, false, false, false, true, RecentXmin,
						 ReadNextMultiXactId(), get_rel_persistence(relid));
	CommandCounterIncrement();
}

/* The consensus tables of before, but for the extension's own, go.  Returns their former paxos_subscribed_tables(). */
static List *
drop_old_tables(PaxosSnapshotSequences *sequences)
{
	MemoryContext old = CurrentMemoryContext;
	int64 *ids;
	Oid *relids;
	List *subscribed;
	uint64 n;

	if (SPI_connect() != SPI_OK_CONNECT)
		elog(ERROR, "SPI_connect failed");
	if (SPI_execute(psprintf("SELECT table_id, relid::oid FROM paxos.tables WHERE table_id > %d "
							 "ORDER BY table_id",
							 PAXOS_LAST_OWN_TABLE_ID),
					false, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not read %s.tables", PAXOS_SCHEMA);
	n = SPI_processed;
	ids = MemoryContextAlloc(old, sizeof(int64) * Max(n, 1));
	relids = MemoryContextAlloc(old, sizeof(Oid) * Max(n, 1));
	for (uint64 i = 0; i < n; i++)
	{
		bool isnull;

		ids[i] =
			DatumGetInt64(SPI_getbinval(SPI_tuptable->vals[i], SPI_tuptable->tupdesc, 1, &isnull));
		relids[i] = DatumGetObjectId(
			SPI_getbinval(SPI_tuptable->vals[i], SPI_tuptable->tupdesc, 2, &isnull));
	}
	SPI_finish();

	/* All of them first: with a table go its children, and the foreign keys of others to it. */
	for (uint64 i = 0; i < n; i++)
	{
		if (paxos_lock_for_apply(relids[i], AccessExclusiveLock))
			paxos_sequences_remember(sequences, ids[i], relids[i]);
	}
	subscribed = paxos_subscribed_tables();
	for (uint64 i = 0; i < n; i++)
	{
		if (paxos_lock_for_apply(relids[i], AccessExclusiveLock))
			IN_OWN_CONTEXT(paxos_ddl_replace_table(ids[i], relids[i]));
		else
			run(psprintf("DELETE FROM paxos.tables WHERE table_id = " INT64_FORMAT, ids[i]));
	}
	return subscribed;
}

/*
 * The privileges become those on the source.  A new table may have got some from ALTER DEFAULT
 * PRIVILEGES of this node, and the extension's own tables have kept their old ones.
 */
static void
grant_all(const PaxosSourcePart *part)
{
	Oid relid;

	if (part->table_id == 0)
		return;
	relid = paxos_table_relid(part->table_id);
	paxos_snapshot_revoke(relid);
	paxos_snapshot_grant(part->grants, relid);
}

static bool
is_clause(const Node *stmt, AlterTableType type)
{
	return IsA(stmt, AlterTableStmt) &&
		   linitial_node(AlterTableCmd, ((AlterTableStmt *) stmt)->cmds)->subtype == type;
}

/*
 * What follows a table begins with the statements that attach partitions and add keys.  A view can
 * depend on those, whereas the others can depend on a function that refers to tables.
 */
static void
run_keys(PaxosSourcePart *part)
{
	while (part->afterwards != NIL)
	{
		Node *stmt = parse(linitial(part->afterwards));

		if (paxos_adds_foreign_key(stmt) ||
			(!IsA(stmt, IndexStmt) && !is_clause(stmt, AT_AttachPartition) &&
			 !is_clause(stmt, AT_AddConstraint)))
			break;
		run(linitial(part->afterwards));
		part->afterwards = list_delete_first(part->afterwards);
	}
}

/* When all tables have their keys and partitions. */
static void
run_foreign_keys(PaxosSourcePart *part)
{
	ListCell *lc;

	foreach (lc, part->afterwards)
	{
		if (paxos_fkey_restore(parse(lfirst(lc)), lfirst(lc)))
			part->afterwards = foreach_delete_current (part->afterwards, lc);
	}
}

/* Before views and policies, which can convert a child's row to the type of its parent. */
static void
link_parents(PaxosSourcePart *part)
{
	ListCell *lc;

	foreach (lc, part->afterwards)
	{
		Node *stmt = parse(lfirst(lc));

		if (!paxos_links_parents(stmt))
			continue;
		paxos_link_parents((AlterTableStmt *) stmt);
		part->afterwards = foreach_delete_current (part->afterwards, lc);
	}
}

/* The function of a trigger can be in a local schema. */
static void
provide_function_schemas(const PaxosSourcePart *part)
{
	ListCell *lc;

	foreach (lc, part->afterwards)
	{
		CreateTrigStmt *stmt = (CreateTrigStmt *) parse(lfirst(lc));

		if (IsA(stmt, CreateTrigStmt) && list_length(stmt->funcname) == 2)
			paxos_schema_provide(strVal(linitial(stmt->funcname)));
	}
}

/* Returns those that are hidden. */
static List *
provide_trigger_functions(const List *parts)
{
	List *triggers = NIL;
	List *hidden = NIL;
	bool copied = false;
	ListCell *lp;
	ListCell *lc;

	foreach (lp, parts)
	{
		PaxosSourcePart *part = lfirst(lp);

		foreach (lc, part->afterwards)
		{
			Node *stmt = parse(lfirst(lc));

			if (IsA(stmt, CreateTrigStmt))
				triggers = lappend(triggers, stmt);
			if (!paxos_copies_trigger_function(stmt))
				continue;
			run(lfirst(lc));
			part->afterwards = foreach_delete_current (part->afterwards, lc);
			copied = true;
		}
	}
	foreach (lc, copied ? triggers : NIL)
		hidden = paxos_trigger_function_hide(hidden, lfirst(lc));
	return hidden;
}

static void
run_afterwards(Oid relid, Node *stmt, const char *sql, const List *hidden)
{
	paxos_placeholders_for(stmt);
	paxos_derived_keys_give_way(stmt);
	if (IsA(stmt, CreateTableAsStmt))
	{
		paxos_matview_set_query(relid, stmt, sql);
		paxos_binding_check_noted();
	}
	else if (IsA(stmt, CreateTrigStmt) &&
			 paxos_trigger_function_redirect(hidden, (CreateTrigStmt *) stmt))
		paxos_ddl_run_statement(stmt, sql);
	else if (!paxos_sequence_apply(stmt, relid))
		run(sql);
}

/* Either the comments, or all else. */
static void
run_remaining(const PaxosSourcePart *part, bool comments, const List *hidden)
{
	ListCell *lc;

	foreach (lc, part->afterwards)
	{
		Node *stmt = parse(lfirst(lc));

		if (IsA(stmt, CommentStmt) == comments)
			run_afterwards(part->relid, stmt, lfirst(lc), hidden);
	}
}

static void
rename_type(Oid type, const char *name, Oid nsp)
{
	RenameTypeInternal(type, name, nsp);
	CommandCounterIncrement();
}

/*
 * The names of array types are generated, and give way to other names when a table is created.  SET SCHEMA fails
 * instead.  So the table's own moves under a name that collides with nothing.  Each has another, because the
 * catalog's unique index would visit all former holders of a name.
 */
static void
take_place(PaxosSourcePart *part)
{
	char *loading = loading_schema(part->loading);
	Oid nsp = get_namespace_oid(part->schema, false);
	Oid array = get_array_type(get_rel_type_id(part->relid));

	if (paxos_table_id(part->relid) != 0) /* with those of extensions */
		return;
	paxos_becoming_clear_names(part->relid, nsp, part->owner);
	paxos_array_type_give_way(part->name, nsp);
	rename_type(array, paxos_scratch_name(psprintf("%u", array)), get_rel_namespace(part->relid));
	run(psprintf("ALTER TABLE %s SET SCHEMA %s", quote_qualified_identifier(loading, part->name),
				 quote_identifier(part->schema)));
	paxos_array_type_rename(array, part->name, nsp);
	paxos_array_types_leave_functions();
	paxos_ddl_adopt_table(part->table_id, part->relid, part->altered);
}

/*
 * The tables of extensions take their places before the others are loaded, because the function of an index can read them, as
 * ST_Transform() does.  The parts of a conversion can only be read in their order.
 */
static void
load_tables_of_extensions(List *parts, PaxosSnapshotSequences *sequences)
{
	List *replacing = NIL;
	List *old = NIL;
	List *loaded = NIL;
	List *statements;
	ListCell *lc;

	foreach (lc, parts)
	{
		PaxosSourcePart *part = lfirst(lc);
		Oid relid = part->definition != NULL ? paxos_extension_table_named(part->schema, part->name)
											 : InvalidOid;

		if (!OidIsValid(relid))
			continue;
		replacing = lappend(replacing, part);
		old = lappend_oid(old, relid);
	}
	foreach (lc, parts)
	{
		PaxosSourcePart *part = lfirst(lc);

		if (list_length(loaded) == list_length(old))
			break;
		if (list_member_ptr(replacing, part) ||
			(paxos_snapshot_log_is_read() && part->definition != NULL))
			IN_OWN_CONTEXT(load_table(part, sequences));
		if (list_member_ptr(replacing, part))
			loaded = lappend_oid(loaded, part->relid);
	}
	statements = paxos_extension_replace_tables(old, loaded);
	foreach (lc, replacing)
		IN_OWN_CONTEXT(take_place(lfirst(lc)));
	foreach (lc, statements)
		run(lfirst(lc));
}

/*
 * Local publications keep their tables.  A replicated one comes with the snapshot, but a local one would stay, and silently
 * publish nothing.  It has neither row filters nor column lists (hooks/statement.c), so the numbers of its tables say all.
 *
 * Returns the OID of a publication and the number of a table, in turn.
 */
static List *
remember_publications(void)
{
	return paxos_ddl_texts(
		"SELECT unnest(ARRAY[prpubid::text, table_id::text]) FROM pg_publication_rel JOIN paxos.tables ON relid = prrelid"
		" WHERE table_id > " CppAsString2(
			PAXOS_LAST_OWN_TABLE_ID) " AND ('pg_publication'::regclass, prpubid) NOT IN (SELECT classid, objid FROM paxos.object)",
		0, NULL, NULL, NULL);
}

/* When the new ones have their numbers and names. */
static void
restore_publications(const List *remembered)
{
	for (int i = 0; i < list_length(remembered); i += 2)
	{
		char *publication = get_publication_name(atooid(list_nth(remembered, i)), true);
		Oid table = paxos_table_relid(strtoi64(list_nth(remembered, i + 1), NULL, 10));
		char *sql;

		if (publication == NULL || !OidIsValid(table))
			continue;
		sql = psprintf("ALTER PUBLICATION %s ADD TABLE ONLY %s", quote_identifier(publication),
					   paxos_qualified_name(table));
		paxos_ddl_run_statement(paxos_ddl_parse_one(sql, T_AlterPublicationStmt), sql);
	}
}

static int
begin_settings(void)
{
	int nest_level = paxos_ddl_begin_apply();

	(void) set_config_option("check_function_bodies", "off", PGC_SUSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	return nest_level;
}

/* Is it one of our tables that get all their rows from the other node? */
static bool
is_replaced(const char *name)
{
	static const char *const names[] = {"request",
										"window",
										"set_part",
										"recorded",
										"change",
										"sequence_range",
										PAXOS_PROGRESS_TABLE,
										PAXOS_SUBSCRIPTIONS_TABLE,
										PAXOS_STATES_TABLE,
										PAXOS_PREPARED_TABLE};

	for (int i = 0; i < lengthof(names); i++)
	{
		if (strcmp(name, names[i]) == 0)
			return true;
	}
	return false;
}

static bool
comes(const List *parts, int64 table_id)
{
	ListCell *lc;

	foreach (lc, parts)
	{
		if (((PaxosSourcePart *) lfirst(lc))->table_id == table_id)
			return true;
	}
	return false;
}

/* Roles, and then built-in objects, come with the row of a replicated database, in the place of grants.  Or NULL. */
static const char *
text_of_database(const List *parts, int position)
{
	ListCell *lc;

	foreach (lc, parts)
	{
		const PaxosSourcePart *part = lfirst(lc);

		if (part->table_id == 0 && strcmp(part->name, PAXOS_DATABASE_TABLE) == 0 &&
			list_length(part->grants) > position)
			return list_nth(part->grants, position);
	}
	return NULL;
}

static const char *
roles_of(const List *parts)
{
	return text_of_database(parts, 0);
}

/* The tables whose NOT NULL constraints the source does not know.  Version 1.3 lacks only their names. */
static List *
without_not_nulls(const List *parts)
{
	List *relids = NIL;
	ListCell *lp;
	ListCell *lc;

	foreach (lp, parts)
	{
		const PaxosSourcePart *part = lfirst(lp);

		if (part->definition == NULL || !paxos_not_null_is_unnamed(part->relid, part->definition))
			continue;
		relids = lappend_oid(relids, part->relid);
		foreach (lc, part->afterwards)
		{
			if (paxos_links_not_null(parse(lfirst(lc))))
				return NIL;
		}
	}
	return relids;
}

/*
 * What follows when all tables are in their places.  'schemas' is the number of loading schemas.  The domains among
 * 'suspended' get their constraints back once the partitions are attached: ALTER DOMAIN checks neither bounds nor the
 * expressions of a partition key.
 */
static void
finish_loading(List *parts, List *objects, List *suspended, PaxosSnapshotSequences *sequences,
			   int schemas)
{
	List *older = without_not_nulls(parts);
	List *hidden;
	ListCell *lc;

	paxos_sequences_finish(sequences);
	foreach (lc, parts)
		run_keys(lfirst(lc));
	paxos_objects_resume_checks(suspended);
	foreach (lc, parts)
		IN_OWN_CONTEXT(run_foreign_keys(lfirst(lc)));
	foreach (lc, parts)
		link_parents(lfirst(lc));
	paxos_objects_load(objects, true);
	foreach (lc, parts)
		provide_function_schemas(lfirst(lc));
	hidden = provide_trigger_functions(parts);
	/* A comment can be on a constraint that a partition gets from a later table. */
	foreach (lc, parts)
		IN_OWN_CONTEXT(run_remaining(lfirst(lc), false, hidden));
	paxos_trigger_functions_show(hidden);
	foreach (lc, parts)
		IN_OWN_CONTEXT(run_remaining(lfirst(lc), true, NIL));
	IN_OWN_CONTEXT(paxos_not_null_derive(older));
	/* Version 1.1 can have left a sequence behind the rows. */
	foreach (lc, parts)
	{
		PaxosSourcePart *part = lfirst(lc);

		if (part->definition == NULL)
			continue;
		IN_OWN_CONTEXT(paxos_follow_table(part->relid));
		paxos_origin_only_finish(part->suspended);
	}
	for (int i = 0; i < schemas; i++)
		run(psprintf("DROP SCHEMA %s", loading_schema(i)));
	paxos_objects_end_load(objects);
	paxos_extensions_end_load(objects);
	paxos_extension_dependencies_remove();
}

void
paxos_snapshot_add(px_slot slot)
{
	MemoryContext cxt = CurrentMemoryContext;
	PaxosSnapshotSequences sequences = {cxt};
	uint64 bytes_expected;
	List *parts = paxos_source_parts(&bytes_expected);
	List *objects = paxos_source_objects();
	char *calls = paxos_snapshot_log_calls();
	int nest_level = begin_settings();
	List *all_objects = list_concat(paxos_deparse_all_objects(), objects);
	int schemas = 0;
	ListCell *lc;

	foreach (lc, objects)
	{
		PaxosObjectPart *object = lfirst(lc);

		object->id = px_number_at(object->id, slot);
	}
	foreach (lc, parts)
		((PaxosSourcePart *) lfirst(lc))->table_id =
			px_number_at(((PaxosSourcePart *) lfirst(lc))->table_id, slot);
	IN_OWN_CONTEXT((void) mark_sources(parts));
	paxos_extensions_number(objects, slot);
	paxos_objects_load_schemas(objects, NIL);
	make_loading_schemas(parts);
	paxos_objects_load(objects, false);
	paxos_objects_suspend_checks(all_objects);
	load_tables_of_extensions(parts, &sequences);
	foreach (lc, parts)
	{
		PaxosSourcePart *part = lfirst(lc);

		schemas = Max(schemas, part->loading + 1);
		IN_OWN_CONTEXT(load_table(part, &sequences));
	}
	foreach (lc, parts)
	{
		IN_OWN_CONTEXT(take_place(lfirst(lc)));
		IN_OWN_CONTEXT(grant_all(lfirst(lc)));
	}
	finish_loading(parts, objects, all_objects, &sequences, schemas);
	run(paxos_calls_check_statement(calls, PaxosTableId(slot, 0)));
	AtEOXact_GUC(true, nest_level);
}

/* The database can have become replicated since this node was added.  The current transaction has done nothing yet. */
static void
close_if_empty(MemoryContext cxt)
{
	PushActiveSnapshot(GetTransactionSnapshot());
	if (paxos_node_applied() == 0)
		paxos_set_closed(true);
	PopActiveSnapshot();
	CommitTransactionCommand();
	StartTransactionCommand();
	MemoryContextSwitchTo(cxt);
}

/* Everything, in one transaction. */
static void
load(const PaxosMember *from, PaxosSourceState *state, MemoryContext cxt)
{
	uint64 bytes_expected;
	List *parts;
	List *objects;
	List *analyzed;
	List *dropped_roles;
	List *published;
	List *subscribed = NIL;
	List *subscriptions;
	List *schemas_aside = NIL;
	PaxosSnapshotSequences sequences = {cxt};
	bool early;
	ListCell *lc;
	MemoryContext part_cxt;
	int schemas = 0;
	int nest_level;

	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	MemoryContextSwitchTo(cxt);
	parts = paxos_source_parts(&bytes_expected);
	objects = paxos_source_objects();
	analyzed = paxos_witness ? NIL : paxos_source_analyzed();
	if (paxos_witness)
	{
		parts = parts_of_witness(parts);
		objects = NIL;
		state_of_witness(state);
	}
	if (roles_of(parts) != NULL)
		close_if_empty(cxt);
	paxos_progress_copying(from->node, state->applied, list_length(parts), bytes_expected);
	ereport(LOG, (errmsg("paxos learner: loading a snapshot of slot " UINT64_FORMAT " from node %s",
						 state->applied, from->name)));

	PushActiveSnapshot(GetTransactionSnapshot());
	paxos_applying = true;
	pg_atomic_write_u32(&paxos_shared->loading_pid, MyProcPid);
	nest_level = begin_settings();

	/* The definitions of a replicated database use no local cast. */
	if (roles_of(parts) != NULL)
	{
		paxos_binding_expect_casts("");
		paxos_impostors_begin(NULL);
	}
	paxos_order_await_snapshot(roles_of(parts));
	published = remember_publications();
	paxos_compare_names(objects);
	paxos_extension_dependencies_remove();
	paxos_extensions_detach_objects();
	paxos_objects_begin_load();
	dropped_roles = paxos_roles_restore(roles_of(parts), paxos_node_applied() == 0);
	paxos_objects_check_schemas(objects);

	/* A type is another there, or needs the name of a table: the tables go first, and cannot be read meanwhile. */
	IN_OWN_CONTEXT(early = mark_sources(parts));
	early = early || paxos_objects_differ(objects) || paxos_extensions_need_room(objects);
	if (early)
	{
		paxos_matviews_to_tables();
		(void) paxos_objects_drop(objects, true);
		paxos_extensions_make_tables_local();
		subscribed = drop_old_tables(&sequences);
		paxos_extensions_drop_gone(objects);
		schemas_aside = paxos_objects_drop(objects, false);
	}
	paxos_objects_load_schemas(objects, schemas_aside);
	make_loading_schemas(parts);
	paxos_objects_load(objects, false);
	paxos_objects_suspend_checks(objects);
	load_tables_of_extensions(parts, &sequences);

	/* they come with the others if there is anything in them */
	run("DELETE FROM paxos.recorded");
	if (!comes(parts, PAXOS_SUBSCRIPTION_TABLE_ID))
		paxos_own_table_clear("subscription");
	if (!comes(parts, PAXOS_KV_VERSION_TABLE_ID))
		paxos_own_table_clear("kv_version");
	if (!comes(parts, PAXOS_KV_EXPIRY_TABLE_ID))
		paxos_own_table_clear("kv_expiry");
	paxos_own_table_clear(PAXOS_PROGRESS_TABLE);
	paxos_own_table_clear(PAXOS_PREPARED_TABLE);
	paxos_database_clear();
	paxos_server_clear();
	paxos_large_objects_drop();

	part_cxt = AllocSetContextCreate(cxt, "paxos snapshot part", ALLOCSET_DEFAULT_SIZES);
	foreach (lc, parts)
	{
		PaxosSourcePart *part = lfirst(lc);

		MemoryContextSwitchTo(part_cxt);
		if (part->definition != NULL)
		{
			load_table(part, &sequences);
			schemas = Max(schemas, part->loading + 1);
		}
		else if (PaxosTableIsOwn(part->table_id) || is_replaced(part->name))
			load_heap(part);
		else if (strcmp(part->name, PAXOS_DATABASE_TABLE) == 0)
			paxos_source_copy_rows(paxos_database_table(), part, false);
		else if (paxos_is_server_table(part->name))
			paxos_source_copy_rows(own_table_of(part), part, false);
		else if (strcmp(part->name, PAXOS_LARGE_OBJECT_TABLE) == 0)
		{
			if (!paxos_witness)
				paxos_source_read_pieces(part, paxos_large_objects_load_piece);
		}
		else if (strcmp(part->name, "configuration") == 0)
		{
			run(psprintf("DELETE FROM paxos.configuration WHERE slot <= " UINT64_FORMAT,
						 state->applied));
			paxos_source_copy_rows(paxos_internal_relid("configuration"), part, false);

			/* applied there, so chosen, whether or not that was recorded there yet */
			run(psprintf("UPDATE paxos.configuration SET recorded = true"
						 " WHERE NOT recorded AND slot <= " UINT64_FORMAT,
						 state->applied));
		}
		else
			ereport(ERROR,
					(errcode(ERRCODE_PROTOCOL_VIOLATION),
					 errmsg("the snapshot has a part \"%s\" that is unknown here", part->name)));
		MemoryContextSwitchTo(cxt);
		MemoryContextReset(part_cxt);
		paxos_progress_adds(1, 0, 0);
	}
	paxos_source_close(); /* which ends the transaction over there */

	paxos_progress_is(PAXOS_SNAPSHOT_FINISHING, "");
	if (!early)
	{
		paxos_matviews_to_tables();
		(void) paxos_objects_drop(objects, true);
		subscribed = drop_old_tables(&sequences);
	}
	subscriptions = paxos_subscriptions_clear();
	foreach (lc, parts)
	{
		PaxosSourcePart *part = lfirst(lc);

		if (part->definition != NULL)
			IN_OWN_CONTEXT(take_place(part));
		else if (OidIsValid(part->relid))
			swap_heap(part);
		if (PaxosTableIsOwn(part->table_id))
			run(psprintf("UPDATE paxos.tables SET altered = " INT64_FORMAT
						 " WHERE table_id = " INT64_FORMAT,
						 part->altered, part->table_id));
		IN_OWN_CONTEXT(grant_all(part));
	}
	restore_publications(published);
	finish_loading(parts, objects, objects, &sequences, schemas);
	paxos_impostors_end();
	paxos_subscribed_restore(subscribed);
	paxos_subscriptions_reload(subscriptions);
	if (!paxos_witness && text_of_database(parts, 1) != NULL)
		paxos_built_ins_load(text_of_database(parts, 1));
	paxos_roles_drop(dropped_roles);
	paxos_order_await_snapshot(roles_of(parts));
	pg_atomic_write_u64(&paxos_shared->defined_at, state->applied);
	store_state(state);
	paxos_slots_invalidate();
	foreach (lc, analyzed)
		paxos_analyze_later(lfirst_node(RangeVar, lc)->schemaname,
							lfirst_node(RangeVar, lc)->relname);
	PopActiveSnapshot();

	paxos_acceptor_lock_acquire();
	PushActiveSnapshot(GetLatestSnapshot());
	paxos_acceptor_stage_cut(state->applied);
	PopActiveSnapshot();
	AtEOXact_GUC(true, nest_level);
	paxos_commit_locally();
	CommitTransactionCommand();
	paxos_applying = false;
	pg_atomic_write_u32(&paxos_shared->loading_pid, 0);
	MemoryContextSwitchTo(cxt);
}

/*
 * ---- what the learner calls ----
 */

void
paxos_snapshot_failed(const char *why)
{
	paxos_source_close();
	paxos_progress_is(PAXOS_SNAPSHOT_FAILED, why);
}

void
paxos_snapshot_order(void)
{
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	paxos_shared->snapshot_ordered = true;
	LWLockRelease(paxos_learner_lock);
	paxos_wake_learner();
}

bool
paxos_snapshot_needed(void)
{
	PaxosNodeRow row;

	return paxos_node_applied() == 0 && paxos_node_row_read(&row) &&
		   !paxos_configuration_has_founder(row.node_id);
}

px_slot
paxos_snapshot_load(px_slot at_least)
{
	MemoryContext old = CurrentMemoryContext;
	MemoryContext cxt =
		AllocSetContextCreate(TopMemoryContext, "paxos snapshot", ALLOCSET_DEFAULT_SIZES);
	List *members;
	ListCell *lc;
	volatile px_slot loaded = 0;

	paxos_progress_begins();
	PG_TRY();
	{
		members = paxos_source_members(cxt);
		foreach (lc, members)
		{
			PaxosMember *member = lfirst(lc);
			PaxosSourceState *state;

			CHECK_FOR_INTERRUPTS();
			state = paxos_source_open(member);
			if (state == NULL)
				continue;
			if (state->applied < at_least)
			{
				paxos_source_close();
				continue;
			}
			load(member, state, cxt);
			loaded = state->applied;
			break;
		}
	}
	PG_FINALLY();
	{
		paxos_source_drop_piece();
		MemoryContextSwitchTo(old);
		MemoryContextDelete(cxt);
	}
	PG_END_TRY();

	if (loaded != 0)
	{
		paxos_progress_is(PAXOS_SNAPSHOT_LOADED, "");
		ereport(LOG, (errmsg("paxos learner: loaded a snapshot of slot " UINT64_FORMAT
							 ": " UINT64_FORMAT " rows, " UINT64_FORMAT " bytes",
							 loaded, paxos_shared->snapshot.rows, paxos_shared->snapshot.bytes)));
	}
	return loaded;
}
