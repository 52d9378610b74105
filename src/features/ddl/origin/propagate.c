/*
 * propagate.c
 *	  The other members know of DDL before it is acknowledged.
 *
 * PostgreSQL resolves the names in a statement before any hook can see the statement.  A session that
 * asked for a read index first would have to ask before BEGIN, COMMIT and SELECT 1, too.  DDL is rare,
 * so its session pays instead.  It announces the slot to the other members through the mailbox, and
 * waits until they have applied it, for an election timeout at most.  A member answers at once, and again when
 * it has applied the slot.  Only the latest announcement gets that second answer, so the session also repeats its own.
 *
 * Sessions on a member that has had the announcement wait before they parse anything (reads/transparent_read.c).  So do
 * those on a member whose state is stale, or that the announcement of a working member might not reach.
 *
 * That only spares them errors.  If a member has not confirmed the slot, the session says so in the log before the DDL
 * returns, and that member's statements find out when they read or commit (session/missed_ddl.c).  If the root of a
 * replicated server has changed roles or databases, the other logs say so, too (roles/further_logs.c).
 *
 * The session does not wait for a member that is disconnected, has been silent for an election timeout,
 * or answers that it is stale.  So a node that is down or stuck does not slow down a migration.
 *
 * State: PaxosShared.ddl_progress, and whether this session has issued DDL.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "port/pg_bswap.h"
#include "storage/latch.h"
#include "storage/proc.h"

#include "acceptor/log.h"
#include "acceptor/staleness.h"
#include "base/clusters.h"
#include "base/compat.h"
#include "base/idle_node.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "command/command.h"
#include "roles/further_logs.h"
#include "ddl/origin/propagate.h"
#include "replicated/server.h"
#include "session/fitness.h"
#include "session/mailbox.h"
#include "session/wait.h"

#define PAUSE_MS 10

/*
 * A message is one of these bytes, and a slot in network byte order.  From version 6 on, the immediate answer also has the
 * slot that was announced.
 */
#define ANNOUNCEMENT 'D' /* DDL has been chosen at this slot */
#define ANSWER 'A'       /* the sender has applied this slot */
#define STALE_ANSWER 'S' /* the same, and its state is stale */
#define MESSAGE_BYTES (1 + sizeof(uint64))
#define LONG_MESSAGE_BYTES (MESSAGE_BYTES + sizeof(uint64))

/* Whose statements must see it. */
typedef enum Reach
{
	NO_DDL,
	ITS_DATABASE,
	ALL_DATABASES /* a change of roles or databases, in the root of a replicated server */
} Reach;

/* The DDL of the running transaction, and of those that have committed. */
static Reach issued = NO_DDL;
static Reach committed = NO_DDL;

static px_usec
election_timeout_us(void)
{
	return (px_usec) paxos_election_timeout_ms * 1000;
}

static bool
is_recent(px_usec at)
{
	return at != 0 && paxos_now_us() <= at + election_timeout_us() / 2;
}

/* Every request asks, so the locks are taken only when the last answer has become too old. */
static bool
is_stale(void)
{
	static px_usec fresh_at = 0;
	px_acceptor acceptor;

	if (is_recent(fresh_at))
		return false;
	acceptor = paxos_acceptor_look();
	fresh_at = paxos_fresh_at(&acceptor);
	return !is_recent(fresh_at);
}

/* Is a member at work, as the leader sees it, that this node cannot reach?  Only a hint, so it takes no lock. */
static bool
lacks_contact(void)
{
	for (int i = 0; i < paxos_shared->n_peers; i++)
	{
		const PaxosPeerStatus *peer = &paxos_shared->peers[i];

		if (!peer->connected && peer->node != paxos_shared->node_id &&
			peer->node != paxos_shared->leader && paxos_is_judged_fit(peer->node))
			return true;
	}
	return false;
}

