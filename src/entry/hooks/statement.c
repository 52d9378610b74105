/*
 * statement.c
 *	  What a statement means for consensus tables, clause by clause: it is carried out through the
 *	  log, let pass to PostgreSQL, or refused with a word about what to use instead.
 *
 * These are the statements that name tables.  Those about other objects of all nodes are known by
 * ddl/origin/object_statement.c, policies by ddl/origin/policy.c, ALTER TABLE by ddl/origin/alter.c: the dispatcher asks them
 * first.
 *
 * State: how many TRUNCATE statements are running; the dispatcher empties it at the end of a transaction.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/heap.h"
#include "catalog/namespace.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "commands/defrem.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "base/idle_node.h"
#include "base/settings.h"
#include "base/utility.h"
#include "convert/become.h"
#include "ddl/catalog/object_name.h"
#include "ddl/catalog/object_use.h"
#include "ddl/origin/alter.h"
#include "ddl/origin/drop.h"
#include "ddl/origin/explain.h"
#include "ddl/origin/matview.h"
#include "ddl/origin/object_clauses.h"
#include "ddl/origin/object_statement.h"
#include "ddl/origin/partition.h"
#include "ddl/origin/split_table.h"
#include "ddl/origin/table.h"
#include "ddl/origin/trigger.h"
#include "feed/owner_rows.h"
#include "guard/own_access.h"
#include "guard/own_tables.h"
#include "hooks/dependents.h"
#include "hooks/statement.h"
#include "hooks/unreplicated.h"
#include "indexes/origin.h"
#include "logical/decoding.h"
#include "notify/capture.h"
#include "reads/read_consistency.h"
#include "replicated/database.h"
#include "table_locks/statement.h"
#include "tables/object.h"
#include "tables/own_triggers.h"
#include "tables/table.h"
#include "writeset/capture.h"

#define AM_NAME "paxos"

/* TRUNCATE statements that are running, one within the other. */
int paxos_truncating = 0;

/* ------------------------------------------------------------------
 * Refusing
 * ------------------------------------------------------------------
 */

/* The consensus table that a name is or belongs to. */
static Oid
owner_of_name(RangeVar *rv)
{
	Oid relid;

	if (rv == NULL)
		return InvalidOid;
	relid = RangeVarGetRelid(rv, NoLock, true);
	return OidIsValid(relid) ? paxos_consensus_owner(relid) : InvalidOid;
}

static bool
is_temporary(const RangeVar *rv)
{
	Oid relid = rv != NULL ? RangeVarGetRelid(rv, NoLock, true) : InvalidOid;

	return OidIsValid(relid) && paxos_is_temporary_relation(relid);
}

static void
refuse_name(RangeVar *rv, const char *what, const char *hint)
{
	Oid table = owner_of_name(rv);

	if (OidIsValid(table))
		paxos_refuse(table, what, hint);
}

/* It would be dropped with the extension, on this node alone. */
static void
refuse_replicated_member(const AlterExtensionContentsStmt *stmt)
{
	ObjectAddress object;
	int64 id;

	if (paxos_object_find(stmt->objtype, stmt->object, &object) &&
		paxos_object_place(&object, &id) != PAXOS_PLACE_LOCAL)
		paxos_object_refuse(&object, "ALTER EXTENSION ADD", NULL);
}

static void
refuse_local_child(RangeVar *parent)
{
	refuse_name(parent, "inheritance by a local table", "Make the child a consensus table, too.");
}

/* DROP RULE, POLICY: the table's name, then the object's. */
static void
refuse_dropped_parts(DropStmt *stmt, const char *what)
{
	ListCell *lc;

	foreach (lc, stmt->objects)
	{
		List *names = list_copy((List *) lfirst(lc));

		names = list_truncate(names, list_length(names) - 1);
		if (names != NIL)
			refuse_name(makeRangeVarFromNameList(names), what, NULL);
	}
}

/* ------------------------------------------------------------------
 * Statements
 * ------------------------------------------------------------------
 */

