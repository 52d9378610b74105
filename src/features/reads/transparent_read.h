/*
 * transparent_read.h
 *	  Waits that come before a statement is parsed (reads/transparent_read.c).
 */
#ifndef PAXOS_READS_TRANSPARENT_READ_H
#define PAXOS_READS_TRANSPARENT_READ_H

#include "nodes/plannodes.h"

#include "core/px_base.h"

/* Are this session's reads linearizable? */
extern bool paxos_reads_are_transparent(void);

/* ---- for hooks/client_message.c ---- */

/* Does this session need to see its requests arrive?  Then the next two are called for each. */
extern bool paxos_transparent_awaits_requests(void);

/* May wait, and raise an error. */
extern void paxos_transparent_before_request(bool simple_query);

/* May install an error context callback, so it must be called outside of PG_TRY(). */
extern void paxos_transparent_begin_request(void);

/* Before every ReadyForQuery. */
extern void paxos_transparent_after_request(void);

/* ---- for the other files of this folder ---- */

/* The read index for the client's current statement, which this node has applied on return. */
extern px_slot paxos_statement_read_index(void);

/* The same, but an unavailable node raises no error, and returns false. */
extern bool paxos_statement_try_read_index(void);

/* Has the client's current message waited for a read index?  Has it done so before it was parsed? */
extern bool paxos_message_has_waited(void);
extern bool paxos_request_has_waited(void);

/* Has the wait before the request failed? */
extern bool paxos_request_began_unavailable(void);

/* To be called after BEGIN, SET and the like, which may be followed by a transaction's snapshot. */
extern void paxos_transparent_after_utility(const PlannedStmt *pstmt, const char *query_string);

/* Was the transaction's snapshot taken after a wait, or chosen with SET TRANSACTION SNAPSHOT? */
extern bool paxos_transaction_snapshot_is_valid(void);

extern void paxos_transparent_at_transaction_end(void);

#endif /* PAXOS_READS_TRANSPARENT_READ_H */
