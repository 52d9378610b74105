/*
 * partition_tree.c
 *	  The hierarchy that a table is part of, by partitioning or inheritance: a definition may concern all of it.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_attrdef.h"
#include "access/htup_details.h"
#include "catalog/partition.h"
#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/fmgrprotos.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "command/command.h"
#include "ddl/catalog/object_use.h"
#include "ddl/catalog/schema_names.h"
#include "ddl/deparse/suspect.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/partition_tree.h"
#include "tables/inheritance.h"
#include "tables/library.h"
#include "tables/table.h"

bool
paxos_in_tree(Oid relid)
{
	return get_rel_relkind(relid) == RELKIND_PARTITIONED_TABLE || has_superclass(relid) ||
		   find_inheritance_children(relid, NoLock) != NIL;
}

List *
paxos_tree_above(Oid relid)
{
	return get_rel_relispartition(relid) ? get_partition_ancestors(relid) : NIL;
}

/* What a table was a partition of may have lost it a moment ago. */
Oid
paxos_tree_parent(Oid relid)
{
	List *above = paxos_tree_above(relid);

	return above == NIL ? InvalidOid : linitial_oid(above);
}

/* A lock that stayed would be in the learner's way.  The size is null for a table that has just been dropped. */
int64
paxos_tree_bytes(Oid relid)
{
	LOCAL_FCINFO(call, 1);
	int64 bytes = 0;
	ListCell *lc;

	foreach (lc, find_all_inheritors(relid, NoLock, NULL))
	{
		InitFunctionCallInfoData(*call, NULL, 1, InvalidOid, NULL, NULL);
		call->args[0] = (NullableDatum){ObjectIdGetDatum(lfirst_oid(lc)), false};
		bytes += DatumGetInt64(pg_table_size(call));
	}
	return bytes;
}

Oid
paxos_tree_top(Oid relid)
{
	List *above = paxos_tree_above(relid);

	return above == NIL ? relid : llast_oid(above);
}

/* Locked; while a lock was waited for the log may have taken the tree apart. */
static List *
lock_above(Oid relid)
{
	List *above = paxos_ancestors(relid);
	List *result = NIL;
	ListCell *lc;

	for (;;)
	{
		List *now;

		foreach (lc, above)
			LockRelationOid(lfirst_oid(lc), AccessShareLock);
		now = paxos_ancestors(relid);
		if (equal(now, above))
			break;
		above = now;
	}
	foreach (lc, above)
		result = lcons_oid(lfirst_oid(lc), result);
	return result;
}

List *
paxos_tree_with_above(const List *relids)
{
	return list_concat(lock_above(linitial_oid(relids)), relids);
}

List *
paxos_tree_suspects(const List *relids)
{
	List *suspects = NIL;
	ListCell *lc;

	foreach (lc, relids)
		suspects = list_concat(suspects, paxos_portable_suspects_of(lfirst_oid(lc)));
	return suspects;
}

void
paxos_tree_check(PaxosDdlOp *op, const List *relids, const List *suspects)
{
	ListCell *lc;

	foreach (lc, relids)
		paxos_ddl_check_dependencies(op, lfirst_oid(lc), suspects);
}

/* Returns whether the table is new to the command. */
static bool
add_one(PaxosDdlOp *op, Oid relid)
{
	int n = op->n_tables;

	paxos_object_need_table(op, paxos_known_table_id(relid));
	(void) paxos_schema_names_note(op, get_rel_namespace(relid));
	return op->n_tables > n;
}

/*
 * The number of the last change first, and then what is looked at: if that is newer, the
 * statement will find that it is not up to date; the other way round it would not.
 */
void
paxos_tree_add(PaxosDdlOp *op, Oid relid, bool below)
{
	(void) add_one(op, relid);
	op->flags |= PAXOS_DDL_TREE;
	while (below)
	{
		ListCell *lc;

		below = false;
		foreach (lc, find_all_inheritors(relid, NoLock, NULL))
			below |= add_one(op, lfirst_oid(lc));
	}
}

/* A foreign key does not count: the command finds the table at its other end by itself. */
void
paxos_tree_add_dropped(PaxosDdlOp *op, const PaxosEffect *effect)
{
	ListCell *lc;

	foreach (lc, effect->dropped)
	{
		const PaxosDropped *dropped = lfirst(lc);
		int64 id;

		if (!dropped->is_internal &&
			(dropped->object.classId == RelationRelationId ||
			 dropped->object.classId == AttrDefaultRelationId) &&
			paxos_object_place(&dropped->object, &id) == PAXOS_PLACE_TABLE &&
			add_one(op, paxos_table_relid(id)))
			op->flags |= PAXOS_DDL_TREE;
	}
}

bool
paxos_tree_has_owner(Oid relid, Oid role)
{
	ListCell *lc;

	/* Locks would be in the learner's way, so a table can be gone. */
	foreach (lc, find_all_inheritors(relid, NoLock, NULL))
	{
		HeapTuple tuple = SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(lfirst_oid(lc)));

		if (HeapTupleIsValid(tuple) &&
			!has_privs_of_role(role, ((Form_pg_class) GETSTRUCT(tuple))->relowner))
			return false;
	}
	return true;
}

/*
 * What is run as the owner of one table, as PostgreSQL evaluates a new default or CHECK, would
 * be refused on another's, and by every node.
 */
void
paxos_tree_check_owners(const PaxosDdlOp *op, Oid owner)
{
	for (int i = 0; i < op->n_tables; i++)
	{
		Oid relid = paxos_table_relid(op->table_ids[i]);

		if (!OidIsValid(relid) || PaxosOwnsRelation(relid, owner))
			continue;

		/* A table that a new foreign key refers to is not altered. */
		if (op->kind == PAXOS_DDL_ALTER_KEYS &&
			!list_member_oid(find_all_inheritors(paxos_table_relid(op->table_ids[0]), NoLock, NULL),
							 relid))
			continue;
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot alter consensus tables of several owners in one statement"),
						errdetail("Role \"%s\" does not own table \"%s\".",
								  GetUserNameFromId(owner, false), get_rel_name(relid))));
	}
}
