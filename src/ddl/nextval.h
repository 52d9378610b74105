/*
 * nextval.h
 *	  nextval() and its kin for ordered sequences (ddl/nextval.c).
 */
#ifndef PAXOS_DDL_NEXTVAL_H
#define PAXOS_DDL_NEXTVAL_H

/* setval().  Returns false, and does nothing, if the sequence is not ordered. */
extern bool paxos_ordered_setval(Oid relid, int64 value, bool called);

/* If the sequence is ordered, copy its position to the local relation. */
extern void paxos_ordered_refresh(Oid relid);

/* If the sequence has just become ordered, determine where it starts. */
extern void paxos_ordered_find_start(Oid relid);

/* DISCARD SEQUENCES */
extern void paxos_ordered_discard(void);

#endif /* PAXOS_DDL_NEXTVAL_H */
