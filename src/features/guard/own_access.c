/*
 * own_access.c
 *	  No role blocks the extension's internal tables, or attaches code to them.
 *
 * GRANT ALL and pg_write_all_data give privileges on tables that only the extension writes (guard/own_tables.c).
 * PostgreSQL would let such a role lock them or their rows, and put triggers on them.  The locks would stop the
 * sessions and locks of all other roles, or the node itself, and the triggers would run in our processes.  So
 * these are reserved for superusers.  FOR SHARE and FOR KEY SHARE remain allowed on the replicated ones, where
 * they serve as fences and the learner does not wait for them.
 *
 * The check of a foreign key runs as the owner of the referenced table, including the cast of the referencing
 * column.  New keys with such a cast are rejected (ddl/origin/foreign_key.c).  But version 1.1 has stored some, and a local
 * table's key is validated before it is rejected (hooks/dependents.c).  So for all tables of the extension, the check
 * is rejected here, before the planner can evaluate the cast.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/relation.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/namespace.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_class.h"
#include "catalog/pg_trigger.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "parser/parsetree.h"
#include "rewrite/rewriteHandler.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/own_objects.h"
#include "base/stand_aside.h"
#include "guard/own_access.h"
#include "tables/table.h"

/* paxos.kv and paxos.subscription are not internal: users write them. */
static bool
is_internal(Oid relid)
{
	if (!paxos_extension_here())
		return false;
	if (paxos_is_consensus_table(relid))
	{
		int64 id = paxos_table_id(relid);

		return PaxosTableIsKept(id);
	}
	return get_rel_namespace(relid) == paxos_own_schema() &&
		   get_rel_relkind(relid) == RELKIND_RELATION &&
		   paxos_is_own_object(RelationRelationId, relid);
}

static void
refuse(const char *action, Oid relid, const char *hint)
{
	ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("permission denied to %s table %s", action, paxos_qualified_name(relid)),
					errdetail("The table is internal to paxos_ext, and other roles depend on it."),
					hint != NULL ? errhint("%s", hint) : 0));
}

/* ------------------------------------------------------------------
 * Locks
 * ------------------------------------------------------------------
 */

typedef struct LockCheck
{
	List *views; /* that have been checked: many ways can lead to one */
	bool nowait;
} LockCheck;

static bool check_locked_query(Node *node, LockCheck *check);

/* LOCK TABLE of a view locks all that it reads. */
static void
check_locked_relation(Oid relid, LockCheck *check)
{
	Relation view;

	if (is_internal(relid))
		refuse("lock", relid, "Use paxos_lock() or pg_advisory_lock() for mutual exclusion.");
	if (get_rel_relkind(relid) != RELKIND_VIEW || list_member_oid(check->views, relid))
		return;
	check->views = lappend_oid(check->views, relid);
	check_stack_depth();
	if (check->nowait && !ConditionalLockRelationOid(relid, AccessShareLock))
		ereport(ERROR,
				(errcode(ERRCODE_LOCK_NOT_AVAILABLE),
				 errmsg("could not obtain lock on relation \"%s\"", paxos_relation_name(relid))));
	view = try_relation_open(relid, AccessShareLock);
	if (view == NULL)
		return;
	(void) check_locked_query((Node *) get_view_query(view), check);
	relation_close(view, NoLock);
}

static bool
check_locked_query(Node *node, LockCheck *check)
{
	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, check_locked_query, check,
								 QTW_EXAMINE_RTES_BEFORE);
	if (!IsA(node, RangeTblEntry))
		return expression_tree_walker(node, check_locked_query, check);
	if (((RangeTblEntry *) node)->rtekind == RTE_RELATION)
		check_locked_relation(((RangeTblEntry *) node)->relid, check);
	return false;
}

