/*
 * origin.c
 *	  CREATE INDEX and DROP INDEX on consensus tables.
 *
 * Tried on this node, sent, and carried out at the slot by every node (ddl/apply/definition.c).
 * What CONCURRENTLY adds to that is in indexes/concurrently.c.
 *
 * CREATE INDEX is tried on an empty copy of the table.  On the table itself it would wait for writers, and block them, which
 * CONCURRENTLY must not do.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/relation.h"
#include "access/sysattr.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "commands/defrem.h"
#include "commands/tablecmds.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "parser/parse_utilcmd.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgrprotos.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/ruleutils.h"

#include "base/address_list.h"
#include "base/compat.h"
#include "base/trial.h"
#include "base/utility.h"
#include "command/command.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/table.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/cascade.h"
#include "ddl/origin/clauses.h"
#include "ddl/origin/drop.h"
#include "ddl/origin/members.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/statement.h"
#include "ddl/trial/scratch_name.h"
#include "ddl/trial/scratch_storage.h"
#include "gate/index_code.h"
#include "indexes/await_lockers.h"
#include "indexes/concurrently.h"
#include "indexes/origin.h"
#include "indexes/partitioned.h"
#include "privileges/owner_privileges.h"
#include "tables/cascade.h"
#include "tables/library.h"
#include "tables/parsed_text.h"
#include "tables/pending_index.h"
#include "tables/table.h"

/* The name PostgreSQL would choose: table, columns, "idx". */
static char *
choose_index_name(Oid table, IndexStmt *stmt)
{
	return ChooseRelationName(
		paxos_relation_name(table),
		paxos_ddl_index_columns(list_concat_copy(stmt->indexParams, stmt->indexIncludingParams)),
		"idx", get_rel_namespace(table), false);
}

/*
 * What an index computes is computed as the owner of its table, so that nobody's function
 * runs with the rights of a superuser who creates an index: on the copy as on the table.
 * A superuser creates the copy, because LIKE requires SELECT and CREATE INDEX does not.
 */
static void
make_clone(Oid nsp, const char *name, const char *table, Oid owner)
{
	PaxosPowers before = paxos_take_powers();

	paxos_ddl_run_text(psprintf("CREATE TABLE %s (LIKE %s) USING paxos",
								quote_qualified_identifier(paxos_schema_name(nsp), name), table));
	ATExecChangeOwner(get_relname_relid(name, nsp), owner, false, AccessExclusiveLock);
	paxos_give_back(before);
	CommandCounterIncrement();
}

static bool
has_parsed_arguments(Oid copy)
{
	Relation rel = relation_open(copy, NoLock);
	bool has = paxos_parsed_arguments(rel, PAXOS_PARSED_BY_OTHERS) != NIL;

	relation_close(rel, NoLock);
	return has;
}

/* On the copy they are ordinary columns.  'columns' has those of the expressions, as pull_varattnos() gives them. */
static void
refuse_virtual_columns(Oid table, const IndexStmt *stmt, Bitmapset *columns)
{
	ListCell *lc;

	foreach (lc, list_concat_copy(stmt->indexParams, stmt->indexIncludingParams))
	{
		const char *name = lfirst_node(IndexElem, lc)->name;

		if (name != NULL)
			columns = bms_add_member(columns,
									 get_attnum(table, name) - FirstLowInvalidHeapAttributeNumber);
	}
	for (int i = -FirstLowInvalidHeapAttributeNumber; (i = bms_next_member(columns, i)) >= 0;)
	{
		char kind = get_attgenerated(table, i + FirstLowInvalidHeapAttributeNumber);

		if (kind != '\0' && kind != ATTRIBUTE_GENERATED_STORED)
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("indexes on virtual generated columns are not supported")));
	}
}

/* The copy has another row type.  A snapshot could not create a function of the row type before the table, either. */
static void
refuse_whole_row(Oid table, IndexStmt *stmt, const char *query)
{
	IndexStmt *analyzed = transformIndexStmt(table, copyObject(stmt), query);
	Bitmapset *columns = NULL;
	ListCell *lc;

	pull_varattnos(analyzed->whereClause, 1, &columns);
	foreach (lc, analyzed->indexParams)
		pull_varattnos(lfirst_node(IndexElem, lc)->expr, 1, &columns);
	if (bms_is_member(InvalidAttrNumber - FirstLowInvalidHeapAttributeNumber, columns))
		paxos_ddl_not_supported("a whole-row reference in an index",
								"Pass the columns that the expression needs instead of the row.");
	refuse_virtual_columns(table, analyzed, columns);
}

