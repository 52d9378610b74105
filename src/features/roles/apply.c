/*
 * apply.c
 *	  Changes of roles and settings, at their slot and from a snapshot (docs/roles.md).
 *
 * Roles belong to the server, and other databases can change them.  So this node may have a role that
 * it should lack, or the reverse.  A change does not fail for that reason, with one exception:
 *
 *	- A role takes over the local role of its name only if a superuser has said that they are the same user: by
 *	  replicating a role that exists, or by adding this node.  Even then, members that it lacks on the origin lose it.
 *	- Otherwise the local role is renamed.  Its members, its sessions and its SECURITY DEFINER functions would gain
 *	  what the new role has, and the creator of the new role would gain its objects.
 *	- An ordinary role cannot have a superuser renamed.  This is the exception: the learner waits for an administrator.
 *	- Reserved roles (roles/deparse.c) are left alone, except as in roles/bootstrap.c.  So is a superuser, unless a superuser changes it.
 *	- A change of a missing role is skipped.
 *	- A role that local objects depend on is disabled instead of dropped.
 *
 * Only paxos.replicated_role, which is changed in all of these cases, is the same on all nodes.
 *
 * Whoever changes a role's attributes, its settings or its memberships in other roles holds SHARE UPDATE EXCLUSIVE on
 * that part of it.  For the database's settings and privileges that lock is on the database.  So the learner ends a
 * transaction that has an undecided change of the same thing, and all nodes apply changes in one order.  Attributes other
 * than the password lock the memberships, too.  The parts are separate because any role can change its own password and
 * settings, and must not delay a REVOKE with that.
 *
 * The session that issues a change comes here, too.  PostgreSQL has changed its catalogs already.
 *
 * State: whether a witness has to fetch the roles (learner/witness_roles.c).
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/dependency.h"
#include "catalog/pg_auth_members.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_database.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/memutils.h"

#include "base/clusters.h"
#include "base/error.h"
#include "base/own_objects.h"
#include "base/settings.h"
#include "base/stand_aside.h"
#include "replicated/database.h"
#include "roles/apply.h"
#include "roles/bootstrap.h"
#include "roles/catalog_write.h"
#include "roles/change.h"
#include "roles/database_options.h"
#include "roles/decision.h"
#include "roles/deparse.h"
#include "roles/former.h"
#include "roles/replicated.h"
#include "session/yield.h"

/* Bytes of a role's name that stay when it is renamed. */
#define KEPT_NAME_BYTES 40

/* A restart forgets what has been applied since the last fetch. */
bool paxos_witness_roles_stale = true;

typedef struct Applying
{
	bool by_superuser;
	bool on_origin; /* the statement has been executed in this transaction */
	bool snapshot;  /* it does not say who has made each change */
	bool joining;   /* a snapshot takes over all roles of the same names */
	List *kept;     /* OIDs of the roles that a snapshot brings again */
	List *gone;     /* and of those that it does not */
} Applying;

/* ---- names ---- */

static void
lock_role(Oid role, LOCKMODE mode)
{
	paxos_lock_shared_for_apply(AuthIdRelationId, role, 0, mode);
}

static void
lock_part(Oid role, PaxosRolePart part)
{
	paxos_lock_shared_for_apply(AuthIdRelationId, role, paxos_role_lock_of(part),
								ShareUpdateExclusiveLock);
}

static void
lock_database(void)
{
	paxos_lock_shared_for_apply(DatabaseRelationId, MyDatabaseId, 0, ShareUpdateExclusiveLock);
}

/* The role of a shared name, locked; or InvalidOid. */
static Oid
find_role(const char *name, LOCKMODE mode)
{
	Oid role = paxos_role_of_shared_name(name);

	if (!OidIsValid(role))
		return InvalidOid;
	lock_role(role, mode);
	return paxos_role_of_shared_name(name) == role ? role : InvalidOid;
}

