/*
 * statement.h
 *	  What a statement means for consensus tables, clause by clause: it is carried out through the
 *	  log, let pass to PostgreSQL, or refused with a word about what to use instead.
 */
#ifndef PAXOS_HOOKS_STATEMENT_H
#define PAXOS_HOOKS_STATEMENT_H

#include "nodes/nodes.h"

#include "base/utility.h"

/* TRUNCATE statements that are running, one within the other. */
extern int paxos_truncating;

/*
 * True if the statement has been carried out.  False: it is for PostgreSQL, perhaps changed.
 */
extern bool paxos_handle_statement(PaxosUtility *u);

/* Is this a CREATE TABLE whose access method makes it local?  PARTITION OF does not count. */
extern bool paxos_creates_local_table(const Node *parse);

/*
 * Statements that may stand in a transaction that changes consensus tables: they
 * change nothing permanent of this node themselves.
 */
extern bool paxos_changes_nothing_local(Node *parse);

#endif /* PAXOS_HOOKS_STATEMENT_H */
