/*
 * grant.c
 *	  GRANT and REVOKE on consensus tables, their sequences and replicated objects, where they are issued; and
 *	  the statements that would take or give such privileges on this node only, refused.
 *
 * A statement is tried as it stands, and what it did taken back: PostgreSQL says what is
 * wrong with it.  Then it is written anew, one statement for each relation, because names
 * mean what they mean here: roles as they are called, a sequence by the column it belongs
 * to.  It is carried out at its slot as its grantor (privileges/grantor.c,
 * ddl/apply/alter.c); so who that is must be the same for all its tables, and
 * every node must have the roles (asked before it is sent).
 *
 * Like every statement about a table it carries the number of the last change of the
 * table's definition; if somebody was quicker, all is looked at anew.
 *
 * Not here: policies (ddl/origin/policy.c); ON ALL TABLES (ddl/origin/object_split.c).
 *
 * No state.
 */
#include "postgres.h"

#include "tcop/utility.h"
#include "access/genam.h"
#include "access/relation.h"
#include "access/table.h"
#include "catalog/namespace.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_shdepend.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "base/require.h"
#include "base/trial.h"
#include "base/utility.h"
#include "command/command.h"
#include "ddl/catalog/object_use.h"
#include "ddl/origin/members.h"
#include "ddl/origin/object.h"
#include "ddl/origin/referred.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/transaction.h"
#include "privileges/grant.h"
#include "privileges/grantor.h"
#include "privileges/owner_privileges.h"
#include "table_locks/table_lock.h"
#include "tables/library.h"
#include "tables/object.h"
#include "tables/restriction.h"
#include "tables/table.h"

static void
deparse_privileges(StringInfo out, const GrantStmt *stmt)
{
	ListCell *lc;

	appendStringInfoString(out, stmt->is_grant ? "GRANT " : "REVOKE ");
	if (!stmt->is_grant && stmt->grant_option)
		appendStringInfoString(out, "GRANT OPTION FOR ");
	if (stmt->privileges == NIL)
		appendStringInfoString(out, "ALL");
	foreach (lc, stmt->privileges)
	{
		AccessPriv *p = lfirst_node(AccessPriv, lc);
		ListCell *lk;

		appendStringInfo(out, "%s%s", foreach_current_index(lc) > 0 ? ", " : "",
						 p->priv_name != NULL ? p->priv_name : "ALL");
		foreach (lk, p->cols)
			appendStringInfo(out, "%s%s", foreach_current_index(lk) > 0 ? ", " : " (",
							 quote_identifier(strVal(lfirst(lk))));
		if (p->cols != NIL)
			appendStringInfoChar(out, ')');
	}
}

static void
deparse_grantees(StringInfo out, const GrantStmt *stmt, List **roles)
{
	ListCell *lc;

	appendStringInfoString(out, stmt->is_grant ? " TO " : " FROM ");
	foreach (lc, stmt->grantees)
	{
		RoleSpec *role = lfirst_node(RoleSpec, lc);

		appendStringInfoString(out, foreach_current_index(lc) > 0 ? ", " : "");
		if (role->roletype == ROLESPEC_PUBLIC)
			appendStringInfoString(out, "PUBLIC");
		else
		{
			char *name = GetUserNameFromId(get_rolespec_oid(role, false), false);

			appendStringInfoString(out, quote_identifier(name));
			*roles = lappend(*roles, name);
		}
	}
	if (stmt->is_grant && stmt->grant_option)
		appendStringInfoString(out, " WITH GRANT OPTION");
	if (!stmt->is_grant && stmt->behavior == DROP_CASCADE)
		appendStringInfoString(out, " CASCADE");
}

