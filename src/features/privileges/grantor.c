/*
 * grantor.c
 *	  The role that executes a GRANT or REVOKE on all nodes.
 *
 * PostgreSQL records a grant for one of the roles whose privileges the user has: the owner, or a holder of the grant option.
 * Among several it prefers the nearest, and then the lowest OID, which differs between nodes.  So the origin chooses, and the
 * command is executed as the chosen role, which is then its own first choice everywhere.  If that role could not execute
 * it, the user does, provided that the OIDs do not matter.
 *
 * The ACLs before and after a trial would not tell the grantor: a statement can change nothing here, and yet must take
 * effect at its slot, after one from another node.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_attribute.h"
#include "catalog/pg_class.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/value.h"
#include "port/pg_bitutils.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/catcache.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "privileges/grantor.h"
#include "tables/acl.h"
#include "tables/object.h"

/* The object itself or one of its columns.  PostgreSQL chooses a grantor for each. */
typedef struct Target
{
	AclMode privileges;
	const Acl *acl;
} Target;

typedef struct Column
{
	char *name;
	const Acl *acl;
} Column;

static const struct
{
	const char *name;
	AclMode mode;
} privilege_names[] = {
	{"select", ACL_SELECT},     {"insert", ACL_INSERT},     {"update", ACL_UPDATE},
	{"delete", ACL_DELETE},     {"truncate", ACL_TRUNCATE}, {"references", ACL_REFERENCES},
	{"trigger", ACL_TRIGGER},   {"execute", ACL_EXECUTE},   {"usage", ACL_USAGE},
	{"create", ACL_CREATE},
#ifdef ACL_MAINTAIN
	{"maintain", ACL_MAINTAIN},
#endif
};

/* The statement's trial rejects other names. */
static AclMode
mode_of(const AccessPriv *privilege)
{
	if (privilege->priv_name == NULL)
		return ACL_ALL_RIGHTS_COLUMN;
	for (int i = 0; i < lengthof(privilege_names); i++)
	{
		if (strcmp(privilege->priv_name, privilege_names[i].name) == 0)
			return privilege_names[i].mode;
	}
	return ACL_NO_RIGHTS;
}

/* What the statement names for that column, or with NULL for the whole object. */
static AclMode
named_privileges(const GrantStmt *stmt, char *column)
{
	AclMode mode = stmt->privileges == NIL && column == NULL ? ~(AclMode) 0 : ACL_NO_RIGHTS;
	ListCell *lc;

	foreach (lc, stmt->privileges)
	{
		const AccessPriv *privilege = lfirst_node(AccessPriv, lc);

		if (column == NULL ? privilege->cols == NIL
						   : list_member(privilege->cols, makeString(column)))
			mode |= mode_of(privilege);
	}
	return mode;
}

static List *
add_target(List *targets, AclMode privileges, const Acl *acl)
{
	Target *target;

	if (privileges == ACL_NO_RIGHTS)
		return targets;
	target = palloc(sizeof(Target));
	*target = (Target){privileges, acl};
	return lappend(targets, target);
}

bool
paxos_grantee_has(const GrantStmt *stmt, const Acl *acl, AclMode mode)
{
	ListCell *lc;

	foreach (lc, stmt->grantees)
	{
		const RoleSpec *spec = lfirst_node(RoleSpec, lc);
		Oid role =
			spec->roletype == ROLESPEC_PUBLIC ? ACL_ID_PUBLIC : get_rolespec_oid(spec, false);

		for (int i = 0; i < ACL_NUM(acl); i++)
		{
			if (ACL_DAT(acl)[i].ai_grantee == role && (ACL_DAT(acl)[i].ai_privs & mode) != 0)
				return true;
		}
	}
	return false;
}

