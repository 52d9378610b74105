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
 * The statement is tried on an empty copy of the table (ddl/origin/alter.c) and the policy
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

#include "base/utility.h"
#include "command/command.h"
#include "ddl/bindings/callees.h"
#include "ddl/bindings/reparse.h"
#include "ddl/catalog/object.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/policy.h"
#include "ddl/deparse/table.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/members.h"
#include "ddl/origin/policy.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/statement.h"
#include "ddl/trial/copy.h"
#include "ddl/trial/copy_names.h"
#include "ddl/trial/scratch_name.h"
#include "ddl/trial/trial.h"
#include "indexes/library.h"
#include "privileges/owner_privileges.h"
#include "snapshot/object_order.h"
#include "tables/table.h"

/* A sub-select, be it of the table itself, would be written with the name of the copy. */
static void
check_expression(HeapTuple tuple, Relation catalog, AttrNumber column)
{
	bool isnull;
	Datum expr = heap_getattr(tuple, column, RelationGetDescr(catalog), &isnull);

	if (!isnull && checkExprHasSubLink(stringToNode(TextDatumGetCString(expr))))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("a policy of a consensus table cannot have a subquery"),
				 errhint("Put the query into a function, or replicate the whole database.")));
}

static void
check_expressions(Oid policy)
{
	Relation catalog = table_open(PolicyRelationId, AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;

	ScanKeyInit(&key, Anum_pg_policy_oid, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(policy));
	scan = systable_beginscan(catalog, PolicyOidIndexId, true, NULL, 1, &key);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		check_expression(tuple, catalog, Anum_pg_policy_polqual);
		check_expression(tuple, catalog, Anum_pg_policy_polwithcheck);
	}
	systable_endscan(scan);
	table_close(catalog, AccessShareLock);
	paxos_reparse_check_names(PolicyRelationId, policy);
	paxos_reparse_check_calls(&(ObjectAddress){PolicyRelationId, policy, 0});
}

/* Beside the table itself it may refer to what every server has. */
static void
check_parts(PaxosDdlOp *op, Oid policy, Oid table, Oid copy)
{
	Relation depend = table_open(DependRelationId, AccessShareLock);
	ScanKeyData key[2];
	SysScanDesc scan;
	HeapTuple tuple;

	ScanKeyInit(&key[0], Anum_pg_depend_classid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(PolicyRelationId));
	ScanKeyInit(&key[1], Anum_pg_depend_objid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(policy));
	scan = systable_beginscan(depend, DependDependerIndexId, true, NULL, 2, key);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_depend d = (Form_pg_depend) GETSTRUCT(tuple);
		ObjectAddress other;

		if (d->refclassid == RelationRelationId && d->refobjid == copy)
			continue;
		if (d->refclassid == RelationRelationId && d->refobjid == table)
		{
			check_expressions(policy);
			paxos_ddl_not_supported("a policy that names its own table",
									"Replicate the whole database.");
		}
		ObjectAddressSet(other, d->refclassid, d->refobjid);
		if (paxos_ddl_need_object(op, &other))
			continue;
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("%s cannot be used by a policy of a consensus table",
							   getObjectDescription(&other, false)),
						errdetail("The policy would depend on an object that other nodes do not "
								  "have."),
						errhint("Use the table's own columns, and functions that are built in "
								"or were created with paxos.ddl = 'all'.")));
	}
	systable_endscan(scan);
	table_close(depend, AccessShareLock);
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

static List *
expressions_of(Node *stmt)
{
	if (IsA(stmt, CreatePolicyStmt))
		return list_make2(((CreatePolicyStmt *) stmt)->qual,
						  ((CreatePolicyStmt *) stmt)->with_check);
	if (IsA(stmt, AlterPolicyStmt))
		return list_make2(((AlterPolicyStmt *) stmt)->qual, ((AlterPolicyStmt *) stmt)->with_check);
	return NIL;
}

