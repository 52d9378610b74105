/*
 * heavy.c
 *	  Which DDL takes too long to be executed at its slot (architecture.md § 6).
 *
 * Such a statement becomes a step of a write set even in autocommit mode (ddl/origin/retry.c), and the set is applied by
 * parallel apply workers.  The answer is an estimate of one node.  Either way the statement has the same result.
 *
 * An autocommit statement has to be judged before it has run: by the size of its tables, and by the functions that it
 * calls for each row.  A step has run on its origin, so its duration counts, too.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/relation.h"
#include "catalog/pg_type.h"
#include "parser/parse_type.h"
#include "storage/bufmgr.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/command_text.h"
#include "base/compat.h"
#include "command/ddl_option.h"
#include "ddl/origin/heavy.h"
#include "parallel_apply/origin.h"
#include "table_locks/ddl_locks.h"
#include "tables/stored_tree.h"
#include "tables/table.h"

#define HEAVY_US (250 * 1000)

/* The type cache would simplify them, and so call their functions.  In a command, only built-in types are unqualified. */
static bool
has_constraints(const TypeName *name)
{
	Oid type = list_length(name->names) > 1 ? LookupTypeNameOid(NULL, name, true) : InvalidOid;
	HeapTuple row;

	while ((row = SearchSysCacheCopy1(TYPEOID, ObjectIdGetDatum(type))) != NULL)
	{
		const FormData_pg_type *form = (Form_pg_type) GETSTRUCT(row);

		if (form->typnotnull || paxos_domain_checks(type) != NIL)
			return true;
		type = form->typbasetype;
	}
	return false;
}

/* A constant default is stored in the catalog, and NOT NULL then needs no scan. */
static bool
new_column_scans(const ColumnDef *column)
{
	ListCell *lc;

	/* PostgreSQL rewrites the table to check a domain's constraints, even without a default. */
	if (has_constraints(column->typeName))
		return true;
	foreach (lc, column->constraints)
	{
		ConstrType type = lfirst_node(Constraint, lc)->contype;

		if (type != CONSTR_NULL && type != CONSTR_NOTNULL && type != CONSTR_DEFAULT)
			return true;
	}
	return false;
}

static bool
clause_scans(const PaxosDdlOp *op, const AlterTableCmd *clause)
{
	/* A new table is empty, but a new partition is checked against the rows of the default partition. */
	if (op->kind == PAXOS_DDL_CREATE_TABLE)
		return clause->subtype == AT_AttachPartition;
	switch (clause->subtype)
	{
		case AT_AlterColumnType:
		case AT_SetNotNull:
		case AT_AttachPartition:
			return true;
		case AT_ValidateConstraint:
			return paxos_ddl_option(op, PAXOS_OPTION_VALIDATED) == NULL;
		case AT_AddConstraint:
			return !castNode(Constraint, clause->def)->skip_validation;
		case AT_AddColumn:
			return new_column_scans(castNode(ColumnDef, clause->def));
		default:
			return PaxosSetsExpression(clause) || PaxosEnforces(clause);
	}
}

/* The subtypes are ADD CONSTRAINT, SET NOT NULL and VALIDATE CONSTRAINT. */
static bool
domain_change_scans(const AlterDomainStmt *stmt)
{
	if (stmt->subtype == 'C')
		return !castNode(Constraint, stmt->def)->skip_validation;
	return stmt->subtype == 'O' || stmt->subtype == 'V';
}

static bool
statement_scans(const PaxosDdlOp *op, const Node *stmt)
{
	ListCell *lc;

	if (IsA(stmt, IndexStmt))
		return op->kind != PAXOS_DDL_CREATE_TABLE && !((const IndexStmt *) stmt)->concurrent;
	if (IsA(stmt, AlterDomainStmt))
		return domain_change_scans((const AlterDomainStmt *) stmt);
	if (!IsA(stmt, AlterTableStmt) || op->kind == PAXOS_DDL_ALTER_OBJECT)
		return IsA(stmt, ReindexStmt);
	foreach (lc, ((const AlterTableStmt *) stmt)->cmds)
	{
		if (clause_scans(op, lfirst_node(AlterTableCmd, lc)))
			return true;
	}
	return false;
}

static bool
may_scan(const PaxosDdlOp *op)
{
	switch (op->kind)
	{
		case PAXOS_DDL_CREATE_INDEX:
		case PAXOS_DDL_ALTER:
		case PAXOS_DDL_ALTER_KEYS:
		case PAXOS_DDL_FOREIGN_KEY:
			return true;
		case PAXOS_DDL_CREATE_TABLE:
			return (op->flags & PAXOS_DDL_TREE) != 0 && op->n_tables > 1;
		case PAXOS_DDL_ALTER_OBJECT:
			return (op->flags & PAXOS_DDL_VALUES) != 0;
		default:
			return false;
	}
}

static bool
scans(const PaxosDdlOp *op)
{
	ListCell *lc;

	if (!may_scan(op))
		return false;
	foreach (lc, paxos_parse_command_text(op->sql))
	{
		if (statement_scans(op, lfirst_node(RawStmt, lc)->stmt))
			return true;
	}
	return false;
}

/* Including its TOAST table. */
static uint64
table_bytes(Oid relid)
{
	Relation rel = OidIsValid(relid) ? try_relation_open(relid, AccessShareLock) : NULL;
	uint64 bytes = 0;

	if (rel == NULL)
		return 0;
	if (RELKIND_HAS_STORAGE(rel->rd_rel->relkind))
		bytes = (uint64) RelationGetNumberOfBlocks(rel) * BLCKSZ +
				table_bytes(rel->rd_rel->reltoastrelid);
	relation_close(rel, AccessShareLock);
	return bytes;
}

/* Are there workers for it at all?  Leases cannot wait while a transaction has their table locked. */
static bool
may_be_heavy(const PaxosDdlOp *op)
{
	for (int i = 0; i < op->n_tables; i++)
	{
		if (op->table_ids[i] == PAXOS_SESSION_TABLE_ID)
			return false;
	}
	return paxos_is_heavy(UINT64_MAX);
}

bool
paxos_table_is_heavy(Oid relid)
{
	return paxos_is_heavy(table_bytes(relid)) && paxos_parallel_possible();
}

bool
paxos_ddl_is_heavy(const PaxosDdlOp *op)
{
	uint64 bytes = 0;
	ListCell *lc;

	if (!scans(op) || !may_be_heavy(op))
		return false;
	for (int i = 0; i < op->n_tables; i++)
		bytes += table_bytes(paxos_table_relid(op->table_ids[i]));

	/* A foreign key is validated again if one of its columns gets a new type. */
	foreach (lc, paxos_ddl_exclusive_partners(op))
		bytes += table_bytes(lfirst_oid(lc));
	return paxos_is_heavy(bytes) || (bytes > 0 && op->may_take_long);
}

bool
paxos_ddl_was_heavy(const PaxosDdlOp *op, px_usec took_us)
{
	return took_us >= HEAVY_US && may_be_heavy(op);
}
