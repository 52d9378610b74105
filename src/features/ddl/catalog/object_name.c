/*
 * object_name.c
 *	  Which object a statement creates or changes, and looking it up by that name.
 *
 * Nothing here checks privileges or keeps a lock: it runs before it is known whether a statement is replicated.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_default_acl.h"
#include "catalog/pg_user_mapping.h"
#include "commands/defrem.h"
#include "commands/policy.h"
#include "commands/trigger.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parse_func.h"
#include "parser/parse_type.h"
#include "rewrite/rewriteSupport.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "ddl/catalog/object_name.h"
#include "tables/object.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * Names in statements
 * ------------------------------------------------------------------
 */

static DefElem *
option_named(List *options, const char *name)
{
	DefElem *found = NULL;
	ListCell *lc;

	foreach (lc, options)
	{
		if (strcmp(lfirst_node(DefElem, lc)->defname, name) == 0)
			found = lfirst(lc);
	}
	return found;
}

Node *
paxos_option_of(List *options, const char *name)
{
	DefElem *option = option_named(options, name);

	return option != NULL ? option->arg : NULL;
}

static TypeName *
type_option(List *options, const char *name)
{
	DefElem *option = option_named(options, name);

	return option != NULL ? defGetTypeName(option) : NULL;
}

static List *
relation_name(const RangeVar *rv)
{
	return rv->schemaname != NULL ? list_make2(makeString(rv->schemaname), makeString(rv->relname))
								  : list_make1(makeString(rv->relname));
}

static List *
name_on_relation(const RangeVar *rv, char *name)
{
	return lappend(relation_name(rv), makeString(name));
}

static List *
name_with_method(char *method, List *name)
{
	return lcons(makeString(method), list_copy(name));
}

static ObjectWithArgs *
name_with_types(List *name, List *types)
{
	ObjectWithArgs *result = makeNode(ObjectWithArgs);

	result->objname = name;
	result->objargs = types;
	return result;
}

static ObjectWithArgs *
function_name(List *name, List *parameters)
{
	List *types = NIL;
	ListCell *lc;

	foreach (lc, parameters)
	{
		FunctionParameter *p = lfirst_node(FunctionParameter, lc);

		if (p->mode != FUNC_PARAM_OUT && p->mode != FUNC_PARAM_TABLE)
			types = lappend(types, p->argType);
	}
	return name_with_types(name, types);
}

static ObjectWithArgs *
aggregate_name(DefineStmt *stmt)
{
	TypeName *base = type_option(stmt->definition, "basetype");

	if (!stmt->oldstyle)
		return function_name(stmt->defnames, linitial(stmt->args));
	if (base == NULL || pg_strcasecmp(TypeNameToString(base), "any") == 0)
		return name_with_types(stmt->defnames, NIL);
	return name_with_types(stmt->defnames, list_make1(base));
}

Node *
paxos_mapping_name(RoleSpec *role, char *server)
{
	return (Node *) list_make2(role, makeString(server));
}

/* Sets the results of the two functions below. */
#define NAMES(object_type, node) \
	(*type = (object_type), *name = (Node *) (node), OidIsValid(paxos_object_class(*type)))

static bool
defined_by(DefineStmt *stmt, ObjectType *type, Node **name)
{
	switch (stmt->kind)
	{
		case OBJECT_TYPE: /* a base type */
			return false;
		case OBJECT_AGGREGATE:
			return NAMES(OBJECT_ROUTINE, aggregate_name(stmt));
		case OBJECT_OPERATOR:
			return NAMES(OBJECT_OPERATOR,
						 name_with_types(stmt->defnames,
										 list_make2(type_option(stmt->definition, "leftarg"),
													type_option(stmt->definition, "rightarg"))));
		default:
			return NAMES(stmt->kind, stmt->defnames);
	}
}

