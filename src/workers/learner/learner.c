/*
 * learner.c
 *	  The process "paxos learner": applies what is chosen (learner/slots.c), fetches what it lacks, and
 *	  looks after what runs out, each in its turn (protocol.md §§ 5, 6; architecture.md § 3).
 *
 * Owns: whether this node takes part, and what is to be done next.  Not its business: how entries are
 * fetched (learner/catchup.c), how a snapshot is loaded (snapshot/load.c), what is behind
 * each of the other calls.  An error of any of them is logged, and the process goes on.
 *
 * States, of the process:
 *
 *	idle		no extension, no cluster, quarantined or removed: looks again now and then
 *	following	applies what is chosen as it comes
 *	behind		fetches, because the stream began above what this node knows
 *	stuck		the slot after the watermark cannot be applied here; retried with
 *				back-off, and said in the log and in paxos.status, until it succeeds
 *				or its command is failed (learner/failure.c).
 *				Among the reasons: indexes that may be out of order (tables/library.c)
 *
 * A crash of this process alone loses results that were committed and not yet
 * delivered: their sessions' outcome is unknown, and the next life says so
 * (paxos_queue_lost).  That lives end one after the other, or none begins, is for the
 * proposer to see (proposer/core_events.c), as that there is no proposer is for this process.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "pgstat.h"
#include "postmaster/interrupt.h"
#include "storage/ipc.h"
#include "storage/latch.h"
#include "tcop/tcopprot.h"
#include "utils/guc.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "acceptor/caller.h"
#include "acceptor/journal.h"
#include "acceptor/journal_upkeep.h"
#include "acceptor/log.h"
#include "acceptor/memory.h"
#include "acceptor/node.h"
#include "acceptor/truncate.h"
#include "analyze/queue.h"
#include "apply/verify.h"
#include "base/alarm.h"
#include "base/clusters.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/log_rate.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/worker.h"
#include "convert/access_method.h"
#include "ddl/deparse/suspect.h"
#include "ddl/origin/copied_functions.h"
#include "indexes/pending_apply.h"
#include "learner/catchup.h"
#include "learner/failure.h"
#include "learner/learner.h"
#include "learner/slots.h"
#include "learner/state.h"
#include "learner/temporary.h"
#include "learner/upgrade.h"
#include "learner/witness_roles.h"
#include "parallel_apply/leader.h"
#include "prepared/apply.h"
#include "replicated/closed.h"
#include "replicated/held.h"
#include "replicated/parts.h"
#include "replicated/session_preload.h"
#include "roles/ddl_pause.h"
#include "session/doomed.h"
#include "session/missed_ddl.h"
#include "session/queue.h"
#include "session/running_command.h"
#include "snapshot/load.h"
#include "snapshot/source.h"
#include "tables/library.h"
#include "tables/time_zones.h"

#define IDLE_LOOK_MS 1000   /* no cluster, or newly come: look again */
#define NEWCOMER_LOOK_MS 50 /* has the leader come? */
#define DURABLE_LOOK_MS 100 /* a commit record waits for its flush, or the journal for its move */
#define STATS_LOOK_MS 1000
#define QUIET_LOOK_MS 10000 /* nothing at all happened */

static PaxosMembership membership = PAXOS_NO_DATABASE;
static pg_uuid_t loaded_cluster; /* whose state is loaded */

/* In PG_CATCH, for work that is tried again later. */
static void
log_error(const char *what)
{
	ErrorData *edata = paxos_learner_take_error();

	ereport(LOG, (errmsg("paxos learner: %s: %s", what, edata->message),
				  edata->detail != NULL ? errdetail_internal("%s", edata->detail) : 0,
				  edata->hint != NULL ? errhint("%s", edata->hint) : 0));
	FreeErrorData(edata);
}

/* Such work.  After an error, 'what' is logged with its message, and 'on_error' is executed. */
#define TRY_WORK(statement, what, on_error)      \
	do                                           \
	{                                            \
		PG_TRY();                                \
		{                                        \
			statement;                           \
		}                                        \
		PG_CATCH();                              \
		{                                        \
			log_error(what);                     \
			on_error;                            \
		}                                        \
		PG_END_TRY();                            \
		MemoryContextSwitchTo(TopMemoryContext); \
	} while (0)

