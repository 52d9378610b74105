/*
 * copy.c
 *	  Empty copies of consensus tables, to try a statement on.
 *
 * Owns: the copies that exist inside of a trial (ddl/origin/table.c) and go with it: with the
 * constraints and indexes of the tables under their own names, partitions and children in their places,
 * each in a schema that stands for the one of its table.  Not its business: what is tried on
 * them.
 *
 * They are made as the extension's owner would, so that no privilege of the user's is in
 * the way, and no event trigger sees it; each belongs to the owner of its table, so what the user
 * may do to the one he may do to the other.  Policies are copied, too; foreign keys, triggers
 * and replicated objects are left out.
 *
 * No state; the schemas are named by the process, and nobody else sees them.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parser.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/ruleutils.h"
#include "utils/syscache.h"

#include "ddl/apply/inheritance.h"
#include "ddl/apply/statement.h"
#include "ddl/bindings/callees.h"
#include "ddl/catalog/matview.h"
#include "ddl/catalog/object.h"
#include "ddl/deparse/inheritance.h"
#include "ddl/deparse/policy.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/table.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/statement.h"
#include "ddl/trial/copy.h"
#include "ddl/trial/scratch_name.h"
#include "ddl/trial/scratch_storage.h"
#include "ddl/trial/trial.h"
#include "indexes/pending.h"
#include "snapshot/table.h"
#include "tables/constraint.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * A statement about one table
 * ------------------------------------------------------------------
 */

List *
paxos_alter_make_copy(PaxosAlter *s)
{
	List *around;

	paxos_scratch_storage_begin(s->u->pstmt->utilityStmt);
	if (paxos_in_tree(s->table))
	{
		s->op.n_tables = 0;
		paxos_tree_add(&s->op, s->table, true);
	}
	around = paxos_tree_around(s->table);
	paxos_copy_make(around);
	return paxos_tree_below(around, s->table);
}

RangeVar *
paxos_copy_name(Oid relid)
{
	/* It has no copy, so a statement with IF EXISTS would pass its trial. */
	paxos_refuse_pending_index(relid);
	return makeRangeVar(paxos_copy_schema(get_rel_namespace(relid)), paxos_relation_name(relid),
						-1);
}

Oid
paxos_copy_of(Oid relid)
{
	Oid nsp = get_namespace_oid(paxos_copy_schema(get_rel_namespace(relid)), false);
	Oid copy = get_relname_relid(paxos_relation_name(relid), nsp);

	if (!OidIsValid(copy))
		elog(ERROR, "there is no copy of relation %u", relid);
	return copy;
}

void
paxos_copy_make_schema(Oid nsp)
{
	char *schema = paxos_copy_schema(nsp);
	ObjectAddress address = {NamespaceRelationId, get_namespace_oid(schema, true), 0};
	Oid user;
	int security;

	/*
	 * The schema can be in the trial's search path, and its name can be guessed.  If it exists
	 * and is not ours, CREATE SCHEMA fails.
	 */
	if (OidIsValid(address.objectId) && paxos_object_owner(&address) == BOOTSTRAP_SUPERUSERID)
		return;
	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, security | SECURITY_LOCAL_USERID_CHANGE);
	paxos_ddl_run_unseen(psprintf("CREATE SCHEMA %s", schema));
	paxos_ddl_run_unseen(psprintf("GRANT ALL ON SCHEMA %s TO PUBLIC", schema));
	SetUserIdAndSecContext(user, security);
}

static char *
owner_of(Relation rel)
{
	return (char *) quote_identifier(GetUserNameFromId(rel->rd_rel->relowner, false));
}

static void
uncount_check(Oid table)
{
	Relation catalog = table_open(RelationRelationId, RowExclusiveLock);
	HeapTuple tuple = SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(table));

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for relation %u", table);
	((Form_pg_class) GETSTRUCT(tuple))->relchecks--;
	CatalogTupleUpdate(catalog, &tuple->t_self, tuple);
	table_close(catalog, RowExclusiveLock);
}

/*
 * By a constraint that checks nothing and is not handed down, which a partitioned table could not declare.  That of a trigger
 * keeps its type, so that VALIDATE CONSTRAINT rejects it.
 */
