/*
 * own_triggers.c
 *	  The internal triggers of consensus tables.
 *
 * Every table has the backstop against changes that nobody has announced.  A table that is created before the
 * extension's script is updated to 1.2 also has a trigger that captures its changes.  After the update the access method
 * does that.  The update keeps the trigger, because dropping it would have to lock every table.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_trigger.h"
#include "commands/trigger.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/inval.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "tables/foreign_key.h"
#include "tables/matview.h"
#include "tables/own_triggers.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * The capture trigger
 * ------------------------------------------------------------------
 */

static bool
has_heap_handler(Oid relid)
{
	Relation rel = table_open(relid, NoLock);
	bool is_heap = rel->rd_tableam == GetHeapamTableAmRoutine();

	table_close(rel, NoLock);
	return is_heap;
}

static void
paxos_capture_create(Oid relid)
{
	CreateTrigStmt *stmt = makeNode(CreateTrigStmt);
	Oid function = paxos_internal_function("capture", 0, NULL);

	stmt->trigname = pstrdup(PAXOS_CAPTURE_TRIGGER);
	stmt->row = true;
	stmt->timing = TRIGGER_TYPE_AFTER;
	stmt->events = TRIGGER_TYPE_INSERT | TRIGGER_TYPE_UPDATE | TRIGGER_TYPE_DELETE;
	CreateTriggerFiringOn(stmt, NULL, relid, InvalidOid, InvalidOid, InvalidOid, function,
						  InvalidOid, NULL, true, false, TRIGGER_FIRES_ALWAYS);
	CommandCounterIncrement();
}

/* ------------------------------------------------------------------
 * The backstop
 * ------------------------------------------------------------------
 */

static void
make_backstop(Oid relid, const char *name, int16 events, bool row)
{
	CreateTrigStmt *stmt = makeNode(CreateTrigStmt);
	Oid function = paxos_internal_function("backstop", 0, NULL);

	stmt->replace = false;
	stmt->isconstraint = false;
	stmt->trigname = pstrdup(name);
	stmt->relation = NULL;
	stmt->funcname = NIL;
	stmt->args = NIL;
	stmt->row = row;
	stmt->timing = TRIGGER_TYPE_BEFORE;
	stmt->events = events;
	stmt->columns = NIL;
	stmt->whenClause = NULL;
	stmt->transitionRels = NIL;
	stmt->deferrable = false;
	stmt->initdeferred = false;
	stmt->constrrel = NULL;
	CreateTriggerFiringOn(stmt, NULL, relid, InvalidOid, InvalidOid, InvalidOid, function,
						  InvalidOid, NULL, true, false, TRIGGER_FIRES_ALWAYS);
	CommandCounterIncrement();
}

#define ROW_BACKSTOP "paxos_backstop_row"

void
paxos_backstop_create(Oid relid)
{
	bool is_matview = paxos_is_matview(relid);

	if (is_matview)
		paxos_set_relkind(relid, RELKIND_RELATION);
	make_backstop(relid, ROW_BACKSTOP,
				  TRIGGER_TYPE_INSERT | TRIGGER_TYPE_UPDATE | TRIGGER_TYPE_DELETE, true);
	make_backstop(relid, "paxos_backstop_truncate", TRIGGER_TYPE_TRUNCATE, false);
	if (has_heap_handler(relid))
		paxos_capture_create(relid);
	if (is_matview)
		paxos_set_relkind(relid, RELKIND_MATVIEW);
}

/* PostgreSQL adds a number to the name of an internal trigger.  A table's owner can rename the others, which belong to constraints. */
static bool
is_called(const Trigger *t, const char *prefix)
{
	return t->tgisinternal && !OidIsValid(t->tgconstraint) &&
		   strncmp(t->tgname, prefix, strlen(prefix)) == 0;
}

static bool
is_row_backstop(const Trigger *t)
{
	return is_called(t, ROW_BACKSTOP "_");
}

static bool
always_fires(const TriggerDesc *triggers, const char *prefix)
{
	for (int i = 0; triggers != NULL && i < triggers->numtriggers; i++)
	{
		const Trigger *t = &triggers->triggers[i];

		if (t->tgenabled == TRIGGER_FIRES_ALWAYS && is_called(t, prefix))
			return true;
	}
	return false;
}

bool
paxos_has_backstop(const TriggerDesc *triggers)
{
	return always_fires(triggers, ROW_BACKSTOP "_");
}

