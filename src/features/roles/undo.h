/*
 * undo.h
 *	  Takes back what a committing transaction has written, and lets the commit go on (roles/undo.c).
 */
#ifndef PAXOS_ROLES_UNDO_H
#define PAXOS_ROLES_UNDO_H

#include "nodes/pg_list.h"

/*
 * Only at XACT_EVENT_PRE_COMMIT.  Returns in a new transaction, which has the advisory locks of the former.  The result
 * lists the settings that the former would have left, and is allocated in the given context.
 */
extern List *paxos_undo_transaction(MemoryContext context);

/* Makes those settings again. */
extern void paxos_undo_restore_settings(const List *settings);

#endif /* PAXOS_ROLES_UNDO_H */
