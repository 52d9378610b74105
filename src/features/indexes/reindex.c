/*
 * reindex.c
 *	  REINDEX CONCURRENTLY runs on one node, and must not affect the result of any command.
 *
 * It makes a copy of an index, which stays if it fails.  So the copy is marked as pending (tables/pending_index.c).  When
 * PostgreSQL swaps the two indexes it swaps their dependencies, and the mark passes to the old one.
 *
 * It also gives the index a new OID.  A regclass constant keeps the old one, while its dependency moves to the new
 * one.  A node that loads a snapshot from here would get a number and no dependency, and would then drop an index that
 * the others keep.
 *
 * Of equivalent indexes, a new foreign key or partitioned index takes the one with the lowest OID.  So they must keep
 * their order, which they do only if they are rebuilt together.
 *
 * The statement has many transactions, and a definition can arrive during any of them.  So each is checked before it
 * commits.  If the first one fails, nothing is left behind.
 *
 * State: whether the statement is running, and the indexes that it has created last.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/table.h"
#include "catalog/index.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "storage/ipc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"

#include "ddl/catalog/object_use.h"
#include "indexes/reindex.h"
#include "tables/cascade.h"
#include "tables/foreign_key.h"
#include "tables/pending_index.h"
#include "tables/stored_tree.h"
#include "tables/table.h"

static bool running = false;
static List *unmarked = NIL; /* in TopTransactionContext */
static Oid new_index = InvalidOid;

void
paxos_reindex_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	if (running && access == OAT_POST_CREATE && class_id == RelationRelationId && sub_id == 0)
	{
		MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);

		unmarked = lappend_oid(unmarked, object_id);
		new_index = object_id;
		MemoryContextSwitchTo(caller);
	}
}

/* Like CompareIndexInfo(), which would need expressions that have been simplified by calling their functions. */
static bool
have_same_definition(Relation a, Relation b)
{
	Form_pg_index x = a->rd_index;
	Form_pg_index y = b->rd_index;

	return x->indisunique == y->indisunique && !x->indisexclusion && !y->indisexclusion &&
		   x->indnatts == y->indnatts && x->indnkeyatts == y->indnkeyatts &&
		   memcmp(x->indkey.values, y->indkey.values, sizeof(int16) * x->indnatts) == 0 &&
		   memcmp(a->rd_opfamily, b->rd_opfamily, sizeof(Oid) * x->indnkeyatts) == 0 &&
		   memcmp(a->rd_indcollation, b->rd_indcollation, sizeof(Oid) * x->indnkeyatts) == 0 &&
		   equal(paxos_stored_trees(&(ObjectAddress){RelationRelationId, x->indexrelid, 0}),
				 paxos_stored_trees(&(ObjectAddress){RelationRelationId, y->indexrelid, 0}));
}

static bool
are_equivalent(Oid first, Oid second)
{
	Relation a = index_open(first, AccessShareLock);
	Relation b = index_open(second, AccessShareLock);
	Bitmapset *columns = paxos_referable_columns(a);
	bool equivalent = columns != NULL ? bms_equal(columns, paxos_referable_columns(b))
									  : have_same_definition(a, b);

	index_close(b, AccessShareLock);
	index_close(a, AccessShareLock);
	return equivalent;
}

static void
check_keeps_order(Oid copy, Oid table)
{
	Relation rel = table_open(table, NoLock);
	List *originals = NIL;
	int n_copies = 0;
	ListCell *lc;

	foreach (lc, RelationGetIndexList(rel))
	{
		Oid index = lfirst_oid(lc);

		if (!are_equivalent(copy, index))
			continue;
		if (list_member_oid(unmarked, index))
			n_copies++;
		else if (paxos_pending_is_complete(index) ||
				 (get_index_isvalid(index) && !paxos_index_is_pending(index)))
			originals = lappend_oid(originals, index);
	}
	table_close(rel, NoLock);
	if (list_length(originals) > n_copies)
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg(
				 "cannot reindex only one of the equivalent indexes \"%s\" and \"%s\" concurrently",
				 get_rel_name(linitial_oid(originals)), get_rel_name(llast_oid(originals))),
			 errdetail(
				 "Nodes could then choose different ones for a foreign key or a partitioned index."),
			 errhint("Use REINDEX TABLE CONCURRENTLY, or drop one of them.")));
}

/* The function of an index can have created other relations. */
static void
mark_copies(void)
{
	ListCell *lc;

	foreach (lc, unmarked)
	{
		Oid table = IndexGetRelation(lfirst_oid(lc), true);

		if (get_rel_relkind(lfirst_oid(lc)) != RELKIND_INDEX || !paxos_is_consensus_table(table) ||
			get_index_isvalid(lfirst_oid(lc)))
			continue;
		check_keeps_order(lfirst_oid(lc), table);
		paxos_pending_mark(lfirst_oid(lc));
	}
	unmarked = NIL;
}

static void
check_not_named(ObjectAddress *index, Oid table)
{
	ListCell *lc;

	foreach (lc, paxos_object_uses(list_make1(index)))
	{
		const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;
		int64 id;
		PaxosPlace place = paxos_object_place(user, &id);

		/* A foreign key has no constant. */
		if (place == PAXOS_PLACE_OBJECT ||
			(place == PAXOS_PLACE_TABLE && user->classId != ConstraintRelationId &&
			 user->classId != RelationRelationId))
			ereport(
				ERROR,
				(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
				 errmsg("cannot reindex consensus table \"%s\" concurrently", get_rel_name(table)),
				 errdetail("%s depends on %s", getObjectDescription(user, false),
						   getObjectDescription(index, false)),
				 errhint("Omit CONCURRENTLY, or cast the name of the index from text.")));
	}
}

void
paxos_reindex_before_commit(void)
{
	ObjectAddress indexed = {RelationRelationId, InvalidOid, 0}; /* it can be a TOAST table */
	int64 id;
	ListCell *lc;

	if (!OidIsValid(new_index) || proc_exit_inprogress)
		return;
	mark_copies();
	indexed.objectId = IndexGetRelation(new_index, true);
	if (!OidIsValid(indexed.objectId) || paxos_object_place(&indexed, &id) != PAXOS_PLACE_TABLE)
		return;
	foreach (lc, paxos_table_parts(paxos_table_relid(id)))
	{
		ObjectAddress *part = lfirst(lc);

		if (part->classId == RelationRelationId && get_rel_relkind(part->objectId) == RELKIND_INDEX)
			check_not_named(part, paxos_table_relid(id));
	}
}

void
paxos_reindex_run(PaxosUtility *u)
{
	bool was_running = running; /* the function of an index can run REINDEX, too */

	running = true;
	PG_TRY();
	{
		paxos_utility_next(u);
	}
	PG_FINALLY();
	{
		running = was_running;
		if (!running)
		{
			unmarked = NIL;
			new_index = InvalidOid;
		}
	}
	PG_END_TRY();
}
