/*
 * statement.c
 *	  LOCK TABLE, TRUNCATE and maintenance commands lock their tables on all nodes before PostgreSQL executes them.
 *
 * A role must not be able to block a table that it has no right to lock.  So PostgreSQL's privilege checks
 * are repeated here.  Locking stops at the first table that fails them, and PostgreSQL reports the error.
 *
 * No state.
 */
#include "postgres.h"

#include "access/relation.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/heap.h"
#include "catalog/index.h"
#include "catalog/namespace.h"
#include "catalog/pg_database.h"
#include "catalog/pg_inherits.h"
#include "commands/defrem.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "rewrite/rewriteHandler.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "base/require.h"
#include "base/shmem.h"
#include "session/fitness.h"
#include "table_locks/statement.h"
#include "table_locks/table_lock.h"
#include "tables/damage.h"

/* For the modes that are taken on all nodes; see LockTableAclCheck(). */
#ifdef ACL_MAINTAIN
#define MAINTAIN_PRIVILEGE ACL_MAINTAIN
#else
#define MAINTAIN_PRIVILEGE ACL_NO_RIGHTS
#endif
#define LOCK_PRIVILEGES (MAINTAIN_PRIVILEGE | ACL_UPDATE | ACL_DELETE | ACL_TRUNCATE)

typedef struct Locking
{
	LOCKMODE mode;
	bool nowait;
	AclMode privileges; /* any of them */
	Oid role;
	bool through_views;
	List *views;    /* whose definitions are being searched */
	List *searched; /* and those that are done */
	List *locked;   /* tables */
} Locking;

static bool lock_relation(Locking *locking, Oid relid, bool with_children);

/* Returns true to stop. */
static bool
lock_query_relations(Node *node, void *context)
{
	ListCell *lc;

	if (node == NULL)
		return false;
	if (!IsA(node, Query))
		return expression_tree_walker(node, lock_query_relations, context);
	foreach (lc, ((Query *) node)->rtable)
	{
		const RangeTblEntry *rte = lfirst(lc);
		bool lockable = rte->relkind == RELKIND_RELATION || rte->relkind == RELKIND_VIEW ||
						rte->relkind == RELKIND_PARTITIONED_TABLE;

		if (lockable && !list_member_oid(((Locking *) context)->views, rte->relid) &&
			!lock_relation(context, rte->relid, rte->inh))
			return true;
	}
	return query_tree_walker((Query *) node, lock_query_relations, context, QTW_IGNORE_JOINALIASES);
}

static bool
lock_view_relations(Locking *outer, Oid relid)
{
	Locking locking = *outer;
	Relation view;
	Query *query;

	if (list_member_oid(outer->searched, relid))
		return true;

	/* A local view is not locked yet. */
	if (!locking.nowait)
		LockRelationOid(relid, AccessShareLock);
	else if (!ConditionalLockRelationOid(relid, AccessShareLock))
		return false;
	view = try_relation_open(relid, NoLock);
	if (view == NULL)
		return true;
	query = copyObject(get_view_query(view));
	locking.role = RelationHasSecurityInvoker(view) ? GetUserId() : view->rd_rel->relowner;
	locking.views = lappend_oid(list_copy(outer->views), relid);
	relation_close(view, AccessShareLock);
	if (lock_query_relations((Node *) query, &locking))
		return false;
	outer->searched = lappend_oid(locking.searched, relid);
	outer->locked = locking.locked;
	return true;
}

/* Returns false if the role may not lock it.  Children need no privileges of their own. */
static bool
lock_relation(Locking *locking, Oid relid, bool with_children)
{
	bool missing = false;
	bool is_view = get_rel_relkind(relid) == RELKIND_VIEW;
	List *tables;

	check_stack_depth();
	if (pg_class_aclcheck_ext(relid, locking->role, locking->privileges, &missing) != ACLCHECK_OK)
		return missing;
	if (is_view && !locking->through_views)
		return false;
	paxos_lock_table(relid, locking->mode, locking->nowait);
	if (is_view)
		return lock_view_relations(locking, relid);
	tables = with_children ? find_all_inheritors(relid, NoLock, NULL) : list_make1_oid(relid);
	paxos_lock_tables(tables, locking->mode, locking->nowait);
	locking->locked = list_concat(locking->locked, tables);
	return true;
}

