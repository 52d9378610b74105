/*
 * calls.c
 *	  Does a query call functions that may read or write consensus tables?
 *
 * Owns: the marks that a plan bears if so.  Not its business: what is done with such a statement
 * (reads/read_consistency.c waits before its snapshot, writeset/repeat.c carries it out again).
 *
 * It is found out when the query is planned, for afterwards functions are all over the plan, and
 * those in SQL may have been inlined.  And always, for the plan may be kept, and executed under
 * another setting.
 *
 * A function reads with the snapshot of its caller if it is STABLE; a VOLATILE one has snapshots
 * of its own, unless it runs in a parallel worker.  One may write if it is VOLATILE and has a
 * body; those in C are taken for what PostgreSQL and extensions bring along, except paxos_cas() and
 * related functions.  Of PostgreSQL's own,
 * only those for large objects count.
 *
 * The node types of a plan have no place for remarks.  So a mark is written as one more function
 * that the plan depends on: by the hash of its id, which one in four thousand million has by
 * chance, and that costs a wait or a subtransaction.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_language.h"
#include "catalog/pg_proc.h"
#include "nodes/nodeFuncs.h"
#include "utils/fmgroids.h"
#include "utils/fmgrtab.h"
#include "utils/syscache.h"
#include "base/compat.h"
#include "writeset/lone_call.h"

#include "base/own_objects.h"
#include "base/stand_aside.h"
#include "replicated/database.h"
#include "writeset/calls.h"
#include "writeset/function_reach.h"

#define CALLS_READER 0x70617872
#define CALLS_INQUIRY 0x70617869
#define CALLS_LARGE_OBJECT 0x7061786c

/* No cache has this number.  Such an item holds the OID of a function that may write. */
#define WRITER_ITEM (-1)

/* The same for any function that is not built in or written in C. */
#define USER_ITEM (-2)

/* And for those among them that may read with the statement's snapshot. */
#define READER_ITEM (-3)

/* This one holds the location of the call that the statement consists of (writeset/lone_call.c). */
#define LONE_ITEM (-4)

typedef struct Called
{
	int n_keyed; /* calls of paxos_cas() and related functions */
	Oid keyed;   /* one of these */
	bool reader;
	bool inquiry;
	bool large_object;
	List *readers;
	List *writers;
	List *user_functions;
} Called;

/* has_table_privilege() and the like; there are some 80 of them. */
static bool
is_privilege_inquiry(Oid function)
{
	uint16 index = function <= fmgr_last_builtin_oid ? fmgr_builtin_oid_index[function]
													 : InvalidOidBuiltinMapping;
	const char *name = index != InvalidOidBuiltinMapping ? fmgr_builtins[index].funcName : "";

	return strncmp(name, "has_", strlen("has_")) == 0 ||
		   strncmp(name, "pg_has_role", strlen("pg_has_role")) == 0;
}

PaxosLargeObjectUse
paxos_large_object_use(Oid function)
{
	switch (function)
	{
		case F_LO_OPEN:
		case F_LO_GET_OID:
		case F_LO_GET_OID_INT8_INT4:
		case F_LO_EXPORT:
			return PAXOS_LARGE_OBJECT_LOOKS_UP;
		case F_LO_CREAT:
		case F_LO_IMPORT_TEXT:
		case F_LOWRITE:
		case F_LO_TRUNCATE:
		case F_LO_TRUNCATE64:
			return PAXOS_LARGE_OBJECT_CHANGES;
		case F_LO_CREATE:
		case F_LO_FROM_BYTEA:
		case F_LO_IMPORT_TEXT_OID:
		case F_LO_PUT:
		case F_LO_UNLINK:
			return PAXOS_LARGE_OBJECT_LOOKS_UP_AND_CHANGES;
		default:
			return PAXOS_LARGE_OBJECT_UNUSED;
	}
}

/* (Those of schema paxos read no consensus table; a view of what goes on must not wait.) */
static bool
look_at_function(Oid function, void *context)
{
	Called *called = context;
	HeapTuple tuple;
	Form_pg_proc form;
	bool is_volatile;
	bool reads;

	called->large_object |= (paxos_large_object_use(function) & PAXOS_LARGE_OBJECT_LOOKS_UP) != 0;
	if (function == F_LO_PUT || function == F_LO_UNLINK)
		called->writers = list_append_unique_oid(called->writers, function);
	called->inquiry |= is_privilege_inquiry(function);
	if (function < FirstNormalObjectId)
		return false;
	tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	if (!HeapTupleIsValid(tuple))
		return false;
	form = (Form_pg_proc) GETSTRUCT(tuple);
	is_volatile = form->provolatile == PROVOLATILE_VOLATILE;
	reads = (form->provolatile == PROVOLATILE_STABLE ||
			 (is_volatile && form->proparallel == PROPARALLEL_SAFE)) &&
			(form->pronamespace != paxos_own_schema() ||
			 !paxos_is_own_object(ProcedureRelationId, function));
	called->reader |= reads;
	if (form->prolang != ClanguageId && form->prolang != INTERNALlanguageId)
	{
		called->user_functions = list_append_unique_oid(called->user_functions, function);
		if (reads)
			called->readers = list_append_unique_oid(called->readers, function);
		if (is_volatile)
			called->writers = list_append_unique_oid(called->writers, function);
	}
	else if (is_volatile && paxos_is_keyed_function(form))
	{
		called->n_keyed++;
		called->keyed = function;
	}
	ReleaseSysCache(tuple);
	return false;
}

