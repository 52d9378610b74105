/*
 * partition.c
 *	  Partitioned consensus tables, where statements about them are issued
 *	  (architecture.md § 6).
 *
 * A partitioned table has no rows, and no access method to be known by: it is a consensus
 * table because paxos.tables has it.  Its partitions, and theirs, are consensus tables of
 * the ordinary kind, each with a number, internal triggers, and keys in the window: so what
 * becomes of rows needs nothing of its own (writeset/capture.c, writeset/serializable.c).  All tables of a tree
 * are consensus tables, or none: rows that an UPDATE moves would change from what all
 * nodes have to what one has.
 *
 * Definitions are in the log in the form that pg_dump gives them, whatever was said:
 *
 *	- a partition is a table by itself, with its own columns, constraints and indexes, and
 *	  then ALTER TABLE ... ATTACH PARTITION; both are one command, so nobody sees it in between;
 *	- an index of a partitioned table is made ON ONLY it, one on each partition, and
 *	  each is attached.  Left to PostgreSQL, the names of those on partitions would be chosen
 *	  on every node by itself, by what else stands in the schema there, and the log
 *	  knows indexes by their names.
 *
 * In the same form they are in snapshots (paxos.table_place()): the columns of a partition have
 * numbers of their own, which are the same on every node.
 *
 * What else is said of a partitioned table, PostgreSQL carries down to the partitions by itself
 * at the slot, as it would here.  A command says of which tables it takes the definition for
 * granted (paxos.tables.altered): of those it changes.  A new partition changes its parent, and the
 * default partition, whose rows may now belong elsewhere; so a row that somebody puts
 * there at the same time is a row of a table that was altered: his set is lost.  Rows in
 * other partitions stay where they are, and their writers undisturbed (PAXOS_DDL_BESIDE).
 *
 * Statements are tried on copies of the tables they are about, with those above and below (ddl/trial/copy.c).  Of a
 * partition's siblings only the default one is copied.  A new partition is tried on its parent itself; that takes a lock
 * which only other such statements mind.  If there is a default partition this would
 * lock it and read it, so then it is tried on copies, too.  Likewise if foreign keys would lock other tables.
 *
 * DETACH CONCURRENTLY is a plain DETACH, followed by the CHECK constraint that PostgreSQL would add.
 *
 * Not supported, and refused: local tables as partitions, and of local ones.
 *
 * No state.
 */
#include "postgres.h"

#include "utils/syscache.h"
#include "partitioning/partbounds.h"
#include "access/sysattr.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_policy.h"
#include "commands/tablecmds.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/partcache.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/subtransaction.h"
#include "base/utility.h"
#include "command/command.h"
#include "convert/conversion_lock.h"
#include "ddl/bindings/callees.h"
#include "ddl/bindings/loadable.h"
#include "ddl/catalog/object.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/table.h"
#include "ddl/deparse/table_query.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/clauses.h"
#include "ddl/origin/partition.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/restore.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/statement.h"
#include "ddl/origin/transaction.h"
#include "ddl/origin/trigger.h"
#include "ddl/trial/copy.h"
#include "ddl/trial/copy_names.h"
#include "ddl/trial/rehearse.h"
#include "ddl/trial/row_overload.h"
#include "ddl/trial/scratch_name.h"
#include "ddl/trial/trial.h"
#include "indexes/partitioned.h"
#include "privileges/deparse.h"
#include "privileges/kept_privileges.h"
#include "sequences/owned_catalog.h"
#include "tables/foreign_key.h"
#include "tables/inheritance.h"
#include "tables/origin_only.h"
#include "tables/table.h"
#include "ddl/origin/events.h"

/* ------------------------------------------------------------------
 * Trees
 * ------------------------------------------------------------------
 */

/* What belongs into the default partition is decided by the others there are. */
static void
add_parent(PaxosDdlOp *op, Oid parent)
{
	Oid other;

	paxos_tree_add(op, parent, false);
	other = get_default_partition_oid(parent);
	if (OidIsValid(other))
		paxos_tree_add(op, other, true);
}

/*
 * A partition that comes or goes gets or loses its share of the parent's foreign keys.  Copies have none, so the statement
 * becomes a transaction, which fails on the origin and not at its slot.
 */
static void
add_partners(PaxosDdlOp *op, Oid parent)
{
	ListCell *lc;

	if (paxos_fkey_any(parent))
		paxos_ddl_in_transaction = true;
	foreach (lc, paxos_fkey_partners(parent))
		paxos_tree_add(op, lfirst_oid(lc), false);
}

/* For the position of an error.  Repeated values of a list are not stored. */
static void
restore_locations(List *stored, const List *typed)
{
	ListCell *ls;
	ListCell *lt;

	if (list_length(stored) != list_length(typed))
		return;
	forboth (ls, stored, lt, typed)
	{
		if (IsA(lfirst(ls), Const))
			lfirst_node(Const, ls)->location = exprLocation(lfirst(lt));
		else
			lfirst_node(PartitionRangeDatum, ls)->location = exprLocation(lfirst(lt));
	}
}

/* Siblings have no copies, so the bound that 'copy' has got in a trial is compared with those of the real parent. */
static void
check_among_siblings(const PaxosUtility *u, const PartitionBoundSpec *typed, Oid parent, Oid copy)
{
	HeapTuple tuple = SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(copy));
	Relation rel = table_open(parent, NoLock);
	ParseState *state = make_parsestate(NULL);
	PartitionBoundSpec *bound;
	bool isnull;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for relation %u", copy);
	bound = stringToNode(
		TextDatumGetCString(SysCacheGetAttr(RELOID, tuple, Anum_pg_class_relpartbound, &isnull)));
	bound->location = typed->location;
	restore_locations(bound->listdatums, typed->listdatums);
	restore_locations(bound->lowerdatums, typed->lowerdatums);
	restore_locations(bound->upperdatums, typed->upperdatums);
	state->p_sourcetext = u->query_string;
	check_new_partition_bound(get_rel_name(copy), rel, bound, state);
	table_close(rel, NoLock);
}