/* paxos.ddl = database outdoes what a dump sets before each of its tables. */
static bool
effective_am_is_paxos(const char *given)
{
	if (given == NULL && paxos_ddl_scope == PAXOS_DDL_DATABASE)
		return true;
	return strcmp(given ? given : default_table_access_method, AM_NAME) == 0;
}

bool
paxos_creates_local_table(const Node *parse)
{
	const CreateStmt *stmt = (const CreateStmt *) parse;

	return IsA(parse, CreateStmt) && stmt->partbound == NULL &&
		   !effective_am_is_paxos(stmt->accessMethod);
}

/* A missing schema is no error yet: this node may still have to apply its creation. */
static bool
will_be_temporary(const RangeVar *name)
{
	List *path;

	if (name->relpersistence == RELPERSISTENCE_TEMP)
		return true;
	if (name->schemaname != NULL)
		return strcmp(name->schemaname, "pg_temp") == 0 ||
			   isTempNamespace(get_namespace_oid(name->schemaname, true));
	path = fetch_search_path(false);
	return path != NIL && isTempNamespace(linitial_oid(path));
}

/*
 * default_table_access_method speaks of tables that last, and belong to nobody else.  What
 * this session alone sees is an ordinary table, unless the statement itself says otherwise:
 * programs make temporary tables without knowing of any of this.  So are the tables that an
 * extension brings: they are each server's own, as it is.
 */
static bool
heap_by_default(const char *given, RangeVar *name)
{
	return given == NULL && effective_am_is_paxos(NULL) &&
		   (creating_extension || will_be_temporary(name));
}

/* How many of a DROP's objects are, or belong to, consensus tables. */
static int
count_consensus(DropStmt *stmt, int *missing)
{
	int n = 0;
	ListCell *lc;

	*missing = 0;
	foreach (lc, stmt->objects)
	{
		Oid relid = RangeVarGetRelid(makeRangeVarFromNameList(lfirst(lc)), NoLock, true);

		if (!OidIsValid(relid))
			(*missing)++;
		else if (OidIsValid(paxos_consensus_owner(relid)))
			n++;
	}
	return n;
}

static bool
handle_drop(PaxosUtility *u, DropStmt *stmt)
{
	int missing;
	int n;

	switch (stmt->removeType)
	{
		case OBJECT_TABLE:
		case OBJECT_MATVIEW:
		case OBJECT_INDEX:
			n = count_consensus(stmt, &missing);
			if (n == 0)
				return false;
			if (n + missing < list_length(stmt->objects))
				ereport(ERROR,
						(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						 errmsg("cannot drop consensus tables and local tables in one statement"),
						 errhint("Drop them one by one.")));
			if (stmt->removeType == OBJECT_INDEX)
				paxos_ddl_drop_index(u, stmt);
			else
				paxos_drop_tables(u);
			return true;
		case OBJECT_TRIGGER:
		{
			List *names = linitial_node(List, stmt->objects);

			names = list_truncate(list_copy(names), list_length(names) - 1);
			if (names == NIL || !OidIsValid(owner_of_name(makeRangeVarFromNameList(names))))
				return false;
			paxos_drop_trigger(u);
			return true;
		}
		case OBJECT_RULE:
			if (!paxos_database_replicated())
				refuse_dropped_parts(stmt, "DROP RULE");
			return false;
		default:
			return false;
	}
}

static void
check_alter_table(AlterTableStmt *stmt)
{
	ListCell *lc;
	const char *what = stmt->objtype == OBJECT_INDEX      ? "ALTER INDEX"
					   : stmt->objtype == OBJECT_SEQUENCE ? "ALTER SEQUENCE"
														  : "ALTER TABLE";

	refuse_name(stmt->relation, what, "Create a new table and copy the rows.");
	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		/* PostgreSQL itself gives no permanent partition to a temporary table. */
		if (cmd->subtype == AT_AttachPartition && !is_temporary(stmt->relation) &&
			OidIsValid(owner_of_name(((PartitionCmd *) cmd->def)->name)))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("consensus table \"%s\" cannot be a partition of \"%s\", "
							"which is not a consensus table",
							((PartitionCmd *) cmd->def)->name->relname, stmt->relation->relname)));
		if (cmd->subtype == AT_AddInherit)
			refuse_local_child((RangeVar *) cmd->def);
	}
}

