/*
 * subscription_ddl.c
 *	  Statements about replicated subscriptions.
 *
 * Every node has the subscription and the states of its tables in its catalogs.  So PostgreSQL executes a statement as it was
 * typed, on any node, and the difference to the cluster's record is sent with the transaction.
 *
 * The holder stays, and so do its initial copies, with two exceptions.  DROP first takes the subscription over, in a separate
 * transaction, because it waits until the publisher's slot is free.  ENABLE does so because the holder of a disabled
 * subscription may have gone long ago.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_subscription.h"
#include "catalog/pg_subscription_rel.h"
#include "commands/defrem.h"
#include "common/pg_prng.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/catalog_scan.h"
#include "base/shmem.h"
#include "base/utility.h"
#include "base/version.h"
#include "ddl/origin/members.h"
#include "ddl/origin/propagate.h"
#include "logical/copy_slots.h"
#include "logical/progress.h"
#include "logical/subscribed.h"
#include "logical/subscription_catalog.h"
#include "logical/subscription_ddl.h"
#include "logical/subscription_send.h"
#include "logical/workers.h"
#include "replicated/one_node.h"
#include "tables/table.h"
#include "writeset/capture.h"
#include "writeset/extra_rows.h"

/* Before the statement, which can change the publisher for good. */
static void
begin_change(void)
{
	paxos_subscription_require_set();
	paxos_ddl_note_issued();
}

/*
 * A member would have to disable its local subscription of that name (logical/subscription_catalog.c).  What it has under a name
 * that this transaction has freed is a replicated one.
 */
static const char *
namesake(const char *name)
{
	const char *answer;

	if (paxos_subscription_by_name(name) != NULL || paxos_subscription_name_is_sent(name))
		return NULL;
	answer = paxos_ddl_first_answer(
		"SELECT 'a local subscription has it' FROM (SELECT $1::pg_catalog.uuid, $2::int, $3::int) AS caller,"
		" pg_catalog.pg_subscription s JOIN pg_catalog.pg_database d ON d.oid = s.subdbid"
		" WHERE s.subname = $4::pg_catalog.name AND d.datname = pg_catalog.current_database()",
		name);
	return answer != NULL ? psprintf("The name is taken on %s.", answer) : NULL;
}

/* Why the subscription cannot be replicated, as a sentence; or NULL. */
static const char *
obstacle(Oid oid, const PaxosSubscription *s)
{
	ListCell *lc;

	if (s->owner == PAXOS_LOCAL_OWNER)
		return "Its owner is not a replicated role.";
	if (GetSubscription(oid, false)->twophasestate != LOGICALREP_TWOPHASE_STATE_DISABLED)
		return "It uses two_phase.";

	/* Only the holder's WAL shows where the changes came from.  A slot on another node would send them back. */
	if (paxos_subscription_has_option(s, "suborigin", "none"))
		return "It uses origin = none.";
	foreach (lc, paxos_subscription_entries(oid))
	{
		const PaxosSubscribed *entry = lfirst(lc);

		if (entry->table_id == 0)
			return psprintf("It fills local table \"%s\".", paxos_relation_name(entry->relid));
		if (px_number_is_open(entry->table_id))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot subscribe to table \"%s\" in the transaction that creates it",
							paxos_relation_name(entry->relid)),
					 errhint("Commit the table first.")));
	}
	return namesake(s->name);
}

static void
warn_of_local(const char *name, const char *reason)
{
	ereport(WARNING,
			(errmsg("subscription \"%s\" exists on this node only", name),
			 errdetail_internal("%s", reason),
			 errhint("To replicate it later, call paxos_replicate_database() on this node.")));
}

static void
add_tables(Oid oid, int64 id)
{
	ListCell *lc;

	foreach (lc, paxos_subscription_entries(oid))
	{
		const PaxosSubscribed *entry = lfirst(lc);

		if (paxos_subscription_state(id, entry->table_id) == NULL)
			paxos_subscription_send_state(
				PAXOS_PUT_STATE, &(PaxosSubscriptionState){id, entry->table_id, entry->state,
														   entry->lsn, InvalidXLogRecPtr, ""});
	}
}

