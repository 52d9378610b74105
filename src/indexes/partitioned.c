/*
 * partitioned.c
 *	  Indexes of partitioned consensus tables: the names that they take, how they are written down, and
 *	  the statements that are about them alone (architecture.md § 6).
 *
 * In the log an index of a partitioned table is made ON ONLY it, one on each partition, and each is
 * attached (ddl/origin/partition.c says why).
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "commands/defrem.h"
#include "commands/tablecmds.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "base/utility.h"
#include "command/command.h"
#include "ddl/apply/statement.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/members.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/statement.h"
#include "ddl/trial/copy.h"
#include "ddl/trial/copy_names.h"
#include "ddl/trial/trial.h"
#include "indexes/library.h"
#include "indexes/partitioned.h"
#include "tables/foreign_key.h"
#include "tables/table.h"

/* A name that a statement takes in the schema of a table (no table: of the statement). */
typedef struct NameTaken
{
	Oid nsp;
	Oid table;
	char *name;
} NameTaken;

/* ------------------------------------------------------------------
 * Names
 * ------------------------------------------------------------------
 */

List *
paxos_partition_note_name(List *names, Oid nsp, Oid table, const char *name)
{
	NameTaken *n = palloc(sizeof(NameTaken));

	n->nsp = nsp;
	n->table = table;
	n->name = pstrdup(name);
	return lappend(names, n);
}

/* One question for each schema. */
void
paxos_partition_ask(const PaxosDdlOp *op, List *names)
{
	List *asked = NIL;
	ListCell *lc;
	ListCell *lo;

	foreach (lc, names)
	{
		NameTaken *first = lfirst(lc);
		List *together = NIL;

		if (list_member_oid(asked, first->nsp))
			continue;
		asked = lappend_oid(asked, first->nsp);
		foreach (lo, names)
		{
			if (((NameTaken *) lfirst(lo))->nsp == first->nsp)
				together = lappend(together, ((NameTaken *) lfirst(lo))->name);
		}
		paxos_ddl_ask_members(paxos_schema_name(first->nsp), op->owner,
							  OidIsValid(first->table) ? paxos_known_table_id(first->table) : 0,
							  together);
	}
}

/* Counts on as PostgreSQL does: t_pkey, t_pkey1, t_pkey2. */
static char *
next_free_name(const char *name, Oid nsp, Oid trial_nsp)
{
	const char *last = strrchr(name, '_');
	char *stem = last != NULL ? pnstrdup(name, last - name) : pstrdup(name);
	char *label = last != NULL ? pnstrdup(last + 1, strcspn(last + 1, "0123456789")) : "idx";

	for (int i = 1;; i++)
	{
		char *next = makeObjectName(stem, NULL, psprintf("%.4s%d", label, i));

		if (!OidIsValid(get_relname_relid(next, nsp)) &&
			!OidIsValid(get_relname_relid(next, trial_nsp)))
			return next;
	}
}

/*
 * The name of an index that the trial has chosen where the copies are may be taken where the
 * tables are: then it gets another, here, before it is written down.  An index of that name of the same
 * table is one that the statement drops.
 */
void
paxos_partition_settle_name(Oid index, Oid nsp, Oid relid, bool said)
{
	char *name = paxos_relation_name(index);
	Oid existing = get_relname_relid(name, nsp);

	if (!OidIsValid(existing) || (OidIsValid(relid) && IndexGetRelation(existing, true) == relid))
		return;
	if (said)
		ereport(ERROR,
				(errcode(ERRCODE_DUPLICATE_TABLE), errmsg("relation \"%s\" already exists", name)));
	RenameRelationInternal(index, next_free_name(name, nsp, get_rel_namespace(index)), false, true);
	CommandCounterIncrement();
}

/*
 * After the trial, whose completion the statement must not keep: 'names' are asked for, and
 * what it does to 'large', of so many bytes, may take its time.  False: to be tried again.
 */
bool
paxos_partition_submit(PaxosUtility *u, PaxosDdlOp *op, CommandTag tag, List *names,
					   const char *large, int64 bytes)
{
	if (u->qc)
		SetQueryCompletion(u->qc, tag, 0);
	paxos_partition_ask(op, names);
	if (bytes >= PAXOS_LARGE_BYTES)
		paxos_ddl_notice_large(large, bytes);
	return paxos_ddl_submit(op);
}

/* ------------------------------------------------------------------
 * Indexes
 * ------------------------------------------------------------------
 */

