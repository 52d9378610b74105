/*
 * further.c
 *	  What is done inside of a further database, for the launcher or for a session of another database.
 *
 * Its cluster begins with the server that has created it (server/founding.c), and has the root's members under the root's ids
 * (server/beginning.c, server/following.c).
 *
 * A database that was created while a member ran version 1.4 has ids of its own, and a root's id can be that of a former member
 * there.  So every other server adds itself, as an administrator would add it.  Members are told apart by their addresses and names.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_database.h"
#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"

#include "acceptor/node.h"
#include "admin/form.h"
#include "admin/form_node.h"
#include "admin/leave.h"
#include "base/database_worker.h"
#include "base/error.h"
#include "base/own_objects.h"
#include "base/own_scan.h"
#include "base/places.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/sleep.h"
#include "base/sql_function.h"
#include "base/stand_aside.h"
#include "base/subtransaction.h"
#include "keyed/submit.h"
#include "replicated/closed.h"
#include "replicated/database.h"
#include "replicated/own_table.h"
#include "roles/deparse.h"
#include "base/version.h"
#include "sequences/mode.h"
#include "server/beginning.h"
#include "server/following.h"
#include "server/founding.h"
#include "server/further.h"
#include "server/status.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_sql_admit);

#define LOOK_MS 2
#define FOUNDING_US UINT64CONST(2000000)
#define ADMIT_TIMEOUT_MS 60000

typedef struct Task
{
	PaxosRootView root;
	bool anew;
	px_slot base;
} Task;

char *
paxos_server_query(const char *sql, int n, const char *const *params)
{
	MemoryContext caller = CurrentMemoryContext;
	Oid *types = palloc(sizeof(Oid) * (n + 1));
	Datum *values = palloc(sizeof(Datum) * (n + 1));
	char *result = NULL;

	for (int i = 0; i < n; i++)
	{
		types[i] = TEXTOID;
		values[i] = CStringGetTextDatum(params[i]);
	}
	SPI_connect();
	if (SPI_execute_with_args(sql, n, types, values, NULL, false, 0) < 0)
		elog(ERROR, "could not execute \"%s\"", sql);
	if (SPI_tuptable != NULL && SPI_processed > 0)
		result = SPI_getvalue(SPI_tuptable->vals[0], SPI_tuptable->tupdesc, 1);
	result = result != NULL ? MemoryContextStrdup(caller, result) : NULL;
	SPI_finish();
	return result;
}

static char *
query(const char *sql)
{
	return paxos_server_query(sql, 0, NULL);
}

static char *
extension_schema(void)
{
	return query(
		"SELECT nspname FROM pg_catalog.pg_extension e JOIN pg_catalog.pg_namespace n"
		" ON n.oid OPERATOR(pg_catalog.=) extnamespace WHERE extname OPERATOR(pg_catalog.=) 'paxos_ext'");
}

void
paxos_root_view(PaxosRootView *root)
{
	PaxosDatabaseStatus status = paxos_database_status(PAXOS_ROOT);
	ListCell *lc;

	memset(root, 0, sizeof(*root));
	namestrcpy(&root->schema, extension_schema());
	root->schema_is_open =
		paxos_server_query("SELECT 1 WHERE pg_catalog.has_schema_privilege('public', $1, 'USAGE')",
						   1, (const char *[]){NameStr(root->schema)}) != NULL;
	root->version = paxos_version_in_use();
	root->self = status.self;
	root->first = status.leader;
	root->members.slot = status.config.slot;
	foreach (lc, paxos_node_members())
		root->members.m[root->members.n++] = *(PaxosMember *) lfirst(lc);
}

static const PaxosMember *
own_member(const PaxosRootView *root)
{
	for (int i = 0; i < root->members.n; i++)
	{
		if (root->members.m[i].node == root->self)
			return &root->members.m[i];
	}
	ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("this node is not a member of the cluster")));
}

PaxosMember *
paxos_further_own_member(const PaxosRootView *root)
{
	return &paxos_members_of_root(root)->m[own_member(root) - root->members.m];
}

static PaxosDatabasePlace
place_of(int cluster)
{
	PaxosDatabasePlace place;

	if (!paxos_place_get(cluster, &place))
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_DATABASE),
						errmsg("the database has been dropped concurrently")));
	return place;
}

static char *
send(int cluster, PaxosDatabaseFunction function, const PaxosRootView *root, bool anew,
	 px_slot base)
{
	Task *task = palloc(sizeof(Task));

	*task = (Task){*root, anew, base};
	return paxos_database_worker_call(cluster, place_of(cluster).database, function, task,
									  sizeof(Task));
}

/* ---- before it has a cluster ---- */

