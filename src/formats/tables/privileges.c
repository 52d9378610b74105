/*
 * privileges.c
 *	  What a role may do with the rows of a table, taken as a whole.
 *
 * The table need not be locked, and can have been dropped.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/syscache.h"

#include "base/compat.h"
#include "base/digest.h"
#include "tables/privileges.h"

#define ON_COLUMNS (ACL_SELECT | ACL_INSERT | ACL_UPDATE)

/* False if there is none. */
static bool
look_up(Oid relid, FormData_pg_class *table)
{
	HeapTuple tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relid));

	if (!HeapTupleIsValid(tuple))
		return false;
	memcpy(table, GETSTRUCT(tuple), CLASS_TUPLE_SIZE);
	ReleaseSysCache(tuple);
	return true;
}

uint64
paxos_privileges_digest(Oid relid, Oid role, AclMode modes)
{
	FormData_pg_class table;
	bool missing = false;
	AclMode held = 0;
	AclMode lacking;
	uint64 digest;

	if (!look_up(relid, &table))
		return 0;
	for (AclMode one = ACL_INSERT; one <= ACL_DELETE; one <<= 1)
	{
		if ((modes & one) != 0 && pg_class_aclcheck_ext(relid, role, one, &missing) == ACLCHECK_OK)
			held |= one;
	}
	lacking = modes & ON_COLUMNS & ~held;
	if (PaxosSchemaAclCheck(table.relnamespace, role, ACL_USAGE) == ACLCHECK_OK)
		held |= ACL_USAGE;
	digest = paxos_digest_fold(table.relnamespace, held);
	for (AttrNumber attnum = 1; lacking != 0 && attnum <= table.relnatts; attnum++)
	{
		AclMode on_column = 0;

		for (AclMode one = 1; one <= lacking; one <<= 1)
		{
			if ((lacking & one) != 0 &&
				pg_attribute_aclcheck_ext(relid, attnum, role, one, &missing) == ACLCHECK_OK)
				on_column |= one;
		}
		if (on_column != 0)
			digest = paxos_digest_fold(digest, (uint64) attnum << 32 | on_column);
	}
	return digest | 1;
}

bool
paxos_has_any_privilege(Oid relid)
{
	FormData_pg_class table;
	bool missing = false;

	return look_up(relid, &table) &&
		   (has_privs_of_role(GetUserId(), table.relowner) ||
			pg_class_aclcheck_ext(relid, GetUserId(), ACL_ALL_RIGHTS_RELATION, &missing) ==
				ACLCHECK_OK ||
			pg_attribute_aclcheck_all(relid, GetUserId(), ACL_ALL_RIGHTS_COLUMN, ACLMASK_ANY) ==
				ACLCHECK_OK);
}

bool
paxos_has_any_privilege_on(const ObjectAddress *object)
{
	Oid class_id = object->classId;
	HeapTuple tuple;
	int cache;
	bool isnull;
	Oid owner;
	Datum acl;

	if (class_id == RelationRelationId)
		return paxos_has_any_privilege(object->objectId);
	if (class_id != NamespaceRelationId && class_id != ProcedureRelationId &&
		class_id != TypeRelationId)
		return true;
	cache = get_object_catcache_oid(class_id);
	tuple = SearchSysCacheCopy1(cache, ObjectIdGetDatum(object->objectId));
	if (!HeapTupleIsValid(tuple))
		return false;
	owner =
		DatumGetObjectId(SysCacheGetAttr(cache, tuple, get_object_attnum_owner(class_id), &isnull));
	if (has_privs_of_role(GetUserId(), owner))
		return true;
	acl = SysCacheGetAttr(cache, tuple, get_object_attnum_acl(class_id), &isnull);
	if (isnull)
		return class_id != NamespaceRelationId; /* PUBLIC has EXECUTE or USAGE by default */
	return aclmask(DatumGetAclP(acl), GetUserId(), owner, ACL_USAGE | ACL_CREATE | ACL_EXECUTE,
				   ACLMASK_ANY) != 0;
}
