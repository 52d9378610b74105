/*
 * statement.c
 *	  What the statements about definitions have in common where they are issued: who may do it, under
 *	  which names, what is said when there is nothing to do.
 *
 * State: none; a statement at hand is a PaxosAlter.
 */
#include "postgres.h"

#include "access/relation.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgrprotos.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "base/trial.h"
#include "base/utility.h"
#include "command/command.h"
#include "ddl/catalog/object_use.h"
#include "ddl/catalog/schema_names.h"
#include "ddl/origin/attribute.h"
#include "ddl/origin/members.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/statement.h"
#include "ddl/origin/transaction.h"
#include "ddl/trial/scratch_storage.h"
#include "gate/origin.h"
#include "indexes/partitioned.h"
#include "indexes/pending_apply.h"
#include "privileges/defaults.h"
#include "privileges/owner_privileges.h"
#include "sequences/alter.h"
#include "table_locks/trial_locks.h"
#include "tables/library.h"
#include "tables/object.h"
#include "tables/pending_index.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * A statement about one table
 * ------------------------------------------------------------------
 */

/* One of all nodes: what its owner may make there can be changed through the log, too. */
void
paxos_alter_need_schema(PaxosAlter *s, Oid nsp)
{
	int64 id = paxos_object_id(NamespaceRelationId, nsp);

	if (id != 0)
		paxos_object_need(&s->op, id);
}

bool
paxos_alter_begin(PaxosAlter *s, PaxosUtility *u, Oid table, Oid relid, const char *what)
{
	Relation rel;

	memset(s, 0, sizeof(*s));
	s->u = u;
	s->table = table;
	paxos_ddl_begin_statement(u, what);
	rel = try_relation_open(table, AccessShareLock);
	if (rel == NULL)
		return false;
	if (relid != table && paxos_consensus_owner(relid) != table)
	{
		relation_close(rel, AccessShareLock);
		return false;
	}
	s->nsp = RelationGetNamespace(rel);
	s->schema = paxos_schema_names_note(&s->op, s->nsp);
	s->name = pstrdup(RelationGetRelationName(rel));
	s->owner = rel->rd_rel->relowner;
	relation_close(rel, NoLock);
	s->table_id = paxos_known_table_id(table);
	s->altered = paxos_table_altered(s->table_id);
	paxos_refuse_pending_index(relid);
	paxos_ddl_refuse_own(table, what);
	initStringInfo(&s->sql);
	s->op.kind = PAXOS_DDL_ALTER;
	s->op.schema = s->schema;
	s->op.owner = GetUserNameFromId(s->owner, false);
	s->op.n_tables = 1;
	s->op.table_ids = palloc(sizeof(int64)); /* there may be more */
	s->op.table_ids[0] = s->table_id;
	s->op.altered = palloc(sizeof(int64));
	s->op.altered[0] = s->altered;
	paxos_alter_need_schema(s, s->nsp);
	return true;
}

static bool
is_unaltered(const PaxosAlter *s)
{
	return paxos_table_relid(s->table_id) == s->table &&
		   paxos_table_altered(s->table_id) == s->altered;
}

/* The lock on an altered sequence outlasts the trial, and the learner would cancel an autocommit statement for it. */
static void
unlock_sequences(const PaxosEffect *effect)
{
	ListCell *lc;

	foreach (lc, effect != NULL && !paxos_ddl_in_transaction ? effect->altered : NIL)
	{
		if (paxos_object_is_sequence(lfirst(lc)))
			paxos_sequence_unlock(lfirst(lc));
	}
}

bool
paxos_alter_try(PaxosAlter *s, LOCKMODE mode, bool below, PaxosAlterTrial trial, void *arg)
{
	PaxosUtility copy = *s->u;
	volatile bool tried = false;

	/* Two statements that kept this lock would wait for each other. */
	UnlockRelationOid(s->table, AccessShareLock);
	if (!paxos_ddl_lock_tables_before_trial(s->table, mode, below))
		return false;
	(void) paxos_utility_copy(&copy);
	PAXOS_TRIAL();
	{
		paxos_trial_share_locks();
		paxos_scratch_storage_begin(copy.pstmt->utilityStmt);
		LockRelationOid(s->table, mode);
		tried = is_unaltered(s);
		if (tried &&
			(mode == AccessExclusiveLock ||
			 (mode >= ShareLock && get_rel_relkind(s->table) == RELKIND_PARTITIONED_TABLE)))
			paxos_pending_leave_table(s->table);
		if (tried)
		{
			List *sequences = getOwnedSequences(s->table);

			trial(s, &copy, arg);
			if (list_difference_oid(getOwnedSequences(s->table), sequences) != NIL)
				paxos_default_privileges_send(&s->op, OBJECT_SEQUENCE, s->owner, s->nsp);
			s->users = paxos_columns_check_users(s->table, s->u->pstmt->utilityStmt, &s->outdated);
		}
	}
	PAXOS_END_TRIAL();
	unlock_sequences(s->effect);
	LockRelationOid(s->table, AccessShareLock);
	if (tried && is_unaltered(s))
		return true;
	UnlockRelationOid(s->table, AccessShareLock);
	return false;
}

