/*
 * snapshot_local_schemas.c
 *	  The local schemas into which a snapshot puts tables and objects.
 *
 * A snapshot replaces commands that the receiver would have checked (apply/target_schema.c).  It no longer shows who has issued
 * them, so the rule is coarser: a role needs CREATE for its first table or object in a schema that the receiver has.
 *
 * There are two exceptions, unless an ordinary role owns the schema on the source alone.  A
 * joining node need not repeat the grants before it joins, and a superuser can have created the object for a role that lacks CREATE.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "acceptor/node.h"
#include "apply/binding.h"
#include "apply/statement.h"
#include "apply/target_schema.h"
#include "base/own_objects.h"
#include "deparse/query.h"
#include "learner/snapshot_local_schemas.h"
#include "learner/snapshot_schemas.h"
#include "tables/object_use.h"
#include "tables/table.h"

static Oid
owner_of_schema(Oid nsp)
{
	return paxos_object_owner(&(ObjectAddress){NamespaceRelationId, nsp, 0});
}

/* ---- on the source ---- */

/* The receiver copies these unless it has them (learner/snapshot_functions.c). */
static const char *const trigger_functions_query =
	"SELECT DISTINCT p.oid FROM paxos.tables JOIN pg_trigger t ON tgrelid = relid JOIN pg_proc p ON p.oid = tgfoid"
	" JOIN pg_language l ON l.oid = prolang WHERE NOT tgisinternal AND lanname = 'plpgsql'";

/* A part's 'altered' says whether its owner has CREATE here. */
static List *
add_schema(List *parts, Oid nsp, char *owner)
{
	PaxosObjectPart *part;
	char *definition;
	ListCell *lc;

	if (!OidIsValid(nsp) || nsp == paxos_own_schema() ||
		paxos_object_id(NamespaceRelationId, nsp) != 0)
		return parts;
	definition =
		psprintf("CREATE SCHEMA %s AUTHORIZATION %s", quote_identifier(paxos_schema_name(nsp)),
				 quote_identifier(GetUserNameFromId(owner_of_schema(nsp), false)));
	foreach (lc, parts)
	{
		part = lfirst(lc);
		if (strcmp(part->definition, definition) == 0 && strcmp(part->owner, owner) == 0)
			return parts;
	}
	part = palloc(sizeof(PaxosObjectPart));
	*part = (PaxosObjectPart){.altered = paxos_may_create_in(owner, nsp),
							  .late = true,
							  .owner = owner,
							  .definition = definition};
	return lappend(parts, part);
}

static List *
add_schemas_of(List *parts, Oid class_id, const char *query)
{
	ListCell *lc;

	foreach (lc, paxos_ddl_texts(query, 0, NULL, NULL, NULL))
	{
		ObjectAddress object = {class_id, atooid(lfirst(lc)), 0};
		Oid owner = paxos_object_owner(&object);

		if (OidIsValid(owner) && !superuser_arg(owner))
			parts =
				add_schema(parts, paxos_object_schema(&object), GetUserNameFromId(owner, false));
	}
	return parts;
}

List *
paxos_deparse_local_schemas(const List *objects)
{
	List *parts = NIL;
	ListCell *lo;
	ListCell *lc;

	foreach (lo, objects)
	{
		const PaxosObjectPart *part = lfirst(lo);
		ObjectAddress object;
		int64 altered;

		if (!paxos_object_of_id(part->id, &object, &altered))
			paxos_object_is_gone();

		/* The multirange type and the constructors of a range type can be in other schemas. */
		foreach (lc, object.classId == TypeRelationId && type_is_range(object.objectId)
						 ? paxos_object_parts(&object)
						 : list_make1(&object))
			parts = add_schema(parts, paxos_object_schema(lfirst(lc)), part->owner);
	}
	parts = add_schemas_of(parts, RelationRelationId, "SELECT relid::oid FROM paxos.tables");
	return add_schemas_of(parts, ProcedureRelationId, trigger_functions_query);
}

/* ---- on the receiver ---- */

static const CreateSchemaStmt *
schema_in(const PaxosObjectPart *part)
{
	return (CreateSchemaStmt *) paxos_ddl_parse_one(part->definition, T_CreateSchemaStmt);
}

static bool
holds_object_of(Oid nsp, Oid role)
{
	ListCell *lc;

	foreach (lc, paxos_object_uses(list_make1(&((ObjectAddress){NamespaceRelationId, nsp, 0}))))
	{
		const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;

		if (paxos_object_has_owner(user) && paxos_object_owner(user) == role &&
			user->classId != ExtensionRelationId)
			return true;
	}
	return false;
}

/* Does an ordinary role own it on the source, but not here? */
static bool
is_another_schema(Oid nsp, const char *owner_on_source)
{
	Oid owner = get_role_oid(owner_on_source, true);

	return owner != owner_of_schema(nsp) && owner != ROLE_PG_DATABASE_OWNER &&
		   !superuser_arg(owner);
}

/* A missing owner is reported when its object is loaded.  A replicated schema of that name is about to be dropped or renamed. */
void
paxos_local_schema_check(const PaxosObjectPart *part)
{
	const CreateSchemaStmt *stmt = schema_in(part);
	Oid nsp = get_namespace_oid(stmt->schemaname, true);
	Oid role = get_role_oid(part->owner, true);

	if (!OidIsValid(nsp) || !OidIsValid(role) || paxos_object_id(NamespaceRelationId, nsp) != 0)
		return;
	paxos_binding_check_schema(nsp, part->owner, stmt->authrole->rolename);
	if (!paxos_may_create_in(part->owner, nsp) &&
		(is_another_schema(nsp, stmt->authrole->rolename) ||
		 (part->altered != 0 && paxos_node_applied() > 0)) &&
		!holds_object_of(nsp, role))
		paxos_refuse_closed_schema(part->owner, stmt->schemaname);
}

void
paxos_local_schema_load(const PaxosObjectPart *part)
{
	const CreateSchemaStmt *stmt = schema_in(part);

	paxos_schema_provide(stmt->schemaname);
	paxos_binding_check_schema(get_namespace_oid(stmt->schemaname, false), part->owner,
							   stmt->authrole->rolename);
}
