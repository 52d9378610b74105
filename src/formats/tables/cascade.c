/*
 * cascade.c
 *	  What depends on an object, and would be dropped with it.
 *
 * The learner has to lock those objects before PostgreSQL would wait for them, and DROP INDEX CONCURRENTLY must not
 * lock them at all.  So the dependencies are followed here, by the rules of PostgreSQL's dependency.c.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_depend.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "utils/fmgroids.h"
#include "utils/hsearch.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "base/address_list.h"
#include "tables/cascade.h"
#include "tables/inheritance.h"
#include "tables/object.h"

/* As many are named in an error. */
#define MAX_NAMED 100

typedef struct Going
{
	ObjectAddress object;
	ObjectAddress dependee; /* the first object that it was found to depend on */
	bool named;             /* by nothing but dependencies that need CASCADE */
	List *unvisited;        /* dependencies on it, the next one last */
} Going;

/* An entry of a hash table: an object, and the Going of it and of its columns. */
typedef struct Seen
{
	ObjectAddress whole;
	List *going;
} Seen;

/* Of the dependencies of an object, or on it: a list of Form_pg_depend. */
static List *
dependencies(const ObjectAddress *object, bool on_it)
{
	Relation depend = table_open(DependRelationId, AccessShareLock);
	ScanKeyData key[3];
	SysScanDesc scan;
	HeapTuple tuple;
	List *result = NIL;

	ScanKeyInit(&key[0], on_it ? Anum_pg_depend_refclassid : Anum_pg_depend_classid,
				BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(object->classId));
	ScanKeyInit(&key[1], on_it ? Anum_pg_depend_refobjid : Anum_pg_depend_objid,
				BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(object->objectId));
	ScanKeyInit(&key[2], on_it ? Anum_pg_depend_refobjsubid : Anum_pg_depend_objsubid,
				BTEqualStrategyNumber, F_INT4EQ, Int32GetDatum(object->objectSubId));
	scan = systable_beginscan(depend, on_it ? DependReferenceIndexId : DependDependerIndexId, true,
							  NULL, object->objectSubId != 0 ? 3 : 2, key);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_depend copy = palloc(sizeof(FormData_pg_depend));

		memcpy(copy, GETSTRUCT(tuple), sizeof(FormData_pg_depend));
		result = lappend(result, copy);
	}
	systable_endscan(scan);
	table_close(depend, AccessShareLock);
	return result;
}

/* The newer last.  PostgreSQL visits those first. */
static int
compare(const ListCell *a, const ListCell *b)
{
	const FormData_pg_depend *x = lfirst(a);
	const FormData_pg_depend *y = lfirst(b);

	return x->objid != y->objid ? (x->objid > y->objid ? 1 : -1) : y->objsubid - x->objsubid;
}

List *
paxos_dependencies_of(const ObjectAddress *object)
{
	return dependencies(object, false);
}

List *
paxos_dependencies_on(const ObjectAddress *object)
{
	return dependencies(object, true);
}

List *
paxos_table_parts(Oid relid)
{
	List *parts = paxos_append_address(NIL, RelationRelationId, relid);
	ObjectAddresses *known = new_object_addresses();

	/* The list grows on the way. */
	for (int i = 0; i < list_length(parts); i++)
	{
		ListCell *lc;

		foreach (lc, dependencies(list_nth(parts, i), true))
		{
			const FormData_pg_depend *d = lfirst(lc);
			ObjectAddress part = {d->classid, d->objid, 0};
			bool is_table = d->classid == RelationRelationId &&
							(d->objid == relid || get_rel_relkind(d->objid) == RELKIND_RELATION ||
							 get_rel_relkind(d->objid) == RELKIND_PARTITIONED_TABLE);

			if ((d->deptype != DEPENDENCY_AUTO && d->deptype != DEPENDENCY_INTERNAL) || is_table ||
				object_address_present(&part, known))
				continue;
			add_exact_object_address(&part, known);
			parts = paxos_append_address(parts, d->classid, d->objid);
		}
	}
	return parts;
}

ObjectAddress
paxos_cascade_whole(const ObjectAddress *part)
{
	ObjectAddress whole = *part;
	ListCell *lc;

	foreach (lc, dependencies(part, false))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (d->deptype == DEPENDENCY_INTERNAL && d->objsubid == part->objectSubId)
			ObjectAddressSubSet(whole, d->refclassid, d->refobjid, d->refobjsubid);
	}
	return whole;
}

/* Pushes the object onto the stack, unless it has been seen. */
static List *
visit(List *stack, HTAB *table, const ObjectAddress *object, const ObjectAddress *dependee,
	  bool named)
{
	bool found;
	Seen *seen = hash_search(table, &(ObjectAddress){object->classId, object->objectId, 0},
							 HASH_ENTER, &found);
	ListCell *lc;
	Going *g;

	if (!found)
		seen->going = NIL;
	foreach (lc, seen->going)
	{
		g = lfirst(lc);
		if (g->object.objectSubId == object->objectSubId)
			g->named &= named;
		else if (object->objectSubId == 0)
			g->named = false; /* a column goes with its table */
		if (g->object.objectSubId == 0 || g->object.objectSubId == object->objectSubId)
			return stack;
	}
	g = palloc(sizeof(Going));
	*g = (Going){*object, *dependee, named, dependencies(object, true)};
	list_sort(g->unvisited, compare);
	seen->going = lappend(seen->going, g);
	return lappend(stack, g);
}