/* A local subscription becomes a replicated one, held by this node.  Returns NULL, or why it cannot. */
static const char *
replicate(Oid oid, XLogRecPtr position)
{
	PaxosSubscription s = {.id = pg_prng_int64(&pg_global_prng_state) & PG_INT64_MAX,
						   .holder = paxos_shared->node_id,
						   .term = 1};
	const char *reason;

	paxos_subscription_describe(oid, &s);
	reason = obstacle(oid, &s);
	if (reason != NULL)
		return reason;
	paxos_subscription_send(NULL, &s);
	paxos_subscription_send_state(
		PAXOS_PUT_STATE,
		&(PaxosSubscriptionState){s.id, 0, SUBREL_STATE_READY, InvalidXLogRecPtr, position, ""});
	add_tables(oid, s.id);
	return NULL;
}

/* This node can lack the catalog row of a replicated subscription. */
static void
reserve_name(const char *name)
{
	paxos_subscription_lock_name(name);
	if (!OidIsValid(get_subscription_oid(name, true)) && paxos_subscription_by_name(name) != NULL)
		ereport(ERROR, (errcode(ERRCODE_DUPLICATE_OBJECT),
						errmsg("subscription \"%s\" already exists", name)));
}

static bool
creates_slot(const CreateSubscriptionStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->options)
	{
		DefElem *option = lfirst(lc);

		if ((strcmp(option->defname, "connect") == 0 ||
			 strcmp(option->defname, "create_slot") == 0) &&
			!defGetBoolean(option))
			return false;
	}
	return true;
}

static bool
create(PaxosUtility *u, const char *name)
{
	const Subscription *created;
	const char *reason;

	reserve_name(name);
	if (!paxos_expects_all_nodes())
		return false;
	paxos_version_require_oldest();
	begin_change();
	paxos_utility_next(u);
	CommandCounterIncrement();
	created = GetSubscription(get_subscription_oid(name, false), false);
	reason = replicate(created->oid, InvalidXLogRecPtr);
	if (reason == NULL)
		return true;

	/* The rollback would leave it on the publisher. */
	if (creates_slot((CreateSubscriptionStmt *) u->pstmt->utilityStmt))
		paxos_copy_slots_drop(created, list_make1(created->slotname));
	paxos_refuse_one_node("CREATE SUBSCRIPTION", reason);
}

/* ---- an existing one ---- */

static void
send_definition(Oid oid, const PaxosSubscription *old)
{
	PaxosSubscription new = *old;
	const char *reason;

	paxos_subscription_describe(oid, &new);
	reason = obstacle(oid, &new);
	if (reason != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("subscription \"%s\" could no longer be replicated", old->name),
				 errdetail_internal("%s", reason),
				 errhint("After SET paxos.ddl = tables, CREATE SUBSCRIPTION makes a local one.")));
	paxos_subscription_send(old, &new);
}

/* Those that the statement has removed, or that have been dropped.  Returns the slots that PostgreSQL does not know of. */
static List *
remove_tables(Oid oid, const List *states)
{
	List *slots = NIL;
	ListCell *lc;

	foreach (lc, states)
	{
		const PaxosSubscriptionState *s = lfirst(lc);
		Oid relid = paxos_table_relid(s->table_id);

		if (SearchSysCacheExists2(SUBSCRIPTIONRELMAP, ObjectIdGetDatum(relid),
								  ObjectIdGetDatum(oid)))
			continue;
		if (paxos_subscription_by_id(s->subscription) != NULL)
			paxos_subscription_send_state(PAXOS_DROP_STATE, s);
		if (s->slot_name[0] != '\0' && strcmp(s->slot_name, paxos_copy_slot_name(oid, relid)) != 0)
			slots = lappend(slots, s->slot_name);
	}
	return slots;
}

static bool
may_commit(const PaxosUtility *u)
{
	return !IsInTransactionBlock(u->context == PROCESS_UTILITY_TOPLEVEL);
}

