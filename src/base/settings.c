/*
 * settings.c
 *	  The settings of the extension, as variables; init.c defines them.
 *
 * No logic, so that every file may use them.
 */
#include "postgres.h"

#include "storage/lwlock.h"
#include "utils/guc_tables.h"

#include "base/compat.h"
#include "base/settings.h"
#include "core/px_base.h"

char *paxos_databases = "postgres";
char *paxos_database = "postgres";
int paxos_max_databases = 0;
int paxos_queue_memory_kb = 64 * 1024;
int paxos_heartbeat_interval_ms = 100;
int paxos_election_timeout_ms = 1000;
int paxos_lag_timeout_ms = 1000;
int paxos_pipeline_depth = 8;
double paxos_gather_time_ms = 0.5;
int paxos_batch_size_kb = 256;
int paxos_connect_timeout_ms = 2000;
int paxos_max_unsent_kb = 16 * 1024;
int paxos_request_retention_s = 24 * 60 * 60;
int paxos_log_retention_slots = 1000 * 1000;
int paxos_log_retention_kb = 512 * 1024;
int paxos_log_hold_mb = 16 * 1024;
int paxos_change_hold_mb = 4 * 1024;
int paxos_trace_level = PAXOS_TRACE_OFF;
int paxos_row_locks = PAXOS_LOCKS_CLUSTER;
int paxos_sequences = PAXOS_SEQUENCES_ORDERED;
bool paxos_direct_calls = true;
bool paxos_apply_ahead = true;
bool paxos_early_learning = true;
bool paxos_journal_on = true;
bool paxos_allow_unsafe_fsync = false;
int paxos_statement_timeout_ms = 5000;
int paxos_yield_timeout_ms = 200;
int paxos_max_sessions = 10000;
int paxos_max_sessions_per_role = -1;
int paxos_session_ttl_ms = 15 * 1000;
int paxos_session_loss = PAXOS_LOSS_DISCONNECT;
char *paxos_leader_priorities = "0";
char *paxos_witnesses = "off";
bool paxos_witness = false;
int paxos_local_writes = PAXOS_LOCAL_REFUSE;
int paxos_compression = PAXOS_COMPRESSION_LZ4;
bool paxos_notify = true;
char *paxos_fence = "";
bool paxos_report_read_only = true;

/*
 * A violated fact of the core means that consensus would be lost if we went on.
 * The process ends, with nothing of the transition made durable or published;
 * the postmaster starts a worker again, which loads what is durable.
 */
void
px_assert_failed(const char *fact, const char *file, int line)
{
	/* what runs on the way out takes these locks */
	LWLockReleaseAll();
	ereport(FATAL, (errcode(ERRCODE_INTERNAL_ERROR),
					errmsg("paxos: invariant violated: %s (%s:%d)", fact, file, line)));
	pg_unreachable();
}

int paxos_ddl_scope = PAXOS_DDL_TABLES;

struct config_generic *
paxos_setting_record(const char *name)
{
	int n;
	struct config_generic **settings = PaxosAllSettings(&n);

	for (int i = 0; i < n; i++)
	{
		if (strcmp(settings[i]->name, name) == 0)
			return settings[i];
	}
	elog(ERROR, "setting \"%s\" does not exist", name);
}
