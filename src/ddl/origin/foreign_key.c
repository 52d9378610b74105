/*
 * foreign_key.c
 *	  Foreign keys between consensus tables: in the statements that make and drop
 *	  tables, where they are issued and at their slot.
 *
 * What keeps them is not here.  PostgreSQL's own triggers fire where a statement
 * runs: the check of a new child locks its parent FOR KEY SHARE, what a parent's
 * DELETE does to its children (CASCADE, SET NULL ...) is captured like every change,
 * and deferred checks are made before the transaction is proposed.  Between nodes the
 * verdict does the rest: the lock on the parent and the parent's end are keys that
 * do not go together (replicated/window.c), so of a child inserted here and its parent
 * deleted there one is lost.  The learner, which applies what was certified, neither runs
 * the actions again, for their effects are in the set, nor checks: what it would find
 * was decided.  And as these triggers are about other rows than its own, no keyed operation is
 * possible on either of the tables (ddl/origin/trigger.c).
 *
 * A foreign key refers to a consensus table: a row of a local table would
 * be there on one node and not on others.  For the same reason none of a local table may refer
 * to a consensus table (hooks/guard.c).
 *
 * CREATE TABLE is tried with empty copies in the place of the tables it refers to: trying it
 * with these would lock them against the learner.  It goes through the log as
 * CREATE TABLE without foreign keys and an ALTER TABLE ... ADD CONSTRAINT for each; its
 * table_ids are the tables referred to, in the same order (0: the table itself), which
 * are found by their numbers at the slot.  There it is not the owner who adds them: whether he may
 * refer to the table was asked where the statement was issued.
 *
 * ALTER TABLE ... ADD FOREIGN KEY and DROP CONSTRAINT go alike, if that is all they do; the rows
 * are looked at where it is carried out.  Beside other clauses, or in that of a new column, a key is
 * tried with these (ddl/origin/alter.c), and travels behind them in one command
 * (PAXOS_DDL_ALTER_KEYS): all or nothing.
 *
 * In a snapshot they come when all tables are in their places.  They are not validated there, because a superuser can
 * store rows that violate them: with session_replication_role = replica, or after DISABLE TRIGGER ALL.
 *
 * PostgreSQL itself carries a key down to the partitions of both tables, on each node.  The command lists them all.
 *
 * State: a counter for the names of copies.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/sysattr.h"
#include "access/table.h"
#include "access/transam.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "commands/tablecmds.h"
#include "miscadmin.h"
#include "parser/parse_coerce.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/utility.h"
#include "command/command.h"
#include "command/ddl_option.h"
#include "ddl/apply/alter.h"
#include "ddl/apply/foreign_key.h"
#include "ddl/apply/statement.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/query.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/foreign_key.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/statement.h"
#include "ddl/origin/transaction.h"
#include "ddl/trial/copy.h"
#include "ddl/trial/scratch_name.h"
#include "ddl/trial/scratch_storage.h"
#include "ddl/trial/trial.h"
#include "extensions/catalog.h"
#include "indexes/library.h"
#include "leases/session_key.h"
#include "tables/constraint.h"
#include "tables/foreign_key.h"
#include "tables/inheritance.h"
#include "tables/table.h"

/* A table referred to, and the empty copy that a trial refers to instead. */
typedef struct Parent
{
	Oid relid;
	Oid copy;
} Parent;

/* ------------------------------------------------------------------
 * Where a statement is issued
 * ------------------------------------------------------------------
 */

/* The columns of its primary key, which are meant where none are named. */
static List *
key_columns(Oid parent)
{
	Relation rel = table_open(parent, NoLock);
	Bitmapset *columns = RelationGetIndexAttrBitmap(rel, INDEX_ATTR_BITMAP_PRIMARY_KEY);
	List *names = NIL;
	int i = -1;

	while ((i = bms_next_member(columns, i)) >= 0)
		names = lappend(
			names, makeString(get_attname(parent, i + FirstLowInvalidHeapAttributeNumber, false)));
	table_close(rel, NoLock);
	return names;
}

