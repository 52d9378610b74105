/*
 * apply.c
 *	  ALTER SEQUENCE, and numbers behind which all nodes go on, at the slot.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_inherits.h"
#include "commands/comment.h"
#include "commands/defrem.h"
#include "commands/sequence.h"
#include "commands/tablecmds.h"
#include "nodes/makefuncs.h"
#include "parser/parse_type.h"
#include "parser/parser.h"
#include "utils/lsyscache.h"

#include "base/error.h"
#include "base/shmem.h"
#include "base/version.h"
#include "command/command.h"
#include "ddl/apply/names.h"
#include "ddl/apply/object.h"
#include "ddl/apply/statement.h"
#include "ddl/catalog/object_name.h"
#include "ddl/catalog/object_use.h"
#include "sequences/apply.h"
#include "sequences/catalog.h"
#include "sequences/ordered_apply.h"
#include "sequences/ordered_catalog.h"
#include "session/yield.h"
#include "tables/object.h"
#include "tables/owned_sequences.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * Options
 * ------------------------------------------------------------------
 */

bool
paxos_sequence_has_options(const List *options)
{
	ListCell *lc;

	foreach (lc, options)
	{
		if (strcmp(lfirst_node(DefElem, lc)->defname, "generated") != 0)
			return true;
	}
	return false;
}

/* ------------------------------------------------------------------
 * At the slot
 * ------------------------------------------------------------------
 */

/* This node's first value that is not below. */
static DefElem *
spread_value(const char *name, int64 value)
{
	int node = paxos_shared->node_id;

	value += ((node - value) % PAXOS_SEQUENCE_STEP + PAXOS_SEQUENCE_STEP) % PAXOS_SEQUENCE_STEP;
	return makeDefElem(pstrdup(name), (Node *) makeFloat(psprintf(INT64_FORMAT, value)), -1);
}

/*
 * The statements below name a sequence by its column (paxos_ddl_sequence_name()).  A node can lack that of a column which has
 * no default any more, since snapshots of version 1.1 leave it out; they do nothing there.
 */
static Oid
sequence_named(Oid table, const RangeVar *name)
{
	Oid identity = name->schemaname == NULL ? paxos_sequence_of_column(table, name->relname, true)
											: InvalidOid;

	return OidIsValid(identity) ? identity : paxos_sequence_of_column(table, name->relname, false);
}

/* The defaults are as they were when it was tried, but a view may have come to use it since. */
static void
drop_sequence(const DropStmt *stmt, Oid table)
{
	char *column = strVal(linitial(linitial_node(List, stmt->objects)));
	Oid sequence = paxos_sequence_of_column(table, column, false);

	if (!OidIsValid(sequence))
		return;
	if (stmt->behavior == DROP_RESTRICT)
		paxos_object_check_drop(&sequence, 1, true, paxos_version_of_statement());
	paxos_ddl_drop_relation(sequence);
}

static void
comment_on_sequence(const CommentStmt *stmt, Oid table)
{
	Oid sequence = sequence_named(table, makeRangeVarFromNameList(castNode(List, stmt->object)));

	if (OidIsValid(sequence) && paxos_lock_for_apply(sequence, ShareUpdateExclusiveLock))
		CreateComments(sequence, RelationRelationId, 0, stmt->comment);
	CommandCounterIncrement();
}

/* The sequence keeps the name that it has if the other one is taken on this node. */
static void
rename_sequence(const RenameStmt *stmt, Oid table)
{
	Oid sequence = sequence_named(table, stmt->relation);
	Oid nsp = get_rel_namespace(table);

	paxos_ddl_clear_name(RelationRelationId, stmt->newname, nsp);
	if (OidIsValid(sequence) && !OidIsValid(get_relname_relid(stmt->newname, nsp)))
		RenameRelationInternal(sequence, stmt->newname, true, false);
	CommandCounterIncrement();
}

/* Commands of version 1.1 leave the type as it is. */
static void
fit_type(Oid sequence, const TypeName *type)
{
	if (paxos_version_of_statement() >= PAXOS_VERSION_1_2)
		paxos_sequence_fit_type(sequence, LookupTypeNameOid(NULL, type, true));
}

void
paxos_sequence_prepare_type(Oid table, const AlterTableCmd *cmd)
{
	TypeName *type = castNode(ColumnDef, cmd->def)->typeName;
	ListCell *lc;

	foreach (lc, find_all_inheritors(table, NoLock, NULL))
	{
		Oid sequence = paxos_sequence_of_column(lfirst_oid(lc), cmd->name, true);

		if (!OidIsValid(sequence))
			continue;
		fit_type(sequence, type);

		/* The range that is being handed out has the old bounds. */
		if (paxos_is_ordered(sequence))
			paxos_ordered_alter(sequence, list_make1(makeDefElem("as", copyObjectImpl(type), -1)));
	}
}

void
paxos_sequence_bind_grant(GrantStmt *stmt, Oid table)
{
	Oid sequence;

	if (stmt->objtype != OBJECT_SEQUENCE)
		return;
	sequence = sequence_named(table, linitial_node(RangeVar, stmt->objects));
	stmt->objects = list_make1(paxos_range_var(sequence));
}

