/*
 * foreign_key.c
 *	  Foreign keys between consensus tables at the slot.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/indexing.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_trigger.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "base/version.h"
#include "command/command.h"
#include "command/ddl_option.h"
#include "ddl/apply/foreign_key.h"
#include "ddl/apply/object.h"
#include "ddl/apply/statement.h"
#include "session/yield.h"
#include "table_locks/ddl_locks.h"
#include "tables/foreign_key.h"
#include "tables/inheritance.h"
#include "tables/pending_index.h"
#include "tables/readable.h"
#include "tables/table.h"

/* Errors that the definitions of consensus tables make, and so on every node. */
static bool
of_the_tables(int sqlstate)
{
	return sqlstate == ERRCODE_UNDEFINED_COLUMN || sqlstate == ERRCODE_DATATYPE_MISMATCH ||
		   sqlstate == ERRCODE_INVALID_FOREIGN_KEY || sqlstate == ERRCODE_UNDEFINED_OBJECT ||
		   sqlstate == ERRCODE_DUPLICATE_OBJECT || sqlstate == ERRCODE_FOREIGN_KEY_VIOLATION ||
		   sqlstate == ERRCODE_UNDEFINED_FUNCTION || sqlstate == ERRCODE_INVALID_TABLE_DEFINITION;
}

/* NULL if no foreign key can use the index. */
static Bitmapset *
usable_columns(Oid index)
{
	Relation rel;
	Bitmapset *columns = NULL;

	if (!paxos_lock_for_apply(index, AccessShareLock))
		return NULL;
	rel = index_open(index, NoLock);
	if (rel->rd_index->indisvalid && rel->rd_index->indimmediate)
		columns = paxos_referable_columns(rel);
	index_close(rel, NoLock);
	return columns;
}

/* The other indexes that a foreign key could use instead of this one. */
static List *
rivals_of(Oid parent, Oid index)
{
	Relation rel = table_open(parent, NoLock);
	List *others = list_delete_oid(RelationGetIndexList(rel), index);
	Bitmapset *columns = others != NIL ? usable_columns(index) : NULL;
	List *rivals = NIL;
	ListCell *lc;

	table_close(rel, NoLock);
	foreach (lc, columns != NULL ? others : NIL)
	{
		if (bms_equal(columns, usable_columns(lfirst_oid(lc))))
			rivals = lappend_oid(rivals, lfirst_oid(lc));
	}
	return rivals;
}

/*
 * PostgreSQL takes the valid index with the lowest OID, but a snapshot does not keep the order of OIDs.  Dropping an index
 * would then have different results on the nodes.  So the equivalents of the right one are invalid while a key is created,
 * which other transactions never see.
 */
static void
add_with_named_index(AlterTableStmt *stmt, const char *sql)
{
	const Constraint *key = paxos_fkey_added(stmt);
	Relation rel = table_openrv(key->pktable, ShareRowExclusiveLock);
	Oid parent = RelationGetRelid(rel);
	List *indexes = RelationGetIndexList(rel);
	List *hidden = NIL;
	ListCell *lc;

	table_close(rel, NoLock);
	foreach (lc, key->location >= 0 && key->location < strlen(sql) ? indexes : NIL)
	{
		const char *note = paxos_fkey_index_note(lfirst_oid(lc));

		if (strncmp(sql + key->location, note, strlen(note)) == 0)
			hidden = rivals_of(parent, lfirst_oid(lc));
	}
	foreach (lc, hidden)
		paxos_index_set_valid(lfirst_oid(lc), false);
	paxos_ddl_run_statement((Node *) stmt, sql);
	foreach (lc, hidden)
		paxos_index_set_valid(lfirst_oid(lc), true);
}

/* ---- ALTER COLUMN ... TYPE ---- */

/* A key that the statement creates again, and that has a choice of indexes. */
typedef struct Choice
{
	Oid table;
	char *key;
	char *index; /* that it has used so far */
	bool rebuilds_index;
} Choice;

