/*
 * owner_privileges.c
 *	  The role that executes DDL on a table, and its privileges on schemas.
 *
 * DDL on tables is executed as their owner.  Its text qualifies all names, and can have some that the statement had
 * not.  So the command could fail in all learners, which would have to vote
 * on it (learner/failure.c).  In case of doubt it becomes a transaction, which is executed on the origin first.
 *
 * A superuser can alter a table whose owner has no privileges on the schema, and does so to restore a dump, which grants
 * them last.  Such a command is executed by a superuser on all nodes.  That is the role that PostgreSQL uses.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/namespace.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"

#include "base/compat.h"
#include "base/search_path.h"
#include "base/stand_aside.h"
#include "base/subtransaction.h"
#include "base/trial.h"
#include "ddl/apply/statement.h"
#include "ddl/origin/retry.h"
#include "privileges/owner_privileges.h"
#include "tables/extension_member.h"
#include "tables/object.h"
#include "tables/table.h"

/* The role of CREATE TABLE becomes the owner. */
static bool
may_use_superuser(const PaxosDdlOp *op)
{
	return superuser() && !paxos_has_powers() && op->kind != PAXOS_DDL_CREATE_TABLE;
}

bool
paxos_ddl_use_superuser(PaxosDdlOp *op)
{
	if (!may_use_superuser(op))
		return false;
	op->owner = PAXOS_DDL_SUPERUSER;
	return true;
}

bool
paxos_ddl_role_may(PaxosDdlOp *op, Oid nsp, AclMode mode)
{
	return !OidIsValid(nsp) ||
		   PaxosSchemaAclCheck(nsp, paxos_ddl_role_here(op->owner), mode) == ACLCHECK_OK ||
		   paxos_ddl_use_superuser(op);
}

static PaxosEffect *
execute_as(PaxosUtility *u, Oid role)
{
	PaxosEffect *effect;
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(role, security | SECURITY_LOCAL_USERID_CHANGE);
	effect = paxos_effect_of(u);
	SetUserIdAndSecContext(user, security);
	return effect;
}

typedef struct Attempt
{
	PaxosUtility u;
	Oid role;
	PaxosEffect *effect;
} Attempt;

static void
run_attempt(void *arg)
{
	Attempt *attempt = arg;

	(void) paxos_utility_copy(&attempt->u);
	PAXOS_WITH_FLAG(paxos_trying_as_owner, true,
					attempt->effect = execute_as(&attempt->u, attempt->role));
}

/* Returns NULL if the role lacks a privilege, or a function would have to be called or inlined. */
static PaxosEffect *
attempt_as(PaxosUtility u, Oid role)
{
	Attempt attempt = {u, role};
	ErrorData *error = paxos_catch_error(run_attempt, &attempt);

	if (error != NULL && error->sqlerrcode != ERRCODE_INSUFFICIENT_PRIVILEGE &&
		error->sqlerrcode != ERRCODE_INVALID_OBJECT_DEFINITION)
		ReThrowError(error);
	return attempt.effect;
}

/*
 * Gives the search path a form that means the same to the role, or returns false.  "$user" would mean another schema, and
 * PostgreSQL skips those on which a role lacks USAGE.
 */
static bool
set_search_path_for(Oid role)
{
	List *entries = NIL;
	ListCell *lc;

	foreach (lc, paxos_search_path())
	{
		Oid nsp = paxos_search_path_schema(lfirst(lc));

		if (OidIsValid(nsp) && PaxosSchemaAclCheck(nsp, role, ACL_USAGE) != ACLCHECK_OK)
			return false;
		if (OidIsValid(nsp) && strcmp(lfirst(lc), PAXOS_SCHEMA_OF_USER) == 0)
			entries = lappend(entries, GetUserNameFromId(GetUserId(), false));
		else if (OidIsValid(nsp) || strcmp(lfirst(lc), "pg_temp") == 0)
			entries = lappend(entries, lfirst(lc));
	}
	paxos_search_path_set(entries);
	return true;
}

/*
 * What the trial binds a name to can run as the current user later, so the owner must find the same objects.  No search path
 * achieves that within functions, and PL/pgSQL keeps the types that it has found for the session.  So a statement that calls a
 * function is tried as the current user.
 */
static PaxosEffect *
effect_as(PaxosUtility *u, Oid owner)
{
	int nest_level = NewGUCNestLevel();
	PaxosEffect *effect = set_search_path_for(owner) ? attempt_as(*u, owner) : NULL;

	AtEOXact_GUC(true, nest_level);
	return effect;
}

PaxosEffect *
paxos_ddl_try_as_owner(PaxosDdlOp *op, PaxosUtility *u, Oid owner)
{
	if (owner != GetUserId() && !(superuser() && superuser_arg(owner)))
	{
		PaxosEffect *effect = effect_as(u, owner);

		if (effect != NULL)
			return effect;

		/* In a transaction, the command itself shows what the owner lacks. */
		if (!paxos_ddl_use_superuser(op))
			paxos_ddl_continue_as_transaction();
	}
	return execute_as(u, GetUserId());
}

void
paxos_ddl_require_usage(PaxosDdlOp *op, Oid nsp)
{
	if (!paxos_ddl_role_may(op, nsp, ACL_USAGE))
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("permission denied for schema %s", get_namespace_name(nsp)),
						errdetail("The statement is executed as role \"%s\", which has no USAGE "
								  "privilege there.",
								  op->owner)));
}

bool
paxos_ddl_role_suffices(PaxosDdlOp *op)
{
	bool as_owner = op->kind == PAXOS_DDL_CREATE_INDEX ||
					(op->kind == PAXOS_DDL_CREATE_TABLE && (op->flags & PAXOS_DDL_ROWS) == 0) ||
					((op->kind == PAXOS_DDL_ALTER || op->kind == PAXOS_DDL_ALTER_KEYS) &&
					 (op->flags & PAXOS_DDL_AS_OWNER) != 0);
	bool has_all = true;
	ListCell *lc;

	if (!as_owner || !OidIsValid(get_role_oid(op->owner, true)))
		return true;

	/* The other members are asked for these, but the origin is not. */
	if (op->kind == PAXOS_DDL_CREATE_TABLE && op->schema != NULL)
	{
		Oid nsp = get_namespace_oid(op->schema, true);

		has_all = paxos_ddl_role_may(op, nsp, ACL_USAGE) && paxos_ddl_role_may(op, nsp, ACL_CREATE);
	}
	for (int i = 0; i < op->n_tables; i++)
	{
		Oid nsp = get_rel_namespace(paxos_table_relid(op->table_ids[i]));

		has_all &= paxos_ddl_role_may(op, nsp, ACL_USAGE);

		/* Partitions get indexes that the statement does not mention. */
		if ((op->flags & PAXOS_DDL_TREE) != 0)
			has_all &= paxos_ddl_role_may(op, nsp, ACL_CREATE);
	}
	for (int i = 0; i < op->n_objects; i++)
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(op->object_ids[i], &object, &altered))
			has_all &= paxos_ddl_role_may(op, paxos_object_schema(&object), ACL_USAGE);
	}
	foreach (lc, op->extensions)
	{
		char *name = get_extension_name(lfirst_oid(lc));
		char *version;
		char *schema;

		if (name != NULL && paxos_extension_look_up(name, &version, &schema) && schema != NULL)
			has_all &= paxos_ddl_role_may(op, get_namespace_oid(schema, true), ACL_USAGE);
	}
	return has_all;
}
