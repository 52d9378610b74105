/*
 * init.c
 *	  paxosctl init: makes a server a cluster of one node.
 */
#include <stdlib.h>

#include "certificate.h"
#include "cluster.h"
#include "commands.h"
#include "configuration.h"
#include "files.h"
#include "further.h"
#include "options.h"
#include "plan.h"
#include "prepare.h"
#include "replicate.h"
#include "report.h"
#include "roles.h"
#include "server.h"

static Preparation preparation;

/*
 * The marker tells a repeated run that the authority is its own.  Any other authority is from a
 * cluster that this server has left, whose members must not be able to log in to the new one.
 */
static void
authority_step(const void *argument)
{
	expire_invitations();
	create_authority();
	remove_file(CLAIM_FILE);
	write_file(INIT_FILE, "");
}

static void
create_cluster_step(const void *argument)
{
	const char *name =
		options.name != NULL ? options.name : default_member_name(preparation.address);

	(void) node_state();
	query(server.conn, "SELECT paxos.create_cluster(ARRAY[$1::text], ARRAY[$2::text])",
		  PARAMETERS(node_conninfo(preparation.address, preparation.database),
					 name != NULL ? name : "node1"));
}

static void
replicate_step(const void *argument)
{
	execute(server.conn, "SELECT paxos.replicate_database()");
}

static void
replicate_server_step(const void *argument)
{
	(void) node_state();
	replicate_server();
}

static void
default_database_step(const void *argument)
{
	replicate_default_database();
}

/* A database without a place would not be served. */
static void
check_databases_fit(void)
{
	int n = PQntuples(further_databases(server.conn));

	if (options.max_databases > 0 && options.max_databases < n)
		fail(EXIT_USAGE, NULL, "Drop some first, or give --max-databases a higher number.",
			 "the cluster already has %d further databases", n);
}

/* The code point order does not change when the operating system is upgraded. */
static const char *
database_options(void)
{
	bool has_c_utf8 = query_is_true(
		server.conn,
		"SELECT count(*) > 0 FROM pg_collation WHERE collname IN ('C.utf8', 'C.UTF-8')",
		NO_PARAMETERS);

	return format("ENCODING 'UTF8' LOCALE_PROVIDER libc LOCALE '%s'", has_c_utf8 ? "C.UTF-8" : "C");
}

/* A run on a member only completes what is missing. */
static Address
address_of_member(void)
{
	const Member *self = require_managed_member(read_cluster());

	if (options.address != NULL && !same_address(chosen_address(self->address.port), self->address))
		fail(EXIT_ERROR, NULL, "To move a member, replace it: see \"paxosctl replace --help\".",
			 "this server is already member \"%s\", at %s", self->name,
			 address_text(self->address));
	return self->address;
}

void
command_init(void)
{
	Preparation *p = &preparation;
	const Member *self;
	bool formed;

	p->database = named_database();
	if (p->database == NULL)
		fail(EXIT_USAGE, NULL,
			 "Name the database to replicate with --dbname.  It is created if necessary.",
			 "no database specified");
	formed = is_in_cluster(open_for_preparation(p->database));
	p->address = formed ? address_of_member()
						: chosen_address((int) strtol(server_setting("port"), NULL, 10));
	if (formed)
		check_databases_fit();
	if (options.replicate_server && options.max_databases == 0 && configured_databases() == 0)
		p->min_databases = DEFAULT_MAX_DATABASES;
	p->database_options = database_options();
	p->schema = options.schema != NULL ? options.schema : "public";
	p->new_authority = !formed && (read_file(INIT_FILE) == NULL || read_authority() == NULL);

	if (p->new_authority)
		plan_add(authority_step, NULL, "create a certificate authority in %s/" OWN_DIRECTORY,
				 server.data_directory);
	plan_preparation(p);
	if (!formed)
		plan_add(create_cluster_step, NULL, "form a cluster of this server");
	if (options.replicate_server)
		plan_add(replicate_server_step, NULL,
				 "replicate database \"%s\", and all databases that are created from now on",
				 p->database);
	else if (options.replicate_database)
		plan_add(replicate_step, NULL, "replicate existing and new tables and other objects");
	if (options.replicate_server && !equal(p->database, "postgres"))
		plan_add(default_database_step, NULL,
				 "if database \"postgres\" is local, end its sessions and replicate it");
	plan_run();
	remove_file(INIT_FILE);

	self = require_managed_member(read_cluster());
	result_add("node_id", format("%d", self->id));
	result_add("name", quote_json(self->name));
	note("This server is %smember \"%s\" of the cluster of database \"%s\".",
		 formed ? "already " : "", self->name, p->database);
	if (options.replicate_server)
		note_local_databases();
	note("To add a server, run \"paxosctl invite\" here.");
}
