/*
 * paxos.c
 *	  Load on the locks, sessions and recorded changes of paxos_ext for bench/workloads/locks and bench/workloads/changes.
 *	  main.go and LockLoad.java do the same with etcd and ZooKeeper, by the functions that their
 *	  makers offer for it.
 *
 * usage: paxos MODE SERVERS ...		SERVERS: conninfo,conninfo,...; clients are dealt to them
 *
 *	put		CLIENTS SECONDS WARMUP FILE		paxos_kv_put() of a key of one's own, again and again
 *	pairs	CLIENTS SECONDS WARMUP FILE		a lock of one's own, taken and given back
 *	handover	ROUNDS FILE				two clients on different nodes have one lock in turns
 *	queue	CLIENTS					one lock for all, each gives it back at once
 *	sessions	N SECONDS TTL			sessions are opened, and kept by calling every third of TTL
 *	watch	WATCHERS WRITES FILE		a key is written on the first server, and watched on the others; the
 *							next write waits until all have the last; prints "begin" half a second before
 *							the first
 *
 * FILE gets a line for each operation measured: what it was, and microseconds.  Of a hand-over they count
 * from before the call that gives the lock back until the other client has it; of a watched write, from
 * before it until a watcher ("seen") or the last of them ("seen-by-all") has the new value.  'queue' prints the
 * microseconds until all have had the lock, and how many commands were decided in the three seconds
 * before, and meanwhile.  'sessions' prints "begin", and after SECONDS "end", each with the commands
 * decided until then; at the end also how many sessions are still promised to their clients.
 */
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "libpq-fe.h"

#define MAX_SERVERS 9
#define HOLD_US 20000 /* a holder keeps the lock so long: the other one waits by then */
#define KEEPERS 16    /* connections over which sessions are kept */

static char *servers[MAX_SERVERS];
static int n_servers;

typedef struct Client
{
	pthread_t thread;
	int number;
	PGconn *conn;
	uint32_t *us[2]; /* by what was done */
	int n[2];
	int alive;
} Client;

static Client *clients;
static int n_clients;

static enum
{
	WARMING,
	MEASURING,
	ENDING
} volatile phase;
static bool putting;
static int rounds;
static int n_sessions;
static int64_t watched_since;
static int ttl_s;
static _Atomic int64_t released_at;
static _Atomic int64_t written_at;
static _Atomic int n_watching; /* each knows the last value written */

static void
fail(const char *why)
{
	fprintf(stderr, "lockload: %s\n", why);
	exit(1);
}

static int64_t
now_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (int64_t) t.tv_sec * 1000000 + t.tv_nsec / 1000;
}

static void
sleep_until(int64_t us)
{
	int64_t left = us - now_us();
	struct timespec t = {left / 1000000, left % 1000000 * 1000};

	if (left > 0)
		nanosleep(&t, NULL);
}

static PGconn *
connect_to(int number)
{
	PGconn *conn = PQconnectdb(servers[number % n_servers]);

	if (PQstatus(conn) != CONNECTION_OK)
		fail(PQerrorMessage(conn));
	return conn;
}

/* The first value of the answer; an empty one is an error here. */
static int64_t
ask(PGconn *conn, const char *statement, const char *argument)
{
	PGresult *result = PQexecPrepared(conn, statement, argument != NULL, &argument, NULL, NULL, 0);
	int64_t value;

	if (PQresultStatus(result) != PGRES_TUPLES_OK)
		fail(PQerrorMessage(conn));
	if (PQgetisnull(result, 0, 0))
		fail("a lock was not free in time");
	value = strtoll(PQgetvalue(result, 0, 0), NULL, 10);
	PQclear(result);
	return value;
}

static void
prepare(PGconn *conn, const char *name, const char *sql)
{
	PGresult *result = PQprepare(conn, name, sql, 0, NULL);

	if (PQresultStatus(result) != PGRES_COMMAND_OK)
		fail(PQerrorMessage(conn));
	PQclear(result);
}

static void
prepare_all(PGconn *conn)
{
	prepare(conn, "put", "SELECT slot FROM paxos_kv_put($1, '1')");
	prepare(conn, "lock", "SELECT paxos_lock($1, '10 min')");
	prepare(conn, "unlock", "SELECT paxos_unlock($1::bigint)::int");
	prepare(conn, "open", "SELECT paxos_session_open($1::interval)");
	prepare(conn, "keep", "SELECT (paxos_session_keep($1::bigint) > '0')::int");
	prepare(conn, "queue", "SELECT count(*) FROM paxos.lock WHERE name = $1");
	prepare(conn, "commands", "SELECT applied_commands FROM paxos.stats");
}

static void
unlock(PGconn *conn, int64_t token)
{
	char text[24];

	snprintf(text, sizeof(text), "%lld", (long long) token);
	if (ask(conn, "unlock", text) != 1)
		fail("a lock was lost");
}

