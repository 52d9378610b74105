/*
 * alter.c
 *	  Statements that change the definition of consensus tables, or say something about
 *	  them, at their slot (protocol.md § 6).
 *
 * A command has one statement or several; the n-th is about the n-th of its tables, or
 * the last.  What a statement calls its table counts for nothing: the table is known by
 * its number, an index or constraint by its name in the table's schema, a sequence by the
 * column that owns it, for each node has named it by itself.
 *
 * Every table is locked already, and is as it was when the statement was tried
 * (ddl/apply/definition.c).  So what fails here is caused by the rows, which are the same on
 * every node, or by other consensus tables (a name is taken), or is trouble of this node.
 * Which row fails first depends on their order on this node's disk: the SQLSTATE that all
 * nodes must answer alike follows from the statement.
 *
 * Expressions of the owner's (a new column's default, a CHECK, USING) run as the owner,
 * in a security-restricted operation.  Policies do not apply to the check of a foreign key, even if they are forced.
 *
 * No state; what a crash interrupts is rolled back with the slot's transaction.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_attribute.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "commands/sequence.h"
#include "commands/tablecmds.h"
#include "commands/trigger.h"
#include "executor/tuptable.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "parser/parser.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/varlena.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/stand_aside.h"
#include "base/version.h"
#include "command/command.h"
#include "command/ddl_option.h"
#include "convert/access_method.h"
#include "ddl/apply/alter.h"
#include "ddl/apply/foreign_key.h"
#include "ddl/apply/names.h"
#include "ddl/apply/object.h"
#include "ddl/apply/origin_only.h"
#include "ddl/apply/published.h"
#include "ddl/apply/statement.h"
#include "ddl/apply/temporary.h"
#include "ddl/apply/trigger.h"
#include "ddl/apply/validate.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/loadable.h"
#include "ddl/catalog/object_use.h"
#include "ddl/deparse/table.h"
#include "privileges/defaults.h"
#include "sequences/apply.h"
#include "sequences/catalog.h"
#include "sequences/ordered_catalog.h"
#include "session/yield.h"
#include "table_locks/ddl_locks.h"
#include "tables/constraint.h"
#include "tables/foreign_key.h"
#include "tables/inheritance.h"
#include "tables/not_null.h"
#include "tables/object.h"
#include "tables/owned_sequences.h"
#include "tables/readable.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * ALTER TABLE
 * ------------------------------------------------------------------
 */

bool
paxos_is_foreign_key(Oid table, const char *name)
{
	Oid constraint = get_relation_constraint_oid(table, name, true);
	HeapTuple tuple = SearchSysCache1(CONSTROID, ObjectIdGetDatum(constraint));
	bool result;

	if (!HeapTupleIsValid(tuple))
		return false;
	result = ((Form_pg_constraint) GETSTRUCT(tuple))->contype == CONSTRAINT_FOREIGN;
	ReleaseSysCache(tuple);
	return result;
}

/* Never returns. */
static void refuse_rows(Node *stmt, Oid table, ErrorData *error) pg_attribute_noreturn();

/* ------------------------------------------------------------------
 * Names of this node
 * ------------------------------------------------------------------
 */

/* An index by its name beside the table, which every node has. */
static Oid
index_of(Oid table, const char *name)
{
	Oid index = get_relname_relid(name, get_rel_namespace(table));

	if (!OidIsValid(index) || IndexGetRelation(index, true) != table)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("table \"%s\" has no index \"%s\" on this node", get_rel_name(table),
							   name)));
	return index;
}

static List *
names_of(Oid relid)
{
	return list_make2(makeString(paxos_schema_of(relid)), makeString(paxos_relation_name(relid)));
}

static void
name_must_be_free(const char *name, Oid nsp)
{
	Oid existing = paxos_ddl_holder_of_name(name, nsp);

	if (OidIsValid(existing))
		paxos_ddl_name_taken(name, existing);
}

/* ------------------------------------------------------------------
 * Statement by statement
 * ------------------------------------------------------------------
 */

bool
paxos_drops_constraint(List *cmds, const char *constraint)
{
	ListCell *lc;

	foreach (lc, cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);

		if (cmd->subtype == AT_DropConstraint && strcmp(cmd->name, constraint) == 0)
			return true;
	}
	return false;
}

bool
paxos_drops_index_named(List *cmds, Oid table, const char *name)
{
	return paxos_drops_constraint(cmds, name) && paxos_constraint_has_index(table, name);
}

/* Does the column get its own sequence for its default (sequences/origin.c, make_serial())? */
static char *
own_sequence_named(AlterTableCmd *cmd)
{
	FuncCall *f = (FuncCall *) cmd->def;
	TypeCast *cast;

	if (cmd->subtype != AT_ColumnDefault || f == NULL || !IsA(f, FuncCall) ||
		list_length(f->args) != 1 || strcmp(strVal(llast(f->funcname)), "nextval") != 0)
		return NULL;
	cast = linitial(f->args);
	if (!IsA(cast, TypeCast) || !IsA(cast->arg, A_Const) || ((A_Const *) cast->arg)->isnull ||
		!IsA(&((A_Const *) cast->arg)->val, String) ||
		strcmp(strVal(llast(cast->typeName->names)), "regclass") != 0)
		return NULL;
	return makeRangeVarFromNameList(
			   textToQualifiedNameList(cstring_to_text(strVal(&((A_Const *) cast->arg)->val))))
		->relname;
}

