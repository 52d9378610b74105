/*
 * table.c
 *	  Which relations are consensus tables, and under which number the replicated
 *	  commands know them (protocol.md § 6).
 *
 * A command names its table by a number that is the same on every node: slot and
 * position of the CREATE TABLE.  paxos.tables maps it to the relation of this
 * node; it is changed only by applying the log (ddl/origin/table.c).  Here it is read
 * and cached, in the learner and in sessions alike.
 *
 * Whether a relation with rows is a consensus table at all is said by its access
 * method, so that no cache and no table of ours can be wrong about it.
 *
 * Caches live as long as their process and hold only what was found.  Whatever
 * could make an entry wrong sends a relcache invalidation for its relation; what
 * was put right by hand behind our back does not, so the learner forgets all
 * after an error (paxos_table_forget).
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "catalog/dependency.h"
#include "catalog/index.h"
#include "catalog/indexing.h"
#include "catalog/namespace.h"
#include "catalog/pg_class.h"
#include "catalog/pg_namespace.h"
#include "catalog/pg_proc.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/hsearch.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "base/catalog_scan.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/invalidation.h"
#include "base/own_objects.h"
#include "base/own_scan.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "tables/owned_sequences.h"
#include "tables/table.h"

/* ------------------------------------------------------------------
 * What it may consist of
 * ------------------------------------------------------------------
 */

bool
paxos_catalog_names(Oid catalog_id, Oid index, AttrNumber column, Oid relid)
{
	return paxos_scan_oid(catalog_id, index, column, relid) != NIL;
}

Oid
paxos_consensus_owner(Oid relid)
{
	Oid table = InvalidOid;
	int32 column;

	switch (get_rel_relkind(relid))
	{
		case RELKIND_RELATION:
		case RELKIND_MATVIEW:
		case RELKIND_PARTITIONED_TABLE:
			table = relid;
			break;
		case RELKIND_INDEX:
		case RELKIND_PARTITIONED_INDEX:
			table = IndexGetRelation(relid, true);
			break;
		case RELKIND_SEQUENCE:
			if ((!sequenceIsOwned(relid, DEPENDENCY_AUTO, &table, &column) &&
				 !sequenceIsOwned(relid, DEPENDENCY_INTERNAL, &table, &column)) ||
				OidIsValid(paxos_sequence_object_table(relid)))
				table = InvalidOid;
			break;
		default:
			break;
	}
	return OidIsValid(table) && paxos_is_consensus_table(table) ? table : InvalidOid;
}

char *
paxos_ddl_column_of_sequence(Oid sequence)
{
	Oid table;
	int32 column;

	if (!sequenceIsOwned(sequence, DEPENDENCY_AUTO, &table, &column) &&
		!sequenceIsOwned(sequence, DEPENDENCY_INTERNAL, &table, &column))
		elog(ERROR, "sequence %u belongs to no column", sequence);
	return get_attname(table, (AttrNumber) column, false);
}

bool
paxos_is_identity_sequence(Oid sequence)
{
	Oid table;
	int32 column;

	return sequenceIsOwned(sequence, DEPENDENCY_INTERNAL, &table, &column);
}

bool
paxos_is_former_serial(Oid sequence)
{
	Oid table;
	int32 column;

	return sequenceIsOwned(sequence, DEPENDENCY_AUTO, &table, &column) &&
		   paxos_is_identity_sequence(paxos_ddl_sequence_of(table, (AttrNumber) column));
}

char *
paxos_ddl_sequence_name(Oid sequence)
{
	return quote_qualified_identifier(paxos_is_former_serial(sequence) ? "serial" : NULL,
									  paxos_ddl_column_of_sequence(sequence));
}

bool
paxos_ddl_is_known(Oid relid)
{
	Oid table = paxos_consensus_owner(relid);

	return OidIsValid(table) && paxos_table_id(table) != 0;
}

bool
paxos_is_temporary_relation(Oid relid)
{
	return isAnyTempNamespace(get_rel_namespace(relid));
}

