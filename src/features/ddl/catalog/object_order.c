/*
 * object_order.c
 *	  The order in which replicated objects can be created on a node that loads a snapshot.
 *
 * A snapshot creates each object with one statement: first those that need no table, then the tables, then the rest.
 * CREATE OR REPLACE and ALTER can produce definitions for which no such order exists, and nodes could then no longer
 * join.  These statements are rejected at their slot, because two of them can be harmless each on its own.
 *
 * Users determine the depth of the graph and the number of its paths, so it is walked without recursion, and every
 * object is visited once.
 *
 * No state.
 */
#include "postgres.h"

#include "access/relation.h"
#include "catalog/dependency.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_cast.h"
#include "catalog/pg_class.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_operator.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_rewrite.h"
#include "catalog/pg_trigger.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "rewrite/rewriteHandler.h"
#include "utils/hsearch.h"
#include "utils/lsyscache.h"

#include "base/address_list.h"
#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/error.h"
#include "ddl/bindings/reparse.h"
#include "ddl/bindings/resolution.h"
#include "ddl/catalog/object_order.h"
#include "ddl/catalog/object_use.h"
#include "tables/object.h"

typedef struct Visit
{
	PaxosOrderedObject object; /* begins with the hash key */
	PaxosDdlOp needs;
	int next; /* of the objects that it needs */
	bool done;
} Visit;

/* Before PostgreSQL 16 the query of every view names the view, but not in a FROM clause. */
static bool
names_relation(Node *node, Oid *relid)
{
	if (node == NULL)
		return false;
	if (IsA(node, Query))
		return query_tree_walker((Query *) node, names_relation, relid, QTW_EXAMINE_RTES_BEFORE);
	if (IsA(node, RangeTblEntry))
		return ((RangeTblEntry *) node)->relid == *relid && ((RangeTblEntry *) node)->inFromCl;
	if (IsA(node, Const))
	{
		const Const *c = (Const *) node;

		return c->consttype == REGCLASSOID && !c->constisnull &&
			   DatumGetObjectId(c->constvalue) == *relid;
	}
	return expression_tree_walker(node, names_relation, relid);
}

static bool
view_names_itself(Oid relid)
{
	Relation view = relation_open(relid, AccessShareLock);
	bool found = names_relation((Node *) get_view_query(view), &relid);

	relation_close(view, NoLock);
	return found;
}

/* paxos_object_needs() leaves this out, because the parts of some objects always refer to each other. */
static bool
needs_itself(const ObjectAddress *object)
{
	bool is_view =
		object->classId == RelationRelationId && get_rel_relkind(object->objectId) == RELKIND_VIEW;
	bool is_domain =
		object->classId == TypeRelationId && get_typtype(object->objectId) == TYPTYPE_DOMAIN;
	bool found = is_view && view_names_itself(object->objectId);
	List *parts;
	ListCell *lp;
	ListCell *lc;

	if (!is_view && !is_domain && object->classId != ProcedureRelationId)
		return false;
	parts = paxos_object_parts(object);
	foreach (lp, parts)
	{
		const ObjectAddress *part = lfirst(lp);

		foreach (lc, paxos_scan_dependencies_of(part->classId, part->objectId))
		{
			const FormData_pg_depend *d = lfirst_form(lc);

			found |= d->deptype == DEPENDENCY_NORMAL && d->refclassid != RelationRelationId &&
					 paxos_has_address(parts, d->refclassid, d->refobjid);
		}
	}
	return found;
}

/* PostgreSQL records no dependency on a cast. */
static void
need_casts(PaxosDdlOp *needs, const ObjectAddress *object)
{
	ListCell *lc;
	ListCell *lk;

	foreach (lc, paxos_replicated_casts() != NIL ? paxos_object_parts(object) : NIL)
	{
		foreach (lk, paxos_reparse_casts(lfirst(lc)))
		{
			int64 id = paxos_object_id(CastRelationId, lfirst_oid(lk));

			if (id != 0)
				paxos_object_need(needs, id);
		}
	}
}

