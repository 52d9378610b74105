/*
 * validate.c
 *	  VALIDATE CONSTRAINT at its slot, after the origin has checked the rows (ddl/origin/validate.c).
 *
 * PostgreSQL cannot validate a constraint without a scan, so the flag is set here.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_constraint.h"
#include "utils/inval.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "command/ddl_option.h"
#include "ddl/apply/statement.h"
#include "ddl/apply/validate.h"
#include "tables/table.h"

static void
set_validated(Oid constraint)
{
	Relation catalog = table_open(ConstraintRelationId, RowExclusiveLock);
	HeapTuple tuple = SearchSysCacheCopy1(CONSTROID, ObjectIdGetDatum(constraint));

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for constraint %u", constraint);
	((Form_pg_constraint) GETSTRUCT(tuple))->convalidated = true;
	CatalogTupleUpdate(catalog, &tuple->t_self, tuple);
	InvokeObjectPostAlterHook(ConstraintRelationId, constraint, 0);
	table_close(catalog, RowExclusiveLock);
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
