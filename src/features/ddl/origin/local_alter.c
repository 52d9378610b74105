/*
 * local_alter.c
 *	  An ALTER, GRANT or COMMENT that was meant for a local object must not change a replicated one.
 *
 * The dispatcher decides by a statement's names that it is local.  PostgreSQL then looks them up again, and finds another
 * relation if, for example, the first one is dropped while the statement waits for its lock.  The object access hook
 * catches most of what follows (hooks/dependents.c), but is not told of every change: row-level security and the replica
 * identity are among the exceptions.
 *
 * Every change of a definition invalidates the relation's cache entry, though.  So a statement has altered a relation if
 * that has one of the statement's names, and was invalidated while this process held a lock that excludes other DDL.
 *
 * GRANT and DROP OWNED change privileges without a lock, and need not name their objects.  They are recognized by the
 * catalog rows that they have written.  COMMENT keeps its object locked, so its name is looked up once more.
 *
 * State: the statements that are running.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "storage/ipc.h"
#include "storage/lock.h"
#include "utils/catcache.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/invalidation.h"
#include "base/stand_aside.h"
#include "convert/conversion_lock.h"
#include "ddl/catalog/object_name.h"
#include "ddl/catalog/object_use.h"
#include "ddl/origin/local_alter.h"
#include "ddl/origin/rename.h"
#include "tables/object.h"
#include "tables/table.h"
#include "writeset/capture.h"

typedef struct Running
{
	struct Running *outer;
	const Node *grant; /* GRANT, REVOKE or DROP OWNED; NULL for other statements */
	CommandId first_command;
	int steps;         /* of the write set, when it began */
	List *names;       /* of its relations, without schemas */
	List *invalidated; /* in TopMemoryContext, because DETACH PARTITION CONCURRENTLY commits */
} Running;

static Running *running = NULL;

static List *
names_in_alter_table(const AlterTableStmt *stmt)
{
	List *names = list_make1(stmt->relation->relname);
	ListCell *lc;

	foreach (lc, stmt->cmds)
	{
		Node *other = lfirst_node(AlterTableCmd, lc)->def;

		if (other != NULL && IsA(other, PartitionCmd))
			other = (Node *) ((PartitionCmd *) other)->name;
		if (other != NULL && IsA(other, RangeVar))
			names = lappend(names, ((RangeVar *) other)->relname);
	}
	return names;
}

/* As they are after the statement.  NIL if it alters no relation. */
static List *
names_in(const Node *stmt)
{
	const RenameStmt *rename = (const RenameStmt *) stmt;
	const AlterObjectSchemaStmt *move = (const AlterObjectSchemaStmt *) stmt;

	if (IsA(stmt, AlterTableStmt))
		return names_in_alter_table((const AlterTableStmt *) stmt);
	if (IsA(stmt, RenameStmt) && rename->relation != NULL)
		return list_make2(rename->relation->relname, rename->newname);
	if (IsA(stmt, AlterObjectSchemaStmt) && move->relation != NULL)
		return list_make1(move->relation->relname);
	if (IsA(stmt, AlterSeqStmt))
		return list_make1(((const AlterSeqStmt *) stmt)->sequence->relname);
	return NIL;
}

/* The object access hook sees these.  They only must not change a table that is becoming replicated. */
static bool
can_change_parts(const Node *stmt)
{
	return IsA(stmt, IndexStmt) || IsA(stmt, CreatePolicyStmt) || IsA(stmt, CreateTrigStmt) ||
		   IsA(stmt, CreateStatsStmt) || IsA(stmt, CreateStmt) ||
		   IsA(stmt, CreateForeignTableStmt) || IsA(stmt, DropStmt) || IsA(stmt, ReassignOwnedStmt);
}

static bool
is_locked_for_ddl(Oid relid)
{
	LOCKTAG tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, relid);
	for (LOCKMODE mode = ShareUpdateExclusiveLock; mode <= AccessExclusiveLock; mode++)
	{
		if (PaxosLockHeldByMe(&tag, mode))
			return true;
	}
	return false;
}

static void
note_invalidation(Datum arg, Oid relid)
{
	MemoryContext caller;

	if (running == NULL || proc_exit_inprogress)
		return;
	caller = MemoryContextSwitchTo(TopMemoryContext);
	for (Running *r = running; r != NULL; r = r->outer)
	{
		if (r->grant != NULL || is_locked_for_ddl(relid))
			r->invalidated = list_append_unique_oid(r->invalidated, relid);
	}
	MemoryContextSwitchTo(caller);
}

static bool
has_name(const Running *statement, const char *name)
{
	ListCell *lc;

	foreach (lc, statement->names)
	{
		if (strcmp(lfirst(lc), name) == 0)
			return true;
	}
	return false;
}

static void
refuse(Oid class_id, Oid object_id)
{
	ObjectAddress object = {class_id, object_id, 0};

	ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					errmsg("could not serialize access due to concurrent DDL"),
					errdetail("The statement has come to refer to %s, which is replicated.",
							  getObjectDescription(&object, false)),
					errhint("The statement might succeed if retried.")));
}

static bool
is_replicated(Oid relid)
{
	return OidIsValid(paxos_consensus_owner(relid)) ||
		   paxos_object_id(RelationRelationId, relid) != 0 ||
		   (get_rel_relkind(relid) == RELKIND_COMPOSITE_TYPE &&
			paxos_object_id(TypeRelationId, get_rel_type_id(relid)) != 0);
}

/* ---- privileges ---- */

static int
count_steps(void)
{
	const PaxosCapture *set = paxos_capture_current();

	return set != NULL ? set->n_steps : 0;
}

static bool
has_written(const Running *statement, HeapTuple row)
{
	return TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data)) &&
		   HeapTupleHeaderGetCmin(row->t_data) >= statement->first_command;
}