/* The same for a role that is to be changed, or to get a member. */
static Oid
find_target(const Applying *a, const char *name, LOCKMODE mode)
{
	Oid role = find_role(name, mode);

	if (OidIsValid(role) && !a->by_superuser && superuser_arg(role))
	{
		ereport(WARNING, (errmsg("a change of role \"%s\" was not applied on this node", name),
						  errdetail("The role is a superuser here, and the change was not made by "
									"a superuser.")));
		return InvalidOid;
	}
	return role;
}

static void
move_aside(Oid role, const char *name)
{
	char *other =
		psprintf("%.*s_local_%u", pg_mbcliplen(name, strlen(name), KEPT_NAME_BYTES), name, role);

	/* Any role with CREATEROLE can have taken that name. */
	for (uint32 n = role + 1; OidIsValid(paxos_role_holding_name(other)); n++)
		other =
			psprintf("%.*s_local_%u", pg_mbcliplen(name, strlen(name), KEPT_NAME_BYTES), name, n);
	ereport(WARNING, (errmsg("local role \"%s\" was renamed to \"%s\"", name, other),
					  errdetail("A replicated role has taken its name.")));
	lock_role(role, AccessExclusiveLock);
	paxos_role_rename(role, other);
}

static bool
may_rename(const Applying *a, Oid role)
{
	if (!superuser_arg(role))
		return true;
	if (!a->snapshot)
		return a->by_superuser;
	return a->joining || list_member_oid(a->kept, role) || list_member_oid(a->gone, role);
}

/* Returns false if the name belongs to a reserved role. */
static bool
free_name(const Applying *a, const char *name)
{
	Oid holder = paxos_role_holding_name(name);

	if (!OidIsValid(holder))
		return true;
	if (paxos_role_is_reserved(holder))
	{
		ereport(WARNING, (errmsg("role \"%s\" is not replicated to this node", name),
						  errdetail("A reserved role has that name here.")));
		return false;
	}
	if (!may_rename(a, holder))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("local superuser \"%s\" blocks replication", name),
						errdetail("A replicated role has its name."),
						errhint("Rename the superuser, in another database of this server.")));
	move_aside(holder, name);
	return true;
}

static void
give_name(const Applying *a, Oid role, const char *name)
{
	lock_role(role, AccessExclusiveLock);
	if (free_name(a, name))
		paxos_role_rename(role, name);
}

/* ---- roles ---- */

/* What a DEFINE and the changes after it say about a role. */
typedef struct Definition
{
	const char *name;
	int64 id;
	bool existed;   /* it was a local role, which a superuser has replicated */
	bool described; /* it is not if the source of a snapshot lacks the role */
	bool superuser;
	List *members; /* their names */
} Definition;

static Definition
read_definition(const List *changes, int position)
{
	const PaxosRoleChange *c = list_nth(changes, position);
	Definition d = {
		.name = c->role, .id = strtoi64(c->name, NULL, 10), .existed = c->value[0] == 't'};
	ListCell *lc;

	for_each_from(lc, changes, position + 1)
	{
		c = lfirst(lc);
		if (c->kind == PAXOS_ROLE_MEMBER)
			d.members = lappend(d.members, makeString(pstrdup(c->name)));
		else if (c->kind != PAXOS_ROLE_ATTRIBUTE)
			break;
		else if (strcmp(c->name, "superuser") == 0 && strcmp(c->role, d.name) == 0)
			d.superuser = c->value != NULL && c->value[0] == 't';
		d.described = true;
	}
	return d;
}

/* A superuser can define a role again, to repair a node that has lost it. */
static bool
is_replicated_already(const Applying *a, const Definition *d, Oid holder)
{
	if (a->snapshot)
		return list_member_oid(a->kept, holder);
	return a->by_superuser && paxos_replicated_role(d->name, NULL) != NULL;
}

