/*
 * members.c
 *	  Before a statement is sent, the other members are asked whether they can execute it.
 *
 * Roles, schemas, grants and ordinary relations can be local.  A slot that needs a schema which only one node has stops every
 * other learner until somebody creates it there (protocol.md § 6).  So any user could stop the cluster by accident.  This file
 * has the questions, ddl/origin/check_connection.c sends them, and ddl/trial/member_answer.c answers.
 *
 * Correctness does not depend on the answers.  An object can be dropped before the slot, and a member that is down is not asked,
 * because a minority must not block DDL.  If it lacks something, only its own learner is stuck.
 *
 * No member sees what the asking transaction has done, such as a new schema or a GRANT.  Neither does another backend of
 * this node.  So an objection to a definition does not count if that backend has it, too: the statement has passed its
 * trial here, and what has removed the objection here will remove it there.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_type.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "acceptor/configuration.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/shmem.h"
#include "command/command.h"
#include "ddl/apply/target_schema.h"
#include "ddl/bindings/binding.h"
#include "ddl/origin/check_connection.h"
#include "ddl/origin/members.h"
#include "ddl/origin/transaction.h"
#include "extensions/record.h"
#include "gate/function_objects.h"
#include "replicated/database.h"
#include "roles/origin.h"
#include "roles/replicated.h"
#include "tables/extension_member.h"
#include "tables/number.h"
#include "tables/object.h"
#include "tables/table.h"
#include "writeset/capture.h"

bool paxos_ddl_asks_members = true;

static char *
names_as_text(List *names)
{
	Datum *values = palloc_array(Datum, list_length(names));
	ListCell *lc;
	int n = 0;

	foreach (lc, names)
		values[n++] = CStringGetTextDatum((char *) lfirst(lc));
	return OidOutputFunctionCall(
		F_ARRAY_OUT, PointerGetDatum(construct_array(values, n, TEXTOID, -1, false, TYPALIGN_INT)));
}

char *
paxos_ddl_first_answer(const char *query, const char *argument)
{
	List *members = paxos_node_members();
	const char *params[4] = {[3] = argument};
	char **answers = paxos_check_connection_ask(members, false, query, params, lengthof(params));

	for (int i = 0; i < list_length(members); i++)
	{
		if (answers[i] != NULL)
			return psprintf("node \"%s\": %s", ((PaxosMember *) list_nth(members, i))->name,
							answers[i]);
	}
	return NULL;
}

char *
paxos_ddl_first_dissent(const char *query, const char *argument, bool *all_agree)
{
	List *members = paxos_node_members();
	const char *params[4] = {[3] = argument};
	char **answers = paxos_check_connection_ask(members, false, query, params, lengthof(params));

	*all_agree = true;
	for (int i = 0; i < list_length(members); i++)
	{
		PaxosMember *m = list_nth(members, i);

		if (m->node == paxos_shared->node_id ||
			(answers[i] != NULL && strcmp(answers[i], "t") == 0))
			continue;
		*all_agree = false;
		if (answers[i] != NULL)
			return m->name;
	}
	return NULL;
}

/* A local change can remove an objection here, too, but never reaches the others. */
static bool
has_only_replicated_ddl(void)
{
	const PaxosCapture *set = paxos_capture_current();

	return set != NULL && set->n_steps > 0 && !paxos_capture_local();
}

/* What this node answers outside of the current transaction, or NULL. */
static char *
own_answer(const List *members, const char *sql, const char **params, int n_params)
{
	ListCell *lc;

	foreach (lc, members)
	{
		if (((const PaxosMember *) lfirst(lc))->node == paxos_shared->node_id)
			return paxos_check_connection_ask(list_make1(lfirst(lc)), true, sql, params,
											  n_params)[0];
	}
	return NULL;
}

/* The members' answers, without the objections that earlier DDL of this transaction removes. */
static char **
lasting_answers_of(List *members, const char *sql, const char **params, int n_params)
{
	char **lacks = paxos_check_connection_ask(members, false, sql, params, n_params);
	bool any = false;
	char *own;

	for (int i = 0; i < list_length(members); i++)
		any |= lacks[i] != NULL;
	own = any && has_only_replicated_ddl() ? own_answer(members, sql, params, n_params) : NULL;
	for (int i = 0; own != NULL && i < list_length(members); i++)
	{
		if (lacks[i] != NULL && strcmp(lacks[i], own) == 0)
			lacks[i] = NULL;
	}
	return lacks;
}

