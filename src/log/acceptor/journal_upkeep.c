/*
 * journal_upkeep.c
 *	  What the learner does for the journal, so that no write waits for it.
 *
 * It moves entries to the log table when no Accept comes that would take them along.  It creates the file, and removes
 * one that is needed no more.  And it replaces a file that was deleted or truncated under the running server: shared
 * memory still has the entries, but the next start would find the journal lost.
 *
 * State: when to look at the file next.  A learner that starts replaces the file, because it does not know its inode.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "utils/snapmgr.h"

#include "acceptor/journal.h"
#include "acceptor/journal_upkeep.h"
#include "acceptor/lock.h"
#include "acceptor/log.h"
#include "base/settings.h"
#include "base/shmem.h"

#define LOOK_US UINT64CONST(1000000)

/* After the file could not be created. */
#define RETRY_US UINT64CONST(10000000)

static px_usec look_at = 0;

static bool
must_move(px_usec now)
{
	px_usec idle_at = paxos_journal_idle_at();

	return paxos_journal_state() == PAXOS_JOURNAL_CLOSED || (idle_at != 0 && now >= idle_at);
}

bool
paxos_journal_upkeep_is_due(void)
{
	px_usec now = paxos_now_us();

	return paxos_journal_state() != PAXOS_JOURNAL_LOST && (now >= look_at || must_move(now));
}

static void
move_to_table(bool close)
{
	StartTransactionCommand();
	paxos_acceptor_lock_acquire();
	if (close)
		paxos_journal_close();
	PushActiveSnapshot(GetLatestSnapshot());
	paxos_log_absorb();
	PopActiveSnapshot();
	CommitTransactionCommand();
}

/* Nobody else uses the file's name while the node needs no file, so Accepts can go on meanwhile. */
static void
replace_file(void)
{
	PaxosJournalOwner owner = paxos_journal_owner();
	uint64 salt;

	StartTransactionCommand();
	if (!paxos_journal_on)
		paxos_journal_file_remove(MyDatabaseId);
	else if ((salt = paxos_journal_file_create(&owner)) == 0)
		look_at = paxos_now_us() + RETRY_US;
	else
	{
		paxos_acceptor_lock_acquire();
		paxos_journal_open(&owner, salt);
	}
	CommitTransactionCommand();
}

void
paxos_journal_upkeep(void)
{
	px_usec now = paxos_now_us();
	bool look = now >= look_at;
	bool close = look && paxos_journal_state() == PAXOS_JOURNAL_OPEN &&
				 (!paxos_journal_on || !paxos_journal_file_is_in_place());

	if (look)
		look_at = now + LOOK_US;
	if (close || must_move(now))
		move_to_table(close);
	if (look && paxos_journal_state() == PAXOS_JOURNAL_NONE)
		replace_file();
}
