/*
 * login.c
 *	  How "run" and "probe" log in to their own server.
 *
 * As in the official image, POSTGRES_PASSWORD only initializes a volume, and the role can have another one by now.  So what
 * a member needs every day, the readiness probe and draining, also works with the node's certificate.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "login.h"
#include "options.h"
#include "report.h"
#include "server.h"
#include "stage.h"
#include "variables.h"

/* Why the server has refused the superuser's name or password; or NULL. */
static const char *refusal;

static void
use_credentials(int user, int password)
{
	static int users_own = -1;

	if (users_own < 0)
		users_own = getenv("PGPASSWORD") != NULL;
	if (!users_own && password < container.passwords.n &&
		setenv("PGPASSWORD", container.passwords.values[password], 1) != 0)
		fail_system("could not set PGPASSWORD");
	options.pgdata = container.directory;
	options.database = container.database;
	options.username = container.superusers.values[user];
	locate_server();
}

/* libpq has no SQLSTATE for a failed login. */
static bool
is_about_credentials(const char *error)
{
	return strstr(error, "password") != NULL || strstr(error, "role \"") != NULL ||
		   strstr(error, "user \"") != NULL;
}

bool
try_log_in(const char *database)
{
	const char *first_error = NULL;

	refusal = NULL;
	for (int user = 0; user < container.superusers.n; user++)
	{
		for (int password = 0; password == 0 || password < container.passwords.n; password++)
		{
			const char *error;

			use_credentials(user, password);
			if (try_database(database, &error))
				return true;
			if (!is_about_credentials(error))
				return false;
			if (first_error == NULL)
				first_error = error;
		}
	}
	refusal = first_error;
	use_credentials(0, 0);
	return false;
}

void
log_in(void)
{
	bool is_refused = try_log_in(container.database) ? !server.superuser : refusal != NULL;

	if (!is_refused || chdir(container.directory) != 0 || !try_as_node(container.database))
		open_server(container.database);
}

/* A wrong password would be in the server's log after each probe.  A node that is not open may lack the role. */
void
log_in_to_look(void)
{
	use_credentials(0, 0);
	if (chdir(container.directory) != 0 || read_stage() != STAGE_OPEN ||
		!try_as_node(container.database))
		log_in();
}

void
require_superuser(const char *action)
{
	if (server.data_directory == NULL)
		fail(EXIT_ERROR,
			 refusal != NULL ? refusal
							 : format("Role \"%s\" is not a superuser.", options.username),
			 "POSTGRES_USER and POSTGRES_PASSWORD must be those of a superuser of this server.",
			 "could not %s", action);
}
