/*
 * serial.c
 *	  The sequence of a serial column becomes a replicated object, for a statement that needs one.
 *
 * As a part of its table (tables/owned_sequences.c), such a sequence serves only the default of its integer column.  A
 * statement that goes beyond that is preceded by a command that gives the sequence a number.  Nothing else changes, so
 * it does not matter if the statement then fails.
 *
 * The command counts as a change of the table, so it is sent only for the table's owner.  An interleaved sequence
 * stays a part, because the two kinds count differently (sequences/catalog.c).
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_type.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "base/compat.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/table.h"
#include "ddl/origin/object.h"
#include "ddl/origin/retry.h"
#include "sequences/ordered_catalog.h"
#include "sequences/origin.h"
#include "sequences/serial.h"
#include "tables/inheritance.h"
#include "tables/not_null.h"
#include "tables/owned_sequences.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * Which sequences a statement needs as objects
 * ------------------------------------------------------------------
 */

static bool
find_drawn(Node *raw, List **sequences)
{
	if (raw == NULL || IsA(raw, SubLink))
		return false;
	*sequences = lappend_oid(*sequences, paxos_ddl_sequence_drawn_from(raw));
	return raw_expression_tree_walker(raw, find_drawn, sequences);
}

static List *
needed_by_column(const ColumnDef *column)
{
	List *sequences = NIL;
	ListCell *lc;

	foreach (lc, column->constraints)
	{
		if (lfirst_node(Constraint, lc)->contype == CONSTR_DEFAULT)
			(void) find_drawn(lfirst_node(Constraint, lc)->raw_expr, &sequences);
	}
	return sequences;
}

static List *
needed_by_create(const CreateStmt *stmt)
{
	List *sequences = NIL;
	ListCell *lc;

	foreach (lc, stmt->relation->relpersistence != RELPERSISTENCE_TEMP ? stmt->tableElts : NIL)
	{
		const TableLikeClause *like = lfirst(lc);

		if (IsA(lfirst(lc), ColumnDef))
			sequences = list_concat(sequences, needed_by_column(lfirst(lc)));
		else if (IsA(like, TableLikeClause) && (like->options & CREATE_TABLE_LIKE_DEFAULTS) != 0)
		{
			Oid source = RangeVarGetRelid(like->relation, NoLock, true);
			ListCell *lt;

			foreach (lt, lcons_oid(source, paxos_ancestors(source)))
				sequences = list_concat(sequences, paxos_sequence_parts(lfirst_oid(lt)));
		}
	}
	return sequences;
}

static bool
is_integer(const TypeName *name)
{
	Oid type = LookupTypeNameOid(NULL, name, true);

	return type == INT2OID || type == INT4OID || type == INT8OID;
}

static List *
needed_by_clause(Oid table, const AlterTableCmd *cmd)
{
	List *sequences = NIL;

	if (cmd->subtype == AT_AddColumn)
		return needed_by_column(castNode(ColumnDef, cmd->def));
	if (cmd->subtype == AT_ColumnDefault && !OidIsValid(paxos_sequence_made_default(table, cmd)))
		(void) find_drawn(cmd->def, &sequences);
	if (paxos_column_losing_not_null(table, cmd) != NULL)
		return list_make1_oid(
			paxos_nearest_sequence(table, paxos_column_losing_not_null(table, cmd)));
	if (cmd->subtype == AT_AlterColumnType && !is_integer(castNode(ColumnDef, cmd->def)->typeName))
		return list_make1_oid(paxos_nearest_sequence(table, cmd->name));
	return sequences;
}

static List *
needed_by_alter(const AlterTableStmt *stmt)
{
	Oid table = RangeVarGetRelid(stmt->relation, NoLock, true);
	List *sequences = NIL;
	ListCell *lc;

	foreach (lc, paxos_table_id(table) != 0 ? stmt->cmds : NIL)
		sequences = list_concat(sequences, needed_by_clause(table, lfirst(lc)));
	return sequences;
}

/* The list can have any OIDs. */
static List *
needed_by(const Node *stmt)
{
	const DropStmt *drop = (const DropStmt *) stmt;
	List *sequences = NIL;
	ListCell *lc;

	if (IsA(stmt, CreateStmt))
		return needed_by_create((const CreateStmt *) stmt);
	if (IsA(stmt, AlterTableStmt))
		return needed_by_alter((const AlterTableStmt *) stmt);
	if (IsA(stmt, AlterSeqStmt) && paxos_owned_by(((const AlterSeqStmt *) stmt)->options) != NIL)
		return list_make1_oid(
			RangeVarGetRelid(((const AlterSeqStmt *) stmt)->sequence, NoLock, true));
	if (!IsA(stmt, DropStmt) || drop->removeType != OBJECT_SEQUENCE ||
		list_length(drop->objects) == 1)
		return NIL;
	foreach (lc, drop->objects)
		sequences = lappend_oid(
			sequences, RangeVarGetRelid(makeRangeVarFromNameList(lfirst(lc)), NoLock, true));
	return sequences;
}

/* ------------------------------------------------------------------
 * The command
 * ------------------------------------------------------------------
 */

static bool
may_become_object(Oid sequence)
{
	Oid table;
	int32 column;

	return get_rel_relkind(sequence) == RELKIND_SEQUENCE && paxos_ddl_is_known(sequence) &&
		   sequenceIsOwned(sequence, DEPENDENCY_AUTO, &table, &column) &&
		   paxos_is_ordered(sequence) && PaxosOwnsRelation(table, GetUserId());
}

/* The command names the column, because the sequence can have another name on another node. */
static bool
make_object(PaxosUtility *u, void *arg)
{
	Oid sequence = *(Oid *) arg;
	Oid table = paxos_consensus_owner(sequence);
	PaxosDdlOp op = {.kind = PAXOS_DDL_CREATE_OBJECT};
	PaxosUtility silent = *u;

	if (!OidIsValid(table))
		return true;

	/* The command fails if anything that is read from here on has changed. */
	paxos_object_need_table(&op, paxos_table_id(table));
	if (!may_become_object(sequence))
		return true;
	paxos_ddl_begin_statement(u, "DDL on the sequence of a consensus table");
	op.schema = paxos_schema_of(table);
	op.owner = GetUserNameFromId(paxos_ddl_owner_of(table), false);
	op.sql = psprintf("CREATE SEQUENCE %s OWNED BY %s", paxos_qualified_name(sequence),
					  quote_identifier(paxos_ddl_column_of_sequence(sequence)));
	silent.qc = NULL;
	return paxos_object_send(&silent, &op);
}

void
paxos_serial_prepare(PaxosUtility *u)
{
	const Node *stmt = u->pstmt->utilityStmt;
	ListCell *lc;

	if (creating_extension ||
		!(IsA(stmt, CreateStmt) || IsA(stmt, AlterTableStmt) || IsA(stmt, AlterSeqStmt) ||
		  IsA(stmt, DropStmt)) ||
		!paxos_ordered_any())
		return;
	foreach (lc, needed_by(stmt))
	{
		Oid sequence = lfirst_oid(lc);

		if (may_become_object(sequence))
			paxos_ddl_until_done(u, make_object, &sequence);
	}
}
