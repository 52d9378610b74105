/*
 * nextval.c
 *	  nextval(), currval(), lastval() and setval() for ordered sequences.
 *
 * In a database that has ordered sequences, these functions replace PostgreSQL's (sequences/calls.c),
 * and pass all other sequences on to them.  This file executes the steps of core/px_sequence_call.c.
 *
 * A session may hold any locks while it waits here for the log.  The learner never waits for a session: if
 * it needs one of those locks, it cancels the wait, as it would cancel any statement.  An ordered sequence
 * is therefore locked only with paxos.row_locks = cluster, where DDL waits for the lock.
 *
 * State: for each sequence that the session has used, a copy of its catalog row and range, currval, and
 * the numbers that CACHE has set aside.
 */
#include "postgres.h"

#include "access/xlog.h"
#include "catalog/pg_class.h"
#include "commands/sequence.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "nodes/primnodes.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "storage/sinval.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/hsearch.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/resowner.h"
#include "utils/syscache.h"

#include "base/builtin_call.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/invalidation.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "command/command.h"
#include "command/result.h"
#include "leases/advisory_fence.h"
#include "sequences/catalog.h"
#include "sequences/counter.h"
#include "sequences/mode.h"
#include "sequences/nextval.h"
#include "sequences/ordered_catalog.h"
#include "sequences/ordered_deparse.h"
#include "session/fitness.h"
#include "session/read_lease.h"
#include "session/wait.h"
#include "tables/table.h"
#include "writeset/repeat.h"

PG_FUNCTION_INFO_V1(paxos_nextval);
PG_FUNCTION_INFO_V1(paxos_currval);
PG_FUNCTION_INFO_V1(paxos_lastval);

/* A renewal reads the range again, so it is not done for every number. */
#define RENEW_LEASE_US (PX_SEQUENCE_LEASE_US / 4)

typedef struct Entry
{
	Oid relid; /* hash key */

	bool valid; /* the next four are current */
	bool ordered;
	bool standalone; /* it belongs to no column */
	PaxosOrdered sequence;
	int64 cache;

	LocalTransactionId locked_in;

	px_range range; /* may be out of date; the holder says so */
	uint64 next_index;
	uint64 n_cached; /* of 'range', from next_index on */

	/* The holder's stamp in the last answer, the term of that answer, and when it came. */
	px_usec stamp;
	uint64 stamp_term;
	px_usec stamp_received_at;
	px_usec renewed_at;

	bool has_currval;
	int64 currval;
} Entry;

static HTAB *entries = NULL;

/* The sequence of the last nextval(), if it was ordered. */
static Oid last_used = InvalidOid;

/* ------------------------------------------------------------------
 * The session's state
 * ------------------------------------------------------------------
 */

static void
invalidate(Datum arg, Oid relid)
{
	HASH_SEQ_STATUS scan;
	Entry *entry;

	if (OidIsValid(relid))
	{
		entry = hash_search(entries, &relid, HASH_FIND, NULL);
		if (entry != NULL)
			entry->valid = false;
		return;
	}
	hash_seq_init(&scan, entries);
	while ((entry = hash_seq_search(&scan)) != NULL)
		entry->valid = false;
}

/* 'ordered' is false for anything that is no ordered sequence, or does not exist. */
static void
validate(Entry *entry)
{
	AcceptInvalidationMessages();
	while (!entry->valid)
	{
		uint64 before = SharedInvalidMessageCounter;
		PaxosOrdered found = {0};
		bool ordered = paxos_ordered_find(entry->relid, &found);

		if (ordered)
		{
			entry->cache = paxos_sequence_options(entry->relid).seqcache;
			entry->standalone = !OidIsValid(paxos_consensus_owner(entry->relid));
		}
		if (found.id != entry->sequence.id || found.state.version != entry->sequence.state.version)
		{
			entry->range = (px_range){0};
			entry->n_cached = 0;
			entry->stamp = 0;
		}
		entry->sequence = found;
		entry->ordered = ordered;
		AcceptInvalidationMessages();
		entry->valid = SharedInvalidMessageCounter == before;
	}
}

