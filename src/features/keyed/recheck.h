/*
 * recheck.h
 *	  Have the privileges for a keyed operation changed since they were checked (keyed/recheck.c)?
 */
#ifndef PAXOS_KEYED_RECHECK_H
#define PAXOS_KEYED_RECHECK_H

#include "command/command.h"

/* Call this before the current user's privileges on the table are checked. */
extern PaxosChecked paxos_recheck_begin(Oid relid);

/* Returns the name of a table of the command on which they have changed, or NULL. */
extern char *paxos_recheck(const PaxosCommand *command);

/* After the slot: can the role have lost SELECT on one of the tables?  That includes a table that is gone. */
extern bool paxos_recheck_hides_result(const PaxosCommand *command);

#endif /* PAXOS_KEYED_RECHECK_H */