/*
 * Returns true if no member objects.  With a hint, an objection is an error.  'was_tried': the statement has passed its trial
 * here, so this node has what the question is about.
 */
static bool
ask(const char *sql, const char **params, int n_params, const char *hint, bool was_tried)
{
	List *members = paxos_node_members();
	char *first_lack = NULL;
	char *first_name = NULL;
	StringInfoData more;
	char **lacks;

	if (!paxos_ddl_asks_members)
		return true;

	/* No other member has the local objects that this transaction has created. */
	if (paxos_ddl_in_transaction)
		paxos_writeset_check_local();
	lacks = was_tried ? lasting_answers_of(members, sql, params, n_params)
					  : paxos_check_connection_ask(members, false, sql, params, n_params);

	initStringInfo(&more);
	for (int i = 0; i < list_length(members); i++)
	{
		PaxosMember *m = list_nth(members, i);

		if (lacks[i] == NULL)
			continue;
		if (first_lack == NULL)
		{
			first_lack = lacks[i];
			first_name = m->name;
		}
		else
			appendStringInfo(&more, "\nNode \"%s\" cannot execute it either: %s.", m->name,
							 lacks[i]);
	}

	if (first_lack != NULL && hint != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("node \"%s\" could not execute the statement: %s", first_name, first_lack),
				 errdetail("Nothing has been sent.%s", more.data), errhint("%s", hint)));
	return first_lack == NULL;
}

static bool
ask_members(const char *sql, const char **params, int n_params, const char *hint)
{
	return ask(sql, params, n_params, hint, false);
}

static void
ask_about_tried(const char *sql, const char **params, int n_params, const char *hint)
{
	(void) ask(sql, params, n_params, hint, true);
}

/* An expression for the other node to evaluate, which takes the place of any other answer. */
static char *
schema_objection(const char *schema, const char *owner)
{
	ObjectAddress here;

	ObjectAddressSet(here, NamespaceRelationId,
					 schema == NULL ? InvalidOid : get_namespace_oid(schema, true));
	if (!OidIsValid(here.objectId))
		return "NULL";
	return paxos_binding_schema_query(schema, owner,
									  GetUserNameFromId(paxos_object_owner(&here), false));
}

/* The name by which other nodes know a replicated schema that this transaction may have renamed to 'name'. */
static const char *
committed_name(Oid nsp, const char *name)
{
	Relation catalog = table_open(NamespaceRelationId, AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple row;

	ScanKeyInit(&key, Anum_pg_namespace_oid, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(nsp));
	scan = systable_beginscan(catalog, NamespaceOidIndexId, true, SnapshotAny, 1, &key);
	while (HeapTupleIsValid(row = systable_getnext(scan)))
	{
		if (!TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data)) &&
			TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetRawXmax(row->t_data)))
			name = pstrdup(NameStr(((Form_pg_namespace) GETSTRUCT(row))->nspname));
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return name;
}

/* A statement's text names the schemas of all that it refers to. */
static bool
has_renamed_schema(void)
{
	Relation catalog = table_open(NamespaceRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(catalog, InvalidOid, false, NULL, 0, NULL);
	bool has = false;
	HeapTuple row;

	while (!has && HeapTupleIsValid(row = systable_getnext(scan)))
	{
		Form_pg_namespace form = (Form_pg_namespace) GETSTRUCT(row);

		has = TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data)) &&
			  namestrcmp(&form->nspname, committed_name(form->oid, NameStr(form->nspname))) != 0;
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	return has;
}

void
paxos_ddl_ask_members(const char *schema, const char *owner, int64 table_id, List *names)
{
	const char *params[7];
	Oid nsp = get_namespace_oid(schema, true);

	if (paxos_number_is_open(paxos_object_id(NamespaceRelationId, nsp)) ||
		paxos_needs_uncommitted_role("", owner))
		return; /* by this transaction, and nobody else has it */
	params[3] =
		paxos_object_id(NamespaceRelationId, nsp) != 0 ? committed_name(nsp, schema) : schema;
	params[4] = owner;
	params[5] = table_id == 0 ? NULL : psprintf(INT64_FORMAT, table_id);
	params[6] = names_as_text(names);
	ask_about_tried(
		psprintf("SELECT coalesce(%s, paxos.check_statement($1::pg_catalog.uuid, $2::int, $3::int, "
				 "$4, $5, $6::bigint, $7::text[]))",
				 schema_objection(table_id == 0 ? schema : NULL, owner)),
		params, lengthof(params),
		"Roles, schemas, grants and local relations are not replicated.  Create the missing "
		"object on that node, or rename the conflicting one.  With paxos.ddl = 'all', schemas "
		"are created on all nodes.");
}

