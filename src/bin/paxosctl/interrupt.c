/*
 * interrupt.c
 *	  Steps that Ctrl-C must not cut short.
 *
 * A restart that is interrupted leaves the server down, and paxosctl can do nothing without a server.  So the command
 * that restarts it has a process group of its own.  Ignoring the signal would not do, because pg_ctl installs a handler
 * that stops the server.  Nor would a session of its own, in which sudo could not ask for a password.
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include "interrupt.h"

static const int held_signals[] = {SIGINT, SIGTERM, SIGHUP};

static volatile sig_atomic_t pending = 0;
static PGcancel *volatile cancel = NULL;

static void
note_signal(int number)
{
	static const char text[] = "\npaxosctl: finishing this step first\n";
	int saved_errno = errno;
	char error[256];

	pending = number;
	if (cancel != NULL)
		(void) PQcancel(cancel, error, sizeof(error));
	else
		(void) !write(STDERR_FILENO, text, sizeof(text) - 1);
	errno = saved_errno;
}

/* A signal that is ignored, as under nohup, or that has another handler, is left alone. */
static void
replace_handlers(void (*from)(int), void (*to)(int))
{
	struct sigaction action = {.sa_handler = to, .sa_flags = SA_RESTART | SA_RESETHAND};
	struct sigaction before;

	sigemptyset(&action.sa_mask);
	for (int i = 0; i < lengthof(held_signals); i++)
	{
		if (sigaction(held_signals[i], NULL, &before) == 0 && before.sa_handler == from)
			(void) sigaction(held_signals[i], &action, NULL);
	}
}

void
hold_interrupts(PGconn *conn)
{
	cancel = conn != NULL ? PQgetCancel(conn) : NULL;
	if (!is_interrupted())
		replace_handlers(SIG_DFL, note_signal);
}

bool
is_interrupted(void)
{
	return pending != 0;
}

void
resume_interrupts(void)
{
	replace_handlers(note_signal, SIG_DFL);
	if (is_interrupted())
		(void) raise(pending);
}

static bool
give_terminal_to(pid_t group)
{
	int terminal = open("/dev/tty", O_RDWR | O_CLOEXEC);
	void (*before)(int) = signal(SIGTTOU, SIG_IGN);
	bool given = terminal >= 0 && tcsetpgrp(terminal, group) == 0;

	(void) signal(SIGTTOU, before);
	if (terminal >= 0)
		(void) close(terminal);
	return given;
}

int
run_sheltered(void (*function)(const void *argument), const void *argument)
{
	pid_t child = fork();
	bool has_terminal = false;
	int status = -1;

	if (child == 0)
	{
		(void) setpgid(0, 0);
		function(argument);
	}

	/* A child that wants to talk to the user is stopped until it gets the terminal. */
	while (child > 0 && waitpid(child, &status, WUNTRACED) == child && WIFSTOPPED(status))
	{
		if (WSTOPSIG(status) == SIGTTIN || WSTOPSIG(status) == SIGTTOU)
			has_terminal = give_terminal_to(child);
		(void) kill(-child, SIGCONT);
	}
	if (has_terminal)
		(void) give_terminal_to(getpgrp());
	return status;
}
