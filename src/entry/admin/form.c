/*
 * form.c
 *	  Forming a cluster: paxos_create_cluster(), and the functions paxos.form_*
 *	  by which it works on each node.
 *
 * Owns: the checks before, the two steps, and finishing what an interrupted
 * call left.  Not its business: what a node does once it has begun.
 *
 * protocol.md § 7: first all nodes record (uuid, node id, configuration) as
 * *forming*; only when all have may any *begin*, and only a node that has begun
 * votes.
 *
 * Why nothing half-formed can decide anything: a node's acceptor answers
 * messages of one uuid only, the one it has begun with, and begins only with
 * the uuid it has recorded.  Begun is for ever (no record replaces it), and a
 * node begins with an empty log and no promise.  So at most one cluster counts
 * on any node's vote, whatever calls were interrupted.
 *
 * The rule for a call that finds records of an earlier one, all listed nodes
 * having been asked:
 *
 *		begun nowhere				a new attempt; its records replace the old
 *		begun somewhere, with U		every other listed node must be forming with
 *									U and the same configuration, of exactly the
 *									listed nodes: the call resumes step 2 for U.
 *									Else refused: a node without a record of U may
 *									have had one, and have voted, and lost it
 *		begun everywhere with U		refused: there is nothing to form
 *
 * Two calls at once cannot mix: each first takes the forming lock of every
 * node, a session-long lock held by the connection over which it then records
 * and begins, in the order of the connection strings, so that two calls with
 * the same list do not stop each other half-way.  If the connection breaks, the
 * lock goes, and the call fails at its next step there.
 *
 * With the lock the node keeps, in shared memory, a number of the attempt and
 * its place in the list.  So a connection string leads to a given node if and
 * only if paxos.form_identity() says so at its far end: two strings for one
 * server, one server's "localhost" seen from another machine, a cloned virtual
 * machine with the same system identifier are all told apart by that.  Every
 * node tries every string, for these are what the nodes will use.
 *
 * A crash of the calling session at any point leaves records that the next call
 * judges by the rule above.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/uuid.h"

#include "acceptor/log.h"
#include "admin/form.h"
#include "admin/form_node.h"
#include "base/error.h"
#include "base/shmem.h"
#include "base/sleep.h"
#include "base/sql_function.h"
#include "base/version.h"
#include "net/connection.h"

PG_FUNCTION_INFO_V1(paxos_create_cluster);

#define LEADER_PATIENCE_MS 30000

const char *const paxos_form_connect_hint =
	"Check that the server is running, and that its listen_addresses and pg_hba.conf admit all nodes.  "
	"The role must exist there, and its password belongs in the password file of the operating system user that runs the connecting server.";

static pg_uuid_t
text_uuid(const char *text)
{
	return *DatumGetUUIDP(DirectFunctionCall1(uuid_in, CStringGetDatum(text)));
}

/*
 * ---- on each node ----
 */

/*
 * ---- where paxos_create_cluster() was called ----
 */

PGresult *
paxos_form_ask(FormNode *node, const char *doing, const char *sql, int n_params,
			   const char *const *params, int timeout_ms, const char *hint)
{
	char *error = NULL;
	PGresult *result = paxos_conn_exec(node->conn, sql, n_params, params, 0, timeout_ms, &error);
	char *primary = error;
	char *detail = NULL;

	if (result != NULL &&
		(PQresultStatus(result) == PGRES_TUPLES_OK || PQresultStatus(result) == PGRES_COMMAND_OK))
		return result;
	if (result != NULL)
	{
		const char *m = PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY);
		const char *d = PQresultErrorField(result, PG_DIAG_MESSAGE_DETAIL);
		const char *h = PQresultErrorField(result, PG_DIAG_MESSAGE_HINT);

		primary = pstrdup(m ? m : PQresultErrorMessage(result));
		detail = d ? pstrdup(d) : NULL;
		if (hint == NULL && h != NULL)
			hint = pstrdup(h);
		PQclear(result);
	}
	ereport(
		ERROR,
		(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
		 errmsg("could not %s on node \"%s\" (%s)", doing, node->name, node->conninfo),
		 detail ? errdetail_internal("%s: %s", primary, detail) : errdetail_internal("%s", primary),
		 errhint("%s",
				 hint ? hint
					  : "See the server log of that node, fix the cause, and repeat the call.")));
}

