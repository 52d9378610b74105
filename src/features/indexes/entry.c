/*
 * entry.c
 *	  Index entries that fit on every node.
 *
 * Whether a value fits into an index entry depends on how it is compressed, and that differs between nodes.  A value
 * keeps its compression when it is copied from another table, or when its column gets another method or storage.  The
 * log and snapshots carry it uncompressed.  So a row that one node has stored could be refused by all others.
 *
 * The values of an entry that might be too large are therefore given their smallest form, whatever the settings of the
 * column and the session are.  That form depends on the value alone, so a composite value is first put into the form that
 * other nodes have (tables/composite.c).  This covers what an index stores as it is: all columns of a B-tree, those of a
 * GiST or BRIN index that keep their type, and those of INCLUDE.
 *
 * PostgreSQL has no hook between computing an entry and inserting it.  Changing the row instead cannot serve expressions,
 * nor two indexes that need different forms.  So the insert function is replaced in the index's relation cache entry, which
 * has its own copy of the access method's routine, and keeps that while the index is open.
 *
 * GIN extracts its keys itself.  They are compressed with pglz (replicated/stored_form.c), unless they have the column's type.
 *
 * A BRIN, GiST or SP-GiST index can take a row on one node and refuse it on another (indexes/brin_summary.c, spatial_key.c).
 * Its entries are checked wherever a row or an index can still be rejected for all nodes.  Snapshots and maintenance take
 * the rows as they are.
 *
 * State: the insert functions that have been replaced.
 */
#include "postgres.h"

#include "access/amapi.h"
#include "access/detoast.h"
#include "access/gist_private.h"
#include "access/heaptoast.h"
#include "access/htup_details.h"
#include "access/parallel.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/toast_compression.h"
#include "access/toast_internals.h"
#include "access/xact.h"
#include "catalog/index.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/pg_am.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_type.h"
#include "executor/executor.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "parser/parse_coerce.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "apply/execution.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/stand_aside.h"
#include "base/version.h"
#include "indexes/brin_summary.h"
#include "indexes/entry.h"
#include "indexes/spatial_key.h"
#include "replicated/stored_form.h"
#include "row_locks/access_method.h"
#include "tables/composite.h"
#include "values/row_size.h"

/* Values of this total size fit into a B-tree uncompressed, with the entry's header. */
#define FITTING_BYTES (BLCKSZ / 3 - 128)

/* Version 1.1 has compressed as PostgreSQL does, and its commands must keep their results. */
static bool
all_nodes_recompress(void)
{
	return !paxos_applying || paxos_execution.working == NULL ||
		   paxos_execution.version >= PAXOS_VERSION_1_2;
}

/* Like PostgreSQL, we leave small values alone, and those of a type that cannot be compressed. */
static Datum
smallest_form(Oid type, Datum raw)
{
	Datum smallest = raw;

	if (toast_raw_datum_size(raw) <= TOAST_INDEX_TARGET || get_typstorage(type) == TYPSTORAGE_PLAIN)
		return raw;
	for (const char *method = paxos_compression_methods; *method != '\0'; method++)
	{
		Datum compressed = toast_compress_datum(raw, *method);

		if (DatumGetPointer(compressed) != NULL &&
			VARSIZE(DatumGetPointer(compressed)) < VARSIZE(DatumGetPointer(smallest)))
			smallest = compressed;
	}
	return smallest;
}

/* Other access methods decompress a key, or store something else. */
static bool
stores_value(Relation index, int i, Oid type)
{
	Oid method = index->rd_rel->relam;

	return method == BTREE_AM_OID || i >= IndexRelationGetNumberOfKeyAttributes(index) ||
		   ((method == GIST_AM_OID || method == BRIN_AM_OID) &&
			IsBinaryCoercible(type, TupleDescAttr(RelationGetDescr(index), i)->atttypid));
}

