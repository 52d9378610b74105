/*
 * root.c
 *	  What a statement about a database does in the root: it asks the members, sends its step, and waits until they have followed.
 *
 * A member that is down or cut off has no say, and is not waited for.  Its launcher follows later, or raises an alarm.  One that is
 * in contact with this node can have clients, so a database counts as being in use there unless the member says otherwise.
 *
 * No state.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/builtins.h"

#include "admin/ask_members.h"
#include "base/database_worker.h"
#include "base/error.h"
#include "base/places.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/sleep.h"
#include "ddl/origin/propagate.h"
#include "keyed/submit.h"
#include "net/connection.h"
#include "roles/database_options.h"
#include "roles/further_logs.h"
#include "roles/updated.h"
#include "server/root.h"
#include "server/status.h"
#include "session/wait.h"

/* Clients cannot take the connections that are reserved under this name. */
#define APPLICATION PAXOS_NODE_APPLICATION "database"

/* As long as PostgreSQL waits for the sessions of a database to end. */
#define SESSIONS_US UINT64CONST(5000000)
#define SESSIONS_LOOK_MS 100

#define FOLLOW_US UINT64CONST(15000000)

/* The options of CREATE DATABASE that make another like it.  Some columns are missing in older versions of PostgreSQL. */
#define OPTIONS_QUERY                                                                                            \
	"SELECT format('ENCODING %L LC_COLLATE %L LC_CTYPE %L', pg_encoding_to_char(encoding),"                      \
	" datcollate, datctype) || CASE datlocprovider"                                                              \
	" WHEN 'i' THEN format(' LOCALE_PROVIDER icu ICU_LOCALE %L', coalesce(j->>'daticulocale', j->>'datlocale'))" \
	" WHEN 'b' THEN format(' LOCALE_PROVIDER builtin BUILTIN_LOCALE %L', j->>'datlocale')"                       \
	" ELSE ' LOCALE_PROVIDER libc' END || coalesce(' ICU_RULES ' || quote_literal(j->>'daticurules'), '')"       \
	" FROM pg_database d, to_jsonb(d) j WHERE d.oid = $1::oid"

typedef struct Change
{
	PaxosServerOp op; /* without texts */
	NameData name;
	bool force;
	NameData user;
} Change;

bool
paxos_root_submit(PaxosServerOp op)
{
	PaxosCommand command = {.kind = PAXOS_COMMAND_SERVER, .u.server = op};
	PaxosCommandResult result;

	paxos_require_tables();
	paxos_further_logs_require(op.number);
	(void) paxos_submit_command(&command, &result);
	if (result.failed)
		paxos_result_raise(&result);
	if (result.applied)
		paxos_ddl_propagate_step(op.step);
	return result.applied;
}

/* Returns a question with its answer for each member. */
static PaxosQuestion *
ask_all(const char *query, int n_params, const char *const *params, int *n)
{
	List *members = paxos_node_members();
	PaxosQuestion *questions = palloc0(sizeof(PaxosQuestion) * PX_MAX_MEMBERS);

	*n = list_length(members);
	for (int i = 0; i < *n; i++)
		questions[i] = (PaxosQuestion){list_nth(members, i), query, n_params, params};
	paxos_ask_members(questions, *n, APPLICATION);
	return questions;
}

static void
raise_objection(const PaxosQuestion *q)
{
	ereport(ERROR, (errcode(q->sqlstate), errmsg_internal("%s", q->error),
					errdetail("Member \"%s\" has answered so.%s%s", q->member->name,
							  q->detail != NULL ? "  " : "", q->detail != NULL ? q->detail : "")));
}

/* A member that is starting or stopping answers with an error, too. */
static bool
objects(const PaxosQuestion *q)
{
	return q->error != NULL && q->sent && q->sqlstate != 0 &&
		   ERRCODE_TO_CATEGORY(q->sqlstate) != ERRCODE_OPERATOR_INTERVENTION;
}

