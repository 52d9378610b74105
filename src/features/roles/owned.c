/*
 * owned.c
 *	  DROP OWNED and REASSIGN OWNED in a replicated database.
 *
 * What a role owns differs between nodes, so the statement cannot be sent.  It is tried first, which raises
 * PostgreSQL's errors and notices, also those of RESTRICT.  Each replicated object then gets a statement of its
 * own, as the same user and in the same transaction, which is replicated like any other.  At last the
 * statement itself runs, and finds only local objects.  The dispatcher rejects it if it finds another.
 *
 * Not its business: the database's owner and privileges, and memberships (roles/origin.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/dependency.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_class.h"
#include "catalog/pg_default_acl.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_foreign_data_wrapper.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_language.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_shdepend.h"
#include "catalog/pg_statistic_ext.h"
#include "catalog/pg_type.h"
#include "catalog/pg_user_mapping.h"
#include "commands/extension.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parser.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/catalog_scan.h"
#include "base/own_objects.h"
#include "base/settings.h"
#include "base/trial.h"
#include "ddl/deparse/catalog.h"
#include "ddl/deparse/query.h"
#include "ddl/origin/events.h"
#include "ddl/origin/local_alter.h"
#include "extensions/apply.h"
#include "extensions/reassign.h"
#include "extensions/record.h"
#include "privileges/built_in.h"
#include "privileges/grant.h"
#include "replicated/one_node.h"
#include "roles/owned.h"
#include "tables/object.h"
#include "tables/owned_sequences.h"
#include "tables/restriction.h"
#include "tables/table.h"

/* Of a replicated extension.  The sequence of a column has the owner of its table. */
static bool
is_local_member(const FormData_pg_shdepend *d)
{
	Oid table;
	int32 column;

	return OidIsValid(paxos_replicated_extension_of(&(ObjectAddress){d->classid, d->objid, 0})) &&
		   !(d->deptype == SHARED_DEPENDENCY_OWNER && d->classid == RelationRelationId &&
			 get_rel_relkind(d->objid) == RELKIND_SEQUENCE &&
			 (sequenceIsOwned(d->objid, DEPENDENCY_AUTO, &table, &column) ||
			  sequenceIsOwned(d->objid, DEPENDENCY_INTERNAL, &table, &column)));
}

static bool
is_replicated(const FormData_pg_shdepend *d)
{
	if (d->classid == PolicyRelationId)
		return OidIsValid(paxos_policy_table(d->objid));
	if (paxos_is_built_in(&(ObjectAddress){d->classid, d->objid, 0}))
		return d->deptype == SHARED_DEPENDENCY_ACL ||
			   (d->objid < FirstNormalObjectId && d->classid != ExtensionRelationId);
	if (d->classid == ExtensionRelationId)
		return d->objid != get_extension_oid(PAXOS_EXTENSION, true);

	/* The sequence of a column has its own privileges, but the owner of its table. */
	if (d->classid == RelationRelationId && OidIsValid(paxos_consensus_owner(d->objid)))
		return d->deptype != SHARED_DEPENDENCY_OWNER || paxos_consensus_owner(d->objid) == d->objid;
	if (d->classid == RelationRelationId && OidIsValid(paxos_sequence_object_table(d->objid)))
		return d->deptype != SHARED_DEPENDENCY_OWNER;
	return paxos_object_id(d->classid, d->objid) != 0 || is_local_member(d);
}

static bool
is_recorded(Relation shdepend, const FormData_pg_shdepend *d)
{
	ScanKeyData key[3];
	SysScanDesc scan;
	HeapTuple tuple;
	bool found = false;

	ScanKeyInit(&key[0], Anum_pg_shdepend_dbid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(d->dbid));
	ScanKeyInit(&key[1], Anum_pg_shdepend_classid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(d->classid));
	ScanKeyInit(&key[2], Anum_pg_shdepend_objid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(d->objid));
	scan = systable_beginscan(shdepend, SharedDependDependerIndexId, true, NULL, 3, key);
	while (!found && HeapTupleIsValid(tuple = systable_getnext(scan)))
		found = ((Form_pg_shdepend) GETSTRUCT(tuple))->refobjid == d->refobjid &&
				((Form_pg_shdepend) GETSTRUCT(tuple))->deptype == d->deptype;
	systable_endscan(scan);
	return found;
}

/*
 * The statement for an object names it, and the owner of a schema could give that name to another role's object.  So the
 * object and its schema are locked first.  Returns false if it no longer depends on the role.
 */
