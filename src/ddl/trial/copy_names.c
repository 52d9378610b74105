/*
 * copy_names.c
 *	  The names of copies in the statement and the messages of a trial.
 *
 * The schema of the copies is replaced in the text, or omitted if that of the originals is in the search path.  It follows that
 * one in the path, so that a clause finds what another has created.  A copy must not hide its original: functions that the trial
 * calls would get another row type, and with it other overloads.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_collation.h"
#include "catalog/pg_type.h"
#include "commands/dbcommands.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_type.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "base/search_path.h"
#include "ddl/trial/copy_names.h"
#include "ddl/trial/scratch_name.h"
#include "tables/table.h"

typedef struct SchemaAlias
{
	ErrorContextCallback callback;
	const char *copy;
	const char *original;
} SchemaAlias;

/* Returns false if the schema of the originals is not in it. */
static bool
add_to_path(Oid nsp)
{
	List *entries = paxos_search_path();

	for (int i = 0; i < list_length(entries); i++)
	{
		if (paxos_search_path_schema(list_nth(entries, i)) == nsp)
		{
			paxos_search_path_set(list_insert_nth(entries, i + 1, paxos_copy_schema(nsp)));
			return true;
		}
	}
	return false;
}

/* NULL if there is nothing to replace. */
static char *
with_original(const char *message, const SchemaAlias *alias)
{
	if (message == NULL || strstr(message, alias->copy) == NULL)
		return NULL;
	return TextDatumGetCString(DirectFunctionCall3Coll(
		replace_text, C_COLLATION_OID, CStringGetTextDatum(message),
		CStringGetTextDatum(alias->copy), CStringGetTextDatum(alias->original)));
}

static void
rewrite_message(void *alias)
{
	MemoryContext scratch;
	MemoryContext caller;
	const ErrorData *error;
	const char *message;
	const char *detail;
	const char *hint;

	if (geterrcode() == ERRCODE_OUT_OF_MEMORY)
		return;
	scratch = AllocSetContextCreate(CurrentMemoryContext, "paxos message", ALLOCSET_SMALL_SIZES);
	caller = MemoryContextSwitchTo(scratch);
	error = CopyErrorData();
	message = with_original(error->message, alias);
	detail = with_original(error->detail, alias);
	hint = with_original(error->hint, alias);
	MemoryContextSwitchTo(caller);
	if (message != NULL)
		errmsg_internal("%s", message);
	if (detail != NULL)
		errdetail_internal("%s", detail);
	if (hint != NULL)
		errhint("%s", hint);
	MemoryContextDelete(scratch);
}

void
paxos_copy_show(Oid nsp)
{
	SchemaAlias *alias = palloc(sizeof(SchemaAlias));

	alias->copy = psprintf("%s.", paxos_copy_schema(nsp));
	alias->original =
		add_to_path(nsp) ? "" : psprintf("%s.", quote_identifier(paxos_schema_name(nsp)));
	alias->callback = (ErrorContextCallback){error_context_stack, rewrite_message, alias};
	error_context_stack = &alias->callback;
}

/* ---- expressions that name the table ---- */

/* Like raw_expression_tree_walker(), but also for the clauses of a table, and not into subqueries. */
static bool
walk_clause(Node *node, bool (*walker)(Node *, void *), void *context)
{
	ListCell *lc;

	switch (nodeTag(node))
	{
		case T_SelectStmt:
			return false;
		case T_ColumnDef:
			return walker(((ColumnDef *) node)->raw_default, context) ||
				   walker((Node *) ((ColumnDef *) node)->constraints, context);
		case T_Constraint:
			foreach (lc, ((Constraint *) node)->exclusions)
				(void) walker(linitial(lfirst(lc)), context);
			return walker(((Constraint *) node)->raw_expr, context) ||
				   walker(((Constraint *) node)->where_clause, context);
		case T_IndexElem:
			return walker(((IndexElem *) node)->expr, context);
		case T_PartitionElem:
			return walker(((PartitionElem *) node)->expr, context);
		default:
			return raw_expression_tree_walker(node, walker, context);
	}
}

/* 'qualifier' has the names of the database, the schema and the table. */
static bool
remove_schema(Node *node, void *qualifier)
{
	List *fields;
	int length;

	if (node == NULL)
		return false;
	if (!IsA(node, ColumnRef))
		return walk_clause(node, remove_schema, qualifier);
	fields = ((ColumnRef *) node)->fields;
	length = list_length(fields);
	if ((length == 3 || length == 4) &&
		equal(list_copy_head(fields, length - 1), list_copy_tail(qualifier, 4 - length)))
		((ColumnRef *) node)->fields = list_copy_tail(fields, length - 2);
	return false;
}

void
paxos_copy_remove_schema(Node *expr, Oid nsp, const char *table)
{
	(void) remove_schema(expr, list_make3(makeString(get_database_name(MyDatabaseId)),
										  makeString(paxos_schema_name(nsp)),
										  makeString(pstrdup(table))));
}

static bool
is_whole_row(const Node *node, Oid table)
{
	const List *fields = IsA(node, ColumnRef) ? ((const ColumnRef *) node)->fields : NIL;

	check_stack_depth();
	if (IsA(node, TypeCast))
		return is_whole_row(((const TypeCast *) node)->arg, table) &&
			   LookupTypeNameOid(NULL, ((const TypeCast *) node)->typeName, true) ==
				   get_rel_type_id(table);
	return fields != NIL && (IsA(llast(fields), A_Star) ||
							 (list_length(fields) == 1 &&
							  get_attnum(table, strVal(linitial(fields))) == InvalidAttrNumber));
}

static bool
remove_row_casts(Node *node, void *table)
{
	if (node == NULL)
		return false;
	if (IsA(node, TypeCast) && is_whole_row(node, *(Oid *) table))
		((TypeCast *) node)->typeName = makeTypeNameFromOid(RECORDOID, -1);
	return walk_clause(node, remove_row_casts, table);
}

/* A cast to record leaves a row as it is. */
void
paxos_copy_remove_row_casts(Node *expr, Oid table)
{
	(void) remove_row_casts(expr, &table);
}
