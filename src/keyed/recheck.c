/*
 * recheck.c
 *	  Have the privileges for a keyed operation changed since they were checked?
 *
 * PostgreSQL checks privileges once it has the table's lock, and keeps that lock.  A keyed operation releases it before it
 * waits, so a transaction that locks the table can revoke them in between.  The command is then made, and checked, again.
 *
 * The slot cannot decide this, because roles and their memberships can differ between nodes.
 *
 * No state.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"

#include "keyed/recheck.h"
#include "tables/privileges.h"
#include "tables/table.h"

PaxosChecked
paxos_recheck_begin(Oid relid)
{
	return (PaxosChecked){GetUserId(), paxos_privileges_digest(relid, GetUserId())};
}

/* If a table is gone, the slot will say so. */
static char *
changed_in(const PaxosKeyedOp *ops, int n)
{
	for (int i = 0; i < n; i++)
	{
		const PaxosChecked *checked = &ops[i].checked;
		Oid relid;
		uint64 now;

		if (!OidIsValid(checked->role) || (i > 0 && ops[i].table_id == ops[i - 1].table_id &&
										   checked->role == ops[i - 1].checked.role &&
										   checked->digest == ops[i - 1].checked.digest))
			continue;
		relid = paxos_table_relid(ops[i].table_id);
		now = paxos_privileges_digest(relid, checked->role);
		if (now != 0 && now != checked->digest)
			return get_rel_name(relid);
	}
	return NULL;
}

char *
paxos_recheck(const PaxosCommand *command)
{
	const PaxosTxn *txn = &command->u.txn;
	const PaxosKeyedList *lists[] = {&txn->guards, &txn->then_ops, &txn->else_ops};
	char *table = NULL;

	AcceptInvalidationMessages();
	if (command->kind == PAXOS_COMMAND_KEYED)
		return changed_in(&command->u.keyed, 1);
	if (command->kind == PAXOS_COMMAND_LIST)
		return changed_in(command->u.list.ops, command->u.list.n);
	for (int i = 0; command->kind == PAXOS_COMMAND_TXN && i < lengthof(lists) && table == NULL; i++)
		table = changed_in(lists[i]->ops, lists[i]->n);
	return table;
}
