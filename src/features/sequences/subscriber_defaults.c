/*
 * subscriber_defaults.c
 *	  Defaults that a subscription's worker draws from ordered sequences.
 *
 * The worker evaluates the defaults of the columns that the publisher lacks, and no hook sees those expressions or tells which
 * columns they are.  So it draws from the local relation, whose numbers mean nothing.  The backstop looks at the result: if the
 * worker has opened a column's sequence since the previous row, that default is evaluated again, with the cluster's sequence.
 * Then the sequence is closed.  One that stays open makes the commit fail (sequences/calls.c).
 *
 * State: the defaults of the tables that the current subtransaction has inserted into.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/partition.h"
#include "catalog/pg_subscription_rel.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "commands/sequence.h"
#include "executor/executor.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "rewrite/rewriteHandler.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/resowner.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "hooks/call_rewrite.h"
#include "sequences/alter.h"
#include "sequences/calls.h"
#include "sequences/catalog.h"
#include "sequences/ordered_catalog.h"
#include "sequences/subscriber_defaults.h"
#include "tables/table.h"

typedef struct Default
{
	int attnum; /* in the table that gets the row */
	List *sequences;
	Node *expression;
	ExprState *state; /* NULL until it is needed */
} Default;

typedef struct Table
{
	Oid relid;
	List *defaults;
} Table;

static MemoryContext context = NULL;
static LocalTransactionId valid_in = InvalidLocalTransactionId;
static SubTransactionId valid_since = InvalidSubTransactionId;
static List *tables = NIL;

static bool
find_sequences(Node *node, void *found)
{
	Oid relid = InvalidOid;

	if (node == NULL)
		return false;
	if (IsA(node, NextValueExpr))
		relid = ((NextValueExpr *) node)->seqid;
	else if (IsA(node, Const) && ((Const *) node)->consttype == REGCLASSOID &&
			 !((Const *) node)->constisnull)
		relid = DatumGetObjectId(((Const *) node)->constvalue);
	if (OidIsValid(relid) && paxos_is_ordered(relid))
		*(List **) found = list_append_unique_oid(*(List **) found, relid);
	return expression_tree_walker(node, find_sequences, found);
}

/* The defaults are those of the table that the publisher names, which can be partitioned. */
static Oid
subscribed_table(Oid subscription, Relation rel)
{
	List *ancestors =
		rel->rd_rel->relispartition ? get_partition_ancestors(RelationGetRelid(rel)) : NIL;
	ListCell *lc;

	foreach (lc, lcons_oid(RelationGetRelid(rel), ancestors))
	{
		if (SearchSysCacheExists2(SUBSCRIPTIONRELMAP, ObjectIdGetDatum(lfirst_oid(lc)),
								  ObjectIdGetDatum(subscription)))
			return lfirst_oid(lc);
	}
	return RelationGetRelid(rel);
}

static List *
read_defaults(Oid subscription, Relation rel)
{
	Relation target = table_open(subscribed_table(subscription, rel), AccessShareLock);
	List *defaults = NIL;

	for (int i = 0; i < RelationGetNumberOfAttributes(target); i++)
	{
		Form_pg_attribute att = TupleDescAttr(RelationGetDescr(target), i);
		Default *d = palloc0(sizeof(Default));

		if (!att->attisdropped && att->attgenerated == '\0')
			d->expression = build_column_default(target, i + 1);
		(void) find_sequences(d->expression, &d->sequences);
		if (d->sequences == NIL)
			continue;
		d->attnum = get_attnum(RelationGetRelid(rel), NameStr(att->attname));
		defaults = lappend(defaults, d);
	}
	table_close(target, NoLock);
	return defaults;
}

static List *
defaults_of(Oid subscription, Relation rel)
{
	MemoryContext caller;
	Table *table;
	ListCell *lc;

	if (context == NULL)
		context = AllocSetContextCreate(TopMemoryContext, "paxos defaults", ALLOCSET_SMALL_SIZES);
	if (valid_in != PaxosMyTransaction() || valid_since != GetCurrentSubTransactionId())
	{
		MemoryContextReset(context);
		tables = NIL;
		valid_in = PaxosMyTransaction();
		valid_since = GetCurrentSubTransactionId();
	}
	foreach (lc, tables)
	{
		if (((Table *) lfirst(lc))->relid == RelationGetRelid(rel))
			return ((Table *) lfirst(lc))->defaults;
	}
	caller = MemoryContextSwitchTo(context);
	table = palloc(sizeof(Table));
	*table = (Table){RelationGetRelid(rel), read_defaults(subscription, rel)};
	tables = lappend(tables, table);
	MemoryContextSwitchTo(caller);
	return table->defaults;
}

