/*
 * mixed.h
 *	  The commit of a transaction that has changed roles and a further database (roles/mixed.c).
 */
#ifndef PAXOS_ROLES_MIXED_H
#define PAXOS_ROLES_MIXED_H

#include "roles/decision.h"

/*
 * At XACT_EVENT_PRE_COMMIT.  The lists have results of paxos_delegate_describe(), and must outlast the transaction, as 'context'
 * does.  Returns in a new transaction, with the result of paxos_undo_transaction().
 */
extern List *paxos_mixed_commit(const List *giving, const List *taking, MemoryContext context);

/* Is a session of this server at work on that transaction? */
extern bool paxos_mixed_has_session(int64 id);

/* The transaction of a hidden prepared set. */
extern int64 paxos_mixed_id_of(const char *gid);

/* In its database: commits or rolls back the set, which this node has applied afterwards.  False if it was not there. */
extern bool paxos_mixed_finish(int64 id, bool commits);

#endif /* PAXOS_ROLES_MIXED_H */