/*
 * This node is no member any more.  What it knows to be chosen it still applies, for its
 * sessions wait for results; the configuration that removed it settles the others.  Who is
 * left then waits for what does not come.  True if there may be more.
 */
static bool
take_leave(void)
{
	PaxosMembership now;

	if (paxos_learner.loaded)
	{
		px_acceptor a = paxos_acceptor_look();

		if (!paxos_learner.newcomer && paxos_learner_apply(a.chosen))
			return true;
		if (!paxos_learner.newcomer && paxos_learner.committed.applied < a.chosen &&
			paxos_learner.committed.applied < paxos_failure_limit() &&
			paxos_learner.attempts < PAXOS_STUCK_AFTER)
			return false; /* tried again in a moment */
		paxos_learner_forget_trouble();
		paxos_learner.loaded = false;
	}
	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	now = paxos_shared->membership;
	LWLockRelease(paxos_identity_lock);
	if (!paxos_takes_part(now) && now != PAXOS_NO_DATABASE && now != PAXOS_FORMING)
		paxos_queue_reject_waiting(paxos_learner.removal_applied);
	return false;
}

/*
 * ---- coming to life ----
 */

/* The proposer looks whether there is a learner (proposer/core_events.c). */
static void
say_works(bool works)
{
	static bool said = false;

	if (works == said)
		return;
	said = works;
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	paxos_shared->learner_works = works;
	LWLockRelease(paxos_learner_lock);
}

/*
 * Are we a member of a cluster?  Looked up when the identity in shared memory
 * changed, after trouble, and now and then while the answer is no.
 */
static void
look_around(void)
{
	uint64 generation;

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	generation = paxos_shared->identity_generation;
	if (paxos_takes_part(membership))
		membership = paxos_shared->membership;
	LWLockRelease(paxos_identity_lock);
	if (paxos_takes_part(membership) && generation == paxos_learner.identity_seen)
		return;

	PG_TRY();
	{
		PaxosMembership now;
		pg_uuid_t cluster_id;

		paxos_upgrade_script(false);
		StartTransactionCommand();
		PushActiveSnapshot(GetTransactionSnapshot());
		paxos_closed_load();
		now = paxos_node_load();
		if (now == PAXOS_REMOVED)
			paxos_close_if_replicated();
		PopActiveSnapshot();
		CommitTransactionCommand();

		/*
		 * DROP EXTENSION, CREATE EXTENSION and a new cluster may have come and
		 * gone since we looked last: it is a member again, but of another one,
		 * and what was loaded belongs to the former.
		 */
		cluster_id = paxos_own_cluster_id();

		if (!paxos_takes_part(now))
			paxos_learner.loaded = paxos_learner.loaded && now == PAXOS_REMOVED &&
								   memcmp(&cluster_id, &loaded_cluster, sizeof(pg_uuid_t)) == 0;
		else if (!paxos_learner.loaded || !paxos_takes_part(membership) ||
				 memcmp(&cluster_id, &loaded_cluster, sizeof(pg_uuid_t)) != 0)
		{
			paxos_learner_load();
			loaded_cluster = cluster_id;
		}
		membership = now;
		say_works(true);
	}
	PG_CATCH();
	{
		log_error("could not read the state of this node");
		membership = PAXOS_NO_CLUSTER;
		paxos_learner.loaded = false;
		say_works(false);
	}
	PG_END_TRY();
	MemoryContextSwitchTo(TopMemoryContext);

	/*
	 * As it was before we looked: if it moved meanwhile, by ourselves or by
	 * somebody else, we look once more.
	 */
	paxos_learner.identity_seen = generation;
}

/*
 * Fetch what is missing below what this node shall know: below its stream's
 * first slot, or as far as its candidate was told to.  True if something came.
 */