bool
paxos_sequence_apply(Node *node, Oid table)
{
	AlterSeqStmt *stmt = makeNode(AlterSeqStmt);
	AlterTableCmd *cmd;
	Oid sequence;
	Oid owner;
	int32 column;
	ListCell *lc;

	if (paxos_ordered_apply(node, table))
		return true;
	if (IsA(node, DropStmt) && ((DropStmt *) node)->removeType == OBJECT_SEQUENCE)
	{
		drop_sequence((DropStmt *) node, table);
		return true;
	}
	if (IsA(node, GrantStmt) && ((GrantStmt *) node)->objtype == OBJECT_SEQUENCE)
		return !OidIsValid(
			sequence_named(table, linitial_node(RangeVar, ((GrantStmt *) node)->objects)));
	if (IsA(node, CommentStmt) && ((CommentStmt *) node)->objtype == OBJECT_SEQUENCE)
	{
		comment_on_sequence((CommentStmt *) node, table);
		return true;
	}
	if (IsA(node, RenameStmt) && ((RenameStmt *) node)->renameType == OBJECT_SEQUENCE)
	{
		rename_sequence((RenameStmt *) node, table);
		return true;
	}
	if (IsA(node, AlterSeqStmt))
	{
		AlterSeqStmt *as = (AlterSeqStmt *) node;

		sequence = paxos_ddl_sequence_of(table, get_attnum(table, as->sequence->relname));
		if (!OidIsValid(sequence))
			elog(ERROR, "column \"%s\" of table \"%s\" has no sequence on this node",
				 as->sequence->relname, get_rel_name(table));
		if (paxos_is_ordered(sequence))
		{
			paxos_ordered_alter(sequence, as->options);
			return true;
		}
		if (paxos_option_of(as->options, "as") != NULL)
			fit_type(sequence, castNode(TypeName, paxos_option_of(as->options, "as")));
		as->sequence = paxos_range_var(sequence);
		as->for_identity = sequenceIsOwned(sequence, DEPENDENCY_INTERNAL, &owner, &column);
		AlterSequence(make_parsestate(NULL), as);
		CommandCounterIncrement();
		return true;
	}
	if (!IsA(node, AlterTableStmt) || list_length(((AlterTableStmt *) node)->cmds) != 1)
		return false;
	cmd = linitial_node(AlterTableCmd, ((AlterTableStmt *) node)->cmds);
	if (cmd->subtype != AT_SetIdentity || !paxos_sequence_has_options((List *) cmd->def))
		return false;
	sequence = paxos_ddl_sequence_of(table, get_attnum(table, cmd->name));
	if (!OidIsValid(sequence))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("column \"%s\" of table \"%s\" has no sequence on this node",
							   cmd->name, get_rel_name(table))));
	if (paxos_is_ordered(sequence))
	{
		paxos_ordered_alter(sequence, (List *) cmd->def);
		return true;
	}
	stmt->sequence = paxos_range_var(sequence);
	stmt->for_identity = sequenceIsOwned(sequence, DEPENDENCY_INTERNAL, &owner, &column);
	foreach (lc, (List *) cmd->def)
	{
		DefElem *e = lfirst_node(DefElem, lc);

		stmt->options = lappend(stmt->options, e->arg != NULL && strcmp(e->defname, "cache") != 0
												   ? spread_value(e->defname, defGetInt64(e))
												   : e);
	}
	AlterSequence(make_parsestate(NULL), stmt);
	CommandCounterIncrement();
	return true;
}

/* ------------------------------------------------------------------
 * At the slot
 * ------------------------------------------------------------------
 */

static int64
number_said(const List *options)
{
	return defGetInt64(linitial_node(DefElem, options));
}

void
paxos_setval_apply(const PaxosDdlOp *op)
{
	Node *stmt = linitial_node(RawStmt, raw_parser(op->sql, RAW_PARSE_DEFAULT))->stmt;
	Oid sequence;
	int64 least;

	if (paxos_ordered_apply(stmt, InvalidOid))
		return;
	if (IsA(stmt, AlterSeqStmt))
	{
		ObjectAddress object;
		int64 altered;

		if (op->n_objects == 0 || !paxos_object_of_id(op->object_ids[0], &object, &altered))
			elog(ERROR, "a sequence that is not known: %s", op->sql);
		sequence = object.objectId;
		least = number_said(((AlterSeqStmt *) stmt)->options);
	}
	else
	{
		AlterTableCmd *cmd = linitial_node(AlterTableCmd, castNode(AlterTableStmt, stmt)->cmds);
		Oid table = paxos_table_relid(op->table_ids[0]);

		sequence = paxos_ddl_sequence_of(table, get_attnum(table, cmd->name));
		least = number_said(castNode(List, cmd->def));
	}
	if (!OidIsValid(sequence) || !paxos_lock_for_apply(sequence, RowExclusiveLock))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("a replicated sequence is missing on this node: %s", op->sql)));
	paxos_sequence_raise(sequence, least);
}
