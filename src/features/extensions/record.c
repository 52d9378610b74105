/*
 * record.c
 *	  Which extensions are replicated, and what belongs to them.
 *
 * A replicated extension has a row in paxos.object, so commands can need it like any object, and are retried if it has been
 * changed since their trial.  It is made by its script and not from a definition, so tables/object.c does not list it.
 *
 * No state but those rows.
 */
#include "postgres.h"

#include "catalog/dependency.h"
#include "catalog/pg_class.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_extension.h"
#include "catalog/pg_type.h"
#include "utils/lsyscache.h"

#include "base/address_list.h"
#include "ddl/catalog/object_use.h"
#include "extensions/record.h"
#include "tables/cascade.h"
#include "tables/number.h"
#include "tables/object.h"
#include "tables/table.h"

int64
paxos_extension_last_change(Oid extension)
{
	int64 id = paxos_extension_id(extension);
	ObjectAddress object;
	int64 altered;

	return id != 0 && paxos_object_of_id(id, &object, &altered) && altered != 0 ? altered : id;
}

List *
paxos_replicated_extensions(void)
{
	return paxos_objects_of_class(ExtensionRelationId);
}

bool
paxos_extensions_are_uncommitted(void)
{
	ListCell *lc;

	foreach (lc, paxos_replicated_extensions())
	{
		if (paxos_number_is_open(paxos_extension_last_change(lfirst_oid(lc))))
			return true;
	}
	return false;
}

Oid
paxos_replicated_extension_of(const ObjectAddress *object)
{
	Oid extension = getExtensionOfObject(object->classId, object->objectId);

	return paxos_extension_id(extension) != 0 ? extension : InvalidOid;
}

static int
compare_members(const ListCell *a, const ListCell *b)
{
	Oid x = ((const ObjectAddress *) lfirst(a))->objectId;
	Oid y = ((const ObjectAddress *) lfirst(b))->objectId;

	return x < y ? -1 : x > y;
}

List *
paxos_extension_members(Oid extension)
{
	List *members = NIL;
	ListCell *lc;

	foreach (lc, paxos_dependencies_on(&(ObjectAddress){ExtensionRelationId, extension, 0}))
	{
		const FormData_pg_depend *d = lfirst(lc);
		ObjectAddress member = {d->classid, d->objid, 0};

		if (d->deptype == DEPENDENCY_EXTENSION &&
			(d->classid != TypeRelationId || paxos_cascade_whole(&member).objectId == d->objid))
			members = paxos_append_address(members, d->classid, d->objid);
	}
	list_sort(members, compare_members);
	return members;
}

List *
paxos_extension_tables(Oid extension)
{
	List *tables = NIL;
	ListCell *lc;

	foreach (lc, paxos_extension_members(extension))
	{
		const ObjectAddress *member = lfirst(lc);
		char kind = member->classId == RelationRelationId ? get_rel_relkind(member->objectId) : 0;

		if (kind == RELKIND_RELATION || kind == RELKIND_PARTITIONED_TABLE ||
			kind == RELKIND_MATVIEW)
			tables = lappend_oid(tables, member->objectId);
	}
	return tables;
}

bool
paxos_extension_has_consensus_tables(Oid extension)
{
	ListCell *lc;

	foreach (lc, paxos_extension_tables(extension))
	{
		if (paxos_table_id(lfirst_oid(lc)) != 0)
			return true;
	}
	return false;
}

void
paxos_extension_need(PaxosDdlOp *op, Oid extension)
{
	if (paxos_extension_id(extension) != 0)
		paxos_object_need(op, paxos_extension_id(extension));
}

void
paxos_extension_need_tables(PaxosDdlOp *op, Oid extension)
{
	ListCell *lc;

	paxos_extension_need(op, extension);
	foreach (lc, paxos_extension_id(extension) != 0 ? paxos_extension_tables(extension) : NIL)
	{
		if (paxos_table_id(lfirst_oid(lc)) != 0)
			paxos_object_need_table(op, paxos_table_id(lfirst_oid(lc)));
	}
}
