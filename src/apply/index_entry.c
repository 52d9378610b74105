/*
 * index_entry.c
 *	  Index entries that fit on every node.
 *
 * Whether a value fits into an index entry depends on how it is compressed, and that differs between nodes.  A value
 * keeps its compression when it is copied from another table, or when its column gets another method or storage.  The
 * log and snapshots carry it uncompressed.  So a row that one node has stored could be refused by all others.
 *
 * The values of an entry that might be too large are therefore given their smallest form, whatever the column's
 * settings are.  That form depends on the value alone, so a composite value is first put into the form that other
 * nodes have (tables/composite.c).  This covers the columns that an index stores as they are: the plain columns of a
 * B-tree, those of a GiST or BRIN index that keeps their type, and those of INCLUDE.
 *
 * PostgreSQL compresses the result of an expression with the default method, which is pglz for consensus tables
 * (replicated/stored_form.c), unless it is compressed already.  So a column that an expression can return is decompressed.
 * So are the plain columns of such an index, if they fit.
 *
 * No state.
 */
#include "postgres.h"

#include "access/detoast.h"
#include "access/heaptoast.h"
#include "access/htup_details.h"
#include "access/parallel.h"
#include "access/table.h"
#include "access/toast_compression.h"
#include "access/toast_internals.h"
#include "access/xact.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/pg_am.h"
#include "catalog/pg_cast.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_coerce.h"
#include "utils/catcache.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "apply/execution.h"
#include "apply/index_entry.h"
#include "base/compat.h"
#include "base/stand_aside.h"
#include "base/version.h"
#include "locks/access_method.h"
#include "tables/composite.h"
#include "tables/function_rules.h"
#include "tables/stored_tree.h"

/* Values of this total size fit into a B-tree uncompressed, with the entry's header and their alignment. */
#define FITTING_BYTES (BLCKSZ / 3 - 128)

static const char methods[] = {
	TOAST_PGLZ_COMPRESSION,
#ifdef USE_LZ4
	TOAST_LZ4_COMPRESSION,
#endif
};

/* Version 1.1 compresses as PostgreSQL does, and must reach the same result. */
static bool
all_nodes_recompress(void)
{
	if (paxos_applying)
		return paxos_execution.working == NULL || paxos_execution.version >= PAXOS_VERSION_1_2;
	return IsParallelWorker() || paxos_version_reached(PAXOS_VERSION_1_2);
}

static bool
holds_rows(const FormData_pg_attribute *att)
{
	return att->attlen == -1 && !att->attisdropped && paxos_type_holds_rows(att->atttypid);
}

