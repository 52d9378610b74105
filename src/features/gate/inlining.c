/*
 * inlining.c
 *	  Deciding whether a function may be inlined, and whether its calls pass our hook.
 *
 * PostgreSQL asks both with needs_fmgr_hook, and does not say which it means.  The answers differ for a function of an index
 * that is not declared IMMUTABLE (gate/index_function.c).  Every node must inline it, or it cannot create the index.  But
 * an actual call is subject to the limits of gate/user_code.c.  So the two ways of preparing a call that outlasts planning
 * are recognized here: that of the executor, and that of the type cache.
 *
 * A sweeper, which applies no DDL, inlines no function of a user (leases/cascade.c).
 *
 * State: the function whose call the executor has announced.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/transam.h"
#include "catalog/pg_range.h"
#include "catalog/pg_type.h"
#include "fmgr.h"
#include "utils/lsyscache.h"
#include "utils/typcache.h"

#include "base/stand_aside.h"
#include "gate/function_rules.h"
#include "gate/index_function.h"
#include "gate/inlining.h"
#include "gate/user_code.h"
#include "hooks/call_rewrite.h"
#include "row_version/row_version.h"
#include "tables/function_catalog.h"

static Oid announced = InvalidOid;

void
paxos_inlining_note_call(Oid function)
{
	announced = function;
}

/* fmgr_info() sets fn_mcxt before it asks the hook, and fn_oid last.  The type can have been dropped meanwhile. */
static bool
is_loading_difference(Oid range)
{
	const FmgrInfo *call;

	if (!get_typisdefined(range))
		return false;
	call = &lookup_type_cache(range, 0)->rng_subdiff_finfo;
	return call->fn_mcxt != NULL && !OidIsValid(call->fn_oid);
}

/*
 * The type cache prepares the subtype_diff function of a range type once for the whole session, which can be before
 * a trial.  It is the only such function that an ordinary role can supply.
 */
static bool
is_for_type_cache(Oid function)
{
	bool found = false;
	Relation rel;
	SysScanDesc scan;
	HeapTuple tuple;

	if (function < FirstNormalObjectId || get_func_rettype(function) != FLOAT8OID ||
		get_func_nargs(function) != 2 || !paxos_extension_here() ||
		paxos_function_is_compiled(function))
		return false;
	rel = table_open(RangeRelationId, AccessShareLock);
	scan = systable_beginscan(rel, InvalidOid, false, NULL, 0, NULL);
	while (!found && HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_range range = (Form_pg_range) GETSTRUCT(tuple);

		found = range->rngsubdiff == function && is_loading_difference(range->rngtypid);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return found;
}

bool
paxos_inlining_needs_hook(Oid function)
{
	bool is_call = function == announced;

	announced = InvalidOid;

	/* The type cache comes first, because parsing a body could complete its entry. */
	if (is_for_type_cache(function) || paxos_user_code_is_of_event_trigger(function))
		return true;
	if (paxos_user_code_is_refused(function) || paxos_index_function_needs_hook(function))
		return is_call || !paxos_index_function_may_inline(function);

	/* These bodies must pass our planner hook.  No index can have one: it returns a set, or is volatile. */
	return paxos_row_version_is_read_by(function) ||
		   (paxos_function_names_replaced(function) &&
			(is_call || !paxos_function_is_stable_string(function)));
}
