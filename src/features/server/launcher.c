/*
 * launcher.c
 *	  The worker that makes this server's databases what the root's log says.
 *
 * It compares the listing with the places, and takes one step for each difference.  It remembers nothing that matters, so a crash
 * at any point only makes it look again.  What fails is tried again, and is shown as a problem meanwhile.
 *
 * Invariant: it drops a database only if the root's log has ended the database with that number.  Then either a user has dropped it, or it was
 * made for a statement that has failed, and no client has ever been let in.  Nothing follows from a missing row or from a name.
 *
 * State: when it has last tried or seen what.
 */
#include "postgres.h"

#include <unistd.h>

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/catalog.h"
#include "catalog/pg_database.h"
#include "commands/dbcommands.h"
#include "miscadmin.h"
#include "parser/parse_node.h"
#include "postmaster/interrupt.h"
#include "storage/lmgr.h"
#include "tcop/tcopprot.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "acceptor/journal_file.h"
#include "base/alarm.h"
#include "base/database_worker.h"
#include "base/error.h"
#include "base/hold_off.h"
#include "base/places.h"
#include "base/settings.h"
#include "base/sleep.h"
#include "base/worker.h"
#include "roles/catalog_write.h"
#include "roles/database_options.h"
#include "roles/order.h"
#include "roles/orphan.h"
#include "server/beginning.h"
#include "server/founding.h"
#include "server/rename.h"
#include "server/root.h"
#include "server/status.h"
#include "session/wait.h"
#include "tables/table.h"

#define SECOND UINT64CONST(1000000)
#define BUSY_MS 10
#define IDLE_MS 1000

/* What has failed is repeated at once for a while, because the founder is usually a moment behind. */
#define EAGER_US (5 * SECOND)
#define EAGER_PAUSE_US (SECOND / 20)
#define PAUSE_US SECOND

/* How long a founder may be unreachable, a DDL pause may last, and a node may wait for the leader after it has been admitted. */
#define GONE_US (3 * SECOND)
#define JOINING_US (10 * SECOND)

/* So long a database may be unusable without an alarm. */
#define ALARM_US (10 * SECOND)

/* What is remembered of a database. */
typedef struct Memo
{
	int64 number;
	bool seen; /* in this round */
	px_usec failing_since;
	px_usec due;
	px_usec unusable_since;
	px_usec joined_at;
	px_usec gone_since; /* of its founder */
	px_usec pause_since;
	int64 pause_at;
	px_slot aligned_root; /* the configurations that were found to agree, plus one */
	px_slot aligned;
} Memo;

/* One database in one round. */
typedef struct Case
{
	Memo *memo;
	const PaxosListed *row; /* NULL: it is not listed */
	int cluster;            /* -1: it has no place */
	PaxosDatabasePlace place;
} Case;

static Memo memos[2 * PAXOS_MAX_PLACES];
static PaxosListing listing;
static PaxosDatabaseStatus root;
static bool busy;

extern PGDLLEXPORT void paxos_launcher_main(Datum arg);

static void
begin(void)
{
	MemoryContext caller = CurrentMemoryContext;

	SetCurrentStatementStartTimestamp();
	StartTransactionCommand();
	MemoryContextSwitchTo(caller);
}

static void
commit(void)
{
	MemoryContext caller = CurrentMemoryContext;

	CommitTransactionCommand();
	MemoryContextSwitchTo(caller);
}

static Form_pg_database
database_row(Oid database)
{
	HeapTuple row = SearchSysCacheCopy1(DATABASEOID, ObjectIdGetDatum(database));

	return row != NULL ? (Form_pg_database) GETSTRUCT(row) : NULL;
}

static PaxosRootView *
root_view(const PaxosListed *row)
{
	PaxosRootView *view = palloc(sizeof(PaxosRootView));

	PushActiveSnapshot(GetTransactionSnapshot());
	paxos_root_view(view);
	PopActiveSnapshot();
	view->only_first = row->state != PAXOS_LISTED_READY;
	if (view->only_first)
		view->first = row->origin;
	return view;
}

