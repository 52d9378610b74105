/*
 * wake.c
 *	  Waking a session that is idle in a transaction and in the way of the learner.
 *
 * A signal that such a session listens to is PostgreSQL's own for invalidations of caches; so one is
 * sent, of a cache that nobody misses (writeset/idle.c hears it).
 *
 * No state.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/procsignal.h"
#include "storage/sinval.h"

#include "base/compat.h"
#include "session/wake.h"

void
paxos_idle_remind(void)
{
	SharedInvalidationMessage msg;

	memset(&msg, 0, sizeof(msg));
	msg.cc.id = (int8) PAXOS_WAKING_CACHE;
	msg.cc.dbId = MyDatabaseId;
	SendSharedInvalidMessages(&msg, 1);
}

void
paxos_idle_wake(int pid)
{
	paxos_idle_remind();
	(void) SendProcSignal(pid, PROCSIG_CATCHUP_INTERRUPT, PAXOS_NO_PROC_NUMBER);
}
