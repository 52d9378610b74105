/*
 * table_ahead.c
 *	  No more round trips for a transaction that locks row after row, whatever its statements are.
 *
 * The next rows of a locking clause, a cursor, MERGE, a foreign key, a trigger or a loop cannot be known.  So when a
 * transaction has waited several times for the lock manager, this node asks in the next round trip to keep the *table ahead*
 * (protocol.md § 6.4).  It then grants the transaction's rows itself, except those that other nodes have requested.
 *
 * That locks nothing.  Each row is still locked when PostgreSQL gets to it, and until then any other transaction can have it.
 * So waits, deadlocks, NOWAIT, SKIP LOCKED and savepoints are unchanged.
 *
 * Only one node can keep a table ahead in conflicting modes.  A transaction that is refused, or loses the table, asks again, but
 * ever more seldom.
 *
 * State: the tables that the running transaction has asked for.
 */
#include "postgres.h"

#include "catalog/partition.h"
#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "storage/proc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "base/version.h"
#include "core/px_table.h"
#include "row_locks/table_ahead.h"
#include "tables/table.h"

/* The most messages between two requests for one table. */
#define LONGEST_PAUSE 32

/* When so many partitions have cost a round trip each, the next one brings up to so many others. */
#define FEW_PARTITIONS 3
#define PARTITIONS_AT_ONCE 64

typedef struct Asked
{
	int64 table_id;
	uint8 modes;
	uint64 n_messages;
} Asked;

static LocalTransactionId transaction = InvalidLocalTransactionId;
static List *asked = NIL;
static int n_partitions = 0;

static Asked *
find_or_add(int64 table_id, uint8 modes)
{
	MemoryContext caller;
	Asked *entry;
	ListCell *lc;

	foreach (lc, asked)
	{
		entry = lfirst(lc);
		if (entry->table_id == table_id && entry->modes == modes)
			return entry;
	}
	caller = MemoryContextSwitchTo(TopTransactionContext);
	entry = palloc_object(Asked);
	*entry = (Asked){table_id, modes};
	asked = lappend(asked, entry);
	MemoryContextSwitchTo(caller);
	return entry;
}

/* The partitions are not locked.  One that is dropped or detached meanwhile only costs a message. */
static void
ask_for_other_partitions(Relation rel, uint8 modes)
{
	List *ancestors = get_partition_ancestors(RelationGetRelid(rel));
	List *tree = ancestors != NIL ? find_all_inheritors(llast_oid(ancestors), NoLock, NULL) : NIL;

	for (int i = 0, n = 0; i < list_length(tree) && n < PARTITIONS_AT_ONCE; i++)
	{
		Oid relid = list_nth_oid(tree, i);
		int64 table_id = get_rel_relkind(relid) == RELKIND_RELATION ? paxos_table_id(relid) : 0;
		Asked *entry;

		if (table_id == 0 || px_number_is_open(table_id) ||
			(entry = find_or_add(table_id, modes))->n_messages > 0)
			continue;
		entry->n_messages = 1;
		paxos_row_locks_keep_table_ahead(table_id, modes);
		n++;
	}
	list_free(tree);
	list_free(ancestors);
}

void
paxos_table_ahead_before_message(Relation rel, const PaxosRowLocks *wanted)
{
	uint8 modes = 0;
	uint64 n;

	if (transaction != PaxosMyTransaction())
	{
		transaction = PaxosMyTransaction();
		asked = NIL;
		n_partitions = 0;
	}
	for (int i = 1; i <= wanted->n; i++)
		modes |= wanted->locks[i].modes;
	n = ++find_or_add(wanted->table_id, modes)->n_messages;
	if (((n & (n - 1)) != 0 && n % LONGEST_PAUSE != 0) ||
		paxos_version_in_use() < PAXOS_VERSION_1_5)
		return;
	paxos_row_locks_keep_table_ahead(wanted->table_id, modes);
	if (n == 1 && rel->rd_rel->relispartition && ++n_partitions > FEW_PARTITIONS)
		ask_for_other_partitions(rel, modes);
}