/* The text can come from the log, and must be one statement of that kind. */
static Node *
parse(const char *sql, NodeTag tag)
{
	List *statements = pg_parse_query(sql);

	if (list_length(statements) != 1 || nodeTag(linitial_node(RawStmt, statements)->stmt) != tag)
		elog(ERROR, "the options of the database are malformed");
	return linitial_node(RawStmt, statements)->stmt;
}

/* A witness gets no results, so it leaves the log to the others. */
static void
submit(PaxosServerStep step, int64 number)
{
	if (!paxos_witness)
		busy |= paxos_root_submit((PaxosServerOp){step, number});
}

/* ---- a database comes ---- */

static void
refuse_namesake(void)
{
	ereport(ERROR, (errcode(ERRCODE_DUPLICATE_DATABASE),
					errmsg("a local database of this name is in the way; rename or drop it")));
}

static void
create(Case *c)
{
	const char *name = NameStr(c->row->name);
	Oid namesake = get_database_oid(name, true);
	int64 number =
		OidIsValid(namesake) && paxos_place_named(name) < 0 ? paxos_further_inspect(namesake) : 0;
	Relation rel;
	Node *stmt;

	if (number != 0 && number != c->row->number)
		refuse_namesake();
	rel = table_open(DatabaseRelationId, AccessShareLock);
	c->place = (PaxosDatabasePlace){
		.number = c->row->number,
		.database = OidIsValid(namesake)
						? namesake
						: GetNewOidWithIndex(rel, DatabaseOidIndexId, Anum_pg_database_oid),
		.name = c->row->name,
		.root_node = root.self,
		.existed = OidIsValid(namesake)};
	table_close(rel, AccessShareLock);
	c->cluster = paxos_place_give(&c->place, false);
	if (c->cluster < 0)
		ereport(ERROR,
				(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
				 paxos_place_named(name) >= 0
					 ? errmsg("another database of this name is still here")
					 : errmsg("this server has no room for it; increase paxos.max_databases")));

	/* From here on nobody gets in, but somebody can have come since the first look. */
	if (c->place.existed && paxos_further_inspect(namesake) != number)
	{
		paxos_place_free(c->cluster);
		refuse_namesake();
	}
	if (c->place.existed)
		return;
	stmt = parse(psprintf("CREATE DATABASE %s TEMPLATE template0 OID %u %s", quote_identifier(name),
						  c->place.database, paxos_listed_options(c->row->number)),
				 T_CreatedbStmt);
	PushActiveSnapshot(GetTransactionSnapshot());
	(void) createdb(make_parsestate(NULL), (CreatedbStmt *) stmt);
	PopActiveSnapshot();
	commit();
	begin();
}

static void
join(Case *c, bool anew)
{
	paxos_further_join(c->cluster, root_view(c->row), anew);
	c->memo->joined_at = paxos_now_us();
	c->place.root_node = root.self;
	paxos_place_update(c->cluster, &c->place);
}

/*
 * For a database that has the root's ids.  A server that has got a new one may still lead there under its old one, and must then
 * hand the database to the others first.  The read index proves that the root's members do not know more of this node than it does.
 */
static void
begin_if_due(const Case *c, const PaxosDatabaseStatus *s)
{
	bool is_recorded = s->membership >= PAXOS_FORMING && s->self == root.self;
	PaxosRootView *view;

	if ((is_recorded && s->membership != PAXOS_FORMING) || (s->usable && s->leader == s->self))
		return;
	if (!is_recorded)
		paxos_beginning_require_first(c->row, root.self);
	paxos_wait_applied(paxos_wait_read_index());
	view = root_view(c->row);
	if (view->self != root.self)
		return;
	if (!is_recorded)
		paxos_beginning_record(c->cluster, view);
	paxos_beginning_note(c->row->number, root.self);
	commit();
	begin();
	paxos_beginning_finish(c->cluster, view);
	busy = true;
}

