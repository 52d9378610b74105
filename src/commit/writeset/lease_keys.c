/*
 * lease_keys.c
 *	  The keys of leases and locks in a write set.
 *
 * All roles share paxos.session and paxos.lock, so a fenced transaction must not conflict with what happens to other leases.
 *
 * A fence adds the key of its lease, but not the table.  DDL and large sets, which count as changes to whole tables, then do not
 * affect it.  That is safe because only a keyed operation ends a lease.
 *
 * The keys in the parts of a large set do not enter the window.  So that it does not count as a change to these two tables as a
 * whole, it repeats their keys in its last command, as a small set has them.  A key stays if its savepoint is rolled back.
 *
 * State: the last key that was computed, in this process.
 */
#include "postgres.h"

#include "access/table.h"

#include "tables/row_key.h"
#include "tables/table.h"
#include "writeset/lease_keys.h"

#define MAX_KEYS 256

typedef struct LeaseKey
{
	uint64 key;
	PaxosHold hold;
} LeaseKey;

/* Into a new array, because the old one can be the capture's. */
void
paxos_lease_keys_add(PaxosWriteSet *set, uint64 key, PaxosHold hold)
{
	int n = set->n_keys[hold];
	uint64 *keys = palloc(sizeof(uint64) * (n + 1));

	if (n > 0)
		memcpy(keys, set->keys[hold], sizeof(uint64) * n);
	keys[n] = key;
	set->keys[hold] = keys;
	set->n_keys[hold] = n + 1;
}

void
paxos_lease_keys_fence(PaxosWriteSet *set, int64 lease)
{
	static int64 cached_lease = 0;
	static uint64 key;

	if (lease == 0)
		return;
	if (lease != cached_lease)
	{
		Relation rel = paxos_open_internal("session", AccessShareLock);
		Datum id = Int64GetDatum(lease);

		key = paxos_key_of_values(paxos_keys_of(rel, PAXOS_SESSION_TABLE_ID), &id);
		cached_lease = lease;
		table_close(rel, AccessShareLock);
	}
	paxos_lease_keys_add(set, key, PAXOS_HOLD_KEY_SHARE);
}

List *
paxos_lease_keys_note(List *noted, uint64 key, PaxosHold hold)
{
	LeaseKey *entry;
	ListCell *lc;

	if (list_length(noted) > MAX_KEYS)
		return noted;
	foreach (lc, noted)
	{
		entry = lfirst(lc);
		if (entry->key == key && entry->hold == hold)
			return noted;
	}
	entry = palloc(sizeof(LeaseKey));
	*entry = (LeaseKey){key, hold};
	return lappend(noted, entry);
}

bool
paxos_lease_keys_put(PaxosWriteSet *set, int64 table_id, const List *noted)
{
	ListCell *lc;

	if (list_length(noted) > MAX_KEYS && table_id == PAXOS_LOCK_TABLE_ID)
		ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
						errmsg("a large transaction cannot lock more than %d rows of paxos.lock",
							   MAX_KEYS),
						errdetail("It would conflict with all fenced transactions."),
						errhint("Lock fewer rows, or split the transaction.")));
	if (list_length(noted) > MAX_KEYS)
		return false;
	foreach (lc, noted)
	{
		const LeaseKey *entry = lfirst(lc);

		paxos_lease_keys_add(set, entry->key, entry->hold);
	}
	return true;
}
