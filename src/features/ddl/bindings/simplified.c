/*
 * simplified.c
 *	  Definitions must stay valid when PostgreSQL simplifies them.
 *
 * A node that joins evaluates their constant parts.  Which parts are constant can change later: a cast to a domain is
 * simplified only while the domain has no constraint.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "optimizer/optimizer.h"
#include "utils/lsyscache.h"

#include "base/compat.h"
#include "base/trial.h"
#include "ddl/bindings/reparse.h"
#include "ddl/bindings/resolution.h"
#include "ddl/bindings/simplified.h"
#include "ddl/catalog/object_use.h"
#include "tables/cascade.h"
#include "tables/origin_only.h"
#include "tables/stored_tree.h"
#include "tables/table.h"

void
paxos_simplified_check(const ObjectAddress *part, const List *trees)
{
	const char *why = NULL;
	ListCell *lc;

	if (part->classId != RelationRelationId || trees == NIL)
		return;
	if (contain_mutable_functions((Node *) trees))
		why = "One of its expressions would not be immutable.";
	foreach (lc,
			 get_rel_relkind(part->objectId) == RELKIND_PARTITIONED_TABLE ? linitial(trees) : NIL)
	{
		if (IsA(lfirst(lc), Const))
			why = "An expression of its partition key would be constant.";
	}
	if (why != NULL)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("a node that joins the cluster could not create %s",
							   getObjectDescription(part, false)),
						errdetail_internal("%s", why), errhint("Drop or change it first.")));
}

bool
paxos_casts_to_domain(Node *node, void *context)
{
	return node != NULL && (IsA(node, CoerceToDomain) ||
							expression_tree_walker(node, paxos_casts_to_domain, context));
}

static void
simplify(void *part)
{
	paxos_simplified_check(
		part, (List *) eval_const_expressions(NULL, (Node *) paxos_stored_trees(part)));
}

static void
name_part(void *description)
{
	errcontext("while evaluating the constant parts of %s", (char *) description);
}

static void
check_part(ObjectAddress *part, const ObjectAddress *whole)
{
	ErrorContextCallback context = {error_context_stack, name_part, NULL};

	if (!paxos_casts_to_domain((Node *) paxos_stored_trees(part), NULL))
		return;
	context.arg = getObjectDescription(part, false);
	error_context_stack = &context;
	paxos_simplify_as(paxos_object_owner(whole), context.arg, simplify, part);
	error_context_stack = context.previous;
}

/* Of the parts of a table. */
static bool
is_simplified_by_snapshot(const ObjectAddress *part)
{
	List *trees = part->classId == ConstraintRelationId ? paxos_stored_trees(part) : NIL;

	if (trees != NIL)
		return !paxos_check_is_origin_only(&(ConstrCheck){.ccbin = nodeToString(linitial(trees))});
	return part->classId == RelationRelationId || paxos_is_generation_expression(part);
}

void
paxos_simplified_check_domain(const ObjectAddress *domain)
{
	List *parts = paxos_object_containers(domain->objectId);
	ObjectAddress whole;
	ListCell *lt;
	ListCell *lc;

	foreach (lc, paxos_object_uses(parts))
		parts = lappend(parts, &((PaxosUse *) lfirst(lc))->user);
	foreach (lc, parts)
	{
		ObjectAddress *part = lfirst(lc);

		if (part->classId == ConstraintRelationId && paxos_replicated_whole(part, &whole) &&
			whole.classId == TypeRelationId)
			check_part(part, &whole);
	}
	foreach (lt, paxos_object_tables(domain))
	{
		ObjectAddressSet(whole, RelationRelationId, paxos_table_relid(*(int64 *) lfirst(lt)));
		foreach (lc, paxos_table_parts(whole.objectId))
		{
			if (is_simplified_by_snapshot(lfirst(lc)))
				check_part(lfirst(lc), &whole);
		}
	}
}
