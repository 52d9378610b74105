/*
 * origin.c
 *	  Tells the other nodes which tables have been analyzed.
 *
 * Statistics are not replicated state: each node samples its own rows.  So the command is sent after the commit, behind the
 * transaction's own rows, and nobody waits for it.  ANALYZE therefore works without a majority, and beside changes of local
 * tables.  The tables are named as they are at the commit, because one that the transaction has created has no number before.
 *
 * State: the tables of the transaction, and then its commands.  A crash can lose them.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_class.h"
#include "commands/defrem.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

#include "analyze/origin.h"
#include "base/compat.h"
#include "base/require.h"
#include "base/stand_aside.h"
#include "base/utility.h"
#include "command/command.h"
#include "ddl/origin/object_statement.h"
#include "replicated/database.h"
#include "session/wait.h"
#include "table_locks/statement.h"
#include "tables/table.h"

/* That many names fit into a command. */
#define TABLES_PER_COMMAND 4096

/* In TopTransactionContext. */
static List *analyzed = NIL; /* OIDs */
static List *commands = NIL; /* StringInfo */

/* ---- the commit ---- */

static void
add_command(PaxosCommand *command)
{
	StringInfo bytes = palloc0(sizeof(StringInfoData));
	Size len;

	bytes->data = paxos_command_encode(command, &len);
	bytes->len = (int) len;
	commands = lappend(commands, bytes);
	command->u.analyze.n_tables = 0;
}

static void
prepare_commands(void)
{
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
	PaxosCommand command = {.kind = PAXOS_COMMAND_ANALYZE};
	PaxosAnalyzeOp *op = &command.u.analyze;
	ListCell *lc;

	op->names = palloc_array(char *, (Size) 2 * TABLES_PER_COMMAND);
	list_sort(analyzed, list_oid_cmp);
	list_deduplicate_oid(analyzed);
	foreach (lc, analyzed)
	{
		char **names = op->names + (Size) 2 * op->n_tables;

		names[0] = get_namespace_name(get_rel_namespace(lfirst_oid(lc)));
		names[1] = get_rel_name(lfirst_oid(lc));
		if (names[0] != NULL && names[1] != NULL && ++op->n_tables == TABLES_PER_COMMAND)
			add_command(&command);
	}
	if (op->n_tables > 0)
		add_command(&command);
	MemoryContextSwitchTo(caller);
}

static void
at_transaction_end(XactEvent event, void *arg)
{
	ListCell *lc;

	if (event == XACT_EVENT_PRE_COMMIT && analyzed != NIL)
		prepare_commands();
	if (event != XACT_EVENT_COMMIT && event != XACT_EVENT_ABORT && event != XACT_EVENT_PREPARE)
		return;
	foreach (lc, event == XACT_EVENT_COMMIT ? commands : NIL)
		(void) paxos_submit_and_leave(((StringInfo) lfirst(lc))->data,
									  ((StringInfo) lfirst(lc))->len, false);
	analyzed = commands = NIL;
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
	return SearchSysCacheExists1(RELOID, ObjectIdGetDatum(relid)) &&
		   paxos_is_consensus_table(relid) && paxos_may_maintain(relid);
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
	static bool registered = false;
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
	List *relids = stmt->rels == NIL ? all_tables() : NIL;
	ListCell *lc;

	if (!registered)
		RegisterXactCallback(at_transaction_end, NULL);
	registered = true;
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
paxos_analyze_utility(PaxosUtility *u)
{
	const VacuumStmt *stmt = (const VacuumStmt *) u->pstmt->utilityStmt;
	bool is_vacuum = IsA(stmt, VacuumStmt);

	paxos_utility_pass(u);
	if (is_vacuum && analyzes(stmt) && !paxos_applying && !paxos_trying &&
		paxos_replicates_all_ddl() && paxos_database_replicates_all_kinds() && paxos_member_here())
		note_tables(stmt);
}