/* ------------------------------------------------------------------
 * A new partition
 * ------------------------------------------------------------------
 */

static void
check_parent(CreateStmt *stmt, Oid parent)
{
	if (stmt->accessMethod != NULL && strcmp(stmt->accessMethod, "paxos") != 0)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("a partition of consensus table \"%s\" cannot have access method "
						"\"%s\"",
						get_rel_name(parent), stmt->accessMethod),
				 errdetail("Its rows are those of the partitioned table, which all nodes have.")));
}

static void
deparse_sequence(StringInfo out, const char *table, const char *column, Oid sequence)
{
	paxos_partition_append(out, psprintf("ALTER TABLE ONLY %s ALTER COLUMN %s SET DEFAULT "
										 "nextval(%s::pg_catalog.regclass)",
										 table, quote_identifier(column),
										 quote_literal_cstr(paxos_qualified_name(sequence))));
}

/* Each node finds the sequence by the name of the column, and would create one otherwise (ddl/apply/alter.c). */
static void
check_sequence_above(Oid relid, const char *column, Oid sequence)
{
	if (sequence != paxos_nearest_sequence(relid, column))
		paxos_ddl_not_supported("a partition's default that uses the sequence of another column",
								"Give the partition another default for that column.");
}

/* What it draws from its parent's sequences, which every node has named by itself. */
static void
deparse_sequences(StringInfo out, Oid relid, const char *table)
{
	Relation rel = table_open(relid, NoLock);

	for (int i = 0; i < RelationGetDescr(rel)->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), i);
		Oid sequence = att->attisdropped ? InvalidOid : paxos_ddl_sequence_above(rel, att->attnum);

		if (!OidIsValid(sequence))
			continue;
		check_sequence_above(relid, NameStr(att->attname), sequence);
		deparse_sequence(out, table, NameStr(att->attname), sequence);
	}
	table_close(rel, NoLock);
}

/* Drops the placeholders that it has inherited from the copy of its parent (ddl/trial/copy.c), and sets the real defaults later. */
static void
replace_placeholders(StringInfo out, Oid relid, Oid parent, const char *table)
{
	Relation above = table_open(parent, NoLock);
	Relation copy = table_open(paxos_copy_of(parent), NoLock);
	Relation rel = table_open(relid, NoLock);

	for (AttrNumber attnum = 1; attnum <= RelationGetNumberOfAttributes(above); attnum++)
	{
		Oid sequence = paxos_late_sequence(above, attnum);
		char *column = get_attname(parent, attnum, false);

		if (!OidIsValid(sequence) ||
			!equal(paxos_ddl_default(rel, get_attnum(relid, column)),
				   paxos_ddl_default(copy, get_attnum(RelationGetRelid(copy), column))))
			continue;
		check_sequence_above(parent, column, sequence);
		RemoveAttrDefault(relid, get_attnum(relid, column), DROP_RESTRICT, true, true);
		CommandCounterIncrement();
		deparse_sequence(out, table, column, sequence);
	}
	table_close(rel, NoLock);
	table_close(copy, NoLock);
	table_close(above, NoLock);
}

/* Is it to be tried on copies?  Then they are made, and the statement is about them. */
static bool
on_copies(CreateStmt *copy, Oid parent, Oid nsp)
{
	if (!OidIsValid(get_default_partition_oid(parent)) && !paxos_fkey_any(parent))
		return false;
	paxos_ddl_check_may_create(nsp);
	if (OidIsValid(get_relname_relid(copy->relation->relname, nsp)))
		ereport(ERROR, (errcode(ERRCODE_DUPLICATE_TABLE),
						errmsg("relation \"%s\" already exists", copy->relation->relname)));
	paxos_copy_make(paxos_tree_around_default(parent));
	paxos_copy_make_schema(nsp);
	copy->relation->schemaname = paxos_copy_schema(nsp);
	copy->inhRelations = list_make1(paxos_copy_name(parent));
	paxos_copy_remove_schema((Node *) copy->tableElts, nsp, copy->relation->relname);
	if (copy->partspec != NULL)
		paxos_copy_remove_schema((Node *) copy->partspec->partParams, nsp, copy->relation->relname);
	paxos_row_overloads_check_partition(copy, paxos_copy_of(parent));
	return true;
}

/* The copies stand in others: what is in the log of theirs is said here. */
static void
note_schema(PaxosDdlOp *op, Oid nsp)
{
	ObjectAddress schema;
	int64 id;

	ObjectAddressSet(schema, NamespaceRelationId, nsp);
	if (paxos_object_place(&schema, &id) == PAXOS_PLACE_OBJECT)
		paxos_object_need(op, id);
}

/* Does one of these columns or table constraints declare an index with that name? */
static bool
names_constraint(const List *elements, const char *name)
{
	ListCell *lc;

	foreach (lc, elements)
	{
		Node *element = lfirst(lc);
		ConstrType type =
			IsA(element, Constraint) ? ((Constraint *) element)->contype : CONSTR_NULL;
		bool has_index =
			type == CONSTR_PRIMARY || type == CONSTR_UNIQUE || type == CONSTR_EXCLUSION;
		const char *own = has_index ? ((Constraint *) element)->conname : NULL;

		if ((own != NULL && strcmp(own, name) == 0) ||
			(IsA(element, ColumnDef) &&
			 names_constraint(((ColumnDef *) element)->constraints, name)))
			return true;
	}
	return false;
}