static bool
look(Node *node, void *context)
{
	if (node == NULL)
		return false;
	if (check_functions_in_node(node, look_at_function, context))
		return true;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, look, context, 0);
	return expression_tree_walker(node, look, context);
}

static void
mark(PlannedStmt *stmt, int cache, uint32 hash)
{
	PlanInvalItem *item = makeNode(PlanInvalItem);

	item->cacheId = cache;
	item->hashValue = hash;
	stmt->invalItems = lappend(stmt->invalItems, item);
}

static bool
has_mark(const PlannedStmt *stmt, int cache, uint32 hash)
{
	ListCell *lc;

	foreach (lc, stmt->invalItems)
	{
		const PlanInvalItem *item = lfirst_node(PlanInvalItem, lc);

		if (item->cacheId == cache && item->hashValue == hash)
			return true;
	}
	return false;
}

PlannedStmt *
paxos_calls_plan(PaxosPlannerCall *p)
{
	bool is_select = p->query->commandType == CMD_SELECT;
	Called called = {0};
	PlannedStmt *stmt;

	if (paxos_extension_here())
		(void) look((Node *) p->query, &called); /* the planner scribbles on it */
	stmt = paxos_planner_pass(p);
	if (called.n_keyed > 0 && is_select)
	{
		int location = called.n_keyed == 1 && called.writers == NIL
						   ? paxos_lone_call_location(stmt, called.keyed)
						   : -1;

		mark(stmt, location >= 0 ? LONE_ITEM : WRITER_ITEM,
			 location >= 0 ? (uint32) location : called.keyed);
	}
	if (called.reader)
		mark(stmt, PROCOID, CALLS_READER);
	for (int i = 0; is_select && i < list_length(called.writers); i++)
		mark(stmt, WRITER_ITEM, list_nth_oid(called.writers, i));
	for (int i = 0; is_select && i < list_length(called.user_functions); i++)
		mark(stmt, USER_ITEM, list_nth_oid(called.user_functions, i));
	for (int i = 0; i < list_length(called.readers); i++)
		mark(stmt, READER_ITEM, list_nth_oid(called.readers, i));
	if (called.large_object)
		mark(stmt, PROCOID, CALLS_LARGE_OBJECT);
	if (called.inquiry)
		mark(stmt, PROCOID, CALLS_INQUIRY);
	return stmt;
}

bool
paxos_consists_of_call(const PlannedStmt *stmt, const Node *call)
{
	return call != NULL && IsA(call, FuncExpr) &&
		   has_mark(stmt, LONE_ITEM, (uint32) ((const FuncExpr *) call)->location);
}

bool
paxos_calls_privilege_inquiry(const PlannedStmt *stmt)
{
	return has_mark(stmt, PROCOID, CALLS_INQUIRY);
}

bool
paxos_calls_large_object_lookup(const PlannedStmt *stmt)
{
	return has_mark(stmt, PROCOID, CALLS_LARGE_OBJECT);
}

static bool
has_item(const PlannedStmt *stmt, int kind, bool (*test)(Oid function))
{
	ListCell *lc;

	foreach (lc, stmt->invalItems)
	{
		const PlanInvalItem *item = lfirst_node(PlanInvalItem, lc);

		if (item->cacheId == kind && test(item->hashValue))
			return true;
	}
	return false;
}

bool
paxos_calls_user_function(const PlannedStmt *stmt, bool (*test)(Oid function))
{
	return has_item(stmt, USER_ITEM, test);
}

bool
paxos_calls_reading_body(const PlannedStmt *stmt, bool (*test)(Oid function))
{
	return has_item(stmt, READER_ITEM, test);
}

bool
paxos_calls_reader(const PlannedStmt *stmt)
{
	return has_mark(stmt, PROCOID, CALLS_READER);
}

bool
paxos_calls_writer(const PlannedStmt *stmt)
{
	ListCell *lc;

	/* Decided now, because tables and other functions may have changed since the plan was made. */
	foreach (lc, stmt->invalItems)
	{
		const PlanInvalItem *item = lfirst_node(PlanInvalItem, lc);

		if (item->cacheId == WRITER_ITEM &&
			(item->hashValue < FirstNormalObjectId
				 ? paxos_database_replicates_all_kinds()
				 : paxos_function_reaches_consensus(item->hashValue)))
			return true;
	}
	return false;
}