/* Returns false if it has to be repeated. */
static bool
try_grant(PaxosUtility *u, bool repeatable)
{
	PaxosUtility trial_u = *u;
	PaxosTrial trial;
	volatile bool done = false;

	trial_u.pstmt = copyObject(u->pstmt);
	trial_u.read_only_tree = false;
	paxos_trial_begin(&trial);
	PG_TRY();
	{
		paxos_utility_next(&trial_u);
		done = true;
	}
	PG_CATCH();
	{
		if (!repeatable)
			paxos_trial_rethrow(&trial);
		paxos_trial_catch_concurrent_update(&trial);
	}
	PG_END_TRY();
	if (done)
		paxos_trial_end(&trial);
	return done;
}

/* GRANT ... ON TABLE ignores the privileges that a sequence lacks, but ON SEQUENCE rejects them.  NULL if none is left. */
static const GrantStmt *
as_sent_for(const GrantStmt *stmt, Oid relid)
{
	GrantStmt *copy = makeNode(GrantStmt);
	ListCell *lc;

	*copy = *stmt;
	copy->privileges = list_copy(stmt->privileges);
	if (get_rel_relkind(relid) != RELKIND_SEQUENCE || stmt->privileges == NIL)
		return copy;
	foreach (lc, copy->privileges)
	{
		const AccessPriv *privilege = lfirst_node(AccessPriv, lc);

		if (privilege->cols != NIL)
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("column privileges are not supported on sequence \"%s\"",
								   get_rel_name(relid)),
							errdetail("It belongs to a consensus table."),
							errhint("Use a privilege on the whole sequence.")));
		if (strcmp(privilege->priv_name, "usage") != 0 &&
			strcmp(privilege->priv_name, "select") != 0 &&
			strcmp(privilege->priv_name, "update") != 0)
			copy->privileges = foreach_delete_current (copy->privileges, lc);
	}
	return copy->privileges != NIL ? copy : NULL;
}

typedef struct Command
{
	const GrantStmt *stmt;
	px_slot defined;
	PaxosDdlOp op;
	StringInfoData sql;
	List *roles;
	Oid grantor;
	bool on_members;
} Command;

/*
 * The trial is also the privilege check, so it comes before any lock, and other DDL can update the catalog row meanwhile.
 *
 * PostgreSQL lets a role with any privilege on an object issue these statements, and merely warns if it has no grant
 * option.  The callers leave such an object out of the command.  Otherwise that role could lock it on all nodes, or mark
 * it as changed, and so block other roles' DDL or make it fail.
 */
static void
begin_command(Command *c, PaxosUtility *u, PaxosDdlKind kind, const char *what)
{
	*c = (Command){
		castNode(GrantStmt, u->pstmt->utilityStmt), paxos_define_last_visible(), {.kind = kind}};
	initStringInfo(&c->sql);
	paxos_ddl_begin_statement(u, what);
	while (!try_grant(u, paxos_locks_tables_everywhere()))
	{
		CHECK_FOR_INTERRUPTS();
		AcceptInvalidationMessages();
	}
}

static void
append_statement(Command *c, const ObjectAddress *object, const GrantStmt *sent, const char *kind,
				 const char *name)
{
	Oid role = paxos_grantor(c->stmt, object);

	c->on_members |= paxos_grant_depends_on_members(c->stmt, object, role);
	paxos_grantor_check_same(c->grantor, role);
	if (!OidIsValid(c->grantor))
		c->op.owner = GetUserNameFromId(role, false);
	c->grantor = role;
	appendStringInfoString(&c->sql, c->sql.len > 0 ? "; " : "");
	deparse_privileges(&c->sql, sent);
	appendStringInfo(&c->sql, " ON %s %s", kind, name);
	deparse_grantees(&c->sql, sent, &c->roles);
	c->op.sql = c->sql.data;
}

static bool
end_command(const Command *c, bool done)
{
	if (done && c->on_members && paxos_ddl_in_transaction)
		paxos_define_depends_on_all(c->defined);
	return done;
}