bool
paxos_ddl_all_answer_true(const char *function)
{
	const char *params[3];

	return ask_members(
		psprintf("SELECT 'false' WHERE NOT paxos.%s($1::pg_catalog.uuid, $2::int, $3::int)",
				 function),
		params, lengthof(params), NULL);
}

void
paxos_ddl_ask_for_function(const char *function, const char *owner)
{
	const char *params[5];

	if (paxos_extensions_are_uncommitted()) /* it can be a member of one */
		return;
	if (paxos_needs_uncommitted_role("", owner))
		return;
	params[3] = function;
	params[4] = owner;
	(void) ask_members(
		"SELECT paxos.check_function($1::pg_catalog.uuid, $2::int, $3::int, $4, NULL, $5)", params,
		lengthof(params), "Create the function there, too, with the same body and owner.");
}

static const char *const local_object_hint =
	"Roles, privileges, languages, extensions and local objects must exist on every node.  "
	"Create the missing object on that node, or drop the conflicting one.";

void
paxos_ddl_ask_target_schemas(const PaxosDdlOp *op)
{
	char *objection = paxos_target_schemas_query(op);
	const char *params[3];

	if (objection != NULL)
		ask_about_tried(
			psprintf("SELECT %s FROM (SELECT $1::uuid, $2::int, $3::int) AS sender", objection),
			params, lengthof(params), local_object_hint);
}

/* Other nodes cannot try a statement that needs what this transaction has done.  Its schemas are checked nevertheless. */
void
paxos_ddl_ask_to_try(const PaxosDdlOp *op)
{
	PaxosCommand command = {0};
	const char *params[4];
	char *objection;
	Size len;
	char *bytes;
	char *hex;

	if (paxos_needs_uncommitted_role(op->sql, op->owner))
		return;
	if (paxos_ddl_needs_own(op) || paxos_extensions_are_uncommitted() ||
		(paxos_ddl_in_transaction && has_renamed_schema()))
	{
		paxos_ddl_ask_target_schemas(op);
		return;
	}
	objection = paxos_target_schemas_query(op);
	command.kind = PAXOS_COMMAND_DDL;
	command.u.ddl = *op;
	bytes = paxos_command_encode(&command, &len);
	hex = palloc(len * 2 + 3);
	hex[0] = '\\';
	hex[1] = 'x';
	hex[2 + hex_encode(bytes, len, hex + 2)] = '\0';
	params[3] = hex;
	ask_about_tried(
		psprintf(
			"SELECT coalesce(%s, paxos.try_statement($1::pg_catalog.uuid, $2::int, $3::int, $4::bytea))",
			objection != NULL ? objection : "NULL"),
		params, lengthof(params), local_object_hint);
}

void
paxos_ddl_ask_extensions(List *extensions)
{
	const char *params[4];

	/* Every node has a replicated one at the slot. */
	extensions = list_difference_oid(extensions, paxos_replicated_extensions());
	if (extensions == NIL)
		return;
	params[3] = names_as_text(paxos_extension_describe(extensions));
	(void) ask_members(
		"SELECT paxos.check_extensions($1::pg_catalog.uuid, $2::int, $3::int, $4::text[])", params,
		lengthof(params),
		"Create the extension on that node, with the same version and in the same schema.");
}

void
paxos_ddl_ask_collations(List *collations)
{
	List *names = NIL;
	ListCell *lc;

	foreach (lc, collations)
	{
		char *name = get_collation_name(lfirst_oid(lc));

		if (name != NULL)
			names = lappend(names, name);
	}
	if (names != NIL)
		paxos_ddl_ask_for_same(
			"SELECT min(format('collation \"%s\" does not exist', c)) FROM unnest($4::text[]) c"
			" WHERE to_regcollation(format('pg_catalog.%I', c)) IS NULL",
			names_as_text(names),
			"Install the locale on that node.  There, SET paxos.ddl = tables, and call "
			"pg_import_system_collations('pg_catalog').");
}