static List *
deparse_partition(PaxosDdlOp *op, Oid relid, Oid parent, Oid nsp, bool copies,
				  const CreateStmt *stmt)
{
	int nest_level = paxos_deparse_begin();
	char *table = quote_qualified_identifier(op->schema, paxos_relation_name(relid));
	List *names = paxos_partition_note_name(NIL, nsp, InvalidOid, paxos_relation_name(relid));
	Relation rel = table_open(relid, NoLock);
	StringInfoData defaults;
	StringInfoData out;
	ListCell *lc;

	initStringInfo(&defaults);
	if (copies)
		replace_placeholders(&defaults, relid, parent, table);
	foreach (lc, RelationGetIndexList(rel))
	{
		if (copies)
			paxos_partition_settle_name(
				lfirst_oid(lc), nsp, InvalidOid,
				names_constraint(stmt->tableElts, paxos_relation_name(lfirst_oid(lc))));
		names =
			paxos_partition_note_name(names, nsp, InvalidOid, paxos_relation_name(lfirst_oid(lc)));
	}
	initStringInfo(&out);
	paxos_partition_append(
		&out, paxos_deparse_table(relid, op->schema, stmt->if_not_exists, false, false));
	foreach (lc, RelationGetIndexList(rel))
	{
		if (!OidIsValid(get_index_constraint(lfirst_oid(lc))))
			paxos_partition_append(&out, paxos_deparse_partition_index(lfirst_oid(lc), table));
	}
	table_close(rel, NoLock);
	paxos_partition_append(&out, psprintf("ALTER TABLE %s ATTACH PARTITION %s %s",
										  paxos_qualified_name(parent), table,
										  paxos_deparse_bound(relid)));
	deparse_sequences(&out, relid, table);
	if (defaults.len > 0)
		paxos_partition_append(&out, defaults.data);
	op->sql = out.data;
	AtEOXact_GUC(true, nest_level);
	note_schema(op, nsp);
	if (copies)
		paxos_ddl_check_dependencies(op, paxos_copy_of(paxos_tree_top(parent)), InvalidOid);
	else
	{
		paxos_ddl_check_dependencies(op, relid, parent);
		paxos_loadable_check_altered(&(ObjectAddress){RelationRelationId, relid, 0});
	}
	return names;
}

static bool
create_partition(PaxosUtility *u, void *arg)
{
	CreateStmt *stmt = arg;
	PaxosDdlOp op = {0};
	PaxosUtility trial_u = *u;
	CreateStmt *copy;
	List *names = NIL;
	Oid nsp;

	paxos_ddl_check_create_clauses(stmt, true);
	paxos_ddl_begin_statement(u, "CREATE TABLE ... PARTITION OF a consensus table");

	nsp = RangeVarGetCreationNamespace(stmt->relation);
	if (isAnyTempNamespace(nsp))
		paxos_ddl_not_supported("TEMPORARY", NULL);
	if (stmt->if_not_exists && OidIsValid(get_relname_relid(stmt->relation->relname, nsp)))
	{
		paxos_ddl_check_may_create(nsp);
		paxos_ddl_notice_exists(stmt->relation->relname);
		return true;
	}
	op.kind = PAXOS_DDL_CREATE_TABLE;
	op.flags = PAXOS_DDL_BESIDE;
	op.schema = paxos_schema_name(nsp);
	op.owner = GetUserNameFromId(GetUserId(), false);

	copy = (CreateStmt *) paxos_utility_copy(&trial_u);
	copy->accessMethod = copy->partspec == NULL ? pstrdup("paxos") : NULL;
	copy->relation->schemaname = op.schema;

	PAXOS_TRIAL();
	{
		Oid parent =
			RangeVarGetRelid(linitial_node(RangeVar, stmt->inhRelations), AccessShareLock, false);
		bool copies;
		Oid relid;

		check_parent(stmt, parent);
		add_parent(&op, parent);
		add_partners(&op, parent);

		/* A superuser will attach the partition, so the trial must check the privileges on this parent. */
		copy->inhRelations = list_make1(paxos_range_var(parent));
		copies = on_copies(copy, parent, nsp);
		paxos_utility_next(&trial_u);
		CommandCounterIncrement();
		relid = get_relname_relid(stmt->relation->relname,
								  copies ? get_namespace_oid(paxos_copy_schema(nsp), false) : nsp);
		if (!OidIsValid(relid))
			elog(ERROR, "table \"%s\" was not created", stmt->relation->relname);
		if (copies && paxos_relation_is_new(relid))
			check_among_siblings(u, stmt->partbound, parent, relid);
		if (copies)
			paxos_ddl_check_trigger_clones(parent, relid);

		/* IF NOT EXISTS can have found another table, and has then checked no privilege on the parent. */
		if (paxos_relation_is_new(relid))
			names = deparse_partition(&op, relid, parent, nsp, copies, stmt);
	}
	PAXOS_END_TRIAL();
	return names != NIL && paxos_partition_submit(u, &op, CMDTAG_CREATE_TABLE, names, NULL, 0);
}

void
paxos_partition_create(PaxosUtility *u, CreateStmt *stmt)
{
	paxos_ddl_until_done(u, create_partition, paxos_ddl_make_logged(u, (Node *) stmt));
}

/* ------------------------------------------------------------------
 * ATTACH and DETACH
 * ------------------------------------------------------------------
 */

/* The default that a column draws from the same column of a partitioned table; NULL: none. */
static Constraint *
default_from_partitioned(const ColumnDef *column, Oid *table)
{
	ListCell *lc;

	foreach (lc, IsA(column, ColumnDef) ? column->constraints : NIL)
	{
		Constraint *c = lfirst_node(Constraint, lc);
		Oid sequence =
			c->contype == CONSTR_DEFAULT ? paxos_ddl_sequence_drawn_from(c->raw_expr) : InvalidOid;
		int32 attnum;

		if (OidIsValid(sequence) && get_rel_relkind(sequence) == RELKIND_SEQUENCE &&
			!OidIsValid(paxos_sequence_object_table(sequence)) &&
			sequenceIsOwned(sequence, DEPENDENCY_AUTO, table, &attnum) &&
			get_rel_relkind(*table) == RELKIND_PARTITIONED_TABLE &&
			attnum == get_attnum(*table, column->colname))
			return c;
	}
	return NULL;
}

