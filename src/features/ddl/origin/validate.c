/*
 * validate.c
 *	  VALIDATE CONSTRAINT checks the rows on the origin, before its command is sent.
 *
 * A constraint that is NOT VALID has been enforced for every write after its slot.  So if the rows satisfy it on one
 * node at any later moment, they do so on all nodes from then on.  The session runs the statement on the table itself,
 * under PostgreSQL's lock, which admits writers, and rolls it back.  At the slot only a flag is set
 * (ddl/apply/validate.c), and only if the table's definition has not changed since.
 *
 * Tables with partitions or children, whose constraints have further rows in the catalog, are checked at the slot.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_inherits.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/command_text.h"
#include "base/trial.h"
#include "command/ddl_option.h"
#include "ddl/apply/alter.h"
#include "ddl/origin/validate.h"
#include "privileges/owner_privileges.h"
#include "table_locks/table_lock.h"
#include "tables/not_null.h"
#include "tables/table.h"

static bool
has_one_flag(Oid table, const AlterTableCmd *cmd)
{
	HeapTuple tuple;
	Form_pg_constraint con;
	bool one;

	if (cmd->subtype != AT_ValidateConstraint)
		return false;
	if (paxos_is_not_null_clause(table, cmd))
		return true;
	tuple = SearchSysCache1(CONSTROID,
							ObjectIdGetDatum(get_relation_constraint_oid(table, cmd->name, true)));
	if (!HeapTupleIsValid(tuple))
		return false;
	con = (Form_pg_constraint) GETSTRUCT(tuple);
	one = con->contype == CONSTRAINT_CHECK || (con->contype == CONSTRAINT_FOREIGN &&
											   get_rel_relkind(con->confrelid) == RELKIND_RELATION);
	ReleaseSysCache(tuple);
	return one;
}

static bool
only_validates(const PaxosAlter *s, const AlterTableStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->cmds)
	{
		if (!has_one_flag(s->table, lfirst_node(AlterTableCmd, lc)))
			return false;
	}
	return get_rel_relkind(s->table) == RELKIND_RELATION && !has_subclass(s->table) &&
		   (s->op.flags & PAXOS_DDL_TREE) == 0 &&
		   list_length(paxos_parse_command_text(s->sql.data)) == 1;
}

void
paxos_validate_here(PaxosAlter *s, const AlterTableStmt *stmt)
{
	if (!only_validates(s, stmt))
		return;
	paxos_ddl_require_usage(&s->op, s->nsp);
	s->op.sql = s->sql.data;

	/* Other DDL then waits for the scan, instead of canceling it. */
	paxos_lock_table(s->table, ShareUpdateExclusiveLock, false);

	/* The command is going to be rejected, and the statement retried. */
	if (paxos_table_altered(s->table_id) != s->altered)
		return;
	PAXOS_TRIAL();
	{
		PaxosPowers before = paxos_take_powers();

		(void) paxos_alter_apply(&s->op);
		paxos_give_back(before);
	}
	PAXOS_END_TRIAL();
	paxos_ddl_add_option(&s->op, PAXOS_OPTION_VALIDATED, "on");
	s->reads_rows_of = InvalidOid;
}