bool
paxos_grant_on_objects(PaxosUtility *u, List *objects)
{
	Command c;
	ListCell *lc;
	ListCell *ls;

	begin_command(&c, u, PAXOS_DDL_NOTE_OBJECT,
				  psprintf("replicated %s", CreateCommandName(u->pstmt->utilityStmt)));
	foreach (lc, objects)
	{
		const ObjectAddress *object = lfirst(lc);
		int64 id = paxos_object_id(object->classId, object->objectId);

		if (!paxos_has_grant_option(object))
			continue;
		if (id == 0)
			return false;
		if (c.op.schema == NULL)
			c.op.schema = paxos_object_name(object);
		paxos_object_need(&c.op, id);
		append_statement(&c, object, c.stmt, paxos_object_kind_in_grant(object),
						 paxos_object_name(object));
		foreach (ls, paxos_schemas_in_name(object))
			(void) paxos_ddl_role_may(&c.op, lfirst_oid(ls), ACL_USAGE);
	}
	return c.op.sql == NULL || end_command(&c, paxos_object_send(u, &c.op));
}

/* All these relations are, or belong to, consensus tables. */
static bool
grant_on_tables(PaxosUtility *u, List *relids)
{
	Command c;
	ListCell *lc;

	begin_command(&c, u, PAXOS_DDL_NOTE,
				  psprintf("%s on a consensus table", CreateCommandName(u->pstmt->utilityStmt)));
	c.op.flags = PAXOS_DDL_AS_OWNER;
	c.op.table_ids = palloc_array(int64, list_length(relids));
	c.op.altered = palloc_array(int64, list_length(relids));
	foreach (lc, relids)
	{
		ObjectAddress object = {RelationRelationId, lfirst_oid(lc), 0};
		const GrantStmt *sent =
			paxos_has_grant_option(&object) ? as_sent_for(c.stmt, object.objectId) : NULL;
		Oid table = paxos_consensus_owner(object.objectId);
		Relation rel;
		Oid nsp;

		if (sent == NULL)
			continue;
		rel = OidIsValid(table) ? try_relation_open(table, AccessShareLock) : NULL;
		if (rel == NULL)
			return false;

		/* While the lock was waited for, a column may have gone with its sequence: what the
		 * statement says of that must not be said of the table. */
		if (paxos_consensus_owner(object.objectId) != table)
		{
			relation_close(rel, AccessShareLock);
			return false;
		}
		nsp = RelationGetNamespace(rel);
		if (get_rel_relkind(object.objectId) == RELKIND_SEQUENCE)
			append_statement(&c, &object, sent, "SEQUENCE",
							 paxos_ddl_sequence_name(object.objectId));
		else
			append_statement(&c, &object, sent, "TABLE", paxos_qualified_name(table));
		paxos_ddl_require_usage(&c.op, nsp);
		if (paxos_object_id(NamespaceRelationId, nsp) != 0)
			paxos_object_need(&c.op, paxos_object_id(NamespaceRelationId, nsp));
		if (c.op.schema == NULL)
			c.op.schema = paxos_schema_name(nsp);
		c.op.table_ids[c.op.n_tables] = paxos_known_table_id(table);
		c.op.altered[c.op.n_tables] = paxos_table_altered(c.op.table_ids[c.op.n_tables]);
		c.op.n_tables++;
		relation_close(rel, AccessShareLock);
	}
	if (c.op.sql == NULL)
		return true;
	paxos_ddl_ask_roles(lappend(c.roles, GetUserNameFromId(c.grantor, false)));
	if (u->qc)
		SetQueryCompletion(u->qc, CreateCommandTag(u->pstmt->utilityStmt), 0);
	return end_command(&c, paxos_ddl_submit(&c.op));
}

