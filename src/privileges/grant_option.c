/*
 * grant_option.c
 *	  The objects on which a GRANT or REVOKE of the current user can have an effect.
 *
 * PostgreSQL lets a role with any privilege on an object issue these statements, and merely warns if it has no grant
 * option.  Such an object is left out of the command.  Otherwise that role could lock it on all nodes, or mark it as
 * changed, and so block other roles' DDL or make it fail.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/objectaddress.h"
#include "catalog/pg_class.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/syscache.h"

#include "privileges/grant_option.h"

/* True for an object that has just been dropped: the caller deals with that. */
static bool
has_grant_option(Oid class_id, Oid object_id)
{
	int cache = get_object_catcache_oid(class_id);
	HeapTuple tuple = SearchSysCacheCopy1(cache, ObjectIdGetDatum(object_id));
	bool isnull;
	Oid owner;
	Datum acl;

	if (!HeapTupleIsValid(tuple))
		return true;
	owner =
		DatumGetObjectId(SysCacheGetAttr(cache, tuple, get_object_attnum_owner(class_id), &isnull));
	if (has_privs_of_role(GetUserId(), owner))
		return true;
	acl = SysCacheGetAttr(cache, tuple, get_object_attnum_acl(class_id), &isnull);
	if (!isnull &&
		aclmask(DatumGetAclP(acl), GetUserId(), owner, ACLITEM_ALL_GOPTION_BITS, ACLMASK_ANY) != 0)
		return true;
	return class_id == RelationRelationId &&
		   pg_attribute_aclcheck_all(object_id, GetUserId(),
									 ACL_GRANT_OPTION_FOR(ACL_ALL_RIGHTS_COLUMN),
									 ACLMASK_ANY) == ACLCHECK_OK;
}

List *
paxos_grantable_objects(List *objects)
{
	List *result = NIL;
	ListCell *lc;

	foreach (lc, objects)
	{
		ObjectAddress *object = lfirst(lc);

		if (has_grant_option(object->classId, object->objectId))
			result = lappend(result, object);
	}
	return result;
}

List *
paxos_grantable_relations(List *relids)
{
	List *result = NIL;
	ListCell *lc;

	foreach (lc, relids)
	{
		if (has_grant_option(RelationRelationId, lfirst_oid(lc)))
			result = lappend_oid(result, lfirst_oid(lc));
	}
	return result;
}
