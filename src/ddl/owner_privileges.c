/*
 * owner_privileges.c
 *	  Could a command need a privilege that its trial has not needed?
 *
 * DDL on tables is executed as their owner.  Its text qualifies all names, and can have some that the statement had
 * not, and the trial has had a schema of its own.  So the command could fail in all learners, which would have to vote
 * on it (learner/failure.c).  In case of doubt it becomes a transaction, which is executed on the origin first.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "commands/extension.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"

#include "base/compat.h"
#include "ddl/owner_privileges.h"
#include "tables/extension.h"
#include "tables/object.h"
#include "tables/table.h"

static bool
may_use_schema(Oid nsp, Oid role, AclMode mode)
{
	return !OidIsValid(nsp) || PaxosSchemaAclCheck(nsp, role, mode) == ACLCHECK_OK;
}

bool
paxos_owner_may_lack_privilege(const PaxosDdlOp *op)
{
	bool as_owner = op->kind == PAXOS_DDL_CREATE_INDEX ||
					(op->kind == PAXOS_DDL_CREATE_TABLE && (op->flags & PAXOS_DDL_ROWS) == 0) ||
					((op->kind == PAXOS_DDL_ALTER || op->kind == PAXOS_DDL_ALTER_KEYS) &&
					 (op->flags & PAXOS_DDL_AS_OWNER) != 0);
	Oid owner = as_owner ? get_role_oid(op->owner, true) : InvalidOid;
	bool has_all = true;
	ListCell *lc;

	if (!OidIsValid(owner))
		return false;
	for (int i = 0; i < op->n_tables; i++)
	{
		Oid nsp = get_rel_namespace(paxos_table_relid(op->table_ids[i]));

		has_all &= may_use_schema(nsp, owner, ACL_USAGE);

		/* Partitions get indexes that the statement does not mention. */
		if ((op->flags & PAXOS_DDL_TREE) != 0)
			has_all &= may_use_schema(nsp, owner, ACL_CREATE);
	}
	for (int i = 0; i < op->n_objects; i++)
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(op->object_ids[i], &object, &altered))
			has_all &= may_use_schema(paxos_object_schema(&object), owner, ACL_USAGE);
	}
	foreach (lc, op->extensions)
	{
		char *name = get_extension_name(lfirst_oid(lc));
		char *version;
		char *schema;

		if (name != NULL && paxos_extension_look_up(name, &version, &schema) && schema != NULL)
			has_all &= may_use_schema(get_namespace_oid(schema, true), owner, ACL_USAGE);
	}
	return !has_all;
}