/* Columns can be qualified with the table's name, names[0].  The copy has names[1]. */
static bool
rename_table_in(Node *node, void *names)
{
	if (node == NULL)
		return false;
	if (IsA(node, IndexElem))
		return rename_table_in(((IndexElem *) node)->expr, names);
	if (IsA(node, ColumnRef) && list_length(((ColumnRef *) node)->fields) > 1)
	{
		List *fields = ((ColumnRef *) node)->fields;
		String *table = list_nth_node(String, fields, list_length(fields) - 2);

		if (strcmp(table->sval, ((char **) names)[0]) == 0)
			table->sval = ((char **) names)[1];
	}
	return raw_expression_tree_walker(node, rename_table_in, names);
}

typedef struct CreateIndex
{
	IndexStmt *stmt;
	PaxosIndexBuild
		*build; /* set instead of sending the command, if the index is built before that */
	MemoryContext context; /* for 'build' */
} CreateIndex;

static bool
create_index(PaxosUtility *u, void *arg)
{
	CreateIndex *create = arg;
	IndexStmt *stmt = create->stmt;
	volatile bool parses_text = false;
	PaxosDdlOp op = {0};
	PaxosUtility trial_u = *u;
	IndexStmt *copy;
	Relation rel;
	Oid table;
	Oid nsp;
	char *schema;
	char *table_name;
	char *index_name;
	char *clone = paxos_scratch_name("trial");
	char *names[2] = {stmt->relation->relname, clone};
	Oid owner;
	int64 table_id;
	int64 altered;
	int64 bytes;

	paxos_ddl_check_tablespace(stmt->tableSpace);
	paxos_ddl_begin_statement(u, "CREATE INDEX on a consensus table");

	/* Locked while it is looked at: somebody else's DROP may be applied at any
	 * moment, and what was looked up before it would no longer be there. */
	table = RangeVarGetRelid(stmt->relation, AccessShareLock, false);
	rel = relation_open(table, NoLock);
	nsp = RelationGetNamespace(rel);
	schema = paxos_schema_name(nsp);
	table_name = pstrdup(RelationGetRelationName(rel));
	paxos_ddl_check_owner(table);
	paxos_ddl_refuse_own(table, "CREATE INDEX");

	table_id = paxos_known_table_id(table);
	if (stmt->idxname != NULL && OidIsValid(get_relname_relid(stmt->idxname, nsp)))
	{
		if (!stmt->if_not_exists)
			ereport(ERROR, (errcode(ERRCODE_DUPLICATE_TABLE),
							errmsg("relation \"%s\" already exists", stmt->idxname)));
		paxos_ddl_notice_exists(stmt->idxname);
		relation_close(rel, AccessShareLock);
		return true;
	}

	if (rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE)
	{
		relation_close(rel, AccessShareLock);
		return paxos_partition_create_index(u, table);
	}

	/* Parsing can call the functions of a domain, and the learner would not see what they write. */
	PAXOS_TRIAL();
	{
		refuse_whole_row(table, stmt, u->query_string);
	}
	PAXOS_END_TRIAL();
	index_name = stmt->idxname ? stmt->idxname : choose_index_name(table, stmt);
	altered = paxos_table_altered(table_id);
	bytes = DatumGetInt64(DirectFunctionCall1(pg_table_size, ObjectIdGetDatum(table)));
	owner = rel->rd_rel->relowner;
	relation_close(rel, AccessShareLock);
	op.owner = GetUserNameFromId(owner, false);

	/* It is executed as the owner, who may have fewer privileges than a member who issues it. */
	op.kind = PAXOS_DDL_CREATE_INDEX;
	if (!paxos_ddl_role_may(&op, nsp, ACL_CREATE))
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("permission denied for schema %s", schema),
				 errdetail("The owner of the table, role \"%s\", may not create an index there.",
						   op.owner)));
	paxos_ddl_require_usage(&op, nsp);
	op.schema = schema;
	op.n_tables = 1;
	op.table_ids = &table_id;
	op.altered = &altered;

	copy = (IndexStmt *) paxos_utility_copy(&trial_u);
	copy->idxname = index_name;
	copy->relation = makeRangeVar(schema, clone, -1);
	(void) rename_table_in((Node *) copy->indexParams, names);
	(void) rename_table_in(copy->whereClause, names);
	copy->concurrent = false;

	PAXOS_TRIAL();
	{
		Oid index;
		int nest_level;
		char *text;
		char *place;
		char *head;
		StringInfoData out;
		Relation index_rel;

		paxos_scratch_storage_begin((Node *) stmt);
		make_clone(nsp, clone, quote_qualified_identifier(schema, table_name), owner);
		paxos_utility_next(&trial_u);
		CommandCounterIncrement();
		index = get_relname_relid(index_name, nsp);
		if (!OidIsValid(index))
			elog(ERROR, "index \"%s\" was not created", index_name);

		index_rel = index_open(index, NoLock);
		for (int i = 0; i < index_rel->rd_index->indnkeyatts; i++)
			paxos_ddl_check_collation(index_name, index_rel->rd_indcollation[i]);
		index_close(index_rel, NoLock);
		paxos_ddl_check_dependencies(&op, get_relname_relid(clone, nsp), NIL);
		parses_text = has_parsed_arguments(get_relname_relid(clone, nsp));

		nest_level = paxos_deparse_begin();
		text = pg_get_indexdef_string(index);
		head = psprintf("%s ON %s", quote_identifier(index_name),
						quote_qualified_identifier(schema, clone));
		AtEOXact_GUC(true, nest_level);

		/* "CREATE [UNIQUE] INDEX name ON clone USING ...": the table's own name */
		initStringInfo(&out);
		place = strstr(text, "INDEX ") + strlen("INDEX ");
		appendBinaryStringInfo(&out, text, place - text);
		if (stmt->if_not_exists)
			appendStringInfoString(&out, "IF NOT EXISTS ");

		/* Not searched for: the index may have a name with the copy's in it. */
		if (strncmp(place, head, strlen(head)) != 0)
			elog(ERROR, "unexpected index definition \"%s\"", text);
		appendStringInfo(&out, "%s ON %s%s", quote_identifier(index_name),
						 quote_qualified_identifier(schema, table_name), place + strlen(head));
		op.sql = out.data;
	}
	PAXOS_END_TRIAL();

	if (u->qc)
		SetQueryCompletion(u->qc, CMDTAG_CREATE_INDEX, 0);
	paxos_ddl_ask_members(op.schema, op.owner, table_id, list_make1(index_name));

	/*
	 * The rules for parsed text and for users' code can be enforced only with an index that all nodes have.  A concurrent
	 * build is always executed as the owner.
	 */
	(void) paxos_ddl_role_suffices(&op);
	if (stmt->concurrent && !parses_text && !op.runs_code && paxos_concurrently_possible() &&
		strcmp(op.owner, PAXOS_DDL_SUPERUSER) != 0)
	{
		paxos_ddl_ask_collations(op.collations);
		create->build = paxos_concurrently_prepare(&op, index_name, create->context);
		return true;
	}
	if (bytes >= PAXOS_LARGE_BYTES)
		paxos_ddl_notice_large(table_name, bytes);
	return paxos_ddl_submit(&op);
}

