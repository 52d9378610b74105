/*
 * deparse.c
 *	  Roles, memberships and settings of this node, described for the others as changes
 *	  (roles/change.h).
 *
 * The description is read from the catalogs, never from a statement.  So a password is its verifier,
 * with the same salt everywhere, and CURRENT_USER, FROM CURRENT and VALID UNTIL 'tomorrow' have been
 * evaluated.
 *
 * A membership is described if one of its roles is replicated, and the other is replicated or built in.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_auth_members.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_database.h"
#include "catalog/pg_shdescription.h"
#include "lib/stringinfo.h"
#include "libpq-fe.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"

#include "acceptor/configuration.h"
#include "base/clusters.h"
#include "base/own_objects.h"
#include "base/version.h"
#include "core/px_base.h"
#include "roles/bootstrap.h"
#include "roles/catalog_read.h"
#include "roles/ddl_pause.h"
#include "roles/deparse.h"
#include "roles/replicated.h"

/* Invitations of paxosctl are its members. */
#define INVITED_ROLE "paxos_invited"

/* ---- which roles ---- */

static bool
belongs_to(Oid role, const char *group_name)
{
	Oid group = get_role_oid(group_name, true);

	return OidIsValid(group) && is_member_of_role_nosuper(role, group);
}

/*
 * Without paxosctl, any role with CREATEROLE can create the group, and grant it to whomever it likes.  That must not
 * exempt those roles from replicated changes.
 */
static bool
is_invitation(Oid role)
{
	const char *name = GetUserNameFromId(role, true);

	return name != NULL &&
		   (strcmp(name, INVITED_ROLE) == 0 ||
			(strncmp(name, PAXOS_INVITATION_PREFIX, strlen(PAXOS_INVITATION_PREFIX)) == 0 &&
			 belongs_to(role, INVITED_ROLE)));
}

static bool
logs_in_as(const PaxosMember *member, const char *role)
{
	PQconninfoOption *options = PQconninfoParse(member->conninfo, NULL);
	bool found = false;

	for (PQconninfoOption *o = options; o != NULL && o->keyword != NULL; o++)
		found |= strcmp(o->keyword, "user") == 0 && o->val != NULL && strcmp(o->val, role) == 0;
	PQconninfoFree(options);
	return found;
}

/* A superuser can serve as the nodes' role without being a member of paxos_peer. */
bool
paxos_role_is_reserved(Oid role)
{
	ListCell *lc;

	if (PaxosRoleIsBuiltIn(role) || belongs_to(role, PAXOS_PEER_ROLE) || is_invitation(role))
		return true;
	foreach (lc, superuser_arg(role) ? paxos_node_members() : NIL)
	{
		if (logs_in_as(lfirst(lc), GetUserNameFromId(role, false)))
			return true;
	}
	return false;
}

static const char *
name_in(HeapTuple row)
{
	return NameStr(((Form_pg_authid) GETSTRUCT(row))->rolname);
}

static const char *
name_in_change(HeapTuple row)
{
	return ((Form_pg_authid) GETSTRUCT(row))->oid == BOOTSTRAP_SUPERUSERID ? PAXOS_BOOTSTRAP_ROLE
																		   : name_in(row);
}

const char *
paxos_role_shared_name(const PaxosRoleDescription *d, Oid role)
{
	HeapTuple row = paxos_catalog_row(paxos_key_of_role(role), d->snapshot);

	if (row == NULL)
		return NULL;
	if (PaxosRoleIsBuiltIn(role))
		return name_in_change(row);
	if (paxos_role_is_reserved(role) || (paxos_replicated_role(name_in(row), d->snapshot) == NULL &&
										 !list_member_oid(d->joining, role)))
		return NULL;
	return name_in(row);
}

Oid
paxos_role_of_shared_name(const char *name)
{
	PaxosRoleDescription latest = {0};
	const char *shared;
	Oid role;

	if (strcmp(name, PAXOS_BOOTSTRAP_ROLE) == 0)
		return BOOTSTRAP_SUPERUSERID;
	role = get_role_oid(name, true);
	shared = OidIsValid(role) ? paxos_role_shared_name(&latest, role) : NULL;
	return shared != NULL && strcmp(shared, name) == 0 ? role : InvalidOid;
}

/* ---- single facts ---- */

static void
add(PaxosRoleDescription *d, PaxosRoleChangeKind kind, const char *role, const char *name,
	const char *value)
{
	d->changes = paxos_role_change_add(d->changes, kind, role, name, value);
}

