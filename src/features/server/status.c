/*
 * status.c
 *	  This node's status in each database of a replicated server, as a process of any database sees it.
 *
 * State: in shared memory, what keeps the launcher from its work.  Only the launcher writes it.
 */
#include "postgres.h"

#include "libpq-fe.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "storage/shmem.h"

#include "acceptor/configuration.h"
#include "base/alarm.h"
#include "base/node_connections.h"
#include "base/places.h"
#include "base/settings.h"
#include "net/node_ids.h"
#include "replicated/closed.h"
#include "net/connection.h"
#include "server/status.h"

/* The root's workers, our launcher, PostgreSQL's launcher for logical replication, and two database workers. */
#define OTHER_WORKERS (PAXOS_WORKERS + 4)

/* A place and a row of the listing can be of different databases. */
#define MAX_PROBLEMS (2 * PAXOS_MAX_PLACES)

typedef struct Problem
{
	int64 number; /* 0: the entry is free */
	char text[2 * PAXOS_ERROR_TEXT];
} Problem;

static Problem *problems = NULL;

#define PROBLEMS_LOCK paxos_lock_of(PAXOS_ROOT, PAXOS_LWLOCK_INTEGRITY)

static void
read_alarms(int cluster, PaxosDatabaseStatus *s)
{
	const PaxosShared *shared = paxos_shared_of(cluster);
	uint64 of_root = 0;

	LWLockAcquire(PROBLEMS_LOCK, LW_SHARED);
	for (int i = 0; cluster != PAXOS_ROOT && i < paxos_shared_of(PAXOS_ROOT)->n_alarms; i++)
		of_root |= UINT64CONST(1) << paxos_shared_of(PAXOS_ROOT)->alarms[i].kind;
	LWLockRelease(PROBLEMS_LOCK);
	LWLockAcquire(paxos_lock_of(cluster, PAXOS_LWLOCK_INTEGRITY), LW_SHARED);
	for (int i = 0; i < shared->n_alarms; i++)
	{
		if ((of_root >> shared->alarms[i].kind & 1) == 0 && s->n_alarms++ == 0)
			strlcpy(s->alarm, paxos_alarm_name(shared->alarms[i].kind), sizeof(s->alarm));
	}
	LWLockRelease(paxos_lock_of(cluster, PAXOS_LWLOCK_INTEGRITY));
}

PaxosDatabaseStatus
paxos_database_status(int cluster)
{
	const PaxosShared *shared = paxos_shared_of(cluster);
	PaxosDatabaseStatus s = {0};
	PaxosDatabasePlace place;
	bool reaches_leader;
	bool stuck;

	LWLockAcquire(paxos_lock_of(cluster, PAXOS_LWLOCK_IDENTITY), LW_SHARED);
	s.membership = shared->membership;
	s.self = shared->node_id;
	s.config = shared->config;
	LWLockRelease(paxos_lock_of(cluster, PAXOS_LWLOCK_IDENTITY));
	LWLockAcquire(paxos_lock_of(cluster, PAXOS_LWLOCK_PROPOSER), LW_SHARED);
	s.leader = shared->leader;
	reaches_leader = shared->reaches_leader;
	for (int i = 0; i < shared->n_peers; i++)
	{
		if (shared->peers[i].node == s.leader)
			s.leader_address = shared->peers[i].conninfo_hash;
	}
	LWLockRelease(paxos_lock_of(cluster, PAXOS_LWLOCK_PROPOSER));
	LWLockAcquire(paxos_lock_of(cluster, PAXOS_LWLOCK_LEARNER), LW_SHARED);
	s.applied = shared->applied;
	stuck = shared->stuck;
	LWLockRelease(paxos_lock_of(cluster, PAXOS_LWLOCK_LEARNER));
	s.has_data =
		s.membership == PAXOS_MEMBER && s.applied > 0 &&
		(paxos_witness || pg_atomic_read_u64(paxos_closed_mark_of(cluster)) > PAXOS_MARK_CLOSED);
	s.usable = s.has_data && reaches_leader && !stuck &&
			   (!paxos_place_get(cluster, &place) || place.ready);
	read_alarms(cluster, &s);
	return s;
}

PaxosPeerStatus
paxos_peer_in(int cluster, px_node node)
{
	const PaxosShared *shared = paxos_shared_of(cluster);
	PaxosPeerStatus peer = {0};

	LWLockAcquire(paxos_lock_of(cluster, PAXOS_LWLOCK_PROPOSER), LW_SHARED);
	for (int i = 0; i < shared->n_peers; i++)
	{
		if (shared->peers[i].node == node)
			peer = shared->peers[i];
	}
	LWLockRelease(paxos_lock_of(cluster, PAXOS_LWLOCK_PROPOSER));
	return peer;
}

