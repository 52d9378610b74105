/*
 * grantor.c
 *	  The role that executes a GRANT or REVOKE on all nodes.
 *
 * PostgreSQL records a grant for one of the roles whose privileges the user has: the owner, or a holder of the grant option.
 * Among several it prefers the nearest, and then the lowest OID, which differs between nodes.  So the origin chooses, and the
 * command is executed as the chosen role, which is then its own first choice everywhere.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_attribute.h"
#include "catalog/pg_class.h"
#include "miscadmin.h"
#include "nodes/value.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/catcache.h"
#include "utils/syscache.h"

#include "apply/acl.h"
#include "ddl/grantor.h"
#include "tables/object.h"

/* The object itself or one of its columns.  PostgreSQL chooses a grantor for each. */
typedef struct Target
{
	AclMode privileges;
	const Acl *acl;
} Target;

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

static List *
targets_of(const GrantStmt *stmt, const ObjectAddress *object, Oid owner)
{
	const Acl *acl = paxos_acl_of(object);
	AclMode all = aclmask(acldefault(paxos_acl_type(object), owner), owner, owner, ~(AclMode) 0,
						  ACLMASK_ALL) &
				  ~ACLITEM_ALL_GOPTION_BITS;
	AclMode whole = named_privileges(stmt, NULL) & all;
	List *targets = add_target(NIL, whole, acl);
	CatCList *columns;

	if (object->classId != RelationRelationId)
		return targets;
	columns = SearchSysCacheList1(ATTNUM, ObjectIdGetDatum(object->objectId));
	for (int i = 0; i < columns->n_members; i++)
	{
		HeapTuple tuple = &columns->members[i]->tuple;
		Form_pg_attribute column = (Form_pg_attribute) GETSTRUCT(tuple);
		AclMode privileges = named_privileges(stmt, NameStr(column->attname));
		bool isnull;
		Datum own = SysCacheGetAttr(ATTNUM, tuple, Anum_pg_attribute_attacl, &isnull);

		/* Revoking a privilege on a table revokes it on the columns, too. */
		if (!stmt->is_grant && !isnull)
			privileges |= whole & ACL_ALL_RIGHTS_COLUMN;
		targets = add_target(targets, privileges, isnull ? acl : aclconcat(acl, DatumGetAclP(own)));
	}
	ReleaseSysCacheList(columns);
	return targets;
}

/* The roles among which PostgreSQL can choose. */
static List *
candidates_for(const List *targets, Oid owner)
{
	List *roles = has_privs_of_role(GetUserId(), owner) ? list_make1_oid(owner) : NIL;
	ListCell *lc;

	foreach (lc, targets)
	{
		const Target *target = lfirst(lc);

		for (int i = 0; i < ACL_NUM(target->acl); i++)
		{
			const AclItem *item = &ACL_DAT(target->acl)[i];

			if ((ACLITEM_GET_GOPTIONS(*item) & target->privileges) != 0 &&
				has_privs_of_role(GetUserId(), item->ai_grantee))
				roles = list_append_unique_oid(roles, item->ai_grantee);
		}
	}
	return roles;
}

void
paxos_grantor_check_same(Oid so_far, Oid grantor)
{
	if (OidIsValid(so_far) && so_far != grantor)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot change privileges as several grantors in one statement"),
				 errdetail("It would act as role \"%s\" and as role \"%s\".",
						   GetUserNameFromId(so_far, false), GetUserNameFromId(grantor, false)),
				 errhint("Name the objects and columns one by one, or use SET ROLE.")));
}

Oid
paxos_grantor(const GrantStmt *stmt, const ObjectAddress *object)
{
	Oid owner = paxos_object_owner(object);
	Oid grantor = InvalidOid;
	List *targets;
	ListCell *lc;

	if (GetUserId() == owner || superuser())
		return owner;
	targets = targets_of(stmt, object, owner);

	/* All nodes make the same choice.  The user is preferred, because a role with the option can lack USAGE on the schema. */
	if (list_length(candidates_for(targets, owner)) <= 1)
		return has_privs_of_role(GetUserId(), owner) ? owner : GetUserId();
	foreach (lc, targets)
	{
		const Target *target = lfirst(lc);
		Oid best;
		AclMode options;

		select_best_grantor(GetUserId(), target->privileges, target->acl, owner, &best, &options);
		paxos_grantor_check_same(grantor, best);
		grantor = best;
	}

	/* A superuser acts as the owner, with all grant options. */
	if (superuser_arg(grantor))
		paxos_grantor_check_same(grantor, owner);
	return grantor;
}