/*
 * A list of Going.  Like PostgreSQL, this names objects in the reverse of the order in which it has finished with them.
 * It does not recurse, because any role can make a long chain of temporary views.
 */
static List *
find_all(const List *objects)
{
	HASHCTL ctl = {
		.keysize = sizeof(ObjectAddress), .entrysize = sizeof(Seen), .hcxt = CurrentMemoryContext};
	HTAB *table = hash_create("paxos cascade", 32, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	List *finished = NIL;
	List *going = NIL;
	ListCell *lc;

	foreach (lc, objects)
	{
		List *stack = visit(NIL, table, lfirst(lc), lfirst(lc), false);

		while (stack != NIL)
		{
			Going *g = llast(stack);
			const FormData_pg_depend *d;
			ObjectAddress user;

			if (g->unvisited == NIL)
			{
				finished = lappend(finished, g);
				stack = list_delete_last(stack);
				continue;
			}
			d = llast(g->unvisited);
			g->unvisited = list_delete_last(g->unvisited);
			ObjectAddressSubSet(user, d->classid, d->objid, d->objsubid);
			if (d->deptype != DEPENDENCY_INTERNAL)
				user = paxos_cascade_whole(&user);
			stack = visit(stack, table, &user, &g->object, d->deptype == DEPENDENCY_NORMAL);
		}
	}
	hash_destroy(table);
	for (int i = list_length(finished) - 1; i >= 0; i--)
		going = lappend(going, list_nth(finished, i));
	return going;
}

List *
paxos_cascade_all(const List *objects)
{
	List *result = NIL;
	ListCell *lc;

	foreach (lc, find_all(objects))
		result = lappend(result, &((Going *) lfirst(lc))->object);
	return result;
}

static List *
find_named(const List *objects)
{
	List *going = find_all(objects);
	ListCell *lc;

	foreach (lc, going)
	{
		if (!((Going *) lfirst(lc))->named)
			going = foreach_delete_current (going, lc);
	}
	return going;
}

bool
paxos_cascade_is_needed(const ObjectAddress *object)
{
	return find_named(list_make1((void *) object)) != NIL;
}

void
paxos_cascade_restrict(const List *objects)
{
	List *named = find_named(objects);
	StringInfoData detail;
	ListCell *lc;

	foreach (lc, named)
	{
		const ObjectAddress *user = &((Going *) lfirst(lc))->object;

		if (((ObjectAddress *) linitial(objects))->classId == RelationRelationId &&
			paxos_is_temporary_function(user->classId, user->objectId))
			named = foreach_delete_current (named, lc);
	}
	if (named == NIL)
		return;
	initStringInfo(&detail);
	for (int i = 0; i < Min(list_length(named), MAX_NAMED); i++)
	{
		const Going *g = list_nth(named, i);

		appendStringInfo(&detail, "%s%s depends on %s", i > 0 ? "\n" : "",
						 getObjectDescription(&g->object, false),
						 getObjectDescription(&g->dependee, false));
	}
	if (list_length(named) > MAX_NAMED)
		appendStringInfo(&detail, "\nand %d other objects", list_length(named) - MAX_NAMED);
	ereport(ERROR, (errcode(ERRCODE_DEPENDENT_OBJECTS_STILL_EXIST),
					list_length(objects) == 1
						? errmsg("cannot drop %s because other objects depend on it",
								 getObjectDescription(linitial(objects), false))
						: errmsg("cannot drop desired object(s) because other objects depend on "
								 "them"),
					errdetail_internal("%s", detail.data),
					errhint("Use DROP ... CASCADE to drop the dependent objects too.")));
}

Oid
paxos_table_of_toast(Oid relid)
{
	if (get_rel_relkind(relid) == RELKIND_INDEX)
		relid = IndexGetRelation(relid, true);
	if (get_rel_relkind(relid) != RELKIND_TOASTVALUE)
		return InvalidOid;
	return paxos_cascade_whole(&(ObjectAddress){RelationRelationId, relid, 0}).objectId;
}

/* Is it the table's constraint of that name, or inherited from it alone? */
static bool
goes_with_constraint(Oid constraint, Oid table, const char *name)
{
	HeapTuple row = SearchSysCacheCopy1(CONSTROID, ObjectIdGetDatum(constraint));
	const FormData_pg_constraint *form = row != NULL ? (Form_pg_constraint) GETSTRUCT(row) : NULL;
	ListCell *lc;

	check_stack_depth();
	if (form == NULL || strcmp(NameStr(form->conname), name) != 0)
		return false;
	foreach (lc, !form->conislocal && form->coninhcount == 1 ? paxos_parents(form->conrelid) : NIL)
	{
		if (goes_with_constraint(get_relation_constraint_oid(lfirst_oid(lc), name, true), table,
								 name))
			return true;
	}
	return form->conrelid == table;
}

bool
paxos_clauses_drop(const List *clauses, Oid table, const ObjectAddress *part)
{
	ListCell *lc;

	foreach (lc, part->classId == ConstraintRelationId ? clauses : NIL)
	{
		const AlterTableCmd *cmd = lfirst(lc);

		if (cmd->subtype == AT_DropConstraint &&
			goes_with_constraint(part->objectId, table, cmd->name))
			return true;
	}
	return false;
}