/* On the whole table, or on every column referred to. */
static void
check_privilege(Oid parent, const Constraint *c)
{
	AclResult allowed = pg_class_aclcheck(parent, GetUserId(), ACL_REFERENCES);
	ListCell *lc;

	if (allowed == ACLCHECK_OK)
		return;
	foreach (lc, c->pk_attrs != NIL ? c->pk_attrs : key_columns(parent))
	{
		AttrNumber attnum = get_attnum(parent, strVal(lfirst(lc)));

		allowed = attnum == InvalidAttrNumber
					  ? ACLCHECK_OK /* said when it is tried */
					  : pg_attribute_aclcheck(parent, attnum, GetUserId(), ACL_REFERENCES);
		if (allowed != ACLCHECK_OK)
			break;
	}
	if (allowed != ACLCHECK_OK)
		aclcheck_error(allowed, OBJECT_TABLE, get_rel_name(parent));
}

/*
 * Rows that go with a session.  The end of one changes other columns than the id, and its row is
 * deleted some time later: neither may depend on who refers to it.
 */
static void
check_session_key(const Constraint *c)
{
	if (list_length(c->pk_attrs) > 1 ||
		(c->pk_attrs != NIL && strcmp(strVal(linitial(c->pk_attrs)), "id") != 0))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("a foreign key can refer to column \"id\" of paxos.session only")));
	if (c->fk_del_action != FKCONSTR_ACTION_CASCADE && c->fk_del_action != FKCONSTR_ACTION_SETNULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("a foreign key to paxos.session cannot keep a session that has ended"),
				 errhint("Add ON DELETE CASCADE or ON DELETE SET NULL.")));
}

/* The table that a foreign key refers to: a consensus table, locked ACCESS SHARE. */
static Oid
parent_of(const Constraint *c)
{
	Oid parent = RangeVarGetRelid(c->pktable, AccessShareLock, false);

	if (!paxos_is_consensus_table(parent))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("a foreign key of a consensus table cannot refer to \"%s\"",
							   c->pktable->relname),
						errdetail("That table is a local table.")));
	if (paxos_known_table_id(parent) == PAXOS_SESSION_TABLE_ID)
		check_session_key(c);
	else
		paxos_ddl_refuse_own(parent, "a foreign key");
	check_privilege(parent, c);
	return parent;
}

List *
paxos_fkey_leave_out(List *constraints)
{
	List *others = NIL;
	bool foreign = false; /* DEFERRABLE and the like stand behind what they belong to */
	ListCell *lc;

	foreach (lc, constraints)
	{
		Constraint *c = lfirst_node(Constraint, lc);

		if (c->contype < CONSTR_ATTR_DEFERRABLE)
			foreign = c->contype == CONSTR_FOREIGN;
		if (!foreign)
			others = lappend(others, c);
	}
	return others;
}

/* Will the name mean the table that is being created? */
static bool
is_self(const RangeVar *pktable, const RangeVar *table, const char *schema)
{
	Oid own = get_namespace_oid(schema, false);
	ListCell *lc;

	if (strcmp(pktable->relname, table->relname) != 0)
		return false;
	if (pktable->schemaname != NULL)
		return strcmp(pktable->schemaname, schema) == 0;
	foreach (lc, fetch_search_path(true))
	{
		if (lfirst_oid(lc) == own)
			return true;
		if (OidIsValid(get_relname_relid(table->relname, lfirst_oid(lc))))
			return false;
	}
	return false;
}

/*
 * An empty copy in a schema of its own, by the table's own name, for messages.  That one may
 * refer to the table has been looked at.
 */
static Oid
empty_copy(Oid relid, bool referenced)
{
	static uint32 n_copies = 0;
	char *schema = psprintf("%s_%u", paxos_scratch_name("referred"), n_copies++);
	/* A member's trial runs as the owner of its table.  A superuser's must show what that owner lacks. */
	const char *who =
		superuser() ? quote_identifier(GetUserNameFromId(GetUserId(), false)) : "PUBLIC";
	Oid copy = paxos_copy_for_key(relid, schema, referenced);
	Oid user;
	int security;

	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, security | SECURITY_LOCAL_USERID_CHANGE);
	paxos_ddl_run_unseen(psprintf("GRANT USAGE ON SCHEMA %s TO %s", schema, who));
	paxos_ddl_run_unseen(psprintf("GRANT REFERENCES ON %s TO %s", paxos_qualified_name(copy), who));
	SetUserIdAndSecContext(user, security);
	CommandCounterIncrement();
	return copy;
}