void
paxos_ddl_create_index(PaxosUtility *u, IndexStmt *stmt, Oid table)
{
	CreateIndex create = {.stmt = stmt, .context = CurrentMemoryContext};

	if (stmt->concurrent)
	{
		PreventInTransactionBlock(u->context == PROCESS_UTILITY_TOPLEVEL,
								  "CREATE INDEX CONCURRENTLY");
		if (get_rel_relkind(table) == RELKIND_PARTITIONED_TABLE)
			ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
							errmsg("cannot create index on partitioned table \"%s\" concurrently",
								   stmt->relation->relname)));
	}
	do
	{
		create.build = NULL;
		paxos_ddl_until_done(u, create_index, &create);
	} while (create.build != NULL && !paxos_concurrently_create(u, create.build));
}

/*
 * An index by name, and its table, both locked ACCESS SHARE, the table first as
 * everywhere.  Either may go before it is locked; then the name is looked up anew,
 * which ends: the next look finds another index or says that there is none.  InvalidOid:
 * there is none.
 */
static Oid
lock_index(RangeVar *rv, Oid *index)
{
	for (;;)
	{
		Oid table;

		*index = RangeVarGetRelid(rv, NoLock, true);
		if (!OidIsValid(*index))
			return InvalidOid;
		table = IndexGetRelation(*index, true);
		if (!OidIsValid(table) && get_rel_relkind(*index) != '\0')
			return InvalidOid;
		if (OidIsValid(table))
		{
			LockRelationOid(table, AccessShareLock);
			LockRelationOid(*index, AccessShareLock);
			if (IndexGetRelation(*index, true) == table)
				return table;
			UnlockRelationOid(*index, AccessShareLock);
			UnlockRelationOid(table, AccessShareLock);
		}
		CHECK_FOR_INTERRUPTS();
		AcceptInvalidationMessages();
	}
}

