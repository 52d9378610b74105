/*
 * t_lock_table.c
 *	  Users cannot choose row locks that fall into one hash bucket.  test/sim/locks.c tests the rules of locking.
 */
#include <stdlib.h>

#include "px_lock_table.h"
#include "unit.h"

#define N_KEYS 4096
#define KNOWN_SECRET 1
#define OTHER_SECRET UINT64_C(0x1E3779B97F4A7C15)

/* How many buckets N_KEYS locks use.  Their keys differ only in the bits from 'shift' on. */
static int
buckets_used(uint64_t secret, int shift)
{
	px_lock_table *table = malloc(px_lock_table_bytes(2 * N_KEYS));
	int used = 0;

	PX_ASSERT(table != NULL);
	px_lock_table_init(table, 2 * N_KEYS, secret);
	for (uint64_t i = 0; i < N_KEYS; i++)
		(void) px_lock_add(table, &(px_lock){.key = i << shift, .node = 1, .scope = PX_LOCK_ROW});
	for (int i = 0; i < PX_LOCK_BUCKETS; i++)
		used += table->of_key[i] != 0;
	free(table);
	return used;
}

void
run_tests(void)
{
	is(buckets_used(KNOWN_SECRET, 0), 1, "whoever knows the secret can fill one bucket");
	for (int shift = 0; shift <= 45; shift += 15)
		ok(buckets_used(OTHER_SECRET, shift) > N_KEYS / 8,
		   "under another secret, keys that differ from bit %d on are spread", shift);
}
