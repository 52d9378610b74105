/*
 * limits.c
 *	  Limits on the rows that commands compute at their slot.
 *
 * A session checks the rows that it sends.  Keyed operations and DDL also make rows that no session
 * has seen, and these must meet the same limits, or they could not be dumped and restored, sent to
 * a new member, or changed by a transaction.  The checks depend on the row alone, so every node
 * reaches the same verdict.  Callers apply them to commands of protocol version 4 and later.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/tableam.h"
#include "catalog/namespace.h"
#include "catalog/pg_inherits.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_collate.h"
#include "parser/parse_expr.h"
#include "parser/parse_relation.h"
#include "rewrite/rewriteHandler.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "apply/limits.h"
#include "base/compat.h"
#include "tables/parsed_text.h"
#include "values/nesting.h"
#include "values/row_size.h"
#include "values/value_check.h"

/* ---- one row ---- */

static void
check_values(TupleTableSlot *row, bool only_generated)
{
	TupleDesc desc = row->tts_tupleDescriptor;

	slot_getallattrs(row);
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);

		if (!att->attisdropped && !row->tts_isnull[i] &&
			(att->attgenerated != '\0' || !only_generated))
			(void) paxos_value_check_computed(att->atttypid, att->atttypmod, row->tts_values[i]);
	}
}

void
paxos_limits_check_generated(TupleTableSlot *row)
{
	check_values(row, true);
}

/* ---- DDL ---- */

/* A new column's default of more than this is worth a scan of the table. */
#define LARGE_DEFAULT_BYTES 1024

/* A table as it was before the statement. */
typedef struct Before
{
	Oid relid;
	Oid filenode;
	int natts;
} Before;

/* The raw expressions that a statement evaluates over the rows of a table. */
typedef struct Evaluated
{
	List *conversions;     /* USING clauses, over the columns as they are */
	List *expressions;     /* over the columns as they will be */
	List *inherited;       /* those of them that inheritance children get, too */
	List *changed_columns; /* names of columns that are added or get another type */
	bool validates;        /* constraints that exist already */
} Evaluated;

/* An index evaluates it only for rows that meet its predicate, if it has one. */
static void
add_index_element(Evaluated *e, const IndexElem *element, Node *predicate)
{
	Node *expr = element->expr;

	if (expr != NULL && predicate != NULL)
	{
		CaseExpr *partial = makeNode(CaseExpr);
		CaseWhen *when = makeNode(CaseWhen);

		when->expr = (Expr *) predicate;
		when->result = (Expr *) expr;
		partial->args = list_make1(when);
		expr = (Node *) partial;
	}
	e->expressions = lappend(e->expressions, expr);
}

static void
add_constraint(Evaluated *e, const Constraint *constraint)
{
	ListCell *lc;

	if (constraint->skip_validation)
		return;
	e->expressions = lappend(e->expressions, constraint->raw_expr);
	if (!constraint->is_no_inherit)
		e->inherited = lappend(e->inherited, constraint->raw_expr);
	e->expressions = lappend(e->expressions, constraint->where_clause);
	foreach (lc, constraint->exclusions)
		add_index_element(e, linitial(lfirst(lc)), constraint->where_clause);
}

static void
add_subcommand(Evaluated *e, const AlterTableCmd *cmd)
{
	const ColumnDef *column = (ColumnDef *) cmd->def;
	ListCell *lc;

	switch (cmd->subtype)
	{
		case AT_AddConstraint:
			add_constraint(e, castNode(Constraint, cmd->def));
			break;
		case AT_AddColumn:
			e->changed_columns = lappend(e->changed_columns, makeString(column->colname));
			foreach (lc, column->constraints)
				add_constraint(e, lfirst_node(Constraint, lc));
			break;
		case AT_AlterColumnType:
			e->changed_columns = lappend(e->changed_columns, makeString(cmd->name));
			e->conversions = lappend(e->conversions, column->raw_default);
			break;
#ifdef PAXOS_HAS_SET_EXPRESSION
		case AT_SetExpression:
			e->changed_columns = lappend(e->changed_columns, makeString(cmd->name));
			e->expressions = lappend(e->expressions, cmd->def);
			e->inherited = lappend(e->inherited, cmd->def);
			break;
#endif
		case AT_ValidateConstraint:
			e->validates = true;
			break;
		default:
			break;
	}
}

static bool
names_column(Node *node, void *names)
{
	if (node == NULL)
		return false;
	if (IsA(node, ColumnRef))
		return list_member(names, llast(((ColumnRef *) node)->fields));
	return raw_expression_tree_walker(node, names_column, names);
}

/* Expressions over one of 'changed_columns' cannot be evaluated before the statement. */
static List *
parsed_arguments(Relation rel, List *expressions, List *changed_columns, const char *sql)
{
	ParseState *pstate = make_parsestate(NULL);
	List *arguments = NIL;
	ListCell *lc;

	pstate->p_sourcetext = sql;
	addNSItemToQuery(pstate,
					 addRangeTableEntryForRelation(pstate, rel, AccessShareLock, NULL, false, true),
					 false, true, true);
	foreach (lc, expressions)
	{
		Node *expr = lfirst(lc);

		if (expr == NULL || names_column(expr, changed_columns))
			continue;
		expr = transformExpr(pstate, copyObject(expr), EXPR_KIND_OTHER);
		assign_expr_collations(pstate, expr);
		arguments =
			list_concat(arguments, paxos_nesting_parsed_arguments(PaxosExpandGenerated(expr, rel)));
	}
	free_parsestate(pstate);
	return arguments;
}

