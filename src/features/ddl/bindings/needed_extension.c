/*
 * needed_extension.c
 *	  Extensions that a definition uses on the origin, and that this node lacks.
 *
 * A local extension is not in the log, so a node that was down has missed it.  A call of the extension's function would then
 * mean any overload that the node has, and that can be another role's replicated function.  So commands and snapshots say
 * which extensions they need, and the node waits for them.
 *
 * An ordinary role can also install an older version on one node, which lacks the function.  Any other version is accepted:
 * a node that catches up may have a later one than the origin had, and nodes can run different releases of PostgreSQL.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_namespace.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/varlena.h"

#include "base/error.h"
#include "base/settings.h"
#include "command/ddl_option.h"
#include "ddl/bindings/needed_extension.h"
#include "ddl/catalog/object_use.h"
#include "extensions/apply.h"
#include "tables/extension_member.h"
#include "tables/object.h"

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

	if (used == NIL || paxos_ddl_option(op, PAXOS_OPTION_NEEDED_EXTENSIONS) != NULL)
		return;
	described = paxos_extension_describe(used);
	initStringInfo(&list);
	for (int i = 0; i < list_length(described); i += 3)
	{
		if (strcmp(list_nth(described, i), PAXOS_EXTENSION) == 0)
			continue;
		for (int field = 0; field < 3; field++)
			appendStringInfo(&list, "%s%s", list.len > 0 ? "," : "",
							 quote_identifier(list_nth(described, i + field)));
		appendStringInfo(&list, "," INT64_FORMAT, id_of_schema(list_nth(described, i + 2)));
	}
	if (list.len > 0)
		paxos_ddl_add_option(op, PAXOS_OPTION_NEEDED_EXTENSIONS, list.data);
}

/* Versions that differ in other than their numbers have no order, so both count as older. */
static bool
is_older(const char *version, const char *other)
{
	while (*version != '\0' && *other != '\0')
	{
		if (isdigit((unsigned char) *version) && isdigit((unsigned char) *other))
		{
			char *ends[2];
			unsigned long numbers[] = {strtoul(version, &ends[0], 10),
									   strtoul(other, &ends[1], 10)};

			if (numbers[0] != numbers[1])
				return numbers[0] < numbers[1];
			version = ends[0];
			other = ends[1];
		}
		else if (*version++ != *other++)
			return true;
	}
	return *other != '\0';
}

static void
refuse(const char *message)
{
	ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg_internal("%s", message), errdetail("A replicated definition uses it."),
					errhint("Install it on this node as on the others.")));
}

static Oid
require_existence(const char *name)
{
	Oid extension = get_extension_oid(name, true);

	if (!OidIsValid(extension))
		refuse(psprintf("extension \"%s\" does not exist on this node", name));
	return extension;
}

void
paxos_extension_require(const char *name, const char *version, const char *schema, int64 schema_id)
{
	ObjectAddress extension = {ExtensionRelationId, require_existence(name), 0};
	char *version_here;
	char *schema_here;

	if (!paxos_extension_look_up(name, &version_here, &schema_here) || schema_here == NULL ||
		(strcmp(schema_here, schema) != 0 &&
		 (schema_id == 0 || id_of_schema(schema_here) != schema_id)))
		refuse(psprintf("extension \"%s\" is not in schema \"%s\" on this node", name, schema));
	else if (is_older(version_here, version) && !superuser_arg(paxos_object_owner(&extension)))
		refuse(psprintf("extension \"%s\" has version %s on this node, not %s", name, version_here,
						version));
}

void
paxos_needed_extensions_check(const PaxosDdlOp *op, bool in_advance)
{
	const char *option = paxos_ddl_option(op, PAXOS_OPTION_NEEDED_EXTENSIONS);
	List *list = NIL;

	if (option != NULL && (!SplitGUCList(pstrdup(option), ',', &list) ||
						   list_length(list) % PAXOS_NEEDED_EXTENSION_FIELDS != 0))
		elog(ERROR, "invalid list of extensions: %s", option);
	for (int i = 0; i < list_length(list); i += PAXOS_NEEDED_EXTENSION_FIELDS)
	{
		if (in_advance)
			(void) require_existence(list_nth(list, i));
		else
			paxos_extension_require(list_nth(list, i), list_nth(list, i + 1), list_nth(list, i + 2),
									pg_strtoint64(list_nth(list, i + 3)));
	}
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
			!paxos_use_is_of_trigger_function(use))
			return true;
	}
	return false;
}