/* NULL if there is no such object. */
static Visit *
begin_visit(HTAB *visits, int64 id)
{
	PaxosOrderedObject object = {.id = id};
	int64 schema = 0;
	Visit *visit;

	if (!paxos_object_of_id(id, &object.address, &object.altered))
		return NULL;
	visit = hash_search(visits, &id, HASH_ENTER, NULL);
	*visit = (Visit){.object = object};
	paxos_object_needs(&visit->needs, &object.address);
	need_casts(&visit->needs, &object.address);
	if (object.address.classId != NamespaceRelationId)
		schema = paxos_object_id(NamespaceRelationId, paxos_object_schema(&object.address));
	if (schema != 0)
		paxos_object_need(&visit->needs, schema);
	visit->object.late = visit->needs.n_tables > 0;
	return visit;
}

/* A depth-first search, which appends an object when it has finished with it. */
static List *
append_in_order(List *order, HTAB *visits, Visit *root)
{
	List *path = list_make1(root);

	while (path != NIL)
	{
		Visit *visit = llast(path);
		Visit *needed;

		CHECK_FOR_INTERRUPTS();
		if (visit->next == visit->needs.n_objects)
		{
			visit->done = true;
			order = lappend(order, &visit->object);
			path = list_delete_last(path);
			continue;
		}
		needed = hash_search(visits, &visit->needs.object_ids[visit->next], HASH_FIND, NULL);
		if (needed != NULL)
		{
			needed->object.circular |= !needed->done;
			visit->object.late |= needed->object.late;
			visit->next++;
		}
		else if ((needed = begin_visit(visits, visit->needs.object_ids[visit->next])) != NULL)
			path = lappend(path, needed);
		else
			visit->next++;
	}
	return order;
}

List *
paxos_object_order(const List *ids)
{
	HASHCTL ctl = {
		.keysize = sizeof(int64), .entrysize = sizeof(Visit), .hcxt = CurrentMemoryContext};
	HTAB *visits =
		hash_create("paxos object order", 16, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	List *order = NIL;
	ListCell *lc;

	foreach (lc, ids)
	{
		Visit *root;

		if (hash_search(visits, lfirst(lc), HASH_FIND, NULL) != NULL)
			continue;
		root = begin_visit(visits, *(int64 *) lfirst(lc));
		if (root != NULL)
			order = append_in_order(order, visits, root);
	}
	return order;
}

bool
paxos_object_late(const ObjectAddress *object)
{
	int64 id = paxos_object_id(object->classId, object->objectId);
	List *order = paxos_object_order(list_make1(&id));

	return order != NIL && ((PaxosOrderedObject *) llast(order))->late;
}

/* Columns can have this type, so it must exist before the tables do. */
static void
check_column_type(int64 id, const ObjectAddress *type, int64 late_id)
{
	ListCell *lc;

	foreach (lc, paxos_object_order(list_make1(&id)))
	{
		if (((PaxosOrderedObject *) lfirst(lc))->id == late_id)
			ereport(
				ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("%s would depend on a consensus table", getObjectDescription(type, false)),
				 errdetail("A node that joins the cluster creates types before tables."),
				 errhint("Put the default on the columns, or call a function whose body is a "
						 "string."),
				 paxos_err_decided()));
	}
}

/* Can a snapshot create this part of a table after the object that it uses, if that comes after the tables? */
static bool
can_wait(const PaxosUse *use)
{
	if (use->user.classId == AttrDefaultRelationId)
		return use->used.classId == ProcedureRelationId &&
			   !paxos_is_generation_expression(&use->user);
	return use->user.classId == TriggerRelationId || use->user.classId == PolicyRelationId ||
		   use->user.classId == RewriteRelationId;
}

/* A part of a consensus table that needs the object before the tables exist; NULL if none. */
static const ObjectAddress *
early_user(const ObjectAddress *object)
{
	ListCell *lc;

	foreach (lc, paxos_object_uses(paxos_object_parts(object)))
	{
		const PaxosUse *use = lfirst(lc);
		int64 id;

		if (!can_wait(use) && paxos_object_place(&use->user, &id) == PAXOS_PLACE_TABLE)
			return &use->user;
	}
	return NULL;
}