int
paxos_root_require_room(int wanted, const char *name, bool converts, int *voters)
{
	const char *params[] = {name, converts ? "true" : "false",
							psprintf("%d", list_length(paxos_node_members()))};
	int least = PAXOS_MAX_PLACES;
	int n;
	PaxosQuestion *q =
		ask_all("SELECT paxos.database_room($1::text, $2::boolean, $3::int)", 3, params, &n);

	*voters = 0;
	for (int i = 0; i < n; i++)
	{
		if (objects(&q[i]))
			raise_objection(&q[i]);
		if (q[i].error != NULL)
			continue;
		*voters += q[i].member->voter;
		least = Min(least, atoi(q[i].values[0]));
		if (least < wanted)
			paxos_refuse_for_room(psprintf("Member \"%s\"", q[i].member->name), least);
	}
	return least;
}

void
paxos_root_await_members(int64 number)
{
	const char *params[] = {psprintf(INT64_FORMAT, number),
							psprintf(UINT64_FORMAT, paxos_applied_here()),
							psprintf("%d", paxos_connect_timeout_ms / 2)};
	px_usec deadline = paxos_now_us() + FOLLOW_US;
	List *members = paxos_node_members();

	while (members != NIL)
	{
		PaxosQuestion q[PX_MAX_MEMBERS];
		int n = list_length(members);

		for (int i = 0; i < n; i++)
			q[i] = (PaxosQuestion){list_nth(members, i),
								   "SELECT paxos.await_database($1::bigint, $2::bigint, $3::int)",
								   3, params};
		paxos_ask_members(q, n, APPLICATION);
		members = NIL;
		for (int i = 0; i < n; i++)
		{
			if (q[i].error != NULL || q[i].values[0] == NULL)
				continue;
			if (paxos_now_us() < deadline)
				members = lappend(members, unconstify(PaxosMember *, q[i].member));
			else
				ereport(WARNING, (errmsg("member \"%s\" has not followed yet", q[i].member->name),
								  errhint("It goes on trying.  See paxos.cluster_databases.")));
		}
	}
}

/* ---- what runs in a database worker ---- */

static char *
catch_up(const void *argument)
{
	PaxosRootView root;
	char *hex = palloc0(2 * sizeof(root) + 1);

	paxos_require_tables();
	paxos_wait_applied(paxos_wait_read_index());
	paxos_root_view(&root);
	(void) hex_encode((const char *) &root, sizeof(root), hex);
	return hex;
}

void
paxos_root_catch_up(PaxosRootView *root)
{
	const char *hex = paxos_database_worker_call_in(PAXOS_ROOT, catch_up, NULL, 0);

	(void) hex_decode(hex, 2 * sizeof(*root), (char *) root);
}

static void
send_options(Oid database)
{
	PaxosCommand command = {
		.kind = PAXOS_COMMAND_DDL,
		.u.ddl = paxos_role_op("CREATE DATABASE", paxos_database_options_describe(database), true)};
	PaxosCommandResult result;

	(void) paxos_submit_command(&command, &result);
	if (result.failed)
		paxos_result_raise(&result);
}

static char *
list(const void *argument)
{
	const PaxosDatabasePlace *place = argument;
	const char *params[] = {psprintf("%u", place->database)};
	PaxosServerOp op = {.step = place->existed ? PAXOS_SERVER_CONVERT : PAXOS_SERVER_CREATE,
						.number = place->number,
						.name = NameStr(place->name),
						.options = paxos_server_query(OPTIONS_QUERY, 1, params)};
	bool is_closed = paxos_server_query("SELECT datallowconn FROM pg_database WHERE oid = $1::oid",
										1, params)[0] == 'f';
	PaxosListing listing;
	int voters;

	if (is_closed)
		paxos_root_require_updated();
	op.is_template = paxos_server_query("SELECT datistemplate FROM pg_database WHERE oid = $1::oid",
										1, params)[0] == 't';
	op.connection_limit = atoi(
		paxos_server_query("SELECT datconnlimit FROM pg_database WHERE oid = $1::oid", 1, params));
	paxos_listing_read(&listing);
	op.room = paxos_root_require_room(listing.n + 1, op.name, place->existed, &voters);
	if (paxos_root_submit(op))
	{
		if (is_closed)
			send_options(place->database);
		return psprintf("%d", voters);
	}
	paxos_listing_read(&listing);
	if (paxos_listed(&listing, 0, op.name) == NULL && listing.n >= op.room)
		paxos_refuse_for_room("The cluster", op.room);
	ereport(ERROR, (errcode(ERRCODE_DUPLICATE_DATABASE),
					errmsg("database \"%s\" already exists", op.name)));
}

