/*
 * drop_events.h
 *	  Event triggers for DROP at its slot (ddl/apply/drop_events.c).
 */
#ifndef PAXOS_DDL_APPLY_DROP_EVENTS_H
#define PAXOS_DDL_APPLY_DROP_EVENTS_H

#include "nodes/plannodes.h"
#include "tcop/cmdtag.h"

#include "command/command.h"
#include "nodes/parsenodes.h"

/* While a step leaves its events to the user's statement (ddl/origin/events.c), the tag of that; otherwise CMDTAG_UNKNOWN. */
extern CommandTag paxos_ddl_subcommand_of;

/* ProcessUtility() for one statement of a command. */
extern void paxos_ddl_process(PlannedStmt *p, const char *sql);

/* Is it a DROP, and has the database an event trigger that could fire for it? */
extern bool paxos_drop_has_events(const Node *stmt);

typedef struct PaxosDropEvents
{
	Node *stmt; /* NULL: nothing fires */
	bool collects;
} PaxosDropEvents;

/*
 * Around the execution of any command.  The first fires nothing, and the last must follow it after an error, too.
 * The others need the settings of replicated DDL.
 */
extern PaxosDropEvents paxos_drop_events_begin(const PaxosDdlOp *op);
extern void paxos_drop_events_before(const PaxosDropEvents *events);
extern void paxos_drop_events_after(const PaxosDropEvents *events);
extern void paxos_drop_events_end(const PaxosDropEvents *events);

#endif /* PAXOS_DDL_APPLY_DROP_EVENTS_H */