/* Its configuration is read before the root's, or a member that has just joined both would be taken for a stranger. */
static void
align(const Case *c, const PaxosDatabaseStatus *s)
{
	PaxosRootView *view;

	if (c->memo->aligned_root == root.config.slot + 1 && c->memo->aligned == s->config.slot + 1)
		return;
	paxos_wait_applied(paxos_wait_read_index());
	view = root_view(c->row);
	if (paxos_further_align(c->cluster, view, s->config.slot))
	{
		busy = true;
		return;
	}
	c->memo->aligned_root = root.config.slot + 1;
	c->memo->aligned = s->config.slot + 1;
}

/* Whoever has put it up is usually about to release it. */
static void
release_stale_pause(const Case *c)
{
	int64 pause_at = paxos_ddl_pause_of(c->cluster);

	if (pause_at != c->memo->pause_at)
		c->memo->pause_since = paxos_now_us();
	c->memo->pause_at = pause_at;
	if (pause_at > listing.epochs.released && paxos_now_us() > c->memo->pause_since + GONE_US)
		submit(PAXOS_SERVER_RELEASE, pause_at);
}

/* After REASSIGN OWNED or DROP OWNED in another database, whose transaction holds the lock until it has ended. */
static void
send_privileges(int cluster, Oid database)
{
	PaxosShared *shared = paxos_shared_of(cluster);
	LOCKTAG tag;

	SET_LOCKTAG_OBJECT(tag, InvalidOid, DatabaseRelationId, database, 1);
	if (!shared->privileges_changed ||
		LockAcquire(&tag, ShareLock, false, true) == LOCKACQUIRE_NOT_AVAIL)
		return;
	shared->privileges_changed = false;
	UnlockSharedObject(DatabaseRelationId, database, 1, ShareLock);
	PG_TRY();
	{
		paxos_further_send_privileges(cluster);
	}
	PG_CATCH();
	{
		shared->privileges_changed = true;
		PG_RE_THROW();
	}
	PG_END_TRY();
}

static void
tend(Case *c)
{
	PaxosShared *shared = paxos_shared_of(c->cluster);
	PaxosDatabaseStatus s;

	if (!c->place.prepared)
	{
		(void) paxos_further_prepare(c->cluster, root_view(c->row));
		c->place.prepared = true;
	}
	paxos_database_options_follow(c->place.number, c->place.database);
	commit();
	begin();
	if (paxos_rename_follow(c->cluster, &c->place, NameStr(c->row->name)))
	{
		c->memo->aligned = 0; /* the members' addresses have the name */
		busy = true;
		return;
	}
	if (c->row->state == PAXOS_LISTED_READY && !c->place.ready)
	{
		c->place.ready = true;
		paxos_place_update(c->cluster, &c->place);
	}

	/* A node that is quarantined gives up its tables only if an administrator has decided that for the root. */
	s = paxos_database_status(c->cluster);
	if (paxos_has_root_ids(c->row->number) && s.membership >= PAXOS_NO_CLUSTER)
		begin_if_due(c, &s);
	else if (s.membership == PAXOS_NO_CLUSTER ||
			 (s.membership == PAXOS_JOINING && paxos_now_us() > c->memo->joined_at + JOINING_US))
		join(c, false);
	else if (s.membership == PAXOS_REMOVED ||
			 (s.membership == PAXOS_QUARANTINED && c->place.root_node != root.self))
	{
		paxos_wait_applied(paxos_wait_read_index()); /* this node is still a member of the root */
		join(c, true);
	}
	else if (s.membership == PAXOS_NO_EXTENSION && !shared->hold_off && c->place.ready &&
			 c->memo->unusable_since != 0 && paxos_now_us() > c->memo->unusable_since + GONE_US)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("the extension has been dropped from it")));
	busy |= !s.has_data && paxos_now_us() < c->memo->unusable_since + ALARM_US;
	if (!s.usable)
		return;
	release_stale_pause(c);
	send_privileges(c->cluster, c->place.database);
	if (s.leader == s.self)
		align(c, &s);
}

