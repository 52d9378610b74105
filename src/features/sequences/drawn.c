/*
 * drawn.c
 *	  Numbers that no other node draws.
 *
 * A new key with such a number is locked in a mode that conflicts only with explicit keys, so all nodes can keep that
 * lock for the whole table (protocol.md § 6.4).  It does not matter how the number got into the row.  It matters that
 * two nodes never both take it for theirs, or one would get 40001 instead of waiting for 23505.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_sequence.h"
#include "utils/syscache.h"

#include "base/shmem.h"
#include "sequences/catalog.h"
#include "sequences/drawn.h"
#include "sequences/follow.h"
#include "sequences/nextval.h"
#include "tables/table.h"

static bool
is_in_own_series(Oid sequence, int64 number)
{
	HeapTuple tuple = SearchSysCache1(SEQRELID, ObjectIdGetDatum(sequence));
	const FormData_pg_sequence *options;
	int64 own;
	bool result;

	if (!HeapTupleIsValid(tuple))
		return false;
	options = (Form_pg_sequence) GETSTRUCT(tuple);
	result = options->seqincrement % PAXOS_SEQUENCE_STEP == 0 &&
			 paxos_sequence_own_from(options, number, &own) && own == number;
	ReleaseSysCache(tuple);
	return result;
}

bool
paxos_number_is_drawn(Relation rel, AttrNumber attnum, int64 number)
{
	Oid sequence = paxos_followed_sequence(rel, attnum);

	if (!OidIsValid(sequence))
		return false;
	return paxos_ordered_drew_last(sequence, number) ||
		   (!paxos_may_be_ordered(sequence) && is_in_own_series(sequence, number));
}
