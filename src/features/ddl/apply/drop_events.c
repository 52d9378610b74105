/*
 * drop_events.c
 *	  Event triggers where a command is executed, above all for DROP.
 *
 * PostgreSQL fires them for the statements that it executes.  But a command drops tables and objects by their numbers,
 * so it has to fire them itself.  As for other DDL, only those fire here that are enabled ALWAYS or REPLICA.  The rest
 * fire on the origin (ddl/origin/events.c).
 *
 * State: whether a step leaves its events to its statement.
 */
#include "postgres.h"

#include "tcop/utility.h"
#include "access/xact.h"
#include "commands/event_trigger.h"
#include "utils/evtcache.h"
#include "utils/snapmgr.h"

#include "base/command_text.h"
#include "ddl/apply/drop_events.h"
#include "base/utility.h"

CommandTag paxos_ddl_subcommand_of = CMDTAG_UNKNOWN;

static bool
creates(CommandTag tag)
{
	return strncmp(GetCommandTagName(tag), "CREATE ", strlen("CREATE ")) == 0;
}

/* The statements that give a new object its owner, privileges or parent are no commands of the user's. */
void
paxos_ddl_process(PlannedStmt *p, const char *sql)
{
	if (paxos_ddl_subcommand_of == CMDTAG_UNKNOWN)
	{
		ProcessUtility(p, sql, true, PROCESS_UTILITY_QUERY, NULL, NULL, None_Receiver, NULL);
		return;
	}
	if (creates(paxos_ddl_subcommand_of) && !creates(CreateCommandTag(p->utilityStmt)))
		EventTriggerInhibitCommandCollection();
	ProcessUtility(p, sql, true, PROCESS_UTILITY_SUBCOMMAND, NULL, NULL, None_Receiver, NULL);
	EventTriggerUndoInhibitCommandCollection();
	paxos_utility_tried();
}

static bool
has_event_triggers(void)
{
	return EventCacheLookup(EVT_DDLCommandStart) != NIL || EventCacheLookup(EVT_SQLDrop) != NIL ||
		   EventCacheLookup(EVT_DDLCommandEnd) != NIL;
}

bool
paxos_drop_has_events(const Node *stmt)
{
	return IsA(stmt, DropStmt) &&
		   EventTriggerSupportsObjectType(((const DropStmt *) stmt)->removeType) &&
		   has_event_triggers();
}

PaxosDropEvents
paxos_drop_events_begin(const PaxosDdlOp *op)
{
	PaxosDropEvents events = {NULL};
	List *statements;

	/* DROP INDEX CONCURRENTLY leaves the index to be dropped later. */
	if ((op->kind != PAXOS_DDL_DROP_TABLE && op->kind != PAXOS_DDL_DROP_INDEX &&
		 op->kind != PAXOS_DDL_DROP_TRIGGER && op->kind != PAXOS_DDL_DROP_OBJECT) ||
		(op->flags & PAXOS_DDL_BESIDE) != 0 || paxos_ddl_subcommand_of != CMDTAG_UNKNOWN ||
		!has_event_triggers())
		return events;
	statements = paxos_parse_command_text(op->sql);
	if (statements != NIL && paxos_drop_has_events(linitial_node(RawStmt, statements)->stmt))
	{
		events.stmt = linitial_node(RawStmt, statements)->stmt;
		events.collects = EventTriggerBeginCompleteQuery();
	}
	return events;
}

static void
fire(void (*event)(Node *stmt), Node *stmt)
{
	if (stmt == NULL)
		return;
	CommandCounterIncrement();
	PushActiveSnapshot(GetTransactionSnapshot());
	event(stmt);
	PopActiveSnapshot();
}

void
paxos_drop_events_before(const PaxosDropEvents *events)
{
	fire(EventTriggerDDLCommandStart, events->stmt);
}

void
paxos_drop_events_after(const PaxosDropEvents *events)
{
	fire(EventTriggerSQLDrop, events->stmt);
	fire(EventTriggerDDLCommandEnd, events->stmt);
}

void
paxos_drop_events_end(const PaxosDropEvents *events)
{
	if (events->collects)
		EventTriggerEndCompleteQuery();
}
