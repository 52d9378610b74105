/*
 * px_missed.h
 *	  What a node knows of DDL that has returned without it, and what follows for its statements
 *	  (protocol.md § 9.4).
 *
 * 'planned_at' is the slot that the node had applied when a statement was planned.
 */
#ifndef PX_MISSED_H
#define PX_MISSED_H

#include "px_base.h"

/* The highest slots of DDL that may have returned before this node had applied it.  A crash loses them. */
typedef struct px_missed
{
	px_slot any;
	px_slot unannounced; /* and before it had heard of it */
	bool is_known;       /* 'any' covers the time before the node's start */
} px_missed;

/* The log says so, or a snapshot has skipped the slots up to this one. */
static inline void
px_missed_record(px_missed *m, px_slot slot, bool announced)
{
	m->any = px_max64(m->any, slot);
	if (!announced)
		m->unannounced = px_max64(m->unannounced, slot);
}

/*
 * The node is up to date, and has last applied DDL at 'defined'.  A crash can lose slots that it has confirmed, so until the
 * first call all DDL counts as missed.
 */
static inline void
px_missed_caught_up(px_missed *m, px_slot defined)
{
	if (!m->is_known)
		m->any = px_max64(m->any, defined);
	m->is_known = true;
}

/* Must a write wait for the log before it runs?  'announced': the highest slot of DDL that the node has heard of. */
static inline bool
px_missed_doubts(const px_missed *m, px_slot announced, px_slot planned_at)
{
	return !m->is_known || px_max64(announced, m->any) > planned_at;
}

/* For a statement that has waited. */
static inline bool
px_missed_outdates_plan(const px_missed *m, px_slot planned_at)
{
	return m->any > planned_at;
}

/* For a write that had no doubt, and so began before any announcement of a later slot arrived. */
static inline bool
px_missed_outdates_write(const px_missed *m, px_slot planned_at)
{
	return m->unannounced > planned_at;
}

#endif /* PX_MISSED_H */
