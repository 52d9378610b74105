/*
 * due.c
 *	  Whether the cluster's keys have to be replaced, or have been.
 *
 * The members are marked before one is removed, and before a replacement begins.  Only its end clears the marks, so "doctor"
 * knows of the need however a command ends.
 */
#include <string.h>

#include "certificate.h"
#include "due.h"
#include "files.h"
#include "fixes.h"
#include "handshake.h"
#include "report.h"
#include "server.h"

static bool has_marked;

PGresult *
certificates_of(PGconn *conn)
{
	return conn != NULL ? try_query(conn, "SELECT * FROM paxos.certificates()", NO_PARAMETERS)
						: NULL;
}

void
mark_keys_due_on(PGconn *conn, const char *name)
{
	(void) try_query(conn, "SELECT paxos.store_keys('due', $1)",
					 PARAMETERS(format("former member \"%s\" can still log in as a node", name)));
	has_marked = true;
}

void
mark_keys_due(const char *name)
{
	const Cluster *cluster = survey_cluster();

	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		if (m->conn != NULL)
			mark_keys_due_on(m->conn, name);
		if (!m->self)
			PQfinish(m->session);
	}
}

bool
has_marked_keys_due(void)
{
	return has_marked;
}

const char *
how_to_rekey(void)
{
	return is_container() ? "put a new secret into the file of PAXOS_SECRET_FILE, and run "
							"\"paxosctl rekey\" in the container of a member"
						  : "run \"paxosctl rekey\" on a member";
}

void
check_keys_due(const Cluster *cluster)
{
	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		const char *why = is_managed(m) ? field(certificates_of(m->conn), 0, "due") : NULL;

		if (why == NULL || own_member(cluster) == NULL)
			continue;
		problem(NULL, "keys", "needs new keys: %s", why);
		suggest(FIX,
				is_container()
					? "after you have put a new secret into the file of PAXOS_SECRET_FILE"
					: "while all members are up",
				paxosctl_on(m, "rekey"));
		return;
	}
}

/* After an interrupted replacement, a member can have the former key and trust the next one. */
static bool
is_newer(const Certificates *presented, EVP_PKEY *key)
{
	Certificates *trusted = parse_certificates(read_file(AUTHORITY_CERTIFICATE_FILE));

	for (int i = 0; i < sk_X509_num(trusted); i++)
	{
		if (is_signed_with(sk_X509_value(presented, 0),
						   X509_get0_pubkey(sk_X509_value(trusted, i))))
			return false;
	}
	return position_of_key(presented, key) > 1;
}

const Member *
member_with_newer_keys(const Cluster *cluster)
{
	EVP_PKEY *key = server.data_directory != NULL ? stored_authority().key : NULL;

	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
	{
		if (key != NULL && is_managed(m) && !m->self && m->session == NULL &&
			(m->error == NULL || strstr(m->error, "timeout") == NULL) &&
			is_newer(shake_hands(m->address).chain, key))
			return m;
	}
	return NULL;
}

void
require_current_keys(const Cluster *cluster, const char *hint)
{
	const Member *member = member_with_newer_keys(cluster);

	if (member != NULL)
		fail(EXIT_ERROR, format("Member \"%s\" has a newer certificate authority.", member->name),
			 hint, "the cluster has replaced the keys that this server has");
}
