/*
 * joining.c
 *	  The clients of a container that has not finished joining its cluster.
 *
 * Its server has to accept the other nodes, but its database has only what the initialization scripts have made, and may lack
 * the client's role.  Clients are refused as by a server that is starting, so that they try the next host of their list.
 *
 * "paxosctl run" sets paxosctl.stage for that time (bin/paxosctl/container/stage.h).  Unix-domain sockets stay open
 * for the administrator.
 *
 * No state.
 */
#include "postgres.h"

#include "utils/guc.h"

#include "drain/joining.h"
#include "net/connection.h"

void
paxos_refuse_until_joined(const Port *port, int status)
{
	const char *stage = GetConfigOption("paxosctl.stage", true, false);

	if (stage == NULL || stage[0] == '\0' || status == STATUS_EOF ||
		port->raddr.addr.ss_family == AF_UNIX || strcmp(port->user_name, "paxos_node") == 0 ||
		strcmp(paxos_client_application(), "paxosctl") == 0)
		return;
	ereport(FATAL, (errcode(ERRCODE_CANNOT_CONNECT_NOW),
					errmsg("this node has not finished joining its cluster"),
					errhint("Connect to another node.")));
}
