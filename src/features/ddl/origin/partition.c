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
#include "base/trial.h"
#include "base/utility.h"
#include "command/command.h"
#include "convert/conversion_lock.h"
#include "ddl/bindings/callees.h"
#include "ddl/bindings/loadable.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/not_null.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/table.h"
#include "ddl/deparse/table_query.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/clauses.h"
#include "ddl/origin/events.h"
#include "ddl/origin/members.h"
#include "ddl/origin/partition.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/restore.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/statement.h"
#include "ddl/origin/transaction.h"
#include "ddl/origin/unlogged.h"
#include "ddl/trial/rehearse.h"
#include "ddl/trial/scratch_storage.h"
#include "indexes/partitioned.h"
#include "indexes/pending_apply.h"
#include "privileges/deparse.h"
#include "privileges/kept_privileges.h"
#include "table_locks/trial_locks.h"
#include "tables/foreign_key.h"
#include "tables/inheritance.h"
#include "tables/origin_only.h"
#include "tables/owned_sequences.h"
#include "tables/stored_tree.h"
#include "tables/table.h"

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
 * A partition that comes or goes gets or loses its share of the parent's foreign keys.  Which of them
 * fails first differs between nodes, so the statement becomes a transaction, which fails on the origin.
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

/* A table as it is before it joins a tree. */
static void
deparse_alone(StringInfo out, Relation rel, bool if_not_exists)
{
	Oid relid = RelationGetRelid(rel);
	ListCell *lc;

	paxos_partition_append(out, paxos_deparse_table(relid, NULL, if_not_exists, false, false));
	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
		paxos_deparse_storage(out, paxos_qualified_name(relid),
							  TupleDescAttr(RelationGetDescr(rel), i));

	/* CREATE TABLE has left out those that are NOT ENFORCED. */
	foreach (lc, paxos_ddl_constraints(relid))
	{
		const PaxosConstraint *c = lfirst(lc);

		if (c->type == CONSTRAINT_CHECK && !c->validated)
			paxos_partition_append(out, psprintf("ALTER TABLE %s ADD CONSTRAINT %s %s",
												 paxos_qualified_name(relid),
												 quote_identifier(c->name), c->definition));
	}
	foreach (lc, RelationGetIndexList(rel))
	{
		if (!OidIsValid(get_index_constraint(lfirst_oid(lc))))
			paxos_partition_append(out, paxos_deparse_partition_index(lfirst_oid(lc)));
	}
}

/* Returns the names that it takes. */
static List *
deparse_partition(PaxosDdlOp *op, Oid relid, Oid parent, bool if_not_exists)
{
	int nest_level = paxos_deparse_begin();
	char *table = paxos_qualified_name(relid);
	Relation rel = table_open(relid, NoLock);
	StringInfoData out;
	ListCell *lc;

	initStringInfo(&out);
	deparse_alone(&out, rel, if_not_exists);
	table_close(rel, NoLock);
	paxos_partition_append(&out, psprintf("ALTER TABLE %s ATTACH PARTITION %s %s",
										  paxos_qualified_name(parent), table,
										  paxos_deparse_bound(relid)));
	deparse_sequences(&out, relid, table);
	foreach (lc, paxos_deparse_local_not_nulls(relid))
		paxos_partition_append(&out, lfirst(lc));
	op->sql = out.data;
	AtEOXact_GUC(true, nest_level);
	paxos_ddl_check_dependencies(op, relid, NIL);
	paxos_loadable_check_altered(&(ObjectAddress){RelationRelationId, relid, 0});
	return paxos_ddl_names_taken(relid);
}

static bool
create_partition(PaxosUtility *u, void *arg)
{
	CreateStmt *stmt = castNode(CreateStmt, u->pstmt->utilityStmt);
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
		Oid parent = RangeVarGetRelid(linitial_node(RangeVar, stmt->inhRelations), NoLock, false);
		Oid relid;

		paxos_trial_share_locks();
		paxos_scratch_storage_begin((Node *) stmt);
		paxos_ddl_check_owner(parent);
		LockRelationOid(parent, AccessExclusiveLock);
		check_parent(stmt, parent);
		add_parent(&op, parent);
		add_partners(&op, parent);

		/* A superuser will attach the partition, so the trial must check the privileges on this parent. */
		copy->inhRelations = list_make1(paxos_range_var(parent));

		paxos_utility_next(&trial_u);
		CommandCounterIncrement();
		relid = get_relname_relid(stmt->relation->relname, nsp);
		if (!OidIsValid(relid))
			elog(ERROR, "table \"%s\" was not created", stmt->relation->relname);

		/* IF NOT EXISTS can have found another table, and has then checked no privilege on the parent. */
		if (paxos_relation_is_new(relid))
			names = deparse_partition(&op, relid, parent, stmt->if_not_exists);
	}
	PAXOS_END_TRIAL();
	if (names == NIL)
		return false;
	if (u->qc)
		SetQueryCompletion(u->qc, CMDTAG_CREATE_TABLE, 0);
	paxos_ddl_ask_members(op.schema, op.owner, 0, names);
	return paxos_ddl_submit(&op);
}