static List *
divert(List *parents, Constraint *c, const RangeVar *table, const char *schema)
{
	Parent *p;
	ListCell *lc;

	if (c->contype != CONSTR_FOREIGN)
		return parents;
	if (is_self(c->pktable, table, schema))
	{
		c->pktable->schemaname = pstrdup(schema); /* the search path is not consulted again */
		return parents;
	}
	p = palloc0(sizeof(Parent));
	p->relid = parent_of(c);
	foreach (lc, parents)
	{
		Parent *known = lfirst(lc);

		/* twice the same: one copy */
		if (known->relid == p->relid)
		{
			c->pktable = paxos_range_var(known->copy);
			return parents;
		}
	}
	p->copy = empty_copy(p->relid, true);
	c->pktable = paxos_range_var(p->copy);
	return lappend(parents, p);
}

List *
paxos_fkey_divert(CreateStmt *stmt, const char *schema)
{
	List *parents = NIL;
	ListCell *lc;
	ListCell *lk;

	foreach (lc, stmt->tableElts)
	{
		Node *element = lfirst(lc);

		if (IsA(element, Constraint))
			parents = divert(parents, (Constraint *) element, stmt->relation, schema);
		else if (IsA(element, ColumnDef))
		{
			foreach (lk, ((ColumnDef *) element)->constraints)
				parents = divert(parents, lfirst_node(Constraint, lk), stmt->relation, schema);
		}
	}
	return parents;
}

static void
refuse_not_null(const char *table, const char *column)
{
	ereport(ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("column \"%s\" of table \"%s\" cannot become null when its session ends",
					column, table),
			 errdetail("It refers to paxos.session with ON DELETE SET NULL, and is NOT NULL."),
			 errhint("Use ON DELETE CASCADE, or let the column be null.")));
}

/* The column by which rows of the table refer to a session and become null; or 0. */
static AttrNumber
nulled_by_session(HeapTuple key, Oid parent)
{
	AttrNumber columns[2][INDEX_MAX_KEYS];
	int n;

	if (((Form_pg_constraint) GETSTRUCT(key))->confdeltype != FKCONSTR_ACTION_SETNULL ||
		paxos_table_id(parent) != PAXOS_SESSION_TABLE_ID)
		return 0;
	DeconstructFkConstraintRow(key, &n, columns[0], columns[1], NULL, NULL, NULL, NULL, NULL);
	return columns[0][0];
}

/* SET NOT NULL, of a column that is there. */
static void
check_not_null(Oid table, const char *column)
{
	ListCell *lc;

	foreach (lc, paxos_fkey_at(table, true))
	{
		HeapTuple key = lfirst(lc);
		AttrNumber nulled =
			nulled_by_session(key, ((Form_pg_constraint) GETSTRUCT(key))->confrelid);

		if (nulled != 0 && strcmp(get_attname(table, nulled, false), column) == 0)
			refuse_not_null(get_rel_name(table), column);
	}
}

/* Only a superuser can define casts between such types. */
static bool
is_system_type(Oid type)
{
	return type < FirstNormalObjectId || paxos_extension_trusted(TypeRelationId, type);
}

/* The base type that a column of 'table' has in 'copy'. */
static Oid
type_in(Oid copy, Oid table, AttrNumber column)
{
	return getBaseType(get_atttype(copy, get_attnum(copy, get_attname(table, column, false))));
}

static bool
is_session_table(Oid table)
{
	return paxos_table_id(table) == PAXOS_SESSION_TABLE_ID;
}

/*
 * A cast between the columns would run as a superuser when the learner validates the key, and as the owner of
 * the referenced table whenever a row is checked.  The owner of a type can replace its casts at any time, and they
 * exist on one node only.  So this looks at the types, and not at the cast.
 *
 * The types are those of 'child' and 'parent', which are the key's tables or copies of them.
 */
static void
check_types(HeapTuple key, Oid child, Oid parent, bool to_session)
{
	Form_pg_constraint con = (Form_pg_constraint) GETSTRUCT(key);
	AttrNumber columns[2][INDEX_MAX_KEYS];
	int n;

	DeconstructFkConstraintRow(key, &n, columns[0], columns[1], NULL, NULL, NULL, NULL, NULL);
	for (int i = 0; i < n; i++)
	{
		Oid from = type_in(child, con->conrelid, columns[0][i]);
		Oid to = type_in(parent, con->confrelid, columns[1][i]);
		bool has_cast;

		if (to_session ? paxos_is_session_type(from)
					   : from == to || (is_system_type(from) && is_system_type(to)))
			continue;
		has_cast = can_coerce_type(1, &from, &to, COERCION_IMPLICIT);
		ereport(ERROR,
				(errcode(has_cast ? ERRCODE_FEATURE_NOT_SUPPORTED : ERRCODE_DATATYPE_MISMATCH),
				 has_cast ? errmsg("foreign key constraint \"%s\" cannot use a user-defined cast",
								   NameStr(con->conname))
						  : errmsg("foreign key constraint \"%s\" cannot be implemented",
								   NameStr(con->conname)),
				 errdetail("Column \"%s\" is of type %s, and the referenced column of type %s.",
						   get_attname(con->conrelid, columns[0][i], false), format_type_be(from),
						   format_type_be(to)),
				 errhint("Give both columns the same type.")));
	}
}