static bool
has_written_object(const Running *statement, int cache, Oid object_id)
{
	HeapTuple row = SearchSysCache1(cache, ObjectIdGetDatum(object_id));
	bool written;

	if (!HeapTupleIsValid(row))
		return false;
	written = has_written(statement, row);
	ReleaseSysCache(row);
	return written;
}

static bool
has_written_column(const Running *statement, Oid relid)
{
	CatCList *columns = SearchSysCacheList1(ATTNUM, ObjectIdGetDatum(relid));
	bool written = false;

	for (int i = 0; i < columns->n_members && !written; i++)
		written = has_written(statement, &columns->members[i]->tuple);
	ReleaseSysCacheList(columns);
	return written;
}

static void
check_granted_objects(const Running *statement, Oid class_id, int cache)
{
	ListCell *lc;

	if (creating_extension ||
		(IsA(statement->grant, GrantStmt) &&
		 paxos_object_class(((const GrantStmt *) statement->grant)->objtype) != class_id))
		return;
	foreach (lc, paxos_objects_of_class(class_id))
	{
		if (has_written_object(statement, cache, lfirst_oid(lc)))
			refuse(class_id, lfirst_oid(lc));
	}
}

/*
 * The script of an extension runs on each node, and changes privileges there.  Only a statement that names a consensus
 * table goes through the log.
 */
static bool
may_grant_locally(const Node *stmt, Oid relid)
{
	Oid table = paxos_consensus_owner(relid);

	if (!creating_extension || !IsA(stmt, GrantStmt))
		return !is_replicated(relid);
	return !OidIsValid(table) ||
		   (((const GrantStmt *) stmt)->targtype == ACL_TARGET_ALL_IN_SCHEMA &&
			paxos_table_id(table) != 0);
}

static void
check_grant(const Running *statement)
{
	ListCell *lc;

	/* An event trigger has run replicated DDL, whose rows cannot be told from those of the statement. */
	if (count_steps() != statement->steps)
		return;
	check_granted_objects(statement, ProcedureRelationId, PROCOID);
	check_granted_objects(statement, TypeRelationId, TYPEOID);
	check_granted_objects(statement, NamespaceRelationId, NAMESPACEOID);
	foreach (lc, statement->invalidated)
	{
		Oid relid = lfirst_oid(lc);

		if (is_locked_for_ddl(relid)) /* DROP OWNED */
			paxos_conversion_check_change(relid);
		if (!has_written_object(statement, RELOID, relid) && !has_written_column(statement, relid))
			continue;
		paxos_conversion_check_change(relid);
		if (!may_grant_locally(statement->grant, relid))
			refuse(RelationRelationId, relid);
	}
}

/* ---- COMMENT ---- */

static void
check_commented_relation(CommentStmt *stmt)
{
	RangeVar *name = paxos_rename_commented(stmt);
	ObjectAddress relation = {RelationRelationId, InvalidOid, 0};
	PaxosPlace place;
	int64 id;

	if (name == NULL)
		return;
	relation.objectId = RangeVarGetRelid(name, NoLock, true);
	if (!OidIsValid(relation.objectId))
		return;
	place = paxos_object_place(&relation, &id);
	if (place == PAXOS_PLACE_TABLE ||
		(place == PAXOS_PLACE_OBJECT && stmt->objtype == OBJECT_COLUMN))
		refuse(RelationRelationId, relation.objectId);
}

static void
check_comment(CommentStmt *stmt)
{
	ObjectAddress object;
	ObjectType type;
	Node *name;

	check_commented_relation(stmt);
	if (paxos_object_changed_by((Node *) stmt, &type, &name) &&
		paxos_object_find(type, name, &object) &&
		paxos_object_id(object.classId, object.objectId) != 0)
		refuse(object.classId, object.objectId);
}

/* ---- running a statement ---- */

static void
check(const Running *statement)
{
	ListCell *lc;

	CommandCounterIncrement(); /* delivers the statement's own invalidations */
	if (statement->grant != NULL)
	{
		check_grant(statement);
		return;
	}
	foreach (lc, statement->invalidated)
	{
		Oid relid = lfirst_oid(lc);
		char *name = get_rel_name(relid);

		paxos_conversion_check_change(relid);
		if (name != NULL && has_name(statement, name) && is_replicated(relid))
			refuse(RelationRelationId, relid);
	}
}

void
paxos_local_alter_run(PaxosUtility *u, void (*run)(PaxosUtility *u))
{
	Node *stmt = u->pstmt->utilityStmt;
	const Node *grant = IsA(stmt, GrantStmt) || IsA(stmt, DropOwnedStmt) ? stmt : NULL;
	List *names = names_in(stmt);
	Running *statement;

	if (names == NIL && !can_change_parts(stmt) && (grant == NULL || paxos_in_own_script()))
	{
		run(u);
		if (IsA(stmt, CommentStmt) && !creating_extension)
			check_comment((CommentStmt *) stmt);
		return;
	}
	if (grant != NULL)
		CommandCounterIncrement(); /* an earlier part of it may have been replicated */
	statement = palloc(sizeof(Running));
	*statement = (Running){running, grant, GetCurrentCommandId(false), count_steps(), names, NIL};
	running = statement;
	PG_TRY();
	{
		run(u);
		check(statement);
	}
	PG_FINALLY();
	{
		running = statement->outer;
		list_free(statement->invalidated);
	}
	PG_END_TRY();
}

void
paxos_local_alter_before_commit(void)
{
	if (running != NULL && !proc_exit_inprogress)
		check(running);
}

void
paxos_local_alter_install(void)
{
	paxos_register_relcache_callback(note_invalidation);
}