/* Whoever can act as a local superuser has nothing to gain.  No ordinary role becomes a superuser. */
static bool
may_take_over(const Applying *a, const Definition *d, Oid holder)
{
	if (superuser_arg(holder))
		return d->superuser || d->existed;
	return !d->superuser && (d->existed || a->joining);
}

static void
revoke_from_strangers(const Definition *d, Oid role)
{
	ListCell *lc;

	foreach (lc, paxos_catalog_rows_to_change(paxos_key_of_grants(InvalidOid, role)))
	{
		Oid member = ((Form_pg_auth_members) GETSTRUCT((HeapTuple) lfirst(lc)))->member;
		char *name = GetUserNameFromId(member, false);

		if (list_member(d->members, makeString(name)) || superuser_arg(member))
			continue;
		ereport(WARNING,
				(errmsg("role \"%s\" was revoked from role \"%s\"", d->name, name),
				 errdetail("It is replicated now, and had this member on this node only.")));
		paxos_role_revoke(lfirst(lc));
	}
}

static bool
is_unused(Oid role)
{
	char *detail;
	char *detail_log;

	lock_role(role, AccessExclusiveLock);
	return paxos_catalog_rows(paxos_key_of_grants(InvalidOid, role), NULL) == NIL &&
		   !checkSharedDependencies(AuthIdRelationId, role, &detail, &detail_log);
}

/* Returns false if the role is to stay unknown on this node. */
static bool
provide_role(const Applying *a, const Definition *d)
{
	Oid holder = paxos_role_holding_name(d->name);

	if (OidIsValid(holder) && !paxos_role_is_reserved(holder))
	{
		lock_role(holder, ShareUpdateExclusiveLock);
		if (is_replicated_already(a, d, holder))
			return true;
		if (may_take_over(a, d, holder))
		{
			revoke_from_strangers(d, holder);
			return true;
		}

		/* A witness applies no DDL, so it can do without the role. */
		if (paxos_witness && !may_rename(a, holder))
		{
			ereport(WARNING, (errmsg("role \"%s\" is not replicated to this node", d->name),
							  errdetail("A superuser has that name here.")));
			return false;
		}
		if (a->by_superuser && !a->snapshot && is_unused(holder))
			paxos_role_drop(holder);
	}
	if (free_name(a, d->name))
		(void) paxos_role_create(d->name);
	return true;
}

static void
define(const Applying *a, const List *changes, int position)
{
	Definition d = read_definition(changes, position);

	if (a->on_origin || !d.described || provide_role(a, &d))
		paxos_replicated_role_put(d.name, d.id, d.existed);
}

static void
rename_role(const Applying *a, const PaxosRoleChange *c)
{
	Oid role = a->on_origin ? InvalidOid : find_target(a, c->role, AccessExclusiveLock);
	PaxosReplicatedRole *known = paxos_replicated_role(c->role, NULL);

	if (OidIsValid(role) && !PaxosRoleIsBuiltIn(role))
		give_name(a, role, c->name);
	else if (!a->on_origin && !a->by_superuser)
		(void) free_name(a, c->name);
	if (known == NULL)
		return;
	paxos_replicated_role_remove(c->role);

	/* A node that has missed the role must not let it take over a local one by its new name. */
	paxos_replicated_role_put(c->name, known->id, false);
}

static void
drop(const Applying *a, const PaxosRoleChange *c)
{
	Oid role = a->on_origin ? InvalidOid : find_target(a, c->role, AccessExclusiveLock);

	if (OidIsValid(role) && !PaxosRoleIsBuiltIn(role))
		paxos_role_drop(role);
	paxos_replicated_role_remove(c->role);
}

static bool
is_of_bootstrap_superuser(const PaxosRoleChange *c)
{
	if (c->kind == PAXOS_ROLE_ATTRIBUTE)
		return strcmp(c->role, PAXOS_BOOTSTRAP_ROLE) == 0 && paxos_bootstrap_can_share(c->name);
	return c->kind == PAXOS_ROLE_RESET && c->role != NULL &&
		   strcmp(c->role, PAXOS_BOOTSTRAP_ROLE) == 0;
}