static bool
is_unique(Oid index)
{
	Relation rel = index_open(index, NoLock);
	bool unique = rel->rd_index->indisunique;

	index_close(rel, NoLock);
	return unique;
}

/* Such an index decides which commands a node accepts, so all nodes must lose it at the same slot. */
static bool
runs_code(Oid table, Oid index)
{
	PaxosCodeUser user = {.address = {RelationRelationId, index, 0}};

	return paxos_code_find(paxos_code_users_of(table), &user) != NULL;
}

/* The index of a constraint, or a part of a partitioned index, goes only with that. */
static void
check_not_required(Oid index)
{
	ObjectAddress object = {RelationRelationId, index, 0};
	ObjectAddress whole = {ConstraintRelationId, get_index_constraint(index), 0};
	char *other;

	if (OidIsValid(paxos_tree_parent(index)))
		ObjectAddressSet(whole, RelationRelationId, paxos_tree_parent(index));
	if (!OidIsValid(whole.objectId))
		return;
	other = getObjectDescription(&whole, false);
	ereport(ERROR, (errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
					errmsg("cannot drop %s because %s requires it",
						   getObjectDescription(&object, false), other),
					errhint("You can drop %s instead.", other)));
}

/* The command about an index of a consensus table. */
static PaxosDdlOp
drop_command(const DropStmt *stmt, Oid index)
{
	PaxosDdlOp op = {.kind = PAXOS_DDL_DROP_INDEX};
	Oid table = IndexGetRelation(index, true);

	if (!OidIsValid(table))
		paxos_object_is_gone();
	paxos_object_need_table(&op, paxos_known_table_id(table));
	paxos_refuse_pending_index(index);
	if (get_rel_relkind(table) == RELKIND_PARTITIONED_TABLE || get_rel_relispartition(table))
		paxos_tree_add(&op, table, true);
	op.schema = paxos_schema_of(index);
	op.owner = GetUserNameFromId(GetUserId(), false);
	op.sql =
		psprintf("DROP INDEX %s%s%s", stmt->missing_ok ? "IF EXISTS " : "",
				 paxos_qualified_name(index), stmt->behavior == DROP_CASCADE ? " CASCADE" : "");
	return op;
}

typedef struct ConcurrentDrop
{
	bool has_waited; /* for the table's users */
	int64 kept_in;   /* the table in which nodes can keep the index as a pending one, or 0 */
} ConcurrentDrop;

/* A trial would wait for the table's writers, so the checks are made here. */
static bool
drop_concurrently(PaxosUtility *u, void *arg)
{
	DropStmt *stmt = castNode(DropStmt, u->pstmt->utilityStmt);
	ConcurrentDrop *drop = arg;
	PaxosDdlOp op;
	Oid index;
	Oid table;

	drop->kept_in = 0;
	paxos_ddl_begin_statement(u, "DROP INDEX on a consensus table");
	table = lock_index(makeRangeVarFromNameList(linitial(stmt->objects)), &index);
	if (!OidIsValid(table))
	{
		PaxosUtility plain = *u;

		((DropStmt *) paxos_utility_copy(&plain))->concurrent = false;
		return paxos_drop_try(&plain, NIL)->dropped == NIL; /* says what is wrong */
	}
	paxos_ddl_check_may_drop(index, OBJECT_INDEX);
	paxos_ddl_refuse_own(table, "DROP INDEX");
	if (get_rel_relkind(index) == RELKIND_PARTITIONED_INDEX)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot drop partitioned index \"%s\" concurrently", get_rel_name(index))));
	op = drop_command(stmt, index);
	check_not_required(index);
	paxos_cascade_restrict(paxos_append_address(NIL, RelationRelationId, index));

	/* A reader's plan may rely on a unique index without scanning it, so readers have to finish first. */
	if (!is_unique(index) && !runs_code(table, index) && paxos_concurrently_possible())
		op.flags = PAXOS_DDL_BESIDE;
	UnlockRelationOid(index, AccessShareLock);
	UnlockRelationOid(table, AccessShareLock);
	if (u->qc)
		SetQueryCompletion(u->qc, CMDTAG_DROP_INDEX, 0);
	if (!drop->has_waited && paxos_concurrently_possible())
	{
		paxos_await_lockers(op.table_ids[0]);
		drop->has_waited = true;
		return false; /* anything may have changed meanwhile */
	}
	if ((op.flags & PAXOS_DDL_BESIDE) != 0)
		drop->kept_in = op.table_ids[0];
	return paxos_concurrently_submit(&op);
}