/* A transaction that has restarted a sequence is right to draw from its relation. */
static List *
misused_sequences(const Default *d)
{
	List *misused = NIL;
	ListCell *lc;

	foreach (lc, d->sequences)
	{
		PaxosOrdered sequence;

		if (paxos_sequence_was_opened(lfirst_oid(lc)) &&
			paxos_ordered_find(lfirst_oid(lc), &sequence) && !sequence.restarted_here)
			misused = lappend_oid(misused, lfirst_oid(lc));
	}
	return misused;
}

static void
refuse(Oid sequence, const char *reason, const char *hint)
{
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("a subscription cannot draw a default from ordered sequence \"%s\"",
						   paxos_relation_name(sequence)),
					errdetail_internal("%s", reason), errhint("%s", hint)));
}

/* Triggers fire in the order of their names. */
static void
require_first(const TriggerData *trigger, Oid sequence)
{
	for (const Trigger *t = trigger->tg_relation->trigdesc->triggers;
		 t->tgoid != trigger->tg_trigger->tgoid; t++)
	{
		if (TRIGGER_TYPE_MATCHES(t->tgtype, TRIGGER_TYPE_ROW, TRIGGER_TYPE_BEFORE,
								 TRIGGER_TYPE_INSERT) &&
			(t->tgenabled == TRIGGER_FIRES_ALWAYS || t->tgenabled == TRIGGER_FIRES_ON_REPLICA))
			refuse(sequence, psprintf("Trigger \"%s\" would see a wrong number.", t->tgname),
				   "Give the trigger a name that sorts after \"q\".");
	}
}

static Datum
evaluate(Default *d, bool *isnull)
{
	ExprContext scratch = {.type = T_ExprContext,
						   .ecxt_per_query_memory = context,
						   .ecxt_per_tuple_memory = CurrentMemoryContext};

	if (d->state == NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(context);
		Node *replaced = paxos_sequence_replace_identities(d->expression);

		paxos_replace_calls(replaced);
		d->state = ExecInitExpr(expression_planner((Expr *) replaced), NULL);
		MemoryContextSwitchTo(caller);
	}
	return ExecEvalExpr(d->state, &scratch, isnull);
}

/* The relation is ahead of the cluster's sequence, and PostgreSQL would fail at its end although numbers are left. */
static void
keep_from_ending(Oid sequence)
{
	px_sequence_position position = paxos_sequence_position(sequence);
	px_sequence_position kept = paxos_sequence_leave_one(sequence, position);

	if (kept.called != position.called)
		paxos_sequence_set_position(sequence, kept);
}

/* PostgreSQL locks a sequence once in a transaction, unless it has forgotten the sequence. */
static void
close_sequences(const List *sequences)
{
	ResourceOwner owner = CurrentResourceOwner;
	ListCell *lc;

	ResetSequenceCaches();
	CurrentResourceOwner = TopTransactionResourceOwner;
	foreach (lc, sequences)
		UnlockRelationOid(lfirst_oid(lc), RowExclusiveLock);
	CurrentResourceOwner = owner;
}

HeapTuple
paxos_subscriber_defaults(Oid subscription, const TriggerData *trigger)
{
	HeapTuple row = trigger->tg_trigtuple;
	List *used = NIL;
	ListCell *lc;
	ListCell *ls;

	if (!paxos_ordered_any())
		return row;
	foreach (lc, defaults_of(subscription, trigger->tg_relation))
	{
		Default *d = lfirst(lc);
		List *misused = misused_sequences(d);
		bool isnull;
		Datum value;

		if (misused == NIL)
			continue;
		require_first(trigger, linitial_oid(misused));
		foreach (ls, misused)
		{
			if (list_member_oid(used, lfirst_oid(ls)))
				refuse(lfirst_oid(ls), "The defaults of several columns use it.",
					   "Move the call into a function written in PL/pgSQL.");
			used = lappend_oid(used, lfirst_oid(ls));
			keep_from_ending(lfirst_oid(ls));
		}
		value = evaluate(d, &isnull);
		row = heap_modify_tuple_by_cols(row, RelationGetDescr(trigger->tg_relation), 1, &d->attnum,
										&value, &isnull);
	}
	if (used != NIL)
		close_sequences(used);
	return row;
}