/* The first change of its settings begins with a RESET. */
static void
share_bootstrap_part(const PaxosRoleChange *c)
{
	lock_part(BOOTSTRAP_SUPERUSERID, PAXOS_LOCK_OF_ATTRIBUTES);
	paxos_bootstrap_share(c->kind == PAXOS_ROLE_ATTRIBUTE ? c->name : NULL);
}

static void
set_attribute(const Applying *a, const PaxosRoleChange *c)
{
	Oid role = find_target(
		a, c->role, strcmp(c->name, "password") == 0 ? AccessShareLock : ShareUpdateExclusiveLock);

	if (!OidIsValid(role) || (PaxosRoleIsBuiltIn(role) && !is_of_bootstrap_superuser(c)))
		return;
	lock_part(role, PAXOS_LOCK_OF_ATTRIBUTES);
	if (strcmp(c->name, "superuser") == 0 &&
		(c->value != NULL && c->value[0] == 't') != superuser_arg(role))
		lock_part(role, PAXOS_LOCK_OF_SETTINGS); /* find_target() depends on it */
	paxos_role_set_attribute(role, c->name, c->value);
}

/* ---- memberships and settings ---- */

/* Those with local roles stay. */
static void
revoke_shared(Oid member, Oid group)
{
	PaxosRoleDescription latest = {0};
	ListCell *lc;

	foreach (lc, paxos_catalog_rows_to_change(paxos_key_of_grants(member, group)))
	{
		Form_pg_auth_members grant = (Form_pg_auth_members) GETSTRUCT((HeapTuple) lfirst(lc));

		if (paxos_role_shared_name(&latest, grant->member) != NULL &&
			paxos_role_shared_name(&latest, grant->roleid) != NULL)
			paxos_role_revoke(lfirst(lc));
	}
}

static void
set_membership(const Applying *a, const PaxosRoleChange *c)
{
	Oid member = find_role(c->role, ShareUpdateExclusiveLock);
	Oid group = find_target(a, c->name, AccessShareLock);
	const char *colon;
	Oid grantor;

	if (!OidIsValid(member) || !OidIsValid(group))
		return;
	if (c->kind == PAXOS_ROLE_REVOKE)
	{
		revoke_shared(member, group);
		return;
	}
	colon = strchr(c->value, ':');
	grantor = find_role(colon + 1, AccessShareLock);
	paxos_role_grant(member, group, OidIsValid(grantor) ? grantor : BOOTSTRAP_SUPERUSERID,
					 pnstrdup(c->value, colon - c->value));
}

/* Also for RESET. */
static void
set_setting(const Applying *a, const PaxosRoleChange *c)
{
	Oid role = c->role != NULL ? find_target(a, c->role, AccessShareLock) : InvalidOid;

	if (c->role == NULL)
		lock_database();
	else if (OidIsValid(role))
		lock_part(role, PAXOS_LOCK_OF_SETTINGS);
	else
		return;
	if (PaxosIsFurther(paxos_cluster))
	{
		paxos_role_set_setting(MyDatabaseId, role, c->name, c->value);
		return;
	}
	if (c->kind != PAXOS_ROLE_DATABASE_SETTING)
		paxos_role_set_setting(InvalidOid, role, c->name, c->value);
	if (c->kind != PAXOS_ROLE_SETTING)
		paxos_role_set_setting(MyDatabaseId, role, c->name, c->value);
	if (c->kind == PAXOS_ROLE_RESET && !PaxosRoleIsBuiltIn(role))
	{
		lock_part(role, PAXOS_LOCK_OF_MEMBERSHIPS);
		revoke_shared(role, InvalidOid);
		revoke_shared(InvalidOid, role);
	}
}

/* ---- the database's owner and privileges ---- */

