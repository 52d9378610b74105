/*
 * leave.c
 *	  Leaving a cluster for good: paxos_leave_cluster() makes this server what
 *	  CREATE EXTENSION left, and paxos_rejoin() lets it join again as a new node.
 *	  paxos_detach_database() leaves, too, but keeps the tables and objects as local ones.
 *
 * Owns: the clearing of all of this node's tables.  Not its business: that the
 * others take it out of the configuration (admin/member.c).
 *
 * A node that leaves takes with it what it promised and accepted, so it must
 * never vote again under its number.  It cannot: numbers are not reused, and from
 * the commit on it answers the cluster's messages with "in no cluster".  To the
 * others it is a member that is down until they remove it, which is why
 * one in good standing has to insist.
 *
 * The workers and the peers' backends are held off from before the first change
 * until the end of the transaction, so nobody answers from a memory that is
 * being wiped.  A crash in between leaves the node as it was.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/indexing.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_class.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_proc.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/wait_event.h"

#include "acceptor/configuration.h"
#include "acceptor/journal_file.h"
#include "acceptor/lock.h"
#include "acceptor/node.h"
#include "admin/form.h"
#include "admin/form_node.h"
#include "admin/leave.h"
#include "base/alarm.h"
#include "base/error.h"
#include "base/hold_off.h"
#include "base/own_objects.h"
#include "base/places.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "base/sql_function.h"
#include "base/stand_aside.h"
#include "base/version.h"
#include "convert/access_method.h"
#include "ddl/apply/matview.h"
#include "ddl/apply/temporary.h"
#include "ddl/deparse/query.h"
#include "extensions/record.h"
#include "extensions/table.h"
#include "large_objects/apply.h"
#include "large_objects/catalog.h"
#include "leases/keyed_op.h"
#include "logical/progress.h"
#include "logical/subscribed.h"
#include "logical/subscription_apply.h"
#include "net/connection.h"
#include "prepared/table.h"
#include "replicated/closed.h"
#include "replicated/database.h"
#include "replicated/own_table.h"
#include "replicated/pins.h"
#include "replicated/server.h"
#include "replicated/session_preload.h"
#include "roles/ddl_pause.h"
#include "roles/former.h"
#include "roles/replicated.h"
#include "sequences/ordered_catalog.h"
#include "sequences/owned_apply.h"
#include "server/beginning.h"
#include "server/whole.h"
#include "session/wait.h"
#include "session/yield.h"
#include "snapshot/objects.h"
#include "tables/acl.h"
#include "tables/object.h"
#include "tables/owned_sequences.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_leave_cluster);
PG_FUNCTION_INFO_V1(paxos_detach_database);
PG_FUNCTION_INFO_V1(paxos_rejoin);

#define DETACH_ACTION "detach the database"
#define READMIT_TIMEOUT_MS 120000

/* For an election that is under way. */
#define LEADER_WAIT_MS Max(paxos_statement_timeout_ms, 1000)
#define LEADER_LOOK_MS 200

/* The extension's own, which stay: PaxosTableIsOwn(). */
#define OWN_TABLES CppAsString2(PAXOS_LAST_OWN_TABLE_ID)

typedef enum Purpose
{
	LEAVE,
	DETACH, /* tables and objects stay, as local ones */
	COPY, /* the database is a copy, which keeps its consensus tables and their slot for a new cluster */
	REJOIN /* the list of replicated roles stays, so that the snapshot can drop and rename them */
} Purpose;

static void
run(const char *sql, int expected)
{
	int rc = SPI_execute(sql, false, 0);

	if (rc != expected)
		elog(ERROR, "could not clear the tables of this node: %s", SPI_result_code_string(rc));
}

/* The OIDs of the consensus tables of users.  A name could lead elsewhere after a wait. */
static List *
user_tables(void)
{
	List *tables = NIL;
	ListCell *lc;

	foreach (lc, paxos_ddl_texts("SELECT relid::oid::text FROM paxos.tables"
								 " WHERE table_id > " OWN_TABLES " ORDER BY table_id",
								 0, NULL, NULL, NULL))
		tables = lappend_oid(tables, atooid(lfirst(lc)));
	return tables;
}

static List *
lock_tables(void)
{
	List *tables = user_tables();
	ListCell *lc;

	foreach (lc, tables)
		LockRelationOid(lfirst_oid(lc), AccessExclusiveLock);
	return tables;
}

