/*
 * propagate.h
 *	  Telling the other members about DDL before it is acknowledged (ddl/origin/propagate.c).
 */
#ifndef PAXOS_DDL_ORIGIN_PROPAGATE_H
#define PAXOS_DDL_ORIGIN_PROPAGATE_H

#include "access/xact.h"
#include "nodes/pg_list.h"

#include "command/command.h"
#include "core/px_base.h"

/* Has DDL been announced that this node has not applied? */
extern bool paxos_ddl_is_announced(void);

/* May DDL have been acknowledged that this node has not applied?  Reads shared memory only. */
extern bool paxos_ddl_may_be_missing(void);

/*
 * Wait until the other members have applied 'slot', for 'timeout_us' at most.  Returns the IDs of
 * those that have not confirmed it.  Needs no transaction.  An interrupt ends the wait, and stays
 * pending.
 */
extern List *paxos_ddl_await_members(px_slot slot, px_usec timeout_us);

/*
 * Says in the log that these members have missed DDL up to 'slot'; or a change of the root, unless 'stamp' is 0.  Returns the
 * slot of that entry.
 */
extern px_slot paxos_ddl_submit_missed(px_slot slot, const List *nodes, uint64 stamp);

/* The learner has applied this slot.  Tells the node whose session is waiting for that. */
extern void paxos_ddl_confirm(px_slot applied);

/* This session is executing replicated DDL. */
extern void paxos_ddl_note_issued(void);

/* The same, and it can change roles, which further databases use, too. */
extern void paxos_ddl_note_roles(void);
extern void paxos_ddl_propagate_at_outcome(bool is_committed);

/* Before the client is told that it may go on: wait for the members if DDL has been committed. */
extern void paxos_ddl_propagate(void);

/* The same in the root, at once, after this process has submitted a step about a database that has taken effect. */
extern void paxos_ddl_propagate_step(PaxosServerStep step);

/* For hooks/mail.c. */
extern void paxos_ddl_propagate_receive(px_node from, const char *data, uint32 len);
extern void paxos_ddl_propagate_mail_lost(px_node node);

#endif /* PAXOS_DDL_ORIGIN_PROPAGATE_H */