char *
paxos_form_field(PGresult *result, int column)
{
	return PQgetisnull(result, 0, column) ? NULL : pstrdup(PQgetvalue(result, 0, column));
}

/* What may stand in a connection string that every node will keep and use. */
void
paxos_form_check_conninfo(int number, const char *conninfo)
{
	char *error = NULL;
	PQconninfoOption *options = PQconninfoParse(conninfo, &error);
	const char *secret = NULL;
	bool several = false;

	if (options == NULL)
	{
		char *why = error ? pchomp(error) : pstrdup("out of memory");

		/* Not shown itself: there may be a password in it after all. */
		PQfreemem(error);
		ereport(
			ERROR,
			(errcode(ERRCODE_SYNTAX_ERROR), errmsg("connection string %d is invalid", number),
			 errdetail_internal("%s", why),
			 errhint(
				 "Use the syntax of libpq, as in 'host=db1.example.org dbname=app user=node'.")));
	}
	for (PQconninfoOption *o = options; o->keyword != NULL; o++)
	{
		if (o->val == NULL || o->val[0] == '\0')
			continue;
		if (strcmp(o->keyword, "password") == 0)
			secret = "password";
		else if (strcmp(o->keyword, "sslpassword") == 0)
			secret = "sslpassword";
		else if ((strcmp(o->keyword, "host") == 0 || strcmp(o->keyword, "hostaddr") == 0 ||
				  strcmp(o->keyword, "port") == 0) &&
				 strchr(o->val, ',') != NULL)
			several = true;
	}
	PQconninfoFree(options);
	if (secret != NULL)
		ereport(
			ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("connection strings of nodes must not contain a %s", secret),
			 errdetail("They are kept in tables and shown in views."),
			 errhint(
				 "Put it into a password file or a connection service file of the server's user on every node.")));
	if (several)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("connection string \"%s\" names several servers", conninfo),
				 errhint("Give each node its own connection string, with one host and one port.")));
	if (strlen(conninfo) >= PX_MAX_CONNINFO)
		ereport(
			ERROR,
			(errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
			 errmsg("connection string is longer than %d bytes", PX_MAX_CONNINFO - 1),
			 errhint(
				 "Move parameters into a connection service file on every node, and refer to it with service=name.")));
}

PaxosConn *
paxos_form_connect(const char *conninfo, char **error)
{
	return paxos_conn_open(conninfo, PAXOS_FORM_CONNECT_MS, false, error);
}

