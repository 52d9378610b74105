/*
 * login.c
 *	  Connecting to another node without blocking the caller.
 *
 * What this file owns: parsing a conninfo, adding the options every connection
 * between nodes has, and a thread for each login, in which libpq connects.  What
 * goes over the connection is proposer/message.c's business (the proposer, which never
 * waits) and net/connection.c's (callers that may).
 *
 * Why a thread: PQconnectPoll() blocks.  It looks host names up; it computes the
 * hash of a password, which takes seconds when the role's has a million
 * iterations; it talks to a Kerberos server.  In the proposer's loop no heartbeat
 * would leave this node meanwhile, and the others would elect somebody else.
 *
 * Each address is tried alone, and given up when it has been silent for the time-out: libpq, when it is asked
 * not to block, goes on to the next address of a name only when the kernel gives
 * the first one up, after minutes.
 *
 * A server that has accepted the connection and is silent may be frozen, or may have hundreds of clients to log in
 * first.  Giving up would put this node at the end of that queue, again and again.  So a login that its caller has
 * made *patient* goes on waiting there, once no other address is left to try.
 *
 * The thread runs libpq and libc only, no code of this server: no palloc, no
 * ereport, no interrupts; all signals are blocked in it.  What it needs lies in one
 * piece of malloc'd memory, which belongs to both sides until both are done with
 * it ('left').
 *
 * A process that ends with such a thread at work must not run the exit handlers
 * of OpenSSL and others underneath it: leave_at_once() is called before theirs.  A
 * crash of the process ends its threads.
 */
#include "postgres.h"

#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <sys/socket.h>
#include <unistd.h>

#include "mb/pg_wchar.h"
#include "nodes/pg_list.h"
#include "port/atomics.h"
#include "storage/ipc.h"
#include "utils/memutils.h"

#include "base/clusters.h"
#include "base/settings.h"
#include "base/worker_settings.h"
#include "net/connection.h"
#include "net/login.h"

#define ERROR_SIZE 512

/*
 * Nodes call each other's functions by name.  In a database without the extension, its owner can create functions of
 * those names.  PostgreSQL refuses the login if the access method "paxos", which only a superuser can create, does
 * not exist.  That needs no round trip, and works where the library is not loaded, too.
 */
#define PROBED_SETTING "default_table_access_method"
#define REQUIRE_EXTENSION " -c " PROBED_SETTING "=paxos -c " PROBED_SETTING "=heap"

/*
 * A statement that is canceled closes its connections.  Their backends must notice that even while they wait for a lock, or
 * one session could take all connection slots.
 */
#define CHECK_CONNECTION " -c client_connection_check_interval=25"

/* What libpq, OpenSSL and Kerberos have in a client's main thread.  musl would give a thread only 128 kB. */
#define THREAD_STACK_BYTES (8 * 1024 * 1024)

struct PaxosLogin
{
	pg_atomic_uint32 left; /* how many of the two sides are done with it */
	int ended;             /* of a socket pair; shut down for writing to abandon the login */
	int end;               /* the thread's, which it closes last */
	int timeout_ms;
	pg_atomic_uint32 patient; /* written by the caller */
	bool slow;                /* the last address has accepted the connection, and then timed out */
	PGconn *conn;             /* the thread's until it has ended */
	char error[ERROR_SIZE];
	bool refused;       /* see paxos_login_refused() */
	const char *lookup; /* the host name to look up; NULL: libpq knows where to go */
	const char **keywords;
	const char **values; /* the first is that of hostaddr */
};

/* Threads at work in this process. */
static pg_atomic_uint32 at_work;
static bool prepared = false;

/* ------------------------------------------------------------------
 * In the thread
 * ------------------------------------------------------------------
 */

static void
swallow_notice(void *arg, const PGresult *res)
{
	/* what the other server has to say meanwhile is in its own log */
}

static void
release(PaxosLogin *login)
{
	if (pg_atomic_fetch_add_u32(&login->left, 1) == 0)
		return; /* the other side frees it */
	if (login->conn != NULL)
		PQfinish(login->conn);
	close(login->ended);
	free(login);
}

/* Wait for the socket; false when the time is up, or the login has been abandoned. */
static bool
wait_for_socket(PaxosLogin *login, int sock, short events, bool may_extend)
{
	struct pollfd ready[2] = {{.fd = sock, .events = events}, {.fd = login->end, .events = POLLIN}};
	int n = poll(ready, 2, login->timeout_ms);

	while (n == 0 && may_extend && pg_atomic_read_u32(&login->patient) != 0)
		n = poll(ready, 2, PAXOS_LOGIN_LOOK_MS);
	return n != 0 && ready[1].revents == 0;
}