static bool
is_of_kind(Oid relid, char other_kind)
{
	char kind = get_rel_relkind(relid);

	return kind == RELKIND_RELATION || kind == RELKIND_PARTITIONED_TABLE || kind == other_kind;
}

/* Takes those that are free at once.  After a wait, the names and privileges would have to be looked at again. */
static void
lock_named_ahead(const Locking *locking, const List *names)
{
	List *tables = NIL;
	ListCell *lc;

	foreach (lc, names)
	{
		const RangeVar *name = lfirst(lc);
		Oid relid = RangeVarGetRelid(name, NoLock, true);
		bool missing = false;

		if (!is_of_kind(relid, RELKIND_RELATION) ||
			pg_class_aclcheck_ext(relid, locking->role, locking->privileges, &missing) !=
				ACLCHECK_OK)
			break;
		tables = list_concat(tables, name->inh ? find_all_inheritors(relid, NoLock, NULL)
											   : list_make1_oid(relid));
	}
	paxos_lock_tables_ahead(tables, locking->mode);
}

/*
 * PostgreSQL accepts tables, and one other kind of relation, which depends on the statement.  While the statement waits, a name
 * can pass to another table.
 */
static bool
lock_named(Locking *locking, List *names, char other_kind)
{
	ListCell *lc;

	if (list_length(names) > 1)
		lock_named_ahead(locking, names);
	foreach (lc, names)
	{
		const RangeVar *name = lfirst(lc);
		Oid locked = InvalidOid;
		Oid relid;

		while ((relid = RangeVarGetRelid(name, NoLock, true)) != locked)
		{
			if (!OidIsValid(relid) || !is_of_kind(relid, other_kind) ||
				!lock_relation(locking, relid, name->inh))
				return false;
			locked = relid;
		}
		if (!OidIsValid(relid))
			return false;
	}
	return true;
}

void
paxos_lock_for_lock_table(const LockStmt *stmt, bool top_level)
{
	Locking locking = {stmt->mode, stmt->nowait, LOCK_PRIVILEGES, GetUserId(), true};

	if (stmt->mode < ShareUpdateExclusiveLock || !paxos_locks_tables_everywhere())
		return;
	RequireTransactionBlock(top_level, "LOCK TABLE");
	(void) lock_named(&locking, stmt->relations, RELKIND_VIEW);
}

/* Their sequences, up to the first that the user does not own. */
static List *
sequences_to_restart(const List *tables)
{
	List *sequences = NIL;
	ListCell *lt;
	ListCell *ls;

	foreach (lt, tables)
	{
		foreach (ls, getOwnedSequences(lfirst_oid(lt)))
		{
			if (!PaxosOwnsRelation(lfirst_oid(ls), GetUserId()))
				return sequences;
			sequences = lappend_oid(sequences, lfirst_oid(ls));
		}
	}
	return sequences;
}

void
paxos_lock_for_truncate(const TruncateStmt *stmt)
{
	Locking locking = {AccessExclusiveLock, false, ACL_TRUNCATE, GetUserId(), false};
	bool more;

	if (!paxos_locks_tables_everywhere() ||
		!lock_named(&locking, stmt->relations, RELKIND_FOREIGN_TABLE))
		return;
	more = stmt->behavior == DROP_CASCADE;
	while (more)
	{
		int before = list_length(locking.locked);
		ListCell *lc;

		foreach (lc, heap_truncate_find_FKs(locking.locked))
		{
			if (!lock_relation(&locking, lfirst_oid(lc), false))
				return;
		}
		more = list_length(locking.locked) > before;
	}
	if (stmt->restart_seqs)
		paxos_lock_tables(sequences_to_restart(locking.locked), AccessExclusiveLock, false);
}

