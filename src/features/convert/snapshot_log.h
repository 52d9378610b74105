/*
 * snapshot_log.h
 *	  A snapshot of converted objects that travels through the log (convert/snapshot_log.c).
 */
#ifndef PAXOS_CONVERT_SNAPSHOT_LOG_H
#define PAXOS_CONVERT_SNAPSHOT_LOG_H

#include "libpq-fe.h"

#include "convert/apply.h"

/*
 * Sends these tables, and the objects that have open numbers, as the first parts of the transaction's write set.  Notes
 * the parts in 'conversion'.  'report' is told of every piece of rows, and of a table's end by a piece without any.
 */
extern void paxos_snapshot_log_send(PaxosConversion *conversion, List *relids,
									void (*report)(int64 rows, int64 bytes));

/* For snapshot/source.c: is such a snapshot being loaded?  If so, its next answer. */
extern bool paxos_snapshot_log_is_read(void);
extern PGresult *paxos_snapshot_log_next(void);

/* The answer that follows the objects (ddl/bindings/snapshot_calls.h). */
extern char *paxos_snapshot_log_calls(void);

extern void paxos_snapshot_log_install(void);

#endif /* PAXOS_CONVERT_SNAPSHOT_LOG_H */