/* Returns when the other members have applied the transaction, and so have told their workers to end. */
static void
commit_so_far(void)
{
	MemoryContext context = CurrentMemoryContext;

	while (ActiveSnapshotSet())
		PopActiveSnapshot();
	CommitTransactionCommand();
	StartTransactionCommand();
	MemoryContextSwitchTo(context);
	paxos_ddl_propagate();
}

/* NULL unless the name means a replicated subscription of the current user.  PostgreSQL then raises the errors. */
static PaxosSubscription *
lock_replicated(const char *name, Oid *oid)
{
	for (;;)
	{
		const Subscription *local;

		*oid = get_subscription_oid(name, true);
		local = GetSubscription(*oid, true);
		if (local == NULL)
			return NULL;
		if (!has_privs_of_role(GetUserId(), local->owner))
			aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_SUBSCRIPTION, name);
		paxos_subscription_lock(*oid, AccessExclusiveLock);
		if (get_subscription_oid(name, true) == *oid)
			return paxos_subscription_by_name(name);
	}
}

static bool
change(PaxosUtility *u, const char *name)
{
	const Node *parse = u->pstmt->utilityStmt;
	Oid oid;
	const PaxosSubscription *s = lock_replicated(name, &oid);
	const Subscription *before;
	const Subscription *after;
	List *states;
	List *slots;

	if (s == NULL)
		return false;
	begin_change();
	before = GetSubscription(oid, false);
	if (IsA(parse, DropSubscriptionStmt) && before->enabled && may_commit(u) &&
		s->holder != paxos_shared->node_id)
	{
		bool is_done;

		paxos_subscription_hand_to(oid, s, paxos_shared->node_id);
		commit_so_far();
		PushActiveSnapshot(GetTransactionSnapshot());
		is_done = change(u, name);
		if (ActiveSnapshotSet())
			PopActiveSnapshot();
		return is_done;
	}
	if (IsA(parse, AlterSubscriptionStmt) &&
		((const AlterSubscriptionStmt *) parse)->kind == ALTER_SUBSCRIPTION_OPTIONS)
		paxos_version_require_oldest();

	/* SKIP needs the origin. */
	(void) paxos_origin_advance(oid, InvalidOid, InvalidXLogRecPtr);
	paxos_subscription_add_tables(oid, s->id);
	paxos_utility_next(u);
	CommandCounterIncrement();

	states = paxos_subscription_table_states(s->id);
	after = GetSubscription(oid, true);
	if (after == NULL)
	{
		paxos_subscription_send(s, NULL);
		paxos_origins_drop(oid, NIL);
	}
	else
	{
		send_definition(oid, s);
		add_tables(oid, s->id);
		if (after->enabled && !before->enabled && s->holder != paxos_shared->node_id)
			paxos_subscription_hand_to(oid, paxos_subscription_by_id(s->id), paxos_shared->node_id);
	}
	slots = remove_tables(oid, states);
	if (slots != NIL && may_commit(u))
		commit_so_far();
	if (slots != NIL)
		paxos_copy_slots_drop(before, slots);
	return true;
}

/* NULL if the statement is about none. */
static const char *
subscription_named_by(const Node *parse)
{
	if (IsA(parse, AlterSubscriptionStmt))
		return ((const AlterSubscriptionStmt *) parse)->subname;
	if (IsA(parse, DropSubscriptionStmt))
		return ((const DropSubscriptionStmt *) parse)->subname;
	if (IsA(parse, RenameStmt) && ((const RenameStmt *) parse)->renameType == OBJECT_SUBSCRIPTION)
		return strVal(((const RenameStmt *) parse)->object);
	if (IsA(parse, AlterOwnerStmt) &&
		((const AlterOwnerStmt *) parse)->objectType == OBJECT_SUBSCRIPTION)
		return strVal(((const AlterOwnerStmt *) parse)->object);
	if (IsA(parse, CommentStmt) && ((const CommentStmt *) parse)->objtype == OBJECT_SUBSCRIPTION)
		return strVal(((const CommentStmt *) parse)->object);
	return NULL;
}

