/*
 * needed_extension.c
 *	  Extensions that a definition uses on the origin, and that this node lacks.
 *
 * CREATE EXTENSION is not in the log, so a node that was down has missed it.  A call of the extension's function would then
 * mean any overload that the node has, and that can be another role's replicated function.  So commands and snapshots say
 * which extensions they need, and the node waits for them.
 *
 * Versions are not compared: a node that catches up may have a later one than the origin had.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_trigger.h"
#include "utils/builtins.h"
#include "utils/varlena.h"

#include "apply/extension.h"
#include "apply/needed_extension.h"
#include "base/settings.h"
#include "base/version.h"
#include "command/ddl_option.h"
#include "tables/extension.h"
#include "tables/object.h"
#include "tables/object_use.h"
#include "tables/restriction.h"

static int64
id_of_schema(const char *name)
{
	return paxos_object_id(NamespaceRelationId, get_namespace_oid(name, true));
}

/* Each node updates paxos_ext by itself, and cannot lack it. */
void
paxos_needed_extensions_send(PaxosDdlOp *op)
{
	List *used = list_union_oid(op->extensions, op->object_extensions);
	List *described;
	StringInfoData list;

	if (used == NIL || !paxos_version_reached(PAXOS_VERSION_1_2) ||
		paxos_ddl_option(op, PAXOS_OPTION_NEEDED_EXTENSIONS) != NULL)
		return;
	described = paxos_extension_describe(used);
	initStringInfo(&list);
	for (int i = 0; i < list_length(described); i += 3)
	{
		const char *name = list_nth(described, i);
		const char *schema = list_nth(described, i + 2);

		if (strcmp(name, PAXOS_EXTENSION) != 0)
			appendStringInfo(&list, "%s%s,%s," INT64_FORMAT, list.len > 0 ? "," : "",
							 quote_identifier(name), quote_identifier(schema),
							 id_of_schema(schema));
	}
	if (list.len > 0)
		paxos_ddl_add_option(op, PAXOS_OPTION_NEEDED_EXTENSIONS, list.data);
}

void
paxos_extension_require(const char *name, const char *schema, int64 schema_id)
{
	char *version;
	char *here;

	if (paxos_extension_look_up(name, &version, &here) && here != NULL &&
		(strcmp(here, schema) == 0 || (schema_id != 0 && id_of_schema(here) == schema_id)))
		return;
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("extension \"%s\" does not exist in schema \"%s\" on this node", name, schema),
			 errdetail("A replicated definition uses it."),
			 errhint("Install it on this node as on the others.")));
}

void
paxos_needed_extensions_check(const PaxosDdlOp *op)
{
	const char *option = paxos_ddl_option(op, PAXOS_OPTION_NEEDED_EXTENSIONS);
	List *list = NIL;

	if (option != NULL &&
		(!SplitIdentifierString(pstrdup(option), ',', &list) || list_length(list) % 3 != 0))
		elog(ERROR, "invalid list of extensions: %s", option);
	for (int i = 0; i < list_length(list); i += 3)
		paxos_extension_require(list_nth(list, i), list_nth(list, i + 1),
								pg_strtoint64(list_nth(list, i + 2)));
}

/* A snapshot makes a placeholder for the function of a trigger, which has no overloads. */
bool
paxos_extension_is_needed(Oid extension)
{
	ListCell *lc;

	foreach (lc, paxos_extension_uses(list_make1_oid(extension)))
	{
		const PaxosUse *use = lfirst(lc);
		int64 id;

		if (paxos_object_place(&use->user, &id) != PAXOS_PLACE_LOCAL &&
			!(use->user.classId == TriggerRelationId && use->used.classId == ProcedureRelationId &&
			  paxos_trigger_form(use->user.objectId)->tgfoid == use->used.objectId))
			return true;
	}
	return false;
}
