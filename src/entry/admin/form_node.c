/*
 * form_node.c
 *	  Forming a cluster: what runs on each of its nodes.
 *
 * State: whether this session has the lock without which nothing is recorded.
 */
#include "postgres.h"

#include "access/xlog.h"
#include "catalog/pg_type.h"
#include "commands/dbcommands.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/snapmgr.h"
#include "utils/uuid.h"

#include "acceptor/configuration.h"
#include "acceptor/identity.h"
#include "acceptor/lock.h"
#include "acceptor/log.h"
#include "acceptor/node.h"
#include "acceptor/node_row.h"
#include "admin/form.h"
#include "admin/form_node.h"
#include "base/clusters.h"
#include "base/error.h"
#include "base/node_connections.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "base/sql_function.h"
#include "base/version.h"
#include "net/connection.h"
#include "replicated/closed.h"
#include "roles/replicated.h"

PG_FUNCTION_INFO_V1(paxos_form_lock);
PG_FUNCTION_INFO_V1(paxos_form_unlock);
PG_FUNCTION_INFO_V1(paxos_form_identity);
PG_FUNCTION_INFO_V1(paxos_form_probe);
PG_FUNCTION_INFO_V1(paxos_form_reach);
PG_FUNCTION_INFO_V1(paxos_form_record);
PG_FUNCTION_INFO_V1(paxos_form_begin);

/* A session that has just failed may hold the lock for a moment longer. */
#define LOCK_PATIENCE_MS 3000

pg_uuid_t
paxos_random_uuid(void)
{
	return *DatumGetUUIDP(OidFunctionCall0(F_GEN_RANDOM_UUID));
}

/*
 * ---- on each node ----
 */

static bool holds_forming_lock = false;

static void
forming_tag(LOCKTAG *tag)
{
	SET_LOCKTAG_ADVISORY(*tag, MyDatabaseId, 0, PAXOS_LOCK_FORMING, PAXOS_LOCK_FIELD4);
}

void
paxos_require_right_place(void)
{
	paxos_require_preload();
	if (RecoveryInProgress())
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("a physical standby cannot be a node of a cluster"),
						errhint("Run this on a primary server.")));
	if (get_database_oid(paxos_database, true) != MyDatabaseId)
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("paxos_ext works in %s of this server, not in \"%s\"", paxos_databases_text(),
					get_database_name(MyDatabaseId)),
			 errhint("Name that database in the connection string, or change paxos.database and "
					 "restart the server.")));
	paxos_require_script();
}

void
paxos_require_forming_lock(void)
{
	if (!holds_forming_lock)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this session does not hold the forming lock"),
						errhint("Call paxos_create_cluster(), not this function.")));
}

/* Who has the lock of this cluster: attempt and place in its list. */
static Datum
forming_holder(FunctionCallInfo fcinfo, int cluster)
{
	pg_uuid_t *attempt = palloc(sizeof(pg_uuid_t));
	Datum values[2];
	bool nulls[2] = {false};

	LWLockAcquire(paxos_lock_of(cluster, PAXOS_LWLOCK_IDENTITY), LW_SHARED);
	*attempt = paxos_shared_of(cluster)->form_attempt;
	values[1] = Int32GetDatum(paxos_shared_of(cluster)->form_index);
	LWLockRelease(paxos_lock_of(cluster, PAXOS_LWLOCK_IDENTITY));
	values[0] = UUIDPGetDatum(attempt);
	return paxos_result_row(fcinfo, values, nulls);
}

/* Another database of this server that the same attempt has locked: two members must not be on one
 * server.  Else this one. */
static int
locked_by(const pg_uuid_t *attempt)
{
	for (int i = 0; i < paxos_n_clusters; i++)
	{
		bool same;

		LWLockAcquire(paxos_lock_of(i, PAXOS_LWLOCK_IDENTITY), LW_SHARED);
		same = memcmp(&paxos_shared_of(i)->form_attempt, attempt, sizeof(*attempt)) == 0;
		LWLockRelease(paxos_lock_of(i, PAXOS_LWLOCK_IDENTITY));
		if (same && i != paxos_cluster)
			return i;
	}
	return paxos_cluster;
}

/*
 * paxos.form_lock(attempt, index): take the lock for this session and return
 * who has it now: the caller, or somebody who does not let go.
 */
