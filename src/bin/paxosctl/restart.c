/*
 * restart.c
 *	  Restarting the server, and reloading its configuration.
 *
 * A server is restarted by whatever manages it: the user's --restart-command, Debian's
 * pg_ctlcluster, or pg_ctl.  pg_ctl would take a server out of its systemd unit, so it is not used
 * for one.
 *
 * Ctrl-C waits for the restart (interrupt.c).  If the server does not start with a changed configuration, the change is undone.
 * For shared settings the server does that itself (config/fallback.c in the extension).
 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "certificate.h"
#include "configuration.h"
#include "files.h"
#include "handshake.h"
#include "interrupt.h"
#include "options.h"
#include "plan.h"
#include "report.h"
#include "restart.h"
#include "server.h"

#define AUTO_FILE "postgresql.auto.conf"
#define RELOAD_SECONDS 15
#define MAX_INHERITED_FD 65536

typedef struct Restart
{
	const char *command; /* for the shell; NULL if there is no safe one */
	bool as_caller;      /* as root, if root has started paxosctl */
} Restart;

static const char *
postmaster_file(const char *name)
{
	return format("/proc/%ld/%s", strtol(read_file("postmaster.pid"), NULL, 10), name);
}

const char *
systemd_unit(void)
{
	const char *path = postmaster_file("cgroup");
	const char *groups = access(path, R_OK) == 0 ? trimmed(read_file(path)) : "";
	const char *unit = strrchr(groups, '/');

	return ends_with(unit, ".service") && strstr(unit, "postgres") != NULL ? unit + 1 : NULL;
}

/* The server keeps writing to the file that it has now. */
static const char *
log_file(void)
{
	const char *path = realpath(postmaster_file("fd/2"), NULL);
	struct stat file;

	if (path != NULL && stat(path, &file) == 0 && S_ISREG(file.st_mode))
		return path;
	return format("%s/server.log", server.data_directory);
}

/*
 * pg_ctl repeats the server's command line.  A relative -D in it would not be found from here, so it is
 * followed by an absolute one.  -D names the directory of postgresql.conf, unless config_file is given.
 */
static const char *
pg_ctl_options(void)
{
	const char *line = read_file("postmaster.opts");
	const char *arguments = line != NULL ? strstr(line, " \"") : NULL;
	const char *directory = NULL;

	for (const char *at = arguments; at != NULL && (at = strstr(at, " \"-D\" \"")) != NULL; at++)
		directory = at + strlen(" \"-D\" \"");
	if (directory == NULL || directory[0] == '/')
		return "";
	directory =
		strstr(arguments, "config_file=") != NULL || strstr(arguments, "config-file=") != NULL
			? server.data_directory
			: directory_of(server_setting("config_file"));
	return format(" --options=%s",
				  quote_shell(format("%s -D %s", trimmed(arguments), quote_shell(directory))));
}

const char *
debian_command(const char *config_file, const char *action)
{
	char version[16];
	char name[64];
	int end = 0;

	if (config_file != NULL &&
		sscanf(config_file, "/etc/postgresql/%15[0-9]/%63[A-Za-z0-9_.-]/postgresql.conf%n", version,
			   name, &end) == 2 &&
		end > 0 && name[0] != '-')
		return format("pg_ctlcluster %s %s %s", version, name, action);
	return NULL;
}

static Restart
choose_restart(void)
{
	const char *debian = debian_command(server_setting("config_file"), "restart");

	if (options.restart_command != NULL)
		return (Restart){options.restart_command, true};
	if (debian != NULL)
		return (Restart){debian, true};
	if (systemd_unit() != NULL)
		return (Restart){NULL, false};
	return (Restart){format("%s restart --silent --mode=fast --timeout=600 --pgdata=%s --log=%s%s",
							quote_shell(server_program("pg_ctl")),
							quote_shell(server.data_directory), quote_shell(log_file()),
							pg_ctl_options()),
					 false};
}

static bool
become_root(void)
{
	const struct passwd *root = getpwuid(0);

	return root != NULL && setresuid(0, 0, 0) == 0 && setgid(root->pw_gid) == 0 &&
		   initgroups(root->pw_name, root->pw_gid) == 0 && setenv("HOME", root->pw_dir, 1) == 0;
}

/* The server would inherit these, and use them for its connections to the other members. */
static void
forget_client_environment(void)
{
	for (char **entry = environ; *entry != NULL;)
	{
		if (starts_with(*entry, "PG") && !starts_with(*entry, "PG_") &&
			!starts_with(*entry, "PGDATA=") && !starts_with(*entry, "PGPORT=") &&
			strchr(*entry, '=') != NULL)
		{
			unsetenv(format("%.*s", (int) strcspn(*entry, "="), *entry));
			entry = environ;
		}
		else
			entry++;
	}
}

/* The server would keep them open, and whoever reads from one would wait for ever. */
static void
close_inherited_files(void)
{
	long limit = sysconf(_SC_OPEN_MAX);

	for (int fd = STDERR_FILENO + 1; fd < limit && fd < MAX_INHERITED_FD; fd++)
		fcntl(fd, F_SETFD, FD_CLOEXEC);
}

