/*
 * not_null.c
 *	  NOT NULL constraints in the DDL commands of this node.
 *
 * The clauses about them are sent as they were typed, so PostgreSQL merges, inherits and validates on every node as it has
 * in the trial.  The names that it chooses travel beside the text (ddl/apply/not_null.c).
 *
 * No state.
 */
#include "postgres.h"

#include "utils/builtins.h"

#include "base/command_text.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/version.h"
#include "command/ddl_option.h"
#include "ddl/apply/not_null.h"
#include "ddl/origin/not_null.h"
#include "tables/not_null.h"

void
paxos_deparse_not_null_clause(PaxosAlter *s, StringInfo out, const AlterTableCmd *cmd)
{
	if (cmd->subtype == AT_AddConstraint)
	{
		const Constraint *c = castNode(Constraint, cmd->def);

		appendStringInfoString(out, "ADD ");
		if (c->conname != NULL)
			appendStringInfo(out, "CONSTRAINT %s ", quote_identifier(c->conname));
		appendStringInfo(out, "NOT NULL %s%s%s", quote_identifier(strVal(linitial(c->keys))),
						 c->is_no_inherit ? " NO INHERIT" : "",
						 c->skip_validation ? " NOT VALID" : "");
		if (!c->skip_validation)
			s->reads_rows_of = s->table;
	}
	else if (cmd->subtype == AT_AlterConstraint)
	{
		const char *name = ((PaxosAlterConstraint *) cmd->def)->conname;

		appendStringInfo(out, "ALTER CONSTRAINT %s %sINHERIT", quote_identifier(name),
						 paxos_not_null_named(s->table, name)->no_inherit ? "NO " : "");
	}
	else
	{
		appendStringInfo(out, "VALIDATE CONSTRAINT %s", quote_identifier(cmd->name));
		s->reads_rows_of = s->table;
	}
}

/* A command can be sent more than once, and first for the advance check. */
static void
add_option(PaxosDdlOp *op, const char *name, const char *value)
{
	if (value != NULL && paxos_ddl_option(op, name) == NULL)
		paxos_ddl_add_option(op, name, value);
}

void
paxos_not_null_tried(PaxosDdlOp *op)
{
	char *description = paxos_not_null_describe(op);

	if (description != NULL && paxos_version_reached(PAXOS_VERSION_1_4))
		add_option(op, PAXOS_OPTION_NOT_NULL_AFTER, description);
}

static bool
is_not_null(const PaxosDdlOp *op, const char *name)
{
	ListCell *lh;
	ListCell *lc;

	foreach (lh, name != NULL ? paxos_not_null_holders(op) : NIL)
	{
		foreach (lc, paxos_not_nulls(lfirst(lh)))
		{
			if (strcmp(((PaxosNotNull *) lfirst(lc))->name, name) == 0)
				return true;
		}
	}
	return false;
}

static bool
clause_needs_1_4(const PaxosDdlOp *op, const AlterTableCmd *cmd)
{
	const Constraint *c = (Constraint *) cmd->def;

	if (cmd->subtype == AT_AddConstraint)
		return c->contype == CONSTR_NOTNULL && (c->skip_validation || c->is_no_inherit);
	if (cmd->subtype == AT_AlterConstraint)
		return is_not_null(op, ((PaxosAlterConstraint *) cmd->def)->conname);
	return (cmd->subtype == AT_DropConstraint || cmd->subtype == AT_ValidateConstraint) &&
		   is_not_null(op, cmd->name);
}

/* On a node of version 1.3 the name can mean another column, and its snapshots lack NOT VALID and NO INHERIT. */
static bool
needs_1_4(const PaxosDdlOp *op, const Node *stmt)
{
	const RenameStmt *rename = (const RenameStmt *) stmt;
	const CommentStmt *comment = (const CommentStmt *) stmt;
	ListCell *lc;

	if (IsA(stmt, AlterDomainStmt))
		return is_not_null(op, ((const AlterDomainStmt *) stmt)->name);
	if (IsA(stmt, RenameStmt))
		return (rename->renameType == OBJECT_TABCONSTRAINT ||
				rename->renameType == OBJECT_DOMCONSTRAINT) &&
			   is_not_null(op, rename->subname);
	if (IsA(stmt, CommentStmt))
		return (comment->objtype == OBJECT_TABCONSTRAINT ||
				comment->objtype == OBJECT_DOMCONSTRAINT) &&
			   is_not_null(op, strVal(llast(castNode(List, comment->object))));
	foreach (lc, IsA(stmt, AlterTableStmt) ? ((const AlterTableStmt *) stmt)->cmds : NIL)
	{
		if (clause_needs_1_4(op, lfirst_node(AlterTableCmd, lc)))
			return true;
	}
	return false;
}

static void
check_older_members(const PaxosDdlOp *op)
{
	ListCell *lc;

	foreach (lc, paxos_parse_command_text(op->sql))
	{
		if (needs_1_4(op, lfirst_node(RawStmt, lc)->stmt) &&
			!paxos_version_reached(PAXOS_VERSION_1_4))
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("this statement about a not-null constraint needs paxos_ext 1.4 on all "
							"members"),
					 errdetail("Version 1.3 does not replicate the names and properties of such "
							   "constraints."),
					 errhint("Use SET NOT NULL or DROP NOT NULL, or upgrade all members first.")));
	}
}

/* Can its result depend on the constraints that exist? */
static bool
meets_constraints(const PaxosDdlOp *op)
{
	if (op->kind == PAXOS_DDL_NOTE || op->kind == PAXOS_DDL_NOTE_OBJECT)
		return strncmp(op->sql, "COMMENT ON CONSTRAINT ", strlen("COMMENT ON CONSTRAINT ")) == 0;
	return op->kind == PAXOS_DDL_ALTER || op->kind == PAXOS_DDL_ALTER_KEYS ||
		   op->kind == PAXOS_DDL_FOREIGN_KEY || op->kind == PAXOS_DDL_ALTER_OBJECT;
}

void
paxos_not_null_send(PaxosDdlOp *op)
{
	bool meets = meets_constraints(op);

	if (!meets && op->kind != PAXOS_DDL_CREATE_TABLE && op->kind != PAXOS_DDL_CREATE_OBJECT)
		return;
	if (meets && paxos_version_in_use() < PAXOS_VERSION_1_4)
		check_older_members(op);
	if (paxos_version_in_use() < PAXOS_VERSION_1_4)
		return;
	if (meets)
		add_option(op, PAXOS_OPTION_NOT_NULL_BEFORE, paxos_not_null_describe(op));
	if (PG_MAJORVERSION_NUM < PAXOS_NOT_NULL_OF_TABLES)
		add_option(op, PAXOS_OPTION_POSTGRES, PG_MAJORVERSION);
}
