/*
 * snapshot.c
 *	  The extensions of the source, in a snapshot.
 *
 * A node that loads a snapshot creates the extensions that its source has, or updates and moves them.
 *
 * It cannot do without a replicated one, and drops a replicated one that the source no longer has.  The members then get the states that
 * they have on the source (extensions/restore.c), and the tables are replaced (extensions/replace.c).
 *
 * It may lack the files of a local one.  That does not keep it from loading the snapshot, unless something in there needs the
 * extension.  A local one is never dropped, except with its schema.
 *
 * Any other database only lists its extensions, and marks them as late.  In both kinds, 'altered' says whether the
 * extension is needed (ddl/bindings/needed_extension.c).
 *
 * No state; all is part of the transaction that loads the snapshot.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_namespace.h"
#include "commands/extension.h"
#include "base/catalog_scan.h"
#include "extensions/restore.h"
#include "miscadmin.h"
#include "parser/parser.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/resowner.h"

#include "base/compat.h"
#include "base/settings.h"
#include "base/subtransaction.h"
#include "ddl/apply/object.h"
#include "ddl/apply/statement.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/local_extension.h"
#include "ddl/bindings/needed_extension.h"
#include "ddl/catalog/object_name.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "extensions/apply.h"
#include "extensions/owner.h"
#include "extensions/script.h"
#include "extensions/snapshot.h"
#include "replicated/database.h"
#include "snapshot/schemas.h"
#include "tables/extension_member.h"
#include "tables/object.h"

/* In the order of their creation, so that each follows those that it requires. */
#define EXTENSIONS                                                                        \
	"SELECT unnest(ARRAY[pg_get_userbyid(extowner)::text,"                                \
	"  format('CREATE EXTENSION %I SCHEMA %I VERSION %L', extname, nspname, extversion)," \
	"  format('CREATE SCHEMA %I AUTHORIZATION %I', nspname, pg_get_userbyid(nspowner))])" \
	" FROM pg_extension e JOIN pg_namespace n ON n.oid = extnamespace"                    \
	" WHERE extname <> '" PAXOS_EXTENSION "' ORDER BY e.oid"

static CreateExtensionStmt *
statement_of(const PaxosObjectPart *part)
{
	return (CreateExtensionStmt *) paxos_ddl_parse_one(part->definition, T_CreateExtensionStmt);
}

static char *
schema_of(const CreateExtensionStmt *stmt)
{
	return strVal(paxos_option_of(stmt->options, "schema"));
}

List *
paxos_deparse_extensions(void)
{
	bool is_replicated = paxos_database_replicated();
	List *texts = paxos_ddl_texts(EXTENSIONS, 0, NULL, NULL, NULL);
	List *parts = NIL;

	for (int i = 0; i < list_length(texts); i += 3)
	{
		PaxosObjectPart *part = palloc0(sizeof(PaxosObjectPart));
		Oid extension;

		part->owner = list_nth(texts, i);
		part->definition = list_nth(texts, i + 1);
		extension = get_extension_oid(statement_of(part)->extname, true);
		part->late = !is_replicated && paxos_extension_id(extension) == 0;
		part->rest = lcons(list_nth(texts, i + 2), paxos_extension_describe_state(extension));
		part->altered = paxos_extension_is_needed(extension);
		parts = lappend(parts, part);
	}
	return parts;
}

/* A witness takes none.  Other nodes get at least PL/pgSQL, which paxos_ext needs. */
void
paxos_extensions_expect_parts(const List *parts)
{
	StringInfoData digests;
	ListCell *lc;

	initStringInfo(&digests);
	foreach (lc, parts)
	{
		const PaxosObjectPart *part = lfirst(lc);
		const CreateExtensionStmt *stmt = statement_of(part);

		if (part->altered != 0)
			paxos_extension_require(stmt->extname,
									strVal(paxos_option_of(stmt->options, "new_version")),
									schema_of(stmt), 0);
		appendStringInfoString(
			&digests,
			paxos_extension_digest(stmt->extname, schema_of(stmt),
								   strVal(paxos_option_of(stmt->options, "new_version"))));
	}
	paxos_extensions_expect(parts != NIL ? digests.data : NULL);
}

