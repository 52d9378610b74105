/*
 * create.c
 *	  CREATE EXTENSION where it is issued.  Outside of a replicated database it stays on that node.
 *
 * Otherwise the statement is tried as it was typed, which checks the privileges and shows what it makes: the extensions, with CASCADE several,
 * their versions, and a schema that a control file names.  Each then becomes a step of the transaction (extensions/apply.c), which
 * those of its tables follow (extensions/adopt.c).  So a script that fails does so on the origin, and ROLLBACK undoes all of it.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_namespace.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "tcop/utility.h"
#include "utils/builtins.h"

#include "base/flag.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "command/ddl_option.h"
#include "ddl/bindings/loadable.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "ddl/origin/members.h"
#include "ddl/origin/object_statement.h"
#include "ddl/origin/retry.h"
#include "extensions/adopt.h"
#include "extensions/apply.h"
#include "extensions/create.h"
#include "extensions/record.h"
#include "extensions/script.h"
#include "replicated/database.h"
#include "replicated/one_node.h"
#include "session/wait.h"
#include "table_locks/object_lock.h"
#include "tables/cascade.h"
#include "tables/extension_member.h"
#include "tables/object.h"

/* Members would not have tried a longer one in time, and their trial would then be in the way of the step. */
#define LONG_SCRIPT_US (500 * 1000)

typedef struct Creation
{
	char *name;
	char *version;
	char *schema;
	List *required; /* names */
} Creation;

void
paxos_extension_ask_for_files(const char *name, const char *version)
{
	paxos_ddl_ask(
		psprintf(
			"SELECT format('version %%s of extension \"%%s\" is not installed', %s::text, $4::text)"
			" WHERE NOT EXISTS (SELECT FROM pg_catalog.pg_available_extensions"
			"  WHERE name = $4::text AND default_version = %s)"
			" AND NOT EXISTS (SELECT FROM pg_catalog.pg_available_extension_versions"
			"  WHERE name = $4::text AND version = %s)",
			quote_literal_cstr(version), quote_literal_cstr(version), quote_literal_cstr(version)),
		name, "Install the extension's files on that node.");
}

void
paxos_extension_try(const PaxosUtility *u)
{
	PaxosUtility trial_u = *u;

	(void) paxos_utility_copy(&trial_u);
	PAXOS_WITH_FLAG(paxos_runs_script, true, paxos_utility_next(&trial_u));
	CommandCounterIncrement();
}

/* Appends the extension, behind the local ones that it requires.  Those of a new database are everywhere. */
static List *
add_creations(List *creations, Oid extension)
{
	Creation *creation = palloc0(sizeof(Creation));
	ListCell *lc;

	check_stack_depth();
	creation->name = get_extension_name(extension);
	foreach (lc, creations)
	{
		if (strcmp(((Creation *) lfirst(lc))->name, creation->name) == 0)
			return creations;
	}
	if (!paxos_extension_can_be_replicated(extension) || paxos_extension_id(extension) != 0)
		return creations;
	(void) paxos_extension_look_up(creation->name, &creation->version, &creation->schema);
	foreach (lc, paxos_dependencies_of(&(ObjectAddress){ExtensionRelationId, extension, 0}))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (d->refclassid != ExtensionRelationId)
			continue;
		creations = add_creations(creations, d->refobjid);
		creation->required = lappend(creation->required, get_extension_name(d->refobjid));
	}
	return lappend(creations, creation);
}

static PaxosDdlOp
command_for(const Creation *creation)
{
	PaxosDdlOp op = {.kind = PAXOS_DDL_EXTENSION,
					 .flags = superuser() ? 0 : PAXOS_DDL_AS_OWNER,
					 .schema = creation->name,
					 .owner = GetUserNameFromId(GetUserId(), false)};
	ObjectAddress nsp = {NamespaceRelationId, get_namespace_oid(creation->schema, false), 0};
	int64 schema = paxos_object_id(nsp.classId, nsp.objectId);
	ListCell *lc;

	op.sql = psprintf("CREATE EXTENSION %s SCHEMA %s VERSION %s", quote_identifier(creation->name),
					  quote_identifier(creation->schema), quote_literal_cstr(creation->version));
	if (schema != 0)
		paxos_object_need(&op, schema);
	else
		paxos_ddl_add_option(&op, PAXOS_OPTION_SCHEMA_OWNER,
							 GetUserNameFromId(paxos_object_owner(&nsp), false));
	foreach (lc, creation->required)
		paxos_extension_need(&op, get_extension_oid(lfirst(lc), false));
	return op;
}

