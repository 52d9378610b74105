/*
 * statement.c
 *	  Carrying out one statement of a definition at its slot: parsed, with the names and the owner that it
 *	  had where it was issued, and with all locks taken in a way that lets the learner pass.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_opclass.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_sequence.h"
#include "catalog/pg_type.h"
#include "commands/sequence.h"
#include "commands/typecmds.h"
#include "nodes/makefuncs.h"
#include "parser/parse_type.h"
#include "parser/parser.h"
#include "utils/acl.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/varlena.h"

#include "apply/execution.h"
#include "apply/limits.h"
#include "base/error.h"
#include "base/own_objects.h"
#include "base/stand_aside.h"
#include "base/version.h"
#include "command/command.h"
#include "ddl/apply/default_partition.h"
#include "ddl/apply/definition.h"
#include "ddl/apply/derived_key.h"
#include "ddl/apply/drop_events.h"
#include "ddl/apply/inheritance.h"
#include "ddl/apply/matview.h"
#include "ddl/apply/names.h"
#include "ddl/apply/origin_only.h"
#include "ddl/apply/placeholder.h"
#include "ddl/apply/statement.h"
#include "ddl/apply/temporary.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/impostor.h"
#include "ddl/catalog/object_use.h"
#include "ddl/catalog/schema_names.h"
#include "indexes/build.h"
#include "indexes/entry.h"
#include "session/yield.h"
#include "tables/number.h"
#include "tables/object.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * Names of this node
 * ------------------------------------------------------------------
 */

void
paxos_ddl_name_differs(const char *kind, const char *name)
{
	ereport(
		ERROR,
		(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
		 errmsg("the name of %s \"%s\" has another meaning on this node", kind, name),
		 errhint(
			 "Give the schemas the names that they have on the node where the statement was issued.")));
}

/* The definition of an object finds its tables by name.  If no schema has the origin's name, it fails by itself. */
void
paxos_ddl_check_schema_names(const PaxosDdlOp *op)
{
	ListCell *lc;

	foreach (lc, paxos_schema_names_of(op))
	{
		Oid nsp = get_rel_namespace(paxos_table_relid(op->table_ids[foreach_current_index(lc)]));

		if (OidIsValid(nsp) && strcmp(paxos_schema_name(nsp), lfirst(lc)) != 0 &&
			OidIsValid(get_namespace_oid(lfirst(lc), true)))
			paxos_ddl_name_differs("schema", lfirst(lc));
	}
}

/* The usual case of the next function, which takes no search: the schema has the same name here.  Else InvalidOid. */
static Oid
table_in_same_schema(const PaxosDdlOp *op, const RangeVar *rv, const List *schemas)
{
	Oid nsp = get_namespace_oid(rv->schemaname, true);
	Oid found = get_relname_relid(rv->relname, nsp);
	Oid indexed = IndexGetRelation(found, true);
	Oid table = OidIsValid(indexed) ? indexed : found;
	int64 id = OidIsValid(table) ? paxos_table_id(table) : 0;

	for (int i = 0; id != 0 && i < op->n_tables; i++)
	{
		if (op->table_ids[i] == id &&
			(i >= list_length(schemas) || strcmp(list_nth(schemas, i), rv->schemaname) == 0))
			return table;
	}
	return InvalidOid;
}

/*
 * The table that has that name, or an index of that name, in a schema of that name: the origin's, if the command has
 * it.  Failing that, in any schema, for one may be called otherwise here.  There is no choice among several: the others
 * can belong to another role.
 */
