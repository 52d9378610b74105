/*
 * copy.c
 *	  Keeps the server of a restored data directory away from everything that its original uses.
 *
 * The original's configuration can name an archive, a primary, directories and libraries that start jobs.  So it is set aside,
 * and only listed settings are kept.  The server gets no background workers: without them it neither speaks to the
 * members, nor takes changes from the slot of a subscription.
 *
 * postgresql.conf is written last, and shows that the rest is done.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "copy.h"
#include "files.h"
#include "report.h"

#define HEADING "# Written by \"paxosctl open\".\n"
#define ASIDE ".before-open"
#define TABLESPACES ".tablespaces"
#define MARK "paxos_ext.mark"
#define SENTINEL "paxos_ext.node"

#define FIRST_WITH_LOGIN_TRIGGERS 17

static const char *const kept_settings[] = {"restore_command",
											"recovery_target",
											"recovery_target_inclusive",
											"recovery_target_lsn",
											"recovery_target_name",
											"recovery_target_time",
											"recovery_target_timeline",
											"recovery_target_xid",
											"datestyle",
											"timezone",
											"dynamic_library_path",
											"extension_control_path"};

/* The directory of the socket is the data directory.  A copied logical slot needs this wal_level. */
static const char own_settings[] = "listen_addresses = ''\n"
								   "unix_socket_directories = '.'\n"
								   "unix_socket_permissions = 0700\n"
								   "archive_mode = off\n"
								   "max_worker_processes = 0\n"
								   "max_logical_replication_workers = 0\n"
								   "autovacuum = off\n"
								   "wal_level = logical\n"
								   "hot_standby = off\n"
								   "recovery_target_action = promote\n";

/* Debian's backups have no postgresql.conf, but the control file has these. */
static const struct
{
	const char *name;
	const char *label;
} limits[] = {{"max_connections", "max_connections setting:"},
			  {"max_locks_per_transaction", "max_locks_per_xact setting:"},
			  {"max_prepared_transactions", "max_prepared_xacts setting:"}};

bool
copy_is_isolated(void)
{
	return starts_with(read_file("postgresql.conf"), HEADING);
}

/*
 * A member notes in its mark when its sentinel was created (acceptor/identity.c).  A copy of that file is younger.
 * Without statx() it notes nothing.
 */
void
check_is_no_member(const char *directory)
{
#ifdef STATX_BTIME
	glob_t marks = {0};

	(void) glob(MARK "*", 0, NULL, &marks);
	for (size_t i = 0; i < marks.gl_pathc; i++)
	{
		const char *mark = marks.gl_pathv[i];
		struct statx st;

		if (statx(AT_FDCWD, format(SENTINEL "%s", mark + strlen(MARK)), 0, STATX_BTIME, &st) == 0 &&
			strstr(read_file(mark), format("born %lld.%09u,", (long long) st.stx_btime.tv_sec,
										   st.stx_btime.tv_nsec)) != NULL)
			fail(
				EXIT_ERROR, "The member would lose its place in the cluster.",
				format(
					"Copy the directory first.  If it is a snapshot of a volume, remove its file \"%s\", and use --copied.",
					mark),
				"\"%s\" has the original files of a member", directory);
	}
	globfree(&marks);
#endif
}

/* pgBackRest refuses to restore a tablespace into the data directory, so one place beside it is allowed, too. */
static void
check_is_own(const char *directory, const char *path)
{
	const char *target = realpath(path, NULL);

	if (!starts_with(target, format("%s/", directory)) &&
		(target == NULL ||
		 !starts_with(format("%s/", target), format("%s" TABLESPACES "/", directory))))
		fail(EXIT_ERROR, "The original server may be using those files.",
			 format("Restore pg_wal as a directory, and tablespaces below \"%s" TABLESPACES "\".",
					directory),
			 "\"%s\" leads out of the copy, to \"%s\"", path, target != NULL ? target : path);
}

void
check_copy_has_own_files(const char *directory)
{
	glob_t links = {0};

	if (read_bytes("tablespace_map").length > 0)
		fail(EXIT_ERROR, NULL, "Remove that file, and link the restored tablespaces in pg_tblspc.",
			 "\"tablespace_map\" can lead out of the copy");
	check_is_own(directory, "pg_wal");
	(void) glob("pg_tblspc/*", 0, NULL, &links);
	for (size_t i = 0; i < links.gl_pathc; i++)
		check_is_own(directory, links.gl_pathv[i]);
	globfree(&links);
}

void
allow_new_tablespaces(bool allow)
{
	if (chmod("pg_tblspc", allow ? S_IRWXU : S_IRUSR | S_IXUSR) != 0)
		fail_system("could not change the permissions of directory \"pg_tblspc\"");
}

/* The file can be a link to that of the original, so it is never written to.  Returns its text, or NULL. */
static char *
set_aside(const char *name)
{
	const char *aside = format("%s" ASIDE, name);

	if (access(aside, F_OK) != 0 && rename(name, aside) != 0 && errno != ENOENT)
		fail_system("could not rename file \"%s\"", name);
	remove_file(name);
	return read_file(aside);
}

static void
keep_settings(Buffer *kept, char *text)
{
	for (const char *line; (line = strsep(&text, "\n")) != NULL;)
	{
		const char *setting = trimmed(line);
		const char *name = format("%.*s", (int) strcspn(setting, " \t="), setting);

		for (int i = 0; i < lengthof(kept_settings); i++)
		{
			if (strcasecmp(name, kept_settings[i]) == 0)
				append(kept, "%s\n", setting);
		}
	}
}

void
isolate_copy(long major_version, const char *control_data)
{
	Buffer text = {0};

	if (chmod(".", S_IRWXU) != 0)
		fail_system("could not change the permissions of the directory");
	append(&text, HEADING "%s", own_settings);
	if (major_version >= FIRST_WITH_LOGIN_TRIGGERS)
		append(&text, "event_triggers = off\n");
	for (int i = 0; i < lengthof(limits); i++)
	{
		const char *line = strstr(control_data, limits[i].label);

		if (line != NULL)
			append(&text, "%s = %ld\n", limits[i].name,
				   strtol(line + strlen(limits[i].label), NULL, 10));
	}
	keep_settings(&text, set_aside("postgresql.conf"));
	keep_settings(&text, set_aside("postgresql.auto.conf"));
	(void) set_aside("pg_hba.conf");
	write_file("pg_hba.conf", "local all all trust\n");

	/* A standby would wait for more WAL for ever. */
	if (access("standby.signal", F_OK) == 0 && strcasestr(text.data, "\nrestore_command") != NULL)
		write_file("recovery.signal", "");
	remove_file("standby.signal");
	write_file("postgresql.conf", text.data);
}