static void
check_partitioned(Oid table, Oid parent)
{
	bool is_partitioned = get_rel_relkind(table) == RELKIND_PARTITIONED_TABLE;

	/* The rows of an ended session are looked for without the planner (leases/session_key.c). */
	if (is_partitioned && is_session_table(parent))
		paxos_ddl_not_supported("a foreign key from a partitioned table to paxos.session",
								"Add it to the partitions.");
	if (!is_partitioned && get_rel_relkind(parent) != RELKIND_PARTITIONED_TABLE)
		return;

	/* The trial has had no partitions.  What they make fail must do so on the origin. */
	paxos_ddl_in_transaction = true;
}

/* As tried, with all the statement's other clauses. */
static void
check_tried_key(HeapTuple key, Oid parent)
{
	Oid tried = ((Form_pg_constraint) GETSTRUCT(key))->conrelid;
	AttrNumber nulled = nulled_by_session(key, parent);
	Relation rel;

	check_partitioned(tried, parent);
	check_types(key, tried, ((Form_pg_constraint) GETSTRUCT(key))->confrelid,
				is_session_table(parent));
	if (nulled == 0)
		return;
	rel = table_open(tried, NoLock);
	if (TupleDescAttr(RelationGetDescr(rel), nulled - 1)->attnotnull)
		refuse_not_null(RelationGetRelationName(rel),
						NameStr(TupleDescAttr(RelationGetDescr(rel), nulled - 1)->attname));
	table_close(rel, NoLock);
}

/* The statement that adds it; with another table in the place of the copy. */
static char *
deparse_key(Oid relid, Form_pg_constraint con, Oid parent)
{
	char *definition = TextDatumGetCString(
		OidFunctionCall1(F_PG_GET_CONSTRAINTDEF_OID, ObjectIdGetDatum(con->oid)));
	char *sql = psprintf("ALTER TABLE %s ADD %s %s %s", paxos_qualified_name(relid),
						 paxos_fkey_index_note(con->conindid),
						 quote_identifier(NameStr(con->conname)), definition);
	RangeVar *at;
	char *copy;

	if (parent == con->confrelid)
		return sql;
	at = paxos_fkey_added((AlterTableStmt *) paxos_ddl_parse_one(sql, T_AlterTableStmt))->pktable;
	copy = quote_qualified_identifier(at->schemaname, at->relname);
	if (strncmp(sql + at->location, copy, strlen(copy)) != 0)
		elog(ERROR, "unexpected foreign key \"%s\"", sql);
	return psprintf("%.*s%s%s", at->location, sql, paxos_qualified_name(parent),
					sql + at->location + strlen(copy));
}

void
paxos_deparse_fkeys(PaxosDdlOp *op, Oid relid, List *parents)
{
	List *keys = paxos_fkey_at(relid, true);
	ListCell *lc;
	ListCell *lp;
	StringInfoData out;

	initStringInfo(&out);
	appendStringInfoString(&out, op->sql);
	op->table_ids = palloc(sizeof(int64) * Max(list_length(keys), 1));
	foreach (lc, keys)
	{
		Form_pg_constraint con = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));
		Oid parent = con->confrelid;

		foreach (lp, parents)
		{
			if (((Parent *) lfirst(lp))->copy == parent)
				parent = ((Parent *) lfirst(lp))->relid;
		}
		check_tried_key(lfirst(lc), parent);
		appendStringInfo(&out, "; %s", deparse_key(relid, con, parent));
		op->table_ids[op->n_tables++] = parent == relid ? 0 : paxos_known_table_id(parent);
	}
	op->sql = out.data;
	if (parents != NIL)
		paxos_ddl_add_option(op, PAXOS_OPTION_PARENTS_ALTERED, paxos_fkey_parents_altered(op));

	/* What is left of the trial is looked through for what is this node's own. */
	foreach (lp, parents)
	{
		ObjectAddress copy;

		ObjectAddressSet(copy, RelationRelationId, ((Parent *) lfirst(lp))->copy);
		performDeletion(&copy, DROP_CASCADE, PERFORM_DELETION_QUIETLY | PERFORM_DELETION_INTERNAL);
	}
}