static bool
fetch_missing(const px_acceptor *a)
{
	static PaxosLogRate said;
	px_slot from = 0;
	px_slot to = 0;
	px_slot wanted_to;
	px_node prefer;
	volatile bool progress = false;
	bool missing = px_acceptor_gap(a, &from, &to);
	px_slot damaged = paxos_alarm_highest(PAXOS_ALARM_CORRUPT_VALUE);

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	wanted_to = paxos_shared->fetch_to;
	prefer = paxos_shared->fetch_from;
	LWLockRelease(paxos_learner_lock);
	/* A damaged value that others may know chosen by now, where this node cannot
	 * promise anything before it knows it, too. */
	if (damaged > Max(a->chosen, wanted_to))
	{
		wanted_to = damaged;
		prefer = 0;
	}
	if (wanted_to > a->chosen)
	{
		from = a->chosen + 1;
		to = missing ? Max(to, wanted_to) : wanted_to;
		missing = true;
	}
	else
		prefer = 0;

	if (!missing && damaged != 0)
		return paxos_learner_repair(damaged, a->truncated);
	if (!missing)
	{
		paxos_catchup_close();
		return false;
	}
	if (paxos_catchup_retry_at() > paxos_now_us())
		return false;

	pgstat_report_activity(STATE_RUNNING, "fetching log entries");
	PG_TRY();
	{
		progress = paxos_catchup_fetch(from, to, prefer);
	}
	PG_CATCH();
	{
		ErrorData *edata = paxos_learner_take_error();

		paxos_catchup_close();
		if (paxos_may_log(&said, edata->message))
			ereport(LOG,
					(errmsg("paxos learner: could not store fetched entries: %s", edata->message)));
		FreeErrorData(edata);
		paxos_learner_back_off();
	}
	PG_END_TRY();
	MemoryContextSwitchTo(TopMemoryContext);
	pgstat_report_activity(STATE_IDLE, NULL);
	return progress;
}

/*
 * Instead of slots: the slots needed next are cut from every log that can be
 * reached, or this is a new member, or somebody wants it.  True if one was loaded.
 */
