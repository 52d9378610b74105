/*
 * lease_scan.c
 *	  The tables of sessions and their keepers, as the keeper reads them.
 *
 * There may be ten thousands of sessions, and the keeper reads them again when any has changed.  So this
 * is a scan of the table and no query, and looks a role up once for all its sessions in a row.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "leases/keyed_op.h"
#include "leases/lease_scan.h"
#include "tables/table.h"

/* Calls 'take' for each row of a table of the extension. */
static void
scan(const char *table, Snapshot snapshot, void (*take)(void *found, const Datum *values),
	 void *found)
{
	Relation rel = paxos_open_internal(table, AccessShareLock);
	SysScanDesc rows = systable_beginscan(rel, InvalidOid, false, snapshot, 0, NULL);
	Datum values[PAXOS_SESSION_LABEL];
	bool nulls[PAXOS_SESSION_LABEL];
	HeapTuple row;

	Assert(RelationGetDescr(rel)->natts <= lengthof(values));
	while (HeapTupleIsValid(row = systable_getnext(rows)))
	{
		heap_deform_tuple(row, RelationGetDescr(rel), values, nulls);
		take(found, values);
	}
	systable_endscan(rows);
	table_close(rel, AccessShareLock);
}

/* ---- sessions ---- */

typedef struct Sessions
{
	PaxosSessionRow *rows;
	int n;
	int n_live; /* these come first */
	int room;
	char role_name[NAMEDATALEN]; /* of the row before */
	Oid role;
} Sessions;

static bool
has_ended(const Datum *values)
{
	return VARSIZE_ANY_EXHDR(DatumGetPointer(values[PAXOS_SESSION_ENDED - 1])) > 0;
}

static void
take_session(void *found, const Datum *values)
{
	Sessions *s = found;
	PaxosSessionRow *row;
	char role_name[NAMEDATALEN];

	if (s->n == s->room)
	{
		s->room *= 2;
		s->rows = repalloc_huge(s->rows, sizeof(PaxosSessionRow) * s->room);
	}
	row = &s->rows[s->n++];
	row->id = DatumGetInt64(values[PAXOS_SESSION_ID - 1]);
	row->ended = has_ended(values);
	row->node = (px_node) DatumGetInt32(values[PAXOS_SESSION_NODE - 1]);
	row->kept = DatumGetInt32(values[PAXOS_SESSION_KEPT - 1]);
	row->connection = DatumGetBool(values[PAXOS_SESSION_CONNECTION - 1]);
	row->ttl_us = (px_usec) DatumGetInt32(values[PAXOS_SESSION_TTL_MS - 1]) * 1000;
	text_to_cstring_buffer(DatumGetTextPP(values[PAXOS_SESSION_ROLE - 1]), role_name,
						   sizeof(role_name));
	if (s->n == 1 || strcmp(role_name, s->role_name) != 0)
		s->role = get_role_oid(role_name, true);
	strlcpy(s->role_name, role_name, sizeof(s->role_name));
	row->role = s->role;
	if (!row->ended)
	{
		PaxosSessionRow live = *row;

		*row = s->rows[s->n_live];
		s->rows[s->n_live++] = live;
	}
}

static int
by_id(const void *a, const void *b)
{
	int64 x = ((const PaxosSessionRow *) a)->id;
	int64 y = ((const PaxosSessionRow *) b)->id;

	return (x > y) - (x < y);
}

PaxosSessionRow *
paxos_scan_sessions(MemoryContext cxt, Snapshot snapshot, int *n, int *n_live)
{
	Sessions s = {.room = 64};

	s.rows = MemoryContextAlloc(cxt, sizeof(PaxosSessionRow) * s.room);
	scan("session", snapshot, take_session, &s);
	qsort(s.rows, s.n_live, sizeof(PaxosSessionRow), by_id);
	*n = s.n;
	*n_live = s.n_live;
	return s.rows;
}

/*
 * DDL on a foreign key keeps paxos.session locked in the learner for as long as the referencing table takes.  It
 * changes neither the rows nor the columns, so the table is read regardless.  Whatever replaces its files has to
 * lock the index, too, which the caller has done.
 */
static Relation
open_without_waiting(bool *locked)
{
	Oid relid = paxos_internal_relid("session");
	Relation rel;

	*locked = ConditionalLockRelationOid(relid, AccessShareLock);
	rel = RelationIdGetRelation(relid);
	if (!RelationIsValid(rel))
		elog(ERROR, "could not open relation with OID %u", relid);
	return rel;
}

void
paxos_scan_vouch(px_node self, px_usec sent_us, bool (*in_doubt)(int64 session))
{
	int n;
	int64 *ids = paxos_kept_ids(&n);
	Relation index = index_open(paxos_internal_relid("session_pkey"), AccessShareLock);
	bool locked;
	Relation rel = open_without_waiting(&locked);
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	Datum values[PAXOS_SESSION_LABEL];
	bool nulls[PAXOS_SESSION_LABEL];

	for (int i = 0; i < n; i++)
	{
		ScanKeyData key;
		SysScanDesc s;
		HeapTuple tuple;
		bool is_kept = false;

		if (in_doubt(ids[i]))
			continue;
		ScanKeyInit(&key, PAXOS_SESSION_ID, BTEqualStrategyNumber, F_INT8EQ, Int64GetDatum(ids[i]));
		s = systable_beginscan(rel, RelationGetRelid(index), true, snapshot, 1, &key);
		if (HeapTupleIsValid(tuple = systable_getnext(s)))
		{
			heap_deform_tuple(tuple, RelationGetDescr(rel), values, nulls);
			is_kept = !has_ended(values) &&
					  (px_node) DatumGetInt32(values[PAXOS_SESSION_NODE - 1]) == self;
		}
		if (is_kept)
			paxos_kept_vouch(ids[i], DatumGetInt32(values[PAXOS_SESSION_KEPT - 1]), sent_us);
		else
			paxos_kept_over(ids[i]);
		systable_endscan(s);
	}
	UnregisterSnapshot(snapshot);
	table_close(rel, locked ? AccessShareLock : NoLock);
	index_close(index, AccessShareLock);
	pfree(ids);
}

/* ---- keepers ---- */

typedef struct Pulses
{
	px_pulse *pulses;
	int n;
	px_node self;
} Pulses;

static void
take_pulse(void *found, const Datum *values)
{
	Pulses *p = found;
	px_node node = (px_node) DatumGetInt32(values[PAXOS_KEEPER_NODE - 1]);

	if (node == p->self)
		return;
	p->pulses = repalloc(p->pulses, sizeof(px_pulse) * (p->n + 1));
	p->pulses[p->n++] =
		(px_pulse){.node = node, .beat = DatumGetInt64(values[PAXOS_KEEPER_BEAT - 1])};
}

static int
by_node(const void *a, const void *b)
{
	px_node x = ((const px_pulse *) a)->node;
	px_node y = ((const px_pulse *) b)->node;

	return (x > y) - (x < y);
}

px_pulse *
paxos_scan_pulses(MemoryContext cxt, Snapshot snapshot, px_node self, int *n)
{
	Pulses p = {.self = self};

	p.pulses = MemoryContextAlloc(cxt, sizeof(px_pulse));
	scan("keeper", snapshot, take_pulse, &p);
	qsort(p.pulses, p.n, sizeof(px_pulse), by_node);
	*n = p.n;
	return p.pulses;
}