/* Returns true if it has been carried out. */
static bool
explain(PaxosUtility *u)
{
	const CreateTableAsStmt *stmt = paxos_explained_creation((ExplainStmt *) u->pstmt->utilityStmt);
	const IntoClause *prepared =
		paxos_explained_prepared_into((ExplainStmt *) u->pstmt->utilityStmt);

	if (prepared != NULL && effective_am_is_paxos(prepared->accessMethod) &&
		!heap_by_default(prepared->accessMethod, prepared->rel))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot create a consensus table with EXPLAIN ANALYZE EXECUTE"),
						errhint("Explain the prepared statement itself.")));
	if (prepared != NULL)
		paxos_unreplicated_check_table(prepared->rel, false);
	if (stmt != NULL && !effective_am_is_paxos(stmt->into->accessMethod))
		paxos_unreplicated_check_table(stmt->into->rel, stmt->if_not_exists);
	if (stmt == NULL || !effective_am_is_paxos(stmt->into->accessMethod))
		return false;
	if (heap_by_default(stmt->into->accessMethod, stmt->into->rel))
	{
		paxos_explained_creation((ExplainStmt *) paxos_utility_copy(u))->into->accessMethod =
			pstrdup(DEFAULT_TABLE_ACCESS_METHOD);
		return false;
	}
	paxos_explain_creation(u);
	return true;
}

/*
 * SET ACCESS METHOD DEFAULT of an ordinary table means what CREATE TABLE would choose.  For a partitioned table it only
 * removes the method that its partitions get.
 */
static void
name_default_access_method(PaxosUtility *u)
{
	AlterTableStmt *stmt = (AlterTableStmt *) u->pstmt->utilityStmt;
	ListCell *lc;

	foreach (lc, effective_am_is_paxos(NULL) ? stmt->cmds : NIL)
	{
		const AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		bool is_local;

		if (cmd->subtype != AT_SetAccessMethod || cmd->name != NULL ||
			!RELKIND_HAS_TABLE_AM(get_rel_relkind(RangeVarGetRelid(stmt->relation, NoLock, true))))
			continue;
		is_local = creating_extension || is_temporary(stmt->relation);
		stmt = (AlterTableStmt *) paxos_utility_copy(u);
		list_nth_node(AlterTableCmd, stmt->cmds, foreach_current_index(lc))->name =
			pstrdup(is_local ? DEFAULT_TABLE_ACCESS_METHOD : AM_NAME);
	}
}

/* ALTER TABLE ... SET ACCESS METHOD paxos of an ordinary table. */
static bool
becomes_consensus(AlterTableStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (cmd->subtype == AT_SetAccessMethod && cmd->name != NULL &&
			strcmp(cmd->name, AM_NAME) == 0)
			return true;
	}
	return false;
}

/*
 * A local publication may have a consensus table; a list of its columns, or a condition over them,
 * would be in the way of what becomes of the columns, here alone.
 */
static void
check_published(List *objects)
{
	const char *hint = "Publish all of it, or use a replicated publication.";
	ListCell *lc;

	foreach (lc, objects)
	{
		PublicationTable *t = lfirst_node(PublicationObjSpec, lc)->pubtable;

		if (t == NULL)
			continue;
		if (t->columns != NIL)
			refuse_name(t->relation, "a publication with a column list", hint);
		if (t->whereClause != NULL)
			refuse_name(t->relation, "a publication with a row filter", hint);
	}
}

/*
 * COPY stores rows many at a time only if the table has no BEFORE ROW trigger.  It takes its copy of the
 * triggers where no hook is, so this process's description of the table is changed while it runs.  The table
 * has been announced, and the backstop would let every new row pass.
 */
