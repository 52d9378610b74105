/*
 * apply.c
 *	  The commands PREPARE and FINISH at their slots (protocol.md § 6.8).
 *
 * PREPARE is judged like a write set, and also against the pins.  It stores the set and pins its keys, but notes none.
 * FINISH deletes the set, and for a commit applies it without another verdict, as if its session had gone.
 *
 * Each is alone in its slot, so its own node first judges it (learner/slots.c).  That does nothing here, because no session
 * gets a turn.
 *
 * Invariant: at every slot, the pins are those of paxos.prepared.  They stay until FINISH has committed (replicated/pins.c),
 * so FINISH ends the learner's transaction.
 *
 * State: what that transaction has done to the pins.  After a crash they are read from the table.
 */
#include "postgres.h"

#include "utils/memutils.h"
#include "utils/timestamp.h"

#include "apply/command_tables.h"
#include "apply/execute_set.h"
#include "apply/execution.h"
#include "base/alarm.h"
#include "base/version.h"
#include "prepared/apply.h"
#include "prepared/table.h"
#include "replicated/parts.h"
#include "replicated/pins.h"
#include "replicated/window.h"
#include "tables/table.h"

#define ALARM_AFTER_MS 60000
#define LOOK_US UINT64CONST(1000000)

static bool loaded = false;
static bool has_pinned = false;
static px_slot finished = 0;

static PaxosPinsOfSet *
stored_pins(const PaxosPrepared *entry)
{
	static const PaxosReplicated no_origins; /* kept parts belong to none */
	bool pins_rows;
	PaxosCommand command = paxos_prepared_command(entry->as.gid, &pins_rows);
	PaxosPinsOfSet *pins;

	command.u.prepare.as->time = entry->as.time;
	if (!pins_rows)
		return paxos_pins_of(&command.u.prepare, entry->slot, entry->origin);
	pins = paxos_pins_of_rows(&command.u.prepare, entry->slot, entry->origin, &no_origins,
							  PAXOS_NO_ORIGIN, PX_PINS_ROWS(PX_PINS_KEYS));
	if (pins == NULL)
		elog(ERROR, "prepared transaction \"%s\" has too many keys", entry->as.gid);
	return pins;
}

void
paxos_prepared_load(void)
{
	MemoryContext cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos pins", ALLOCSET_DEFAULT_SIZES);
	MemoryContext old = MemoryContextSwitchTo(cxt);
	List *all = NIL;
	ListCell *lc;

	loaded = false;
	foreach (lc, paxos_prepared_all())
		all = lappend(all, stored_pins(lfirst(lc)));
	paxos_pins_replace(all);
	MemoryContextSwitchTo(old);
	MemoryContextDelete(cxt);
	loaded = true;
}

void
paxos_prepared_begin(void)
{
	if (!loaded)
		paxos_prepared_load();
}

void
paxos_prepared_committed(void)
{
	if (finished != 0)
		paxos_pins_remove(finished);
	finished = 0;
	has_pinned = false;
}

/* An error can also follow the commit. */
void
paxos_prepared_reset(void)
{
	loaded &= !has_pinned && finished == 0;
	finished = 0;
	has_pinned = false;
}

/* ---- PREPARE ---- */

static void
fail(PaxosCommandResult *result, int sqlstate, char *message, char *hint)
{
	*result = (PaxosCommandResult){
		.failed = true, .sqlstate = sqlstate, .message = message, .hint = hint};
}

static bool
has_leases(px_tables tables)
{
	for (size_t i = 0; i < tables.n; i++)
	{
		if (PaxosTableOfSessions(tables.at[i]))
			return true;
	}
	return false;
}

/* Returns false with the reason. */
static bool
pin(const PaxosCommandCall *call, bool *pins_rows, PaxosCommandResult *result)
{
	const PaxosPrepareOp *op = &call->command->u.prepare;
	const PaxosPinsOfSet *pins = NULL;
	px_slot blocker;

	if (call->command->version >= PAXOS_VERSION_1_5)
		pins = paxos_pins_of_rows(op, call->slot, call->origin, paxos_execution.working,
								  call->origin, paxos_pins_room_for_rows());
	*pins_rows = pins != NULL;
	if (pins == NULL)
		pins = paxos_pins_of(op, call->slot, call->origin);
	blocker = paxos_pins_stop_prepare(pins);

	/* A lease must be able to end, so no pin stops that (apply/store.c). */
	if (has_leases(pins->claim.uses) || has_leases(pins->claim.alters))
		fail(result, ERRCODE_FEATURE_NOT_SUPPORTED,
			 "cannot PREPARE a transaction that depends on a lease",
			 "Do not set paxos.fence in it, and do not refer to paxos.session or paxos.lock.");
	else if (blocker != 0)
		paxos_pins_result(blocker, result);
	else if (!paxos_pins_add(pins))
		fail(result, ERRCODE_OUT_OF_MEMORY,
			 "maximum number of prepared transactions, or of their locks, reached",
			 "Finish some of those in pg_prepared_xacts.");
	else
		return true;
	return false;
}

