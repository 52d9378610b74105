/*
 * not_null_compare.h
 *	  The alarm for NOT NULL constraints that differ between nodes (ddl/origin/not_null_compare.c).
 */
#ifndef PAXOS_DDL_ORIGIN_NOT_NULL_COMPARE_H
#define PAXOS_DDL_ORIGIN_NOT_NULL_COMPARE_H

/* In the learner, in a transaction: starts a comparison if one is due.  Returns false if there will never be one. */
extern bool paxos_not_null_look(void);

#endif /* PAXOS_DDL_ORIGIN_NOT_NULL_COMPARE_H */
