/*
 * admission.c
 *	  Whether this node may serve, and what happens to its clients if not.
 *
 * It may not if its database is closed (replicated/closed.c), or its consensus tables are damaged (tables/damage.c).  Clients
 * then get 57P03, on which libpq tries the next host of its list.  If only some tables are replicated, damage concerns only the
 * statements that use them.
 *
 * A client is checked at its login, before each statement, and before it commits a change.  The last check is for a
 * statement that was running when the database was closed, and for the large-object calls of libpq, which pass no other hook.
 *
 * Superusers and the nodes' role operate the server.  Members of pg_monitor can watch it, but commit no change.  They are all
 * told that the node is read-only (reads/read_only_report.c).  Since they can be applications, the data is withheld from them
 * (drain/withheld.c) until they SET paxos.closed = off.
 *
 * "paxosctl run" sets paxos.closed in a configuration file, because it must close the server before there is a database, and
 * until a majority of the peers votes.  That refuses logins to all databases.
 *
 * Nor may a node judge a login by roles or databases that are outdated.  On a replicated server, a login therefore waits like a
 * read, and gets 57P03 if the node cannot catch up.  Operators and monitors do not, nor does a client that chooses its own
 * paxos.read_consistency: roles/login.c checks those again later.  In a replicated database, only a login that would fail waits.
 *
 * Invariant: 57P03 is never the answer to a statement that has sent a command, which may have taken effect.
 *
 * State: of this process.
 */
#include "postgres.h"

#include "access/xlog.h"
#include "catalog/pg_authid.h"
#include "commands/dbcommands.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "utils/acl.h"
#include "utils/guc_tables.h"
#include "utils/inval.h"
#include "utils/snapmgr.h"

#include "base/catalog_scan.h"
#include "base/clusters.h"
#include "base/own_objects.h"
#include "base/places.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "base/stand_aside.h"
#include "drain/admission.h"
#include "guard/reserve.h"
#include "hooks/login_triggers.h"
#include "net/connection.h"
#include "reads/availability.h"
#include "replicated/closed.h"
#include "replicated/database.h"
#include "replicated/server.h"
#include "roles/login.h"
#include "session/wait.h"
#include "tables/damage.h"
#include "writeset/commit.h"
#include "writeset/propose.h"

#define START_POLL_MS 10

typedef enum Access
{
	REFUSED,
	WATCHES,
	OPERATES
} Access;

typedef enum Trouble
{
	MAY_SERVE,
	LACKS_DATA,
	DIVERGED,
	BAD_INDEXES
} Trouble;

static const char *const reasons[] = {
	[LACKS_DATA] = "The server has not finished joining its cluster, has left it, or is a witness.",
	[DIVERGED] = "The rows of this node differ from those of the others.",
	[BAD_INDEXES] = "The collation library has changed, so indexes may be out of order."};

static pg_atomic_uint64 *mark = NULL;          /* of a client's database, if that has a cluster */
static uint64 known_open = PAXOS_MARK_UNKNOWN; /* a value of it that needs no further look */
static bool is_logging_in = false;
static bool is_dump = false;
static bool is_further = false; /* its database has a place (base/places.c) */

static GucSource
source_of_setting(void)
{
	static const struct config_generic *setting = NULL;

	if (setting == NULL)
		setting = paxos_setting_record(PAXOS_CLOSED_SETTING);
	return setting->source;
}

static inline bool
is_closed_with_root(void)
{
	return is_further && paxos_is_closed();
}

/* A session keeps the value that its database had at the login, so that counts only if nothing better is known. */
static bool
is_closed(void)
{
	uint64 now = mark != NULL ? pg_atomic_read_u64(mark) : PAXOS_MARK_UNKNOWN;

	if (now == PAXOS_MARK_CLOSED || is_closed_with_root())
		return true;
	return paxos_closed_setting && MyProcPort != NULL &&
		   (source_of_setting() <= PGC_S_ARGV ||
			(now == PAXOS_MARK_UNKNOWN && strcmp(paxos_show_closed(), "on") == 0));
}

/* The one predicate.  What a former member has found out about its tables no longer counts. */
static Trouble
trouble(void)
{
	uint32 damage = paxos_damage();

	if (is_closed())
		return LACKS_DATA;
	if (damage == 0 || (mark == NULL && !paxos_is_user_session) ||
		!paxos_takes_part(*(volatile PaxosMembership *) &paxos_shared->membership))
		return MAY_SERVE;
	return (damage & PAXOS_DAMAGED_ROWS) != 0 ? DIVERGED : BAD_INDEXES;
}

