/*
 * capture.c
 *	  Changes of replicated large objects in a transaction's write set.
 *
 * Each command that changes an object leaves one small entry among the captured rows, so savepoints, steps and temporary
 * files work as for tables (writeset/capture.c).  The data is read when the set is put together.  A page is sent with the
 * command that wrote it last, and so only once.
 *
 * An object has one key, whatever part of it changes.
 *
 * State: that of the write set; and the last local role that the members have been asked for.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_largeobject.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/inval.h"
#include "utils/memutils.h"
#include "utils/snapmgr.h"

#include "base/compat.h"
#include "base/error.h"
#include "base/stand_aside.h"
#include "ddl/origin/members.h"
#include "large_objects/capture.h"
#include "replicated/database.h"
#include "roles/deparse.h"
#include "tables/table.h"
#include "writeset/assemble.h"

typedef enum ChangeKind
{
	CHANGE_OF_PROPERTIES, /* which also creates the object */
	CHANGE_OF_PAGES,
	CHANGE_CONVERTS,
	CHANGE_DROPS
} ChangeKind;

/* It has no padding, because entries are compared by their bytes. */
typedef struct Change
{
	int32 kind;
	Oid object;
	int32 first; /* the range of pages */
	int32 last;
	CommandId command;
} Change;

/* ---- capturing ---- */

static void
capture(Change change)
{
	uint64 key = px_fold(px_fold(0, PAXOS_LARGE_OBJECT_TABLE_ID), change.object) | 1;

	/* A trial is rolled back, and rows that it has computed would keep the OIDs. */
	if (paxos_trying)
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("cannot change a replicated large object within a DDL statement"),
						errhint("Use a separate INSERT or UPDATE.")));
	change.command = GetCurrentCommandId(false);
	paxos_capture_other(LargeObjectRelationId, PAXOS_LARGE_OBJECT_TABLE_ID, key, &change,
						sizeof(change));

	/* Roles are sent by their names, which DDL can change. */
	if (change.kind == CHANGE_OF_PROPERTIES || change.kind == CHANGE_CONVERTS)
		paxos_capture_depends_on(px_key_definitions());
}

void
paxos_large_object_created(Oid object)
{
	capture((Change){CHANGE_OF_PROPERTIES, object});
	paxos_large_object_enter(object);
}

/* It does not wait for the lock, whose holder may be waiting for the pages. */
void
paxos_large_object_written(Oid object, int32 first, int32 last)
{
	PaxosLargeObjectLock lock = paxos_large_object_lock(object, LockTupleKeyShare, LockWaitSkip);

	if (lock == PAXOS_LARGE_OBJECT_MISSING)
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_OBJECT),
						errmsg("large object %u does not exist", object)));
	if (lock == PAXOS_LARGE_OBJECT_BUSY)
		ereport(ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg("could not serialize access due to a concurrent change of large object %u",
						object),
				 errhint("The transaction might succeed if retried.")));
	capture((Change){CHANGE_OF_PAGES, object, first, last});
}

void
paxos_large_object_altered(Oid object)
{
	capture((Change){CHANGE_OF_PROPERTIES, object});
}

void
paxos_large_object_dropping(Oid object)
{
	if (paxos_large_object_lock(object, LockTupleExclusive, LockWaitBlock) !=
		PAXOS_LARGE_OBJECT_LOCKED)
		return; /* PostgreSQL reports that */
	capture((Change){CHANGE_DROPS, object});
	paxos_large_object_forget(object);
}

bool
paxos_large_objects_changed(void)
{
	const PaxosCapture *set = paxos_capture_current();

	for (int i = 0; set != NULL && i < set->n_tables; i++)
	{
		if (set->tables[i].table_id == PAXOS_LARGE_OBJECT_TABLE_ID)
			return set->tables[i].rows != 0;
	}
	return false;
}

