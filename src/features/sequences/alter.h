/*
 * alter.h
 *	  ALTER SEQUENCE of a sequence that every node has, as it goes to all of them.
 */
#ifndef PAXOS_SEQUENCES_ALTER_H
#define PAXOS_SEQUENCES_ALTER_H

#include "catalog/objectaddress.h"
#include "lib/stringinfo.h"
#include "nodes/parsenodes.h"

/* ALTER SEQUENCE, tried, written down. */
extern void paxos_deparse_sequence_change(StringInfo out, const AlterSeqStmt *stmt,
										  const ObjectAddress *object);

/* When the trial is over the learner must not find its lock. */
extern void paxos_sequence_unlock(const ObjectAddress *object);

/* Has the transaction used the sequence with one of PostgreSQL's own functions, or altered it? */
extern bool paxos_sequence_was_opened(Oid sequence);

#endif /* PAXOS_SEQUENCES_ALTER_H */
