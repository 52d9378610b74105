/*
 * requester.c
 *	  Which role of this node stands for a role of another node.
 *
 * A superuser of any node is trusted on all of them.  Any other role is the same user on two nodes only if both have it as a
 * replicated role with the same id.  An equal name is not enough: a local role can be anybody's.
 *
 * This node may not have applied a GRANT or REVOKE that the requester's node has.  Waiting for the log each time would fail
 * on a node that is held up, where sessions most need to be seen and ended.  So it waits only if the role's memberships differ.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_authid.h"
#include "common/hashfn.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/inval.h"

#include "activity/requester.h"
#include "base/clusters.h"
#include "base/error.h"
#include "base/shmem.h"
#include "roles/deparse.h"
#include "roles/replicated.h"
#include "session/wait.h"

/* Less than the requester waits for an answer. */
#define CATCH_UP_US UINT64CONST(500000)

/* Of the names of all roles whose privileges it has. */
static int64
digest_of_memberships(Oid role)
{
	Relation rel = table_open(AuthIdRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(rel, InvalidOid, false, NULL, 0, NULL);
	uint64 digest = 0;
	HeapTuple tuple;

	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_authid form = (Form_pg_authid) GETSTRUCT(tuple);
		const char *name = NameStr(form->rolname);

		if (has_privs_of_role(role, form->oid))
			digest += hash_bytes_extended((const unsigned char *) name, (int) strlen(name), 0);
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return (int64) digest;
}

PaxosRequester
paxos_requester_describe(void)
{
	PaxosRequester requester = {.applied = paxos_applied_here()};
	const PaxosReplicatedRole *replicated;

	AcceptInvalidationMessages();
	requester.is_superuser = superuser();
	replicated = paxos_replicated_role(GetUserNameFromId(GetUserId(), false), NULL);
	if (!requester.is_superuser && replicated != NULL)
	{
		requester.name = NameStr(replicated->name);
		requester.id = replicated->id;
		requester.memberships = digest_of_memberships(GetUserId());
	}
	return requester;
}

/* The table also lists a name that a reserved role has here, such as the bootstrap superuser. */
static Oid
find_replicated(const PaxosRequester *requester)
{
	const PaxosReplicatedRole *replicated = paxos_replicated_role(requester->name, NULL);

	if (replicated == NULL || replicated->id != requester->id)
		return InvalidOid;
	return paxos_role_of_shared_name(requester->name);
}

Oid
paxos_requester_role(const PaxosRequester *requester)
{
	Oid role;

	if (requester->is_superuser)
		return BOOTSTRAP_SUPERUSERID;
	if (requester->name == NULL)
		return InvalidOid;
	role = find_replicated(requester);
	if (OidIsValid(role) && digest_of_memberships(role) == requester->memberships)
		return role;
	if (!paxos_applied_in_time(requester->applied, paxos_now_us() + CATCH_UP_US))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("the node lags, and may have outdated privileges for role \"%s\"",
							   requester->name)));
	AcceptInvalidationMessages();
	role = find_replicated(requester);

	/* A further database knows only names (roles/replicated.c), so the role may be a local one that can do more. */
	if (OidIsValid(role) && PaxosIsFurther(paxos_cluster) &&
		digest_of_memberships(role) != requester->memberships)
		return InvalidOid;
	return role;
}
