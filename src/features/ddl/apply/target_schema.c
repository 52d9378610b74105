/*
 * target_schema.c
 *	  Replicated DDL that puts an object into a local schema.
 *
 * Such a schema has its own owner and privileges on each node, and the origin has checked only its own.  A role could use a
 * schema of the same name to put a function into another role's search path, or get its object into a schema whose
 * owner can drop it on all nodes.
 *
 * So a command names these schemas, with their owners on the origin, and every learner checks them.  The advance check
 * (ddl/origin/members.c) cannot replace that, because it omits the nodes that are down.  A node that objects waits.  It can be
 * repaired, because the privileges of a local schema do not go through the log.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_database.h"
#include "catalog/pg_namespace.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/varlena.h"

#include "base/command_text.h"
#include "base/compat.h"
#include "base/error.h"
#include "command/ddl_option.h"
#include "ddl/apply/statement.h"
#include "ddl/apply/target_schema.h"
#include "ddl/bindings/binding.h"
#include "ddl/catalog/object_name.h"
#include "tables/object.h"
#include "tables/owned_sequences.h"
#include "tables/table.h"

/* The owner of the schema could grant the privilege to itself. */
bool
paxos_may_create_in(const char *name, Oid nsp)
{
	Oid role = get_role_oid(name, true);

	return OidIsValid(role) &&
		   (role == paxos_object_owner(&(ObjectAddress){NamespaceRelationId, nsp, 0}) ||
			PaxosSchemaAclCheck(nsp, role, ACL_CREATE) == ACLCHECK_OK);
}

bool
paxos_owner_is_superuser(Oid role)
{
	if (role == ROLE_PG_DATABASE_OWNER)
		role = paxos_object_owner(&(ObjectAddress){DatabaseRelationId, MyDatabaseId, 0});
	return superuser_arg(role);
}

void
paxos_refuse_closed_schema(const char *role, const char *schema)
{
	ereport(
		ERROR,
		(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
		 errmsg("role \"%s\" has no CREATE privilege on schema \"%s\" of this node", role, schema),
		 errhint("Grant it, or rename the schema and create another one for that role.")));
}

/* ---- on the origin ---- */

static Oid
schema_of_subject(const PaxosDdlOp *op)
{
	ObjectAddress object;
	int64 altered;

	return paxos_object_of_id(op->object_ids[0], &object, &altered) ? paxos_object_schema(&object)
																	: InvalidOid;
}

/* PostgreSQL requires CREATE for these, because the object can capture other names afterwards.  It exempts types. */
static bool
gives_new_meaning(const Node *stmt)
{
	const RenameStmt *rename = (const RenameStmt *) stmt;

	return IsA(stmt, CreateFunctionStmt) ||
		   (IsA(stmt, RenameStmt) && rename->subname == NULL && rename->renameType != OBJECT_TYPE &&
			rename->renameType != OBJECT_DOMAIN);
}

static List *
add_if_local(List *schemas, Oid nsp)
{
	return OidIsValid(nsp) && paxos_object_id(NamespaceRelationId, nsp) == 0
			   ? list_append_unique_oid(schemas, nsp)
			   : schemas;
}

static List *
add_for_statement(List *schemas, const PaxosDdlOp *op, Node *stmt)
{
	if (IsA(stmt, AlterObjectSchemaStmt))
		return add_if_local(schemas,
							get_namespace_oid(((AlterObjectSchemaStmt *) stmt)->newschema, true));
	if (IsA(stmt, CreateRangeStmt))
	{
		TypeName *multirange = (TypeName *) paxos_option_of(((CreateRangeStmt *) stmt)->params,
															"multirange_type_name");

		if (multirange != NULL && list_length(multirange->names) == 2)
			return add_if_local(schemas,
								get_namespace_oid(strVal(linitial(multirange->names)), true));
	}
	if (op->kind == PAXOS_DDL_ALTER_OBJECT && gives_new_meaning(stmt))
		return add_if_local(schemas, schema_of_subject(op));
	return schemas;
}

/* The sequence of a serial column that becomes an object exists on every node already. */
static bool
creates_in_schema(const PaxosDdlOp *op, const Node *first)
{
	return op->kind == PAXOS_DDL_CREATE_TABLE ||
		   (op->kind == PAXOS_DDL_CREATE_OBJECT &&
			!(IsA(first, CreateSeqStmt) &&
			  paxos_owned_by(((const CreateSeqStmt *) first)->options) != NIL));
}

/* Their OIDs. */
static List *
find_targets(const PaxosDdlOp *op)
{
	bool may_have = op->kind == PAXOS_DDL_CREATE_TABLE || op->kind == PAXOS_DDL_ALTER ||
					op->kind == PAXOS_DDL_CREATE_OBJECT || op->kind == PAXOS_DDL_ALTER_OBJECT ||
					op->kind == PAXOS_DDL_EXTENSION;
	List *statements = may_have && op->sql != NULL ? paxos_parse_command_text(op->sql) : NIL;
	List *schemas = add_if_local(NIL, op->names_in);
	ListCell *lc;

	if (statements != NIL && creates_in_schema(op, linitial_node(RawStmt, statements)->stmt))
		schemas = add_if_local(schemas, get_namespace_oid(op->schema, true));
	foreach (lc, statements)
		schemas = add_for_statement(schemas, op, lfirst_node(RawStmt, lc)->stmt);
	return schemas;
}

