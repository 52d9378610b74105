/*
 * definition_size.c
 *	  Whether the keeper can afford to open a user's table.
 *
 * To open a table, PostgreSQL decompresses its policies, rules, triggers, constraints and defaults, and parses some of
 * them.  Their owner can make that take minutes, and the keeper would do nothing else meanwhile.  So their sizes are added up
 * first, from the headers of the values.
 *
 * No state.
 */
#include "postgres.h"

#include "access/detoast.h"
#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "catalog/pg_attrdef.h"
#include "catalog/pg_attribute.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_policy.h"
#include "catalog/pg_rewrite.h"
#include "catalog/pg_trigger.h"
#include "utils/fmgroids.h"
#include "utils/rel.h"

#include "keeper/definition_size.h"

#define SMALL_BYTES (1024 * 1024)

typedef struct Catalog
{
	Oid relid;
	Oid index;
	AttrNumber table_column; /* the first one of the index */
} Catalog;

static const Catalog catalogs[] = {
	{PolicyRelationId, PolicyPolrelidPolnameIndexId, Anum_pg_policy_polrelid},
	{RewriteRelationId, RewriteRelRulenameIndexId, Anum_pg_rewrite_ev_class},
	{TriggerRelationId, TriggerRelidNameIndexId, Anum_pg_trigger_tgrelid},
	{ConstraintRelationId, ConstraintRelidTypidNameIndexId, Anum_pg_constraint_conrelid},
	{AttributeRelationId, AttributeRelidNumIndexId, Anum_pg_attribute_attrelid},
	{AttrDefaultRelationId, AttrDefaultIndexId, Anum_pg_attrdef_adrelid}};

static Size
uncompressed_size(HeapTuple row, TupleDesc desc)
{
	Size size = row->t_len;

	for (int i = 0; i < desc->natts; i++)
	{
		bool isnull = true;
		Datum value =
			TupleDescAttr(desc, i)->attlen == -1 ? heap_getattr(row, i + 1, desc, &isnull) : 0;

		if (!isnull)
			size += toast_raw_datum_size(value);
	}
	return size;
}

/* Stops counting when the sum is no longer small. */
static Size
add_rows(Size size, const Catalog *catalog, Oid table)
{
	Relation rel = table_open(catalog->relid, AccessShareLock);
	Relation index = index_open(catalog->index, AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple row;

	ScanKeyInit(&key, catalog->table_column, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(table));
	scan = systable_beginscan_ordered(rel, index, NULL, 1, &key);
	while (size <= SMALL_BYTES &&
		   HeapTupleIsValid(row = systable_getnext_ordered(scan, ForwardScanDirection)))
		size += uncompressed_size(row, RelationGetDescr(rel));
	systable_endscan_ordered(scan);
	index_close(index, AccessShareLock);
	table_close(rel, AccessShareLock);
	return size;
}

bool
paxos_definition_is_small(Oid table)
{
	Size size = 0;

	for (int i = 0; i < lengthof(catalogs); i++)
		size = add_rows(size, &catalogs[i], table);
	return size <= SMALL_BYTES;
}
