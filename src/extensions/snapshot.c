/*
 * snapshot.c
 *	  The extensions of the source, in a snapshot.
 *
 * CREATE EXTENSION reaches the members of the moment, and is not in the log (extensions/create.c).  A node that loads a
 * snapshot therefore creates the extensions that its source has.  It may lack their files.  That does not keep it
 * from loading the snapshot, unless something in there needs the extension.  Those that it has are
 * updated and moved likewise.  None is dropped, because it may be a local one, except with its schema.
 *
 * Any other database only lists its extensions, and marks them as late.  In both kinds, 'altered' says whether the
 * extension is needed (ddl/bindings/needed_extension.c).
 *
 * No state; all is part of the transaction that loads the snapshot.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_database.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_namespace.h"
#include "commands/dbcommands.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "parser/parser.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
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
#include "extensions/catalog.h"
#include "extensions/owner.h"
#include "extensions/snapshot.h"
#include "replicated/database.h"
#include "snapshot/schemas.h"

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

		part->late = !is_replicated;
		part->owner = list_nth(texts, i);
		part->definition = list_nth(texts, i + 1);
		part->rest = list_make1(list_nth(texts, i + 2));
		part->altered =
			paxos_extension_is_needed(get_extension_oid(statement_of(part)->extname, true));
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

static void
allow_creation(Oid role, bool allow)
{
	char *sql = psprintf("%s CREATE ON DATABASE %s %s %s", allow ? "GRANT" : "REVOKE",
						 quote_identifier(get_database_name(MyDatabaseId)), allow ? "TO" : "FROM",
						 quote_identifier(GetUserNameFromId(role, false)));

	paxos_ddl_run_statement(paxos_ddl_parse_one(sql, T_GrantStmt), sql);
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

/* As its owner, so that no role gets an extension that is not trusted here.  It can have lost CREATE on the database since. */
static void
create(const PaxosObjectPart *part, const CreateExtensionStmt *stmt, List *statements)
{
	const char *create_schema = linitial(part->rest);
	const CreateSchemaStmt *schema =
		(CreateSchemaStmt *) paxos_ddl_parse_one(create_schema, T_CreateSchemaStmt);
	int nest_level = NewGUCNestLevel();
	Oid owner = paxos_ddl_role_here(part->owner);
	Oid extension = paxos_extension_lock(stmt->extname);
	Oid installer = OidIsValid(extension) ? updating_role(extension, owner) : owner;
	bool lacks_privilege =
		PaxosDatabaseAclCheck(MyDatabaseId, installer, ACL_CREATE) != ACLCHECK_OK;
	Oid user;
	int security;
	ListCell *lc;

	if (!OidIsValid(get_namespace_oid(schema->schemaname, true)))
		paxos_ddl_run_statement(copyObjectImpl(schema), create_schema);
	paxos_schema_hold(schema->schemaname);
	paxos_binding_check_schema(get_namespace_oid(schema->schemaname, false), part->owner,
							   schema->authrole->rolename);
	(void) set_config_option("default_table_access_method", DEFAULT_TABLE_ACCESS_METHOD,
							 PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, ERROR, false);
	if (lacks_privilege)
		allow_creation(installer, true);
	GetUserIdAndSecContext(&user, &security);
	foreach (lc, statements)
	{
		Node *parse = linitial_node(RawStmt, raw_parser(lfirst(lc), RAW_PARSE_DEFAULT))->stmt;
		bool moves = IsA(parse, AlterObjectSchemaStmt);

		if (moves && paxos_extension_added_members(extension) == NIL)
			paxos_extension_load_owner(stmt->extname, part->owner);
		if (moves)
			paxos_extension_check_move(extension, part->owner);
		if (!moves || !may_move_for_owner(extension, part->owner))
			SetUserIdAndSecContext(moves ? owner : installer,
								   security | SECURITY_LOCAL_USERID_CHANGE);
		paxos_ddl_run_statement(parse, lfirst(lc));
		SetUserIdAndSecContext(user, security);
	}
	if (lacks_privilege)
		allow_creation(installer, false);
	AtEOXact_GUC(true, nest_level);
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
		if (paxos_error_is_transient(error))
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
	if (part->late)
		return;
	try_to_create(part);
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
	Relation catalog = table_open(ExtensionRelationId, AccessShareLock);
	HeapTuple row = get_catalog_object_by_oid(catalog, Anum_pg_extension_oid, extension);

	table_close(catalog, AccessShareLock);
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