static void
check_used_object(int64 id, const ObjectAddress *object, int64 late_id)
{
	const ObjectAddress *user = early_user(object);
	ListCell *lc;

	foreach (lc, user != NULL ? paxos_object_order(list_make1(&id)) : NIL)
	{
		if (((PaxosOrderedObject *) lfirst(lc))->id == late_id)
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("%s would depend on a consensus table",
							getObjectDescription(object, false)),
					 errdetail("A node that joins the cluster creates it before the tables, "
							   "because %s uses it.",
							   getObjectDescription(user, false)),
					 errhint("Use a function whose body is a string."), paxos_err_decided()));
	}
}

/* Does a generated column of a consensus table call this function or operator? */
static bool
is_called_by_generated_column(const ObjectAddress *object)
{
	ListCell *lc;

	foreach (lc, paxos_object_uses(paxos_object_parts(object)))
	{
		const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;
		int64 id;

		if (user->classId == OperatorRelationId
				? object->classId == ProcedureRelationId && is_called_by_generated_column(user)
				: paxos_is_generation_expression(user) &&
					  paxos_object_place(user, &id) == PAXOS_PLACE_TABLE)
			return true;
	}
	return false;
}

const PaxosOrderedObject *
paxos_object_check_cycle(int64 id)
{
	List *order = paxos_object_order(list_make1(&id));
	const PaxosOrderedObject *changed = llast(order);

	if (changed->circular || needs_itself(&changed->address))
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("%s would depend on itself", getObjectDescription(&changed->address, false)),
			 errdetail("A node that joins the cluster could not create it."),
			 errhint("Write the body of a recursive function as a string."), paxos_err_decided()));
	return changed;
}

/* Can anything but views need the object, at any depth?  No table or type can then be waiting for it. */
static bool
is_needed_beyond_views(const ObjectAddress *object)
{
	List *found = paxos_append_address(NIL, object->classId, object->objectId);

	/* PostgreSQL records no dependency on a cast. */
	if (object->classId == CastRelationId)
		return true;

	/* The list grows on the way. */
	for (int i = 0; i < list_length(found); i++)
	{
		ListCell *lc;

		CHECK_FOR_INTERRUPTS();
		foreach (lc, paxos_object_uses(paxos_object_parts(list_nth(found, i))))
		{
			const ObjectAddress *user = &((PaxosUse *) lfirst(lc))->user;
			Oid view =
				user->classId == RewriteRelationId ? paxos_object_relation(user) : InvalidOid;

			if (get_rel_relkind(view) != RELKIND_VIEW ||
				paxos_object_id(user->classId, user->objectId) != 0)
				return true;
			if (!paxos_has_address(found, RelationRelationId, view))
				found = paxos_append_address(found, RelationRelationId, view);
		}
	}
	return false;
}

void
paxos_object_check_order(int64 id)
{
	const PaxosOrderedObject *changed = paxos_object_check_cycle(id);
	List *affected = NIL;
	ListCell *lc;

	if (changed->late)
		affected = is_needed_beyond_views(&changed->address) ? paxos_object_ids() : list_make1(&id);
	foreach (lc, affected)
	{
		int64 other = *(int64 *) lfirst(lc);
		ObjectAddress object;
		int64 altered;

		if (!paxos_object_of_id(other, &object, &altered))
			continue;
		if (object.classId == TypeRelationId && paxos_object_type_trouble(object.objectId) == NULL)
			check_column_type(other, &object, id);
		if (object.classId != NamespaceRelationId)
			check_used_object(other, &object, id);
	}
	if (changed->address.classId == ProcedureRelationId &&
		func_volatile(changed->address.objectId) != PROVOLATILE_IMMUTABLE &&
		is_called_by_generated_column(&changed->address))
		ereport(ERROR,
				(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				 errmsg("%s must remain immutable", getObjectDescription(&changed->address, false)),
				 errdetail("A generated column calls it.  A node that joins the cluster could not "
						   "create that table."),
				 errhint("Declare it IMMUTABLE, or drop the expression of the column first."),
				 paxos_err_decided()));
}