/*
 * A dump says nothing of what kind a partitioned table is (see below): with
 * default_table_access_method = paxos it has become a consensus table, and its first
 * partition is a local one.
 */
static bool
is_empty(Oid table)
{
	return get_rel_relkind(table) == RELKIND_PARTITIONED_TABLE && !get_rel_relispartition(table) &&
		   find_inheritance_children(table, NoLock) == NIL && PaxosOwnsRelation(table, GetUserId());
}

bool
paxos_partition_needs_local(const AlterTableStmt *stmt, Oid table)
{
	const AlterTableCmd *cmd = linitial_node(AlterTableCmd, stmt->cmds);
	Oid child = cmd->subtype == AT_AttachPartition
					? RangeVarGetRelid(castNode(PartitionCmd, cmd->def)->name, NoLock, true)
					: InvalidOid;

	return OidIsValid(child) && !paxos_is_consensus_table(child) && is_empty(table) &&
		   get_rel_persistence(child) != RELPERSISTENCE_TEMP &&
		   PaxosOwnsRelation(child, GetUserId());
}

/* These are not among the statements that create the table again. */
static bool
has_attached_objects(Relation rel)
{
	return rel->trigdesc != NULL || rel->rd_rules != NULL || RelationGetStatExtList(rel) != NIL ||
		   paxos_tables_with_triggers_from(RelationGetRelid(rel)) != NIL;
}

static void
check_loses_nothing(Relation rel)
{
	if (has_attached_objects(rel) || paxos_sequence_objects(RelationGetRelid(rel)) != NIL)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("consensus table \"%s\" cannot get a local partition",
							   RelationGetRelationName(rel)),
						errdetail("It has triggers, foreign keys, rules, extended statistics or a "
								  "replicated sequence, so it cannot become a local table."),
						errhint("Create the partition with USING paxos.")));
}

/* It is read as it was written, whatever a function in an earlier statement has set. */
static void
run_locally(const char *sql, Oid owner)
{
	int nest_level = paxos_deparse_begin();

	(void) set_config_option("default_table_access_method", DEFAULT_TABLE_ACCESS_METHOD,
							 PGC_USERSET, PGC_S_SESSION, GUC_ACTION_SAVE, true, ERROR, false);
	(void) set_config_option("paxos.ddl", "tables", PGC_SUSET, PGC_S_SESSION, GUC_ACTION_SAVE, true,
							 ERROR, false);
	paxos_ddl_run_as(owner, SECURITY_RESTRICTED_OPERATION, paxos_ddl_run_text, sql);
	AtEOXact_GUC(false, nest_level);
}

static List *
local_definition(Oid table)
{
	Relation rel = table_open(table, AccessShareLock);

	check_loses_nothing(rel);
	table_close(rel, NoLock);
	return list_concat(
		paxos_ddl_texts_of(
			"SELECT statement FROM (SELECT 0 AS n, 0::bigint AS m, paxos.table_statement($1) AS statement"
			" UNION ALL SELECT 1, r.m, r.statement FROM paxos.table_rest($1) WITH ORDINALITY AS r(statement, m)"
			" UNION ALL SELECT p.pass + 1, p.place, p.statement FROM paxos.table_place($1) p) x ORDER BY n, m",
			table),
		paxos_kept_privileges(table, false));
}

/*
 * The table is dropped on all nodes, and created again here, in one transaction.  Its owner does that, who has written
 * the definition.
 */
pg_nodiscard static bool
make_local(Oid table)
{
	Oid owner = paxos_ddl_owner_of(table);
	PaxosDdlOp op = {0};
	RangeVar *name;
	List *statements;
	List *callees;
	ListCell *lc;

	/* A crash during the commit can lose the local table, but that has no rows of its own. */
	if (!paxos_ddl_in_transaction || (paxos_events_begin() && !IsTransactionBlock()))
		(void) set_config_option("paxos.local_writes", "allow", PGC_SUSET, PGC_S_SESSION,
								 GUC_ACTION_LOCAL, true, ERROR, false);
	op.kind = PAXOS_DDL_DROP_TABLE;
	op.schema = paxos_schema_of(table);
	op.owner = GetUserNameFromId(GetUserId(), false);
	op.sql = psprintf("DROP TABLE %s", paxos_qualified_name(table));
	paxos_tree_add(&op, table, true);
	paxos_ddl_need_unaltered(&op);

	/* DROP would take along a partition that has come during the wait for the lock. */
	if (!paxos_ddl_reserve(&op) || paxos_ddl_owner_of(table) != owner || !is_empty(table))
		return false;
	paxos_conversion_lock_definition(table);
	name = paxos_range_var(table);
	statements = local_definition(table);
	callees = paxos_callees_of(table);
	ereport(NOTICE,
			(errmsg("partitioned table \"%s\" becomes local to this node, as its partition is",
					get_rel_name(table))));
	if (!paxos_ddl_submit(&op))
		return false;

	foreach (lc, statements)
		run_locally(lfirst(lc), owner);
	CommandCounterIncrement();
	paxos_callees_check(RangeVarGetRelid(name, NoLock, false), callees);
	return true;
}

bool
paxos_partition_make_local(PaxosUtility *u, Oid table)
{
	paxos_ddl_begin_statement(u, "ATTACH PARTITION");
	return make_local(table);
}

