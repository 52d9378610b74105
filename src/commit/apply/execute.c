/*
 * execute.c
 *	  Carries out the value of one slot inside the learner's transaction (protocol.md §§ 5, 6):
 *	  whether an origin batch is executed, and what is to be told of it.
 *
 * Owns: the outcome that it was handed by paxos_execute_begin(), with the replicated state; it
 * keeps neither beyond paxos_execute_end() or paxos_execute_abort().
 *
 * Not its business: which slots, in which transaction, and whether they are tried again;
 * the turn of a session with a write set; what sessions are told (learner/slots.c does all
 * that, after the commit); one command (apply/command.c).
 *
 * States: outside of a transaction there is neither state nor outcome; inside, one slot
 * after the other is carried out, or one set judged and nothing else done.
 *
 * Invariants:
 * - What is done here depends on the log and on the tables as the slots before left them,
 *	 and on nothing else: the same on every node.  The digest, into which every command
 *	 and its answer is folded, is how nodes find out that it was not.
 * - Results are made only for commands of this node, in the caller's memory, and are
 *	 told by nobody before the commit.
 *
 * A crash loses the transaction with all of this; the slot is carried out again.
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/memutils.h"

#include "apply/command.h"
#include "apply/execute.h"
#include "apply/execution.h"
#include "apply/failed.h"
#include "apply/open_table.h"
#include "base/digest.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "command/compress.h"
#include "core/px_value.h"
#include "replicated/database.h"
#include "replicated/request.h"
#include "replicated/server.h"
#include "replicated/watermark.h"
#include "replicated/window.h"
#include "roles/apply.h"
#include "session/doomed.h"
#include "session/queue.h"
#include "session/running_command.h"

static PaxosAttempt attempt;

/*
 * Judged here, told after the commit.  The last sequence of the old incarnation is final
 * from here on: whatever of it comes later is stale.
 */
static void
settle(const px_origin *old, uint64 new_incarnation)
{
	MemoryContext caller = MemoryContextSwitchTo(paxos_execution.result_cxt);
	PaxosSettlement *s = palloc(sizeof(PaxosSettlement));

	s->old_incarnation = old->incarnation;
	s->old_last = old->last;
	s->new_incarnation = new_incarnation;
	paxos_execution.outcome->settlements = lappend(paxos_execution.outcome->settlements, s);
	MemoryContextSwitchTo(caller);
}

/*
 * Who is no member is no origin; it has governed since it is known chosen, applied or not.
 * If that is this node, what its sessions wait for has never taken effect, nor will it.
 */
static void
apply_configuration(const px_config *config)
{
	px_node self = paxos_shared->node_id;
	px_origin before = px_origins_get(&paxos_execution.working->origins, self);

	if (px_config_removed(config, self))
		settle(&before, PAXOS_NO_MORE_INCARNATIONS);
	px_origins_configure(&paxos_execution.working->origins, config);
}

/* The format version of a command, 0 if it has none.  That of a compressed one is inside. */
static int
version_of(px_bytes command)
{
	Size len = command.len;
	char *unpacked;
	int version;

	if (!paxos_command_is_packed((const char *) command.data, len))
		return len > 0 ? command.data[0] : 0;
	unpacked = paxos_command_unpack((const char *) command.data, &len);
	if (unpacked == NULL)
		return 0;
	version = (uint8) unpacked[0];
	pfree(unpacked);
	return version;
}

