/*
 * local_alter.c
 *	  An ALTER that was meant for a local relation must not change a replicated one.
 *
 * The guard decides by a statement's names that it is local.  PostgreSQL then looks them up again, and finds another
 * relation if, for example, the first one is dropped while the statement waits for its lock.  The object access hook
 * catches most of what follows (hooks/dependents.c), but is not told of every change: row-level security and the replica
 * identity are among the exceptions.
 *
 * Every change of a definition invalidates the relation's cache entry, though.  So a statement has altered a relation if
 * that has one of the statement's names, and was invalidated while this process held a lock that excludes other DDL.
 *
 * State: the statements that are running.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_class.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/invalidation.h"
#include "hooks/local_alter.h"
#include "tables/object.h"
#include "tables/table.h"

typedef struct Running
{
	struct Running *outer;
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

	if (running == NULL || !is_locked_for_ddl(relid))
		return;
	caller = MemoryContextSwitchTo(TopMemoryContext);
	for (Running *r = running; r != NULL; r = r->outer)
		r->invalidated = list_append_unique_oid(r->invalidated, relid);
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
check(const Running *statement)
{
	ListCell *lc;

	CommandCounterIncrement(); /* delivers the statement's own invalidations */
	foreach (lc, statement->invalidated)
	{
		Oid relid = lfirst_oid(lc);
		char *name = get_rel_name(relid);

		if (name != NULL && has_name(statement, name) &&
			(OidIsValid(paxos_consensus_owner(relid)) ||
			 paxos_object_id(RelationRelationId, relid) != 0))
			ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
							errmsg("could not serialize access due to concurrent DDL"),
							errdetail("A name in the statement has come to refer to the "
									  "replicated relation \"%s\".",
									  name),
							errhint("The statement might succeed if retried.")));
	}
}

void
paxos_local_alter_run(PaxosUtility *u, void (*run)(PaxosUtility *u))
{
	List *names = names_in(u->pstmt->utilityStmt);
	Running *statement;

	if (names == NIL)
	{
		run(u);
		return;
	}
	statement = palloc(sizeof(Running));
	*statement = (Running){running, names, NIL};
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

static void
at_transaction_end(XactEvent event, void *arg)
{
	if (event == XACT_EVENT_PRE_COMMIT && running != NULL)
		check(running);
}

void
paxos_local_alter_install(void)
{
	paxos_register_relcache_callback(note_invalidation);
	RegisterXactCallback(at_transaction_end, NULL);
}
