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
 * to a consensus table (hooks/dispatch.c).
 *
 * CREATE TABLE goes through the log as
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
 * No state.
 */
#include "postgres.h"

#include "commands/tablecmds.h"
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
#include "ddl/deparse/query.h"
#include "ddl/deparse/table_rules.h"
#include "ddl/origin/foreign_key.h"
#include "ddl/origin/partition_tree.h"
#include "ddl/origin/retry.h"
#include "ddl/origin/statement.h"
#include "ddl/origin/transaction.h"
#include "indexes/partitioned.h"
#include "leases/session_key.h"
#include "tables/constraint.h"
#include "tables/extension_member.h"
#include "tables/foreign_key.h"
#include "tables/library.h"
#include "tables/not_null.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * Where a statement is issued
 * ------------------------------------------------------------------
 */

/*
 * Rows that go with a session.  The end of one changes other columns than the id, and its row
 * is deleted some time later: neither may depend on who refers to it.
 */
static void
check_session_key(HeapTuple key)
{
	const FormData_pg_constraint *con = (Form_pg_constraint) GETSTRUCT(key);
	AttrNumber columns[2][INDEX_MAX_KEYS];
	Form_pg_attribute column;
	int n;

	DeconstructFkConstraintRow(key, &n, columns[0], columns[1], NULL, NULL, NULL, NULL, NULL);
	if (n > 1 || columns[1][0] != get_attnum(con->confrelid, "id"))
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("a foreign key can refer to column \"id\" of paxos.session only")));
	if (!PaxosEnforced(con))
		paxos_ddl_not_supported("a foreign key to paxos.session that is NOT ENFORCED", NULL);
	if (con->confdeltype != FKCONSTR_ACTION_CASCADE && con->confdeltype != FKCONSTR_ACTION_SETNULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("a foreign key to paxos.session cannot keep a session that has ended"),
				 errhint("Add ON DELETE CASCADE or ON DELETE SET NULL.")));

	/* The rows of an ended session are looked for without the planner (leases/session_key.c). */
	if (get_rel_relkind(con->conrelid) == RELKIND_PARTITIONED_TABLE)
		paxos_ddl_not_supported("a foreign key from a partitioned table to paxos.session",
								"Add it to the partitions.");
	column = (Form_pg_attribute) GETSTRUCT(SearchSysCacheCopyAttNum(con->conrelid, columns[0][0]));
	if (con->confdeltype == FKCONSTR_ACTION_SETNULL && column->attnotnull)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("column \"%s\" of table \"%s\" cannot become null when its session ends",
						NameStr(column->attname), get_rel_name(con->conrelid)),
				 errdetail("It refers to paxos.session with ON DELETE SET NULL, and is NOT NULL."),
				 errhint("Use ON DELETE CASCADE, or let the column be null.")));
}

static bool
is_session_table(Oid table)
{
	return paxos_table_id(table) == PAXOS_SESSION_TABLE_ID;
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

/* Only a superuser can define casts between such types. */
static bool
is_system_type(Oid type)
{
	return type < FirstNormalObjectId || paxos_extension_trusted(TypeRelationId, type);
}

/*
 * A cast between the columns would run as a superuser when the learner validates the key, and as the owner of
 * the referenced table whenever a row is checked.  The owner of a type can replace its casts at any time, and they
 * exist on one node only.  So this looks at the types, and not at the cast.
 *
 * 
 */
static void
check_types(HeapTuple key)
{
	Form_pg_constraint con = (Form_pg_constraint) GETSTRUCT(key);
	AttrNumber columns[2][INDEX_MAX_KEYS];
	int n;

	DeconstructFkConstraintRow(key, &n, columns[0], columns[1], NULL, NULL, NULL, NULL, NULL);
	for (int i = 0; i < n; i++)
	{
		Oid from = getBaseType(get_atttype(con->conrelid, columns[0][i]));
		Oid to = getBaseType(get_atttype(con->confrelid, columns[1][i]));

		if (is_session_table(con->confrelid)
				? paxos_is_session_type(from)
				: from == to || (is_system_type(from) && is_system_type(to)))
			continue;
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("foreign key constraint \"%s\" cannot use a user-defined cast",
						NameStr(con->conname)),
				 errdetail("Column \"%s\" is of type %s, and the referenced column of type %s.",
						   get_attname(con->conrelid, columns[0][i], false), format_type_be(from),
						   format_type_be(to)),
				 errhint("Give both columns the same type.")));
	}
}

