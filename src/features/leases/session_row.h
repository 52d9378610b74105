/*
 * session_row.h
 *	  Row locks on paxos.session, and DDL that takes them in place of a table lock (leases/session_row.c).
 */
#ifndef PAXOS_LEASES_SESSION_ROW_H
#define PAXOS_LEASES_SESSION_ROW_H

#include "nodes/lockoptions.h"
#include "nodes/pg_list.h"
#include "storage/lockdefs.h"

#include "command/command.h"

typedef enum PaxosSessionLock
{
	PAXOS_SESSION_NOT_LOCKED, /* there is no such row, or it was skipped */
	PAXOS_SESSION_LOCKED_ALIVE,
	PAXOS_SESSION_LOCKED_ENDED
} PaxosSessionLock;

/*
 * Lock the row of a session FOR KEY SHARE or FOR UPDATE, as part of the transaction's write set.  Checks no
 * privileges.  With 'only_ended', a live session is not locked.
 */
extern PaxosSessionLock paxos_session_row_lock(int64 session, LockTupleMode mode,
											   LockWaitPolicy wait, bool only_ended);

/* What was there before a DDL statement of a transaction block. */
typedef struct PaxosSessionDdl
{
	Oid table;     /* paxos.session; InvalidOid if the statement has nothing to do with it */
	List *keys;    /* OIDs of the foreign keys to it */
	LOCKMASK held; /* locks that this transaction had on it */
} PaxosSessionDdl;

/* Around the execution of such a statement: it leaves paxos.session open to others. */
extern PaxosSessionDdl paxos_session_ddl_begin(const PaxosDdlOp *op);
extern void paxos_session_ddl_end(const PaxosSessionDdl *before, const PaxosDdlOp *op);

#endif /* PAXOS_LEASES_SESSION_ROW_H */