/* ---- a database goes ---- */

static void
release(const Case *c)
{
	static const char *const files[] = {"node", "mark", "unflushed"};

	paxos_place_stop_workers(c->cluster);
	paxos_workers_hold_off(c->cluster, true);
	paxos_workers_hold_off(c->cluster, false);
	paxos_journal_file_remove(c->place.database);
	for (size_t i = 0; i < lengthof(files); i++)
		(void) unlink(psprintf("paxos_ext.%s.%u", files[i], c->place.database));
	paxos_place_free(c->cluster);
	busy = true;
}

static void
drop(const Case *c)
{
	if (database_row(c->place.database)->datistemplate)
		paxos_database_set_column(c->place.database, Anum_pg_database_datistemplate,
								  BoolGetDatum(false));
	paxos_workers_hold_off(c->cluster, true);
	PG_TRY();
	{
		PushActiveSnapshot(GetTransactionSnapshot());
		dropdb(get_database_name(c->place.database), false, true);
		PopActiveSnapshot();
		commit();
		begin();
	}
	PG_FINALLY();
	{
		paxos_workers_hold_off(c->cluster, false);
	}
	PG_END_TRY();
	ereport(LOG, (errmsg("paxos steward: database \"%s\" was dropped", NameStr(c->place.name))));
}

/* The other members drop or rename their copies at once, so a database worker in it could wait for a majority that never comes. */
static void
give_up_if_changed(int cluster)
{
	PaxosDatabasePlace place;
	PaxosListing now;

	if (cluster >= 0 && paxos_place_get(cluster, &place) &&
		paxos_listed(&listing, place.number, NULL) != NULL && paxos_listing_copy(&now) &&
		paxos_listed(&now, place.number, NULL) == NULL)
		ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
						errmsg("the database has been dropped concurrently")));
	if (paxos_place_is_misnamed(cluster) && paxos_place_get(cluster, &place) && place.prepared)
		ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
						errmsg("the database has been renamed concurrently")));
}

static void
remove_database(Case *c, PaxosFate fate)
{
	if (c->place.ready)
	{
		c->place.ready = false;
		paxos_place_update(c->cluster, &c->place);
	}
	paxos_place_stop_workers(c->cluster);
	if (fate == PAXOS_ABANDONED && c->place.existed)
		paxos_further_give_back(c->cluster);
	else
		drop(c);
	paxos_beginning_forget(c->place.number);
	release(c);
}

/* ---- a round ---- */

static bool
is_founder_gone(const Case *c)
{
	if (c->row->origin == root.self)
		return true; /* a session at work would own the place */
	if (paxos_peer_in(PAXOS_ROOT, c->row->origin).connected || root.leader != root.self)
		c->memo->gone_since = 0;
	else if (c->memo->gone_since == 0)
		c->memo->gone_since = paxos_now_us();
	return c->memo->gone_since != 0 && paxos_now_us() > c->memo->gone_since + GONE_US;
}