bool
paxos_object_made_by(Node *stmt, ObjectType *type, Node **name)
{
	switch (nodeTag(stmt))
	{
		case T_CreateSchemaStmt:
			return NAMES(OBJECT_SCHEMA, makeString(((CreateSchemaStmt *) stmt)->schemaname));
		case T_CreateEnumStmt:
			return NAMES(OBJECT_TYPE, ((CreateEnumStmt *) stmt)->typeName);
		case T_CreateRangeStmt:
			return NAMES(OBJECT_TYPE, ((CreateRangeStmt *) stmt)->typeName);
		case T_CreateDomainStmt:
			return NAMES(OBJECT_TYPE, ((CreateDomainStmt *) stmt)->domainname);
		case T_CompositeTypeStmt:
			return NAMES(OBJECT_TYPE, relation_name(((CompositeTypeStmt *) stmt)->typevar));
		case T_ViewStmt:
			return NAMES(OBJECT_VIEW, relation_name(((ViewStmt *) stmt)->view));
		case T_CreateTableAsStmt:
			return ((CreateTableAsStmt *) stmt)->objtype == OBJECT_MATVIEW &&
				   NAMES(OBJECT_MATVIEW, relation_name(((CreateTableAsStmt *) stmt)->into->rel));
		case T_CreateSeqStmt:
			return NAMES(OBJECT_SEQUENCE, relation_name(((CreateSeqStmt *) stmt)->sequence));
		case T_CreateFunctionStmt:
			return NAMES(OBJECT_ROUTINE, function_name(((CreateFunctionStmt *) stmt)->funcname,
													   ((CreateFunctionStmt *) stmt)->parameters));
		case T_DefineStmt:
			return defined_by((DefineStmt *) stmt, type, name);
		case T_CreateOpClassStmt:
			return NAMES(OBJECT_OPCLASS,
						 name_with_method(((CreateOpClassStmt *) stmt)->amname,
										  ((CreateOpClassStmt *) stmt)->opclassname));
		case T_CreateOpFamilyStmt:
			return NAMES(OBJECT_OPFAMILY,
						 name_with_method(((CreateOpFamilyStmt *) stmt)->amname,
										  ((CreateOpFamilyStmt *) stmt)->opfamilyname));
		case T_CreateCastStmt:
			return NAMES(OBJECT_CAST, list_make2(((CreateCastStmt *) stmt)->sourcetype,
												 ((CreateCastStmt *) stmt)->targettype));
		case T_CreateConversionStmt:
			return NAMES(OBJECT_CONVERSION, ((CreateConversionStmt *) stmt)->conversion_name);
		case T_CreateStatsStmt:
			return NAMES(OBJECT_STATISTIC_EXT, ((CreateStatsStmt *) stmt)->defnames);
		case T_RuleStmt:
			return NAMES(OBJECT_RULE, name_on_relation(((RuleStmt *) stmt)->relation,
													   ((RuleStmt *) stmt)->rulename));
		case T_CreateTrigStmt:
			return NAMES(OBJECT_TRIGGER, name_on_relation(((CreateTrigStmt *) stmt)->relation,
														  ((CreateTrigStmt *) stmt)->trigname));
		case T_CreatePolicyStmt:
			return NAMES(OBJECT_POLICY, name_on_relation(((CreatePolicyStmt *) stmt)->table,
														 ((CreatePolicyStmt *) stmt)->policy_name));
		case T_CreateEventTrigStmt:
			return NAMES(OBJECT_EVENT_TRIGGER,
						 makeString(((CreateEventTrigStmt *) stmt)->trigname));
		case T_AlterDefaultPrivilegesStmt:
			return NAMES(OBJECT_DEFACL, stmt);
		case T_CreatePublicationStmt:
			return NAMES(OBJECT_PUBLICATION, makeString(((CreatePublicationStmt *) stmt)->pubname));
		case T_CreateFdwStmt:
			return NAMES(OBJECT_FDW, makeString(((CreateFdwStmt *) stmt)->fdwname));
		case T_CreateForeignServerStmt:
			return NAMES(OBJECT_FOREIGN_SERVER,
						 makeString(((CreateForeignServerStmt *) stmt)->servername));
		case T_CreateUserMappingStmt:
			return NAMES(OBJECT_USER_MAPPING,
						 paxos_mapping_name(((CreateUserMappingStmt *) stmt)->user,
											((CreateUserMappingStmt *) stmt)->servername));
		case T_CreateForeignTableStmt:
			return NAMES(OBJECT_FOREIGN_TABLE,
						 relation_name(((CreateForeignTableStmt *) stmt)->base.relation));
		default:
			return false;
	}
}

static bool
renamed_by(RenameStmt *stmt, ObjectType *type, Node **name)
{
	switch (stmt->renameType)
	{
		case OBJECT_SCHEMA:
			return NAMES(OBJECT_SCHEMA, makeString(stmt->subname));
		case OBJECT_DOMCONSTRAINT:
			return NAMES(OBJECT_DOMAIN, stmt->object);
		case OBJECT_RULE:
		case OBJECT_TRIGGER:
		case OBJECT_POLICY:
			return NAMES(stmt->renameType, name_on_relation(stmt->relation, stmt->subname));
		default:
			return stmt->relation == NULL && NAMES(stmt->renameType, stmt->object);
	}
}