static void
note(Client *c, int what, int64_t us)
{
	if ((c->n[what] & (c->n[what] - 1)) == 0)
		c->us[what] =
			realloc(c->us[what], sizeof(uint32_t) * (c->n[what] == 0 ? 1 : 2 * c->n[what]));
	if (c->us[what] == NULL)
		fail("no memory");
	c->us[what][c->n[what]++] = (uint32_t) us;
}

/* ---- what a client does ---- */

static void *
work_alone(void *arg)
{
	Client *c = arg;
	char name[32];

	snprintf(name, sizeof(name), "bench/%d", c->number);
	while (phase != ENDING)
	{
		bool measured = phase == MEASURING;
		int64_t began = now_us();
		int64_t token = ask(c->conn, putting ? "put" : "lock", name);
		int64_t had = now_us();

		if (!putting)
			unlock(c->conn, token);
		if (measured && phase == MEASURING)
		{
			note(c, 0, had - began);
			if (!putting)
				note(c, 1, now_us() - had);
		}
	}
	return NULL;
}

static void *
take_turns(void *arg)
{
	Client *c = arg;

	for (int i = 0; i < rounds; i++)
	{
		int64_t token = ask(c->conn, "lock", "bench/turns");
		int64_t had = now_us();

		if (released_at != 0 && i > 1)
			note(c, 0, had - released_at);
		sleep_until(had + HOLD_US);
		released_at = now_us();
		unlock(c->conn, token);
	}
	return NULL;
}

static void *
wait_in_queue(void *arg)
{
	Client *c = arg;

	unlock(c->conn, ask(c->conn, "lock", "bench/queue"));
	return NULL;
}

static void *
keep_sessions(void *arg)
{
	Client *c = arg;
	int n = n_sessions / n_clients + (c->number < n_sessions % n_clients);
	char(*ids)[24] = malloc(sizeof(*ids) * n);
	char ttl[24];
	int64_t at;

	snprintf(ttl, sizeof(ttl), "%d s", ttl_s);
	for (int i = 0; i < n; i++)
		snprintf(ids[i], sizeof(ids[i]), "%lld", (long long) ask(c->conn, "open", ttl));
	c->alive = n;
	at = now_us();
	while (phase != ENDING)
	{
		int alive = 0;

		for (int i = 0; i < n && phase != ENDING; i++)
		{
			at += (int64_t) ttl_s * 1000000 / 3 / n;
			sleep_until(at);
			alive += ask(c->conn, "keep", ids[i]) != 0;
			if (i == n - 1)
				c->alive = alive;
		}
	}
	free(ids);
	return NULL;
}

/* The key's value is the number of the write; 'at' becomes the position to go on from. */
static int
next_change(PGconn *conn, char *at, size_t size)
{
	const char *argument = at;
	PGresult *result = PQexecPrepared(conn, "changes", 1, &argument, NULL, NULL, 0);
	int value;

	if (PQresultStatus(result) != PGRES_TUPLES_OK)
		fail(PQerrorMessage(conn));
	if (PQgetisnull(result, 0, 1))
		fail("a watcher waited in vain");
	snprintf(at, size, "%s", PQgetvalue(result, 0, 0));
	value = atoi(PQgetvalue(result, 0, 1));
	PQclear(result);
	return value;
}

static void *
watch(void *arg)
{
	Client *c = arg;
	char at[24];

	prepare(c->conn, "changes",
			"SELECT max(position), max((new->>'value')::int) FROM paxos_changes('paxos.kv', $1, "
			"prefix => 'bench/watched', wait => '1 min')");
	snprintf(at, sizeof(at), "%lld", (long long) watched_since);
	n_watching++;
	for (int i = 1; i <= rounds; i++)
	{
		int64_t took;

		if (next_change(c->conn, at, sizeof(at)) != i)
			fail("a change was missed");
		took = now_us() - written_at;
		note(c, 0, took);
		if (++n_watching == n_clients)
			note(c, 1, took);
	}
	return NULL;
}

/* ---- all of them ---- */

static void
begin(int n, void *(*work)(void *) )
{
	clients = calloc(n, sizeof(Client));
	n_clients = n;
	for (int i = 0; i < n; i++)
	{
		clients[i].number = i;
		clients[i].conn = connect_to(i);
		prepare_all(clients[i].conn);
	}
	for (int i = 0; i < n; i++)
	{
		if (pthread_create(&clients[i].thread, NULL, work, &clients[i]) != 0)
			fail("no thread");
	}
}

static void
end(void)
{
	for (int i = 0; i < n_clients; i++)
		pthread_join(clients[i].thread, NULL);
}

