/*
 * execute_set.h
 *	  A write set at its slot, and a part of one (apply/execute_set.c).
 */
#ifndef PAXOS_APPLY_EXECUTE_SET_H
#define PAXOS_APPLY_EXECUTE_SET_H

#include "command/command.h"
#include "command/result.h"
#include "core/px_value.h"

/*
 * The verdict is a matter of the log alone: no row is looked at, no lock taken.  The
 * origin's own transaction, if it is still there, has been given its turn instead
 * (learner/slots.c); when that is no more, its set is applied here like any other.  A session
 * that could wait yet must not: it would be found in the way, and be told that it lost.
 */
extern void paxos_execute_set(PaxosWriteSet *set, int version, px_slot slot, px_node origin,
							  PaxosCommandResult *result);

/* Its two halves, without the pins.  The first returns false with the reason in the result. */
extern bool paxos_certify_set(const PaxosWriteSet *set, int version, px_slot slot, px_node origin,
							  PaxosCommandResult *result);
extern void paxos_execute_certified_set(PaxosWriteSet *set, px_slot slot, px_node origin);

/*
 * In a parallel apply worker: makes the changes of a set whose slot is not known yet, and leaves them as the origin's
 * transaction has them before its turn.
 */
extern void paxos_execute_set_early(PaxosWriteSet *set, int version, px_node origin,
									const uint64 *changed, int n);

/*
 * After an error in this slot: has a write set met a missing privilege, for the first time?  The slot is then worth
 * retrying at once.  The origin has evaluated the indexes and domains of its rows as the writer, who can have EXECUTE
 * where the table's owner has not.  So they are now evaluated as a superuser, like the rows of a snapshot.
 */
extern bool paxos_execute_set_denied(px_slot slot, const ErrorData *edata);

/* bytes: those of the command, which are kept. */
extern void paxos_execute_part(const PaxosSetPart *part, px_node origin, px_bytes bytes,
							   PaxosCommandResult *result);

/* Of a command that meets a definition in the making: no effect; it is sent again when the table
 * is free. */
extern void paxos_result_of_held(PaxosCommandResult *result);

#endif /* PAXOS_APPLY_EXECUTE_SET_H */
