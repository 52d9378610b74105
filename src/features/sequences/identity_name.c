/*
 * identity_name.c
 *	  SEQUENCE NAME in the definition of an identity column.
 *
 * Each node names the sequence of a new column itself (ddl/apply/create_table.c).  So the column is created without the
 * option, and its sequence is renamed in the same transaction (ddl/origin/split_table.c).
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "commands/defrem.h"
#include "nodes/makefuncs.h"
#include "utils/lsyscache.h"

#include "base/error.h"
#include "sequences/identity_name.h"
#include "tables/table.h"

typedef struct SequenceName
{
	const char *column;
	char *name;
} SequenceName;

/* Removes the option from a constraint.  Returns its name, or NULL. */
static char *
take_name(Constraint *identity, Oid nsp)
{
	const RangeVar *name = NULL;
	ListCell *lc;

	foreach (lc, identity->options)
	{
		DefElem *option = lfirst_node(DefElem, lc);

		if (strcmp(option->defname, "sequence_name") != 0)
			continue;
		if (name != NULL)
			errorConflictingDefElem(option, NULL);
		name = makeRangeVarFromNameList(castNode(List, option->arg));
		if (name->schemaname != NULL && get_namespace_oid(name->schemaname, false) != nsp)
			ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
							errmsg("sequence must be in same schema as table it is linked to")));
		identity->options = foreach_delete_current (identity->options, lc);
	}
	return name != NULL ? name->relname : NULL;
}

/* NULL if the element defines no column, or IF NOT EXISTS will skip it. */
static ColumnDef *
new_column(Node *element, Oid table)
{
	const AlterTableCmd *cmd = (AlterTableCmd *) element;
	ColumnDef *column;

	if (IsA(element, ColumnDef))
		return (ColumnDef *) element;
	if (!IsA(element, AlterTableCmd) || cmd->subtype != AT_AddColumn)
		return NULL;
	column = castNode(ColumnDef, cmd->def);
	return cmd->missing_ok && get_attnum(table, column->colname) > 0 ? NULL : column;
}

List *
paxos_sequence_names_take(List *elements, Oid nsp, Oid table)
{
	List *names = NIL;
	ListCell *le;
	ListCell *lc;

	foreach (le, elements)
	{
		ColumnDef *column = new_column(lfirst(le), table);

		if (column == NULL)
			continue;
		foreach (lc, column->constraints)
		{
			Constraint *c = lfirst_node(Constraint, lc);
			char *name = c->contype == CONSTR_IDENTITY ? take_name(c, nsp) : NULL;
			SequenceName *wanted;

			if (name == NULL)
				continue;
			wanted = palloc(sizeof(SequenceName));
			*wanted = (SequenceName){column->colname, name};
			names = lappend(names, wanted);
		}
	}
	return names;
}

static RenameStmt *
make_rename(const RangeVar *sequence, char *from, char *to)
{
	RenameStmt *rename = makeNode(RenameStmt);

	rename->renameType = OBJECT_SEQUENCE;
	rename->relation = makeRangeVar(sequence->schemaname, from, -1);
	rename->newname = to;
	return rename;
}

static bool
is_wanted(const List *names, const char *name)
{
	ListCell *lc;

	foreach (lc, names)
	{
		if (strcmp(((const SequenceName *) lfirst(lc))->name, name) == 0)
			return true;
	}
	return false;
}

List *
paxos_sequence_name_statements(const List *names, Oid table)
{
	List *statements = NIL;
	ListCell *lc;

	foreach (lc, names)
	{
		const SequenceName *wanted = lfirst(lc);
		AttrNumber column = get_attnum(table, wanted->column);
		RangeVar *sequence = paxos_range_var(paxos_ddl_sequence_of(table, column));
		char *name = sequence->relname;

		if (strcmp(name, wanted->name) == 0)
			continue;

		/* Another column asks for its default name. */
		if (is_wanted(names, name))
		{
			name = ChooseRelationName(name, NULL, psprintf("%d", column), get_rel_namespace(table),
									  false);
			statements = lcons(make_rename(sequence, sequence->relname, name), statements);
		}
		statements = lappend(statements, make_rename(sequence, name, wanted->name));
	}
	return statements;
}
