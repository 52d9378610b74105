/*
 * px_failure.c
 *	  Deciding that a command which no member can apply has failed (protocol.md § 6.3).
 *
 * The log cannot decide this: a later slot is applied only after the one that is stuck.  So the
 * members decide it among themselves, by unanimous vote, as in an atomic commit without a
 * coordinator.  The electors are the members of the configuration that governs the slot.  Each
 * of them either applies the command or promises not to, and whoever sees the promises of all
 * knows that the command has failed.
 *
 * Invariants:
 * - Unless an operator orders it, no command fails that any node has ever applied, even if that
 *	 node has lost the commit in a crash: a client may have seen the effects.
 * - A promise is released only when another node has applied the command durably.  That node
 *	 never promises, so a stale copy of the released promise can decide nothing.
 * - A write set fails only if its origin has promised, whoever decides.
 * - A node that has applied a command which an operator has failed replaces its tables.
 *
 * Not its business: which errors are the machine's, how records are stored and how members are
 * asked (learner/failure.c).
 *
 * A learner does not promise if it may have applied the command.  This covers every slot that was in its log at a
 * crash, unless a promise was in force at that time.  The highest such slot is stored, so the restriction survives
 * a later clean restart.
 *
 * Builds before 1.2 did not store that slot.  For their commands, the only node that declines to promise is the
 * origin of a write set, if it has restarted since.
 *
 * Non-voting members are electors, and witnesses are not.  The decision:
 * - If a member has truncated the slot and has no record of the command, a learner keeps its promise and loads a
 *   snapshot.
 * - If all electors have promised, some of them for an earlier command of the slot, it promises for the earliest
 *   command, too.
 * - The result is the SQLSTATE that all electors have promised with, or XX000 if they differ.  The failure is added
 *   to the digest.
 * - The record is flushed before the slot is applied, and kept until the slot is truncated.  A replay therefore
 *   gives the same result.
 * - A node that joins, or stops being a witness, is not an elector for earlier slots.  It therefore loads no
 *   snapshot that is older than the chosen watermark at the time when a leader contacted it.
 *
 * An operator's order (paxos_fail_command()) replaces the missing promises, for any error.  The order is rejected
 * if no majority of the voters answers, if a member that answers has applied the command or has not tried it yet,
 * or if the command is a write set whose origin has not promised.
 *
 * A member that receives the order before it applies the slot follows it.  A member that is already past the slot
 * is *overruled*.  It stops applying, rejects writes, serves no snapshots, and loads a snapshot from a member
 * that has confirmed.  Only then does it confirm.
 */
#include "px_failure.h"

px_stance
px_failure_stance(const px_failure_status *s, px_slot slot)
{
	if (s->witness)
		return PX_STANCE_WITNESS;
	if (s->record == PX_RECORD_FAILED)
		return PX_STANCE_FAILED;
	if (s->record == PX_RECORD_OVERRULED)
		return PX_STANCE_OVERRULED;
	if (px_record_fails(s->record))
		return PX_STANCE_ORDERED;

	/* The record may have expired, or a snapshot has taken the place of the slot. */
	if (s->truncated >= slot)
		return PX_STANCE_PASSED;
	if (s->durable >= slot)
		return PX_STANCE_APPLIED;
	if (s->applied >= slot)
		return PX_STANCE_UNFLUSHED;
	if (s->record == PX_RECORD_PROMISED)
		return PX_STANCE_PROMISED;
	if (s->promised_earlier)
		return PX_STANCE_EARLIER;
	return s->failing ? PX_STANCE_FAILING : PX_STANCE_PENDING;
}

bool
px_record_fails(px_record record)
{
	return record != PX_RECORD_NONE && record != PX_RECORD_PROMISED;
}

/* An order is kept for good: a node that had forgotten it would be overruled when told again. */
bool
px_record_expired(px_record record, px_slot slot, px_slot truncated)
{
	return slot <= truncated && (record == PX_RECORD_PROMISED || record == PX_RECORD_FAILED);
}

/* A promise is flushed after everything that was applied before it, and nothing follows it. */
px_slot
px_failure_lost_up_to(px_slot applied, px_slot log_end, bool promised)
{
	return promised ? applied : log_end;
}

px_record
px_failure_told(px_record record, px_slot slot, px_slot applied)
{
	if (record == PX_RECORD_FAILED)
		return PX_RECORD_ORDERED;
	if (px_record_fails(record))
		return record;
	return applied < slot ? PX_RECORD_ORDERED : PX_RECORD_OVERRULED;
}

static const px_report *
find(const px_report *reports, int n, px_stance stance)
{
	for (int i = 0; i < n; i++)
	{
		if (reports[i].stance == stance)
			return &reports[i];
	}
	return NULL;
}

/* A member that knows the command to have failed.  An order comes first: it must be passed on. */
static const px_report *
find_decision(const px_report *reports, int n)
{
	const px_report *r = find(reports, n, PX_STANCE_ORDERED);

	if (r == NULL)
		r = find(reports, n, PX_STANCE_OVERRULED);
	return r != NULL ? r : find(reports, n, PX_STANCE_FAILED);
}

