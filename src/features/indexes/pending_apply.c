/*
 * pending_apply.c
 *	  Pending indexes (tables/pending_index.c) in DDL and in the learner: they are adopted, or dropped.
 *
 * An index that nobody needs is dropped in the steps of PostgreSQL's DROP INDEX CONCURRENTLY: it becomes invalid,
 * then dead, and is then deleted.  Between two steps all transactions that had the table locked must have ended.  The
 * learner does not wait for them, but looks again later.
 *
 * State: the indexes that a command has considered, and whom each step waits for.  After a crash the waits begin again.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/pg_class.h"
#include "catalog/pg_default_acl.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_rewrite.h"
#include "catalog/pg_statistic_ext.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_inherits.h"
#include "commands/cluster.h"
#include "commands/comment.h"
#include "commands/tablecmds.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "acceptor/log.h"
#include "apply/pending_rows.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "command/ddl_option.h"
#include "indexes/pending_apply.h"
#include "session/yield.h"
#include "table_locks/ddl_locks.h"
#include "tables/cascade.h"
#include "tables/extension_member.h"
#include "tables/object.h"
#include "tables/pending_index.h"
#include "tables/table.h"

#define LOOK_US UINT64CONST(100000)
#define LOCK_TIMEOUT_MS 100

/* The origin may end its builders before other nodes know that its command is chosen. */
#define LISTEN_US UINT64CONST(500000)

/* The transactions that had the table locked when the last step was committed. */
typedef struct Wait
{
	Oid index;
	int n_lockers;
	VirtualTransactionId *lockers;
	px_usec
		listen_until; /* for the first step: the command that adopts the index may be on its way */
	px_slot slot;     /* what was chosen by then */
} Wait;

/* The pending indexes at the moment when the current command made way. */
static bool has_made_way = false;
static List *considered = NIL;

static MemoryContext waits_cxt = NULL;
static List *waits = NIL;
static bool look_again = false;

typedef struct IndexState
{
	bool live;
	bool ready;
	bool valid;
} IndexState;

/* All false if it is gone. */
static IndexState
state_of(Oid index)
{
	HeapTuple tuple = SearchSysCache1(INDEXRELID, ObjectIdGetDatum(index));
	IndexState state = {0};
	Form_pg_index form;

	if (!HeapTupleIsValid(tuple))
		return state;
	form = (Form_pg_index) GETSTRUCT(tuple);
	state = (IndexState){form->indislive, form->indisready, form->indisvalid};
	ReleaseSysCache(tuple);
	return state;
}

static void
delete_index(Oid index, int flags)
{
	ObjectAddress object;

	ObjectAddressSet(object, RelationRelationId, index);
	performDeletion(&object, DROP_RESTRICT, PERFORM_DELETION_INTERNAL | flags);
	CommandCounterIncrement();
}

/* Locks the table as the learner does.  Returns false if the index is gone, or no longer pending. */
static bool
lock_pending(Oid index, LOCKMODE mode)
{
	Oid table = IndexGetRelation(index, true);

	return OidIsValid(table) && paxos_lock_for_apply(table, mode) &&
		   paxos_lock_for_apply(index, mode) && paxos_index_is_pending(index);
}

/* ------------------------------------------------------------------
 * DDL
 * ------------------------------------------------------------------
 */

/* Which of the objects that indexes use a command can change.  Each includes those before it. */
typedef enum Reach
{
	REACH_NONE,
	REACH_REPLICATED,
	REACH_EXTENSIONS
} Reach;

static bool
no_index_uses(Oid class_id)
{
	return class_id == DefaultAclRelationId || class_id == PolicyRelationId ||
		   class_id == TriggerRelationId || class_id == RewriteRelationId ||
		   class_id == StatisticExtRelationId;
}

/* pg_depend does not show all that a function or type uses, so only the kinds of objects are compared. */
static Reach
reach_of(const PaxosDdlOp *op)
{
	bool alters = op->kind == PAXOS_DDL_ALTER_OBJECT;
	Reach reach = !alters && op->n_tables > 0 ? REACH_REPLICATED : REACH_NONE;

	if (op->kind == PAXOS_DDL_EXTENSION)
		return REACH_EXTENSIONS;
	if (!alters && op->kind != PAXOS_DDL_DROP_OBJECT && op->kind != PAXOS_DDL_DROP_TABLE)
		return REACH_NONE;
	for (int i = 0; i < (alters ? Min(op->n_objects, 1) : op->n_objects); i++)
	{
		ObjectAddress object;
		int64 altered;

		if (!paxos_object_of_id(op->object_ids[i], &object, &altered) ||
			no_index_uses(object.classId))
			continue;
		if (!alters && object.classId == NamespaceRelationId)
			return REACH_EXTENSIONS;
		reach = REACH_REPLICATED;
	}
	return reach;
}

static bool
is_within(Reach reach, Oid index)
{
	ListCell *lc;

	if (reach == REACH_NONE)
		return false;
	foreach (lc, paxos_dependencies_of(&(ObjectAddress){RelationRelationId, index, 0}))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (d->deptype == DEPENDENCY_NORMAL && d->refobjid >= FirstNormalObjectId &&
			(reach == REACH_EXTENSIONS || !paxos_extension_trusted(d->refclassid, d->refobjid)))
			return true;
	}
	return false;
}

