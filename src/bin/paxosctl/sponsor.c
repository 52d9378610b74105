/*
 * sponsor.c
 *	  A joining server's connection to the member that has invited it.
 *
 * This is how a token becomes a certificate:
 *
 * 1. The sponsor presents its certificate chain.  The token has the fingerprint of the authority, so
 *	  the joining server finds the authority's certificate in the chain, or stops.
 * 2. It connects with sslmode=verify-full under that authority, and logs in as the invitation's role
 *	  by SCRAM with channel binding.  The password itself is never sent.
 * 3. It writes a random secret to disk, and claims the invitation with the secret's digest.  From
 *	  that commit on, the token is useless without the secret.  So it works for one server only, and
 *	  that server can repeat the step after a crash.
 * 4. It shows the secret, receives the authority's key, and issues its own certificate.  Its own key
 *	  never leaves it.
 * 5. From then on it connects as a node, and no longer depends on the token's expiry.  When it is a
 *	  member, it drops the invitation.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "files.h"
#include "handshake.h"
#include "report.h"
#include "roles.h"
#include "sponsor.h"

#define NEW_TOKEN_HINT "Run \"paxosctl invite\" on any member for a new token."

static void
fetch_authority(Sponsor *sponsor)
{
	const Token *token = &sponsor->token;
	Handshake handshake = shake_hands(token->sponsor);

	if (handshake.chain == NULL)
		fail(EXIT_NO_CONNECTION, handshake.error,
			 "Check the network and the firewall.  If that member is down, run \"paxosctl invite\" "
			 "on another one.",
			 "could not connect to the member at %s", address_text(token->sponsor));
	sponsor->presented = handshake.chain;
	sponsor->authority = with_fingerprint(handshake.chain, &token->authority);
	if (sponsor->authority == NULL)
		fail(EXIT_BAD_TOKEN, "Its certificate is from another authority.", NEW_TOKEN_HINT,
			 "the server at %s is not in the cluster that issued the token",
			 address_text(token->sponsor));
}

void
fail_token_not_accepted(const char *detail)
{
	fail(EXIT_BAD_TOKEN,
		 detail != NULL ? detail : "A token admits one server, and by default within one hour.",
		 NEW_TOKEN_HINT, "the token has expired or has already been used");
}

/* Without the extension, schema paxos can be another role's. */
static void
require_connection(const Sponsor *sponsor, const char *error)
{
	if (sponsor->conn == NULL || (error = extension_problem(sponsor->conn)) != NULL)
		fail(EXIT_NO_CONNECTION, error, "Run \"paxosctl doctor\" on that member.",
			 "could not connect to the member at %s", address_text(sponsor->token.sponsor));

	/* This fails unless the library is loaded, which keeps other roles from dropping the extension. */
	(void) query_extension(sponsor->conn, "SELECT FROM paxos.members");
}

/* libpq reads authorities from a file, and a dry run must leave the data directory alone. */
static void
connect_as_invited(Sponsor *sponsor)
{
	const Token *token = &sponsor->token;
	const char *pem = trusted_pem(sponsor->authority);
	char *path = format("%s/paxosctl-XXXXXX", getenv("TMPDIR") != NULL ? getenv("TMPDIR") : "/tmp");
	int fd = mkstemp(path);
	const char *error = NULL;

	if (fd < 0 || write(fd, pem, strlen(pem)) != (ssize_t) strlen(pem) || close(fd) != 0)
		fail_system("could not write file \"%s\"", path);

	/* The client certificate is a file that does not exist, in place of the user's default one. */
	sponsor->conn = try_connect(
		format("host=%s port=%d dbname=%s user=%s password=%s sslmode=verify-full sslrootcert=%s "
			   "sslcert=" OWN_DIRECTORY "/none channel_binding=require gssencmode=disable",
			   quote_conninfo(token->sponsor.host), token->sponsor.port,
			   quote_conninfo(token->database), invitation_role(token), invitation_password(token),
			   quote_conninfo(path)),
		&error);
	remove_file(path);

	/* The user has entered no password, and would be misled by a message about one. */
	if (sponsor->conn == NULL && strstr(error, "password authentication failed") != NULL)
		fail_token_not_accepted(NULL);

	/* libpq has no SQLSTATE for a failed login, but a message about the role names it. */
	if (sponsor->conn == NULL &&
		(strstr(error, invitation_role(token)) != NULL || strstr(error, "channel binding") != NULL))
		fail_token_not_accepted(error);
	require_connection(sponsor, error);
}

