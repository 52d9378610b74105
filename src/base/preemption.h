/*
 * preemption.h
 *	  Lets long work give way to a duty of the same process that cannot wait (base/preemption.c).
 */
#ifndef PAXOS_BASE_PREEMPTION_H
#define PAXOS_BASE_PREEMPTION_H

/* Work begins or ends.  While it lasts, 'duty' is called now and then; NULL: nothing is. */
extern void paxos_set_urgent(void (*duty)(void));

/*
 * To be called in every loop whose length users control.  It includes CHECK_FOR_INTERRUPTS().  The duty may wait
 * for a command or raise an error, so the caller must be in a transaction and hold no LWLock.
 */
extern void paxos_check_urgent(void);

#endif /* PAXOS_BASE_PREEMPTION_H */