/*
 * A command with a weaker lock neither rebuilds an index nor drops what it depends on.  But it could take one for a
 * foreign key or a partitioned index.
 */
static bool
is_in_the_way(const PaxosDdlOp *op, Oid index)
{
	int64 table_id = paxos_table_id(IndexGetRelation(index, true));

	if (is_within(reach_of(op), index))
		return true;
	for (int i = 0; table_id != 0 && i < op->n_tables; i++)
	{
		LOCKMODE mode = op->table_ids[i] == table_id ? paxos_ddl_lock_mode(op, i) : NoLock;

		if (mode == AccessExclusiveLock ||
			(mode >= ShareLock && op->kind != PAXOS_DDL_CREATE_INDEX &&
			 ((op->flags & PAXOS_DDL_TREE) != 0 || state_of(index).valid)))
			return true;
	}
	return false;
}

void
paxos_pending_make_way(const PaxosDdlOp *op)
{
	List *indexes = paxos_pending_indexes();
	MemoryContext caller = MemoryContextSwitchTo(TopMemoryContext);
	ListCell *lc;

	list_free(considered);
	considered = NIL; /* in case of an error */
	considered = list_copy(indexes);
	MemoryContextSwitchTo(caller);
	has_made_way = true;
	foreach (lc, indexes)
	{
		if (is_in_the_way(op, lfirst_oid(lc)) && lock_pending(lfirst_oid(lc), AccessExclusiveLock))
			delete_index(lfirst_oid(lc), 0);
	}
}

static void
delete_in_trial(Oid index)
{
	Oid table = IndexGetRelation(index, true);

	if (OidIsValid(table))
		LockRelationOid(table, AccessExclusiveLock);
	if (paxos_index_is_pending(index))
		delete_index(index, 0);
}

void
paxos_pending_leave_table(Oid table)
{
	ListCell *lc;

	foreach (lc, paxos_pending_indexes())
	{
		if (list_member_oid(find_all_inheritors(table, NoLock, NULL),
							IndexGetRelation(lfirst_oid(lc), true)))
			delete_in_trial(lfirst_oid(lc));
	}
}

/* One that is still being built depends on what it uses, as in PostgreSQL. */
void
paxos_pending_leave_objects(bool of_extensions)
{
	ListCell *lc;

	foreach (lc, paxos_pending_indexes())
	{
		if (!paxos_pending_has_builder(lfirst_oid(lc)) &&
			is_within(of_extensions ? REACH_EXTENSIONS : REACH_REPLICATED, lfirst_oid(lc)))
			delete_in_trial(lfirst_oid(lc));
	}
}

void
paxos_pending_begin_command(void)
{
	has_made_way = false;
}

bool
paxos_pending_came_meanwhile(const PaxosDdlOp *op)
{
	ListCell *lc;

	foreach (lc, has_made_way ? paxos_pending_indexes() : NIL)
	{
		if (!list_member_oid(considered, lfirst_oid(lc)) && is_in_the_way(op, lfirst_oid(lc)))
			return true;
	}
	return false;
}

void
paxos_pending_free_name(const char *name, Oid nsp)
{
	Oid index = get_relname_relid(name, nsp);

	if (paxos_index_is_pending(index) && lock_pending(index, ShareUpdateExclusiveLock))
		paxos_pending_abandon(index);
}

bool
paxos_pending_adopt(const PaxosDdlOp *op, Oid table, const char *name)
{
	const char *built_as = paxos_ddl_option(op, PAXOS_OPTION_BUILT_AS);
	Oid index;

	if (built_as == NULL)
		return false;
	index = get_relname_relid(built_as, get_rel_namespace(table));
	if (!OidIsValid(index) || IndexGetRelation(index, true) != table ||
		!lock_pending(index, ShareUpdateExclusiveLock) || !state_of(index).ready)
	{
		ereport(LOG,
				(errmsg("paxos learner: index \"%s\" was not built in advance on this node", name),
				 errdetail("The node applies no further log entries until it has built it.")));
		return false;
	}
	paxos_pending_unmark(index);
	RenameRelationInternal(index, name, true, true);
	CommandCounterIncrement();
	paxos_index_set_valid(index, true);
	return true;
}

bool
paxos_pending_retire(const PaxosDdlOp *op, Oid table, Oid index)
{
	if ((op->flags & PAXOS_DDL_BESIDE) == 0)
		return false;
	if (ConditionalLockRelationOid(table, AccessExclusiveLock))
		return false;
	(void) paxos_lock_for_apply(index, ShareUpdateExclusiveLock);
	DeleteComments(index, RelationRelationId, 0);
	if (get_index_isclustered(index))
	{
		Relation rel = table_open(table, NoLock);

		mark_index_clustered(rel, InvalidOid, true);
		table_close(rel, NoLock);
		CommandCounterIncrement();
	}
	paxos_pending_mark(index);
	paxos_pending_abandon(index);
	paxos_index_set_valid(index, false);
	return true;
}