void
paxos_prepare_execute(const PaxosCommandCall *call, PaxosCommandResult *result)
{
	PaxosPrepareOp *op = &call->command->u.prepare;
	PaxosWriteSet *set = &op->set;
	bool pins_rows;

	*result = (PaxosCommandResult){0};
	if (paxos_execution.only_judging)
		return;
	if (paxos_prepared_find(op->as->gid) != NULL)
	{
		fail(result, ERRCODE_DUPLICATE_OBJECT,
			 psprintf("transaction identifier \"%s\" is already in use", op->as->gid), NULL);
		return;
	}
	if ((set->n_tables > 0 || PaxosSetDefines(set)) &&
		!paxos_certify_set(set, call->command->version, call->slot, call->origin, result))
		return;
	if (!pin(call, &pins_rows, result))
		return;
	has_pinned = true;
	paxos_prepared_insert(&(PaxosPrepared){call->slot, call->origin, *op->as, PaxosSetDefines(set)},
						  call->bytes, pins_rows);
	if (set->n_parts > 0)
		paxos_part_keep_for_good(paxos_execution.working, call->origin, set->parts_of);
	result->applied = true;
}

/* ---- FINISH ---- */

/* The identifier may have been used again since the session has checked its privileges. */
static bool
is_prepared(const PaxosFinishOp *op)
{
	const PaxosPrepared *entry = paxos_prepared_find(op->gid);

	return entry != NULL && entry->slot == op->prepared_at;
}

/* As a write set in every respect, including which of its errors count. */
static void
commit(PaxosCommand *stored, px_slot slot, const PaxosCommandResult *result)
{
	stored->kind = paxos_execution.inside = PAXOS_COMMAND_SET;
	paxos_execution.version = stored->version;
	paxos_touched_require_order(stored);
	paxos_execute_certified_set(&stored->u.set, slot, PAXOS_NO_ORIGIN);
	paxos_touched_note(stored, result);
}

void
paxos_finish_execute(const PaxosCommandCall *call, PaxosCommandResult *result)
{
	const PaxosFinishOp *op = &call->command->u.finish;
	PaxosCommand stored;

	*result = (PaxosCommandResult){0};
	if (paxos_execution.only_judging)
		return;
	if (!is_prepared(op))
	{
		fail(result, ERRCODE_UNDEFINED_OBJECT,
			 psprintf("prepared transaction with identifier \"%s\" does not exist", op->gid), NULL);
		return;
	}
	result->applied = true;
	stored = paxos_prepared_command(op->gid, NULL);
	if (op->commits)
		commit(&stored, call->slot, result);
	if (stored.u.set.n_parts > 0)
		paxos_part_delete_kept(stored.u.set.parts_of);
	paxos_prepared_delete(op->gid);
	finished = op->prepared_at;
	paxos_execution.outcome->ends_transaction = true;
}

/* The transaction stays prepared.  The attempts to commit it may have ended others (apply/failed.c). */
void
paxos_finish_skip(const PaxosCommand *command, px_slot slot)
{
	PaxosCommand stored;
	uint64 *keys;
	int n;

	if (paxos_execution.only_judging || !is_prepared(&command->u.finish))
		return;
	stored = paxos_prepared_command(command->u.finish.gid, NULL);
	keys = paxos_window_keys_of_set(&stored.u.set, &n);
	paxos_window_note(paxos_execution.working, slot, keys, n);
}

/* ---- the alarm ---- */

bool
paxos_prepared_look(void)
{
	static px_usec look_at = 0;
	static bool raised = true; /* by an earlier learner, perhaps */
	PaxosPinned oldest;
	char detail[GIDSIZE + 100];
	int n;

	if (!raised && !paxos_pins_exist())
		return false;
	if (paxos_now_us() < look_at)
		return true;
	look_at = paxos_now_us() + LOOK_US;
	n = paxos_pins_older_than(TimestampTzPlusMilliseconds(GetCurrentTimestamp(), -ALARM_AFTER_MS),
							  &oldest);
	raised = n > 0;
	if (!raised)
	{
		(void) paxos_alarm_clear(PAXOS_ALARM_PREPARED, 0);
		return paxos_pins_exist();
	}
	snprintf(detail, sizeof(detail), "\"%s\" is the oldest of %d prepared more than a minute ago",
			 oldest.gid, n);
	paxos_alarm_raise(PAXOS_ALARM_PREPARED, 0, detail);
	return true;
}