/* The larger of its two forms. */
static Size
composite_bytes(Oid type, Datum value)
{
	MemoryContext scratch =
		AllocSetContextCreate(CurrentMemoryContext, "paxos index entry", ALLOCSET_SMALL_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(scratch);
	Size bytes = toast_raw_datum_size(paxos_value_as_read(type, value));

	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
	return Max(bytes, toast_raw_datum_size(value));
}

static Size
raw_bytes(const FormData_pg_attribute *att, Datum value, bool isnull)
{
	if (isnull)
		return 0;
	if (holds_rows(att))
		return composite_bytes(att->atttypid, value);
	return att->attlen == -1 ? toast_raw_datum_size(value) : (Size) Max(att->attlen, 0);
}

/* Like PostgreSQL, we leave small values alone, and those of a type that cannot be compressed. */
static bool
is_compressible(const FormData_pg_attribute *att, Datum value)
{
	return att->attlen == -1 && toast_raw_datum_size(value) > TOAST_INDEX_TARGET &&
		   get_typstorage(att->atttypid) != TYPSTORAGE_PLAIN;
}

static Datum
smallest_form(const FormData_pg_attribute *att, Datum value)
{
	Datum raw;
	Datum smallest;

	if (holds_rows(att))
		value = paxos_value_as_read(att->atttypid, value);
	if (!is_compressible(att, value))
		return value;
	smallest = raw = PointerGetDatum(PG_DETOAST_DATUM(value));
	for (int i = 0; i < lengthof(methods); i++)
	{
		Datum compressed = toast_compress_datum(raw, methods[i]);

		if (DatumGetPointer(compressed) != NULL &&
			VARSIZE(DatumGetPointer(compressed)) < VARSIZE(DatumGetPointer(smallest)))
			smallest = compressed;
	}
	return smallest;
}

/* Of a type with a variable length.  The fields of a composite value can be compressed, too. */
static bool
is_raw(Oid type, Datum value)
{
	return toast_get_compression_id((struct varlena *) DatumGetPointer(value)) ==
			   TOAST_INVALID_COMPRESSION_ID &&
		   !paxos_type_holds_rows(type);
}

/* Other access methods decompress a key, or store something else. */
static bool
can_store_keys(Oid access_method)
{
	return access_method == BTREE_AM_OID || access_method == GIST_AM_OID ||
		   access_method == BRIN_AM_OID;
}

static bool
stores_column(const FormData_pg_index *index, Oid access_method, int i)
{
	AttrNumber column = index->indkey.values[i];

	if (column <= 0)
		return false;
	return access_method == BTREE_AM_OID || i >= index->indnkeyatts ||
		   (can_store_keys(access_method) &&
			IsBinaryCoercible(get_atttype(index->indrelid, column),
							  get_atttype(index->indexrelid, (AttrNumber) (i + 1))));
}

static bool
has_expressions(const FormData_pg_index *index, Oid access_method)
{
	for (int i = 0; i < index->indnkeyatts; i++)
	{
		if (index->indkey.values[i] == 0)
			return can_store_keys(access_method);
	}
	return false;
}

typedef struct Returned
{
	Oid type;           /* of the whole expression */
	Bitmapset *columns; /* counted from 0 */
} Returned;

/* Of the functions in C, only some for arrays and rows return an argument without decompressing it. */
static bool
makes_new_value(Node *node)
{
	Oid function = IsA(node, FuncExpr) ? ((FuncExpr *) node)->funcid
				   : IsA(node, OpExpr) ? get_opcode(((OpExpr *) node)->opno)
									   : InvalidOid;

	return IsA(node, CoerceViaIO) ||
		   (OidIsValid(function) && !type_is_array(exprType(node)) &&
			!type_is_rowtype(exprType(node)) && paxos_function_is_compiled(function));
}

/* Through several casts, such as from xml to text to citext, a value can get any type that these lead to. */
static bool
has_binary_cast(Oid type)
{
	CatCList *casts = SearchSysCacheList1(CASTSOURCETARGET, ObjectIdGetDatum(type));
	bool found = false;

	for (int i = 0; i < casts->n_members && !found; i++)
		found = ((Form_pg_cast) GETSTRUCT(&casts->members[i]->tuple))->castmethod ==
				COERCION_METHOD_BINARY;
	ReleaseSysCacheList(casts);
	return found;
}

static bool
can_become(Oid from, Oid to)
{
	return from == to || has_binary_cast(from) || paxos_type_holds_rows(from) ||
		   paxos_type_holds_rows(to);
}

static bool
find_returned(Node *node, void *context)
{
	Returned *returned = context;
	const Var *var = (const Var *) node;

	if (node == NULL || makes_new_value(node))
		return false;
	if (IsA(node, Var) && var->varattno > 0 &&
		can_become(getBaseType(var->vartype), returned->type))
		returned->columns = bms_add_member(returned->columns, var->varattno - 1);
	return expression_tree_walker(node, find_returned, context);
}

/* Those whose stored form can be all or part of an expression's result. */
static Bitmapset *
returned_columns(Oid index)
{
	Returned returned = {0};
	ListCell *lc;

	foreach (lc, (List *) paxos_index_expressions(index))
	{
		returned.type = getBaseType(exprType(lfirst(lc)));
		if (get_typlen(returned.type) == -1)
			(void) find_returned(lfirst(lc), &returned);
	}
	return returned.columns;
}

/* ---- rows that are stored ---- */

static Oid
access_method_of(Oid index)
{
	HeapTuple tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(index));
	Oid access_method;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for relation %u", index);
	access_method = ((Form_pg_class) GETSTRUCT(tuple))->relam;
	ReleaseSysCache(tuple);
	return access_method;
}

/* Which columns of a row need which form, counted from 0.  The two sets are disjoint. */
typedef struct Forms
{
	Bitmapset *smallest;
	Bitmapset *raw;
} Forms;

static void
add_forms(Forms *forms, Oid index, const TupleTableSlot *row)
{
	HeapTuple tuple = SearchSysCache1(INDEXRELID, ObjectIdGetDatum(index));
	Oid access_method = access_method_of(index);
	Bitmapset *columns = NULL;
	Form_pg_index form;
	Size bytes = 0;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for index %u", index);
	form = (Form_pg_index) GETSTRUCT(tuple);
	for (int i = 0; i < form->indnatts; i++)
	{
		int column = form->indkey.values[i] - 1;

		if (!stores_column(form, access_method, i))
			continue;
		bytes += raw_bytes(TupleDescAttr(row->tts_tupleDescriptor, column), row->tts_values[column],
						   row->tts_isnull[column]);
		columns = bms_add_member(columns, column);
	}
	if (bytes > FITTING_BYTES && all_nodes_recompress())
		forms->smallest = bms_add_members(forms->smallest, columns);
	if (has_expressions(form, access_method))
		forms->raw = bms_join(
			forms->raw, bms_join(returned_columns(index), bytes > FITTING_BYTES ? NULL : columns));
	ReleaseSysCache(tuple);
}

