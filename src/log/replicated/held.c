/*
 * held.c
 *	  Tables that a transaction on one node keeps the others away from, because it changes their
 *	  definition (protocol.md § 6.1).
 *
 * ALTER TABLE in a transaction keeps its lock until COMMIT, and the learner of its node ends whoever
 * is in its way.  A table that others change 20 times a second could so never be altered in a
 * transaction.  On one server the lock would keep them waiting.  Here the transaction says in the
 * log, before it takes the lock, that it *holds* the table.  From that slot on, on every node:
 *
 *	- commands about it (keyed operations, definitions, verifications) have no effect, and their
 *	  sessions, which hold no lock, send them again when it is free;
 *	- write sets of other nodes that change it are lost.  Those of the holder's own node are not:
 *	  they have the table locked, and the holder waits for them as in PostgreSQL;
 *	- another transaction that wants to hold it waits if it has done nothing yet, and else is told
 *	  to try again: there is no circle of waiting between nodes.
 *
 * So nothing that comes to its slot needs the lock, and nobody ends the holder.
 *
 * Owns: what is refused, and who waits how.  That a table is held is said by a part of the
 * transaction's write set (replicated/parts.c), and lasts as long as the set is alive; but no longer than
 * HELD_US without a word of the holder's node.  That is replicated state and log time: every node
 * refuses the same.  The word comes from the learner of that node, as long as the session is there.
 * Who waits sends again at least every second, so that log time goes on.
 *
 * A crash of the holder's node: it lives again, and its former sets are dead; or it is silent.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "storage/latch.h"
#include "storage/lwlock.h"
#include "storage/proc.h"

#include "base/compat.h"
#include "base/shmem.h"
#include "command/command.h"
#include "replicated/held.h"
#include "replicated/parts.h"
#include "replicated/pins.h"
#include "replicated/watermark.h"
#include "session/doomed.h"
#include "session/send_parts.h"
#include "session/wait_state.h"

/* The learner's word; HELD_US in replicated/parts.c is a few of them. */
#define KEEP_US UINT64CONST(10000000)

/* Who waits looks so often, and sends again after a while in any case. */
#define LOOK_MS 10
#define SEND_AGAIN_US UINT64CONST(1000000)

/* ------------------------------------------------------------------
 * Which tables a command is about
 * ------------------------------------------------------------------
 */

typedef bool (*IsHeld)(const void *arg, int64 table_id);

static bool
any_of_list(const PaxosKeyedList *list, IsHeld is_held, const void *arg)
{
	for (int i = 0; i < list->n; i++)
	{
		if (is_held(arg, list->ops[i].table_id))
			return true;
	}
	return false;
}

static bool
any(const PaxosCommand *command, IsHeld is_held, const void *arg)
{
	switch (command->kind)
	{
		case PAXOS_COMMAND_KEYED:
			return is_held(arg, command->u.keyed.table_id);
		case PAXOS_COMMAND_VERIFY:
			return is_held(arg, command->u.verify.table_id);
		case PAXOS_COMMAND_LIST:
			return any_of_list(&command->u.list, is_held, arg);
		case PAXOS_COMMAND_TXN:
			return any_of_list(&command->u.txn.comparisons, is_held, arg) ||
				   any_of_list(&command->u.txn.then_ops, is_held, arg) ||
				   any_of_list(&command->u.txn.else_ops, is_held, arg);
		case PAXOS_COMMAND_DDL:
			for (int i = 0; i < command->u.ddl.n_tables; i++)
			{
				if (is_held(arg, command->u.ddl.table_ids[i]))
					return true;
			}
			return false;
		case PAXOS_COMMAND_SET:
		case PAXOS_COMMAND_ANALYZE:
		case PAXOS_COMMAND_MISSED:
		case PAXOS_COMMAND_PREPARE:
		case PAXOS_COMMAND_FINISH:
		case PAXOS_COMMAND_SERVER:
		case PAXOS_COMMAND_PART:
			break;
	}
	return false;
}

/* ------------------------------------------------------------------
 * At the slot
 * ------------------------------------------------------------------
 */

static bool
held_by_anybody(const void *arg, int64 table_id)
{
	PaxosHolder holder;

	return paxos_part_holder((const PaxosReplicated *) arg, table_id, &holder);
}