/* Without the lock: an announcement that comes after the request belongs to concurrent DDL. */
bool
paxos_ddl_is_announced(void)
{
	bool announced = *(volatile px_slot *) &paxos_shared->ddl_progress.announced >
					 *(volatile px_slot *) &paxos_shared->applied;

	pg_read_barrier(); /* the catalogs are at least as new as that */
	return announced;
}

bool
paxos_ddl_may_be_missing(void)
{
	return paxos_ddl_is_announced() || is_stale() || lacks_contact();
}

/* ---- messages ---- */

static void
put_slot(char *to, px_slot slot)
{
	uint64 bytes = pg_hton64(slot);

	memcpy(to, &bytes, sizeof(bytes));
}

static px_slot
get_slot(const char *from)
{
	uint64 bytes;

	memcpy(&bytes, from, sizeof(bytes));
	return pg_ntoh64(bytes);
}

static const char *
encode(char *message, char type, px_slot slot)
{
	message[0] = type;
	put_slot(message + 1, slot);
	return message;
}

/* The caller holds paxos_learner_lock exclusively.  A new member replaces the one furthest behind. */
static PaxosMemberProgress *
progress_of(px_node node)
{
	PaxosMemberProgress *entries = paxos_shared->ddl_progress.members;
	PaxosMemberProgress *spare = &entries[0];

	for (int i = 0; i < PX_MAX_MEMBERS; i++)
	{
		if (entries[i].node == node)
			return &entries[i];
		if (spare->node != 0 && (entries[i].node == 0 || entries[i].applied < spare->applied))
			spare = &entries[i];
	}
	*spare = (PaxosMemberProgress){.node = node};
	return spare;
}

static void
answer_announcement(px_node from, px_slot slot)
{
	PaxosDdlProgress *progress = &paxos_shared->ddl_progress;
	char message[LONG_MESSAGE_BYTES];
	px_slot applied;

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	progress->announced = Max(progress->announced, slot);
	applied = paxos_shared->applied;
	if (slot == progress->announced && slot > applied)
		progress->announcer = from;
	LWLockRelease(paxos_learner_lock);

	/* An unused node would apply the log only now and then. */
	paxos_use_note();
	paxos_wake_learner();
	put_slot(message + MESSAGE_BYTES, slot);
	(void) paxos_mailbox_reply(from, PAXOS_MAIL_DDL,
							   encode(message, is_stale() ? STALE_ANSWER : ANSWER, applied),
							   LONG_MESSAGE_BYTES);
}

void
paxos_ddl_confirm(px_slot applied)
{
	PaxosDdlProgress *progress = &paxos_shared->ddl_progress;
	char message[MESSAGE_BYTES];
	px_node announcer = 0;

	/* Without the lock, an announcement that is just arriving can be missed.  It is repeated. */
	if (progress->announcer == 0)
		return;
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	if (applied >= progress->announced)
	{
		announcer = progress->announcer;
		progress->announcer = 0;
	}
	LWLockRelease(paxos_learner_lock);
	if (announcer != 0)
		(void) paxos_mailbox_send(announcer, PAXOS_MAIL_DDL, encode(message, ANSWER, applied),
								  MESSAGE_BYTES);
}

/* The two answers to an announcement take different connections, and can arrive in either order. */
static void
note_answer(px_node from, px_slot applied, px_slot announced, bool stale)
{
	PaxosDdlProgress *progress = &paxos_shared->ddl_progress;
	PaxosMemberProgress *entry;
	Latch *waiter;

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	entry = progress_of(from);
	*entry = (PaxosMemberProgress){.node = from,
								   .applied = Max(entry->applied, applied),
								   .announced = Max(entry->announced, announced),
								   .stale = stale};
	waiter = stale || applied >= progress->awaited ? progress->waiter : NULL;
	LWLockRelease(paxos_learner_lock);
	if (waiter != NULL)
		SetLatch(waiter);
}