void
paxos_form_survey(FormNode *node)
{
	static const char *const question =
		"SELECT (pg_catalog.current_setting('server_version_num')::int / 10000)::text,"
		" pg_catalog.pg_is_in_recovery(),"
		" pg_catalog.pg_encoding_to_char(d.encoding),"
		" pg_catalog.concat_ws('/', j->>'datlocprovider', j->>'datcollate', j->>'datctype',"
		"  coalesce(j->>'daticulocale', j->>'datlocale'), j->>'daticurules'),"
		" pg_catalog.concat_ws('/', j->>'datcollversion',"
		"  pg_catalog.pg_database_collation_actual_version(d.oid)),"
		" (SELECT e.extversion FROM pg_catalog.pg_extension e WHERE e.extname = 'paxos_ext'),"
		" coalesce((SELECT pg_catalog.pg_has_role(r.oid, 'USAGE')"
		"  FROM pg_catalog.pg_roles r WHERE r.rolname = 'paxos_peer'), false),"
		" d.datname, current_user,"
		/* not current_setting(): a line in the file alone would answer it */
		" (SELECT s.setting FROM pg_catalog.pg_settings s WHERE s.name = 'paxos.database')"
		" FROM pg_catalog.pg_database d, LATERAL pg_catalog.to_jsonb(d) j"
		" WHERE d.datname = pg_catalog.current_database()";
	char *error = NULL;
	PGresult *result;
	char *in_recovery;
	char *may_call;
	char *database;
	char *role;
	char *wanted;

	if (node->conn == NULL)
		node->conn = paxos_conn_open_as(node->conninfo, PAXOS_SURVEY_APPLICATION,
										PAXOS_FORM_CONNECT_MS, false, &error);
	if (node->conn == NULL)
		ereport(ERROR, (errcode(ERRCODE_SQLCLIENT_UNABLE_TO_ESTABLISH_SQLCONNECTION),
						errmsg("could not connect to node \"%s\" (%s)", node->name, node->conninfo),
						errdetail_internal("%s", error), errhint("%s", paxos_form_connect_hint)));
	result = paxos_form_ask(node, "look around", question, 0, NULL, PAXOS_FORM_TIMEOUT_MS, NULL);
	node->major_version = paxos_form_field(result, 0);
	in_recovery = paxos_form_field(result, 1);
	node->encoding = paxos_form_field(result, 2);
	node->locale = paxos_form_field(result, 3);
	node->collation_version = paxos_form_field(result, 4);
	node->extension_version = paxos_form_field(result, 5);
	may_call = paxos_form_field(result, 6);
	database = paxos_form_field(result, 7);
	role = paxos_form_field(result, 8);
	wanted = paxos_form_field(result, 9);
	PQclear(result);

	if (in_recovery[0] == 't')
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("node \"%s\" (%s) is a physical standby", node->name, node->conninfo),
			 errhint(
				 "Use a primary server.  Nodes copy their data from each other, without physical replication.")));
	if (wanted == NULL)
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("paxos_ext is not loaded at the start of node \"%s\" (%s)", node->name,
					node->conninfo),
			 errhint(
				 "Add paxos_ext to shared_preload_libraries in its postgresql.conf and restart it.")));
	if (strcmp(wanted, database) != 0)
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("node \"%s\" (%s) works in database \"%s\", not in \"%s\"", node->name,
					node->conninfo, wanted, database),
			 errhint("Name that database in the connection string, or change paxos.database there "
					 "and restart the server.")));
	if (node->extension_version == NULL)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("extension paxos_ext is missing on node \"%s\" (%s)", node->name,
						node->conninfo),
				 errhint("Run CREATE EXTENSION paxos_ext in database \"%s\" there.", database)));
	if (may_call[0] != 't')
		ereport(ERROR,
				(errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				 errmsg("role \"%s\" may not call the functions of peers on node \"%s\" (%s)", role,
						node->name, node->conninfo),
				 errhint("Run GRANT paxos_peer TO %s there.", quote_identifier(role))));
}

static void
must_be_equal(const FormNode *a, const FormNode *b, const char *what, const char *of_a,
			  const char *of_b, const char *hint)
{
	if (strcmp(of_a, of_b) != 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("nodes \"%s\" and \"%s\" differ in their %s", a->name, b->name, what),
				 errdetail("Node \"%s\" has \"%s\", node \"%s\" has \"%s\".", a->name, of_a,
						   b->name, of_b),
				 errhint("%s", hint)));
}

void
paxos_form_must_agree(const FormNode *a, const FormNode *b)
{
	must_be_equal(
		a, b, "version of paxos_ext", a->extension_version, b->extension_version,
		"Install the same version on all nodes, and run ALTER EXTENSION paxos_ext UPDATE.");
	must_be_equal(a, b, "encoding", a->encoding, b->encoding,
				  "Create the database with the same ENCODING on all nodes.");

	/*
	 * The version of its library is another matter: an operating system is upgraded node by
	 * node, or one server replaced by a newer one after the other, and each has its indexes
	 * in its own order (tables/library.c).
	 */
	must_be_equal(a, b, "default collation", a->locale, b->locale,
				  "Create the database with the same LOCALE and LOCALE_PROVIDER on all nodes.");
}

/*
 * A cluster is upgraded member by member, each to a newer PostgreSQL.  As long as one is old,
 * the others send no definition that it could not read (base/version.c); behind the last of
 * them there may be such, and a newcomer begins with all of them.
 */
