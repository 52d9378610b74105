/*
 * subscription_send.c
 *	  Changes of replicated subscriptions in the current transaction's write set.
 *
 * They are certified like the rows of a table, by three kinds of keys:
 *
 *		a name			changed with the definition, or the holder, of the subscription that has or had it
 *		the term		changed with the holder; shared by every set of a worker
 *		a table			changed with its state
 *
 * Certification finds only what was applied after the set's base.  What is applied earlier has to end the transaction, which
 * therefore holds a local lock for each key: that of the definition, that of the term, and the row of the state.
 *
 * State: the keys, in memory of the transaction.  They stay after a rollback to a savepoint, which can only cause a conflict.
 */
#include "postgres.h"

#include "utils/memutils.h"

#include "base/digest.h"
#include "logical/subscription_apply.h"
#include "logical/subscription_catalog.h"
#include "logical/subscription_send.h"
#include "writeset/capture.h"
#include "writeset/extra_rows.h"
#include "writeset/propose.h"

typedef struct Key
{
	uint64 key;
	PaxosHold hold;
} Key;

static List *keys = NIL;

static uint64
key_of(const char *name, int64 id, int64 table_id)
{
	uint64 digest = paxos_digest_text(paxos_digest_text(0, PAXOS_SUBSCRIPTIONS_TABLE), name);

	return paxos_digest_fold(paxos_digest_fold(digest, id), table_id);
}

static void
add_key(const char *name, int64 id, int64 table_id, PaxosHold hold)
{
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);
	Key *key = palloc(sizeof(Key));

	*key = (Key){key_of(name, id, table_id), hold};
	keys = lappend(keys, key);
	MemoryContextSwitchTo(caller);
}

bool
paxos_subscription_name_is_sent(const char *name)
{
	ListCell *lc;

	foreach (lc, keys)
	{
		if (((const Key *) lfirst(lc))->key == key_of(name, 0, 0))
			return true;
	}
	return false;
}

void
paxos_subscription_fence(int64 id)
{
	add_key("", id, 0, PAXOS_HOLD_KEY_SHARE);
}

void
paxos_subscription_require_set(void)
{
	if (!paxos_writeset_pending() && paxos_capture_for_notifications() == NULL)
		ereport(
			ERROR,
			(errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			 errmsg(
				 "cannot change a replicated subscription and local objects in one transaction")));
}

static void
send_row(PaxosSetRow row)
{
	paxos_subscription_require_set();
	paxos_subscription_store(&row);
	paxos_extra_row_add(&row, PAXOS_EXTRA_ALWAYS);
}

void
paxos_subscription_send(const PaxosSubscription *old, const PaxosSubscription *new)
{
	if (old != NULL)
		add_key(old->name, 0, 0, PAXOS_HOLD_UPDATE);
	if (new != NULL && (old == NULL || strcmp(old->name, new->name) != 0))
		add_key(new->name, 0, 0, PAXOS_HOLD_UPDATE);
	if (old != NULL && (new == NULL || new->term != old->term))
		add_key("", old->id, 0, PAXOS_HOLD_UPDATE);
	send_row(new != NULL ? paxos_subscription_row(PAXOS_PUT_SUBSCRIPTION, new)
						 : paxos_subscription_row(PAXOS_DROP_SUBSCRIPTION, old));
}

void
paxos_subscription_send_state(PaxosSubscriptionAction action, const PaxosSubscriptionState *state)
{
	/* Only the holder changes the position, and only a statement adds a table. */
	if (state->table_id != 0 &&
		paxos_subscription_state(state->subscription, state->table_id) != NULL)
		add_key("", state->subscription, state->table_id, PAXOS_HOLD_UPDATE);
	send_row(paxos_subscription_state_row(action, state));
}

void
paxos_subscription_hand_to(Oid oid, const PaxosSubscription *s, px_node holder)
{
	PaxosSubscription new = *s;

	new.holder = holder;
	new.term++;
	paxos_subscription_end_term(oid, s);
	paxos_subscription_add_tables(oid, s->id);
	paxos_subscription_send(s, &new);
}

/* Into new arrays, because the old ones can be the capture's. */
void
paxos_subscription_put_keys(PaxosPartRows *rows)
{
	PaxosWriteSet *set = &rows->body;
	bool is_copied[PAXOS_HOLDS] = {false};
	ListCell *lc;

	foreach (lc, keys)
	{
		const Key *key = lfirst(lc);
		int n = set->n_keys[key->hold]++;

		if (!is_copied[key->hold])
		{
			uint64 *copy = palloc(sizeof(uint64) * (n + list_length(keys)));

			for (int i = 0; i < n; i++)
				copy[i] = set->keys[key->hold][i];
			set->keys[key->hold] = copy;
			is_copied[key->hold] = true;
		}
		set->keys[key->hold][n] = key->key;
	}
}

/* A later statement can have changed a local table, and the rows would then not be proposed. */
void
paxos_subscription_check_sent(void)
{
	if (keys != NIL && paxos_extra_rows_need() == PAXOS_EXTRA_ALWAYS)
		paxos_subscription_require_set();
}

void
paxos_subscription_forget_keys(void)
{
	keys = NIL;
}