static List *
add_privileges(List *items, Oid grantee, Oid grantor, AclMode privileges, AclMode options)
{
	AclItem *item = NULL;
	ListCell *lc;

	foreach (lc, items)
	{
		if (((AclItem *) lfirst(lc))->ai_grantee == grantee &&
			((AclItem *) lfirst(lc))->ai_grantor == grantor)
			item = lfirst(lc);
	}
	if (item == NULL)
	{
		item = palloc0(sizeof(AclItem));
		item->ai_grantee = grantee;
		item->ai_grantor = grantor;
		items = lappend(items, item);
	}
	item->ai_privs |= privileges | ACL_GRANT_OPTION_FOR(options);
	return items;
}

/* REVOKE CONNECT ... FROM PUBLIC must not keep the nodes from each other. */
static List *
keep_peers_connected(List *items, Oid owner)
{
	Oid peer = get_role_oid(PAXOS_PEER_ROLE, true);
	ListCell *lc;

	foreach (lc, items)
	{
		const AclItem *item = lfirst(lc);

		if (item->ai_grantee == ACL_ID_PUBLIC && (item->ai_privs & ACL_CONNECT) != 0)
			return items;
	}
	return OidIsValid(peer) ? add_privileges(items, peer, owner, ACL_CONNECT, 0) : items;
}

/* The change at 'position' is OWNER, and PRIVILEGES follow.  Those of local roles stay. */
static void
set_privileges(const Applying *a, const List *changes, int position)
{
	const PaxosRoleChange *c = list_nth(changes, position);
	PaxosRoleDescription latest = {0};
	List *items = NIL;
	HeapTuple row;
	Oid old_owner;
	Oid owner;
	Acl *old;
	ListCell *lc;

	lock_database();
	row = linitial(paxos_catalog_rows_to_change(paxos_key_of_database()));
	old = paxos_database_acl(row);
	old_owner = ((Form_pg_database) GETSTRUCT(row))->datdba;
	owner = c->role != NULL ? find_role(c->role, AccessShareLock) : InvalidOid;
	if (!OidIsValid(owner))
		owner = old_owner;
	for_each_from(lc, changes, position + 1)
	{
		bool to_public;
		Oid grantee;
		Oid grantor;
		char *rest;
		AclMode privileges;

		c = lfirst(lc);
		if (c->kind != PAXOS_ROLE_PRIVILEGES)
			break;
		to_public = c->role != NULL && strcmp(c->role, PAXOS_PUBLIC_ROLE) == 0;
		grantee = to_public         ? ACL_ID_PUBLIC
				  : c->role != NULL ? find_role(c->role, AccessShareLock)
									: owner;
		grantor = c->name != NULL ? find_role(c->name, AccessShareLock) : InvalidOid;
		privileges = strtoul(c->value, &rest, 10);
		if (to_public || OidIsValid(grantee))
			items = add_privileges(items, grantee, OidIsValid(grantor) ? grantor : owner,
								   privileges, strtoul(rest, NULL, 10));
	}
	for (int i = 0; i < ACL_NUM(old); i++)
	{
		AclItem item = ACL_DAT(old)[i];

		if (item.ai_grantee != ACL_ID_PUBLIC && item.ai_grantee != old_owner &&
			!list_member_oid(a->gone, item.ai_grantee) &&
			paxos_role_shared_name(&latest, item.ai_grantee) == NULL)
			items = add_privileges(items, item.ai_grantee,
								   item.ai_grantor == old_owner ? owner : item.ai_grantor,
								   ACLITEM_GET_PRIVS(item), ACLITEM_GET_GOPTIONS(item));
	}
	paxos_database_set_privileges(owner, keep_peers_connected(items, owner));
}

/* ---- commands and snapshots ---- */

