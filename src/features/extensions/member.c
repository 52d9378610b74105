/*
 * member.c
 *	  The state of a member of a replicated extension, as text.
 *
 * Users change what a script has made: its privileges, owner and comment, the definition of a function, and some settings.  A command has the
 * states that a statement has produced in its trial, and a snapshot has those of all members.  A state is a list of statements:
 *
 *	ALTER EXTENSION ... ADD		names the member
 *	CREATE OR REPLACE FUNCTION	and its volatility by itself, for another major version, whose script can have other bodies
 *	ALTER ...					its settings (extensions/member_settings.c); in a command only if it changes them
 *	ALTER ... OWNER TO			CURRENT_USER stands for the bootstrap superuser, whose name can differ between nodes
 *	COMMENT ON
 *	SELECT ...					a stored ACL: its column or 0, then grantee, grantor, privileges and options of each entry
 *
 * A member that is replicated by itself, such as a consensus table, has only the first.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_foreign_data_wrapper.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_statistic_ext.h"
#include "catalog/pg_transform.h"
#include "catalog/pg_type.h"
#include "commands/comment.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/command_text.h"
#include "base/error.h"
#include "base/subtransaction.h"
#include "ddl/apply/placeholder.h"
#include "ddl/apply/statement.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/function.h"
#include "extensions/member.h"
#include "extensions/member_settings.h"
#include "tables/acl.h"
#include "tables/cascade.h"
#include "tables/object.h"

#define ACL_FIELDS 4

/* ---- describing ---- */

char *
paxos_kind_and_name(const ObjectAddress *object)
{
	char *name = getObjectIdentity(object, true);

	if (name == NULL || !is_objectclass_supported(object->classId) ||
		object->classId == TransformRelationId || object->classId == StatisticExtRelationId ||
		OidIsValid(paxos_object_relation(object)))
		return NULL;
	if (object->classId == ProcedureRelationId)
		return psprintf("ROUTINE %s", name);
	if (object->classId == ForeignDataWrapperRelationId)
		return psprintf("FOREIGN DATA WRAPPER %s", name);
	if (strcmp(getObjectTypeDescription(object, false), "default acl") == 0 ||
		strcmp(getObjectTypeDescription(object, false), "publication") == 0)
		return NULL;
	return psprintf("%s %s", getObjectTypeDescription(object, false), name);
}

char *
paxos_member_statement(Oid extension, const ObjectAddress *object, bool adds)
{
	char *name = paxos_kind_and_name(object);

	return name == NULL ? NULL
						: psprintf("ALTER EXTENSION %s %s %s",
								   quote_identifier(get_extension_name(extension)),
								   adds ? "ADD" : "DROP", name);
}

static const char *
role_in_acl(Oid role)
{
	if (role == BOOTSTRAP_SUPERUSERID)
		return "NULL";
	return quote_literal_cstr(role == ACL_ID_PUBLIC ? "" : GetUserNameFromId(role, false));
}

static void
describe_acl(StringInfo out, int cache, Oid object_id, int column, AttrNumber acl_column)
{
	HeapTuple row = SearchSysCacheCopy2(cache, ObjectIdGetDatum(object_id), Int16GetDatum(column));
	bool isnull = true;
	Datum value = row != NULL ? SysCacheGetAttr(cache, row, acl_column, &isnull) : 0;
	Acl *acl;

	if (isnull)
		return;
	acl = DatumGetAclP(value);
	appendStringInfo(out, ";\nSELECT %d", column);
	for (int i = 0; i < ACL_NUM(acl); i++)
	{
		AclItem item = ACL_DAT(acl)[i];

		appendStringInfo(out, ", %s, %s, %d, %d", role_in_acl(item.ai_grantee),
						 role_in_acl(item.ai_grantor), (int) ACLITEM_GET_PRIVS(item),
						 (int) ACLITEM_GET_GOPTIONS(item));
	}
}

static void
describe_privileges(StringInfo out, const ObjectAddress *member)
{
	AttrNumber acl_column = get_object_attnum_acl(member->classId);

	if (acl_column == InvalidAttrNumber)
		return;
	describe_acl(out, get_object_catcache_oid(member->classId), member->objectId, 0, acl_column);
	for (int i = 1;
		 member->classId == RelationRelationId &&
		 SearchSysCacheExists2(ATTNUM, ObjectIdGetDatum(member->objectId), Int16GetDatum(i));
		 i++)
		describe_acl(out, ATTNUM, member->objectId, i, Anum_pg_attribute_attacl);
}