static Entry *
entry_of(Oid relid)
{
	Entry *entry;
	bool found;

	if (entries == NULL)
	{
		HASHCTL ctl = {.keysize = sizeof(Oid), .entrysize = sizeof(Entry)};

		entries = hash_create("paxos sequences", 16, &ctl, HASH_ELEM | HASH_BLOBS);
		paxos_register_relcache_callback(invalidate);
	}
	entry = hash_search(entries, &relid, HASH_ENTER, &found);
	if (!found)
		*entry = (Entry){.relid = relid};
	validate(entry);
	return entry;
}

/*
 * Locks an ordered sequence against DDL until the end of the transaction, as PostgreSQL does.  The mode is
 * weaker than PostgreSQL's, which would look like a call that was not replaced (sequences/calls.c).
 * DDL on the sequence of a column locks the table instead.
 */
static Entry *
locked_entry_of(Oid relid)
{
	Entry *entry = entry_of(relid);
	ResourceOwner owner = CurrentResourceOwner;

	if (!entry->ordered || !entry->standalone || paxos_row_locks != PAXOS_LOCKS_CLUSTER ||
		entry->locked_in == PaxosMyTransaction())
		return entry;
	CurrentResourceOwner = TopTransactionResourceOwner;
	LockRelationOid(relid, RowShareLock);
	CurrentResourceOwner = owner;
	entry->locked_in = PaxosMyTransaction();
	validate(entry);
	return entry;
}

static const Entry *
known_entry(Oid relid)
{
	return entries != NULL ? hash_search(entries, &relid, HASH_FIND, NULL) : NULL;
}

bool
paxos_ordered_drew_last(Oid relid, int64 number)
{
	const Entry *entry = known_entry(relid);

	return entry != NULL && entry->has_currval && entry->currval == number;
}

bool
paxos_may_be_ordered(Oid relid)
{
	const Entry *entry = known_entry(relid);

	return entry != NULL && entry->valid ? entry->ordered : paxos_ordered_any();
}

void
paxos_ordered_discard(void)
{
	HASH_SEQ_STATUS scan;
	Entry *entry;

	last_used = InvalidOid;
	if (entries == NULL)
		return;
	hash_seq_init(&scan, entries);
	while ((entry = hash_seq_search(&scan)) != NULL)
		*entry = (Entry){.relid = entry->relid};
}

/* ------------------------------------------------------------------
 * Executing a call
 * ------------------------------------------------------------------
 */

/* If this is abandoned, the command may still take effect.  That is harmless. */
static void
submit(uint64 id, const px_range_command *range_command)
{
	PaxosCommand command = {.kind = PAXOS_COMMAND_DDL};
	PaxosCommandResult result;
	bool decided = paxos_command_decided;
	Size len;
	char *bytes;

	command.u.ddl = (PaxosDdlOp){.kind = PAXOS_DDL_RAISE,
								 .sql = paxos_deparse_range_command(id, range_command),
								 .schema = "",
								 .owner = ""};
	if (range_command->action == PX_RANGE_SET)
		command.lease = paxos_advisory_lease;
	bytes = paxos_command_encode(&command, &len);
	bytes = paxos_submit_part(bytes, len, false, &len);
	paxos_command_decided = decided;
	paxos_rowless_commands++;
	if (paxos_result_decode(bytes, len, &result) && result.failed)
	{
		paxos_advisory_fence_check_result(&result);
		paxos_result_raise(&result);
	}
}

static void
submit_step(const px_call *call, px_range_command *command)
{
	px_eviction eviction = {0};

	if (command->action == PX_RANGE_CLAIM)
	{
		paxos_fitness_require();
		command->token = paxos_counter_expect(call->id, command->term, &eviction);
	}
	if (eviction.id != 0)
		submit(eviction.id, &eviction.command);
	submit(call->id, command);
}