static bool
release(PaxosUtility *u, void *arg)
{
	CreateStmt *stmt = arg;
	ListCell *lc;

	foreach (lc, stmt->tableElts)
	{
		Oid table;

		if (default_from_partitioned(lfirst(lc), &table) == NULL ||
			!paxos_is_consensus_table(table) || !is_empty(table))
			continue;
		paxos_ddl_begin_statement(u, "CREATE TABLE");
		if (!make_local(table))
			return false;
	}
	return true;
}

void
paxos_partition_release(PaxosUtility *u, CreateStmt *stmt)
{
	/* Only in a dump does such a default show that the table is going to be a partition. */
	if (paxos_restoring() && stmt->relation->relpersistence != RELPERSISTENCE_TEMP)
		paxos_ddl_until_done(u, release, stmt);
}

static Node *
as_base_type(Node *value)
{
	return applyRelabelType(value, getBaseType(exprType(value)), -1, InvalidOid,
							COERCE_EXPLICIT_CAST, -1, false);
}

/* Bounds compare a domain over an enum without a cast, but the parser finds no operator for that. */
static void
cast_domains_to_enums(List *conditions)
{
	ListCell *lc;
	ListCell *le;

	foreach (lc, conditions)
	{
		Node *node = lfirst(lc);
		List *args = IsA(node, OpExpr)              ? ((OpExpr *) node)->args
					 : IsA(node, ScalarArrayOpExpr) ? ((ScalarArrayOpExpr *) node)->args
													: NIL;
		ArrayExpr *array;

		if (IsA(node, BoolExpr))
			cast_domains_to_enums(((BoolExpr *) node)->args);
		if (args == NIL || !type_is_enum(getBaseType(exprType(linitial(args)))))
			continue;
		linitial(args) = as_base_type(linitial(args));
		if (!IsA(lsecond(args), ArrayExpr))
		{
			lsecond(args) = as_base_type(lsecond(args));
			continue;
		}
		array = lsecond(args);
		array->element_typeid = exprType(linitial(args));
		array->array_typeid = get_array_type(array->element_typeid);
		foreach (le, array->elements)
			lfirst(le) = as_base_type(lfirst(le));
	}
}

/* The conditions of its bounds, except those of hash partitioning, which contain the OID of the parent. */
static List *
portable_bounds(Relation rel)
{
	List *bounds = RelationGetPartitionQual(rel);
	ListCell *lc;

	foreach (lc, bounds)
	{
		const FuncExpr *call = lfirst(lc);

		if (IsA(call, FuncExpr) && call->funcid == F_SATISFIES_HASH_PARTITION)
			bounds = foreach_delete_current (bounds, lc);
	}
	cast_domains_to_enums(bounds);
	return (List *) eval_const_expressions(NULL, (Node *) bounds);
}

/* The name that PostgreSQL gives to the constraint of DETACH CONCURRENTLY. */
static char *
bound_check_name(Relation rel, List *bounds)
{
	Bitmapset *columns = NULL;
	char *column = NULL;
	int only;

	pull_varattnos((Node *) bounds, 1, &columns);
	if (bms_get_singleton_member(columns, &only))
		column = get_attname(RelationGetRelid(rel),
							 (AttrNumber) (only + FirstLowInvalidHeapAttributeNumber), false);
	return ChooseConstraintName(RelationGetRelationName(rel), column, "check",
								RelationGetNamespace(rel), NIL);
}

/*
 * No node checks the rows (ddl/apply/alter.c), so the constraint must follow from the bounds as it is parsed again.  Its text
 * can lack the collation of the key, or lead to other operators through an implicit cast.
 */
static bool
follows_from_bounds(Relation rel, List *bounds, const char *name)
{
	Relation copy = table_open(paxos_copy_of(RelationGetRelid(rel)), NoLock);
	const TupleConstr *constr = RelationGetDescr(copy)->constr;
	Node *check = NULL;
	List *callees = NIL;
	ListCell *lc;

	foreach (lc, lcons_oid(RelationGetRelid(rel), get_partition_ancestors(RelationGetRelid(rel))))
		callees = list_concat(callees, paxos_callees_of(lfirst_oid(lc)));
	for (int i = 0; constr != NULL && i < constr->num_check; i++)
	{
		if (strcmp(constr->check[i].ccname, name) == 0)
			check = stringToNode(constr->check[i].ccbin);
	}
	bounds = map_partition_varattnos(bounds, 1, copy, rel);
	table_close(copy, NoLock);
	return check != NULL &&
		   paxos_unexpected_callee(paxos_copy_of(RelationGetRelid(rel)), callees) == NULL &&
		   predicate_implied_by(list_make1(eval_const_expressions(NULL, check)), bounds, true);
}

static void
run_text(void *sql)
{
	paxos_ddl_run_text(sql);
}

/* What CONCURRENTLY adds, after the copy of the partition has been detached. */
static void
add_bound_check(PaxosDdlOp *op, Relation rel, List *bounds)
{
	Oid copy = paxos_copy_of(RelationGetRelid(rel));
	char *name = bound_check_name(rel, bounds);
	int nest_level = paxos_deparse_begin();
	char *clause = psprintf("ADD CONSTRAINT %s CHECK (%s)", quote_identifier(name),
							paxos_deparse_expression(rel, (Node *) make_ands_explicit(bounds)));
	PaxosPowers before;
	ErrorData *error;
	bool follows;

	AtEOXact_GUC(true, nest_level);

	/* No user's function is executed with these privileges. */
	before = paxos_take_powers();
	error = paxos_catch_error(
		run_text, psprintf("ALTER TABLE %s %s NOT VALID", paxos_qualified_name(copy), clause));
	follows = error == NULL && follows_from_bounds(rel, bounds, name);
	paxos_give_back(before);

	/* An implicit cast can also make an operator ambiguous. */
	if (error != NULL && error->sqlerrcode != ERRCODE_AMBIGUOUS_FUNCTION)
		ReThrowError(error);
	if (!follows)
	{
		ereport(NOTICE, (errmsg("table \"%s\" gets no check constraint for its partition bounds",
								RelationGetRelationName(rel)),
						 errdetail("Written as SQL, the bounds might have a different meaning.")));
		return;
	}
	paxos_ddl_check_dependencies(op, copy, InvalidOid);
	op->sql = psprintf("%s; ALTER TABLE %s %s", op->sql,
					   paxos_qualified_name(RelationGetRelid(rel)), clause);
}