/* The table and its schema are locked, so with the schema the name can mean nothing else. */
void
paxos_alter_execute(PaxosAlter *s, PaxosUtility *u, RangeVar *name)
{
	name->schemaname = s->schema;
	s->effect = paxos_effect_of(u);
}

char *
paxos_alter_qualified(const PaxosAlter *s)
{
	return quote_qualified_identifier(s->schema, s->name);
}

/* ALTER MATERIALIZED VIEW is sent as ALTER TABLE. */
static CommandTag
completion_tag(const PaxosAlter *s, CommandTag tag)
{
	return tag == CMDTAG_ALTER_TABLE ? CreateCommandTag(s->u->pstmt->utilityStmt) : tag;
}

bool
paxos_alter_send(PaxosAlter *s, CommandTag tag)
{
	int64 bytes = 0;
	const char *large = NULL;
	ListCell *lc;

	foreach (lc, s->users)
		paxos_tree_add(&s->op, lfirst_oid(lc), false);
	if (s->outdated != NIL)
		paxos_ddl_continue_as_transaction();
	paxos_utility_try_events(s->u);
	if (OidIsValid(s->reads_rows_of))
	{
		large = paxos_relation_name(s->reads_rows_of);
		bytes = paxos_tree_bytes(s->reads_rows_of);
	}
	UnlockRelationOid(s->table, AccessShareLock);
	paxos_partition_ask(&s->op, s->partition_names);
	if ((s->op.flags & PAXOS_DDL_AS_OWNER) != 0)
		paxos_ddl_require_usage(&s->op, s->nsp);
	if (s->u->qc)
		SetQueryCompletion(s->u->qc, completion_tag(s, tag), 0);
	s->op.sql = s->sql.data;
	if (bytes >= PAXOS_LARGE_BYTES)
		paxos_ddl_notice_large(large, bytes);
	if (!paxos_ddl_submit(&s->op))
		return false;
	foreach (lc, s->outdated)
		paxos_ddl_rebuild_index(lfirst_oid(lc));
	return true;
}

void
paxos_alter_ask_members(PaxosAlter *s, Oid nsp, List *names)
{
	(void) paxos_ddl_role_may(&s->op, nsp, ACL_USAGE);
	(void) paxos_ddl_role_may(&s->op, nsp, ACL_CREATE);
	paxos_ddl_ask_members(nsp == s->nsp ? s->schema : paxos_schema_name(nsp), s->op.owner,
						  nsp == s->nsp ? s->table_id : 0, names);
}

bool
paxos_alter_nothing(PaxosAlter *s, CommandTag tag)
{
	UnlockRelationOid(s->table, AccessShareLock);
	if (s->u->qc)
		SetQueryCompletion(s->u->qc, completion_tag(s, tag), 0);
	return true;
}

AttrNumber
paxos_alter_column(Relation rel, const char *name)
{
	AttrNumber attnum = get_attnum(RelationGetRelid(rel), name);

	if (attnum <= 0)
		elog(ERROR, "column \"%s\" was not altered", name);
	return attnum;
}

/* ------------------------------------------------------------------
 * Where a statement is issued
 * ------------------------------------------------------------------
 */

void
paxos_ddl_notice_large(const char *table, int64 bytes)
{
	ereport(NOTICE, (errmsg("table \"%s\" has " INT64_FORMAT
							" MB: writes wait on all nodes until its rows are read",
							table, bytes / (1024 * 1024))));
}

void
paxos_ddl_notice_exists(const char *name)
{
	ereport(NOTICE, (errcode(ERRCODE_DUPLICATE_TABLE),
					 errmsg("relation \"%s\" already exists, skipping", name)));
}

void
paxos_ddl_check_may_create(Oid nsp)
{
	if (PaxosSchemaAclCheck(nsp, GetUserId(), ACL_CREATE) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_SCHEMA, get_namespace_name(nsp));
}

void
paxos_ddl_check_owner(Oid table)
{
	if (!PaxosOwnsRelation(table, GetUserId()))
		aclcheck_error(ACLCHECK_NOT_OWNER, get_relkind_objtype(get_rel_relkind(table)),
					   get_rel_name(table));
}

void
paxos_ddl_refuse_own(Oid table, const char *what)
{
	int64 id = paxos_known_table_id(table);

	if (PaxosTableIsOwn(id))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("%s is not supported on %s", what, paxos_qualified_name(table)),
						errhint("The %s belongs to the extension.",
								id == PAXOS_KV_TABLE_ID ? "key-value table" : "table")));
}

void
paxos_ddl_need_unaltered(PaxosDdlOp *op)
{
	if (op->altered == NULL)
	{
		op->altered = palloc_array(int64, op->n_tables);
		for (int i = 0; i < op->n_tables; i++)
			op->altered[i] = paxos_table_altered(op->table_ids[i]);
	}
	AcceptInvalidationMessages();
}

/* Who may drop a table: its owner, the schema's, a superuser. */
void
paxos_ddl_check_may_drop(Oid relid, ObjectType type)
{
	Oid nsp = get_rel_namespace(relid);

	if (!PaxosOwnsRelation(relid, GetUserId()) && !PaxosOwnsSchema(nsp, GetUserId()))
		aclcheck_error(ACLCHECK_NOT_OWNER, type, get_rel_name(relid));
}
