/*
 * primary_key.c
 *	  Which primary keys identify rows.
 *
 * Rows are looked up, locked and certified by equal values in a B-tree.  A key WITHOUT OVERLAPS is an exclusion constraint
 * in a GiST index, so its table counts as one without a primary key (tables/row_identity.c).
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_index.h"
#include "utils/syscache.h"

#include "base/primary_key.h"

Oid
paxos_unless_exclusion(Oid index)
{
	HeapTuple row = OidIsValid(index) ? SearchSysCache1(INDEXRELID, ObjectIdGetDatum(index)) : NULL;

	if (row == NULL)
		return index;
	if (((Form_pg_index) GETSTRUCT(row))->indisexclusion)
		index = InvalidOid;
	ReleaseSysCache(row);
	return index;
}