/* Or is it a sequence of all nodes, which stays one? */
static bool
draws_from_all(const PaxosDdlOp *op, const AlterTableCmd *cmd)
{
	Oid sequence = paxos_ddl_sequence_drawn_from(cmd->def);

	return (op->flags & PAXOS_DDL_REPLACE) == 0 && OidIsValid(sequence) &&
		   paxos_object_id(RelationRelationId, sequence) != 0;
}

/*
 * The column's sequence on this node.  One of that name that nobody owns or uses, as where
 * the statement was issued, becomes it; else it is made, and if the name is taken under
 * another: each node names its sequences by itself.
 */
static Oid
take_sequence(const PaxosDdlOp *op, Oid table, AttrNumber attnum, const char *name)
{
	Oid nsp = get_rel_namespace(table);
	Oid existing = paxos_ddl_holder_for_sequence(name, nsp);
	Relation rel = table_open(table, NoLock);
	Form_pg_attribute att = TupleDescAttr(RelationGetDescr(rel), attnum - 1);
	List *owner = lappend(names_of(table), makeString(pstrdup(NameStr(att->attname))));
	DefElem *owned_by = makeDefElem("owned_by", (Node *) owner, -1);
	Oid sequence;

	if (OidIsValid(existing) &&
		paxos_ddl_may_take_sequence(existing, rel->rd_rel->relowner, InvalidOid) &&
		paxos_lock_for_apply(existing, AccessExclusiveLock) &&
		get_relname_relid(name, nsp) == existing && /* it can have changed until it was locked */
		paxos_ddl_may_take_sequence(existing, rel->rd_rel->relowner, InvalidOid))
	{
		AlterSeqStmt *alter = makeNode(AlterSeqStmt);

		alter->sequence = paxos_range_var(existing);
		alter->options = list_make1(owned_by);
		sequence = AlterSequence(make_parsestate(NULL), alter).objectId;
	}
	else
	{
		CreateSeqStmt *create = makeNode(CreateSeqStmt);

		create->sequence =
			makeRangeVar(paxos_schema_name(nsp),
						 OidIsValid(existing) ? ChooseRelationName(name, NULL, "seq", nsp, false)
											  : pstrdup(name),
						 -1);
		create->options = list_make2(
			makeDefElem("as", (Node *) makeTypeNameFromOid(getBaseType(att->atttypid), -1), -1),
			owned_by);
		create->ownerId = rel->rd_rel->relowner;
		sequence = DefineSequence(make_parsestate(NULL), create).objectId;
	}
	table_close(rel, NoLock);

	/*
	 * A replicated sequence that the statement gives to the column stops being an object of its own, also on a node
	 * that could not take it.  Any other holder of the name is left alone.
	 */
	if (OidIsValid(existing) && paxos_object_id(RelationRelationId, existing) != 0 &&
		(sequence == existing || (op->flags & PAXOS_DDL_REPLACE) != 0))
	{
		paxos_object_forget(paxos_object_id(RelationRelationId, existing));
		CommandCounterIncrement();
		if (sequence != existing)
			paxos_ordered_move(existing, sequence);
	}
	CommandCounterIncrement();
	return sequence;
}

static Node *
bind_sequence(const PaxosDdlOp *op, AlterTableCmd *cmd, Oid table, const char *name)
{
	AttrNumber attnum = get_attnum(table, cmd->name);
	Oid sequence = paxos_nearest_sequence(table, cmd->name);
	AlterTableStmt *stmt;

	if (!OidIsValid(sequence))
		sequence = take_sequence(op, table, attnum, name);
	stmt = (AlterTableStmt *) paxos_ddl_parse_one(
		psprintf(
			"ALTER TABLE x ALTER COLUMN x SET DEFAULT pg_catalog.nextval(%s::pg_catalog.regclass)",
			quote_literal_cstr(paxos_qualified_name(sequence))),
		T_AlterTableStmt);
	return linitial_node(AlterTableCmd, stmt->cmds)->def;
}

/* The sequence of a new identity column, by the name it has elsewhere if that is free. */
static void
bind_identity(Constraint *c, Oid table)
{
	Oid nsp = get_rel_namespace(table);
	ListCell *lc;

	foreach (lc, c->options)
	{
		DefElem *e = lfirst_node(DefElem, lc);
		char *name;

		if (strcmp(e->defname, "sequence_name") != 0)
			continue;
		name = strVal(llast(castNode(List, e->arg)));
		if (OidIsValid(paxos_ddl_holder_for_sequence(name, nsp)))
			c->options = foreach_delete_current (c->options, lc);
		else
			e->arg = (Node *) list_make2(makeString(paxos_schema_name(nsp)), makeString(name));
	}
}

bool
paxos_switches_trigger(const AlterTableCmd *cmd)
{
	switch (cmd->subtype)
	{
		case AT_EnableTrig:
		case AT_EnableAlwaysTrig:
		case AT_EnableReplicaTrig:
		case AT_DisableTrig:
		case AT_EnableTrigAll:
		case AT_DisableTrigAll:
		case AT_EnableTrigUser:
		case AT_DisableTrigUser:
			return true;
		default:
			return false;
	}
}

