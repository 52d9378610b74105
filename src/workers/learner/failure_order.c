/*
 * failure_order.c
 *	  Carrying an operator's order to fail a command to the members that were away (protocol.md
 *	  § 6.3).
 *
 * Such a member may have applied the command, or may do so before it hears of the order, and would
 * then have no reason to ask.  So every node that has the order tells it to every member, until
 * that one confirms that its tables are without the command.  That includes members that joined
 * later, for they have their tables from another.
 * Until then the member is a *suspect*: this node takes no snapshot from it and ignores its digests.
 *
 * State: who has confirmed.  A restart forgets that, and everybody is told again unless the
 * record says SETTLED.
 */
#include "postgres.h"

#include "nodes/bitmapset.h"
#include "utils/memutils.h"

#include "base/shmem.h"
#include "learner/failure_ask.h"
#include "learner/failure_order.h"
#include "learner/state.h"

#define TELL_AGAIN_US UINT64CONST(250000)

static px_usec tell_at = 0;         /* 0: no order is open */
static Bitmapset *confirmed = NULL; /* all open orders; by node id, in TopMemoryContext */

static const PaxosFailureRecord *
find_in_state(px_record state)
{
	ListCell *lc;

	foreach (lc, paxos_failure_records)
	{
		if (((PaxosFailureRecord *) lfirst(lc))->state == state)
			return lfirst(lc);
	}
	return NULL;
}

static bool
is_open(const PaxosFailureRecord *record)
{
	return record->state == PX_RECORD_ORDERED || record->state == PX_RECORD_OVERRULED;
}

static bool
confirms(const PaxosFailureRecord *order, px_report *report)
{
	if (report->stance != PX_STANCE_WITNESS)
		paxos_report_ask(order, report);
	return report->stance == PX_STANCE_WITNESS || report->stance == PX_STANCE_FAILED ||
		   report->stance == PX_STANCE_ORDERED;
}

static bool
confirms_all(const px_report *member)
{
	ListCell *lc;

	foreach (lc, paxos_failure_records)
	{
		px_report report = *member;

		if (is_open(lfirst(lc)) && !confirms(lfirst(lc), &report))
			return false;
	}
	return true;
}

/* Publish the suspects, after telling them if 'tell'.  Returns how many there are. */
static int
find_suspects(bool tell)
{
	PaxosFailureState *state = &paxos_shared->failure;
	px_node suspects[PX_MAX_MEMBERS];
	int n = 0;
	PaxosReports members;

	paxos_reports_begin(0, &members);
	for (int i = 0; i < members.n && tell_at != 0; i++)
	{
		px_node node = members.of[i].node;

		if (bms_is_member(node, confirmed))
			continue;
		if (tell && confirms_all(&members.of[i]))
		{
			MemoryContext old = MemoryContextSwitchTo(TopMemoryContext);

			confirmed = bms_add_member(confirmed, node);
			MemoryContextSwitchTo(old);
		}
		else
			suspects[n++] = node;
	}

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	state->overruled = paxos_orders_overruling() != NULL;
	state->n_suspects = n;
	memcpy(state->suspects, suspects, sizeof(px_node) * n);
	LWLockRelease(paxos_learner_lock);
	return n;
}

static void
change_all(px_record from, px_record to)
{
	const PaxosFailureRecord *found;

	while ((found = find_in_state(from)) != NULL)
	{
		PaxosFailureRecord record = *found;

		record.state = to;
		paxos_failure_record_store(&record, paxos_learner.committed.applied);
	}
}

void
paxos_orders_begin(void)
{
	bms_free(confirmed);
	confirmed = NULL;
	tell_at = find_in_state(PX_RECORD_ORDERED) != NULL || paxos_orders_overruling() != NULL
				  ? paxos_now_us()
				  : 0;
	(void) find_suspects(false);
}

bool
paxos_orders_open(void)
{
	return tell_at != 0;
}

px_usec
paxos_orders_tell(void)
{
	if (tell_at == 0 || paxos_now_us() < tell_at)
		return tell_at;
	if (find_suspects(true) > 0)
		tell_at = paxos_now_us() + TELL_AGAIN_US;
	else
	{
		change_all(PX_RECORD_ORDERED, PX_RECORD_SETTLED);
		tell_at = 0;
	}
	return tell_at;
}

const PaxosFailureRecord *
paxos_orders_overruling(void)
{
	return find_in_state(PX_RECORD_OVERRULED);
}

void
paxos_orders_rebuilt(void)
{
	change_all(PX_RECORD_OVERRULED, PX_RECORD_ORDERED);
}