static const px_report *
find_beyond(const px_report *reports, int n)
{
	const px_report *r = find(reports, n, PX_STANCE_APPLIED);

	return r != NULL ? r : find(reports, n, PX_STANCE_PASSED);
}

/* The result enters the digest, so everybody who counts the same promises must find the same. */
static uint32_t
common_error(const px_failure *f, const px_report *reports, int n)
{
	for (int i = 0; i < n; i++)
	{
		if (reports[i].stance == PX_STANCE_PROMISED && reports[i].error != f->error)
			return PX_ERROR_MIXED;
	}
	return f->error;
}

const px_report *
px_failure_earliest(const px_report *reports, int n)
{
	const px_report *first = NULL;

	for (int i = 0; i < n; i++)
	{
		if (reports[i].elector && reports[i].stance == PX_STANCE_EARLIER &&
			(first == NULL || reports[i].earlier < first->earlier))
			first = &reports[i];
	}
	return first;
}

/* For this command or for an earlier one of its slot. */
static bool
all_have_promised(const px_report *reports, int n)
{
	for (int i = 0; i < n; i++)
	{
		if (reports[i].elector && reports[i].stance != PX_STANCE_PROMISED &&
			reports[i].stance != PX_STANCE_EARLIER && reports[i].stance != PX_STANCE_WITNESS)
			return false;
	}
	return true;
}

/* An origin that has gone, or has become a witness, promises nothing. */
static bool
origin_has_promised(const px_failure *f, const px_report *reports, int n)
{
	if (f->set_origin == 0)
		return true;
	if (f->set_origin == f->self)
		return f->promised;
	for (int i = 0; i < n; i++)
	{
		if (reports[i].node == f->set_origin)
			return reports[i].stance == PX_STANCE_PROMISED;
	}
	return false;
}

px_failure_step
px_failure_next(const px_failure *f, const px_report *reports, int n, uint32_t *error)
{
	const px_report *decision = find_decision(reports, n);
	const px_report *beyond = find_beyond(reports, n);

	if (decision != NULL)
	{
		*error = decision->error;
		return decision->stance == PX_STANCE_FAILED ? PX_FAILURE_FAIL : PX_FAILURE_FOLLOW;
	}
	if (!f->promised)
	{
		if (beyond != NULL)
			return PX_FAILURE_BEHIND;
		if (f->of_machine || f->may_have_applied)
			return PX_FAILURE_RETRY;

		/* It would be safe, but could only keep this node from trying. */
		if (f->applied_elsewhere || find(reports, n, PX_STANCE_UNFLUSHED) != NULL)
			return PX_FAILURE_RETRY;
		return PX_FAILURE_PROMISE;
	}
	if (beyond != NULL)
		return beyond->stance == PX_STANCE_APPLIED ? PX_FAILURE_RELEASE : PX_FAILURE_SNAPSHOT;
	if (!all_have_promised(reports, n) || !origin_has_promised(f, reports, n))
		return PX_FAILURE_WAIT;

	/* Nobody can apply the slot, but for different commands.  The first of them goes. */
	if (px_failure_earliest(reports, n) != NULL)
		return PX_FAILURE_JOIN;
	*error = common_error(f, reports, n);
	return PX_FAILURE_FAIL;
}

/* Otherwise a node that is cut off could overrule a cluster that has gone on without it. */
static bool
majority_answers(const px_failure *f, const px_report *reports, int n, const px_config *config)
{
	int voters = px_config_is_voter(config, f->self) ? 1 : 0;

	for (int i = 0; i < n; i++)
	{
		if (reports[i].answered && px_config_is_voter(config, reports[i].node))
			voters++;
	}
	return voters >= px_quorum_size(config);
}

px_order_result
px_failure_order(const px_failure *f, const px_report *reports, int n, const px_config *config,
				 uint32_t *error, px_node *who)
{
	const px_report *r = find_decision(reports, n);

	*who = 0;
	if (r != NULL)
	{
		*error = r->error;
		return PX_ORDER_TAKEN;
	}

	/* A member that is overruled waits for a snapshot from the others, so it counts as away. */
	for (int i = 0; i < n; i++)
	{
		px_stance stance = reports[i].overruled ? PX_STANCE_UNKNOWN : reports[i].stance;

		*who = reports[i].node;
		if (stance == PX_STANCE_UNFLUSHED || stance == PX_STANCE_APPLIED ||
			stance == PX_STANCE_PASSED)
			return PX_ORDER_APPLIED;
	}
	if (!origin_has_promised(f, reports, n))
	{
		*who = f->set_origin;
		return PX_ORDER_WRITE_SET;
	}
	for (int i = 0; i < n; i++)
	{
		*who = reports[i].node;
		if (reports[i].elector && !reports[i].overruled && reports[i].stance == PX_STANCE_PENDING)
			return PX_ORDER_PENDING;
	}
	*who = 0;
	if (!majority_answers(f, reports, n, config))
		return PX_ORDER_NO_MAJORITY;
	*error = common_error(f, reports, n);
	return PX_ORDER_TAKEN;
}