/* The other table or index of ATTACH and DETACH PARTITION. */
static void
bind_partition(const PaxosDdlOp *op, PartitionCmd *p, Oid made, bool index)
{
	Oid relid = paxos_alter_table_named(op, p->name, made);

	p->name = paxos_range_var(index ? index_of(relid, p->name->relname) : relid);
}

/* The number of a table's last change need not reflect its triggers. */
static void
check_may_inherit(Oid table)
{
	Relation rel = table_open(table, NoLock);
	const char *trigger = FindTriggerIncompatibleWithInheritance(rel->trigdesc);

	if (trigger != NULL)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("trigger \"%s\" prevents table \"%s\" from becoming an inheritance child",
						trigger, RelationGetRelationName(rel)),
				 errdetail("ROW triggers with transition tables are not supported in inheritance "
						   "hierarchies."),
				 paxos_err_decided()));
	table_close(rel, NoLock);
}

static void
bind_alter(const PaxosDdlOp *op, AlterTableStmt *stmt, Oid table, Oid made)
{
	bool inh = stmt->relation->inh;
	ListCell *lc;

	stmt->relation = paxos_range_var(
		stmt->objtype == OBJECT_INDEX ? index_of(table, stmt->relation->relname) : table);
	stmt->relation->inh = inh;
	stmt->cmds = paxos_expand_all_triggers(stmt->cmds, table);
	paxos_drop_temporary_views_for(stmt, table);
	foreach (lc, stmt->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		Constraint *c = (Constraint *) cmd->def;

		/* The index of a new key has a name that something else may have taken. */
		if (cmd->subtype == AT_AddConstraint && paxos_ddl_has_index(c) &&
			(c->indexname == NULL ||
			 (c->conname != NULL && strcmp(c->conname, c->indexname) != 0)) &&
			!paxos_drops_index_named(stmt->cmds, table, c->conname))
			name_must_be_free(c->conname, get_rel_namespace(table));
		if (cmd->subtype == AT_AddIdentity)
			bind_identity(c, table);

		if (cmd->subtype == AT_AlterColumnType)
		{
			paxos_object_check_column(table, cmd->name, true);
			paxos_binding_check_conversion(table, cmd);
			paxos_sequence_prepare_type(table, cmd);
		}
		if (cmd->subtype == AT_AddInherit)
			check_may_inherit(table);
		if (cmd->subtype == AT_AddInherit || cmd->subtype == AT_DropInherit)
			cmd->def = (Node *) paxos_range_var(
				paxos_alter_table_named(op, castNode(RangeVar, cmd->def), made));

		if (cmd->name != NULL && paxos_switches_trigger(cmd))
			paxos_check_trigger_names(table, cmd->name, NULL);
		if (own_sequence_named(cmd) != NULL && !draws_from_all(op, cmd))
			cmd->def = bind_sequence(op, cmd, table, own_sequence_named(cmd));
		if (cmd->subtype == AT_AttachPartition || cmd->subtype == AT_DetachPartition)
			bind_partition(op, castNode(PartitionCmd, cmd->def), made,
						   stmt->objtype == OBJECT_INDEX);
	}
}

static void
bind_rename(RenameStmt *stmt, Oid table)
{
	if (stmt->renameType == OBJECT_TRIGGER)
		paxos_check_trigger_names(table, stmt->subname, stmt->newname);
	switch (stmt->renameType)
	{
		case OBJECT_INDEX:
			stmt->relation = paxos_range_var(index_of(table, stmt->relation->relname));
			name_must_be_free(stmt->newname, get_rel_namespace(table));
			break;
		case OBJECT_TABLE:
			stmt->relation = paxos_range_var(table);
			name_must_be_free(stmt->newname, get_rel_namespace(table));
			break;
		case OBJECT_TABCONSTRAINT:
			stmt->relation = paxos_range_var(table);

			/* a key's index is renamed with it */
			if (paxos_constraint_has_index(table, stmt->subname))
				name_must_be_free(stmt->newname, get_rel_namespace(table));
			break;
		default:
			stmt->relation = paxos_range_var(table);
			break;
	}
}

static Oid
type_named(const char *name, Oid nsp)
{
	return GetSysCacheOid2(TYPENAMENSP, Anum_pg_type_oid, CStringGetDatum(name),
						   ObjectIdGetDatum(nsp));
}

/* A name for something of the table's that nothing has in either schema. */
static char *
name_free_in_both(Oid table, const char *prefix, const char *label, Oid nsp)
{
	Oid nsps[] = {get_rel_namespace(table), nsp};

	for (int i = 1;; i++)
	{
		char *name = makeObjectName(psprintf("%s%s", prefix, paxos_relation_name(table)),
									psprintf("%d", i), label);
		bool taken = false;

		for (int j = 0; j < lengthof(nsps); j++)
			taken |= OidIsValid(get_relname_relid(name, nsps[j])) ||
					 OidIsValid(type_named(name, nsps[j]));
		if (!taken)
			return name;
	}
}

/*
 * What each node has named by itself goes along with the table: sequences, and the array
 * type of its rows.  Their names must decide nothing, for they are not the same
 * everywhere; and one that is taken, by something of another consensus table perhaps,
 * would keep every learner at this slot for ever.  So they give way.
 */