List *
paxos_partition_indexes(List *relids)
{
	List *result = NIL;
	ListCell *lc;

	foreach (lc, relids)
	{
		Relation copy = table_open(paxos_copy_of(lfirst_oid(lc)), NoLock);

		result = list_concat(result, RelationGetIndexList(copy));
		table_close(copy, NoLock);
	}
	return result;
}

/* "[UNIQUE] INDEX name ON [ONLY] table ...", with another table. */
char *
paxos_deparse_partition_index(Oid index, const char *table)
{
	char *def =
		TextDatumGetCString(OidFunctionCall1(F_PG_GET_INDEXDEF_OID, ObjectIdGetDatum(index)));
	IndexStmt *stmt = (IndexStmt *) paxos_ddl_parse_one(def, T_IndexStmt);
	char *name = quote_qualified_identifier(stmt->relation->schemaname, stmt->relation->relname);
	int at = stmt->relation->location;

	if (strncmp(def + at, name, strlen(name)) != 0)
		elog(ERROR, "unexpected index definition \"%s\"", def);
	return psprintf("%.*s%s%s", at, def, table, def + at + strlen(name));
}

void
paxos_partition_append(StringInfo out, const char *statement)
{
	appendStringInfo(out, "%s%s", out->len > 0 ? "; " : "", statement);
}

/* A primary key of only the partitioned table does not make columns of partitions NOT NULL. */
static void
deparse_not_null(StringInfo out, Oid index, Oid relid)
{
	Relation rel = index_open(index, NoLock);
	Relation real = table_open(relid, NoLock);

	for (int i = 0; rel->rd_index->indisprimary && i < rel->rd_index->indnkeyatts; i++)
	{
		char *column = get_attname(rel->rd_index->indrelid, rel->rd_index->indkey.values[i], false);
		AttrNumber attnum = get_attnum(relid, column);

		if (attnum > 0 && !TupleDescAttr(RelationGetDescr(real), attnum - 1)->attnotnull)
			paxos_partition_append(out,
								   psprintf("ALTER TABLE %s ALTER COLUMN %s SET NOT NULL",
											paxos_qualified_name(relid), quote_identifier(column)));
	}
	table_close(real, NoLock);
	index_close(rel, NoLock);
}

static void
deparse_one(StringInfo out, Oid index, Oid relid, bool is_target)
{
	Oid constraint = get_index_constraint(index);
	bool partitioned = get_rel_relkind(relid) == RELKIND_PARTITIONED_TABLE;

	if (!OidIsValid(constraint))
	{
		paxos_partition_append(out,
							   paxos_deparse_partition_index(index, paxos_qualified_name(relid)));
		return;
	}
	if (is_target && partitioned)
		deparse_not_null(out, index, relid);
	paxos_partition_append(
		out, psprintf("ALTER TABLE %s%s ADD CONSTRAINT %s %s", partitioned ? "ONLY " : "",
					  paxos_qualified_name(relid), quote_identifier(paxos_relation_name(index)),
					  TextDatumGetCString(OidFunctionCall1(F_PG_GET_CONSTRAINTDEF_OID,
														   ObjectIdGetDatum(constraint)))));
}

/* The table that this is the copy of. */
static Oid
copied(Oid copy, List *relids)
{
	ListCell *lc;

	foreach (lc, relids)
	{
		if (paxos_copy_of(lfirst_oid(lc)) == copy)
			return lfirst_oid(lc);
	}
	return InvalidOid;
}

static bool
has_index_named(Oid relid, const char *name)
{
	return OidIsValid(relid) &&
		   IndexGetRelation(get_relname_relid(name, get_rel_namespace(relid)), true) == relid;
}

List *
paxos_partition_rebuilt(List *relids, List *before, List *redefined, List **names)
{
	List *rebuilt = NIL;
	ListCell *lc;

	foreach (lc, list_difference_oid(paxos_partition_indexes(relids), before))
	{
		Oid index = lfirst_oid(lc);
		Oid top = paxos_tree_top(index);
		Oid relid = copied(IndexGetRelation(index, false), relids);
		Oid nsp = get_rel_namespace(relid);
		char *name = paxos_relation_name(index);

		if (!has_index_named(copied(IndexGetRelation(top, false), relids),
							 paxos_relation_name(top)) ||
			list_member(redefined, makeString(paxos_relation_name(top))))
			continue;
		paxos_partition_settle_name(index, nsp, relid, true);
		if (!has_index_named(relid, name))
			*names = paxos_partition_note_name(*names, nsp, relid, name);
		rebuilt = lappend_oid(rebuilt, index);
	}
	return rebuilt;
}