/* In a line of libpq's verbose format, "FATAL:  28P01: text", the SQLSTATE; NULL if there is none. */
static const char *
find_sqlstate(const char *line)
{
	for (const char *at = strstr(line, ":  "); at != NULL; at = strstr(at + 1, ":  "))
	{
		if (strspn(at + 3, "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ") == 5 &&
			strncmp(at + 8, ": ", 2) == 0)
			return at + 3;
	}
	return NULL;
}

/* Is it the line "LOCATION:  function, file.c:123"?  Its label may be translated. */
static bool
is_location(const char *line)
{
	const char *colon = strrchr(line, ':');

	return colon != NULL && colon >= line + 2 && strncmp(colon - 2, ".c", 2) == 0 &&
		   colon[1 + strspn(colon + 1, "0123456789")] == '\0';
}

/*
 * Records why a login failed.  libpq tells the SQLSTATE of a failed login only in the verbose form of
 * its message, which is reduced to the usual form here.
 *
 * The last line that is not indented is to be the cause, so whatever follows the server's error is
 * indented: its DETAIL and HINT, and libpq's remark on the password file.  With sslmode=prefer libpq
 * tries twice, and a wrong password explains more than the other attempt's error.
 */
static void
note_failure(PaxosLogin *login, const PGconn *conn, bool answered)
{
	char message[4 * ERROR_SIZE];
	char sqlstate[6] = "";
	char *rest;

	strlcpy(message, PQerrorMessage(conn), sizeof(message));
	login->error[0] = '\0';
	for (char *line = strtok_r(message, "\n", &rest); line != NULL;
		 line = strtok_r(NULL, "\n", &rest))
	{
		const char *code = find_sqlstate(line);
		size_t used = strlen(login->error);

		if (code != NULL)
		{
			bool is_cause = strcmp(sqlstate, "28P01") != 0;

			if (is_cause)
				strlcpy(sqlstate, code, sizeof(sqlstate));
			snprintf(login->error + used, ERROR_SIZE - used, "%s%.*s%s\n", is_cause ? "" : "\t",
					 (int) (code - line), line, code + strlen("28P01: "));
		}
		else if (!is_location(line))
			snprintf(login->error + used, ERROR_SIZE - used, "%s%s\n",
					 sqlstate[0] != '\0' ? "\t" : "", line);
	}

	if (strcmp(sqlstate, "22023") == 0 && strstr(login->error, PROBED_SETTING) != NULL)
		snprintf(login->error, ERROR_SIZE, "extension paxos_ext is missing in database \"%s\"",
				 PQdb(conn));

	/* Classes 53 and 57: the server is full, or is starting or stopping. */
	login->refused = answered && strncmp(sqlstate, "53", 2) != 0 && strncmp(sqlstate, "57", 2) != 0;
}

/* Connect to one address of the host (NULL: as the parameters say); true if it is done. */
static bool
try_address(PaxosLogin *login, const char *address, bool is_last)
{
	PostgresPollingStatusType next = PGRES_POLLING_WRITING;
	bool answered = false;
	PGconn *conn;
	char byte;

	login->refused = login->slow = false;
	if (address != NULL)
		login->values[0] = address;
	conn = PQconnectStartParams(login->keywords, login->values, 0);
	if (conn == NULL)
	{
		strlcpy(login->error, "out of memory", ERROR_SIZE);
		return false;
	}
	PQsetNoticeReceiver(conn, swallow_notice, NULL);
	PQsetErrorVerbosity(conn, PQERRORS_VERBOSE);
	while (PQstatus(conn) != CONNECTION_BAD && next != PGRES_POLLING_OK &&
		   next != PGRES_POLLING_FAILED)
	{
		bool accepted = PQstatus(conn) != CONNECTION_STARTED;

		if (!wait_for_socket(login, PQsocket(conn),
							 next == PGRES_POLLING_READING ? POLLIN : POLLOUT, accepted && is_last))
		{
			login->slow = accepted;
			snprintf(login->error, ERROR_SIZE, "connecting to %s timed out",
					 address != NULL ? address : "the server");
			PQfinish(conn);
			return false;
		}
		answered = answered ||
				   (next == PGRES_POLLING_READING && recv(PQsocket(conn), &byte, 1, MSG_PEEK) > 0);
		next = PQconnectPoll(conn);
	}
	if (next == PGRES_POLLING_OK)
	{
		PQsetErrorVerbosity(conn, PQERRORS_DEFAULT);
		login->conn = conn;
		return true;
	}
	note_failure(login, conn, answered);
	PQfinish(conn);
	return false;
}