static void
copy_without_backstop(PaxosUtility *u, Oid table)
{
	Relation rel = table_open(table, AccessShareLock);

	paxos_backstop_spare_inserts(rel->trigdesc, true);
	PG_TRY();
	{
		paxos_utility_next(u);
	}
	PG_FINALLY();
	{
		paxos_backstop_spare_inserts(rel->trigdesc, false);
	}
	PG_END_TRY();
	table_close(rel, NoLock);
}

/* COPY checks privileges only after our hook.  A table that it rejects must not become part of the transaction. */
static void
check_copy_privilege(Oid table, AclMode mode)
{
	if (pg_class_aclcheck(table, GetUserId(), mode) != ACLCHECK_OK &&
		pg_attribute_aclcheck_all(table, GetUserId(), mode, ACLMASK_ANY) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, get_relkind_objtype(get_rel_relkind(table)),
					   get_rel_name(table));
}

/* PostgreSQL checks this first, and reports it. */
static bool
may_read_source(const CopyStmt *stmt)
{
	return stmt->filename == NULL ||
		   has_privs_of_role(GetUserId(), stmt->is_program ? ROLE_PG_EXECUTE_SERVER_PROGRAM
														   : ROLE_PG_READ_SERVER_FILES);
}

/* COPY FROM: its rows are captured like others.  True if it has been carried out. */
static bool
copy_in(PaxosUtility *u, CopyStmt *stmt)
{
	Oid table = owner_of_name(stmt->relation);
	Oid relid;

	if (OidIsValid(table))
	{
		PreventCommandIfReadOnly("COPY FROM");
		paxos_own_check(table);
		if (!may_read_source(stmt))
			return false;
		check_copy_privilege(table, ACL_INSERT);
		paxos_writeset_changes(table);
		if (!paxos_writeset_inserts_need_no_backstop(table))
			return false;
		copy_without_backstop(u, table);
		return true;
	}
	relid = stmt->relation != NULL ? RangeVarGetRelid(stmt->relation, NoLock, true) : InvalidOid;
	if (OidIsValid(relid))
		paxos_own_check(relid);
	if (OidIsValid(relid) && !paxos_is_temporary_relation(relid))
		paxos_writeset_local();
	return false;
}

/* COPY table TO passes no executor. */
static void
copy_out(CopyStmt *stmt)
{
	Oid table = owner_of_name(stmt->relation);

	if (!OidIsValid(table))
		return;
	paxos_refuse_on_witness(table);
	paxos_use_note();
	if (!paxos_is_serializable())
		return;
	check_copy_privilege(table, ACL_SELECT);
	paxos_writeset_read_all(table);
}

static void
prepare_lock(const PaxosUtility *u, const LockStmt *stmt)
{
	paxos_own_check_lock(stmt);
	paxos_lock_for_lock_table(stmt, u->context == PROCESS_UTILITY_TOPLEVEL);
}

/*
 * LOCK TABLE that keeps writers away: what the transaction changes then depends on
 * no other node's having changed the table either.
 */
static void
lock_whole(LockStmt *stmt)
{
	ListCell *lc;

	if (stmt->mode < ShareLock)
		return;
	foreach (lc, stmt->relations)
	{
		RangeVar *rv = lfirst(lc);
		Oid table = owner_of_name(rv);
		LOCKTAG tag;
		ListCell *lt;

		if (!OidIsValid(table) || paxos_table_id(table) == 0)
			continue;

		/* While the statement waited, the name can have come to mean a table that it has not locked. */
		SET_LOCKTAG_RELATION(tag, MyDatabaseId, table);
		if (!PaxosLockHeldByMe(&tag, stmt->mode))
			continue;

		/* With its partitions; and itself, so that it gets no other. */
		foreach (lt, rv->inh ? find_all_inheritors(table, NoLock, NULL) : list_make1_oid(table))
			paxos_writeset_whole(lfirst_oid(lt), stmt->mode);
	}
}