/* Composite values are expensive to measure, so that is left until they are known to be in an index. */
static bool
may_need_other_form(TupleTableSlot *row)
{
	TupleDesc desc = row->tts_tupleDescriptor;
	Size bytes = 0;

	slot_getallattrs(row);
	for (int i = 0; i < desc->natts; i++)
	{
		const FormData_pg_attribute *att = TupleDescAttr(desc, i);

		if (!row->tts_isnull[i] && att->attlen == -1 && !att->attisdropped &&
			!is_raw(att->atttypid, row->tts_values[i]))
			return true;
		bytes += raw_bytes(att, row->tts_values[i], row->tts_isnull[i]);
	}
	return bytes > FITTING_BYTES;
}

static Forms
forms_of(Relation rel, const TupleTableSlot *row)
{
	Forms forms = {0};
	List *indexes = RelationGetIndexList(rel);
	ListCell *lc;

	foreach (lc, indexes)
		add_forms(&forms, lfirst_oid(lc), row);
	list_free(indexes);
	forms.smallest = bms_del_members(forms.smallest, forms.raw);
	return forms;
}

/* NULL if no value changes. */
static HeapTuple
in_forms(const TupleTableSlot *row, Forms forms)
{
	TupleDesc desc = row->tts_tupleDescriptor;
	Datum *values = palloc_array(Datum, desc->natts);
	bool changed = false;

	for (int i = 0; i < desc->natts; i++)
	{
		const FormData_pg_attribute *att = TupleDescAttr(desc, i);

		values[i] = row->tts_values[i];
		if (row->tts_isnull[i] || att->attlen != -1)
			continue;
		if (bms_is_member(i, forms.smallest))
			values[i] = smallest_form(att, values[i]);
		else if (bms_is_member(i, forms.raw) && !is_raw(att->atttypid, values[i]))
			values[i] = paxos_value_as_read(att->atttypid, values[i]);
		changed = changed || values[i] != row->tts_values[i];
	}
	return changed ? heap_form_tuple(desc, values, row->tts_isnull) : NULL;
}

bool
paxos_index_entry_may_compress(Relation rel, TupleTableSlot *row, int column)
{
	const FormData_pg_attribute *att = TupleDescAttr(RelationGetDescr(rel), column);
	Forms forms;

	if (!(is_compressible(att, row->tts_values[column]) || holds_rows(att)) ||
		!may_need_other_form(row))
		return false;
	forms = forms_of(rel, row);
	return bms_is_member(column, forms.smallest) ||
		   (holds_rows(att) && bms_is_member(column, forms.raw));
}

/* The executor takes the values of the index entries from the slot, after the row has been stored. */
static void
prepare_row(Relation rel, TupleTableSlot *row)
{
	HeapTuple tuple;
	MemoryContext scratch;
	MemoryContext caller;

	if (!may_need_other_form(row))
		return;
	scratch =
		AllocSetContextCreate(CurrentMemoryContext, "paxos index entry", ALLOCSET_SMALL_SIZES);
	caller = MemoryContextSwitchTo(scratch);
	tuple = in_forms(row, forms_of(rel, row));
	if (tuple != NULL)
	{
		ItemPointerData place = row->tts_tid;

		ExecForceStoreHeapTuple(tuple, row, false);
		ExecMaterializeSlot(row);
		row->tts_tid = place;
	}
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(scratch);
}

/* ---- index builds ---- */

/* Sets the types of the values that have to be decompressed, and InvalidOid for the others.  Returns whether there are any. */
static bool
find_compressed(const PaxosIndexBuild *build, Relation index, const FormData_pg_attribute **stored,
				const Datum *values, const bool *isnull, Oid *types)
{
	int n_expressions = 0;
	bool any = false;

	for (int i = 0; i < index->rd_index->indnatts; i++)
	{
		Oid type = stored[i] != NULL ? stored[i]->atttypid : InvalidOid;

		if (index->rd_index->indkey.values[i] == 0)
			type = exprType(list_nth(build->expressions, n_expressions++));
		if (isnull[i] || !OidIsValid(type) || get_typlen(type) != -1 || is_raw(type, values[i]))
			continue;
		types[i] = type;
		any = true;
	}
	return any;
}