void
paxos_ddl_propagate_receive(px_node from, const char *data, uint32 len)
{
	if (len != MESSAGE_BYTES && len != LONG_MESSAGE_BYTES)
		return;
	if (data[0] == ANNOUNCEMENT)
		answer_announcement(from, get_slot(data + 1));
	else if (data[0] == ANSWER || data[0] == STALE_ANSWER)
		note_answer(from, get_slot(data + 1),
					len == LONG_MESSAGE_BYTES ? get_slot(data + MESSAGE_BYTES) : 0,
					data[0] == STALE_ANSWER);
}

/* No answer will come, so the member's silence means nothing. */
void
paxos_ddl_propagate_mail_lost(px_node node)
{
	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	progress_of(node)->asked_at = 0;
	LWLockRelease(paxos_learner_lock);
}

/* ---- the session that waits ---- */

/* The other members; if 'connected_only', those that the proposer is connected to. */
static List *
other_members(bool connected_only)
{
	List *members = NIL;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	for (int i = 0; i < paxos_shared->n_peers; i++)
	{
		const PaxosPeerStatus *peer = &paxos_shared->peers[i];

		if (peer->node != paxos_shared->node_id && (peer->connected || !connected_only))
			members = lappend_int(members, (int) peer->node);
	}
	LWLockRelease(paxos_proposer_lock);
	return members;
}

/*
 * Announce the slot unless the member has applied it or a question is under way.  Returns whether the
 * member is worth waiting for.  'first': its last answer was to another announcement.
 */
static bool
poll_member(px_node node, px_slot slot, bool first)
{
	px_usec now = paxos_now_us();
	char message[MESSAGE_BYTES];
	PaxosMemberProgress *entry;
	PaxosMemberProgress before;

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	entry = progress_of(node);
	before = *entry;
	if (first)
		entry->stale = false;
	if (before.applied < slot && before.asked_at == 0)
		entry->asked_at = now;
	LWLockRelease(paxos_learner_lock);

	if (before.applied >= slot)
		return false;
	if (first || before.asked_at == 0)
		(void) paxos_mailbox_send(node, PAXOS_MAIL_DDL, encode(message, ANNOUNCEMENT, slot),
								  MESSAGE_BYTES);
	if (before.asked_at != 0)
		return now < before.asked_at + election_timeout_us();
	return first || !before.stale;
}

static List *
unconfirmed_members(px_slot slot)
{
	List *members = other_members(false);
	ListCell *lc;

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	foreach (lc, members)
	{
		if (progress_of((px_node) lfirst_int(lc))->applied >= slot)
			members = foreach_delete_current (members, lc);
	}
	LWLockRelease(paxos_learner_lock);
	return members;
}

static List *
confirmed_members(px_slot slot)
{
	const PaxosMemberProgress *entries = paxos_shared->ddl_progress.members;
	List *members = NIL;

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	for (int i = 0; i < PX_MAX_MEMBERS; i++)
	{
		if (entries[i].applied >= slot)
			members = lappend_int(members, (int) entries[i].node);
	}
	LWLockRelease(paxos_learner_lock);
	return members;
}

List *
paxos_ddl_await_members(px_slot slot, px_usec timeout_us)
{
	static uint32 wait_event = 0;
	px_usec deadline = paxos_now_us() + timeout_us;
	List *pending = other_members(true);

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	paxos_shared->ddl_progress.awaited = slot;
	paxos_shared->ddl_progress.waiter = &MyProc->procLatch;
	LWLockRelease(paxos_learner_lock);
	for (bool first = true;; first = false)
	{
		ListCell *lc;

		foreach (lc, pending)
		{
			if (!poll_member((px_node) lfirst_int(lc), slot, first))
				pending = foreach_delete_current (pending, lc);
		}
		if (pending == NIL || paxos_now_us() >= deadline || ProcDiePending || QueryCancelPending)
			break;
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, PAUSE_MS,
						 paxos_wait_event(&wait_event, "PaxosDefinition"));
		ResetLatch(MyLatch);
	}
	list_free(pending);
	return unconfirmed_members(slot);
}

/* ---- members that have missed it ---- */