void
paxos_alter_make_way(Oid table, Oid nsp)
{
	Oid array = get_array_type(get_rel_type_id(table));
	Oid type = type_named(paxos_relation_name(table), nsp);
	HeapTuple tuple;
	ListCell *lc;

	/* The array type of another table that has the name of our row type; what else has
	 * it is of this node alone. */
	if (OidIsValid(type))
	{
		(void) moveArrayTypeName(type, paxos_relation_name(table), nsp);
		CommandCounterIncrement();
	}

	tuple = SearchSysCache1(TYPEOID, ObjectIdGetDatum(array));
	if (HeapTupleIsValid(tuple))
	{
		bool taken =
			OidIsValid(type_named(NameStr(((Form_pg_type) GETSTRUCT(tuple))->typname), nsp));

		ReleaseSysCache(tuple);

		/* Without the underscore, pg_dump would dump it as a type of its own. */
		if (taken)
			RenameTypeInternal(array, name_free_in_both(table, "_", "array", nsp),
							   get_rel_namespace(table));
	}

	foreach (lc, paxos_sequence_parts(table))
	{
		Oid sequence = lfirst_oid(lc);

		if (OidIsValid(paxos_ddl_holder_for_sequence(paxos_relation_name(sequence), nsp)))
			RenameRelationInternal(sequence, name_free_in_both(table, "", "seq", nsp), false,
								   false);
		CommandCounterIncrement();
	}
	CommandCounterIncrement();
}

static void
bind_schema(AlterObjectSchemaStmt *stmt, Oid table)
{
	Oid nsp = paxos_ddl_schema_here(stmt->newschema);
	ListCell *lc;

	stmt->relation = paxos_range_var(table);
	if (nsp == get_rel_namespace(table))
		return;
	foreach (lc, paxos_ddl_names_taken(table))
		name_must_be_free(lfirst(lc), nsp);
	paxos_alter_make_way(table, nsp);
}

/* REINDEX CONCURRENTLY can give the name to a new index until the lock is held. */
static Oid
locked_index_of(Oid table, const char *name)
{
	Oid locked = InvalidOid;
	Oid index;

	while ((index = index_of(table, name)) != locked)
	{
		(void) paxos_lock_for_apply(index, ShareUpdateExclusiveLock);
		locked = index;
	}
	return index;
}

/* The command has only ACCESS SHARE on the table.  PostgreSQL would wait for its own lock, as long as a VACUUM runs. */
static void
bind_comment(CommentStmt *stmt, Oid table)
{
	List *names = castNode(List, stmt->object);
	Node *last = llast(names);

	if (stmt->objtype == OBJECT_TABLE || stmt->objtype == OBJECT_MATVIEW ||
		stmt->objtype == OBJECT_COLUMN)
		(void) paxos_lock_for_apply(table, ShareUpdateExclusiveLock);
	switch (stmt->objtype)
	{
		case OBJECT_TABLE:
		case OBJECT_MATVIEW:
			stmt->object = (Node *) names_of(table);
			break;
		case OBJECT_INDEX:
			stmt->object = (Node *) names_of(locked_index_of(table, strVal(last)));
			break;
		default: /* a column, a constraint, a trigger, a policy */
			if (stmt->objtype == OBJECT_TRIGGER)
				paxos_check_trigger_names(table, strVal(last), NULL);
			stmt->object = (Node *) lappend(names_of(table), last);
			break;
	}
}

static void
bind_grant(GrantStmt *stmt, Oid table)
{
	if (stmt->objtype == OBJECT_SEQUENCE)
		paxos_sequence_bind_grant(stmt, table);
	else
		stmt->objects = list_make1(paxos_range_var(table));
}

static void
bind_drop(DropStmt *stmt, Oid table)
{
	List *names = linitial_node(List, stmt->objects);

	if (stmt->removeType != OBJECT_POLICY)
		elog(ERROR, "DROP of something unknown");
	stmt->objects = list_make1(lappend(names_of(table), llast(names)));
}

static void
bind_index(IndexStmt *stmt, Oid table)
{
	bool inh = stmt->relation->inh;

	stmt->relation = paxos_range_var(table);
	stmt->relation->inh = inh;
	name_must_be_free(stmt->idxname, get_rel_namespace(table));
}

static void
bind(const PaxosDdlOp *op, Node *stmt, Oid table, Oid made)
{
	switch (nodeTag(stmt))
	{
		case T_AlterTableStmt:
			bind_alter(op, (AlterTableStmt *) stmt, table, made);
			break;
		case T_IndexStmt:
			bind_index((IndexStmt *) stmt, table);
			break;
		case T_RenameStmt:
			bind_rename((RenameStmt *) stmt, table);
			break;
		case T_AlterObjectSchemaStmt:
			bind_schema((AlterObjectSchemaStmt *) stmt, table);
			break;
		case T_CommentStmt:
			bind_comment((CommentStmt *) stmt, table);
			break;
		case T_GrantStmt:
			bind_grant((GrantStmt *) stmt, table);
			break;
		case T_CreatePolicyStmt:
			((CreatePolicyStmt *) stmt)->table = paxos_range_var(table);
			break;
		case T_RefreshMatViewStmt:
			((RefreshMatViewStmt *) stmt)->relation = paxos_range_var(table);
			break;
		case T_DropStmt: /* of a policy */
			bind_drop((DropStmt *) stmt, table);
			break;
		default:
			elog(ERROR, "statement of an unknown kind %d", (int) nodeTag(stmt));
	}
}