static char *
own_number(void)
{
	return OidIsValid(paxos_internal_relid("further_database"))
			   ? query("SELECT number FROM paxos.further_database f, pg_database d"
					   " WHERE datname = current_database() AND f.name = datname")
			   : NULL;
}

PaxosDatabasePlace
paxos_further_require_number(void)
{
	if (own_number() == NULL)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("the database has been taken out of its cluster on this node")));
	return place_of(paxos_cluster);
}

/*
 * What initdb has made has lower OIDs.  A closed database is what a major upgrade has left of a replicated one.  Monitors stay in
 * "postgres" for ever, so its sessions are ended, once the place keeps new ones out.
 */
static char *
inspect(const void *argument)
{
	char *number = own_number();

	if (number != NULL)
		return number;
	if (paxos_place_of_database(MyDatabaseId) >= 0)
		(void) query("SELECT count(pg_terminate_backend(pid, 5000)) FROM pg_stat_activity"
					 " WHERE datname = current_database() AND datname = 'postgres'");
	if (paxos_has_mark() && extension_schema() == NULL)
		return "0";
	return query("SELECT -(EXISTS (SELECT FROM pg_depend WHERE objid >= 16384)"
				 " OR EXISTS (SELECT FROM pg_namespace WHERE oid >= 16384 AND nspname !~ '^pg_')"
				 " OR EXISTS (SELECT FROM pg_largeobject_metadata)"
				 " OR EXISTS (SELECT FROM pg_publication)"
				 " OR EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database()"
				 "  AND datname <> 'postgres'"
				 "  AND backend_type = 'client backend' AND application_name !~ '^paxos'))::int");
}

int64
paxos_further_inspect(Oid database)
{
	return strtoi64(paxos_database_worker_call(-1, database, inspect, NULL, 0), NULL, 10);
}

/* A schema that exists keeps its privileges.  The other servers get those of the founder's. */
static void
install(const PaxosRootView *root, bool is_founder)
{
	const char *schema = quote_identifier(NameStr(root->schema));

	if (!OidIsValid(get_namespace_oid(NameStr(root->schema), true)))
	{
		(void) query(psprintf("CREATE SCHEMA %s", schema));
		if (is_founder && root->schema_is_open)
			(void) query(psprintf("GRANT USAGE ON SCHEMA %s TO PUBLIC", schema));
	}
	(void) query(psprintf("CREATE EXTENSION paxos_ext SCHEMA %s", schema));
}

/* It has the identity and the log of its template.  While a member runs 1.4, it is converted again, which that one can follow. */
static bool
is_copy(const PaxosDatabasePlace *place)
{
	return place->founder && !place->existed && paxos_has_root_ids(place->number) &&
		   paxos_database_replicates_all_kinds() && paxos_node_applied() > 0;
}

/* Returns NULL unless the extension is new. */
static char *
prepare(const void *argument)
{
	PaxosDatabasePlace place = place_of(paxos_cluster);
	char *number = own_number();
	bool is_new = extension_schema() == NULL;
	Relation rel;

	if (number != NULL && strtoi64(number, NULL, 10) == place.number)
		return NULL;
	if (is_new)
		install(&((const Task *) argument)->root, place.founder);
	else
	{
		(void) query("ALTER EXTENSION paxos_ext UPDATE");
		if (is_copy(&place))
			paxos_leave_as_copy();
		else
			paxos_leave_here(true);
	}
	paxos_own_table_clear("further_database");
	rel = table_open(paxos_internal_relid("further_database"), RowExclusiveLock);
	paxos_own_insert(rel, (Datum[]){Int64GetDatum(place.number), NameGetDatum(&place.name)},
					 (bool[]){false, false});
	table_close(rel, NoLock);
	if (query("SELECT 1 WHERE has_database_privilege('" PAXOS_PEER_ROLE
			  "', current_database(), 'CONNECT')") == NULL)
		(void) query(psprintf("GRANT CONNECT ON DATABASE %s TO " PAXOS_PEER_ROLE,
							  quote_identifier(NameStr(place.name))));
	paxos_set_closed(!place.founder);
	ForceSyncCommit();
	return is_new ? "" : NULL;
}

bool
paxos_further_prepare(int cluster, const PaxosRootView *root)
{
	PaxosDatabasePlace place = place_of(cluster);
	bool is_new = send(cluster, prepare, root, false, 0) != NULL;

	place.prepared = true;
	paxos_place_update(cluster, &place);
	(void) paxos_place_start_workers(cluster);
	return is_new;
}

/* ---- founding and joining ---- */

