/*
 * call_fast.c
 *	  A call as a keyed command: the fast path.
 *
 * Every node executes the command at its slot (keyed/keyed_row.c), without triggers, policies or the caller's settings.
 * So all that depends on the session, such as defaults, is settled here.
 *
 * No state.
 */
#include "postgres.h"

#include "access/relation.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "utils/inval.h"
#include "utils/rel.h"

#include "base/error.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "keyed/call_fast.h"
#include "keyed/known.h"
#include "keyed/submit.h"
#include "keyed/sum.h"
#include "leases/fence.h"
#include "session/wait.h"
#include "tables/restriction.h"

static bool
inserts(PaxosVerb verb)
{
	return verb == PAXOS_VERB_INSERT || verb == PAXOS_VERB_INSERT_NEW || verb == PAXOS_VERB_UPSERT;
}

/* Could the operation concern a row that refers to its own?  The key is never among the sets. */
static bool
meets_foreign_key(const PaxosCallOp *op)
{
	Bitmapset *referred = paxos_referred_columns(op->rel);

	for (int i = 0; i < op->sets.n; i++)
	{
		if (bms_is_member(op->sets.at[i].attnum, referred))
			return true;
	}
	return referred != NULL && op->verb == PAXOS_VERB_DELETE;
}

/* What such a default does would have to be undone if the command fails. */
static bool
uses_default_with_effect(const PaxosCallOp *op)
{
	for (int i = 0; i < op->table->n_columns; i++)
	{
		const PaxosApiColumn *c = &op->table->columns[i];
		const PaxosColumn *set = c->default_has_effect ? paxos_api_find(&op->sets, c) : NULL;

		if (c->default_has_effect && inserts(op->verb) && paxos_api_find(&op->row, c) == NULL)
			return true;
		if (set != NULL && set->op == PAXOS_SET_DEFAULT)
			return true;
	}
	return false;
}

/* Commands hold values of the column's type only, or else expressions. */
static bool
settle_operands(PaxosCallOp *op)
{
	for (int i = 0; op->conditions.operand != NULL && i < op->conditions.n; i++)
	{
		PaxosColumn *condition = &op->conditions.at[i];
		bool as_json = condition->op == PAXOS_COND_JSON_EQ || condition->op == PAXOS_COND_JSON_NE;

		if (as_json && op->conditions.column[i]->type == JSONBOID)
			paxos_api_put_json_null(condition, op->conditions.column[i]);
		else if (as_json || OidIsValid(op->conditions.operand[i]))
			return false;
	}
	for (int i = 0; op->sets.operand != NULL && i < op->sets.n; i++)
	{
		PaxosApiColumn *c = op->sets.column[i];
		bool has_own = op->sets.at[i].op == PAXOS_SET_ADD ? c->can_add : c->can_subtract;

		if (OidIsValid(op->sets.operand[i]) &&
			(has_own ||
			 !paxos_api_put_sum(&op->sets.at[i], paxos_api_without_domain(c), op->sets.operand[i])))
			return false;
	}
	return true;
}

static void
make_op(const PaxosCall *call, PaxosCallOp *op, PaxosKeyedOp *out)
{
	if (op->verb == PAXOS_VERB_HOLDS)
	{
		paxos_fence_comparison(out, op->token);
		return;
	}
	if (inserts(op->verb))
	{
		op->row = paxos_api_new_row(op->table, op->rel, &op->row);
		op->key = paxos_api_key_of_row(op->table, &op->row);
	}
	for (int i = 0; i < op->sets.n; i++)
	{
		PaxosColumn *set = &op->sets.at[i];

		if (set->op != PAXOS_SET_DEFAULT)
			continue;
		paxos_api_put_default(set, op->table, op->sets.column[i]);
		set->op = set->op == PAXOS_VALUE_EXPRESSION ? PAXOS_SET_EXPRESSION : PAXOS_SET_ASSIGN;
	}
	*out = (PaxosKeyedOp){.table_id = op->table->table_id,
						  .definition = op->table->definition,
						  .verb = op->verb,
						  .n_key = op->key.n,
						  .key = op->key.at,
						  .n_row = op->row.n,
						  .row = op->row.at,
						  .n_sets = op->sets.n,
						  .sets = op->sets.at,
						  .n_conditions = op->conditions.n,
						  .conditions = op->conditions.at,
						  .checked = op->checked,
						  .abridged = !call->needs_rows};
	paxos_known_look(out, op->table, op->rel);

	/* The default of a later operation can take long. */
	relation_close(op->rel, AccessShareLock);
	op->rel = NULL;
}

