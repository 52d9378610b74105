/*
 * alter.c
 *	  ALTER SEQUENCE of a sequence that every node has, as it goes to all of them.
 *
 * State: the sequences whose lock the transaction has given up.
 */
#include "postgres.h"

#include "commands/defrem.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/proc.h"
#include "utils/memutils.h"
#include "utils/resowner.h"

#include "base/compat.h"
#include "ddl/deparse/object.h"
#include "sequences/alter.h"
#include "sequences/catalog.h"
#include "sequences/deparse.h"
#include "tables/owned_sequences.h"
#include "tables/table.h"

/* OIDs in TopTransactionContext, if 'unlocked_in' is the current transaction. */
static List *unlocked = NIL;
static LocalTransactionId unlocked_in = InvalidLocalTransactionId;

void
paxos_deparse_sequence_change(StringInfo out, const AlterSeqStmt *stmt, const ObjectAddress *object)
{
	bool owned_by = paxos_owned_by(stmt->options) != NIL;
	ListCell *lc;

	if (!owned_by || list_length(stmt->options) > 1)
		appendStringInfoString(out, paxos_object_definition(object));
	foreach (lc, stmt->options)
	{
		DefElem *e = lfirst_node(DefElem, lc);

		if (strcmp(e->defname, "restart") == 0)
			appendStringInfo(out, "; ALTER SEQUENCE %s RESTART WITH " INT64_FORMAT,
							 paxos_qualified_name(object->objectId),
							 e->arg != NULL ? defGetInt64(e)
											: paxos_sequence_options(object->objectId).seqstart);
	}
	if (owned_by)
		appendStringInfo(out, "%s%s", out->len > 0 ? "; " : "",
						 paxos_deparse_owned_by(object->objectId));
}

static bool
is_locked(Oid sequence)
{
	LOCKTAG tag;

	SET_LOCKTAG_RELATION(tag, MyDatabaseId, sequence);
	return PaxosLockHeldByMe(&tag, RowExclusiveLock);
}

/*
 * The lock belongs to the top-level transaction, not to the trial.  PostgreSQL takes it only once in a
 * transaction, even after a rollback to a savepoint, so we remember that it was there.
 */
void
paxos_sequence_unlock(const ObjectAddress *object)
{
	ResourceOwner owner = CurrentResourceOwner;
	MemoryContext old;

	if (!is_locked(object->objectId))
		return;
	if (unlocked_in != PaxosMyTransaction())
		unlocked = NIL;
	unlocked_in = PaxosMyTransaction();
	old = MemoryContextSwitchTo(TopTransactionContext);
	unlocked = lappend_oid(unlocked, object->objectId);
	MemoryContextSwitchTo(old);

	CurrentResourceOwner = TopTransactionResourceOwner;
	UnlockRelationOid(object->objectId, RowExclusiveLock);
	CurrentResourceOwner = owner;
}

bool
paxos_sequence_was_opened(Oid sequence)
{
	return is_locked(sequence) ||
		   (unlocked_in == PaxosMyTransaction() && list_member_oid(unlocked, sequence));
}
