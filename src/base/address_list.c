/*
 * address_list.c
 *	  Lists of ObjectAddress *.  PostgreSQL's ObjectAddresses cannot be iterated over.
 *
 * No state.
 */
#include "postgres.h"

#include "base/address_list.h"

List *
paxos_append_address(List *objects, Oid class_id, Oid object_id)
{
	ObjectAddress *object = palloc(sizeof(ObjectAddress));

	ObjectAddressSet(*object, class_id, object_id);
	return lappend(objects, object);
}

List *
paxos_copy_addresses(const List *objects)
{
	List *copy = NIL;
	ListCell *lc;

	foreach (lc, objects)
		copy = paxos_append_address(copy, ((ObjectAddress *) lfirst(lc))->classId,
									((ObjectAddress *) lfirst(lc))->objectId);
	return copy;
}

bool
paxos_has_address(const List *objects, Oid class_id, Oid object_id)
{
	ListCell *lc;

	foreach (lc, objects)
	{
		const ObjectAddress *object = lfirst(lc);

		if (object->classId == class_id && object->objectId == object_id)
			return true;
	}
	return false;
}