/* As tried, with all the statement's other clauses. */
static void
check_new_key(HeapTuple key)
{
	const FormData_pg_constraint *con = (Form_pg_constraint) GETSTRUCT(key);

	if (is_session_table(con->confrelid))
		check_session_key(key);
	else if (con->confrelid != con->conrelid && paxos_is_consensus_table(con->confrelid))
		paxos_ddl_refuse_own(con->confrelid, "a foreign key");
	else if (con->confrelid != con->conrelid)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("a foreign key of a consensus table cannot refer to \"%s\"",
							   get_rel_name(con->confrelid)),
						errdetail("That table is a local table.")));

	/* Each partition is validated by itself, in an order that differs between nodes.  So it must fail on the origin. */
	if (get_rel_relkind(con->conrelid) == RELKIND_PARTITIONED_TABLE ||
		get_rel_relkind(con->confrelid) == RELKIND_PARTITIONED_TABLE)
		paxos_ddl_in_transaction = true;
	check_types(key);
}

static char *
deparse_key(HeapTuple key)
{
	const FormData_pg_constraint *con = (Form_pg_constraint) GETSTRUCT(key);
	int nest_level = paxos_deparse_begin();
	Datum definition = OidFunctionCall1(F_PG_GET_CONSTRAINTDEF_OID, ObjectIdGetDatum(con->oid));

	AtEOXact_GUC(true, nest_level);
	return psprintf("ALTER TABLE %s ADD %s %s %s", paxos_qualified_name(con->conrelid),
					paxos_fkey_index_note(con->conindid), quote_identifier(NameStr(con->conname)),
					TextDatumGetCString(definition));
}

void
paxos_deparse_fkeys(PaxosDdlOp *op, Oid relid)
{
	List *keys = paxos_fkey_at(relid, true);
	bool has_parents = false;
	ListCell *lc;

	op->table_ids = palloc_array(int64, Max(list_length(keys), 1));
	foreach (lc, keys)
	{
		const FormData_pg_constraint *con = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));

		if (OidIsValid(con->conparentid))
			continue;
		check_new_key(lfirst(lc));
		op->sql = psprintf("%s; %s", op->sql, deparse_key(lfirst(lc)));
		op->table_ids[op->n_tables++] =
			con->confrelid == relid ? 0 : paxos_known_table_id(con->confrelid);
		has_parents |= con->confrelid != relid;
	}
	if (has_parents)
		paxos_ddl_add_option(op, PAXOS_OPTION_PARENTS_ALTERED, paxos_fkey_parents_altered(op));
}

/* ---- ALTER TABLE ---- */

static void
add_partitions(PaxosDdlOp *op, Oid table)
{
	uint8 flags = op->flags;

	paxos_tree_add(op, table, get_rel_relkind(table) == RELKIND_PARTITIONED_TABLE);
	op->flags = flags; /* its statements know their tables as before */
}

/* ---- ALTER TABLE that does other things as well ---- */

/* The foreign keys that the trial has created or built again, on any table, without those for partitions. */
static List *
created_keys(const PaxosEffect *effect)
{
	List *keys = NIL;
	ListCell *lc;

	foreach (lc, effect->created)
	{
		const ObjectAddress *object = lfirst(lc);
		HeapTuple key = object->classId == ConstraintRelationId
							? SearchSysCacheCopy1(CONSTROID, ObjectIdGetDatum(object->objectId))
							: NULL;

		if (key != NULL && ((Form_pg_constraint) GETSTRUCT(key))->contype == CONSTRAINT_FOREIGN &&
			!OidIsValid(((Form_pg_constraint) GETSTRUCT(key))->conparentid))
			keys = lappend(keys, key);
	}
	return keys;
}

/* Version 1.1 has not checked the types of a key that is validated now.  A column can have become NOT NULL. */
static void
check_older_keys(Oid table, const AlterTableStmt *stmt)
{
	ListCell *lk;
	ListCell *lc;

	foreach (lk, paxos_fkey_at(table, true))
	{
		const FormData_pg_constraint *con = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lk));

		foreach (lc, stmt->cmds)
		{
			const AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

			if (cmd->subtype == AT_ValidateConstraint &&
				strcmp(cmd->name, NameStr(con->conname)) == 0)
				check_types(lfirst(lk));
			else if ((cmd->subtype == AT_SetNotNull || paxos_is_not_null_clause(table, cmd)) &&
					 is_session_table(con->confrelid))
				check_session_key(lfirst(lk));
		}
	}
}

char *
paxos_deparse_fkey_clauses(PaxosAlter *s, const AlterTableStmt *stmt, const List *below)
{
	StringInfoData out;
	ListCell *lc;

	initStringInfo(&out);
	foreach (lc, created_keys(s->effect))
	{
		const FormData_pg_constraint *con = (Form_pg_constraint) GETSTRUCT((HeapTuple) lfirst(lc));

		if (!paxos_effect_rebuilt(s->effect, con->conrelid, NameStr(con->conname)))
		{
			check_new_key(lfirst(lc));
			paxos_partition_append(&out, deparse_key(lfirst(lc)));
			add_partitions(&s->op, con->confrelid);
			continue;
		}
		check_types(lfirst(lc));

		/* The table's owner creates the key again, and can lack privileges on the other table of some node. */
		if (!superuser_arg(paxos_ddl_owner_of(s->table)))
			paxos_ddl_continue_as_transaction();
	}
	foreach (lc, below)
		check_older_keys(lfirst_oid(lc), stmt);
	return out.data;
}

