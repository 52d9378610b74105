/*
 * replace.c
 *	  paxosctl rekey: replaces the certificate authority of a running cluster.
 *
 * Every member has had the authority's key, and can sign certificates with it.  So only a new authority keeps a former member
 * out.  There are three rounds, and each begins when all members have finished the previous one:
 *
 * 1. They trust the new authority, too.
 * 2. They get its key, and a key and a certificate of their own.
 * 3. They trust only the new one.
 *
 * So at any moment, each member trusts the certificates of all.  A run that follows an interrupted one needs nothing from it:
 * it makes yet another authority, and its third round ends the trust in all earlier ones.  A lock on each member keeps a
 * concurrent run out.  Open connections stay open, and clients verify the new certificates by links (certificate.c).
 *
 * In a container, the key follows from the secret, because a node with an empty volume has nothing else.
 */
#include <string.h>

#include <openssl/x509v3.h>

#include "certificate.h"
#include "commands.h"
#include "container/secret.h"
#include "container/variables.h"
#include "due.h"
#include "files.h"
#include "handshake.h"
#include "options.h"
#include "plan.h"
#include "replace.h"
#include "report.h"
#include "server.h"

#define WAIT_SECONDS 15
#define UNFINISHED "the change to authority %s has not finished"

/* Their servers have the authority's key, or can still fetch it. */
#define CLAIMED_INVITATIONS                                                                  \
	"FROM pg_roles WHERE starts_with(rolname, '" INVITATION_PREFIX "') AND rolcanlogin AND " \
	"rolvaliduntil > now() AND shobj_description(oid, 'pg_authid') ~ '\"claim\":'"

#define FOR_MEMBERS(m, cluster) \
	for (const Member *m = (cluster)->members; m < (cluster)->members + (cluster)->n_members; m++)

/* ---- checks; each returns a sentence, or NULL ---- */

static const char *
why_impossible(const Cluster *cluster)
{
	if (server.data_directory == NULL || own_member(cluster) == NULL ||
		!member_is_up(own_member(cluster)) || read_authority() == NULL)
		return "This command does not run on a member, with access to its keys.";
	FOR_MEMBERS(m, cluster)
	{
		PGresult *files = certificates_of(m->conn);

		if (!is_managed(m))
			return format("Member \"%s\" was not set up by paxosctl.", m->name);
		if (m->conn == NULL || !member_is_up(m))
			return format("Member \"%s\" is %s.", m->name,
						  m->conn != NULL ? member_state(m) : "down");
		if (!succeeded(files))
			return format("Member \"%s\" has not been updated to version 1.5.", m->name);
		if (field(files, 0, "trusted") == NULL || field(files, 0, "node") == NULL)
			return format("Member \"%s\" has lost its certificates.", m->name);
	}
	return NULL;
}

static const char *
who_could_fail(const Cluster *cluster)
{
	Authority authority = stored_authority();

	if (X509_get_pathlen(authority.certificate) == 0)
		return "The authority is from version 1.4 or earlier.  Clients that are written in Go, and "
			   "verify the server, need another root certificate first.";
	if (sk_X509_num(authority.chain) >= LONGEST_CHAIN)
		return "The authority has been replaced so often that clients which verify the server need "
			   "the current " AUTHORITY_CERTIFICATE_FILE " first.";
	FOR_MEMBERS(m, cluster)
	{
		if (query_value(m->conn, "SELECT 1 " CLAIMED_INVITATIONS, NO_PARAMETERS) != NULL)
			return format("A server is joining with a token of member \"%s\".", m->name);
		if (field_is_true(certificates_of(m->conn), 0, "admit_clients"))
			return "Clients log in with certificates.  Those that the cluster's authority has signed "
				   "would become invalid.";
	}
	return NULL;
}

/* ---- the rounds ---- */

static void
check_result(const Member *member, const PGresult *result)
{
	if (succeeded(result))
		return;
	note("The keys of member \"%s\" could not be replaced.  The cluster keeps working.",
		 member->name);
	fail_query(member->conn, result,
			   has_sqlstate(result, "55P03") ? NULL
											 : "Remove the cause, and run \"paxosctl rekey\".");
}

