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

#include "base/compat.h"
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
	add_option(op, PAXOS_OPTION_NOT_NULL_AFTER, paxos_not_null_describe(op));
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
	if (meets)
		add_option(op, PAXOS_OPTION_NOT_NULL_BEFORE, paxos_not_null_describe(op));
	if (PG_MAJORVERSION_NUM < PAXOS_NOT_NULL_OF_TABLES)
		add_option(op, PAXOS_OPTION_POSTGRES, PG_MAJORVERSION);
}
