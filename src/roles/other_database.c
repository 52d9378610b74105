/*
 * other_database.c
 *	  Statements about the whole server that are not issued in its replicated database.
 *
 * Roles belong to the server, and programs such as createuser connect to any of its databases.  A statement that is a
 * transaction by itself is therefore executed in the replicated database instead (roles/delegate.c).  That is impossible for a
 * part of a transaction, and ambiguous if several databases are replicated.  The statement then changes this server, with a
 * warning.  So does CREATE DATABASE, wherever it is issued.
 *
 * State: which databases this transaction has found to be replicated.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xact.h"
#include "access/xlog.h"
#include "catalog/pg_database.h"
#include "commands/dbcommands.h"
#include "commands/extension.h"
#include "common/string.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "storage/proc.h"
#include "utils/guc_tables.h"
#include "utils/syscache.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "replicated/database.h"
#include "roles/delegate.h"
#include "roles/origin.h"
#include "roles/other_database.h"

#define HINT_LOCAL "SET paxos.ddl = tables to change one server on purpose."

/* The replicated databases of this server. */
typedef struct Found
{
	int n;
	int cluster; /* the first of them */
	Oid database;
	PaxosDelegated state;
} Found;

static bool
may_be_member(int cluster)
{
	LWLock *lock = paxos_lock_of(cluster, PAXOS_LWLOCK_IDENTITY);
	PaxosMembership membership;

	LWLockAcquire(lock, LW_SHARED);
	membership = paxos_shared_of(cluster)->membership;
	LWLockRelease(lock);
	return membership == PAXOS_NO_DATABASE || membership == PAXOS_MEMBER ||
		   membership == PAXOS_FENCED;
}

/* A database that cannot be asked counts as replicated. */
static Found
find_replicated(void)
{
	static LocalTransactionId found_in = InvalidLocalTransactionId;
	static Found found;

	if (found_in == PaxosMyTransaction())
		return found;
	found.n = 0;
	for (int cluster = 0; cluster < paxos_n_clusters; cluster++)
	{
		Oid database = get_database_oid(paxos_cluster_database(cluster), true);
		PaxosDelegated state;

		if (!OidIsValid(database) || database == MyDatabaseId || !may_be_member(cluster))
			continue;
		state = paxos_delegate(cluster, NULL);
		if (state != PAXOS_DELEGATED_NOT_REPLICATED && found.n++ == 0)
			found = (Found){1, cluster, database, state};
	}
	found_in = PaxosMyTransaction();
	return found;
}

static char *
text_of(const PaxosUtility *u)
{
	const char *start = u->query_string + Max(u->pstmt->stmt_location, 0);

	return u->pstmt->stmt_len > 0 ? pnstrdup(start, u->pstmt->stmt_len) : pstrdup(start);
}

static HeapTuple
row_of(Oid database)
{
	return SearchSysCacheCopy1(DATABASEOID, ObjectIdGetDatum(database));
}

static bool
reads_session(const Node *stmt)
{
	const VariableSetStmt *set =
		IsA(stmt, AlterRoleSetStmt)       ? ((const AlterRoleSetStmt *) stmt)->setstmt
		: IsA(stmt, AlterDatabaseSetStmt) ? ((const AlterDatabaseSetStmt *) stmt)->setstmt
										  : NULL;

	return set != NULL && set->kind == VAR_SET_CURRENT;
}

/* Why the statement cannot be delegated; NULL if it can. */
static const char *
obstacle(const PaxosUtility *u, const Found *found)
{
	HeapTuple row = row_of(found->database);

	if (found->state == PAXOS_DELEGATED_WITNESS)
		return "This server is a witness.";
	if (found->state == PAXOS_DELEGATED_OF_1_2)
		return "Version 1.2 has replicated the database, and paxos_replicate_database() has not been called again.";
	if (found->n > 1)
		return "This server has several replicated databases.";
	if (IsInTransactionBlock(u->context == PROCESS_UTILITY_TOPLEVEL))
		return "The statement is part of a transaction in another database.";
	if (reads_session(u->pstmt->utilityStmt))
		return "The statement uses FROM CURRENT in another database.";
	if (row == NULL || (((Form_pg_database) GETSTRUCT(row))->encoding != GetDatabaseEncoding() &&
						!pg_is_ascii(text_of(u))))
		return "The statement is not in ASCII, and is issued in a database with another encoding.";
	return NULL;
}

