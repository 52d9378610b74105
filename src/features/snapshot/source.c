/*
 * source.c
 *	  The member that a snapshot comes from: who is asked, what it says of its tables, and
 *	  their rows (protocol.md § 8).  The other end is snapshot/send.c.
 *
 * Owns: the connection, and the piece of rows that has just come.  Not its business: what
 * becomes of them here (snapshot/load.c).
 *
 * The other node has the rows of one slot from paxos_source_open() until the connection is
 * closed, because its transaction ends with that.
 *
 * State: one connection at most, of the learner.  An error leaves it open, and
 * paxos_source_close() ends it then.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/index.h"
#include "catalog/indexing.h"
#include "catalog/pg_type.h"
#include "commands/copy.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parse_node.h"
#include "parser/parse_relation.h"
#include "port/pg_bswap.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/syscache.h"
#include "utils/uuid.h"

#include "acceptor/address.h"
#include "acceptor/configuration.h"
#include "acceptor/failure_report.h"
#include "acceptor/log.h"
#include "acceptor/node.h"
#include "analyze/queue.h"
#include "base/compat.h"
#include "base/places.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sql_function.h"
#include "base/version.h"
#include "convert/snapshot_log.h"
#include "net/connection.h"
#include "replicated/server.h"
#include "snapshot/progress.h"
#include "snapshot/rows.h"
#include "snapshot/source.h"
#include "tables/object.h"

/* A source is given up if nothing at all has come from it for so long. */
#define SILENCE_MS 60000

/* From this size of its first piece on, the keys of a table are indexed after its rows have come. */
#define LARGE_BYTES (256 * 1024)

#define BEGIN_SQL "BEGIN ISOLATION LEVEL READ COMMITTED READ ONLY"
#define OPEN_SQL "SELECT * FROM paxos.snapshot_open($1::uuid, $2::int, $3::int)"

static PaxosConn *conn = NULL; /* to the source */
static uint64 attempts = 0;    /* the next one begins with another member */

void
paxos_source_close(void)
{
	PaxosConn *c = conn;

	conn = NULL;
	paxos_conn_close(c);
}

/*
 * ---- what it says ----
 */

/* Run one statement over there; an error there is one here. */
static PGresult *
ask(const char *sql, int n_params, const char *const *params, int format)
{
	char *error = NULL;
	PGresult *res = paxos_snapshot_log_is_read()
						? paxos_snapshot_log_next()
						: paxos_conn_exec(conn, sql, n_params, params, format, SILENCE_MS, &error);
	char *message;

	if (res == NULL)
		ereport(ERROR, (errcode(ERRCODE_CONNECTION_FAILURE),
						errmsg("%s", error != NULL ? error : "connection was lost")));
	if (PQresultStatus(res) == PGRES_TUPLES_OK || PQresultStatus(res) == PGRES_COMMAND_OK)
		return res;
	message = pchomp(PQresultErrorMessage(res));
	PQclear(res);
	ereport(ERROR, (errcode(ERRCODE_CONNECTION_FAILURE), errmsg("%s", message)));
	return NULL;
}

static char *
field(const PGresult *res, int row, int column)
{
	return PQgetisnull(res, row, column) ? NULL : pstrdup(PQgetvalue(res, row, column));
}

/* Connect, and have the member keep its tables as they are; NULL: out of reach, or it refuses. */
PaxosSourceState *
paxos_source_open(const PaxosMember *member)
{
	PaxosSourceState *state = palloc0(sizeof(PaxosSourceState));
	const char *params[3];
	char *error = NULL;
	PGresult *res;

	conn = paxos_conn_open(member->conninfo, paxos_connect_timeout_ms, true, &error);
	if (conn == NULL)
	{
		ereport(LOG, (errmsg("paxos learner: no snapshot from node %s: %s", member->name,
							 error != NULL ? error : "could not connect")));
		return NULL;
	}
	paxos_conn_set_patient(conn);
	params[0] = paxos_uuid_text(&paxos_shared->cluster_id);
	params[1] = psprintf("%d", paxos_version_with(member->node));
	params[2] = psprintf("%u", paxos_shared->node_id);
	PQclear(ask(BEGIN_SQL, 0, NULL, 0));
	res = paxos_conn_exec(conn, OPEN_SQL, 3, params, 0, SILENCE_MS, &error);
	if (res == NULL)
		ereport(ERROR, (errcode(ERRCODE_CONNECTION_FAILURE),
						errmsg("%s", error != NULL ? error : "connection was lost")));

	/* An error here would keep the leader, which is asked last, from ever being asked. */
	if (PQresultStatus(res) != PGRES_TUPLES_OK)
	{
		ereport(LOG, (errmsg("paxos learner: no snapshot from node %s: %s", member->name,
							 pchomp(PQresultErrorMessage(res)))));
		PQclear(res);
		paxos_source_close();
		return NULL;
	}
	state->applied = strtou64(PQgetvalue(res, 0, 0), NULL, 10);
	state->digest = field(res, 0, 1);
	state->log_time_us = field(res, 0, 2);
	state->origins = field(res, 0, 3);
	state->requests = field(res, 0, 4);
	state->request_bytes = field(res, 0, 5);
	state->configuration = field(res, 0, 6);
	state->window_from = field(res, 0, 7);
	state->window_used = field(res, 0, 8);
	PQclear(res);
	return state;
}