/* ---- ALTER TABLE ---- */

/* The name PostgreSQL would choose, after it has executed the clauses DROP CONSTRAINT.  'others' are String nodes. */
static char *
choose_name(const AlterTableStmt *stmt, Oid table, const Constraint *c, const List *others)
{
	StringInfoData columns;
	ListCell *lc;

	initStringInfo(&columns);
	foreach (lc, c->fk_attrs)
	{
		if (columns.len >= NAMEDATALEN)
			break;
		appendStringInfo(&columns, "%s%s", columns.len > 0 ? "_" : "", strVal(lfirst(lc)));
	}
	for (int pass = 0;; pass++)
	{
		char *name = makeObjectName(paxos_relation_name(table), columns.data,
									pass == 0 ? "fkey" : psprintf("fkey%d", pass));

		if (!list_member(others, makeString(name)) &&
			(!ConstraintNameExists(name, get_rel_namespace(table)) ||
			 paxos_drops_constraint(stmt->cmds, name)))
			return name;
	}
}

static void
check_table(Oid table)
{
	LockRelationOid(table, AccessShareLock);
	if (!PaxosOwnsRelation(table, GetUserId()))
		aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_TABLE, get_rel_name(table));
	paxos_ddl_refuse_own(table, "a foreign key");
}

static void
add_partitions(PaxosDdlOp *op, Oid table)
{
	uint8 flags = op->flags;

	paxos_tree_add(op, table, get_rel_relkind(table) == RELKIND_PARTITIONED_TABLE);
	op->flags = flags; /* its statements know their tables as before */
}

static void
begin_key_command(PaxosDdlOp *op, Oid table, Oid parent)
{
	op->kind = PAXOS_DDL_FOREIGN_KEY;
	op->schema = paxos_schema_of(table);
	op->owner = GetUserNameFromId(GetUserId(), false);
	op->n_tables = 2;
	op->table_ids = palloc_array(int64, 2);
	op->table_ids[0] = paxos_known_table_id(table);
	op->table_ids[1] = paxos_known_table_id(parent);

	/* The definitions that are checked must be those at the slot. */
	op->altered = palloc_array(int64, op->n_tables);
	for (int i = 0; i < op->n_tables; i++)
		op->altered[i] = paxos_table_altered(op->table_ids[i]);
	add_partitions(op, table);
	add_partitions(op, parent);
}

/* Tried on empty copies of both tables; the rows are looked at where it is carried out. */
static bool
add_key(PaxosUtility *u, AlterTableStmt *stmt, Oid table)
{
	AlterTableStmt *copy = copyObject(stmt);
	Constraint *c = paxos_fkey_added(copy);
	PaxosDdlOp op = {0};
	PaxosUtility trial_u = *u;
	Oid parent;

	paxos_ddl_begin_statement(u, "ALTER TABLE of a consensus table");
	check_table(table);
	parent = parent_of(c);
	begin_key_command(&op, table, parent);

	if (c->conname == NULL)
		c->conname = choose_name(stmt, table, c, NIL);
	else if (paxos_constraint_name_is_taken(table, c->conname))
		ereport(ERROR, (errcode(ERRCODE_DUPLICATE_OBJECT),
						errmsg("constraint \"%s\" for relation \"%s\" already exists", c->conname,
							   get_rel_name(table))));

	(void) paxos_utility_copy(&trial_u);
	trial_u.pstmt->utilityStmt = (Node *) copy;
	PAXOS_TRIAL();
	{
		Oid child;
		Oid other;
		List *keys;
		int nest_level;

		paxos_scratch_storage_begin((Node *) stmt);
		child = other = empty_copy(table, parent == table);
		copy->relation = paxos_range_var(child);
		copy->relation->inh = stmt->relation->inh;
		if (parent != table)
			other = empty_copy(parent, true);
		c->pktable = paxos_range_var(other);
		paxos_utility_next(&trial_u);
		CommandCounterIncrement();
		keys = paxos_fkey_at(child, true);
		if (list_length(keys) != 1)
			elog(ERROR, "the foreign key was not made");
		check_tried_key(linitial(keys), parent);
		nest_level = paxos_deparse_begin();
		op.sql =
			deparse_key(table, (Form_pg_constraint) GETSTRUCT((HeapTuple) linitial(keys)), parent);
		AtEOXact_GUC(true, nest_level);
	}
	PAXOS_END_TRIAL();
	UnlockRelationOid(parent, AccessShareLock);
	UnlockRelationOid(table, AccessShareLock);
	if (u->qc)
		SetQueryCompletion(u->qc, CMDTAG_ALTER_TABLE, 0);
	return paxos_ddl_submit(&op);
}