static void
warn(const PaxosUtility *u, const Found *found, const char *why)
{
	ereport(WARNING,
			(errmsg("%s takes effect on this node only", CreateCommandName(u->pstmt->utilityStmt)),
			 errdetail_internal("%s", why),
			 errhint("Issue it in the replicated database \"%s\" to change all nodes.  " HINT_LOCAL,
					 paxos_cluster_database(found->cluster))));
}

static void
role_statement(PaxosUtility *u, const Found *found)
{
	const char *why = obstacle(u, found);
	PaxosDelegated answer = why == NULL ? paxos_delegate(found->cluster, text_of(u)) : found->state;

	if (why == NULL && answer == PAXOS_DELEGATED_DONE)
	{
		MyXactFlags |= XACT_FLAGS_NEEDIMMEDIATECOMMIT;
		return;
	}
	paxos_utility_pass(u);
	if (answer != PAXOS_DELEGATED_NOT_REPLICATED)
		warn(u, found,
			 why != NULL ? why : "No background worker was free; see max_worker_processes.");
}

/* They are about the objects of this database, but also change the owners and privileges of all databases. */
static void
owned_statement(PaxosUtility *u, const Found *found)
{
	HeapTuple before = row_of(found->database);
	HeapTuple after;

	paxos_utility_pass(u);
	CommandCounterIncrement();
	after = row_of(found->database);
	if (before != NULL && after != NULL && !ItemPointerEquals(&before->t_self, &after->t_self))
		ereport(
			WARNING,
			(errmsg("the owner or privileges of database \"%s\" have changed on this node only",
					paxos_cluster_database(found->cluster)),
			 errhint(
				 "Call paxos_replicate_database() in that database on this node to change all nodes.")));
}

/* One that paxos.database names is about to get a cluster of its own. */
static void
create_database(PaxosUtility *u)
{
	const char *name = pstrdup(((const CreatedbStmt *) u->pstmt->utilityStmt)->dbname);
	bool warns =
		paxos_cluster_find(name) < 0 && (paxos_database_replicated() || find_replicated().n > 0);

	paxos_utility_pass(u);
	if (warns)
		ereport(
			WARNING,
			(errmsg("database \"%s\" is created on this node only", name),
			 errdetail("It is not replicated, and is unavailable if this server fails."),
			 errhint(
				 "Use a schema of the replicated database, or form a cluster for the new one.  " HINT_LOCAL)));
}

/* Outside of a replicated database, "tables" is also the default. */
static bool
is_meant_for_this_node(void)
{
	GucSource source = paxos_setting_record("paxos.ddl")->source;

	return paxos_ddl_scope == PAXOS_DDL_TABLES && source > PGC_S_DYNAMIC_DEFAULT &&
		   source != PGC_S_DATABASE;
}

static bool
concerns_server(Node *stmt)
{
	return (IsA(stmt, CreatedbStmt) || paxos_is_role_statement(stmt, InvalidOid)) &&
		   paxos_shared != NULL && IsUnderPostmaster && !IsBinaryUpgrade && !creating_extension &&
		   !XactReadOnly && !paxos_applying && !paxos_trying && !is_meant_for_this_node();
}

void
paxos_other_database_utility(PaxosUtility *u)
{
	Node *stmt = u->pstmt->utilityStmt;
	Found found = {0};

	if (concerns_server(stmt) && IsA(stmt, CreatedbStmt))
	{
		create_database(u);
		return;
	}
	if (concerns_server(stmt) && !paxos_database_replicated())
		found = find_replicated();
	if (found.n == 0 || !paxos_is_role_statement(stmt, found.database))
		paxos_utility_pass(u);
	else if (IsA(stmt, DropOwnedStmt) || IsA(stmt, ReassignOwnedStmt))
		owned_statement(u, &found);
	else
		role_statement(u, &found);
}
