/*
 * dispatch.c
 *	  The first handler of utility statements.  It decides which of them are routed (hooks/route.c).
 *
 * It stands aside for the learner, for a trial, and for the extension's own script.  It handles the statements that concern the
 * workers itself: those that create or drop the extension, or need a database without connections.
 *
 * Queries are checked in hooks/query.c, side effects in hooks/dependents.c, and all other changes of rows in hooks/backstop.c.
 * Nothing local may depend on a consensus table, because a command would then have another effect on that node (protocol.md § 6).
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_extension.h"
#include "commands/dbcommands.h"
#include "commands/defrem.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "tcop/utility.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "acceptor/node_row.h"
#include "base/clusters.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/flag.h"
#include "base/hold_off.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/utility.h"
#include "ddl/origin/events.h"
#include "ddl/origin/local_alter.h"
#include "ddl/origin/restore.h"
#include "extensions/create.h"
#include "extensions/script.h"
#include "gate/user_code.h"
#include "guard/install.h"
#include "hooks/dependents.h"
#include "hooks/dispatch.h"
#include "hooks/route.h"
#include "hooks/statement.h"
#include "leases/advisory.h"
#include "leases/session.h"
#include "prepared/table.h"
#include "server/whole.h"
#include "tables/locked.h"
#include "tables/object.h"
#include "tables/table.h"

/* The extension came or went: tell the workers when it is committed. */
static bool wake_at_commit = false;
static bool has_seen_prepare = false; /* never in the worker of a subscription */

/*
 * The learner cannot end a transaction that PostgreSQL has prepared, so its locks could block the log for ever.  This is not
 * checked in the statement, where an error would leave the block open: a PREPARE TRANSACTION that fails must roll back.
 */
void
paxos_dispatch_before_prepare(void)
{
	ListCell *lc;

	if (!has_seen_prepare || !paxos_extension_here())
		return;
	foreach (lc, paxos_locked_relations())
	{
		Oid table = paxos_consensus_owner(lfirst_oid(lc));

		if (OidIsValid(table))
			ereport(ERROR,
					(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					 errmsg("cannot PREPARE a transaction that has used consensus table \"%s\"",
							get_rel_name(table)),
					 errdetail("Its locks would keep this node from applying the log.")));
	}
}

static bool
extension_named(List *objects)
{
	ListCell *lc;

	foreach (lc, objects)
	{
		if (strcmp(strVal(lfirst(lc)), PAXOS_EXTENSION) == 0)
			return true;
	}
	return false;
}

static bool
may_create_databases(void)
{
	HeapTuple role = SearchSysCacheCopy1(AUTHOID, ObjectIdGetDatum(GetUserId()));

	return superuser() ||
		   (HeapTupleIsValid(role) && ((Form_pg_authid) GETSTRUCT(role))->rolcreatedb);
}

/* Could the statement succeed?  A role that may not drop the database must not stop its workers by trying. */
static bool
may_need_database(const PaxosUtility *u, int cluster)
{
	const Node *parse = u->pstmt->utilityStmt;
	Oid database = get_database_oid(paxos_cluster_database(cluster), true);

	if (!OidIsValid(database) || IsTransactionBlock() ||
		(database == MyDatabaseId && !IsA(parse, CreatedbStmt)) ||
		(u->context != PROCESS_UTILITY_TOPLEVEL && !IsA(parse, RenameStmt)) ||
		((IsA(parse, CreatedbStmt) || IsA(parse, RenameStmt)) && !may_create_databases()))
		return false;
	return PaxosOwnsDatabase(database, GetUserId());
}

/* The cluster whose database must have no connections during the statement, or -1. */
static int
needs_database_alone(Node *parse)
{
	ListCell *lc;

	switch (nodeTag(parse))
	{
		case T_DropdbStmt:
			return paxos_cluster_find(((DropdbStmt *) parse)->dbname);
		case T_RenameStmt:
			return ((RenameStmt *) parse)->renameType == OBJECT_DATABASE
					   ? paxos_cluster_find(((RenameStmt *) parse)->subname)
					   : -1;
		case T_AlterDatabaseStmt:
			foreach (lc, ((AlterDatabaseStmt *) parse)->options)
			{
				if (strcmp(lfirst_node(DefElem, lc)->defname, "tablespace") == 0)
					return paxos_cluster_find(((AlterDatabaseStmt *) parse)->dbname);
			}
			return -1;
		case T_CreatedbStmt:
			foreach (lc, ((CreatedbStmt *) parse)->options)
			{
				DefElem *e = lfirst_node(DefElem, lc);

				if (strcmp(e->defname, "template") == 0 && e->arg != NULL)
					return paxos_cluster_find(defGetString(e));
			}
			return -1;
		default:
			return -1;
	}
}