static List *
texts_of(const char *array)
{
	List *list = NIL;
	Datum *elems;
	int n;

	if (array == NULL)
		return NIL;
	deconstruct_array(DatumGetArrayTypeP(
						  OidInputFunctionCall(F_ARRAY_IN, unconstify(char *, array), TEXTOID, -1)),
					  TEXTOID, -1, false, TYPALIGN_INT, &elems, NULL, &n);
	for (int i = 0; i < n; i++)
		list = lappend(list, TextDatumGetCString(elems[i]));
	return list;
}

List *
paxos_source_parts(uint64 *bytes_expected)
{
	List *parts = NIL;
	PGresult *res =
		ask("SELECT part, table_id, schema, schema_owner, name, owner, bytes, "
			"definition, indexes, grants, afterwards, altered FROM paxos.snapshot_parts()",
			0, NULL, 0);

	*bytes_expected = 0;
	for (int i = 0; i < PQntuples(res); i++)
	{
		PaxosSourcePart *part = palloc0(sizeof(PaxosSourcePart));

		part->number = atoi(PQgetvalue(res, i, 0));
		part->table_id = strtoi64(PQgetvalue(res, i, 1), NULL, 10);
		part->schema = field(res, i, 2);
		part->schema_owner = field(res, i, 3);
		part->name = field(res, i, 4);
		part->owner = field(res, i, 5);
		*bytes_expected += strtou64(PQgetvalue(res, i, 6), NULL, 10);
		part->definition = field(res, i, 7);
		part->indexes = texts_of(field(res, i, 8));
		part->grants = texts_of(field(res, i, 9));
		part->afterwards = texts_of(field(res, i, 10));
		part->altered = PQgetisnull(res, i, 11) ? 0 : strtoi64(PQgetvalue(res, i, 11), NULL, 10);
		parts = lappend(parts, part);
	}
	PQclear(res);
	return parts;
}

List *
paxos_source_analyzed(void)
{
	PGresult *res = ask(paxos_analyzed_query, 0, NULL, 0);
	List *names = NIL;

	for (int i = 0; i < PQntuples(res); i++)
		names = lappend(names, makeRangeVar(field(res, i, 0), field(res, i, 1), -1));
	PQclear(res);
	return names;
}

List *
paxos_source_objects(void)
{
	List *objects = NIL;
	PGresult *res = ask("SELECT object_id, altered, late, owner, definition, rest"
						" FROM paxos.snapshot_objects()",
						0, NULL, 0);

	for (int i = 0; i < PQntuples(res); i++)
	{
		PaxosObjectPart *part = palloc0(sizeof(PaxosObjectPart));

		part->id = strtoi64(PQgetvalue(res, i, 0), NULL, 10);
		part->altered = strtoi64(PQgetvalue(res, i, 1), NULL, 10);
		part->late = strcmp(PQgetvalue(res, i, 2), "t") == 0;
		part->owner = field(res, i, 3);
		part->definition = field(res, i, 4);
		part->rest = texts_of(field(res, i, 5));
		objects = lappend(objects, part);
	}
	PQclear(res);
	return objects;
}

/*
 * ---- rows ----
 *
 * One COPY in binary format for each piece, between the head and the tail of that
 * format: CopyFrom() gathers up to 1000 rows before it writes them, and in binary
 * format it does not look how large they are.  So memory is that of one piece.
 * A piece in text format needs neither head nor tail.
 */

static const char copy_head[] = "PGCOPY\n\377\r\n\0\0\0\0\0\0\0\0\0";
static const char copy_tail[] = "\377\377";

static struct
{
	PGresult *piece;
	bool is_text;
	struct
	{
		const char *at;
		int left;
	} run[3]; /* head, piece, tail */
} incoming;

void
paxos_source_drop_piece(void)
{
	if (incoming.piece != NULL)
		PQclear(incoming.piece);
	memset(&incoming, 0, sizeof(incoming));
}