Oid
paxos_ddl_owner_of(Oid relid)
{
	HeapTuple tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relid));
	Oid owner;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "cache lookup failed for relation %u", relid);
	owner = ((Form_pg_class) GETSTRUCT(tuple))->relowner;
	ReleaseSysCache(tuple);
	return owner;
}

Oid
paxos_ddl_sequence_of(Oid table, AttrNumber attnum)
{
	Oid serial = InvalidOid;
	ListCell *lc;

	foreach (lc, paxos_sequence_parts(table))
	{
		Oid owner;
		int32 of;

		if (sequenceIsOwned(lfirst_oid(lc), DEPENDENCY_INTERNAL, &owner, &of) && of == attnum)
			return lfirst_oid(lc);
		if (!OidIsValid(serial) && sequenceIsOwned(lfirst_oid(lc), DEPENDENCY_AUTO, &owner, &of) &&
			of == attnum)
			serial = lfirst_oid(lc);
	}
	return serial;
}

void
paxos_ddl_forget_table(int64 table_id, Oid relid)
{
	Relation tables = paxos_open_internal("tables", RowExclusiveLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;

	ScanKeyInit(&key, 1, BTEqualStrategyNumber, F_INT8EQ, Int64GetDatum(table_id));
	scan = systable_beginscan(tables, PaxosPrimaryKeyIndex(tables), true, NULL, 1, &key);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
		CatalogTupleDelete(tables, &tuple->t_self);
	systable_endscan(scan);
	table_close(tables, RowExclusiveLock);
	CacheInvalidateRelcacheByRelid(relid);
}

/*
 * ---- tables ----
 */

/*
 * The extension's own relations by name, which every write asks for a dozen times.  What was found
 * stays until PostgreSQL says that the row of some relation has changed: after DROP EXTENSION and CREATE
 * EXTENSION they are others.  An entry's place follows from where the caller's text lies, as a rule a
 * constant.
 */
typedef struct OwnRelation
{
	Oid relid;
	char name[NAMEDATALEN];
} OwnRelation;

static OwnRelation own_relations[64];
static bool own_are_forgotten = true;

static void
forget_own_relations(Datum arg, int cache, uint32 hash)
{
	own_are_forgotten = true;
}

/* An index is not a member of the extension itself; its table is. */
static Oid
find_own_relation(const char *name)
{
	Oid schema = paxos_own_schema();
	Oid relid = OidIsValid(schema) ? get_relname_relid(name, schema) : InvalidOid;
	Oid member = relid;

	if (OidIsValid(relid) && get_rel_relkind(relid) == RELKIND_INDEX)
		member = IndexGetRelation(relid, true);
	return paxos_is_own_object(RelationRelationId, member) ? relid : InvalidOid;
}

Oid
paxos_internal_relid(const char *name)
{
	static bool registered = false;
	OwnRelation *own = &own_relations[((uintptr_t) name >> 2) % lengthof(own_relations)];
	Oid relid;

	if (!registered)
	{
		CacheRegisterSyscacheCallback(RELNAMENSP, forget_own_relations, (Datum) 0);
		CacheRegisterSyscacheCallback(NAMESPACENAME, forget_own_relations, (Datum) 0);
		registered = true;
	}
	if (own_are_forgotten)
		memset(own_relations, 0, sizeof(own_relations));
	own_are_forgotten = false;
	if (OidIsValid(own->relid) && strcmp(own->name, name) == 0)
		return own->relid;

	relid = find_own_relation(name);
	if (!own_are_forgotten && strlen(name) < NAMEDATALEN)
	{
		own->relid = relid;
		strlcpy(own->name, name, NAMEDATALEN);
	}
	return relid;
}

Oid
paxos_internal_function(const char *name, int n_types, const Oid *types)
{
	Oid schema = paxos_own_schema();
	Oid function;

	if (!OidIsValid(schema))
		return InvalidOid;
	function =
		GetSysCacheOid3(PROCNAMEARGSNSP, Anum_pg_proc_oid, CStringGetDatum(name),
						PointerGetDatum(buildoidvector(types, n_types)), ObjectIdGetDatum(schema));
	if (paxos_is_own_object(ProcedureRelationId, function))
		return function;
	paxos_require_script();
	return InvalidOid;
}

Relation
paxos_open_internal(const char *name, LOCKMODE mode)
{
	Oid relid = paxos_internal_relid(name);

	if (!OidIsValid(relid))
		paxos_require_script();
	if (!OidIsValid(relid))
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("table %s.%s does not exist", PAXOS_SCHEMA, name),
				 errhint("Run CREATE EXTENSION paxos_ext in database \"%s\".", paxos_database)));
	return table_open(relid, mode);
}