static void
create(const Creation *creation, bool members_try)
{
	bool is_new = !OidIsValid(get_extension_oid(creation->name, true));
	PaxosDdlOp op;

	if (!OidIsValid(get_namespace_oid(creation->schema, true)))
		paxos_ddl_run_text(psprintf("CREATE SCHEMA %s", quote_identifier(creation->schema)));
	op = command_for(creation);
	if (members_try)
		paxos_ddl_ask_to_try(&op);
	paxos_extension_add_step(&op);
	if (!is_new)
		return;
	paxos_script_run_skipped();
	paxos_extension_adopt(get_extension_oid(creation->name, false), &op);
}

/* With IF NOT EXISTS, a local extension becomes replicated, provided that nothing but its script is needed to make it. */
static bool
only_gives_notice(const CreateExtensionStmt *stmt)
{
	Oid extension = get_extension_oid(stmt->extname, true);

	return OidIsValid(extension) &&
		   (paxos_extension_id(extension) != 0 || !paxos_extension_can_be_replicated(extension) ||
			paxos_extension_objection_to_adoption(extension, GetUserId()) != NULL);
}

static bool
attempt(PaxosUtility *u, void *arg)
{
	const CreateExtensionStmt *stmt = castNode(CreateExtensionStmt, u->pstmt->utilityStmt);
	List *volatile creations = NIL;
	volatile px_usec took_us;
	ListCell *lc;

	paxos_ddl_begin_statement(u, "CREATE EXTENSION");
	if (!only_gives_notice(stmt))
		paxos_lock_extension_name(stmt->extname);
	if (only_gives_notice(stmt))
	{
		paxos_utility_try(u);
		return true;
	}
	took_us = paxos_now_us();
	PAXOS_TRIAL();
	{
		paxos_extension_try(u);
		paxos_loadable_check_extensions();
		creations = add_creations(NIL, get_extension_oid(stmt->extname, false));
	}
	PAXOS_END_TRIAL();
	took_us = paxos_now_us() - took_us;
	paxos_ddl_continue_as_transaction();
	foreach (lc, creations)
		paxos_extension_ask_for_files(((Creation *) lfirst(lc))->name,
									  ((Creation *) lfirst(lc))->version);
	foreach (lc, creations)
		create(lfirst(lc), took_us < LONG_SCRIPT_US);
	return true;
}

bool
paxos_extension_creation_is_replicated(const Node *stmt)
{
	return IsA(stmt, CreateExtensionStmt) &&
		   strcmp(((const CreateExtensionStmt *) stmt)->extname, PAXOS_EXTENSION) != 0 &&
		   paxos_extension_here() && paxos_replicates_all_ddl() &&
		   paxos_database_replicates_all_kinds();
}

bool
paxos_extension_create(PaxosUtility *u)
{
	if (!paxos_extension_creation_is_replicated(u->pstmt->utilityStmt))
		return false;
	paxos_ddl_until_done(u, attempt, NULL);
	return true;
}

void
paxos_extension_create_here(PaxosUtility *u)
{
	const char *name = castNode(CreateExtensionStmt, u->pstmt->utilityStmt)->extname;
	bool is_meant_for_all = paxos_ddl_scope >= PAXOS_DDL_ALL && !creating_extension &&
							!OidIsValid(get_extension_oid(name, true)) && paxos_extension_here() &&
							paxos_member_here();

	if (!OidIsValid(get_extension_oid(name, true)) && paxos_extension_here() &&
		paxos_expects_all_nodes())
		paxos_refuse_one_node(
			"CREATE EXTENSION",
			paxos_database_replicates_all_kinds()
				? NULL
				: "Version 1.2 has replicated the database, and paxos_replicate_database() has not been called again.");
	paxos_utility_next(u);
	if (is_meant_for_all)
		ereport(WARNING,
				(errmsg("extension \"%s\" is created on this node only", name),
				 errhint("Create it on the other nodes before a consensus table uses it.")));
}