/*
 * Locks what is about to be dropped, as the learner would.  A transaction that has used any of it can never commit, and its
 * client may never come back.  One that has changed roles or settings holds a lock on the table of roles.
 */
static void
end_transactions_in_the_way(void)
{
	static const char *const own[] = {PAXOS_ROLE_TABLE, "set_part", "recorded", "change",
									  "log_entry"};
	List *relations = list_concat(user_tables(), paxos_ordered_relids());
	ListCell *lc;

	foreach (lc, user_tables())
		relations = list_concat(relations, paxos_sequence_parts(lfirst_oid(lc)));
	for (int i = 0; i < lengthof(own); i++)
		relations = lappend_oid(relations, paxos_internal_relid(own[i]));
	foreach (lc, relations)
		(void) paxos_lock_for_apply(lfirst_oid(lc), AccessExclusiveLock);
	foreach (lc, paxos_object_ids())
	{
		ObjectAddress object;
		int64 altered;

		if (!paxos_object_of_id(*(int64 *) lfirst(lc), &object, &altered))
			continue;
		if (object.classId == RelationRelationId)
			(void) paxos_lock_for_apply(object.objectId, AccessExclusiveLock);
		else if (object.objectId >= FirstNormalObjectId)
			paxos_lock_object_for_apply(object.classId, object.objectId, AccessExclusiveLock);
	}
}

/* Even without SECURITY DEFINER, a function can be an aggregate over others, or be in an untrusted language. */
static bool
may_give_privileges(const ObjectAddress *object)
{
	return object->classId == ProcedureRelationId ||
		   (object->classId == RelationRelationId &&
			get_rel_relkind(object->objectId) == RELKIND_VIEW);
}

static void
revoke_from_others(const ObjectAddress *object)
{
	Oid owner = paxos_object_owner(object);
	AclItem of_public = {ACL_ID_PUBLIC, owner, ACL_EXECUTE};

	paxos_acl_reset(object);
	paxos_acl_replace(
		object, aclupdate(paxos_acl_of(object), &of_public, ACL_MODECHG_DEL, owner, DROP_RESTRICT));
}

/*
 * The objects that something local uses become local.  But any role can be such a user, and could then go on using a function
 * that the cluster has dropped.  The snapshot of a rejoin restores the privileges on those that the cluster still has.
 */
static void
keep_used_objects(Purpose purpose)
{
	ListCell *lc;

	foreach (lc, paxos_object_ids())
	{
		ObjectAddress object;
		int64 altered;

		if (paxos_object_of_id(*(int64 *) lfirst(lc), &object, &altered) &&
			object.objectId >= FirstNormalObjectId)
		{
			bool revokes = purpose == REJOIN && may_give_privileges(&object);

			ereport(
				WARNING,
				(errmsg("%s stays because a local object uses it",
						getObjectDescription(&object, false)),
				 revokes
					 ? errdetail("Privileges on it are revoked, until a snapshot restores them.")
					 : 0,
				 errhint(
					 "Drop it if the cluster has done so, or if it keeps a snapshot from loading.")));
			if (revokes)
				revoke_from_others(&object);
		}
		paxos_object_forget(*(int64 *) lfirst(lc));
	}
}

/*
 * Consensus tables go as DROP TABLE would: an object of this server that depends
 * on one is named in the error, and nothing is lost.
 */
static void
drop_replicated(Purpose purpose)
{
	ObjectAddresses *tables = new_object_addresses();
	ListCell *lc;

	foreach (lc, lock_tables())
		paxos_drop_temporary_users(lfirst_oid(lc));
	paxos_subscribed_disable();
	paxos_extensions_detach_objects();
	paxos_matviews_to_tables();
	paxos_objects_leave(true);
	paxos_extensions_make_tables_local();
	paxos_owned_by_release_all();
	foreach (lc, lock_tables())
	{
		ObjectAddress table = {RelationRelationId, lfirst_oid(lc), 0};

		if (get_rel_relkind(table.objectId) != '\0')
			add_exact_object_address(&table, tables);
	}
	performMultipleDeletions(tables, DROP_RESTRICT, 0);
	free_object_addresses(tables);
	run("DELETE FROM paxos.tables WHERE table_id > " OWN_TABLES, SPI_OK_DELETE);
	paxos_objects_leave(false);
	keep_used_objects(purpose);
}

