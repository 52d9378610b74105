/*
 * failure.h
 *	  The learner's way past a command that it cannot apply (learner/failure.c).
 */
#ifndef PAXOS_LEARNER_FAILURE_H
#define PAXOS_LEARNER_FAILURE_H

#include "apply/execute.h"

/* The watermark has been read anew: so are the records.  Throws what goes wrong. */
extern void paxos_failure_load(void);

/* The slot after the watermark was rolled back because of this error, in that command. */
extern void paxos_failure_note(const PaxosAttempt *attempt, const ErrorData *edata);

/* The highest slot that may be applied: below a promise, and none while the tables are wrong. */
extern px_slot paxos_failure_limit(void);

/* Do what is due.  Returns when to call it again at the latest; 0: when the latch is set. */
extern px_usec paxos_failure_work(void);

/* A snapshot of at least that slot is to be loaded; 0: none is. */
extern px_slot paxos_failure_wants_snapshot(void);

/* That has been tried. */
extern void paxos_failure_snapshot_done(bool loaded);

#endif /* PAXOS_LEARNER_FAILURE_H */
