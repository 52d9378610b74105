/*
 * join.c
 *	  paxosctl join: adds this server to the cluster that has issued a token.
 *
 * Everything that can be checked is checked before the token is used up (sponsor.c).  The server is
 * then prepared like the first one (prepare.c), and asks the sponsor to add it.
 *
 * If it replaces a member that is working, that member is removed last, so that the cluster never
 * tolerates fewer failures than before.  A member that is down is removed first.  It has no vote to
 * lose, a new voter would raise the majority, and the new server may have its address or name.
 */
#include <stdlib.h>

#include "closed.h"
#include "cluster.h"
#include "commands.h"
#include "config/config.h"
#include "files.h"
#include "further.h"
#include "join.h"
#include "keys/due.h"
#include "keys/replace.h"
#include "local_tables.h"
#include "options.h"
#include "plan.h"
#include "prepare.h"
#include "progress.h"
#include "report.h"
#include "roles.h"
#include "server.h"
#include "sponsor.h"

/* A change fails with 40001 if another server joins at the same time. */
#define CHANGE_ATTEMPTS 5

/* The options of CREATE DATABASE for a copy of database $1.  The columns depend on the version. */
#define DATABASE_OPTIONS_QUERY                                                                  \
	"SELECT format('ENCODING %L LC_COLLATE %L LC_CTYPE %L LOCALE_PROVIDER ', "                  \
	"pg_encoding_to_char(encoding), datcollate, datctype) || CASE datlocprovider "              \
	"WHEN 'i' THEN format('icu ICU_LOCALE %L', coalesce(j->>'daticulocale', j->>'datlocale')) " \
	"|| coalesce(' ICU_RULES ' || quote_literal(j->>'daticurules'), '') "                       \
	"WHEN 'b' THEN format('builtin BUILTIN_LOCALE %L', j->>'datlocale') ELSE 'libc' END "       \
	"FROM pg_database d, to_jsonb(d) j WHERE datname = $1"

/* One of the objects that keep the node from taking a database over (server/further.c), unless it is closed. */
#define USER_OBJECT_QUERY                                                                                           \
	"SELECT pg_describe_object(classid, objid, 0) FROM (SELECT classid, objid FROM pg_depend WHERE objid >= 16384 " \
	"UNION SELECT tableoid, oid FROM pg_namespace WHERE oid >= 16384 AND nspname !~ '^pg_' "                        \
	"UNION SELECT 'pg_largeobject'::regclass, oid FROM pg_largeobject_metadata "                                    \
	"UNION SELECT tableoid, oid FROM pg_publication) o "                                                            \
	"ORDER BY classid <> 'pg_extension'::regclass, classid <> 'pg_class'::regclass, objid LIMIT 1"

static Sponsor sponsor;
static Preparation preparation;

/* Of the member that this run has removed, if it is still running. */
static const char *replaced_conninfo;

/* ---- checks ---- */

static void
check_state(const char *state)
{
	const char *leave;

	if (!is_in_cluster(state))
		return;
	leave = format("To drop its consensus tables and leave that cluster, run: %s",
				   paxosctl_command(server_setting("port"), server.database, "leave --force"));
	if (equal(state, "removed") || equal(state, "fenced"))
		fail(EXIT_ERROR, NULL, leave, "this server has been %s",
			 equal(state, "removed") ? "removed from the cluster" : "quarantined");
	if (with_fingerprint(stored_authority().chain, &sponsor.token.authority) == NULL)
		fail(EXIT_ERROR, "\"paxosctl init\" is for the first server only.", leave,
			 "this server is already in another cluster");
}

