/*
 * read_ahead_plan.c
 *	  Which statements can read their rows early without anybody noticing.
 *
 * The source of a ModifyTable node reads with the statement's snapshot, so it sees neither the rows that are stored
 * meanwhile nor what triggers do.  It must also have no effect, and take no lock.  So it may consist only of the nodes that
 * are listed here, and call only functions in C that are neither volatile nor tied to the session.
 *
 * Random values are an exception.  So are the numbers of sequences, if no code runs between the rows that could call
 * nextval() or currval().
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/sysattr.h"
#include "access/transam.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "commands/trigger.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "base/builtin_call.h"
#include "base/compat.h"
#include "row_locks/read_ahead_plan.h"

/* The walkers return true if they find something that forbids it. */
typedef struct Found
{
	bool draws; /* the order of calls matters */
} Found;

/* By the name in C, which also finds those of pgcrypto and uuid-ossp. */
static bool
makes_uuid(HeapTuple proc)
{
	static const char *const names[] = {
		"gen_random_uuid",  "pg_random_uuid",     "uuidv7",
		"uuid_generate_v1", "uuid_generate_v1mc", "uuid_generate_v4"};
	bool isnull;
	char *name = TextDatumGetCString(SysCacheGetAttr(PROCOID, proc, Anum_pg_proc_prosrc, &isnull));
	bool found = false;

	for (size_t i = 0; i < lengthof(names); i++)
		found |= strcmp(name, names[i]) == 0;
	pfree(name);
	return found;
}

static bool
function_forbids(Oid function, void *found)
{
	HeapTuple tuple;
	Form_pg_proc proc;
	bool harmless;

	if (paxos_builtin_of(function) == F_NEXTVAL || function == PAXOS_F_RANDOM)
	{
		((Found *) found)->draws = true;
		return false;
	}
	tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for function %u", function);
	proc = (Form_pg_proc) GETSTRUCT(tuple);
	harmless =
		(function < FirstNormalObjectId || proc->prolang == ClanguageId) &&
		(proc->provolatile == PROVOLATILE_VOLATILE
			 ? makes_uuid(tuple)
			 : proc->provolatile == PROVOLATILE_IMMUTABLE || proc->proparallel == PROPARALLEL_SAFE);
	ReleaseSysCache(tuple);
	return !harmless;
}

static bool expression_forbids(Node *node, Found *found);

/* The plan does not show the functions that a domain's constraints call. */
static bool
domain_forbids(Oid domain, Found *found)
{
	MemoryContext old = MemoryContextSwitchTo(
		AllocSetContextCreate(CurrentMemoryContext, "paxos domain", ALLOCSET_SMALL_SIZES));
	DomainConstraintRef *ref = palloc(sizeof(DomainConstraintRef));
	bool forbids = false;
	ListCell *lc;

	InitDomainConstraintRef(domain, ref, CurrentMemoryContext, false);
	foreach (lc, ref->constraints)
		forbids |=
			expression_forbids((Node *) lfirst_node(DomainConstraintState, lc)->check_expr, found);
	MemoryContextDelete(MemoryContextSwitchTo(old));
	return forbids;
}

static bool
expression_forbids(Node *node, Found *found)
{
	if (node == NULL)
		return false;
	if (IsA(node, CoerceToDomain) && domain_forbids(exprType(node), found))
		return true;
	found->draws |= IsA(node, NextValueExpr);

	/* These change when the statement changes or locks the row. */
	if (IsA(node, Var))
		return ((Var *) node)->varattno == MaxTransactionIdAttributeNumber ||
			   ((Var *) node)->varattno == MinCommandIdAttributeNumber ||
			   ((Var *) node)->varattno == MaxCommandIdAttributeNumber;
	return check_functions_in_node(node, function_forbids, found) ||
		   expression_tree_walker(node, expression_forbids, found);
}

static bool
either_forbids(void *one, void *other, Found *found)
{
	return expression_forbids(one, found) || expression_forbids(other, found);
}

