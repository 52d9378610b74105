/*
 * files.c
 *	  Small text files, which are read and replaced as a whole.  The postmaster uses this, too.
 *
 * No state.
 */
#include "postgres.h"

#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/string.h"
#include "lib/stringinfo.h"
#include "storage/fd.h"

#include "config/files.h"

static _Noreturn void
fail_on(const char *action, const char *path)
{
	ereport(ERROR, (errcode_for_file_access(), errmsg("could not %s \"%s\": %m", action, path)));
	pg_unreachable();
}

char *
paxos_read_text_file(const char *path)
{
	FILE *file = AllocateFile(path, "r");
	StringInfoData text;

	if (file == NULL && errno != ENOENT)
		fail_on("open file", path);
	initStringInfo(&text);
	while (file != NULL && pg_get_line_append(file, &text, NULL))
		continue;
	if (file != NULL && (ferror(file) || FreeFile(file) != 0))
		fail_on("read file", path);
	return text.data;
}

static char *
target_of(const char *path)
{
	char resolved[PATH_MAX];

	return pstrdup(realpath(path, resolved) != NULL ? resolved : path);
}

void
paxos_check_replaceable(const char *path)
{
	char *directory = target_of(path);
	struct stat file;

	get_parent_directory(directory);
	if (access(directory, W_OK) != 0)
		fail_on("write to directory", directory);
	if (access(path, W_OK) != 0 || stat(path, &file) != 0)
		fail_on("write to file", path);
	if (file.st_uid != geteuid())
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("file \"%s\" does not belong to the server's user", path)));
}

void
paxos_replace_text_file(const char *path, const char *text)
{
	const char *target = target_of(path);
	const char *temporary = psprintf("%s.paxos-new", target);
	FILE *file = AllocateFile(temporary, "w");
	struct stat old;

	if (stat(target, &old) != 0)
		old = (struct stat){.st_mode = S_IRUSR | S_IWUSR, .st_gid = (gid_t) -1};
	if (file == NULL || fchmod(fileno(file), old.st_mode & (S_IRWXU | S_IRWXG | S_IRWXO)) != 0 ||
		fchown(fileno(file), (uid_t) -1, old.st_gid) != 0 || fputs(text, file) < 0 ||
		FreeFile(file) != 0)
		fail_on("write file", temporary);
	(void) durable_rename(temporary, target, ERROR);
}
