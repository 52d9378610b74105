/*
 * default_partition.c
 *	  Checks the rows of a default partition against a new sibling.
 *
 * CREATE TABLE ... PARTITION OF is executed as CREATE TABLE and ATTACH PARTITION.  If a list of values has NULL, ATTACH looks
 * in the default partition only for that one.  Rows with the other values would stay there, where queries do not look for them.
 * So the check of CREATE TABLE is made, too.
 *
 * No state.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/partition.h"
#include "parser/parse_utilcmd.h"
#include "partitioning/partbounds.h"
#include "utils/rel.h"

#include "apply/execution.h"
#include "base/stand_aside.h"
#include "base/version.h"
#include "ddl/apply/default_partition.h"

/* Older commands keep their results, and a snapshot is loaded as it is. */
static bool
is_checked(void)
{
	return !paxos_applying || (paxos_execution.working != NULL && paxos_execution.inside != 0 &&
							   paxos_execution.version >= PAXOS_VERSION_1_4);
}

static bool
has_null(const PartitionBoundSpec *bound)
{
	ListCell *lc;

	foreach (lc, bound->listdatums)
	{
		if (lfirst_node(Const, lc)->constisnull)
			return true;
	}
	return false;
}

/* The locks are those of ATTACH PARTITION. */
static void
check_attach(const RangeVar *name, PartitionBoundSpec *raw)
{
	Relation parent = table_openrv(name, ShareUpdateExclusiveLock);
	Oid other = get_default_partition_oid(RelationGetRelid(parent));
	PartitionBoundSpec *bound =
		OidIsValid(other) ? transformPartitionBound(make_parsestate(NULL), parent, raw) : NULL;

	if (bound != NULL && has_null(bound))
	{
		Relation rest = table_open(other, AccessExclusiveLock);

		check_default_partition_contents(parent, rest, bound);
		table_close(rest, NoLock);
	}
	table_close(parent, NoLock);
}

void
paxos_default_partition_check(const Node *node)
{
	const AlterTableStmt *stmt = (const AlterTableStmt *) node;
	ListCell *lc;

	if (!IsA(node, AlterTableStmt) || stmt->objtype != OBJECT_TABLE || !is_checked())
		return;
	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		PartitionBoundSpec *bound =
			cmd->subtype == AT_AttachPartition ? castNode(PartitionCmd, cmd->def)->bound : NULL;

		if (bound != NULL && list_length(bound->listdatums) > 1)
			check_attach(stmt->relation, copyObject(bound));
	}
}