/* They count where a table is made, and that is on every node. */
static void
notice_default_privileges(const GrantStmt *stmt)
{
	if (stmt->objtype == OBJECT_TABLE || stmt->objtype == OBJECT_SEQUENCE)
		ereport(NOTICE, (errmsg("default privileges are changed on this node only"),
						 errdetail("Consensus tables created from now on would have different "
								   "privileges here than on other nodes."),
						 errhint("Issue the same statement on every node.")));
}

static bool
creates_temporary_object(Node *stmt)
{
	ObjectType type;
	Node *name;

	return paxos_object_made_by(stmt, &type, &name) &&
		   (type == OBJECT_TYPE || IsA(stmt, CreateFunctionStmt)) &&
		   isAnyTempNamespace(paxos_object_creation_schema(type, name));
}

/* Does it drop relations, types or functions of this session only? */
static bool
drops_temporary(const DropStmt *stmt)
{
	ListCell *lc;

	if (stmt->removeType == OBJECT_FUNCTION || stmt->removeType == OBJECT_PROCEDURE ||
		stmt->removeType == OBJECT_ROUTINE || stmt->removeType == OBJECT_TYPE ||
		stmt->removeType == OBJECT_DOMAIN)
	{
		foreach (lc, stmt->objects)
		{
			ObjectAddress object;

			if (paxos_object_find(stmt->removeType, lfirst(lc), &object) &&
				!isAnyTempNamespace(paxos_object_schema(&object)))
				return false;
		}
		return true;
	}
	if (stmt->removeType != OBJECT_TABLE && stmt->removeType != OBJECT_INDEX &&
		stmt->removeType != OBJECT_SEQUENCE && stmt->removeType != OBJECT_VIEW)
		return false;
	foreach (lc, stmt->objects)
	{
		RangeVar *rv = makeRangeVarFromNameList(lfirst(lc));

		if (OidIsValid(RangeVarGetRelid(rv, NoLock, true)) && !is_temporary(rv))
			return false;
	}
	return true;
}

/* The search path does not tell, because a function in the query can change it before the relation is created. */
static bool
is_named_temporary(const RangeVar *name)
{
	return name->relpersistence == RELPERSISTENCE_TEMP ||
		   (name->schemaname != NULL && will_be_temporary(name));
}

static bool
is_temporary_or_none(const IntoClause *into)
{
	return into == NULL || is_named_temporary(into->rel);
}

/*
 * Statements that may stand in a transaction that changes consensus tables: they
 * change nothing permanent of this node themselves.
 */
bool
paxos_changes_nothing_local(Node *parse)
{
	switch (nodeTag(parse))
	{
		case T_TransactionStmt:
		case T_DeclareCursorStmt:
		case T_ClosePortalStmt:
		case T_FetchStmt:
		case T_PrepareStmt:
		case T_ExecuteStmt:
		case T_DeallocateStmt:
		case T_VariableSetStmt:
		case T_VariableShowStmt:
		case T_DiscardStmt:
		case T_ListenStmt:
		case T_UnlistenStmt:
		case T_NotifyStmt:
		case T_LockStmt:
		case T_ConstraintsSetStmt:
		case T_CallStmt:
		case T_DoStmt:
		case T_LoadStmt:
		case T_CheckPointStmt:
		case T_CopyStmt:     /* copy_in() looks */
		case T_TruncateStmt: /* truncate_tables() looks */
			return true;
		case T_ImportForeignSchemaStmt: /* each of its tables is a statement */
			return paxos_replicates_recent_ddl();
		case T_ExplainStmt:
		{
			const CreateTableAsStmt *creation = paxos_explained_creation((ExplainStmt *) parse);
			const IntoClause *prepared = paxos_explained_prepared_into((ExplainStmt *) parse);

			return is_temporary_or_none(creation != NULL ? creation->into : NULL) &&
				   is_temporary_or_none(prepared);
		}
		case T_DropStmt:
			return drops_temporary((DropStmt *) parse);
		case T_IndexStmt:
			return is_temporary(((IndexStmt *) parse)->relation);
		case T_AlterTableStmt:
			return is_temporary(((AlterTableStmt *) parse)->relation);
		case T_RenameStmt:
			return is_temporary(((RenameStmt *) parse)->relation);
		case T_AlterSeqStmt:
			return is_temporary(((AlterSeqStmt *) parse)->sequence);
		case T_CreateTrigStmt:
			return is_temporary(((CreateTrigStmt *) parse)->relation);
		case T_CreateStmt:
			return will_be_temporary(((CreateStmt *) parse)->relation);
		case T_ViewStmt:
			return is_named_temporary(((ViewStmt *) parse)->view);
		case T_CreateTableAsStmt:
			return is_named_temporary(((CreateTableAsStmt *) parse)->into->rel);
		default:
			return creates_temporary_object(parse);
	}
}