/* ------------------------------------------------------------------
 * What the rows do not allow
 * ------------------------------------------------------------------
 */

static bool
without_default(ColumnDef *column)
{
	ListCell *lc;

	foreach (lc, column->constraints)
	{
		if (lfirst_node(Constraint, lc)->contype != CONSTR_NOTNULL)
			return false;
	}
	return true;
}

static int
sqlstate_of_constraint(const Constraint *c)
{
	ListCell *lc;

	switch (c->contype)
	{
		case CONSTR_CHECK:
			return ERRCODE_CHECK_VIOLATION;
		case CONSTR_UNIQUE:
			return ERRCODE_UNIQUE_VIOLATION;
		case CONSTR_EXCLUSION:
			if (c->where_clause != NULL)
				return ERRCODE_DATA_EXCEPTION;
			foreach (lc, c->exclusions)
			{
				if (linitial_node(IndexElem, lfirst_node(List, lc))->expr != NULL)
					return ERRCODE_DATA_EXCEPTION;
			}
			return ERRCODE_EXCLUSION_VIOLATION;
		default:
			/* nulls in a new primary key are found when its index is complete */
			return ERRCODE_DATA_EXCEPTION;
	}
}

/* As of one on a table that is not partitioned (ddl/apply/definition.c). */
static int
sqlstate_of_index(IndexStmt *stmt)
{
	ListCell *lc;

	if (stmt->whereClause != NULL)
		return ERRCODE_DATA_EXCEPTION;
	foreach (lc, stmt->indexParams)
	{
		if (lfirst_node(IndexElem, lc)->expr != NULL)
			return ERRCODE_DATA_EXCEPTION;
	}
	return stmt->unique ? ERRCODE_UNIQUE_VIOLATION : ERRCODE_PROGRAM_LIMIT_EXCEEDED;
}

/* The one SQLSTATE that the rows can cause, or a general one if there are several. */
static int
sqlstate_of(Node *node, Oid table)
{
	int state = 0;
	ListCell *lc;

	if (IsA(node, IndexStmt))
		return sqlstate_of_index((IndexStmt *) node);
	if (!IsA(node, AlterTableStmt))
		return ERRCODE_DATA_EXCEPTION;
	foreach (lc, ((AlterTableStmt *) node)->cmds)
	{
		AlterTableCmd *cmd = lfirst_node(AlterTableCmd, lc);
		int one = 0;

		switch (paxos_is_not_null_clause(table, cmd) ? AT_SetNotNull : cmd->subtype)
		{
			case AT_SetNotNull:
				one = ERRCODE_NOT_NULL_VIOLATION;
				break;
			case AT_AddConstraint:
				one = sqlstate_of_constraint((Constraint *) cmd->def);
				break;
			case AT_ValidateConstraint:
				one = paxos_is_foreign_key(table, cmd->name) ? ERRCODE_FOREIGN_KEY_VIOLATION
															 : ERRCODE_CHECK_VIOLATION;
				break;
			case AT_AttachPartition:
				one = ERRCODE_CHECK_VIOLATION;
				break;
			case AT_AddColumn:
				one = without_default((ColumnDef *) cmd->def) ? ERRCODE_NOT_NULL_VIOLATION
															  : ERRCODE_DATA_EXCEPTION;
				break;
			default:
				one = PaxosRebuildsColumn(cmd) ? ERRCODE_DATA_EXCEPTION : 0;
				break;
		}
		if (one != 0)
			state = state == 0 || state == one ? one : ERRCODE_DATA_EXCEPTION;
	}
	return state == 0 ? ERRCODE_DATA_EXCEPTION : state;
}

static bool
moves_partition(const Node *node)
{
	AlterTableType type;

	if (!IsA(node, AlterTableStmt) || ((const AlterTableStmt *) node)->cmds == NIL)
		return false;
	type = linitial_node(AlterTableCmd, ((const AlterTableStmt *) node)->cmds)->subtype;
	return type == AT_AttachPartition || type == AT_DetachPartition;
}

static bool
adds_primary_key_alone(Node *node)
{
	AlterTableCmd *cmd;

	if (!IsA(node, AlterTableStmt) || list_length(((AlterTableStmt *) node)->cmds) != 1)
		return false;
	cmd = linitial_node(AlterTableCmd, ((AlterTableStmt *) node)->cmds);
	return cmd->subtype == AT_AddConstraint && ((Constraint *) cmd->def)->contype == CONSTR_PRIMARY;
}

/* A step of a transaction fails on its origin alone, which can name the row to a role that may read it. */
static bool
may_see_row(const ErrorData *error)
{
	return !paxos_applying && paxos_trying &&
		   paxos_role_reads_named_table(error->schema_name, error->table_name, paxos_trying_for);
}