/* The extension's tables are about to be emptied, and stay consensus tables. */
static void
drop_keys_to_own_tables(void)
{
	ListCell *lc;

	foreach (
		lc, paxos_ddl_texts(
				"SELECT c.oid::text FROM pg_constraint c JOIN paxos.tables t ON t.relid = confrelid"
				" WHERE table_id <= " OWN_TABLES " AND conparentid = 0"
				" AND conrelid NOT IN (SELECT relid FROM paxos.tables) ORDER BY 1",
				0, NULL, NULL, NULL))
	{
		ObjectAddress key = {ConstraintRelationId, atooid(lfirst(lc)), 0};

		ereport(NOTICE, (errmsg("dropping %s", getObjectDescription(&key, false)),
						 errdetail("It refers to a table of paxos_ext.")));
		performDeletion(&key, DROP_RESTRICT, 0);
		CommandCounterIncrement();
	}
}

/* Only catalogs are changed. */
static void
make_replicated_local(void)
{
	ListCell *lc;

	foreach (lc, lock_tables())
	{
		Oid relid = lfirst_oid(lc);

		paxos_ddl_forget_table(paxos_table_id(relid), relid);
		CommandCounterIncrement();
		if (get_rel_relkind(relid) != RELKIND_PARTITIONED_TABLE)
			paxos_method_heap(relid);
	}
	foreach (lc, paxos_object_ids())
		paxos_object_forget(*(int64 *) lfirst(lc));
	drop_keys_to_own_tables();

	/* Queries inline the functions of indexes again, and would not match the cached expressions. */
	CacheInvalidateRelcacheAll();
}

static const PaxosOwnColumn nothing_applied[] = {{"applied", "0"},       {"digest", "0"},
												 {"log_time_us", "0"},   {"origins", "{}"},
												 {"requests", "0"},      {"request_bytes", "0"},
												 {"configuration", "0"}, {"window_from", "0"},
												 {"window_used", "0"},   {0}};
static const PaxosOwnColumn no_journal[] = {{"salt", "0"}, {"moved", "0"}, {0}};
static const PaxosOwnColumn no_origins[] = {
	{"origins", "{}"}, {"requests", "0"}, {"request_bytes", "0"}, {"configuration", "0"}, {0}};

/* What the log has made. */
static void
clear_replicated(Purpose purpose)
{
	ListCell *lc;

	if (purpose == DETACH)
		paxos_set_closed(false);
	else
	{
		end_transactions_in_the_way();
		paxos_close_if_replicated();
	}
	if (!PaxosIsFurther(paxos_cluster))
		paxos_session_preload_remove();
	paxos_becoming_give_up_all();
	paxos_subscriptions_leave(purpose == DETACH);
	if (purpose == DETACH)
		make_replicated_local();
	else
	{
		drop_replicated(purpose);
		paxos_large_objects_drop();
		paxos_former_roles_mark();
	}
	paxos_own_table_clear(PAXOS_LARGE_OBJECT_TABLE);
	foreach (lc, paxos_replicated_extensions())
		paxos_object_forget(paxos_extension_id(lfirst_oid(lc)));
	run("UPDATE paxos.tables SET altered = 0", SPI_OK_UPDATE);
	foreach (lc, paxos_ordered_relids())
		paxos_ordered_end(lfirst_oid(lc));
	paxos_own_table_clear("sequence_range");
	paxos_own_table_clear("kv");
	paxos_own_table_clear("kv_version");
	paxos_own_table_clear("kv_expiry");
	paxos_own_table_clear("keeper");
	paxos_own_table_clear("session");
	paxos_own_table_clear("lock");
	paxos_own_table_clear("subscription");
	paxos_database_clear();
	run("DELETE FROM paxos.window", SPI_OK_DELETE);
	run("TRUNCATE paxos.recorded, paxos.change", SPI_OK_UTILITY);
	paxos_own_row_update("replicated", nothing_applied);
}

/* Their clients are those of the original.  The keeper deletes the rows that refer to them. */
static void
end_leases(void)
{
	Relation rel = paxos_open_internal("session", RowExclusiveLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, GetActiveSnapshot(), 0, NULL);
	Datum killed = CStringGetTextDatum("killed");
	HeapTuple row;

	while (HeapTupleIsValid(row = systable_getnext(scan)))
		CatalogTupleUpdate(rel, &row->t_self,
						   heap_modify_tuple_by_cols(row, RelationGetDescr(rel), 1,
													 (int[]){PAXOS_SESSION_ENDED}, &killed,
													 (bool[]){false}));
	systable_endscan(scan);
	table_close(rel, NoLock);
}