bool
paxos_extension_moves(const PaxosObjectPart *part)
{
	const CreateExtensionStmt *stmt = statement_of(part);
	char *version;
	char *schema;

	return paxos_extension_look_up(stmt->extname, &version, &schema) &&
		   strcmp(schema, schema_of(stmt)) != 0;
}

/* The statements that are missing on this node, which may have the extension in another version or schema. */
static List *
missing_statements(const PaxosObjectPart *part, const CreateExtensionStmt *stmt)
{
	const char *name = quote_identifier(stmt->extname);
	const char *new_version = strVal(paxos_option_of(stmt->options, "new_version"));
	const char *new_schema = schema_of(stmt);
	List *statements = NIL;
	char *version;
	char *schema;

	if (!paxos_extension_look_up(stmt->extname, &version, &schema))
		return list_make1(part->definition);
	if (strcmp(version, new_version) != 0)
		statements = lappend(statements, psprintf("ALTER EXTENSION %s UPDATE TO %s", name,
												  quote_literal_cstr(new_version)));
	if (strcmp(schema, new_schema) != 0)
		statements = lappend(statements, psprintf("ALTER EXTENSION %s SET SCHEMA %s", name,
												  quote_identifier(new_schema)));
	return statements;
}

bool
paxos_extension_changes(const PaxosObjectPart *part)
{
	return !part->late && missing_statements(part, statement_of(part)) != NIL;
}

/*
 * The members of a trusted extension belong to a superuser, so its owner cannot move them.  But it could create them again
 * in any schema, unlike the objects that it has added.
 */
static bool
may_move_for_owner(Oid extension, const char *owner)
{
	return paxos_object_owner(&(ObjectAddress){ExtensionRelationId, extension, 0}) ==
			   get_role_oid(owner, true) &&
		   paxos_extension_added_members(extension) == NIL;
}

/* The extension can have got another owner since.  Whoever still owns it here could update it, too. */
static Oid
updating_role(Oid extension, Oid owner)
{
	Oid here = paxos_object_owner(&(ObjectAddress){ExtensionRelationId, extension, 0});

	return superuser_arg(here) || superuser_arg(owner) ? owner : here;
}

/* As its owner, so that no role gets an extension that is not trusted here. */
static void
create(const PaxosObjectPart *part, const CreateExtensionStmt *stmt, List *statements)
{
	const char *create_schema = linitial(part->rest);
	const CreateSchemaStmt *schema =
		(CreateSchemaStmt *) paxos_ddl_parse_one(create_schema, T_CreateSchemaStmt);
	Oid owner = paxos_ddl_role_here(part->owner);
	Oid extension = paxos_extension_lock(stmt->extname);
	Oid installer = paxos_extension_source(part).needs_superuser ? BOOTSTRAP_SUPERUSERID
					: OidIsValid(extension)                      ? updating_role(extension, owner)
																 : owner;
	Oid user;
	int security;
	ListCell *lc;

	if (!OidIsValid(get_namespace_oid(schema->schemaname, true)))
		paxos_ddl_run_statement(copyObjectImpl(schema), create_schema);
	paxos_schema_hold(schema->schemaname);
	paxos_binding_check_schema(get_namespace_oid(schema->schemaname, false), part->owner,
							   schema->authrole->rolename);
	GetUserIdAndSecContext(&user, &security);
	foreach (lc, statements)
	{
		Node *parse = linitial_node(RawStmt, raw_parser(lfirst(lc), RAW_PARSE_DEFAULT))->stmt;

		if (!IsA(parse, AlterObjectSchemaStmt))
		{
			paxos_script_run(parse, lfirst(lc), installer);
			continue;
		}
		if (paxos_extension_added_members(extension) == NIL)
			paxos_extension_load_owner(stmt->extname, part->owner);
		paxos_extension_check_move(extension, part->owner);
		if (paxos_extension_id(extension) == 0 && !may_move_for_owner(extension, part->owner))
			SetUserIdAndSecContext(owner, security | SECURITY_LOCAL_USERID_CHANGE);
		paxos_ddl_run_statement(parse, lfirst(lc));
		SetUserIdAndSecContext(user, security);
	}
}