static List *
tables_named(List *relations)
{
	List *tables = NIL;
	ListCell *lc;

	foreach (lc, relations)
	{
		Oid table = owner_of_name(lfirst(lc));

		if (OidIsValid(table))
			tables = lappend_oid(tables, table);
	}
	return tables;
}

static List *
tables_with_children(List *relations)
{
	List *tables = NIL;
	ListCell *lc;

	foreach (lc, relations)
	{
		Oid table = owner_of_name(lfirst(lc));

		if (OidIsValid(table))
			tables = list_concat(tables, lfirst_node(RangeVar, lc)->inh
											 ? find_all_inheritors(table, NoLock, NULL)
											 : list_make1_oid(table));
	}
	return tables;
}

/*
 * A partitioned table is told by no trigger, but may own the sequence of its partitions.  PostgreSQL has looked up
 * the names by itself, and can have checked the privileges of other tables, so those of 'role' are checked again.
 */
static void
restart_sequences(List *tables, Oid role)
{
	ListCell *lc;
	ListCell *lt;

	foreach (lc, tables)
	{
		if (pg_class_aclcheck(lfirst_oid(lc), role, ACL_TRUNCATE) != ACLCHECK_OK)
			continue;
		foreach (lt, find_all_inheritors(lfirst_oid(lc), NoLock, NULL))
		{
			Oid table = lfirst_oid(lt);

			if (get_rel_relkind(table) == RELKIND_PARTITIONED_TABLE &&
				(getOwnedSequences(table) == NIL || PaxosOwnsRelation(table, role)))
				paxos_writeset_truncates(table);
		}
	}
}

/* With publish_via_partition_root, a subscriber hears only of these, so all nodes must log them. */
static void
note_partitioned(List *truncated, DropBehavior behavior)
{
	List *referencing;
	ListCell *lc;

	while (behavior == DROP_CASCADE && (referencing = heap_truncate_find_FKs(truncated)) != NIL)
		truncated = list_concat(truncated, referencing);
	(void) paxos_writeset_restarts(false); /* restart_sequences() has decided that */
	foreach (lc, truncated)
	{
		Oid table = lfirst_oid(lc);

		if (get_rel_relkind(table) == RELKIND_PARTITIONED_TABLE && paxos_table_id(table) != 0)
			paxos_writeset_truncates(table);
	}
}

/*
 * Which tables it empties, those that it reaches by CASCADE among them, is told by the
 * backstop's trigger; here only whether sequences begin again.
 */
