/*
 * apply.h
 *	  Prepared transactions in the learner (prepared/apply.c).
 */
#ifndef PAXOS_PREPARED_APPLY_H
#define PAXOS_PREPARED_APPLY_H

#include "apply/command.h"

/* For hooks/commands.c. */
extern void paxos_prepare_execute(const PaxosCommandCall *call, PaxosCommandResult *result);
extern void paxos_finish_execute(const PaxosCommandCall *call, PaxosCommandResult *result);
extern void paxos_finish_skip(const PaxosCommand *command, px_slot slot);

/* In a transaction: the pins become those of the table. */
extern void paxos_prepared_load(void);

/* A transaction of the learner begins; has committed; has failed. */
extern void paxos_prepared_begin(void);
extern void paxos_prepared_committed(void);
extern void paxos_prepared_reset(void);

/* Raises and clears the alarm about old ones.  Returns true if it should be called again soon. */
extern bool paxos_prepared_look(void);

#endif /* PAXOS_PREPARED_APPLY_H */
