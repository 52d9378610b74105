/*
 * origin.h
 *	  Tells the other nodes which tables have been analyzed (analyze/origin.c).
 */
#ifndef PAXOS_ANALYZE_ORIGIN_H
#define PAXOS_ANALYZE_ORIGIN_H

#include "base/hook_call.h"

extern PaxosUtilityHandler paxos_analyze_utility;
extern PaxosAccessHandler paxos_analyze_access;

/* The transaction converts these tables, and the foreign ones.  The other nodes will analyze those that this node has analyzed. */
extern void paxos_analyze_note_converted(const List *relids);

extern void paxos_analyze_origin_before_commit(void);
extern void paxos_analyze_origin_at_end(bool committed);

#endif /* PAXOS_ANALYZE_ORIGIN_H */