/* ------------------------------------------------------------------
 * Between slots
 * ------------------------------------------------------------------
 */

/*
 * An index that is being built has never been read, so it is enough to stop maintaining it, which cancels only its
 * builder.  Any other may still have readers, who must not miss a row.
 */
static void
give_up(Oid index)
{
	if (!lock_pending(index, ShareUpdateExclusiveLock))
		return;
	if (!paxos_pending_was_usable(index))
	{
		paxos_pending_abandon(index);
		paxos_index_clear_ready(index);
	}
	else if (lock_pending(index, AccessExclusiveLock))
		delete_index(index, 0);
}

static Wait *
find_wait(Oid index)
{
	ListCell *lc;

	foreach (lc, waits)
	{
		if (((Wait *) lfirst(lc))->index == index)
			return lfirst(lc);
	}
	return NULL;
}

/* Call it after the commit of a step. */
static void
begin_wait(Oid index, Oid table)
{
	Wait *wait = find_wait(index);
	VirtualTransactionId *lockers;
	px_usec listen_until = paxos_pending_is_complete(index) ? paxos_now_us() + LISTEN_US : 0;
	MemoryContext caller;
	LOCKTAG tag;
	int n;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, table);
	lockers = GetLockConflicts(&tag, AccessExclusiveLock, &n);
	if (waits_cxt == NULL)
		waits_cxt =
			AllocSetContextCreate(TopMemoryContext, "paxos pending indexes", ALLOCSET_SMALL_SIZES);
	caller = MemoryContextSwitchTo(waits_cxt);
	if (wait == NULL)
	{
		wait = palloc(sizeof(Wait));
		*wait = (Wait){.index = index, .listen_until = listen_until};
		waits = lappend(waits, wait);
	}
	wait->lockers = memcpy(palloc(sizeof(*lockers) * n), lockers, sizeof(*lockers) * n);
	wait->n_lockers = n;
	MemoryContextSwitchTo(caller);
}

static bool
wait_is_over(Wait *wait)
{
	if (paxos_now_us() < wait->listen_until)
		return false;
	if (wait->slot == 0)
		wait->slot = paxos_acceptor_look().chosen;

	/* Only a complete one can be adopted.  The slot can be one that this index holds up. */
	if (paxos_shared->applied < wait->slot && paxos_pending_is_complete(wait->index))
		return false;
	while (wait->n_lockers > 0 && VirtualXactLock(wait->lockers[wait->n_lockers - 1], false))
		wait->n_lockers--;
	return wait->n_lockers == 0;
}

/* Returns true if a wait has to follow.  It does nothing if it would have to wait for a lock. */
static bool
take_step(Oid index, Oid table)
{
	Wait *wait = find_wait(index);

	if ((wait != NULL && !wait_is_over(wait)) || paxos_pending_has_builder(index) ||
		!ConditionalLockRelationOid(table, ShareUpdateExclusiveLock) ||
		!ConditionalLockRelationOid(index, ShareUpdateExclusiveLock) ||
		!paxos_index_is_pending(index))
		return false;
	if (state_of(index).valid)
	{
		paxos_pending_abandon(index);
		paxos_index_set_valid(index, false);
	}
	else if (wait == NULL)
		return true; /* it may have been valid a moment ago */
	else if (state_of(index).live)
		index_concurrently_set_dead(table, index);
	else
	{
		if (ConditionalLockRelationOid(index, AccessExclusiveLock))
			delete_index(index, PERFORM_DELETION_CONCURRENT_LOCK);
		return false;
	}
	return true;
}

static void
begin(void)
{
	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	paxos_applying = true;
	LockTimeout = LOCK_TIMEOUT_MS;
}

static void
commit(void)
{
	PopActiveSnapshot();
	CommitTransactionCommand();
	paxos_applying = false;
	LockTimeout = 0;
}

void
paxos_pending_clean_up(void)
{
	static px_usec looked_at = 0;
	px_usec now = paxos_now_us();
	List *indexes;
	Oid index = paxos_pending_take_failed();
	Oid table = InvalidOid;
	bool stepped = false;
	ListCell *lc;

	if (OidIsValid(index))
	{
		begin();
		give_up(index);
		commit();
	}
	if (now < looked_at + LOOK_US)
	{
		look_again = true;
		return;
	}
	looked_at = now;

	begin();
	indexes = paxos_pending_indexes();
	look_again = indexes != NIL;
	foreach (lc, indexes)
	{
		index = lfirst_oid(lc);
		table = IndexGetRelation(index, true);
		stepped = OidIsValid(table) && take_step(index, table);
		if (stepped)
			break;
	}
	commit();
	if (stepped)
	{
		begin();
		begin_wait(index, table);
		commit();
		looked_at = 0; /* a statement may be waiting for the next step */
	}
	else if (!look_again && waits != NIL)
	{
		waits = NIL;
		MemoryContextReset(waits_cxt);
	}
}

bool
paxos_pending_exist(void)
{
	return look_again;
}
