/*
 * mixed.c
 *	  The commit of a *mixed transaction*, which has changed roles and a further database (protocol.md § 7.2).
 *
 * Roles are in the root's log, and all else is in the database's.  The root decides for both:
 *
 *		1. prepare	the write set, under a hidden identifier.  Then the transaction is undone here (roles/undo.c).
 *		2. commit	a worker repeats the statements that take nothing from a role, and adds the verdict (roles/verdict.c).
 *		3. finish	the set.  No learner applies it before the roles of step 2.
 *		4. complete	the worker takes away the rest.  That needs DDL pauses (roles/order.c), which would have waited for the set.
 *
 * Invariant: a set is finished only as the root's verdict says.  So a session that fails leaves everything as it is, and the
 * launchers go on from there (roles/orphan.c).  They do the same after a crash.
 *
 * State: a lock that shows that the session is at work.  It is an advisory one, so it outlasts the undoing.
 */
#include "postgres.h"

#include "access/xact.h"
#include "storage/lock.h"
#include "utils/builtins.h"

#include "base/error.h"
#include "base/places.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/subtransaction.h"
#include "prepared/finish.h"
#include "prepared/prepare.h"
#include "prepared/table.h"
#include "replicated/pins.h"
#include "roles/delegate.h"
#include "roles/mixed.h"
#include "roles/undo.h"
#include "session/late_cancel.h"
#include "session/wait.h"

/* No function of SQL makes a tag with this fourth field. */
#define LOCK_OF_SESSION 89

/* Step 4 can lose to a concurrent change of its roles. */
#define COMPLETE_ATTEMPTS 5

static LOCKTAG
tag_of(int64 id)
{
	LOCKTAG tag;

	SET_LOCKTAG_ADVISORY(tag, InvalidOid, (uint32) (id >> 32), (uint32) id, LOCK_OF_SESSION);
	return tag;
}

bool
paxos_mixed_has_session(int64 id)
{
	LOCKTAG tag = tag_of(id);

	if (LockAcquire(&tag, ShareLock, false, true) == LOCKACQUIRE_NOT_AVAIL)
		return true;
	(void) LockRelease(&tag, ShareLock, false);
	return false;
}

static char *
gid_of(int64 id)
{
	return psprintf(PAXOS_HIDDEN_GID INT64_FORMAT, id);
}

int64
paxos_mixed_id_of(const char *gid)
{
	return strtoi64(gid + strlen(PAXOS_HIDDEN_GID), NULL, 10);
}

static PaxosMixedId
begin(void)
{
	PaxosDatabasePlace place;
	uint64 random;
	PaxosMixedId of;
	LOCKTAG tag;

	if (!paxos_place_get(paxos_cluster, &place))
		elog(ERROR, "this database has no place");
	if (!pg_strong_random(&random, sizeof(random)))
		elog(ERROR, "could not generate a random number");
	of = (PaxosMixedId){(int64) (random >> 17 << 16) | paxos_shared_of(PAXOS_ROOT)->node_id,
						place.number};
	tag = tag_of(of.id);
	(void) LockAcquire(&tag, ExclusiveLock, false, false);
	return of;
}

/* Large objects name roles, too, so the stamp is also needed without DDL. */
bool
paxos_mixed_finish(int64 id, bool commits)
{
	const PaxosPrepared *entry = paxos_prepared_find(gid_of(id));
	uint64 after = commits ? paxos_stamp_of_roles() : 0;

	if (entry == NULL)
		return false;
	if (commits && after == 0)
		ereport(ERROR, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
						errmsg("the roles of this node are not up to date")));
	if (!paxos_prepared_finish_entry(entry, commits, after) &&
		paxos_prepared_find(entry->as.gid) != NULL)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("the write set of a transaction could not be applied"),
						errhint("The server log has the error.")));
	return true;
}

static void
finish(void *of)
{
	(void) paxos_mixed_finish(((const PaxosMixedId *) of)->id, true);
}

static void
complete(void *of)
{
	(void) paxos_delegate_verdict(PAXOS_DELEGATE_COMPLETE, *(const PaxosMixedId *) of, NIL, NIL, 0);
}

/* Success would promise that the next statement sees all of the transaction. */
static void
report_incomplete(const ErrorData *error)
{
	ereport(ERROR, (errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
					errmsg("the transaction has not taken full effect yet: %s", error->message),
					errdetail("It has committed, and the cluster is going to complete it."),
					errhint("Do not repeat it.")));
}

static void
follow_commit(PaxosMixedId of, bool takes)
{
	ErrorData *error;

	paxos_cancel_postpone(); /* it has come too late */
	error = paxos_catch_error(finish, &of);
	if (error != NULL)
		report_incomplete(error);
	for (int attempt = 0; attempt < COMPLETE_ATTEMPTS; attempt++)
	{
		error = paxos_catch_error(complete, &of);
		if (error == NULL || error->sqlerrcode != ERRCODE_T_R_SERIALIZATION_FAILURE)
			break;
	}
	if (error != NULL && takes)
		report_incomplete(error);
}

List *
paxos_mixed_commit(const List *giving, const List *taking, MemoryContext context)
{
	PaxosMixedId of = begin();
	List *settings;

	PG_TRY();
	{
		paxos_prepare_hidden(gid_of(of.id));
		settings = paxos_undo_transaction(context);
		(void) paxos_delegate_verdict(PAXOS_DELEGATE_COMMIT, of, giving, taking, 0);
		follow_commit(of, taking != NIL);
	}
	PG_CATCH();
	{
		paxos_wake_launcher();
		PG_RE_THROW();
	}
	PG_END_TRY();
	return settings;
}
