/*
 * copied_statistics.c
 *	  The statistics objects that LIKE copies to a new table or foreign table.
 *
 * A command creates one object, so they follow as further steps of a transaction.
 *
 * No state.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_statistic_ext.h"
#include "commands/comment.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/rel.h"
#include "utils/ruleutils.h"

#include "base/trial.h"
#include "ddl/apply/statement.h"
#include "ddl/bindings/reparse.h"
#include "ddl/deparse/query.h"
#include "ddl/origin/copied_statistics.h"
#include "replicated/database.h"
#include "tables/object.h"
#include "tables/stored_tree.h"

typedef struct Statistics
{
	char *sql;
	Node *stmt;
	char *comment; /* a statement, or NULL */
} Statistics;

/*
 * As in PostgreSQL, the statement has the stored expressions.  To parse their text could call the functions of domains, and so
 * run the code of the source table's owner.
 */
static Statistics *
describe_statistics(const ObjectAddress *object)
{
	Statistics *statistics = palloc0(sizeof(Statistics));
	char *comment = GetComment(object->objectId, object->classId, 0);
	List *trees = paxos_stored_trees(object);
	int n = 0;
	ListCell *lc;

	paxos_reparse_check_fields((Node *) trees);
	statistics->sql = pg_get_statisticsobjdef_string(object->objectId);
	statistics->stmt = paxos_ddl_parse_one(statistics->sql, T_CreateStatsStmt);
	((CreateStatsStmt *) statistics->stmt)->transformed = true;
	foreach (lc, ((CreateStatsStmt *) statistics->stmt)->exprs)
	{
		if (lfirst_node(StatsElem, lc)->expr != NULL)
			lfirst_node(StatsElem, lc)->expr = list_nth(linitial(trees), n++);
	}
	if (comment != NULL)
		statistics->comment = psprintf("COMMENT ON STATISTICS %s IS %s", paxos_object_name(object),
									   quote_literal_cstr(comment));
	return statistics;
}

List *
paxos_copied_statistics_postpone(Oid relid)
{
	Relation rel = table_open(relid, NoLock);
	List *statistics = RelationGetStatExtList(rel);
	List *postponed = NIL;
	ListCell *lc;

	table_close(rel, NoLock);
	foreach (lc, paxos_database_replicated() ? statistics : NIL)
	{
		ObjectAddress object = {StatisticExtRelationId, lfirst_oid(lc), 0};

		postponed = lappend(postponed, describe_statistics(&object));
		performDeletion(&object, DROP_RESTRICT, PERFORM_DELETION_INTERNAL);
		CommandCounterIncrement();
	}
	return postponed;
}

void
paxos_copied_statistics_create(List *postponed)
{
	int nest_level = paxos_deparse_begin(); /* they are read as they were written */
	ListCell *lc;

	foreach (lc, postponed)
	{
		const Statistics *statistics = lfirst(lc);

		paxos_ddl_run_parsed(statistics->sql, statistics->stmt);
		if (statistics->comment != NULL)
			paxos_ddl_run_text(statistics->comment);
	}
	AtEOXact_GUC(true, nest_level);
}