void
paxos_own_check_lock(const LockStmt *stmt)
{
	LockCheck check = {.nowait = stmt->nowait};
	ListCell *lc;

	if (stmt->mode <= RowExclusiveLock || superuser())
		return;
	foreach (lc, stmt->relations)
	{
		Oid relid = RangeVarGetRelid(lfirst_node(RangeVar, lc), NoLock, true);

		if (OidIsValid(relid))
			check_locked_relation(relid, &check);
	}
}

static void
check_row_locks(const PlannedStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->rowMarks)
	{
		const PlanRowMark *mark = lfirst_node(PlanRowMark, lc);
		const RangeTblEntry *rte = rt_fetch(mark->rti, stmt->rtable);

		if (mark->strength == LCS_NONE || rte->rtekind != RTE_RELATION || !paxos_extension_here())
			continue;
		if (mark->strength <= LCS_FORSHARE && paxos_is_consensus_table(rte->relid))
			continue;
		if (is_internal(rte->relid) && !superuser())
			refuse("lock rows of", rte->relid,
				   paxos_is_consensus_table(rte->relid) ? "Use FOR SHARE or FOR KEY SHARE." : NULL);
	}
}

void
paxos_own_access_start(PaxosExecutorCall *e)
{
	if (e->query->plannedstmt->rowMarks != NIL && (e->flags & EXEC_FLAG_EXPLAIN_ONLY) == 0)
		check_row_locks(e->query->plannedstmt);
	paxos_executor_pass(e);
}

/* ------------------------------------------------------------------
 * Code
 * ------------------------------------------------------------------
 */

/* The new row is not visible to the catalog snapshot yet. */
static Oid
table_of_new_trigger(Oid trigger)
{
	Relation catalog = table_open(TriggerRelationId, AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;
	Oid table;

	ScanKeyInit(&key, Anum_pg_trigger_oid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(trigger));
	scan = systable_beginscan(catalog, TriggerOidIndexId, true, SnapshotSelf, 1, &key);
	tuple = systable_getnext(scan);
	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "could not find trigger %u", trigger);
	table = ((Form_pg_trigger) GETSTRUCT(tuple))->tgrelid;
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return table;
}

/* A foreign key makes triggers on the referenced table, too.  Replicated tables have their own rules (src/features/ddl). */
void
paxos_own_access_check_trigger(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
							   void *arg)
{
	Oid table;

	if (access != OAT_POST_CREATE || class_id != TriggerRelationId || paxos_applying ||
		!paxos_extension_here() || superuser())
		return;
	table = table_of_new_trigger(object_id);
	if (is_internal(table) && !paxos_is_consensus_table(table))
		refuse("create a trigger on, or a foreign key to,", table, NULL);
}

/* Finds a parameter of a user-defined type other than a domain over a built-in one. */
static bool
has_user_defined_parameter(Node *node, Oid *type)
{
	if (node == NULL)
		return false;
	if (!IsA(node, Param))
		return expression_tree_walker(node, has_user_defined_parameter, type);
	*type = ((Param *) node)->paramtype;
	return getBaseType(*type) >= FirstNormalObjectId;
}

/* The check of a foreign key is SELECT 1 FROM ONLY table WHERE key = $1 FOR KEY SHARE. */
void
paxos_own_access_analyze(ParseState *state, Query *query)
{
	const RangeTblEntry *rte;
	Oid type;

	if (query->rowMarks == NIL || !InNoForceRLSOperation() || list_length(query->rtable) != 1)
		return;
	rte = linitial_node(RangeTblEntry, query->rtable);
	if (rte->rtekind == RTE_RELATION && has_user_defined_parameter(query->jointree->quals, &type) &&
		paxos_extension_here() && paxos_is_own_object(RelationRelationId, rte->relid))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("a column of type %s cannot refer to table %s", format_type_be(type),
							   paxos_qualified_name(rte->relid)),
						errdetail("The cast would run with the privileges of a superuser."),
						errhint("Change the column to a built-in type, or drop the foreign key.")));
}
