/*
 * library.c
 *	  Whether the server could start with the installed library.
 *
 * A library that was built for a later minor release can lack a symbol.  LOAD would not tell: the running server may
 * have loaded an older library, and be older than the installed program.  So that program is asked for a setting that it
 * computes after it has loaded its libraries.  It then exits without starting anything.  It insists on locking a data
 * directory, and gets a temporary one with links to the two files that it reads.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "library.h"
#include "report.h"
#include "server.h"

static const char *const linked_files[] = {"PG_VERSION", "global/pg_control"};

/* Returns the program's output if it has failed, or else NULL. */
static const char *
try_postgres(const char *directory)
{
	const char *libraries =
		format("dynamic_library_path=%s", server_setting("dynamic_library_path"));
	FILE *output =
		popen(format("%s -D %s -C shared_memory_size -c config_file=/dev/null -c data_directory=%s "
					 "-c shared_preload_libraries=paxos_ext -c %s 2>&1",
					 quote_shell(server_program("postgres")), quote_shell(directory),
					 quote_shell(directory), quote_shell(libraries)),
			  "r");
	Buffer text = {0};
	char line[1024];

	if (output == NULL)
		return NULL;
	while (fgets(line, sizeof(line), output) != NULL)
		append(&text, "%s", line);
	return pclose(output) != 0 ? contents(&text) : NULL;
}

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
		error = try_postgres(directory);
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