/* PostgreSQL's own error, which a trial does not get, because such a key gives way. */
void
paxos_fkey_check_drop_derived(Oid table, const char *name)
{
	if (paxos_constraint_name_is_derived(table, name))
		ereport(ERROR, (errcode(ERRCODE_INVALID_TABLE_DEFINITION),
						errmsg("cannot drop inherited constraint \"%s\" of relation \"%s\"", name,
							   get_rel_name(table))));
}

void
paxos_fkey_refuse_derived(Oid table, const char *name)
{
	if (paxos_constraint_name_is_derived(table, name))
		paxos_refuse(table, "naming the foreign key to a single partition",
					 "Name the constraint that it derives from.");
}

/* ---- ALTER TABLE that is about one foreign key, and nothing else ---- */

bool
paxos_fkey_is_subject(const AlterTableStmt *stmt, Oid table)
{
	const AlterTableCmd *cmd = linitial_node(AlterTableCmd, stmt->cmds);

	return list_length(stmt->cmds) == 1 && stmt->objtype == OBJECT_TABLE &&
		   (paxos_adds_foreign_key((Node *) stmt) ||
			(cmd->subtype == AT_DropConstraint && paxos_is_foreign_key(table, cmd->name)) ||
			PaxosAltersEnforcement(cmd) ||
			(cmd->subtype == AT_AlterConstraint &&
			 PaxosAltersDeferrability((PaxosAlterConstraint *) cmd->def)));
}

static void
deparse_change(PaxosAlter *s, const AlterTableCmd *cmd)
{
	const PaxosAlterConstraint *change = (PaxosAlterConstraint *) cmd->def;

	appendStringInfo(&s->sql, "ALTER TABLE %s ALTER CONSTRAINT %s", paxos_alter_qualified(s),
					 quote_identifier(change->conname));
	if (PaxosNamesDeferrability(change))
		appendStringInfoString(&s->sql, !change->deferrable    ? " NOT DEFERRABLE"
										: change->initdeferred ? " DEFERRABLE INITIALLY DEFERRED"
															   : " DEFERRABLE INITIALLY IMMEDIATE");
	if (PaxosAltersEnforcement(cmd))
		appendStringInfoString(&s->sql, PaxosEnforces(cmd) ? " ENFORCED" : " NOT ENFORCED");
}

static void
try_key(PaxosAlter *s, PaxosUtility *u, void *arg)
{
	AlterTableStmt *stmt = copyObject((AlterTableStmt *) arg);
	const AlterTableCmd *cmd = linitial_node(AlterTableCmd, stmt->cmds);
	const PaxosAlterConstraint *change = (PaxosAlterConstraint *) cmd->def;
	Oid parent = InvalidOid;
	Oid altered = InvalidOid;

	if (cmd->subtype != AT_AddConstraint)
		altered = paxos_fkey_named(
			s->table, cmd->subtype == AT_DropConstraint ? cmd->name : change->conname, &parent);
	u->pstmt->utilityStmt = (Node *) stmt;

	paxos_alter_execute(s, u, stmt->relation);
	if (cmd->subtype == AT_AddConstraint)
	{
		HeapTuple key = linitial(created_keys(s->effect));

		check_new_key(key);
		parent = ((Form_pg_constraint) GETSTRUCT(key))->confrelid;
		appendStringInfoString(&s->sql, deparse_key(key));
	}
	else if (cmd->subtype == AT_DropConstraint)
		appendStringInfo(&s->sql, "ALTER TABLE %s DROP CONSTRAINT %s", paxos_alter_qualified(s),
						 quote_identifier(cmd->name));
	else
		deparse_change(s, cmd);
	if (PaxosAltersEnforcement(cmd))
		check_new_key(SearchSysCacheCopy1(CONSTROID, ObjectIdGetDatum(altered)));

	/* The table that it refers to is the command's second, even if it is the first as well. */
	s->op.n_tables = 2;
	s->op.table_ids = repalloc_array(s->op.table_ids, int64, 2);
	s->op.altered = repalloc_array(s->op.altered, int64, 2);
	s->op.table_ids[1] = paxos_known_table_id(parent);
	s->op.altered[1] = paxos_table_altered(s->op.table_ids[1]);
	add_partitions(&s->op, s->table);
	add_partitions(&s->op, parent);
}

bool
paxos_fkey_alter(PaxosAlter *s, AlterTableStmt *stmt)
{
	s->op.kind = PAXOS_DDL_FOREIGN_KEY;
	s->op.owner = GetUserNameFromId(GetUserId(), false);
	return paxos_alter_try(s, AlterTableGetLockLevel(stmt->cmds), false, try_key, stmt) &&
		   paxos_alter_send(s, CMDTAG_ALTER_TABLE);
}