/* Unlike the parameters of a statement, the arguments of such a call never reach a log. */
static void
store(const Member *member, const char *path, const char *text)
{
	const char *file = path + strlen(OWN_DIRECTORY "/");
	PGresult *function =
		try_query(member->conn, "SELECT 'paxos.store_keys'::regproc::oid AS id", NO_PARAMETERS);
	PQArgBlock arguments[] = {{.len = (int) strlen(file), .u.ptr = (int *) format("%s", file)},
							  {.len = (int) strlen(text), .u.ptr = (int *) format("%s", text)}};
	int nothing;
	int length;

	check_result(member, function);
	check_result(member, PQfn(member->conn, (int) field_number(function, 0, "id"), &nothing,
							  &length, 0, arguments, lengthof(arguments)));
}

static const char *
file_of(const Member *member, const char *column)
{
	PGresult *files = certificates_of(member->conn);

	check_result(member, files);
	return field(files, 0, column);
}

/* A server keeps its former certificate if anything is wrong with its settings for TLS. */
static void
await_certificate(const Member *member, Authority authority)
{
	double deadline = seconds_now() + WAIT_SECONDS;

	while (!is_signed_with(sk_X509_value(shake_hands(member->address).chain, 0), authority.key))
	{
		if (seconds_now() > deadline)
			fail(EXIT_ERROR, "The cluster keeps working, and still accepts the former keys.",
				 "See its server log, and run \"paxosctl rekey\".",
				 "member \"%s\" does not present its new certificate", member->name);
		pause_briefly();
	}
}

/* A member that has been added meanwhile has only former keys, and one that has been removed has the new ones. */
static void
check_same_members(const Cluster *cluster)
{
	const char *sql = "SELECT array_agg(node_id ORDER BY node_id) = $1 FROM paxos.members";
	Buffer ids = {0};

	FOR_MEMBERS(m, cluster)
	append_item(&ids, ",", format("%d", m->id));
	if (!query_is_true(server.conn, sql, PARAMETERS(format("{%s}", contents(&ids)))))
		fail(EXIT_ERROR, "The cluster still accepts the former keys.", "Run \"paxosctl rekey\".",
			 "the members have changed meanwhile");
}

/* 'key' is NULL for a random one. */
static void
replace_authority(const Cluster *cluster, EVP_PKEY *key)
{
	Authority next;

	FOR_MEMBERS(m, cluster)
	check_result(m, try_query(m->conn, "SELECT paxos.store_keys(NULL, NULL)", NO_PARAMETERS));

	/* An interrupted run has got this far with the same secret. */
	next = stored_authority();
	if (position_of_key(next.chain, key) != 0)
		next = successor_of(next, key);

	FOR_MEMBERS(m, cluster)
	{
		store(m, DUE_FILE, format(UNFINISHED, authority_id(next.key)));
		query(m->conn, "SELECT paxos.close_invitation(rolname::text) " CLAIMED_INVITATIONS,
			  NO_PARAMETERS);
		store(m, AUTHORITY_CERTIFICATE_FILE,
			  format("%s\n%s", trimmed(file_of(m, "trusted")), certificate_pem(next.certificate)));
	}
	FOR_MEMBERS(m, cluster)
	{
		X509 *former = sk_X509_value(parse_certificates(file_of(m, "node")), 0);

		if (former == NULL)
			fail(EXIT_ERROR, NULL, "Run \"paxosctl renew\" there, and then \"paxosctl rekey\".",
				 "the certificate of member \"%s\" is damaged", m->name);
		store(m, AUTHORITY_KEY_FILE, authority_key_file(next));
		store(m, NODE_FILE, node_file_like(former, next));
		await_certificate(m, next);
	}
	check_same_members(cluster);
	FOR_MEMBERS(m, cluster)
	store(m, AUTHORITY_CERTIFICATE_FILE, trusting_only(next.certificate, file_of(m, "trusted")));
	FOR_MEMBERS(m, cluster)
	store(m, DUE_FILE, "");
	note("The cluster has new keys, and accepts no former ones.  Clients keep working.  Give those "
		 "that verify the server the new " AUTHORITY_CERTIFICATE_FILE " when it suits you.");
}

