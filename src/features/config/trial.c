/*
 * trial.c
 *	  Whether the server would start with a value.
 *
 * ALTER SYSTEM checks each value alone, and accepts wal_level = minimal although the server then refuses to start.  So
 * the server's program is run with -C, which makes it exit before it starts anything.  It locks its data directory, and
 * therefore gets a temporary one, with all settings in one file.  PostgreSQL removes what a crash leaves of that.
 *
 * No state.
 */
#include "postgres.h"

#include <unistd.h>

#include "catalog/pg_tablespace.h"
#include "catalog/pg_type.h"
#include "common/file_utils.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "utils/builtins.h"

#include "base/error.h"
#include "base/sql_function.h"
#include "config/server.h"
#include "config/trial.h"
#include "ddl/deparse/query.h"

PG_FUNCTION_INFO_V1(paxos_sql_try_setting);

#define LINE_BYTES 1024

/* The last line for a name counts. */
static const char *const lines_query =
	"SELECT format(E'%s = ''%s''\\n', name, replace(replace(replace(setting, E'\\\\', E'\\\\\\\\'), '''', ''''''), E'\\n', E'\\\\n'))"
	" FROM (SELECT name, setting, 1, seqno FROM pg_file_settings"
	"  WHERE lower(name) <> lower($1) OR sourcefile NOT LIKE '%/postgresql.auto.conf'"
	"  UNION ALL SELECT $1, $2, 2, 0"
	"  UNION ALL SELECT name, setting, 3, 0 FROM pg_settings WHERE source = 'command line') s(name, setting, rank, seqno)"
	" WHERE setting IS NOT NULL AND lower(name) NOT IN ('config_file', 'data_directory', 'external_pid_file', 'ssl')"
	" ORDER BY rank, seqno";

static void
write_settings(const char *path, const char *name, const char *value)
{
	Oid types[] = {TEXTOID, TEXTOID};
	Datum arguments[] = {CStringGetTextDatum(name),
						 CStringGetTextDatum(value != NULL ? value : "")};
	List *lines = paxos_ddl_texts(lines_query, 2, types, arguments, value == NULL ? " n" : "  ");
	FILE *file = AllocateFile(path, "w");
	bool written = file != NULL;
	ListCell *lc;

	foreach (lc, lines)
		written = written && fputs(lfirst(lc), file) >= 0;
	if (!written || FreeFile(file) != 0)
		ereport(ERROR,
				(errcode_for_file_access(), errmsg("could not write file \"%s\": %m", path)));
}

static void
link_file(const char *directory, const char *name)
{
	if (symlink(psprintf("%s/%s", DataDir, name), psprintf("%s/%s", directory, name)) != 0)
		ereport(ERROR, (errcode_for_file_access(),
						errmsg("could not create a link in directory \"%s\": %m", directory)));
}

/* Returns the last line of the output, which is the value. */
static char *
run_server(const char *directory, const char *asked)
{
	StringInfoData text;
	char line[LINE_BYTES] = "";
	FILE *output;

	initStringInfo(&text);
	for (const char *c = my_exec_path; *c != '\0'; c++)
		appendStringInfo(&text, *c == '\'' ? "'\\%c'" : "%c", *c);
	output = OpenPipeStream(psprintf("'%s' -D %s -c log_line_prefix= -c log_destination=stderr "
									 "-c log_error_verbosity=default -c log_min_messages=warning "
									 "-c lc_messages=C -C %s 2>&1",
									 text.data, directory, asked),
							"r");
	if (output == NULL)
		ereport(ERROR,
				(errcode_for_file_access(), errmsg("could not run \"%s\": %m", my_exec_path)));
	resetStringInfo(&text);
	while (fgets(line, sizeof(line), output) != NULL)
		appendStringInfoString(&text, line);
	if (ClosePipeStream(output) != 0)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("the server would not start with this configuration"),
						errdetail_internal("%s", pchomp(text.data))));
	return pchomp(line);
}

char *
paxos_try_setting(const char *name, const char *value, const char *asked)
{
	char parent[MAXPGPATH];
	char *directory;
	char *volatile answer = NULL;

	TempTablespacePath(parent, DEFAULTTABLESPACE_OID);
	directory = psprintf("%s/%s%d.setting" INT64_FORMAT, parent, PG_TEMP_FILE_PREFIX, MyProcPid,
						 (int64) MyStartTimestamp);
	PathNameCreateTemporaryDir(parent, directory);
	PG_TRY();
	{
		PathNameCreateTemporaryDir(directory, psprintf("%s/global", directory));
		link_file(directory, "PG_VERSION");
		link_file(directory, "global/pg_control");
		write_settings(psprintf("%s/postgresql.conf", directory), name, value);
		answer = run_server(directory, asked);
	}
	PG_FINALLY();
	{
		(void) rmtree(directory, true); /* PathNameDeleteTemporaryDir() leaves links */
	}
	PG_END_TRY();
	return answer;
}

/* paxos.try_setting(name, value, asked) */
Datum
paxos_sql_try_setting(PG_FUNCTION_ARGS)
{
	paxos_settings_require_superuser();
	paxos_require_argument(fcinfo, 0, "name");
	paxos_require_argument(fcinfo, 2, "asked");
	PG_RETURN_TEXT_P(cstring_to_text(
		paxos_try_setting(text_to_cstring(PG_GETARG_TEXT_PP(0)),
						  PG_ARGISNULL(1) ? NULL : text_to_cstring(PG_GETARG_TEXT_PP(1)),
						  text_to_cstring(PG_GETARG_TEXT_PP(2)))));
}
