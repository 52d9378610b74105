/*
 * unused_overloads.c
 *	  A command must not be bound to an overload that its trial has not used.
 *
 * ddl/bindings/reparse.c predicts what generated text will mean, and has to know each way in which PostgreSQL prints a call.  This check
 * looks at the result instead.  If another role has an overload that the parser will consider, the statement runs as a
 * transaction, so that its origin executes the text first and can read the dependencies.  For local overloads, see ddl/bindings/binding.c.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/pg_depend.h"
#include "catalog/pg_trigger.h"
#include "miscadmin.h"
#include "utils/snapmgr.h"

#include "base/catalog_scan.h"
#include "command/ddl_option.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/resolution.h"
#include "ddl/bindings/unused_overloads.h"
#include "ddl/catalog/object_use.h"
#include "gate/function_objects.h"
#include "tables/object.h"
#include "tables/restriction.h"

bool
paxos_is_unused_by(const PaxosDdlOp *op, const ObjectAddress *object)
{
	int64 id;

	if (paxos_object_place(object, &id) != PAXOS_PLACE_OBJECT)
		return false;
	for (int i = 0; i < op->n_objects; i++)
	{
		if (op->object_ids[i] == id)
			return false;
	}
	return true;
}

List *
paxos_unused_overloads(const PaxosDdlOp *op)
{
	List *unused = NIL;
	ListCell *lc;

	/* A concurrent build has parsed the text already, and its builders do not outlast a commit. */
	if (paxos_ddl_option(op, PAXOS_OPTION_BUILT_AS) != NULL)
		return NIL;
	foreach (lc, paxos_overloads_mentioned(op))
	{
		if (paxos_is_unused_by(op, lfirst(lc)) &&
			paxos_binding_objection(lfirst(lc), GetUserNameFromId(GetUserId(), false)) != NULL &&
			paxos_overloads_of(lfirst(lc)) != NIL)
			unused = lappend(unused, lfirst(lc));
	}
	return unused;
}

/* The owner of a callee chooses its code anyway. */
bool
paxos_calls_namesake(const PaxosDdlOp *op, const List *overloads)
{
	ListCell *lo;
	ListCell *lc;

	foreach (lo, overloads)
	{
		foreach (lc, paxos_overloads_of(lfirst(lo)))
		{
			const ObjectAddress *other = lfirst(lc);

			if (paxos_is_on_all_nodes(other->classId, other->objectId) &&
				!paxos_is_unused_by(op, other) &&
				paxos_binding_objection(
					lfirst(lo), GetUserNameFromId(paxos_object_owner(other), false)) != NULL)
				return true;
		}
	}
	return false;
}

/* A new partition gets a copy of its parent's, which is not parsed. */
static bool
is_cloned_trigger(const ObjectAddress *caller)
{
	return caller->classId == TriggerRelationId &&
		   OidIsValid(paxos_trigger_form(caller->objectId)->tgparentid);
}

static void
require_unused(const ObjectAddress *overload, CommandId since)
{
	ListCell *lc;

	foreach (lc, paxos_scan_dependencies_on(overload->classId, overload->objectId, SnapshotSelf))
	{
		HeapTuple row = lfirst(lc);
		const FormData_pg_depend *d = lfirst_form(lc);
		ObjectAddress caller = {d->classid, d->objid, d->objsubid};

		if (TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data)) &&
			HeapTupleHeaderGetCmin(row->t_data) >= since && !is_cloned_trigger(&caller))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("%s would capture a call in %s", getObjectDescription(overload, false),
							getObjectDescription(&caller, false)),
					 errdetail("Every node parses that definition again."),
					 errhint("Drop or rename the former.")));
	}
}

void
paxos_require_unused(const List *overloads, CommandId since)
{
	ListCell *lc;

	foreach (lc, overloads)
		require_unused(lfirst(lc), since);
}
