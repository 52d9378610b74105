/*
 * convert.h
 *	  Converting a database that has data (convert/convert.c).
 */
#ifndef PAXOS_CONVERT_CONVERT_H
#define PAXOS_CONVERT_CONVERT_H

#include "fmgr.h"

/*
 * Makes the running transaction convert the local objects, and turn replication on, when it commits.  Returns false,
 * and does nothing, if the database is replicated already.
 */
extern bool paxos_convert_database(void);

/* Fills the result of paxos_conversion_obstacles(). */
extern void paxos_convert_dry_run(FunctionCallInfo fcinfo);

extern void paxos_convert_at_outcome(bool committed);

#endif /* PAXOS_CONVERT_CONVERT_H */
