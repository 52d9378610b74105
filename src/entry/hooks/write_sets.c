/*
 * write_sets.c
 *	  The features that take part in write sets, one row each.
 *
 * replicated/set_feature.h says when each member is called.  At each step, the rows are called from first to last.
 *
 * No state.
 */
#include "postgres.h"

#include "apply/write_set.h"
#include "convert/access_method.h"
#include "ddl/origin/referred.h"
#include "feed/capture.h"
#include "feed/kv_version.h"
#include "large_objects/apply.h"
#include "large_objects/capture.h"
#include "leases/advisory.h"
#include "leases/advisory_fence.h"
#include "leases/fence.h"
#include "logical/apply.h"
#include "logical/decoding.h"
#include "logical/subscription_send.h"
#include "notify/apply.h"
#include "notify/capture.h"
#include "notify/commit_lock.h"
#include "prefetch/learner.h"
#include "replicated/request.h"
#include "replicated/set_feature.h"
#include "roles/order.h"
#include "row_locks/transaction.h"
#include "sequences/calls.h"
#include "table_locks/table_lock.h"
#include "writeset/requests.h"

const PaxosSetFeature paxos_set_features[] = {
	/* change feeds */
	{.put = paxos_recording_put,
	 .before_turn = paxos_kv_version_before_turn,
	 .at_slot = paxos_recording_at_slot},

	/* roles and further databases */
	{.before_attempt = paxos_order_before_attempt, .check = paxos_order_check},

	/* cluster-wide row locks: before NOTIFY, so that its lock is looked at after all other waits */
	{.before_attempt = paxos_row_locks_confirm},

	/* NOTIFY */
	{.before_commit = paxos_notified_alone,
	 .before_assembly = paxos_notify_before_assembly,
	 .put = paxos_notified_put,
	 .before_attempt = paxos_notify_look,
	 .turn_begins = paxos_notify_lock,
	 .apply = paxos_apply_notifications},

	/* sequences */
	{.before_assembly = paxos_sequence_before_assembly},

	/* advisory locks: first among the checks, because their loss ends the connection */
	{.put = paxos_advisory_fence_put,
	 .check = paxos_advisory_fence_check,
	 .after_failure = paxos_advisory_fence_check},

	/* paxos.fence */
	{.before_commit = paxos_fence_take, .put = paxos_fence_put, .check = paxos_fence_check},

	/* request ids */
	{.put = paxos_requests_put,
	 .before_turn = paxos_request_before_turn,
	 .check = paxos_requests_check},

	/* DDL, its table locks, and the conversion of tables */
	{.check = paxos_define_check,
	 .before_retry = paxos_lock_out_writers,
	 .given_up = paxos_becoming_given_up},

	/* logical replication */
	{.needs_order = paxos_decoding_wanted,
	 .put = paxos_subscription_put_keys,
	 .apply_extra_row = paxos_apply_extra_row},

	/* large objects */
	{.table_id = PAXOS_LARGE_OBJECT_TABLE_ID,
	 .describe = paxos_large_object_describe,
	 .apply_rows = paxos_large_objects_apply},

	/* the release of advisory locks: last, when it is known whether the set has parts */
	{.put = paxos_advisory_put_releases,
	 .check = paxos_advisory_before_submit,
	 .after_failure = paxos_advisory_after_failure,
	 .turn_begins = paxos_advisory_turn_begins},
};

const PaxosSetFeature *const paxos_set_features_end =
	paxos_set_features + lengthof(paxos_set_features);

/* Not in the table, which would be searched for every row. */
void (*const paxos_apply_before_row)(const PaxosWriteSet *body, int row) = paxos_prefetch_set_row;