static void
take_constraint_name(Oid copy, const FormData_pg_constraint *original)
{
	const char *name = NameStr(original->conname);
	Relation catalog;
	HeapTuple tuple;
	Oid constraint;

	paxos_ddl_run_text(psprintf("ALTER TABLE %s ADD CONSTRAINT %s CHECK (true)",
								paxos_qualified_name(copy), quote_identifier(name)));
	constraint = get_relation_constraint_oid(copy, name, false);
	tuple = SearchSysCacheCopy1(CONSTROID, ObjectIdGetDatum(constraint));
	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for constraint %u", constraint);
	if (original->contype == CONSTRAINT_TRIGGER)
	{
		((Form_pg_constraint) GETSTRUCT(tuple))->contype = CONSTRAINT_TRIGGER;
		uncount_check(copy);
	}
	((Form_pg_constraint) GETSTRUCT(tuple))->connoinherit = true;
	((Form_pg_constraint) GETSTRUCT(tuple))->coninhcount = original->coninhcount;
	catalog = table_open(ConstraintRelationId, RowExclusiveLock);
	CatalogTupleUpdate(catalog, &tuple->t_self, tuple);
	table_close(catalog, RowExclusiveLock);
	CacheInvalidateRelcacheByRelid(copy);
	CommandCounterIncrement();
}

/* PostgreSQL would take a child's placeholder of the same name for an inherited CHECK constraint. */
void
paxos_copy_drop_key_names(Oid parent)
{
	static const char keys[] = {CONSTRAINT_FOREIGN, '\0'};
	ListCell *lc;

	foreach (lc, paxos_constraints_of(parent, keys))
	{
		Form_pg_constraint key = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));
		Oid placeholder =
			get_relation_constraint_oid(paxos_copy_of(parent), NameStr(key->conname), true);

		if (!OidIsValid(placeholder))
			continue;
		performDeletion(&(ObjectAddress){ConstraintRelationId, placeholder, 0}, DROP_RESTRICT,
						PERFORM_DELETION_INTERNAL);
		CommandCounterIncrement();
	}
}

/*
 * Those that CREATE TABLE leaves out.  The copy cannot use another table's sequence, but what PostgreSQL allows depends on
 * there being a default, so it gets a placeholder.
 */
static void
imitate_late_defaults(Relation rel, const char *copy)
{
	for (AttrNumber attnum = 1; attnum <= RelationGetNumberOfAttributes(rel); attnum++)
	{
		const char *expression = OidIsValid(paxos_late_sequence(rel, attnum))
									 ? "nextval(NULL)"
									 : paxos_late_default(rel, attnum);

		if (expression != NULL)
			paxos_ddl_run_text(psprintf(
				"ALTER TABLE %s ALTER COLUMN %s SET DEFAULT %s", copy,
				quote_identifier(get_attname(RelationGetRelid(rel), attnum, false)), expression));
	}
}

/* In a schema that is there; its owner is the table's.  What keys and indexes a partitioned
 * table has is made when its partitions are in their places. */
static Oid
copy_one(Relation rel, const char *schema)
{
	static const char not_copied[] = {CONSTRAINT_FOREIGN, CONSTRAINT_TRIGGER, '\0'};
	Oid table = RelationGetRelid(rel);
	bool partitioned = rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE;
	List *indexes = partitioned ? NIL : RelationGetIndexList(rel);
	char *name = RelationGetRelationName(rel);
	char *qualified = quote_qualified_identifier(schema, name);
	ListCell *lc;

	/* With what stands in the place of dropped columns: they count, where there are too many. */
	Oid copy = paxos_ddl_create_in(schema, paxos_deparse_consensus_table(table, true));

	list_sort(indexes, list_oid_cmp);
	foreach (lc, indexes)
	{
		if (!OidIsValid(get_index_constraint(lfirst_oid(lc))) &&
			!paxos_index_is_pending(lfirst_oid(lc)))
			paxos_ddl_run_in(schema, pg_get_indexdef_string(lfirst_oid(lc)));
	}
	foreach (lc, paxos_ddl_constraints(table))
	{
		PaxosConstraint *c = lfirst(lc);

		if (!c->validated)
			paxos_ddl_run_in(schema, psprintf("ALTER TABLE x.%s ADD CONSTRAINT %s %s",
											  quote_identifier(name), quote_identifier(c->name),
											  c->definition));
	}

	/* Their names are taken: said at the slot only, that would hold up every learner. */
	foreach (lc, paxos_constraints_of(table, not_copied))
	{
		Form_pg_constraint con = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));

		if (!paxos_constraint_is_derived(con))
			take_constraint_name(copy, con);
	}
	if (paxos_catalog_names(PolicyRelationId, PolicyPolrelidPolnameIndexId, Anum_pg_policy_polrelid,
							table))
	{
		foreach (lc, paxos_policies_of(table, qualified, NULL))
			paxos_ddl_run_text(lfirst(lc));
	}

	/* What its index needs may not be taken away. */
	if (rel->rd_rel->relreplident == REPLICA_IDENTITY_INDEX && !partitioned)
	{
		char *index = get_rel_name(RelationGetReplicaIndex(rel));

		if (index != NULL)
			paxos_ddl_run_text(psprintf("ALTER TABLE %s REPLICA IDENTITY USING INDEX %s", qualified,
										quote_identifier(index)));
	}
	if (OidIsValid(rel->rd_rel->reloftype))
		paxos_ddl_run_text(psprintf("ALTER TABLE %s OF %s", qualified,
									format_type_be_qualified(rel->rd_rel->reloftype)));
	imitate_late_defaults(rel, qualified);
	paxos_ddl_run_text(psprintf("ALTER TABLE %s OWNER TO %s", qualified, owner_of(rel)));
	if (rel->rd_rel->relkind == RELKIND_MATVIEW)
		paxos_set_relkind(copy, RELKIND_MATVIEW);
	return copy;
}