static bool
is_damaged(void)
{
	return trouble() > LACKS_DATA;
}

static bool
claims_to_be_ours(void)
{
	return paxos_client_claims_node() || strcmp(paxos_client_application(), "paxosctl") == 0;
}

/* A further database without data is repaired from its root.  A superuser gains nothing by a false name. */
static Access
access_of(Oid role)
{
	bool only_ours = is_further && !is_damaged() && !claims_to_be_ours() &&
					 !paxos_closed_admits_administrators();

	if (superuser_arg(role))
		return only_ours ? REFUSED : OPERATES;
	if (paxos_role_belongs(role, get_role_oid(PAXOS_PEER_ROLE, true)))
		return OPERATES;
	return !only_ours && paxos_role_belongs(role, ROLE_PG_MONITOR) ? WATCHES : REFUSED;
}

static int
errdetail_trouble(void)
{
	return errdetail_internal("%s", reasons[Max(trouble(), LACKS_DATA)]);
}

static void
refuse(bool failed_login)
{
	ereport(FATAL, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
					errmsg("database \"%s\" is closed on this server", MyProcPort->database_name),
					errdetail_trouble(),
					failed_login ? errdetail_log("Authentication has also failed for user \"%s\".",
												 MyProcPort->user_name)
								 : 0,
					errhint("Connect to another node.")));
}

/* The learner loads the mark as soon as the server accepts connections.  Without it, the end of the login decides. */
static void
await_mark(void)
{
	px_usec deadline = paxos_now_us() + (px_usec) paxos_connect_timeout_ms * 1000;

	while (pg_atomic_read_u64(mark) == PAXOS_MARK_UNKNOWN && IsUnderPostmaster &&
		   !IsBinaryUpgrade && !RecoveryInProgress() && paxos_now_us() < deadline)
	{
		PAXOS_SLEEP(START_POLL_MS, "PaxosStart");
	}
}

static void
refuse_unfinished(const char *name)
{
	ereport(FATAL,
			(errcode(ERRCODE_CANNOT_CONNECT_NOW),
			 errmsg("database \"%s\" is being created, renamed or dropped on this server", name),
			 errhint("Connect to another node.")));
}

/* No client sees a further database before it is ready.  And "does not exist" would keep it from trying its next host. */
static void
check_place(const Port *port, int cluster, int status)
{
	PaxosListing listing;
	PaxosDatabasePlace place;
	Oid role = status == STATUS_OK ? get_role_oid(port->user_name, true) : InvalidOid;

	is_further = paxos_place_get(cluster, &place);
	if (paxos_n_places == 0 || RecoveryInProgress() || IsBinaryUpgrade ||
		(is_further ? place.ready && !paxos_place_is_misnamed(cluster)
					: cluster >= 0 || !paxos_listing_copy(&listing) ||
						  paxos_listed(&listing, 0, port->database_name) == NULL))
		return;

	/* A local database that has the name of a replicated one is open to those who can move it away. */
	if (OidIsValid(role) ? !(is_further ? access_of(role) == OPERATES
										: superuser_arg(role) &&
											  paxos_database_at_login(port->database_name) != NULL)
						 : !claims_to_be_ours())
		refuse_unfinished(port->database_name);
}

/* Roles come with the data, so a client that fails to authenticate must try its next host, too. */
static void
check_open(const Port *port, int status)
{
	bool damaged = is_damaged() && paxos_login_was_replicated();
	Oid role;

	if (!paxos_closed_setting && !damaged && !is_closed_with_root() &&
		(mark == NULL || pg_atomic_read_u64(mark) > PAXOS_MARK_CLOSED))
		return;

	/* Nodes and paxosctl report why their login has failed. */
	role = status == STATUS_OK ? get_role_oid(port->user_name, true) : InvalidOid;
	if (OidIsValid(role) ? access_of(role) != REFUSED : claims_to_be_ours())
		return;
	if (!paxos_closed_setting)
		await_mark();
	if (paxos_closed_setting || damaged || trouble() == LACKS_DATA)
		refuse(status != STATUS_OK);
}

/* ---- logins on a node that lags ---- */