static void
raise_exhausted(const Entry *entry, const px_sequence_options *options)
{
	ereport(ERROR, (errcode(ERRCODE_SEQUENCE_GENERATOR_LIMIT_EXCEEDED),
					options->increment > 0
						? errmsg("nextval: reached maximum value of sequence \"%s\" (%lld)",
								 paxos_relation_name(entry->relid), (long long) options->max)
						: errmsg("nextval: reached minimum value of sequence \"%s\" (%lld)",
								 paxos_relation_name(entry->relid), (long long) options->min)));
}

/*
 * Numbers come from the range, which cannot have options that are not committed.  Raises an error unless the transaction's
 * own options give the same number at this index.  A wider type or other bounds mostly do.
 */
static void
check_own_options(const Entry *entry, uint64 index)
{
	const px_range *range = &entry->range;
	px_range own = {.options = entry->sequence.state.options};

	if (!entry->sequence.altered_here)
		return;
	own.start = px_range_position(range, index);
	if (px_range_capacity(&own) == 0)
		raise_exhausted(entry, &own.options);
	if (own.options.increment != range->options.increment || index >= px_range_capacity(range) ||
		px_range_number(&own, 0) != px_range_number(range, index))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot use the new options of sequence \"%s\" before they are committed",
						paxos_relation_name(entry->relid)),
				 errhint("Commit ALTER SEQUENCE first, or add RESTART to it.  To reserve several "
						 "numbers, call nextval() for each.")));
}

static void
check_deadline(const Entry *entry, px_usec began)
{
	/* Giving up on a silent holder takes two election timeouts. */
	int limit_ms =
		(int) Min(paxos_statement_timeout_ms + (int64) 2 * paxos_election_timeout_ms, PG_INT32_MAX);

	if (paxos_statement_timeout_ms != 0 && paxos_now_us() - began > (px_usec) limit_ms * 1000)
		ereport(ERROR,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("could not get access to sequence \"%s\" within %d ms",
						paxos_relation_name(entry->relid), limit_ms),
				 errdetail("Its numbers are handed out by node %u.", entry->range.holder),
				 errhint("Retry the transaction.  See paxos.members for the members that this node "
						 "reaches.")));
}

/* Changes that the session's transaction has not committed yet do not exist for the log. */
static px_sequence
committed_state(const Entry *entry)
{
	px_sequence state = entry->sequence.state;

	if (entry->sequence.altered_here)
		state.version = state.restarted;
	return state;
}

/*
 * A write of this session proves as much as a read index.  So a session that keeps writing renews the
 * holder's lease with its requests, and nobody has to wait for a confirmation.
 */
static void
renew_lease(Entry *entry, px_call *call)
{
	px_usec caught_up_at = paxos_caught_up_at();

	if (entry->stamp == 0 || caught_up_at <= entry->stamp_received_at ||
		caught_up_at < entry->renewed_at + RENEW_LEASE_US)
		return;
	entry->renewed_at = caught_up_at;
	entry->range = paxos_range_read(call->id);
	if (entry->range.term == entry->stamp_term)
		call->stamp = entry->stamp;
}

/*
 * If no session renews the holder's lease, the holder would send this one away to catch up.  A node that is up to date
 * under a read lease saves those two round trips.  Busy sessions leave the read lease alone, because all commits wait for it.
 */
static void
use_read_lease(Entry *entry, px_call *call)
{
	px_usec now = paxos_now_us();
	bool has_stamp = entry->stamp != 0 && now < entry->stamp_received_at + 2 * RENEW_LEASE_US;
	px_slot mark;

	if (entry->range.holder == call->self ||
		(has_stamp && now < entry->renewed_at + 2 * RENEW_LEASE_US) ||
		paxos_read_lease_use(&mark) != PAXOS_LEASE_COVERS)
		return;
	paxos_wait_applied(mark);
	entry->range = paxos_range_read(call->id);
	call->fresh = !has_stamp || entry->range.term != entry->stamp_term;
	if (call->fresh)
		return;
	call->stamp = entry->stamp;
	entry->renewed_at = now;
}