/*
 * An expression for the type's OID on another node.  to_regtype() would need USAGE on the schema, which the nodes' role
 * can lack.  The name of an array type can differ between nodes.
 */
static char *
type_query(Oid type)
{
	Oid element = get_element_type(type);
	bool is_array = OidIsValid(element) && get_array_type(element) == type;
	HeapTuple row = SearchSysCacheCopy1(TYPEOID, ObjectIdGetDatum(is_array ? element : type));
	Form_pg_type form;

	if (!HeapTupleIsValid(row))
		elog(ERROR, "cache lookup failed for type %u", type);
	form = (Form_pg_type) GETSTRUCT(row);
	return psprintf("(SELECT t.%s FROM pg_type t JOIN pg_namespace n ON n.oid = typnamespace"
					" WHERE nspname = %s AND typname = %s)",
					is_array ? "typarray" : "oid",
					quote_literal_cstr(paxos_schema_name(form->typnamespace)),
					quote_literal_cstr(NameStr(form->typname)));
}

/* Only a replicated database has another way to get a cast on all nodes than to create it on each. */
void
paxos_ddl_require_cast(const FormData_pg_cast *cast)
{
	if (paxos_database_replicated() && paxos_is_users_local_cast(cast))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("%s cannot be part of a replicated definition",
							   getObjectDescription(&(ObjectAddress){CastRelationId, cast->oid, 0},
													false)),
						errdetail("It is local to this node."), errhint(PAXOS_CAST_HINT)));
	if (paxos_extension_id(paxos_extension_of(CastRelationId, cast->oid)) != 0)
		return;
	if (paxos_extension_trusted(CastRelationId, cast->oid))
		paxos_ddl_ask_extensions(list_make1_oid(paxos_extension_of(CastRelationId, cast->oid)));
	paxos_ddl_ask(
		psprintf("SELECT $4::text WHERE NOT EXISTS (SELECT FROM pg_cast"
				 " WHERE (castsource, casttarget, castmethod, castcontext) = (%s, %s, '%c', '%c'))",
				 type_query(cast->castsource), type_query(cast->casttarget), cast->castmethod,
				 cast->castcontext),
		psprintf("the cast from %s to %s is missing or differs",
				 format_type_be_qualified(cast->castsource),
				 format_type_be_qualified(cast->casttarget)),
		"Create the cast on every node.");
}

void
paxos_ddl_ask_roles(List *roles)
{
	const char *params[4];
	List *committed = NIL;
	ListCell *lc;

	foreach (lc, roles)
	{
		if (paxos_replicated_role(lfirst(lc), NULL) == NULL ||
			!paxos_needs_uncommitted_role(lfirst(lc), NULL))
			committed = lappend(committed, lfirst(lc));
	}
	if (committed == NIL)
		return;
	params[3] = names_as_text(committed);
	(void) ask_members(
		"SELECT paxos.check_roles($1::pg_catalog.uuid, $2::int, $3::int, $4::text[])", params,
		lengthof(params),
		paxos_database_replicated()
			? "To replicate a local role, run ALTER ROLE on it here as a superuser."
			: "Roles are not replicated.  Create the role on that node.");
}

void
paxos_ddl_ask_namesakes(List *roles)
{
	const char *params[4];

	params[3] = names_as_text(roles);
	(void) ask_members(
		"SELECT min(format('role \"%s\" is a superuser there, and not here', rolname))"
		" FROM (SELECT $1::uuid, $2::int, $3::int) AS sender, pg_roles"
		" WHERE rolsuper AND rolname = ANY ($4::name[])",
		params, lengthof(params),
		"Give the role the same attributes on all nodes, or issue the statement as a superuser.");
}

static void
ask_query(const char *query, const char *argument, const char *hint, bool was_tried)
{
	const char *params[4];

	params[3] = argument;
	(void) ask(psprintf("SELECT (%s) FROM (SELECT $1::uuid, $2::int, $3::int) AS sender", query),
			   params, lengthof(params), hint, was_tried);
}

void
paxos_ddl_ask(const char *query, const char *argument, const char *hint)
{
	ask_query(query, argument, hint, false);
}

void
paxos_ddl_ask_for_same(const char *query, const char *argument, const char *hint)
{
	ask_query(query, argument, hint, true);
}