static void
try_to_create(const PaxosObjectPart *part)
{
	CreateExtensionStmt *stmt = statement_of(part);
	MemoryContext context = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	List *statements = missing_statements(part, stmt);

	if (statements == NIL)
		return;
	BeginInternalSubTransaction(NULL);
	PG_TRY();
	{
		create(part, stmt, statements);
		ReleaseCurrentSubTransaction();
	}
	PG_CATCH();
	{
		ErrorData *error;

		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
		RollbackAndReleaseCurrentSubTransaction();
		MemoryContextSwitchTo(context);
		CurrentResourceOwner = owner;
		if (paxos_error_is_transient(error) || paxos_extension_source(part).id != 0)
			ReThrowError(error);
		ereport(WARNING, (errmsg("paxos learner: could not %s extension \"%s\": %s",
								 linitial(statements) == part->definition ? "create" : "alter",
								 stmt->extname, error->message),
						  errhint("Install it on this node as on the others.")));
	}
	PG_END_TRY();
	MemoryContextSwitchTo(context);
	CurrentResourceOwner = owner;
}

void
paxos_extension_load(const PaxosObjectPart *part)
{
	Oid existing = get_extension_oid(statement_of(part)->extname, true);
	bool was_local = OidIsValid(existing) && paxos_extension_id(existing) == 0;

	if (part->late)
		return;
	try_to_create(part);
	paxos_extension_restore(part, was_local);
	if (!paxos_extension_changes(part))
		paxos_extension_load_owner(statement_of(part)->extname, part->owner);
}

/* ---- in a schema that the source has dropped ---- */

List *
paxos_extensions_in_schema(Oid nsp)
{
	List *extensions = NIL;
	ListCell *lc;

	foreach (lc, paxos_object_uses(list_make1(&((ObjectAddress){NamespaceRelationId, nsp, 0}))))
	{
		const ObjectAddress *user = &((const PaxosUse *) lfirst(lc))->user;

		if (user->classId == ExtensionRelationId &&
			user->objectId != get_extension_oid(PAXOS_EXTENSION, true))
			extensions = lappend_oid(extensions, user->objectId);
	}
	return extensions;
}

static bool
is_relocatable(Oid extension)
{
	HeapTuple row = paxos_object_row(ExtensionRelationId, extension);

	return HeapTupleIsValid(row) && ((Form_pg_extension) GETSTRUCT(row))->extrelocatable;
}

static bool
will_move(Oid extension, const List *parts)
{
	ListCell *lc;

	foreach (lc, parts)
	{
		const PaxosObjectPart *part = lfirst(lc);

		if (get_extension_oid(statement_of(part)->extname, true) == extension)
			return is_relocatable(extension) && may_move_for_owner(extension, part->owner);
	}
	return false;
}

void
paxos_extensions_drop_from(const List *schemas, const List *parts)
{
	ObjectAddresses *targets = new_object_addresses();
	List *going = NIL;
	ListCell *ls;
	ListCell *lc;

	foreach (ls, schemas)
	{
		foreach (lc, paxos_extensions_in_schema(lfirst_oid(ls)))
		{
			if (will_move(lfirst_oid(lc), parts))
				continue;
			going = lappend_oid(going, lfirst_oid(lc));
			add_exact_object_address(&(ObjectAddress){ExtensionRelationId, lfirst_oid(lc), 0},
									 targets);
		}
	}
	paxos_extension_check_local(going);
	paxos_object_check_users(paxos_extension_parts(going));
	performMultipleDeletions(targets, DROP_RESTRICT, PERFORM_DELETION_QUIETLY);
	free_object_addresses(targets);
	CommandCounterIncrement();
}
