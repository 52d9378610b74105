/*
 * lease_keys.c
 *	  The leases and locks whose rows a large write set has locked.
 *
 * The keys in the parts of a set do not enter the window, so the set counts as a change to each of its tables as a whole.  All
 * fenced transactions share paxos.session and paxos.lock, and would conflict with any large one.  So a set repeats its keys of
 * these tables in its last command, as a small set has them.  A key stays if its savepoint is rolled back.
 *
 * No state.
 */
#include "postgres.h"

#include "writeset/lease_keys.h"

#define MAX_KEYS 256

typedef struct LeaseKey
{
	uint64 key;
	PaxosHold hold;
} LeaseKey;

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
paxos_lease_keys_put(PaxosWriteSet *set, const List *noted)
{
	ListCell *lc;

	if (list_length(noted) > MAX_KEYS)
		return false;
	foreach (lc, noted)
	{
		const LeaseKey *entry = lfirst(lc);

		if (set->n_keys[entry->hold] == 0)
			set->keys[entry->hold] = palloc(sizeof(uint64) * list_length(noted));
		set->keys[entry->hold][set->n_keys[entry->hold]++] = entry->key;
	}
	return true;
}