/* Columns of paxos.tables; src/sql/30-learner.sql. */
#define TABLES_TABLE_ID 1
#define TABLES_RELID 2
#define TABLES_ALTERED 3

static void register_callback(void);

/*
 * ---- replicated table ids ----
 *
 * Only what was found is cached.  A row of paxos.tables goes away only with its
 * relation, whose relcache invalidation strikes the entry; a row that appears
 * later was not cached.
 */

typedef struct IdEntry
{
	int64 table_id; /* hash key */
	Oid relid;
} IdEntry;

typedef struct RelidEntry
{
	Oid relid; /* hash key */
	int64 table_id;
} RelidEntry;

static HTAB *by_id = NULL;
static HTAB *by_relid = NULL;

static void
map_init(void)
{
	HASHCTL ctl = {0};

	if (by_relid != NULL)
		return;
	register_callback();
	ctl.hcxt = TopMemoryContext;
	ctl.keysize = sizeof(int64);
	ctl.entrysize = sizeof(IdEntry);
	if (by_id == NULL)
		by_id = hash_create("paxos tables by id", 64, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	ctl.keysize = sizeof(Oid);
	ctl.entrysize = sizeof(RelidEntry);
	by_relid =
		hash_create("paxos tables by relation", 64, &ctl, HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
}

/* Find the row of paxos.tables that 'key' names; true if there is one. */
static bool
map_read(ScanKey key, bool by_table_id, int64 *table_id, Oid *relid, int64 *altered)
{
	Oid tables = paxos_internal_relid("tables");
	Oid index = paxos_internal_relid(by_table_id ? "tables_pkey" : "tables_relid_key");
	Relation rel;
	SysScanDesc scan;
	HeapTuple tuple;
	bool found = false;

	if (!OidIsValid(tables) || !OidIsValid(index))
		return false;
	rel = table_open(tables, AccessShareLock);
	scan = paxos_own_scan(rel, index, 1, key);
	tuple = systable_getnext(scan);
	if (HeapTupleIsValid(tuple))
	{
		bool isnull;

		*table_id =
			DatumGetInt64(heap_getattr(tuple, TABLES_TABLE_ID, RelationGetDescr(rel), &isnull));
		*relid =
			DatumGetObjectId(heap_getattr(tuple, TABLES_RELID, RelationGetDescr(rel), &isnull));
		*altered =
			DatumGetInt64(heap_getattr(tuple, TABLES_ALTERED, RelationGetDescr(rel), &isnull));
		found = true;
	}
	systable_endscan(scan);
	table_close(rel, AccessShareLock);
	return found;
}

/* The two tables mirror each other: an entry of one without its partner would
 * be passed over by map_forget(). */
static void
map_remember(int64 table_id, Oid relid)
{
	IdEntry *id;
	RelidEntry *entry;
	bool found;

	id = hash_search(by_id, &table_id, HASH_ENTER, &found);
	if (found && id->relid != relid)
		(void) hash_search(by_relid, &id->relid, HASH_REMOVE, NULL);
	id->relid = relid;
	entry = hash_search(by_relid, &relid, HASH_ENTER, &found);
	if (found && entry->table_id != table_id)
		(void) hash_search(by_id, &entry->table_id, HASH_REMOVE, NULL);
	entry->table_id = table_id;
}

Oid
paxos_table_relid(int64 table_id)
{
	IdEntry *known;
	ScanKeyData key;
	int64 found_id;
	int64 altered;
	Oid relid;

	map_init();
	known = hash_search(by_id, &table_id, HASH_FIND, NULL);
	if (known != NULL)
		return known->relid;

	ScanKeyInit(&key, TABLES_TABLE_ID, BTEqualStrategyNumber, F_INT8EQ, Int64GetDatum(table_id));
	if (!map_read(&key, true, &found_id, &relid, &altered))
	{
		/* It has not been dropped, so a slot that names it must wait. */
		if (table_id == PAXOS_KV_EXPIRY_TABLE_ID)
			ereport(ERROR,
					(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					 errmsg("table %s.%s is missing on this node", PAXOS_SCHEMA, "kv_expiry"),
					 errhint("Execute ALTER EXTENSION paxos_ext UPDATE here, too.")));
		return InvalidOid;
	}
	map_remember(table_id, relid);
	return relid;
}

int64
paxos_table_id(Oid relid)
{
	RelidEntry *known;
	ScanKeyData key;
	int64 table_id;
	int64 altered;
	Oid found_relid;

	map_init();
	known = hash_search(by_relid, &relid, HASH_FIND, NULL);
	if (known != NULL)
		return known->table_id;

	ScanKeyInit(&key, TABLES_RELID, BTEqualStrategyNumber, F_OIDEQ, ObjectIdGetDatum(relid));
	if (!map_read(&key, false, &table_id, &found_relid, &altered))
		return 0;
	map_remember(table_id, relid);
	return table_id;
}

int64
paxos_table_altered(int64 table_id)
{
	ScanKeyData key;
	int64 found_id;
	Oid relid;
	int64 altered;

	ScanKeyInit(&key, TABLES_TABLE_ID, BTEqualStrategyNumber, F_INT8EQ, Int64GetDatum(table_id));
	if (!map_read(&key, true, &found_id, &relid, &altered))
		return 0;
	return altered;
}

/*
 * ---- names ----
 */

static void is_gone(Oid relid) pg_attribute_noreturn();

static void
is_gone(Oid relid)
{
	ereport(ERROR,
			(errcode(ERRCODE_UNDEFINED_TABLE), errmsg("relation with OID %u does not exist", relid),
			 errdetail("It was dropped concurrently.")));
}

char *
paxos_relation_name(Oid relid)
{
	char *name = get_rel_name(relid);

	if (name == NULL)
		is_gone(relid);
	return name;
}

void (*paxos_lock_schema_with)(Oid class_id, Oid object_id, LOCKMODE mode) = NULL;

void
paxos_schema_keep_name(Oid nsp)
{
	if (OidIsValid(nsp) && paxos_lock_schema_with != NULL)
		paxos_lock_schema_with(NamespaceRelationId, nsp, AccessShareLock);
}

void
paxos_schema_keep_name_for_sql(Oid nsp)
{
	if (paxos_trying || paxos_applying || InSecurityRestrictedOperation())
		paxos_schema_keep_name(nsp);
}

char *
paxos_schema_name(Oid nsp)
{
	char *name;

	paxos_schema_keep_name_for_sql(nsp);
	name = get_namespace_name(nsp);
	if (name == NULL)
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_SCHEMA),
						errmsg("schema with OID %u does not exist", nsp),
						errdetail("It was dropped concurrently.")));
	paxos_trial_note_schema_name(nsp, name);
	return name;
}

