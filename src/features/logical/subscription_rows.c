/*
 * subscription_rows.c
 *	  The cluster's record of replicated subscriptions: their definitions, holders and positions.
 *
 * The two tables are replicated state.  They change only by PAXOS_ROW_SUBSCRIPTION rows of write sets, and travel with snapshots.
 * They have no OIDs.  Each node derives pg_subscription and pg_subscription_rel from them (logical/subscription_catalog.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/relscan.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/pg_lsn.h"
#include "utils/rel.h"

#include "base/own_scan.h"
#include "base/stand_aside.h"
#include "logical/subscription_rows.h"
#include "replicated/own_table.h"
#include "session/yield.h"
#include "tables/table.h"

/* Of both tables.  Their keys are the first one or two, of type bigint. */
#define N_COLUMNS (PAXOS_SUBSCRIPTION_ROW_COLUMNS - 1)

static char *
int64_text(int64 number)
{
	return psprintf(INT64_FORMAT, number);
}

static char *
lsn_text(XLogRecPtr lsn)
{
	return psprintf("%X/%X", LSN_FORMAT_ARGS(lsn));
}

static XLogRecPtr
lsn_of(const char *text)
{
	return DatumGetLSN(DirectFunctionCall1(pg_lsn_in, CStringGetDatum(text)));
}

static PaxosSetRow
row_of(PaxosSubscriptionAction action, char *const *texts)
{
	PaxosColumn *columns = palloc(sizeof(PaxosColumn) * PAXOS_SUBSCRIPTION_ROW_COLUMNS);

	for (int i = 0; i < PAXOS_SUBSCRIPTION_ROW_COLUMNS; i++)
		columns[i] = (PaxosColumn){.attnum = (AttrNumber) (i + 1),
								   .text = i == 0 ? psprintf("%c", action) : texts[i - 1]};
	return (PaxosSetRow){.table = PAXOS_NO_TABLE,
						 .what = PAXOS_ROW_SUBSCRIPTION,
						 .n_row = PAXOS_SUBSCRIPTION_ROW_COLUMNS,
						 .row = columns};
}

PaxosSetRow
paxos_subscription_row(PaxosSubscriptionAction action, const PaxosSubscription *s)
{
	return row_of(action,
				  (char *[N_COLUMNS]){int64_text(s->id), s->name, int64_text(s->owner), s->options,
									  int64_text(s->holder), int64_text(s->term)});
}

PaxosSetRow
paxos_subscription_state_row(PaxosSubscriptionAction action, const PaxosSubscriptionState *s)
{
	return row_of(action, (char *[N_COLUMNS]){int64_text(s->subscription), int64_text(s->table_id),
											  psprintf("%c", s->state), lsn_text(s->state_lsn),
											  lsn_text(s->lsn), s->slot_name});
}

PaxosSubscription *
paxos_subscription_of_row(const PaxosSetRow *row)
{
	const PaxosColumn *c = row->row + 1;
	PaxosSubscription *s = palloc(sizeof(PaxosSubscription));

	*s = (PaxosSubscription){.id = pg_strtoint64(c[0].text),
							 .name = c[1].text,
							 .owner = pg_strtoint64(c[2].text),
							 .options = c[3].text,
							 .holder = (px_node) pg_strtoint32(c[4].text),
							 .term = pg_strtoint64(c[5].text)};
	return s;
}

PaxosSubscriptionState *
paxos_subscription_state_of_row(const PaxosSetRow *row)
{
	const PaxosColumn *c = row->row + 1;
	PaxosSubscriptionState *s = palloc(sizeof(PaxosSubscriptionState));

	*s = (PaxosSubscriptionState){.subscription = pg_strtoint64(c[0].text),
								  .table_id = pg_strtoint64(c[1].text),
								  .state = c[2].text[0],
								  .state_lsn = lsn_of(c[3].text),
								  .lsn = lsn_of(c[4].text),
								  .slot_name = c[5].text};
	return s;
}

static SysScanDesc
begin_scan(Relation rel, int n_keys, const int64 *keys)
{
	ScanKeyData scan_keys[2];

	for (int i = 0; i < n_keys; i++)
		ScanKeyInit(&scan_keys[i], (AttrNumber) (i + 1), BTEqualStrategyNumber, F_INT8EQ,
					Int64GetDatum(keys[i]));
	return paxos_own_scan(rel, linitial_oid(RelationGetIndexList(rel)), n_keys, scan_keys);
}

/* ---- reading ---- */

static PaxosSetRow
row_of_tuple(PaxosSubscriptionAction action, Relation rel, HeapTuple tuple)
{
	char *texts[N_COLUMNS];

	for (int i = 0; i < N_COLUMNS; i++)
	{
		Oid output;
		bool is_varlena;

		getTypeOutputInfo(TupleDescAttr(RelationGetDescr(rel), i)->atttypid, &output, &is_varlena);
		texts[i] = OidOutputFunctionCall(output, paxos_own_value(rel, tuple, i + 1));
	}
	return row_of(action, texts);
}