static char *
comment_of(const PaxosRoleDescription *d, Oid role)
{
	HeapTuple row = paxos_catalog_row(paxos_key_of_role_comment(role), d->snapshot);
	bool isnull;

	return row == NULL
			   ? NULL
			   : TextDatumGetCString(paxos_catalog_value(
					 SharedDescriptionRelationId, row, Anum_pg_shdescription_description, &isnull));
}

void
paxos_describe_attribute(PaxosRoleDescription *d, Oid role, const char *attribute)
{
	HeapTuple row = paxos_catalog_row(paxos_key_of_role(role), d->snapshot);

	add(d, PAXOS_ROLE_ATTRIBUTE, name_in_change(row), attribute,
		strcmp(attribute, PAXOS_ROLE_COMMENT) == 0
			? comment_of(d, role)
			: paxos_role_attribute_text(paxos_role_attribute(attribute), row));
}

static bool
has_option(HeapTuple grant, AttrNumber column)
{
	bool isnull;

	return DatumGetBool(paxos_catalog_value(AuthMemRelationId, grant, column, &isnull));
}

/* PostgreSQL 15 has no options INHERIT and SET, and its grantor can be a role that has been dropped. */
static void
describe_grant(PaxosRoleDescription *d, HeapTuple row)
{
	Form_pg_auth_members grant = (Form_pg_auth_members) GETSTRUCT(row);
	const char *member = paxos_role_shared_name(d, grant->member);
	const char *group = paxos_role_shared_name(d, grant->roleid);
	const char *grantor = paxos_role_shared_name(d, grant->grantor);
	AttrNumber inherit = get_attnum(AuthMemRelationId, "inherit_option");
	AttrNumber set = get_attnum(AuthMemRelationId, "set_option");
	HeapTuple member_row = paxos_catalog_row(paxos_key_of_role(grant->member), d->snapshot);
	StringInfoData value;

	if (member == NULL || group == NULL)
		return;
	initStringInfo(&value);
	if (grant->admin_option)
		appendStringInfoChar(&value, PAXOS_GRANT_ADMIN);
	if (inherit != InvalidAttrNumber ? has_option(row, inherit)
									 : ((Form_pg_authid) GETSTRUCT(member_row))->rolinherit)
		appendStringInfoChar(&value, PAXOS_GRANT_INHERIT);
	if (set == InvalidAttrNumber || has_option(row, set))
		appendStringInfoChar(&value, PAXOS_GRANT_SET);
	if (set != InvalidAttrNumber)
		appendStringInfoChar(&value, PAXOS_GRANT_DEPENDS);
	appendStringInfo(&value, ":%s", grantor != NULL ? grantor : PAXOS_BOOTSTRAP_ROLE);
	add(d, PAXOS_ROLE_GRANT, member, group, value.data);
}

static void
describe_grants(PaxosRoleDescription *d, Oid member, Oid group)
{
	ListCell *lc;

	foreach (lc, paxos_catalog_rows(paxos_key_of_grants(member, group), d->snapshot))
		describe_grant(d, lfirst(lc));
}

void
paxos_describe_membership(PaxosRoleDescription *d, Oid member, Oid group)
{
	const char *member_name = paxos_role_shared_name(d, member);
	const char *group_name = paxos_role_shared_name(d, group);

	if (member_name == NULL || group_name == NULL ||
		(PaxosRoleIsBuiltIn(member) && PaxosRoleIsBuiltIn(group)))
		return;
	add(d, PAXOS_ROLE_REVOKE, member_name, group_name, NULL);
	describe_grants(d, member, group);
}

static List *
settings_of(const PaxosRoleDescription *d, Oid database, Oid role)
{
	return paxos_replicated_settings(database, role, d->snapshot);
}

static void
add_setting(PaxosRoleDescription *d, Oid database, Oid role, const char *name, const char *value)
{
	add(d, OidIsValid(database) ? PAXOS_ROLE_DATABASE_SETTING : PAXOS_ROLE_SETTING,
		OidIsValid(role) ? name_in_change(paxos_catalog_row(paxos_key_of_role(role), d->snapshot))
						 : NULL,
		name, value);
}

void
paxos_describe_setting(PaxosRoleDescription *d, Oid database, Oid role, const char *name)
{
	const char *value = NULL;
	ListCell *lc;

	foreach (lc, settings_of(d, database, role))
	{
		if (value == NULL)
			value = paxos_setting_value(lfirst(lc), name);
	}
	add_setting(d, database, role, name, value);
}