static void
write_file(const char *path, const char *first, const char *second)
{
	FILE *f = fopen(path, "w");

	if (f == NULL)
		fail("cannot write the file");
	for (int i = 0; i < n_clients; i++)
	{
		for (int what = 0; what < 2; what++)
		{
			for (int j = 0; j < clients[i].n[what]; j++)
				fprintf(f, "%s %u\n", what == 0 ? first : second, clients[i].us[what][j]);
		}
	}
	if (fclose(f) != 0)
		fail("cannot write the file");
}

static void
measure(double warmup, double seconds)
{
	int64_t began = now_us() + (int64_t) (warmup * 1000000);

	sleep_until(began);
	phase = MEASURING;
	sleep_until(began + (int64_t) (seconds * 1000000));
	phase = ENDING;
	end();
}

static void
run_queue(int n)
{
	PGconn *conn = connect_to(0);
	int64_t token;
	int64_t before;
	int64_t waited;
	int64_t began;

	prepare_all(conn);
	token = ask(conn, "lock", "bench/queue");
	begin(n, wait_in_queue);
	while (ask(conn, "queue", "bench/queue") <= n)
		sleep_until(now_us() + 20000);
	before = ask(conn, "commands", NULL);
	sleep_until(now_us() + 3000000);
	waited = ask(conn, "commands", NULL);
	began = now_us();
	unlock(conn, token);
	end();
	printf("%lld ", (long long) (now_us() - began));
	printf("%lld %lld\n", (long long) (waited - before),
		   (long long) (ask(conn, "commands", NULL) - waited));
}

static void
run_sessions(int n, int seconds)
{
	PGconn *conn = connect_to(0);
	int64_t began;
	int alive = 0;

	prepare_all(conn);
	n_sessions = n;
	begin(KEEPERS, keep_sessions);
	for (int i = 0; i < KEEPERS; i++)
	{
		while (*(volatile int *) &clients[i].alive == 0)
			sleep_until(now_us() + 20000);
	}
	sleep_until(now_us() +
				(int64_t) ttl_s * 1000000 / 3); /* what was written for them goes to disk */
	printf("begin %lld\n", (long long) ask(conn, "commands", NULL));
	fflush(stdout);
	began = now_us();
	sleep_until(began + (int64_t) seconds * 1000000);
	for (int i = 0; i < KEEPERS; i++)
		alive += clients[i].alive;
	printf("end %lld %d\n", (long long) ask(conn, "commands", NULL), alive);
	fflush(stdout);
	phase = ENDING;
	end();
}

/* Somebody looks what the servers have spent until now. */
static void
say_begin(void)
{
	printf("begin\n");
	fflush(stdout);
	sleep_until(now_us() + 500000);
}

static void
run_watch(int n)
{
	PGconn *conn = connect_to(0);

	prepare(conn, "write", "SELECT slot FROM paxos_kv_put('bench/watched', to_jsonb($1::int))");
	prepare(conn, "since", "SELECT paxos_snapshot_position()");
	watched_since = ask(conn, "since", NULL);
	memmove(servers, servers + 1, sizeof(char *) * --n_servers);
	begin(n, watch);
	for (int i = 0; i <= rounds; i++)
	{
		char number[12];

		while (n_watching < n)
			sleep_until(now_us() + 200);
		if (i == rounds)
			break;
		if (i == 0)
			say_begin();
		sleep_until(now_us() + HOLD_US); /* all sleep by then */
		n_watching = 0;
		snprintf(number, sizeof(number), "%d", i + 1);
		written_at = now_us();
		(void) ask(conn, "write", number);
	}
	end();
}

int
main(int argc, char **argv)
{
	const char *mode = argc > 2 ? argv[1] : "";

	for (char *s = argc > 2 ? strtok(argv[2], ",") : NULL; s != NULL && n_servers < MAX_SERVERS;
		 s = strtok(NULL, ","))
		servers[n_servers++] = s;
	if ((strcmp(mode, "put") == 0 || strcmp(mode, "pairs") == 0) && argc == 7)
	{
		putting = strcmp(mode, "put") == 0;
		begin(atoi(argv[3]), work_alone);
		measure(atof(argv[5]), atof(argv[4]));
		write_file(argv[6], putting ? "put" : "acquire", "release");
	}
	else if (strcmp(mode, "handover") == 0 && argc == 5)
	{
		rounds = atoi(argv[3]);
		begin(2, take_turns);
		end();
		write_file(argv[4], "handover", "");
	}
	else if (strcmp(mode, "queue") == 0 && argc == 4)
		run_queue(atoi(argv[3]));
	else if (strcmp(mode, "sessions") == 0 && argc == 6)
	{
		ttl_s = atoi(argv[5]);
		run_sessions(atoi(argv[3]), atoi(argv[4]));
	}
	else if (strcmp(mode, "watch") == 0 && argc == 6 && n_servers > 1)
	{
		rounds = atoi(argv[4]);
		run_watch(atoi(argv[3]));
		write_file(argv[5], "seen", "seen-by-all");
	}
	else
		fail("see the head of bench/clients/lockload/paxos.c");
	return 0;
}