Oid
paxos_ddl_make_copy(Oid table, const char *schema)
{
	Relation rel = table_open(table, AccessShareLock);
	PaxosPowers before = paxos_take_powers();
	Oid copy;
	ListCell *lc;

	paxos_ddl_run_text(psprintf("CREATE SCHEMA %s AUTHORIZATION %s", schema, owner_of(rel)));
	copy = copy_one(rel, schema);
	if (rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE)
	{
		foreach (lc, paxos_ddl_texts_of("SELECT statement FROM paxos.table_place($1)"
										" WHERE pass = 2 ORDER BY place",
										table))
			paxos_ddl_run_in(schema, lfirst(lc));
	}
	CommandCounterIncrement();
	paxos_callees_check(copy, paxos_callees_of(table));
	paxos_give_back(before);
	table_close(rel, NoLock);
	return copy;
}

/* Those that a foreign key could refer to, or that PostgreSQL would name in its refusal. */
static void
copy_unique_indexes(Relation rel, const char *schema)
{
	ListCell *lc;

	foreach (lc, RelationGetIndexList(rel))
	{
		Relation index = index_open(lfirst_oid(lc), AccessShareLock);
		Oid constraint = get_index_constraint(lfirst_oid(lc));
		bool wanted = index->rd_index->indisunique && !paxos_index_is_pending(lfirst_oid(lc)) &&
					  heap_attisnull(index->rd_indextuple, Anum_pg_index_indexprs, NULL) &&
					  heap_attisnull(index->rd_indextuple, Anum_pg_index_indpred, NULL);

		index_close(index, AccessShareLock);
		if (wanted)
			paxos_ddl_run_in(schema, OidIsValid(constraint)
										 ? pg_get_constraintdef_command(constraint)
										 : pg_get_indexdef_string(lfirst_oid(lc)));
	}
}

/* A foreign key depends on whether a column is generated, but not on how. */
static char *
bare_columns(Relation rel)
{
	StringInfoData out;

	initStringInfo(&out);
	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), i);

		if (att->attisdropped)
			continue;

		/* The dry run of a conversion has such tables, without their keys (convert/obstacles.c). */
		paxos_ddl_check_type(NameStr(att->attname), att->atttypid);
		appendStringInfo(&out, "%s%s", out.len > 0 ? ", " : "", paxos_deparse_name_and_type(att));
		if (OidIsValid(att->attcollation))
			appendStringInfo(&out, " COLLATE %s", generate_collation_name(att->attcollation));
		if (att->attgenerated != '\0')
			appendStringInfo(&out, " GENERATED ALWAYS AS (NULL) %s",
							 att->attgenerated == ATTRIBUTE_GENERATED_STORED ? "STORED"
																			 : "VIRTUAL");
		if (att->attnotnull)
			appendStringInfoString(&out, " NOT NULL");
	}
	return out.data;
}

