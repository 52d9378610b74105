/*
 * finish.h
 *	  COMMIT PREPARED and ROLLBACK PREPARED (prepared/finish.c).
 */
#ifndef PAXOS_PREPARED_FINISH_H
#define PAXOS_PREPARED_FINISH_H

#include "command/command.h"
#include "command/result.h"
#include "prepared/table.h"

/* Returns false if the cluster has no such transaction, so that the statement is PostgreSQL's. */
extern bool paxos_prepared_finish(const char *gid, bool commits, bool top_level);

/* Without any check.  'after' is a stamp of the root's log, or 0.  Returns false if it has been finished meanwhile. */
extern bool paxos_prepared_finish_entry(const PaxosPrepared *entry, bool commits, uint64 after);

/* Sends a PREPARE or FINISH for which the session holds no rows, and waits for its result. */
extern PaxosCommandResult paxos_prepared_send(const PaxosCommand *command);

#endif /* PAXOS_PREPARED_FINISH_H */
