/*
 * validate.c
 *	  VALIDATE CONSTRAINT at its slot, after the origin has checked the rows (ddl/origin/validate.c).
 *
 * PostgreSQL cannot validate a constraint without a scan, so the flag is set here.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_constraint.h"
#include "utils/inval.h"
#include "utils/rel.h"

#include "base/catalog_scan.h"
#include "command/ddl_option.h"
#include "ddl/apply/statement.h"
#include "ddl/apply/validate.h"
#include "tables/table.h"

static void
set_validated(Oid constraint)
{
	(void) paxos_object_set(ConstraintRelationId, constraint, Anum_pg_constraint_convalidated,
							BoolGetDatum(true), false);
	InvokeObjectPostAlterHook(ConstraintRelationId, constraint, 0);
	CommandCounterIncrement();
}

bool
paxos_validated_apply(const PaxosDdlOp *op)
{
	AlterTableStmt *stmt;
	Oid table;
	ListCell *lc;

	if (paxos_ddl_option(op, PAXOS_OPTION_VALIDATED) == NULL)
		return false;
	stmt = (AlterTableStmt *) paxos_ddl_parse_one(op->sql, T_AlterTableStmt);
	table = paxos_table_relid(op->table_ids[0]);
	foreach (lc, stmt->cmds)
		set_validated(
			get_relation_constraint_oid(table, lfirst_node(AlterTableCmd, lc)->name, false));
	CacheInvalidateRelcacheByRelid(table);
	return true;
}