/* ---- ALTER TABLE that does other things as well ---- */

static bool
is_foreign(const Constraint *c)
{
	return c->contype == CONSTR_FOREIGN;
}

bool
paxos_fkey_among(AlterTableStmt *stmt)
{
	ListCell *lc;
	ListCell *lk;

	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (cmd->subtype == AT_AddConstraint && is_foreign(castNode(Constraint, cmd->def)))
			return true;
		foreach (lk,
				 cmd->subtype == AT_AddColumn ? castNode(ColumnDef, cmd->def)->constraints : NIL)
		{
			if (is_foreign(lfirst_node(Constraint, lk)))
				return true;
		}
	}
	return false;
}

/* Its name is chosen beside the table, for the copy stands elsewhere. */
static List *
divert_clause(List *parents, const AlterTableStmt *stmt, Constraint *c, const char *column,
			  Oid table, Oid copy, List **names)
{
	Parent *p;
	ListCell *lc;

	if (!is_foreign(c))
		return parents;
	if (c->conname == NULL)
	{
		List *attrs = c->fk_attrs;

		if (column != NULL)
			c->fk_attrs = list_make1(makeString(pstrdup(column)));
		c->conname = choose_name(stmt, table, c, *names);
		c->fk_attrs = attrs;
	}
	*names = lappend(*names, makeString(c->conname));
	p = palloc0(sizeof(Parent));
	p->relid = parent_of(c);
	p->copy = p->relid == table ? copy : InvalidOid;
	foreach (lc, parents)
	{
		if (((Parent *) lfirst(lc))->relid == p->relid)
			p->copy = ((Parent *) lfirst(lc))->copy;
	}
	if (!OidIsValid(p->copy))
		p->copy = empty_copy(p->relid, true);
	c->pktable = paxos_range_var(p->copy);
	return lappend(parents, p);
}

List *
paxos_fkey_divert_clauses(AlterTableStmt *stmt, Oid table, Oid copy)
{
	List *parents = NIL;
	List *names = NIL;
	ListCell *lc;
	ListCell *lk;

	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (cmd->subtype == AT_AddConstraint)
			parents = divert_clause(parents, stmt, castNode(Constraint, cmd->def), NULL, table,
									copy, &names);
		else if (cmd->subtype == AT_AddColumn)
		{
			ColumnDef *def = castNode(ColumnDef, cmd->def);

			foreach (lk, def->constraints)
				parents = divert_clause(parents, stmt, lfirst_node(Constraint, lk), def->colname,
										table, copy, &names);
		}
	}
	return parents;
}

char *
paxos_deparse_fkey_clauses(PaxosDdlOp *op, Oid table, Oid copy, List *parents)
{
	int nest_level = paxos_deparse_begin();
	StringInfoData out;
	ListCell *lc;
	ListCell *lp;

	initStringInfo(&out);
	foreach (lc, paxos_fkey_at(copy, true))
	{
		Form_pg_constraint con = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));
		Oid parent = InvalidOid;
		ObjectAddress key;

		if (OidIsValid(con->conparentid))
			continue;
		foreach (lp, parents)
		{
			if (((Parent *) lfirst(lp))->copy == con->confrelid)
				parent = ((Parent *) lfirst(lp))->relid;
		}
		if (!OidIsValid(parent))
			elog(ERROR, "foreign key \"%s\" refers to something unknown", NameStr(con->conname));
		check_tried_key(lfirst(lc), parent);
		appendStringInfo(&out, "; %s", deparse_key(table, con, parent));
		add_partitions(op, parent);

		/* What is left of the trial is compared with what the other clauses make. */
		ObjectAddressSet(key, ConstraintRelationId, con->oid);
		performDeletion(&key, DROP_RESTRICT, PERFORM_DELETION_QUIETLY | PERFORM_DELETION_INTERNAL);
		CommandCounterIncrement();
	}
	AtEOXact_GUC(true, nest_level);
	return out.data;
}