static void
build_entry(Relation index, ItemPointer tid, Datum *values, bool *isnull, bool alive, void *arg)
{
	const PaxosIndexBuild *build = arg;
	const FormData_pg_attribute *stored[INDEX_MAX_KEYS];
	int n = index->rd_index->indnatts;
	Oid compressed[INDEX_MAX_KEYS] = {0};
	Datum formed[INDEX_MAX_KEYS];
	bool recompresses;
	bool decompresses;
	MemoryContext scratch;
	MemoryContext caller;
	Size bytes = 0;

	for (int i = 0; i < n; i++)
	{
		stored[i] = NULL;
		if (isnull[i] || !stores_column(index->rd_index, index->rd_rel->relam, i))
			continue;
		stored[i] =
			TupleDescAttr(RelationGetDescr(build->table), index->rd_index->indkey.values[i] - 1);
		bytes += raw_bytes(stored[i], values[i], false);
	}
	recompresses = bytes > FITTING_BYTES && all_nodes_recompress();
	decompresses = has_expressions(index->rd_index, index->rd_rel->relam) &&
				   find_compressed(build, index, stored, values, isnull, compressed);
	if (!recompresses && !decompresses)
	{
		build->callback(index, tid, values, isnull, alive, build->state);
		return;
	}
	scratch =
		AllocSetContextCreate(CurrentMemoryContext, "paxos index entry", ALLOCSET_SMALL_SIZES);
	caller = MemoryContextSwitchTo(scratch);
	for (int i = 0; i < n; i++)
	{
		if (stored[i] != NULL && bytes > FITTING_BYTES)
			formed[i] = recompresses ? smallest_form(stored[i], values[i]) : values[i];
		else
			formed[i] = OidIsValid(compressed[i]) ? paxos_value_as_read(compressed[i], values[i])
												  : values[i];
	}
	MemoryContextSwitchTo(caller);
	build->callback(index, tid, formed, isnull, alive, build->state);
	MemoryContextDelete(scratch);
}

/* ---- the settings of index columns ---- */

static void
reset_keys(Relation attributes, Oid table, Oid index)
{
	HeapTuple definition = SearchSysCacheCopy1(INDEXRELID, ObjectIdGetDatum(index));
	Form_pg_index form;

	if (!HeapTupleIsValid(definition))
		elog(ERROR, "cache lookup failed for index %u", index);
	form = (Form_pg_index) GETSTRUCT(definition);
	for (int i = 0; i < form->indnkeyatts; i++)
	{
		HeapTuple tuple = SearchSysCacheCopyAttNum(index, (AttrNumber) (i + 1));
		Form_pg_attribute key = (Form_pg_attribute) GETSTRUCT(tuple);

		if (form->indkey.values[i] <= 0 ||
			key->atttypid == get_atttype(table, form->indkey.values[i]))
			continue;
		key->attstorage = get_typstorage(key->atttypid);
		key->attcompression = InvalidCompressionMethod;
		CatalogTupleUpdate(attributes, &tuple->t_self, tuple);
	}
}

static bool
changes_compression(const AlterTableStmt *stmt)
{
	ListCell *lc;

	foreach (lc, stmt->cmds)
	{
		AlterTableType type = lfirst_node(AlterTableCmd, lc)->subtype;

		if (type == AT_SetStorage || type == AT_SetCompression)
			return true;
	}
	return false;
}

void
paxos_index_entry_after_alter(const AlterTableStmt *stmt)
{
	Oid relid;
	Relation attributes;
	ListCell *lt;
	ListCell *li;

	if (!changes_compression(stmt) || !all_nodes_recompress())
		return;
	CommandCounterIncrement();
	relid = RangeVarGetRelid(stmt->relation, NoLock, stmt->missing_ok);
	if (!OidIsValid(relid))
		return;
	attributes = table_open(AttributeRelationId, RowExclusiveLock);
	foreach (lt,
			 stmt->relation->inh ? find_all_inheritors(relid, NoLock, NULL) : list_make1_oid(relid))
	{
		Relation table = table_open(lfirst_oid(lt), AccessShareLock);

		foreach (li, RelationGetIndexList(table))
			reset_keys(attributes, lfirst_oid(lt), lfirst_oid(li));
		table_close(table, AccessShareLock);
	}
	table_close(attributes, RowExclusiveLock);
	CommandCounterIncrement();
}

void
paxos_index_entry_install_hooks(void)
{
	paxos_row_store_hook = prepare_row;
	paxos_index_build_hook = build_entry;
}
