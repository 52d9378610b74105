/*
 * transaction.c
 *	  Definitions inside transactions, where they are issued (architecture.md § 6).
 *
 * A statement of its own is sent, and carried out on every node at its slot (ddl/origin/retry.c).  A
 * part of a transaction cannot wait for a slot: what follows it needs the table now, and COMMIT
 * decides about all of it at once.  So it is carried out here, in the user's own transaction, from
 * the text and by the function that will carry it out on every other node, and is kept as a step
 * of the transaction's write set.  COMMIT proposes the set as ever; ROLLBACK, savepoints and errors
 * undo here what they undo in PostgreSQL, and cut the steps off.
 *
 * Owns: that way of a definition.  Not its business: trying it and writing it down, which has
 * happened before and is the same for both ways (ddl/origin/table.c and all that define something); what a
 * set does at its slot (apply/execute_set.c); the numbers of what is new (tables/number.c).
 *
 * Its tables are held first (replicated/held.c): nobody else changes them, on any node, before the
 * transaction ends.
 *
 * Four rules keep nodes equal:
 *	- The rows changed so far become a step of their own before the definition is carried out, as
 *	  they are now and by the keys and columns of now.  UPDATE fills a column, SET NOT NULL looks
 *	  at it: without it the other nodes look at the old rows, and stop.
 *	- What the definition refers to is locked.  PostgreSQL locks a table's own type or function
 *	  only since its minor releases of 2026, and a DROP decided elsewhere would be applied here
 *	  without a word to us.  That lock makes the learner end this transaction.
 *	- Not every change needs that lock: GRANT and CREATE INDEX do not.  So before the set is proposed,
 *	  what its definitions refer to is looked at once more.
 *	- What is decided between the commit's proposal and its slot is a matter of the window, where
 *	  definitions have a key in common (replicated/window.c).
 *
 * At the slot:
 * - DDL in the format of version 2 also changes the DDL key, but only if the key is already in the window.  In that
 *   case a command of version 3 has put it there, so every node that applies slots is able to record it.  A set
 *   with steps that does not find the key is *too old*.  It adds the key, and is proposed again.
 * - Objects that the set creates get their ids from its slot, after the verdict and on all nodes.  Its keys are
 *   computed from the provisional ids with which it was sent.
 * - The learner cannot foresee a wait for a catalog row.  If one times out, it tries again, and the notifier aborts
 *   the local transaction for which it then waits, unless that belongs to another database.
 *
 * State: the set's, and whether the statement at hand is part of a transaction, which ddl/origin/retry.c
 * finds out.  A crash takes the transaction along.
 */
#include "postgres.h"

#include "access/xact.h"
#include "storage/lmgr.h"
#include "utils/guc.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"

#include "base/error.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "command/command.h"
#include "command/ddl_option.h"
#include "ddl/apply/definition.h"
#include "ddl/apply/drop_events.h"
#include "ddl/apply/foreign_key.h"
#include "ddl/bindings/binding.h"
#include "ddl/bindings/rebuilt_calls.h"
#include "ddl/bindings/resolution.h"
#include "ddl/catalog/name_parts.h"
#include "ddl/catalog/row_type.h"
#include "ddl/origin/events.h"
#include "ddl/origin/heavy.h"
#include "ddl/origin/referred.h"
#include "ddl/origin/transaction.h"
#include "leases/session_row.h"
#include "privileges/issuer_rights.h"
#include "privileges/step_role.h"
#include "replicated/watermark.h"
#include "session/wait.h"
#include "table_locks/ddl_locks.h"
#include "table_locks/hold_tables.h"
#include "tables/fixed_rows.h"
#include "tables/number.h"
#include "tables/object.h"
#include "tables/table.h"
#include "writeset/assemble.h"
#include "writeset/capture.h"
#include "writeset/propose.h"

bool paxos_ddl_in_transaction = false;
bool paxos_ddl_computes_rows = false;