static void
clear_for_copy(void)
{
	paxos_becoming_give_up_all();
	(void) paxos_subscriptions_clear();
	paxos_own_table_clear(PAXOS_DROPPED_ROLES);
	paxos_own_table_clear("notification");
	end_leases();
	paxos_own_row_update("replicated", no_origins);
}

/* All tables of this node. */
static void
clear_tables(Purpose purpose)
{
	int nest_level = paxos_secure_search_path();
	Oid user;
	int security;

	/* The caller needs only EXECUTE. */
	GetUserIdAndSecContext(&user, &security);
	SetUserIdAndSecContext(BOOTSTRAP_SUPERUSERID, security | SECURITY_LOCAL_USERID_CHANGE);
	SPI_connect();
	if (purpose == COPY)
		clear_for_copy();
	else
		clear_replicated(purpose);
	paxos_own_table_clear(PAXOS_PROGRESS_TABLE);
	paxos_own_table_clear(PAXOS_PREPARED_TABLE);
	if (purpose != REJOIN)
	{
		paxos_server_clear();
		paxos_replicated_roles_clear();
		paxos_own_table_clear("setting");
	}
	run("DELETE FROM paxos.request", SPI_OK_DELETE);
	run("TRUNCATE paxos.set_part, paxos.log_entry", SPI_OK_UTILITY);
	paxos_own_row_update("journal_file", no_journal);
	run("DELETE FROM paxos.configuration", SPI_OK_DELETE);
	run("DELETE FROM paxos.member_memory", SPI_OK_DELETE);
	run("DELETE FROM paxos.verification", SPI_OK_DELETE);
	paxos_own_table_clear("former_member");
	paxos_own_row_delete("node");
	paxos_own_row_update(
		"acceptor",
		(PaxosOwnColumn[]){
			{"promised", "0"},
			{"truncated", purpose == COPY ? psprintf(UINT64_FORMAT, paxos_node_applied()) : "0"},
			{"longest_lease_us", "0"},
			{0}});
	SPI_finish();
	SetUserIdAndSecContext(user, security);
	AtEOXact_GUC(true, nest_level);
}

static bool leaving = false;

/* At once, not when the workers have started again and looked. */
void
paxos_leave_at_outcome(bool committed)
{
	if (leaving && committed)
	{
		paxos_node_forgotten();
		paxos_pins_replace(NIL);
		(void) paxos_alarm_clear(PAXOS_ALARM_PREPARED, 0);
		paxos_journal_file_remove(MyDatabaseId);
	}
	leaving = false;
}

static void
leave(Purpose purpose)
{
	leaving = true;

	paxos_hold_off_until_end();
	paxos_acceptor_lock_acquire();
	PushActiveSnapshot(GetLatestSnapshot());

	/* As for the learner: the rules for sessions are not for this. */
	paxos_applying = true;
	PG_TRY();
	{
		clear_tables(purpose);
	}
	PG_FINALLY();
	{
		paxos_applying = false;
	}
	PG_END_TRY();
	PopActiveSnapshot();
	paxos_commit_locally();
}

void
paxos_leave_here(bool detach)
{
	leave(detach ? DETACH : LEAVE);
}

void
paxos_leave_as_copy(void)
{
	leave(COPY);
}

static PaxosMembership
own_membership(void)
{
	PaxosMembership membership;

	paxos_require_right_place();
	membership = paxos_await_membership();
	if (membership < PAXOS_FORMING)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node is not in a cluster"),
						errhint("Call paxos_add_member() on a member to add it to one.")));
	return membership;
}

/* paxos_leave_cluster(force boolean DEFAULT false) RETURNS void */
Datum
paxos_leave_cluster(PG_FUNCTION_ARGS)
{
	bool force = !PG_ARGISNULL(0) && PG_GETARG_BOOL(0);

	if (IsTransactionBlock() || IsSubTransaction())
		ereport(ERROR, (errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
						errmsg("paxos_leave_cluster() cannot run inside a transaction block"),
						errhint("Call it as a single statement, without BEGIN.")));
	if (own_membership() == PAXOS_MEMBER && !force)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node is a member of its cluster"),
						errdetail("Unless it is removed first, the other nodes count it as a "
								  "member that is down."),
						errhint("Call paxos_remove_member() on another node first, or "
								"paxos_leave_cluster(force => true).")));
	leave(LEAVE);
	(void) paxos_for_all_databases(PAXOS_ALL_LEAVE, NULL, NULL);
	PG_RETURN_VOID();
}

