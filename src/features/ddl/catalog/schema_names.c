/*
 * schema_names.c
 *	  The names that the schemas of a DDL command's tables have on its origin.
 *
 * A superuser can rename a local schema with consensus tables on one node (ddl/origin/object_statement.c).  A name in the command's
 * text could then lead to another table there.  So the learner finds the tables by these names, or compares them
 * (ddl/apply/statement.c).
 *
 * No state.
 */
#include "postgres.h"

#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/varlena.h"

#include "command/ddl_option.h"
#include "ddl/catalog/schema_names.h"
#include "tables/table.h"

typedef struct NamedSchema
{
	Oid nsp;
	char *name;
} NamedSchema;

char *
paxos_schema_names_note(PaxosDdlOp *op, Oid nsp)
{
	NamedSchema *schema;
	ListCell *lc;

	if (!OidIsValid(nsp))
		return pstrdup(""); /* the table has been dropped */
	foreach (lc, op->schemas)
	{
		schema = lfirst(lc);
		if (schema->nsp == nsp)
			return schema->name;
	}
	schema = palloc(sizeof(NamedSchema));
	schema->nsp = nsp;
	schema->name = paxos_schema_name(nsp);
	op->schemas = lappend(op->schemas, schema);
	return schema->name;
}

/* Nothing keeps the names while they are compared, so two schemas could be seen with the same one. */
static bool
names_are_current(const List *schemas)
{
	ListCell *lc;
	ListCell *other;

	foreach (lc, schemas)
	{
		const NamedSchema *schema = lfirst(lc);

		if (strcmp(paxos_schema_name(schema->nsp), schema->name) != 0)
			return false;
		for_each_from(other, schemas, foreach_current_index(lc) + 1)
		{
			if (strcmp(((NamedSchema *) lfirst(other))->name, schema->name) == 0)
				return false;
		}
	}
	return true;
}

bool
paxos_schema_names_send(PaxosDdlOp *op)
{
	StringInfoData names;
	bool of_object = op->kind == PAXOS_DDL_CREATE_OBJECT || op->kind == PAXOS_DDL_ALTER_OBJECT;

	if (((op->flags & PAXOS_DDL_TREE) == 0 && op->kind != PAXOS_DDL_ALTER_KEYS && !of_object) ||
		paxos_ddl_option(op, PAXOS_OPTION_SCHEMAS) != NULL)
		return true;
	initStringInfo(&names);
	for (int i = 0; i < op->n_tables; i++)
	{
		Oid nsp = get_rel_namespace(paxos_table_relid(op->table_ids[i]));

		appendStringInfo(&names, "%s%s", i > 0 ? "," : "",
						 quote_identifier(paxos_schema_names_note(op, nsp)));
	}
	if (op->n_tables == 0 || (!of_object && list_length(op->schemas) < 2))
		return true;
	if (!names_are_current(op->schemas))
		return false;
	paxos_ddl_add_option(op, PAXOS_OPTION_SCHEMAS, names.data);
	return true;
}

List *
paxos_schema_names_of(const PaxosDdlOp *op)
{
	const char *option = paxos_ddl_option(op, PAXOS_OPTION_SCHEMAS);
	List *names = NIL;

	if (option != NULL && !SplitIdentifierString(pstrdup(option), ',', &names))
		elog(ERROR, "not a list of schemas: %s", option);
	return names;
}
