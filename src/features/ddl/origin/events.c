/*
 * events.c
 *	  Event triggers on the origin of replicated DDL.
 *
 * A replicated statement is executed several times, and never as it was typed.  Its events are therefore fired here, once,
 * as its user, and in its transaction: what a trigger writes or notifies is replicated with the DDL.  The statement's steps
 * run as subcommands, so PostgreSQL collects what they create and drop.  Its own calls of the same triggers are skipped.
 *
 * That concerns ordinary triggers.  The others fire in trials, or with the steps:
 *	- those enabled ALWAYS or REPLICA, because they must do here what they do in the learners of other nodes;
 *	- compiled functions, such as pgaudit's, which expect to find the statement that their library's hook has seen;
 *	- table_rewrite, which can only reject the statement.
 *
 * Some statements commit by themselves, such as CREATE INDEX CONCURRENTLY.  A trigger could not reject them afterwards,
 * so it fires before, in a subtransaction that is rolled back, and again at the end.
 *
 * State: the statement that is being routed.  It ends with that statement.
 */
#include "postgres.h"

#include "utils/resowner.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_type.h"
#include "commands/event_trigger.h"
#include "commands/trigger.h"
#include "miscadmin.h"
#include "utils/evtcache.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/database_worker.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "ddl/origin/events.h"
#include "tables/function_catalog.h"
#include "tables/pending_index.h"

typedef struct Statement
{
	Node *parse;
	const char *text;
	Oid user;
	bool begun;       /* its events are fired here */
	bool fires_late;  /* all of them at its end */
	bool collects;    /* EventTriggerEndCompleteQuery() is due */
	bool is_firing;   /* the calls of triggers are ours */
	bool is_sent;     /* at least in part */
	bool has_steps;   /* which have fired nothing */
	bool ended_local; /* it was local after all, and PostgreSQL has fired ddl_command_end */
} Statement;

static Statement *current = NULL;
static PGFunction next_body = NULL;

static const struct
{
	const char *name;
	EventTriggerEvent event;
} events[] = {
	{"ddl_command_start", EVT_DDLCommandStart},
	{"sql_drop", EVT_SQLDrop},
	{"ddl_command_end", EVT_DDLCommandEnd},
};

/* NULL stands for any event, and InvalidOid for any function. */
static bool
has_ordinary_trigger(const char *event, Oid function)
{
	List *functions = NIL;
	ListCell *lc;

	for (size_t i = 0; i < lengthof(events); i++)
	{
		if (event != NULL && strcmp(event, events[i].name) != 0)
			continue;
		foreach (lc, EventCacheLookup(events[i].event))
		{
			const EventTriggerCacheItem *item = lfirst(lc);

			if (item->enabled == TRIGGER_FIRES_ON_ORIGIN &&
				(!OidIsValid(function) || item->fnoid == function))
				functions = lappend_oid(functions, item->fnoid);
		}
	}

	/* Not above, because reading a catalog can invalidate those lists. */
	foreach (lc, functions)
	{
		if (!paxos_function_is_compiled(lfirst_oid(lc)))
			return true;
	}
	return false;
}

/* ---- which calls are made ---- */

static bool
is_due(const char *event, Oid function)
{
	bool is_ordinary = has_ordinary_trigger(event, function);

	if (current->is_firing)
		return is_ordinary;
	if (!is_ordinary)
		return true;
	if (paxos_trying || current->fires_late || strcmp(event, "ddl_command_start") == 0)
		return false;
	if (strcmp(event, "ddl_command_end") != 0)
		return true;
	current->ended_local = !current->is_sent;
	return current->ended_local;
}

/* The trigger's own statements have their own events.  In a trial they are not routed. */
static Datum
call_if_due(PG_FUNCTION_ARGS)
{
	Statement *statement = current;
	int depth = paxos_event_trigger_depth;
	Datum result;

	fcinfo->flinfo->fn_addr = next_body;
	if (!CALLED_AS_EVENT_TRIGGER(fcinfo))
		return FunctionCallInvoke(fcinfo);
	if (!is_due(((EventTriggerData *) fcinfo->context)->event, fcinfo->flinfo->fn_oid))
		PG_RETURN_NULL();
	paxos_event_trigger_depth += statement->is_firing ? 1 : 0;
	current = paxos_trying ? statement : NULL;
	PG_TRY();
	{
		result = FunctionCallInvoke(fcinfo);
	}
	PG_FINALLY();
	{
		current = statement;
		paxos_event_trigger_depth = depth;
	}
	PG_END_TRY();
	return result;
}