int
paxos_root_list(int cluster)
{
	PaxosDatabasePlace place;

	(void) paxos_place_get(cluster, &place);
	return atoi(paxos_database_worker_call_in(PAXOS_ROOT, list, &place, sizeof(place)));
}

static void
raise_silence(const PaxosQuestion *q)
{
	ereport(ERROR, (errcode(ERRCODE_OBJECT_IN_USE),
					errmsg("the database may be in use on member \"%s\"", q->member->name),
					errdetail("That member is running, but has not answered."),
					errhint("Retry.  Its server log may say why.")));
}

static void
require_unused(const Change *c)
{
	bool drops = c->op.step == PAXOS_SERVER_DROP;
	const char *params[] = {psprintf(INT64_FORMAT, c->op.number),
							c->force ? NameStr(c->user) : NULL};
	px_usec deadline = paxos_now_us() + SESSIONS_US;

	for (;;)
	{
		const PaxosQuestion *objection = NULL;
		const PaxosQuestion *silent = NULL;
		bool is_late = paxos_now_us() > deadline;
		int n;
		PaxosQuestion *q = ask_all(drops ? "SELECT paxos.check_drop($1::bigint, $2::name)"
										 : "SELECT paxos.check_rename($1::bigint)",
								   drops ? 2 : 1, params, &n);

		for (int i = 0; i < n; i++)
		{
			if (objects(&q[i]))
				objection = &q[i];
			else if (q[i].error != NULL && paxos_is_in_contact(q[i].member->conninfo))
				silent = &q[i];
		}
		if (objection != NULL && (objection->sqlstate != ERRCODE_OBJECT_IN_USE || is_late))
			raise_objection(objection);
		if (silent != NULL && is_late)
			raise_silence(silent);
		if (objection == NULL && silent == NULL)
			return;
		PAXOS_SLEEP(SESSIONS_LOOK_MS, "PaxosDatabase");
	}
}

static char *
change(const void *argument)
{
	const Change *c = argument;
	PaxosServerOp op = c->op;
	PaxosListing listing;
	int voters;

	op.name = NameStr(c->name);
	if (op.step == PAXOS_SERVER_RENAME)
	{
		paxos_root_require_updated();
		(void) paxos_root_require_room(0, op.name, false, &voters); /* for a local namesake */
	}
	if (op.step != PAXOS_SERVER_READY)
		require_unused(c);
	if (paxos_root_submit(op))
	{
		paxos_root_await_members(op.number);
		return NULL;
	}
	paxos_listing_read(&listing);
	if (op.step == PAXOS_SERVER_RENAME && paxos_listed(&listing, op.number, NULL) != NULL)
		ereport(ERROR, (errcode(ERRCODE_DUPLICATE_DATABASE),
						errmsg("database \"%s\" already exists", op.name)));
	ereport(ERROR,
			(errcode(ERRCODE_UNDEFINED_DATABASE),
			 op.step == PAXOS_SERVER_READY ? errmsg("the other members have given up the database")
										   : errmsg("the database has been dropped concurrently")));
}

static void
send_change(Change c)
{
	(void) paxos_database_worker_call_in(PAXOS_ROOT, change, &c, sizeof(c));
}

void
paxos_root_ready(int64 number)
{
	send_change((Change){{PAXOS_SERVER_READY, number}});
}

void
paxos_root_rename(int64 number, const char *name)
{
	Change c = {{PAXOS_SERVER_RENAME, number}};

	namestrcpy(&c.name, name);
	send_change(c);
}

void
paxos_root_drop(int64 number, bool force)
{
	Change c = {{PAXOS_SERVER_DROP, number}, .force = force};

	namestrcpy(&c.user, superuser() ? "" : GetUserNameFromId(GetUserId(), false));
	send_change(c);
}
