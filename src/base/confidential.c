/*
 * confidential.c
 *	  Error messages that not every role may see.
 *
 * Every role may ask why a node is stuck, but the error is that of another role's command, and its message can
 * contain values.  The error of a connection between nodes names addresses and roles.  Such texts are for members
 * of pg_read_all_stats, which see the queries of other roles, too.  Other nodes get them for their view paxos.cluster.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "miscadmin.h"
#include "utils/acl.h"

#include "base/confidential.h"
#include "base/own_objects.h"

static const char *
text_for(Oid role, const char *text)
{
	if (IsTransactionState() && (has_privs_of_role(role, ROLE_PG_READ_ALL_STATS) ||
								 has_privs_of_role(role, get_role_oid(PAXOS_PEER_ROLE, true))))
		return text;
	return "the reason is shown to members of pg_read_all_stats only";
}

const char *
paxos_confidential(const char *text)
{
	return text_for(GetUserId(), text);
}

const char *
paxos_confidential_substitute(void)
{
	return text_for(GetUserId(), NULL);
}

const char *
paxos_confidential_message(const char *text)
{
	return text_for(GetOuterUserId(), paxos_confidential(text));
}