/* The values of one row for one index. */
typedef struct Entry
{
	Relation table;
	Relation index;
	const List *expressions;
	Datum *values;
	const bool *isnull;
	Datum formed[INDEX_MAX_KEYS];
	MemoryContext cxt; /* of those, or NULL */
} Entry;

/*
 * Sets the types of the values that can need another form, and InvalidOid for the others.  Returns whether any does.  An
 * index that does not store a value as it is can still store the compressed fields of a composite one.
 */
static bool
needs_other_form(const Entry *e, Oid *types)
{
	int n_expressions = 0;
	bool has_rows = false;
	Size bytes = 0;

	for (int i = 0; i < IndexRelationGetNumberOfAttributes(e->index); i++)
	{
		AttrNumber column = e->index->rd_index->indkey.values[i];
		const FormData_pg_attribute *att =
			column > 0 ? TupleDescAttr(RelationGetDescr(e->table), column - 1) : NULL;
		Oid type =
			att != NULL ? att->atttypid : exprType(list_nth(e->expressions, n_expressions++));
		int length = att != NULL ? att->attlen : get_typlen(type);
		bool holds_rows = length == -1 && paxos_type_holds_rows(type);

		types[i] = InvalidOid;
		if (e->isnull[i] || !(holds_rows || stores_value(e->index, i, type)))
			continue;
		if (length == -1)
			types[i] = type;
		has_rows = has_rows || holds_rows;
		bytes = MAXALIGN(bytes) +
				(length == -1 ? toast_raw_datum_size(e->values[i]) : (Size) Max(length, 0));
	}
	return has_rows || bytes > FITTING_BYTES;
}

/* Returns the values to be inserted, which last until end_entry(). */
static Datum *
begin_entry(Entry *e)
{
	Oid types[INDEX_MAX_KEYS] = {InvalidOid};
	int n = IndexRelationGetNumberOfAttributes(e->index);
	MemoryContext caller;

	if (!needs_other_form(e, types) || !all_nodes_recompress())
		return e->values;
	e->cxt = AllocSetContextCreate(CurrentMemoryContext, "paxos index entry", ALLOCSET_SMALL_SIZES);
	caller = MemoryContextSwitchTo(e->cxt);
	for (int i = 0; i < n; i++)
	{
		e->formed[i] = e->values[i];
		if (OidIsValid(types[i]))
			e->formed[i] = paxos_value_as_read(types[i], e->formed[i]);
		if (OidIsValid(types[i]) && stores_value(e->index, i, types[i]))
			e->formed[i] = smallest_form(types[i], e->formed[i]);
	}
	MemoryContextSwitchTo(caller);
	return e->formed;
}

static void
end_entry(const Entry *e)
{
	if (e->cxt != NULL)
		MemoryContextDelete(e->cxt);
}

/* A key's neighbors differ between nodes, and their union can be too large or overflow. */
static bool
combines_keys(Relation index)
{
	Oid method = index->rd_rel->relam;

	return paxos_applying && method != BTREE_AM_OID && method != HASH_AM_OID &&
		   method != GIN_AM_OID;
}

/* What is wrong with the key itself is the result of a keyed operation, and needs no vote of all members. */
static void
check_gist_key(Relation index, Datum *values, bool *isnull)
{
	GISTSTATE *state = initGISTstate(index);
	MemoryContext caller = MemoryContextSwitchTo(state->scanCxt);

	(void) gistFormTuple(state, index, values, isnull, true);
	MemoryContextSwitchTo(caller);
	freeGISTstate(state);
}

static bool
applies_command_of_1_4(void)
{
	return paxos_applying && paxos_execution.working != NULL &&
		   paxos_execution.version >= PAXOS_VERSION_1_4;
}

/* Commands of earlier versions must keep their results. */
static bool
has_limits(Relation index)
{
	return paxos_brin_can_overflow(index) || ((!paxos_applying || !index->rd_index->indisvalid ||
											   paxos_execution.version >= PAXOS_VERSION_1_5) &&
											  paxos_spatial_has_limits(index));
}

