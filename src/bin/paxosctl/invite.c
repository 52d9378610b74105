/*
 * invite.c
 *	  paxosctl invite and paxosctl replace: print a token with which one server can join.
 *
 * An invitation is a role on this server (src/sql/1.2/80-invitations.sql).  The server gets only the
 * SCRAM verifier of its password.  "replace" changes no membership itself: the joining server removes
 * the old member, at the moment when that is safest (join.c).
 */
#include <stdio.h>

#include "cluster.h"
#include "commands.h"
#include "files.h"
#include "options.h"
#include "plan.h"
#include "report.h"
#include "server.h"
#include "token.h"

typedef struct Invitation
{
	Token token;
	const char *expires;
	const char *terms; /* JSON */
} Invitation;

/*
 * An invitation that has been claimed is kept for a week, so that its join can be repeated.  The condition can be
 * evaluated for other roles, too, whose comments are not JSON.
 */
#define EXPIRED_INVITATIONS                                                                     \
	"FROM pg_roles r JOIN pg_auth_members m ON m.member = r.oid "                               \
	"WHERE m.roleid = '" INVITED_ROLE "'::regrole AND starts_with(rolname, '" INVITATION_PREFIX \
	"') AND rolcanlogin AND rolvaliduntil < now() - CASE WHEN "                                 \
	"shobj_description(r.oid, 'pg_authid') ~ '\"claim\":' THEN interval '7d' ELSE '0' END"

static void
drop_expired_step(const void *argument)
{
	execute(server.conn, "SELECT paxos.close_invitation(rolname::text) " EXPIRED_INVITATIONS);
}

static void
create_step(const void *argument)
{
	const Invitation *invitation = argument;
	const char *role = invitation_role(&invitation->token);
	const char *verifier = PQencryptPasswordConn(
		server.conn, invitation_password(&invitation->token), role, "scram-sha-256");

	if (verifier == NULL)
		fail(EXIT_ERROR, PQerrorMessage(server.conn), NULL, "could not hash the token");
	hide_statements(server.conn);

	/* The joining server sends its secret as a parameter. */
	execute(
		server.conn,
		"CREATE ROLE %s LOGIN CONNECTION LIMIT 3 PASSWORD %s VALID UNTIL %s IN ROLE " INVITED_ROLE
		"; ALTER ROLE %s SET log_parameter_max_length = 0"
		"; ALTER ROLE %s SET log_parameter_max_length_on_error = 0"
		"; COMMENT ON ROLE %s IS %s",
		role, quote_literal(verifier), quote_literal(invitation->expires), role, role, role,
		quote_literal(invitation->terms));
}

/* With these, the joining server finds out in time that its address is taken. */
static const char *
member_digests(const Cluster *cluster, const Token *token)
{
	Buffer pairs = {0};

	for (const Member *m = cluster->members; m < cluster->members + cluster->n_members; m++)
		append_item(&pairs, ", ",
					format("\"%s\": %d, \"%s\": %d", invitation_digest(token, m->conninfo), m->id,
						   invitation_digest(token, lower_case(m->conninfo)), m->id));
	return contents(&pairs);
}

static void
invite(const Cluster *cluster, bool voter, const Member *replaced)
{
	const Member *self = require_managed_member(cluster);
	Invitation invitation = {.token = {.sponsor = self->address, .database = server.database}};
	X509 *presented = sk_X509_value(parse_certificates(read_file(NODE_FILE)), 1);
	const char *token;

	if (!member_is_up(self))
		fail(EXIT_ERROR, format("Its state is \"%s\".", member_state(self)),
			 "Run this command on another member.", "this member cannot add servers");
	require_quorum(cluster);

	invitation.token.authority = fingerprint_of(presented != NULL ? presented : read_authority());
	random_bytes(invitation.token.id, sizeof(invitation.token.id));
	random_bytes(invitation.token.password, sizeof(invitation.token.password));
	invitation.expires =
		query_value(server.conn, "SELECT date_trunc('second', now()) + $1::interval",
					PARAMETERS(format("%ld seconds", options.expires)));
	invitation.terms =
		format("{\"voter\": %s, \"replaces\": %s, \"members\": {%s}}", json_bool(voter),
			   replaced != NULL ? format("%d", replaced->id) : "null",
			   member_digests(cluster, &invitation.token));

	if (query_value(server.conn, "SELECT 1 " EXPIRED_INVITATIONS, NO_PARAMETERS) != NULL)
		plan_add(drop_expired_step, NULL, "drop the roles of expired invitations");
	plan_add(create_step, &invitation, "create role %s, with which one server can %s until %s",
			 invitation_role(&invitation.token),
			 replaced != NULL ? format("replace member \"%s\"", replaced->name) : "join",
			 invitation.expires);
	plan_run();

	token = encode_token(&invitation.token);
	result_add("token", quote_json(token));
	result_add("expires", quote_json(invitation.expires));
	result_add("role", quote_json(invitation_role(&invitation.token)));
	if (options.json)
		return;
	note(
		"Run \"paxosctl join --restart\" on the new server, and enter this token.  Keep it secret.");
	printf("%s\n", token);
}

void
command_invite(void)
{
	open_cluster_database();
	require_server_files();
	invite(survey_cluster(), !options.no_vote, NULL);
}

void
command_replace(void)
{
	const Cluster *cluster;
	const Member *old;

	open_cluster_database();
	require_server_files();
	cluster = survey_cluster();
	old = find_member(cluster, options.argument);
	if (old->self)
		fail(EXIT_ERROR, NULL, "Run this command on a member that stays.",
			 "member \"%s\" is this server", old->name);
	invite(cluster, old->voter || equal(old->role, "joining"), old);
}