static char *
found(const void *argument)
{
	const PaxosRootView *root = &((const Task *) argument)->root;
	PaxosMember *self = paxos_further_own_member(root);
	const char *schema = quote_identifier(extension_schema());
	int64 number = place_of(paxos_cluster).number;

	if (!paxos_has_root_ids(number))
		self->node = 1;
	paxos_founding_alone(self);

	/* It is part of a dump, which the owner of a database must be able to take and restore.  An older one can hold secrets. */
	if (((const Task *) argument)->anew)
	{
		(void) query("GRANT SELECT, INSERT, UPDATE, DELETE ON paxos.kv TO pg_database_owner");
		if (OidIsValid(paxos_internal_relid("kv_expiry")))
			(void) query("GRANT SELECT, INSERT ON paxos.kv_expiry TO pg_database_owner");
	}
	paxos_database_worker_commit();

	/* As in a superuser's session, which is what the conversion is made for. */
	paxos_refuses_user_code = false;
	if (paxos_database_replicated())
		paxos_sequences_make_ordered(); /* interleaved ones depend on the template's node ids */
	else
		(void) query(psprintf("SELECT %s.paxos_replicate_database()", schema));
	paxos_database_worker_commit();

	if (paxos_has_root_ids(number))
		paxos_founding_share(root, number);
	return NULL;
}

void
paxos_further_found(int cluster, const PaxosRootView *root, bool extension_is_new)
{
	(void) send(cluster, found, root, extension_is_new, 0);
}

/* The others are often quicker than the session that founds it. */
static void
await_founding(void)
{
	px_usec deadline = paxos_now_us() + FOUNDING_US;

	while (PaxosIsFurther(paxos_cluster) && paxos_place_is_owned(paxos_cluster) &&
		   !paxos_database_replicated() && paxos_now_us() < deadline)
	{
		PAXOS_SLEEP(LOOK_MS, "PaxosDatabase");
		AcceptInvalidationMessages();
	}
}

/*
 * paxos.admit(number, conninfo, name, voter): a server comes as a new node, in place of any member of its name or address.
 * Without an address, it only asks whether that would be possible.
 */
Datum
paxos_sql_admit(PG_FUNCTION_ARGS)
{
	PaxosMemberList members;
	PaxosDatabasePlace place;
	px_node replaces = 0;
	char *conninfo;
	char *name;

	paxos_require_argument(fcinfo, 0, "number");
	paxos_require_argument(fcinfo, 2, "name");
	paxos_require_argument(fcinfo, 3, "voter");
	paxos_refuse_own_id();
	await_founding();
	if (!paxos_place_get(paxos_cluster, &place) || place.number != PG_GETARG_INT64(0) ||
		!paxos_database_replicated())
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node does not have that database yet")));
	paxos_members_begin_change("paxos.admit()");
	LockDatabaseObject(DatabaseRelationId, MyDatabaseId, 0, ExclusiveLock); /* one at a time */
	paxos_members_now(&members);
	if (PG_ARGISNULL(1))
		PG_RETURN_VOID();
	conninfo = text_to_cstring(PG_GETARG_TEXT_PP(1));
	name = text_to_cstring(PG_GETARG_TEXT_PP(2));
	for (int i = 0; i < members.n; i++)
	{
		if (strcmp(members.m[i].name, name) == 0 || strcmp(members.m[i].conninfo, conninfo) == 0)
			replaces = members.m[i].node;
	}
	(void) paxos_member_add(conninfo, name, PG_GETARG_BOOL(3), replaces);
	PG_RETURN_VOID();
}

/* Returns why not, or NULL. */
static char *
ask_to_admit(const PaxosMember *sponsor, const PaxosMember *self, bool only_ask)
{
	const char *params[] = {psprintf(INT64_FORMAT, place_of(paxos_cluster).number),
							only_ask ? NULL : paxos_conninfo_for(self->conninfo, paxos_database),
							self->name, self->voter || self->joining ? "true" : "false"};
	char *error = NULL;
	PaxosConn *conn =
		paxos_form_connect(paxos_conninfo_for(sponsor->conninfo, paxos_database), &error);
	PGresult *result;

	if (conn == NULL)
		return error;
	result =
		paxos_conn_query(conn, "SELECT paxos.admit($1::bigint, $2::text, $3::text, $4::boolean)", 4,
						 params, ADMIT_TIMEOUT_MS, &error);
	error = result != NULL ? NULL : error;
	PQclear(result);
	paxos_conn_close(conn);
	return error;
}