void
paxos_describe_privileges(PaxosRoleDescription *d)
{
	HeapTuple row = paxos_catalog_row(paxos_key_of_database(), d->snapshot);
	Oid owner = ((Form_pg_database) GETSTRUCT(row))->datdba;
	Acl *acl = paxos_database_acl(row);

	add(d, PAXOS_ROLE_OWNER, paxos_role_shared_name(d, owner), NULL, NULL);
	for (int i = 0; i < ACL_NUM(acl); i++)
	{
		AclItem item = ACL_DAT(acl)[i];
		const char *grantee = item.ai_grantee == ACL_ID_PUBLIC
								  ? PAXOS_PUBLIC_ROLE
								  : paxos_role_shared_name(d, item.ai_grantee);

		if (grantee != NULL || item.ai_grantee == owner)
			add(d, PAXOS_ROLE_PRIVILEGES, item.ai_grantee == owner ? NULL : grantee,
				item.ai_grantor == owner ? NULL : paxos_role_shared_name(d, item.ai_grantor),
				psprintf("%u %u", (uint32) ACLITEM_GET_PRIVS(item),
						 (uint32) ACLITEM_GET_GOPTIONS(item)));
	}
}

/* ---- whole roles ---- */

static int64
new_role_id(void)
{
	int64 id;

	if (!pg_strong_random(&id, sizeof(id)))
		ereport(ERROR,
				(errcode(ERRCODE_INTERNAL_ERROR), errmsg("could not generate random values")));
	return id & PG_INT64_MAX;
}

/*
 * On one node, any role can give itself a password or settings of up to 1 GB, which no command could carry.  They must
 * not make the description of all roles too large.  So the last change loses such a value.
 */
static void
omit_if_oversized(PaxosRoleDescription *d)
{
	PaxosRoleChange *change = llast(d->changes);

	if (change->value == NULL ||
		paxos_role_field_length(change->value) + d->reserve <= PX_MAX_COMMAND_BYTES)
		return;
	ereport(WARNING,
			(errmsg("\"%s\" of %s is too large to be replicated", change->name,
					change->role != NULL ? psprintf("role \"%s\"", change->role) : "all roles")));
	change->value = NULL;
}

static void
describe_definition(PaxosRoleDescription *d, Oid role, bool by_superuser)
{
	const char *name = paxos_role_shared_name(d, role);
	PaxosReplicatedRole *known =
		list_member_oid(d->joining, role) ? NULL : paxos_replicated_role(name, d->snapshot);
	bool existed = known != NULL ? known->by_superuser : by_superuser && role != d->created;
	ListCell *lc;

	add(d, PAXOS_ROLE_DEFINE, name, psprintf(INT64_FORMAT, known ? known->id : new_role_id()),
		existed ? "t" : "f");
	for (const PaxosRoleAttribute *a = paxos_role_attributes; a->name != NULL; a++)
	{
		paxos_describe_attribute(d, role, a->name);
		omit_if_oversized(d);
	}
	paxos_describe_attribute(d, role, PAXOS_ROLE_COMMENT);
	omit_if_oversized(d);
	foreach (lc, paxos_catalog_rows(paxos_key_of_grants(InvalidOid, role), d->snapshot))
	{
		Oid member = ((Form_pg_auth_members) GETSTRUCT((HeapTuple) lfirst(lc)))->member;
		HeapTuple row = paxos_catalog_row(paxos_key_of_role(member), d->snapshot);

		if (row != NULL)
			add(d, PAXOS_ROLE_MEMBER, name, name_in(row), NULL);
	}
}

static void
describe_settings(PaxosRoleDescription *d, Oid database, Oid role)
{
	ListCell *lc;

	foreach (lc, settings_of(d, database, role))
	{
		const char *name = pnstrdup(lfirst(lc), strcspn(lfirst(lc), "="));

		add_setting(d, database, role, name, paxos_setting_value(lfirst(lc), name));
		omit_if_oversized(d);
	}
}

void
paxos_describe_bootstrap_settings(PaxosRoleDescription *d)
{
	add(d, PAXOS_ROLE_RESET, PAXOS_BOOTSTRAP_ROLE, NULL, NULL);
	if (!PaxosIsFurther(paxos_cluster))
		describe_settings(d, InvalidOid, BOOTSTRAP_SUPERUSERID);
	describe_settings(d, MyDatabaseId, BOOTSTRAP_SUPERUSERID);
}

