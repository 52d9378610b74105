/*
 * renew.c
 *	  paxosctl renew: gives this server a new key and certificate.
 *
 * It needs no other member and no quorum, so it also works after all certificates have expired.  Open
 * connections stay open.  The server uses the new file after a reload, and libpq reads it for each
 * new connection.
 */
#include "certificate.h"
#include "cluster.h"
#include "commands.h"
#include "files.h"
#include "plan.h"
#include "report.h"
#include "restart.h"
#include "server.h"

static void
issue_step(const void *argument)
{
	const Member *self = argument;

	issue_node_certificate(self->address.host);
}

static void
reload_step(const void *argument)
{
	const Member *self = argument;

	reload_and_verify(self->address);
}

void
command_renew(void)
{
	const Member *self;
	const char *expires;

	open_cluster_database();
	require_server_files();
	self = require_managed_member(read_cluster());

	plan_add(issue_step, self, "create a key and a certificate for %s in %s/" NODE_FILE,
			 self->address.host, server.data_directory);
	plan_add(reload_step, self, "reload the configuration, and check that the server presents it");
	plan_run();

	expires = expiry_date(read_certificate(NODE_FILE));
	result_add("expires", quote_json(expires));
	note("The certificate of member \"%s\" is valid until %s.", self->name, expires);
}
