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

#include "configuration.h"
#include "files.h"
#include "report.h"
#include "server.h"
#include "trial.h"

/* The last one is part of the configuration. */
static const char *const linked_files[] = {"PG_VERSION", "global/pg_control",
										   "postgresql.auto.conf"};

/* A line that has been removed leaves the default. */
static const char *
setting_after_restart(const char *name)
{
	return query_value(
		server.conn,
		"SELECT CASE WHEN source = 'command line' THEN setting ELSE coalesce((SELECT f.setting"
		" FROM pg_file_settings f WHERE lower(f.name) = s.name ORDER BY seqno DESC LIMIT 1), boot_val) END"
		" FROM pg_settings s WHERE name = $1",
		PARAMETERS(name));
}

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
 * The program loads libraries only for a setting that it must compute, and then locks its data directory.  So it gets a
 * temporary one, with links to the files that it reads.  Returns its FATAL message, or NULL.
 */
static const char *
try_libraries(const char *libraries, bool with_configuration)
{
	char *directory = mkdtemp(format("/tmp/paxosctl.XXXXXX"));
	int n_files = lengthof(linked_files) - !with_configuration;
	const char *error = NULL;
	bool ready;

	if (directory == NULL)
		return NULL;
	ready = mkdir(format("%s/global", directory), S_IRWXU) == 0;
	for (int i = 0; ready && i < n_files; i++)
		ready = symlink(format("%s/%s", server.data_directory, linked_files[i]),
						format("%s/%s", directory, linked_files[i])) == 0;
	if (ready)
		error = try_postgres(
			directory, with_configuration ? server_setting("config_file") : "/dev/null",
			format("-c shared_preload_libraries=%s -c dynamic_library_path=%s -c ssl=off "
				   "-c lc_messages=C -c log_destination=stderr -C shared_memory_size",
				   quote_shell(libraries),
				   quote_shell(setting_after_restart("dynamic_library_path"))));
	for (int i = 0; i < n_files; i++)
		(void) unlink(format("%s/%s", directory, linked_files[i]));
	(void) rmdir(format("%s/global", directory));
	(void) rmdir(directory);

	error = error != NULL ? strstr(error, "FATAL:") : NULL;
	return error != NULL ? trimmed(error + strlen("FATAL:")) : NULL;
}

/* A library that was built for a later minor release can lack a symbol. */
void
check_library_loads(void)
{
	const char *error = try_libraries("paxos_ext", false);

	/* Any other failure is one of the trial, and says nothing about the library. */
	if (error != NULL && strstr(error, "paxos_ext") != NULL)
		fail(
			EXIT_ERROR, error,
			"Install the newest minor release of PostgreSQL, or build paxos_ext for the installed one.",
			"the server could not start with the installed paxos_ext");
}

void
check_list_of_libraries(void)
{
	const char *list = setting_after_restart("shared_preload_libraries");
	const char *error;

	if (!equal(libraries_with_extension(list), trimmed(list)))
		fail(EXIT_ERROR, format("The list would be '%s'.", list),
			 "Add paxos_ext to it, then repeat this command.",
			 "shared_preload_libraries would lack paxos_ext after the restart");

	/* Other libraries can need their settings.  A failure that also occurs without them is not theirs. */
	error = try_libraries(list, true);
	if (error != NULL && try_libraries("paxos_ext", true) == NULL)
		fail(EXIT_ERROR, error,
			 "Correct the list or install the library, then repeat this command.",
			 "the server could not start with shared_preload_libraries = '%s'", list);
}
