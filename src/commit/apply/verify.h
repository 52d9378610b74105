/*
 * verify.h
 *	  paxos_verify() at the slot: the digest of a table's rows, kept until somebody asks for it.
 */
#ifndef PAXOS_APPLY_VERIFY_H
#define PAXOS_APPLY_VERIFY_H

#include "storage/lock.h"
#include "utils/snapshot.h"

#include "apply/command.h"

/* The lock that a reader holds from before the command is sent until it has its snapshot. */
#define PaxosSetVerifyLockTag(tag, key) \
	SET_LOCKTAG_ADVISORY(tag, MyDatabaseId, (uint32) ((key) >> 32), (uint32) (key), 0x5056)

/* Counts and digests the rows of a table, which is locked. */
extern PaxosVerifyReport paxos_verify_read(Oid relid, Snapshot snapshot);

/* In the learner, at the slot. */
extern void paxos_verify_execute(const PaxosCommandCall *call, PaxosCommandResult *result);

/* In the learner, after each commit: lets the readers that wait for this slot take their snapshots. */
extern void paxos_verify_offer_snapshot(px_slot applied);

/* And keep what came of it, also when it failed, for those who ask. */
extern void paxos_verify_keep(const PaxosVerifyOp *op, px_slot slot,
							  const PaxosCommandResult *result);

#endif /* PAXOS_APPLY_VERIFY_H */