void
paxos_partition_create(PaxosUtility *u)
{
	if (!paxos_unlogged_create(u, create_partition, NULL))
		paxos_ddl_until_done(u, create_partition, NULL);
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
follows_from_bounds(Oid child, List *bounds, const char *name, const List *callees)
{
	Node *check = paxos_cached_tree(CONSTROID, get_relation_constraint_oid(child, name, false),
									Anum_pg_constraint_conbin);

	return paxos_unexpected_callee(child, callees) == NULL &&
		   predicate_implied_by(list_make1(eval_const_expressions(NULL, check)), bounds, true);
}

static void
run_text(void *sql)
{
	paxos_ddl_run_text(sql);
}

/* What CONCURRENTLY adds, after the partition has been detached. */
static void
add_bound_check(PaxosAlter *s, Oid child, List *bounds, const List *callees)
{
	Relation rel = table_open(child, NoLock);
	char *name = bound_check_name(rel, bounds);
	int nest_level = paxos_deparse_begin();
	char *clause = psprintf("ADD CONSTRAINT %s CHECK (%s)", quote_identifier(name),
							paxos_deparse_expression(rel, (Node *) make_ands_explicit(bounds)));
	PaxosPowers before;
	ErrorData *error;
	bool follows;

	AtEOXact_GUC(true, nest_level);
	table_close(rel, NoLock);

	/* No user's function is executed with these privileges. */
	before = paxos_take_powers();
	error = paxos_catch_error(
		run_text, psprintf("ALTER TABLE %s %s NOT VALID", paxos_qualified_name(child), clause));
	follows = error == NULL && follows_from_bounds(child, bounds, name, callees);
	paxos_give_back(before);

	/* An implicit cast can also make an operator ambiguous. */
	if (error != NULL && error->sqlerrcode != ERRCODE_AMBIGUOUS_FUNCTION)
		ReThrowError(error);
	if (!follows)
	{
		ereport(NOTICE, (errmsg("table \"%s\" gets no check constraint for its partition bounds",
								get_rel_name(child)),
						 errdetail("Written as SQL, the bounds might have a different meaning.")));
		return;
	}
	appendStringInfo(&s->sql, "; ALTER TABLE %s %s", paxos_qualified_name(child), clause);
}

/* The bounds for which DETACH CONCURRENTLY adds a constraint, or NIL. */
static List *
bounds_to_keep(Oid table, Oid child)
{
	Relation parent = table_open(table, NoLock);
	Relation rel = table_open(child, NoLock);
	List *bounds = portable_bounds(rel);

	if (OidIsValid(get_default_partition_oid(table)))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cannot detach partitions concurrently when a default partition exists")));
	if (bounds != NIL && (RelationGetPartitionKey(parent)->strategy == PARTITION_STRATEGY_HASH ||
						  PartConstraintImpliedByRelConstraint(rel, bounds)))
		bounds = NIL;
	table_close(rel, NoLock);
	table_close(parent, NoLock);
	return bounds;
}

static void
check_partition(Oid child)
{
	if (!paxos_is_consensus_table(child))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("local table \"%s\" cannot be a partition of a consensus table",
							   get_rel_name(child)),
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

/* Locks the table that comes or goes, and returns it with those below it. */
static List *
lock_partition(PartitionCmd *p)
{
	Oid child = RangeVarGetRelid(p->name, AccessExclusiveLock, false);

	paxos_schema_keep_name(get_rel_namespace(child));
	p->name = paxos_range_var(child);
	return find_all_inheritors(child, AccessShareLock, NULL);
}

static void
add_tables(PaxosAlter *s, Oid child)
{
	add_parent(&s->op, s->table);
	paxos_tree_add(&s->op, child, true);
	add_partners(&s->op, s->table);
}

/* Those whose definitions PostgreSQL simplifies. */
static List *
tables_around(Oid table, const List *below)
{
	Oid other = get_default_partition_oid(table);
	List *around = list_concat_unique_oid(paxos_tree_with_above(list_make1_oid(table)), below);

	return OidIsValid(other)
			   ? list_concat_unique_oid(around, find_all_inheritors(other, AccessShareLock, NULL))
			   : around;
}

static void
try_attach(PaxosAlter *s, PaxosUtility *u, void *arg)
{
	AlterTableStmt *stmt = castNode(AlterTableStmt, u->pstmt->utilityStmt);
	List *below =
		lock_partition(castNode(PartitionCmd, linitial_node(AlterTableCmd, stmt->cmds)->def));
	Oid child = linitial_oid(below);
	List *around = tables_around(s->table, paxos_is_consensus_table(child) ? below : NIL);
	List *suspects = paxos_tree_suspects(around);
	int nest_level;

	/* The rows of a local table are not hidden. */
	if (get_rel_relkind(child) == RELKIND_RELATION && !paxos_is_temporary_relation(child))
		check_partition(child);
	paxos_pending_leave_table(child);

	paxos_alter_execute(s, u, stmt->relation);
	check_partition(child);
	add_tables(s, child);
	paxos_partition_check_adopted(child);
	nest_level = paxos_deparse_begin();
	paxos_deparse_partition_indexes(&s->sql, s->effect, InvalidOid, below);
	paxos_partition_append(&s->sql, psprintf("ALTER TABLE %s ATTACH PARTITION %s %s",
											 paxos_alter_qualified(s), paxos_qualified_name(child),
											 paxos_deparse_bound(child)));
	deparse_defaults(&s->sql, below, s->table, true);
	AtEOXact_GUC(true, nest_level);
	s->partition_names = paxos_partition_new_names(s->effect, below);
	s->reads_rows_of = child;
	paxos_tree_check(&s->op, around, suspects);
}

static void
try_detach(PaxosAlter *s, PaxosUtility *u, void *arg)
{
	AlterTableStmt *stmt = castNode(AlterTableStmt, u->pstmt->utilityStmt);
	PartitionCmd *p = castNode(PartitionCmd, linitial_node(AlterTableCmd, stmt->cmds)->def);
	List *below = lock_partition(p);
	Oid child = linitial_oid(below);
	List *around = NIL;
	List *suspects = NIL;
	List *bounds = NIL;
	List *callees = NIL;
	ListCell *lc;

	if (paxos_tree_parent(child) == s->table) /* else PostgreSQL rejects the statement */
	{
		around = tables_around(s->table, below);
		suspects = paxos_tree_suspects(around);
		bounds = p->concurrent ? bounds_to_keep(s->table, child) : NIL;
		add_tables(s, child);
		deparse_defaults(&s->sql, below, s->table, false);
	}
	foreach (lc, bounds != NIL ? lcons_oid(child, get_partition_ancestors(child)) : NIL)
		callees = list_concat(callees, paxos_callees_of(lfirst_oid(lc)));
	p->concurrent = false;
	paxos_alter_execute(s, u, stmt->relation);
	paxos_partition_append(&s->sql,
						   psprintf("ALTER TABLE %s DETACH PARTITION %s", paxos_alter_qualified(s),
									paxos_qualified_name(child)));
	if (bounds != NIL)
		add_bound_check(s, child, bounds, callees);
	paxos_tree_check(&s->op, around, suspects);
}

bool
paxos_partition_alter(PaxosAlter *s, const AlterTableStmt *stmt)
{
	const AlterTableCmd *cmd = linitial_node(AlterTableCmd, stmt->cmds);
	bool attach = cmd->subtype == AT_AttachPartition;

	if (castNode(PartitionCmd, cmd->def)->concurrent && paxos_ddl_in_transaction)
		PreventInTransactionBlock(s->u->context == PROCESS_UTILITY_TOPLEVEL,
								  "ALTER TABLE ... DETACH CONCURRENTLY");
	paxos_ddl_check_owner(s->table);
	s->op.flags = attach ? PAXOS_DDL_BESIDE : 0;
	s->op.owner = GetUserNameFromId(GetUserId(), false);
	return paxos_alter_try(s, attach ? ShareUpdateExclusiveLock : AccessExclusiveLock, false,
						   attach ? try_attach : try_detach, NULL) &&
		   paxos_alter_send(s, CMDTAG_ALTER_TABLE);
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
		paxos_deparse_late_not_nulls(rel) != NIL ||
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
		deparse_alone(&out, rel, false);
		if (paxos_has_origin_only(rel))
			paxos_rehearse_table(relid, paxos_deparse_table(relid, NULL, false, false, false));
		deparse_owned_sequences(&out, relid);
		deparse_security(&out, rel);
		op.sql = out.data;
		AtEOXact_GUC(true, nest_level);
		names = paxos_ddl_names_taken(relid);
		paxos_ddl_check_dependencies(&op, relid, NIL);
		paxos_loadable_check_altered(&object);
		table_close(rel, NoLock);

		/* It goes at the slot: nothing else may depend on it. */
		performDeletion(&object, DROP_RESTRICT, 0);
	}
	PAXOS_END_TRIAL();
	paxos_ddl_ask_members(op.schema, op.owner, 0, names);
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

void
paxos_partition_drop(PaxosDdlOp *op, Oid relid)
{
	Oid parent = paxos_tree_parent(relid);

	if (OidIsValid(parent))
		add_parent(op, parent);
	paxos_tree_add(op, relid, true);
}
