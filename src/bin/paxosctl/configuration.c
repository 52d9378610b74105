/*
 * configuration.c
 *	  The changes to postgresql.conf and pg_hba.conf.
 *
 * Settings go into paxosctl.conf, which the last line of postgresql.conf includes.  PostgreSQL 15
 * cannot include a file in pg_hba.conf, so that file gets a marked block.  The block comes first,
 * because the first matching line wins.  It accepts any address, and relies on certificates: no
 * member has to be edited when another one joins.
 */
#include <assert.h>
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "configuration.h"
#include "files.h"
#include "options.h"
#include "plan.h"
#include "report.h"
#include "server.h"

#define SETTINGS_FILE "paxosctl.conf"
#define INCLUDE_LINE "include = '" SETTINGS_FILE "'"
#define HBA_BEGIN "# BEGIN paxosctl\n"
#define HBA_END "# END paxosctl\n"
#define MAX_SETTINGS 16
#define MAX_FILES 4

/* A setting as the server would have it after a restart. */
typedef struct Configured
{
	const char *value; /* "" if there is none */
	const char *file;  /* NULL if no file sets it */
} Configured;

typedef struct Setting
{
	const char *name;
	const char *value;
} Setting;

typedef struct FileChange
{
	const char *path;
	const char *text;
} FileChange;

static Setting wanted[MAX_SETTINGS];
static int n_wanted;

/* The files as the server has last started with them.  A text is NULL if there was no such file. */
static FileChange originals[MAX_FILES];
static int n_originals;

static Configured
configured(const char *name)
{
	PGresult *last = query(server.conn,
						   "SELECT setting, sourcefile FROM pg_file_settings "
						   "WHERE lower(name) = $1 ORDER BY seqno DESC LIMIT 1",
						   PARAMETERS(name));
	const char *value = PQntuples(last) > 0 ? field(last, 0, "setting") : server_setting(name);

	return (Configured){value != NULL ? value : "", field(last, 0, "sourcefile")};
}

static bool
is_ours(Configured setting)
{
	return ends_with(setting.file, "/" SETTINGS_FILE);
}

static bool
is_on_command_line(const char *name)
{
	return query_is_true(server.conn,
						 "SELECT source = 'command line' FROM pg_settings WHERE name = $1",
						 PARAMETERS(name));
}

static void
want(const char *name, const char *value)
{
	if (is_on_command_line(name) && !equal(server_setting(name), value))
		fail(EXIT_ERROR, "It is set on the server's command line.",
			 "Move it to postgresql.conf, and restart the server.", "cannot set %s to \"%s\"", name,
			 value);
	assert(n_wanted < MAX_SETTINGS);
	wanted[n_wanted++] = (Setting){name, value};
}

/* A value that is right already stays where the user has set it. */
static void
want_if_different(const char *name, const char *value)
{
	Configured now = configured(name);

	if (is_ours(now) || !equal(now.value, value) || is_on_command_line(name))
		want(name, value);
}

/* Does any item of a comma-separated list pass the test? */
static bool
any_item(const char *list, bool (*test)(const char *item, const char *argument),
		 const char *argument)
{
	char *rest = format("%s", list);

	for (const char *item; (item = strsep(&rest, ",")) != NULL;)
	{
		if (test(trimmed(item), argument))
			return true;
	}
	return false;
}

/* ---- the settings; each function returns whether a restart is needed ---- */

static bool
names_library(const char *item, const char *name)
{
	const char *found = strstr(item, name);

	return found != NULL && (found == item || strchr("/\"", found[-1]) != NULL) &&
		   strchr(".\"", found[strlen(name)]) != NULL;
}

const char *
libraries_with_extension(const char *libraries)
{
	libraries = trimmed(libraries);
	if (any_item(libraries, names_library, "paxos_ext"))
		return libraries;
	return format("%s%spaxos_ext", libraries, libraries[0] != '\0' ? ", " : "");
}

static bool
want_library(void)
{
	want_if_different("shared_preload_libraries",
					  libraries_with_extension(configured("shared_preload_libraries").value));
	return !library_is_loaded();
}

