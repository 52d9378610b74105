/*
 * execute_set.c
 *	  A write set at its slot: whether it is certified, and in which order its definitions and rows are
 *	  carried out; and the parts of a large one, kept until it comes (protocol.md § 6).
 *
 * Not its business: what a certified set does to rows (apply/write_set.c) and to definitions
 * (ddl/apply/definition.c); the window by which it is judged, and where parts are kept
 * (replicated/window.c, replicated/parts.c).
 *
 * State: that of the execution (apply/execution.h); the last slot whose rows an owner has been denied.
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/inval.h"
#include "utils/memutils.h"

#include "apply/execute_set.h"
#include "apply/execution.h"
#include "apply/write_set.h"
#include "base/compat.h"
#include "base/shmem.h"
#include "base/version.h"
#include "command/command.h"
#include "command/result.h"
#include "core/px_table.h"
#include "ddl/apply/definition.h"
#include "feed/record.h"
#include "replicated/held.h"
#include "replicated/history.h"
#include "replicated/parts.h"
#include "replicated/pins.h"
#include "replicated/request.h"
#include "replicated/set_feature.h"
#include "replicated/set_index.h"
#include "replicated/window.h"
#include "session/doomed.h"
#include "session/hot_rows.h"
#include "session/queue.h"
#include "tables/number.h"

static px_slot denied_slot = 0;

/*
 * Whoever changes or locks a row also notes a key of its table.  So if nobody has touched the tables of a set since
 * its base, none of its rows can conflict, and its parts need not be read.  Steps in parts can name further tables.
 */
static bool
tables_are_untouched(const PaxosWriteSet *set, px_slot slot)
{
	PaxosWriteSet coarse = {.base = set->base, .snapshot = set->snapshot};
	bool overtaken;

	if (paxos_execution.version < PAXOS_VERSION_1_2 || set->first_steps > 0)
		return false;
	coarse.n_tables = set->n_tables;
	coarse.tables = palloc(sizeof(PaxosSetTable) * Max(set->n_tables, 1));
	for (int i = 0; i < set->n_tables; i++)
	{
		uint16 hold = set->tables[i].hold;

		coarse.tables[i].table_id = set->tables[i].table_id;
		coarse.tables[i].hold = ((hold & PAXOS_TABLE_ONLY_READ) != 0 ? PAXOS_TABLE_READ : 0) |
								((hold & ~PAXOS_TABLE_ONLY_READ) != 0 ? PAXOS_TABLE_EXCLUSIVE : 0);
	}
	return paxos_window_judge(paxos_execution.working, slot, &coarse, &overtaken) == PX_CERTIFIED;
}

/*
 * What a large set depends on stands in its parts.  Its base was let pass, so each of
 * them is judged as the set is.
 */
static px_certificate
judge_parts(const PaxosWriteSet *set, px_slot slot, px_node origin, bool *overtaken)
{
	PaxosReplicated *working = paxos_execution.working;
	px_certificate verdict = PX_CERTIFIED;
	MemoryContext cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos part", ALLOCSET_DEFAULT_SIZES);
	MemoryContext old = MemoryContextSwitchTo(cxt);

	for (uint32 number = 1; number <= set->n_parts && verdict == PX_CERTIFIED; number++)
	{
		PaxosWriteSet body;

		if (paxos_part_read(working, origin, set->parts_of, number, true, &body))
		{
			body.base = set->base;
			body.snapshot = set->snapshot;
			verdict = paxos_window_judge(working, slot, &body, overtaken);
			if (verdict == PX_CERTIFIED && paxos_held_loses(working, origin, &body))
				verdict = PX_LOST;
		}
		MemoryContextReset(cxt);
	}
	MemoryContextSwitchTo(old);
	MemoryContextDelete(cxt);
	return verdict;
}

bool
paxos_execute_set_denied(px_slot slot, const ErrorData *edata)
{
	if (edata->sqlerrcode != ERRCODE_INSUFFICIENT_PRIVILEGE ||
		paxos_execution.inside != PAXOS_COMMAND_SET || slot == denied_slot)
		return false;
	denied_slot = slot;
	return true;
}

static void
apply_rows(const PaxosWriteSet *set, px_slot slot, px_node origin, const uint64 *changed, int n)
{
	if (paxos_apply_truncates(set))
	{
		/* a table that is open cannot be */
		paxos_execution_close();
		paxos_change_truncates(set);
		paxos_apply_truncate(set, changed, n);
	}
	paxos_execution_open();
	paxos_execution.apply->owner_was_denied = slot == denied_slot;
	paxos_apply_set(paxos_execution.apply, paxos_execution.working, origin, set, changed, n);

	/* A keyed operation must fail on all nodes alike, so it must not find expressions that a superuser has prepared. */
	if (slot == denied_slot)
	{
		paxos_execution_close();
		InvalidateSystemCaches();
	}
}

/*
 * Definitions and rows in the order in which the transaction came to them: SET NOT NULL reads the
 * rows of before, and those behind it may be of a table that was not there yet.  What has succeeded
 * on the origin, on definitions that nobody has changed since, succeeds here.
 */
