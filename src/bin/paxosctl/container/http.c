/*
 * http.c
 *	  The checks of "paxosctl probe" over HTTP, for load balancers.
 *
 * A check exits after an error, frees nothing, and can hang with the server.  So each runs in a child, whose exit code is the
 * answer, and this process allocates nothing after its start.  It has one thread, so that it can fork.
 *
 * However many requests arrive, one check of each kind runs at a time, and they share its answer.  A check keeps no session,
 * which would hold up a shutdown or DROP DATABASE, and would not notice that the server refuses new ones.
 *
 * Anybody may ask.  So every answer is one of this file's sentences, and what the server has said goes only to standard error.
 */
#include <fcntl.h>
#include <microhttpd.h>
#include <netdb.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "child.h"
#include "http.h"
#include "options.h"
#include "plan.h"
#include "probe.h"
#include "report.h"
#include "server.h"
#include "variables.h"

#define REUSE_SECONDS 0.25 /* an answer is given again for so long */
#define ANSWER_SECONDS 3   /* a request waits so long for a check */
#define GIVE_UP_SECONDS \
	30 /* a check waits longer, or each would leave a session in a server that hangs */
#define IDLE_SECONDS 5 /* for a client that sends no request */
#define MAX_CLIENTS 500
#define POLL_MS 5

#define PASSED "OK"
#define SILENT "The server does not answer"
#define REFUSES "The server does not accept connections"
#define UNKNOWN "The server is not in a cluster, or could not be checked"
#define DRAINING "This node is draining"

/* The reasons of run_check() that may be repeated, by their beginnings.  The last stands for all others. */
static const char *const reasons[] = {
	DRAINING,
	"This node is a witness",
	"This node is quarantined",
	"This node is joining its cluster",
	"This node has not finished joining its cluster",
	"This node has been removed from its cluster",
	"This node does not have the data yet",
	"This node has not caught up since it started",
	"This node cannot apply the log",
	"This node cannot write its log",
	"This server is a physical standby",
	"This node knows of no leader",
	"This node leads, but a majority of the members does not answer",
	"The leader is not responding",
	"A replicated database is not usable",
	"This node cannot write"};

/* A child's exit code for the first of them.  It is above every ExitCode. */
#define FIRST_REASON 32

typedef struct Checker
{
	pid_t child;        /* 0 if no check is running */
	int messages;       /* the child's standard error */
	double since;       /* when the child has started, or else ended */
	const char *answer; /* of the last child; NULL before the first has ended */
	struct MHD_Connection *waiting[MAX_CLIENTS];
	int n_waiting;
} Checker;

static Checker checkers[N_CHECKS];

/* ---- the socket ---- */

Address
parse_http_address(const char *text, const char *source)
{
	const char *hint =
		format("%s takes a port, or a host and a port, as in 10.0.0.1:8008.", source);
	long port = is_number(text) ? strtol(text, NULL, 10) : 0;

	if (port >= 1 && port <= 65535)
		return (Address){NULL, (int) port};
	return parse_address(text, 0, hint);
}

/* Returns -1 and sets errno if it fails. */
static int
try_to_listen(const char *host, int port)
{
	struct addrinfo hints = {.ai_flags = AI_PASSIVE, .ai_socktype = SOCK_STREAM};
	struct addrinfo *found;
	int error = getaddrinfo(host, format("%d", port), &hints, &found);
	int fd = -1;

	if (error != 0)
		fail(EXIT_ERROR, NULL, NULL, "could not resolve host name \"%s\": %s", host,
			 gai_strerror(error));
	for (const struct addrinfo *a = found; a != NULL && fd < 0; a = a->ai_next)
	{
		fd = socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
		if (fd < 0)
			continue;
		if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int)) != 0 ||
			(a->ai_family == AF_INET6 &&
			 setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int)) != 0) ||
			bind(fd, a->ai_addr, a->ai_addrlen) != 0 || listen(fd, MAX_CLIENTS) != 0)
		{
			close(fd);
			fd = -1;
		}
	}
	freeaddrinfo(found);
	return fd;
}

int
listen_for_http(Address address)
{
	int fd = try_to_listen(address.host != NULL ? address.host : "::", address.port);

	if (fd < 0 && address.host == NULL)
		fd = try_to_listen("0.0.0.0", address.port);
	if (fd < 0)
		fail_system("could not listen for HTTP on %s",
					address.host != NULL ? address_text(address) : format("port %d", address.port));
	return fd;
}

/* ---- checking ---- */

static _Noreturn void
check_and_exit(Check check)
{
	const char *why;
	int reason = 0;

	alarm(GIVE_UP_SECONDS);
	setenv("PGCONNECT_TIMEOUT", "0", 1);
	options.json = false;
	if ((why = run_check(check)) == NULL)
		exit(EXIT_OK);
	note("paxosctl: detail: %s", one_line(why));
	while (reason < lengthof(reasons) - 1 && !starts_with(why, reasons[reason]))
		reason++;
	exit(FIRST_REASON + reason);
}

static void
start_check(Check check)
{
	Checker *checker = &checkers[check];
	int ends[2];

	if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0)
		fail_system("could not create a pipe");
	if ((checker->child = start_child(SIGKILL)) == 0)
	{
		if (dup2(ends[1], STDERR_FILENO) < 0)
			fail_system("could not redirect standard error");
		check_and_exit(check);
	}
	close(ends[1]);
	checker->messages = ends[0];
	checker->since = seconds_now();
}