static void
describe_bootstrap_attribute(PaxosRoleDescription *d, const char *attribute)
{
	if (!paxos_bootstrap_is_shared(attribute, d->snapshot))
		return;
	paxos_describe_attribute(d, BOOTSTRAP_SUPERUSERID, attribute);
	omit_if_oversized(d);
}

/* The parts that are shared.  paxos_replicate_database() adds the settings, if there are any. */
static void
describe_bootstrap_superuser(PaxosRoleDescription *d, bool by_superuser)
{
	bool has_settings = settings_of(d, MyDatabaseId, BOOTSTRAP_SUPERUSERID) != NIL ||
						(!PaxosIsFurther(paxos_cluster) &&
						 settings_of(d, InvalidOid, BOOTSTRAP_SUPERUSERID) != NIL);

	if (paxos_bootstrap_is_shared(NULL, d->snapshot) ||
		(by_superuser && has_settings && paxos_version_reached(PAXOS_VERSION_1_5)))
		paxos_describe_bootstrap_settings(d);
	for (const PaxosRoleAttribute *a = paxos_role_attributes; a->name != NULL; a++)
		describe_bootstrap_attribute(d, a->name);
	describe_bootstrap_attribute(d, PAXOS_ROLE_COMMENT);
}

/* The roles themselves belong to the root. */
static void
describe_further_database(PaxosRoleDescription *d, const List *roles)
{
	ListCell *lc;

	foreach (lc, lappend_oid(list_copy(roles), InvalidOid))
	{
		Oid role = lfirst_oid(lc);

		add(d, PAXOS_ROLE_RESET, OidIsValid(role) ? paxos_role_shared_name(d, role) : NULL, NULL,
			NULL);
		describe_settings(d, MyDatabaseId, role);
	}
	paxos_describe_privileges(d);
}

/* All definitions come first, because a membership can refer to any of them. */
void
paxos_describe_roles(PaxosRoleDescription *d, const List *roles, bool by_superuser,
					 bool and_database)
{
	ListCell *lc;

	if (and_database)
		describe_bootstrap_superuser(d, by_superuser);
	if (PaxosIsFurther(paxos_cluster))
	{
		if (and_database)
			describe_further_database(d, roles);
		return;
	}
	foreach (lc, roles)
		describe_definition(d, lfirst_oid(lc), by_superuser);
	foreach (lc, roles)
	{
		Oid role = lfirst_oid(lc);

		add(d, PAXOS_ROLE_RESET, paxos_role_shared_name(d, role), NULL, NULL);
		describe_grants(d, role, InvalidOid);
		describe_grants(d, InvalidOid, role);
		describe_settings(d, InvalidOid, role);
		describe_settings(d, MyDatabaseId, role);
	}
	if (!and_database)
		return;
	add(d, PAXOS_ROLE_RESET, NULL, NULL, NULL);
	describe_settings(d, InvalidOid, InvalidOid);
	describe_settings(d, MyDatabaseId, InvalidOid);
	paxos_describe_privileges(d);
}

/*
 * A role that this node lacks, or keeps for itself, gets a DEFINE only: the table of replicated roles
 * must be the same on all nodes.
 */
char *
paxos_deparse_roles(Snapshot snapshot)
{
	PaxosRoleDescription d = {.snapshot = snapshot};
	List *roles = NIL;
	ListCell *lc;

	foreach (lc, paxos_replicated_roles(snapshot))
	{
		const PaxosReplicatedRole *known = lfirst(lc);
		HeapTuple row = paxos_catalog_row(paxos_key_of_role_name(NameStr(known->name)), snapshot);
		Oid role = row != NULL ? ((Form_pg_authid) GETSTRUCT(row))->oid : InvalidOid;

		if (OidIsValid(role) && !paxos_role_is_reserved(role))
			roles = lappend_oid(roles, role);
		else
			add(&d, PAXOS_ROLE_DEFINE, NameStr(known->name), psprintf(INT64_FORMAT, known->id),
				known->by_superuser ? "t" : "f");
	}
	paxos_describe_roles(&d, roles, false, true);
	if (PaxosIsFurther(paxos_cluster))
		d.changes = paxos_order_describe(d.changes, snapshot);
	return paxos_role_changes_encode(d.changes);
}
