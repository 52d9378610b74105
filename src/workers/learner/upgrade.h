/*
 * upgrade.h
 *	  What the learner does about the data of earlier versions (learner/upgrade.c).
 */
#ifndef PAXOS_LEARNER_UPGRADE_H
#define PAXOS_LEARNER_UPGRADE_H

/* Outside a transaction: updates a script that is too old to start with, or, if 'is_stuck', for the log. */
extern void paxos_upgrade_script(bool is_stuck);

/* In a transaction: raises and clears the alarms that ask for a step.  Returns whether to call again. */
extern bool paxos_upgrade_steps_look(void);

#endif /* PAXOS_LEARNER_UPGRADE_H */