/* Its step is added after the statement has run.  Rows that precede the step must have the former name. */
void
paxos_large_objects_before_rename(void)
{
	PaxosSetStep step = {0};
	Size bytes;

	if (paxos_large_objects_changed() &&
		paxos_writeset_rows_so_far(paxos_capture_current(), NIL, &step.rows, &bytes))
		paxos_capture_add_step(&step, bytes);
}

/* ---- converting ---- */

void
paxos_large_objects_convert(void)
{
	Oid object = InvalidOid;

	AcceptInvalidationMessages();
	if (!paxos_database_replicates_all_kinds() ||
		!OidIsValid(paxos_large_object_next_local(InvalidOid)))
		return;
	LockRelationOid(LargeObjectRelationId, ShareLock);
	while (OidIsValid(object = paxos_large_object_next_local(object)))
	{
		capture((Change){CHANGE_CONVERTS, object, 0, PG_INT32_MAX});
		paxos_large_object_enter(object);
	}
	CommandCounterIncrement();
}

void
paxos_large_objects_report_local(void)
{
	Oid object = InvalidOid;
	unsigned long n = 0;

	while (OidIsValid(object = paxos_large_object_next_local(object)))
		n++;
	if (n > 0)
		ereport(NOTICE, (errmsg_plural("%lu large object would be converted",
									   "%lu large objects would be converted", n, n)));
}

/* ---- describing ---- */

/* The lock makes a learner end this transaction before it renames or drops the role. */
static void
require_role(Oid role)
{
	static LocalTransactionId asked_in = InvalidLocalTransactionId;
	static Oid asked_for = InvalidOid;

	LockSharedObject(AuthIdRelationId, role, 0, AccessShareLock);
	if (asked_in == PaxosMyTransaction() && asked_for == role)
		return;
	if (paxos_role_shared_name(&(PaxosRoleDescription){0}, role) == NULL)
		paxos_ddl_ask_roles(list_make1(GetUserNameFromId(role, false)));
	asked_in = PaxosMyTransaction();
	asked_for = role;
}

static bool
is_sent(const Change *change, HeapTuple page, bool *gone)
{
	*gone = paxos_page_is_removed(page);
	if (change->kind == CHANGE_CONVERTS)
		return true;
	if (!*gone)
		return paxos_page_created_by(page, change->command);
	return paxos_page_removed_by(page, change->command) &&
		   ItemPointerEquals(&page->t_self, &page->t_data->t_ctid);
}

static void
describe_pages(const Change *change, const PaxosLargeObjectRows *to, void (*send)(void *arg),
			   void *arg)
{
	PaxosPageScan pages =
		paxos_pages_begin(change->object, change->first, change->last,
						  change->kind == CHANGE_CONVERTS ? SnapshotSelf : SnapshotAny);
	bool gone;

	while (paxos_pages_next(&pages))
	{
		if (is_sent(change, pages.tuple, &gone))
			paxos_large_object_put_page(to, &pages, gone);
		if (to->rows->bytes > PAXOS_PART_BYTES)
			send(arg);
	}
	paxos_pages_end(&pages);
}

void
paxos_large_object_describe(const char *captured, PaxosPartRows *rows, uint16 table,
							void (*send)(void *arg), void *arg)
{
	MemoryContext caller = MemoryContextSwitchTo(
		AllocSetContextCreate(CurrentMemoryContext, "paxos large object", ALLOCSET_DEFAULT_SIZES));
	PaxosLargeObjectRows to = {rows, table, require_role};
	Change change;

	memcpy(&change, captured, sizeof(change));

	/* If it is no longer replicated, a later entry drops it. */
	if (change.kind == CHANGE_DROPS)
		paxos_large_object_put_gone(&to, change.object);
	else if (paxos_large_object_is_replicated(change.object))
	{
		if (change.kind != CHANGE_OF_PAGES)
			paxos_large_object_put(&to, change.object, SnapshotSelf);
		if (change.kind != CHANGE_OF_PROPERTIES)
			describe_pages(&change, &to, send, arg);
	}
	if (rows->bytes > PAXOS_PART_BYTES)
		send(arg);
	MemoryContextDelete(MemoryContextSwitchTo(caller));
}
