/*
 * trial.c
 *	  Whether the server could start again.
 *
 * The running server cannot tell.  It may have loaded an older library, and be older than the installed program.  And it
 * shows an invalid value of some settings just like one that needs a restart.  So the installed program is asked for a
 * setting, after which it exits without starting anything.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "files.h"
#include "report.h"
#include "server.h"
#include "trial.h"

static const char *const linked_files[] = {"PG_VERSION", "global/pg_control"};

/* Returns the program's output if it has failed, or else NULL. */
static const char *
try_postgres(const char *directory, const char *config_file, const char *arguments)
{
	const char *command = format("%s -D %s -c data_directory=%s -c config_file=%s %s 2>&1",
								 quote_shell(server_program("postgres")), quote_shell(directory),
								 quote_shell(directory), quote_shell(config_file), arguments);
	char *output;

	return run_shell(command, &output) ? NULL : output;
}

/* The message that ends the program names the file, in every language. */
void
check_settings_are_valid(void)
{
	const char *error =
		try_postgres(server.data_directory, server_setting("config_file"), "-C port");

	if (error != NULL && strstr(error, ".conf") != NULL)
		fail(EXIT_ERROR, trimmed(error), "Correct it, then repeat this command.",
			 "the server's configuration has an error");
}

/*
 * A library that was built for a later minor release can lack a symbol.  The program loads libraries only for a setting
 * that it must compute, and then locks its data directory.  So it gets a temporary one, with links to the files that it reads.
 */
void
check_library_loads(void)
{
	char *directory = mkdtemp(format("/tmp/paxosctl.XXXXXX"));
	const char *error = NULL;
	bool ready;

	if (directory == NULL)
		return;
	ready = mkdir(format("%s/global", directory), S_IRWXU) == 0;
	for (int i = 0; ready && i < lengthof(linked_files); i++)
		ready = symlink(format("%s/%s", server.data_directory, linked_files[i]),
						format("%s/%s", directory, linked_files[i])) == 0;
	if (ready)
		error = try_postgres(
			directory, "/dev/null",
			format(
				"-c shared_preload_libraries=paxos_ext -c dynamic_library_path=%s -C shared_memory_size",
				quote_shell(server_setting("dynamic_library_path"))));
	for (int i = 0; i < lengthof(linked_files); i++)
		(void) unlink(format("%s/%s", directory, linked_files[i]));
	(void) rmdir(format("%s/global", directory));
	(void) rmdir(directory);

	/* Any other failure is one of the trial, and says nothing about the library. */
	error = error != NULL ? strstr(error, "FATAL:") : NULL;
	if (error != NULL && strstr(error, "paxos_ext") != NULL)
		fail(
			EXIT_ERROR, trimmed(error + strlen("FATAL:")),
			"Install the newest minor release of PostgreSQL, or build paxos_ext for the installed one.",
			"the server could not start with the installed paxos_ext");
}