Oid
paxos_alter_table_named(const PaxosDdlOp *op, const RangeVar *rv, Oid made)
{
	List *schemas = paxos_schema_names_of(op);
	Oid usual = table_in_same_schema(op, rv, schemas);

	if (OidIsValid(usual))
		return usual;
	for (int pass = 0; pass < 4; pass++)
	{
		Oid table = InvalidOid;

		for (int i = 0; i <= op->n_tables; i++)
		{
			Oid relid = i < op->n_tables ? paxos_table_relid(op->table_ids[i]) : made;
			Oid nsp = OidIsValid(relid) ? get_rel_namespace(relid) : InvalidOid;
			Oid found = OidIsValid(nsp) ? get_relname_relid(rv->relname, nsp) : InvalidOid;

			if (!OidIsValid(found) ||
				(pass % 2 == 0 ? found : IndexGetRelation(found, true)) != relid)
				continue;
			if (pass < 2 &&
				strcmp(i < list_length(schemas) ? list_nth(schemas, i) : paxos_schema_name(nsp),
					   rv->schemaname) != 0)
				continue;
			if (OidIsValid(table) && table != relid)
				ereport(
					ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("\"%s.%s\" can mean several of the statement's tables on this node",
							rv->schemaname, rv->relname),
					 errhint(
						 "Give the schemas the names that they have on the node where the statement was issued.")));
			table = relid;
		}
		if (OidIsValid(table))
			return table;
	}
	ereport(ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("none of the statement's tables has a table or index \"%s\" on this node",
					rv->relname)));
	return InvalidOid;
}

Node *
paxos_ddl_parse_one(const char *sql, NodeTag tag)
{
	List *list = raw_parser(sql, RAW_PARSE_DEFAULT);
	Node *node;

	if (list_length(list) != 1)
		elog(ERROR, "not one statement: %s", sql);
	node = linitial_node(RawStmt, list)->stmt;
	if (nodeTag(node) != tag)
		elog(ERROR, "not the statement expected: %s", sql);
	return node;
}

/*
 * DDL is held to the limits on rows where it can still fail: as a command of its own, and in the
 * session that makes it a step of a write set.  Other nodes must apply such a step, and a snapshot,
 * as they come.
 */
bool
paxos_ddl_can_be_refused(void)
{
	if (!paxos_applying)
		return true;
	return paxos_execution.working != NULL && paxos_execution.inside == PAXOS_COMMAND_DDL &&
		   paxos_execution.version >= PAXOS_VERSION_1_2;
}

void
paxos_ddl_give_multirange(Oid type)
{
	ObjectAddress range = {TypeRelationId, type, 0};
	ObjectAddress multirange = {TypeRelationId, get_range_multirange(type), 0};

	if (OidIsValid(multirange.objectId) &&
		paxos_object_owner(&multirange) != paxos_object_owner(&range))
		AlterTypeOwner_oid(multirange.objectId, paxos_object_owner(&range), true);
}

typedef struct Statement
{
	PlannedStmt *planned;
	const char *sql;
} Statement;

static void
process(void *statement)
{
	paxos_ddl_process(((Statement *) statement)->planned, ((Statement *) statement)->sql);
}

/* Two statements mean something else in commands and snapshots than they do to PostgreSQL. */
static void
execute(PlannedStmt *p, const char *sql)
{
	Node *stmt = p->utilityStmt;

	if (IsA(stmt, CreateTableAsStmt))
		p->utilityStmt = (Node *) paxos_matview_analyze(stmt, sql);
	if (IsA(stmt, RefreshMatViewStmt))
		paxos_matview_set_state((RefreshMatViewStmt *) stmt);
	else if (paxos_links_parents(stmt))
		paxos_link_parents((AlterTableStmt *) stmt);
	else
		paxos_run_past_derived_keys(p->utilityStmt, process, &(Statement){p, sql});
	paxos_among_neighbors = false;
	if (IsA(stmt, AlterOwnerStmt) && ((AlterOwnerStmt *) stmt)->objectType == OBJECT_TYPE)
	{
		List *name = castNode(List, ((AlterOwnerStmt *) stmt)->object);

		CommandCounterIncrement();
		paxos_ddl_give_multirange(typenameTypeId(NULL, makeTypeNameFromNameList(name)));
	}
}