Oid
paxos_copy_for_key(Oid table, const char *schema, bool referenced)
{
	Relation rel;
	PaxosPowers before;
	char *name;
	Oid copy;

	if (get_rel_relkind(table) != RELKIND_RELATION)
		return paxos_ddl_make_copy(table, schema);
	rel = table_open(table, AccessShareLock);
	name = quote_qualified_identifier(schema, RelationGetRelationName(rel));
	before = paxos_take_powers();
	paxos_ddl_run_text(psprintf("CREATE SCHEMA %s AUTHORIZATION %s", schema, owner_of(rel)));
	copy = paxos_ddl_create_in(
		schema, psprintf("CREATE TABLE %s (%s) USING paxos", name, bare_columns(rel)));
	if (referenced)
		copy_unique_indexes(rel, schema);
	paxos_ddl_run_text(psprintf("ALTER TABLE %s OWNER TO %s", name, owner_of(rel)));
	paxos_give_back(before);
	table_close(rel, NoLock);
	CommandCounterIncrement();
	return copy;
}

static void
divert(RangeVar *rv)
{
	rv->schemaname = paxos_copy_schema(get_namespace_oid(rv->schemaname, false));
}

/* A statement of paxos.table_place(), on the copies. */
static void
put_in_place(const char *sql)
{
	Node *stmt = linitial_node(RawStmt, raw_parser(sql, RAW_PARSE_DEFAULT))->stmt;

	if (IsA(stmt, IndexStmt))
		divert(((IndexStmt *) stmt)->relation);
	else
	{
		AlterTableCmd *cmd;

		divert(castNode(AlterTableStmt, stmt)->relation);
		cmd = linitial_node(AlterTableCmd, ((AlterTableStmt *) stmt)->cmds);
		if (cmd->subtype == AT_AttachPartition)
			divert(castNode(PartitionCmd, cmd->def)->name);
	}
	paxos_ddl_run_statement(stmt, sql);
}

/* Partitions are attached, and what keys and indexes their parents have. */
static void
put_all_in_place(List *relids)
{
	Oid types[1] = {OIDARRAYOID};
	Datum *oids = palloc_array(Datum, list_length(relids));
	Datum args[1];
	List *statements;
	ListCell *lc;

	foreach (lc, relids)
		oids[foreach_current_index(lc)] = ObjectIdGetDatum(lfirst_oid(lc));
	args[0] = PointerGetDatum(
		construct_array(oids, list_length(relids), OIDOID, sizeof(Oid), true, TYPALIGN_INT));
	statements =
		paxos_ddl_texts("SELECT p.statement FROM unnest($1) WITH ORDINALITY AS t(relid, n),"
						" paxos.table_place(t.relid::regclass) p"
						" WHERE p.pass <= 3 AND (p.above IS NULL OR p.above = ANY ($1))"
						" ORDER BY p.pass, p.place, t.n",
						1, types, args, NULL);
	foreach (lc, statements)
		put_in_place(lfirst(lc));
}

/* To those of its parents that have a copy. */
static void
link_parents(Oid relid, const List *copied)
{
	char *sql = paxos_deparse_inheritance(relid);
	AlterTableStmt *stmt;
	ListCell *lc;

	if (sql == NULL)
		return;
	stmt = (AlterTableStmt *) paxos_ddl_parse_one(sql, T_AlterTableStmt);
	divert(stmt->relation);
	for_each_from(lc, stmt->cmds, 1)
	{
		RangeVar *parent = castNode(RangeVar, lfirst_node(AlterTableCmd, lc)->def);

		if (list_member_oid(copied, RangeVarGetRelid(parent, NoLock, true)))
			divert(parent);
		else
			stmt->cmds = foreach_delete_current (stmt->cmds, lc);
	}
	paxos_link_parents(stmt);
}

void
paxos_copy_make(List *relids)
{
	PaxosPowers before = paxos_take_powers();
	bool trees = false;
	ListCell *lc;

	foreach (lc, relids)
	{
		Relation rel = table_open(lfirst_oid(lc), AccessShareLock);

		paxos_copy_make_schema(RelationGetNamespace(rel));
		(void) copy_one(rel, paxos_copy_schema(RelationGetNamespace(rel)));
		table_close(rel, NoLock);
		trees |= paxos_in_tree(lfirst_oid(lc));
	}
	if (trees)
	{
		put_all_in_place(relids);
		foreach (lc, relids)
			link_parents(lfirst_oid(lc), relids);
	}
	CommandCounterIncrement();
	foreach (lc, relids)
		paxos_callees_check(paxos_copy_of(lfirst_oid(lc)), paxos_callees_of(lfirst_oid(lc)));
	paxos_give_back(before);
}