bool
paxos_ddl_needs_own(const PaxosDdlOp *op)
{
	const PaxosCapture *set = paxos_capture_current();

	/* An extension that it has dropped or moved still uses its schema, and other extensions, elsewhere. */
	if ((op->kind == PAXOS_DDL_DROP_OBJECT || op->kind == PAXOS_DDL_EXTENSION) &&
		paxos_number_is_open(paxos_table_altered(PAXOS_EXTENSIONS_CHANGED_IN)))
		return true;
	for (int i = 0; i < op->n_tables; i++)
	{
		if (paxos_number_is_open(op->table_ids[i]) ||
			paxos_number_is_open(paxos_table_altered(op->table_ids[i])))
			return true;
		for (int j = 0; set != NULL && j < set->n_held; j++)
		{
			if (set->held[j].table_id == op->table_ids[i])
				return true;
		}
	}
	for (int i = 0; i < op->n_objects; i++)
	{
		if (paxos_number_is_open(op->object_ids[i]) || paxos_number_is_open(op->objects_altered[i]))
			return true;
	}
	return false;
}

/*
 * The step would wait for them after all checks.  It has its own way to lock paxos.session (leases/session_row.c).  The rebuild
 * of an index needs no sequences.
 */
static void
lock_relations(const PaxosDdlOp *op)
{
	ListCell *lc;

	foreach (lc, paxos_ddl_locks(op))
	{
		const PaxosDdlLock *lock = lfirst(lc);

		if (paxos_table_id(lock->relid) != PAXOS_SESSION_TABLE_ID &&
			(get_rel_relkind(lock->relid) != RELKIND_SEQUENCE ||
			 paxos_ddl_option(op, PAXOS_OPTION_REBUILD) == NULL))
			LockRelationOid(lock->relid, lock->mode);
	}
}

/* Locks what it refers to; is that as it was when the statement was tried? */
static bool
lock_objects(const PaxosDdlOp *op)
{
	for (int i = 0; i < op->n_objects; i++)
	{
		ObjectAddress object;
		int64 altered;

		if (!paxos_object_of_id(op->object_ids[i], &object, &altered))
			return false;
		LockDatabaseObject(object.classId, object.objectId, 0, AccessShareLock);
		if (!paxos_object_of_id(op->object_ids[i], &object, &altered) ||
			altered != op->objects_altered[i])
			return false;
	}
	for (int i = 0; op->altered != NULL && i < op->n_tables; i++)
	{
		if (!OidIsValid(paxos_table_relid(op->table_ids[i])) ||
			paxos_table_altered(op->table_ids[i]) != op->altered[i])
			return false;
	}
	return paxos_fkey_parents_unaltered(op) && paxos_row_types_unaltered(op, PX_OPEN_SLOT);
}

/* A copy in the current memory context. */
static PaxosDdlOp
copy_of(const PaxosDdlOp *op, Size *len)
{
	PaxosCommand command = {PAXOS_COMMAND_DDL};
	char *bytes;

	command.u.ddl = *op;
	bytes = paxos_command_encode(&command, len);
	if (!paxos_command_decode(bytes, *len, &command))
		elog(ERROR, "a definition cannot be read again");
	pfree(bytes);
	return command.u.ddl;
}

static void
add_steps(PaxosCapture *set, const PaxosDdlOp *op, const List *rebuilt)
{
	PaxosSetStep step = {0};
	PaxosDdlOp *name_parts;
	PaxosStepRole *role;
	PaxosCaptureStep *added;
	char *calls;
	int64 last_change;
	MemoryContext old;
	Size bytes;

	if (paxos_writeset_rows_so_far(set, NIL, &step.rows, &bytes))
		paxos_capture_add_step(&step, bytes);
	memset(&step, 0, sizeof(step));
	step.defines = true;
	old = MemoryContextSwitchTo(set->cxt);
	step.ddl = copy_of(op, &bytes);
	name_parts = paxos_name_parts(op);
	role = paxos_step_role(op);
	calls = rebuilt != NIL ? paxos_rebuilt_calls(rebuilt) : NULL;
	MemoryContextSwitchTo(old);
	paxos_capture_add_step(&step, bytes);
	added = &set->steps[set->n_steps - 1];
	added->name_parts = name_parts;
	added->role = role;
	added->rebuilt_calls = calls;
	last_change = paxos_step_last_change(added);
	name_parts->unseen = Max(last_change + 1, PaxosTableId(paxos_applied_here() + 1, 0));

	/* The names must be looked up in catalogs that are no older than what has just been noted. */
	AcceptInvalidationMessages();
}