static void
look_after(Case *c)
{
	bool owned = c->cluster >= 0 && paxos_place_is_owned(c->cluster);
	PaxosFate fate;

	busy |= owned;
	if (c->cluster >= 0 && !paxos_has_root_ids(c->place.number))
		paxos_match_ids(c->cluster, NameStr(c->place.name));
	if (owned && (c->row == NULL || c->row->state != PAXOS_LISTED_READY))
		return;

	/* Its owner may have committed the database, and gone, since the last look at the catalog. */
	AcceptInvalidationMessages();
	if (c->cluster >= 0 && !owned && database_row(c->place.database) == NULL)
	{
		release(c);
		return;
	}
	if (!root.has_data || !listing.whole)
		return;
	fate = c->row == NULL ? paxos_fate_of(c->place.number) : PAXOS_NOT_GONE;
	if (fate != PAXOS_NOT_GONE)
		remove_database(c, fate);
	else if (c->row == NULL && c->place.ready)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("the cluster does not know this database; call "
							   "paxos_detach_database(true) in it to make it a local one")));
	else if (c->row == NULL || (c->row->state != PAXOS_LISTED_READY && is_founder_gone(c)))
		submit(PAXOS_SERVER_ABANDON, c->memo->number);
	else
	{
		if (c->cluster < 0)
			create(c);
		tend(c);
	}
}

static void
note_failure(Case *c, const char *name, const ErrorData *error)
{
	px_usec now = paxos_now_us();
	char *before = paxos_problem_of(c->memo->number);
	bool eager;

	if (c->memo->failing_since == 0)
		c->memo->failing_since = now;
	eager = now < c->memo->failing_since + EAGER_US;
	c->memo->due = now + (eager ? EAGER_PAUSE_US : PAUSE_US);
	if (eager && error->sqlerrcode == ERRCODE_CANNOT_CONNECT_NOW)
		return;
	if (before == NULL || strcmp(before, error->message) != 0)
		ereport(LOG, (errmsg("paxos steward: database \"%s\": %s", name, error->message),
					  error->detail != NULL ? errdetail_internal("%s", error->detail) : 0));
	paxos_problem_set(c->memo->number, error->message);
}

/* Returns its error, or NULL. */
static ErrorData *
in_transaction(void (*work)(Case *c), Case *c)
{
	MemoryContext caller = CurrentMemoryContext;
	ErrorData *volatile error = NULL;

	PG_TRY();
	{
		begin();
		work(c);
		commit();
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		error = CopyErrorData();
		FlushErrorState();
		AbortCurrentTransaction();
		MemoryContextSwitchTo(caller);
	}
	PG_END_TRY();
	return error;
}

static Memo *
memo_of(int64 number)
{
	Memo *unused = NULL;

	for (size_t i = 0; i < lengthof(memos); i++)
	{
		if (memos[i].number == number)
			return &memos[i];
		if (memos[i].number == 0)
			unused = &memos[i];
	}
	if (unused != NULL)
		*unused = (Memo){.number = number, .joined_at = paxos_now_us()};
	return unused;
}

/* Appends its name if it is worth an alarm. */
static void
visit(int64 number, const char *name, StringInfo troubled)
{
	Case c = {memo_of(number), paxos_listed(&listing, number, NULL), paxos_place_numbered(number)};
	PaxosDatabaseStatus s = {0};
	ErrorData *error;

	if (c.memo == NULL || c.memo->seen || (c.cluster >= 0 && !paxos_place_get(c.cluster, &c.place)))
		return;
	c.memo->seen = true;
	if (c.cluster >= 0)
		s = paxos_database_status(c.cluster);
	if (s.usable && c.row != NULL)
		c.memo->unusable_since = 0;
	else if (c.memo->unusable_since == 0)
		c.memo->unusable_since = paxos_now_us();
	if (paxos_now_us() >= c.memo->due)
	{
		error = in_transaction(look_after, &c);
		if (error != NULL)
			note_failure(&c, name, error);
		else
		{
			c.memo->failing_since = 0;
			paxos_problem_set(number, NULL);
		}
	}
	busy |= c.memo->failing_since != 0 && paxos_now_us() < c.memo->failing_since + EAGER_US;
	if (listing.whole && root.usable && (c.row == NULL || c.row->state == PAXOS_LISTED_READY) &&
		((c.row != NULL && s.n_alarms > 0) ||
		 (c.memo->unusable_since != 0 && paxos_now_us() > c.memo->unusable_since + ALARM_US) ||
		 (c.memo->failing_since != 0 && paxos_now_us() > c.memo->failing_since + ALARM_US)))
		appendStringInfo(troubled, "%s\"%s\"", troubled->len > 0 ? ", " : "", name);
}