Datum
paxos_form_lock(PG_FUNCTION_ARGS)
{
	pg_uuid_t *attempt = PG_GETARG_UUID_P(0);
	int index = PG_GETARG_INT32(1);
	px_usec deadline = paxos_now_us() + (px_usec) LOCK_PATIENCE_MS * 1000;
	LOCKTAG tag;
	bool mine = holds_forming_lock;

	paxos_require_right_place();
	forming_tag(&tag);
	while (!mine)
	{
		bool same_attempt;

		if (LockAcquire(&tag, ExclusiveLock, true, true) != LOCKACQUIRE_NOT_AVAIL)
		{
			holds_forming_lock = mine = true;
			break;
		}
		LWLockAcquire(paxos_identity_lock, LW_SHARED);
		same_attempt = memcmp(&paxos_shared->form_attempt, attempt, sizeof(*attempt)) == 0;
		LWLockRelease(paxos_identity_lock);
		if (same_attempt || paxos_now_us() > deadline)
			break;
		PAXOS_SLEEP(50L, "PaxosFormingLock");
	}
	if (mine)
	{
		LWLockAcquire(paxos_identity_lock, LW_EXCLUSIVE);
		paxos_shared->form_attempt = *attempt;
		paxos_shared->form_index = index;
		LWLockRelease(paxos_identity_lock);
	}
	return forming_holder(fcinfo, mine ? locked_by(attempt) : paxos_cluster);
}

/*
 * paxos.form_unlock(): the last call on each node.  It loads what was recorded, because the caller
 * reports success next, and the workers may not have run yet: after paxos_rejoin() they restart.
 */
Datum
paxos_form_unlock(PG_FUNCTION_ARGS)
{
	LOCKTAG tag;

	paxos_require_preload();
	if (holds_forming_lock)
	{
		forming_tag(&tag);
		(void) LockRelease(&tag, ExclusiveLock, true);
		holds_forming_lock = false;
		if (*(volatile PaxosMembership *) &paxos_shared->membership == PAXOS_NO_DATABASE)
			(void) paxos_node_load();
	}
	PG_RETURN_VOID();
}

Datum
paxos_form_identity(PG_FUNCTION_ARGS)
{
	paxos_require_right_place();
	return forming_holder(fcinfo, paxos_cluster);
}

/* paxos.form_probe(): what this node has recorded, from its tables. */
Datum
paxos_form_probe(PG_FUNCTION_ARGS)
{
	PaxosNodeRow row;
	PaxosConfiguration c;
	Datum values[5];
	bool nulls[5] = {false, false, true, true, true};

	paxos_require_right_place();

	values[0] = Int32GetDatum(paxos_protocol_max);
	values[1] = CStringGetTextDatum("none");
	PushActiveSnapshot(GetLatestSnapshot());
	if (paxos_node_row_read(&row) && paxos_configuration_read(&c))
	{
		bytea *bytes = cstring_to_text_with_len((const char *) c.value.data, (int) c.value.len);
		pg_uuid_t *cluster = palloc(sizeof(pg_uuid_t));

		*cluster = row.cluster_id;
		values[1] = CStringGetTextDatum(row.begun ? "member" : "forming");
		values[2] = UUIDPGetDatum(cluster);
		values[3] = Int32GetDatum(row.node_id);
		values[4] = PointerGetDatum(bytes);
		nulls[2] = nulls[3] = nulls[4] = false;
	}
	PopActiveSnapshot();
	return paxos_result_row(fcinfo, values, nulls);
}

int
paxos_text_array(ArrayType *array, const char *what, char ***out)
{
	Datum *values;
	bool *nulls;
	int n;

	if (ARR_NDIM(array) > 1 || array_contains_nulls(array))
		ereport(ERROR, (errcode(ERRCODE_ARRAY_SUBSCRIPT_ERROR),
						errmsg("%s must be a one-dimensional array without nulls", what),
						errhint("Write it as ARRAY['first', 'second'].")));
	deconstruct_array(array, TEXTOID, -1, false, TYPALIGN_INT, &values, &nulls, &n);
	*out = palloc(sizeof(char *) * Max(n, 1));
	for (int i = 0; i < n; i++)
		(*out)[i] = TextDatumGetCString(values[i]);
	return n;
}

/*
 * paxos.form_reach(attempt, conninfos): this server tries every connection
 * string from where it stands.
 */
