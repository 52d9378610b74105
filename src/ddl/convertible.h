/*
 * convertible.h
 *	  States of a local relation that its definition does not convey (ddl/convertible.c).
 */
#ifndef PAXOS_DDL_CONVERTIBLE_H
#define PAXOS_DDL_CONVERTIBLE_H

/* For a table, view or sequence that is to become replicated.  Raises 0A000 if it, or one of its parts, has such a state. */
extern void paxos_check_convertible(Oid relid);

#endif /* PAXOS_DDL_CONVERTIBLE_H */