bool
paxos_subscription_statement(PaxosUtility *u)
{
	const Node *parse = u->pstmt->utilityStmt;
	const char *name = subscription_named_by(parse);

	if (XactReadOnly)
		return false;
	if (IsA(parse, CreateSubscriptionStmt))
		return create(u, ((const CreateSubscriptionStmt *) parse)->subname);
	if (name != NULL && IsA(parse, RenameStmt))
		reserve_name(((const RenameStmt *) parse)->newname);
	return name != NULL && change(u, name);
}

/* REASSIGN OWNED in another database changes the owner on this node only.  It is then repeated in this one, and finds nothing. */
static bool
has_other_owner(Oid oid, const PaxosSubscription *s)
{
	PaxosSubscription here = *s;

	if (!SearchSysCacheExists1(SUBSCRIPTIONOID, ObjectIdGetDatum(oid)))
		return false;
	paxos_subscription_describe(oid, &here);
	return here.owner != s->owner && here.owner != PAXOS_LOCAL_OWNER;
}

void
paxos_subscriptions_send_owners(void)
{
	ListCell *lc;

	CommandCounterIncrement();
	foreach (lc, paxos_subscriptions())
	{
		const PaxosSubscription *s = lfirst(lc);
		Oid oid = get_subscription_oid(s->name, true);

		if (!paxos_subscription_is_changed(oid) && !has_other_owner(oid, s))
			continue;
		paxos_subscription_lock(oid, AccessExclusiveLock);
		s = paxos_subscription_by_id(s->id);
		if (s == NULL)
			continue;
		begin_change();
		send_definition(oid, s);
	}
}

/* ---- local subscriptions ---- */

static bool
is_copying(Oid oid)
{
	ListCell *lc;

	foreach (lc, paxos_subscription_entries(oid))
	{
		if (((PaxosSubscribed *) lfirst(lc))->state != SUBREL_STATE_READY)
			return true;
	}
	return false;
}

/* The last set of a worker can be committed without it (logical/subscriber.c). */
static void
convert(Oid oid)
{
	XLogRecPtr position;
	List *entries = NIL;
	const char *reason;
	ListCell *lc;

	begin_change();
	paxos_subscription_stop_workers(oid);
	(void) paxos_part_send(paxos_part_new_set(), PAXOS_PARTS_FORGET, &(PaxosWriteSet){0});
	position = paxos_origin_position(oid, InvalidOid);
	foreach (lc, paxos_logical_progress_of_node())
	{
		PaxosLogicalProgress *entry = lfirst(lc);

		if (entry->subscription != oid)
			continue;
		if (entry->table_id == 0)
			position = Max(position, entry->lsn);
		entry->lsn = InvalidXLogRecPtr;
		entries = lappend(entries, entry);
	}
	reason = replicate(oid, position);
	if (reason != NULL)
	{
		warn_of_local(get_subscription_name(oid, false), reason);
		return;
	}
	foreach (lc, entries)
	{
		PaxosSetRow row = paxos_logical_progress_row(lfirst(lc), "");

		paxos_logical_progress_apply(&row);
		paxos_extra_row_add(&row, PAXOS_EXTRA_ALWAYS);
	}
}

void
paxos_subscriptions_convert(bool tables_are_committed)
{
	ListCell *lc;

	foreach (lc, paxos_scan_all(SubscriptionRelationId, NULL))
	{
		const FormData_pg_subscription *form = lfirst_form(lc);
		const char *name = NameStr(form->subname);

		if (form->subdbid != MyDatabaseId || paxos_subscription_by_name(name) != NULL)
			continue;
		paxos_subscription_lock_name(name);
		paxos_subscription_lock(form->oid, AccessExclusiveLock);
		if (get_subscription_oid(name, true) != form->oid)
			continue;
		if (!tables_are_committed)
			warn_of_local(name, "The tables have to be converted first.");
		else if (is_copying(form->oid))
			warn_of_local(name, "Its initial copy has not ended.");
		else
			convert(form->oid);
	}
}