bool
paxos_has_capture_trigger(const TriggerDesc *triggers)
{
	return always_fires(triggers, PAXOS_CAPTURE_TRIGGER "_");
}

/* The events for which the table has a BEFORE ROW trigger beside the backstop. */
static int16
events_of_others(const TriggerDesc *triggers)
{
	int16 others = 0;

	for (int i = 0; i < triggers->numtriggers; i++)
	{
		const Trigger *t = &triggers->triggers[i];

		if (TRIGGER_FOR_ROW(t->tgtype) && TRIGGER_FOR_BEFORE(t->tgtype) && !is_row_backstop(t))
			others |= t->tgtype;
	}
	return others;
}

int16
paxos_events_with_when(const TriggerDesc *triggers)
{
	int16 events = 0;

	for (int i = 0; triggers != NULL && i < triggers->numtriggers; i++)
	{
		const Trigger *t = &triggers->triggers[i];

		if (TRIGGER_FOR_ROW(t->tgtype) && TRIGGER_FOR_AFTER(t->tgtype) && t->tgqual != NULL)
			events |= t->tgtype & TRIGGER_TYPE_EVENT_MASK;
	}
	return events;
}

/*
 * COPY evaluates a WHEN condition while the rest of its batch is stored but not indexed.  DDL in the condition would send
 * rows that can neither be looked up nor are known to be unique.  So the backstop stays, which rules batches out.
 */
void
paxos_backstop_spare_inserts(TriggerDesc *triggers, bool spare)
{
	if (triggers != NULL)
		triggers->trig_insert_before_row =
			!spare ||
			TRIGGER_FOR_INSERT(events_of_others(triggers) | paxos_events_with_when(triggers));
}

void
paxos_backstop_spare_updates(TriggerDesc *triggers, bool spare)
{
	if (triggers != NULL)
		triggers->trig_update_before_row = !spare || TRIGGER_FOR_UPDATE(events_of_others(triggers));
}

void
paxos_backstop_spare(TriggerDesc *triggers)
{
	int16 others = events_of_others(triggers);

	triggers->trig_insert_before_row = TRIGGER_FOR_INSERT(others) != 0;
	triggers->trig_update_before_row = TRIGGER_FOR_UPDATE(others) != 0;
	triggers->trig_delete_before_row = TRIGGER_FOR_DELETE(others) != 0;
}

/* ------------------------------------------------------------------
 * TRUNCATE
 * ------------------------------------------------------------------
 */

static bool
has_unenforced_key_from_outside(const List *tables)
{
	ListCell *lt;
	ListCell *lk;

	foreach (lt, tables)
	{
		foreach (lk, paxos_fkey_at(lfirst_oid(lt), false))
		{
			const FormData_pg_constraint *key =
				(Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lk));

			if (!PaxosEnforced(key) && !list_member_oid(tables, key->conrelid))
				return true;
		}
	}
	return false;
}

static bool
has_only_own(const TriggerDesc *triggers)
{
	for (int i = 0; triggers != NULL && i < triggers->numtriggers; i++)
	{
		if (!is_called(&triggers->triggers[i], "paxos_"))
			return false;
	}
	return true;
}

/*
 * TRUNCATE looks for foreign keys only to tables with relhastriggers, and a key that is NOT ENFORCED has no triggers.  So
 * the flag is cleared in this session's cache entry.  The triggers still fire.  If the entry is rebuilt too early, the
 * statement is rejected.
 */
void
paxos_own_triggers_hide_from_truncate(const List *tables)
{
	List *locked = NIL;
	ListCell *lc;

	foreach (lc, has_unenforced_key_from_outside(tables) ? tables : NIL)
	{
		Oid relid = lfirst_oid(lc);
		Relation rel = pg_class_aclcheck(relid, GetUserId(), ACL_TRUNCATE) == ACLCHECK_OK
						   ? try_table_open(relid, AccessExclusiveLock)
						   : NULL;

		if (rel == NULL)
			continue;
		CacheInvalidateRelcache(rel);
		table_close(rel, NoLock);
		locked = lappend_oid(locked, relid);
	}
	if (locked == NIL)
		return;

	/* A rollback repeats the invalidations of earlier commands, which restores the flags. */
	(void) GetCurrentCommandId(true);
	CommandCounterIncrement();
	foreach (lc, locked)
	{
		Relation rel = table_open(lfirst_oid(lc), NoLock);

		if (has_only_own(rel->trigdesc))
			rel->rd_rel->relhastriggers = false;
		table_close(rel, NoLock);
	}
}
