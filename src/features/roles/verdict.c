/*
 * verdict.c
 *	  The root's transactions that commit, abort and complete a mixed transaction (roles/mixed.c).
 *
 * The first verdict wins.  Each looks for a row under paxos_decision_lock(), and their write sets conflict like any two with DDL.
 *
 * The *rest* of a commit is the result of its statements that take something away.  They are executed, with all checks, and
 * rolled back.  So whoever completes the transaction needs neither its users nor its text, and cannot be refused.  The rest is a
 * list of PAXOS_ROLE_DECISION, each with the flags and the encoded changes of one step.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "utils/builtins.h"
#include "utils/resowner.h"

#include "base/error.h"
#include "base/require.h"
#include "ddl/origin/propagate.h"
#include "ddl/origin/transaction.h"
#include "roles/origin.h"
#include "roles/replicated.h"
#include "roles/verdict.h"
#include "session/wait.h"
#include "writeset/capture.h"

static void
add_step(const char *what, const List *changes, bool by_superuser)
{
	PaxosDdlOp op = paxos_role_op(what, changes, by_superuser);
	px_usec waited_us = 0;

	if (!paxos_ddl_define(&op, &waited_us))
		elog(ERROR, "a change of roles has waited for a table");
}

static void
add_verdict(const char *what, PaxosDecision decision)
{
	add_step(what, paxos_decision_describe(NIL, &decision), false);
}

static PaxosDecision *
locked_decision(PaxosMixedId of)
{
	paxos_decision_lock(of.id);
	return paxos_decision_find(of.id);
}

static void
catch_up(void)
{
	paxos_require_tables();
	paxos_wait_applied(paxos_wait_read_index());
}

static int
count_steps(void)
{
	return paxos_capture_current() != NULL ? paxos_capture_current()->n_steps : 0;
}

static char *
rest_of(void (*take)(void *arg), void *arg)
{
	MemoryContext caller = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	int first = count_steps();
	List *steps = NIL;

	BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(caller);
	paxos_roles_postponed = true;
	take(arg);
	paxos_roles_postponed = false;
	for (int i = first; i < count_steps(); i++)
	{
		const PaxosDdlOp *op = &paxos_capture_current()->steps[i].step.ddl;

		if (op->kind != PAXOS_DDL_ROLE)
			elog(ERROR, "a statement about roles has changed something else");
		steps = paxos_role_change_add(steps, PAXOS_ROLE_DECISION,
									  (op->flags & PAXOS_DDL_BY_SUPERUSER) != 0 ? "t" : "f", "",
									  paxos_role_changes_encode(paxos_role_changes_of(op)));
	}
	RollbackAndReleaseCurrentSubTransaction();
	MemoryContextSwitchTo(caller);
	CurrentResourceOwner = owner;
	return paxos_role_changes_encode(steps);
}

void
paxos_verdict_commit(PaxosMixedId of, void (*take)(void *arg), void *arg)
{
	const char *rest = rest_of(take, arg);

	if (locked_decision(of) != NULL)
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("the transaction has waited too long to change its roles"),
						errdetail("It has been rolled back, so that others can go on."),
						errhint("The transaction might succeed if retried.")));
	paxos_proposed_verdict = PAXOS_VERDICT_COMMIT;
	add_verdict("COMMIT", (PaxosDecision){of, PAXOS_VERDICT_COMMIT, rest});
}

bool
paxos_verdict_abort(PaxosMixedId of)
{
	const PaxosDecision *decision;

	catch_up();
	decision = locked_decision(of);
	if (decision == NULL)
		add_verdict("ROLLBACK", (PaxosDecision){of, PAXOS_VERDICT_ABORT, ""});
	return decision == NULL || decision->verdict == PAXOS_VERDICT_ABORT;
}

/* Since the commit, a role can have been renamed, or dropped and created again.  One that the transaction has created had no ID yet. */
static List *
follow_dropped_roles(List *changes)
{
	ListCell *lc;
	ListCell *lr;

	foreach (lc, changes)
	{
		PaxosRoleChange *c = lfirst(lc);
		int64 id = c->kind == PAXOS_ROLE_DROP && c->name != NULL ? strtoi64(c->name, NULL, 10) : 0;

		if (id == 0)
			continue;
		c->role = NULL;
		foreach (lr, paxos_replicated_roles(NULL))
		{
			if (((const PaxosReplicatedRole *) lfirst(lr))->id == id)
				c->role = NameStr(((const PaxosReplicatedRole *) lfirst(lr))->name);
		}
		if (c->role == NULL)
			changes = foreach_delete_current (changes, lc);
	}
	return changes;
}

void
paxos_verdict_complete(PaxosMixedId of)
{
	const PaxosDecision *decision = locked_decision(of);
	ListCell *lc;

	if (decision == NULL || decision->verdict != PAXOS_VERDICT_COMMIT)
		return;
	paxos_proposed_verdict = PAXOS_VERDICT_COMPLETE;
	foreach (lc, paxos_role_changes_decode(decision->rest))
	{
		const PaxosRoleChange *step = lfirst(lc);

		paxos_ddl_note_issued();
		add_step("REVOKE or DROP ROLE",
				 follow_dropped_roles(paxos_role_changes_decode(step->value)),
				 step->role[0] == 't');
	}
	add_verdict("END", (PaxosDecision){of, PAXOS_VERDICT_COMPLETE, ""});
}