/* ALTER TABLE ... ENABLE or DISABLE RULE, and nothing else. */
static bool
switched_by(AlterTableStmt *stmt, ObjectType *type, Node **name)
{
	AlterTableCmd *cmd = linitial_node(AlterTableCmd, stmt->cmds);

	return list_length(stmt->cmds) == 1 &&
		   (cmd->subtype == AT_EnableRule || cmd->subtype == AT_EnableAlwaysRule ||
			cmd->subtype == AT_EnableReplicaRule || cmd->subtype == AT_DisableRule) &&
		   NAMES(OBJECT_RULE, name_on_relation(stmt->relation, cmd->name));
}

bool
paxos_object_changed_by(Node *stmt, ObjectType *type, Node **name)
{
	switch (nodeTag(stmt))
	{
		case T_RenameStmt:
			return renamed_by((RenameStmt *) stmt, type, name);
		case T_AlterOwnerStmt:
			return NAMES(((AlterOwnerStmt *) stmt)->objectType, ((AlterOwnerStmt *) stmt)->object);
		case T_AlterObjectSchemaStmt:
			return ((AlterObjectSchemaStmt *) stmt)->relation == NULL &&
				   NAMES(((AlterObjectSchemaStmt *) stmt)->objectType,
						 ((AlterObjectSchemaStmt *) stmt)->object);
		case T_AlterObjectDependsStmt:
		{
			AlterObjectDependsStmt *s = (AlterObjectDependsStmt *) stmt;

			if (s->objectType == OBJECT_TRIGGER)
				return NAMES(OBJECT_TRIGGER,
							 list_concat(relation_name(s->relation), castNode(List, s->object)));
			return s->relation == NULL && NAMES(s->objectType, s->object);
		}
		case T_CommentStmt:
			if (((CommentStmt *) stmt)->objtype == OBJECT_DOMCONSTRAINT)
				return NAMES(OBJECT_DOMAIN, linitial((List *) ((CommentStmt *) stmt)->object));
			return NAMES(((CommentStmt *) stmt)->objtype, ((CommentStmt *) stmt)->object);
		case T_AlterEnumStmt:
			return NAMES(OBJECT_TYPE, ((AlterEnumStmt *) stmt)->typeName);
		case T_AlterDomainStmt:
			return NAMES(OBJECT_DOMAIN, ((AlterDomainStmt *) stmt)->typeName);
		case T_AlterFunctionStmt:
			return NAMES(((AlterFunctionStmt *) stmt)->objtype, ((AlterFunctionStmt *) stmt)->func);
		case T_AlterOperatorStmt:
			return NAMES(OBJECT_OPERATOR, ((AlterOperatorStmt *) stmt)->opername);
		case T_AlterOpFamilyStmt:
			return NAMES(OBJECT_OPFAMILY,
						 name_with_method(((AlterOpFamilyStmt *) stmt)->amname,
										  ((AlterOpFamilyStmt *) stmt)->opfamilyname));
		case T_AlterTSDictionaryStmt:
			return NAMES(OBJECT_TSDICTIONARY, ((AlterTSDictionaryStmt *) stmt)->dictname);
		case T_AlterTSConfigurationStmt:
			return NAMES(OBJECT_TSCONFIGURATION, ((AlterTSConfigurationStmt *) stmt)->cfgname);
		case T_AlterStatsStmt:
			return NAMES(OBJECT_STATISTIC_EXT, ((AlterStatsStmt *) stmt)->defnames);
		case T_AlterPolicyStmt:
			return NAMES(OBJECT_POLICY, name_on_relation(((AlterPolicyStmt *) stmt)->table,
														 ((AlterPolicyStmt *) stmt)->policy_name));
		case T_AlterEventTrigStmt:
			return NAMES(OBJECT_EVENT_TRIGGER, makeString(((AlterEventTrigStmt *) stmt)->trigname));
		case T_AlterPublicationStmt:
			return NAMES(OBJECT_PUBLICATION, makeString(((AlterPublicationStmt *) stmt)->pubname));
		case T_AlterFdwStmt:
			return NAMES(OBJECT_FDW, makeString(((AlterFdwStmt *) stmt)->fdwname));
		case T_AlterForeignServerStmt:
			return NAMES(OBJECT_FOREIGN_SERVER,
						 makeString(((AlterForeignServerStmt *) stmt)->servername));
		case T_AlterUserMappingStmt:
			return NAMES(OBJECT_USER_MAPPING,
						 paxos_mapping_name(((AlterUserMappingStmt *) stmt)->user,
											((AlterUserMappingStmt *) stmt)->servername));
		case T_AlterTableStmt:
			return switched_by((AlterTableStmt *) stmt, type, name);
		default:
			return false;
	}
}

