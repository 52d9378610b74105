/*
 * cron.h
 *	  The launcher of pg_cron starts jobs only on the leader (schedulers/cron.c).
 */
#ifndef PAXOS_SCHEDULERS_CRON_H
#define PAXOS_SCHEDULERS_CRON_H

#include "access/tableam.h"

#include "core/px_base.h"

/* Is pg_cron preloaded? */
extern bool paxos_cron_is_loaded(void);

/* Is this process its launcher?  And has that found its node to be the leader? */
extern bool paxos_is_cron_launcher(void);
extern bool paxos_cron_launcher_leads(void);

/* A relation in its schema, or InvalidOid. */
extern Oid paxos_cron_relation(const char *name);

/* The table cron.job if it is a consensus table, or else InvalidOid. */
extern Oid paxos_cron_jobs(void);

/* For the access method of consensus tables.  It changes nothing in other processes than the launcher. */
extern void paxos_cron_wrap_scans(TableAmRoutine *routine);

/* In the keeper, outside of a transaction.  Returns when to call it again; 0: never. */
extern px_usec paxos_cron_reload_jobs(void);

#endif /* PAXOS_SCHEDULERS_CRON_H */
