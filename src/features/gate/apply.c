/*
 * apply.c
 *	  DDL that affects the code of indexes, at its slot.
 *
 * Only an origin can judge such DDL, and only in a transaction (gate/index_code.c).  Whether a statement about an
 * object affects an index is best seen afterwards, and the index may be younger than the statement's trial.  So the
 * slot finds that out, and its result tells the session to try again as a transaction (ddl/origin/retry.c).
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_statistic_ext.h"
#include "utils/lsyscache.h"

#include "base/error.h"
#include "base/stand_aside.h"
#include "command/ddl_option.h"
#include "ddl/apply/statement.h"
#include "gate/apply.h"
#include "gate/index_code.h"
#include "gate/index_code_check.h"
#include "indexes/build.h"
#include "session/yield.h"
#include "tables/table.h"

/* Version 1.1 accepts the functions of extensions in indexes, and applies any command that affects them. */
static bool
is_autocommit_command(void)
{
	return paxos_applying && paxos_ddl_can_be_refused();
}

static void
require_transaction(const PaxosCodeUser *user)
{
	ereport(ERROR, (errcode(ERRCODE_NO_ACTIVE_SQL_TRANSACTION),
					errmsg("the statement affects %s", paxos_code_describe(user)),
					errhint("Execute it in a transaction block."), paxos_err_decided()));
}

bool
paxos_code_may_change(const PaxosDdlOp *op)
{
	return op->kind >= PAXOS_DDL_CREATE_OBJECT && op->kind <= PAXOS_DDL_DROP_OBJECT;
}

static bool
may_change_row_type(const PaxosDdlOp *op)
{
	return op->kind == PAXOS_DDL_CREATE_TABLE || op->kind == PAXOS_DDL_DROP_TABLE ||
		   op->kind == PAXOS_DDL_ALTER || op->kind == PAXOS_DDL_ALTER_KEYS;
}

/* A new index makes the statement fail as outdated.  A new statistics object does not count as a change of its table. */
static void
check_no_statistics(const PaxosDdlOp *op)
{
	ListCell *lc;

	for (int i = 0; i < op->n_tables; i++)
	{
		foreach (lc, paxos_code_users_of(paxos_table_relid(op->table_ids[i])))
		{
			if (((PaxosCodeUser *) lfirst(lc))->address.classId == StatisticExtRelationId)
				require_transaction(lfirst(lc));
		}
	}
}

List *
paxos_code_before_command(const PaxosDdlOp *op)
{
	if (!is_autocommit_command())
		return NIL;
	if ((op->kind == PAXOS_DDL_ALTER || op->kind == PAXOS_DDL_ALTER_KEYS) &&
		!paxos_ddl_leaves_writers_alone(op))
		check_no_statistics(op);
	return paxos_code_may_change(op) || may_change_row_type(op) ? paxos_code_users() : NIL;
}

void
paxos_code_after_command(const PaxosDdlOp *op, const List *before)
{
	ListCell *lc;

	if (!is_autocommit_command() || (!paxos_code_may_change(op) && before == NIL))
		return;
	foreach (lc, paxos_code_users())
	{
		if (paxos_code_may_change(op) ? paxos_code_differs(before, lfirst(lc))
									  : paxos_code_types_differ(before, lfirst(lc)))
			require_transaction(lfirst(lc));
	}
}

bool
paxos_code_rebuild(const PaxosDdlOp *op)
{
	const char *name = paxos_ddl_option(op, PAXOS_OPTION_REBUILD);
	Oid index;

	if (name == NULL)
		return false;
	index = get_relname_relid(name, get_rel_namespace(paxos_table_relid(op->table_ids[0])));
	if (!OidIsValid(index) || !paxos_lock_for_apply(index, AccessExclusiveLock))
		elog(ERROR, "index \"%s\" is missing on this node", name);
	paxos_index_rebuild(index);
	return true;
}