static bool
load_snapshot(const px_acceptor *a)
{
	static px_slot joined_at = 0; /* what was chosen when a leader first came to this newcomer */
	volatile px_slot at = 0;
	px_slot at_least = paxos_learner.committed.applied + 1;
	px_slot wanted = paxos_failure_wants_snapshot();
	bool ordered;

	/* It knows a configuration that has it, and may be a voter without which nobody can lead (protocol.md § 7.1). */
	bool needs_no_leader = membership == PAXOS_MEMBER && !paxos_learner.other_kind;

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	ordered = paxos_shared->snapshot_ordered;
	LWLockRelease(paxos_learner_lock);
	if (!paxos_learner.newcomer)
		joined_at = 0;
	if (!paxos_learner.newcomer && !ordered && wanted == 0 && !paxos_catchup_cut())
		return false;

	/*
	 * Nobody has spoken to this newcomer yet: the call that adds it may have been
	 * broken off before the leader heard of it, and when it is made again it must
	 * find empty tables, perhaps for another number.
	 */
	if (paxos_learner.newcomer && a->promised == 0 && !needs_no_leader)
		return false;
	if (ordered || wanted != 0 || paxos_learner.other_kind)
		at_least = paxos_learner.committed.applied;
	if (paxos_learner.newcomer && !paxos_learner.other_kind)
	{
		/*
		 * Not of before its number was given: a former member whose sequences
		 * left the same remainder has added no row above that.  And a former member
		 * left behind would tell it of none but nodes that are gone; so it knows who
		 * can tell it of the configuration it is a member of.
		 */
		LWLockAcquire(paxos_identity_lock, LW_SHARED);
		at_least = Max(at_least, paxos_shared->config.slot);
		LWLockRelease(paxos_identity_lock);
	}

	/*
	 * Whether a command of an earlier slot has failed is decided without this node, which had no
	 * tables then.  So it must not apply such a slot itself (protocol.md § 6.3).  A member's
	 * snapshot is no older than its configuration, which is enough.
	 */
	if (paxos_learner.newcomer && !paxos_witness && !needs_no_leader)
	{
		if (joined_at == 0)
			joined_at = a->told_chosen;
		if (joined_at == 0)
			return false;
		at_least = Max(at_least, joined_at);
	}
	at_least = Max(at_least, wanted);

	/* With an older snapshot, the interrupted command would begin again. */
	if (ordered)
		at_least = Max(at_least, paxos_running_barred().slot);
	if (paxos_learner.retry_at > paxos_now_us())
		return false;

	paxos_parallel_end_all();
	paxos_doomed_changing(NULL, 0);
	pgstat_report_activity(STATE_RUNNING, "loading a snapshot");
	PG_TRY();
	{
		at = paxos_snapshot_load(at_least);
		paxos_missed_record(at, false); /* as the slots that it has skipped may say */
		if (at == 0)
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("no member that can be reached has a later state than this node")));
		paxos_failure_snapshot_done(true);
	}
	PG_CATCH();
	{
		ErrorData *edata = paxos_learner_take_error();

		paxos_snapshot_failed(edata->message);
		paxos_failure_snapshot_done(false);
		MemoryContextSwitchTo(paxos_learner.batch_cxt);
		paxos_learner_trouble(paxos_learner.committed.applied + 1,
							  psprintf("could not load a snapshot: %s%s%s", edata->message,
									   edata->hint != NULL ? " " : "",
									   edata->hint != NULL ? edata->hint : ""));
		paxos_learner_clear_temporary(edata, 0);
		FreeErrorData(edata);
	}
	PG_END_TRY();
	MemoryContextSwitchTo(TopMemoryContext);
	pgstat_report_activity(STATE_IDLE, NULL);
	if (at == 0)
		return false;

	if (ordered)
	{
		LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
		paxos_shared->snapshot_ordered = false;
		LWLockRelease(paxos_learner_lock);
	}
	paxos_catchup_forget();

	/* The row is read anew, and the configuration that came along. */
	paxos_learner.loaded = false;
	paxos_learner.identity_seen = 0;
	return true;
}

/*
 * A newcomer that was removed before it knew that it had come: it does not stand, so
 * no voter's answer tells it, and gets neither slots nor snapshots.  It asks, now
 * and then, as long as it knows no configuration that it is a member of.
 */
static void
ask_whether_removed(void)
{
	static px_usec ask_at = 0;
	px_usec now = paxos_now_us();

	if (now < ask_at)
		return;
	ask_at = now + (px_usec) IDLE_LOOK_MS * 1000;
	PG_TRY();
	{
		if (paxos_source_told_removed())
			paxos_learner.identity_seen = 0;
	}
	PG_CATCH();
	{
		ErrorData *edata = paxos_learner_take_error();

		paxos_snapshot_failed(edata->message);
		ereport(LOG, (errmsg("paxos learner: could not ask the members about this node: %s",
							 edata->message)));
		FreeErrorData(edata);
	}
	PG_END_TRY();
	MemoryContextSwitchTo(TopMemoryContext);
}

/* What this node remembers of others (acceptor/memory.c), now and then. */
static void
save_memory(void)
{
	TRY_WORK((void) paxos_peer_memory_save(), "could not store the state of other members",
			 (void) 0);
}

/* A little of what the log can do without.  True if there is more. */
static bool
truncate_some(void)
{
	volatile bool more = false;

	TRY_WORK(more = paxos_truncate_some(), "could not truncate the log", paxos_truncate_failed());
	return more;
}

/*
 * On a full disk this fails, and must not keep the log from being cut.
 */
static void
look_after_journal(void)
{
	static px_usec retry_at = 0;

	if (!paxos_journal_upkeep_is_due() || paxos_now_us() < retry_at)
		return;
	TRY_WORK(paxos_journal_upkeep(), "could not move the journal to the log table",
			 retry_at = paxos_now_us() + (px_usec) QUIET_LOOK_MS * 1000);
}