static void
truncate_tables(PaxosUtility *u, TruncateStmt *stmt)
{
	Oid role = GetUserId();
	List *tables;
	List *with_children;
	bool before;
	ListCell *lc;

	foreach (lc, stmt->relations)
	{
		Oid relid = RangeVarGetRelid(lfirst_node(RangeVar, lc), NoLock, true);

		if (OidIsValid(relid))
			paxos_own_check(relid);
		if (OidIsValid(owner_of_name(lfirst(lc))))
			PreventCommandIfReadOnly("TRUNCATE TABLE");
		else if (OidIsValid(relid) && !is_temporary(lfirst(lc)))
			paxos_writeset_local();
	}
	paxos_lock_for_truncate(stmt);
	tables = tables_named(stmt->relations); /* now, because a trigger can change the search path */
	with_children = tables_with_children(stmt->relations);
	if (stmt->behavior == DROP_RESTRICT)
		paxos_own_triggers_hide_from_truncate(with_children);
	before = paxos_writeset_restarts(stmt->restart_seqs);
	paxos_truncating++;
	PG_TRY();
	{
		paxos_utility_next(u);
		paxos_writeset_truncate_done(paxos_truncating);
		if (stmt->restart_seqs)
			restart_sequences(tables, role);
		if (with_children != NIL && paxos_decoding_wanted())
			note_partitioned(with_children, stmt->behavior);
	}
	PG_FINALLY();
	{
		paxos_truncating--;
		(void) paxos_writeset_restarts(before);
	}
	PG_END_TRY();
}

/* It exchanges files as VACUUM FULL does.  The dispatcher resets the flag. */
static void
refresh_here(PaxosUtility *u)
{
	paxos_local_statement = true;
	paxos_utility_next(u);
}