static bool
is_attached(Oid relid, const char *name)
{
	Oid index = get_relname_relid(name, get_rel_namespace(relid));

	return OidIsValid(index) && get_rel_relispartition(index);
}

static bool
have_same_key(Oid first, Oid second)
{
	Relation a = index_open(first, AccessShareLock);
	Relation b = index_open(second, AccessShareLock);
	Bitmapset *columns = paxos_referable_columns(a);
	bool same = a->rd_index->indrelid == b->rd_index->indrelid && columns != NULL &&
				bms_equal(columns, paxos_referable_columns(b));

	index_close(b, NoLock);
	index_close(a, NoLock);
	return same;
}

/* Could PostgreSQL have adopted 'other' instead?  A snapshot keeps the order of indexes only if neither is a constraint's. */
static bool
is_rival(Oid adopted, Oid other)
{
	bool has_constraint = OidIsValid(get_index_constraint(other));

	if (OidIsValid(paxos_tree_parent(other)) || !have_same_key(adopted, other))
		return false;
	return has_constraint || (OidIsValid(get_index_constraint(adopted)) &&
							  !OidIsValid(get_index_constraint(paxos_tree_parent(adopted))));
}

void
paxos_partition_check_adopted(Oid child)
{
	List *indexes = paxos_partition_indexes(list_make1_oid(child));
	ListCell *lc;
	ListCell *lo;

	foreach (lc, indexes)
	{
		foreach (lo, OidIsValid(paxos_tree_parent(lfirst_oid(lc))) ? indexes : NIL)
		{
			if (is_rival(lfirst_oid(lc), lfirst_oid(lo)))
				ereport(
					ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg(
						 "cannot attach table \"%s\" with the equivalent indexes \"%s\" and \"%s\"",
						 get_rel_name(child), get_rel_name(lfirst_oid(lc)),
						 get_rel_name(lfirst_oid(lo))),
					 errdetail("Nodes could attach different ones to the partitioned index."),
					 errhint("Drop one of them first.")));
		}
	}
}

static void
deparse_attachments(StringInfo out, List *relids, List *before)
{
	ListCell *lc;

	foreach (lc, paxos_partition_indexes(relids))
	{
		Oid index = lfirst_oid(lc);
		Oid relid = copied(IndexGetRelation(index, false), relids);
		Oid parent;
		Oid parent_relid;

		parent = paxos_tree_parent(index);
		if (!OidIsValid(parent))
			continue;
		parent_relid = copied(IndexGetRelation(parent, false), relids);
		if (!OidIsValid(parent_relid) ||
			(list_member_oid(before, index) && list_member_oid(before, parent) &&
			 is_attached(relid, paxos_relation_name(index))))
			continue;
		paxos_partition_append(out,
							   psprintf("ALTER INDEX %s ATTACH PARTITION %s",
										quote_qualified_identifier(paxos_schema_of(parent_relid),
																   paxos_relation_name(parent)),
										quote_qualified_identifier(paxos_schema_of(relid),
																   paxos_relation_name(index))));
	}
}

void
paxos_deparse_partition_indexes(StringInfo out, Oid target, List *relids, List *before,
								List **names)
{
	ListCell *lc;
	ListCell *li;

	foreach (lc, relids)
	{
		Oid relid = lfirst_oid(lc);

		foreach (li, list_difference_oid(paxos_partition_indexes(list_make1_oid(relid)), before))
		{
			Oid index = lfirst_oid(li);

			paxos_partition_settle_name(index, get_rel_namespace(relid), relid, relid == target);
			if (!OidIsValid(
					get_relname_relid(paxos_relation_name(index), get_rel_namespace(relid))))
				*names = paxos_partition_note_name(*names, get_rel_namespace(relid), relid,
												   paxos_relation_name(index));
			deparse_one(out, index, relid, relid == target);
		}
	}
	deparse_attachments(out, relids, before);
}

/* ------------------------------------------------------------------
 * CREATE INDEX, and ALTER INDEX ... ATTACH PARTITION
 * ------------------------------------------------------------------
 */

/* The copies are in schemas that are open to everybody, and a superuser creates the real indexes. */
static void
check_may_create_in(Oid nsp)
{
	if (PaxosSchemaAclCheck(nsp, GetUserId(), ACL_CREATE) != ACLCHECK_OK)
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_SCHEMA, get_namespace_name(nsp));
}