/* A statement about one of them; what it says of the table follows its name. */
static bool
change_key(PaxosUtility *u, Oid table, Oid parent, const char *change)
{
	PaxosDdlOp op = {0};

	paxos_ddl_begin_statement(u, "ALTER TABLE of a consensus table");
	check_table(table);
	begin_key_command(&op, table, parent);
	op.sql = psprintf("ALTER TABLE %s %s", paxos_qualified_name(table), change);
	paxos_utility_try_events(u);
	UnlockRelationOid(table, AccessShareLock);
	if (u->qc)
		SetQueryCompletion(u->qc, CMDTAG_ALTER_TABLE, 0);
	return paxos_ddl_submit(&op);
}

/* The triggers of a key must not go while they have events pending.  They are on both sides, and on all partitions. */
static void
check_not_in_use(Oid table)
{
	ListCell *lc;

	foreach (lc, paxos_with_partitions(table))
	{
		Relation rel = try_table_open(lfirst_oid(lc), AccessShareLock);

		if (rel == NULL)
			continue;
		CheckTableNotInUse(rel, "ALTER TABLE");
		table_close(rel, AccessShareLock);
	}
}

static void
refuse_inherited(Oid table, const char *name)
{
	ereport(ERROR, (errcode(ERRCODE_INVALID_TABLE_DEFINITION),
					errmsg("cannot drop inherited constraint \"%s\" of relation \"%s\"", name,
						   get_rel_name(table))));
}

static bool
drop_key(PaxosUtility *u, const AlterTableCmd *cmd, Oid table, bool *done)
{
	Oid parent;

	if (!OidIsValid(paxos_fkey_named(table, cmd->name, &parent)))
		return false;
	if (paxos_fkey_is_inherited(table, cmd->name))
		refuse_inherited(table, cmd->name);
	check_not_in_use(table);
	check_not_in_use(parent);
	*done = change_key(u, table, parent,
					   psprintf("DROP CONSTRAINT %s%s", cmd->missing_ok ? "IF EXISTS " : "",
								quote_identifier(cmd->name)));
	return true;
}

static void
check_not_derived(Oid table, const char *name)
{
	Oid key = get_relation_constraint_oid(table, name, false);
	Form_pg_constraint top;

	do
	{
		HeapTuple tuple = SearchSysCacheCopy1(CONSTROID, ObjectIdGetDatum(key));

		if (!HeapTupleIsValid(tuple))
			elog(ERROR, "cache lookup failed for constraint %u", key);
		top = (Form_pg_constraint) GETSTRUCT(tuple);
		key = top->conparentid;
	} while (OidIsValid(key));
	if (paxos_fkey_is_inherited(table, name))
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("cannot alter constraint \"%s\" on relation \"%s\"", name, get_rel_name(table)),
			 errdetail("Constraint \"%s\" is derived from constraint \"%s\" of relation \"%s\".",
					   name, NameStr(top->conname), get_rel_name(top->conrelid)),
			 errhint("You may alter the constraint it derives from, instead.")));
}

/* ALTER CONSTRAINT: whether it is deferrable. */
static bool
alter_key(PaxosUtility *u, const PaxosAlterConstraint *c, Oid table, bool *done)
{
	Oid parent;

	if (!PaxosAltersDeferrability(c))
		return false;
	if (!OidIsValid(paxos_fkey_named(table, c->conname, &parent)))
	{
		bool other = OidIsValid(get_relation_constraint_oid(table, c->conname, true));

		ereport(ERROR, (errcode(other ? ERRCODE_WRONG_OBJECT_TYPE : ERRCODE_UNDEFINED_OBJECT),
						other ? errmsg("constraint \"%s\" of relation \"%s\" is not a foreign key "
									   "constraint",
									   c->conname, get_rel_name(table))
							  : errmsg("constraint \"%s\" of relation \"%s\" does not exist",
									   c->conname, get_rel_name(table))));
	}
	check_not_derived(table, c->conname);
	*done = change_key(u, table, parent,
					   psprintf("ALTER CONSTRAINT %s %s", quote_identifier(c->conname),
								!c->deferrable    ? "NOT DEFERRABLE"
								: c->initdeferred ? "DEFERRABLE INITIALLY DEFERRED"
												  : "DEFERRABLE INITIALLY IMMEDIATE"));
	return true;
}

void
paxos_fkey_refuse_derived(Oid table, const char *name)
{
	if (paxos_constraint_name_is_derived(table, name))
		paxos_refuse(table, "naming the foreign key to a single partition",
					 "Name the constraint that it derives from.");
}