/* Returns false if the sequence has ceased to be ordered meanwhile. */
static bool
run(Entry *entry, px_call *call)
{
	px_usec began = 0;

	if (paxos_applying)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("ordered sequence \"%s\" cannot be used while applying a replicated change",
						paxos_relation_name(entry->relid)),
				 errhint("Use a local sequence in event triggers that fire on replicas.")));
	if (entry->range.holder == 0 && call->kind != PX_CALL_LAST_VALUE)
		paxos_require_tables();
	call->id = entry->sequence.id;
	call->self = paxos_shared->node_id;

	/* A holder in trouble has probably lost the sequence, and may not answer. */
	if (entry->range.holder == 0 || call->kind != PX_CALL_NEXTVAL ||
		(entry->range.holder != call->self && paxos_grade(entry->range.holder) != PX_FIT))
	{
		entry->n_cached = 0;
		entry->range = paxos_range_read(call->id);
	}
	if (call->kind == PX_CALL_NEXTVAL)
	{
		renew_lease(entry, call);
		use_read_lease(entry, call);
	}
	for (;;)
	{
		px_sequence state = committed_state(entry);
		px_call_step step;
		px_counter_answer answer;

		if (entry->range.holder != call->self)
		{
			call->own_grade = paxos_grade(call->self);
			call->holder_grade = paxos_grade(entry->range.holder);
		}
		else
			call->holder_grade = PX_FIT;
		step = px_call_next(call, &state, &entry->range);
		switch (step.action)
		{
			case PX_CALL_ASK:
				answer = paxos_counter_ask(entry->range.holder, &step.request);
				px_call_answered(call, &entry->range, &answer);
				entry->stamp = answer.stamp;
				entry->stamp_term = entry->range.term;
				entry->stamp_received_at = paxos_now_us();
				break;
			case PX_CALL_CATCH_UP:
				(void) paxos_wait_up_to_date();
				break;
			case PX_CALL_GATHER:
				step.command.position = paxos_sequence_gather(&entry->sequence);
				submit_step(call, &step.command);
				break;
			case PX_CALL_SUBMIT:
				submit_step(call, &step.command);
				break;
			case PX_CALL_SLEEP:
				paxos_counter_sleep(step.sleep_us);
				break;
			case PX_CALL_EXHAUSTED:
				check_own_options(entry, px_range_capacity(&entry->range));
				raise_exhausted(entry, &entry->range.options);
				break;
			case PX_CALL_DONE:
				break;
		}
		if (call->done)
			return true;
		CHECK_FOR_INTERRUPTS();
		began = began != 0 ? began : paxos_now_us();
		if (call->kind != PX_CALL_LAST_VALUE)
			check_deadline(entry, began);
		validate(entry);
		if (entry->sequence.id != call->id)
			return false;
		entry->range = paxos_range_read(call->id);
	}
}

/* ------------------------------------------------------------------
 * The functions
 * ------------------------------------------------------------------
 */

static void
check_privilege(Oid relid, AclMode any_of)
{
	if (pg_class_aclcheck(relid, GetUserId(), any_of) != ACLCHECK_OK)
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("permission denied for sequence %s", paxos_relation_name(relid))));
}

/* Once for each call site, as the executor does. */
static void
check_execute(FunctionCallInfo fcinfo, Oid builtin)
{
	if (fcinfo->flinfo->fn_extra == NULL)
		paxos_builtin_check_execute(builtin);
	fcinfo->flinfo->fn_extra = fcinfo->flinfo;
}