/* 'kind' is the action that has stored them. */
static List *
read_rows(PaxosSubscriptionAction kind, int n_keys, const int64 *keys)
{
	bool states = kind == PAXOS_PUT_STATE;
	Oid relid = paxos_internal_relid(states ? PAXOS_STATES_TABLE : PAXOS_SUBSCRIPTIONS_TABLE);
	List *rows = NIL;
	Relation rel;
	SysScanDesc scan;
	HeapTuple tuple;

	if (!OidIsValid(relid))
		return NIL;
	rel = table_open(relid, AccessShareLock);
	scan = begin_scan(rel, n_keys, keys);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		PaxosSetRow row = row_of_tuple(kind, rel, tuple);

		rows = states ? lappend(rows, paxos_subscription_state_of_row(&row))
					  : lappend(rows, paxos_subscription_of_row(&row));
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return rows;
}

List *
paxos_subscriptions(void)
{
	return read_rows(PAXOS_PUT_SUBSCRIPTION, 0, NULL);
}

PaxosSubscription *
paxos_subscription_by_id(int64 id)
{
	List *found = read_rows(PAXOS_PUT_SUBSCRIPTION, 1, &id);

	return found != NIL ? linitial(found) : NULL;
}

PaxosSubscription *
paxos_subscription_by_name(const char *name)
{
	ListCell *lc;

	foreach (lc, paxos_subscriptions())
	{
		if (strcmp(((PaxosSubscription *) lfirst(lc))->name, name) == 0)
			return lfirst(lc);
	}
	return NULL;
}

List *
paxos_subscription_table_states(int64 id)
{
	List *states = read_rows(PAXOS_PUT_STATE, 1, &id);
	ListCell *lc;

	foreach (lc, states)
	{
		if (((PaxosSubscriptionState *) lfirst(lc))->table_id == 0)
			states = foreach_delete_current (states, lc);
	}
	return states;
}

PaxosSubscriptionState *
paxos_subscription_state(int64 id, int64 table_id)
{
	List *found = read_rows(PAXOS_PUT_STATE, 2, (int64[]){id, table_id});

	return found != NIL ? linitial(found) : NULL;
}

/* ---- writing ---- */

HeapTuple
paxos_next_row_to_change(SysScanDesc scan)
{
	HeapTuple tuple = systable_getnext(scan);

	if (tuple != NULL && paxos_applying)
		paxos_clear_row_locks(scan->slot, LockTupleExclusive);
	return tuple;
}

static HeapTuple
tuple_of_row(Relation rel, const PaxosSetRow *row)
{
	Datum values[N_COLUMNS];
	bool nulls[N_COLUMNS] = {false};

	for (int i = 0; i < N_COLUMNS; i++)
	{
		Oid input;
		Oid parameter;

		getTypeInputInfo(TupleDescAttr(RelationGetDescr(rel), i)->atttypid, &input, &parameter);
		values[i] = OidInputFunctionCall(input, row->row[i + 1].text, parameter, -1);
	}
	return heap_form_tuple(RelationGetDescr(rel), values, nulls);
}

/* Replaces or deletes the rows whose first columns are those of 'row'. */
static void
change_rows(const char *table, int n_keys, const PaxosSetRow *row, bool deletes)
{
	Oid index;
	Relation rel = paxos_own_table(table, psprintf("%s_pkey", table), &index);
	int64 keys[2];
	SysScanDesc scan;
	HeapTuple old;

	for (int i = 0; i < n_keys; i++)
		keys[i] = pg_strtoint64(row->row[i + 1].text);
	scan = begin_scan(rel, n_keys, keys);
	while ((old = paxos_next_row_to_change(scan)) != NULL && deletes)
		CatalogTupleDelete(rel, &old->t_self);
	if (old != NULL)
		CatalogTupleUpdate(rel, &old->t_self, tuple_of_row(rel, row));
	else if (!deletes)
		CatalogTupleInsert(rel, tuple_of_row(rel, row));
	systable_endscan(scan);
	table_close(rel, NoLock);
	CommandCounterIncrement();
}

void
paxos_subscription_store(const PaxosSetRow *row)
{
	switch (PaxosActionOfRow(row))
	{
		case PAXOS_PUT_SUBSCRIPTION:
			change_rows(PAXOS_SUBSCRIPTIONS_TABLE, 1, row, false);
			return;
		case PAXOS_DROP_SUBSCRIPTION:
			change_rows(PAXOS_SUBSCRIPTIONS_TABLE, 1, row, true);
			change_rows(PAXOS_STATES_TABLE, 1, row, true);
			return;
		case PAXOS_PUT_STATE:
			change_rows(PAXOS_STATES_TABLE, 2, row, false);
			return;
		case PAXOS_DROP_STATE:
			change_rows(PAXOS_STATES_TABLE, 2, row, true);
			return;
	}
	elog(ERROR, "unrecognized action on a subscription: \"%s\"", row->row[0].text);
}