static void
detach_concurrently(PaxosDdlOp *op, Oid table, Oid child)
{
	Relation parent = table_open(table, NoLock);
	Relation rel = table_open(child, NoLock);
	List *bounds;

	if (OidIsValid(get_default_partition_oid(table)))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot detach partitions concurrently when a default partition exists")));
	bounds = portable_bounds(rel);
	if (RelationGetPartitionKey(parent)->strategy != PARTITION_STRATEGY_HASH && bounds != NIL &&
		!PartConstraintImpliedByRelConstraint(rel, bounds))
		add_bound_check(op, rel, bounds);
	table_close(rel, NoLock);
	table_close(parent, NoLock);
}

/* Copies have no triggers.  Those of a table can keep it from becoming a partition, which must show on the origin. */
static void
mind_triggers(List *tables)
{
	ListCell *lc;

	foreach (lc, tables)
	{
		Relation rel = table_open(lfirst_oid(lc), NoLock);

		for (int i = 0; rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
			paxos_ddl_in_transaction |= !rel->trigdesc->triggers[i].tgisinternal;
		table_close(rel, NoLock);
	}
}

static void
check_partition(Oid table, Oid child, const PartitionCmd *p)
{
	if (p->bound != NULL && get_rel_persistence(child) == RELPERSISTENCE_TEMP)
		ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
						errmsg("cannot attach a temporary relation as partition of permanent "
							   "relation \"%s\"",
							   get_rel_name(table))));
	if (!paxos_is_consensus_table(child))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("local table \"%s\" cannot be a partition of a consensus table",
							   p->name->relname),
						errhint("Create it with CREATE TABLE ... USING paxos.")));
	paxos_ddl_refuse_own(child, "ATTACH PARTITION");
}

/*
 * What goes its own way cannot draw from the sequence of the table that it leaves: each
 * node has named that by itself, and a newcomer may make it later than the table.
 */
static void
deparse_lost_default(StringInfo out, Relation rel, Form_pg_attribute att, List *below)
{
	Oid sequence = paxos_ddl_sequence_above(rel, att->attnum);

	if (!OidIsValid(sequence) || list_member_oid(below, paxos_consensus_owner(sequence)))
		return;
	paxos_partition_append(out, psprintf("ALTER TABLE ONLY %s ALTER COLUMN %s DROP DEFAULT",
										 paxos_qualified_name(RelationGetRelid(rel)),
										 quote_identifier(NameStr(att->attname))));
	ereport(NOTICE, (errmsg("column \"%s\" of table \"%s\" loses its default, which draws "
							"from a sequence of \"%s\"",
							NameStr(att->attname), RelationGetRelationName(rel),
							get_rel_name(paxos_consensus_owner(sequence)))));
}

/* And what comes draws from it, as a partition does that is made with CREATE TABLE. */
static void
deparse_new_default(StringInfo out, Relation rel, Form_pg_attribute att, List *above)
{
	Oid sequence = InvalidOid;
	ListCell *lc;

	if (att->atthasdef || att->attidentity != '\0' ||
		!PaxosOwnsRelation(RelationGetRelid(rel), GetUserId()))
		return;
	foreach (lc, above)
	{
		Relation parent = table_open(lfirst_oid(lc), NoLock);
		AttrNumber attnum = get_attnum(lfirst_oid(lc), NameStr(att->attname));

		if (!OidIsValid(sequence) && attnum > 0)
			sequence = paxos_serial_sequence(parent, attnum);
		table_close(parent, NoLock);
	}

	/* Each node takes the nearest one, which can be that of an identity. */
	if (OidIsValid(sequence) &&
		sequence == paxos_nearest_sequence(linitial_oid(above), NameStr(att->attname)))
		deparse_sequence(out, paxos_qualified_name(RelationGetRelid(rel)), NameStr(att->attname),
						 sequence);
}

/* Defaults of all columns below, when they come to 'table' or leave the tree. */
static void
deparse_defaults(StringInfo out, List *below, Oid table, bool attach)
{
	List *above = get_rel_relispartition(table) ? get_partition_ancestors(table) : NIL;
	ListCell *lc;

	above = lcons_oid(table, above);
	foreach (lc, below)
	{
		Relation rel = table_open(lfirst_oid(lc), NoLock);

		for (int i = 0; i < RelationGetDescr(rel)->natts; i++)
		{
			Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), i);

			if (att->attisdropped)
				continue;
			if (attach)
				deparse_new_default(out, rel, att, above);
			else
				deparse_lost_default(out, rel, att, below);
		}
		table_close(rel, NoLock);
	}
}

void
paxos_partition_leave_out_defaults(CreateStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->tableElts)
	{
		ColumnDef *column = lfirst(lc);
		Constraint *c;
		Oid table;

		while ((c = default_from_partitioned(column, &table)) != NULL)
		{
			column->constraints = list_delete_ptr(column->constraints, c);
			ereport(NOTICE, (errmsg("column \"%s\" gets its default from a sequence of \"%s\" when "
									"the table becomes a partition of it",
									column->colname, get_rel_name(table))));
		}
	}
}