/* paxos.database is a list, in which double quotes protect a name but cannot be escaped. */
const char *
database_setting(const char *database)
{
	bool needs_quotes =
		strchr(database, ',') != NULL || database[0] == '"' || !equal(trimmed(database), database);

	if (needs_quotes && strchr(database, '"') != NULL)
		fail(
			EXIT_USAGE,
			"paxos.database cannot express a name with this combination of quotes, commas and spaces.",
			"Use another name.", "cannot replicate database \"%s\"", database);
	return needs_quotes ? format("\"%s\"", database) : database;
}

static bool
want_database(const char *database)
{
	const char *running = server_setting("paxos.database");

	want("paxos.database", database_setting(database));
	return !equal(running, database) && !equal(running, database_setting(database));
}

/*
 * With five members, the nodes have 13 connections for each database, and may use half of max_connections.  A database has
 * four workers, and the rest is for PostgreSQL and for workers that come and go.
 */
const Minimum *
minimums_for(int databases)
{
	static Minimum minimums[4];
	int for_nodes = 2 * 13 * (databases + 1);
	int usual = 50 + 25 * databases;

	minimums[0] = (Minimum){MAX_DATABASES, databases};
	minimums[1] = (Minimum){"max_connections", usual > for_nodes ? usual : for_nodes};
	minimums[2] = (Minimum){"max_worker_processes", 16 + 4 * databases, true};
	return minimums;
}

int
configured_databases(void)
{
	if (is_on_command_line(MAX_DATABASES))
		return max_databases(server.conn);
	return (int) strtol(configured(MAX_DATABASES).value, NULL, 10);
}

/* A higher value stays, except that of --max-databases. */
static bool
want_room(int databases)
{
	bool restart = false;

	for (const Minimum *m = minimums_for(databases); databases > 0 && m->name != NULL; m++)
	{
		const char *running = server_setting(m->name);
		Configured now = configured(m->name);
		const char *value = is_on_command_line(m->name) ? running : now.value;

		if (m->has_fitting_default && now.file == NULL && !is_on_command_line(m->name))
			continue;
		if (strtol(value, NULL, 10) < m->value || equal(m->name, MAX_DATABASES))
			value = format("%d", m->value);
		want_if_different(m->name, value);
		restart |= !equal(running, value);
	}
	return restart;
}

static bool
want_witness(void)
{
	bool is_witness = equal(server_setting("paxos.witness"), "on");
	Configured now = configured("paxos.witness");

	/* If no file has the setting any more, an earlier run has removed it without a restart. */
	if (!options.witness && !is_ours(now))
		return is_witness && now.file == NULL && !is_on_command_line("paxos.witness");

	/* An earlier run had --witness.  That can be taken back until the server is added. */
	if (!options.witness &&
		(extension_schema(server.conn) == NULL ||
		 PQntuples(query_extension(server.conn, "SELECT FROM paxos.node")) == 0))
		return is_witness;
	want("paxos.witness", "on");
	return !is_witness;
}

/* Is this item of listen_addresses likely to accept connections to the host? */
static bool
listens_for(const char *item, const char *host)
{
	if (!is_loopback(host))
		return item[0] != '\0' && !is_loopback(item);
	return equal_ignoring_case(item, host) || equal(item, "*") || equal(item, "0.0.0.0") ||
		   (equal_ignoring_case(item, "localhost") && equal(host, "127.0.0.1")) ||
		   (equal_ignoring_case(host, "localhost") && is_loopback(item));
}

static bool
is_unusable(const char *item, const char *unused)
{
	return strpbrk(item, " \t\n") != NULL || !can_listen_on(item);
}

/*
 * A server that listens on loopback only gets "*", not its host name.  Many machines resolve their
 * own name to a loopback address, or to one of a NAT gateway.
 */
static bool
want_listen_addresses(const char *host)
{
	const char *running = server_setting("listen_addresses");
	const char *value =
		is_on_command_line("listen_addresses") ? running : configured("listen_addresses").value;

	if (options.listen != NULL && any_item(options.listen, is_unusable, NULL))
		fail(EXIT_USAGE, NULL, "Give addresses of this machine, separated by commas.",
			 "cannot listen on \"%s\"", options.listen);
	if (options.listen != NULL)
		value = options.listen;
	else if (!any_item(value, listens_for, host))
		value = !is_loopback(host) ? "*" : value[0] == '\0' ? host : format("%s, %s", value, host);
	want_if_different("listen_addresses", value);
	return !equal(running, value);
}

