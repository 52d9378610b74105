/*
 * finish.c
 *	  COMMIT PREPARED and ROLLBACK PREPARED, on any node.
 *
 * The session checks privileges on its own copy of paxos.prepared, and names the slot of the entry that it has checked.
 * It holds no lock while it waits, so nothing aborts it.
 *
 * PostgreSQL's own prepared transactions come first.  One of them can be what keeps this node from applying the log.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"

#include "base/error.h"
#include "base/require.h"
#include "ddl/origin/propagate.h"
#include "prepared/finish.h"
#include "prepared/list.h"
#include "prepared/table.h"
#include "replicated/pins.h"
#include "session/wait.h"

static void
do_nothing(void)
{
}

PaxosCommandResult
paxos_prepared_send(const PaxosCommand *command)
{
	PaxosCommandResult result;
	px_slot decided_at;
	Size len;
	char *bytes = paxos_command_encode(command, &len);

	bytes = paxos_submit_set(bytes, len, false, do_nothing, &len, &decided_at);
	if (bytes == NULL || !paxos_result_decode(bytes, len, &result))
		ereport(ERROR, (errcode(ERRCODE_T_R_STATEMENT_COMPLETION_UNKNOWN),
						errmsg("outcome of the transaction is unknown")));
	return result;
}

static bool
may_finish(Oid owner)
{
	return superuser() || owner == GetUserId();
}

static void
require_right_to_finish(Oid owner)
{
	if (!may_finish(owner))
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("permission denied to finish prepared transaction"),
						errhint("Must be superuser or the user that prepared the transaction.")));
}

static void
refuse_if_elsewhere(const char *gid)
{
	ListCell *lc;

	foreach (lc, paxos_prepared_elsewhere())
	{
		const PaxosPreparedXact *xact = lfirst(lc);

		if (strcmp(xact->gid, gid) != 0)
			continue;
		require_right_to_finish(xact->owner);
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg("prepared transaction belongs to another database"),
			 errhint("Connect to the database where the transaction was prepared to finish it.")));
	}
}

bool
paxos_prepared_finish_entry(const PaxosPrepared *entry, bool commits, uint64 after)
{
	PaxosCommand command = {.kind = PAXOS_COMMAND_FINISH,
							.after = after,
							.u.finish = {entry->as.gid, entry->slot, commits, entry->has_ddl}};
	PaxosCommandResult result;

	if (commits && entry->has_ddl)
		paxos_ddl_note_roles(); /* they can be among it */
	result = paxos_prepared_send(&command);
	if (result.failed && result.sqlstate == ERRCODE_UNDEFINED_OBJECT)
		return false;
	if (result.failed)
		paxos_result_raise(&result);
	return true;
}

bool
paxos_prepared_finish(const char *gid, bool commits, bool top_level)
{
	const PaxosPrepared *entry;
	px_slot tried = 0;

	PreventInTransactionBlock(top_level, commits ? "COMMIT PREPARED" : "ROLLBACK PREPARED");
	if (paxos_gid_is_hidden(gid) || paxos_is_prepared_locally(gid) || !paxos_prepared_possible())
		return false;
	entry = paxos_prepared_find(gid);
	if (entry != NULL && may_finish(paxos_prepared_owner(&entry->as)))
	{
		if (paxos_prepared_finish_entry(entry, commits, 0))
			return true;
		tried = entry->slot;
	}

	/* Any other answer needs a copy that is up to date. */
	paxos_prepared_catch_up();
	entry = paxos_prepared_find(gid);
	if (entry == NULL)
	{
		refuse_if_elsewhere(gid);
		return false;
	}
	if (entry->slot == tried)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("prepared transaction \"%s\" could not be applied", gid),
						errhint("The server log has the error.")));
	require_right_to_finish(paxos_prepared_owner(&entry->as));
	return paxos_prepared_finish_entry(entry, commits, 0);
}
