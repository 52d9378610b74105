/*
 * member_answer.c
 *	  A member's answers to the check that precedes DDL (ddl/origin/members.c).
 *
 * Each function returns what this node lacks, or null.  What the log decides, such as whether a consensus table exists, is
 * never an objection.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_type.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "acceptor/caller.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "command/command.h"
#include "ddl/bindings/binding.h"
#include "ddl/origin/check_connection.h"
#include "session/wait.h"
#include "tables/extension_member.h"
#include "tables/table.h"

/* The maximum of paxos.connect_timeout. */
#define MAX_PATIENCE_MS (60 * 1000)

PG_FUNCTION_INFO_V1(paxos_sql_caught_up);
PG_FUNCTION_INFO_V1(paxos_sql_check_statement);
PG_FUNCTION_INFO_V1(paxos_sql_check_roles);
PG_FUNCTION_INFO_V1(paxos_sql_check_function);
PG_FUNCTION_INFO_V1(paxos_sql_check_extensions);

/* Was the table created to become a consensus table?  Then it is dropped when one of its name arrives (convert/access_method.c). */
static bool
makes_way(Oid relid)
{
	Relation rel;
	SysScanDesc scan;
	HeapTuple tuple;
	bool found = false;

	if (pg_atomic_read_u32(&paxos_shared->becoming) == 0)
		return false;
	rel = table_open(paxos_internal_relid("becoming"), AccessShareLock);
	scan = systable_beginscan(rel, InvalidOid, false, NULL, 0, NULL);
	while (!found && HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		bool isnull;
		Datum of = heap_getattr(tuple, get_attnum(RelationGetRelid(rel), "relid"),
								RelationGetDescr(rel), &isnull);
		Datum made = heap_getattr(tuple, get_attnum(RelationGetRelid(rel), "made"),
								  RelationGetDescr(rel), &isnull);

		found = DatumGetObjectId(of) == relid && DatumGetBool(made);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return found;
}

/* Does a local relation have the name?  The lookup is repeated, because the learner can create or drop one in the middle of it. */
static bool
relation_in_the_way(const char *name, Oid nsp)
{
	for (int i = 0; i < 2; i++)
	{
		Oid relid = get_relname_relid(name, nsp);

		if (!OidIsValid(relid) || paxos_ddl_is_known(relid) || makes_way(relid) ||
			get_rel_relkind(relid) == '\0')
			return false;
		AcceptInvalidationMessages();
	}
	return true;
}

/* Does a local type have the name that a table's row type needs?  Relations are checked separately, and an array type would be renamed. */
static bool
type_in_the_way(const char *name, Oid nsp)
{
	Oid type = GetSysCacheOid2(TYPENAMENSP, Anum_pg_type_oid, CStringGetDatum(name),
							   ObjectIdGetDatum(nsp));
	Oid element;

	if (!OidIsValid(type) || OidIsValid(get_typ_typrelid(type)))
		return false;
	element = get_element_type(type);
	return !OidIsValid(element) || get_array_type(element) != type;
}

/* What this node lacks to create a table (table_id 0) or an index of that table, or NULL.  The checks are the learner's, in its order. */
static char *
lack_here(char *schema, char *owner, int64 table_id, char **names, int n_names)
{
	Oid role;
	Oid nsp;

	if (table_id == 0)
	{
		nsp = get_namespace_oid(schema, true);
		if (!OidIsValid(nsp))
			return psprintf("schema \"%s\" does not exist", schema);
	}
	else
	{
		/* Whether the table exists is decided at the slot. */
		Oid table = paxos_table_relid(table_id);

		nsp = OidIsValid(table) ? get_rel_namespace(table) : InvalidOid;
		if (!OidIsValid(nsp))
			return NULL;
		schema = get_namespace_name(nsp);
		if (schema == NULL)
			return NULL;
	}

	role =
		strcmp(owner, PAXOS_DDL_SUPERUSER) == 0 ? BOOTSTRAP_SUPERUSERID : get_role_oid(owner, true);
	if (!OidIsValid(role))
		return psprintf("role \"%s\" does not exist", owner);
	if (PaxosSchemaAclCheck(nsp, role, ACL_USAGE) != ACLCHECK_OK)
		return psprintf("role \"%s\" has no USAGE privilege on schema \"%s\"", owner, schema);
	if (PaxosSchemaAclCheck(nsp, role, ACL_CREATE) != ACLCHECK_OK)
		return psprintf("role \"%s\" has no CREATE privilege on schema \"%s\"", owner, schema);

	for (int i = 0; i < n_names; i++)
	{
		if (relation_in_the_way(names[i], nsp))
			return psprintf("relation \"%s\" already exists in schema \"%s\" on that node",
							names[i], schema);
	}
	if (table_id == 0 && type_in_the_way(names[0], nsp))
		return psprintf("type \"%s\" already exists in schema \"%s\" on that node", names[0],
						schema);
	return NULL;
}

/* paxos.caught_up(cluster, version, sender, applied, patience_ms): does this node apply that slot within that time? */
Datum
paxos_sql_caught_up(PG_FUNCTION_ARGS)
{
	px_usec began = paxos_now_us();
	px_slot applied;
	int32 patience_ms;

	(void) paxos_peer_check(fcinfo, NULL);
	applied = paxos_arg_u64(fcinfo, 3, "applied");
	if (PG_ARGISNULL(4))
		ereport(ERROR,
				(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("patience_ms must not be null")));
	patience_ms = PG_GETARG_INT32(4);
	if (patience_ms < 0 || patience_ms > MAX_PATIENCE_MS)
		ereport(ERROR, (errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
						errmsg("patience_ms must be between 0 and %d", MAX_PATIENCE_MS)));

	paxos_check_connection_serve();

	/* a witness is never asked: it lacks everything, and needs nothing */
	PG_RETURN_BOOL(!paxos_witness &&
				   paxos_applied_in_time(applied, began + (px_usec) patience_ms * 1000));
}

/*
 * paxos.check_statement(cluster, version, sender, schema, owner, table_id, names):
 * what this node lacks to create a table (table_id null; names are its own and
 * those of its keys' indexes) or an index of table table_id (names is its name;
 * its schema is the table's, whatever it is called here).  Null: nothing.
 */
Datum
paxos_sql_check_statement(PG_FUNCTION_ARGS)
{
	int64 table_id = PG_ARGISNULL(5) ? 0 : PG_GETARG_INT64(5);
	ArrayType *array;
	Datum *values;
	bool *nulls;
	char **names;
	int n_names;
	char *lack;

	(void) paxos_peer_check(fcinfo, NULL);
	if (PG_ARGISNULL(3) || PG_ARGISNULL(4) || PG_ARGISNULL(6))
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
						errmsg("schema, owner and names must not be null")));
	array = PG_GETARG_ARRAYTYPE_P(6);

	/* A statement on an existing table may need the privileges without taking a name. */
	if (ARR_NDIM(array) > 1 || (ARR_NDIM(array) == 0 && table_id == 0) ||
		array_contains_nulls(array))
		ereport(ERROR, (errcode(ERRCODE_ARRAY_SUBSCRIPT_ERROR),
						errmsg("names must be a one-dimensional array without nulls")));
	deconstruct_array(array, TEXTOID, -1, false, TYPALIGN_INT, &values, &nulls, &n_names);
	names = palloc_array(char *, n_names);
	for (int i = 0; i < n_names; i++)
		names[i] = TextDatumGetCString(values[i]);

	lack = lack_here(text_to_cstring(PG_GETARG_TEXT_PP(3)), text_to_cstring(PG_GETARG_TEXT_PP(4)),
					 table_id, names, n_names);
	if (lack == NULL)
		PG_RETURN_NULL();
	PG_RETURN_TEXT_P(cstring_to_text(lack));
}