static void
read_listing(Case *c)
{
	paxos_listing_publish_first();
	paxos_listing_read(&listing);
}

static void
look_after_roles(Case *c)
{
	busy |= root.usable && paxos_orphans_look_after();
	send_privileges(PAXOS_ROOT, MyDatabaseId);
	paxos_database_options_follow(0, MyDatabaseId);
	PushActiveSnapshot(GetTransactionSnapshot());
	paxos_roles_drop_unneeded();
	PopActiveSnapshot();
}

static void
go_round(void)
{
	StringInfoData troubled;
	PaxosListing now;

	initStringInfo(&troubled);
	busy = !paxos_places_clean();
	root = paxos_database_status(PAXOS_ROOT);
	if (in_transaction(read_listing, NULL) != NULL)
		return;
	for (int cluster = paxos_n_clusters; cluster < PaxosAllClusters(); cluster++)
	{
		PaxosDatabasePlace place;

		/* "paxosctl open" names a further database in paxos.database. */
		if (paxos_place_get(cluster, &place) && paxos_cluster_named(NameStr(place.name)) < 0)
		{
			busy |= place.prepared && !paxos_place_start_workers(cluster) &&
					paxos_room_for_databases(1) >= listing.n;
			visit(place.number, NameStr(place.name), &troubled);
		}
	}
	(void) paxos_places_clean();
	for (int i = 0; i < listing.n; i++)
		visit(listing.rows[i].number, NameStr(listing.rows[i].name), &troubled);
	for (size_t i = 0; i < lengthof(memos); i++)
	{
		if (memos[i].number != 0 && !memos[i].seen)
		{
			paxos_problem_set(memos[i].number, NULL);
			memos[i].number = 0;
		}
		memos[i].seen = false;
	}
	if (listing.whole)
		(void) in_transaction(look_after_roles, NULL);
	if (troubled.len > 0)
		paxos_alarm_raise(PAXOS_ALARM_DATABASE, 0,
						  psprintf("this node has a problem with database %s", troubled.data));
	else
		(void) paxos_alarm_clear(PAXOS_ALARM_DATABASE, 0);

	/* A wait of this round can have used up the learner's call. */
	(void) paxos_listing_copy(&now);
	busy |= now.n != listing.n || now.whole != listing.whole;
	for (int i = 0; i < now.n && i < listing.n; i++)
		busy |= now.rows[i].number != listing.rows[i].number ||
				now.rows[i].state != listing.rows[i].state ||
				strcmp(NameStr(now.rows[i].name), NameStr(listing.rows[i].name)) != 0;
}

void
paxos_launcher_main(Datum arg)
{
	MemoryContext round =
		AllocSetContextCreate(TopMemoryContext, "paxos steward", ALLOCSET_DEFAULT_SIZES);
	px_usec started = paxos_now_us();

	paxos_cluster_use(PAXOS_ROOT);
	for (int cluster = paxos_n_clusters; cluster < PaxosAllClusters(); cluster++)
	{
		if (paxos_cluster_named(paxos_cluster_database(cluster)) < 0)
			(void) paxos_place_start_workers(cluster);
	}
	paxos_worker_begin(SignalHandlerForConfigReload, die, paxos_learner_lock,
					   &paxos_shared->launcher_procno);
	paxos_database_worker_watch = give_up_if_changed;
	for (;;)
	{
		MemoryContextReset(round);
		MemoryContextSwitchTo(round);
		paxos_worker_heed();
		go_round();

		/* Nobody tells it that the root's workers have started. */
		busy |= !root.usable && paxos_now_us() < started + EAGER_US;
		PAXOS_SLEEP(busy ? BUSY_MS : IDLE_MS, "PaxosSteward");
	}
}