/* The operator classes of the key columns, in the order of the table's columns. */
static List *
classes_of(Oid index)
{
	Relation rel = index_open(index, NoLock);
	Bitmapset *columns = paxos_referable_columns(rel);
	List *classes = NIL;

	for (int column = -1; (column = bms_next_member(columns, column)) >= 0;)
	{
		for (int i = 0; i < rel->rd_index->indnkeyatts; i++)
		{
			if (rel->rd_index->indkey.values[i] == column)
				classes = lappend_oid(classes, get_index_column_opclass(index, i + 1));
		}
	}
	index_close(rel, NoLock);
	return classes;
}

/* The index decides which operators the key uses, and so whether it can be created.  That must not differ between nodes. */
static List *
add_choice(List *choices, const FormData_pg_constraint *key, bool rebuilds_index)
{
	Choice choice = {key->conrelid, pstrdup(NameStr(key->conname)), get_rel_name(key->conindid),
					 rebuilds_index};
	List *rivals = paxos_lock_for_apply(key->confrelid, ShareRowExclusiveLock)
					   ? rivals_of(key->confrelid, key->conindid)
					   : NIL;
	ListCell *lc;

	foreach (lc, rivals)
	{
		if (!equal(classes_of(key->conindid), classes_of(lfirst_oid(lc))))
			ereport(
				ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("cannot alter type of a column used in foreign key \"%s\"", choice.key),
				 errdetail(
					 "The referenced columns have unique indexes with different operator classes."),
				 errhint("Drop the key first, and add it afterwards."), paxos_err_decided()));
	}
	return rivals != NIL ? lappend(choices, memcpy(palloc(sizeof(choice)), &choice, sizeof(choice)))
						 : choices;
}

static List *
choices_of(const AlterTableStmt *stmt, Oid table, bool referenced)
{
	List *choices = NIL;
	ListCell *lc;
	ListCell *lt;
	ListCell *lk;

	foreach (lc, stmt->cmds)
	{
		const AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		foreach (lt, PaxosRebuildsColumn(cmd) ? find_all_inheritors(table, NoLock, NULL) : NIL)
		{
			Oid relid = lfirst_oid(lt);

			foreach (lk, paxos_fkey_with_column(relid, get_attnum(relid, cmd->name), !referenced))
			{
				Form_pg_constraint key = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lk));

				if (!OidIsValid(key->conparentid))
					choices = add_choice(choices, key, referenced);
			}
		}
	}
	return choices;
}

/* As in PostgreSQL, the indexes of constraints are rebuilt first.  Then comes the former index, then the order of names. */
static char *
rank_of(const Choice *choice, Oid index)
{
	char *name = get_rel_name(index);

	return psprintf("%d%d%s", choice->rebuilds_index && !OidIsValid(get_index_constraint(index)),
					strcmp(name, choice->index) != 0, name);
}

static void
bind_triggers(Oid key, Oid index)
{
	ListCell *lc;

	foreach (lc, paxos_scan_oid(TriggerRelationId, TriggerConstraintIndexId,
								Anum_pg_trigger_tgconstraint, key))
		(void) paxos_object_set(TriggerRelationId, ((Form_pg_trigger) lfirst_form(lc))->oid,
								Anum_pg_trigger_tgconstrindid, ObjectIdGetDatum(index), false);
}