static const char *
answer_of(int status)
{
	int code = WEXITSTATUS(status);

	if (!WIFEXITED(status))
		return SILENT;
	if (code >= FIRST_REASON && code < FIRST_REASON + lengthof(reasons))
		return reasons[code - FIRST_REASON];
	return code == EXIT_OK ? PASSED : code == EXIT_NO_CONNECTION ? REFUSES : UNKNOWN;
}

/* Takes the answer of a check that has ended, and logs it if it is new. */
static void
collect(Check check)
{
	Checker *checker = &checkers[check];
	char messages[2048];
	ssize_t length;
	int status;

	if (checker->child == 0 || waitpid(checker->child, &status, WNOHANG) != checker->child)
		return;
	length = read(checker->messages, messages, sizeof(messages));
	close(checker->messages);
	if (!equal(answer_of(status), checker->answer))
		fprintf(stderr, "paxosctl: %s: %s.\n%.*s", check_names[check], answer_of(status),
				length > 0 ? (int) length : 0, messages);
	checker->child = 0;
	checker->since = seconds_now();
	checker->answer = answer_of(status);
}

/* NULL if a request must wait. */
static const char *
current_answer(const Checker *checker)
{
	double age = seconds_now() - checker->since;

	if (checker->child != 0)
		return age > ANSWER_SECONDS ? SILENT : NULL;
	return age < REUSE_SECONDS ? checker->answer : NULL;
}

/* ---- answering ---- */

static enum MHD_Result
respond(struct MHD_Connection *client, unsigned status, const char *sentence)
{
	char body[128];
	struct MHD_Response *response = MHD_create_response_from_buffer(
		(size_t) snprintf(body, sizeof(body), "%s.\n", sentence), body, MHD_RESPMEM_MUST_COPY);
	enum MHD_Result result;

	if (response == NULL)
		return MHD_NO;
	MHD_add_response_header(response, MHD_HTTP_HEADER_CONTENT_TYPE, "text/plain");
	MHD_add_response_header(response, MHD_HTTP_HEADER_CACHE_CONTROL, "no-store");
	result = MHD_queue_response(client, status, response);
	MHD_destroy_response(response);
	return result;
}

/* Called again for a client that has waited.  The method does not matter: load balancers use GET, HEAD and OPTIONS. */
static enum MHD_Result
handle_request(void *argument, struct MHD_Connection *client, const char *path, const char *method,
			   const char *version, const char *upload, size_t *upload_size, void **state)
{
	Check check = equal(path, "/") ? CHECK_READINESS : check_named(path + (path[0] == '/'));
	Checker *checker;
	const char *answer;

	if (check == N_CHECKS)
		return respond(client, MHD_HTTP_BAD_REQUEST,
					   "The paths are /readiness, /liveness and /startup");
	checker = &checkers[check];
	if ((answer = current_answer(checker)) == NULL)
	{
		if (checker->n_waiting == MAX_CLIENTS)
			return MHD_NO;
		if (checker->child == 0)
			start_check(check);
		checker->waiting[checker->n_waiting++] = client;
		MHD_suspend_connection(client);
		return MHD_YES;
	}

	/* Only this status makes HAProxy send no new clients, but leave those that are connected. */
	if (equal(answer, DRAINING) &&
		equal(MHD_lookup_connection_value(client, MHD_GET_ARGUMENT_KIND, "draining"), "404"))
		return respond(client, MHD_HTTP_NOT_FOUND, answer);
	return respond(client, equal(answer, PASSED) ? MHD_HTTP_OK : MHD_HTTP_SERVICE_UNAVAILABLE,
				   answer);
}

/* The data directory can be missing for a while, as during a restore. */
static void
give_up_root(void)
{
	const char *directory = options.pgdata != NULL ? options.pgdata : variable("PGDATA");

	leave_root(directory != NULL && access(directory, F_OK) == 0 ? directory : NULL);
	if (geteuid() == 0)
		fail(EXIT_USAGE, NULL, "Run it as the user that runs the server.",
			 "cannot answer HTTP requests as root");
	if (setresuid(geteuid(), geteuid(), geteuid()) != 0)
		fail_system("could not give up root's privileges");
}

void
serve_http(int listener)
{
	struct MHD_Daemon *daemon;

	give_up_root();
	daemon = MHD_start_daemon(
		MHD_USE_AUTO | MHD_ALLOW_SUSPEND_RESUME, 0, NULL, NULL, handle_request, NULL,
		MHD_OPTION_LISTEN_SOCKET, listener, MHD_OPTION_CONNECTION_LIMIT, (unsigned) MAX_CLIENTS,
		MHD_OPTION_CONNECTION_TIMEOUT, (unsigned) IDLE_SECONDS, MHD_OPTION_END);
	if (daemon == NULL)
		fail(EXIT_ERROR, NULL, NULL, "could not start the HTTP server");
	for (;;)
	{
		bool is_checking = false;

		for (Check check = 0; check < N_CHECKS; check++)
		{
			Checker *checker = &checkers[check];

			is_checking |= checker->child != 0;
			collect(check);
			while (checker->n_waiting > 0 &&
				   (checker->child == 0 || current_answer(checker) != NULL))
				MHD_resume_connection(checker->waiting[--checker->n_waiting]);
		}
		if (MHD_run_wait(daemon, is_checking ? POLL_MS : -1) != MHD_YES)
			fail(EXIT_ERROR, NULL, NULL, "could not wait for HTTP requests");
	}
}