/* Looks at what a kind of node has besides its target list, its conditions and its children. */
static bool
kind_forbids(PlanState *state, Found *found)
{
	Plan *plan = state->plan;

	switch (nodeTag(plan))
	{
		case T_Agg:
		case T_Append:
		case T_BitmapAnd:
		case T_BitmapOr:
		case T_BitmapIndexScan:
		case T_Group:
		case T_Hash:
		case T_IncrementalSort:
		case T_Material:
		case T_Memoize:
		case T_MergeAppend:
		case T_NamedTuplestoreScan:
		case T_ProjectSet:
		case T_RecursiveUnion:
		case T_SeqScan:
		case T_SetOp:
		case T_Sort:
		case T_SubqueryScan:
		case T_Unique:
		case T_WorkTableScan:
			return false;
		case T_BitmapHeapScan:
			return either_forbids(((BitmapHeapScan *) plan)->bitmapqualorig, NULL, found);
		case T_CteScan:
			return IsA(((CteScanState *) state)->cteplanstate, ModifyTableState);
		case T_FunctionScan:
			return either_forbids(((FunctionScan *) plan)->functions, NULL, found);
		case T_HashJoin:
			return either_forbids(((Join *) plan)->joinqual, ((HashJoin *) plan)->hashclauses,
								  found);
		case T_IndexOnlyScan:
			return either_forbids(((IndexOnlyScan *) plan)->indexqual,
								  ((IndexOnlyScan *) plan)->indexorderby, found);
		case T_IndexScan:
			return either_forbids(((IndexScan *) plan)->indexqualorig,
								  ((IndexScan *) plan)->indexorderbyorig, found);
		case T_Limit:
			return either_forbids(((Limit *) plan)->limitOffset, ((Limit *) plan)->limitCount,
								  found);
		case T_MergeJoin:
			return either_forbids(((Join *) plan)->joinqual, ((MergeJoin *) plan)->mergeclauses,
								  found);
		case T_NestLoop:
			return either_forbids(((Join *) plan)->joinqual, NULL, found);
		case T_Result:
			return either_forbids(((Result *) plan)->resconstantqual, NULL, found);
		case T_TidScan:
			return either_forbids(((TidScan *) plan)->tidquals, NULL, found);
		case T_ValuesScan:
			return either_forbids(((ValuesScan *) plan)->values_lists, NULL, found);
		case T_WindowAgg:
			return either_forbids(((WindowAgg *) plan)->startOffset,
								  ((WindowAgg *) plan)->endOffset, found);
		default:
			return true;
	}
}

static bool
node_forbids(PlanState *state, Found *found)
{
	return kind_forbids(state, found) ||
		   either_forbids(state->plan->targetlist, state->plan->qual, found) ||
		   planstate_tree_walker(state, node_forbids, found);
}

static bool
may_draw(void *expression)
{
	Found found = {0};

	return expression_forbids(expression, &found) || found.draws;
}

/* A partition can have triggers of its own, and the query around a WITH runs between its rows. */
static bool
draws_unseen(const ModifyTableState *modify)
{
	const ModifyTable *plan = (const ModifyTable *) modify->ps.plan;
	const TriggerDesc *triggers = modify->resultRelInfo->ri_TrigDesc;

	return modify->operation == CMD_INSERT && modify->mt_partition_tuple_routing == NULL &&
		   modify->ps.state->es_plannedstmt->planTree == &plan->plan &&
		   (triggers == NULL ||
			(!triggers->trig_insert_before_row &&
			 (!triggers->trig_update_before_row || plan->onConflictAction != ONCONFLICT_UPDATE))) &&
		   modify->ps.subPlan == NIL && !may_draw(plan->returningLists) &&
		   !may_draw(plan->withCheckOptionLists) && !may_draw(plan->onConflictSet) &&
		   !may_draw(plan->onConflictWhere);
}

PaxosReadAhead
paxos_plan_can_read_ahead(ModifyTableState *modify)
{
	PlanState *source = outerPlanState(modify);
	Found found = {0};
	ListCell *lc;

	if (node_forbids(source, &found))
		return PAXOS_READ_AHEAD_NEVER;

	/* The source can depend on sub-selects that hang on the nodes above it. */
	foreach (lc, modify->ps.state->es_subplanstates)
	{
		PlanState *subplan = lfirst(lc);

		if (subplan != NULL && !IsA(subplan, ModifyTableState) && node_forbids(subplan, &found))
			return PAXOS_READ_AHEAD_NEVER;
	}
	if (!found.draws)
		return PAXOS_READ_AHEAD_FREELY;
	return draws_unseen(modify) ? PAXOS_READ_AHEAD_DRAWS : PAXOS_READ_AHEAD_NEVER;
}