/*
 * A server has one certificate for all clients, and one list of authorities.  Clients may depend on
 * those that it has, except on the self-signed certificate that Debian generates.
 */
static void
want_tls(void)
{
	static const Setting files[] = {{"ssl_cert_file", NODE_FILE},
									{"ssl_ca_file", AUTHORITY_CERTIFICATE_FILE},
									{"ssl_crl_file", ""},
									{"ssl_crl_dir", ""}};
	bool in_use = equal(server_setting("ssl"), "on");

	for (int i = 0; i < lengthof(files); i++)
	{
		const char *value = configured(files[i].name).value;

		if (in_use && !options.replace_tls && value[0] != '\0' && !equal(value, files[i].value) &&
			!ends_with(value, "/ssl-cert-snakeoil.pem"))
			fail(EXIT_ERROR, format("%s is \"%s\".", files[i].name, value),
				 "Use --replace-tls if clients can switch to the cluster's certificate authority.  "
				 "Otherwise set up the cluster by hand, as the manual describes.",
				 "this server has its own TLS configuration");
		want_if_different(files[i].name, files[i].value);
	}
	want("ssl_key_file", NODE_FILE);
	want("ssl", "on");
}

/* ---- the files ---- */

static void
remember_original(const char *path, const char *text)
{
	for (int i = 0; i < n_originals; i++)
	{
		if (equal(originals[i].path, path))
			return;
	}
	assert(n_originals < MAX_FILES);
	originals[n_originals++] = (FileChange){path, text};
}

bool
undo_configuration(void)
{
	for (int i = n_originals - 1; i >= 0; i--)
	{
		if (originals[i].text != NULL)
			write_file(originals[i].path, originals[i].text);
		else
			remove_file(originals[i].path);
	}
	return n_originals > 0;
}

static void
write_step(const void *argument)
{
	const FileChange *change = argument;

	write_file(change->path, change->text);
}

static void
plan_file(FileChange *change, const char *path, const char *text, const char *description)
{
	if (equal(read_file(path), text))
		return;
	check_replaceable(path);
	remember_original(path, read_file(path));
	*change = (FileChange){path, text};
	plan_add(write_step, change, "%s", description);
}

static const char *
read_existing_file(const char *path)
{
	const char *text = read_file(path);

	if (text == NULL)
		fail_system("could not open file \"%s\"", path);
	return text;
}

static void
reset_step(const void *name)
{
	remember_original("postgresql.auto.conf", read_file("postgresql.auto.conf"));
	execute(server.conn, "ALTER SYSTEM RESET %s", (const char *) name);
}

static void
plan_settings_file(void)
{
	static FileChange own_file;
	static FileChange main_file;
	const char *main_path = server_setting("config_file");
	const char *main_text = read_existing_file(main_path);
	const char *path = format("%s/" SETTINGS_FILE, directory_of(main_path));
	const char *included = strstr(main_text, "\n" INCLUDE_LINE);
	Buffer text = {0};
	Buffer summary = {0};

	append(&text, "# Written by paxosctl.  Relative paths are in the data directory.\n");
	for (const Setting *s = wanted; s < wanted + n_wanted; s++)
	{
		append(&text, "%s = %s\n", s->name, quote_setting(s->value));
		append_item(&summary, ", ", format("%s = %s", s->name, quote_setting(s->value)));
	}
	plan_file(&own_file, path, text.data, format("write %s: %s", path, contents(&summary)));

	/* An earlier run has added the line, and the server has never started with it. */
	if (included != NULL && !library_is_loaded())
		remember_original(main_path, format("%.*s%s", (int) (included - main_text), main_text,
											included + strlen("\n" INCLUDE_LINE)));
	if (included == NULL)
		plan_file(&main_file, main_path, format("%s\n" INCLUDE_LINE "\n", main_text),
				  format("include that file at the end of %s", main_path));

	for (const Setting *s = wanted; s < wanted + n_wanted; s++)
	{
		Configured now = configured(s->name);

		if (ends_with(now.file, "/postgresql.auto.conf") && !equal(now.value, s->value))
			plan_add(reset_step, s->name,
					 "run ALTER SYSTEM RESET %s, which would override that file", s->name);
		else if (included != NULL && now.file != NULL && !is_ours(now) &&
				 !equal(now.value, s->value) &&
				 query_is_true(server.conn,
							   "SELECT max(seqno) FILTER (WHERE lower(name) = $1) > "
							   "max(seqno) FILTER (WHERE sourcefile = $2) FROM pg_file_settings",
							   PARAMETERS(s->name, path)))
			fail(EXIT_ERROR, format("File \"%s\" sets it later.", now.file),
				 format("Move the line \"" INCLUDE_LINE "\" to the end of \"%s\".", main_path),
				 "cannot set %s to \"%s\"", s->name, s->value);
	}
}