/* False: there are no more rows. */
static bool
next_piece(int part)
{
	const char *params[1];
	uint64 rows;

	paxos_source_drop_piece();
	CHECK_FOR_INTERRUPTS();
	params[0] = psprintf("%d", part);
	incoming.piece = ask("SELECT rows, data FROM paxos.snapshot_read($1::int)", 1, params, 1);
	if (PQgetisnull(incoming.piece, 0, 1))
		return false;
	incoming.run[1].at = PQgetvalue(incoming.piece, 0, 1);
	incoming.run[1].left = PQgetlength(incoming.piece, 0, 1);
	incoming.is_text = incoming.run[1].at[0] == PAXOS_TEXT_PIECE;
	if (incoming.is_text)
	{
		incoming.run[1].at++;
		incoming.run[1].left--;
	}
	else
	{
		incoming.run[0].at = copy_head;
		incoming.run[0].left = sizeof(copy_head) - 1;
		incoming.run[2].at = copy_tail;
		incoming.run[2].left = sizeof(copy_tail) - 1;
	}
	memcpy(&rows, PQgetvalue(incoming.piece, 0, 0), sizeof(rows));
	if (!paxos_snapshot_log_is_read())
		paxos_progress_adds(0, pg_ntoh64(rows), incoming.run[1].left);
	return true;
}

/* What CopyFrom() reads. */
static int
read_bytes(void *out, int at_least, int at_most)
{
	int n = 0;

	for (int i = 0; i < lengthof(incoming.run) && n < at_most; i++)
	{
		int take = Min(incoming.run[i].left, at_most - n);

		if (take == 0)
			continue;
		memcpy((char *) out + n, incoming.run[i].at, take);
		incoming.run[i].at += take;
		incoming.run[i].left -= take;
		n += take;
	}
	return n;
}

static void
copy_piece(Relation rel, bool frozen)
{
	ParseState *pstate = make_parsestate(NULL);
	List *options = list_make2(
		makeDefElem("format", (Node *) makeString(incoming.is_text ? "text" : "binary"), -1),
		makeDefElem("encoding", (Node *) makeString(pstrdup(GetDatabaseEncodingName())), -1));
	CopyFromState copy;

	if (frozen)
		options = lappend(options, makeDefElem("freeze", (Node *) makeBoolean(true), -1));
	(void) addRangeTableEntryForRelation(pstate, rel, RowExclusiveLock, NULL, false, false);
	copy = BeginCopyFrom(pstate, rel, NULL, NULL, false, read_bytes, NIL, options);
	(void) CopyFrom(copy);
	EndCopyFrom(copy);
	free_parsestate(pstate);
}

/*
 * CREATE TABLE has made the indexes of keys.  Building one from sorted rows is much faster than inserting into it, so
 * they are marked as not ready, which makes COPY skip them.  REINDEX checks the keys, and removes the marks.
 */
static List *
suspend_keys(Relation rel)
{
	Relation catalog = table_open(IndexRelationId, RowExclusiveLock);
	List *suspended = NIL;
	ListCell *lc;

	foreach (lc, RelationGetIndexList(rel))
	{
		HeapTuple row = SearchSysCacheCopy1(INDEXRELID, ObjectIdGetDatum(lfirst_oid(lc)));
		Form_pg_index index;

		if (!HeapTupleIsValid(row))
			elog(ERROR, "cache lookup failed for index %u", lfirst_oid(lc));
		index = (Form_pg_index) GETSTRUCT(row);
		if (!index->indisunique)
			continue;
		index->indisvalid = index->indisready = false;
		CatalogTupleUpdate(catalog, &row->t_self, row);
		suspended = lappend_oid(suspended, lfirst_oid(lc));
	}
	table_close(catalog, RowExclusiveLock);
	CommandCounterIncrement();
	return suspended;
}

/* Fill an empty relation with the rows of a part. */
void
paxos_source_copy_rows(Oid relid, const PaxosSourcePart *part, bool frozen)
{
	Relation rel = table_open(relid, RowExclusiveLock);
	MemoryContext cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos snapshot piece", ALLOCSET_DEFAULT_SIZES);
	bool more = next_piece(part->number);
	bool is_large = incoming.run[1].left >= LARGE_BYTES;
	List *suspended =
		is_large && part->definition != NULL && RelationIsPermanent(rel) ? suspend_keys(rel) : NIL;
	MemoryContext old = MemoryContextSwitchTo(cxt);
	ListCell *lc;

	for (; more; more = next_piece(part->number))
	{
		copy_piece(rel, frozen);
		MemoryContextReset(cxt);
	}
	paxos_source_drop_piece();
	MemoryContextSwitchTo(old);
	MemoryContextDelete(cxt);
	table_close(rel, NoLock);
	CommandCounterIncrement();
	foreach (lc, suspended)
	{
		PaxosReindexIndex(lfirst_oid(lc));
		CommandCounterIncrement();
	}
}