/* With the learner's powers and settings.  The dispatcher stands aside, as for the learner. */
static void
carry_out(const PaxosDdlOp *op, int place)
{
	PaxosReplicated none = {0};
	CommandTag outer = paxos_ddl_subcommand_of;
	bool nested = paxos_begin_trying();

	PG_TRY();
	{
		PaxosPowers before = paxos_take_powers();

		(void) set_config_option("client_min_messages", "error", PGC_USERSET, PGC_S_SESSION,
								 GUC_ACTION_SAVE, true, ERROR, false);
		for (int i = 0; i < op->n_tables; i++)
			paxos_fixed_rows_forget_keys(paxos_table_relid(op->table_ids[i]));
		paxos_ddl_subcommand_of = paxos_events_begin_step();
		paxos_ddl_apply(op, PAXOS_OPEN_SLOT, (uint32) place, &none, paxos_shared->node_id);
		paxos_give_back(before);
	}
	PG_FINALLY();
	{
		paxos_ddl_subcommand_of = outer;
		paxos_end_trying(nested);
	}
	PG_END_TRY();
	CommandCounterIncrement();
}

static void
note_superusers(PaxosCapture *set)
{
	MemoryContext old = MemoryContextSwitchTo(set->cxt);

	paxos_step_role_add_superusers(set->steps[set->n_steps - 1].role,
								   paxos_binding_take_member_owners());
	MemoryContextSwitchTo(old);
}

/* Heavy DDL also holds the partners that it locks.  Otherwise their writers on other nodes would abort every attempt. */
static bool
hold_tables(const PaxosDdlOp *op, px_usec *waited_us)
{
	List *partners = paxos_ddl_exclusive_partners(op);
	PaxosDdlOp wider = *op;
	ListCell *lc;

	if (partners == NIL || !paxos_ddl_is_heavy(op))
		return paxos_hold_tables(op, waited_us);
	wider.table_ids = palloc_array(int64, op->n_tables + list_length(partners));
	memcpy(wider.table_ids, op->table_ids, sizeof(int64) * op->n_tables);
	foreach (lc, partners)
	{
		int64 id = paxos_table_id(lfirst_oid(lc));

		if (id != 0)
			wider.table_ids[wider.n_tables++] = id;
	}
	return paxos_hold_tables(&wider, waited_us);
}

bool
paxos_ddl_define(const PaxosDdlOp *op, px_usec *waited_us)
{
	PaxosCapture *set = paxos_capture_defines();
	List *rights = paxos_issuer_rights(op);
	List *rebuilt;
	PaxosSessionDdl sessions;
	px_usec began;

	if (paxos_ddl_computes_rows)
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_IN_USE),
			 errmsg("cannot run DDL while the rows of a consensus table are computed or checked")));
	if (!hold_tables(op, waited_us))
		return false;
	lock_relations(op);
	sessions = paxos_session_ddl_begin(op);
	if (!lock_objects(op) || paxos_issuer_has_lost(rights))
		return false;
	paxos_define_check_types(set);
	rebuilt = paxos_rebuilt_definitions(op);
	add_steps(set, op, rebuilt);
	if (paxos_rebuilt_beside_overloads(rebuilt))
		paxos_define_depends_on_all(paxos_define_last_visible());
	if (paxos_ddl_is_heavy(op))
		paxos_writeset_is_heavy();
	began = paxos_now_us();
	carry_out(op, set->n_steps - 1);
	set->steps[set->n_steps - 1].command =
		GetCurrentCommandId(false); /* it can have rewritten rows */
	paxos_rebuilt_check(op, rebuilt);
	note_superusers(set);
	if (paxos_ddl_was_heavy(op, paxos_now_us() - began))
		paxos_writeset_is_heavy();
	for (int i = 0; i < op->n_tables; i++)
		paxos_capture_defined(op->table_ids[i]);
	paxos_session_ddl_end(&sessions, op);
	return true;
}
