/*
 * updated.c
 *	  Whether the root's log can have what version 1.5 has added.
 *
 * Options of databases and verdicts of mixed transactions are stored in tables of the new script.  A member can speak the new
 * protocol before it has that, and its learner would then have to update the script (learner/upgrade.c).
 * A member that is down is not asked.
 *
 * State: that this process has found it to be so.
 */
#include "postgres.h"

#include "base/clusters.h"
#include "base/database_worker.h"
#include "base/error.h"
#include "base/shmem.h"
#include "base/version.h"
#include "ddl/origin/members.h"
#include "roles/updated.h"
#include "tables/table.h"

#define NEW_TABLE "database_option"
#define OBJECTION                                                               \
	"SELECT (SELECT 'outdated' WHERE pg_catalog.to_regclass($4::text) IS NULL)" \
	" FROM (SELECT $1::uuid, $2::int, $3::int) AS sender"

/* In the root.  Returns NULL unless it is so. */
static char *
ask(const void *argument)
{
	return paxos_version_reached(PAXOS_VERSION_1_5) &&
				   OidIsValid(paxos_internal_relid(NEW_TABLE)) &&
				   paxos_ddl_first_answer(OBJECTION, "paxos." NEW_TABLE) == NULL
			   ? ""
			   : NULL;
}

bool
paxos_root_is_updated(void)
{
	static bool is_updated = false;

	if (!is_updated)
		is_updated = (paxos_cluster == PAXOS_ROOT && paxos_in_cluster_database()
						  ? ask(NULL)
						  : paxos_database_worker_call_in(PAXOS_ROOT, ask, NULL, 0)) != NULL;
	return is_updated;
}

void
paxos_root_require_updated(void)
{
	if (!paxos_root_is_updated())
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("cannot alter a database until all members have version 1.5"),
			 errhint("Finish the upgrade, with ALTER EXTENSION paxos_ext UPDATE on every node.")));
}