static bool
lock_dependent(Relation shdepend, const FormData_pg_shdepend *d)
{
	ObjectAddress object = {d->classid, d->objid, 0};

	if (d->classid == PolicyRelationId)
		ObjectAddressSet(object, RelationRelationId, paxos_policy_table(d->objid));
	if (object.classId == RelationRelationId)
		LockRelationOid(object.objectId, AccessShareLock);
	else
		LockDatabaseObject(object.classId, object.objectId, 0, AccessShareLock);
	InvalidateCatalogSnapshot();
	if (!is_recorded(shdepend, d))
		return false;
	if (object.classId != DefaultAclRelationId)
		paxos_schema_keep_name(paxos_object_schema(&object));
	return true;
}

/* Copies of the role's rows in pg_shdepend, as far as they are of this kind and about replicated objects.  Locks those. */
static List *
dependents_of(Oid role, SharedDependencyType kind)
{
	Relation rel = table_open(SharedDependRelationId, AccessShareLock);
	List *found = NIL;
	ListCell *lc;

	foreach (lc, paxos_scan_role_dependents(role, (char) kind))
	{
		Form_pg_shdepend d = lfirst(lc);

		if (!is_replicated(d) || !lock_dependent(rel, d))
			continue;

		/* A new owner needs the CREATE privilege on the schema, so that comes first. */
		found = d->classid == NamespaceRelationId ? lcons(d, found) : lappend(found, d);
	}
	table_close(rel, AccessShareLock);
	return found;
}

/* NULL if the object has gone.  Its lock does not keep a type from moving, so the schema is locked again. */
static char *
kept_identity(const ObjectAddress *object)
{
	Oid nsp;
	char *name;

	if (getObjectIdentity(object, true) == NULL)
		return NULL;
	do
	{
		nsp = paxos_object_schema(object);
		paxos_schema_keep_name(nsp);
		name = getObjectIdentity(object, true);
	} while (name != NULL && paxos_object_schema(object) != nsp);
	return name;
}

static List *
argument_types(const FormData_pg_shdepend *d)
{
	List *names = NIL;
	Oid operands[2];
	Oid *types = operands;
	int n_types = lengthof(operands);

	if (d->classid == OperatorRelationId)
		op_input_types(d->objid, &operands[0], &operands[1]);
	else
		(void) get_func_signature(d->objid, &types, &n_types);
	for (int i = 0; i < n_types; i++)
		names = lappend(names, OidIsValid(types[i]) ? makeTypeNameFromOid(types[i], -1) : NULL);
	return names;
}

/*
 * Executes a DROP, ALTER ... OWNER or REVOKE on the object.  No lock keeps the owner of a type from renaming it, which
 * could lead to another role's overload.  So argument types are given by OID.
 */
static void
run_on(const FormData_pg_shdepend *d, const char *sql)
{
	ObjectWithArgs *name;
	Node *stmt;

	if (d->classid != ProcedureRelationId && d->classid != OperatorRelationId)
	{
		paxos_ddl_run_text(sql);
		return;
	}
	stmt = linitial_node(RawStmt, raw_parser(sql, RAW_PARSE_DEFAULT))->stmt;
	if (IsA(stmt, DropStmt))
		name = linitial_node(ObjectWithArgs, ((DropStmt *) stmt)->objects);
	else if (IsA(stmt, GrantStmt))
		name = linitial_node(ObjectWithArgs, ((GrantStmt *) stmt)->objects);
	else
		name = castNode(ObjectWithArgs, castNode(AlterOwnerStmt, stmt)->object);
	name->objargs = argument_types(d);
	name->objfuncargs = NIL;
	paxos_ddl_run_parsed(sql, stmt);
}

/* As DROP and ALTER name the object; NULL if it has gone with another. */
static char *
kind_and_name(const FormData_pg_shdepend *d)
{
	ObjectAddress object;
	char *name;

	ObjectAddressSet(object, d->classid, d->objid);
	name = kept_identity(&object);
	if (name == NULL)
		return NULL;
	if (paxos_object_is_recent(&object))
		return psprintf("%s %s", paxos_object_kind(&object), paxos_object_name(&object));
	if (d->classid == StatisticExtRelationId || d->classid == ProcedureRelationId)
		return psprintf("%s %s", paxos_object_kind(&object), name);
	return psprintf("%s %s", getObjectTypeDescription(&object, false), name);
}

static const char *
name_of(Oid role)
{
	return quote_identifier(GetUserNameFromId(role, false));
}

/*
 * PostgreSQL asks for no privilege on the role whose defaults they are, so the statement runs as that role.  The
 * identity reads "for role r in schema s on tables".
 */
