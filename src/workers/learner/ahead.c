/*
 * ahead.c
 *	  A slot is carried out while it is being decided, and committed when it is chosen (protocol.md § 6, "Ahead").
 *
 * The learner has nothing to do while acceptors flush, and afterwards sessions wait for it.  Nearly always the
 * value that this node accepts is the one that will be chosen.  So the learner begins with it at once.
 *
 * Owns: when that is worth while, and the wait.  Not its business: when the transaction may commit
 * (core/px_ahead.c), and the transaction itself (learner/slots.c).
 *
 * Invariant: nothing of it shows outside of the transaction before it commits.  So it has keyed operations only, and
 * the learner gives up where it would have to end a session (session/yield.c): that session would be told that it
 * lost to a change that may never be.
 *
 * After a rollback the learner reads its caches anew, which costs more than many slots gain.  So it pauses then.
 *
 * State: private, and nothing depends on it.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "acceptor/journal.h"
#include "acceptor/log.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "command/command.h"
#include "core/px_ahead.h"
#include "core/px_value.h"
#include "learner/ahead.h"
#include "session/queue.h"

/* The pause doubles with each rollback, and begins anew after so many commits in a row. */
#define PAUSE_FIRST_US UINT64CONST(100000)
#define PAUSE_LAST_US UINT64CONST(60000000)
#define FORGIVEN_AFTER 1000

static px_slot tried = 0; /* each slot once */
static px_usec pause_us = 0;
static px_usec paused_until = 0;
static int in_a_row = 0;

static bool
is_all_keyed(px_bytes value)
{
	px_value_view view;
	px_batch_view batch;
	uint32_t at = 0;

	if (!px_value_open(value, &view))
		return false;
	while (px_value_next_batch(&view, &at, &batch))
	{
		px_command_view command;
		uint32_t in_batch = 0;

		while (px_batch_next_command(&batch, &in_batch, &command))
		{
			if (!paxos_command_says_keyed((const char *) command.bytes.data, command.bytes.len))
				return false;
		}
	}
	return true;
}

bool
paxos_ahead_find(px_slot slot, px_entry *entry)
{
	px_acceptor a;

	if (!paxos_apply_ahead || slot == tried || paxos_witness || !paxos_queue_anyone_waits() ||
		paxos_now_us() < paused_until || !paxos_journal_proposed(slot, entry))
		return false;
	tried = slot;
	a = paxos_acceptor_look();
	return px_ahead_may_begin(&a, entry) && is_all_keyed(entry->value);
}

/* Not for long: local transactions may wait for the rows meanwhile. */
static bool
await_chosen(const px_entry *entry)
{
	px_usec deadline = paxos_now_us() + (px_usec) paxos_election_timeout_ms * 1000 / 2;

	for (;;)
	{
		px_acceptor a = paxos_acceptor_look();
		px_usec now = paxos_now_us();
		px_ahead_step step = px_ahead_next(&a, entry, deadline, now);

		if (step != PX_AHEAD_WAIT)
			return step == PX_AHEAD_COMPARE;
		PAXOS_SLEEP((long) ((deadline - now) / 1000) + 1, "PaxosLearnerAhead");
	}
}

void
paxos_ahead_await(const px_entry *entry)
{
	px_entry chosen;

	if (!await_chosen(entry))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("it is not chosen yet")));
	if (!paxos_log_get(entry->slot, &chosen) || !px_ahead_commits(entry, chosen.value))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("another value is chosen")));
	if (in_a_row < FORGIVEN_AFTER)
		in_a_row++;
	else
		pause_us = 0;
}

void
paxos_ahead_in_vain(px_slot slot, const char *why)
{
	in_a_row = 0;
	pause_us = pause_us == 0 ? PAUSE_FIRST_US : Min(pause_us * 2, PAUSE_LAST_US);
	paused_until = paxos_now_us() + pause_us;
	if (paxos_trace_level >= PAXOS_TRACE_ROLES)
		ereport(LOG, (errmsg("paxos learner: slot " UINT64_FORMAT
							 " was applied ahead, and is rolled back: %s",
							 slot, why)));
}