/* Some of the parts of sets that are over.  True if there is more. */
static bool
sweep_parts(void)
{
	volatile bool more = false;

	if (paxos_learner.turn_given)
		return false;
	TRY_WORK(more = paxos_part_sweep(&paxos_learner.committed),
			 "could not delete parts of write sets", (void) 0);
	return more;
}

/* True: look again soon. */
static bool
look_after_workers(void)
{
	volatile bool any = true;

	TRY_WORK(any = paxos_parallel_look(), "could not manage parallel apply workers",
			 paxos_parallel_end_all());
	return any;
}

/* What other processes do to tables beside the log.  Nothing may be applied between the last slot and this. */
static void
look_after_background_work(void)
{
	if (paxos_learner.turn_given || paxos_witness)
		return;
	PG_TRY();
	{
		paxos_verify_offer_snapshot(paxos_learner.committed.applied);
		paxos_pending_clean_up();
	}
	PG_CATCH();
	{
		log_error("could not attend to background work on tables");
	}
	PG_END_TRY();
	MemoryContextSwitchTo(TopMemoryContext);
}

/* Tables whose session may have gone.  True: look again soon. */
static bool
look_after_tables(void)
{
	volatile bool any = true;

	if (paxos_learner.turn_given)
		return false;
	PG_TRY();
	{
		any = paxos_becoming_look();
		any |= paxos_held_look(&paxos_learner.committed);
		any |= paxos_prepared_look();
	}
	PG_CATCH();
	{
		log_error("could not clean up tables that are being converted");
	}
	PG_END_TRY();
	MemoryContextSwitchTo(TopMemoryContext);
	return any;
}

/*
 * Has the operator rebuilt what was out of order?  Then the slot that waits for it is
 * tried at once.
 */
static void
look_after_library(void)
{
	static px_usec look_at = 0;
	px_usec now = paxos_now_us();

	if (!paxos_learner.library_changed || paxos_learner.turn_given || now < look_at)
		return;
	look_at = now + (px_usec) IDLE_LOOK_MS * 1000;
	TRY_WORK(paxos_learner.library_changed = paxos_library_look(false),
			 "could not compare versions of collations", (void) 0);
	if (!paxos_learner.library_changed)
		paxos_learner.retry_at = 0;
}

/* Another process that has to be there. */
typedef struct Beside
{
	PaxosAlarmKind alarm;
	const char *detail;
	px_usec gone_since;
	bool alarmed;
} Beside;

static void
look_for(Beside *process, int procno)
{
	px_usec now = paxos_now_us();

	if (procno >= 0)
	{
		process->gone_since = 0;
		if (process->alarmed)
			(void) paxos_alarm_clear(process->alarm, 0);
		process->alarmed = false;
	}
	else if (process->gone_since == 0)
		process->gone_since = now;
	else if (now >= process->gone_since + PAXOS_WORKER_GONE_US)
	{
		paxos_alarm_raise(process->alarm, 0, process->detail);
		process->alarmed = true;
	}
}

/*
 * Without a proposer this node cannot lead, and its sessions cannot write.  Without a keeper nobody proves
 * to the others that its sessions live.
 */
static void
look_for_others(void)
{
	/* an earlier life may have raised the alarm */
	static Beside proposer = {
		.alarm = PAXOS_ALARM_NO_PROPOSER,
		.detail =
			"the process \"paxos proposer\" is not running: this node can neither lead nor send "
			"commands",
		.alarmed = true};
	static Beside keeper = {
		.alarm = PAXOS_ALARM_NO_KEEPER,
		.detail =
			"the process \"paxos keeper\" is not running: sessions and locks taken on this node "
			"end after their time to live",
		.alarmed = true};

	look_for(&proposer, *(volatile int *) &paxos_shared->proposer_procno);
	look_for(&keeper, *(volatile int *) &paxos_shared->keeper_procno);
}

/*
 * Definitions from before there was a rule for them (values/portable.c), and what was computed
 * with other time zone rules: looked at when this process begins, and as long as there is some.
 */
