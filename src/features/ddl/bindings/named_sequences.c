/*
 * named_sequences.c
 *	  The sequences of columns that a replicated definition names.
 *
 * Each node names the sequence of a serial or identity column itself, and chooses another name if the usual one is taken
 * there.  The name in a view, function or policy can therefore lead to the sequence of another role's consensus table.  So a
 * command says which column each such name stands for.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "lib/stringinfo.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/varlena.h"

#include "base/error.h"
#include "command/ddl_option.h"
#include "ddl/bindings/named_sequences.h"
#include "tables/table.h"

/* Schema, sequence, and its column with the table. */
#define N_FIELDS 4

static bool
find_column(Oid sequence, char **table, char **column)
{
	Oid relid;
	int32 attnum;

	if (!sequenceIsOwned(sequence, DEPENDENCY_AUTO, &relid, &attnum) &&
		!sequenceIsOwned(sequence, DEPENDENCY_INTERNAL, &relid, &attnum))
		return false;
	*table = paxos_relation_name(relid);
	*column = get_attname(relid, (AttrNumber) attnum, true);
	return *column != NULL;
}

void
paxos_named_sequences_note(PaxosDdlOp *op, Oid sequence)
{
	char *table;
	char *column;

	if (find_column(sequence, &table, &column))
		op->sequences =
			list_concat(op->sequences, list_make4(paxos_schema_of(sequence),
												  paxos_relation_name(sequence), table, column));
}

void
paxos_named_sequences_send(PaxosDdlOp *op)
{
	StringInfoData names;
	ListCell *lc;

	if (op->sequences == NIL)
		return;
	initStringInfo(&names);
	foreach (lc, op->sequences)
		appendStringInfo(&names, "%s%s", names.len > 0 ? "," : "", quote_identifier(lfirst(lc)));
	paxos_ddl_add_option(op, PAXOS_OPTION_SEQUENCES, names.data);
}

/* If nothing has the name, the statement fails by itself. */
void
paxos_named_sequences_check(const PaxosDdlOp *op)
{
	const char *option = paxos_ddl_option(op, PAXOS_OPTION_SEQUENCES);
	List *names = NIL;

	if (option != NULL && (!SplitIdentifierString(pstrdup(option), ',', &names) ||
						   list_length(names) % N_FIELDS != 0))
		elog(ERROR, "invalid list of sequences \"%s\"", option);
	for (int i = 0; i < list_length(names); i += N_FIELDS)
	{
		const char *name = list_nth(names, i + 1);
		Oid sequence = get_relname_relid(name, get_namespace_oid(list_nth(names, i), true));
		char *table;
		char *column;

		if (OidIsValid(sequence) && (!find_column(sequence, &table, &column) ||
									 strcmp(table, list_nth(names, i + 2)) != 0 ||
									 strcmp(column, list_nth(names, i + 3)) != 0))
			ereport(
				ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("the name of sequence \"%s\" has another meaning on this node", name),
				 errdetail("On the origin it belongs to column \"%s\" of table \"%s\".",
						   (char *) list_nth(names, i + 3), (char *) list_nth(names, i + 2)),
				 errhint(
					 "Give the sequence the same name on all nodes with ALTER SEQUENCE ... RENAME.")));
	}
}