/* Look the host's name up, and try one address after the other. */
static void
try_addresses(PaxosLogin *login)
{
	struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
	struct addrinfo *addresses = NULL;
	char slow[NI_MAXHOST] = "";
	bool connected = false;
	int rc = getaddrinfo(login->lookup, NULL, &hints, &addresses);

	if (rc != 0)
	{
		snprintf(login->error, ERROR_SIZE, "could not translate host name \"%s\" to address: %s",
				 login->lookup, gai_strerror(rc));
		return;
	}

	/* Somebody waits as long as this side alone is not done. */
	for (struct addrinfo *a = addresses;
		 a != NULL && !connected && pg_atomic_read_u32(&login->left) == 0; a = a->ai_next)
	{
		char text[NI_MAXHOST];

		if (getnameinfo(a->ai_addr, a->ai_addrlen, text, sizeof(text), NULL, 0, NI_NUMERICHOST) !=
			0)
			continue;
		connected = try_address(login, text, a->ai_next == NULL);
		if (login->slow)
			strlcpy(slow, text, sizeof(slow));
	}
	if (!connected && slow[0] != '\0' && pg_atomic_read_u32(&login->patient) != 0 &&
		pg_atomic_read_u32(&login->left) == 0)
		(void) try_address(login, slow, true);
	freeaddrinfo(addresses);
}

static void *
login_thread(void *arg)
{
	PaxosLogin *login = arg;
	int end = login->end;

	if (login->lookup != NULL)
		try_addresses(login);
	else
		(void) try_address(login, NULL, true);
	release(login);
	close(end);
	pg_atomic_fetch_sub_u32(&at_work, 1);
	return NULL;
}

/* ------------------------------------------------------------------
 * In the process
 * ------------------------------------------------------------------
 */

/* A handler of atexit() is not told the status. */
static int exit_status = EXIT_FAILURE;

static void
note_exit_status(int code, Datum arg)
{
	exit_status = code;
}

static void
leave_at_once(void)
{
	if (pg_atomic_read_u32(&at_work) > 0)
		_exit(exit_status);
}

/* Parameters of libpq while they are gathered. */
typedef struct Params
{
	List *keywords;
	List *values;
	const char *lookup;
} Params;

static void
add_param(Params *p, const char *keyword, const char *value)
{
	p->keywords = lappend(p->keywords, pstrdup(keyword));
	p->values = lappend(p->values, pstrdup(value));
}

/* What conninfo says, and ours, in the caller's memory.  False and *error if it cannot be used. */
static bool
gather_params(Params *p, const char *conninfo, const char *application_name, char **error)
{
	const char *ours[][2] = {
		{"application_name", application_name},
		{"client_encoding", GetDatabaseEncodingName()},
		{"keepalives", "1"},
		{"keepalives_idle", "5"},
		{"keepalives_interval", "2"},
		{"keepalives_count", "3"},
		{"tcp_user_timeout", "10000"},
		{"replication", "false"},
	};
	const char *given = NULL;
	char *message = NULL;
	PQconninfoOption *options = PQconninfoParse(conninfo, &message);

	if (options == NULL)
	{
		*error = pchomp(message != NULL ? message : "out of memory");
		PQfreemem(message);
		return false;
	}
	add_param(p, "hostaddr", "");
	for (PQconninfoOption *o = options; o->keyword != NULL; o++)
	{
		bool is_ours = strcmp(o->keyword, "connect_timeout") == 0;

		if (o->val == NULL || o->val[0] == '\0')
			continue;
		for (int i = 0; i < lengthof(ours); i++)
			is_ours |= strcmp(o->keyword, ours[i][0]) == 0;
		if (strcmp(o->keyword, "options") == 0)
			given = pstrdup(o->val);
		else if (strcmp(o->keyword, "hostaddr") == 0)
			linitial(p->values) = pstrdup(o->val);
		else if (strcmp(o->keyword, "dbname") == 0 && PaxosIsFurther(paxos_cluster))
			add_param(p, "dbname", paxos_database); /* it can have been renamed */
		else if (!is_ours)
			add_param(p, o->keyword, o->val);
		if (strcmp(o->keyword, "host") == 0 && strpbrk(o->val, "/@,") == NULL)
			p->lookup = pstrdup(o->val);
	}
	if (*(char *) linitial(p->values) != '\0')
		p->lookup = NULL;
	PQconninfoFree(options);
	for (int i = 0; i < lengthof(ours); i++)
		add_param(p, ours[i][0], ours[i][1]);

	/* Later "-c" options override earlier ones, so ours come last. */
	add_param(
		p, "options",
		psprintf("%s %s%s%s", given != NULL ? given : "", paxos_peer_options(),
				 strcmp(application_name, PAXOS_SURVEY_APPLICATION) == 0 ? "" : REQUIRE_EXTENSION,
				 strncmp(application_name, PAXOS_STATEMENT_APPLICATION,
						 strlen(PAXOS_STATEMENT_APPLICATION)) == 0
					 ? CHECK_CONNECTION
					 : ""));
	return true;
}