bool
paxos_events_need_hook(Oid function)
{
	return (paxos_is_database_worker || (current != NULL && current->begun)) &&
		   get_func_rettype(function) == EVENT_TRIGGEROID;
}

static Datum
do_nothing(PG_FUNCTION_ARGS)
{
	PG_RETURN_NULL();
}

bool
paxos_events_skip_call(FmgrInfo *function)
{
	if (!paxos_is_database_worker || !paxos_events_need_hook(function->fn_oid))
		return false;
	function->fn_addr = do_nothing;
	return true;
}

void
paxos_events_on_call(FmgrHookEventType event, FmgrInfo *function)
{
	if (event != FHET_START || function->fn_expr != NULL ||
		!paxos_events_need_hook(function->fn_oid))
		return;
	next_body = function->fn_addr;
	function->fn_addr = call_if_due;
}

/* ---- firing ---- */

static void
fire(void (*event)(Node *parse))
{
	CommandCounterIncrement();
	PushActiveSnapshot(GetTransactionSnapshot());
	event(current->parse);
	PopActiveSnapshot();
}

static void
fire_ordinary(void (*event)(Node *parse))
{
	current->is_firing = true;
	fire(event);
	current->is_firing = false;
}

/* The learner's settings leave the triggers that are enabled ALWAYS or REPLICA. */
static void
end_steps(void)
{
	bool nested = paxos_begin_trying();

	PG_TRY();
	{
		PaxosPowers before = paxos_take_powers();

		fire(EventTriggerSQLDrop);
		fire(EventTriggerDDLCommandEnd);
		paxos_give_back(before);
	}
	PG_FINALLY();
	{
		paxos_end_trying(nested);
	}
	PG_END_TRY();
}

/* ---- statements that commit by themselves ---- */

static bool
commits_by_itself(const Node *parse)
{
	const AlterTableCmd *cmd;

	if (IsA(parse, IndexStmt))
		return ((const IndexStmt *) parse)->concurrent;
	if (IsA(parse, DropStmt))
		return ((const DropStmt *) parse)->concurrent;
	if (!IsA(parse, AlterTableStmt) || ((const AlterTableStmt *) parse)->cmds == NIL)
		return false;
	cmd = linitial(((const AlterTableStmt *) parse)->cmds);
	if (cmd->subtype == AT_DetachPartition)
		return castNode(PartitionCmd, cmd->def)->concurrent;
	return cmd->subtype == AT_SetAccessMethod &&
		   list_length(((const AlterTableStmt *) parse)->cmds) == 1;
}

static void
let_triggers_reject(void)
{
	MemoryContext context = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;

	BeginInternalSubTransaction(NULL);
	PG_TRY();
	{
		fire_ordinary(EventTriggerDDLCommandStart);
		fire_ordinary(EventTriggerSQLDrop);
		fire_ordinary(EventTriggerDDLCommandEnd);
	}
	PG_CATCH();
	{
		ErrorData *error;

		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
		RollbackAndReleaseCurrentSubTransaction();
		CurrentResourceOwner = owner;
		ReThrowError(error);
	}
	PG_END_TRY();
	RollbackAndReleaseCurrentSubTransaction();
	MemoryContextSwitchTo(context);
	CurrentResourceOwner = owner;
}

/* The learner executes them, so this session collects nothing by itself. */
static void
collect_dropped_index(const DropStmt *stmt)
{
	Oid index = RangeVarGetRelid(makeRangeVarFromNameList(linitial(stmt->objects)), NoLock, true);

	if (OidIsValid(index))
		EventTriggerSQLDropAddObject(&(ObjectAddress){RelationRelationId, index, 0}, true, false);
}

