/*
 * origin.c
 *	  Tells the other nodes which tables have been analyzed, and which statistics have been restored.
 *
 * Statistics are not replicated state: each node samples its own rows.  So the command is sent after the commit, behind the
 * transaction's own rows, and nobody waits for it.  ANALYZE therefore works without a majority, and beside changes of local
 * tables.  The tables are named as they are at the commit, because one that the transaction has created has no number before.
 *
 * Restored statistics travel as records (analyze/restored.c).  Each string of a record follows its relation, in the form of a
 * table whose schema is empty.  A node of version 1.3 finds no such table, and analyzes the relation instead.
 *
 * State: the tables of the transaction, and then its commands.  A crash can lose them.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_class.h"
#include "commands/defrem.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "analyze/origin.h"
#include "analyze/queue.h"
#include "analyze/restored.h"
#include "base/compat.h"
#include "base/own_objects.h"
#include "base/require.h"
#include "base/stand_aside.h"
#include "base/utility.h"
#include "command/command.h"
#include "ddl/origin/object_statement.h"
#include "replicated/database.h"
#include "session/wait.h"
#include "table_locks/statement.h"

/* What fits into a command. */
#define TABLES_PER_COMMAND 4096
#define RECORD_BYTES_PER_COMMAND (PX_MAX_COMMAND_BYTES / 4)

/* In TopTransactionContext. */
static List *analyzed = NIL; /* OIDs */
static List *commands = NIL; /* StringInfo */
static bool restores = false;

/* ---- the commit ---- */

typedef struct Draft
{
	PaxosCommand command;
	Size record_bytes;
} Draft;

static void
finish_command(Draft *draft)
{
	StringInfo bytes;
	Size len;

	if (draft->command.u.analyze.n_tables == 0)
		return;
	bytes = palloc0(sizeof(StringInfoData));
	bytes->data = paxos_command_encode(&draft->command, &len);
	bytes->len = (int) len;
	commands = lappend(commands, bytes);
	draft->command.u.analyze.n_tables = 0;
	draft->record_bytes = 0;
}

static void
add_names(Draft *draft, char *schema, char *name)
{
	PaxosAnalyzeOp *op = &draft->command.u.analyze;
	char **names = op->names + (Size) 2 * op->n_tables++;

	names[0] = schema;
	names[1] = name;
}

/* Without a record, or if that is too large, the other nodes analyze the table. */
static void
add_relation(Draft *draft, Oid relid, const List *record)
{
	char *schema = get_namespace_name(get_rel_namespace(relid));
	Size bytes = 0;
	const ListCell *lc;

	if (schema == NULL)
		return;
	foreach (lc, record)
		bytes += strlen(lfirst(lc));
	if (bytes > RECORD_BYTES_PER_COMMAND)
		record = NIL;
	if (draft->command.u.analyze.n_tables + 1 + list_length(record) > TABLES_PER_COMMAND ||
		draft->record_bytes + bytes > RECORD_BYTES_PER_COMMAND)
		finish_command(draft);
	add_names(draft, schema, get_rel_name(relid));
	foreach (lc, record)
		add_names(draft, "", lfirst(lc));
	draft->record_bytes += bytes;
}

static void
add_restored(Draft *draft)
{
	ListCell *relation;
	ListCell *record;

	PushActiveSnapshot(GetTransactionSnapshot());
	foreach (relation, paxos_restored_relations())
	{
		Oid relid = lfirst_oid(relation);

		if (!paxos_analyze_reaches(paxos_table_of_statistics(relid)))
			continue;
		foreach (record, paxos_restored_records(relid))
			add_relation(draft, relid, lfirst(record));
	}
	PopActiveSnapshot();
}

static void
prepare_commands(void)
{
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
	Draft draft = {{.kind = PAXOS_COMMAND_ANALYZE}};
	ListCell *lc;

	draft.command.u.analyze.names = palloc_array(char *, (Size) 2 * TABLES_PER_COMMAND);
	list_sort(analyzed, list_oid_cmp);
	list_deduplicate_oid(analyzed);
	foreach (lc, analyzed)
		add_relation(&draft, lfirst_oid(lc), NIL);
	if (restores)
		add_restored(&draft);
	finish_command(&draft);
	MemoryContextSwitchTo(caller);
}

