/*
 * kv_expiry.h
 *	  Keys of paxos.kv that belong to a lease or have a time to live (leases/kv_expiry.c).
 */
#ifndef PAXOS_LEASES_KV_EXPIRY_H
#define PAXOS_LEASES_KV_EXPIRY_H

#include "commands/trigger.h"
#include "fmgr.h"

/*
 * Has the call a session or a ttl, in the argument 'first' and the next, behind the value and the request id?  Then they and the caller's privileges have been checked,
 * and the call must run as a transaction.
 */
extern bool paxos_kv_expiry_wanted(FunctionCallInfo fcinfo, int first);

/* In that transaction, after the key in argument 0 has been set.  55000 if the lease has ended. */
extern void paxos_kv_expiry_set(FunctionCallInfo fcinfo, int first, bool applied);

/* A transaction has changed a row of paxos.kv, or is about to truncate it. */
extern void paxos_kv_expiry_forget(const TriggerData *trigger);

#endif /* PAXOS_LEASES_KV_EXPIRY_H */
