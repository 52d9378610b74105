/*
 * functions.c
 *	  The functions of triggers in a snapshot.
 *
 * Such a function can be local if its trigger is older than version 1.5.  Its owner can then rename or alter it at any time, and nothing checks the result.
 *
 * A superuser creates it on the receiver, and then gives it away.  So both statements must have the same name in
 * them, even if it is renamed meanwhile.
 *
 * PostgreSQL accepts functions whose text it cannot write, or read again: one with COST Infinity, for example.  That
 * must not keep nodes from joining.  The receiver then creates a placeholder, which rejects what fires the trigger.  It does
 * so also for an ordinary role's function in another language than PL/pgSQL, whose validator might run its code.
 *
 * Its name can also be that of a replicated function whose arguments all have defaults, which makes calls of that one
 * ambiguous.  So it has another name while the receiver creates the triggers and other late parts of tables.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "commands/proclang.h"
#include "miscadmin.h"
#include "parser/parse_func.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgrprotos.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/varlena.h"

#include "base/catalog_scan.h"
#include "base/error.h"
#include "ddl/apply/placeholder.h"
#include "ddl/apply/target_schema.h"
#include "ddl/bindings/binding.h"
#include "ddl/deparse/function.h"
#include "ddl/deparse/query.h"
#include "ddl/trial/scratch_name.h"
#include "snapshot/functions.h"
#include "snapshot/serve.h"
#include "tables/object.h"

#define CREATE "CREATE OR REPLACE FUNCTION "
#define COPY_IF_MISSING "BEGIN IF to_regprocedure("

static char *
definition_of(Form_pg_proc form, const char *name)
{
	char *head = psprintf(CREATE "%s\n RETURNS %strigger\n LANGUAGE plpgsql\n", name,
						  form->proretset ? "SETOF " : "");
	char *definition = paxos_function_definition(form->oid);

	if (strncmp(definition, head, strlen(head)) != 0)
		paxos_serve_concurrent_ddl(ERROR);

	/* See paxos_ddl_only_create(). */
	return psprintf("CREATE FUNCTION %s", definition + strlen(CREATE));
}

static char *
execute(const char *sql)
{
	return psprintf("EXECUTE %s;", quote_literal_cstr(sql));
}

static char *
create_placeholder(const char *name)
{
	return psprintf("%s RAISE WARNING USING MESSAGE = %s, HINT = %s;",
					execute(paxos_placeholder_function_sql(name)),
					quote_literal_cstr(psprintf(PAXOS_NOT_COPIED, name)),
					quote_literal_cstr(PAXOS_NOT_COPIED_HINT));
}

static bool
public_may_execute(Oid function)
{
	return DatumGetBool(DirectFunctionCall3(
		has_function_privilege_name_id, DirectFunctionCall1(namein, CStringGetDatum("public")),
		ObjectIdGetDatum(function), CStringGetTextDatum("EXECUTE")));
}

/* The superuser who has created the function may have default privileges. */
static char *
revoke_from_others(const char *name)
{
	return psprintf("DECLARE other regrole; BEGIN FOR other IN SELECT DISTINCT a.grantee"
					" FROM pg_proc p, aclexplode(p.proacl) a WHERE p.oid = to_regprocedure(%s)"
					" AND a.grantee <> 0 AND a.grantee <> p.proowner"
					" LOOP EXECUTE %s || other::text; END LOOP; END;",
					quote_literal_cstr(name),
					quote_literal_cstr(psprintf("REVOKE ALL ON FUNCTION %s FROM ", name)));
}

/* An expression for the receiver.  It has locked the placeholders that it has just created (ddl/apply/placeholder.c). */
static char *
closed_schema_query(const char *schema, const char *owner, const char *schema_owner)
{
	return psprintf(
		"(SELECT format('role \"%%s\" has no CREATE privilege on schema \"%%s\" of this node', rolname, nspname)"
		" FROM pg_namespace n, pg_roles r WHERE nspname = %s AND rolname = %s AND pg_get_userbyid(nspowner) <> %s"
		" AND r.oid <> nspowner AND NOT has_schema_privilege(r.oid, n.oid, 'CREATE')"
		" AND NOT EXISTS (SELECT FROM pg_proc WHERE pronamespace = n.oid AND proowner = r.oid)"
		" AND NOT EXISTS (SELECT FROM pg_type WHERE typnamespace = n.oid AND typowner = r.oid)"
		" AND NOT EXISTS (SELECT FROM pg_locks WHERE (classid, objid, pid, mode) = (n.tableoid, n.oid, pg_backend_pid(), 'AccessExclusiveLock')))",
		quote_literal_cstr(schema), quote_literal_cstr(owner), quote_literal_cstr(schema_owner));
}