/* A server that is joining has no listing yet, and one that is starting has not read it. */
static bool
may_lack_databases(void)
{
	PaxosListing listing;
	PaxosMembership membership = *(volatile PaxosMembership *) &paxos_shared->membership;

	if (paxos_n_places == 0 || paxos_database_at_login(paxos_database) == NULL)
		return false;
	if (membership == PAXOS_NO_EXTENSION || membership == PAXOS_NO_CLUSTER)
		return paxos_is_closed();
	return !paxos_listing_copy(&listing) || listing.whole || paxos_takes_part(membership);
}

/* The options are not processed before the authentication is over. */
static bool
chooses_consistency(const Port *port)
{
	static const char name[] = "paxos.read_consistency";
	ListCell *lc;

	foreach (lc, port->guc_options)
	{
		if (pg_strcasecmp(lfirst(lc), name) == 0)
			return true;
	}
	return port->cmdline_options != NULL && strstr(port->cmdline_options, name) != NULL;
}

/* 'role' is invalid if the login would fail.  A point-in-time recovery ends with a dump (hooks/user_session.c). */
static bool
must_be_current(const Port *port, int cluster, Oid role)
{
	if (RecoveryInProgress() || IsBinaryUpgrade || !IsUnderPostmaster || claims_to_be_ours())
		return false;
	if (cluster < 0)
		return paxos_database_at_login(port->database_name) == NULL && may_lack_databases();
	if (!paxos_takes_part(paxos_shared->membership) &&
		paxos_shared->membership != PAXOS_QUARANTINED &&
		paxos_shared->membership != PAXOS_NO_DATABASE)
		return false;
	if (!is_further && !paxos_server_is_whole())
		return !OidIsValid(role) && paxos_login_was_replicated();
	return !OidIsValid(role) ||
		   !(superuser_arg(role) || paxos_role_belongs(role, ROLE_PG_MONITOR) ||
			 paxos_role_belongs(role, get_role_oid(PAXOS_PEER_ROLE, true)) ||
			 chooses_consistency(port) || (is_dump && paxos_shared->from_base_backup));
}

/* The launcher follows the root's log a moment later.  A database that the log has never known is for superusers to repair. */
static bool
is_dropped(int cluster)
{
	PaxosListing listing;
	PaxosDatabasePlace place;

	return paxos_place_get(cluster, &place) && paxos_listing_copy(&listing) && listing.whole &&
		   paxos_listed(&listing, place.number, NULL) == NULL;
}

/* PostgreSQL goes on to check the role and the database, and does so by the new catalogs. */
static void
check_current(const Port *port, int cluster, int status)
{
	bool is_current;

	if (!must_be_current(port, cluster,
						 status == STATUS_OK ? get_role_oid(port->user_name, true) : InvalidOid))
		return;
	is_current = paxos_try_catch_up_for_login() || paxos_all_are_as_late();

	/* A server that was starting can have turned out to have no cluster. */
	if (!is_current && !paxos_is_closed() &&
		(paxos_shared->membership == PAXOS_NO_EXTENSION ||
		 paxos_shared->membership == PAXOS_NO_CLUSTER))
		return;
	if (!is_current)
		ereport(FATAL,
				(errcode(ERRCODE_CANNOT_CONNECT_NOW),
				 errmsg("this node cannot check the login, because it is not up to date"),
				 errdetail("It may lack changes of roles or databases."),
				 status != STATUS_OK ? errdetail_log("Authentication has also failed for user "
													 "\"%s\".",
													 port->user_name)
									 : 0,
				 errhint("Connect to another node.")));
	AcceptInvalidationMessages();
	InvalidateCatalogSnapshot();
	paxos_login_check_password(port);
	check_place(port, cluster, status);
	if (is_dropped(cluster))
		refuse_unfinished(port->database_name);
}

void
paxos_admission_at_login(const Port *port, int status)
{
	int cluster;

	if (status == STATUS_EOF || port->database_name[0] == '\0')
		return;
	paxos_login_note_password(port);
	is_logging_in = true;
	is_dump = strncmp(paxos_client_application(), "pg_dump", strlen("pg_dump")) == 0;
	cluster = paxos_cluster_use_database(port->database_name);
	check_place(port, cluster, status);
	if (cluster >= 0)
		mark = paxos_closed_mark_of(cluster);
	check_open(port, status);
	check_current(port, cluster, status);
}

