/*
 * rehearse.h
 *	  What has been written down for the log is carried out once more where it is issued, under the settings of the learner, before it is sent.
 */
#ifndef PAXOS_DDL_TRIAL_REHEARSE_H
#define PAXOS_DDL_TRIAL_REHEARSE_H

#include "command/command.h"

/*
 * In a trial: what has been written down, once more (ddl/trial/rehearse.c).  XX000 if it cannot
 * be carried out, or has another result.
 */
extern void paxos_rehearse_table(Oid tried, const char *definition);

/* ALTER TABLE: the first in the trial that has executed it as typed, the second in another, with the result. */
extern char *paxos_rehearse_expect(Oid table);
extern void paxos_rehearse_alter(const PaxosDdlOp *op, Oid table, const char *expected);

#endif /* PAXOS_DDL_TRIAL_REHEARSE_H */