RangeVar *
paxos_object_created_on(Node *stmt)
{
	if (IsA(stmt, RuleStmt))
		return ((RuleStmt *) stmt)->relation;
	if (IsA(stmt, CreateTrigStmt))
		return ((CreateTrigStmt *) stmt)->relation;
	if (IsA(stmt, CreatePolicyStmt))
		return ((CreatePolicyStmt *) stmt)->table;
	if (IsA(stmt, CreateStatsStmt) &&
		IsA(linitial(((CreateStatsStmt *) stmt)->relations), RangeVar))
		return linitial(((CreateStatsStmt *) stmt)->relations);
	return NULL;
}

/* ------------------------------------------------------------------
 * Parts of a name
 * ------------------------------------------------------------------
 */

/* The part that consists of a schema, if given, and a name; NIL for objects outside of schemas. */
static List *
name_in_schema(ObjectType type, Node *name)
{
	if (name == NULL || get_object_attnum_namespace(paxos_object_class(type)) == InvalidAttrNumber)
		return NIL;
	if (type == OBJECT_OPCLASS || type == OBJECT_OPFAMILY)
		return list_copy_tail(castNode(List, name), 1);
	return IsA(name, ObjectWithArgs) ? ((ObjectWithArgs *) name)->objname : castNode(List, name);
}

char *
paxos_object_qualifier(ObjectType type, Node *name)
{
	List *names = name_in_schema(type, name);

	return list_length(names) == 2 ? strVal(linitial(names)) : NULL;
}

/* The types in the name of a function, operator or cast.  A prefix operator has NULL for one. */
static List *
types_in(ObjectType type, Node *name)
{
	if (type == OBJECT_CAST)
		return castNode(List, name);
	return IsA(name, ObjectWithArgs) ? ((ObjectWithArgs *) name)->objargs : NIL;
}

static List *
add_qualifier(List *schemas, const List *names, int n_own_parts)
{
	return list_length(names) == n_own_parts + 1 ? lappend(schemas, strVal(linitial(names)))
												 : schemas;
}

List *
paxos_object_qualifiers(ObjectType type, Node *name)
{
	List *schemas;
	ListCell *lc;

	if (type == OBJECT_RULE || type == OBJECT_TRIGGER || type == OBJECT_POLICY)
		return add_qualifier(NIL, castNode(List, name), 2);
	schemas = add_qualifier(
		NIL, IsA(name, TypeName) ? ((TypeName *) name)->names : name_in_schema(type, name), 1);
	foreach (lc, types_in(type, name))
	{
		if (lfirst(lc) != NULL)
			schemas = add_qualifier(schemas, lfirst_node(TypeName, lc)->names, 1);
	}
	return schemas;
}

Oid
paxos_object_creation_schema(ObjectType type, Node *name)
{
	List *names = name_in_schema(type, name);
	char *last;

	return names != NIL ? QualifiedNameGetCreationNamespace(names, &last) : InvalidOid;
}

Node *
paxos_object_rename(ObjectType type, Node *name, Oid nsp, const char *last)
{
	List *names = name_in_schema(type, name);

	if (names == NIL && last == NULL)
		return name;
	if (IsA(name, String))
		return (Node *) makeString(pstrdup(last));
	names = list_copy(names != NIL ? names : castNode(List, name));
	if (last != NULL)
		llast(names) = makeString(pstrdup(last));
	if (OidIsValid(nsp))
		names = list_make2(makeString(paxos_schema_name(nsp)), llast(names));
	if (IsA(name, ObjectWithArgs))
		return (Node *) name_with_types(names, ((ObjectWithArgs *) name)->objargs);
	if (type == OBJECT_OPCLASS || type == OBJECT_OPFAMILY)
		return (Node *) lcons(linitial((List *) name), names);
	return (Node *) names;
}

/* ------------------------------------------------------------------
 * Looking up
 * ------------------------------------------------------------------
 */

static Oid
find_relation(List *name, char kind)
{
	Oid relid = RangeVarGetRelid(makeRangeVarFromNameList(name), NoLock, true);

	return OidIsValid(relid) && get_rel_relkind(relid) == kind ? relid : InvalidOid;
}

static Oid
find_on_relation(ObjectType type, List *name)
{
	List *relation = list_truncate(list_copy(name), list_length(name) - 1);
	Oid relid = relation != NIL ? RangeVarGetRelid(makeRangeVarFromNameList(relation), NoLock, true)
								: InvalidOid;

	if (!OidIsValid(relid))
		return InvalidOid;
	if (type == OBJECT_POLICY)
		return get_relation_policy_oid(relid, strVal(llast(name)), true);
	return type == OBJECT_RULE ? get_rewrite_oid(relid, strVal(llast(name)), true)
							   : get_trigger_oid(relid, strVal(llast(name)), true);
}