static void
apply_steps(PaxosWriteSet *of, uint64 parts_of, px_slot slot, px_node origin, uint32 *place,
			const uint64 *changed, int n)
{
	paxos_number_set(of, slot);
	for (int i = 0; i < of->n_steps; i++)
	{
		PaxosSetStep *step = &of->steps[i];

		if (step->defines)
		{
			paxos_execution_close();
			paxos_doomed_changing(changed, n);
			paxos_ddl_apply(&step->ddl, slot, *place, paxos_execution.working, origin);
		}
		else
		{
			step->rows.parts_of = parts_of;
			apply_rows(&step->rows, slot, origin, changed, n);
		}
		CommandCounterIncrement();
		(*place)++;
	}
}

/* Those that have come in parts, then those of the set itself. */
static void
apply_all_steps(PaxosWriteSet *set, px_slot slot, px_node origin, const uint64 *changed, int n)
{
	MemoryContext cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos steps", ALLOCSET_DEFAULT_SIZES);
	MemoryContext old = MemoryContextSwitchTo(cxt);
	uint32 place = 0;

	for (uint32 number = set->first_steps; number > 0 && number <= set->last_steps; number++)
	{
		PaxosWriteSet part;

		(void) paxos_part_read(paxos_execution.working, origin, set->parts_of, number, false,
							   &part);
		apply_steps(&part, set->parts_of, slot, origin, &place, changed, n);
		paxos_execution_close();
		MemoryContextReset(cxt);
	}
	apply_steps(set, set->parts_of, slot, origin, &place, changed, n);
	paxos_execution_close();
	MemoryContextSwitchTo(old);
	MemoryContextDelete(cxt);
	paxos_execution.outcome->ends_transaction = true;
}

/* In change feeds (feed/record.c). */
static bool
lists_rows(const PaxosWriteSet *set, int version)
{
	return !PaxosSetDefines(set) || version >= PAXOS_VERSION_1_5;
}

static void
apply_changes(PaxosWriteSet *set, int version, px_slot slot, px_node origin, const uint64 *changed,
			  int n)
{
	if (!lists_rows(set, version))
		paxos_change_begin(0, 0);
	if (PaxosSetDefines(set))
		apply_all_steps(set, slot, origin, changed, n);
	apply_rows(set, slot, origin, changed, n);
}

void
paxos_execute_set_early(PaxosWriteSet *set, int version, px_node origin, const uint64 *changed,
						int n)
{
	paxos_execution.inside = PAXOS_COMMAND_SET;
	paxos_execution.version = PAXOS_VERSION_1_2;
	paxos_change_begin_here();
	apply_changes(set, version, PAXOS_OPEN_SLOT, origin, changed, n);
	if (PaxosSetDefines(set))
	{
		paxos_change_begin_here();
		paxos_change_set_defines(set, lists_rows(set, version));
	}
}

/* From here on definitions of every format move the key by which a set with some is judged. */
static void
note_definitions(px_slot slot)
{
	uint64 all = px_key_definitions();

	if (!paxos_window_knows_definitions(slot))
		paxos_window_note(paxos_execution.working, slot, &all, 1);
}

/*
 * The set has lost, and its node is to have its turn.  Every change of a table moves one key of the table: with that
 * in the claim, a change of any other row would count as the turn.
 */
static void
claim_rows(const PaxosWriteSet *set, px_node origin)
{
	int n;
	uint64 *keys = paxos_window_keys_of_set(set, &n);
	int claimed = 0;

	for (int i = 0; i < n; i++)
	{
		bool of_any_row = false;

		for (int j = 0; j < set->n_tables && !of_any_row; j++)
			of_any_row = keys[i] == px_key_any(set->tables[j].table_id);
		if (!of_any_row)
			keys[claimed++] = keys[i];
	}
	paxos_rotation_lost(origin, keys, claimed, paxos_execution.working->log_time_us);
}

bool
paxos_certify_set(const PaxosWriteSet *set, int version, px_slot slot, px_node origin,
				  PaxosCommandResult *result)
{
	PaxosReplicated *working = paxos_execution.working;
	bool overtaken;
	bool complete =
		set->n_parts == 0 || paxos_part_complete(working, origin, set->parts_of, set->n_parts);
	px_certificate verdict = paxos_window_judge(working, slot, set, &overtaken);

	if (verdict == PX_CERTIFIED && paxos_held_loses(working, origin, set))
		verdict = PX_LOST;
	for (int i = 0; i < set->n_requests && verdict == PX_CERTIFIED; i++)
	{
		if (paxos_request_read(&set->requests[i].id, result))
		{
			verdict = PX_LOST;
			overtaken = true;
		}
	}
	if (verdict == PX_CERTIFIED && !complete)
		verdict = PX_LOST;
	else if (verdict == PX_CERTIFIED && set->n_parts > 0 && !tables_are_untouched(set, slot) &&
			 !paxos_set_index_shows_no_conflict(working, slot, origin, set))
		verdict = judge_parts(set, slot, origin, &overtaken);
	memset(result, 0, sizeof(*result));
	if (verdict != PX_CERTIFIED)
	{
		if (verdict == PX_LOST)
			claim_rows(set, origin);
		result->failed = true;
		result->sqlstate =
			verdict == PX_LOST ? ERRCODE_T_R_SERIALIZATION_FAILURE : ERRCODE_SNAPSHOT_TOO_OLD;
		result->message =
			pstrdup("could not serialize access due to a concurrent change on another node");
		if (verdict == PX_LOST && !overtaken)
			result->detail = pstrdup(
				complete ? "The changes since the transaction's snapshot are no longer known."
						 : "Parts of its write set were lost.");
		result->hint = pstrdup("The transaction might succeed if retried.");

		/* From version 4 on its session may propose it again, or else says that it gives up. */
		if (verdict == PX_LOST && set->n_parts > 0 && !paxos_execution.only_judging &&
			(version < PAXOS_VERSION_1_2 || !overtaken))
			paxos_part_finish(working, origin, set->parts_of);
		if (verdict == PX_TOO_OLD && PaxosSetDefines(set) && !paxos_execution.only_judging)
			note_definitions(slot);
		return false;
	}
	return true;
}

