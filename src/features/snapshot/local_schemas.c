/*
 * local_schemas.c
 *	  The local schemas into which a snapshot puts tables and objects.
 *
 * A snapshot replaces commands that the receiver would have checked (ddl/apply/target_schema.c).  It no longer shows who has issued
 * them, so the rule is coarser: a role needs CREATE for its first table or object in a schema that the receiver has.
 *
 * There are two exceptions, unless an ordinary role owns the schema on the source alone.  A node need not repeat the grants
 * before it joins, and a superuser can have created the object for a role that lacks CREATE.
 *
 * The copy of a trigger's function has the same check in SQL (snapshot/functions.c).
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "acceptor/node.h"
#include "base/own_objects.h"
#include "ddl/apply/statement.h"
#include "ddl/apply/target_schema.h"
#include "ddl/bindings/binding.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "snapshot/local_schemas.h"
#include "snapshot/schemas.h"
#include "tables/table.h"

/* In a part's 'altered'.  Both describe the source. */
#define OWNER_MAY_CREATE 0x01
#define SCHEMA_OF_ORDINARY_ROLE 0x02

static Oid
owner_of_schema(Oid nsp)
{
	return paxos_object_owner(&(ObjectAddress){NamespaceRelationId, nsp, 0});
}

/* ---- on the source ---- */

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
	*part = (PaxosObjectPart){
		.altered = (paxos_may_create_in(owner, nsp) ? OWNER_MAY_CREATE : 0) |
				   (paxos_owner_is_superuser(owner_of_schema(nsp)) ? 0 : SCHEMA_OF_ORDINARY_ROLE),
		.late = true,
		.owner = owner,
		.definition = definition};
	return lappend(parts, part);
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
		foreach (lc, paxos_object_schemas(&object))
			parts = add_schema(parts, lfirst_oid(lc), part->owner);
	}
	foreach (lc, paxos_ddl_texts("SELECT relid::oid FROM paxos.tables", 0, NULL, NULL, NULL))
	{
		ObjectAddress table = {RelationRelationId, atooid(lfirst(lc)), 0};
		Oid owner = paxos_object_owner(&table);

		if (OidIsValid(owner))
			parts = add_schema(parts, paxos_object_schema(&table), GetUserNameFromId(owner, false));
	}
	return parts;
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

	foreach (lc, paxos_objects_in_schema(nsp))
	{
		if (paxos_object_owner(lfirst(lc)) == role)
			return true;
	}
	return false;
}

/* Does an ordinary role own it on the source, but not here? */
static bool
is_another_schema(Oid nsp, const PaxosObjectPart *part)
{
	return (part->altered & SCHEMA_OF_ORDINARY_ROLE) != 0 &&
		   get_role_oid(schema_in(part)->authrole->rolename, true) != owner_of_schema(nsp);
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
		(is_another_schema(nsp, part) ||
		 ((part->altered & OWNER_MAY_CREATE) != 0 && paxos_node_applied() > 0)) &&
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
