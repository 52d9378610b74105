/*
 * inner_types.c
 *	  The types that the values of a type contain.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_type.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "values/inner_types.h"

/* Unlike getBaseType(), it does not skip domains. */
static Oid
type_under(Oid domain)
{
	HeapTuple tuple = SearchSysCacheCopy1(TYPEOID, ObjectIdGetDatum(domain));

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for type %u", domain);
	return ((Form_pg_type) GETSTRUCT(tuple))->typbasetype;
}

List *
paxos_inner_types(Oid type)
{
	List *types = NIL;
	TupleDesc desc;

	if (OidIsValid(get_element_type(type)))
		return list_make1_oid(get_element_type(type));
	switch (get_typtype(type))
	{
		case TYPTYPE_DOMAIN:
			return list_make1_oid(type_under(type));
		case TYPTYPE_RANGE:
			return list_make1_oid(get_range_subtype(type));
		case TYPTYPE_MULTIRANGE:
			return list_make1_oid(get_multirange_range(type));
		case TYPTYPE_COMPOSITE:
			desc = lookup_rowtype_tupdesc_copy(type, -1);
			for (int i = 0; i < desc->natts; i++)
			{
				if (!TupleDescAttr(desc, i)->attisdropped)
					types = lappend_oid(types, TupleDescAttr(desc, i)->atttypid);
			}
			return types;
		default:
			return NIL;
	}
}

List *
paxos_types_within(Oid type)
{
	List *types = list_make1_oid(type);

	/* The list grows on the way. */
	for (int i = 0; i < list_length(types); i++)
		types = list_concat_unique_oid(types, paxos_inner_types(list_nth_oid(types, i)));
	return types;
}
