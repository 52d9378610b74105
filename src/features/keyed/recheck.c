/*
 * recheck.c
 *	  Have the privileges for a keyed operation changed since they were checked?
 *
 * PostgreSQL checks privileges once it has the table's lock, and keeps that lock.  A keyed operation releases it before it
 * waits, so a transaction that locks the table can revoke them in between.  The command is then made, and checked, again.
 *
 * The slot cannot decide this, because roles and their memberships can differ between nodes.  So a node that lags sends the
 * command, and learns of the REVOKE before it has the result.  That can hold values which were written after the REVOKE.
 *
 * No state.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"

#include "keyed/recheck.h"
#include "tables/privileges.h"
#include "tables/readable.h"
#include "tables/table.h"

#define TO_WRITE (ACL_INSERT | ACL_UPDATE | ACL_DELETE)

typedef bool (*Test)(const PaxosChecked *checked, Oid relid);

PaxosChecked
paxos_recheck_begin(Oid relid)
{
	Oid role = GetUserId();

	return (PaxosChecked){role, paxos_privileges_digest(relid, role, ACL_SELECT),
						  paxos_privileges_digest(relid, role, TO_WRITE)};
}

static bool
is_like_previous(const PaxosKeyedOp *op)
{
	return op->table_id == op[-1].table_id && op->checked.role == op[-1].checked.role &&
		   op->checked.to_read == op[-1].checked.to_read &&
		   op->checked.to_write == op[-1].checked.to_write;
}

static const PaxosKeyedOp *
find_in(const PaxosKeyedOp *ops, int n, Test test)
{
	for (int i = 0; i < n; i++)
	{
		if (OidIsValid(ops[i].checked.role) && (i == 0 || !is_like_previous(&ops[i])) &&
			test(&ops[i].checked, paxos_table_relid(ops[i].table_id)))
			return &ops[i];
	}
	return NULL;
}

/* The first operation that passes the test, or NULL. */
static const PaxosKeyedOp *
find(const PaxosCommand *command, Test test)
{
	const PaxosTxn *txn = &command->u.txn;
	const PaxosKeyedList *lists[] = {&txn->comparisons, &txn->then_ops, &txn->else_ops};
	const PaxosKeyedOp *op = NULL;

	AcceptInvalidationMessages();
	if (command->kind == PAXOS_COMMAND_KEYED)
		return find_in(&command->u.keyed, 1, test);
	if (command->kind == PAXOS_COMMAND_LIST)
		return find_in(command->u.list.ops, command->u.list.n, test);
	for (int i = 0; command->kind == PAXOS_COMMAND_TXN && i < lengthof(lists) && op == NULL; i++)
		op = find_in(lists[i]->ops, lists[i]->n, test);
	return op;
}

/* If the table is gone, the slot will say so. */
static bool
has_changed(const PaxosChecked *checked, Oid relid)
{
	uint64 to_read = paxos_privileges_digest(relid, checked->role, ACL_SELECT);

	return to_read != 0 &&
		   (to_read != checked->to_read ||
			paxos_privileges_digest(relid, checked->role, TO_WRITE) != checked->to_write);
}

char *
paxos_recheck(const PaxosCommand *command)
{
	const PaxosKeyedOp *op = find(command, has_changed);

	return op != NULL ? get_rel_name(paxos_table_relid(op->table_id)) : NULL;
}

static bool
has_become_unreadable(const PaxosChecked *checked, Oid relid)
{
	return paxos_privileges_digest(relid, checked->role, ACL_SELECT) != checked->to_read &&
		   !superuser_arg(checked->role) && !paxos_role_reads_table(relid, checked->role);
}

bool
paxos_recheck_hides_result(const PaxosCommand *command)
{
	return find(command, has_become_unreadable) != NULL;
}