static void
match_cluster(Preparation *p)
{
	PGresult *extension = query(sponsor.conn,
								"SELECT extversion, nspname, pg_get_userbyid(nspowner) AS owner, "
								"NOT has_schema_privilege('public', n.oid, 'USAGE') AS is_private "
								"FROM pg_extension e JOIN pg_namespace n "
								"ON n.oid = extnamespace WHERE extname = 'paxos_ext'",
								NO_PARAMETERS);

	p->schema = field(extension, 0, "nspname");
	p->schema_owner = field(extension, 0, "owner");
	p->schema_is_private = field_is_true(extension, 0, "is_private");
	p->extension_version = field(extension, 0, "extversion");
	p->min_databases = max_databases(sponsor.conn);
	p->database_options =
		query_value(sponsor.conn, DATABASE_OPTIONS_QUERY, PARAMETERS(p->database));

	if (query_value(
			server.conn,
			"SELECT 1 FROM pg_available_extension_versions WHERE name = 'paxos_ext' AND version = $1",
			PARAMETERS(p->extension_version)) == NULL)
		fail(EXIT_ERROR, NULL, "Install the same version of paxos_ext on all servers.",
			 "the cluster runs paxos_ext %s, which this server does not have",
			 p->extension_version);
	if (equal(server.database, p->database))
	{
		const char *own = query_value(server.conn, DATABASE_OPTIONS_QUERY, PARAMETERS(p->database));

		if (!equal(own, p->database_options))
			fail(EXIT_ERROR,
				 format("The cluster has %s.  This server has %s.", p->database_options, own),
				 "Drop or rename the database on this server.  paxosctl then creates it.",
				 "database \"%s\" has another encoding or locale than in the cluster", p->database);
	}
}

/* Its settings and objects would stay when it gets the cluster's owner. */
static void
check_database_owner(void)
{
	const char *sql = "SELECT rolname, rolsuper FROM pg_database JOIN pg_roles r ON r.oid = datdba "
					  "WHERE datname = current_database()";
	PGresult *cluster_owner = query(sponsor.conn, sql, NO_PARAMETERS);
	const char *in_cluster = field(cluster_owner, 0, "rolname");
	PGresult *owner = query(server.conn, sql, NO_PARAMETERS);

	if (!field_is_true(owner, 0, "rolsuper") && !equal(field(owner, 0, "rolname"), in_cluster))
		fail(EXIT_ERROR, format("In the cluster it belongs to role \"%s\".", in_cluster),
			 "Drop or rename it.  If you trust its contents, change its owner instead.",
			 "database \"%s\" of this server belongs to role \"%s\"", server.database,
			 field(owner, 0, "rolname"));

	/* The snapshot of a replicated database changes the owner in any case. */
	if (!options.no_roles ||
		query_is_true(sponsor.conn, "SELECT EXISTS (SELECT rolname FROM paxos.replicated_role)",
					  NO_PARAMETERS))
		check_rights_of_database_owner(in_cluster, field_is_true(cluster_owner, 0, "rolsuper"));
}

/* The bits are those of the password and its expiry (roles/bootstrap.c). */
static bool
shares_superuser_password(void)
{
	return query_value(
			   sponsor.conn,
			   "SELECT 1 FROM paxos.replicated_role WHERE rolname = '' AND role_id & 6 <> 0",
			   NO_PARAMETERS) != NULL;
}

static bool
name_is_taken(const char *name, int except)
{
	return query_value(sponsor.conn,
					   "SELECT 1 FROM paxos.members WHERE name = $1 AND node_id <> $2",
					   PARAMETERS(name, format("%d", except))) != NULL;
}

static void
check_address_is_free(void)
{
	const char *id =
		member_with_conninfo(&sponsor, node_conninfo(preparation.address, preparation.database));
	const char *name = query_value(
		sponsor.conn, "SELECT name FROM paxos.members WHERE node_id = $1 AND node_id <> $2",
		PARAMETERS(id, format("%d", sponsor.replaces)));

	if (name != NULL)
		fail(EXIT_ERROR, NULL,
			 format("Give this server's own address with --address.  If this server replaces that "
					"member, get a token with \"paxosctl replace %s\".",
					quote_shell(name)),
			 "member \"%s\" already has the address %s", name, address_text(preparation.address));
}

