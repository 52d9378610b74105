/*
 * policy.c
 *	  Row-level security of consensus tables: CREATE, ALTER, DROP and RENAME of policies
 *	  through the log, where they are issued.  (ENABLE ROW LEVEL SECURITY and its kin
 *	  are clauses of ALTER TABLE: ddl/origin/alter.c, ddl/origin/alter_clauses.c.)
 *
 * A policy is heeded where a statement runs, by PostgreSQL, for the user who issued it.
 * The learner applies effects, below all that policies are put into, and asks none.  So
 * a table with row-level security is changed by write sets alone (ddl/origin/trigger.c): a keyed
 * operation is carried out by every node as the table's owner.
 *
 * The statement is tried, and the policy
 * written down from the catalogs, by paxos.policies_of(), as it goes into a snapshot.  An
 * altered policy is dropped and made anew.
 *
 * What a policy's expressions refer to must be there on every node, and must not be able to go
 * on one of them alone: the table's own columns, what is built in or of an extension, and
 * replicated objects; no other table.  Its roles are asked for on all members.
 *
 * In a replicated database a policy can also use tables and whole rows, as a rule can.  It is a replicated object there
 * (ddl/origin/object_statement.c), and does not come here.
 *
 * No state; at the slot: ddl/apply/alter.c.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/relation.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_class.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_policy.h"
#include "commands/comment.h"
#include "commands/policy.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "nodes/nodes.h"
#include "rewrite/rewriteManip.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "command/command.h"
#include "ddl/bindings/loadable.h"
#include "ddl/bindings/reparse.h"
#include "ddl/deparse/policy.h"
#include "ddl/deparse/table.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/members.h"
#include "ddl/origin/policy.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/statement.h"
#include "indexes/partitioned.h"
#include "tables/cascade.h"
#include "tables/stored_tree.h"
#include "tables/table.h"

/* A snapshot creates the policy with its table, and so before the tables of a subquery. */
static void
check_expressions(const ObjectAddress *policy)
{
	if (checkExprHasSubLink((Node *) paxos_stored_trees(policy)))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("a policy of a consensus table cannot have a subquery"),
				 errhint("Put the query into a function, or replicate the whole database.")));
	paxos_reparse_check_names(policy->classId, policy->objectId);
	paxos_reparse_check_calls(policy);
}

/* Beside the table itself it may refer to what every server has. */
static void
check_parts(PaxosDdlOp *op, const ObjectAddress *policy, Oid table)
{
	ListCell *lc;

	check_expressions(policy);
	if (paxos_part_names_relation(policy, table))
		paxos_ddl_not_supported("a policy that names its own table",
								"Replicate the whole database.");
	foreach (lc, paxos_dependencies_of(policy))
	{
		const FormData_pg_depend *d = lfirst(lc);
		ObjectAddress other = {d->refclassid, d->refobjid, 0};

		if ((other.classId != RelationRelationId || other.objectId != table) &&
			!paxos_ddl_need_object(op, &other))
			ereport(
				ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("%s cannot be used by a policy of a consensus table",
						getObjectDescription(&other, false)),
				 errdetail("The policy would depend on an object that other nodes do not have."),
				 errhint("Use the table's own columns, and functions that are built in "
						 "or were created with paxos.ddl = 'all'.")));
	}
	paxos_loadable_check_new(policy);
}

/* A statement about a policy. */
typedef struct About
{
	RangeVar **table;
	const char *name;
	const char *what;
	CommandTag tag;
	List *roles;     /* RoleSpec, new ones */
	RangeVar *named; /* by DROP */
} About;

static bool
about(Node *stmt, About *a)
{
	memset(a, 0, sizeof(*a));
	switch (nodeTag(stmt))
	{
		case T_CreatePolicyStmt:
			a->table = &((CreatePolicyStmt *) stmt)->table;
			a->name = ((CreatePolicyStmt *) stmt)->policy_name;
			a->what = "CREATE POLICY on a consensus table";
			a->tag = CMDTAG_CREATE_POLICY;
			a->roles = ((CreatePolicyStmt *) stmt)->roles;
			return true;
		case T_AlterPolicyStmt:
			a->table = &((AlterPolicyStmt *) stmt)->table;
			a->name = ((AlterPolicyStmt *) stmt)->policy_name;
			a->what = "ALTER POLICY on a consensus table";
			a->tag = CMDTAG_ALTER_POLICY;
			a->roles = ((AlterPolicyStmt *) stmt)->roles;
			return true;
		case T_RenameStmt:
			if (((RenameStmt *) stmt)->renameType != OBJECT_POLICY)
				return false;
			a->table = &((RenameStmt *) stmt)->relation;
			a->name = ((RenameStmt *) stmt)->subname;
			a->what = "ALTER POLICY on a consensus table";
			a->tag = CMDTAG_ALTER_POLICY;
			return true;
		case T_DropStmt:
		{
			List *names;

			if (((DropStmt *) stmt)->removeType != OBJECT_POLICY)
				return false;
			names = linitial_node(List, ((DropStmt *) stmt)->objects);
			if (list_length(names) < 2)
				return false;
			a->named =
				makeRangeVarFromNameList(list_truncate(list_copy(names), list_length(names) - 1));
			a->table = &a->named;
			a->name = strVal(llast(names));
			a->what = "DROP POLICY on a consensus table";
			a->tag = CMDTAG_DROP_POLICY;
			return true;
		}
		default:
			return false;
	}
}