static void
look_at_definitions(void)
{
	static bool again = true;
	static bool has_steps = true;
	static bool adopts = true;
	static TimestampTz last = 0;
	TimestampTz now = GetCurrentTimestamp();

	adopts |= paxos_alarm_stands(PAXOS_ALARM_TRIGGER_FUNCTIONS);
	if (paxos_learner.turn_given || !(again || has_steps || adopts) ||
		!TimestampDifferenceExceeds(last, now, QUIET_LOOK_MS))
		return;
	last = now;
	PG_TRY();
	{
		StartTransactionCommand();
		PushActiveSnapshot(
			GetTransactionSnapshot()); /* a domain's condition may call functions in SQL */
		if (again)
		{
			bool any = paxos_portable_alarm();

			any |= paxos_zones_look();
			again = any;
		}
		has_steps = paxos_upgrade_steps_look();
		adopts = adopts && paxos_copied_functions_look();
		PopActiveSnapshot();
		CommitTransactionCommand();
	}
	PG_CATCH();
	{
		log_error("could not check for unportable definitions");
	}
	PG_END_TRY();
	MemoryContextSwitchTo(TopMemoryContext);
}

/*
 * On the way out.  Whoever ends again and again with the same slot before it, whatever
 * ends it, applies nothing: the next life begins there, and knows nothing of this one.
 */
static void
leave(int code, Datum arg)
{
	px_acceptor a;

	/* an error may have thrown us out of a locked section */
	LWLockReleaseAll();
	a = paxos_acceptor_look();
	pg_atomic_write_u32(&paxos_shared->learner_gathers, 0);
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	paxos_shared->learner_works = false;
	if (paxos_learner.loaded &&
		(a.chosen > paxos_learner.committed.applied || (paxos_learner.newcomer && a.promised != 0)))
	{
		if (paxos_shared->learner_ended_at != paxos_learner.committed.applied + 1)
			paxos_shared->learner_ends = 0;
		paxos_shared->learner_ended_at = paxos_learner.committed.applied + 1;
		paxos_shared->learner_ends++;
	}
	LWLockRelease(paxos_learner_lock);
}

/* How long nothing needs doing unless somebody sets the latch. */
static long
time_to_wait_ms(const px_acceptor *a, px_usec failure_at)
{
	px_usec now = paxos_now_us();
	long ms = QUIET_LOOK_MS;
	px_usec at;

	if (!paxos_takes_part(membership))
		return IDLE_LOOK_MS;
	if (paxos_learner.n_unflushed > 0 || paxos_journal_first() != 0 || paxos_pending_exist())
		ms = DURABLE_LOOK_MS;
	if (paxos_learner.library_changed || *(volatile int *) &paxos_shared->proposer_procno < 0)
		ms = Min(ms, IDLE_LOOK_MS);
	if (paxos_shared->witness_room_used > 0)
		ms = Min(ms, IDLE_LOOK_MS);
	if (membership == PAXOS_JOINING)
		ms = a->promised == 0 ? NEWCOMER_LOOK_MS : Min(ms, IDLE_LOOK_MS);
	if (a->chosen > paxos_learner.committed.applied && paxos_learner.retry_at > now)
		ms = Min(ms, (long) ((paxos_learner.retry_at - now) / 1000) + 1);
	if (failure_at != 0)
		ms = Min(ms, failure_at > now ? (long) ((failure_at - now) / 1000) + 1 : 0);
	at = Max(paxos_catchup_retry_at(), paxos_learner.retry_at);
	if (at > now)
		ms = Min(ms, (long) ((at - now) / 1000) + 1);
	return ms;
}

