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

#include "catalog/pg_inherits.h"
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
#include "command/command.h"
#include "ddl/deparse/query.h"
#include "ddl/origin/members.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/statement.h"
#include "indexes/partitioned.h"
#include "tables/foreign_key.h"
#include "tables/library.h"
#include "tables/object.h"
#include "tables/pending_index.h"
#include "tables/table.h"

/* A name that a statement takes in the schema of a table . */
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
							  paxos_known_table_id(first->table), together);
	}
}

List *
paxos_partition_new_names(const PaxosEffect *effect, const List *relids)
{
	List *names = NIL;
	ListCell *lc;

	foreach (lc, effect->created)
	{
		const ObjectAddress *index = lfirst(lc);
		Oid table = index->classId == RelationRelationId ? IndexGetRelation(index->objectId, true)
														 : InvalidOid;

		if (list_member_oid(relids, table) &&
			paxos_effect_dropped(effect, table, get_rel_name(index->objectId)) == NULL)
		{
			NameTaken *taken = palloc(sizeof(NameTaken));

			*taken = (NameTaken){get_rel_namespace(table), table, get_rel_name(index->objectId)};
			names = lappend(names, taken);
		}
	}
	return names;
}

/* ------------------------------------------------------------------
 * Indexes
 * ------------------------------------------------------------------
 */

char *
paxos_deparse_partition_index(Oid index)
{
	return TextDatumGetCString(OidFunctionCall1(F_PG_GET_INDEXDEF_OID, ObjectIdGetDatum(index)));
}

static List *
indexes_of(Oid relid)
{
	Relation rel = table_open(relid, NoLock);
	List *indexes = RelationGetIndexList(rel);

	table_close(rel, NoLock);
	return indexes;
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

	for (int i = 0; rel->rd_index->indisprimary && i < rel->rd_index->indnkeyatts; i++)
		paxos_partition_append(
			out,
			psprintf("ALTER TABLE %s ALTER COLUMN %s SET NOT NULL", paxos_qualified_name(relid),
					 quote_identifier(get_attname(relid, rel->rd_index->indkey.values[i], false))));
	index_close(rel, NoLock);
}

static void
deparse_one(StringInfo out, Oid index, Oid relid, bool is_target)
{
	Oid constraint = get_index_constraint(index);
	bool partitioned = get_rel_relkind(relid) == RELKIND_PARTITIONED_TABLE;

	if (!OidIsValid(constraint))
	{
		paxos_partition_append(out, paxos_deparse_partition_index(index));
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
	List *indexes = indexes_of(child);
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

static bool
is_new(const PaxosEffect *effect, Oid index)
{
	Oid top;

	if (!paxos_effect_created(effect, RelationRelationId, index, 0))
		return false;
	top = paxos_tree_top(index);
	return !paxos_effect_rebuilt(effect, IndexGetRelation(top, false), get_rel_name(top));
}

void
paxos_deparse_partition_indexes(StringInfo out, const PaxosEffect *effect, Oid target,
								const List *relids)
{
	List *attachments = NIL;
	ListCell *lc;
	ListCell *li;

	foreach (lc, relids)
	{
		foreach (li, indexes_of(lfirst_oid(lc)))
		{
			Oid index = lfirst_oid(li);
			Oid parent = paxos_tree_parent(index);

			if (OidIsValid(parent) && paxos_index_is_pending(index))
				paxos_object_is_gone(); /* it came before the partition was locked */
			if (is_new(effect, index))
				deparse_one(out, index, lfirst_oid(lc), lfirst_oid(lc) == target);
			if (OidIsValid(parent) && is_new(effect, parent))
				attachments = lappend(attachments, psprintf("ALTER INDEX %s ATTACH PARTITION %s",
															paxos_qualified_name(parent),
															paxos_qualified_name(index)));
		}
	}
	foreach (lc, attachments)
		paxos_partition_append(out, lfirst(lc));
}

/* ------------------------------------------------------------------
 * CREATE INDEX, and ALTER INDEX ... ATTACH PARTITION
 * ------------------------------------------------------------------
 */

static void
try_create_index(PaxosAlter *s, PaxosUtility *u, void *arg)
{
	IndexStmt *stmt = castNode(IndexStmt, u->pstmt->utilityStmt);
	List *below;
	List *around;
	List *suspects;
	int nest_level;

	paxos_tree_add(&s->op, s->table, true);
	below = find_all_inheritors(s->table, stmt->relation->inh ? ShareLock : AccessShareLock, NULL);
	around = paxos_tree_with_above(below);
	suspects = paxos_tree_suspects(around);
	paxos_alter_execute(s, u, stmt->relation);
	nest_level = paxos_deparse_begin();
	paxos_deparse_partition_indexes(&s->sql, s->effect, s->table, below);
	AtEOXact_GUC(true, nest_level);
	s->partition_names = paxos_partition_new_names(s->effect, below);
	paxos_tree_check(&s->op, around, suspects);
}

bool
paxos_partition_create_index(PaxosUtility *u, Oid table)
{
	PaxosAlter s;

	if (!paxos_alter_begin(&s, u, table, table, "CREATE INDEX"))
		return false;
	paxos_ddl_check_owner(table);
	s.op.owner = GetUserNameFromId(GetUserId(), false);
	s.reads_rows_of = table;
	if (!paxos_alter_try(&s, ShareLock, true, try_create_index, NULL))
		return false;
	return paxos_alter_send(&s, CMDTAG_CREATE_INDEX);
}

static void
try_attach_index(PaxosAlter *s, PaxosUtility *u, void *arg)
{
	AlterTableStmt *stmt = castNode(AlterTableStmt, u->pstmt->utilityStmt);
	PartitionCmd *p = castNode(PartitionCmd, linitial_node(AlterTableCmd, stmt->cmds)->def);
	Oid child;

	paxos_alter_execute(s, u, stmt->relation);
	child = RangeVarGetRelid(p->name, NoLock, false);
	if (paxos_tree_parent(child) != *(Oid *) arg)
		paxos_object_is_gone();
	paxos_refuse_pending_index(child);
	paxos_tree_add(&s->op, s->table, false);
	paxos_tree_add(&s->op, IndexGetRelation(child, false), false);
	appendStringInfo(&s->sql, "ALTER INDEX %s ATTACH PARTITION %s",
					 paxos_qualified_name(*(Oid *) arg), paxos_qualified_name(child));
}

/* ALTER INDEX ... ATTACH PARTITION: what pg_dump says of each. */
bool
paxos_partition_attach_index(PaxosAlter *s, Oid index)
{
	s->op.owner = GetUserNameFromId(GetUserId(), false);
	return paxos_alter_try(s, AccessShareLock, false, try_attach_index, &index) &&
		   paxos_alter_send(s, CMDTAG_ALTER_INDEX);
}
