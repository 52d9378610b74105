/*
 * upgrade.h
 *	  What the learner does about the data of versions before 1.4 (learner/upgrade.c).
 */
#ifndef PAXOS_LEARNER_UPGRADE_H
#define PAXOS_LEARNER_UPGRADE_H

/* Outside a transaction, before the node is loaded: updates an outdated script if the server has just started. */
extern void paxos_upgrade_script(void);

/* In a transaction: raises and clears the alarms that ask for a step.  Returns whether to call again. */
extern bool paxos_upgrade_steps_look(void);

#endif /* PAXOS_LEARNER_UPGRADE_H */