const char *
hba_lines_for_members(const char *database, bool has_further)
{
	return format(HBA_BEGIN "hostssl %s " NODE_ROLE " all cert\n"
							"hostssl %s +" INVITED_ROLE " all scram-sha-256\n"
							"host all " NODE_ROLE ",+" INVITED_ROLE " all reject\n"
							"local all " NODE_ROLE ",+" INVITED_ROLE " reject\n" HBA_END,
				  has_further ? "all" : quote_name(database), quote_name(database));
}

/* Without comments, and with one space after each word. */
static const char *
hba_rules(const char *text)
{
	char *rest = format("%s", text);
	Buffer rules = {0};

	for (char *line; (line = strsep(&rest, "\n")) != NULL;)
	{
		size_t before = rules.length;

		for (const char *word; (word = strsep(&line, " \t\r")) != NULL && word[0] != '#';)
			append(&rules, "%s%s", word, word[0] != '\0' ? " " : "");
		append(&rules, "%s", rules.length > before ? "\n" : "");
	}
	return contents(&rules);
}

const char *
hba_file_for_members(const char *path, const char *database, bool has_further)
{
	const char *text = read_existing_file(path);
	const char *begin = strstr(text, HBA_BEGIN);
	const char *end = begin != NULL ? strstr(begin, HBA_END) : NULL;
	const char *block = hba_lines_for_members(database, has_further);

	if (starts_with(hba_rules(text), hba_rules(block)) ||
		starts_with(hba_rules(text), hba_rules(hba_lines_for_members(database, true))))
		return text;
	return end != NULL
			   ? format("%.*s%s%s", (int) (begin - text), text, block, end + strlen(HBA_END))
			   : format("%s%s", block, text);
}

static void
plan_hba_file(const char *database, bool has_further)
{
	static FileChange change;
	const char *path = server_setting("hba_file");

	plan_file(
		&change, path, hba_file_for_members(path, database, has_further),
		format("add lines to %s that accept members by certificate and invited servers by token",
			   path));
}

/* An unknown setting of paxos_ext may be for the next version, and does not keep the server from starting. */
void
check_configuration_files(void)
{
	const char *error = query_value(
		server.conn,
		"SELECT format('Line %s of \"%s\": %s.', sourceline, sourcefile, error) FROM pg_file_settings "
		"WHERE error IS NOT NULL AND (name LIKE 'paxos.%' AND current_setting(name, true) IS NULL) IS NOT TRUE "
		"AND NOT EXISTS "
		"(SELECT FROM pg_settings s WHERE s.context = 'postmaster' AND "
		"(lower(s.name) = lower(pg_file_settings.name) OR strpos(error, s.name) > 0)) "
		"UNION ALL SELECT format('Line %s of pg_hba.conf: %s.', line_number, error) "
		"FROM pg_hba_file_rules WHERE error IS NOT NULL AND type IS DISTINCT FROM 'hostssl'",
		NO_PARAMETERS);

	if (error != NULL)
		fail(EXIT_ERROR, error, "Correct it, then repeat this command.",
			 "the server's configuration has an error");
}

bool
plan_configuration(Address address, const char *database, int databases)
{
	bool restart = false;

	check_configuration_files();
	restart |= want_library();
	restart |= want_database(database);
	restart |= want_room(databases);
	restart |= want_witness();
	restart |= want_listen_addresses(address.host);
	want_tls();
	plan_settings_file();
	plan_hba_file(database, databases > 0);
	return restart;
}