void
paxos_check_detach_here(PaxosMembership membership)
{
	if (membership == PAXOS_MEMBER)
		paxos_wait_applied(paxos_wait_read_index());
	paxos_prepared_check_none(DETACH_ACTION, false);
}

void
paxos_detach_here(bool force)
{
	int place;

	/* Without the workers, nothing more is prepared. */
	paxos_hold_off_until_end();
	paxos_prepared_check_none(DETACH_ACTION, force);
	leave(DETACH);
	place = paxos_place_of_database(MyDatabaseId);
	if (place >= 0)
	{
		paxos_own_table_clear("further_database");
		paxos_place_free(place);
	}
}

/* paxos_detach_database(force boolean DEFAULT false) RETURNS void */
Datum
paxos_detach_database(PG_FUNCTION_ARGS)
{
	bool force = !PG_ARGISNULL(0) && PG_GETARG_BOOL(0);
	PaxosMembership membership;

	if (!superuser())
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("must be superuser to call %s", "paxos_detach_database()")));
	if (IsTransactionBlock() || IsSubTransaction())
		ereport(ERROR, (errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
						errmsg("paxos_detach_database() cannot run inside a transaction block"),
						errhint("Call it as a single statement, without BEGIN.")));

	/* "paxosctl open" allows no workers, because they would speak to the cluster. */
	paxos_require_right_place();
	if (max_worker_processes == 0)
		(void) paxos_node_load();
	membership = own_membership();
	if (membership == PAXOS_MEMBER && !force && list_length(paxos_node_members()) > 1)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("the cluster has other members"),
				 errdetail("They would go on writing tables of which this node has an old copy."),
				 errhint("Remove them with paxos_remove_member() first, or call "
						 "paxos_detach_database(force => true).")));

	/* Of all before any is detached, because each commits by itself. */
	if (!force)
	{
		paxos_check_detach_here(membership);
		(void) paxos_for_all_databases(PAXOS_ALL_CHECK_DETACH, NULL, NULL);
	}
	paxos_detach_here(force);
	(void) paxos_for_all_databases(force ? PAXOS_ALL_FORCE_DETACH : PAXOS_ALL_DETACH, NULL, NULL);
	PG_RETURN_VOID();
}

/*
 * Before anything is given up: a clone's own tables have the address of its original.
 */
static void
require_own_address(const char *conninfo)
{
	char *error;
	const char *params[] = {psprintf(UINT64_FORMAT, paxos_shared->instance)};
	const char *is_this =
		paxos_conn_ask_once(paxos_form_connect(conninfo, &error),
							"SELECT paxos.is_instance($1::bigint)", 1, params, READMIT_TIMEOUT_MS);

	/* If there is no answer, the member that takes this server in will say so. */
	if (is_this != NULL && strcmp(is_this, "f") == 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("this node's connection string leads to another server"),
				 errdetail("It is \"%s\".", conninfo),
				 errhint("To read a copy of that server, stop the copy and run \"paxosctl open "
						 "--copied\".  To drop its tables and add it, pass its own "
						 "connection string: CALL paxos_rejoin('host=... dbname=...').")));
}

static bool
has_leader(const PaxosMember *member, const pg_uuid_t *cluster)
{
	char *error;
	const char *params[] = {paxos_uuid_text(cluster)};

	return paxos_conn_ask_once(
			   paxos_form_connect(member->conninfo, &error),
			   "SELECT true FROM paxos.status WHERE leader IS NOT NULL AND state = 'member'"
			   " AND cluster_id = $1::uuid",
			   1, params, LEADER_WAIT_MS) != NULL;
}

/*
 * Before anything is given up: only a cluster with a majority can add a node.  Without one, the tables that this node
 * is about to drop may be the last copy.
 */
