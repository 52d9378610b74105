/*
 * look.c
 *	  One look ahead: the tables that it has open, and the blocks that it requests.
 *
 * A look sees rows before the DDL that precedes them, and rows of transactions that will lose.  So their text may not
 * fit the table.  These rules keep it from having any effect but on the contents of caches:
 *
 * - It runs in a subtransaction, whose errors are ignored.  If the error is real, the row meets it again.
 * - It passes over a table or index whose lock it cannot get at once, and keeps no lock.
 * - It calls no function of a user.  So it leaves out indexes on expressions, evaluates no predicate, and reads a domain's
 *   value as one of the base type.  Arrays, rows and ranges can contain domains, and are left out as well.
 *
 * No state.
 */
#include "postgres.h"

#include <sys/resource.h>

#include "access/genam.h"
#include "access/nbtree.h"
#include "access/relation.h"
#include "catalog/pg_am.h"
#include "catalog/pg_type.h"
#include "storage/bufmgr.h"
#include "storage/lmgr.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "base/subtransaction.h"
#include "prefetch/look.h"
#include "tables/function_catalog.h"
#include "tables/table.h"

/* More could fill the table of locks. */
#define OPEN_TABLES 8

/* Neighboring rows share blocks, and each request is a system call. */
#define RECENT_REQUESTS 64

typedef struct Request
{
	Oid relid;
	BlockNumber block;
} Request;

struct PaxosLook
{
	void (*function)(PaxosLook *look, void *arg);
	void *arg;
	MemoryContext cxt;
	bool waits;
	int n_requests;
	Request recent[RECENT_REQUESTS];
	uint32 n_opened;
	PaxosLookTable tables[OPEN_TABLES];
};

/* ---- tables ---- */

static Relation
open_at_once(Oid relid)
{
	Relation rel;

	if (!OidIsValid(relid) || !ConditionalLockRelationOid(relid, AccessShareLock))
		return NULL;
	rel = try_relation_open(relid, NoLock);
	if (rel == NULL)
		UnlockRelationOid(relid, AccessShareLock);
	return rel;
}

static bool
is_scalar(Oid type)
{
	char kind = get_typtype(type);

	return kind == TYPTYPE_ENUM || (kind == TYPTYPE_BASE && !type_is_array(type));
}

static bool
can_search(Relation rel, Relation index)
{
	if (index->rd_rel->relam != BTREE_AM_OID || !index->rd_index->indisready)
		return false;
	for (int i = 0; i < IndexRelationGetNumberOfKeyAttributes(index); i++)
	{
		AttrNumber attnum = index->rd_index->indkey.values[i];

		if (attnum <= 0 ||
			!is_scalar(getBaseType(TupleDescAttr(RelationGetDescr(rel), attnum - 1)->atttypid)) ||
			!paxos_function_is_compiled(index_getprocid(index, (AttrNumber) (i + 1), BTORDER_PROC)))
			return false;
	}
	return true;
}

static void
add_index(PaxosLookTable *table, Oid index_id)
{
	Relation index = open_at_once(index_id);

	if (index == NULL)
		return;
	if (!can_search(table->rel, index))
	{
		relation_close(index, AccessShareLock);
		return;
	}
	table->indexes = index->rd_index->indisunique ? lcons(index, table->indexes)
												  : lappend(table->indexes, index);
	for (int i = 0; i < IndexRelationGetNumberOfKeyAttributes(index); i++)
		table->columns = bms_add_member(table->columns, index->rd_index->indkey.values[i]);
}

static void
open_table(PaxosLookTable *table, int64 id)
{
	List *indexes;
	ListCell *lc;

	*table = (PaxosLookTable){.id = id};
	if (!PaxosTableOfSessions(id))
		table->rel = open_at_once(paxos_table_relid(id));
	if (table->rel == NULL || !RELKIND_HAS_TABLE_AM(table->rel->rd_rel->relkind))
		return;
	indexes = RelationGetIndexList(table->rel);
	foreach (lc, indexes)
		add_index(table, lfirst_oid(lc));
	list_free(indexes);
}

static void
close_table(PaxosLookTable *table)
{
	ListCell *lc;

	foreach (lc, table->indexes)
		relation_close(lfirst(lc), AccessShareLock);
	if (table->rel != NULL)
		relation_close(table->rel, AccessShareLock);
	list_free(table->indexes);
	bms_free(table->columns);
}

const PaxosLookTable *
paxos_look_table(PaxosLook *look, int64 table_id)
{
	PaxosLookTable *table;
	MemoryContext caller;

	for (uint32 i = 0; i < Min(look->n_opened, OPEN_TABLES); i++)
	{
		if (look->tables[i].id == table_id)
			return &look->tables[i];
	}
	table = &look->tables[look->n_opened++ % OPEN_TABLES];
	caller = MemoryContextSwitchTo(look->cxt);
	close_table(table);
	open_table(table, table_id);
	MemoryContextSwitchTo(caller);
	return table;
}

/* ---- blocks ---- */

bool
paxos_look_request(PaxosLook *look, Relation rel, BlockNumber block)
{
	Request *recent = &look->recent[(RelationGetRelid(rel) + block) % RECENT_REQUESTS];

	if (look->waits)
	{
		ReleaseBuffer(ReadBuffer(rel, block));
		return false;
	}
	if (recent->relid == RelationGetRelid(rel) && recent->block == block)
		return true;
	if (!PrefetchBuffer(rel, MAIN_FORKNUM, block).initiated_io)
		return false;
	*recent = (Request){RelationGetRelid(rel), block};
	look->n_requests++;
	return true;
}

int
paxos_look_requests(const PaxosLook *look)
{
	return look->n_requests;
}

void
paxos_look_wait_for_reads(PaxosLook *look)
{
	look->waits = true;
}

long
paxos_look_sleeps(void)
{
	struct rusage usage;

	return getrusage(RUSAGE_SELF, &usage) == 0 ? usage.ru_nvcsw : 0;
}

/* ---- the look ---- */

static void
run(void *arg)
{
	PaxosLook *look = arg;

	look->function(look, look->arg);
	for (int i = 0; i < OPEN_TABLES; i++)
		close_table(&look->tables[i]);
}

/* The learner cancels a process that is in its way with an error of either class. */
static bool
is_cancellation(const ErrorData *error)
{
	int category = ERRCODE_TO_CATEGORY(error->sqlerrcode);

	return category == ERRCODE_OPERATOR_INTERVENTION || category == ERRCODE_TRANSACTION_ROLLBACK;
}

bool
paxos_look(void (*function)(PaxosLook *look, void *arg), void *arg, int *n_requests)
{
	PaxosLook look = {.function = function, .arg = arg};
	MemoryContext caller;
	ErrorData *error;

	look.cxt = AllocSetContextCreate(CurrentMemoryContext, "paxos look", ALLOCSET_DEFAULT_SIZES);
	caller = MemoryContextSwitchTo(look.cxt);
	error = paxos_catch_error(run, &look);
	MemoryContextSwitchTo(caller);
	if (error != NULL && is_cancellation(error))
		ReThrowError(error);
	if (error != NULL)
		elog(DEBUG1, "paxos: could not prefetch rows: %s", error->message);
	MemoryContextDelete(look.cxt);
	*n_requests = look.n_requests;
	return error == NULL;
}