/* Otherwise the node would be added, and then fail to load its snapshot. */
static void
check_no_table_is_in_the_way(void)
{
	PGresult *tables = tables_in_the_way(server.conn, sponsor.conn);
	Buffer names = {0};

	for (int i = 0; i < PQntuples(tables); i++)
		append_item(&names, ", ", field(tables, i, "name"));
	if (names.length > 0)
		fail(EXIT_ERROR, format("They are: %s.", names.data),
			 format(
				 "Drop them, because this server gets the cluster's tables.  To keep them, run: %s",
				 psql_command(server_setting("port"), server.database, statement_to_move(tables))),
			 "this server has tables with the same names as those of the cluster");
}

/*
 * The node takes over an empty database of such a name, or one that it has left, and leaves any other alone.  Returns true if
 * "postgres" has to make way, because initdb has given it another encoding or locale.
 */
static bool
check_no_database_is_in_the_way(void)
{
	const char *hint = "Drop or rename it on this server, which then gets the cluster's.";
	PGresult *further = further_databases(sponsor.conn);
	bool replaces_default = false;

	for (int i = 0; i < PQntuples(further); i++)
	{
		const char *name = field(further, i, "name");
		const char *error;
		PGconn *conn = try_connect(
			format("%sdbname=%s", conninfo_of(server.conn), quote_conninfo(name)), &error);
		bool is_local = conn != NULL && extension_schema(conn) == NULL;
		const char *object = is_local ? query_value(conn, USER_OBJECT_QUERY, NO_PARAMETERS) : NULL;
		const char *own = query_value(server.conn, DATABASE_OPTIONS_QUERY, PARAMETERS(name));
		const char *wanted = query_value(sponsor.conn, DATABASE_OPTIONS_QUERY, PARAMETERS(name));
		bool is_closed = is_local && database_is_closed(conn);

		PQfinish(conn);
		if (object != NULL && !is_closed)
			fail(EXIT_ERROR, format("It has %s.", object), hint,
				 "this server has its own database \"%s\", and so has the cluster", name);
		if (!is_local || wanted == NULL || equal(own, wanted))
			continue;
		if (object != NULL || !equal(name, "postgres"))
			fail(EXIT_ERROR, format("The cluster has %s.  This server has %s.", wanted, own), hint,
				 "database \"%s\" has another encoding or locale than in the cluster", name);
		replaces_default = true;
	}
	return replaces_default;
}

/* Has an earlier run got as far as adding this server? */
static bool
is_added(const char *state)
{
	const char *id;

	if (!is_in_cluster(state) || !sponsor.as_node)
		return false;
	id = query_value(server.conn, "SELECT node_id FROM paxos.status", NO_PARAMETERS);
	return query_value(
			   sponsor.conn,
			   "SELECT 1 FROM paxos.member_conninfos() WHERE node_id = $1 AND " FOLDED_CONNINFO
			   " = $2",
			   PARAMETERS(id, lower_case(node_conninfo(preparation.address,
													   preparation.database)))) != NULL;
}

/* If the token's role may not ask, the database is closed when the node is added. */
static bool
database_is_replicated(void)
{
	const char *sql =
		format("SELECT %s.paxos_database_is_replicated() AS it_is", quote_name(preparation.schema));

	return field_is_true(try_query(sponsor.conn, sql, NO_PARAMETERS), 0, "it_is");
}

/* ---- steps ---- */

static void
redeem_step(const void *argument)
{
	redeem_token(&sponsor);
}

static void
drop_default_step(const void *argument)
{
	execute(server.conn, "DROP DATABASE postgres WITH (FORCE)");
}

static PGresult *
change_members(const char *call, Parameters parameters)
{
	PGresult *result;
	int attempts = 0;

	do
		result = try_query(sponsor.conn, format("SELECT paxos.%s", call), parameters);
	while (has_sqlstate(result, "40001") && ++attempts < CHANGE_ATTEMPTS);
	return result;
}

