/*
 * owner.c
 *	  The owner of an extension in a replicated database.
 *
 * The owner can drop the extension on all nodes, with the columns that use it.  So a role that has lost it on one node must not
 * keep it on another.  The members are reassigned one by one if it is replicated, and else keep their owners.
 *
 * An extension that differs from the origin's is left alone: the checks of local objects trust that of a superuser
 * (ddl/bindings/needed_extension.c, ddl/bindings/local_extension.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_extension.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "utils/acl.h"

#include "base/catalog_scan.h"
#include "command/ddl_option.h"
#include "ddl/apply/statement.h"
#include "ddl/bindings/local_extension.h"
#include "ddl/catalog/object_use.h"
#include "extensions/apply.h"
#include "extensions/owner.h"
#include "extensions/record.h"
#include "tables/extension_member.h"
#include "tables/object.h"

static Oid
owner_of(Oid extension)
{
	return paxos_object_owner(&(ObjectAddress){ExtensionRelationId, extension, 0});
}

/* PostgreSQL has no statement for this. */
static void
set_owner(Oid extension, Oid owner)
{
	(void) paxos_object_set(ExtensionRelationId, extension, Anum_pg_extension_extowner,
							ObjectIdGetDatum(owner), false);
	changeDependencyOnOwner(ExtensionRelationId, extension, owner);
	CommandCounterIncrement();
}

const char *
paxos_extension_digest_here(const char *name)
{
	char *version;
	char *schema;

	return paxos_extension_look_up(name, &version, &schema)
			   ? paxos_extension_digest(name, schema, version)
			   : "";
}

void
paxos_extension_reassign(const PaxosDdlOp *op, const ReassignOwnedStmt *stmt)
{
	const char *digest = paxos_ddl_option(op, PAXOS_OPTION_EXTENSION_DIGEST);
	Oid former = get_rolespec_oid(linitial(stmt->roles), true);
	Oid extension = paxos_extension_lock(op->schema);

	if (!OidIsValid(extension) || owner_of(extension) != former || digest == NULL ||
		strcmp(digest, paxos_extension_digest_here(op->schema)) != 0)
		return;

	/* An ordinary role must not act for a superuser that has its name on this node. */
	if ((op->flags & PAXOS_DDL_AS_OWNER) == 0 || !superuser_arg(former))
		set_owner(extension, paxos_ddl_role_here(op->owner));
}

/* Would DROP EXTENSION ... CASCADE reach anything local that its script has not created? */
static bool
has_local_objects(Oid extension)
{
	ListCell *lc;
	int64 id;

	foreach (lc, paxos_extension_uses(list_make1_oid(extension)))
	{
		const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;

		if (paxos_object_place(user, &id) == PAXOS_PLACE_LOCAL)
			return true;
	}
	return paxos_extension_added_members(extension) != NIL;
}

/* The extension can also be one that a role has created on this node alone.  No ordinary role gains by that. */
void
paxos_extension_load_owner(const char *name, const char *owner)
{
	Oid role = get_role_oid(owner, true);
	Oid extension = get_extension_oid(name, true);

	if (!OidIsValid(extension) || owner_of(extension) == role ||
		(superuser_arg(owner_of(extension)) && paxos_extension_id(extension) == 0) ||
		paxos_extension_lock(name) != extension)
		return;

	/* A replicated one needs the same owner everywhere, and is not dropped while local objects use it. */
	if (!OidIsValid(role) || (!superuser_arg(role) && paxos_extension_id(extension) == 0 &&
							  has_local_objects(extension)))
		role = BOOTSTRAP_SUPERUSERID;
	ereport(LOG, (errmsg("paxos learner: extension \"%s\" passes from role \"%s\" to role \"%s\"",
						 name, GetUserNameFromId(owner_of(extension), false),
						 GetUserNameFromId(role, false))));
	set_owner(extension, role);
}
