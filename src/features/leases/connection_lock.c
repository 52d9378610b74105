/*
 * connection_lock.c
 *	  paxos.connection_lock: a connection takes a lock of the whole cluster before its first statement, for
 *	  programs that take none.
 *
 * Programs that migrate read what has been done, plan, and do the rest, each step in a transaction of its
 * own.  Several that start together are kept apart only by a lock that the first of these statements has
 * already.  Whoever waits must do so before that statement has a snapshot, before BEGIN has begun a
 * transaction with one for all its statements, and before a name is looked up: "relation does not exist" is an
 * answer, too, on which such programs act.
 *
 * So the lock is taken when a request has arrived and before PostgreSQL reads it (hooks/client_message.c), in a
 * transaction of its own.  A connection that asks for nothing has no lock: pools open some in advance.  If the
 * lock cannot be taken, the error is the answer to the request, and the next one tries again.
 *
 * Owns: when the lock is taken.  Not its business: the lock (leases/advisory.c).
 *
 * Invariant: no statement that begins outside of a transaction block runs without the lock that the setting
 * names at that moment.  Never for workers, walsenders and other nodes.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "storage/proc.h"
#include "utils/backend_status.h"
#include "utils/fmgroids.h"
#include "utils/ps_status.h"
#include "utils/timeout.h"

#include "base/builtin_call.h"
#include "leases/advisory.h"
#include "leases/connection_lock.h"
#include "net/connection.h"

/* As names of PostgreSQL's own. */
#define LONGEST_NAME (NAMEDATALEN - 1)

char *paxos_connection_lock = NULL;

/* Other nodes write it into their tables, whatever their encoding. */
bool
paxos_check_connection_lock(char **newval, void **extra, GucSource source)
{
	const char *c = *newval;

	while (*c >= ' ' && *c <= '~')
		c++;
	if (*c == '\0' && c - *newval <= LONGEST_NAME)
		return true;
	GUC_check_errdetail("The name must have at most %d printable ASCII characters.", LONGEST_NAME);
	return false;
}

static bool
must_change_lock(void)
{
	return !IsTransactionOrTransactionBlock() && !paxos_advisory_has_named(paxos_connection_lock) &&
		   !paxos_client_is_node();
}

bool
paxos_connection_lock_is_used(void)
{
	return paxos_connection_lock[0] != '\0' || !paxos_advisory_has_named(paxos_connection_lock);
}

bool
paxos_connection_lock_is_due(void)
{
	return paxos_connection_lock[0] != '\0' && must_change_lock();
}

void
paxos_connection_lock_take(void)
{
	SetCurrentStatementStartTimestamp();
	pgstat_report_activity(STATE_RUNNING, paxos_advisory_named(paxos_connection_lock));
	set_ps_display("waiting for its connection lock");
	StartTransactionCommand();
	XactIsoLevel = XACT_READ_COMMITTED;
	XactReadOnly = false;
	if (StatementTimeout > 0)
		enable_timeout_after(STATEMENT_TIMEOUT, StatementTimeout);
	paxos_builtin_check_execute(F_PG_ADVISORY_LOCK_INT8);
	paxos_advisory_take_named(paxos_connection_lock);
	disable_timeout(STATEMENT_TIMEOUT, false);
	CommitTransactionCommand();
}

void
paxos_connection_lock_release_unwanted(void)
{
	if (paxos_connection_lock[0] != '\0' || !must_change_lock())
		return;
	StartTransactionCommand();
	paxos_advisory_take_named(paxos_connection_lock); /* releases the lock of the former name */
	CommitTransactionCommand();
}
