/*
 * call_privileges.c
 *	  Everybody may execute the functions that replace built-in ones.
 *
 * Who may call setval(), pg_notify() or an advisory lock function depends on the privileges of that
 * function alone (base/builtin_call.c).  But the executor also checks the replacement, and cannot be
 * told not to.  REVOKE ... ON ALL FUNCTIONS IN SCHEMA paxos would therefore disable functions of
 * pg_catalog, so its effect on the replacements is reverted.  The same holds for the replacement of xmin.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "parser/parser.h"
#include "utils/acl.h"
#include "utils/regproc.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/stand_aside.h"
#include "guard/call_privileges.h"
#include "tables/table.h"

static const struct
{
	const char *name;
	int n_types;
	Oid types[4];
} replacements[] = {{"setval", 3, {REGCLASSOID, INT8OID, BOOLOID}},
					{"nextval", 1, {REGCLASSOID}},
					{"currval", 1, {REGCLASSOID}},
					{"lastval", 0, {InvalidOid}},
					{"sequence_last_value", 1, {REGCLASSOID}},
					{"sequence_data", 1, {REGCLASSOID}},
					{"pg_notify", 2, {TEXTOID, TEXTOID}},
					{"emit_message", 4, {BOOLOID, TEXTOID, TEXTOID, BOOLOID}},
					{"emit_message", 4, {BOOLOID, TEXTOID, BYTEAOID, BOOLOID}},
					{"publication_tables_15", 1, {TEXTOID}},
					{"publication_tables", 1, {TEXTARRAYOID}},
					{"advisory_lock", 2, {INT8OID, OIDOID}},
					{"advisory_try", 2, {INT8OID, OIDOID}},
					{"advisory_lock_pair", 3, {INT4OID, INT4OID, OIDOID}},
					{"advisory_try_pair", 3, {INT4OID, INT4OID, OIDOID}},
					{"row_version", 1, {RECORDOID}}};

static bool
is_owner(Oid function)
{
	HeapTuple tuple = SearchSysCache1(PROCOID, ObjectIdGetDatum(function));
	Oid owner;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for function %u", function);
	owner = ((Form_pg_proc) GETSTRUCT(tuple))->proowner;
	ReleaseSysCache(tuple);
	return has_privs_of_role(GetUserId(), owner);
}

static void
grant_to_public(Oid function)
{
	char *name = format_procedure_qualified(function);
	List *parsed =
		raw_parser(psprintf("GRANT EXECUTE ON FUNCTION %s TO PUBLIC", name), RAW_PARSE_DEFAULT);

	ExecuteGrantStmt(castNode(GrantStmt, linitial_node(RawStmt, parsed)->stmt));
	ereport(
		NOTICE,
		(errmsg("function %s remains executable by PUBLIC", name),
		 errdetail(
			 "It runs in place of a built-in function or a system column, and checks the privileges on that."),
		 errhint(
			 "Revoke EXECUTE on the function in schema pg_catalog, or SELECT on the table, instead.")));
}

bool
paxos_revokes_from_functions(Node *statement)
{
	const GrantStmt *grant = (GrantStmt *) statement;

	return IsA(statement, GrantStmt) && !grant->is_grant &&
		   (grant->objtype == OBJECT_FUNCTION || grant->objtype == OBJECT_ROUTINE);
}

void
paxos_replaced_keep_grants(void)
{
	if (!paxos_extension_here())
		return;
	CommandCounterIncrement();
	for (int i = 0; i < lengthof(replacements); i++)
	{
		Oid function = paxos_internal_function(replacements[i].name, replacements[i].n_types,
											   replacements[i].types);

		if (OidIsValid(function) && PaxosFunctionAclCheck(function, ACL_ID_PUBLIC) != ACLCHECK_OK &&
			is_owner(function))
			grant_to_public(function);
	}
}