void
paxos_analyze_origin_before_commit(void)
{
	if (analyzed != NIL || restores)
		prepare_commands();
}

void
paxos_analyze_origin_at_end(bool committed)
{
	ListCell *lc;

	foreach (lc, committed ? commands : NIL)
		(void) paxos_submit_and_leave(((StringInfo) lfirst(lc))->data,
									  ((StringInfo) lfirst(lc))->len, false);
	analyzed = commands = NIL;
	restores = false;
}

/* ---- the statement ---- */

static bool
analyzes(const VacuumStmt *stmt)
{
	bool does = !stmt->is_vacuumcmd;
	ListCell *lc;

	foreach (lc, stmt->options)
	{
		if (strcmp(lfirst_node(DefElem, lc)->defname, "analyze") == 0)
			does = defGetBoolean(lfirst(lc));
	}
	return does;
}

/* PostgreSQL has skipped the others with a warning. */
static bool
was_analyzed(Oid relid)
{
	return SearchSysCacheExists1(RELOID, ObjectIdGetDatum(relid)) && paxos_analyze_reaches(relid) &&
		   paxos_may_maintain(relid);
}

/* A partitioned table stands for its partitions. */
static List *
all_tables(void)
{
	Relation rel = table_open(RelationRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, NULL, 0, NULL);
	List *relids = NIL;
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_class form = (Form_pg_class) GETSTRUCT(tuple);
		List *ancestors = form->relispartition ? get_partition_ancestors(form->oid) : NIL;

		if (form->oid >= FirstNormalObjectId &&
			(ancestors == NIL || !was_analyzed(linitial_oid(ancestors))))
			relids = lappend_oid(relids, form->oid);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return relids;
}

static void
note_tables(const VacuumStmt *stmt)
{
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
	List *relids = stmt->rels == NIL ? all_tables() : NIL;
	ListCell *lc;

	foreach (lc, stmt->rels)
	{
		const VacuumRelation *named = lfirst_node(VacuumRelation, lc);

		relids = lappend_oid(relids, named->relation != NULL
										 ? RangeVarGetRelid(named->relation, NoLock, true)
										 : named->oid);
	}
	foreach (lc, relids)
	{
		if (was_analyzed(lfirst_oid(lc)))
			analyzed = lappend_oid(analyzed, lfirst_oid(lc));
	}
	MemoryContextSwitchTo(caller);
}

void
paxos_analyze_note_converted(const List *relids)
{
	int nest_level = paxos_secure_search_path();

	SPI_connect();
	if (SPI_execute(paxos_analyzed_query, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not read pg_class");
	MemoryContextSwitchTo(TopTransactionContext);
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		bool isnull;
		Oid relid = DatumGetObjectId(
			SPI_getbinval(SPI_tuptable->vals[i], SPI_tuptable->tupdesc, 3, &isnull));

		if (list_member_oid(relids, relid) || get_rel_relkind(relid) == RELKIND_FOREIGN_TABLE)
			analyzed = lappend_oid(analyzed, relid);
	}
	SPI_finish();
	AtEOXact_GUC(true, nest_level);
}

static bool
tells_others(void)
{
	return !paxos_applying && !paxos_trying && paxos_replicates_all_ddl() &&
		   paxos_database_replicates_all_kinds() && paxos_member_here();
}

void
paxos_analyze_utility(PaxosUtility *u)
{
	const VacuumStmt *stmt = (const VacuumStmt *) u->pstmt->utilityStmt;
	bool is_vacuum = IsA(stmt, VacuumStmt);

	paxos_utility_pass(u);
	if (is_vacuum && analyzes(stmt) && tells_others())
		note_tables(stmt);
}

void
paxos_analyze_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	if (access != OAT_FUNCTION_EXECUTE || !paxos_function_sets_statistics(object_id) ||
		!tells_others())
		return;
	restores = true;
}