char *
paxos_schema_of(Oid relid)
{
	Oid nsp = get_rel_namespace(relid);

	if (!OidIsValid(nsp))
		is_gone(relid);
	return paxos_schema_name(nsp);
}

char *
paxos_qualified_name(Oid relid)
{
	char *schema = paxos_schema_of(relid);

	return quote_qualified_identifier(schema, paxos_relation_name(relid));
}

RangeVar *
paxos_range_var(Oid relid)
{
	char *schema = paxos_schema_of(relid);

	return makeRangeVar(schema, paxos_relation_name(relid), -1);
}

static void
map_forget(Oid relid)
{
	RelidEntry *entry;

	if (by_relid == NULL)
		return;
	if (OidIsValid(relid))
	{
		entry = hash_search(by_relid, &relid, HASH_FIND, NULL);
		if (entry != NULL)
		{
			(void) hash_search(by_id, &entry->table_id, HASH_REMOVE, NULL);
			(void) hash_search(by_relid, &relid, HASH_REMOVE, NULL);
		}
	}
	else
	{
		HASH_SEQ_STATUS seq;

		hash_seq_init(&seq, by_relid);
		while ((entry = hash_seq_search(&seq)) != NULL)
		{
			(void) hash_search(by_id, &entry->table_id, HASH_REMOVE, NULL);
			(void) hash_search(by_relid, &entry->relid, HASH_REMOVE, NULL);
		}
	}
}

