/*
 * bypass.h
 *	  Table locks that make sessions wait, but not the learner (table_locks/bypass.c).
 */
#ifndef PAXOS_TABLE_LOCKS_BYPASS_H
#define PAXOS_TABLE_LOCKS_BYPASS_H

#include "nodes/pg_list.h"
#include "storage/lock.h"

#include "core/px_base.h"

/* ---- processes that take table locks for the cluster ---- */

/*
 * This backend is a lock proxy for a session of that node, until it exits.  'busy' says whether
 * it holds or awaits a lock; 'request' is the number of its latest request.
 */
extern void paxos_bypass_proxy(px_node origin, uint64 request, bool busy);

/* The session is acquiring this lock.  First it queues at the arbiter, then on all nodes. */
extern void paxos_bypass_acquiring(Oid relid, LOCKMODE mode, bool at_arbiter);

/* The same for a batch of locks in one mode, which are requested without queueing. */
#define PAXOS_LOCK_BATCH 256
extern void paxos_bypass_acquiring_batch(const List *relids, LOCKMODE mode);

/* The session waits for a command, and holds its table locks of these modes on behalf of that command. */
#define PAXOS_ALL_LOCK_MODES (~(LOCKMASK) 0)
extern void paxos_bypass_modes(LOCKMASK modes);

/* The session tries DDL.  The learner gets ahead of its requests, and shares its locks for rows, except for those that it keeps. */
extern void paxos_bypass_trial(const List *kept, bool keeps_all);

/* Ends any of the last four states.  The learner may still share a lock that it got meanwhile. */
extern void paxos_bypass_end(void);

/* The session rebuilds tables on a drained node.  The learner gets ahead of its requests, and waits for its locks. */
extern void paxos_bypass_rebuilding(bool rebuilds);
extern bool paxos_bypass_is_rebuilding(const PGPROC *proc);
extern bool paxos_bypass_has_rebuild(void);

/* Why a wait for a lock was interrupted. */
typedef enum PaxosLockInterrupt
{
	PAXOS_INTERRUPT_NONE,
	PAXOS_INTERRUPT_REQUEUE,  /* another request has to go first */
	PAXOS_INTERRUPT_WITHDRAWN /* the proxy's session has stopped waiting */
} PaxosLockInterrupt;

/*
 * Between these calls, an interrupt cancels the statement.  The second call must follow an error,
 * too.  If it returns an interrupt, no cancel is left pending.
 */
extern void paxos_bypass_allow_interrupt(void);
extern PaxosLockInterrupt paxos_bypass_forbid_interrupt(void);

/* Makes a proxy on another node stop waiting for this request.  The message may be lost. */
extern void paxos_bypass_withdraw(px_node node, int proxy_pid, uint64 request);

/* Has this node had an answer from that member lately?  Witnesses count as absent. */
extern bool paxos_bypass_node_responds(px_node node);

/* Does it respond, and is it fit?  DDL neither locks tables on any other node, nor waits for it. */
extern bool paxos_bypass_takes_part(px_node node);

/* Has it ceased to take part, since a request to it or from it?  Silence counts only after 'patience_us'. */
extern bool paxos_bypass_gives_up(px_node node, px_usec asked_at, px_usec patience_us);

/* How long a member may be silent before it counts as absent. */
extern px_usec paxos_bypass_silence_us(void);

/* ---- learner ---- */

/* Is there a lock to share?  The learner then gets ahead of all waiters, which need not be canceled. */
extern bool paxos_bypass_in_use(void);

/* Call before waiting for a table lock. */
extern void paxos_bypass_request(void);

/* For a parallel apply worker: its requests are granted like those of the learner. */
extern void paxos_bypass_like_learner(void);

/* Until paxos_bypass_end(), holders of ACCESS SHARE and ROW SHARE do not make this process wait. */
extern void paxos_bypass_readers(void);

/* The modes among 'held' that make the learner wait, if that process holds them on the table.  Without 'learner', readers count. */
extern LOCKMASK paxos_bypass_blocking(const PGPROC *learner, LOCKMODE wanted, const PGPROC *proc,
									  Oid relid, LOCKMASK held);

/* ---- proposer ---- */

/* Call on every turn of the loop.  Never waits. */
extern void paxos_bypass_serve(px_usec now);

/* For hooks/mail.c. */
extern void paxos_bypass_receive(px_node from, const char *data, uint32 len);

extern Size paxos_bypass_shmem_size(void);
extern void paxos_bypass_shmem_init(void);

extern void paxos_bypass_stop_timer(void);

#endif /* PAXOS_TABLE_LOCKS_BYPASS_H */