/* DROP OWNED takes back what the roles have been granted, on this node only. */
void
paxos_grant_check_drop_owned(const DropOwnedStmt *stmt)
{
	Relation catalog = table_open(SharedDependRelationId, AccessShareLock);
	ListCell *lc;

	foreach (lc, stmt->roles)
	{
		Oid role = get_rolespec_oid(lfirst_node(RoleSpec, lc), false);
		ScanKeyData key[2];
		SysScanDesc scan;
		HeapTuple tuple;

		ScanKeyInit(&key[0], Anum_pg_shdepend_refclassid, BTEqualStrategyNumber, F_OIDEQ,
					ObjectIdGetDatum(AuthIdRelationId));
		ScanKeyInit(&key[1], Anum_pg_shdepend_refobjid, BTEqualStrategyNumber, F_OIDEQ,
					ObjectIdGetDatum(role));
		scan = systable_beginscan(catalog, SharedDependReferenceIndexId, true, NULL, 2, key);
		while (HeapTupleIsValid(tuple = systable_getnext(scan)))
		{
			Form_pg_shdepend d = (Form_pg_shdepend) GETSTRUCT(tuple);

			if (d->dbid == MyDatabaseId && d->deptype == SHARED_DEPENDENCY_ACL &&
				paxos_object_id(d->classid, d->objid) != 0)
			{
				ObjectAddress object;

				ObjectAddressSet(object, d->classid, d->objid);
				ereport(
					ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot drop what role \"%s\" owns: it has privileges on %s, "
							"which exists on every node",
							GetUserNameFromId(role, false), getObjectDescription(&object, false)),
					 errdetail("They would be revoked on this node only."),
					 errhint("Use REVOKE first, as each role that has granted them.")));
			}
			if (d->dbid == MyDatabaseId && d->classid == RelationRelationId &&
				d->deptype == SHARED_DEPENDENCY_ACL && OidIsValid(paxos_consensus_owner(d->objid)))
				ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
								errmsg("cannot drop what role \"%s\" owns: it has privileges on "
									   "consensus table \"%s\"",
									   GetUserNameFromId(role, false), get_rel_name(d->objid)),
								errdetail("They would be revoked on this node only."),
								errhint("Use REVOKE first, as each role that has granted them.")));
			if (d->dbid == MyDatabaseId && d->classid == PolicyRelationId &&
				OidIsValid(paxos_policy_table(d->objid)))
				ereport(ERROR,
						(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						 errmsg("cannot drop what role \"%s\" owns: it is named by a policy of "
								"consensus table \"%s\"",
								GetUserNameFromId(role, false),
								get_rel_name(paxos_policy_table(d->objid))),
						 errdetail("The role would be removed from the policy on this node only."),
						 errhint("Use ALTER POLICY or DROP POLICY first.")));
		}
		systable_endscan(scan);
	}
	table_close(catalog, AccessShareLock);
}

/*
 * The relations a GRANT is about; '*others': there are some that do not go through the
 * log.
 */
static List *
granted_relations(GrantStmt *stmt, bool *others)
{
	List *result = NIL;
	ListCell *lc;

	*others = false;
	if (stmt->objtype != OBJECT_TABLE && stmt->objtype != OBJECT_SEQUENCE)
		return NIL;
	if (stmt->targtype == ACL_TARGET_OBJECT)
	{
		foreach (lc, stmt->objects)
		{
			Oid relid = RangeVarGetRelid(lfirst_node(RangeVar, lc), NoLock, true);

			if (OidIsValid(relid) && OidIsValid(paxos_consensus_owner(relid)))
				result = list_append_unique_oid(result, relid);
			else
				*others = true;
		}
	}
	return result;
}

/* '*ours': it is about consensus tables, or what belongs to them. */
static bool
attempt(PaxosUtility *u, void *arg)
{
	GrantStmt *stmt = castNode(GrantStmt, u->pstmt->utilityStmt);
	bool *ours = arg;
	bool others;
	List *relids;

	relids = granted_relations(stmt, &others);
	*ours = relids != NIL;
	if (relids == NIL)
		return true;
	if (others)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot change privileges on consensus tables and local tables "
							   "in one statement"),
						errhint("Name them one by one.")));
	return grant_on_tables(u, relids);
}

bool
paxos_grant_statement(PaxosUtility *u)
{
	bool ours = false;

	paxos_ddl_until_done(u, attempt, &ours);
	return ours;
}