/* True if the statement has been carried out. */
bool
paxos_handle_statement(PaxosUtility *u)
{
	Node *parse = u->pstmt->utilityStmt;

	switch (nodeTag(parse))
	{
		case T_CreateStmt:
		{
			CreateStmt *stmt = (CreateStmt *) parse;
			ListCell *lc;

			if (stmt->partbound != NULL)
			{
				RangeVar *parent = linitial_node(RangeVar, stmt->inhRelations);

				if (OidIsValid(owner_of_name(parent)))
				{
					if (!paxos_split_create_partition(u, stmt))
						paxos_partition_create(u);
					return true;
				}

				/* Of a local table: a local one, unless it says otherwise. */
				if (!OidIsValid(RangeVarGetRelid(parent, NoLock, true)))
					return false; /* which PostgreSQL says */
				if (stmt->partspec != NULL && stmt->accessMethod == NULL)
				{
					paxos_unreplicated_check_table(stmt->relation, stmt->if_not_exists);
					return false;
				}
			}
			if (heap_by_default(stmt->accessMethod, stmt->relation))
			{
				if (stmt->partspec != NULL)
					return false;
				stmt = (CreateStmt *) paxos_utility_copy(u);
				stmt->accessMethod = pstrdup(DEFAULT_TABLE_ACCESS_METHOD);
			}
			if (effective_am_is_paxos(stmt->accessMethod))
			{
				paxos_ddl_create_table(u);
				return true;
			}
			paxos_unreplicated_check_table(stmt->relation, stmt->if_not_exists);
			if (u->context == PROCESS_UTILITY_TOPLEVEL && !IsTransactionBlock())
				paxos_partition_release(u, stmt);
			foreach (lc, stmt->inhRelations)
				refuse_local_child(lfirst(lc));
			return false;
		}
		case T_CreateTableAsStmt:
		{
			CreateTableAsStmt *stmt = (CreateTableAsStmt *) parse;
			IntoClause *into = stmt->into;

			if (heap_by_default(into->accessMethod, into->rel))
			{
				into = ((CreateTableAsStmt *) paxos_utility_copy(u))->into;
				into->accessMethod = pstrdup(DEFAULT_TABLE_ACCESS_METHOD);
			}
			if (!effective_am_is_paxos(into->accessMethod))
			{
				paxos_unreplicated_check_table(into->rel, stmt->if_not_exists);
				return false;
			}
			if (stmt->objtype == OBJECT_MATVIEW)
				paxos_matview_create(u, refresh_here);
			else
				paxos_become_as(u);
			return true;
		}

		case T_RefreshMatViewStmt:
			paxos_matview_refresh(u, refresh_here);
			return true;
		case T_ExplainStmt:
			return explain(u);
		case T_IndexStmt:
		{
			Oid table = owner_of_name(((IndexStmt *) parse)->relation);

			if (!OidIsValid(table))
				return false;
			paxos_ddl_create_index(u, (IndexStmt *) parse, table);
			return true;
		}
		case T_DropStmt:
			return handle_drop(u, (DropStmt *) parse);
		case T_AlterTableStmt:
			if (paxos_partition_adopt(u, (AlterTableStmt *) parse))
				return paxos_alter_statement(u);
			check_alter_table((AlterTableStmt *) parse);
			name_default_access_method(u);
			if (!becomes_consensus((AlterTableStmt *) u->pstmt->utilityStmt))
				return false;
			paxos_become_alter(u, (AlterTableStmt *) u->pstmt->utilityStmt);
			return true;
		case T_RenameStmt:
			refuse_name(((RenameStmt *) parse)->relation, "RENAME", NULL);
			return false;
		case T_AlterObjectSchemaStmt:
			refuse_name(((AlterObjectSchemaStmt *) parse)->relation, "SET SCHEMA", NULL);
			return false;
		case T_AlterObjectDependsStmt:
			refuse_name(((AlterObjectDependsStmt *) parse)->relation, "DEPENDS ON EXTENSION", NULL);
			return false;
		case T_AlterExtensionContentsStmt:
		{
			AlterExtensionContentsStmt *stmt = (AlterExtensionContentsStmt *) parse;

			/* DROP TABLE, decided for all, would be refused here alone. */
			if (stmt->action > 0 &&
				(stmt->objtype == OBJECT_TABLE || stmt->objtype == OBJECT_SEQUENCE ||
				 stmt->objtype == OBJECT_INDEX))
				refuse_name(makeRangeVarFromNameList(castNode(List, stmt->object)),
							"ALTER EXTENSION ADD", NULL);
			if (stmt->action > 0)
				refuse_replicated_member(stmt);
			return false;
		}
		case T_AlterSeqStmt:
		{
			RangeVar *name = ((AlterSeqStmt *) parse)->sequence;

			if (get_rel_relkind(RangeVarGetRelid(name, NoLock, true)) == RELKIND_SEQUENCE)
				refuse_name(name, "ALTER SEQUENCE", NULL);
			return false;
		}
		case T_CreateTrigStmt:
			if (!OidIsValid(owner_of_name(((CreateTrigStmt *) parse)->relation)))
				return false;
			paxos_ddl_create_trigger(u);
			return true;
		case T_RuleStmt:
			refuse_name(((RuleStmt *) parse)->relation, "CREATE RULE", NULL);
			return false;
		case T_CreateStatsStmt:
		{
			ListCell *lc;

			foreach (lc, ((CreateStatsStmt *) parse)->relations)
			{
				if (IsA(lfirst(lc), RangeVar))
					refuse_name(lfirst(lc), "CREATE STATISTICS", NULL);
			}
			return false;
		}
		case T_AlterDefaultPrivilegesStmt:
			notice_default_privileges(((AlterDefaultPrivilegesStmt *) parse)->action);
			return false;
		case T_CreatePublicationStmt:
			check_published(((CreatePublicationStmt *) parse)->pubobjects);
			return false;
		case T_AlterPublicationStmt:
			check_published(((AlterPublicationStmt *) parse)->pubobjects);
			return false;
		case T_CopyStmt:
			if (((CopyStmt *) parse)->is_from)
				return copy_in(u, (CopyStmt *) parse);
			copy_out((CopyStmt *) parse);
			paxos_owner_rows_copy(u);
			return false;
		case T_LockStmt:
			prepare_lock(u, (LockStmt *) parse);

			/* Before it has the lock, somebody else's partition may still come. */
			paxos_utility_next(u);
			/* While it waited, a name can have come to mean another table. */
			prepare_lock(u, (LockStmt *) parse);
			lock_whole((LockStmt *) parse);
			return true;
		case T_TruncateStmt:
			truncate_tables(u, (TruncateStmt *) parse);
			return true;
		case T_NotifyStmt:
			paxos_utility_next(u);
			paxos_notified(((NotifyStmt *) parse)->conditionname, ((NotifyStmt *) parse)->payload);
			return true;
		default:
			return false;
	}
}