void
paxos_form_must_read(const FormNode *members, int n, const FormNode *fresh)
{
	const FormNode *oldest = NULL;

	for (int i = 0; i < n; i++)
	{
		if (oldest == NULL || atoi(members[i].major_version) < atoi(oldest->major_version))
			oldest = &members[i];
	}
	if (oldest != NULL && atoi(fresh->major_version) < atoi(oldest->major_version))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("node \"%s\" runs PostgreSQL %s, which is older than that of every "
						"member",
						fresh->name, fresh->major_version),
				 errhint("Install PostgreSQL %s there, or a newer one.", oldest->major_version)));
}

static int
by_conninfo(const void *a, const void *b)
{
	return strcmp((*(FormNode *const *) a)->conninfo, (*(FormNode *const *) b)->conninfo);
}

/* Take every node's forming lock. */
void
paxos_form_lock_all(FormNode *nodes, int n, const pg_uuid_t *attempt, const char *caller)
{
	FormNode *order[PX_MAX_MEMBERS + 1];
	char *attempt_text = paxos_uuid_text(attempt);

	for (int i = 0; i < n; i++)
		order[i] = &nodes[i];
	qsort(order, n, sizeof(order[0]), by_conninfo);
	for (int i = 0; i < n; i++)
	{
		int index = (int) (order[i] - nodes);
		char *index_text = psprintf("%d", index);
		const char *params[] = {attempt_text, index_text};
		PGresult *result =
			paxos_form_ask(order[i], "begin",
						   "SELECT attempt::text, index FROM paxos.form_lock($1::uuid, $2::int)", 2,
						   params, PAXOS_FORM_TIMEOUT_MS, NULL);
		char *holder = paxos_form_field(result, 0);
		int holder_index = atoi(PQgetvalue(result, 0, 1));

		PQclear(result);
		if (strcmp(holder, attempt_text) != 0)
			ereport(ERROR, (errcode(ERRCODE_OBJECT_IN_USE),
							errmsg("%s or a similar function is already running on node \"%s\"",
								   caller, order[i]->name),
							errhint("Wait for it to finish.")));
		if (holder_index != index)
			ereport(
				ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("nodes \"%s\" and \"%s\" are the same server",
						nodes[Min(holder_index, index)].name, nodes[Max(holder_index, index)].name),
				 errhint(
					 "List each server once.  A name such as \"localhost\" leads to a different server on each machine.")));
	}
}

void
paxos_form_unlock_all(FormNode *nodes, int n)
{
	for (int i = 0; i < n; i++)
	{
		char *error;

		PQclear(paxos_conn_exec(nodes[i].conn, "SELECT paxos.form_unlock()", 0, NULL, 0,
								PAXOS_FORM_TIMEOUT_MS, &error));
		paxos_conn_close(nodes[i].conn);
		nodes[i].conn = NULL;
	}
}

void
paxos_form_probe_node(FormNode *node)
{
	PGresult *result = paxos_form_ask(node, "read the cluster state",
									  "SELECT protocol, state, cluster::text, configuration::text,"
									  " paxos.form_contents(), node FROM paxos.form_probe()",
									  0, NULL, PAXOS_FORM_TIMEOUT_MS, NULL);
	char *state = paxos_form_field(result, 1);
	char *cluster = paxos_form_field(result, 2);

	node->configuration = paxos_form_field(result, 3);
	node->contents = paxos_form_field(result, 4);
	node->node_id = atoi(PQgetvalue(result, 0, 5));
	node->protocol = atoi(PQgetvalue(result, 0, 0));
	PQclear(result);
	node->recorded = strcmp(state, "none") != 0;
	node->begun = strcmp(state, "member") == 0;
	if (node->recorded)
		node->cluster = text_uuid(cluster);
}

/* No node enters a cluster whose nodes are of different versions, or makes it one:
 * what is in use could not be read by it. */
void
paxos_form_must_speak_alike(const FormNode *node)
{
	if (node->protocol != paxos_protocol_max)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("node \"%s\" uses protocol version %d, but this node uses version %d",
						node->name, node->protocol, paxos_protocol_max),
				 errhint("Install the same version of paxos_ext on all nodes and restart "
						 "their servers.")));
}