static void
check_limits(Relation index, const Datum *values, const bool *isnull)
{
	if (index->rd_rel->relam == BRIN_AM_OID)
		paxos_brin_check_entry(index, values, isnull);
	else
		paxos_spatial_check_entry(index, values, isnull);
}

/* A pending index is not valid.  It must prove that CREATE INDEX would succeed (apply/pending_rows.c). */
static bool
can_reject_build(Relation index)
{
	if (!index->rd_index->indisvalid)
		return true;
	if (!paxos_applying)
		return paxos_trying;
	return applies_command_of_1_4() && paxos_execution.inside == PAXOS_COMMAND_DDL;
}

static void
build_entry(Relation index, ItemPointer tid, Datum *values, bool *isnull, bool alive, void *arg)
{
	const PaxosIndexBuild *build = arg;
	Entry e = {build->table, index, build->expressions, values, isnull};

	values = begin_entry(&e);
	if (alive && can_reject_build(index) && has_limits(index))
		check_limits(index, values, isnull);
	paxos_among_neighbors = combines_keys(index);
	build->callback(index, tid, values, isnull, alive, build->state);
	paxos_among_neighbors = false;
	end_entry(&e);
}

/*
 * GiST splits its sorted pages after the last key, and BRIN writes its last summary.  No hook sees the end of a build, so
 * the note on errors stays until the next one, the next new object, or the end of the statement (ddl/apply/statement.c).
 */
static void
note_scan(Relation index, bool finished)
{
	paxos_among_neighbors = finished && combines_keys(index);
}

/* ALTER TABLE can go on to rewrite or check another table.  1.2 puts an error of that to the vote. */
void
paxos_index_entry_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
						 void *arg)
{
	if (paxos_among_neighbors && access == OAT_POST_CREATE &&
		paxos_execution.version >= PAXOS_VERSION_1_3)
		paxos_among_neighbors = false;
}

/* ---- rows that are stored ---- */

typedef struct Replaced
{
	Oid method;
	aminsert_function insert;
	struct Replaced *next;
} Replaced;

static Replaced *replaced = NULL;

static const Replaced *
replaced_of(Relation index)
{
	const Replaced *r = replaced;

	while (r != NULL && r->method != index->rd_rel->relam)
		r = r->next;
	return r;
}

static bool
insert_entry(Relation index, Datum *values, bool *isnull, ItemPointer tid, Relation table,
			 IndexUniqueCheck check, bool unchanged, IndexInfo *info)
{
	Entry e = {table, index, info->ii_Expressions, values, isnull};
	bool is_unique;

	values = begin_entry(&e);
	if (paxos_applying && paxos_kind_is_keyed(paxos_execution.inside) &&
		index->rd_rel->relam == GIST_AM_OID)
		check_gist_key(index, values, isnull);
	if ((!paxos_applying || !index->rd_index->indisvalid) && has_limits(index))
		check_limits(index, values, isnull);
	paxos_among_neighbors = combines_keys(index);
	if (applies_command_of_1_4() && paxos_brin_can_overflow(index))
		paxos_brin_make_room(index, values, isnull, tid);
	is_unique =
		replaced_of(index)->insert(index, values, isnull, tid, table, check, unchanged, info);
	paxos_among_neighbors = false;
	end_entry(&e);
	return is_unique;
}

void
paxos_index_entry_prepare(Relation index)
{
	IndexAmRoutine *routine = index->rd_indam;

	if (routine->aminsert == insert_entry)
		return;
	if (replaced_of(index) == NULL)
	{
		Replaced *r = MemoryContextAlloc(TopMemoryContext, sizeof(Replaced));

		*r = (Replaced){index->rd_rel->relam, routine->aminsert, replaced};
		replaced = r;
	}
	routine->aminsert = insert_entry;
}

