/*
 * worker.c
 *	  How every worker of ours begins and ends: it waits while somebody drops the database, can be found in
 *	  shared memory, and is connected.
 *
 * It can be found before it is connected, and until its last transaction has ended: whoever wants the
 * database for himself ends all workers that he finds, and waits until there are none (base/hold_off.c).
 *
 * Where a server has several clusters, every line of the server's log that a worker writes has a context
 * that names its database: log_line_prefix knows the database of sessions only.
 *
 * State: where this process stands in shared memory.
 */
#include "postgres.h"

#include <signal.h>

#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "postmaster/interrupt.h"
#include "storage/ipc.h"
#include "utils/backend_status.h"
#include "utils/guc.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/hold_off.h"
#include "base/places.h"
#include "base/settings.h"
#include "base/stand_aside.h"
#include "base/worker.h"
#include "base/worker_settings.h"

static LWLock *place_lock = NULL;
static int *place = NULL;

static void
leave(int code, Datum arg)
{
	/* an error may have thrown us out of a locked section */
	LWLockReleaseAll();
	LWLockAcquire(place_lock, LW_EXCLUSIVE);
	if (*place == PaxosMyProcNumber())
		*place = -1;
	LWLockRelease(place_lock);
	paxos_place_check_worker();
}

static void
name_database(void *arg)
{
	errcontext("%s of database \"%s\"", MyBgworkerEntry->bgw_type, paxos_database);
}

/* Where max_worker_processes has room for one of them only, a node that learns is of use
 * to whoever reads there; one that only proposes would lead and answer nobody. */
void
paxos_worker_describe(BackgroundWorker *worker, int cluster, int which, const char *database)
{
	static const struct
	{
		const char *type;
		const char *function;
	} kinds[] = {{"paxos learner", "paxos_learner_main"},
				 {"paxos proposer", "paxos_proposer_main"},
				 {"paxos keeper", "paxos_keeper_main"},
				 {"paxos notifier", "paxos_notifier_main"},
				 [PAXOS_LAUNCHER] = {"paxos steward", "paxos_launcher_main"}};

	*worker = (BackgroundWorker){.bgw_flags =
									 BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
								 .bgw_start_time = BgWorkerStart_RecoveryFinished,
								 .bgw_restart_time = 1,
								 .bgw_library_name = PAXOS_EXTENSION,
								 .bgw_main_arg = Int32GetDatum(cluster)};
	strlcpy(worker->bgw_function_name, kinds[which].function, BGW_MAXLEN);
	strlcpy(worker->bgw_type, kinds[which].type, BGW_MAXLEN);
	snprintf(worker->bgw_name, BGW_MAXLEN, "%s%s%s", kinds[which].type,
			 database != NULL ? " of " : "", database != NULL ? database : "");
}

void
paxos_worker_report_user(void)
{
	PGSTAT_BEGIN_WRITE_ACTIVITY(MyBEEntry);
	MyBEEntry->st_userid = GetSessionUserId();
	PGSTAT_END_WRITE_ACTIVITY(MyBEEntry);
}

/*
 * The owner of the database can ALTER DATABASE ... SET session_authorization.  A client's login
 * overrides that, but a worker that connects without a user name has nothing that would.
 */
static void
become_superuser(void)
{
	StartTransactionCommand();
	SetConfigOption("session_authorization", GetUserNameFromId(BOOTSTRAP_SUPERUSERID, false),
					PGC_BACKEND, PGC_S_OVERRIDE);
	CommitTransactionCommand();
	paxos_worker_report_user(); /* or that role would still see our queries */
}

void
paxos_worker_secure(void)
{
	paxos_fix_worker_settings();
	become_superuser();
	paxos_refuses_user_code = true;
}

void
paxos_worker_begin(pqsigfunc on_reload, pqsigfunc on_end, LWLock *lock, int *procno)
{
	static ErrorContextCallback whose = {.callback = name_database};

	if (paxos_n_clusters > 1 || PaxosIsFurther(paxos_cluster))
	{
		whose.previous = error_context_stack;
		error_context_stack = &whose;
	}
	pqsignal(SIGHUP, on_reload);
	pqsignal(SIGTERM, on_end);
	BackgroundWorkerUnblockSignals();
	paxos_wait_while_held_off();

	place_lock = lock;
	place = procno;
	before_shmem_exit(leave, (Datum) 0);
	LWLockAcquire(lock, LW_EXCLUSIVE);
	*procno = PaxosMyProcNumber();
	LWLockRelease(lock);

	BackgroundWorkerInitializeConnection(paxos_database, NULL, BGWORKER_BYPASS_ALLOWCONN);
	paxos_worker_secure();
	pgstat_report_activity(STATE_IDLE, NULL);
}

void
paxos_worker_heed(void)
{
	CHECK_FOR_INTERRUPTS();
	if (ConfigReloadPending)
	{
		ConfigReloadPending = false;
		ProcessConfigFile(PGC_SIGHUP);
	}
}

bool
paxos_worker_launch(const char *name, const char *function)
{
	BackgroundWorker worker = {.bgw_flags =
								   BGWORKER_SHMEM_ACCESS | BGWORKER_BACKEND_DATABASE_CONNECTION,
							   .bgw_start_time = BgWorkerStart_RecoveryFinished,
							   .bgw_restart_time = BGW_NEVER_RESTART,
							   .bgw_main_arg = Int32GetDatum(paxos_cluster)};

	strlcpy(worker.bgw_library_name, MyBgworkerEntry->bgw_library_name,
			sizeof(worker.bgw_library_name));
	strlcpy(worker.bgw_function_name, function, sizeof(worker.bgw_function_name));
	strlcpy(worker.bgw_type, name, sizeof(worker.bgw_type));
	strlcpy(worker.bgw_name, name, sizeof(worker.bgw_name));
	return RegisterDynamicBackgroundWorker(&worker, NULL);
}