void
paxos_form_reach_all(FormNode *nodes, int n, const pg_uuid_t *attempt)
{
	Datum strings[PX_MAX_MEMBERS + 1];
	char *array;
	const char *params[2];
	Oid out;
	bool varlena;

	for (int i = 0; i < n; i++)
		strings[i] = CStringGetTextDatum(nodes[i].conninfo);
	getTypeOutputInfo(TEXTARRAYOID, &out, &varlena);
	array = OidOutputFunctionCall(
		out, PointerGetDatum(construct_array(strings, n, TEXTOID, -1, false, TYPALIGN_INT)));
	params[0] = paxos_uuid_text(attempt);
	params[1] = array;
	for (int i = 0; i < n; i++)
		PQclear(paxos_form_ask(&nodes[i], "check the connections to the other nodes",
							   "SELECT paxos.form_reach($1::uuid, $2::text[])", 2, params,
							   PAXOS_FORM_TIMEOUT_MS + n * PAXOS_FORM_CONNECT_MS, NULL));
}

char *
paxos_bytea_text(px_bytes bytes)
{
	char *text = palloc(2 + 2 * bytes.len + 1);

	strcpy(text, "\\x");
	hex_encode((const char *) bytes.data, bytes.len, text + 2);
	text[2 + 2 * bytes.len] = '\0';
	return text;
}

/* The configuration as bytea text. */
static char *
encode_configuration(const FormNode *nodes, int n)
{
	uint8_t *buf = palloc(PX_MAX_CONFIG_BYTES);
	px_value_writer w;

	px_value_begin(&w, buf, PX_MAX_CONFIG_BYTES, PX_VALUE_CONFIG, 0);
	for (int i = 0; i < n; i++)
		if (!px_value_add_member(&w, (px_node) (i + 1), true, nodes[i].name, nodes[i].conninfo))
			elog(ERROR, "the configuration does not fit");
	return paxos_bytea_text(px_value_end(&w));
}

/* Does a recorded configuration consist of exactly the listed addresses? */
static bool
consists_of(const char *configuration, const FormNode *nodes, int n)
{
	bytea *bytes = DatumGetByteaPP(DirectFunctionCall1(byteain, CStringGetDatum(configuration)));
	px_bytes value = {(const uint8_t *) VARDATA_ANY(bytes), VARSIZE_ANY_EXHDR(bytes)};
	px_value_view view;
	px_member_view member;
	uint32_t pos = 0;
	int found = 0;

	if (!px_value_open(value, &view) || view.kind != PX_VALUE_CONFIG)
		return false;
	while (px_value_next_member(&view, &pos, &member))
	{
		int i;

		for (i = 0; i < n; i++)
			if (strcmp(member.conninfo, nodes[i].conninfo) == 0)
				break;
		if (i == n)
			return false;
		found++;
	}
	return found == n;
}

/*
 * May the call go on, and with what?  True: resume step 2 for *cluster.  See
 * the head of this file.
 */
static bool
judge_records(FormNode *nodes, int n, pg_uuid_t *cluster)
{
	FormNode *begun = NULL;
	int n_begun = 0;

	for (int i = 0; i < n; i++)
	{
		if (!nodes[i].begun)
			continue;
		n_begun++;
		if (begun == NULL)
			begun = &nodes[i];
		else if (memcmp(&begun->cluster, &nodes[i].cluster, sizeof(pg_uuid_t)) != 0)
			ereport(
				ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("nodes \"%s\" and \"%s\" belong to different clusters already", begun->name,
						nodes[i].name),
				 errhint(
					 "Clusters cannot be merged.  To reuse a server, call paxos_leave_cluster(force => true) there, which drops its consensus tables.")));
	}
	if (begun == NULL)
		return false;

	for (int i = 0; i < n; i++)
	{
		if (!nodes[i].recorded ||
			memcmp(&begun->cluster, &nodes[i].cluster, sizeof(pg_uuid_t)) != 0)
			ereport(
				ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("node \"%s\" belongs to cluster %s already, node \"%s\" does not",
						begun->name, paxos_uuid_text(&begun->cluster), nodes[i].name),
				 errhint(
					 "To extend that cluster, call paxos_add_member() on one of its members.  To reuse its server instead, call paxos_leave_cluster(force => true) there, which drops its consensus tables.")));
		if (strcmp(begun->configuration, nodes[i].configuration) != 0)
			ereport(
				ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("nodes \"%s\" and \"%s\" hold different configurations of cluster %s",
						begun->name, nodes[i].name, paxos_uuid_text(&begun->cluster)),
				 errhint(
					 "The cluster exists already.  Use paxos_add_member() and paxos_remove_member() to change it.")));
	}
	if (n_begun == n)
		ereport(
			ERROR,
			(errcode(ERRCODE_DUPLICATE_OBJECT),
			 errmsg("these nodes belong to cluster %s already", paxos_uuid_text(&begun->cluster)),
			 errhint("Nothing is left to do.  The view paxos.cluster shows the members.")));
	if (!consists_of(begun->configuration, nodes, n))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("cluster %s, which is being formed on node \"%s\", has other nodes than "
						"those given",
						paxos_uuid_text(&begun->cluster), begun->name),
				 errhint("To finish forming it, pass the same connection strings as before.")));
	*cluster = begun->cluster;
	return true;
}