static void
describe_function(StringInfo out, Oid function, const char *name)
{
	char volatility = func_volatile(function);

	if (get_func_prokind(function) == PROKIND_AGGREGATE)
		return;
	appendStringInfo(out, ";\n%s", paxos_function_definition(function));
	if (get_func_prokind(function) != PROKIND_PROCEDURE)
		appendStringInfo(out, ";\nALTER %s %s", name,
						 volatility == PROVOLATILE_IMMUTABLE ? "IMMUTABLE"
						 : volatility == PROVOLATILE_STABLE  ? "STABLE"
															 : "VOLATILE");
}

/* A sequence of a column has the owner of its table, and a multirange type that of its range type. */
static bool
has_own_owner(const ObjectAddress *member)
{
	Oid table;
	int32 column;

	return paxos_object_has_owner(member) &&
		   !(paxos_object_is_sequence(member) &&
			 (sequenceIsOwned(member->objectId, DEPENDENCY_AUTO, &table, &column) ||
			  sequenceIsOwned(member->objectId, DEPENDENCY_INTERNAL, &table, &column)));
}

char *
paxos_member_state(Oid extension, const ObjectAddress *member, bool with_settings)
{
	char *statement = paxos_member_statement(extension, member, true);
	char *name;
	char *comment;
	StringInfoData state;
	int64 id;

	if (statement == NULL || paxos_object_place(member, &id) != PAXOS_PLACE_LOCAL)
		return statement;
	name = paxos_kind_and_name(member);
	initStringInfo(&state);
	appendStringInfoString(&state, statement);
	if (member->classId == ProcedureRelationId)
		describe_function(&state, member->objectId, name);
	if (with_settings)
		paxos_describe_settings(&state, member);
	if (has_own_owner(member))
	{
		Oid owner = paxos_object_owner(member);

		appendStringInfo(&state, ";\nALTER %s OWNER TO %s", name,
						 owner == BOOTSTRAP_SUPERUSERID
							 ? "CURRENT_USER"
							 : quote_identifier(GetUserNameFromId(owner, false)));
	}
	comment = GetComment(member->objectId, member->classId, 0);
	appendStringInfo(&state, ";\nCOMMENT ON %s IS %s", name,
					 comment != NULL ? quote_literal_cstr(comment) : "NULL");
	describe_privileges(&state, member);
	return state.data;
}

/* ---- applying ---- */

typedef struct Lookup
{
	const AlterExtensionContentsStmt *stmt;
	ObjectAddress object;
} Lookup;

static void
look_up(void *arg)
{
	Lookup *lookup = arg;
	Relation relation = NULL; /* it is not set for a missing object */

	lookup->object = get_object_address(lookup->stmt->objtype, lookup->stmt->object, &relation,
										AccessShareLock, true);
	if (relation != NULL)
		table_close(relation, AccessShareLock);
	else if (OidIsValid(
				 lookup->object
					 .objectId)) /* an extension can have more members than there are locks */
		UnlockDatabaseObject(lookup->object.classId, lookup->object.objectId, 0, AccessShareLock);
}

/* PostgreSQL raises an error for a missing schema or type in the name, even where the object may be missing. */
bool
paxos_member_find(const char *state, ObjectAddress *object)
{
	Lookup lookup = {castNode(AlterExtensionContentsStmt,
							  linitial_node(RawStmt, paxos_parse_command_text(state))->stmt)};
	ErrorData *error = paxos_catch_error(look_up, &lookup);

	if (error != NULL && paxos_error_is_transient(error))
		ReThrowError(error);
	*object = lookup.object;
	return error == NULL && OidIsValid(object->objectId);
}

void
paxos_member_detach(const ObjectAddress *member)
{
	ListCell *lc;

	/* Since PostgreSQL 17, its row and array types are members, too. */
	foreach (lc, paxos_object_parts(member))
	{
		const ObjectAddress *part = lfirst(lc);

		(void) deleteDependencyRecordsForClass(part->classId, part->objectId, ExtensionRelationId,
											   DEPENDENCY_EXTENSION);
	}
	CommandCounterIncrement();
}

