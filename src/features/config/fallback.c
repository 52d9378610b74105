/*
 * fallback.c
 *	  The return to the last settings with which the server has started.
 *
 * A trial (trial.c) ends when the libraries are loaded.  A real start can fail later, for example on the name of a log file, and
 * a server that is down cannot be told a better value.  So the postmaster of a failed start takes back the shared settings that
 * have changed since the last successful one.  That needs no paxosctl: the next start works, whoever makes it.
 *
 * The cause of the failure is not known, so all of them are taken back, except those of sessions (server.c).  They count as
 * rejected until one gets a new version.
 *
 * State: three files.  The first two have a line for each change: the former line of postgresql.auto.conf, or only the name.
 *
 *		CHANGED_FILE	changes since the postmaster started.  The next postmaster moves them to
 *		STARTING_FILE	which a worker removes.  If the postmaster fails and still finds it, it writes their names to
 *		FAILED_FILE
 *
 * After a crash, each step can be repeated.  paxos.setting is locked while a setting is adopted.
 */
#include "postgres.h"

#include <unistd.h>

#include "funcapi.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "storage/ipc.h"
#include "utils/builtins.h"
#include "utils/guc.h"

#include "config/fallback.h"
#include "config/files.h"

#define CHANGED_FILE "paxos_settings.changed"
#define STARTING_FILE "paxos_settings.starting"
#define FAILED_FILE "paxos_settings.failed"

PG_FUNCTION_INFO_V1(paxos_sql_failed_settings);

static List *
read_lines(const char *path)
{
	char *rest = paxos_read_text_file(path);
	List *lines = NIL;

	for (char *line; (line = strsep(&rest, "\n")) != NULL;)
	{
		if (line[0] != '\0')
			lines = lappend(lines, line);
	}
	return lines;
}

static void
write_lines(const char *path, List *lines)
{
	StringInfoData text;

	initStringInfo(&text);
	for (int i = 0; i < list_length(lines); i++)
		appendStringInfo(&text, "%s\n", (const char *) list_nth(lines, i));
	paxos_replace_text_file(path, text.data);
}

static char *
name_in(const char *line)
{
	line += strspn(line, " \t");
	return pnstrdup(line, strcspn(line, " \t="));
}

/* Removes the lines of a setting, and returns the last, which counts.  Without one, it returns the name. */
static char *
take_line(List **lines, const char *name)
{
	char *last = pstrdup(name);
	ListCell *lc;

	foreach (lc, *lines)
	{
		if (pg_strcasecmp(name_in(lfirst(lc)), name) != 0)
			continue;
		last = lfirst(lc);
		*lines = foreach_delete_current (*lines, lc);
	}
	return last;
}

static bool
has_line(List *lines, const char *name)
{
	List *rest = list_copy(lines);

	(void) take_line(&rest, name);
	return list_length(rest) < list_length(lines);
}

void
paxos_fallback_remember(const char *name)
{
	List *settings = read_lines(PG_AUTOCONF_FILENAME);
	List *changed = read_lines(CHANGED_FILE);

	if (!has_line(changed, name))
		write_lines(CHANGED_FILE, lappend(changed, take_line(&settings, name)));
	if (has_line(read_lines(FAILED_FILE), name))
		(void) durable_unlink(FAILED_FILE, ERROR);
}

static void
fall_back(int code, Datum arg)
{
	List *former = code != 0 ? read_lines(STARTING_FILE) : NIL;
	List *settings = former != NIL ? read_lines(PG_AUTOCONF_FILENAME) : NIL;
	List *failed = NIL;
	ListCell *lc;

	foreach (lc, former)
	{
		char *line = lfirst(lc);
		char *name = name_in(line);

		if (strcmp(take_line(&settings, name), line) != 0)
			failed = lappend(failed, name);
		if (strcmp(line, name) != 0)
			settings = lappend(settings, line);
	}
	if (failed == NIL)
		return;
	write_lines(FAILED_FILE, list_concat(read_lines(FAILED_FILE), failed));
	write_lines(PG_AUTOCONF_FILENAME, settings);
	foreach (lc, failed)
		ereport(LOG, (errmsg("paxos: the shared setting \"%s\" has its former value again, because "
							 "the server did not start",
							 (const char *) lfirst(lc)),
					  errhint("Start the server again, and run \"paxosctl config show\".")));
}

void
paxos_fallback_begin_start(void)
{
	static bool has_begun = false;
	List *starting;
	ListCell *lc;

	if (has_begun || !IsPostmasterEnvironment || IsUnderPostmaster)
		return;
	has_begun = true;
	on_proc_exit(fall_back, (Datum) 0);
	if (access(CHANGED_FILE, F_OK) != 0)
		return;

	/* A server whose disk is full may still start, so the usual case is only a rename. */
	starting = read_lines(STARTING_FILE);
	if (starting != NIL)
	{
		foreach (lc, read_lines(CHANGED_FILE))
		{
			if (!has_line(starting, name_in(lfirst(lc))))
				starting = lappend(starting, lfirst(lc));
		}
		write_lines(CHANGED_FILE, starting);
	}
	(void) durable_rename(CHANGED_FILE, STARTING_FILE, LOG);
}

void
paxos_fallback_end_start(void)
{
	(void) unlink(STARTING_FILE);
}

bool
paxos_has_fallen_back(void)
{
	return access(FAILED_FILE, F_OK) == 0;
}

/* paxos.failed_settings() */
Datum
paxos_sql_failed_settings(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;
	ListCell *lc;

	InitMaterializedSRF(fcinfo, MAT_SRF_USE_EXPECTED_DESC);
	foreach (lc, read_lines(FAILED_FILE))
	{
		Datum name = CStringGetTextDatum(lfirst(lc));
		bool is_null = false;

		tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, &name, &is_null);
	}
	return (Datum) 0;
}