/* A copy of s at *at, which moves behind it. */
static const char *
pack(char **at, const char *s)
{
	char *copy = *at;

	strcpy(copy, s);
	*at += strlen(s) + 1;
	return copy;
}

/* All that the thread needs, in one piece; NULL if there is no memory. */
static PaxosLogin *
pack_login(const Params *p)
{
	int n = list_length(p->keywords);
	Size size = sizeof(PaxosLogin) + 2 * (n + 1) * sizeof(char *);
	PaxosLogin *login;
	char *at;

	for (int i = 0; i < n; i++)
		size += strlen(list_nth(p->keywords, i)) + strlen(list_nth(p->values, i)) + 2;
	if (p->lookup != NULL)
		size += strlen(p->lookup) + 1;

	login = calloc(1, size);
	if (login == NULL)
		return NULL;
	login->keywords = (const char **) (login + 1);
	login->values = login->keywords + n + 1;
	at = (char *) (login->values + n + 1);
	for (int i = 0; i < n; i++)
	{
		login->keywords[i] = pack(&at, list_nth(p->keywords, i));
		login->values[i] = pack(&at, list_nth(p->values, i));
	}
	if (p->lookup != NULL)
		login->lookup = pack(&at, p->lookup);
	return login;
}

/* A thread that hears no signal; 0, or what went wrong. */
static int
start_thread(PaxosLogin *login)
{
	pthread_attr_t detached;
	pthread_t thread;
	sigset_t all;
	sigset_t before;
	int rc;

	if (!prepared)
	{
		char byte;

		/* OpenSSL has its exit handler before we have ours, which is called first then. */
		(void) pg_strong_random(&byte, 1);
		pg_atomic_init_u32(&at_work, 0);
		if (atexit(leave_at_once) != 0)
			return ENOMEM;
		on_proc_exit(note_exit_status, (Datum) 0);
		prepared = true;
	}
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	pthread_attr_init(&detached);
	pthread_attr_setdetachstate(&detached, PTHREAD_CREATE_DETACHED);
	pthread_attr_setstacksize(&detached, THREAD_STACK_BYTES);
	pg_atomic_fetch_add_u32(&at_work, 1);
	rc = pthread_create(&thread, &detached, login_thread, login);
	if (rc != 0)
		pg_atomic_fetch_sub_u32(&at_work, 1);
	pthread_attr_destroy(&detached);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return rc;
}

PaxosLogin *
paxos_login_start(const char *conninfo, const char *application_name, int timeout_ms, char **error)
{
	MemoryContext scratch =
		AllocSetContextCreate(CurrentMemoryContext, "paxos login", ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);
	Params params = {0};
	PaxosLogin *login = NULL;
	char *why = "out of memory";
	int ends[2];
	int rc;

	if (gather_params(&params, conninfo, application_name, &why))
		login = pack_login(&params);
	if (login != NULL)
	{
		login->timeout_ms = timeout_ms;
		pg_atomic_init_u32(&login->patient, 0);
		pg_atomic_init_u32(&login->left, 0);
		rc = socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) == 0 ? 0
																						   : errno;
		if (rc == 0)
		{
			login->ended = ends[0];
			login->end = ends[1];
			rc = start_thread(login);
			if (rc != 0)
			{
				close(ends[0]);
				close(ends[1]);
			}
		}
		if (rc != 0)
		{
			why = psprintf("could not begin to connect: %s", strerror(rc));
			free(login);
			login = NULL;
		}
	}
	MemoryContextSwitchTo(caller);
	if (login == NULL)
		*error = pstrdup(why);
	MemoryContextDelete(scratch);
	return login;
}

void
paxos_login_set_patient(PaxosLogin *login, bool patient)
{
	pg_atomic_write_u32(&login->patient, patient);
}

bool
paxos_login_is_over(const PaxosLogin *login)
{
	return poll(&(struct pollfd){.fd = login->ended, .events = POLLIN}, 1, 0) > 0;
}

pgsocket
paxos_login_socket(const PaxosLogin *login)
{
	return login->ended;
}

bool
paxos_login_refused(const PaxosLogin *login)
{
	return login->refused;
}

PGconn *
paxos_login_finish(PaxosLogin *login, char **error)
{
	PGconn *conn = login->conn;

	login->conn = NULL;
	if (conn == NULL)
		*error = pchomp(login->error);
	release(login);
	return conn;
}

void
paxos_login_abandon(PaxosLogin *login)
{
	if (login == NULL)
		return;
	(void) shutdown(login->ended, SHUT_WR);
	release(login);
}
