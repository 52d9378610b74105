/*
 * referred.h
 *	  Before a transaction with definitions is proposed: is all that they refer to still as it was when
 *	  they were made?
 */
#ifndef PAXOS_DDL_ORIGIN_REFERRED_H
#define PAXOS_DDL_ORIGIN_REFERRED_H

#include "writeset/capture.h"

/*
 * Error if what its definitions refer to has been changed by others since: no other node would carry
 * them out.  To be called behind the look at the base (ddl/origin/transaction.c).
 */
extern void paxos_define_check(void);

/* A part of that check, for the tables of altered types.  Also before each further step, which could hide such a table. */
extern void paxos_define_check_types(const PaxosCapture *set);

/* The catalogs show all DDL up to this slot. */
extern px_slot paxos_define_last_visible(void);

/* That check is also to fail if any DDL is applied after this slot.  For what commands do not list, such as the extensions that they use. */
extern void paxos_define_depends_on_all(px_slot defined);

/* The number of the last committed change that can affect what a step of DDL means. */
extern int64 paxos_step_last_change(const PaxosCaptureStep *step);

#endif /* PAXOS_DDL_ORIGIN_REFERRED_H */