/* As a GRANT does, this leaves a placeholder for a local role that this node lacks. */
static Oid
role_of(const ResTarget *target)
{
	const A_Const *name = castNode(A_Const, target->val);
	GrantStmt grant = {.type = T_GrantStmt};
	RoleSpec role = {.type = T_RoleSpec, .roletype = ROLESPEC_CSTRING};

	if (name->isnull)
		return BOOTSTRAP_SUPERUSERID;
	if (name->val.sval.sval[0] == '\0')
		return ACL_ID_PUBLIC;
	role.rolename = name->val.sval.sval;
	grant.grantees = list_make1(&role);
	paxos_placeholders_for((Node *) &grant);
	return paxos_ddl_role_here(role.rolename);
}

static int
integer_at(const List *targets, int position)
{
	return castNode(A_Const, list_nth_node(ResTarget, targets, position)->val)->val.ival.ival;
}

static void
set_acl(const ObjectAddress *member, const List *targets)
{
	ObjectAddress object = {member->classId, member->objectId, integer_at(targets, 0)};

	paxos_acl_replace(&object, make_empty_acl());
	for (int i = 1; i + ACL_FIELDS <= list_length(targets); i += ACL_FIELDS)
	{
		AclItem item = {role_of(list_nth(targets, i)), role_of(list_nth(targets, i + 1))};

		ACLITEM_SET_PRIVS_GOPTIONS(item, integer_at(targets, i + 2), integer_at(targets, i + 3));
		paxos_acl_add(&object, &item);
	}
}

/* '*stranger' is set to the owner of a local object that was no member until now, or else to InvalidOid. */
static ObjectAddress
set_membership(AlterExtensionContentsStmt *stmt, const char *sql, Oid *stranger)
{
	Lookup lookup = {stmt};
	bool is_member;

	look_up(&lookup);
	is_member = OidIsValid(lookup.object.objectId) &&
				getExtensionOfObject(lookup.object.classId, lookup.object.objectId) ==
					get_extension_oid(stmt->extname, false);

	*stranger = InvalidOid;
	if (OidIsValid(lookup.object.objectId) && !is_member &&
		paxos_object_place(&lookup.object, &(int64){0}) == PAXOS_PLACE_LOCAL)
		*stranger = paxos_object_owner(&lookup.object);

	/* For a missing object, PostgreSQL has the words. */
	if (is_member != (stmt->action > 0))
		paxos_ddl_run_statement((Node *) stmt, sql);
	return lookup.object;
}

/* The owner of a member can rename it on one node, to what is the name of another role's object here. */
static void
check_owner_kept(const ObjectAddress *member, Oid stranger)
{
	if (OidIsValid(stranger) && paxos_object_owner(member) != stranger)
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("local %s has the name of an extension's member, but belongs to another role",
					getObjectDescription(member, false)),
			 errhint("Rename or drop it.")));
}

void
paxos_member_apply(const char *states, bool definitions)
{
	ObjectAddress member = InvalidObjectAddress;
	Oid stranger = InvalidOid;
	Oid user;
	int security;
	ListCell *lc;

	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID,
						   security | SECURITY_LOCAL_USERID_CHANGE | SECURITY_RESTRICTED_OPERATION);
	foreach (lc, paxos_parse_command_text(states))
	{
		Node *stmt = lfirst_node(RawStmt, lc)->stmt;

		if (IsA(stmt, AlterExtensionContentsStmt))
			member = set_membership((AlterExtensionContentsStmt *) stmt, states, &stranger);
		else if (IsA(stmt, SelectStmt))
			set_acl(&member, ((SelectStmt *) stmt)->targetList);
		else if (definitions || !(IsA(stmt, CreateFunctionStmt) || IsA(stmt, DefineStmt)))
		{
			paxos_settings_complete(stmt, &member);
			paxos_ddl_run_statement(stmt, states);
		}

		/* Every full state has a comment, which follows its owner, and precedes its ACLs. */
		if (IsA(stmt, CommentStmt))
		{
			check_owner_kept(&member, stranger);
			paxos_acl_reset(&member);
		}
	}
	SetUserIdAndSecContext(user, security);
}