Datum
paxos_form_reach(PG_FUNCTION_ARGS)
{
	char *attempt = paxos_uuid_text(PG_GETARG_UUID_P(0));
	char **conninfos;
	int n;

	paxos_require_right_place();
	paxos_require_forming_lock();
	n = paxos_text_array(PG_GETARG_ARRAYTYPE_P(1), "conninfos", &conninfos);
	for (int i = 0; i < n; i++)
	{
		char *error = NULL;
		PaxosConn *conn = paxos_conn_open(conninfos[i], PAXOS_FORM_CONNECT_MS, false, &error);
		PGresult *result;
		bool right;

		if (conn == NULL)
			ereport(ERROR,
					(errcode(ERRCODE_SQLCLIENT_UNABLE_TO_ESTABLISH_SQLCONNECTION),
					 errmsg("could not connect to \"%s\" from this server", conninfos[i]),
					 errdetail_internal("%s", error), errhint("%s", paxos_form_connect_hint)));
		result = paxos_conn_query(conn, "SELECT attempt::text, index FROM paxos.form_identity()", 0,
								  NULL, PAXOS_FORM_TIMEOUT_MS, &error);
		if (result == NULL)
			ereport(
				ERROR,
				(errcode(ERRCODE_CONNECTION_EXCEPTION),
				 errmsg("\"%s\" leads somewhere else from this server", conninfos[i]),
				 errdetail_internal("%s", error),
				 errhint(
					 "Use addresses that lead to the same server and database from every node.")));
		right =
			strcmp(PQgetvalue(result, 0, 0), attempt) == 0 && atoi(PQgetvalue(result, 0, 1)) == i;
		PQclear(result);
		paxos_conn_close(conn);
		if (!right)
			ereport(ERROR, (errcode(ERRCODE_CONNECTION_EXCEPTION),
							errmsg("\"%s\" leads to another server from this one", conninfos[i]),
							errhint("Use addresses that mean the same on every node.")));
	}
	PG_RETURN_VOID();
}

void
paxos_require_new_node(void)
{
	PaxosAcceptorRow acceptor = paxos_acceptor_row_read();
	px_entry entry;
	px_slot last;

	/* What it voted for before would count. */
	(void) paxos_log_above(0, 1, &entry, &last);
	if (acceptor.promised != 0 || acceptor.truncated != 0 || last != 0 || paxos_node_applied() != 0)
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("this node's tables are not those of a new node"),
			 errhint(
				 "Run DROP EXTENSION paxos_ext CASCADE and CREATE EXTENSION paxos_ext there.")));
}

/* paxos.form_record(cluster, node, configuration): step 1 on this node. */
Datum
paxos_form_record(PG_FUNCTION_ARGS)
{
	pg_uuid_t *cluster = PG_GETARG_UUID_P(0);
	int node = PG_GETARG_INT32(1);
	bytea *bytes = PG_GETARG_BYTEA_PP(2);
	px_bytes value;
	px_value_view view;
	px_config config;
	PaxosNodeRow row;

	paxos_require_right_place();
	paxos_require_forming_lock();

	value.data = (const uint8_t *) VARDATA_ANY(bytes);
	value.len = VARSIZE_ANY_EXHDR(bytes);
	if (!px_value_open(value, &view) || view.kind != PX_VALUE_CONFIG ||
		!px_value_config(&view, 0, &config) || node < 1 || node > PG_UINT16_MAX ||
		px_config_find(&config, (px_node) node) < 0)
		ereport(
			ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("the configuration is malformed or lacks node %d", node),
			 errhint("Install the same version of paxos_ext on all nodes, and repeat the call.")));
	paxos_require_node_connections(config.n_members);

	paxos_acceptor_lock_acquire();
	PushActiveSnapshot(GetLatestSnapshot());
	memset(&row, 0, sizeof(row));
	if (paxos_node_row_read(&row) && row.begun)
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("this node belongs to cluster %s already", paxos_uuid_text(&row.cluster_id)),
			 errhint(
				 "To reuse that server, call paxos_leave_cluster(force => true) there, which drops its consensus tables.")));

	paxos_require_new_node();
	paxos_replicated_roles_clear(); /* left by a paxos_rejoin() that has failed */
	row.cluster_id = *cluster;
	row.node_id = (px_node) node;
	row.begun = false;
	row.incarnation = 0;
	paxos_identity_adopt(&row);
	paxos_node_row_write(&row);
	paxos_configuration_write(0, 0, value, true);
	PopActiveSnapshot();
	paxos_commit_locally();
	paxos_node_reload_at_commit();
	PG_RETURN_VOID();
}

/* paxos.form_begin(cluster): step 2 on this node. */
Datum
paxos_form_begin(PG_FUNCTION_ARGS)
{
	pg_uuid_t *cluster = PG_GETARG_UUID_P(0);
	PaxosNodeRow row;

	paxos_require_right_place();
	paxos_require_forming_lock();

	paxos_acceptor_lock_acquire();
	PushActiveSnapshot(GetLatestSnapshot());
	if (!paxos_node_row_read(&row) || memcmp(&row.cluster_id, cluster, sizeof(*cluster)) != 0)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node has not recorded cluster %s", paxos_uuid_text(cluster)),
						errdetail("Its record was replaced, or never made."),
						errhint("Call paxos_create_cluster() again.")));
	if (!row.begun)
	{
		row.begun = true;
		paxos_node_row_write(&row);
		paxos_set_closed(false);
		paxos_commit_locally();
		paxos_node_reload_at_commit();
	}
	PopActiveSnapshot();
	PG_RETURN_VOID();
}
