/*
 * request.h
 *	  Results remembered under the request ids that callers chose, so that the
 *	  same command sent again is not executed again (protocol.md § 5).
 *
 * All of it is replicated state, and is changed in the transaction that applies
 * a slot: the learner's, or one in its turn.
 */
#ifndef PAXOS_REPLICATED_REQUEST_H
#define PAXOS_REPLICATED_REQUEST_H

#include "utils/uuid.h"

#include "command/command.h"
#include "command/result.h"

/*
 * Bounds on what is remembered; when one is passed the oldest results are
 * forgotten, however young.  Constants and not settings: two nodes that forgot
 * differently would execute differently.
 */
#define PAXOS_MAX_REQUESTS INT64CONST(4194304)
#define PAXOS_MAX_REQUEST_BYTES (INT64CONST(1024) * 1024 * 1024)

/* Of paxos.replicated: rows of paxos.request, and bytes of row images in them. */
typedef struct PaxosRequests
{
	int64 count;
	int64 bytes;
} PaxosRequests;

/*
 * The remembered result of 'id', decoded into the current context with
 * 'replayed' set; false if there is none.  One that has expired by log time is
 * forgotten here and now.
 */
extern bool paxos_request_find(const pg_uuid_t *id, uint64 log_time_us, PaxosRequests *requests,
							   PaxosCommandResult *result);

/* The same for any process, regardless of expiry.  It changes nothing. */
extern bool paxos_request_read(const pg_uuid_t *id, PaxosCommandResult *result);

/*
 * Remember the result of 'command' (which has a request id and was just not
 * found), decided at 'at_slot' as its index-th command.
 */
extern void paxos_request_remember(const PaxosCommand *command, px_slot at_slot, uint32 index,
								   uint64 log_time_us, const PaxosCommandResult *result,
								   PaxosRequests *requests);

/* At the end of a slot that remembered something: forget what is too old or too
 * much. */
extern void paxos_request_forget(uint64 log_time_us, PaxosRequests *requests);

/* Both of these for the calls of a certified set. */
extern void paxos_request_remember_set(const PaxosWriteSet *set, px_slot at_slot,
									   uint64 log_time_us, PaxosRequests *requests);

/* Takes the locks for that, which a turn must not wait for. */
extern void paxos_request_before_turn(const PaxosWriteSet *set);

/* After any error: what was deleted may be back. */
extern void paxos_request_reset(void);

#endif /* PAXOS_REPLICATED_REQUEST_H */