static void
revoke_default_privileges(const FormData_pg_shdepend *d)
{
	ObjectAddress object = {DefaultAclRelationId, d->objid, 0};
	int nest_level = paxos_secure_search_path();
	char *whose = getObjectIdentity(&object, false);
	char *on = strstr(whose, " on ");
	Oid owner = paxos_object_owner(&object);
	char *sql;

	while (strstr(on + 1, " on ") != NULL)
		on = strstr(on + 1, " on ");
	sql = psprintf("ALTER DEFAULT PRIVILEGES %.*s REVOKE ALL%s FROM %s", (int) (on - whose), whose,
				   on, name_of(d->refobjid));
	if (has_privs_of_role(GetUserId(), owner))
		paxos_ddl_run_text(sql);
	else
		paxos_ddl_run_as(owner, 0, paxos_ddl_run_text, sql);
	AtEOXact_GUC(true, nest_level);
}

/* A REVOKE on a table covers its columns, and works on a sequence or view, too. */
static void
revoke_privileges(const FormData_pg_shdepend *d)
{
	const char *kind = d->classid == RelationRelationId             ? "TABLE"
					   : d->classid == ProcedureRelationId          ? "ROUTINE"
					   : d->classid == NamespaceRelationId          ? "SCHEMA"
					   : d->classid == TypeRelationId               ? "TYPE"
					   : d->classid == ForeignDataWrapperRelationId ? "FOREIGN DATA WRAPPER"
					   : d->classid == ForeignServerRelationId      ? "FOREIGN SERVER"
					   : d->classid == LanguageRelationId           ? "LANGUAGE"
																	: NULL;
	ObjectAddress object = {d->classid, d->objid, 0};
	char *name = kind != NULL ? kept_identity(&object) : NULL;

	if (d->classid == DefaultAclRelationId)
		revoke_default_privileges(d);
	else if (name != NULL)
		run_on(d,
			   psprintf("REVOKE ALL ON %s %s FROM %s CASCADE", kind, name, name_of(d->refobjid)));
}

/* A policy that applies to no other role is dropped. */
static void
leave_policy(const FormData_pg_shdepend *d)
{
	Relation rel = table_open(PolicyRelationId, AccessShareLock);
	HeapTuple tuple = get_catalog_object_by_oid(rel, Anum_pg_policy_oid, d->objid);
	StringInfoData others;
	ArrayType *roles;
	bool isnull;

	/* It has named the role twice, and went the first time. */
	if (tuple == NULL)
	{
		table_close(rel, AccessShareLock);
		return;
	}
	roles = DatumGetArrayTypeP(
		heap_getattr(tuple, Anum_pg_policy_polroles, RelationGetDescr(rel), &isnull));
	table_close(rel, AccessShareLock);
	initStringInfo(&others);
	for (int i = 0; i < ARR_DIMS(roles)[0]; i++)
	{
		Oid role = ((Oid *) ARR_DATA_PTR(roles))[i];

		if (role != d->refobjid)
			appendStringInfo(&others, "%s%s", others.len > 0 ? ", " : "", name_of(role));
	}
	paxos_ddl_run_text(others.len > 0 ? psprintf("ALTER %s TO %s", kind_and_name(d), others.data)
									  : psprintf("DROP %s", kind_and_name(d)));
}

/* They have no DROP, and go when they are the built-in ones again. */
static void
reset_default_privileges(const FormData_pg_shdepend *d)
{
	ObjectAddress object;
	StringInfoData sql;

	ObjectAddressSet(object, d->classid, d->objid);
	initStringInfo(&sql);
	paxos_deparse_difference(&sql, paxos_deparse_properties(&object), NIL);
	if (sql.len > 0)
		paxos_ddl_run_text(sql.data);
}

/* PostgreSQL asks for no privilege on the server, so the statement runs as its owner. */
static void
drop_mapping(const FormData_pg_shdepend *d, const char *mapping)
{
	paxos_ddl_run_as(paxos_object_owner(&(ObjectAddress){d->classid, d->objid, 0}), 0,
					 paxos_ddl_run_text, psprintf("DROP %s", mapping));
}

/* Relations come first and schemas last, so that as little as possible is left to CASCADE. */
static int
drop_rank(const ListCell *lc)
{
	Oid class_id = ((const FormData_pg_shdepend *) lfirst(lc))->classid;

	return class_id == RelationRelationId ? 0 : class_id == NamespaceRelationId ? 2 : 1;
}

static int
compare_drop_rank(const ListCell *a, const ListCell *b)
{
	return drop_rank(a) - drop_rank(b);
}

/* Local ones go with the local objects.  On another node, an extension of that name can have another owner, or other users. */
static List *
extensions_to_drop(Oid role)
{
	List *names = NIL;
	ListCell *lc;

	foreach (lc, dependents_of(role, SHARED_DEPENDENCY_OWNER))
	{
		const FormData_pg_shdepend *d = lfirst(lc);

		if (d->classid != ExtensionRelationId)
			continue;
		paxos_extension_check_not_named(d->objid);
		names = lappend(names, get_extension_name(d->objid));
	}
	return names;
}

