/*
 * transaction.c
 *	  The life of a transaction: who acts at each of its events, and in which order.
 *
 *		commit		before_commit(), the commit record, at_commit(), local locks go, after_locks()
 *		abort		the abort record, at_abort(), local locks go, after_locks()
 *		PREPARE		before_prepare(), the prepare record, at_prepare(), after_locks()
 *		PREPARE on all nodes (prepared/prepare.c)	paxos_transaction_check_prepare(), its slot, an abort
 *		ROLLBACK TO	at_rollback(), the savepoint's local locks go, after_locks()
 *
 * Only the steps before a record may raise an error.  Every process takes all steps, so each first tests whether it has work.
 *
 * PostgreSQL runs callbacks in the reverse order of their registration.  Ours therefore follow those of libraries that are
 * loaded later, and of those that register at first use, as postgres_fdw does (writeset/foreign.c).
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/resowner.h"

#include "acceptor/identity.h"
#include "acceptor/journal.h"
#include "acceptor/journal_drop.h"
#include "acceptor/lock.h"
#include "acceptor/node_row.h"
#include "acceptor/transition.h"
#include "admin/leave.h"
#include "analyze/origin.h"
#include "base/early_exit.h"
#include "base/hold_off.h"
#include "base/trial.h"
#include "convert/access_method.h"
#include "convert/convert.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/impostor.h"
#include "ddl/bindings/loadable.h"
#include "ddl/origin/local_alter.h"
#include "ddl/origin/propagate.h"
#include "drain/admission.h"
#include "guard/logical_target.h"
#include "guard/unseen.h"
#include "hooks/client_message.h"
#include "hooks/database_defaults.h"
#include "hooks/dependents.h"
#include "hooks/dispatch.h"
#include "hooks/transaction.h"
#include "indexes/builder.h"
#include "indexes/reindex.h"
#include "large_objects/watch.h"
#include "leases/advisory.h"
#include "logical/slot_names.h"
#include "logical/subscriber.h"
#include "net/connection.h"
#include "notify/capture.h"
#include "parallel_apply/worker.h"
#include "prepared/prepare.h"
#include "reads/read_consistency.h"
#include "replicated/closed.h"
#include "replicated/server.h"
#include "replicated/turn.h"
#include "roles/login.h"
#include "roles/order.h"
#include "roles/other_database.h"
#include "row_locks/queue.h"
#include "row_locks/transaction.h"
#include "sequences/calls.h"
#include "session/late_cancel.h"
#include "session/wait_state.h"
#include "snapshot/send.h"
#include "table_locks/bypass.h"
#include "table_locks/proxy.h"
#include "table_locks/rebuild.h"
#include "table_locks/table_lock.h"
#include "writeset/beside.h"
#include "writeset/cancel.h"
#include "writeset/commit.h"
#include "writeset/cursor_locks.h"
#include "writeset/extra_rows.h"
#include "writeset/idle.h"
#include "writeset/propose.h"
#include "writeset/repeat.h"

/* What precedes a prepare record as well as a commit record.  Deferred triggers have fired. */
static inline void
check_transaction(bool prepares)
{
	/* In this order, or the transaction that closes a database would be refused itself. */
	paxos_admission_before_commit();
	paxos_closed_before_commit(prepares);
	paxos_roles_login_before_commit();

	paxos_large_object_watch_before_commit();
	paxos_slot_names_before_commit();
	paxos_other_database_before_commit(prepares);
}

static void
before_commit(void)
{
	/* Finish what the transaction has begun.  PostgreSQL would report its snapshots as leaked. */
	paxos_identity_before_commit(false);
	paxos_analyze_origin_before_commit();
	paxos_reindex_before_commit();
	paxos_impostor_release_all();
	paxos_snapshot_send_before_commit();
	paxos_replicated_server_before_commit();
	paxos_wait_state_forget();

	/* At a login, the checks need the settings of the database. */
	paxos_unseen_before_commit();
	paxos_database_defaults_before_commit();
	paxos_logical_target_before_commit();
	check_transaction(false);
	paxos_local_alter_before_commit();
	paxos_dependents_before_commit();
	paxos_sequence_calls_refuse_unreplaced();

	/* This adds to the write set. */
	paxos_subscriber_before_commit();

	/* Last: once the write set is certified, the cluster has committed, and nothing may fail. */
	paxos_propose_before_commit();
}

/* Each of these refuses what a prepared transaction cannot keep. */
void
paxos_transaction_check_prepare(void)
{
	paxos_identity_before_commit(true);
	paxos_snapshot_send_before_commit();
	check_transaction(true);
	paxos_advisory_before_prepare();
	paxos_order_before_prepare();
	paxos_dependents_before_commit();
	paxos_sequence_calls_refuse_unreplaced();
}

/* PostgreSQL prepares the transaction on this node alone. */
static void
before_prepare(void)
{
	paxos_dispatch_before_prepare();
	paxos_transaction_check_prepare();
	paxos_propose_before_prepare();
}

/* Shared memory follows a commit or an abort.  The local locks are still held, so whoever waits for one sees the result. */
static inline void
publish_outcome(bool committed)
{
	/* In this order, or a slot could be known chosen while the journal shows what was replaced there. */
	paxos_journal_at_outcome(committed);
	paxos_transition_at_outcome(committed);
	paxos_node_row_at_outcome(committed);
	paxos_leave_at_outcome(committed);
	paxos_replicated_server_at_outcome(committed);
	paxos_acceptor_lock_forget();

	/* Before the cluster-wide row locks go, so that their next holder need not wait for the slot. */
	paxos_turn_at_outcome(committed);
	paxos_bypass_stop_timer();
	paxos_convert_at_outcome(committed);
	paxos_ddl_propagate_at_outcome(committed);
	paxos_binding_forget_all();
}