void
connect_as_node(Sponsor *sponsor)
{
	const char *error = NULL;

	if (sponsor->as_node)
		return;
	PQfinish(sponsor->conn);
	sponsor->conn =
		try_connect(node_conninfo(sponsor->token.sponsor, sponsor->token.database), &error);
	require_connection(sponsor, error);
	sponsor->as_node = true;
}

bool
has_authority(const Sponsor *sponsor)
{
	Authority own = stored_authority();

	return sponsor->presented == NULL ||
		   (with_fingerprint(own.chain, &sponsor->token.authority) != NULL &&
			position_of_key(sponsor->presented, own.key) == 1);
}

static bool
has_node_certificate(const Sponsor *sponsor)
{
	X509 *node = read_certificate(NODE_FILE);

	return has_authority(sponsor) && node != NULL && days_left(node) > 0 &&
		   is_signed_with(node, stored_authority().key);
}

void
meet_sponsor(Sponsor *sponsor)
{
	PGresult *terms;

	fetch_authority(sponsor);
	if (has_node_certificate(sponsor))
		connect_as_node(sponsor);
	else
		connect_as_invited(sponsor);

	terms =
		query(sponsor->conn,
			  "SELECT (t->'voter')::boolean AS voter, t->>'replaces' AS replaces FROM pg_roles, "
			  "LATERAL (SELECT shobj_description(oid, 'pg_authid')::jsonb) terms (t) "
			  "WHERE rolname = $1 AND rolcanlogin AND (rolvaliduntil > now() OR t ? 'claim')",
			  PARAMETERS(invitation_role(&sponsor->token)));
	sponsor->invited = PQntuples(terms) > 0;
	sponsor->voter = field_is_true(terms, 0, "voter");
	sponsor->replaces = (int) field_number(terms, 0, "replaces");
}

/*
 * An invited server may not read the connection strings, so the terms have their digests.  Version 1.3 has only that of
 * the spelling in the cluster.
 */
const char *
member_with_conninfo(const Sponsor *sponsor, const char *conninfo)
{
	if (sponsor->as_node)
		return query_value(sponsor->conn,
						   "SELECT node_id FROM paxos.member_conninfos() WHERE " FOLDED_CONNINFO
						   " = $1",
						   PARAMETERS(lower_case(conninfo)));
	return query_value(sponsor->conn,
					   "SELECT coalesce(t->'members'->>$2, t->'members'->>$3) "
					   "FROM CAST(shobj_description(to_regrole($1), 'pg_authid') AS jsonb) t",
					   PARAMETERS(invitation_role(&sponsor->token),
								  invitation_digest(&sponsor->token, conninfo),
								  invitation_digest(&sponsor->token, lower_case(conninfo))));
}

static const char *
claim_secret(void)
{
	const char *secret = read_file(CLAIM_FILE);
	unsigned char bytes[32];

	if (secret == NULL)
	{
		random_bytes(bytes, sizeof(bytes));
		secret = hex(bytes, sizeof(bytes));
		create_own_directory();
		write_file(CLAIM_FILE, secret);
	}
	return secret;
}

static PGresult *
call_with_invitation(Sponsor *sponsor, const char *sql, const char *bytes)
{
	PGresult *result =
		try_query(sponsor->conn, sql, PARAMETERS(invitation_role(&sponsor->token), bytes));

	if (has_sqlstate(result, "42501"))
		fail_token_not_accepted(PQresultErrorField(result, PG_DIAG_MESSAGE_PRIMARY));
	if (!succeeded(result))
		fail_query(sponsor->conn, result, NULL);
	return result;
}

void
redeem_token(Sponsor *sponsor)
{
	const char *secret = claim_secret();
	unsigned char digest[SHA256_DIGEST_LENGTH];
	const char *key;

	SHA256((const unsigned char *) secret, strlen(secret), digest);
	call_with_invitation(sponsor,
						 format("SELECT paxos.%s($1, decode($2, 'hex'))",
								sponsor->as_node ? "claim_any_invitation" : "claim_invitation"),
						 hex(digest, sizeof(digest)));
	if (has_authority(sponsor))
		return;
	key = field(
		call_with_invitation(
			sponsor, "SELECT paxos.redeem_invitation($1, convert_to($2, 'UTF8')) AS key", secret),
		0, "key");
	remove_file(INIT_FILE);
	expire_invitations();
	store_authority(sponsor->authority, key);
}

void
close_invitation(Sponsor *sponsor)
{
	query(sponsor->conn, "SELECT paxos.close_invitation($1)",
		  PARAMETERS(invitation_role(&sponsor->token)));
}
