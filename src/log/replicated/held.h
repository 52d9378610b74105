/*
 * held.h
 *	  Tables that a transaction on one node keeps the others away from (replicated/held.c).
 */
#ifndef PAXOS_REPLICATED_HELD_H
#define PAXOS_REPLICATED_HELD_H

#include "command/command.h"
#include "command/result.h"
#include "replicated/watermark.h"

/* ---- session ---- */

/*
 * The command's result says that a table is held (55P03): wait until it is free, without a lock, or
 * until it is time to send the command again.  False: longer than lock_timeout.  '*waited_us' is how
 * long the statement has waited so, in all its rounds; it begins with 0.
 */
extern bool paxos_held_wait(const PaxosCommand *command, px_usec *waited_us);

/* The same after that result, which may name a prepared transaction instead. */
extern bool paxos_held_wait_after(const PaxosCommand *command, const PaxosCommandResult *result,
								  px_usec *waited_us);

/* Is the table held, as far as this node has applied the log? */
extern bool paxos_held_here(int64 table_id);

/* ---- learner ---- */

/* Is the command about a table that is held?  Then it has no effect. */
extern bool paxos_held_meets(const PaxosReplicated *r, const PaxosCommand *command);

/* Does the set change, or lock, what a transaction of another node holds?  Then it is lost. */
extern bool paxos_held_loses(const PaxosReplicated *r, px_node origin, const PaxosWriteSet *set);

/* What is held now, for sessions; learner_lock is held. */
extern void paxos_held_publish(const PaxosReplicated *r);

/* Say now and then that this node's transactions live.  True: there are some. */
extern bool paxos_held_look(const PaxosReplicated *r);

#endif /* PAXOS_REPLICATED_HELD_H */
