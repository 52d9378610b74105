/*
 * invalidation.h
 *	  Callbacks for invalidations of the relation cache.
 */
#ifndef PAXOS_BASE_INVALIDATION_H
#define PAXOS_BASE_INVALIDATION_H

#include "utils/inval.h"

/*
 * Use this instead of CacheRegisterRelcacheCallback().  The callback stays
 * registered for the life of the process.
 */
extern void paxos_register_relcache_callback(RelcacheCallbackFunction callback);

#endif