/* Checks the arguments over every row, and with 'whole' also the values and size of the row. */
static void
check_rows(Relation rel, List *arguments, bool whole)
{
	MemoryContext per_row =
		AllocSetContextCreate(CurrentMemoryContext, "paxos limits", ALLOCSET_DEFAULT_SIZES);
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	TableScanDesc scan = table_beginscan(rel, snapshot, 0, NULL);
	TupleTableSlot *row = table_slot_create(rel, NULL);

	while (table_scan_getnextslot(scan, ForwardScanDirection, row))
	{
		MemoryContext caller = MemoryContextSwitchTo(per_row);

		CHECK_FOR_INTERRUPTS();
		paxos_parsed_check_row(arguments, row);
		if (whole)
		{
			check_values(row, false);
			paxos_row_check_size(rel, row, NULL);
			paxos_row_check_fits(rel, row);
		}
		MemoryContextSwitchTo(caller);
		MemoryContextReset(per_row);
	}
	ExecDropSingleTupleTableSlot(row);
	table_endscan(scan);
	UnregisterSnapshot(snapshot);
	MemoryContextDelete(per_row);
}

static Before *
check_before(Oid relid, const Evaluated *e, const char *sql)
{
	Relation rel = table_open(relid, AccessShareLock);
	Before *before = palloc(sizeof(Before));
	List *arguments = list_concat(parsed_arguments(rel, e->conversions, NIL, sql),
								  parsed_arguments(rel, e->expressions, e->changed_columns, sql));

	if (e->validates)
		arguments = list_concat(arguments, paxos_parsed_arguments(rel, PAXOS_PARSED_BY_OTHERS));
	if (arguments != NIL)
		check_rows(rel, arguments, false);
	*before = (Before){relid, rel->rd_rel->relfilenode, RelationGetNumberOfAttributes(rel)};
	table_close(rel, NoLock);
	return before;
}

List *
paxos_limits_before_ddl(Node *stmt, const char *sql)
{
	Evaluated e = {0};
	const RangeVar *name = NULL;
	List *tables = NIL;
	Oid relid;
	ListCell *lc;

	if (IsA(stmt, IndexStmt))
	{
		name = ((IndexStmt *) stmt)->relation;
		e.expressions = list_make1(((IndexStmt *) stmt)->whereClause);
		foreach (lc, ((IndexStmt *) stmt)->indexParams)
			add_index_element(&e, lfirst(lc), ((IndexStmt *) stmt)->whereClause);
	}
	else if (IsA(stmt, AlterTableStmt))
	{
		name = ((AlterTableStmt *) stmt)->relation;
		foreach (lc, ((AlterTableStmt *) stmt)->cmds)
			add_subcommand(&e, lfirst_node(AlterTableCmd, lc));
	}
	if (name == NULL || (e.expressions == NIL && e.changed_columns == NIL && !e.validates))
		return NIL;
	relid = RangeVarGetRelid(name, NoLock, true);
	if (!OidIsValid(relid))
		return NIL;
	foreach (lc, name->inh ? find_all_inheritors(relid, NoLock, NULL) : list_make1_oid(relid))
	{
		if (RELKIND_HAS_TABLE_AM(get_rel_relkind(lfirst_oid(lc))))
			tables = lappend(tables, check_before(lfirst_oid(lc), &e, sql));

		/* The table itself is the first. */
		if (get_rel_relkind(relid) != RELKIND_PARTITIONED_TABLE)
			e.expressions = e.inherited;
	}
	return tables;
}

/*
 * Checks the defaults that the existing rows have been given.  Returns whether the new columns can make a row too large.
 * Stored rows lack them, but have them on a node that joins.
 */
static bool
check_new_defaults(TupleDesc desc, int old_natts)
{
	Size bytes = 0;
	bool any = paxos_row_header_grows(old_natts, desc->natts);

	for (int i = old_natts; i < desc->natts; i++)
	{
		Form_pg_attribute att = TupleDescAttr(desc, i);
		bool isnull;
		Datum value = getmissingattr(desc, i + 1, &isnull);

		if (isnull)
			continue;
		(void) paxos_value_check_computed(att->atttypid, att->atttypmod, value);
		bytes += paxos_value_bytes(att->atttypid, value);
		any = true;
	}
	return bytes > LARGE_DEFAULT_BYTES || (any && !paxos_row_always_fits(desc));
}

void
paxos_limits_after_ddl(List *tables)
{
	ListCell *lc;

	foreach (lc, tables)
	{
		const Before *before = lfirst(lc);
		Relation rel = table_open(before->relid, NoLock);

		if (rel->rd_rel->relfilenode != before->filenode ||
			check_new_defaults(RelationGetDescr(rel), before->natts))
			check_rows(rel, NIL, true);
		table_close(rel, NoLock);
	}
}
