/*
 * unseen.c
 *	  Clients neither see the extension's processes in their database, nor pay for them.
 *
 * Those are the workers, and the connections of nodes and of paxosctl.  PostgreSQL has no interface for any of this:
 *
 *	- pg_stat_activity shows no database for them.  So a query that ends the sessions of a database leaves them alone, and does
 *	  not fail for lack of privileges.  The application name of a worker tells its database instead.
 *	- A connection is marked like a worker, so no CONNECTION LIMIT counts it.
 *	- A connection gets past CONNECTION LIMIT and ALLOW_CONNECTIONS of the database.  CheckMyDatabase() reads both from the
 *	  process's own catalog cache, where they are lifted until the login ends.  An invalidation in between makes that login fail,
 *	  and a node tries again.  Workers use BGWORKER_BYPASS_ALLOWCONN.
 *
 * State: of this process's login.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_database.h"
#include "commands/dbcommands.h"
#include "miscadmin.h"
#include "postmaster/bgworker.h"
#include "utils/backend_status.h"
#include "utils/catcache.h"
#include "utils/syscache.h"

#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/settings.h"
#include "guard/unseen.h"

/* paxosctl knows it, too. */
#define WORKER_APPLICATION "paxos: "

static bool is_own_connection = false;
static bool has_lifted = false;
static bool logged_in = false;

/* The cache would fetch a toasted list of privileges, which is impossible before the process has a database. */
static void
lift_restrictions(const char *name)
{
	HeapTuple row = paxos_database_row_at_login(name);
	Form_pg_database database = row != NULL ? (Form_pg_database) GETSTRUCT(row) : NULL;

	if (database == NULL || (database->datallowconn && database->datconnlimit < 0) ||
		HeapTupleHasExternal(row))
		return;
	row = SearchSysCache1(DATABASEOID, ObjectIdGetDatum(database->oid));
	if (!HeapTupleIsValid(row))
		return;
	database = (Form_pg_database) GETSTRUCT(row);
	database->datallowconn = true;
	database->datconnlimit = Min(database->datconnlimit, -1); /* -2 marks an interrupted DROP */
	has_lifted = true;
	ReleaseSysCache(row);
}

void
paxos_unseen_admit(const char *database)
{
	is_own_connection = true;
	PaxosCountAsWorker(MyProc);
	lift_restrictions(database);
}

static bool
is_own_worker(void)
{
	return MyBackendType == B_BG_WORKER && OidIsValid(MyDatabaseId) &&
		   strcmp(MyBgworkerEntry->bgw_library_name, PAXOS_EXTENSION) == 0;
}

/* PostgreSQL has just published the status of the process. */
static pg_noinline void
finish_login(void)
{
	logged_in = true;
	if (!is_own_connection && !is_own_worker())
		return;
	PGSTAT_BEGIN_WRITE_ACTIVITY(MyBEEntry);
	MyBEEntry->st_databaseid = InvalidOid;
	PGSTAT_END_WRITE_ACTIVITY(MyBEEntry);
	if (!is_own_connection)
		pgstat_report_appname(psprintf(WORKER_APPLICATION "%s", get_database_name(MyDatabaseId)));
	if (has_lifted)
		CatalogCacheFlushCatalog(DatabaseRelationId);
}

void
paxos_unseen_before_commit(void)
{
	if (unlikely(!logged_in))
		finish_login();
}