px_slot
paxos_ddl_submit_missed(px_slot slot, const List *nodes, uint64 stamp)
{
	static const pg_uuid_t no_request_id = {{0}};
	PaxosMissingMember members[PX_MAX_MEMBERS];
	PaxosCommand command = {.kind = PAXOS_COMMAND_MISSED,
							.after = stamp,
							.u.missed = {slot, list_length(nodes), members}};
	px_slot decided_at;
	char *bytes;
	Size len;

	LWLockAcquire(paxos_learner_lock, LW_EXCLUSIVE);
	for (int i = 0; i < list_length(nodes); i++)
	{
		px_node node = (px_node) list_nth_int(nodes, i);

		members[i] = (PaxosMissingMember){node, stamp == 0 && progress_of(node)->announced >= slot};
	}
	LWLockRelease(paxos_learner_lock);
	bytes = paxos_command_encode(&command, &len);
	pfree(paxos_submit_definition(bytes, len, &no_request_id, &len, &decided_at));
	pfree(bytes);
	return decided_at;
}

/* The statement is over, so it can no longer be canceled, and only the end of the connection can take back its success. */
static void
record_missed(px_slot slot, const List *nodes, Reach reach)
{
	MemoryContext caller = CurrentMemoryContext;

	QueryCancelPending = false;
	PG_TRY();
	{
		if (nodes != NIL)
			(void) paxos_ddl_submit_missed(slot, nodes, 0);
		if (reach == ALL_DATABASES)
		{
			List *confirmed = confirmed_members(slot);

			paxos_further_logs_record(confirmed, nodes == NIL);
			list_free(confirmed);
		}
	}
	PG_CATCH();
	{
		char *why;

		MemoryContextSwitchTo(caller);
		why = CopyErrorData()->message;
		FlushErrorState();
		ereport(
			FATAL,
			(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
			 errmsg("outcome of the statement is unknown on other nodes"),
			 errdetail(
				 "Some members have not confirmed the DDL, and that could not be recorded in the log."),
			 errdetail_log("Members that have not confirmed the DDL could not be recorded: %s.",
						   why),
			 errhint("Check on another node whether the statement has taken effect.")));
	}
	PG_END_TRY();
}

/* ---- before the client is answered ---- */

void
paxos_ddl_note_issued(void)
{
	if (paxos_session_uses_cluster())
		issued = Max(issued, ITS_DATABASE);
}

void
paxos_ddl_note_roles(void)
{
	paxos_ddl_note_issued();
	if (issued != ITS_DATABASE || paxos_cluster != PAXOS_ROOT || !paxos_server_is_whole())
		return;
	paxos_further_logs_require(0);
	paxos_further_logs_prepare();
	issued = ALL_DATABASES;
}

void
paxos_ddl_propagate_at_outcome(bool is_committed)
{
	if (is_committed)
		committed = Max(committed, issued);
	issued = NO_DDL;
}

/*
 * The slot of the DDL is at or below the chosen watermark.  It need not be below the applied one yet,
 * if the session has committed it itself.
 */
static void
propagate(Reach reach)
{
	px_slot slot = paxos_acceptor_look().chosen;
	List *unconfirmed = paxos_ddl_await_members(slot, election_timeout_us());

	if (unconfirmed != NIL || reach == ALL_DATABASES)
		record_missed(slot, unconfirmed, reach);
	list_free(unconfirmed);
}

void
paxos_ddl_propagate(void)
{
	Reach reach = committed;

	if (reach == NO_DDL)
		return;
	committed = NO_DDL;
	propagate(reach);
}

/* The launcher answers no client.  Nor is a database that has only been listed the end of a statement. */
void
paxos_ddl_propagate_step(PaxosServerStep step)
{
	if (paxos_shared->launcher_procno == PaxosMyProcNumber() || step == PAXOS_SERVER_CREATE ||
		step == PAXOS_SERVER_CONVERT)
		return;
	paxos_further_logs_prepare();
	propagate(ALL_DATABASES);
}
