/*
 * cascade.c
 *	  What DROP ... CASCADE takes along, said where the statement is issued.
 *
 * PostgreSQL says it where it drops, which is in the learner, and nobody reads it there.  To try
 * the statement would lock out everybody who reads the tables.  So the dependencies are followed
 * here, by the rules of PostgreSQL's dependency.c: what depends on something that goes is named,
 * unless it goes as a part of something.
 *
 * Owns: that search, and the NOTICE.  Not its business: whether the statement may do it.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/dependency.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_class.h"
#include "catalog/pg_depend.h"
#include "lib/stringinfo.h"
#include "miscadmin.h"
#include "utils/fmgroids.h"

#include "tables/cascade.h"
#include "tables/object_use.h"
#include "tables/table.h"

/* As many are named to the client; the server's log has all. */
#define MAX_NAMED 100

typedef struct Going
{
	ObjectAddress object;
	bool named; /* by nothing but dependencies that need CASCADE */
} Going;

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

/* The older first, as PostgreSQL names them. */
static int
compare(const ListCell *a, const ListCell *b)
{
	const FormData_pg_depend *x = lfirst(a);
	const FormData_pg_depend *y = lfirst(b);

	return x->objid < y->objid ? -1 : x->objid > y->objid;
}

/* What it is an inner part of, and cannot go without: the view of a rule. */
static ObjectAddress
whole_of(const ObjectAddress *part)
{
	ObjectAddress whole = *part;
	ListCell *lc;

	foreach (lc, dependencies(part, false))
	{
		const FormData_pg_depend *d = lfirst(lc);

		if (d->deptype == DEPENDENCY_INTERNAL)
			ObjectAddressSet(whole, d->refclassid, d->refobjid);
	}
	return whole;
}

static List *
visit(List *going, const ObjectAddress *object, bool named)
{
	List *users;
	ListCell *lc;
	Going *g;

	check_stack_depth();
	foreach (lc, going)
	{
		g = lfirst(lc);
		if (g->object.classId != object->classId || g->object.objectId != object->objectId ||
			(g->object.objectSubId != 0 && g->object.objectSubId != object->objectSubId))
			continue;
		g->named &= named;
		return going;
	}
	g = palloc(sizeof(Going));
	g->object = *object;
	g->named = named;
	going = lappend(going, g);

	users = dependencies(object, true);
	list_sort(users, compare);
	foreach (lc, users)
	{
		const FormData_pg_depend *d = lfirst(lc);
		ObjectAddress user;

		ObjectAddressSubSet(user, d->classid, d->objid, d->objsubid);
		if (d->deptype == DEPENDENCY_NORMAL)
			user = whole_of(&user);
		going = visit(going, &user, d->deptype == DEPENDENCY_NORMAL);
	}
	return going;
}

List *
paxos_cascade_from(const List *objects)
{
	List *going = NIL;
	List *result = NIL;
	ListCell *lc;

	foreach (lc, objects)
		going = visit(going, lfirst(lc), false);
	foreach (lc, going)
	{
		Going *g = lfirst(lc);

		if (g->named)
			result = lappend(result, &g->object);
	}
	return paxos_cascade_describe(result);
}

List *
paxos_cascade_tables(const List *objects)
{
	List *going = NIL;
	List *tables = NIL;
	ListCell *lc;

	foreach (lc, objects)
		going = visit(going, lfirst(lc), false);
	foreach (lc, going)
	{
		const ObjectAddress *object = &((Going *) lfirst(lc))->object;
		int64 id;

		if ((object->classId == RelationRelationId || object->classId == AttrDefaultRelationId) &&
			paxos_object_place(object, &id) == PAXOS_PLACE_TABLE)
			tables = list_append_unique_oid(tables, paxos_table_relid(id));
	}
	return tables;
}

List *
paxos_cascade_describe(const List *objects)
{
	List *result = NIL;
	ListCell *lc;

	foreach (lc, objects)
	{
		char *description = getObjectDescription(lfirst(lc), true);

		if (description != NULL) /* nor has it gone meanwhile */
			result = lappend(result, description);
	}
	return result;
}

void
paxos_cascade_notice(const List *descriptions)
{
	int n = list_length(descriptions);
	StringInfoData client;
	StringInfoData log;
	ListCell *lc;

	if (n == 0)
		return;
	initStringInfo(&client);
	initStringInfo(&log);
	foreach (lc, descriptions)
	{
		appendStringInfo(&log, "%sdrop cascades to %s", log.len > 0 ? "\n" : "",
						 (char *) lfirst(lc));
		if (foreach_current_index(lc) == MAX_NAMED - 1)
			appendStringInfoString(&client, log.data);
	}
	if (n > MAX_NAMED)
		appendStringInfo(&client, "\nand %d other objects (see server log for list)",
						 n - MAX_NAMED);
	if (n == 1)
		ereport(NOTICE, (errmsg_internal("%s", log.data)));
	else
		ereport(NOTICE, (errmsg("drop cascades to %d other objects", n),
						 errdetail_internal("%s", n > MAX_NAMED ? client.data : log.data),
						 errdetail_log("%s", log.data)));
}