static void
refuse_rows(Node *stmt, Oid table, ErrorData *error)
{
	int state = sqlstate_of(stmt, table);

	if (paxos_error_of_catalogs(error))
		ReThrowError(error);
	if (adds_primary_key_alone(stmt) && (error->sqlerrcode == ERRCODE_UNIQUE_VIOLATION ||
										 error->sqlerrcode == ERRCODE_NOT_NULL_VIOLATION))
		state = error->sqlerrcode;
	/* These are about foreign keys, and do not depend on the order of the rows. */
	if (moves_partition(stmt) && (error->sqlerrcode == ERRCODE_FOREIGN_KEY_VIOLATION ||
								  error->sqlerrcode == ERRCODE_FEATURE_NOT_SUPPORTED))
		state = error->sqlerrcode;
	if (state == error->sqlerrcode)
	{
		/* Another node can meet another row first.  A duplicate key stays in the result, which ddl/origin/retry.c filters. */
		bool stays = paxos_applying &&
					 (state == ERRCODE_UNIQUE_VIOLATION || state == ERRCODE_EXCLUSION_VIOLATION);

		if (error->detail != NULL && !stays && !may_see_row(error))
			error->detail = NULL;
		ReThrowError(error);
	}
	ereport(ERROR,
			(errcode(state),
			 errmsg("the rows of table \"%s\" do not allow the schema change", get_rel_name(table)),
			 errdetail("%s.", error->message)));
}

static void
refuse_if_filled(Oid table)
{
	Relation rel;
	TupleTableSlot *row;
	Snapshot snapshot;
	TableScanDesc scan;
	bool filled;

	if (get_rel_relkind(table) != RELKIND_RELATION)
		return;
	rel = table_open(table, NoLock);
	row = table_slot_create(rel, NULL);
	snapshot = RegisterSnapshot(GetLatestSnapshot());
	scan = table_beginscan(rel, snapshot, 0, NULL);
	filled = table_scan_getnextslot(scan, ForwardScanDirection, row);

	table_endscan(scan);
	UnregisterSnapshot(snapshot);
	ExecDropSingleTupleTableSlot(row);
	table_close(rel, NoLock);
	if (filled)
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("a column with a volatile default cannot be added to consensus table "
						"\"%s\", which has rows",
						get_rel_name(table)),
				 errdetail("Each node would compute different values."),
				 errhint("Add the column without it, set the default, and UPDATE the rows."),
				 paxos_err_decided()));
}

/* ------------------------------------------------------------------
 * Carrying out
 * ------------------------------------------------------------------
 */

/* Returns false if nothing is left of the statement. */
static bool
skip_origin_only(Node *stmt, Oid table)
{
	if (!IsA(stmt, AlterTableStmt))
		return true;
	paxos_origin_only_validate((AlterTableStmt *) stmt, table);
	return ((AlterTableStmt *) stmt)->cmds != NIL;
}

/*
 * An earlier slot can have taken the grant option, on all nodes alike.  If that were no result, two concurrent statements
 * could stop every learner.  The privileges on a schema can be local.
 */
static bool
lacks_grant_option(const PaxosDdlOp *op, const Node *stmt, const ErrorData *error)
{
	return IsA(stmt, GrantStmt) && (op->flags & PAXOS_DDL_AS_OWNER) != 0 &&
		   error->sqlerrcode == ERRCODE_INSUFFICIENT_PRIVILEGE &&
		   strcmp(error->filename, "aclchk.c") == 0 &&
		   strcmp(error->message_id, "permission denied for schema %s") != 0;
}

/* The description of a local object that can make PostgreSQL refuse to change the table's row type, or NULL. */
static char *
local_user_of_rows(const Node *stmt, Oid table)
{
	ListCell *lc;

	if (!IsA(stmt, AlterTableStmt) || moves_partition(stmt))
		return NULL;
	foreach (lc, paxos_row_type_uses(table))
	{
		const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;
		int64 id;

		if (paxos_object_place(user, &id) == PAXOS_PLACE_LOCAL)
		{
			paxos_becoming_blocks(user);
			return getObjectDescription(user, true);
		}
	}
	return NULL;
}

/* Replaces PostgreSQL's error, which would be taken for the result of the command on all nodes. */
static void
report_local_user(const char *user)
{
	FlushErrorState();
	paxos_err_forget();
	ereport(ERROR,
			(errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
			 errmsg("%s of this node uses the row type of a consensus table that is altered", user),
			 errhint("Drop it, or the part of it that has the dependency.")));
}

/* A duplicate type has the same SQLSTATE, and can be local. */
static bool
is_duplicate_trigger(const ErrorData *error)
{
	return error->sqlerrcode == ERRCODE_DUPLICATE_OBJECT &&
		   strcmp(error->filename, "trigger.c") == 0;
}

