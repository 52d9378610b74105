/*
 * files.c
 *	  Reading files, and replacing them so that a crash leaves either the old or the new contents.
 */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "files.h"
#include "report.h"
#include "server.h"

Buffer
read_stream(FILE *file, const char *name)
{
	Buffer bytes = {0};
	char block[4096];
	size_t n;

	do
	{
		n = fread(block, 1, sizeof(block), file);
		append_bytes(&bytes, block, n);
	} while (n == sizeof(block));
	if (ferror(file))
		fail_system("could not read file \"%s\"", name);
	return bytes;
}

Buffer
read_bytes(const char *path)
{
	FILE *file = fopen(path, "re");
	Buffer bytes;

	if (file == NULL && errno == ENOENT)
		return (Buffer){0};
	if (file == NULL)
		fail_system("could not open file \"%s\"", path);
	bytes = read_stream(file, path);
	fclose(file);
	return bytes;
}

char *
read_file(const char *path)
{
	return read_bytes(path).data;
}

bool
run_shell(const char *command, char **output)
{
	FILE *pipe = popen(command, "r");

	if (pipe == NULL)
		fail_system("could not run a child process");
	*output = read_stream(pipe, command).data;
	return pclose(pipe) == 0;
}

char *
directory_of(const char *path)
{
	return dirname(format("%s", path));
}

static void
flush_directory_of(const char *path)
{
	const char *directory = directory_of(path);
	int fd = open(directory, O_RDONLY | O_CLOEXEC);

	if (fd < 0 || fsync(fd) != 0)
		fail_system("could not fsync directory \"%s\"", directory);
	close(fd);
}

void
check_replaceable(const char *path)
{
	const char *resolved = realpath(path, NULL);
	const char *directory = directory_of(resolved != NULL ? resolved : path);
	struct stat file;

	if (access(directory, W_OK) != 0)
		fail_system("cannot write to directory \"%s\"", directory);
	if (stat(path, &file) == 0 && !started_by_root() &&
		(file.st_uid != geteuid() || (file.st_gid != getegid() && !group_member(file.st_gid))))
		fail(EXIT_ERROR, "It belongs to another user or group, and would lose its owner.",
			 "Run paxosctl as root.", "cannot change file \"%s\"", path);
}

/* Root's privileges are used for one call, on a file that this process has just created. */
static bool
copy_owner(int fd, const struct stat *from)
{
	uid_t user = geteuid();
	bool copied;

	if (fchown(fd, from->st_uid, from->st_gid) == 0)
		return true;
	if (!started_by_root() || seteuid(0) != 0)
		return false;
	copied = fchown(fd, from->st_uid, from->st_gid) == 0;
	if (seteuid(user) != 0)
		fail_system("could not give up the privileges of root");
	return copied;
}

const char *
try_write_file(const char *path, const char *text)
{
	char *resolved = realpath(path, NULL); /* a symbolic link stays one */
	const char *target = resolved != NULL ? resolved : path;
	const char *temporary = format("%s.paxosctl-new", target);
	const char *error = NULL;
	struct stat old;
	bool exists = stat(target, &old) == 0;
	mode_t mode = starts_with(path, OWN_DIRECTORY "/") ? 0600 : 0644;
	FILE *file;
	int fd;

	(void) unlink(temporary);
	fd = open(temporary, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR);
	if (fd < 0 || (file = fdopen(fd, "w")) == NULL)
		error = format("could not create file \"%s\": %s", temporary, strerror(errno));
	else if (fchmod(fd, exists ? old.st_mode & 0777 : mode) != 0 ||
			 (exists && !copy_owner(fd, &old)) || fputs(text, file) == EOF || fflush(file) != 0 ||
			 fsync(fd) != 0 || fclose(file) != 0)
		error = format("could not write file \"%s\": %s", temporary, strerror(errno));
	else if (rename(temporary, target) != 0)
		error = format("could not rename file \"%s\" to \"%s\": %s", temporary, target,
					   strerror(errno));
	if (error != NULL)
		(void) unlink(temporary);
	else
		flush_directory_of(target);
	free(resolved);
	return error;
}

void
write_file(const char *path, const char *text)
{
	const char *error = try_write_file(path, text);

	if (error != NULL)
		fail(EXIT_ERROR, NULL, NULL, "%s", error);
}

void
remove_file(const char *path)
{
	if (unlink(path) != 0 && errno != ENOENT)
		fail_system("could not remove file \"%s\"", path);
}

void
create_own_directory(void)
{
	if (mkdir(OWN_DIRECTORY, S_IRWXU) != 0 && errno != EEXIST)
		fail_system("could not create directory \"%s\"", OWN_DIRECTORY);
	flush_directory_of(OWN_DIRECTORY);
}
