/*
 * step_role.c
 *	  The privileges with which a transaction's DDL was executed.
 *
 * The other nodes execute a step at the transaction's slot, and PostgreSQL checks its role's privileges again there.  If
 * the role has lost a membership by then, they would all be stuck at a transaction that its origin has committed.  Revoking
 * a membership does not wait for that transaction, so it has to fail instead (writeset/referred.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_auth_members.h"
#include "catalog/pg_authid.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/catcache.h"
#include "utils/inval.h"
#include "utils/syscache.h"

#include "session/wait.h"
#include "writeset/referred.h"
#include "writeset/step_role.h"

struct PaxosStepRole
{
	Oid role;
	bool superuser;
	List *inherited; /* the roles whose privileges it has, if it is no superuser */
	px_slot defined; /* the last DDL that this node had applied */
};

static List *
inherited_by(Oid role)
{
	List *roles = list_make1_oid(role);
	ListCell *lc;

	if (has_privs_of_role(role, ROLE_PG_DATABASE_OWNER))
		roles = lappend_oid(roles, ROLE_PG_DATABASE_OWNER);
	foreach (lc, roles)
	{
		CatCList *grants = SearchSysCacheList1(AUTHMEMMEMROLE, ObjectIdGetDatum(lfirst_oid(lc)));

		for (int i = 0; i < grants->n_members; i++)
		{
			Oid granted = ((Form_pg_auth_members) GETSTRUCT(&grants->members[i]->tuple))->roleid;

			if (has_privs_of_role(role, granted))
				roles = list_append_unique_oid(roles, granted);
		}
		ReleaseSysCacheList(grants);
	}
	return roles;
}

PaxosStepRole *
paxos_step_role(const PaxosDdlOp *op)
{
	Oid role = op->owner != NULL ? get_role_oid(op->owner, true) : InvalidOid;
	PaxosStepRole *result;

	/* A change of roles is sent as its result. */
	if (!OidIsValid(role) || op->kind == PAXOS_DDL_ROLE)
		return NULL;
	result = palloc(sizeof(PaxosStepRole));
	result->role = role;
	result->defined = paxos_define_last_visible();
	result->superuser = superuser_arg(role);
	result->inherited = result->superuser ? NIL : inherited_by(role);
	return result;
}

/* If the transaction changes roles and there has been no other DDL, a loss is taken for its own work. */
bool
paxos_step_role_has_lost(const PaxosStepRole *role, bool changes_roles)
{
	bool lost;
	ListCell *lc;

	if (role == NULL || (changes_roles && paxos_queue_defined() == role->defined))
		return false;
	AcceptInvalidationMessages();
	lost = role->superuser && !superuser_arg(role->role);
	foreach (lc, role->inherited)
		lost |= !has_privs_of_role(role->role, lfirst_oid(lc));
	return lost;
}
