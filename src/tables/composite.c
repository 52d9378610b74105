/*
 * composite.c
 *	  Types whose values consist of other values: rows, arrays, ranges and domains.
 *
 * PostgreSQL lets an index have a row or an array as its key whatever that contains, and fails when it first has to
 * compare two values that it cannot.  When that happens depends on the dead entries of the index, so a write that has
 * succeeded on its origin could fail on another node.  Such an index is therefore rejected.
 *
 * The type cache does not notice when an inner type changes, so it is asked about base types only.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "catalog/pg_am.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "tables/composite.h"

/* Unlike getBaseType(), it does not skip domains. */
static Oid
type_under(Oid domain)
{
	HeapTuple tuple = SearchSysCacheCopy1(TYPEOID, ObjectIdGetDatum(domain));

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for type %u", domain);
	return ((Form_pg_type) GETSTRUCT(tuple))->typbasetype;
}

static List *
inner_types(Oid type)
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
		types = list_concat_unique_oid(types, inner_types(list_nth_oid(types, i)));
	return types;
}

Oid
paxos_type_without(Oid type, int operation)
{
	ListCell *lc;

	foreach (lc, paxos_types_within(type))
	{
		const TypeCacheEntry *entry;

		if (get_typtype(lfirst_oid(lc)) != TYPTYPE_BASE || inner_types(lfirst_oid(lc)) != NIL)
			continue;
		entry = lookup_type_cache(lfirst_oid(lc), operation);
		if (!OidIsValid(operation == TYPECACHE_EQ_OPR     ? entry->eq_opr
						: operation == TYPECACHE_CMP_PROC ? entry->cmp_proc
														  : entry->hash_proc))
			return lfirst_oid(lc);
	}
	return InvalidOid;
}

void
paxos_check_key_types(Oid index)
{
	Relation rel = index_open(index, AccessShareLock);
	List *expressions = RelationGetIndexExpressions(rel);
	bool hashes = rel->rd_rel->relam == HASH_AM_OID;
	int n_expressions = 0;

	for (int i = 0; i < IndexRelationGetNumberOfKeyAttributes(rel); i++)
	{
		AttrNumber column = rel->rd_index->indkey.values[i];
		Oid type = column != InvalidAttrNumber ? get_atttype(rel->rd_index->indrelid, column)
											   : exprType(list_nth(expressions, n_expressions++));
		Oid lacking;

		if (get_typtype(rel->rd_opcintype[i]) != TYPTYPE_PSEUDO)
			continue;
		lacking = paxos_type_without(type, hashes ? TYPECACHE_HASH_PROC : TYPECACHE_CMP_PROC);
		if (OidIsValid(lacking))
			ereport(ERROR, (errcode(ERRCODE_UNDEFINED_FUNCTION),
							hashes ? errmsg("could not identify a hash function for type %s",
											format_type_be(lacking))
								   : errmsg("could not identify a comparison function for type %s",
											format_type_be(lacking)),
							errdetail("Index \"%s\" has a key of type %s.",
									  RelationGetRelationName(rel), format_type_be(type))));
	}
	index_close(rel, AccessShareLock);
}
