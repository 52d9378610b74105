/*
 * convertible.h
 *	  States of a local relation that its definition does not convey (convert/convertible.c).
 */
#ifndef PAXOS_CONVERT_CONVERTIBLE_H
#define PAXOS_CONVERT_CONVERTIBLE_H

/* For a table, view or sequence that is to become replicated.  Raises the error if it, or one of its parts, has such a state. */
extern void paxos_require_convertible(Oid relid, int sqlstate);

#endif /* PAXOS_CONVERT_CONVERTIBLE_H */