static void
apply_batch(const px_batch_view *batch, px_slot slot, uint32 *index, bool careful, bool *remembered)
{
	PaxosReplicated *working = paxos_execution.working;
	PaxosOutcome *outcome = paxos_execution.outcome;
	px_node self = paxos_shared->node_id;
	bool own = batch->origin == self;
	px_origin before = px_origins_get(&working->origins, batch->origin);
	px_verdict verdict =
		px_origins_judge(&working->origins, batch->origin, batch->incarnation, batch->sequence);
	px_origin after = px_origins_get(&working->origins, batch->origin);
	px_command_view command;
	uint32_t pos = 0;
	uint32 in_batch = 0;

	working->digest =
		paxos_digest_fold(working->digest, (uint64) batch->origin | (uint64) verdict << 16);
	working->digest = paxos_digest_fold(working->digest, batch->incarnation);
	working->digest = paxos_digest_fold(working->digest, batch->sequence);

	if (own && after.incarnation != before.incarnation)
		settle(&before, after.incarnation);
	if (own && verdict == PX_GAP)
		outcome->gaps++;

	/* A witness counts batches, for it may lead, and has nothing to carry them out on. */
	if (paxos_witness)
	{
		while (verdict == PX_EXECUTE && px_batch_next_command(batch, &pos, &command))
		{
			paxos_database_apply_on_witness((const char *) command.bytes.data, command.bytes.len,
											slot);
			paxos_server_apply_on_witness((const char *) command.bytes.data, command.bytes.len,
										  batch->origin);
			paxos_roles_note_on_witness((const char *) command.bytes.data, command.bytes.len);
		}
		*index += batch->n_commands;
		return;
	}
	if (verdict != PX_EXECUTE)
	{
		if (paxos_trace_level >= PAXOS_TRACE_MESSAGES)
			ereport(LOG, (errmsg("paxos learner: slot " UINT64_FORMAT ": batch " UINT64_FORMAT
								 "." UINT64_FORMAT " of node %u skipped: %s",
								 slot, batch->incarnation, batch->sequence, batch->origin,
								 px_verdict_name(verdict))));
		*index += batch->n_commands;
		return;
	}

	paxos_execution.set_alone = batch->alone && batch->n_commands == 1;
	while (px_batch_next_command(batch, &pos, &command))
	{
		Size len = 0;
		char *result;

		paxos_execution.own_command = own ? &command : NULL;
		if (careful)
			attempt = (PaxosAttempt){
				.slot = slot,
				.command = *index,
				.version = version_of(command.bytes),
				.set_origin = batch->alone ? batch->origin : 0,
				.incarnation = batch->incarnation,
			};
		if (!paxos_execution.only_judging)
			paxos_running_begin((PaxosCommandPlace){slot, *index},
								!paxos_is_failed_command(slot, *index));
		result = paxos_execute_command(command.bytes, slot, *index, batch->origin, careful, own,
									   remembered, &len);

		/* The last rows of a write set are stored when its tables are closed. */
		if (!batch->alone)
			attempt.slot = 0;
		if (own)
		{
			MemoryContext old = MemoryContextSwitchTo(paxos_execution.result_cxt);
			PaxosDelivery *d = palloc(sizeof(PaxosDelivery));

			d->cell = command.cell;
			d->generation = command.generation;
			d->incarnation = batch->incarnation;
			d->sequence = batch->sequence;
			d->index = in_batch;
			d->decided_at = slot;
			d->result = result;
			d->len = len;
			outcome->deliveries = lappend(outcome->deliveries, d);
			MemoryContextSwitchTo(old);
		}
		(*index)++;
		in_batch++;
	}
}

void
paxos_execute_value(px_slot slot, const px_value_view *view, bool careful)
{
	PaxosReplicated *working = paxos_execution.working;
	uint32_t pos = 0;
	uint32 index = 0;
	bool remembered = false;
	px_batch_view batch;
	px_config config;

	paxos_execution.at_operation = 0;
	paxos_execution.value = view->parts.data - PX_VALUE_HEADER_BYTES;

	working->applied = slot;
	paxos_window_slot(working, slot);

	/* Log time never decreases, whatever a leader's clock did. */
	working->log_time_us = Max(working->log_time_us, view->log_time_us);
	working->digest = paxos_digest_fold(working->digest, slot);
	working->digest = paxos_digest_fold(working->digest, (uint64) view->kind);
	working->digest = paxos_digest_fold(working->digest, working->log_time_us);

	switch (view->kind)
	{
		case PX_VALUE_NOOP:
			break;
		case PX_VALUE_CONFIG:
			if (!px_value_config(view, slot, &config))
				elog(ERROR, "slot " UINT64_FORMAT " holds no valid configuration", slot);
			apply_configuration(&config);
			break;
		case PX_VALUE_BATCHES:
			while (px_value_next_batch(view, &pos, &batch))
				apply_batch(&batch, slot, &index, careful, &remembered);
			break;
	}
	if (remembered)
	{
		CommandCounterIncrement();
		paxos_request_forget(working->log_time_us, &working->requests);
	}
	if (paxos_witness)
		working->digest = PAXOS_DIGEST_OF_WITNESS;
	paxos_execution.outcome->digests[paxos_execution.outcome->slots++] = working->digest;
	paxos_execution.at_command = 0;
}

/*
 * ---- the learner's side ----
 */

void
paxos_execute_begin(PaxosReplicated *state, PaxosOutcome *to_tell, MemoryContext results)
{
	if (paxos_execution.command_cxt == NULL)
		paxos_execution.command_cxt = AllocSetContextCreate(
			TopMemoryContext, "paxos learner command", ALLOCSET_DEFAULT_SIZES);
	paxos_execution.working = state;
	paxos_execution.outcome = to_tell;
	paxos_execution.result_cxt = results;
	paxos_execution.at_command = 0;
	paxos_execution.inside = 0;
	attempt.slot = 0;
	paxos_doomed_changing(NULL, 0);
}

void
paxos_execute_judge(px_slot slot, const px_value_view *view)
{
	paxos_execution.only_judging = true;
	paxos_execute_value(slot, view, false);
	paxos_execution.only_judging = false;
}

void
paxos_execute_end(void)
{
	paxos_execution_close();
	paxos_running_end();
	attempt.slot = 0;
	paxos_execution.working = NULL;
	paxos_execution.outcome = NULL;
}

void
paxos_execute_abort(void)
{
	paxos_execution.apply = NULL;
	paxos_apply_forget();
	paxos_doomed_changing(NULL, 0);
	paxos_execution.only_judging = false;
	paxos_execution.working = NULL;
	paxos_execution.outcome = NULL;
	if (paxos_execution.command_cxt != NULL)
		MemoryContextReset(paxos_execution.command_cxt);
}

PaxosAttempt
paxos_execute_attempt(void)
{
	return attempt;
}

uint32
paxos_execute_at_command(void)
{
	return paxos_execution.at_command;
}
