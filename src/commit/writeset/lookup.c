/*
 * lookup.c
 *	  What a SERIALIZABLE transaction reads when it looks up a value in a unique index.
 *
 * It reads the key of the value, which changes when a row gets or loses that value.  If all keys of the table are plain, any other
 * change of the row notes that key as well.  Otherwise an update that leaves the indexes alone notes only the primary key
 * (writeset/changed_rows.c), which must then be read, too.
 *
 * No state.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/relscan.h"
#include "access/stratnum.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"

#include "base/compat.h"
#include "tables/pending_index.h"
#include "tables/row_key.h"
#include "writeset/capture.h"
#include "writeset/lookup.h"

static bool
is_primary(Relation rel, Relation index)
{
	return RelationGetRelid(index) == PaxosPrimaryKeyIndex(rel);
}

/* Other transactions note no keys for an index that they do not know yet. */
bool
paxos_lookup_is_possible(Relation rel, Relation index)
{
	return is_primary(rel, index) ||
		   (index->rd_index->indisunique && index->rd_index->indisvalid &&
			index->rd_createSubid == InvalidSubTransactionId && !paxos_key_is_coarse(rel, index) &&
			!paxos_index_is_pending(RelationGetRelid(index)));
}

/* Not the row that the plan returns: its filter can hide the row, and an index-only scan does not fetch it. */
static uint64
key_of_found_row(const PaxosKeys *keys, Relation rel, Relation index, const Datum *values,
				 Snapshot snapshot)
{
	int n = IndexRelationGetNumberOfKeyAttributes(index);
	ScanKeyData conditions[INDEX_MAX_KEYS];
	SysScanDesc scan;
	uint64 key = 0;

	for (int i = 0; i < n; i++)
	{
		Oid type = index->rd_opcintype[i];
		Oid equals = get_opfamily_member(index->rd_opfamily[i], type, type, BTEqualStrategyNumber);

		ScanKeyEntryInitialize(&conditions[i], 0, index->rd_index->indkey.values[i],
							   BTEqualStrategyNumber, InvalidOid, index->rd_indcollation[i],
							   get_opcode(equals), values[i]);
	}
	scan = systable_beginscan_ordered(rel, index, snapshot, n, conditions);
	if (systable_getnext_ordered(scan, ForwardScanDirection) != NULL)
		key = paxos_key_of_row(keys, scan->slot);
	systable_endscan_ordered(scan);
	return key;
}

void
paxos_lookup_record(Relation rel, Relation index, const Datum *values, Snapshot snapshot)
{
	Oid relid = RelationGetRelid(rel);
	const PaxosCaptureTable *t = paxos_writeset_looks_up(relid);
	uint64 row = 0;

	if (t == NULL)
		return;
	if (is_primary(rel, index))
	{
		paxos_writeset_read_key(relid, paxos_key_of_values(t->keys, values));
		return;
	}
	if (!t->plain_keys)
	{
		/* A partial index does not have every row with the value. */
		if (t->n_key == 0 || RelationGetIndexPredicate(index) != NIL)
		{
			paxos_writeset_read_all(relid);
			return;
		}
		row = key_of_found_row(t->keys, rel, index, values, snapshot);
	}
	paxos_writeset_read_key(relid, paxos_key_in_index(t->keys, rel, index, values));
	if (row != 0)
		paxos_writeset_read_key(relid, row);
}