/* Of an unnamed index, the newest. */
static Oid
created_index(const IndexStmt *stmt, Oid table)
{
	Relation rel;
	Oid index = InvalidOid;
	ListCell *lc;

	if (stmt->idxname != NULL)
		return get_relname_relid(stmt->idxname, get_rel_namespace(table));
	rel = table_open(table, NoLock);
	foreach (lc, RelationGetIndexList(rel))
	{
		if (!paxos_index_is_pending(lfirst_oid(lc)))
			index = Max(index, lfirst_oid(lc));
	}
	table_close(rel, NoLock);
	return index;
}

static void
collect_relation(Node *parse)
{
	const RangeVar *name = IsA(parse, IndexStmt)      ? ((IndexStmt *) parse)->relation
						   : IsA(parse, AlterSeqStmt) ? ((AlterSeqStmt *) parse)->sequence
													  : castNode(AlterTableStmt, parse)->relation;
	Oid relid = RangeVarGetRelid(name, AccessShareLock, true);

	if (OidIsValid(relid) && IsA(parse, IndexStmt))
		relid = created_index((IndexStmt *) parse, relid);
	if (OidIsValid(relid))
		EventTriggerCollectSimpleCommand((ObjectAddress){RelationRelationId, relid, 0},
										 InvalidObjectAddress, parse);
}

/* ---- the statement ---- */

static bool
has_events(Node *parse)
{
	if (IsA(parse, CommentStmt))
		return EventTriggerSupportsObjectType(((CommentStmt *) parse)->objtype);
	if (IsA(parse, GrantStmt))
		return EventTriggerSupportsObjectType(((GrantStmt *) parse)->objtype);
	return command_tag_event_trigger_ok(CreateCommandTag(parse));
}

bool
paxos_events_begin(void)
{
	if (current == NULL)
		return false;
	if (current->begun)
		return !current->fires_late;
	if (SessionReplicationRole == SESSION_REPLICATION_ROLE_REPLICA || paxos_is_for_issuer() ||
		GetUserId() != current->user || !has_events(current->parse) ||
		!has_ordinary_trigger(NULL, InvalidOid))
		return false;
	current->begun = true;
	current->fires_late = commits_by_itself(current->parse);
	current->collects = EventTriggerBeginCompleteQuery();
	if (!current->fires_late)
	{
		fire_ordinary(EventTriggerDDLCommandStart);
		return true;
	}
	if (IsA(current->parse, DropStmt))
		collect_dropped_index((DropStmt *) current->parse);
	let_triggers_reject();
	return false;
}

void
paxos_events_note_sent(void)
{
	if (current != NULL)
		current->is_sent = true;
}

CommandTag
paxos_events_begin_step(void)
{
	if (current == NULL || !current->begun || current->fires_late)
		return CMDTAG_UNKNOWN;
	if (!current->has_steps)
		fire(EventTriggerDDLCommandStart);
	current->has_steps = true;
	return CreateCommandTag(current->parse);
}

static void
end(void)
{
	if (current->fires_late)
		fire_ordinary(EventTriggerDDLCommandStart);

	/* A sequence is not altered by a statement of PostgreSQL's either. */
	if (current->is_sent &&
		(current->fires_late ? !IsA(current->parse, DropStmt) : IsA(current->parse, AlterSeqStmt)))
		collect_relation(current->parse);
	if (current->has_steps)
		end_steps();
	if (current->is_sent)
		fire_ordinary(EventTriggerSQLDrop);
	if (current->is_sent || !current->ended_local)
		fire_ordinary(EventTriggerDDLCommandEnd);
}

void
paxos_events_around(PaxosUtility *u, PaxosUtilityHandler *route)
{
	Statement *outer = current;
	Statement statement = {u->pstmt->utilityStmt, u->query_string, GetUserId()};

	/* A part into which that statement has been split. */
	if (outer != NULL && (u->query_string == outer->text || paxos_trial_runs(u->query_string)))
	{
		route(u);
		return;
	}
	current = &statement;
	PG_TRY();
	{
		route(u);
		if (current->begun)
			end();
	}
	PG_FINALLY();
	{
		if (current->collects)
			EventTriggerEndCompleteQuery();
		current = outer;
	}
	PG_END_TRY();
}
