/*
 * group_commit.h
 *	  Sessions that come back at once send their commands together (session/group_commit.c).
 */
#ifndef PAXOS_SESSION_GROUP_COMMIT_H
#define PAXOS_SESSION_GROUP_COMMIT_H

#include "core/px_base.h"

/*
 * So many commands of a node are worth a slot, and wait for no more.  With more, processors idle while one large crowd
 * waits for its flush.
 */
#define PAXOS_GROUP_COMMIT_COMMANDS 24

/* ---- with paxos_queue_lock held exclusively, by the number of a cell ---- */

/* Its session is about to be given a result; it has taken it. */
extern void paxos_group_commit_answer(int number, px_usec now);
extern void paxos_group_commit_woke(int number, px_usec now);

/*
 * It has queued a command.  One that is 'urgent' waits for nobody.  True: commands that were held
 * back may go now.
 */
extern bool paxos_group_commit_arrive(int number, bool urgent, px_usec now);

/* Within how long of its result it will probably send the next command; 0: it is not known. */
extern px_usec paxos_group_commit_back_in_us(int number);

/* ---- proposer, without the lock ---- */

/* Until when commands stay in the queue, for more are about to come; 0: they do not. */
extern px_usec paxos_group_commit_holds_until(px_usec now);

#endif /* PAXOS_SESSION_GROUP_COMMIT_H */
