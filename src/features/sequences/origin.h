/*
 * origin.h
 *	  Sequences of serial and identity columns: what can be changed about one - where it goes
 *	  on, and how many values a session takes at once - and how a column gets one after it
 *	  was made.
 */
#ifndef PAXOS_SEQUENCES_ORIGIN_H
#define PAXOS_SEQUENCES_ORIGIN_H

#include "nodes/parsenodes.h"
#include "nodes/pg_list.h"

#include "base/utility.h"
#include "ddl/origin/statement.h"

/*
 * ALTER SEQUENCE of a column's sequence, or OWNED BY a column of a consensus table.  False: it
 * is about something else.
 */
extern bool paxos_sequence_statement(PaxosUtility *u);

/* DROP SEQUENCE of a serial column's sequence.  False: the statement drops something else. */
extern bool paxos_sequence_drop_statement(PaxosUtility *u);

/* ALTER COLUMN ... SET of an identity's options.  False, as paxos_alter_send(). */
extern bool paxos_sequence_alter_identity(PaxosAlter *s, const AlterTableCmd *cmd);

/*
 * The sequence that the clause makes the default, and which is the column's own; InvalidOid:
 * it does something else.  And to send that.
 */
extern Oid paxos_sequence_made_default(Oid table, const AlterTableCmd *cmd);
extern bool paxos_sequence_set_default(PaxosAlter *s, const char *column, Oid sequence,
									   bool recurse);

/* Those of the options that differ from what the sequence has. */
extern List *paxos_sequence_others(Oid sequence, const List *options); /* not so already */

#endif /* PAXOS_SEQUENCES_ORIGIN_H */