void
paxos_ddl_only_create(Node *stmt)
{
	if (IsA(stmt, CreateFunctionStmt))
		((CreateFunctionStmt *) stmt)->replace = false;
	else if (IsA(stmt, ViewStmt))
		((ViewStmt *) stmt)->replace = false;
	else if (IsA(stmt, DefineStmt))
		((DefineStmt *) stmt)->replace = ((DefineStmt *) stmt)->if_not_exists = false;
	else if (IsA(stmt, CreateStmt))
		((CreateStmt *) stmt)->if_not_exists = false;
	else if (IsA(stmt, IndexStmt))
		((IndexStmt *) stmt)->if_not_exists = false;
	else if (IsA(stmt, RuleStmt))
		((RuleStmt *) stmt)->replace = false;
	else if (IsA(stmt, CreateTrigStmt))
		((CreateTrigStmt *) stmt)->replace = false;
}

/* This parses the statement's expressions, too. */
static List *
check_limits(Node *stmt, const char *sql, const PaxosImpostors *impostors)
{
	MemoryContext caller = CurrentMemoryContext;
	List *volatile tables = NIL;

	PG_TRY();
	{
		tables = paxos_limits_before_ddl(stmt, sql);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		paxos_impostors_blame(impostors);
		PG_RE_THROW();
	}
	PG_END_TRY();
	return tables;
}

/* It creates no name, and has no expression.  So no overload or cast can affect it. */
static bool
only_annotates(const Node *stmt)
{
	return IsA(stmt, GrantStmt) || IsA(stmt, CommentStmt) || IsA(stmt, AlterOwnerStmt);
}

void
paxos_ddl_run_statement(Node *stmt, const char *sql)
{
	PlannedStmt *p = makeNode(PlannedStmt);
	bool annotates = only_annotates(stmt);
	bool pushed = false;
	List *tables;
	List *hidden;
	PaxosImpostors impostors;
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext own = AllocSetContextCreate(caller, "paxos statement", ALLOCSET_DEFAULT_SIZES);

	p->commandType = CMD_UTILITY;
	p->canSetTag = false;
	p->utilityStmt = stmt;
	p->stmt_location = 0;
	p->stmt_len = strlen(sql);
	if (!ActiveSnapshotSet())
	{
		PushActiveSnapshot(GetTransactionSnapshot());
		pushed = true;
	}

	/* in memory of its own, as paxos_utility_next() has it */
	MemoryContextSwitchTo(own);
	if (!annotates)
		paxos_array_types_leave_functions();
	impostors = paxos_impostors_of(annotates ? NULL : stmt, sql);
	tables = paxos_ddl_can_be_refused() ? check_limits(stmt, sql, &impostors) : NIL;
	paxos_placeholders_for(stmt);
	hidden = paxos_origin_only_hide(stmt);
	paxos_index_builds_begin();
	PG_TRY();
	{
		paxos_default_partition_check(stmt);
		execute(p, sql);
	}
	PG_CATCH();
	{
		paxos_index_builds_end();
		MemoryContextSwitchTo(own);
		paxos_impostors_blame(&impostors);
		PG_RE_THROW();
	}
	PG_END_TRY();
	paxos_index_builds_end();
	paxos_ddl_check_drops();
	if (IsA(stmt, AlterTableStmt))
		paxos_index_entry_after_alter((AlterTableStmt *) stmt);

	/* Only this makes the type cache forget whether the types that contain a changed row type can be compared. */
	if (IsA(stmt, AlterTableStmt) || IsA(stmt, ViewStmt))
	{
		(void) GetCurrentCommandId(
			true); /* or the message stays unprocessed if nothing has changed */
		CacheInvalidateCatalog(OperatorClassRelationId);
	}
	CommandCounterIncrement();
	paxos_origin_only_show(hidden);
	if (!annotates)
		paxos_array_types_leave_functions();
	paxos_binding_check_noted();
	paxos_limits_after_ddl(tables);
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(own);
	if (pushed)
		PopActiveSnapshot();
}

