/*
 * write_set.h
 *	  A certified write set against the local tables, from the log: on every node but
 *	  the one where its transaction ran, and there too if that has not committed
 *	  (protocol.md § 6).
 */
#ifndef PAXOS_APPLY_WRITE_SET_H
#define PAXOS_APPLY_WRITE_SET_H

#include "port/atomics.h"

#include "apply/open_table.h"
#include "command/command.h"
#include "replicated/watermark.h"

/*
 * A certified write set, which changes these keys (apply/write_set.c).  Tables it empties
 * come first, before any is open.
 */
extern bool paxos_apply_truncates(const PaxosWriteSet *set);
extern void paxos_apply_truncate(const PaxosWriteSet *set, const uint64 *changed, int n_changed);
extern void paxos_apply_set(PaxosApply *apply, const PaxosReplicated *r, px_node origin,
							const PaxosWriteSet *set, const uint64 *changed, int n_changed);

/* Is told of each row before it is applied; with NULL, of a new row of that body before it is indexed (hooks/write_sets.c). */
extern void (*const paxos_apply_before_row)(const PaxosWriteSet *body, int row);

/* If not NULL, receives the number of each part whose rows are applied. */
extern pg_atomic_uint32 *paxos_apply_progress;

/* Locks a table and its parts, and gives them new empty files, which are logged. */
extern void paxos_ddl_empty(Oid relid);

#endif /* PAXOS_APPLY_WRITE_SET_H */