/* Makes the key use an equivalent index.  The keys that are derived from it for partitions follow. */
static void
bind_key(HeapTuple tuple, Oid index)
{
	Form_pg_constraint key = (Form_pg_constraint) GETSTRUCT(tuple);
	Relation catalog = table_open(ConstraintRelationId, RowExclusiveLock);
	ListCell *lt;
	ListCell *lk;

	check_stack_depth();
	(void) changeDependencyFor(ConstraintRelationId, key->oid, RelationRelationId, key->conindid,
							   index);
	key->conindid = index;
	CatalogTupleUpdate(catalog, &tuple->t_self, tuple);
	table_close(catalog, RowExclusiveLock);
	bind_triggers(key->oid, index);
	foreach (lt, lcons_oid(index, find_inheritance_children(index, NoLock)))
	{
		foreach (lk, paxos_fkey_at(IndexGetRelation(lfirst_oid(lt), false), false))
		{
			if (((Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lk)))->conparentid == key->oid)
				bind_key(lfirst(lk), lfirst_oid(lt));
		}
	}
}

static void
choose_index(const Choice *choice)
{
	Oid parent;
	HeapTuple tuple = SearchSysCacheCopy1(
		CONSTROID, ObjectIdGetDatum(paxos_fkey_named(choice->table, choice->key, &parent)));
	Oid current;
	Oid best;
	ListCell *lc;

	if (tuple == NULL) /* the statement has dropped it */
		return;
	best = current = ((Form_pg_constraint) GETSTRUCT(tuple))->conindid;
	foreach (lc, rivals_of(parent, current))
	{
		if (strcmp(rank_of(choice, lfirst_oid(lc)), rank_of(choice, best)) < 0 &&
			equal(classes_of(lfirst_oid(lc)), classes_of(current)))
			best = lfirst_oid(lc);
	}
	if (best != current)
		bind_key(tuple, best);
	CommandCounterIncrement();
}

/* A key whose columns are converted at both ends is listed twice, and the later entry prevails. */
List *
paxos_fkey_remember_indexes(const Node *stmt, Oid table)
{
	if (!IsA(stmt, AlterTableStmt) || paxos_version_of_statement() < PAXOS_VERSION_1_2)
		return NIL;
	return list_concat(choices_of((const AlterTableStmt *) stmt, table, false),
					   choices_of((const AlterTableStmt *) stmt, table, true));
}

/*
 * PostgreSQL's choice is corrected afterwards.  The other indexes cannot be made invalid for the statement, because it may
 * rebuild them, or mark them again for CLUSTER.
 */
void
paxos_fkey_choose_indexes(const List *remembered)
{
	ListCell *lc;

	foreach (lc, remembered)
		choose_index(lfirst(lc));
}

/* ---- statements about keys ---- */

/* Adds or enforces a key, which validates it.  By the names that the tables have here. */
static void
establish_key(const PaxosDdlOp *op, AlterTableStmt *stmt, Oid table, Oid parent)
{
	bool adds = paxos_adds_foreign_key((Node *) stmt);

	/* The result of a command is filtered by the session that receives it (ddl/origin/retry.c). */
	bool hides_key = !paxos_applying && !paxos_role_reads_table(table, paxos_issuer());
	ListCell *lc;

	for_each_from(lc, paxos_with_partitions(parent), 1)(void)
		paxos_lock_for_apply(lfirst_oid(lc), ShareRowExclusiveLock);
	stmt->relation = paxos_range_var(table);
	if (adds)
		paxos_fkey_added(stmt)->pktable = paxos_range_var(parent);
	PG_TRY();
	{
		if (adds)
			add_with_named_index(stmt, op->sql);
		else
			paxos_ddl_run_statement((Node *) stmt, op->sql);
	}
	PG_CATCH();
	{
		if (of_the_tables(geterrcode()))
			(void) paxos_err_decided();
		if (hides_key && geterrcode() == ERRCODE_FOREIGN_KEY_VIOLATION)
			(void) errdetail("The key is shown only to roles that may read the table.");
		PG_RE_THROW();
	}
	PG_END_TRY();
	CacheInvalidateRelcacheByRelid(table);
	CacheInvalidateRelcacheByRelid(parent);
}

