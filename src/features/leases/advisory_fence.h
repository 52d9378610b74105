/*
 * advisory_fence.h
 *	  Writes of a connection are fenced by its advisory locks (leases/advisory_fence.c).
 */
#ifndef PAXOS_LEASES_ADVISORY_FENCE_H
#define PAXOS_LEASES_ADVISORY_FENCE_H

#include "command/command.h"
#include "command/result.h"
#include "session/send_parts.h"

/*
 * The lease under which this connection holds cluster-wide advisory locks, or 0 if it holds none.
 * Maintained by leases/advisory.c; every command other than a write set carries it.
 */
extern int64 paxos_advisory_lease;

/* Make the write set conflict with the end of that lease. */
extern void paxos_advisory_fence_put(PaxosPartRows *rows);

/* Terminate the connection if the lease has ended.  Call it after the set's base is chosen. */
extern void paxos_advisory_fence_check(void);

/* Terminate the connection if this result says that the lease had ended. */
extern void paxos_advisory_fence_check_result(const PaxosCommandResult *result);

/* The lease is known to have ended: 57P01. */
extern void paxos_advisory_fence_terminate(void);

#endif /* PAXOS_LEASES_ADVISORY_FENCE_H */