/* paxos.check_function(cluster, version, sender, function, schema, owner): the same for a function.  With a schema, it can be created. */
Datum
paxos_sql_check_function(PG_FUNCTION_ARGS)
{
	LOCAL_FCINFO(find, 1);
	char *function;
	Datum found;
	Oid save_user;
	int save_context;

	(void) paxos_peer_check(fcinfo, NULL);
	if (PG_ARGISNULL(3))
		ereport(ERROR,
				(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("function must not be null")));
	function = text_to_cstring(PG_GETARG_TEXT_PP(3));
	InitFunctionCallInfoData(*find, NULL, 1, InvalidOid, NULL, NULL);
	find->args[0].value = PG_GETARG_DATUM(3);
	find->args[0].isnull = false;

	/* As a superuser, like the learner.  An error for lack of USAGE on a schema would count as no objection. */
	GetUserIdAndSecContext(&save_user, &save_context);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, save_context | SECURITY_RESTRICTED_OPERATION);
	found = to_regprocedure(find); /* null if there is none */
	SetUserIdAndSecContext(save_user, save_context);
	if (!find->isnull)
	{
		ObjectAddress object;
		char *lack = NULL;

		/* It is asked for triggers only. */
		ObjectAddressSet(object, ProcedureRelationId, DatumGetObjectId(found));
		if (get_func_rettype(object.objectId) != TRIGGEROID)
			lack = psprintf("function %s of that node does not return type trigger", function);
		else if (!PG_ARGISNULL(5))
			lack = paxos_binding_trigger_objection(object.objectId,
												   text_to_cstring(PG_GETARG_TEXT_PP(5)));
		if (lack == NULL)
			PG_RETURN_NULL();
		PG_RETURN_TEXT_P(cstring_to_text(lack));
	}
	if (!PG_ARGISNULL(4) && !PG_ARGISNULL(5))
	{
		char *schema = text_to_cstring(PG_GETARG_TEXT_PP(4));
		char *owner = text_to_cstring(PG_GETARG_TEXT_PP(5));

		if (!OidIsValid(get_namespace_oid(schema, true)))
			PG_RETURN_TEXT_P(cstring_to_text(psprintf("schema \"%s\" does not exist", schema)));
		if (!OidIsValid(get_role_oid(owner, true)))
			PG_RETURN_TEXT_P(cstring_to_text(psprintf("role \"%s\" does not exist", owner)));
		PG_RETURN_NULL();
	}
	PG_RETURN_TEXT_P(cstring_to_text(psprintf("function %s does not exist", function)));
}

