/*
 * taking.c
 *	  Whether a statement takes something from a role, so that a mixed transaction (roles/mixed.c) has to postpone it.
 *
 * That is judged by its effect.  Scripts are written to be repeated, so many a DROP ROLE IF EXISTS, REVOKE or NOSUPERUSER has none.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_auth_members.h"
#include "nodes/parsenodes.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"

#include "roles/catalog_read.h"
#include "roles/taking.h"

/* DDL can depend on these.  PostgreSQL 15 has only the first of the options. */
static const char *const attributes[] = {"superuser", "inherit", "bypassrls"};
static const char *const grant_options[] = {"admin_option", "inherit_option", "set_option"};

typedef struct Membership
{
	Oid member;
	Oid group;
} Membership;

static Oid
role_of(const RoleSpec *spec)
{
	return spec->roletype == ROLESPEC_PUBLIC ? InvalidOid : get_rolespec_oid(spec, true);
}

static List *
add_members(List *memberships, const List *specs, Oid group)
{
	ListCell *lc;

	foreach (lc, specs)
	{
		Membership *m = palloc(sizeof(Membership));

		*m = (Membership){role_of(lfirst(lc)), group};
		if (OidIsValid(m->member) && OidIsValid(group))
			memberships = lappend(memberships, m);
	}
	return memberships;
}

static List *
add_members_of_options(const List *options, Oid group)
{
	List *memberships = NIL;
	ListCell *lc;

	foreach (lc, options)
	{
		const DefElem *option = lfirst(lc);

		if (strcmp(option->defname, "rolemembers") == 0 ||
			strcmp(option->defname, "adminmembers") == 0)
			memberships = add_members(memberships, (List *) option->arg, group);
	}
	return memberships;
}

/* Those that the statement names, except where the member is new. */
static List *
memberships_of(const Node *stmt)
{
	const GrantRoleStmt *grant = (const GrantRoleStmt *) stmt;
	const CreateRoleStmt *create = (const CreateRoleStmt *) stmt;
	const AlterRoleStmt *alter = (const AlterRoleStmt *) stmt;
	List *memberships = NIL;
	ListCell *lc;

	if (IsA(stmt, CreateRoleStmt))
		return add_members_of_options(create->options, get_role_oid(create->role, true));
	if (IsA(stmt, AlterRoleStmt))
		return add_members_of_options(alter->options, role_of(alter->role));
	foreach (lc, IsA(stmt, GrantRoleStmt) ? grant->granted_roles : NIL)
	{
		const char *group = lfirst_node(AccessPriv, lc)->priv_name;

		if (group != NULL)
			memberships = add_members(memberships, grant->grantee_roles, get_role_oid(group, true));
	}
	return memberships;
}

static List *
add_rights_of_member(List *rights, const Membership *m)
{
	ListCell *lc;

	foreach (lc, paxos_catalog_rows(paxos_key_of_grants(m->member, m->group), NULL))
	{
		HeapTuple row = lfirst(lc);
		char *grant = psprintf("%u in %u by %u", m->member, m->group,
							   ((Form_pg_auth_members) GETSTRUCT(row))->grantor);

		rights = lappend(rights, makeString(grant));
		for (size_t i = 0; i < lengthof(grant_options); i++)
		{
			AttrNumber column = get_attnum(AuthMemRelationId, grant_options[i]);
			bool isnull;

			if (column != InvalidAttrNumber &&
				DatumGetBool(paxos_catalog_value(AuthMemRelationId, row, column, &isnull)))
				rights = lappend(rights, makeString(psprintf("%s %s", grant, grant_options[i])));
		}
	}
	return rights;
}

static String *
attribute_of(Oid role, const char *name)
{
	return makeString(psprintf("%u has %s", role, name));
}

static List *
add_attributes(List *rights, Oid role)
{
	HeapTuple row = OidIsValid(role) ? paxos_catalog_row(paxos_key_of_role(role), NULL) : NULL;

	for (size_t i = 0; row != NULL && i < lengthof(attributes); i++)
	{
		if (paxos_role_attribute_text(paxos_role_attribute(attributes[i]), row)[0] == 't')
			rights = lappend(rights, attribute_of(role, attributes[i]));
	}
	return rights;
}

List *
paxos_role_rights(const Node *stmt)
{
	List *rights = NIL;
	ListCell *lc;

	foreach (lc, IsA(stmt, DropRoleStmt) ? ((const DropRoleStmt *) stmt)->roles : NIL)
	{
		const char *name = lfirst_node(RoleSpec, lc)->rolename;

		if (name != NULL && OidIsValid(get_role_oid(name, true)))
			rights = list_append_unique(rights, makeString(pstrdup(name)));
	}
	foreach (lc, memberships_of(stmt))
		rights = add_rights_of_member(rights, lfirst(lc));
	if (IsA(stmt, AlterRoleStmt))
		rights = add_attributes(rights, role_of(((const AlterRoleStmt *) stmt)->role));
	return rights;
}

List *
paxos_role_rights_lost(const Node *stmt, const List *before)
{
	return before != NIL ? list_difference(before, paxos_role_rights(stmt)) : NIL;
}

List *
paxos_role_parts(const Node *stmt, const List *lost)
{
	const AlterRoleStmt *alter = (const AlterRoleStmt *) stmt;
	List *parts = NIL;
	ListCell *lc;

	if (IsA(stmt, CreateRoleStmt))
		parts = list_make1(makeString(pstrdup(((const CreateRoleStmt *) stmt)->role)));
	if (IsA(stmt, DropRoleStmt))
		parts = lost != NIL ? list_copy(lost) : NIL;
	foreach (lc, IsA(stmt, AlterRoleStmt) ? alter->options : NIL)
	{
		const char *name = lfirst_node(DefElem, lc)->defname;

		if (paxos_role_attribute(name) != NULL)
			parts = lappend(parts, attribute_of(role_of(alter->role), name));
	}
	foreach (lc, memberships_of(stmt))
	{
		const Membership *m = lfirst(lc);

		parts = lappend(parts, makeString(psprintf("%u in %u", m->member, m->group)));
		if (lost == NIL) /* from PostgreSQL 16 on, it is the default for a grant */
			parts = lappend(parts, attribute_of(m->member, "inherit"));
	}
	return parts;
}
