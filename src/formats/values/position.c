/*
 * position.c
 *	  paxos_position(): a value that is given at the slot.
 *
 * The position of an operation is its slot and its place in it, as one number: the same on every
 * node, and growing in the order of the log.  The session that issues a statement cannot know it,
 * so a call of the function travels as a part of an expression (values/expression_write.c), and
 * every node puts the number in its place when it carries out the command (keyed/column.c).
 *
 * Owns: which calls these are; the answer where the function is called all the same.  There the
 * rows of a statement are written before it has a slot (a transaction, a table of one node), or
 * it has none (SELECT): any number would be out of order.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "fmgr.h"
#include "nodes/nodeFuncs.h"
#include "utils/syscache.h"

#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/stand_aside.h"
#include "values/position.h"

PG_FUNCTION_INFO_V1(paxos_position);

/*
 * By its symbol: the extension can be in any schema, and nobody but a superuser makes a function
 * in C.
 */
bool
paxos_is_position(Oid function)
{
	const char *symbol = paxos_function_symbol(function);

	return symbol != NULL && strcmp(symbol, "paxos_position") == 0;
}

static bool
calls_position(Node *node, void *context)
{
	if (node == NULL)
		return false;
	return (IsA(node, FuncExpr) && paxos_is_position(((FuncExpr *) node)->funcid)) ||
		   expression_tree_walker(node, calls_position, context);
}

bool
paxos_has_position(Node *expr)
{
	return calls_position(expr, NULL);
}

/* paxos_position() */
Datum
paxos_position(PG_FUNCTION_ARGS)
{
	bool block = (!paxos_attempting && (IsTransactionBlock() || IsSubTransaction())) ||
				 (MyXactFlags & XACT_FLAGS_PIPELINING) != 0;

	ereport(
		ERROR,
		(errcode(block ? ERRCODE_ACTIVE_SQL_TRANSACTION : ERRCODE_FEATURE_NOT_SUPPORTED),
		 block ? errmsg("paxos_position() has no value in a transaction block")
			   : errmsg("paxos_position() has no value in this statement"),
		 errdetail("Its value is the position of a change in the log, which is not assigned yet "
				   "when this expression is evaluated."),
		 errhint("Use it where EXPLAIN shows PaxosKeyed: in an autocommit INSERT ... VALUES "
				 "into a consensus table, or an autocommit UPDATE of one row by its primary "
				 "key, with only columns in RETURNING.")));
	PG_RETURN_NULL();
}