/* The session now has the settings of its database.  That also works on a standby, and if paxos.database does not name it. */
static void
finish_login(void)
{
	is_logging_in = false;

	/* The database of that name can have got or lost its place since the authentication. */
	if (paxos_cluster_named(MyProcPort->database_name) < 0 && !RecoveryInProgress() &&
		paxos_place_of_database(MyDatabaseId) != (is_further ? paxos_cluster : -1))
		refuse_unfinished(MyProcPort->database_name);
	if (mark != NULL)
		paxos_closed_load();
	if ((paxos_closed_setting || (is_damaged() && paxos_database_replicated())) &&
		access_of(GetAuthenticatedUserId()) == REFUSED)
		refuse(false);
	if (mark != NULL && pg_atomic_read_u64(mark) != PAXOS_MARK_CLOSED)
		known_open = pg_atomic_read_u64(mark);
}

/* A transaction that began before the database was opened has worked on the empty one. */
static pg_noinline void
check(Access needed)
{
	uint64 now = pg_atomic_read_u64(mark);

	if (!IsTransactionState() || proc_exit_inprogress)
		return;
	if (now != PAXOS_MARK_CLOSED && (TimestampTz) now <= GetCurrentTransactionStartTimestamp())
		known_open = now;
	if ((now != known_open || is_closed_with_root() ||
		 (is_damaged() && paxos_database_replicated())) &&
		!paxos_statement_has_sent() && access_of(GetAuthenticatedUserId()) < needed)
		refuse(false);
}

static inline bool
needs_check(void)
{
	return mark != NULL &&
		   (pg_atomic_read_u64(mark) != known_open || paxos_damage() != 0 || is_closed_with_root());
}

/* Nodes and paxosctl know what they are doing.  So does a session that has turned the setting off itself. */
static bool
is_exempt(void)
{
	if (!paxos_closed_setting && source_of_setting() >= PGC_S_CLIENT)
		return true;
	return claims_to_be_ours() && access_of(GetAuthenticatedUserId()) == OPERATES;
}

/* The programs of a major upgrade, which copy the local tables of a server that has left and dropped the extension. */
static bool
may_be_upgrading(void)
{
	return !paxos_extension_here() && superuser_arg(GetAuthenticatedUserId()) &&
		   (is_dump || strcmp(paxos_client_application(), "pg_restore") == 0 ||
			(MyProcPort->raddr.addr.ss_family == AF_UNIX &&
			 strcmp(paxos_client_application(), "psql") == 0));
}

PaxosWithheld
paxos_admission_withholds(void)
{
	Trouble found;

	if (likely(!needs_check() && !paxos_closed_setting) || MyProcPort == NULL ||
		paxos_client_is_node() || is_logging_in || !IsTransactionState() || proc_exit_inprogress ||
		IsBinaryUpgrade)
		return PAXOS_WITHHOLDS_NOTHING;
	found = trouble();
	if (found == MAY_SERVE || paxos_statement_has_sent() || is_exempt() || may_be_upgrading())
		return PAXOS_WITHHOLDS_NOTHING;
	return found == LACKS_DATA || paxos_database_replicated() ? PAXOS_WITHHOLDS_DATABASE
															  : PAXOS_WITHHOLDS_CONSENSUS_TABLES;
}

void
paxos_admission_note_dump(void)
{
	is_dump = true;
}

void
paxos_admission_reject(void)
{
	ereport(
		ERROR,
		(errcode(ERRCODE_CANNOT_CONNECT_NOW),
		 is_damaged() && !paxos_database_replicated()
			 ? errmsg("consensus tables are closed on this server")
			 : errmsg("database \"%s\" is closed on this server", get_database_name(MyDatabaseId)),
		 errdetail_trouble(),
		 errhint("Connect to another node.  To inspect or repair this one, a superuser can run "
				 "\"SET " PAXOS_CLOSED_SETTING " = off\".")));
}

void
paxos_admission_before_statement(void)
{
	if (unlikely(needs_check()))
		check(WATCHES);

	/* It may need no more than the catalogs to write a dump that lacks everything. */
	if (unlikely(is_dump) && paxos_admission_withholds() == PAXOS_WITHHOLDS_DATABASE)
		paxos_admission_reject();
}

void
paxos_admission_before_commit(void)
{
	if (unlikely(is_logging_in))
		finish_login();
	else if (unlikely(needs_check()) && TransactionIdIsValid(GetTopTransactionIdIfAny()))
		check(OPERATES);

	/* A write set can have been computed from bad rows, also by a job that has no client. */
	if (unlikely(is_damaged()) && paxos_writeset_pending() && !paxos_commit_begun() && !is_exempt())
		paxos_admission_reject();
}
