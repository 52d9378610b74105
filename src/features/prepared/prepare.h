/*
 * prepare.h
 *	  PREPARE TRANSACTION, and the way in for the statements that finish it (prepared/prepare.c).
 */
#ifndef PAXOS_PREPARED_PREPARE_H
#define PAXOS_PREPARED_PREPARE_H

#include "base/hook_call.h"

/* For hooks/chains.c.  It passes on what is left to PostgreSQL, and a ROLLBACK in the place of PREPARE TRANSACTION. */
extern void paxos_prepared_statement(PaxosUtility *u);

/* At XACT_EVENT_PRE_COMMIT: prepares the write set, if there is one, for roles/mixed.c.  The transaction is then to be undone. */
extern void paxos_prepare_hidden(char *gid);

extern void paxos_prepare_at_abort(void);

#endif /* PAXOS_PREPARED_PREPARE_H */
