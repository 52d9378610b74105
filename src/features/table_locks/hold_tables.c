/*
 * hold_tables.c
 *	  Before a transaction changes the definition of a table, it keeps the other nodes away from it
 *	  (replicated/held.c).
 *
 * No state.
 */
#include "postgres.h"

#include "base/error.h"
#include "base/require.h"
#include "command/command.h"
#include "replicated/held.h"
#include "replicated/window.h"
#include "table_locks/hold_tables.h"
#include "table_locks/proxy_link.h"
#include "table_locks/table_lock.h"
#include "tables/number.h"
#include "tables/table.h"
#include "writeset/capture.h"
#include "writeset/sent.h"

/* Those of its tables that others know, and that the transaction does not hold yet. */
static PaxosWriteSet
tables_to_hold(const PaxosCapture *set, const PaxosDdlOp *op)
{
	PaxosWriteSet body = {0};
	uint64 *keys = palloc(sizeof(uint64) * (2 * op->n_tables + 1));

	body.tables = palloc(sizeof(PaxosSetTable) * Max(op->n_tables, 1));
	if (paxos_window_keys_of_ddl(op, keys) == keys)
		return body; /* keeps nobody away */
	for (int i = 0; i < op->n_tables; i++)
	{
		int64 id = op->table_ids[i];
		bool known = paxos_number_is_open(id);

		/* All locks of the cluster need it; see leases/session_row.c. */
		if (id == PAXOS_SESSION_TABLE_ID)
			continue;

		for (int j = 0; j < set->n_held && !known; j++)
			known = set->held[j].table_id == id;
		for (int j = 0; j < body.n_tables && !known; j++)
			known = body.tables[j].table_id == id;
		if (!known)
			body.tables[body.n_tables++] = (PaxosSetTable){id, PAXOS_TABLE_HELD};
	}
	return body;
}

bool
paxos_hold_tables(const PaxosDdlOp *op, px_usec *waited_us)
{
	PaxosCapture *set = paxos_capture_defines();
	PaxosWriteSet body = tables_to_hold(set, op);
	PaxosCommand command = {PAXOS_COMMAND_DDL};
	bool by_lock;

	if (body.n_tables == 0)
		return true;

	/* Locks on all nodes keep the others away already, and make them wait instead of fail. */
	by_lock = paxos_locks_tables_everywhere() && !paxos_link_refused();
	if (by_lock || paxos_writeset_send_held(&body))
	{
		for (int i = 0; i < body.n_tables; i++)
			paxos_capture_holds(body.tables[i].table_id, by_lock);
		return true;
	}
	command.u.ddl = *op;
	if (set->n_held > 0 || set->n_changes > 0 || set->n_steps > 0)
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("could not obtain lock on the table: a transaction on another "
							   "node is running DDL on it"),
						errhint("The transaction might succeed if retried.")));
	if (!paxos_held_wait(&command, waited_us))
		ereport(ERROR, (errcode(ERRCODE_LOCK_NOT_AVAILABLE),
						errmsg("canceling statement due to lock timeout")));
	return false;
}