void
paxos_learner_main(Datum arg)
{
	uint32 wait_event = 0;
	bool stats_pending = false;
	bool look_again = false;

	paxos_cluster_use(DatumGetInt32(arg));
	paxos_worker_begin(SignalHandlerForConfigReload, die, paxos_learner_lock,
					   &paxos_shared->learner_procno);
	before_shmem_exit(leave, (Datum) 0);

	/* the log is durable already; see the top of learner/slots.c */
	SetConfigOption("synchronous_commit", "off", PGC_SUSET, PGC_S_OVERRIDE);

	paxos_learner.batch_cxt =
		AllocSetContextCreate(TopMemoryContext, "paxos learner batch", ALLOCSET_DEFAULT_SIZES);
	paxos_learner.value_cxt =
		AllocSetContextCreate(TopMemoryContext, "paxos learner value", ALLOCSET_DEFAULT_SIZES);
	paxos_learner.repaired_cxt =
		AllocSetContextCreate(TopMemoryContext, "paxos learner repair", ALLOCSET_SMALL_SIZES);

	for (;;)
	{
		px_acceptor a;
		bool busy = false;
		bool workers;
		bool roles_wanted = false;
		px_usec gather = 0;
		px_usec failure_at = 0;
		long ms;
		int rc;

		paxos_worker_heed();

		/*
		 * Before looking at anything: who sets the latch after this has its
		 * change seen on the next turn at the latest.
		 */
		ResetLatch(MyLatch);
		pg_atomic_write_u32(&paxos_shared->learner_gathers, 0);
		pg_memory_barrier();

		look_around();
		look_for_others();
		memset(&a, 0, sizeof(a));
		if (paxos_takes_part(membership) && paxos_learner.loaded)
		{
			a = paxos_acceptor_look();
			gather = paxos_learner_may_gather_us(&a);
			look_after_library();
			if (membership == PAXOS_JOINING && a.promised != 0)
			{
				ask_whether_removed();
				if (paxos_learner.identity_seen == 0)
					continue;
			}
			if (paxos_learner.attempts >= PAXOS_STUCK_AFTER &&
				paxos_learner.retry_at <= paxos_now_us())
				TRY_WORK(paxos_upgrade_script(true), "could not update the extension", (void) 0);
			failure_at = paxos_failure_work();
			busy = load_snapshot(&a);
			if (busy)
				continue;
			busy = !paxos_learner.newcomer && gather == 0 && paxos_learner_apply(a.chosen);
			look_after_background_work();
			if (membership == PAXOS_MEMBER)
				paxos_order_look_after_start();
			if (!paxos_learner.turn_given)
				TRY_WORK(paxos_session_preload_look(), "could not set session_preload_libraries",
						 (void) 0);
			if (busy)
				stats_pending = true;
			else if (gather == 0)
				busy = fetch_missing(&a);
			roles_wanted = paxos_witness_fetch_roles();
			look_after_journal();
			paxos_learner_publish_durable();
			if (gather == 0 && truncate_some())
			{
				busy = true;
				stats_pending = true;
			}
			if (gather == 0 && sweep_parts())
			{
				busy = true;
				stats_pending = true;
			}
		}
		if (!paxos_takes_part(membership))
			busy = take_leave();
		workers = look_after_workers();
		workers |= paxos_analyze_start_worker();
		if (membership == PAXOS_MEMBER && !busy && gather == 0 && paxos_learner.loaded)
		{
			look_again = look_after_tables();
			look_at_definitions();
		}
		if (membership == PAXOS_MEMBER && !busy)
			save_memory();
		if (stats_pending)
		{
			/* reports now and then, whatever we ask; autovacuum lives on it */
			if (pgstat_report_stat(false) == 0)
				stats_pending = false;
		}
		if (busy)
			continue;

		ms = gather > 0 ? (long) (gather / 1000 + 1) : time_to_wait_ms(&a, failure_at);
		pg_atomic_write_u32(&paxos_shared->learner_gathers, gather > 0 ? 1 : 0);
		if (stats_pending || look_again || workers || roles_wanted)
			ms = Min(ms, STATS_LOOK_MS);
		rc = WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, ms,
					   paxos_wait_event(&wait_event, "PaxosLearnerMain"));

		/* Nobody tells us of DROP EXTENSION. */
		if ((rc & WL_TIMEOUT) != 0 && ms == QUIET_LOOK_MS)
			paxos_learner.identity_seen = 0;
	}
}
