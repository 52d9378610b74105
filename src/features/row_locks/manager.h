/*
 * manager.h
 *	  This node's part of the row lock manager, in shared memory (row_locks/manager.c).
 */
#ifndef PAXOS_ROW_LOCKS_MANAGER_H
#define PAXOS_ROW_LOCKS_MANAGER_H

#include "base/key_file.h"
#include "core/px_lock_manager.h"

/* Locks of all transactions that one node has room for. */
#define PAXOS_MAX_ROW_LOCKS 32768

/* ---- sessions ---- */

/*
 * Requests locks for this process, and returns their state as px_locks_state() does.  *first_id names the first
 * of them.  The process's latch is set when one is decided.
 */
extern px_lock_state paxos_lock_manager_request(const px_lock *locks, int n, uint64 *first_id,
												px_slot *slot);

/* The same later. */
extern px_lock_state paxos_lock_manager_state(uint64 first_id, px_slot *slot);

/* Releases this process's locks from that one on.  Never raises an error. */
extern void paxos_lock_manager_release(uint64 first_id, px_slot committed);

/* The same for locks that the process neither waits for nor confirms.  Returns the first id, or 0 if there is no room. */
extern uint64 paxos_lock_manager_request_unawaited(const px_lock *locks, int n);
extern void paxos_lock_manager_release_unawaited(uint64 first_id, px_slot committed);

/* As px_locks_ending(), for this process. */
extern void paxos_lock_manager_ending(bool ending);

/* Does this node grant the locks?  The answer can be outdated. */
extern bool paxos_lock_manager_is_here(void);

/* As px_locks_needs_message(), px_locks_keep_ahead() and px_locks_give_back_ahead(), for this process. */
extern bool paxos_lock_manager_needs_message(const px_lock *locks, int n);
extern void paxos_lock_manager_keep_ahead(const px_lock *locks, int n);
extern void paxos_lock_manager_give_back_ahead(bool all);

/* The name of the key file in which a process lists the rows of its implicit locks. */
extern PaxosKeyFileName paxos_lock_manager_list_of(int pid);

/* Adds a row to this process's list, unless another transaction may have it.  Returns whether it has. */
extern bool paxos_lock_manager_list_unmarked(PaxosKeyFile *list, uint64 key, uint8 modes);

/* ---- proposer ---- */

/* Has a tick been asked for before its time? */
extern bool paxos_lock_manager_wants_tick(void);

/* As px_locks_tick() and px_locks_prefers(). */
extern px_usec paxos_lock_manager_tick(const px_lock_view *view);
extern bool paxos_lock_manager_prefers(px_ballot ballot, px_node node);

/* The node that grants locks, or 0. */
extern px_node paxos_lock_manager_node(void);

/* For hooks/mail.c. */
extern void paxos_lock_manager_receive(px_node from, const char *data, uint32 len);
extern void paxos_lock_manager_mail_lost(px_node node);

extern Size paxos_lock_manager_shmem_size(void);
extern void paxos_lock_manager_shmem_init(void);

#endif /* PAXOS_ROW_LOCKS_MANAGER_H */