bool
paxos_partition_alter(PaxosUtility *u, AlterTableStmt *stmt, Oid table)
{
	AlterTableCmd *cmd = linitial_node(AlterTableCmd, stmt->cmds);
	bool attach = cmd->subtype == AT_AttachPartition;
	PartitionCmd *p = castNode(PartitionCmd, cmd->def);
	PaxosDdlOp op = {0};
	PaxosUtility trial_u = *u;
	AlterTableStmt *changed;
	List *names = NIL;
	int64 bytes = 0;
	char *child_name = NULL;

	if (p->concurrent && paxos_ddl_in_transaction)
		PreventInTransactionBlock(u->context == PROCESS_UTILITY_TOPLEVEL,
								  "ALTER TABLE ... DETACH CONCURRENTLY");
	paxos_ddl_begin_statement(u, attach ? "ATTACH PARTITION" : "DETACH PARTITION");
	op.kind = PAXOS_DDL_ALTER;
	op.flags = attach ? PAXOS_DDL_BESIDE : 0;
	op.owner = GetUserNameFromId(GetUserId(), false);

	changed = (AlterTableStmt *) paxos_utility_copy(&trial_u);

	PAXOS_TRIAL();
	{
		Oid child = RangeVarGetRelid(p->name, AccessShareLock, false);
		PartitionCmd *tried =
			castNode(PartitionCmd, linitial_node(AlterTableCmd, changed->cmds)->def);
		List *around;
		List *relids;
		List *below;
		List *before;
		StringInfoData out;
		int nest_level;

		check_partition(table, child, p);
		LockRelationOid(table, AccessShareLock);
		op.schema = paxos_schema_of(table);
		if (get_rel_relkind(table) == RELKIND_PARTITIONED_TABLE)
			add_parent(&op, table);
		else
			paxos_tree_add(&op, table, false);
		paxos_tree_add(&op, child, true);
		add_partners(&op, table);
		around = paxos_tree_around(child);
		relids = list_concat_unique_oid(paxos_tree_around_default(table), around);
		below = paxos_tree_below(around, child);
		if (attach)
			mind_triggers(below);
		child_name = paxos_relation_name(child);
		bytes = attach ? paxos_tree_bytes(child) : 0;
		paxos_copy_make(relids);
		if (!attach)
			paxos_copy_drop_key_names(table);
		before = paxos_partition_indexes(below);

		changed->relation = paxos_copy_name(table);
		tried->name = paxos_copy_name(child);
		tried->concurrent = false;
		paxos_utility_next(&trial_u);
		CommandCounterIncrement();
		if (attach)
		{
			check_among_siblings(u, p->bound, table, paxos_copy_of(child));
			paxos_ddl_check_trigger_clones(table, child);
			paxos_partition_check_adopted(child);
		}

		nest_level = paxos_deparse_begin();
		initStringInfo(&out);
		if (attach)
			paxos_deparse_partition_indexes(&out, InvalidOid, below, before, &names);
		else
			deparse_defaults(&out, below, table, false);
		paxos_partition_append(
			&out, psprintf("ALTER TABLE %s %s PARTITION %s %s", paxos_qualified_name(table),
						   attach ? "ATTACH" : "DETACH", paxos_qualified_name(child),
						   attach ? paxos_deparse_bound(paxos_copy_of(child)) : ""));
		if (attach)
			deparse_defaults(&out, below, table, true);
		AtEOXact_GUC(true, nest_level);
		op.sql = out.data;
		paxos_ddl_check_dependencies(&op, paxos_copy_of(paxos_tree_top(table)), InvalidOid);
		if (p->concurrent)
			detach_concurrently(&op, table, child);
	}
	PAXOS_END_TRIAL();

	return paxos_partition_submit(u, &op, CMDTAG_ALTER_TABLE, names, child_name, bytes);
}

/* ------------------------------------------------------------------
 * A partitioned table becomes a consensus table
 * ------------------------------------------------------------------
 *
 * pg_dump says nothing of what kind a partitioned table is: it says CREATE TABLE, and when
 * all tables have been made, ATTACH PARTITION.  So where that is of a consensus table, and
 * the partitioned one is as it came from CREATE TABLE, a consensus table takes its place.
 */

/* A column of it that owns a sequence, as pg_dump makes it, will be serial. */
static void
deparse_owned_sequences(StringInfo out, Oid relid)
{
	ListCell *lc;

	foreach (lc, getOwnedSequences(relid))
	{
		Oid sequence = lfirst_oid(lc);
		Relation rel = table_open(relid, NoLock);
		Oid table;
		int32 column;

		if (sequenceIsOwned(sequence, DEPENDENCY_AUTO, &table, &column) &&
			!OidIsValid(paxos_serial_sequence(rel, (AttrNumber) column)))
			deparse_sequence(out, paxos_qualified_name(relid),
							 get_attname(relid, (AttrNumber) column, false), sequence);
		table_close(rel, NoLock);
	}
}

static bool
has_invalid_constraint(Oid relid)
{
	ListCell *lc;

	foreach (lc, paxos_ddl_constraints(relid))
	{
		if (!((PaxosConstraint *) lfirst(lc))->validated)
			return true;
	}
	return false;
}

static void
check_may_adopt(Relation rel)
{
	if (has_attached_objects(rel) || has_invalid_constraint(RelationGetRelid(rel)) ||
		paxos_catalog_names(PolicyRelationId, PolicyPolrelidPolnameIndexId, Anum_pg_policy_polrelid,
							RelationGetRelid(rel)))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("local table \"%s\" cannot get a consensus table as its partition",
						RelationGetRelationName(rel)),
				 errdetail("It has policies, triggers, foreign keys, rules, extended statistics "
						   "or NOT VALID constraints, so it cannot become a consensus table."),
				 errhint("Create the partitioned table with USING paxos.")));
	paxos_check_serial_columns(rel);
}