/* For a statement that about() has recognized. */
static void
about_policy(Node *stmt, About *a)
{
	if (!about(stmt, a))
		elog(ERROR, "unexpected node type: %d", (int) nodeTag(stmt));
}

/* ALTER POLICY is sent as DROP and CREATE. */
static char *
with_comment(char *sql, Oid table, const char *policy, const char *qualified)
{
	char *comment = GetComment(get_relation_policy_oid(table, policy, false), PolicyRelationId, 0);

	return comment == NULL
			   ? sql
			   : psprintf("%s; COMMENT ON POLICY %s ON %s IS %s", sql, quote_identifier(policy),
						  qualified, quote_literal_cstr(comment));
}

static void
try_policy(PaxosAlter *s, PaxosUtility *u, void *arg)
{
	Node *stmt = u->pstmt->utilityStmt;
	char *table = paxos_alter_qualified(s);
	About a;
	Oid policy;

	about_policy(stmt, &a);
	policy = get_relation_policy_oid(s->table, a.name, true);
	paxos_alter_execute(s, u, *a.table);
	if (IsA(stmt, RenameStmt))
		appendStringInfo(&s->sql, "ALTER POLICY %s ON %s RENAME TO %s", quote_identifier(a.name),
						 table, quote_identifier(((RenameStmt *) stmt)->newname));
	else if (OidIsValid(policy))
		appendStringInfo(&s->sql, "DROP POLICY %s ON %s", quote_identifier(a.name), table);
	if (IsA(stmt, RenameStmt) || IsA(stmt, DropStmt))
		return;
	policy = get_relation_policy_oid(s->table, a.name, false);
	check_parts(&s->op, &(ObjectAddress){PolicyRelationId, policy, 0}, s->table);
	paxos_partition_append(&s->sql,
						   with_comment(linitial(paxos_policies_of(s->table, table, a.name)),
										s->table, a.name, table));
}

static void
ask_for_roles(const List *specs, const char *owner)
{
	List *names = list_make1(pstrdup(owner));
	ListCell *lc;

	foreach (lc, specs)
	{
		RoleSpec *role = lfirst_node(RoleSpec, lc);

		if (role->roletype != ROLESPEC_PUBLIC)
			names = lappend(names, GetUserNameFromId(get_rolespec_oid(role, false), false));
	}
	paxos_ddl_ask_roles(names);
}

/* False: the definition of the table has changed meanwhile. */
static bool
send_policy(PaxosUtility *u, const About *a, Oid table)
{
	PaxosAlter s;

	if (!paxos_alter_begin(&s, u, table, table, a->what))
		return false;
	paxos_ddl_check_owner(table);
	s.op.flags = PAXOS_DDL_AS_OWNER;
	if (!paxos_alter_try(&s, AccessExclusiveLock, false, try_policy, NULL))
		return false;
	if (s.sql.len == 0)
		return paxos_alter_nothing(&s, a->tag);
	if (a->tag != CMDTAG_DROP_POLICY)
		ask_for_roles(a->roles, GetUserNameFromId(s.owner, false));
	return paxos_alter_send(&s, a->tag);
}

/* '*ours': it is about a consensus table. */
static bool
attempt(PaxosUtility *u, void *arg)
{
	bool *ours = arg;
	About a;
	Oid table;

	about_policy(u->pstmt->utilityStmt, &a);
	table = RangeVarGetRelid(*a.table, NoLock, true);
	*ours = OidIsValid(table) && paxos_is_consensus_table(table);
	return !*ours || send_policy(u, &a, table);
}

bool
paxos_policy_statement(PaxosUtility *u)
{
	About a;
	bool ours = false;

	if (about(u->pstmt->utilityStmt, &a))
		paxos_ddl_until_done(u, attempt, &ours);
	return ours;
}
