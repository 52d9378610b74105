/*
 * spatial_key.c
 *	  Keys that fit into a GiST or SP-GiST index beside any others.
 *
 * These indexes combine a key with its neighbors: they compute areas and centers, and make an inner key of the
 * bounds of several.  The neighbors differ between nodes, so an overflow can stop some nodes and not the origin.  A key is
 * therefore rejected unless it can be combined with every key that is not.  indexes/entry.c says when.
 * For the differences of bounds, see tables/range_difference.c.
 *
 * No state.
 */
#include "postgres.h"

#include <math.h>

#include "access/detoast.h"
#include "access/genam.h"
#include "access/gist_private.h"
#include "access/htup_details.h"
#include "access/spgist.h"
#include "catalog/pg_am.h"
#include "catalog/pg_type.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/geo_decls.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "indexes/spatial_key.h"

/* No product of two differences of such numbers overflows or underflows. */
#define LARGEST 1e150
#define SMALLEST 1e-145

/* For the bounds in an inner entry, two of which must fit into a page.  The rest is for headers and keys of fixed size. */
#define BOUNDS_BYTES (BLCKSZ / 2 - 512)

typedef enum Limit
{
	NO_LIMIT,
	AREA,   /* a box in GiST */
	CENTER, /* a point in a quadtree */
	LENGTH  /* a key of variable length whose inner keys consist of two of them */
} Limit;

static bool
is_ltree(Oid type)
{
	HeapTuple tuple = SearchSysCache1(TYPEOID, ObjectIdGetDatum(type));
	bool is = HeapTupleIsValid(tuple) &&
			  namestrcmp(&((Form_pg_type) GETSTRUCT(tuple))->typname, "ltree") == 0;

	if (HeapTupleIsValid(tuple))
		ReleaseSysCache(tuple);
	return is;
}

/* The operator classes that have options make signatures of that size.  Only that of ltree adds bounds. */
static Limit
limit_of(Relation index, AttrNumber column)
{
	const FormData_pg_attribute *key = TupleDescAttr(RelationGetDescr(index), column - 1);
	bool is_gist = index->rd_rel->relam == GIST_AM_OID;
	Oid subtype = get_range_subtype(key->atttypid);

	if (OidIsValid(subtype))
		return get_typlen(subtype) == -1 ? LENGTH : NO_LIMIT;
	if (!is_gist)
		return index_getprocid(index, column, SPGIST_PICKSPLIT_PROC) == F_SPG_QUAD_PICKSPLIT
				   ? CENTER
				   : NO_LIMIT;
	if (key->atttypid == BOXOID)
		return AREA;
	return key->attlen == -1 && (!OidIsValid(index_getprocid(index, column, GIST_OPTIONS_PROC)) ||
								 is_ltree(index->rd_opcintype[column - 1]))
			   ? LENGTH
			   : NO_LIMIT;
}

bool
paxos_spatial_has_limits(Relation index)
{
	if (index->rd_rel->relam != GIST_AM_OID && index->rd_rel->relam != SPGIST_AM_OID)
		return false;
	for (AttrNumber i = 1; i <= IndexRelationGetNumberOfKeyAttributes(index); i++)
	{
		if (limit_of(index, i) != NO_LIMIT)
			return true;
	}
	return false;
}

static void
refuse(Relation index, const char *hint)
{
	ereport(ERROR, (errcode(ERRCODE_PROGRAM_LIMIT_EXCEEDED),
					errmsg("key is out of range for index \"%s\"", RelationGetRelationName(index)),
					errdetail("On any node, the index could fail to combine it with other keys."),
					errhint("%s", hint)));
}

static void
check_coordinate(Relation index, float8 x)
{
	if (isfinite(x) && x != 0 && (fabs(x) > LARGEST || fabs(x) < SMALLEST))
		refuse(index, fabs(x) > LARGEST ? "Use infinity for a magnitude above 1e150."
										: "Use 0 for a magnitude below 1e-145.");
}

static void
check_box(Relation index, const BOX *box)
{
	check_coordinate(index, box->low.x);
	check_coordinate(index, box->low.y);
	check_coordinate(index, box->high.x);
	check_coordinate(index, box->high.y);
}

/* Such as the box of a polygon, or the range of a multirange. */
static Datum
gist_key(Relation index, AttrNumber column, Datum value)
{
	GISTENTRY entry;

	if (!OidIsValid(index_getprocid(index, column, GIST_COMPRESS_PROC)))
		return value;
	gistentryinit(entry, value, index, NULL, InvalidOffsetNumber, true);
	return ((GISTENTRY *) DatumGetPointer(
				FunctionCall1Coll(index_getprocinfo(index, column, GIST_COMPRESS_PROC),
								  index->rd_indcollation[column - 1], PointerGetDatum(&entry))))
		->key;
}

static void
check_key(Relation index, AttrNumber column, Limit limit, Datum value, Size most_bytes)
{
	Datum key = index->rd_rel->relam == GIST_AM_OID ? gist_key(index, column, value) : value;

	if (limit == AREA)
		check_box(index, DatumGetBoxP(key));
	if (limit == CENTER && !(isfinite(DatumGetPointP(key)->x) && isfinite(DatumGetPointP(key)->y)))
		refuse(index, "Use finite coordinates, or the operator class kd_point_ops.");
	if (limit == LENGTH && toast_raw_datum_size(key) > most_bytes)
		refuse(index, psprintf("Index values of at most %zu bytes.", most_bytes));
}

/* The bounds of an inner entry can all come from different rows, so each column has its share. */
void
paxos_spatial_check_entry(Relation index, const Datum *values, const bool *isnull)
{
	MemoryContext scratch =
		AllocSetContextCreate(CurrentMemoryContext, "paxos spatial key", ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);
	int n = IndexRelationGetNumberOfKeyAttributes(index);
	Limit limits[INDEX_MAX_KEYS];
	int n_bounds = 0;

	for (int i = 0; i < n; i++)
	{
		limits[i] = limit_of(index, (AttrNumber) (i + 1));
		n_bounds += limits[i] == LENGTH ? 2 : 0;
	}
	for (int i = 0; i < n; i++)
	{
		if (limits[i] != NO_LIMIT && !isnull[i])
			check_key(index, (AttrNumber) (i + 1), limits[i], values[i],
					  BOUNDS_BYTES / Max(n_bounds, 1));
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
}