/* paxos.check_roles(cluster, version, sender, roles): which of them this node lacks. */
Datum
paxos_sql_check_roles(PG_FUNCTION_ARGS)
{
	Datum *values;
	int n;

	(void) paxos_peer_check(fcinfo, NULL);
	if (PG_ARGISNULL(3) || array_contains_nulls(PG_GETARG_ARRAYTYPE_P(3)))
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("roles must not be null")));
	deconstruct_array(PG_GETARG_ARRAYTYPE_P(3), TEXTOID, -1, false, TYPALIGN_INT, &values, NULL,
					  &n);
	for (int i = 0; i < n; i++)
	{
		char *role = TextDatumGetCString(values[i]);

		if (!OidIsValid(get_role_oid(role, true)))
			PG_RETURN_TEXT_P(cstring_to_text(psprintf("role \"%s\" does not exist", role)));
	}
	PG_RETURN_NULL();
}

/* paxos.check_extensions(cluster, version, sender, extensions) */
Datum
paxos_sql_check_extensions(PG_FUNCTION_ARGS)
{
	ArrayType *array;
	Datum *values;
	int n;

	(void) paxos_peer_check(fcinfo, NULL);
	if (PG_ARGISNULL(3))
		ereport(ERROR,
				(errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED), errmsg("extensions must not be null")));
	array = PG_GETARG_ARRAYTYPE_P(3);
	if (ARR_NDIM(array) != 1 || array_contains_nulls(array) ||
		ArrayGetNItems(1, ARR_DIMS(array)) % 3 != 0)
		ereport(ERROR, (errcode(ERRCODE_ARRAY_SUBSCRIPT_ERROR),
						errmsg("extensions must be a one-dimensional array of names, versions and "
							   "schemas")));
	deconstruct_array(array, TEXTOID, -1, false, TYPALIGN_INT, &values, NULL, &n);
	for (int i = 0; i < n; i += 3)
	{
		char *name = TextDatumGetCString(values[i]);
		char *wanted_version = TextDatumGetCString(values[i + 1]);
		char *wanted_schema = TextDatumGetCString(values[i + 2]);
		char *version;
		char *schema;
		char *lack = NULL;

		if (!paxos_extension_look_up(name, &version, &schema) || schema == NULL)
			lack = psprintf("extension \"%s\" does not exist", name);
		else if (strcmp(paxos_extension_compared_version(name, version), wanted_version) != 0)
			lack = psprintf("extension \"%s\" has version %s there, and %s here", name, version,
							wanted_version);
		else if (strcmp(schema, wanted_schema) != 0)
			lack = psprintf("extension \"%s\" is in schema \"%s\" there, and in \"%s\" here", name,
							schema, wanted_schema);
		if (lack != NULL)
			PG_RETURN_TEXT_P(cstring_to_text(lack));
	}
	PG_RETURN_NULL();
}
