/*
 * on_commit.c
 *	  The ON COMMIT actions of temporary tables.
 *
 * PostgreSQL performs them after XACT_EVENT_PRE_COMMIT, so the apply worker would wait for them.  Their user chooses how long
 * they take, and for which locks they wait.  DELETE ROWS also rebuilds indexes, which can run that user's functions.
 * So they are performed before the write set is sent.  If the transaction then fails, the drops are rolled back, and the
 * other tables are as empty as they would be anyway.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "commands/tablecmds.h"

#include "base/stand_aside.h"
#include "writeset/on_commit.h"

bool
paxos_on_commit_possible(void)
{
	return (MyXactFlags & XACT_FLAGS_ACCESSEDTEMPNAMESPACE) != 0 && !paxos_applying &&
		   paxos_extension_here();
}

/*
 * Those functions run read-only, because deferred constraints have been checked.  One that resets the mode still has its
 * writes in the set.  An abort restores the mode.
 */
void
paxos_on_commit_run(void)
{
	bool read_only = XactReadOnly;

	XactReadOnly = true;
	PreCommit_on_commit_actions();
	XactReadOnly = read_only;
}

/* PostgreSQL skips DELETE ROWS without this flag, and DROP for the tables that have gone. */
void
paxos_on_commit_done(void)
{
	MyXactFlags &= ~XACT_FLAGS_ACCESSEDTEMPNAMESPACE;
}