/* The workers stop first, or the learner would cancel the statement for its locks as soon as anybody writes. */
static void
drop_own_extension(PaxosUtility *u)
{
	ObjectAddress extension = {ExtensionRelationId, get_extension_oid(PAXOS_EXTENSION, false), 0};
	bool stops_workers = !XactReadOnly && paxos_membership_here() >= PAXOS_FORMING &&
						 has_privs_of_role(GetUserId(), paxos_object_owner(&extension));

	if (stops_workers)
	{
		paxos_prepared_check_none("drop extension \"" PAXOS_EXTENSION "\"", false);
		paxos_hold_off_until_end();
	}
	wake_at_commit = true;
	paxos_dropping_extension = true;
	PG_TRY();
	{
		paxos_utility_next(u);
	}
	PG_FINALLY();
	{
		paxos_dropping_extension = false;
	}
	PG_END_TRY();
	if (stops_workers)
		paxos_node_reload_at_commit();
	else if (paxos_in_cluster_database())
		(void) paxos_for_all_databases(PAXOS_ALL_DROP_EXTENSION, NULL, NULL);
}

void
paxos_dispatch_utility(PaxosUtility *u)
{
	Node *parse = u->pstmt->utilityStmt;
	int cluster;

	u->follows_writes = TransactionIdIsValid(GetTopTransactionIdIfAny());
	if (paxos_trying)
		paxos_user_code_check_statement(u->pstmt, u->query_string);

	if (paxos_script_skips(u))
		return;

	/* pg_upgrade puts the catalogs back as they were, word by word. */
	if (paxos_applying || paxos_trying || IsBinaryUpgrade)
	{
		paxos_utility_next(u);
		return;
	}

	/* No catalog may be looked at in a failed transaction. */
	if (IsA(parse, TransactionStmt))
	{
		if (((TransactionStmt *) parse)->kind == TRANS_STMT_PREPARE &&
			!IsAbortedTransactionBlockState() && paxos_extension_here())
			has_seen_prepare = true;
		paxos_utility_next(u);
		return;
	}

	if (IsAbortedTransactionBlockState() || !IsTransactionState())
	{
		paxos_utility_next(u);
		return;
	}

	if (IsA(parse, DiscardStmt))
	{
		bool all = ((DiscardStmt *) parse)->target == DISCARD_ALL;

		paxos_utility_next(u);
		if (all)
		{
			paxos_session_discard();
			paxos_advisory_discard();
		}
		return;
	}

	cluster = needs_database_alone(parse);
	if (cluster >= 0 && may_need_database(u, cluster))
	{
		paxos_workers_hold_off(cluster, true);
		PG_TRY();
		{
			paxos_utility_next(u);
			if (IsA(parse, DropdbStmt) || IsA(parse, RenameStmt))
				paxos_workers_forget_database(cluster);
		}
		PG_FINALLY();
		{
			paxos_workers_hold_off(cluster, false);
		}
		PG_END_TRY();
		return;
	}

	if (IsA(parse, CreateExtensionStmt) && !paxos_extension_creation_is_replicated(parse))
	{
		if (strcmp(((CreateExtensionStmt *) parse)->extname, PAXOS_EXTENSION) == 0)
		{
			paxos_install_check_role();
			wake_at_commit = true;
		}
		paxos_extension_create_here(u);
		paxos_route_check_extensions(parse);
		return;
	}

	if (paxos_in_own_script())
		paxos_install_secure_script();
	if (!paxos_extension_here() || paxos_in_own_script())
	{
		paxos_utility_next(u);
		return;
	}

	if (IsA(parse, DropStmt) && ((DropStmt *) parse)->removeType == OBJECT_EXTENSION &&
		extension_named(((DropStmt *) parse)->objects))
	{
		if (!paxos_restore_keeps_extension((DropStmt *) parse))
			drop_own_extension(u);
		return;
	}
	if (paxos_restore_repeats_comment(parse))
		return;

	/* Maintenance runs users' functions, whose statements get none of its exemptions. */
	PAXOS_WITH_FLAG(paxos_local_statement, false, paxos_events_around(u, paxos_route_statement));
}

void
paxos_dispatch_at_end(bool committed)
{
	if (committed && wake_at_commit)
	{
		paxos_wake_proposer();
		paxos_wake_learner();
	}
	wake_at_commit = false;
	paxos_dropping_extension = false;
	paxos_local_statement = false;
	paxos_truncating = 0;
}

void
paxos_dispatch_install(void)
{
	paxos_dependents_install();
	paxos_local_alter_install();
}