static void
require_working_cluster(List *members, px_node self, const pg_uuid_t *cluster)
{
	px_usec deadline = paxos_now_us() + (px_usec) LEADER_WAIT_MS * 1000;

	do
	{
		ListCell *lc;

		foreach (lc, members)
		{
			PaxosMember *m = lfirst(lc);

			if (m->node != self && has_leader(m, cluster))
				return;
		}
		paxos_sleep(LEADER_LOOK_MS, PG_WAIT_EXTENSION);
	} while (paxos_now_us() < deadline);
	ereport(
		ERROR,
		(errcode(ERRCODE_CANNOT_CONNECT_NOW),
		 errmsg("cannot rejoin because no other member has a leader"),
		 errdetail("Nothing has been changed on this node."),
		 errhint("Start the members that are down, and try again.  If a majority of the voters "
				 "is quarantined or permanently lost, call paxos_recover_from_majority_loss().")));
}

/*
 * CALL paxos_rejoin(conninfo text DEFAULT NULL)
 *
 * Leave, then ask a member of the former cluster to take this server in as a new
 * node, in the place of the old one if that is still a member and not at work.
 */
Datum
paxos_rejoin(PG_FUNCTION_ARGS)
{
	char *conninfo = PG_ARGISNULL(0) ? NULL : text_to_cstring(PG_GETARG_TEXT_PP(0));
	char *name = NULL;
	bool voter = true;
	bool superseded;
	px_node self;
	pg_uuid_t cluster;
	int version = paxos_version_in_use(); /* while the members are known */
	PaxosMember was;
	List *members;
	ListCell *lc;
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext old;
	char *last_error = "no other member is known here";

	if (fcinfo->context == NULL || !IsA(fcinfo->context, CallContext) ||
		castNode(CallContext, fcinfo->context)->atomic)
		ereport(ERROR, (errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
						errmsg("paxos_rejoin() cannot run inside a transaction block"),
						errhint("Call it as a single statement, without BEGIN.")));
	paxos_refuse_own_id();
	if (own_membership() == PAXOS_MEMBER)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node is a member of its cluster"),
						errhint("paxos_rejoin() is for a node that is quarantined or has been "
								"removed.")));

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	self = paxos_shared->node_id;
	cluster = paxos_shared->cluster_id;
	superseded = paxos_shared->quarantine_kind == PAXOS_ALARM_SUPERSEDED;
	LWLockRelease(paxos_identity_lock);
	if (superseded)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("cannot rejoin a cluster that has been superseded by a recovery"),
						errhint("%s", paxos_alarm_hint(PAXOS_ALARM_SUPERSEDED))));
	members = paxos_node_members();
	/* who has recorded its own removal is not among them */
	if (paxos_configuration_last_with(self, &was))
	{
		if (conninfo == NULL)
			conninfo = pstrdup(was.conninfo);
		name = pstrdup(was.name);
		voter = was.voter || was.joining;
	}
	if (conninfo == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("this node does not know its own connection string any more"),
				 errhint("Pass it as an argument: CALL paxos_rejoin('host=... dbname=...').")));

	require_own_address(conninfo);
	require_working_cluster(members, self, &cluster);

	SPI_connect_ext(SPI_OPT_NONATOMIC);
	leave(REJOIN);
	SPI_commit();

	/* From here on this server is in no cluster, and the call can be repeated by
	 * paxos_add_member() on any member. */
	old = MemoryContextSwitchTo(caller);
	foreach (lc, members)
	{
		PaxosMember *m = lfirst(lc);
		PaxosConn *conn;
		PGresult *result;
		char *error = NULL;
		bool done;

		if (m->node == self)
			continue;
		conn = paxos_form_connect(m->conninfo, &error);
		if (conn == NULL)
		{
			last_error = psprintf("member \"%s\": %s", m->name, error);
			continue;
		}
		{
			const char *params[] = {paxos_uuid_text(&cluster),
									psprintf("%d", version),
									psprintf("%u", self),
									conninfo,
									name,
									voter ? "true" : "false"};

			result = paxos_conn_query(conn,
									  "SELECT paxos.readmit($1::uuid, $2::int, $3::int, $4::text, "
									  "$5::text, $6::boolean)",
									  6, params, READMIT_TIMEOUT_MS, &error);
		}
		done = result != NULL;
		PQclear(result);
		paxos_conn_close(conn);
		if (done)
		{
			MemoryContextSwitchTo(old);
			SPI_finish();
			PG_RETURN_VOID();
		}
		last_error = psprintf("member \"%s\": %s", m->name, error);
	}
	ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("this server has left its cluster, but could not be added again"),
					errdetail_internal("%s", last_error),
					errhint("Remove the old node %u if it is still there, and call "
							"paxos_add_member() on a member.",
							self)));
}