void
paxos_match_ids(int cluster, const char *database)
{
	PaxosDatabaseStatus s = paxos_database_status(cluster);
	px_node self = paxos_database_status(PAXOS_ROOT).self;
	px_node members[PX_MAX_MEMBERS];
	px_node in_root[PX_MAX_MEMBERS];
	int n = 0;
	ListCell *lc;

	foreach (lc, paxos_node_members())
	{
		const PaxosMember *r = lfirst(lc);
		uint32 address = paxos_conninfo_hash(paxos_conninfo_for(r->conninfo, database));
		px_node node = r->node == self ? s.self : 0;

		for (int i = 0; node == 0 && i < s.config.n_members; i++)
		{
			if (paxos_peer_in(cluster, s.config.members[i].node).conninfo_hash == address)
				node = s.config.members[i].node;
		}
		if (node == 0)
			continue;
		members[n] = node;
		in_root[n++] = r->node;
	}
	paxos_shown_ids_set(cluster, members, in_root, n);
}

int
paxos_room_for_databases(int members)
{
	int workers = (max_worker_processes - OTHER_WORKERS) / PAXOS_WORKERS;

	return Max(Min(Min(paxos_n_places, workers), paxos_clusters_with_connections(members) - 1), 0);
}

void
paxos_refuse_for_room(const char *where, int room)
{
	ereport(
		ERROR,
		(errcode(ERRCODE_CONFIGURATION_LIMIT_EXCEEDED),
		 errmsg("there is no room for more replicated databases"),
		 errdetail_plural("%s has room for %d database beside the first.",
						  "%s has room for %d databases beside the first.", room, where, room),
		 errhint("Drop a database, or increase paxos.max_databases on all nodes and restart them.  "
				 "max_worker_processes and max_connections must be high enough for it.")));
}

char *
paxos_conninfo_for(const char *conninfo, const char *database)
{
	PQconninfoOption *options = PQconninfoParse(conninfo, NULL);
	StringInfoData text;

	initStringInfo(&text);
	for (const PQconninfoOption *o = options; o != NULL && o->keyword != NULL; o++)
	{
		const char *value = strcmp(o->keyword, "dbname") == 0 ? database : o->val;
		bool quoted =
			value != NULL && (value[0] == '\0' || strpbrk(value, " \t\r\n\f\v'\\") != NULL);

		if (value == NULL)
			continue;
		appendStringInfo(&text, "%s%s=%s", text.len > 0 ? " " : "", o->keyword, quoted ? "'" : "");
		for (; *value != '\0'; value++)
			appendStringInfo(&text, "%s%c", *value == '\'' || *value == '\\' ? "\\" : "", *value);
		if (quoted)
			appendStringInfoChar(&text, '\'');
	}
	PQconninfoFree(options);
	return text.data;
}

bool
paxos_is_in_line(int64 number)
{
	int cluster = paxos_place_numbered(number);
	PaxosListing listing;
	const PaxosListed *row;
	PaxosDatabasePlace place;

	(void) paxos_listing_copy(&listing);
	row = paxos_listed(&listing, number, NULL);
	if (row == NULL || cluster < 0)
		return row == NULL && cluster < 0;
	return paxos_place_get(cluster, &place) &&
		   strcmp(NameStr(place.name), NameStr(row->name)) == 0 &&
		   paxos_database_status(cluster).usable;
}

/* ---- problems ---- */

void
paxos_problems_shmem_request(void)
{
	RequestAddinShmemSpace(sizeof(Problem) * MAX_PROBLEMS);
}

void
paxos_problems_shmem_init(void)
{
	bool found;

	problems = ShmemInitStruct("paxos problems", sizeof(Problem) * MAX_PROBLEMS, &found);
	if (!found)
		memset(problems, 0, sizeof(Problem) * MAX_PROBLEMS);
}

static Problem *
find_problem(int64 number)
{
	for (int i = 0; i < MAX_PROBLEMS; i++)
	{
		if (problems[i].number == number)
			return &problems[i];
	}
	return NULL;
}

void
paxos_problem_set(int64 number, const char *text)
{
	Problem *problem = find_problem(number) != NULL ? find_problem(number) : find_problem(0);

	if (problem == NULL)
		return;
	LWLockAcquire(PROBLEMS_LOCK, LW_EXCLUSIVE);
	problem->number = text != NULL ? number : 0;
	if (text != NULL)
		strlcpy(problem->text, text,
				pg_mbcliplen(text, strlen(text), sizeof(problem->text) - 1) + 1);
	LWLockRelease(PROBLEMS_LOCK);
}

char *
paxos_problem_of(int64 number)
{
	Problem problem = {0};

	LWLockAcquire(PROBLEMS_LOCK, LW_SHARED);
	if (find_problem(number) != NULL)
		problem = *find_problem(number);
	LWLockRelease(PROBLEMS_LOCK);
	return problem.number != 0 ? pstrdup(problem.text) : NULL;
}
