/*
 * default_privileges.c
 *	  The privileges of a view, sequence, function, type or schema that has just been created.
 *
 * The learner creates such objects as the bootstrap superuser, and then changes their owner.
 * PostgreSQL has by then applied the default privileges of that superuser, which would open a user's
 * view to roles that the user never named, and has ignored those of the owner.  Both are corrected
 * here.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "apply/default_privileges.h"
#include "tables/object.h"

/* NULL stands for the built-in privileges. */
static void
replace_acl(const ObjectAddress *object, Acl *acl)
{
	Relation catalog = table_open(object->classId, RowExclusiveLock);
	TupleDesc desc = RelationGetDescr(catalog);
	HeapTuple tuple = get_catalog_object_by_oid(catalog, get_object_attnum_oid(object->classId),
												object->objectId);
	int column = get_object_attnum_acl(object->classId);
	Datum value = PointerGetDatum(acl);
	bool isnull = acl == NULL;
	bool was_null;
	Datum old;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "could not find object %u in catalog %u", object->objectId, object->classId);
	old = heap_getattr(tuple, column, desc, &was_null);
	if (!was_null || !isnull)
	{
		Oid *old_roles;
		Oid *new_roles;
		int n_old = aclmembers(was_null ? NULL : DatumGetAclP(old), &old_roles);
		int n_new = aclmembers(acl, &new_roles);

		CatalogTupleUpdate(catalog, &tuple->t_self,
						   heap_modify_tuple_by_cols(tuple, desc, 1, &column, &value, &isnull));
		updateAclDependencies(object->classId, object->objectId, 0, paxos_object_owner(object),
							  n_old, old_roles, n_new, new_roles);
		CommandCounterIncrement();
	}
	table_close(catalog, RowExclusiveLock);
}

/* As ALTER DEFAULT PRIVILEGES classifies it. */
static ObjectType
type_of(const ObjectAddress *object)
{
	switch (object->classId)
	{
		case RelationRelationId:
			return get_rel_relkind(object->objectId) == RELKIND_SEQUENCE ? OBJECT_SEQUENCE
																		 : OBJECT_TABLE;
		case ProcedureRelationId:
			return OBJECT_FUNCTION;
		case NamespaceRelationId:
			return OBJECT_SCHEMA;
		default:
			return OBJECT_TYPE;
	}
}

void
paxos_default_privileges_of_owner(const ObjectAddress *object)
{
	if (get_object_attnum_acl(object->classId) != InvalidAttrNumber)
		replace_acl(object, get_user_default_acl(type_of(object), paxos_object_owner(object),
												 get_object_namespace(object)));
}

void
paxos_default_privileges_undo(const ObjectAddress *object)
{
	if (get_object_attnum_acl(object->classId) != InvalidAttrNumber)
		replace_acl(object, NULL);
}