/* Until this node can serve: it leads and is ready, or follows one that is. */
static void
wait_for_leader(void)
{
	px_usec deadline = paxos_now_us() + (px_usec) LEADER_PATIENCE_MS * 1000;

	for (;;)
	{
		bool served;
		px_acceptor a;

		LWLockAcquire(paxos_proposer_lock, LW_SHARED);
		served = paxos_shared->proposer_procno >= 0 && paxos_shared->leader != 0 &&
				 (paxos_shared->role == PX_FOLLOWER ||
				  (paxos_shared->role == PX_LEADER && paxos_shared->ready));
		LWLockRelease(paxos_proposer_lock);
		a = paxos_acceptor_look();
		if (served && a.open && a.chosen > 0)
			return;
		if (paxos_now_us() > deadline)
		{
			ereport(
				WARNING,
				(errmsg("the cluster is formed, but no leader has been elected within %d seconds",
						LEADER_PATIENCE_MS / 1000),
				 errhint("See paxos.members on this node, and the servers' logs.")));
			return;
		}
		PAXOS_SLEEP(20L, "PaxosFirstLeader");
	}
}

/*
 * paxos_create_cluster(conninfos text[], names text[] DEFAULT NULL) RETURNS uuid
 */
Datum
paxos_create_cluster(PG_FUNCTION_ARGS)
{
	char **conninfos;
	char **names = NULL;
	int n;
	FormNode *nodes;
	pg_uuid_t attempt;
	pg_uuid_t *cluster = palloc(sizeof(pg_uuid_t));
	char *cluster_text;
	bool resume;
	bool listed;

	paxos_require_right_place();
	if (IsTransactionBlock() || IsSubTransaction())
		ereport(ERROR, (errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
						errmsg("paxos_create_cluster() cannot run inside a transaction block"),
						errdetail("Its effects on other nodes cannot be rolled back."),
						errhint("Call it as a single statement, without BEGIN.")));
	if (PG_ARGISNULL(0))
		ereport(ERROR, (errcode(ERRCODE_NULL_VALUE_NOT_ALLOWED),
						errmsg("connection strings must not be null"),
						errhint("Pass an array with one connection string for each node.")));
	n = paxos_text_array(PG_GETARG_ARRAYTYPE_P(0), "conninfos", &conninfos);
	if (n < 1 || n > PX_MAX_VOTERS)
		ereport(
			ERROR,
			(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
			 errmsg("a cluster must be created with 1 to %d nodes", PX_MAX_VOTERS),
			 errhint(
				 "Three nodes tolerate one failure, and five tolerate two.  Add members without a vote later, with paxos_add_member().")));
	if (!PG_ARGISNULL(1) && paxos_text_array(PG_GETARG_ARRAYTYPE_P(1), "names", &names) != n)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("there must be as many names as connection strings"),
						errhint("Pass one name for each node, or omit the names.")));

	nodes = palloc0(sizeof(FormNode) * n);
	for (int i = 0; i < n; i++)
	{
		nodes[i].conninfo = conninfos[i];
		nodes[i].name = names ? names[i] : psprintf("node%d", i + 1);
		paxos_form_check_conninfo(i + 1, conninfos[i]);
		if (nodes[i].name[0] == '\0' || strlen(nodes[i].name) >= PX_MAX_NAME)
			ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
							errmsg("a node name must have 1 to %d bytes", PX_MAX_NAME - 1),
							errhint("Choose another name, or omit the names.")));
		for (int j = 0; j < i; j++)
			if (strcmp(nodes[i].name, nodes[j].name) == 0 ||
				strcmp(nodes[i].conninfo, nodes[j].conninfo) == 0)
				ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
								errmsg("nodes %d and %d have the same name or connection string",
									   j + 1, i + 1),
								errhint("List each server once, under a name of its own.")));
	}

	/* ---- every node is checked before anything is written anywhere ---- */
	for (int i = 0; i < n; i++)
		paxos_form_survey(&nodes[i]);
	for (int i = 1; i < n; i++)
	{
		paxos_form_must_agree(&nodes[0], &nodes[i]);

		/* nothing compels anybody to begin like that */
		must_be_equal(
			&nodes[0], &nodes[i], "major version of PostgreSQL", nodes[0].major_version,
			nodes[i].major_version,
			"Create the cluster from servers of one major version.  Newer ones can be added later.");
		must_be_equal(
			&nodes[0], &nodes[i], "version of the default collation", nodes[0].collation_version,
			nodes[i].collation_version,
			"Use the same version of the C library or of ICU on all nodes, or create the database with LOCALE 'C'.");
	}

	attempt = paxos_random_uuid();
	paxos_form_lock_all(nodes, n, &attempt, "paxos_create_cluster()");

	LWLockAcquire(paxos_identity_lock, LW_SHARED);
	listed = memcmp(&paxos_shared->form_attempt, &attempt, sizeof(attempt)) == 0;
	LWLockRelease(paxos_identity_lock);
	if (!listed)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				 errmsg("none of the connection strings leads to this server"),
				 errhint("Call paxos_create_cluster() on one of the nodes of the new cluster.")));

	for (int i = 0; i < n; i++)
	{
		paxos_form_probe_node(&nodes[i]);
		paxos_form_must_speak_alike(&nodes[i]);
	}
	resume = judge_records(nodes, n, cluster);
	paxos_form_reach_all(nodes, n, &attempt);

	/* ---- step 1: everybody records ---- */
	if (!resume)
	{
		char *configuration = encode_configuration(nodes, n);

		for (int i = 1; i < n; i++)
			must_be_equal(
				&nodes[0], &nodes[i], "rows of paxos.kv", nodes[0].contents, nodes[i].contents,
				"Restore the same dump on all nodes, or drop and create the extension on each.");
		*cluster = paxos_random_uuid();
		cluster_text = paxos_uuid_text(cluster);
		for (int i = 0; i < n; i++)
		{
			char *node_text = psprintf("%d", i + 1);
			const char *params[] = {cluster_text, node_text, configuration};

			PQclear(paxos_form_ask(
				&nodes[i], "record the configuration",
				"SELECT paxos.form_record($1::uuid, $2::int, $3::bytea)", 3, params,
				PAXOS_FORM_TIMEOUT_MS,
				"No node is active yet.  Fix the cause and call paxos_create_cluster() again."));
		}
	}
	else
	{
		cluster_text = paxos_uuid_text(cluster);
		ereport(NOTICE, (errmsg("finishing the cluster %s, which an earlier call left half-formed",
								cluster_text)));
	}

	/* ---- step 2: all have recorded, so each may begin ---- */
	for (int i = 0; i < n; i++)
	{
		const char *params[] = {cluster_text};

		PQclear(paxos_form_ask(
			&nodes[i], "begin", "SELECT paxos.form_begin($1::uuid)", 1, params,
			PAXOS_FORM_TIMEOUT_MS,
			"Some nodes may already be active.  Call paxos_create_cluster() again with the same "
			"connection strings to finish the cluster."));
	}

	/* All have begun: whatever happens now, the cluster is formed. */
	paxos_form_unlock_all(nodes, n);

	wait_for_leader();
	PG_RETURN_UUID_P(cluster);
}