/*
 * ---- is it a consensus table? ----
 *
 * For a table with storage one look into the syscache says it.  A partitioned table has
 * no access method (before 17; later it need not have the one of its partitions): it is
 * one if paxos.tables has it.  That is asked for every statement on a partitioned
 * table of any kind, so both answers are cached; a row of paxos.tables neither comes nor
 * goes without an invalidation of the relation.
 */

typedef struct TreeEntry
{
	Oid relid; /* hash key */
	bool consensus;
} TreeEntry;

static HTAB *trees = NULL;

static bool
is_partitioned_consensus(Oid relid)
{
	TreeEntry *entry;
	bool consensus;

	if (trees == NULL)
	{
		HASHCTL ctl = {0};

		register_callback();
		ctl.keysize = sizeof(Oid);
		ctl.entrysize = sizeof(TreeEntry);
		ctl.hcxt = TopMemoryContext;
		trees = hash_create("paxos partitioned tables", 16, &ctl,
							HASH_ELEM | HASH_BLOBS | HASH_CONTEXT);
	}
	entry = hash_search(trees, &relid, HASH_FIND, NULL);
	if (entry != NULL)
		return entry->consensus;
	consensus = paxos_table_id(relid) != 0;
	entry = hash_search(trees, &relid, HASH_ENTER, NULL);
	entry->consensus = consensus;
	return consensus;
}

bool
paxos_is_consensus_table(Oid relid)
{
	Oid am = paxos_own_access_method();
	HeapTuple tuple;
	Form_pg_class form;
	char relkind;
	Oid relam;

	if (!OidIsValid(am))
		return false;
	tuple = SearchSysCache1(RELOID, ObjectIdGetDatum(relid));
	if (!HeapTupleIsValid(tuple))
		return false;
	form = (Form_pg_class) GETSTRUCT(tuple);
	relkind = form->relkind;
	/* REFRESH ... CONCURRENTLY makes a temporary table with the access method of its view. */
	relam = form->relpersistence != RELPERSISTENCE_TEMP ? form->relam : InvalidOid;
	ReleaseSysCache(tuple);
	if (relkind == RELKIND_PARTITIONED_TABLE)
		return is_partitioned_consensus(relid);
	return relam == am;
}

static void
trees_forget(Oid relid)
{
	if (trees == NULL)
		return;
	if (OidIsValid(relid))
		(void) hash_search(trees, &relid, HASH_REMOVE, NULL);
	else
	{
		HASH_SEQ_STATUS seq;
		TreeEntry *entry;

		hash_seq_init(&seq, trees);
		while ((entry = hash_seq_search(&seq)) != NULL)
			(void) hash_search(trees, &entry->relid, HASH_REMOVE, NULL);
	}
}

/*
 * ---- forgetting ----
 */

static void
relcache_callback(Datum arg, Oid relid)
{
	map_forget(relid);
	trees_forget(relid);
}

static void
register_callback(void)
{
	static bool registered = false;

	if (!registered)
	{
		paxos_register_relcache_callback(relcache_callback);
		registered = true;
	}
}

void
paxos_table_forget(void)
{
	map_forget(InvalidOid);
	trees_forget(InvalidOid);
}