/* Removes the replaced member, if it is still one and the condition holds for it. */
static void
remove_replaced_if(const char *condition)
{
	PGresult *result;
	PGresult *member =
		query(sponsor.conn,
			  format("SELECT name, connected, conninfo FROM paxos.members m "
					 "JOIN paxos.member_conninfos() c USING (node_id) WHERE node_id = %d AND (%s)",
					 sponsor.replaces, condition),
			  NO_PARAMETERS);
	const char *name = field(member, 0, "name");

	if (name == NULL)
		return;
	if (sponsor.invited && !options.keep_keys)
		mark_keys_due_on(sponsor.conn, name);
	if (field_is_true(member, 0, "connected"))
		replaced_conninfo = field(member, 0, "conninfo");
	result = change_members("remove_member($1::text, false)", PARAMETERS(name));
	if (!succeeded(result))
		fail_query(sponsor.conn, result, NULL);
	await_further_removal(sponsor.conn, name);
}

static void
add_step(const void *argument)
{
	const char *conninfo = node_conninfo(preparation.address, preparation.database);
	const char *name =
		options.name != NULL ? options.name : default_member_name(preparation.address);
	PGresult *result;

	connect_as_node(&sponsor);
	adopt_trusted_authorities(sponsor.conn);
	(void) node_state();
	remove_replaced_if(
		format("NOT m.connected OR " FOLDED_CONNINFO " = %s", quote_literal(lower_case(conninfo))));
	check_address_is_free();

	if (options.name == NULL && name != NULL && name_is_taken(name, 0))
		name = NULL;

	result = change_members("add_member($1::text, $2::text, $3::boolean)",
							PARAMETERS(conninfo, name, json_bool(sponsor.voter)));
	if (!succeeded(result))
		fail_query(
			sponsor.conn, result,
			has_sqlstate(result, "08001")
				? "Every member must be able to connect to this address.  Check --address and "
				  "the firewall, then repeat this command."
				: NULL);
}

static void
wait_step(const void *argument)
{
	wait_until_caught_up(sponsor.voter);
}

static void
remove_step(const void *argument)
{
	remove_replaced_if("true");
}

static void
close_step(const void *argument)
{
	close_invitation(&sponsor);
}

/* This server can hear of the removal later than the sponsor. */
static void
revoke_step(const void *argument)
{
	double deadline = seconds_now() + (double) options.timeout;

	while (member_with_id(read_cluster(), sponsor.replaces) != NULL && seconds_now() < deadline)
		pause_briefly();
	revoke_keys(replaced_conninfo);
}

/* ---- the command ---- */