Oid
paxos_ddl_schema_here(const char *schema)
{
	Oid nsp;

	do
	{
		nsp = get_namespace_oid(schema, true);
		paxos_schema_keep_name(nsp);
	} while (get_namespace_oid(schema, true) != nsp);
	if (!OidIsValid(nsp))
		ereport(ERROR, (errcode(ERRCODE_INVALID_SCHEMA_NAME),
						errmsg("schema \"%s\" does not exist on this node", schema),
						errhint("Create it as on the node where the statement was issued.")));
	return nsp;
}

Oid
paxos_ddl_role_here(const char *role)
{
	Oid oid =
		strcmp(role, PAXOS_DDL_SUPERUSER) == 0 ? BOOTSTRAP_SUPERUSERID : get_role_oid(role, true);

	if (!OidIsValid(oid))
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_OBJECT),
						errmsg("role \"%s\" does not exist on this node", role),
						errhint("Create it as on the node where the statement was issued.")));
	return oid;
}

/* From now on this relation is table_id, here and (with others) everywhere. */
void
paxos_ddl_record_table(int64 table_id, Oid relid, int64 altered)
{
	Relation tables = paxos_open_internal("tables", RowExclusiveLock);
	Datum values[3];
	bool nulls[3] = {false, false, false};

	values[0] = Int64GetDatum(table_id);
	values[1] = ObjectIdGetDatum(relid);
	values[2] = Int64GetDatum(altered);
	paxos_number_insert(tables, table_id, heap_form_tuple(RelationGetDescr(tables), values, nulls));
	table_close(tables, RowExclusiveLock);
	CacheInvalidateRelcacheByRelid(relid);
}

void
paxos_ddl_note_altered(int64 table_id, Oid relid, int64 altered)
{
	paxos_ddl_forget_table(table_id, relid);
	CommandCounterIncrement();
	paxos_ddl_record_table(table_id, relid, altered);
	CommandCounterIncrement();
}

/*
 * The table a statement speaks of, locked; InvalidOid if an earlier slot has
 * dropped it, which every node knows.  That its relation has vanished from this
 * node by itself is another matter, and no answer.
 */
Oid
paxos_ddl_lock_table(int64 table_id, LOCKMODE mode)
{
	Oid relid = paxos_table_relid(table_id);

	if (OidIsValid(relid) && !paxos_lock_for_ddl(relid, mode))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("the relation of consensus table " INT64_FORMAT " is missing on this node",
						table_id)));
	return relid;
}

/* The error at hand is one that the rows cause, and so the same rows on every node. */
bool
paxos_ddl_is_data_error(void)
{
	MemoryContext old = MemoryContextSwitchTo(TopMemoryContext);
	ErrorData *edata = CopyErrorData();
	bool of_values = paxos_error_of_values(edata) &&
					 (!paxos_applying || paxos_execution.version >= PAXOS_VERSION_1_4 ||
					  !paxos_error_of_xpath(edata));
	bool ambiguous = paxos_error_is_ambiguous(edata);

	FreeErrorData(edata);
	MemoryContextSwitchTo(old);
	if (ambiguous && paxos_applying && paxos_execution.version >= PAXOS_VERSION_1_2)
		return false;

	/* The caller may give it another class, which must not make it ambiguous.  1.2 puts it to the vote then. */
	if (!ambiguous && paxos_execution.version >= PAXOS_VERSION_1_3)
		paxos_among_neighbors = false;
	switch (ERRCODE_TO_CATEGORY(geterrcode()))
	{
		case ERRCODE_CARDINALITY_VIOLATION:
		case ERRCODE_DATA_EXCEPTION:
		case ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION:
		case ERRCODE_WITH_CHECK_OPTION_VIOLATION:
		case ERRCODE_PLPGSQL_ERROR:
			return true;
		default:
			return geterrcode() == ERRCODE_PROGRAM_LIMIT_EXCEEDED || of_values ||
				   (geterrcode() == ERRCODE_STATEMENT_TOO_COMPLEX && paxos_err_was_decided());
	}
}