static Oid
find_default_privileges(AlterDefaultPrivilegesStmt *stmt)
{
	List *roles = (List *) paxos_option_of(stmt->options, "roles");
	List *schemas = (List *) paxos_option_of(stmt->options, "schemas");
	Oid role = roles != NIL ? get_rolespec_oid(linitial(roles), false) : GetUserId();
	Oid nsp = schemas != NIL ? get_namespace_oid(strVal(linitial(schemas)), false) : InvalidOid;
	char kind;

	switch (stmt->action->objtype)
	{
		case OBJECT_TABLE:
			kind = DEFACLOBJ_RELATION;
			break;
		case OBJECT_SEQUENCE:
			kind = DEFACLOBJ_SEQUENCE;
			break;
		case OBJECT_TYPE:
			kind = DEFACLOBJ_TYPE;
			break;
		case OBJECT_SCHEMA:
			kind = DEFACLOBJ_NAMESPACE;
			break;
		case OBJECT_LARGEOBJECT: /* from PostgreSQL 18 on */
			kind = 'L';
			break;
		default:
			kind = DEFACLOBJ_FUNCTION;
	}
	return GetSysCacheOid3(DEFACLROLENSPOBJ, Anum_pg_default_acl_oid, ObjectIdGetDatum(role),
						   ObjectIdGetDatum(nsp), CharGetDatum(kind));
}

static Oid
find_mapping(const RoleSpec *spec, const char *server)
{
	bool for_all = spec->roletype == ROLESPEC_PUBLIC;
	Oid role = for_all ? ACL_ID_PUBLIC : get_rolespec_oid(spec, true);

	if (!for_all && !OidIsValid(role))
		return InvalidOid;
	return GetSysCacheOid2(USERMAPPINGUSERSERVER, Anum_pg_user_mapping_oid, ObjectIdGetDatum(role),
						   ObjectIdGetDatum(get_foreign_server_oid(server, true)));
}

/* An operator without a function has only been named as the commutator or negator of another. */
static Oid
find_other(ObjectType type, Node *name)
{
	Relation none;
	ObjectAddress object = get_object_address(type, name, &none, AccessShareLock, true);

	if (!OidIsValid(object.objectId))
		return InvalidOid;
	UnlockDatabaseObject(object.classId, object.objectId, 0, AccessShareLock);
	if (type == OBJECT_OPERATOR && !OidIsValid(get_opcode(object.objectId)))
		return InvalidOid;
	return object.objectId;
}

static Oid
find_oid(ObjectType type, Node *name)
{
	switch (type)
	{
		case OBJECT_SCHEMA:
			return get_namespace_oid(strVal(name), true);
		case OBJECT_TYPE:
		case OBJECT_DOMAIN:
			return LookupTypeNameOid(NULL,
									 IsA(name, List) ? makeTypeNameFromNameList((List *) name)
													 : castNode(TypeName, name),
									 true);
		case OBJECT_FUNCTION:
		case OBJECT_PROCEDURE:
		case OBJECT_ROUTINE:
		case OBJECT_AGGREGATE:
			return LookupFuncWithArgs(type, castNode(ObjectWithArgs, name), true);
		case OBJECT_VIEW:
			return find_relation(castNode(List, name), RELKIND_VIEW);
		case OBJECT_MATVIEW:
			return find_relation(castNode(List, name), RELKIND_MATVIEW);
		case OBJECT_SEQUENCE:
			return find_relation(castNode(List, name), RELKIND_SEQUENCE);
		case OBJECT_FOREIGN_TABLE:
			return find_relation(castNode(List, name), RELKIND_FOREIGN_TABLE);
		case OBJECT_USER_MAPPING:
			return find_mapping(linitial_node(RoleSpec, castNode(List, name)),
								strVal(lsecond(castNode(List, name))));
		case OBJECT_RULE:
		case OBJECT_TRIGGER:
		case OBJECT_POLICY:
			return find_on_relation(type, castNode(List, name));
		case OBJECT_DEFACL:
			return find_default_privileges(castNode(AlterDefaultPrivilegesStmt, name));
		default:
			return find_other(type, name);
	}
}

bool
paxos_object_find(ObjectType type, Node *name, ObjectAddress *object)
{
	Oid class_id = paxos_object_class(type);

	ObjectAddressSet(*object, class_id, OidIsValid(class_id) ? find_oid(type, name) : InvalidOid);
	return OidIsValid(object->objectId);
}
