/*
 * foreign_data.c
 *	  The statements about replicated foreign tables that differ from those about other objects.
 *
 * Wrappers, servers, user mappings and foreign tables are objects like any other (tables/object.c).  No node stores
 * rows for a foreign table, so ALTER TABLE only changes its properties.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "utils/lsyscache.h"

#include "ddl/origin/foreign_data.h"
#include "ddl/origin/object_clauses.h"
#include "tables/cascade.h"

static void
check_cascade(const ObjectAddress *table, const char *name)
{
	ObjectAddress column = {RelationRelationId, table->objectId, get_attnum(table->objectId, name)};

	if (column.objectSubId > 0 && paxos_cascade_is_needed(&column))
		paxos_object_refuse(table, "DROP COLUMN ... CASCADE",
							"Drop the objects that depend on the column first.");
}

void
paxos_foreign_table_check_alter(const AlterTableStmt *stmt, const ObjectAddress *table)
{
	ListCell *lc;

	foreach (lc, stmt->cmds)
	{
		const AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		switch (cmd->subtype)
		{
			case AT_DropColumn:
				if (cmd->behavior == DROP_CASCADE)
					check_cascade(table, cmd->name);
				break;
			case AT_AddColumn:
			case AT_AlterColumnType:
			case AT_ColumnDefault:
			case AT_SetNotNull:
			case AT_DropNotNull:
			case AT_SetStatistics:
			case AT_SetStorage:
			case AT_SetOptions:
			case AT_ResetOptions:
			case AT_AlterColumnGenericOptions:
			case AT_GenericOptions:
			case AT_AddConstraint:
			case AT_AlterConstraint:
			case AT_ValidateConstraint:
			case AT_DropConstraint:
			case AT_ChangeOwner:
			case AT_DropOids: /* which does nothing */
				break;
			default:
				paxos_object_refuse(table, "this form of ALTER FOREIGN TABLE", NULL);
		}
	}
}
