/*
 * log.h
 *	  The log: the table paxos.log_entry(slot, ballot, chosen, value), and the journal behind it.
 *	  Also the acceptor's row.
 *
 * Writers hold the acceptor lock (paxos_acceptor_lock_acquire) and read under a
 * snapshot taken after they hold it.  The learner reads without the lock what
 * it knows to be chosen: such an entry never changes.
 */
#ifndef PAXOS_ACCEPTOR_LOG_H
#define PAXOS_ACCEPTOR_LOG_H

#include "storage/lockdefs.h"
#include "utils/relcache.h"

#include "core/px_acceptor.h"

/*
 * n entries of different slots.  Needs the lock.  Replaces what stands in their slots (never an
 * entry marked chosen).
 */
extern void paxos_log_put_many(const px_entry *entries, int n);

/*
 * The same without a transaction, for the entries that an Accept has to store: they are durable on return.
 * Needs the lock.  False: only paxos_log_put_many() can store these.
 */
extern bool paxos_log_append(const px_acceptor_todo *todo, const px_entry *entries);

/* Moves the journal to the table.  Needs the lock.  If there was anything to move, the commit is flushed. */
extern void paxos_log_absorb(void);

/* If the journal is lost, the log goes on with what is left of it when this transaction commits.  Needs the lock. */
extern void paxos_log_accept_journal_loss(void);

/* The table's highest slot under the active snapshot; 0 if it is empty. */
extern px_slot paxos_log_table_end(void);

/* Bytes of the values that the table holds of slots from .. to. */
extern uint64 paxos_log_bytes(px_slot from, px_slot to);

/*
 * Delete entries of the table from 'from' on, up to 'to', no more than one transaction shall
 * take, except those that are spared; returns up to where.  Needs the lock.
 */
extern px_slot paxos_log_delete(px_slot from, px_slot to, bool (*is_spared)(px_slot));

/* The row of paxos.acceptor under the active snapshot. */
typedef struct PaxosAcceptorRow
{
	px_ballot promised;
	px_slot truncated;
	px_usec longest_lease_us;
} PaxosAcceptorRow;

extern PaxosAcceptorRow paxos_acceptor_row_read(void);
extern void paxos_acceptor_row_write(const PaxosAcceptorRow *row);

/*
 * Reads one entry as it is now; false if the slot is not in the
 * log.  value is palloc'd in the current context.
 */
extern bool paxos_log_get(px_slot position, px_entry *entry);

/* Entries above w, at most max of them and none above w + max; *last: the
 * highest slot in the log, 0 if empty.  Bytes palloc'd in the current context. */
extern int paxos_log_above(px_slot w, int max, px_entry *entries, px_slot *last);

/*
 * A value in the own log fails its checksum: raises the alarm, and the learner will
 * fetch it from another member.
 */
extern void paxos_log_damaged(px_slot position);

/* A copy of the published acceptor state. */
extern px_acceptor paxos_acceptor_look(void);

#endif /* PAXOS_ACCEPTOR_LOG_H */