static void
deparse_security(StringInfo out, Relation rel)
{
	Oid relid = RelationGetRelid(rel);
	char *name = paxos_qualified_name(relid);
	List *grants;
	ListCell *lc;

	if (rel->rd_rel->relrowsecurity)
		paxos_partition_append(out, psprintf("ALTER TABLE %s ENABLE ROW LEVEL SECURITY", name));
	if (rel->rd_rel->relforcerowsecurity)
		paxos_partition_append(out, psprintf("ALTER TABLE %s FORCE ROW LEVEL SECURITY", name));
	if (paxos_privileges_are_default(relid))
		return;
	grants = list_concat(paxos_kept_privileges(relid, true),
						 paxos_ddl_texts_of(paxos_sequence_grants_query, relid));
	foreach (lc, grants)
		paxos_partition_append(out, lfirst(lc));
}

static bool
is_empty_and_local(Oid table)
{
	return is_empty(table) && get_rel_persistence(table) == RELPERSISTENCE_PERMANENT &&
		   !paxos_is_consensus_table(table);
}

static bool
adopt(PaxosUtility *u, void *arg)
{
	bool *adopted = arg;
	AlterTableStmt *stmt = castNode(AlterTableStmt, u->pstmt->utilityStmt);
	AlterTableCmd *cmd = linitial_node(AlterTableCmd, stmt->cmds);
	PaxosDdlOp op = {0};
	List *names = NIL;
	Oid relid;
	Oid child;

	relid = RangeVarGetRelid(stmt->relation, NoLock, true);
	child = RangeVarGetRelid(castNode(PartitionCmd, cmd->def)->name, NoLock, true);
	if (!OidIsValid(relid) || !OidIsValid(child) || !is_empty_and_local(relid) ||
		!paxos_is_consensus_table(child))
		return true;

	paxos_ddl_begin_statement(u, "ATTACH PARTITION");
	paxos_utility_try_events(u);

	/* Local changes after the description would be lost, and a lock on the table would be in the learner's way. */
	paxos_conversion_lock_grants(paxos_conversion_relations(relid));
	op.kind = PAXOS_DDL_CREATE_TABLE;
	op.flags = PAXOS_DDL_TREE; /* and no tables */
	PAXOS_TRIAL();
	{
		Relation rel = table_open(relid, AccessExclusiveLock);
		int nest_level = paxos_deparse_begin();
		ObjectAddress object = {RelationRelationId, relid, 0};
		StringInfoData out;
		ListCell *lc;

		paxos_ddl_check_owner(relid); /* again, under the lock */
		if (!is_empty_and_local(relid))
			ereport(ERROR,
					(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
					 errmsg("table \"%s\" was altered concurrently", RelationGetRelationName(rel)),
					 errhint("The statement might succeed if retried.")));
		check_may_adopt(rel);
		op.schema = paxos_schema_name(RelationGetNamespace(rel));
		op.owner = GetUserNameFromId(rel->rd_rel->relowner, false);
		initStringInfo(&out);
		paxos_partition_append(&out, paxos_deparse_table(relid, NULL, false, false, false));
		if (paxos_has_origin_only(rel))
			paxos_rehearse_table(relid, paxos_deparse_table(relid, NULL, false, false, false));
		foreach (lc, RelationGetIndexList(rel))
		{
			if (!OidIsValid(get_index_constraint(lfirst_oid(lc))))
				paxos_partition_append(&out, paxos_deparse_partition_index(
												 lfirst_oid(lc), paxos_qualified_name(relid)));
		}
		deparse_owned_sequences(&out, relid);
		deparse_security(&out, rel);
		op.sql = out.data;
		AtEOXact_GUC(true, nest_level);
		foreach (lc, paxos_ddl_names_taken(relid))
			names =
				paxos_partition_note_name(names, RelationGetNamespace(rel), InvalidOid, lfirst(lc));
		paxos_ddl_check_dependencies(&op, relid, InvalidOid);
		paxos_loadable_check_altered(&object);
		table_close(rel, NoLock);

		/* It goes at the slot: nothing else may depend on it. */
		performDeletion(&object, DROP_RESTRICT, 0);
	}
	PAXOS_END_TRIAL();
	paxos_partition_ask(&op, names);
	if (!paxos_privileges_are_default(relid))
		paxos_kept_privileges_ask(relid);
	if (!paxos_ddl_submit(&op))
		return false;
	ereport(NOTICE,
			(errmsg("partitioned table \"%s\" becomes a consensus table, as its partition is",
					stmt->relation->relname)));
	*adopted = true;
	return true;
}

bool
paxos_partition_adopt(PaxosUtility *u, AlterTableStmt *stmt)
{
	bool adopted = false;

	if (linitial_node(AlterTableCmd, stmt->cmds)->subtype == AT_AttachPartition)
		paxos_ddl_until_done(u, adopt, &adopted);
	return adopted;
}

/* ------------------------------------------------------------------
 * DROP TABLE
 * ------------------------------------------------------------------
 */

Oid *
paxos_partition_drop(PaxosDdlOp *op, const Oid *relids, int *n)
{
	int n_named = op->n_tables;
	List *goes = NIL;
	Oid *result;
	ListCell *lc;

	op->n_tables = 0;
	op->table_ids = NULL;
	for (int i = 0; i < n_named; i++)
	{
		Oid parent = paxos_tree_parent(relids[i]);

		if (OidIsValid(parent))
			add_parent(op, parent);
		paxos_tree_add(op, relids[i], true);
		goes = list_concat_unique_oid(goes, paxos_with_partitions(relids[i]));
	}
	result = palloc_array(Oid, list_length(goes));
	foreach (lc, goes)
		result[foreach_current_index(lc)] = lfirst_oid(lc);
	*n = list_length(goes);
	return result;
}
