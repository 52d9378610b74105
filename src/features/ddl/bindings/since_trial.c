/*
 * since_trial.c
 *	  Casts and overloads that have come since a statement was tried.
 *
 * The trial has checked what the text of the command means.  A slot notices later changes by itself (ddl/bindings/resolution.c,
 * ddl/bindings/binding.c), with two exceptions.  The command lists the local casts that its origin has when it is sent, so these must
 * be the ones of the trial.  And a step of a transaction is used long before its slot.
 *
 * State: a snapshot from the start of the innermost attempt.
 */
#include "postgres.h"

#include "access/table.h"
#include "catalog/pg_type.h"
#include "utils/fmgroids.h"
#include "utils/inval.h"
#include "utils/snapmgr.h"

#include "base/error.h"
#include "ddl/bindings/resolution.h"
#include "ddl/bindings/since_trial.h"
#include "ddl/bindings/unused_overloads.h"
#include "ddl/catalog/changed_rows.h"
#include "ddl/catalog/object_use.h"
#include "gate/function_objects.h"
#include "tables/extension_member.h"

static Snapshot at_start = NULL;

bool
paxos_watch_attempt(PaxosUtility *u, PaxosDdlAttempt function, void *arg)
{
	Snapshot outer = at_start;
	Snapshot own = RegisterSnapshot(GetLatestSnapshot());
	bool done;

	AcceptInvalidationMessages();
	at_start = own;
	PG_TRY();
	{
		done = function(u, arg);
	}
	PG_FINALLY();
	{
		at_start = outer;
	}
	PG_END_TRY();
	UnregisterSnapshot(own);
	return done;
}

/* Any role can create the others, with a temporary type or a trusted extension. */
static bool
can_affect_commands(const FormData_pg_cast *cast)
{
	return paxos_is_on_all_nodes(TypeRelationId, cast->castsource) &&
		   paxos_is_on_all_nodes(TypeRelationId, cast->casttarget) &&
		   !paxos_extension_trusted(CastRelationId, cast->oid);
}

bool
paxos_casts_have_changed(const PaxosDdlOp *op)
{
	ListCell *lc;

	foreach (lc, at_start != NULL ? paxos_changed_casts(at_start) : NIL)
	{
		if (can_affect_commands(lfirst(lc)) && paxos_may_use_cast(op, lfirst(lc)))
			return true;
	}
	return false;
}

static bool
has_changed(const ObjectAddress *object)
{
	Relation catalog = table_open(object->classId, AccessShareLock);
	ScanKeyData key;
	List *rows;

	ScanKeyInit(&key, get_object_attnum_oid(object->classId), BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(object->objectId));
	rows = paxos_changed_rows(catalog, get_object_oid_index(object->classId), 1, &key, at_start);
	table_close(catalog, AccessShareLock);
	return rows != NIL;
}

bool
paxos_overloads_have_changed(const PaxosDdlOp *op)
{
	ListCell *lc;

	foreach (lc, at_start != NULL ? paxos_overloads_mentioned(op) : NIL)
	{
		if (paxos_is_unused_by(op, lfirst(lc)) && has_changed(lfirst(lc)))
			return true;
	}
	return false;
}

void
paxos_require_same_meaning(const PaxosDdlOp *op)
{
	if (paxos_casts_have_changed(op) || paxos_overloads_have_changed(op))
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("could not serialize access due to concurrent DDL"),
						errdetail("A cast or overload that the statement could use has changed."),
						errhint("The transaction might succeed if retried.")));
}