bool
paxos_fkey_alter(PaxosUtility *u, AlterTableStmt *stmt, Oid table, bool *done)
{
	AlterTableCmd *cmd = linitial_node(AlterTableCmd, stmt->cmds);
	ListCell *lc;

	/* The copy of the table has no constraint in the place of a derived key. */
	foreach (lc, stmt->cmds)
	{
		const AlterTableCmd *clause = lfirst_node(AlterTableCmd, lc);

		if (clause->subtype == AT_ValidateConstraint)
			paxos_fkey_refuse_derived(table, clause->name);
		else if (clause->subtype == AT_DropConstraint &&
				 paxos_constraint_name_is_derived(table, clause->name))
			refuse_inherited(table, clause->name);
	}
	if (list_length(stmt->cmds) != 1 || stmt->objtype != OBJECT_TABLE)
		return false;
	if (cmd->subtype == AT_DropConstraint)
		return drop_key(u, cmd, table, done);
	if (cmd->subtype == AT_AlterConstraint)
		return alter_key(u, (PaxosAlterConstraint *) cmd->def, table, done);
	if (cmd->subtype != AT_AddConstraint ||
		castNode(Constraint, cmd->def)->contype != CONSTR_FOREIGN)
		return false;
	*done = add_key(u, stmt, table);
	return true;
}

/* Does one of these clauses give another type to a column of the key?  Not if the key goes. */
static bool
is_retyped(HeapTuple key, Oid table, List *cmds)
{
	Form_pg_constraint con = (Form_pg_constraint) GETSTRUCT(key);
	AttrNumber columns[2][INDEX_MAX_KEYS];
	Oid ends[2] = {con->conrelid, con->confrelid};
	bool retyped = false;
	int n;

	DeconstructFkConstraintRow(key, &n, columns[0], columns[1], NULL, NULL, NULL, NULL, NULL);
	for (int i = 0; i < 2 * n; i++)
	{
		ListCell *lc;

		if (ends[i / n] != table)
			continue;
		foreach (lc, cmds)
		{
			AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

			if (cmd->name == NULL ||
				strcmp(cmd->name, cmd->subtype == AT_DropConstraint
									  ? NameStr(con->conname)
									  : get_attname(table, columns[i / n][i % n], false)) != 0)
				continue;
			if (cmd->subtype == AT_DropColumn ||
				(cmd->subtype == AT_DropConstraint && table == con->conrelid))
				return false;
			retyped |= cmd->subtype == AT_AlterColumnType;
		}
	}
	return retyped;
}

/* VALIDATE CONSTRAINT, if it names a foreign key: version 1.1 has not checked its types. */
static void
check_validation(Oid table, const char *name)
{
	ListCell *lc;

	foreach (lc, paxos_fkey_at(table, true))
	{
		Form_pg_constraint con = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));

		if (strcmp(NameStr(con->conname), name) == 0)
			check_types(lfirst(lc), table, con->confrelid, is_session_table(con->confrelid));
	}
}

void
paxos_fkey_try(Oid table, Oid copy, List *cmds)
{
	ListCell *lcmd;

	foreach (lcmd, cmds)
	{
		const AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lcmd);

		if (cmd->subtype == AT_SetNotNull)
			check_not_null(table, cmd->name);
		else if (cmd->subtype == AT_ValidateConstraint)
			check_validation(table, cmd->name);
	}
	for (int from = 0; from < 2; from++)
	{
		ListCell *lc;

		foreach (lc, paxos_fkey_at(table, from == 1))
		{
			HeapTuple key = lfirst(lc);
			Form_pg_constraint con = (Form_pg_constraint) GETSTRUCT(key);
			Oid child = copy;
			Oid parent = copy;

			if (OidIsValid(con->conparentid) || !is_retyped(key, table, cmds) ||
				(from == 0 && con->conrelid == table)) /* once is enough */
				continue;

			/* The table's owner creates the key again, and needs privileges that this trial does not. */
			if (!superuser_arg(paxos_ddl_owner_of(table)))
				paxos_ddl_continue_as_transaction();
			if (con->conrelid != table)
				child = empty_copy(con->conrelid, false);
			if (con->confrelid != table)
				parent = empty_copy(con->confrelid, true);

			/* The copy can have a placeholder of its name. */
			if (ConstraintNameIsUsed(CONSTRAINT_RELATION, child, NameStr(con->conname)))
				paxos_ddl_run_text(psprintf("ALTER TABLE %s DROP CONSTRAINT %s",
											paxos_qualified_name(child),
											quote_identifier(NameStr(con->conname))));
			check_types(key, child, parent, is_session_table(con->confrelid));
			paxos_ddl_run_text(deparse_key(child, con, parent));
		}
	}
}