static bool
drop_reserved(PaxosUtility *u, void *arg)
{
	PaxosDdlOp op = drop_command(castNode(DropStmt, u->pstmt->utilityStmt), *(Oid *) arg);

	return paxos_ddl_submit(&op);
}

/* A command drops one index, with those of the partitions.  It changes no other table, and drops no foreign key. */
static bool
drop_indexes(PaxosUtility *u, void *arg)
{
	DropStmt *stmt = castNode(DropStmt, u->pstmt->utilityStmt);
	const PaxosEffect *effect;
	List *indexes;
	List *parts = NIL;
	ListCell *lc;

	paxos_ddl_begin_statement(u, "DROP INDEX on a consensus table");
	effect = paxos_drop_try(u, paxos_drop_tables_to_lock(stmt));
	if (effect == NULL)
		return false;
	indexes = paxos_drop_named(effect, stmt);
	foreach (lc, effect->dropped)
	{
		PaxosDropped *dropped = lfirst(lc);

		if (dropped->place == PAXOS_PLACE_TABLE &&
			(dropped->object.classId != RelationRelationId ||
			 !list_member_oid(indexes, paxos_tree_top(dropped->object.objectId))))
			parts = lcons(dropped, parts);
	}
	if (parts == NIL && list_length(indexes) == 1)
	{
		PaxosDdlOp op = drop_command(stmt, linitial_oid(indexes));

		return paxos_effect_is_current(effect) && paxos_ddl_submit(&op);
	}
	if (indexes != NIL && !paxos_cascade_drop_parts(effect, parts, false))
		return false;
	foreach (lc, indexes)
	{
		if (get_rel_relkind(lfirst_oid(lc)) != '\0' && !get_rel_relispartition(lfirst_oid(lc)))
			paxos_ddl_until_done(u, drop_reserved, &lfirst_oid(lc));
	}
	return true;
}

/* In PostgreSQL, users drop the invalid index that a failed statement has left.  A transaction could keep the learner from it. */
static bool
drop_leftover(const PaxosUtility *u, const DropStmt *stmt)
{
	Oid index = RangeVarGetRelid(makeRangeVarFromNameList(linitial(stmt->objects)), NoLock, true);

	if (list_length(stmt->objects) > 1 || XactReadOnly || u->follows_writes ||
		!paxos_index_is_pending(index) ||
		IsInTransactionBlock(u->context == PROCESS_UTILITY_TOPLEVEL))
		return false;
	paxos_ddl_check_may_drop(index, OBJECT_INDEX);
	return paxos_concurrently_await_leftover(index);
}

void
paxos_ddl_drop_index(PaxosUtility *u, DropStmt *stmt)
{
	ConcurrentDrop drop = {0};

	if (drop_leftover(u, stmt))
		return;
	if (!stmt->concurrent)
	{
		paxos_ddl_until_done(u, drop_indexes, NULL);
		return;
	}
	if (list_length(stmt->objects) > 1)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("DROP INDEX CONCURRENTLY does not support dropping multiple objects")));
	PreventInTransactionBlock(u->context == PROCESS_UTILITY_TOPLEVEL, "DROP INDEX CONCURRENTLY");
	if (stmt->behavior == DROP_CASCADE)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("DROP INDEX CONCURRENTLY does not support CASCADE")));
	paxos_concurrently_until_done(u, drop_concurrently, &drop);
	if (drop.kept_in != 0)
		paxos_concurrently_await_drop(drop.kept_in);
}