static void
run_one(const PaxosDdlOp *op, Node *stmt, Oid table)
{
	MemoryContext caller = CurrentMemoryContext;
	bool clones = paxos_has_cloned_triggers(table);
	const char *local_user = local_user_of_rows(stmt, table);
	List *keys = paxos_fkey_remember_indexes(stmt, table);
	List *publications;
	Oid user;
	int security;

	if (!skip_origin_only(stmt, table))
		return;

	/* The order of these matters even if they update different catalog rows, as for a table and its column. */
	if (IsA(stmt, GrantStmt))
		paxos_lock_object_for_apply(AttributeRelationId, table, ExclusiveLock);
	publications = paxos_publications_hide(stmt, table);
	GetUserIdAndSecContext(&user, &security);
	if ((op->flags & PAXOS_DDL_AS_OWNER) != 0)
		SetUserIdAndSecContext(paxos_ddl_role_here(op->owner),
							   security | SECURITY_LOCAL_USERID_CHANGE |
								   SECURITY_RESTRICTED_OPERATION | SECURITY_NOFORCE_RLS);
	PG_TRY();
	{
		paxos_ddl_run_statement(stmt, op->sql);
	}
	PG_CATCH();
	{
		ErrorData *error;

		MemoryContextSwitchTo(caller);
		error = CopyErrorData();
		if (local_user != NULL && geterrcode() == ERRCODE_FEATURE_NOT_SUPPORTED &&
			!paxos_error_of_data_type(error))
			report_local_user(local_user);
		/* Only what is replicated can depend on a consensus table (hooks/dispatch.c). */
		if (geterrcode() == ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST)
			(void) paxos_err_decided();
		/* A partition has a trigger with the name of a clone.  The trials of version 1.2 do not find that. */
		if (clones && is_duplicate_trigger(error))
			(void) paxos_err_decided();
		if (lacks_grant_option(op, stmt, error))
		{
			(void) errcode(ERRCODE_T_R_SERIALIZATION_FAILURE); /* it is tried again, and refused */
			(void) paxos_err_decided();
		}
		if (!paxos_ddl_is_data_error())
			PG_RE_THROW();
		FlushErrorState();
		SetUserIdAndSecContext(user, security);
		refuse_rows(stmt, table, error);
	}
	PG_END_TRY();
	SetUserIdAndSecContext(user, security);
	paxos_publications_show(publications);
	paxos_fkey_choose_indexes(keys);
}

/* What ends or remakes a foreign key needs the table at its other end. */
static List *
lock_partners(Node *stmt, Oid table)
{
	List *partners;
	ListCell *lc;

	if (!paxos_alter_needs_partners(stmt))
		return NIL;
	partners = paxos_fkey_partners(table);
	foreach (lc, partners)
		(void) paxos_lock_for_ddl(lfirst_oid(lc), paxos_alter_partner_mode(stmt, table));
	return partners;
}

/* The list also has the options of the command (command/ddl_option.h). */
static void
apply_settings(const PaxosDdlOp *op)
{
	for (int i = 0; i < op->n_settings; i++)
	{
		if (GetConfigOption(op->settings[2 * i], true, false) != NULL)
			(void) set_config_option(op->settings[2 * i], op->settings[2 * i + 1], PGC_USERSET,
									 PGC_S_SESSION, GUC_ACTION_SAVE, true, ERROR, false);
	}
}

void
paxos_alter_run_on(const PaxosDdlOp *op, Oid table)
{
	List *statements = raw_parser(op->sql, RAW_PARSE_DEFAULT);
	ListCell *lc;

	apply_settings(op);
	foreach (lc, statements)
	{
		Node *stmt = lfirst_node(RawStmt, lc)->stmt;

		bind(op, stmt, table, InvalidOid);
		run_one(op, stmt, table);
		CommandCounterIncrement();
	}
}

/* The table whose parents or OF type the statement changes, or InvalidOid. */
static Oid
relinked_table(const Node *stmt, Oid table)
{
	ListCell *lc;

	foreach (lc, IsA(stmt, AlterTableStmt) ? ((const AlterTableStmt *) stmt)->cmds : NIL)
	{
		const AlterTableCmd *cmd = lfirst(lc);

		if (cmd->subtype == AT_AddInherit || cmd->subtype == AT_DropInherit ||
			cmd->subtype == AT_AddOf || cmd->subtype == AT_DropOf)
			return table;
		if ((cmd->subtype == AT_AttachPartition || cmd->subtype == AT_DetachPartition) &&
			((const AlterTableStmt *) stmt)->objtype == OBJECT_TABLE)
			return RangeVarGetRelid(castNode(PartitionCmd, cmd->def)->name, NoLock, true);
	}
	return InvalidOid;
}

static void
apply_statement(const PaxosDdlOp *op, Node *stmt, Oid table, Oid made)
{
	bool may_add_sequence = op->kind != PAXOS_DDL_NOTE;
	List *sequences = may_add_sequence ? paxos_sequence_parts(table) : NIL;
	ObjectAddress object = {RelationRelationId, table, 0};
	List *faulty = paxos_changes_columns(stmt) ? paxos_loadable_faulty(&object) : NIL;
	Oid relinked;
	ListCell *lc;

	if (!paxos_sequence_apply(stmt, table))
	{
		bind(op, stmt, table, made);
		run_one(op, stmt, table);
	}
	foreach (lc, may_add_sequence ? paxos_sequence_parts(table) : NIL)
	{
		if (list_member_oid(sequences, lfirst_oid(lc)))
			continue;
		paxos_sequence_adopt_column(lfirst_oid(lc), false);
		(void) paxos_privileges_apply(op, PAXOS_OPTION_SEQUENCE_PRIVILEGES,
									  &(ObjectAddress){RelationRelationId, lfirst_oid(lc), 0});
	}
	if (!IsA(stmt, CommentStmt))
		CacheInvalidateRelcacheByRelid(table);
	CommandCounterIncrement();
	if (paxos_changes_columns(stmt))
		paxos_loadable_check_columns(op, &object, faulty);
	relinked = relinked_table(stmt, table);
	if (OidIsValid(relinked))
		paxos_loadable_check_parents(relinked);
}