bool
paxos_call_make_command(PaxosCall *call, PaxosCommand *command)
{
	int n = list_length(call->ops);
	int n_fences = PaxosFenceIsSet() ? 1 : 0;
	PaxosTxn *txn = &command->u.txn;
	PaxosKeyedOp *ops;

	for (int i = 0; i < n; i++)
	{
		PaxosCallOp *op = paxos_call_op(call, i);

		if (op->verb != PAXOS_VERB_HOLDS &&
			(paxos_api_needs_origin(op->rel) || meets_foreign_key(op) ||
			 uses_default_with_effect(op) || !settle_operands(op)))
			return false;
	}
	if (!call->is_txn && n + n_fences == 1)
	{
		command->kind = PAXOS_COMMAND_KEYED;
		make_op(call, paxos_call_op(call, 0), &command->u.keyed);
		return true;
	}

	ops = palloc_array(PaxosKeyedOp, n_fences + n);
	if (n_fences > 0)
		paxos_fence_comparison(ops, paxos_fence_token());
	for (call->at = 0; call->at < n; call->at++)
		make_op(call, paxos_call_op(call, call->at), &ops[n_fences + call->at]);
	call->at = -1;
	command->kind = PAXOS_COMMAND_TXN;
	txn->comparisons = (PaxosKeyedList){n_fences + call->n_comparisons, ops};
	txn->then_ops = (PaxosKeyedList){call->n_then, ops + txn->comparisons.n};
	txn->else_ops =
		(PaxosKeyedList){n - call->n_comparisons - call->n_then, txn->then_ops.ops + call->n_then};
	return true;
}

static void
refuse_hot_row(const PaxosCommandResult *result)
{
	ereport(ERROR,
			(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
			 errmsg("column \"%s\" of table \"%s\" kept changing concurrently for %d ms",
					result->column_name, result->table_name, paxos_statement_timeout_ms),
			 errdetail("Nodes might evaluate a condition on it differently, so the command takes "
					   "effect only if the compared value is unchanged."),
			 errhint("The command did not take effect and never will: it is safe to retry.")));
}

/* It is sent again while its conditions meet values that nothing was known of (keyed/known.c). */
bool
paxos_call_submit(PaxosCall *call, PaxosCommand *command)
{
	PaxosCommandResult *result = &call->result;
	px_usec began = paxos_now_us();
	bool decided = paxos_command_decided; /* another of the same statement */
	MemoryContext caller = CurrentMemoryContext;
	MemoryContext round =
		AllocSetContextCreate(caller, "paxos call", ALLOCSET_DEFAULT_SIZES); /* has the result */

	for (;;)
	{
		MemoryContextSwitchTo(round);
		call->slot = paxos_submit_command(command, result);
		MemoryContextSwitchTo(caller);
		if (!result->failed || result->sqlstate != ERRCODE_T_R_SERIALIZATION_FAILURE)
			return true;
		paxos_command_decided = decided;
		CHECK_FOR_INTERRUPTS();
		AcceptInvalidationMessages();
		if (!paxos_known_learn(command, result))
			return false;
		if (paxos_statement_timeout_ms != 0 &&
			paxos_now_us() - began >= (px_usec) paxos_statement_timeout_ms * 1000)
			refuse_hot_row(result);
		MemoryContextReset(round);
	}
}