static void
plan_join(const char *state)
{
	Preparation *p = &preparation;
	const Member *self = is_in_cluster(state) ? own_member(read_cluster()) : NULL;
	PGresult *replaced =
		query(sponsor.conn, "SELECT name, connected FROM paxos.members WHERE node_id = $1",
			  PARAMETERS(format("%d", sponsor.replaces)));
	const char *old_name = field(replaced, 0, "name");
	bool added;
	bool replaces_default;

	p->database = sponsor.token.database;
	p->address = self != NULL ? self->address
							  : chosen_address((int) strtol(server_setting("port"), NULL, 10));
	p->new_authority = !has_authority(&sponsor);
	match_cluster(p);
	if (is_loopback(p->address.host) && !is_loopback(sponsor.token.sponsor.host))
		fail(EXIT_USAGE, NULL,
			 "Use --address to give a name or IP address that all members can reach.",
			 "other machines cannot reach this server at %s", address_text(p->address));
	added = is_added(state);
	p->closes = !is_in_cluster(state) && database_is_replicated();
	if (!added)
		check_address_is_free();
	if (!is_in_cluster(state) && equal(server.database, p->database))
		check_database_owner();
	if (!added)
		check_rights_of_namesakes(&sponsor);
	if (!is_in_cluster(state) && !options.witness && equal(server.database, p->database))
		check_no_table_is_in_the_way();
	replaces_default = !is_in_cluster(state) && check_no_database_is_in_the_way();
	if (!added && options.name != NULL &&
		name_is_taken(options.name, field_is_true(replaced, 0, "connected") ? 0 : sponsor.replaces))
		fail(EXIT_ERROR, NULL, "Choose another one with --name.",
			 "a member is already named \"%s\"", options.name);

	if (sponsor.invited)
		plan_add(
			redeem_step, NULL, "use the token at %s%s", address_text(sponsor.token.sponsor),
			p->new_authority
				? format(", and store the cluster's certificate authority in %s/" OWN_DIRECTORY,
						 server.data_directory)
				: "");
	plan_preparation(p);
	if (replaces_default)
		plan_add(
			drop_default_step, NULL,
			"drop the empty database \"postgres\", whose encoding or locale is not the cluster's");
	if (!added && !options.no_roles)
		plan_role_copy(&sponsor);
	if (!added)
		plan_add(add_step, NULL, "add this server to the cluster as a %s",
				 options.witness ? "witness"
				 : sponsor.voter ? "voter"
								 : "non-voting member");
	plan_add(wait_step, NULL, "wait until it has the cluster's data%s",
			 !added && shares_superuser_password()
				 ? ", which replaces the password of this server's bootstrap superuser"
				 : "");
	if (old_name != NULL)
		plan_add(remove_step, NULL, "remove member \"%s\" (first, if it is down)", old_name);
	if (sponsor.invited)
		plan_add(close_step, NULL, "drop the token's role on that member");
	if (sponsor.invited && sponsor.replaces != 0 && !options.keep_keys)
		plan_add(revoke_step, NULL, REVOKE_KEYS_STEP);
}

static void
report_membership(void)
{
	const Cluster *cluster = read_cluster();
	const Member *self = require_managed_member(cluster);
	long voters = strtol(
		query_value(sponsor.conn, "SELECT count(*) FROM paxos.members WHERE voter", NO_PARAMETERS),
		NULL, 10);

	result_add("node_id", format("%d", self->id));
	result_add("name", quote_json(self->name));
	note("This server is member \"%s\" of the cluster of database \"%s\".", self->name,
		 server.database);
	if (voters % 2 == 0)
		note("Add another server: %ld voters tolerate no more failures than %ld.", voters,
			 voters - 1);
}

void
join_without_token(Address member, const char *database, const char *state)
{
	const char *at_this_address;

	sponsor.token = (Token){.sponsor = member, .database = database};
	sponsor.voter = true;
	connect_as_node(&sponsor);

	/* The plan checks that the address leads to this server before it removes that member. */
	at_this_address = member_with_conninfo(&sponsor, node_conninfo(chosen_address(0), database));
	if (at_this_address != NULL &&
		!(is_in_cluster(state) &&
		  equal(at_this_address,
				query_value(server.conn, "SELECT node_id FROM paxos.status", NO_PARAMETERS))))
		sponsor.replaces = (int) strtol(at_this_address, NULL, 10);
	plan_join(state);
	plan_run();
	PQfinish(sponsor.conn);
}

void
command_join(void)
{
	const char *state;
	bool finished;

	sponsor.token = read_token();
	if (options.database != NULL && !equal(options.database, sponsor.token.database))
		fail(EXIT_USAGE, NULL, "Omit --dbname.", "the token is for database \"%s\"",
			 sponsor.token.database);
	state = open_for_preparation(sponsor.token.database);
	check_state(state);
	meet_sponsor(&sponsor);

	finished = equal(state, "member") && (!sponsor.invited || read_file(CLAIM_FILE) == NULL);
	if (finished && sponsor.invited)
		fail(EXIT_ERROR, "The token has not been used.", "Run \"paxosctl join\" on the new server.",
			 "this server is already a member of the cluster");
	if (!finished && !sponsor.invited)
		fail_token_not_accepted(NULL);
	if (!finished)
		plan_join(state);
	plan_run();
	remove_file(CLAIM_FILE);
	report_membership();
	adopt_shared_settings();
}