bool
paxos_partition_create_index(PaxosUtility *u, IndexStmt *stmt, Oid table, const char *name)
{
	PaxosDdlOp op = {0};
	PaxosUtility trial_u = *u;
	IndexStmt *copy;
	List *names = NIL;
	int64 bytes = 0;
	Oid nsp = get_rel_namespace(table);

	check_may_create_in(nsp);
	op.kind = PAXOS_DDL_ALTER;
	op.schema = paxos_schema_name(nsp);
	op.owner = GetUserNameFromId(GetUserId(), false);
	copy = (IndexStmt *) paxos_utility_copy(&trial_u);

	PAXOS_TRIAL();
	{
		List *around;
		List *below;
		List *before;
		StringInfoData out;
		int nest_level;
		ListCell *lc;

		LockRelationOid(table, AccessShareLock);
		paxos_tree_add(&op, table, true);
		around = paxos_tree_around(table);
		below = paxos_tree_below(around, table);
		bytes = paxos_tree_bytes(table);
		paxos_copy_make(around);
		before = paxos_partition_indexes(below);

		copy->idxname = pstrdup(name);
		copy->relation = paxos_copy_name(table);
		copy->relation->inh = stmt->relation->inh;
		paxos_copy_remove_schema((Node *) list_make2(copy->indexParams, copy->whereClause), nsp,
								 copy->relation->relname);
		paxos_utility_next(&trial_u);
		CommandCounterIncrement();

		nest_level = paxos_deparse_begin();
		initStringInfo(&out);
		paxos_deparse_partition_indexes(&out, table, below, before, &names);
		AtEOXact_GUC(true, nest_level);
		foreach (lc, names)
			check_may_create_in(((NameTaken *) lfirst(lc))->nsp);
		op.sql = out.data;
		paxos_ddl_check_dependencies(&op, paxos_copy_of(paxos_tree_top(table)), InvalidOid);
	}
	PAXOS_END_TRIAL();

	return paxos_partition_submit(u, &op, CMDTAG_CREATE_INDEX, names, paxos_relation_name(table),
								  bytes);
}

/* ALTER INDEX ... ATTACH PARTITION: what pg_dump says of each. */
bool
paxos_partition_attach_index(PaxosUtility *u, AlterTableStmt *stmt, Oid index)
{
	PartitionCmd *p = castNode(PartitionCmd, linitial_node(AlterTableCmd, stmt->cmds)->def);
	PaxosDdlOp op = {0};
	PaxosUtility trial_u = *u;
	AlterTableStmt *changed;

	paxos_ddl_begin_statement(u, "ALTER INDEX ... ATTACH PARTITION");
	op.kind = PAXOS_DDL_ALTER;
	op.owner = GetUserNameFromId(GetUserId(), false);

	changed = (AlterTableStmt *) paxos_utility_copy(&trial_u);

	PAXOS_TRIAL();
	{
		Oid child = RangeVarGetRelid(p->name, NoLock, false);
		Oid tables[2] = {IndexGetRelation(index, true), IndexGetRelation(child, true)};

		if (!OidIsValid(tables[1]))
			ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
							errmsg("\"%s\" is not an index", p->name->relname)));
		for (int i = 0; i < lengthof(tables); i++)
		{
			if (!OidIsValid(tables[i]) || !paxos_is_consensus_table(tables[i]))
				ereport(ERROR, (errcode(ERRCODE_WRONG_OBJECT_TYPE),
								errmsg("\"%s\" is not an index of a consensus table",
									   get_rel_name(i == 0 ? index : child))));
			LockRelationOid(tables[i], AccessShareLock);
			paxos_tree_add(&op, tables[i], false);
		}
		op.schema = paxos_schema_of(index);
		paxos_copy_make(
			list_concat_unique_oid(paxos_tree_around(tables[0]), paxos_tree_around(tables[1])));
		changed->missing_ok = false;
		changed->relation = paxos_copy_name(index);
		castNode(PartitionCmd, linitial_node(AlterTableCmd, changed->cmds)->def)->name =
			paxos_copy_name(child);
		paxos_utility_next(&trial_u);
		op.sql = psprintf("ALTER INDEX %s ATTACH PARTITION %s", paxos_qualified_name(index),
						  paxos_qualified_name(child));
	}
	PAXOS_END_TRIAL();
	return paxos_partition_submit(u, &op, CMDTAG_ALTER_INDEX, NIL, NULL, 0);
}