/* Of Column *.  Dropped columns are left out. */
static List *
columns_of(const ObjectAddress *object)
{
	List *result = NIL;
	CatCList *columns;

	if (object->classId != RelationRelationId)
		return NIL;
	columns = SearchSysCacheList1(ATTNUM, ObjectIdGetDatum(object->objectId));
	for (int i = 0; i < columns->n_members; i++)
	{
		HeapTuple tuple = &columns->members[i]->tuple;
		Form_pg_attribute column = (Form_pg_attribute) GETSTRUCT(tuple);
		bool isnull;
		Datum acl = SysCacheGetAttr(ATTNUM, tuple, Anum_pg_attribute_attacl, &isnull);
		Column *entry;

		if (column->attisdropped)
			continue;
		entry = palloc(sizeof(Column));
		*entry = (Column){pstrdup(NameStr(column->attname)),
						  isnull ? make_empty_acl() : DatumGetAclPCopy(acl)};
		result = lappend(result, entry);
	}
	ReleaseSysCacheList(columns);
	return result;
}

static AclMode
privileges_on_whole(const GrantStmt *stmt, const ObjectAddress *object)
{
	Oid owner = paxos_object_owner(object);
	AclMode all =
		aclmask(acldefault(paxos_acl_type(object), owner), owner, owner, ~(AclMode) 0, ACLMASK_ALL);

	return named_privileges(stmt, NULL) & all & ~ACLITEM_ALL_GOPTION_BITS;
}

static List *
targets_of(const GrantStmt *stmt, const ObjectAddress *object)
{
	const Acl *acl = paxos_acl_of(object);
	AclMode whole = privileges_on_whole(stmt, object);
	List *targets = add_target(NIL, whole, acl);
	ListCell *lc;

	foreach (lc, columns_of(object))
	{
		const Column *column = lfirst(lc);
		AclMode privileges = named_privileges(stmt, column->name);

		/* Revoking a privilege on a table revokes it on the columns, too. */
		if (!stmt->is_grant && paxos_grantee_has(stmt, column->acl, whole))
			privileges |= whole & ACL_ALL_RIGHTS_COLUMN;
		targets = add_target(targets, privileges, aclconcat(acl, column->acl));
	}
	return targets;
}

/* How many of the grant options the role holds directly. */
static int
count_options(const Target *target, Oid role, Oid owner)
{
	AclMode options = role == owner ? target->privileges : ACL_NO_RIGHTS;

	for (int i = 0; i < ACL_NUM(target->acl); i++)
	{
		if (ACL_DAT(target->acl)[i].ai_grantee == role)
			options |= ACLITEM_GET_GOPTIONS(ACL_DAT(target->acl)[i]) & target->privileges;
	}
	return pg_popcount64(options);
}

/* A role that PostgreSQL could choose just as well, or InvalidOid. */
static Oid
rival_of(const Target *target, Oid best, Oid owner)
{
	int n_options = count_options(target, best, owner);

	for (int i = -1; i < ACL_NUM(target->acl) && best != GetUserId(); i++)
	{
		Oid role = i < 0 ? owner : ACL_DAT(target->acl)[i].ai_grantee;

		if (role != best && count_options(target, role, owner) == n_options &&
			has_privs_of_role(GetUserId(), role))
			return role;
	}
	return InvalidOid;
}

List *
paxos_schemas_in_name(const ObjectAddress *object)
{
	List *schemas = list_make1_oid(paxos_object_schema(object));
	Oid *types = NULL;
	int n_types = 0;

	if (object->classId == ProcedureRelationId)
		(void) get_func_signature(object->objectId, &types, &n_types);
	for (int i = 0; i < n_types; i++)
		schemas = lappend_oid(schemas,
							  paxos_object_schema(&(ObjectAddress){TypeRelationId, types[i], 0}));
	return list_delete_oid(schemas, InvalidOid);
}

static bool
may_name(Oid role, const ObjectAddress *object)
{
	ListCell *lc;

	foreach (lc, paxos_schemas_in_name(object))
	{
		if (PaxosSchemaAclCheck(lfirst_oid(lc), role, ACL_USAGE) != ACLCHECK_OK)
			return false;
	}
	return true;
}