bool
paxos_held_meets(const PaxosReplicated *r, const PaxosCommand *command)
{
	return paxos_part_any_held() && any(command, held_by_anybody, r);
}

bool
paxos_held_loses(const PaxosReplicated *r, px_node origin, const PaxosWriteSet *set)
{
	if (!paxos_part_any_held())
		return false;
	for (int i = 0; i < set->n_tables; i++)
	{
		if ((set->tables[i].hold & ~PAXOS_TABLE_ONLY_READ) != 0 &&
			paxos_part_loses(r, origin, set->tables[i].table_id))
			return true;
	}
	for (int i = 0; i < set->n_steps; i++)
	{
		const PaxosDdlOp *op = &set->steps[i].ddl;

		if (paxos_held_loses(r, origin, &set->steps[i].rows))
			return true;
		for (int j = 0; j < op->n_tables; j++)
		{
			if (paxos_part_loses(r, origin, op->table_ids[j]))
				return true;
		}
	}
	return false;
}

/* ------------------------------------------------------------------
 * The learner beside that
 * ------------------------------------------------------------------
 */

void
paxos_held_publish(const PaxosReplicated *r)
{
	if (paxos_part_any_held() || paxos_shared->n_held != 0)
		paxos_shared->n_held = paxos_part_held(r, paxos_shared->held, PAXOS_MAX_HELD);
}

bool
paxos_held_look(const PaxosReplicated *r)
{
	static px_usec said_at = 0;
	px_usec now = paxos_now_us();
	PaxosOwnSet own;
	int at = 0;
	bool there = false;

	while (paxos_part_next_own(r, &at, &own))
	{
		bool lives = paxos_doomed_has_sent(own.set);

		/* Other sets with parts have other ways to be given up (convert/become.c). */
		if (!lives && !own.holds)
			continue;
		there = true;
		if (!lives)
			paxos_part_give_up(own.set);
		else if (now >= said_at + KEEP_US)
			paxos_part_keep(own.set);
	}
	if (there && now >= said_at + KEEP_US)
		said_at = now;
	return there;
}

/* ------------------------------------------------------------------
 * Sessions
 * ------------------------------------------------------------------
 */

/* As far as this node knows. */
static bool
held_here(const void *arg, int64 table_id)
{
	bool held = paxos_shared->n_held > PAXOS_MAX_HELD;

	for (int i = 0; i < paxos_shared->n_held && !held; i++)
		held = paxos_shared->held[i] == table_id;
	return held;
}

bool
paxos_held_wait(const PaxosCommand *command, px_usec *waited_us)
{
	static uint32 wait_event = 0;
	px_usec began = paxos_now_us();
	px_usec before = *waited_us;
	bool held = true;
	bool waits = paxos_waits_begin(PAXOS_WAIT_HELD, 0);

	while (held && *waited_us < before + SEND_AGAIN_US)
	{
		if (LockTimeout > 0 && *waited_us > (px_usec) LockTimeout * 1000)
		{
			paxos_waits_end(waits);
			return false;
		}
		(void) WaitLatch(MyLatch, WL_LATCH_SET | WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, LOOK_MS,
						 paxos_wait_event(&wait_event, "PaxosHeldTable"));
		ResetLatch(MyLatch);
		CHECK_FOR_INTERRUPTS();
		LWLockAcquire(paxos_learner_lock, LW_SHARED);
		held = any(command, held_here, NULL);
		LWLockRelease(paxos_learner_lock);
		*waited_us = before + (paxos_now_us() - began);
	}
	paxos_waits_end(waits);
	return true;
}

bool
paxos_held_wait_after(const PaxosCommand *command, const PaxosCommandResult *result,
					  px_usec *waited_us)
{
	px_slot blocker = paxos_pins_blocker(result);

	return blocker != 0 ? paxos_pins_await(blocker, LockTimeout, waited_us)
						: paxos_held_wait(command, waited_us);
}

bool
paxos_held_here(int64 table_id)
{
	bool held;

	LWLockAcquire(paxos_learner_lock, LW_SHARED);
	held = held_here(NULL, table_id);
	LWLockRelease(paxos_learner_lock);
	return held;
}