/* Tried on a copy, which says all that PostgreSQL says; the text that makes it anew. */
static char *
try_policy(PaxosUtility *u, PaxosDdlOp *op, Oid table, const char *table_name,
		   const char *qualified)
{
	PaxosUtility trial_u = *u;
	About a;
	char *schema = paxos_copy_schema(get_rel_namespace(table));
	char *sql = NULL;

	about_policy(paxos_utility_copy(&trial_u), &a);
	*a.table = makeRangeVar(schema, pstrdup(table_name), -1);

	PAXOS_TRIAL();
	{
		Oid copy = paxos_ddl_make_copy(table, schema);
		Node *expressions = (Node *) expressions_of(trial_u.pstmt->utilityStmt);

		if (IsA(trial_u.pstmt->utilityStmt, AlterPolicyStmt))
			paxos_callees_check_policy(copy, table, a.name);
		paxos_copy_remove_schema(expressions, get_rel_namespace(table), table_name);
		paxos_copy_remove_row_casts(expressions, table);
		paxos_copy_show(get_rel_namespace(table));
		paxos_utility_next(&trial_u);
		CommandCounterIncrement();
		if (IsA(trial_u.pstmt->utilityStmt, RenameStmt))
			sql =
				psprintf("ALTER POLICY %s ON %s RENAME TO %s", quote_identifier(a.name), qualified,
						 quote_identifier(((RenameStmt *) trial_u.pstmt->utilityStmt)->newname));
		else
		{
			Oid policy = get_relation_policy_oid(copy, a.name, false);
			List *written = paxos_policies_of(copy, qualified, a.name);

			if (list_length(written) != 1)
				elog(ERROR, "policy \"%s\" cannot be written down", a.name);
			check_parts(op, policy, table, copy);
			check_expressions(policy);
			sql = psprintf(
				"%s%s",
				IsA(trial_u.pstmt->utilityStmt, AlterPolicyStmt)
					? psprintf("DROP POLICY %s ON %s; ", quote_identifier(a.name), qualified)
					: "",
				(char *) linitial(written));
			if (IsA(trial_u.pstmt->utilityStmt, AlterPolicyStmt))
				sql = with_comment(sql, table, a.name, qualified);
		}
	}
	PAXOS_END_TRIAL();
	return sql;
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
	Node *stmt = u->pstmt->utilityStmt;
	PaxosDdlOp op = {0};
	Relation rel;
	char *name;
	char *qualified;
	int64 table_id;
	int64 altered;
	int64 schema;
	Oid owner;
	Oid nsp;

	paxos_ddl_begin_statement(u, a->what);
	rel = try_relation_open(table, AccessShareLock);
	if (rel == NULL)
		return false;
	name = pstrdup(RelationGetRelationName(rel));
	nsp = RelationGetNamespace(rel);
	owner = rel->rd_rel->relowner;
	relation_close(rel, NoLock);
	op.schema = paxos_schema_name(nsp);
	op.owner = GetUserNameFromId(owner, false);
	paxos_ddl_check_owner(table);

	/* It is carried out as the owner, and privileges there change through the log, too. */
	paxos_ddl_require_usage(&op, nsp);
	schema = paxos_object_id(NamespaceRelationId, nsp);
	if (schema != 0)
		paxos_object_need(&op, schema);
	paxos_ddl_refuse_own(table, "a policy");
	table_id = paxos_known_table_id(table);
	altered = paxos_table_altered(table_id);
	qualified = quote_qualified_identifier(op.schema, name);
	op.kind = PAXOS_DDL_ALTER;
	op.flags = PAXOS_DDL_AS_OWNER;
	op.n_tables = 1;
	op.table_ids = &table_id;
	op.altered = &altered;
	if (u->qc)
		SetQueryCompletion(u->qc, a->tag, 0);
	if (IsA(stmt, DropStmt))
	{
		if (!OidIsValid(get_relation_policy_oid(table, a->name, ((DropStmt *) stmt)->missing_ok)))
		{
			ereport(NOTICE, (errmsg("policy \"%s\" for relation \"%s\" does not exist, skipping",
									a->name, name)));
			UnlockRelationOid(table, AccessShareLock);
			return true;
		}
		op.sql = psprintf("DROP POLICY %s ON %s", quote_identifier(a->name), qualified);
	}
	else
	{
		op.sql = try_policy(u, &op, table, name, qualified);
		ask_for_roles(a->roles, GetUserNameFromId(owner, false));
	}
	UnlockRelationOid(table, AccessShareLock);
	paxos_refuse_trial_names(op.sql);
	return paxos_ddl_submit(&op);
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