static const RangeVar *
relation_of(Node *stmt)
{
	switch (nodeTag(stmt))
	{
		case T_AlterTableStmt:
			return ((AlterTableStmt *) stmt)->relation;
		case T_RenameStmt:
			return ((RenameStmt *) stmt)->relation;
		case T_IndexStmt:
			return ((IndexStmt *) stmt)->relation;
		default:
			elog(ERROR, "statement of an unknown kind %d", (int) nodeTag(stmt));
			return NULL;
	}
}

/* A constraint that follows DETACH PARTITION repeats the bounds (ddl/origin/partition.c), so no row needs to be read. */
static void
trust_bounds(List *statements)
{
	bool detached = false;
	ListCell *lc;

	foreach (lc, statements)
	{
		Node *stmt = lfirst_node(RawStmt, lc)->stmt;
		AlterTableCmd *cmd;

		if (!IsA(stmt, AlterTableStmt))
			return;
		cmd = linitial_node(AlterTableCmd, ((AlterTableStmt *) stmt)->cmds);
		if (detached && cmd->subtype == AT_AddConstraint)
			castNode(Constraint, cmd->def)->skip_validation = true;
		detached = cmd->subtype == AT_DetachPartition;
	}
}

/*
 * An index on a partitioned table has this statement once for each partition.  It changes no column or sequence, and an
 * invalidation of the table would make PostgreSQL read the bounds of all partitions again.  So that is left to the caller.
 */
static Oid
attach_index(const PaxosDdlOp *op, Node *stmt, Oid made)
{
	Oid table = paxos_alter_table_named(op, relation_of(stmt), made);

	bind(op, stmt, table, made);
	run_one(op, stmt, table);
	CommandCounterIncrement();
	return table;
}

List *
paxos_alter_run(const PaxosDdlOp *op, List *statements, Oid made)
{
	List *partners = NIL;
	List *indexed = NIL;
	ListCell *lc;

	trust_bounds(statements);

	/* What may be used meanwhile has its indexes opened, but not changed. */
	for (int i = 0; i < op->n_tables; i++)
	{
		Oid relid = paxos_table_relid(op->table_ids[i]);

		/* For version 1.1, the partners of such a table count as altered. */
		if (paxos_ddl_only_refers_to(op, i) && paxos_version_of_statement() >= PAXOS_VERSION_1_2)
			continue;
		if (i > 0 || (op->flags & PAXOS_DDL_BESIDE) == 0)
			paxos_alter_lock_parts(statements, relid);
		foreach (lc, statements)
			partners = list_concat_unique_oid(partners,
											  lock_partners(lfirst_node(RawStmt, lc)->stmt, relid));
	}
	foreach (lc, statements)
	{
		Node *stmt = lfirst_node(RawStmt, lc)->stmt;

		if (op->kind == PAXOS_DDL_ALTER_KEYS && paxos_fkey_apply_clause(op, stmt))
			continue;
		if (IsA(stmt, GrantStmt) && OidIsValid(made))
			apply_statement(op, stmt, made, made);
		else if (moves_partition(stmt) && ((AlterTableStmt *) stmt)->objtype == OBJECT_INDEX)
			indexed = list_append_unique_oid(indexed, attach_index(op, stmt, made));
		else
			apply_statement(op, stmt, paxos_alter_table_named(op, relation_of(stmt), made), made);
	}
	foreach (lc, indexed)
		CacheInvalidateRelcacheByRelid(lfirst_oid(lc));
	CommandCounterIncrement();
	return partners;
}

/* The command also lists the tables that its foreign keys refer to.  Version 1.1 requires those to be empty, too. */
static void
require_empty_tables(const PaxosDdlOp *op)
{
	bool all = paxos_version_of_statement() < PAXOS_VERSION_1_2;

	for (int i = 0; i < op->n_tables; i++)
	{
		Oid table = paxos_table_relid(op->table_ids[i]);

		if (all || !paxos_ddl_only_refers_to(op, i))
			refuse_if_filled(table);
	}
}

List *
paxos_alter_apply(const PaxosDdlOp *op)
{
	List *statements = raw_parser(op->sql, RAW_PARSE_DEFAULT);
	List *partners = NIL;
	ListCell *lc;

	if (op->n_tables == 0)
		elog(ERROR, "a statement without a table: %s", op->sql);
	if (paxos_validated_apply(op))
		return NIL;
	if ((op->flags & PAXOS_DDL_EMPTY) != 0)
		require_empty_tables(op);
	apply_settings(op);
	if ((op->flags & PAXOS_DDL_TREE) != 0)
		return paxos_alter_run(op, statements, InvalidOid);
	foreach (lc, statements)
	{
		Node *stmt = lfirst_node(RawStmt, lc)->stmt;
		int of = op->kind == PAXOS_DDL_ALTER_KEYS ? 0 : foreach_current_index(lc);
		Oid table = paxos_table_relid(op->table_ids[Min(of, op->n_tables - 1)]);

		if (op->kind == PAXOS_DDL_ALTER_KEYS && paxos_fkey_apply_clause(op, stmt))
			continue;
		if (op->kind != PAXOS_DDL_NOTE)
		{
			paxos_alter_lock_parts(statements, table);
			partners = list_concat_unique_oid(partners, lock_partners(stmt, table));
		}
		apply_statement(op, stmt, table, InvalidOid);
	}
	return partners;
}
