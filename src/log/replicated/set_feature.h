/*
 * set_feature.h
 *	  What a feature adds to a write set, and does when the set is applied.  The table is in hooks/write_sets.c.
 */
#ifndef PAXOS_REPLICATED_SET_FEATURE_H
#define PAXOS_REPLICATED_SET_FEATURE_H

#include "command/command.h"
#include "replicated/watermark.h"
#include "session/send_parts.h"

/* Any member can be NULL.  They are listed in the order in which a commit reaches them. */
typedef struct PaxosSetFeature
{
	/* ---- on the origin (writeset/propose.c) ---- */

	/* At the first change: must the set have each change, instead of the net effect? */
	bool (*needs_order)(void);

	/* In every transaction.  May lock rows, or set '*needs_set' to have it proposed although it has changed no table. */
	void (*before_commit)(bool *needs_set);

	/* May add steps.  Clears '*may_leave' if the set does not say all that the transaction has done. */
	void (*before_assembly)(bool *may_leave);

	/* Adds to rows->body, which has all rows and keys by now.  May send parts (writeset/sent.h). */
	void (*put)(PaxosPartRows *rows);

	/* Locks what at_slot() will write, because a turn must not wait.  Also in a parallel apply worker. */
	void (*before_turn)(const PaxosWriteSet *set);

	/* For each attempt: may wait; then raises an error unless the transaction is valid at the base, which is chosen in between. */
	void (*before_attempt)(void);
	void (*check)(void);

	/* The attempt has failed, which may be worth a graver error; and it will be repeated, after a conflict since that base. */
	void (*after_failure)(void);
	void (*before_retry)(px_slot base);

	/* The session has its turn, and has not written anything yet. */
	void (*turn_begins)(void);

	/* ---- where the set is applied from the log (apply/execute_set.c, apply/write_set.c) ---- */

	/* For each row with PAXOS_NO_TABLE, in its place among the changes. */
	void (*apply_extra_row)(const PaxosSetRow *row);

	/* After the rows.  Returns true if it has left work for the notifier. */
	bool (*apply)(const PaxosReplicated *r, px_node origin, const PaxosWriteSet *set);

	/* A set of this node will not come, and its parts are dropped. */
	void (*given_up)(uint64 set);

	/* ---- on every node, in the transaction that commits the slot: the learner's, or one in its turn ---- */
	void (*at_slot)(const PaxosReplicated *r, px_node origin, const PaxosWriteSet *set,
					px_slot slot, bool in_turn);

	/* ---- changes that travel as rows of a table that does not exist (paxos_capture_other()) ---- */
	int64 table_id;

	/* Adds the rows of one captured change.  Calls 'send', which empties them, whenever they fill a part. */
	void (*describe)(const char *captured, PaxosPartRows *rows, uint16 table,
					 void (*send)(void *arg), void *arg);

	/* For the set, or for each of its parts, before the rows of real tables. */
	void (*apply_rows)(const PaxosWriteSet *body);
} PaxosSetFeature;

extern const PaxosSetFeature paxos_set_features[];
extern const PaxosSetFeature *const paxos_set_features_end;

/* Runs the following statement for each feature 'f' that has this member. */
#define PAXOS_EACH_FEATURE(f, member)                                                    \
	for (const PaxosSetFeature *f = paxos_set_features; f < paxos_set_features_end; f++) \
		if (f->member != NULL)

/* Returns NULL for a real table. */
static inline const PaxosSetFeature *
paxos_feature_of_table(int64 table_id)
{
	PAXOS_EACH_FEATURE (f, describe)
	{
		if (f->table_id == table_id)
			return f;
	}
	return NULL;
}

#endif /* PAXOS_REPLICATED_SET_FEATURE_H */