/* An identity column needs no privileges.  No SQL text can produce this location. */
static bool
is_for_identity(FunctionCallInfo fcinfo)
{
	Node *call = fcinfo->flinfo->fn_expr;
	Node *argument =
		call != NULL && IsA(call, FuncExpr) ? linitial(((FuncExpr *) call)->args) : NULL;

	return argument != NULL && IsA(argument, Const) &&
		   ((Const *) argument)->location == PAXOS_ADDED_ARGUMENT;
}

/* Returns false if the mode of the sequence has changed meanwhile. */
static bool
draw(Entry *entry, bool check_privileges, int64 *number)
{
	px_call call = {.kind = PX_CALL_NEXTVAL, .count = (uint64) entry->cache};

	if (!entry->ordered || entry->sequence.restarted_here)
	{
		/* This may wait for the lock of a change of mode. */
		*number = nextval_internal(entry->relid, check_privileges);
		validate(entry);
		return !entry->ordered || entry->sequence.restarted_here;
	}
	if (check_privileges)
		check_privilege(entry->relid, ACL_USAGE | ACL_UPDATE);
	PreventCommandIfReadOnly("nextval()");
	PreventCommandIfParallelMode("nextval()");
	if (entry->n_cached == 0)
	{
		if (!run(entry, &call))
			return false;
		entry->next_index = call.index;
		entry->n_cached = call.count;
	}
	check_own_options(entry, entry->next_index);
	entry->n_cached--;
	*number = px_range_number(&entry->range, entry->next_index++);
	return true;
}

/* paxos.nextval(regclass) */
Datum
paxos_nextval(PG_FUNCTION_ARGS)
{
	bool identity = is_for_identity(fcinfo);
	Entry *entry;
	int64 number;

	if (!identity)
		check_execute(fcinfo, F_NEXTVAL);
	entry = locked_entry_of(PG_GETARG_OID(0));
	while (!draw(entry, !identity, &number))
		CHECK_FOR_INTERRUPTS();
	entry->has_currval = entry->ordered;
	entry->currval = number;
	last_used = entry->ordered ? entry->relid : InvalidOid;
	PG_RETURN_INT64(number);
}

/* paxos.currval(regclass) */
Datum
paxos_currval(PG_FUNCTION_ARGS)
{
	Entry *entry;

	check_execute(fcinfo, F_CURRVAL);
	entry = entry_of(PG_GETARG_OID(0));
	if (!entry->has_currval)
		return DirectFunctionCall1(currval_oid, ObjectIdGetDatum(entry->relid));
	check_privilege(entry->relid, ACL_SELECT | ACL_USAGE);
	PG_RETURN_INT64(entry->currval);
}

/* paxos.lastval() */
Datum
paxos_lastval(PG_FUNCTION_ARGS)
{
	check_execute(fcinfo, F_LASTVAL);
	if (!OidIsValid(last_used))
		return lastval(fcinfo);
	if (!SearchSysCacheExists1(SEQRELID, ObjectIdGetDatum(last_used)))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("lastval is not yet defined in this session")));
	check_privilege(last_used, ACL_SELECT | ACL_USAGE);
	PG_RETURN_INT64(entry_of(last_used)->currval);
}

/* Returns false if the sequence has ceased to be ordered meanwhile. */
static bool
set_position(Entry *entry, px_sequence_position position)
{
	px_call call = {.kind = PX_CALL_SETVAL, .position = position};
	const px_sequence_options *options = &entry->sequence.state.options;

	/* ALTER SEQUENCE has given it a new file, so a rollback undoes this, as in PostgreSQL. */
	if (entry->sequence.altered_here && !paxos_applying)
	{
		(void) DirectFunctionCall3(setval3_oid, ObjectIdGetDatum(entry->relid),
								   Int64GetDatum(position.value), BoolGetDatum(position.called));
		if (!entry->sequence.restarted_here)
			paxos_ordered_repositioned(entry->relid);
		return true;
	}
	check_privilege(entry->relid, ACL_UPDATE);
	PreventCommandIfReadOnly("setval()");
	PreventCommandIfParallelMode("setval()");
	if (position.value < options->min || position.value > options->max)
		ereport(ERROR,
				(errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
				 errmsg("setval: value %lld is out of bounds for sequence \"%s\" (%lld..%lld)",
						(long long) position.value, paxos_relation_name(entry->relid),
						(long long) options->min, (long long) options->max)));
	if (!run(entry, &call))
		return false;
	entry->range = (px_range){0};
	return true;
}