static void
find_sponsor(const PaxosRootView *root, bool only_ask)
{
	char *why = NULL;

	for (int i = 0; i < 2 * root->members.n; i++)
	{
		const PaxosMember *m = &root->members.m[i % root->members.n];
		char *error;

		if (m->node == root->self || (m->node == root->first) != (i < root->members.n) ||
			(root->only_first && m->node != root->first))
			continue;
		error = ask_to_admit(m, own_member(root), only_ask);
		if (error == NULL)
			return;
		if (why == NULL)
			why = psprintf("member \"%s\": %s", m->name, error);
	}
	ereport(ERROR,
			(errcode(ERRCODE_CANNOT_CONNECT_NOW),
			 errmsg("no member has added this node: %s", why != NULL ? why : "there is no other")));
}

/* Without a cluster that works, the tables that it would drop may be the last copy. */
static char *
join(const void *argument)
{
	const Task *task = argument;

	(void) paxos_further_require_number();
	if (task->anew)
	{
		find_sponsor(&task->root, true);
		paxos_leave_here(false);
		paxos_database_worker_commit();
	}
	paxos_founding_await_workers();
	find_sponsor(&task->root, false);
	return NULL;
}

void
paxos_further_join(int cluster, const PaxosRootView *root, bool anew)
{
	(void) send(cluster, join, root, anew, 0);
}

/* ---- members follow the root's ---- */

static const PaxosMember *
counterpart(const PaxosMember *m, const PaxosRootView *root)
{
	const PaxosMember *by_name = NULL;

	for (int i = 0; i < root->members.n; i++)
	{
		const PaxosMember *r = &root->members.m[i];

		if (strcmp(paxos_conninfo_for(r->conninfo, paxos_database), m->conninfo) == 0)
			return r;
		if (strcmp(r->name, m->name) == 0)
			by_name = r;
	}
	return by_name;
}

/* One that is to get a vote gets it when it has caught up. */
static bool
follow(PaxosMemberList *wanted, PaxosMember *m, const PaxosRootView *root)
{
	const PaxosMember *r = counterpart(m, root);
	PaxosMember before = *m;

	if (r == NULL)
	{
		memmove(m, m + 1, (&wanted->m[--wanted->n] - m) * sizeof(*m));
		return true;
	}
	memset(m->name, 0, sizeof(m->name));
	memset(m->conninfo, 0, sizeof(m->conninfo));
	strlcpy(m->name, r->name, sizeof(m->name));
	strlcpy(m->conninfo, paxos_conninfo_for(r->conninfo, paxos_database), sizeof(m->conninfo));
	m->voter &= r->voter || r->joining;
	m->joining = !m->voter && (r->voter || r->joining);
	return memcmp(m, &before, sizeof(before)) != 0;
}

static char *
align(const void *argument)
{
	const Task *task = argument;
	PaxosMemberList before;
	PaxosMemberList wanted;

	paxos_require_member();
	paxos_members_now(&before);
	if (before.slot != task->base)
		return "";
	if (paxos_has_root_ids(place_of(paxos_cluster).number))
		return paxos_follow_root(&before, &task->root) ? "" : NULL;
	wanted = before;
	for (int i = 0; i < wanted.n; i++)
	{
		if (!follow(&wanted, &wanted.m[i], &task->root))
			continue;
		(void) paxos_members_propose(&before, &wanted, false);
		return "";
	}
	return NULL;
}

bool
paxos_further_align(int cluster, const PaxosRootView *root, px_slot base)
{
	return send(cluster, align, root, false, base) != NULL;
}

/* ---- the rest ---- */

static void
drop_extension(void *arg)
{
	const char *schema = extension_schema();

	(void) query("DROP EXTENSION paxos_ext");
	if (!place_of(paxos_cluster).founder && strcmp(schema, "public") != 0)
		(void) query(psprintf("DROP SCHEMA %s", quote_identifier(schema)));
}

/* Only the founder had anything in it before. */
static char *
give_back(const void *argument)
{
	if (own_number() == NULL)
		return NULL;
	paxos_leave_here(place_of(paxos_cluster).founder);
	paxos_set_closed(false);
	paxos_own_table_clear("further_database");
	paxos_database_worker_commit();
	(void) paxos_catch_error(drop_extension, NULL);
	return NULL;
}

void
paxos_further_give_back(int cluster)
{
	(void) paxos_database_worker_call_in(cluster, give_back, NULL, 0);
}

static char *
send_privileges(const void *argument)
{
	PaxosCommand command = {.kind = PAXOS_COMMAND_DDL};
	PaxosRoleDescription d = {0};
	PaxosCommandResult result;

	paxos_require_member();
	paxos_describe_privileges(&d);
	command.u.ddl = paxos_role_op("privileges on the database", d.changes, true);
	(void) paxos_submit_command(&command, &result);
	if (result.failed)
		paxos_result_raise(&result);
	return NULL;
}

void
paxos_further_send_privileges(int cluster)
{
	(void) paxos_database_worker_call_in(cluster, send_privileges, NULL, 0);
}
