/*
 * commit.c
 *	  The end of a transaction whose write set has its turn: the learner may go on, and what the
 *	  transaction has changed of this node alone is durable before the client is answered.
 *
 * Owns: how such a commit is flushed, and for which standbys it waits; when the turn is over.
 * Not its business: whether the transaction may commit (writeset/propose.c).
 *
 * The commit itself waits for neither: the learner stands still meanwhile, and with it every
 * session of this node that waits for the log.  The write set needs it not, for the log has it on
 * a majority.  What the transaction has changed of ordinary tables is in this node's WAL and
 * nowhere else.  So where there is any, the session waits for what its synchronous_commit asks
 * for when the turn is over and its locks are released.  Until then others see rows that a crash
 * could still take away, as with synchronous_commit = off.  The wait for standbys is
 * PostgreSQL's own, and so is what a cancel does to it: a WARNING.
 *
 * The turn is over when the locks are released, not at the commit: the learner, on its way to
 * the next slot, would find them in its way and cancel somebody who is done.
 *
 * A crash before the commit record is on disk takes the whole transaction away, the applied
 * watermark included: the learner applies the set from the log, the rest is lost, and the client
 * has not been answered.  A crash behind it takes nothing.
 *
 * State: of the running transaction, in this process.
 */
#include "postgres.h"

#include "access/transam.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_class.h"
#include "catalog/pg_largeobject.h"
#include "catalog/pg_largeobject_metadata.h"
#include "miscadmin.h"
#include "replication/syncrep.h"
#include "utils/lsyscache.h"
#include "utils/pgstat_internal.h"
#include "utils/timeout.h"

#include "base/shmem.h"
#include "session/doomed.h"
#include "session/wait.h"
#include "tables/table.h"
#include "writeset/commit.h"

/* What a commit has to wait for on its way takes less. */
#define HANGS_US UINT64CONST(1000000)

static bool begun = false;
static px_usec begun_at;
static bool ready = false;
static bool ended = false;       /* but the learner waits still */
static bool changes_own = false; /* something that is in no log but this node's WAL */
static int asked_for;            /* synchronous_commit, as the session has it */

/*
 * Functions in C change tables without a statement that would have been noticed: large objects,
 * tables of other extensions.  The statistics of the transaction have them (unless track_counts
 * is off).  Catalogs are left out, or every temporary table would count.
 */
bool
paxos_commit_changed_outside(Oid schema)
{
	PgStat_SubXactStatus *top = pgstat_get_xact_stack_level(GetCurrentTransactionNestLevel());

	for (PgStat_TableXactStatus *t = top->first; t != NULL; t = t->next)
	{
		/* its first member, which has another name from 16 on */
		Oid relid = *(const Oid *) t->parent;

		if (relid == LargeObjectRelationId || relid == LargeObjectMetadataRelationId)
			return true;
		if (relid >= FirstNormalObjectId && get_rel_relkind(relid) == RELKIND_RELATION &&
			get_rel_persistence(relid) == RELPERSISTENCE_PERMANENT &&
			!paxos_is_consensus_table(relid) && get_rel_namespace(relid) != schema)
			return true;
	}
	return false;
}

bool
paxos_commit_changed_by_functions(void)
{
	return paxos_commit_changed_outside(InvalidOid);
}

void
paxos_commit_begin(bool local)
{
	begun = true;
	begun_at = paxos_now_us();
	asked_for = synchronous_commit;
	changes_own = local;
	synchronous_commit = SYNCHRONOUS_COMMIT_OFF;
}

bool
paxos_commit_begun(void)
{
	return begun;
}

bool
paxos_commit_hangs(void)
{
	return begun && paxos_now_us() > begun_at + HANGS_US;
}

void
paxos_commit_ready(void)
{
	ready = true;
}

bool
paxos_commit_is_ready(void)
{
	return ready;
}

void
paxos_commit_end(bool committed)
{
	if (!begun)
		return;
	begun = ready = false;
	ended = true;
	synchronous_commit = asked_for;
	if (committed)
		RESUME_INTERRUPTS(); /* held since the turn; an error has done it */
}

static void
make_durable(void)
{
	if (synchronous_commit == SYNCHRONOUS_COMMIT_OFF)
		return;
	XLogFlush(XactLastCommitEnd);

	/* what the learner sent to an earlier transaction of this session is not for this wait */
	if (QueryCancelPending && !ProcDiePending && !get_timeout_indicator(STATEMENT_TIMEOUT, false) &&
		paxos_doomed_canceled_in_vain(paxos_now_us()))
		QueryCancelPending = false;
	SyncRepWaitForLSN(XactLastCommitEnd, true);
}

/* The transaction has released its locks, and the client knows nothing yet. */
void
paxos_commit_after_locks(bool committed)
{
	if (!ended)
		return;
	ended = false;
	paxos_queue_end_turn();
	if (committed && changes_own)
		make_durable();
}