bool
paxos_ordered_setval(Oid relid, int64 value, bool called)
{
	Entry *entry;

	AcceptInvalidationMessages();
	if (!paxos_ordered_any())
		return false;
	entry = locked_entry_of(relid);
	while (entry->ordered && !set_position(entry, (px_sequence_position){value, called}))
		CHECK_FOR_INTERRUPTS();
	if (called)
	{
		entry->has_currval = entry->ordered;
		entry->currval = value;
	}
	return entry->ordered;
}

bool
paxos_ordered_position(Oid relid, px_sequence_position *position)
{
	px_call call = {.kind = PX_CALL_LAST_VALUE};
	Entry entry = *entry_of(relid); /* a copy, so that the session keeps its cached numbers */

	if (!entry.ordered || entry.sequence.restarted_here)
		return false;
	if (RecoveryInProgress())
	{
		entry.range = paxos_range_read(entry.sequence.id);
		call.position = px_sequence_bound(&entry.sequence.state, &entry.range);
	}
	else if (!run(&entry, &call))
		return false;
	*position = call.position;

	/* Until the first nextval() after a change of mode, the relation has this node's own position. */
	return !entry.sequence.state.start_unknown || entry.range.term != 0;
}

void
paxos_ordered_find_start(Oid relid)
{
	px_range_command command = {.action = PX_RANGE_START};
	PaxosOrdered sequence;

	if (!paxos_ordered_find(relid, &sequence))
		return;
	command.position = paxos_sequence_gather(&sequence);
	submit(sequence.id, &command);
}

/* A caller that finds the counter released meanwhile claims the sequence itself, and this command has no effect. */
static px_counter_result
release(uint64 id, px_range range)
{
	px_counter_request request = {.id = id,
								  .verb = PX_COUNTER_RELEASE,
								  .term = range.term,
								  .token = range.token,
								  .reserved = range.reserved,
								  .forced = range.forced};
	px_counter_answer answer;

	while ((answer = paxos_counter_ask(range.holder, &request)).result == PX_COUNTER_WAIT)
		paxos_counter_sleep(answer.count);
	if (answer.result == PX_COUNTER_RELEASED)
		submit(id, &(px_range_command){.action = PX_RANGE_CLAIM,
									   .term = range.term,
									   .end = PX_TERM_RELEASED,
									   .used = answer.used});
	return answer.result;
}

void
paxos_ordered_release_all(void)
{
	uint64 *ids;
	int n = paxos_counter_ids(&ids);

	for (int i = 0; i < n; i++)
	{
		px_range range = paxos_range_read(ids[i]);

		if (range.holder == paxos_shared->node_id)
			(void) release(ids[i], range);
	}
}

void
paxos_ordered_recall_all(void)
{
	List *silent = NIL;
	ListCell *lc;

	foreach (lc, paxos_ordered_relids())
	{
		PaxosOrdered sequence;
		px_range range;

		if (!paxos_ordered_find(lfirst_oid(lc), &sequence))
			continue;
		range = paxos_range_read(sequence.id);
		if (range.holder != 0 && !list_member_int(silent, range.holder) &&
			release(sequence.id, range) == PX_COUNTER_SILENT)
			silent = lappend_int(silent, range.holder);
	}
}