void
paxos_execute_certified_set(PaxosWriteSet *set, px_slot slot, px_node origin)
{
	PaxosReplicated *working = paxos_execution.working;
	PaxosOutcome *outcome = paxos_execution.outcome;
	int version = paxos_execution.version;
	uint64 *changed;
	int n;

	changed = paxos_window_keys_of_set(set, &n);
	if (origin != PAXOS_NO_ORIGIN)
		paxos_rotation_won(origin, changed, n, working->log_time_us);
	apply_changes(set, version, slot, origin, changed, n);
	if (!lists_rows(set, version))
		paxos_change_begin(paxos_execution_position(slot, 0), working->log_time_us);
	if (PaxosSetDefines(set))
		paxos_change_set_defines(set, lists_rows(set, version));
	PAXOS_EACH_FEATURE (f, at_slot)
		f->at_slot(working, origin, set, slot, false);
	paxos_request_remember_set(set, slot, working->log_time_us, &working->requests);
	paxos_window_note(working, slot, changed, n);
	PAXOS_EACH_FEATURE (f, apply)
		outcome->notifies |= f->apply(working, origin, set);
}

void
paxos_execute_set(PaxosWriteSet *set, int version, px_slot slot, px_node origin,
				  PaxosCommandResult *result)
{
	PaxosReplicated *working = paxos_execution.working;
	PaxosOutcome *outcome = paxos_execution.outcome;
	px_slot blocker;

	if (!paxos_certify_set(set, version, slot, origin, result))
		return;
	if (paxos_pins_exist() && (blocker = paxos_pins_stop_set(working, origin, set)) != 0)
	{
		paxos_pins_result(blocker, result);
		return;
	}
	result->applied = true;
	if (paxos_execution.only_judging)
	{
		MemoryContext old = MemoryContextSwitchTo(paxos_execution.result_cxt);

		outcome->certified_keys = paxos_window_keys_of_set(set, &outcome->n_certified_keys);
		paxos_history_add(slot, outcome->certified_keys, outcome->n_certified_keys);
		outcome->certified_parts = set->parts_of;
		paxos_rotation_won(origin, outcome->certified_keys, outcome->n_certified_keys,
						   working->log_time_us);
		MemoryContextSwitchTo(old);
		paxos_number_set(set, slot);
		return;
	}
	if (paxos_execution.own_command != NULL)
		paxos_queue_disown(paxos_execution.own_command->cell,
						   paxos_execution.own_command->generation);
	paxos_execute_certified_set(set, slot, origin);
	if (set->n_parts > 0)
		paxos_part_finish(working, origin, set->parts_of);
}

/* It had no effect, and is sent again when the table is free. */
void
paxos_result_of_held(PaxosCommandResult *result)
{
	memset(result, 0, sizeof(*result));
	result->failed = true;
	result->sqlstate = ERRCODE_LOCK_NOT_AVAILABLE;
	result->message = pstrdup("a transaction on another node is running DDL on the table");
}

void
paxos_execute_part(const PaxosSetPart *part, px_node origin, px_bytes bytes,
				   PaxosCommandResult *result)
{
	px_part_fate fate;

	memset(result, 0, sizeof(*result));
	if (part->number == 0 && origin == paxos_shared->node_id)
	{
		paxos_execution_close(); /* a table may be dropped */
		PAXOS_EACH_FEATURE (f, given_up)
			f->given_up(part->set);
	}
	fate = paxos_part_store(paxos_execution.working, origin, part, paxos_execution.version, bytes,
							(uint32) (bytes.data - paxos_execution.value));
	result->applied = fate == PX_PART_KEPT;
	if (result->applied)
		return;
	if (fate == PX_PART_MET)
	{
		paxos_result_of_held(result);
		return;
	}
	result->failed = true;
	result->sqlstate = ERRCODE_T_R_SERIALIZATION_FAILURE;
	result->message = pstrdup("parts of the transaction's write set were lost");
	result->detail = pstrdup("The paxos proposer of this node was restarted, or the transaction "
							 "took too long.");
	result->hint = pstrdup("The transaction might succeed if retried.");
}