/* A superuser would act as the owner.  A REVOKE that reaches the columns fails without a privilege on them. */
static bool
can_execute(Oid role, const GrantStmt *stmt, const ObjectAddress *object)
{
	bool reaches_columns = !stmt->is_grant && paxos_acl_type(object) == OBJECT_TABLE &&
						   (privileges_on_whole(stmt, object) & ACL_ALL_RIGHTS_COLUMN) != 0;

	return may_name(role, object) && (role == paxos_object_owner(object) || !superuser_arg(role)) &&
		   (!reaches_columns ||
			pg_class_aclcheck(object->objectId, role, ACL_ALL_RIGHTS_COLUMN) == ACLCHECK_OK);
}

bool
paxos_has_grant_option(const ObjectAddress *object)
{
	int cache = get_object_catcache_oid(object->classId);
	HeapTuple tuple = SearchSysCacheCopy1(cache, ObjectIdGetDatum(object->objectId));
	bool isnull;
	Oid owner;
	Datum acl;

	if (!HeapTupleIsValid(tuple))
		return true;
	owner = DatumGetObjectId(
		SysCacheGetAttr(cache, tuple, get_object_attnum_owner(object->classId), &isnull));
	if (has_privs_of_role(GetUserId(), owner))
		return true;
	acl = SysCacheGetAttr(cache, tuple, get_object_attnum_acl(object->classId), &isnull);
	if (!isnull &&
		aclmask(DatumGetAclP(acl), GetUserId(), owner, ACLITEM_ALL_GOPTION_BITS, ACLMASK_ANY) != 0)
		return true;
	return object->classId == RelationRelationId &&
		   pg_attribute_aclcheck_all(object->objectId, GetUserId(),
									 ACL_GRANT_OPTION_FOR(ACL_ALL_RIGHTS_COLUMN),
									 ACLMASK_ANY) == ACLCHECK_OK;
}

void
paxos_grantor_check_same(Oid so_far, Oid grantor)
{
	if (OidIsValid(so_far) && so_far != grantor)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot change privileges as several grantors in one statement"),
				 errdetail("It could act as role \"%s\" and as role \"%s\".",
						   GetUserNameFromId(so_far, false), GetUserNameFromId(grantor, false)),
				 errhint("Name the objects, privileges and columns one by one, or use SET ROLE.")));
}

Oid
paxos_grantor(const GrantStmt *stmt, const ObjectAddress *object)
{
	Oid owner = paxos_object_owner(object);
	List *grantors = NIL;
	Oid tied = InvalidOid;
	Oid rival = InvalidOid;
	ListCell *lc;

	if (GetUserId() == owner || superuser())
		return owner;
	foreach (lc, targets_of(stmt, object))
	{
		const Target *target = lfirst(lc);
		Oid best;
		AclMode options;

		select_best_grantor(GetUserId(), target->privileges, target->acl, owner, &best, &options);
		grantors = list_append_unique_oid(grantors, best);
		if (!OidIsValid(rival))
		{
			tied = best;
			rival = rival_of(target, best, owner);
		}
	}
	if (list_length(grantors) == 1 && can_execute(linitial_oid(grantors), stmt, object))
		return linitial_oid(grantors);
	paxos_grantor_check_same(rival, tied);
	return GetUserId();
}

bool
paxos_grant_depends_on_members(const GrantStmt *stmt, const ObjectAddress *object, Oid grantor)
{
	bool revokes_option;
	ListCell *lc;

	if (grantor != paxos_object_owner(object))
		return true;
	if (stmt->is_grant)
		return false;
	revokes_option = paxos_grantee_has(stmt, paxos_acl_of(object), ACLITEM_ALL_GOPTION_BITS);
	foreach (lc, columns_of(object))
		revokes_option |=
			paxos_grantee_has(stmt, ((const Column *) lfirst(lc))->acl, ACLITEM_ALL_GOPTION_BITS);
	return revokes_option;
}