static bool
has_option(List *options, const char *name)
{
	bool value = false;
	ListCell *lc;

	foreach (lc, options)
	{
		if (strcmp(lfirst_node(DefElem, lc)->defname, name) == 0)
			value = defGetBoolean(lfirst(lc));
	}
	return value;
}

bool
paxos_is_rebuild(const Node *stmt)
{
	if (IsA(stmt, ReindexStmt))
		return !has_option(((const ReindexStmt *) stmt)->params, "concurrently");
	if (IsA(stmt, VacuumStmt))
		return ((const VacuumStmt *) stmt)->is_vacuumcmd &&
			   has_option(((const VacuumStmt *) stmt)->options, "full");
	return IsA(stmt, ClusterStmt);
}

/* The one table or index that the statement rewrites while it blocks writers, or NULL. */
static const RangeVar *
rebuilt_relation(const Node *stmt)
{
	const VacuumStmt *vacuum = (const VacuumStmt *) stmt;

	if (!paxos_is_rebuild(stmt))
		return NULL;
	if (IsA(stmt, ClusterStmt))
		return ((const ClusterStmt *) stmt)->relation;
	if (IsA(stmt, ReindexStmt))
		return ((const ReindexStmt *) stmt)->relation;
	if (list_length(vacuum->rels) == 1 && !has_option(vacuum->options, "skip_locked"))
		return linitial_node(VacuumRelation, vacuum->rels)->relation;
	return NULL;
}

/* The table itself, or that of the index.  InvalidOid if it has no storage, or the role may not maintain it. */
static Oid
maintained_table(const RangeVar *name)
{
	Oid relid = RangeVarGetRelid(name, NoLock, true);

	if (get_rel_relkind(relid) == RELKIND_INDEX)
		relid = IndexGetRelation(relid, true);
	if (get_rel_relkind(relid) != RELKIND_RELATION && get_rel_relkind(relid) != RELKIND_MATVIEW)
		return InvalidOid;
	return paxos_may_maintain(relid) ? relid : InvalidOid;
}

bool
paxos_may_maintain(Oid relid)
{
	return PaxosOwnsRelation(relid, GetUserId()) || PaxosOwnsDatabase(MyDatabaseId, GetUserId()) ||
		   pg_class_aclmask(relid, GetUserId(), MAINTAIN_PRIVILEGE, ACLMASK_ANY) != 0;
}

/*
 * A statement on several tables commits after each, and no hook precedes the next.  Locking all at once would block them
 * for too long.  An unfit node must not wait for the others, because it may need REINDEX in order to catch up.  Nor
 * must one whose indexes are damaged, which can be stuck before it is found unfit.
 */
void
paxos_lock_for_maintenance(const Node *stmt, bool top_level)
{
	const RangeVar *name = rebuilt_relation(stmt);
	Oid locked = InvalidOid;
	Oid table;

	if (name == NULL || !paxos_locks_tables_everywhere() || !paxos_is_fit(paxos_shared->node_id) ||
		(paxos_damage() & PAXOS_DAMAGED_INDEXES) != 0)
		return;
	if (IsA(stmt, VacuumStmt))
		PreventInTransactionBlock(top_level, "VACUUM");

	/* While the statement waits, the name can pass to another table. */
	while (OidIsValid(table = maintained_table(name)) && table != locked)
	{
		paxos_lock_to_rebuild(table, IsA(stmt, ReindexStmt) ? ShareLock : AccessExclusiveLock);
		locked = table;
	}
	if (IsA(stmt, VacuumStmt) && OidIsValid(table))
		paxos_keep_lock_for_vacuum(table);
}
