/*
 * beside.c
 *	  Statements of this node alone beside changes of consensus tables.
 *
 * A transaction changes consensus tables or others, not both (writeset/announce.c).  A statement counts
 * when it has succeeded, so that PostgreSQL's errors come first: what it names may not exist.  Two kinds need more:
 *
 *	- Migrations begin with CREATE EXTENSION IF NOT EXISTS, CREATE SCHEMA IF NOT EXISTS, DROP
 *	  FUNCTION IF EXISTS.  Where there is nothing to do, nothing is changed.  So these count when
 *	  they have made, altered or dropped something.
 *	- A dump makes a sequence, then gives it to a column, by which it becomes one that each node has
 *	  (sequences/origin.c).  So a sequence that the transaction has made counts at its commit, if it
 *	  still belongs to nobody.
 *
 * Owns: these two.  Not its business: statements that go through the log, which have been taken out
 * before (hooks/dispatch.c).
 *
 * State: of the transaction.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "commands/extension.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "base/utility.h"
#include "tables/table.h"
#include "writeset/beside.h"
#include "writeset/capture.h"

static uint64 n_changes = 0;
static List *sequences = NIL; /* made by this transaction */

void
paxos_beside_changed(void)
{
	n_changes++;
}

void
paxos_beside_forget(void)
{
	sequences = NIL; /* the memory goes with the transaction */
}

/* Does it say IF EXISTS or IF NOT EXISTS? */
static bool
may_do_nothing(Node *parse)
{
	switch (nodeTag(parse))
	{
		case T_ExplainStmt: /* one that would create a table always counts as a change */
			return true;
		case T_CreateSchemaStmt:
			return ((CreateSchemaStmt *) parse)->if_not_exists;
		case T_CreateStmt:
			return ((CreateStmt *) parse)->if_not_exists;
		case T_CreateTableAsStmt:
			return ((CreateTableAsStmt *) parse)->if_not_exists;
		case T_CreateSeqStmt:
			return ((CreateSeqStmt *) parse)->if_not_exists;
		case T_IndexStmt:
			return ((IndexStmt *) parse)->if_not_exists;
		case T_CreateForeignServerStmt:
			return ((CreateForeignServerStmt *) parse)->if_not_exists;
		case T_AlterTableStmt:
			return ((AlterTableStmt *) parse)->missing_ok;
		case T_AlterSeqStmt:
			return ((AlterSeqStmt *) parse)->missing_ok;
		case T_AlterStatsStmt:
			return ((AlterStatsStmt *) parse)->missing_ok;
		case T_DropUserMappingStmt:
			return ((DropUserMappingStmt *) parse)->missing_ok;
		case T_RenameStmt:
			return ((RenameStmt *) parse)->missing_ok;
		case T_AlterObjectSchemaStmt:
			return ((AlterObjectSchemaStmt *) parse)->missing_ok;
		case T_DropStmt:
			return ((DropStmt *) parse)->missing_ok;
		case T_DropRoleStmt:
			return ((DropRoleStmt *) parse)->missing_ok;
		default:
			return false;
	}
}

/* What to do instead; NULL: nothing particular. */
static const char *
hint(Node *parse)
{
	if (creating_extension)
		return "Create the extension on every node, in a separate transaction.";
	switch (nodeTag(parse))
	{
		case T_CreateSchemaStmt:
		case T_CreateEnumStmt:
		case T_CompositeTypeStmt:
		case T_CreateRangeStmt:
		case T_CreateDomainStmt:
		case T_CreateFunctionStmt:
		case T_ViewStmt:
			return "SET paxos.ddl = 'all' first to create it on all nodes.";
		default:
			return NULL;
	}
}

static bool
is_sequence_made_here(RangeVar *rv)
{
	return list_member_oid(sequences, RangeVarGetRelid(rv, NoLock, true));
}

static bool
drops_sequences_made_here(const DropStmt *stmt)
{
	ListCell *lc;

	if (stmt->removeType != OBJECT_SEQUENCE)
		return false;
	foreach (lc, stmt->objects)
	{
		if (!is_sequence_made_here(makeRangeVarFromNameList(lfirst(lc))))
			return false;
	}
	return true;
}

/* About such a sequence: it is looked at before the commit. */
static bool
can_wait(Node *parse)
{
	switch (nodeTag(parse))
	{
		case T_CreateSeqStmt:
			return true;
		case T_AlterSeqStmt:
			return is_sequence_made_here(((AlterSeqStmt *) parse)->sequence);
		case T_AlterTableStmt: /* OWNER TO */
			return is_sequence_made_here(((AlterTableStmt *) parse)->relation);
		case T_DropStmt:
			return drops_sequences_made_here((DropStmt *) parse);
		default:
			return false;
	}
}

static void
note_sequence(RangeVar *rv)
{
	Oid relid = RangeVarGetRelid(rv, NoLock, true);
	MemoryContext old;

	if (!OidIsValid(relid) || paxos_is_temporary_relation(relid))
		return;
	old = MemoryContextSwitchTo(TopTransactionContext);
	sequences = list_append_unique_oid(sequences, relid);
	MemoryContextSwitchTo(old);
}

void
paxos_beside_run(PaxosUtility *u)
{
	Node *parse = u->pstmt->utilityStmt;
	uint64 before = n_changes;
	bool waits = can_wait(parse);

	paxos_utility_next(u);
	if (waits && IsA(parse, CreateSeqStmt) && n_changes != before)
		note_sequence(((CreateSeqStmt *) parse)->sequence);
	else if (!waits && (n_changes != before || !may_do_nothing(parse)))
		paxos_writeset_local_by(hint(parse));
}

void
paxos_beside_commit(void)
{
	ListCell *lc;

	foreach (lc, sequences)
	{
		if (get_rel_relkind(lfirst_oid(lc)) == RELKIND_SEQUENCE &&
			!OidIsValid(paxos_consensus_owner(lfirst_oid(lc))))
			paxos_writeset_local_by(
				"A sequence of a serial column belongs to it: ALTER SEQUENCE ... "
				"OWNED BY.");
	}
}