static _Noreturn void
become_restart_command(const void *argument)
{
	const Restart *restart = argument;
	int nothing = open("/dev/null", O_RDONLY | O_CLOEXEC);

	forget_client_environment();
	close_inherited_files();
	signal(SIGPIPE, SIG_DFL);

	/* Without setresuid(), exec overwrites the saved user ID, and root is gone for good. */
	if (nothing >= 0 && dup2(nothing, STDIN_FILENO) >= 0 &&
		dup2(STDERR_FILENO, STDOUT_FILENO) >= 0 && chdir("/") == 0 &&
		(!restart->as_caller || !started_by_root() || become_root()))
		execl("/bin/sh", "sh", "-c", restart->command, (char *) NULL);
	note("paxosctl: error: could not run \"%s\": %s", restart->command, strerror(errno));
	_exit(EXIT_ERROR);
}

/* The same command starts a server that is down. */
static void
go_back_if_down(const Restart *restart, const char *settings_before)
{
	bool has_fallen_back;

	if (!server_is_down())
		return;
	has_fallen_back = settings_before != NULL && !equal(settings_before, read_file(AUTO_FILE));
	if (!undo_configuration() && !has_fallen_back)
		return;
	(void) run_sheltered(become_restart_command, restart);
	fail(EXIT_ERROR,
		 server_is_down() ? "The former configuration is restored, but the server is still down."
						  : "It is running again with its former configuration.",
		 has_fallen_back
			 ? "See the server log for the cause, and \"paxosctl config show\" for the settings."
			 : "See the server log, fix the cause, and repeat this command.",
		 "the server did not start with the new configuration");
}

static void
restart_step(const void *argument)
{
	const Restart *restart = argument;
	const char *started_query = "SELECT pg_postmaster_start_time()";
	const char *started = query_value(server.conn, started_query, NO_PARAMETERS);
	const char *settings = read_file(AUTO_FILE);
	const char *error;

	PQfinish(server.conn);
	server.conn = NULL;
	hold_interrupts(NULL);
	if (run_sheltered(become_restart_command, restart) != 0)
	{
		go_back_if_down(restart, settings);
		fail(
			EXIT_RESTART_NEEDED, format("The command was: %s", restart->command),
			"See the server log, and check paxosctl.conf next to postgresql.conf.  Start the server, "
			"then repeat this command.",
			"could not restart the server");
	}
	if ((error = try_reconnect()) != NULL)
	{
		go_back_if_down(restart, settings);
		fail(EXIT_NO_CONNECTION, error, "See the server log.",
			 "could not connect to the server after its restart");
	}
	if (equal(started, query_value(server.conn, started_query, NO_PARAMETERS)))
		fail(EXIT_RESTART_NEEDED, format("The command was: %s", restart->command),
			 "Restart the server, then repeat this command.", "the server was not restarted");
	resume_interrupts();
}

static void
ask_for_restart_step(const void *argument)
{
	fail(EXIT_RESTART_NEEDED, "Its configuration has been changed.",
		 "Repeat this command with --restart, or restart the server and then repeat it.",
		 "the server must be restarted");
}

void
plan_restart(void)
{
	static Restart restart;
	const char *unit = systemd_unit();

	if (is_container())
		fail(EXIT_ERROR, "It is run by \"paxosctl run\".",
			 "Restart the container, which drains the node first.", "cannot restart the server");
	if (!options.restart)
	{
		plan_add(ask_for_restart_step, NULL,
				 "stop here, because the server must be restarted and --restart was not given");
		return;
	}
	restart = choose_restart();
	if (restart.command == NULL ||
		(unit != NULL && options.restart_command == NULL && !started_by_root()))
		fail(EXIT_ERROR, format("It is run by systemd, as unit \"%s\".", unit),
			 format("Run paxosctl as root, with --restart-command=%s.",
					quote_shell(format("systemctl restart %s", quote_shell(unit)))),
			 "cannot restart the server");
	plan_add(restart_step, &restart, "restart the server: %s", restart.command);
}

void
reload_and_verify(Address address)
{
	X509 *own = read_certificate(NODE_FILE);
	double deadline = seconds_now() + RELOAD_SECONDS;
	Handshake handshake;

	execute(server.conn, "SELECT pg_reload_conf()");
	do
	{
		handshake = shake_hands(address);
		if (own != NULL && handshake.chain != NULL &&
			X509_cmp(sk_X509_value(handshake.chain, 0), own) == 0)
			return;
		pause_briefly();
	} while (handshake.connected && seconds_now() < deadline);

	fail(EXIT_ERROR,
		 handshake.chain != NULL ? "The server there presents another certificate."
								 : handshake.error,
		 "Check --address, listen_addresses, the firewall and the server log.  Then repeat this "
		 "command.",
		 "could not reach this server at %s", address_text(address));
}