bool
paxos_adds_foreign_key(Node *stmt)
{
	AlterTableCmd *cmd;

	if (!IsA(stmt, AlterTableStmt) || list_length(((AlterTableStmt *) stmt)->cmds) != 1)
		return false;
	cmd = linitial_node(AlterTableCmd, ((AlterTableStmt *) stmt)->cmds);
	return cmd->subtype == AT_AddConstraint &&
		   castNode(Constraint, cmd->def)->contype == CONSTR_FOREIGN;
}

bool
paxos_fkey_apply_clause(const PaxosDdlOp *op, Node *stmt)
{
	AlterTableStmt *alter = (AlterTableStmt *) stmt;
	Oid table;

	if (!paxos_adds_foreign_key(stmt))
		return false;

	/* A superuser adds the key, and the issuer need not own the command's other tables. */
	table = paxos_alter_table_named(op, alter->relation, InvalidOid);
	if (table != paxos_table_relid(op->table_ids[0]))
		paxos_ddl_name_differs("relation", quote_qualified_identifier(alter->relation->schemaname,
																	  alter->relation->relname));
	establish_key(op, alter, table,
				  paxos_alter_table_named(op, paxos_fkey_added(alter)->pktable, InvalidOid));
	return true;
}

bool
paxos_fkey_restore(Node *stmt, const char *sql)
{
	if (!paxos_adds_foreign_key(stmt))
		return false;
	paxos_fkey_added((AlterTableStmt *) stmt)->skip_validation = true;
	add_with_named_index((AlterTableStmt *) stmt, sql);
	return true;
}

/* Nobody can change the columns of our own tables. */
char *
paxos_fkey_parents_altered(const PaxosDdlOp *op)
{
	StringInfoData numbers;

	initStringInfo(&numbers);
	for (int i = 0; i < op->n_tables; i++)
	{
		int64 id = op->table_ids[i];
		int64 altered = id == 0 || PaxosTableIsOwn(id) ? 0 : paxos_table_altered(id);

		appendStringInfo(&numbers, INT64_FORMAT ",", altered);
	}
	return numbers.data;
}

/* PaxosDdlOp.altered would do the same, but would also lock the parents exclusively, and count as a change of them. */
bool
paxos_fkey_parents_unaltered(const PaxosDdlOp *op)
{
	const char *checked = paxos_ddl_option(op, PAXOS_OPTION_PARENTS_ALTERED);

	return checked == NULL || strcmp(checked, paxos_fkey_parents_altered(op)) == 0;
}

void
paxos_fkey_require_parents_unaltered(const PaxosDdlOp *op)
{
	if (!paxos_fkey_parents_unaltered(op))
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("the table was altered concurrently"),
						errhint("The statement might succeed if retried."), paxos_err_decided()));
}

void
paxos_fkey_apply(const PaxosDdlOp *op, List *statements, Oid relid)
{
	ListCell *lc;
	int n = 0;

	foreach (lc, statements)
	{
		AlterTableStmt *stmt = castNode(AlterTableStmt, lfirst_node(RawStmt, lc)->stmt);
		Oid parent = relid;

		if (n >= op->n_tables)
			elog(ERROR, "a foreign key refers to no table");
		if (op->table_ids[n] != 0)
			parent = paxos_ddl_lock_table(op->table_ids[n], ShareRowExclusiveLock);
		n++;
		if (!OidIsValid(parent))
			ereport(ERROR, (errcode(ERRCODE_UNDEFINED_TABLE),
							errmsg("relation \"%s\" does not exist",
								   paxos_fkey_added(stmt)->pktable->relname),
							paxos_err_decided()));

		/* A step of a transaction can have waited for that lock since the origin last looked. */
		if (!paxos_applying)
			paxos_fkey_require_parents_unaltered(op);

		/* The table is empty.  The query that validates it would look up its operators again, with this node's casts. */
		paxos_fkey_added(stmt)->skip_validation = true;
		establish_key(op, stmt, relid, parent);
	}
}