/* Each change of a setting copies all settings of its role, which can have megabytes. */
static void
apply_changes(const Applying *a, const List *changes)
{
	MemoryContext cxt =
		AllocSetContextCreate(CurrentMemoryContext, "paxos role change", ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(cxt);
	ListCell *lc;

	foreach (lc, changes)
	{
		const PaxosRoleChange *c = lfirst(lc);

		if (is_of_bootstrap_superuser(c))
			share_bootstrap_part(c);
		switch (c->kind)
		{
			case PAXOS_ROLE_DEFINE:
				define(a, changes, foreach_current_index(lc));
				break;
			case PAXOS_ROLE_RENAME:
				rename_role(a, c);
				break;
			case PAXOS_ROLE_DROP:
				drop(a, c);
				break;
			case PAXOS_ROLE_DECISION:
				paxos_decision_apply(c);
				break;
			case PAXOS_ROLE_ATTRIBUTE:
				if (!a->on_origin)
					set_attribute(a, c);
				break;
			case PAXOS_ROLE_REVOKE:
			case PAXOS_ROLE_GRANT:
				if (!a->on_origin)
					set_membership(a, c);
				break;
			case PAXOS_ROLE_RESET:
			case PAXOS_ROLE_SETTING:
			case PAXOS_ROLE_DATABASE_SETTING:
				if (!a->on_origin)
					set_setting(a, c);
				break;
			case PAXOS_ROLE_OWNER:
				set_privileges(a, changes, foreach_current_index(lc));
				break;
			case PAXOS_ROLE_OPTIONS:
				lock_database();
				paxos_database_options_apply(c);
				break;
			case PAXOS_ROLE_MEMBER:
			case PAXOS_ROLE_STAMP:
			case PAXOS_ROLE_PRIVILEGES:
				break;
		}
		MemoryContextReset(cxt);
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(cxt);
}

/* A command of paxos_replicate_database() can come after a concurrent paxos_unreplicate_database(). */
void
paxos_roles_apply(const PaxosDdlOp *op)
{
	Applying a = {.by_superuser = (op->flags & PAXOS_DDL_BY_SUPERUSER) != 0,
				  .on_origin = !paxos_applying && paxos_proposed_verdict != PAXOS_VERDICT_COMPLETE};

	if (paxos_database_replicated())
		apply_changes(&a, paxos_role_changes_of(op));
}

/* The name that the role with this ID has in the description, or NULL. */
static const char *
name_of_id(const List *changes, int64 id)
{
	ListCell *lc;

	foreach (lc, changes)
	{
		const PaxosRoleChange *c = lfirst(lc);

		if (c->kind == PAXOS_ROLE_DEFINE && strtoi64(c->name, NULL, 10) == id)
			return c->role;
	}
	return NULL;
}

/*
 * The roles that were replicated when this server left count as replicated again.  If one has been renamed, paxosctl has made a copy
 * under the new name, which must not survive beside it.  If the copy is in use already, the old role goes instead.
 */
static void
recall_former_roles(const List *changes)
{
	List *recalled = NIL;
	ListCell *lc;

	foreach (lc, paxos_former_roles_take())
	{
		PaxosReplicatedRole *old = lfirst(lc);

		if (paxos_replicated_role(NameStr(old->name), NULL) != NULL)
			continue;
		paxos_replicated_role_put(NameStr(old->name), old->id, false);
		recalled = lappend(recalled, old);
	}
	foreach (lc, recalled)
	{
		const PaxosReplicatedRole *old = lfirst(lc);
		const char *name = name_of_id(changes, old->id);
		Oid copy = name != NULL ? paxos_role_holding_name(name) : InvalidOid;

		if (!OidIsValid(copy) || paxos_role_is_reserved(copy) ||
			paxos_replicated_role(name, NULL) != NULL)
			continue;
		if (is_unused(copy))
			paxos_role_drop(copy);
		else
			paxos_replicated_role_put(NameStr(old->name), 0, false);
	}
}

List *
paxos_roles_restore(const char *description, bool joining)
{
	Applying a = {.by_superuser = true, .snapshot = true, .joining = joining};
	List *changes = description != NULL ? paxos_role_changes_decode(description) : NIL;
	List *names = NIL;
	ListCell *lc;
	ListCell *ln;

	if (PaxosIsFurther(paxos_cluster))
	{
		apply_changes(&a, changes);
		return NIL;
	}

	/* The source's roles are local now, and can have been changed there alone. */
	if (description == NULL && paxos_replicated_roles(NULL) != NIL)
		ereport(
			WARNING,
			(errmsg("the roles of this node may be outdated"),
			 errdetail(
				 "Roles ceased to be replicated while the node was behind, so it can have missed changes."),
			 errhint("Compare them with those of another node.")));

	if (description != NULL)
		recall_former_roles(changes);

	/* All roles are found before any is renamed, because two can have swapped their names. */
	foreach (lc, description != NULL ? paxos_replicated_roles(NULL) : NIL)
	{
		const PaxosReplicatedRole *old = lfirst(lc);
		Oid role = paxos_role_of_shared_name(NameStr(old->name));
		const char *name = name_of_id(changes, old->id);

		if (OidIsValid(role) && name == NULL)
			a.gone = lappend_oid(a.gone, role);
		else if (OidIsValid(role))
		{
			a.kept = lappend_oid(a.kept, role);
			names = lappend(names, unconstify(char *, name));
		}
	}
	paxos_replicated_roles_clear();
	forboth (lc, a.kept, ln, names)
	{
		if (paxos_role_holding_name(lfirst(ln)) != lfirst_oid(lc))
			give_name(&a, lfirst_oid(lc), lfirst(ln));
	}
	apply_changes(&a, changes);
	return a.gone;
}

/*
 * One whose name has been given to a new role can have been taken over by that.  A grant can depend on its
 * grantor, so all memberships go first.
 */
void
paxos_roles_drop(const List *roles)
{
	PaxosRoleDescription latest = {0};
	List *dropped = NIL;
	ListCell *lc;

	foreach (lc, roles)
	{
		Oid role = lfirst_oid(lc);

		if (paxos_role_shared_name(&latest, role) != NULL)
			continue;
		lock_role(role, AccessExclusiveLock);
		if (GetUserNameFromId(role, true) == NULL)
			continue;
		paxos_role_revoke_all(role);
		dropped = lappend_oid(dropped, role);
	}
	foreach (lc, dropped)
		paxos_role_drop(lfirst_oid(lc));
}

void
paxos_roles_note_on_witness(const char *bytes, Size len)
{
	MemoryContext context;
	MemoryContext old;
	PaxosCommand command;
	bool decodes;

	if (paxos_witness_roles_stale || paxos_command_says_keyed(bytes, len) ||
		!paxos_database_replicated())
		return;
	context = AllocSetContextCreate(CurrentMemoryContext, "paxos command on a witness",
									ALLOCSET_DEFAULT_SIZES);
	old = MemoryContextSwitchTo(context);
	decodes = paxos_command_decode(bytes, len, &command);
	if (decodes && command.kind == PAXOS_COMMAND_DDL)
		paxos_witness_roles_stale = /* the latter can follow a conversion, which has brought roles */
			command.u.ddl.kind == PAXOS_DDL_ROLE || command.u.ddl.kind == PAXOS_DDL_REPLICATE;
	else if (decodes && command.kind == PAXOS_COMMAND_FINISH)
		paxos_witness_roles_stale = command.u.finish.commits && command.u.finish.has_ddl;
	else if (decodes && command.kind == PAXOS_COMMAND_SET)
	{
		/* A witness does not keep the parts that have brought earlier steps. */
		paxos_witness_roles_stale = command.u.set.first_steps > 0;
		for (int i = 0; i < command.u.set.n_steps; i++)
			paxos_witness_roles_stale |= command.u.set.steps[i].ddl.kind == PAXOS_DDL_ROLE;
	}
	MemoryContextSwitchTo(old);
	MemoryContextDelete(context);
}
