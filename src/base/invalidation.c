/*
 * invalidation.c
 *	  Callbacks for invalidations of the relation cache.
 *
 * PostgreSQL has room for ten callbacks in a process, which it shares with all
 * extensions, and ends the session at the eleventh.  We have more caches than
 * that, so we register one callback, which calls the others.
 */
#include "postgres.h"

#include "base/invalidation.h"

#define MAX_CALLBACKS 32

static RelcacheCallbackFunction callbacks[MAX_CALLBACKS];
static int ncallbacks = 0;

static void
call_all(Datum arg, Oid relid)
{
	for (int i = 0; i < ncallbacks; i++)
		callbacks[i](arg, relid);
}

void
paxos_register_relcache_callback(RelcacheCallbackFunction callback)
{
	if (ncallbacks == MAX_CALLBACKS)
		elog(FATAL, "too many relation cache callbacks");
	if (ncallbacks == 0)
		CacheRegisterRelcacheCallback(call_all, (Datum) 0);
	callbacks[ncallbacks++] = callback;
}
