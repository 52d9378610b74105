/*
 * acl.c
 *	  ACLs that are written directly, without the checks of GRANT and REVOKE.
 *
 * These statements cannot produce every ACL, nor undo every one.  They choose the grantor by the current attributes
 * and memberships of the role, and reject a cycle of grant options, although one can remain when other options are
 * revoked.  CASCADE does not reach such a cycle, nor a column privilege that rests on an option for the whole table.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/sysattr.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_foreign_data_wrapper.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_parameter_acl.h"
#include "catalog/pg_proc.h"
#include "catalog/pg_type.h"
#include "utils/array.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "tables/acl.h"
#include "tables/object.h"

/* Where an ACL is stored. */
typedef struct Stored
{
	Oid catalog;
	int column;
	HeapTuple row; /* a copy */
	Acl *acl;      /* NULL for the built-in privileges */
} Stored;

static Stored
look_up(const ObjectAddress *object)
{
	bool of_column = object->objectSubId != 0;
	bool of_parameter = object->classId == ParameterAclRelationId;
	int cache = of_column      ? ATTNUM
				: of_parameter ? PARAMETERACLOID
							   : get_object_catcache_oid(object->classId);
	Stored stored = {of_column ? AttributeRelationId : object->classId,
					 of_column      ? Anum_pg_attribute_attacl
					 : of_parameter ? Anum_pg_parameter_acl_paracl
									: get_object_attnum_acl(object->classId)};
	bool isnull;
	Datum value;

	stored.row = SearchSysCacheCopy2(cache, ObjectIdGetDatum(object->objectId),
									 Int16GetDatum(object->objectSubId));
	if (!HeapTupleIsValid(stored.row))
		elog(ERROR, "could not find object %u in catalog %u", object->objectId, stored.catalog);
	value = SysCacheGetAttr(cache, stored.row, (AttrNumber) stored.column, &isnull);
	stored.acl = isnull ? NULL : DatumGetAclPCopy(value);
	return stored;
}

ObjectType
paxos_acl_type(const ObjectAddress *object)
{
	if (object->objectSubId != 0)
		return OBJECT_COLUMN;
	switch (object->classId)
	{
		case RelationRelationId:
			return get_rel_relkind(object->objectId) == RELKIND_SEQUENCE ? OBJECT_SEQUENCE
																		 : OBJECT_TABLE;
		case ProcedureRelationId:
			return OBJECT_FUNCTION;
		case NamespaceRelationId:
			return OBJECT_SCHEMA;
		case ForeignDataWrapperRelationId:
			return OBJECT_FDW;
		case ForeignServerRelationId:
			return OBJECT_FOREIGN_SERVER;
		default:
			return OBJECT_TYPE;
	}
}

Acl *
paxos_acl_stored(const ObjectAddress *object)
{
	return look_up(object).acl;
}

Acl *
paxos_acl_of(const ObjectAddress *object)
{
	Acl *acl = look_up(object).acl;

	return acl != NULL ? acl : acldefault(paxos_acl_type(object), paxos_object_owner(object));
}

void
paxos_acl_replace(const ObjectAddress *object, Acl *acl)
{
	Stored old = look_up(object);
	Datum value = PointerGetDatum(acl);
	bool isnull = acl == NULL;
	Relation catalog;
	Oid *old_roles;
	Oid *new_roles;
	int n_old = aclmembers(old.acl, &old_roles);
	int n_new = aclmembers(acl, &new_roles);

	if (old.acl == NULL && acl == NULL)
		return;
	catalog = table_open(old.catalog, RowExclusiveLock);
	CatalogTupleUpdate(catalog, &old.row->t_self,
					   heap_modify_tuple_by_cols(old.row, RelationGetDescr(catalog), 1, &old.column,
												 &value, &isnull));
	table_close(catalog, RowExclusiveLock);
	updateAclDependencies(object->classId, object->objectId, object->objectSubId,
						  object->classId == ParameterAclRelationId ? BOOTSTRAP_SUPERUSERID
																	: paxos_object_owner(object),
						  n_old, old_roles, n_new, new_roles);
	CommandCounterIncrement();
}

Acl *
paxos_acl_with(Acl *acl, const AclItem *item)
{
	Datum element = PointerGetDatum(item);
	int16 length;
	bool by_value;
	char alignment;

	for (int i = 0; i < ACL_NUM(acl); i++)
	{
		AclItem *other = &ACL_DAT(acl)[i];

		if (other->ai_grantee == item->ai_grantee && other->ai_grantor == item->ai_grantor)
		{
			other->ai_privs |= item->ai_privs;
			return acl;
		}
	}
	get_typlenbyvalalign(ACLITEMOID, &length, &by_value, &alignment);
	return aclconcat(acl, construct_array(&element, 1, ACLITEMOID, length, by_value, alignment));
}

void
paxos_acl_add(const ObjectAddress *object, const AclItem *item)
{
	paxos_acl_replace(object, paxos_acl_with(paxos_acl_of(object), item));
}

static void
reset_columns(Oid relid)
{
	for (int attnum = FirstLowInvalidHeapAttributeNumber + 1;; attnum++)
	{
		if (SearchSysCacheExists2(ATTNUM, ObjectIdGetDatum(relid), Int16GetDatum(attnum)))
			paxos_acl_replace(&(ObjectAddress){RelationRelationId, relid, attnum}, NULL);
		else if (attnum > 0)
			return;
	}
}

void
paxos_acl_reset(const ObjectAddress *object)
{
	if (get_object_attnum_acl(object->classId) == InvalidAttrNumber)
		return;
	paxos_acl_replace(object, NULL);
	if (object->classId == RelationRelationId)
		reset_columns(object->objectId);
}