/* However a transaction ends, it gives back what it holds, and forgets its state. */
static inline void
end_transaction(bool committed)
{
	paxos_row_locks_transaction_at_end();
	paxos_hold_off_release(TopSubTransactionId);
	paxos_analyze_origin_at_end(committed);
	paxos_closed_at_end(committed);
	paxos_journal_drop_at_end(committed);
	paxos_dispatch_at_end(committed);
	paxos_conn_at_end();

	/* In any order. */
	paxos_beside_forget();
	paxos_database_defaults_forget();
	paxos_dependents_forget();
	paxos_extra_rows_forget();
	paxos_large_object_watch_end();
	paxos_loadable_forget();
	paxos_notify_capture_forget();
	paxos_read_consistency_forget();
	paxos_row_locks_queue_forget();
	paxos_snapshot_send_forget();
	paxos_wait_state_forget();
}

static void
at_commit(void)
{
	publish_outcome(true);
	end_transaction(true);
	paxos_subscriber_at_end(false);
	paxos_early_exit_at_commit();
	paxos_client_message_at_commit();
	paxos_late_cancel_drop_expired_timeout();

	/* Last, because it ends the time since the turn in which interrupts are held. */
	paxos_propose_at_outcome(true);
}

static void
at_abort(void)
{
	/* Undo what an error has interrupted. */
	paxos_index_builder_at_abort();
	paxos_powers_at_rollback(TopSubTransactionId);
	paxos_prepare_at_abort();
	paxos_impostor_release_all();
	paxos_convert_access_method_at_abort();
	paxos_proxy_at_abort();
	paxos_identity_at_rollback(TopSubTransactionId);

	publish_outcome(false);
	end_transaction(false);
	paxos_subscriber_at_end(true);
	paxos_cancel_watch_errors();
	paxos_repeat_at_abort();

	/* Last, because it can wait for the learner to take over a row. */
	paxos_propose_at_outcome(false);
}

static void
at_prepare(void)
{
	end_transaction(false);
	paxos_subscriber_at_end(false);
	paxos_propose_at_prepare();
}

/* Subtransactions are numbered in the order in which they begin.  So this concerns all from 'ended' on. */
static void
at_rollback(SubTransactionId ended)
{
	paxos_powers_at_rollback(ended);
	paxos_identity_at_rollback(ended);
	paxos_row_locks_transaction_at_rollback(ended);
	paxos_table_lock_release_all(ended);
	paxos_hold_off_release(ended);
	paxos_wait_state_forget();
	paxos_journal_drop_at_rollback(ended);
	paxos_dependents_at_rollback(ended);
	paxos_extra_rows_at_rollback(ended);
	paxos_notify_capture_at_rollback(ended);
	paxos_cancel_watch_errors();
	paxos_propose_at_rollback(ended); /* last, as at an abort */
}

/* The learner no longer waits for this process, so it can wait for other nodes.  A portal that ends comes here, too. */
static void
after_locks(bool committed, bool top_level)
{
	if (top_level)
	{
		paxos_parallel_worker_after_locks();
		paxos_table_lock_after_locks(committed);
		paxos_rebuild_after_locks();
		paxos_commit_after_locks(committed);
		paxos_order_after_locks();
	}
	else if (!committed)
		paxos_idle_after_rollback();
	paxos_advisory_after_locks(committed, top_level); /* last, when the turn is over */
}

static void
transaction_event(XactEvent event, void *arg)
{
	switch (event)
	{
		case XACT_EVENT_PRE_COMMIT:
			before_commit();
			break;
		case XACT_EVENT_COMMIT:
			at_commit();
			break;
		case XACT_EVENT_ABORT:
			at_abort();
			break;
		case XACT_EVENT_PRE_PREPARE:
			before_prepare();
			break;
		case XACT_EVENT_PREPARE:
			at_prepare();
			break;
		case XACT_EVENT_PARALLEL_PRE_COMMIT: /* a worker of a parallel query only reads */
			paxos_large_object_watch_before_commit();
			break;
		case XACT_EVENT_PARALLEL_COMMIT:
		case XACT_EVENT_PARALLEL_ABORT:
			paxos_large_object_watch_end();
			paxos_wait_state_forget();
			break;
	}
}

static void
subtransaction_event(SubXactEvent event, SubTransactionId id, SubTransactionId parent, void *arg)
{
	if (event == SUBXACT_EVENT_ABORT_SUB)
		at_rollback(id);
	else if (event == SUBXACT_EVENT_START_SUB)
		paxos_cancel_watch_errors(); /* ROLLBACK TO begins one anew, when its portal has ended */
}

static void
release_event(ResourceReleasePhase phase, bool committed, bool top_level, void *arg)
{
	if (phase == RESOURCE_RELEASE_LOCKS)
		paxos_cursor_locks_at_release();
	else if (phase == RESOURCE_RELEASE_AFTER_LOCKS)
		after_locks(committed, top_level);
}

void
paxos_transaction_install(void)
{
	RegisterXactCallback(transaction_event, NULL);
	RegisterSubXactCallback(subtransaction_event, NULL);
	RegisterResourceReleaseCallback(release_event, NULL);
}