/* The executor has opened and locked them by now. */
static void
prepare_indexes(Relation rel)
{
	List *indexes = RelationGetIndexList(rel);
	ListCell *lc;

	foreach (lc, indexes)
	{
		Relation index = RelationIdGetRelation(lfirst_oid(lc));

		if (index == NULL)
			continue;
		paxos_index_entry_prepare(index);
		RelationClose(index);
	}
	list_free(indexes);
}

/* ---- rows that get no entry at this moment ---- */

bool
paxos_has_limited_index(Relation table)
{
	List *indexes = RelationGetIndexList(table);
	bool found = false;
	ListCell *lc;

	foreach (lc, indexes)
	{
		HeapTuple index = SearchSysCache1(RELOID, ObjectIdGetDatum(lfirst_oid(lc)));
		Oid method;

		if (!HeapTupleIsValid(index))
			continue;
		method = ((Form_pg_class) GETSTRUCT(index))->relam;
		found |= method == BRIN_AM_OID || method == GIST_AM_OID || method == SPGIST_AM_OID;
		ReleaseSysCache(index);
	}
	list_free(indexes);
	return found;
}

void
paxos_index_entry_check_row(const ResultRelInfo *table, TupleTableSlot *row, EState *estate)
{
	ExprContext *econtext = GetPerTupleExprContext(estate);

	econtext->ecxt_scantuple = row;
	for (int i = 0; i < table->ri_NumIndices; i++)
	{
		Relation index = table->ri_IndexRelationDescs[i];
		IndexInfo *info = table->ri_IndexRelationInfo[i];
		Datum values[INDEX_MAX_KEYS];
		bool isnull[INDEX_MAX_KEYS];
		Entry e = {table->ri_RelationDesc, index, info->ii_Expressions, values, isnull};

		if (!has_limits(index))
			continue;
		if (info->ii_PredicateState == NULL)
			info->ii_PredicateState = ExecPrepareQual(info->ii_Predicate, estate);
		if (!ExecQual(info->ii_PredicateState, econtext))
			continue;
		FormIndexDatum(info, row, estate, values, isnull);
		check_limits(index, begin_entry(&e), isnull);
		end_entry(&e);
	}
}

static void
check_rows(Relation table)
{
	EState *estate = CreateExecutorState();
	MemoryContext caller = MemoryContextSwitchTo(estate->es_query_cxt);
	ResultRelInfo *result = makeNode(ResultRelInfo);
	TupleTableSlot *row = table_slot_create(table, NULL);
	Snapshot snapshot = RegisterSnapshot(GetLatestSnapshot());
	TableScanDesc scan = table_beginscan(table, snapshot, 0, NULL);

	InitResultRelInfo(result, table, 0, NULL, 0);
	ExecOpenIndices(result, false);
	while (table_scan_getnextslot(scan, ForwardScanDirection, row))
	{
		CHECK_FOR_INTERRUPTS();
		paxos_index_entry_check_row(result, row, estate);
		ResetPerTupleExprContext(estate);
	}
	ExecCloseIndices(result);
	table_endscan(scan);
	UnregisterSnapshot(snapshot);
	ExecDropSingleTupleTableSlot(row);
	MemoryContextSwitchTo(caller);
	FreeExecutorState(estate);
}

void
paxos_index_entry_check_table(Oid relid)
{
	Relation table = table_open(relid, AccessShareLock);

	if (RELKIND_HAS_TABLE_AM(table->rd_rel->relkind) && paxos_has_limited_index(table))
	{
		int nest_level = NewGUCNestLevel();
		Oid caller;
		int security;

		GetUserIdAndSecContext(&caller, &security);
		SetUserIdAndSecContext(table->rd_rel->relowner, security | SECURITY_LOCAL_USERID_CHANGE |
															SECURITY_RESTRICTED_OPERATION);
		check_rows(table);
		AtEOXact_GUC(false, nest_level);
		SetUserIdAndSecContext(caller, security);
	}
	table_close(table, NoLock);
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
	paxos_row_store_hook = prepare_indexes;
	paxos_index_build_hook = build_entry;
	paxos_index_build_scan_hook = note_scan;
}
