/*
 * load.h
 *	  Loading the tables of another member at one slot, instead of slots that no
 *	  log has any more (snapshot/load.c); giving them (snapshot/send.c).
 *
 * A node that has applied nothing, and was no member when the cluster was formed, loads one as soon as a leader has
 * contacted it.  The log alone would not do: it lacks the rows that a single node has converted, and can need roles that are
 * gone.  The source can be any member that knows this node as a member (paxos_peer_check).
 * Progress: paxos.snapshot_progress.
 */
#ifndef PAXOS_SNAPSHOT_LOAD_H
#define PAXOS_SNAPSHOT_LOAD_H

#include "core/px_base.h"

/*
 * Learner only, outside a transaction: load a snapshot of at_least or above from
 * the first member that has one.  Returns its slot, at which paxos.replicated and
 * all tables are now, or 0 if nobody had one.  Throws; then everything is as before,
 * and the caller says so with paxos_snapshot_failed() once the transaction is gone.
 */
extern px_slot paxos_snapshot_load(px_slot at_least);
extern void paxos_snapshot_failed(const char *why);

/* Learner only, in a transaction: is this a new member without any state? */
extern bool paxos_snapshot_needed(void);

/*
 * Have the learner load a snapshot even if it lacks nothing (its tables are not
 * what they should be); returns at once.
 */
extern void paxos_snapshot_order(void);

/*
 * In the running transaction, adds the tables and objects of a converted database to those of this node
 * (convert/snapshot_log.c).  Their open numbers become those of this slot.
 */
extern void paxos_snapshot_add(px_slot slot);

#endif /* PAXOS_SNAPSHOT_LOAD_H */