/* ---- after a removal ---- */

/* Without its keys, it could not hear of its removal any more. */
static void
await_news_of_removal(const char *conninfo)
{
	const char *sql = "SELECT state = 'member' OR EXISTS (SELECT FROM paxos.databases "
					  "WHERE membership = 'member') AS is_unaware FROM paxos.status";
	double deadline = seconds_now() + WAIT_SECONDS;
	const char *error;
	PGconn *conn = try_connect(conninfo, &error);

	while (conn != NULL && seconds_now() < deadline &&
		   field_is_true(try_query(conn, sql, NO_PARAMETERS), 0, "is_unaware"))
		pause_briefly();
	PQfinish(conn);
}

void
revoke_keys(const char *conninfo)
{
	const Cluster *cluster;
	const char *why;

	if (conninfo != NULL)
		await_news_of_removal(conninfo);
	cluster = survey_cluster();
	why = is_container() ? "They follow from the secret." : why_impossible(cluster);
	if (why == NULL)
		why = who_could_fail(cluster);
	if (why == NULL)
		replace_authority(cluster, NULL);
	else
		note(
			"paxosctl: warning: new keys are due, because the former member can still log in as a node\n"
			"paxosctl: detail: %s\n"
			"paxosctl: hint: When all members are up, %s.",
			one_line(why), how_to_rekey());
	result_add("keys_replaced", json_bool(why == NULL));
}

void
adopt_trusted_authorities(PGconn *member)
{
	const char *trusted = field(certificates_of(member), 0, "trusted");

	if (position_of_key(parse_certificates(trusted), stored_authority().key) < 0 ||
		equal(trusted, read_file(AUTHORITY_CERTIFICATE_FILE)))
		return;
	write_file(AUTHORITY_CERTIFICATE_FILE, trusted);
	execute(server.conn, "SELECT pg_reload_conf()");
}

/* ---- the command ---- */

static EVP_PKEY *secret_key;

static void
replace_step(const void *cluster)
{
	replace_authority(cluster, secret_key);
}

/* After an interrupted run, the secret is new although this member may have its key already. */
static void
check_secret_is_new(const Cluster *cluster)
{
	int position = position_of_key(stored_authority().chain, secret_key);
	bool is_unfinished = false;

	FOR_MEMBERS(m, cluster)
	is_unfinished |= equal(file_of(m, "due"), format(UNFINISHED, authority_id(secret_key)));
	if (position > 0 || (position == 0 && !is_unfinished))
		fail(EXIT_ERROR, "In a container, the keys follow from the secret.",
			 "Put the output of \"openssl rand -hex 32\" into that file for all nodes, then repeat "
			 "this command.",
			 "the file of PAXOS_SECRET_FILE has no new secret");
}

void
command_rekey(void)
{
	const Cluster *cluster;
	const char *why;

	/* Only root may be able to read the file. */
	if (variable("PAXOS_SECRET_FILE") != NULL)
	{
		read_secret();
		secret_key = key_of_secret();
	}
	open_cluster_database();
	require_server_files();
	cluster = survey_cluster();
	(void) require_managed_member(cluster);
	if (!is_container())
		secret_key = NULL;
	else if (secret_key == NULL)
		fail(EXIT_USAGE, NULL, "Run this command in a node's container.",
			 "PAXOS_SECRET_FILE is not set");

	if ((why = why_impossible(cluster)) != NULL)
		fail(EXIT_ERROR, why, "Bring that member back or remove it.  See \"paxosctl doctor\".",
			 "cannot replace the keys of all members");
	if (secret_key != NULL)
		check_secret_is_new(cluster);
	if (!options.force && (why = who_could_fail(cluster)) != NULL)
		fail(EXIT_ERROR, why, "See \"Replace the keys\" in the manual, and then use --force.",
			 "new keys could keep clients or a new server out");

	plan_add(replace_step, cluster,
			 "give all members a new certificate authority and new keys, and reload them");
	plan_run();
}
