/*
 * origin_only.c
 *	  CHECK constraints and generated columns that only the origin evaluates.
 *
 * These are the ones that call a replicated function, which is a user's code, or that are not immutable.  The session
 * that writes a row evaluates them, as in PostgreSQL, and its write set carries the result.  Other nodes would
 * evaluate them in three places, and are kept from that:
 *
 *	keyed operations	the table takes none (tables/restriction.c)
 *	ALTER TABLE			the origin validates or rewrites the rows (ddl/rewrite.c)
 *	snapshots			the rows are loaded as they come (apply/origin_only.c)
 *
 * The answer depends on the expression and on replicated state alone, so it is the same on every node.
 *
 * No state.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/pg_proc.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "tables/object.h"
#include "tables/origin_only.h"

static bool
is_replicated(Oid function, void *context)
{
	return function >= FirstNormalObjectId && paxos_object_id(ProcedureRelationId, function) != 0;
}

static bool
calls_replicated(Node *node, void *context)
{
	if (node == NULL)
		return false;
	return check_functions_in_node(node, is_replicated, NULL) ||
		   expression_tree_walker(node, calls_replicated, context);
}

bool
paxos_check_is_origin_only(const ConstrCheck *check)
{
	Node *expr = stringToNode(check->ccbin);

	return contain_mutable_functions(expr) || calls_replicated(expr, NULL);
}

bool
paxos_column_is_origin_only(TupleDesc desc, AttrNumber attnum)
{
	if (TupleDescAttr(desc, attnum - 1)->attgenerated == '\0')
		return false;
	for (int i = 0; desc->constr != NULL && i < desc->constr->num_defval; i++)
	{
		if (desc->constr->defval[i].adnum == attnum)
			return calls_replicated(stringToNode(desc->constr->defval[i].adbin), NULL);
	}
	return false;
}

bool
paxos_has_origin_only(Relation rel)
{
	TupleDesc desc = RelationGetDescr(rel);

	for (int i = 0; desc->constr != NULL && i < desc->constr->num_check; i++)
	{
		if (paxos_check_is_origin_only(&desc->constr->check[i]))
			return true;
	}
	for (int i = 0; i < desc->natts; i++)
	{
		if (paxos_column_is_origin_only(desc, (AttrNumber) (i + 1)))
			return true;
	}
	return false;
}

static bool
uses_column(const ConstrCheck *check, AttrNumber attnum)
{
	Bitmapset *columns = NULL;

	pull_varattnos(stringToNode(check->ccbin), 1, &columns);
	return bms_is_member(attnum - FirstLowInvalidHeapAttributeNumber, columns);
}

/* By its name, or else by a column. */
static bool
find_check(Oid relid, const char *name, AttrNumber attnum)
{
	Relation rel = table_open(relid, AccessShareLock);
	const TupleConstr *constr = RelationGetDescr(rel)->constr;
	bool found = false;

	for (int i = 0; constr != NULL && i < constr->num_check && !found; i++)
	{
		const ConstrCheck *check = &constr->check[i];

		found = (name != NULL ? strcmp(check->ccname, name) == 0 : uses_column(check, attnum)) &&
				paxos_check_is_origin_only(check);
	}
	table_close(rel, AccessShareLock);
	return found;
}

bool
paxos_origin_only_named(Oid relid, const char *constraint)
{
	return find_check(relid, constraint, InvalidAttrNumber);
}

bool
paxos_origin_only_uses(Oid relid, const char *column)
{
	return find_check(relid, NULL, get_attnum(relid, column));
}