/*
 * Take down a relation and whatever of this node hangs on it: temporary functions over its
 * row type, which a session may be dropping itself.
 */
void
paxos_ddl_drop_relation(Oid relid)
{
	ObjectAddress object;
	ListCell *lc;

	paxos_drop_temporary_users(relid);
	ObjectAddressSet(object, RelationRelationId, relid);
	foreach (lc, paxos_object_uses(paxos_object_parts(&object)))
	{
		PaxosUse *use = lfirst(lc);

		if (use->user.classId == ProcedureRelationId)
			paxos_lock_object_for_apply(ProcedureRelationId, use->user.objectId,
										AccessExclusiveLock);
	}
	performDeletion(&object, DROP_CASCADE,
					PERFORM_DELETION_QUIETLY | PERFORM_DELETION_SKIP_EXTENSIONS);
	CommandCounterIncrement();
}

/* What goes with a table is locked too: nobody may keep us waiting there. */
void
paxos_ddl_lock_parts(Oid relid)
{
	Relation rel = table_open(relid, NoLock);
	List *indexes = RelationGetIndexList(rel);
	ListCell *lc;

	table_close(rel, NoLock);
	foreach (lc, getOwnedSequences(relid))
		(void) paxos_lock_for_apply(lfirst_oid(lc), AccessExclusiveLock);
	foreach (lc, indexes)
		(void) paxos_lock_for_apply(lfirst_oid(lc), AccessExclusiveLock);
}

int
paxos_ddl_begin_apply(void)
{
	int nest_level = NewGUCNestLevel();

	/* As a session would, for it is one in a trial: PGC_S_OVERRIDE stays behind. */
	(void) set_config_option("search_path", PAXOS_SAFE_SEARCH_PATH, PGC_SUSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	(void) set_config_option("default_tablespace", "", PGC_SUSET, PGC_S_SESSION, GUC_ACTION_SAVE,
							 true, ERROR, false);

	/*
	 * Whatever else somebody of this node holds in the catalogs: an error, and
	 * the next try, instead of a wait that nobody sees.
	 */
	(void) set_config_option("lock_timeout", "1s", PGC_SUSET, PGC_S_SESSION, GUC_ACTION_SAVE, true,
							 ERROR, false);

	/* Event triggers are of this node alone: they must not fire here. */
	(void) set_config_option("session_replication_role", "replica", PGC_SUSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, ERROR, false);
	return nest_level;
}

/* ------------------------------------------------------------------
 * As a snapshot brings it (snapshot/load.c)
 * ------------------------------------------------------------------
 */

/*
 * Columns that stand in the place of dropped ones go: what is left has the same
 * numbers as everywhere, and commands name columns by them.
 */
void
paxos_ddl_drop_holes(const char *schema, Oid relid)
{
	Relation rel = table_open(relid, AccessShareLock);
	TupleDesc desc = RelationGetDescr(rel);
	AlterTableStmt *stmt = makeNode(AlterTableStmt);

	stmt->relation = makeRangeVar(pstrdup(schema), pstrdup(RelationGetRelationName(rel)), -1);
	stmt->objtype = OBJECT_TABLE;
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);
		AlterTableCmd *cmd;

		if (att->attisdropped ||
			strcmp(NameStr(att->attname), psprintf("........pg.dropped.%d........", att->attnum)) !=
				0)
			continue;
		cmd = makeNode(AlterTableCmd);
		cmd->subtype = AT_DropColumn;
		cmd->name = pstrdup(NameStr(att->attname));
		cmd->behavior = DROP_RESTRICT;
		stmt->cmds = lappend(stmt->cmds, cmd);
	}
	table_close(rel, AccessShareLock);
	if (stmt->cmds != NIL)
		paxos_ddl_run_statement((Node *) stmt, "ALTER TABLE");
}