/* The receiver's schema of that name can be another role's.  The rules are those of tables (snapshot/local_schemas.c). */
static char *
check_schema(Form_pg_proc form, const char *schema)
{
	Oid role = paxos_object_owner(&(ObjectAddress){NamespaceRelationId, form->pronamespace, 0});
	const char *owner = GetUserNameFromId(form->proowner, false);
	const char *schema_owner = GetUserNameFromId(role, false);

	return psprintf(
		"DECLARE objection text := coalesce(%s, %s); BEGIN IF objection IS NOT NULL THEN"
		" RAISE object_not_in_prerequisite_state USING MESSAGE = objection,"
		" HINT = 'Drop or rename it, or give it the owner that it has on the other nodes.';"
		" END IF; END;",
		paxos_binding_schema_query(schema, owner, schema_owner),
		paxos_owner_is_superuser(role) ? "NULL" : closed_schema_query(schema, owner, schema_owner));
}

/* Troubles of the receiver, such as a timeout, are not caught.  They end with another attempt. */
char *
paxos_trigger_function_describe(Oid function)
{
	int nest_level = paxos_deparse_begin();
	HeapTuple row = SearchSysCacheCopy1(PROCOID, ObjectIdGetDatum(function));
	Form_pg_proc form;
	StringInfoData body;
	char *schema;
	char *name;

	form = row != NULL ? (Form_pg_proc) GETSTRUCT(row) : NULL;
	schema = form != NULL ? get_namespace_name(form->pronamespace) : NULL;
	if (schema == NULL)
		paxos_serve_concurrent_ddl(ERROR);
	name = psprintf("%s()", quote_qualified_identifier(schema, NameStr(form->proname)));

	initStringInfo(&body);
	appendStringInfo(&body, COPY_IF_MISSING "%s) IS NULL THEN ", quote_literal_cstr(name));
	appendStringInfoString(&body, check_schema(form, schema));
	if (form->prolang != get_language_oid("plpgsql", true) ||
		paxos_function_has_malformed_list(row))
		appendStringInfoString(&body, create_placeholder(name));
	else
		appendStringInfo(
			&body,
			"BEGIN %s EXCEPTION WHEN duplicate_function THEN RAISE; WHEN syntax_error_or_access_rule_violation"
			" OR data_exception OR invalid_transaction_state OR feature_not_supported"
			" THEN %s END;",
			execute(definition_of(form, name)), create_placeholder(name));
	appendStringInfoString(
		&body, execute(psprintf("ALTER FUNCTION %s OWNER TO %s", name,
								quote_identifier(GetUserNameFromId(form->proowner, false)))));
	appendStringInfoString(&body, revoke_from_others(name));
	if (!public_may_execute(function))
		appendStringInfoString(&body,
							   execute(psprintf("REVOKE ALL ON FUNCTION %s FROM PUBLIC", name)));
	appendStringInfoString(&body, " END IF; END");
	AtEOXact_GUC(true, nest_level);
	return psprintf("DO %s", quote_literal_cstr(body.data));
}

/* ---- the receiver ---- */

typedef struct Hidden
{
	Oid function;
	List *name; /* with its schema */
	char *scratch;
} Hidden;

bool
paxos_copies_trigger_function(const Node *stmt)
{
	return IsA(stmt, DoStmt) &&
		   strncmp(defGetString(linitial_node(DefElem, ((const DoStmt *) stmt)->args)),
				   COPY_IF_MISSING, strlen(COPY_IF_MISSING)) == 0;
}

static void
set_name(Oid function, const char *name)
{
	if (!paxos_object_set(ProcedureRelationId, function, Anum_pg_proc_proname,
						  DirectFunctionCall1(namein, CStringGetDatum(name)), true))
		paxos_object_is_gone();
	CommandCounterIncrement();
}

List *
paxos_trigger_function_hide(List *hidden, const CreateTrigStmt *stmt)
{
	FuncCandidateList call = FuncnameGetCandidates(stmt->funcname, 0, NIL, true, true, false, true);
	Oid function = LookupFuncName(stmt->funcname, 0, NULL, true);
	Hidden *entry;

	if (call == NULL || OidIsValid(call->oid) || !OidIsValid(function) ||
		list_length(stmt->funcname) != 2)
		return hidden;
	entry = palloc(sizeof(Hidden));
	*entry = (Hidden){function, stmt->funcname, paxos_scratch_name(psprintf("%u", function))};
	set_name(function, entry->scratch);
	return lappend(hidden, entry);
}

bool
paxos_trigger_function_redirect(const List *hidden, CreateTrigStmt *stmt)
{
	ListCell *lc;

	foreach (lc, hidden)
	{
		const Hidden *entry = lfirst(lc);

		if (equal(entry->name, stmt->funcname))
		{
			llast(stmt->funcname) = makeString(entry->scratch);
			return true;
		}
	}
	return false;
}

void
paxos_trigger_functions_show(const List *hidden)
{
	ListCell *lc;

	foreach (lc, hidden)
	{
		const Hidden *entry = lfirst(lc);

		set_name(entry->function, strVal(llast(entry->name)));
	}
}
