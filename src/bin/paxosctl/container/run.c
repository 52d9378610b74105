/*
 * run.c
 *	  paxosctl run: the first process of a container.
 *
 * It prepares the volume (volume.c), starts the server, and lives as long as that does.  It never
 * connects: one child makes the server a member (peers.c), one answers load balancers (http.c), and
 * another drains it.  So nothing that hangs can keep it from stopping the server.
 *
 * Signals are blocked from the start.  One that arrives during the initialization takes effect after
 * it, and the volume stays usable.
 */
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child.h"
#include "commands.h"
#include "variables.h"
#include "drain.h"
#include "files.h"
#include "http.h"
#include "login.h"
#include "peers.h"
#include "report.h"
#include "secret.h"
#include "server.h"
#include "volume.h"

/* For the hand-over, which follows the wait for transactions. */
#define HAND_OVER_SECONDS 15

/* A process id is 0 if the process is not running. */
static pid_t postmaster;
static pid_t joiner;
static pid_t drainer;
static pid_t http_server;

static int http_socket;

static bool has_started;
static bool is_stopping;
static bool is_restarting;

/* After a crash, the file can be that of the previous server. */
static bool
accepts_connections(void)
{
	char *text = read_file("postmaster.pid");
	bool is_ready =
		text != NULL && strtol(text, NULL, 10) == postmaster && strstr(text, "\nready") != NULL;

	free(text);
	return is_ready;
}

static _Noreturn void
drain(void)
{
	alarm((unsigned) container.drain_seconds + HAND_OVER_SECONDS);
	log_in();
	if (!equal(server.database, container.database) || !equal(node_state(), "member"))
		finish(EXIT_OK);
	note("paxosctl: draining");
	(void) drain_node(server.conn, container.drain_seconds);
	finish(EXIT_OK);
}

/* A second SIGTERM does not wait for the drain.  The other signals mean what they mean to PostgreSQL. */
static void
stop(int signal_number)
{
	bool drains = signal_number == SIGTERM && has_started && !is_stopping;

	is_stopping = true;
	if (joiner != 0)
		kill(joiner, SIGKILL);
	if (!drains)
		kill(postmaster, signal_number == SIGQUIT ? SIGQUIT : SIGINT);
	else if ((drainer = start_child(SIGKILL)) == 0)
		drain();
}

static bool
is_told_to_stop(void)
{
	sigset_t pending;

	return sigpending(&pending) == 0 &&
		   (sigismember(&pending, SIGTERM) || sigismember(&pending, SIGINT) ||
			sigismember(&pending, SIGQUIT));
}

static void
start_server(void)
{
	char **command;

	remove_file(RESTART_FILE);
	configure_node();
	command = server_command();
	if (is_told_to_stop())
		finish(EXIT_OK);
	has_started = is_restarting = false;
	if ((postmaster = start_child(SIGINT)) == 0)
		become_program(command);
}

/* The pause is for one that fails again and again. */
static void
start_http_server(unsigned pause_seconds)
{
	if ((http_server = start_child(SIGKILL)) != 0)
		return;
	sleep(pause_seconds);
	serve_http(http_socket);
}

/* The joiner has changed settings (databases.c), or found that the cluster's database has another name (peers.c). */
static void
restart_if_asked(void)
{
	const char *database = read_file(DATABASE_FILE);
	bool is_renamed =
		equal(database, container.former_database) && !equal(database, container.database);

	if (is_stopping || (!is_renamed && read_file(RESTART_FILE) == NULL))
		return;
	if (is_renamed)
		container.database = container.former_database;
	if (is_renamed && http_server != 0)
		kill(http_server, SIGKILL); /* its successor has the new name */
	is_restarting = true;
	kill(postmaster, SIGINT);
}

/* The first process also inherits the orphans of the container. */
static void
reap_children(void)
{
	pid_t child;
	int status;

	while ((child = waitpid(-1, &status, WNOHANG)) > 0)
	{
		if (child == postmaster && status != 0)
			fail(EXIT_ERROR, NULL, NULL, "the server has %s %d",
				 WIFEXITED(status) ? "exited with code" : "been terminated by signal",
				 WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
		if (child == postmaster && (is_stopping || !is_restarting))
			finish(EXIT_OK);
		if (child == postmaster)
			start_server();
		if (child == joiner)
		{
			joiner = 0;
			restart_if_asked();
		}
		if (child == http_server)
			start_http_server(1);
		if (child == drainer)
		{
			drainer = 0;
			kill(postmaster, SIGINT);
		}
	}
}

void
command_run(void)
{
	static const int handled[] = {SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM};
	const struct timespec tick = {.tv_nsec = 50L * 1000 * 1000};
	sigset_t signals;

	sigemptyset(&signals);
	for (int i = 0; i < lengthof(handled); i++)
		sigaddset(&signals, handled[i]);
	sigprocmask(SIG_BLOCK, &signals, NULL);

	read_container_variables();
	read_secret();
	prepare_volume();
	unsetenv("POSTGRES_PASSWORD");
	if (container.http.port != 0)
	{
		http_socket = listen_for_http(container.http);
		start_http_server(0);
	}
	start_server();

	for (;;)
	{
		int signal_number = sigtimedwait(&signals, NULL, has_started ? NULL : &tick);

		if (signal_number == SIGCHLD)
			reap_children();
		else if (signal_number == SIGHUP)
			kill(postmaster, SIGHUP);
		else if (signal_number > 0)
			stop(signal_number);
		else if (!has_started && !is_stopping && accepts_connections())
		{
			has_started = true;
			joiner = keep_trying(form_or_join);
		}
	}
}
