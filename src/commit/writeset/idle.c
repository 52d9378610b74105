/*
 * idle.c
 *	  A session that is idle in a transaction makes way for the learner, and keeps its connection.
 *
 * Owns: how such a transaction is aborted, and how its client hears of it.  Not its business: who
 * is in the way (session/yield.c), and how that is known (session/doomed.c).
 *
 * PostgreSQL ends the connection in such cases, for an idle backend has begun to read a message:
 * an error there is FATAL, and one that nobody has asked for would be taken for the answer to the
 * next statement.  So the transaction is aborted without a word, and the word comes later.
 *
 * The way in is the catchup interrupt, the one signal that an idle backend answers with work
 * on transactions: it reads the queue of invalidations, and calls us if there is one for a cache
 * that we have chosen.  There the transaction is aborted with its locks, and the block stays,
 * failed, as behind any error: PostgreSQL itself lets nothing run in it.  But for when the queue is
 * read from within: at news of a table that a portal still has open, the session reads the catalogs,
 * opens them for that, and whoever opens a relation reads the queue.  Those above us need the
 * transaction then; the learner asks again.  What its client hears:
 *
 *	- at a statement: "current transaction is aborted", which writeset/cancel.c makes 40001;
 *	- at COMMIT: 40001, and the block is over, as behind any COMMIT that fails;
 *	- at ROLLBACK TO: 40001, and the block stays failed, for its savepoints are gone;
 *	- at ROLLBACK: that it is done.
 *
 * One may even wait for its client in its turn: a lone statement with a row limit, whose rows are
 * not all asked for, is committed by the Sync behind it (writeset/repeat.c).  The first byte of that
 * has been seen.  If the others do not come, there is no other way than to end the connection.
 *
 * A pipeline that has not come to its Sync may have begun a block as well, and is treated like it.
 * Without one it can only be terminated, and so can a COPY that waits for its client's data.
 *
 * State: of this process.
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xact.h"
#include "catalog/catalog.h"
#include "libpq/libpq.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "tcop/pquery.h"
#include "utils/backend_status.h"
#include "utils/inval.h"
#include "utils/ps_status.h"

#include "base/compat.h"
#include "base/shmem.h"
#include "session/doomed.h"
#include "session/wake.h"
#include "writeset/commit.h"
#include "writeset/idle.h"

static bool made_way = false;    /* and the client has not heard */
static px_usec gave_back_at = 0; /* when a savepoint was last rolled back, with its locks */

/*
 * Between two statements of a block that the client has begun: a message is awaited, and nothing is
 * being carried out, as there is while COPY awaits data.  Without BEGIN a pipeline may have a
 * block, too, which ends with its Sync: that cannot fail without a word.
 */
static bool
is_between_statements(void)
{
	bool by_client;

	if (!pq_is_reading_msg() || ActivePortal != NULL || !IsTransactionBlock())
		return false;
	EndImplicitTransactionBlock();
	by_client = IsTransactionBlock();
	if (!by_client)
		BeginImplicitTransactionBlock();
	return by_client;
}

void
paxos_idle_after_rollback(void)
{
	gave_back_at = paxos_now_us();
}

/*
 * Is a catalog, or an index of one, being opened at this moment?  Its lock has been taken, and is
 * not marked as clear before the queue has been read; those of relations opened before are.
 */
static bool
opens_a_catalog(void)
{
	for (Oid relid = 1; relid < FirstNormalObjectId; relid++)
	{
		LOCKTAG tag;
		bool clear;

		SET_LOCKTAG_RELATION(tag, IsSharedRelation(relid) ? InvalidOid : MyDatabaseId, relid);
		if (!PaxosLockHeldByMe(&tag, AccessShareLock))
			continue;
		clear = LockAcquire(&tag, AccessShareLock, false, true) == LOCKACQUIRE_ALREADY_CLEAR;
		(void) LockRelease(&tag, AccessShareLock, false);
		if (!clear)
			return true;
	}
	return false;
}

/* Whatever reads invalidations comes here, statements too. */
static void
at_invalidation(Datum arg, int cacheid, uint32 hash)
{
	MemoryContext caller = CurrentMemoryContext;

	if (paxos_commit_hangs() && pq_is_reading_msg())
		ereport(
			FATAL,
			(errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
			 errmsg("terminating connection because its client has not sent the end of a message"),
			 errdetail(PAXOS_DECIDED_DETAIL)));
	if (made_way || !is_between_statements() || !paxos_doomed_in_the_way(gave_back_at) ||
		opens_a_catalog())
		return;

	/* the abort of a subtransaction would leave the locks of those around it */
	while (GetCurrentTransactionNestLevel() > 1)
		RollbackAndReleaseCurrentSubTransaction();
	AbortCurrentTransaction();
	MemoryContextSwitchTo(caller);
	made_way = true;
	pgstat_report_activity(STATE_IDLEINTRANSACTION_ABORTED, NULL);
	set_ps_display("idle in transaction (aborted)");
	ereport(LOG_SERVER_ONLY,
			(errmsg("aborted the transaction of an idle session"), errdetail(PAXOS_DOOMED_DETAIL)));
}

bool
paxos_idle_explains_error(void)
{
	int code = geterrcode();

	/* a cursor made behind a savepoint has gone with that */
	if (!made_way ||
		(code != ERRCODE_IN_FAILED_SQL_TRANSACTION && code != ERRCODE_UNDEFINED_CURSOR))
		return false;
	made_way = false;
	return true;
}

/* In a failed block there are only COMMIT, ROLLBACK and their kin. */
void
paxos_idle_utility(PaxosUtility *u)
{
	bool unheard = made_way && IsA(u->pstmt->utilityStmt, TransactionStmt);

	made_way = false;
	if (unheard)
	{
		TransactionStmtKind kind = ((TransactionStmt *) u->pstmt->utilityStmt)->kind;

		if (kind == TRANS_STMT_ROLLBACK_TO)
			paxos_doomed_raise();
		unheard = kind != TRANS_STMT_ROLLBACK;
	}
	paxos_utility_pass(u);

	/* COMMIT has become a ROLLBACK */
	if (unheard)
	{
		paxos_idle_remind();
		paxos_doomed_raise();
	}
}

void
paxos_idle_install(void)
{
	CacheRegisterSyscacheCallback(PAXOS_WAKING_CACHE, at_invalidation, (Datum) 0);
}
