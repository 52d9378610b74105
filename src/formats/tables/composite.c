/*
 * composite.c
 *	  Types whose values consist of other values: rows, arrays, ranges and domains.
 *
 * PostgreSQL lets an index have a row or an array as its key whatever that contains, and fails when it first has to
 * compare two values that it cannot.  When that happens depends on the dead entries of the index, so a write that has
 * succeeded on its origin could fail on another node.  Such an index is therefore rejected.
 *
 * Equal rows can be stored in different forms.  One that is older than a change of its type has the former attributes,
 * and one that was made from compressed values has compressed fields.  Other nodes read it from text, and have neither.
 *
 * The type cache does not notice when an inner type changes, so it is asked about base types only.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/pg_am.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/multirangetypes.h"
#include "utils/rangetypes.h"
#include "utils/rel.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "base/compat.h"
#include "tables/composite.h"
#include "tables/stored_tree.h"

Oid
paxos_type_without(Oid type, int operation)
{
	ListCell *lc;

	foreach (lc, paxos_types_within(type))
	{
		const TypeCacheEntry *entry;

		if (get_typtype(lfirst_oid(lc)) != TYPTYPE_BASE || paxos_inner_types(lfirst_oid(lc)) != NIL)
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
	List *expressions =
		(List *) paxos_index_expressions(index); /* simplifying can run users' code */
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

bool
paxos_type_holds_rows(Oid type)
{
	while (type >= FirstGenbkiObjectId && get_typtype(type) != TYPTYPE_COMPOSITE)
	{
		List *inner = paxos_inner_types(type);

		if (inner == NIL)
			return false;
		type = linitial_oid(inner);
		list_free(inner);
	}
	return type >= FirstGenbkiObjectId;
}

static bool
has_rows(Node *node, void *context)
{
	if (node == NULL)
		return false;
	return (!IsA(node, List) && !IsA(node, CaseWhen) && paxos_type_holds_rows(exprType(node))) ||
		   expression_tree_walker(node, has_rows, context);
}

bool
paxos_expression_has_rows(Node *expr)
{
	return has_rows(expr, NULL);
}

static Datum
row_as_read(HeapTupleHeader header)
{
	TupleDesc desc =
		lookup_rowtype_tupdesc(HeapTupleHeaderGetTypeId(header), HeapTupleHeaderGetTypMod(header));
	HeapTupleData tuple = {.t_len = HeapTupleHeaderGetDatumLength(header), .t_data = header};
	Datum *values = palloc_array(Datum, desc->natts);
	bool *nulls = palloc_array(bool, desc->natts);
	HeapTuple result;

	heap_deform_tuple(&tuple, desc, values, nulls);
	for (int i = 0; i < desc->natts; i++)
	{
		const FormData_pg_attribute *att = TupleDescAttr(desc, i);

		nulls[i] |= att->attisdropped;
		if (!nulls[i] && att->attlen == -1)
			values[i] = paxos_value_as_read(att->atttypid, values[i]);
	}
	result = heap_form_tuple(desc, values, nulls);
	ReleaseTupleDesc(desc);
	return PointerGetDatum(result->t_data);
}

/* Its elements hold rows, so they have a variable length. */
static Datum
array_as_read(ArrayType *array)
{
	Oid element = ARR_ELEMTYPE(array);
	Datum *values;
	bool *nulls;
	int16 length;
	bool by_value;
	char align;
	int n;

	get_typlenbyvalalign(element, &length, &by_value, &align);
	deconstruct_array(array, element, length, by_value, align, &values, &nulls, &n);
	for (int i = 0; i < n; i++)
	{
		if (!nulls[i])
			values[i] = paxos_value_as_read(element, values[i]);
	}
	return PointerGetDatum(construct_md_array(values, nulls, ARR_NDIM(array), ARR_DIMS(array),
											  ARR_LBOUND(array), element, length, by_value, align));
}

static RangeType *
range_as_read(const RangeType *range)
{
	TypeCacheEntry *type = lookup_type_cache(RangeTypeGetOid(range), TYPECACHE_RANGE_INFO);
	RangeBound bounds[2];
	bool is_empty;

	range_deserialize(type, range, &bounds[0], &bounds[1], &is_empty);
	for (int i = 0; i < lengthof(bounds) && !is_empty; i++)
	{
		if (!bounds[i].infinite)
			bounds[i].val = paxos_value_as_read(type->rngelemtype->type_id, bounds[i].val);
	}
	return PaxosMakeRange(type, &bounds[0], &bounds[1], is_empty);
}

static MultirangeType *
multirange_as_read(const MultirangeType *multirange)
{
	Oid type = MultirangeTypeGetOid(multirange);
	TypeCacheEntry *range_type = lookup_type_cache(type, TYPECACHE_MULTIRANGE_INFO)->rngtype;
	RangeType **ranges;
	int32 n;

	multirange_deserialize(range_type, multirange, &n, &ranges);
	for (int i = 0; i < n; i++)
		ranges[i] = range_as_read(ranges[i]);
	return make_multirange(type, range_type, n, ranges);
}

/*
 * Text would be slow, and reading it checks the constraints of domains.  A row can violate one that is NOT VALID, and only
 * the nodes whose update is not HOT would notice.
 */
Datum
paxos_value_as_read(Oid type, Datum value)
{
	check_stack_depth();
	CHECK_FOR_INTERRUPTS();
	if (!paxos_type_holds_rows(type))
		return PointerGetDatum(PG_DETOAST_DATUM(value));
	type = getBaseType(type);
	if (type_is_rowtype(type))
		return row_as_read(DatumGetHeapTupleHeader(value));
	if (OidIsValid(get_element_type(type)))
		return array_as_read(DatumGetArrayTypeP(value));
	if (type_is_range(type))
		return PointerGetDatum(range_as_read(DatumGetRangeTypeP(value)));
	return PointerGetDatum(multirange_as_read(DatumGetMultirangeTypeP(value)));
}

List *
paxos_index_column_types(Oid index)
{
	HeapTuple tuple = SearchSysCacheCopy1(INDEXRELID, ObjectIdGetDatum(index));
	Form_pg_index form;
	List *types = NIL;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for index %u", index);
	form = (Form_pg_index) GETSTRUCT(tuple);
	for (int i = 0; i < form->indnatts; i++)
	{
		if (form->indkey.values[i] != InvalidAttrNumber)
			types = lappend_oid(types, get_atttype(form->indrelid, form->indkey.values[i]));
	}
	return types;
}