void
paxos_source_read_pieces(const PaxosSourcePart *part, void (*load)(const char *bytes, int len))
{
	MemoryContext caller = MemoryContextSwitchTo(AllocSetContextCreate(
		CurrentMemoryContext, "paxos snapshot piece", ALLOCSET_DEFAULT_SIZES));

	while (next_piece(part->number))
	{
		load(PQgetvalue(incoming.piece, 0, 1), PQgetlength(incoming.piece, 0, 1));
		MemoryContextReset(CurrentMemoryContext);
	}
	paxos_source_drop_piece();
	MemoryContextDelete(MemoryContextSwitchTo(caller));
}

/*
 * ---- whom to ask ----
 */

/* While a further database is being founded, no other member is worth asking.  Otherwise 0. */
static px_node
founder_of_new_database(void)
{
	PaxosDatabasePlace place;
	PaxosListing listing;
	const PaxosListed *row;

	if (!paxos_place_get(paxos_cluster, &place) || !paxos_listing_copy(&listing))
		return 0;
	row = paxos_listed(&listing, place.number, NULL);
	return row != NULL && row->state != PAXOS_LISTED_READY && paxos_has_root_ids(place.number)
			   ? row->origin
			   : 0;
}

/* Followers first, another one at each attempt; the leader, which has most to do, last. */
List *
paxos_source_members(MemoryContext where)
{
	List *result = NIL;
	List *members;
	px_node self = paxos_shared->node_id;
	px_node founder = founder_of_new_database();
	px_node leader;
	int n;

	LWLockAcquire(paxos_proposer_lock, LW_SHARED);
	leader = paxos_shared->leader;
	LWLockRelease(paxos_proposer_lock);

	/* A newcomer's proposer may not have heard of it yet, but its acceptor has. */
	if (leader == 0)
		leader = px_ballot_node(paxos_acceptor_look().promised);

	StartTransactionCommand();
	members = paxos_address_givers();
	n = list_length(members);
	for (int pass = 0; pass < 2; pass++)
	{
		for (int i = 0; i < n; i++)
		{
			PaxosMember *m = list_nth(members, (int) ((attempts + i) % n));
			MemoryContext old;
			PaxosMember *copy;

			if (m->node == self || (m->node == leader) != (pass == 1) ||
				(founder != 0 && m->node != founder) || paxos_failure_suspects(m->node))
				continue;
			old = MemoryContextSwitchTo(where);
			copy = palloc(sizeof(PaxosMember));
			*copy = *m;
			result = lappend(result, copy);
			MemoryContextSwitchTo(old);
		}
	}
	CommitTransactionCommand();
	MemoryContextSwitchTo(where);
	attempts++;
	return result;
}

bool
paxos_source_told_removed(void)
{
	MemoryContext old = CurrentMemoryContext;
	MemoryContext cxt =
		AllocSetContextCreate(TopMemoryContext, "paxos newcomer asks", ALLOCSET_SMALL_SIZES);
	List *members = paxos_source_members(cxt);
	ListCell *lc;
	bool removed = false;

	foreach (lc, members)
	{
		PaxosMember *m = lfirst(lc);
		const char *params[3];
		char *error = NULL;
		PGresult *res;

		CHECK_FOR_INTERRUPTS();
		conn = paxos_conn_open(m->conninfo, paxos_connect_timeout_ms, true, &error);
		if (conn == NULL)
			continue;
		params[0] = paxos_uuid_text(&paxos_shared->cluster_id);
		params[1] = psprintf("%d", paxos_version_with(m->node));
		params[2] = psprintf("%u", paxos_shared->node_id);
		res = paxos_conn_exec(conn,
							  "SELECT refusal FROM paxos.pre_vote($1::uuid, $2::int, $3::int, 0)",
							  3, params, 0, SILENCE_MS, &error);
		removed = res != NULL && PQresultStatus(res) == PGRES_TUPLES_OK && PQntuples(res) == 1 &&
				  atoi(PQgetvalue(res, 0, 0)) == PX_REFUSED_REMOVED;
		PQclear(res);
		paxos_conn_close(conn);
		conn = NULL;
		if (removed)
			break;
	}
	MemoryContextSwitchTo(old);
	MemoryContextDelete(cxt);
	if (removed)
		paxos_node_mark_removed();
	return removed;
}