/* NULL if CREATE needs no check.  A new table or extension is created by its owner, so PostgreSQL does that. */
static char *
ordinary_issuer(const PaxosDdlOp *op)
{
	return (op->kind == PAXOS_DDL_CREATE_OBJECT || op->kind == PAXOS_DDL_ALTER_OBJECT ||
			op->kind == PAXOS_DDL_ALTER) &&
				   !superuser()
			   ? GetUserNameFromId(GetUserId(), false)
			   : NULL;
}

/* The learner of this node checks them, too, even where PostgreSQL has not. */
static List *
local_targets(const PaxosDdlOp *op)
{
	List *schemas = find_targets(op);
	const char *issuer = ordinary_issuer(op);
	ListCell *lc;

	foreach (lc, issuer != NULL ? schemas : NIL)
	{
		if (!paxos_may_create_in(issuer, lfirst_oid(lc)) &&
			!paxos_may_create_in(op->owner, lfirst_oid(lc)))
			aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_SCHEMA, paxos_schema_name(lfirst_oid(lc)));
	}
	return schemas;
}

static char *
owner_of(Oid nsp)
{
	return GetUserNameFromId(paxos_object_owner(&(ObjectAddress){NamespaceRelationId, nsp, 0}),
							 false);
}

void
paxos_target_schemas_send(PaxosDdlOp *op)
{
	StringInfoData names;
	ListCell *lc;

	if (paxos_ddl_option(op, PAXOS_OPTION_TARGET_SCHEMAS) != NULL)
		return;
	initStringInfo(&names);
	foreach (lc, local_targets(op))
		appendStringInfo(&names, "%s%s,%s", names.len > 0 ? "," : "",
						 quote_identifier(paxos_schema_name(lfirst_oid(lc))),
						 quote_identifier(owner_of(lfirst_oid(lc))));
	if (names.len == 0)
		return;
	paxos_ddl_add_option(op, PAXOS_OPTION_TARGET_SCHEMAS, names.data);
	if (ordinary_issuer(op) != NULL)
		paxos_ddl_add_option(op, PAXOS_OPTION_ISSUER, ordinary_issuer(op));
}

/* A missing schema or owner is left to the other checks. */
static char *
privilege_query(const char *schema, const char *owner, const char *issuer)
{
	return psprintf(
		"(SELECT format('permission denied for schema %%I', nspname) FROM pg_namespace n"
		" WHERE nspname = %s AND EXISTS (SELECT FROM pg_roles WHERE rolname = %s)"
		" AND NOT EXISTS (SELECT FROM pg_roles r WHERE rolname IN (%s, %s)"
		"  AND (r.oid = nspowner OR has_schema_privilege(r.oid, n.oid, 'CREATE'))))",
		quote_literal_cstr(schema), quote_literal_cstr(owner), quote_literal_cstr(owner),
		quote_literal_cstr(issuer));
}

char *
paxos_target_schemas_query(const PaxosDdlOp *op)
{
	char *query = NULL;
	ListCell *lc;

	foreach (lc, local_targets(op))
	{
		char *schema = paxos_schema_name(lfirst_oid(lc));

		query = psprintf("coalesce(%s, %s, %s)", query != NULL ? query : "NULL",
						 paxos_binding_schema_query(schema, op->owner, owner_of(lfirst_oid(lc))),
						 ordinary_issuer(op) != NULL
							 ? privilege_query(schema, op->owner, ordinary_issuer(op))
							 : "NULL");
	}
	return query;
}

/* ---- in the learner ---- */

/* Each is followed by its owner. */
static List *
names_in(const PaxosDdlOp *op)
{
	const char *option = paxos_ddl_option(op, PAXOS_OPTION_TARGET_SCHEMAS);
	List *names = NIL;

	if (option != NULL && !SplitIdentifierString(pstrdup(option), ',', &names))
		elog(ERROR, "not a list of schemas and owners: %s", option);
	return names;
}

void
paxos_target_schemas_lock(const PaxosDdlOp *op)
{
	List *names = names_in(op);

	for (int i = 0; i < list_length(names); i += 2)
	{
		if (OidIsValid(get_namespace_oid(list_nth(names, i), true)))
			(void) paxos_ddl_schema_here(list_nth(names, i));
	}
}

void
paxos_target_schemas_check(const PaxosDdlOp *op)
{
	const char *issuer = paxos_ddl_option(op, PAXOS_OPTION_ISSUER);
	List *names = names_in(op);

	for (int i = 0; i + 1 < list_length(names); i += 2)
	{
		const char *schema = list_nth(names, i);
		Oid nsp = get_namespace_oid(schema, true);

		if (!OidIsValid(nsp))
			continue;
		paxos_binding_check_schema(nsp, op->owner, list_nth(names, i + 1));
		if (issuer != NULL && !paxos_may_create_in(issuer, nsp) &&
			!paxos_may_create_in(op->owner, nsp))
			paxos_refuse_closed_schema(issuer, schema);
	}
}
