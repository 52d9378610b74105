/*
 * partman.c
 *	  The worker of pg_partman maintains partitions only on the leader.
 *
 * Each server starts one such worker for a database in each interval.  On other nodes it ends at its first query, as it
 * does by itself where the extension is missing.
 *
 * State: whether this process has been looked at.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "storage/ipc.h"
#include "utils/lsyscache.h"

#include "schedulers/leader.h"
#include "schedulers/partman.h"
#include "tables/extension_member.h"
#include "tables/table.h"

/* Its master gives up for ten minutes if it finds that a new worker has ended already. */
#define LINGER_MS 1000

static bool
has_replicated_configuration(void)
{
	char *version;
	char *schema;

	return paxos_extension_look_up("pg_partman", &version, &schema) &&
		   paxos_is_consensus_table(
			   get_relname_relid("part_config", get_namespace_oid(schema, false)));
}

void
paxos_partman_analyze(ParseState *state, Query *query)
{
	static bool looked = false;

	if (looked)
		return;
	looked = true;
	if (!paxos_is_worker_named("pg_partman dynamic background worker") ||
		!has_replicated_configuration() || paxos_node_runs_jobs())
		return;
	ereport(DEBUG1, (errmsg_internal("maintenance of partitions is left to the leader")));
	pg_usleep(LINGER_MS * 1000L);
	proc_exit(0);
}
