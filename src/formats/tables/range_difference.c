/*
 * range_difference.c
 *	  Keeps the SUBTYPE_DIFF function of a range type from failing.
 *
 * GiST calls that function with the bounds that it meets on its way down, and these differ between the indexes of the
 * nodes.  So it could fail on other nodes for a row that the origin has committed.  Any role can name float8div(), and
 * even float8mi() and the function of numrange can overflow.
 *
 * The result only decides on which page an entry goes, and PostgreSQL takes a meaningless one for zero.  The same is done
 * here with a data exception of a function in C.  Other functions must belong to a superuser (gate/index_code.c).
 *
 * State: the calls that have been replaced in the type cache, which keeps them for the life of the process.
 */
#include "postgres.h"

#include "catalog/pg_am.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/typcache.h"

#include "tables/function_catalog.h"
#include "tables/range_difference.h"
#include "tables/setting_use.h"
#include "tables/stored_tree.h"

/* The caller holds buffer locks, so there is no subtransaction, and the counters that an error resets are restored. */
static Datum
wrapped_difference(PG_FUNCTION_ARGS)
{
	MemoryContext caller = CurrentMemoryContext;
	uint32 interrupts = InterruptHoldoffCount;
	uint32 cancels = QueryCancelHoldoffCount;
	FmgrInfo *wrapper = fcinfo->flinfo;
	volatile Datum result = Float8GetDatum(0);

	PG_TRY();
	{
		fcinfo->flinfo = wrapper->fn_extra;
		result = FunctionCallInvoke(fcinfo);
	}
	PG_CATCH();
	{
		if (ERRCODE_TO_CATEGORY(geterrcode()) != ERRCODE_DATA_EXCEPTION)
			PG_RE_THROW();
		MemoryContextSwitchTo(caller);
		FlushErrorState();
		InterruptHoldoffCount = interrupts;
		QueryCancelHoldoffCount = cancels;
	}
	PG_END_TRY();
	fcinfo->flinfo = wrapper;
	if (fcinfo->isnull)
		result = Float8GetDatum(0);
	fcinfo->isnull = false;
	return result;
}

static void
wrap_type(Oid type)
{
	FmgrInfo *call;

	type = getBaseType(type);
	if (type_is_multirange(type))
		type = get_multirange_range(type);
	if (!type_is_range(type))
		return;
	call = &lookup_type_cache(type, TYPECACHE_RANGE_INFO)->rng_subdiff_finfo;
	if (!OidIsValid(call->fn_oid) || call->fn_addr == wrapped_difference ||
		!paxos_function_is_compiled(call->fn_oid))
		return;
	call->fn_extra =
		memcpy(MemoryContextAlloc(CacheMemoryContext, sizeof(FmgrInfo)), call, sizeof(FmgrInfo));
	call->fn_addr = wrapped_difference;
}

void
paxos_wrap_range_differences(Relation table, Relation index)
{
	ListCell *lc;

	if (index->rd_rel->relam != GIST_AM_OID)
		return;
	for (int i = 0; i < index->rd_index->indnkeyatts; i++)
	{
		AttrNumber column = index->rd_index->indkey.values[i];

		if (column > 0)
			wrap_type(TupleDescAttr(RelationGetDescr(table), column - 1)->atttypid);
	}
	foreach (lc, (List *) paxos_index_expressions(RelationGetRelid(index)))
		wrap_type(exprType(lfirst(lc)));
}