/* Both tables are locked first, the one referred to second. */
void
paxos_fkey_apply_alter(const PaxosDdlOp *op)
{
	AlterTableStmt *stmt = (AlterTableStmt *) paxos_ddl_parse_one(op->sql, T_AlterTableStmt);
	AlterTableCmd *cmd = linitial_node(AlterTableCmd, stmt->cmds);
	bool drop = cmd->subtype == AT_DropConstraint;
	const char *name;
	Oid tables[2] = {InvalidOid, InvalidOid};
	Oid key;
	Oid parent;
	ObjectAddress object;

	for (int i = 0; i < op->n_tables; i++)
	{
		Oid relid = paxos_ddl_lock_table(op->table_ids[i], paxos_ddl_lock_mode(op, i));

		if (i < lengthof(tables)) /* their partitions follow */
			tables[i] = relid;
	}
	if (!OidIsValid(tables[0]) || (!OidIsValid(tables[1]) && !drop))
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_TABLE),
						errmsg("table \"%s\" or what it refers to does not exist",
							   stmt->relation->relname),
						paxos_err_decided()));
	if (cmd->subtype == AT_AddConstraint)
	{
		establish_key(op, stmt, tables[0], tables[1]);
		return;
	}
	name = drop ? cmd->name : ((PaxosAlterConstraint *) cmd->def)->conname;
	key = paxos_fkey_named(tables[0], name, &parent);
	if (OidIsValid(key) && parent != tables[1])
		key = InvalidOid; /* another one of that name */
	if (!OidIsValid(key))
	{
		if (cmd->missing_ok)
			return;
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_OBJECT),
						errmsg("constraint \"%s\" of relation \"%s\" does not exist", name,
							   get_rel_name(tables[0])),
						paxos_err_decided()));
	}
	if (PaxosEnforces(cmd))
	{
		establish_key(op, stmt, tables[0], tables[1]);
		return;
	}
	if (!drop)
	{
		stmt->relation = paxos_range_var(tables[0]);
		paxos_ddl_run_statement((Node *) stmt, op->sql);
		return;
	}
	ObjectAddressSet(object, ConstraintRelationId, key);
	performDeletion(&object, DROP_RESTRICT, PERFORM_DELETION_QUIETLY);
	CommandCounterIncrement();
	CacheInvalidateRelcacheByRelid(tables[0]);
	CacheInvalidateRelcacheByRelid(tables[1]);
}

void
paxos_fkey_check_drop(const Oid *relids, int n, bool at_slot)
{
	for (int i = 0; i < n; i++)
	{
		ListCell *lc;

		if (!OidIsValid(relids[i]))
			continue;
		foreach (lc, paxos_fkey_at(relids[i], false))
		{
			Form_pg_constraint con = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));
			bool goes = false;

			for (int j = 0; j < n; j++)
				goes = goes || relids[j] == con->conrelid;
			if (!goes)
				ereport(ERROR, (errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
								errmsg("cannot drop table %s because other objects depend on it",
									   get_rel_name(relids[i])),
								errdetail("constraint %s on table %s depends on table %s",
										  NameStr(con->conname), get_rel_name(con->conrelid),
										  get_rel_name(relids[i])),
								errhint("Use DROP ... CASCADE to drop the dependent objects too."),
								at_slot ? paxos_err_decided() : 0));
		}
	}
}

void
paxos_fkey_check_drop_index(Oid table, Oid index, bool at_slot)
{
	ListCell *lc;

	foreach (lc, paxos_fkey_at(table, false))
	{
		Form_pg_constraint con = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));

		if (con->conindid == index)
			ereport(ERROR, (errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
							errmsg("cannot drop index %s because other objects depend on it",
								   get_rel_name(index)),
							errdetail("constraint %s on table %s depends on index %s",
									  NameStr(con->conname), get_rel_name(con->conrelid),
									  get_rel_name(index)),
							at_slot ? paxos_err_decided() : 0));
	}
}
