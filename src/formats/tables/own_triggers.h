/*
 * own_triggers.h
 *	  The internal triggers of consensus tables (tables/own_triggers.c).
 */
#ifndef PAXOS_TABLES_OWN_TRIGGERS_H
#define PAXOS_TABLES_OWN_TRIGGERS_H

#include "nodes/pg_list.h"
#include "utils/reltrigger.h"

/* The backstop on a consensus table: internal BEFORE triggers, ENABLE ALWAYS. */
extern void paxos_backstop_create(Oid relid);

/*
 * A statement whose changes are known to be captured does without the backstop for rows.  That costs
 * more than its call: PostgreSQL locks a row, with a WAL record, before it shows it to a BEFORE ROW
 * trigger, and then comes back to change it.  'triggers' are the statement's own copy.
 */
extern void paxos_backstop_spare(TriggerDesc *triggers);

/* The same for one event, and the way back. */
extern void paxos_backstop_spare_inserts(TriggerDesc *triggers, bool spare);
extern void paxos_backstop_spare_updates(TriggerDesc *triggers, bool spare);

/* The events for which an AFTER ROW trigger has a WHEN condition.  'triggers' may be NULL. */
extern int16 paxos_events_with_when(const TriggerDesc *triggers);

/* Does the table have that trigger, enabled always?  'triggers' may be NULL. */
extern bool paxos_has_backstop(const TriggerDesc *triggers);
extern bool paxos_has_capture_trigger(const TriggerDesc *triggers);

/* Before TRUNCATE of these tables: our triggers must not make a key that is NOT ENFORCED an obstacle.  May lock them. */
extern void paxos_own_triggers_hide_from_truncate(const List *tables);

/* PostgreSQL adds a number to the name. */
#define PAXOS_CAPTURE_TRIGGER "paxos_capture_row"

#endif /* PAXOS_TABLES_OWN_TRIGGERS_H */