static void
revoke_on_parameters(Oid role)
{
	ListCell *lc;

	foreach (
		lc,
		paxos_ddl_texts_of(
			"SELECT (SELECT string_agg(quote_ident(part), '.') FROM string_to_table(parname, '.') part)"
			" FROM pg_parameter_acl WHERE $1 IN (SELECT grantee FROM aclexplode(paracl))",
			role))
		paxos_ddl_run_text(psprintf("REVOKE ALL ON PARAMETER %s FROM %s CASCADE",
									(char *) lfirst(lc), name_of(role)));
}

static void
drop_owned(Oid role)
{
	List *owned = dependents_of(role, SHARED_DEPENDENCY_OWNER);
	ListCell *lc;

	list_sort(owned, compare_drop_rank);
	foreach (lc, owned)
	{
		const FormData_pg_shdepend *d = lfirst(lc);
		char *object = kind_and_name(d);

		if (d->classid == DefaultAclRelationId)
			reset_default_privileges(d);
		else if (object != NULL && d->classid == UserMappingRelationId)
			drop_mapping(d, object);
		else if (object != NULL && d->classid != ExtensionRelationId && !is_local_member(d))
			run_on(d, psprintf("DROP %s CASCADE", object));
	}
	foreach (lc, owned)
	{
		const FormData_pg_shdepend *d = lfirst(lc);

		if (d->classid == ExtensionRelationId && paxos_extension_id(d->objid) != 0)
			paxos_ddl_run_text(psprintf("DROP %s CASCADE", kind_and_name(d)));
	}
	foreach (lc, dependents_of(role, SHARED_DEPENDENCY_POLICY))
		leave_policy(lfirst(lc));
	foreach (lc, dependents_of(role, SHARED_DEPENDENCY_ACL))
		revoke_privileges(lfirst(lc));
	revoke_on_parameters(role);
}

static void
reassign_owned(const PaxosUtility *u, Oid role)
{
	Oid new_owner = get_rolespec_oid(((ReassignOwnedStmt *) u->pstmt->utilityStmt)->newrole, false);
	ListCell *lc;

	foreach (lc, dependents_of(role, SHARED_DEPENDENCY_OWNER))
	{
		const FormData_pg_shdepend *d = lfirst(lc);
		char *object = kind_and_name(d);

		/* PostgreSQL does not reassign default privileges or user mappings. */
		if (object == NULL || d->classid == DefaultAclRelationId ||
			d->classid == UserMappingRelationId)
			continue;
		if (d->classid == ExtensionRelationId)
			paxos_extension_send_owner(u, d->objid);
		else
			run_on(d, psprintf("ALTER %s OWNER TO %s", object, name_of(new_owner)));
	}
}

/* The new owner still has replicated objects, which the local statement must not touch. */
static void
leave_out_new_owner(ReassignOwnedStmt *stmt)
{
	Oid new_owner = get_rolespec_oid(stmt->newrole, false);
	ListCell *lc;

	foreach (lc, stmt->roles)
	{
		if (get_rolespec_oid(lfirst(lc), false) == new_owner)
			stmt->roles = foreach_delete_current (stmt->roles, lc);
	}
}

void
paxos_owned_execute(PaxosUtility *u, const List *roles)
{
	Node *parse = u->pstmt->utilityStmt;
	List *extensions = NIL;
	int nest_level;
	ListCell *lc;

	(void) paxos_events_begin();
	paxos_utility_try(u);

	nest_level = NewGUCNestLevel();
	(void) set_config_option("client_min_messages", "error", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	foreach (lc, roles)
	{
		if (IsA(parse, DropOwnedStmt))
			drop_owned(lfirst_oid(lc));
		else
			reassign_owned(u, lfirst_oid(lc));
	}
	if (IsA(parse, DropOwnedStmt))
		paxos_grant_check_drop_owned((DropOwnedStmt *) parse);
	else
		leave_out_new_owner((ReassignOwnedStmt *) paxos_utility_copy(u));
	foreach (lc, IsA(parse, DropOwnedStmt) ? roles : NIL)
		extensions = list_concat(extensions, extensions_to_drop(lfirst_oid(lc)));
	paxos_local_alter_run(u, paxos_utility_next);
	AtEOXact_GUC(true, nest_level);
	foreach (lc, extensions)
		paxos_refuse_one_node(psprintf("dropping extension \"%s\"", (char *) lfirst(lc)),
							  "Only DROP EXTENSION drops a local extension on all nodes.");
}
