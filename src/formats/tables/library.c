/*
 * library.c
 *	  Has the library that orders text (libc, ICU) changed under the indexes of this
 *	  node, as it does when the operating system is upgraded?
 *
 * PostgreSQL writes down with which version of its collation a database was made, and
 * warns at each connection when the system has another one.  It goes on using indexes
 * that may be out of order by the new rules.  Here a row that is not found through such
 * an index would be changed on the other nodes and not on this one, and a duplicate that
 * was not noticed here would stop the learners of all others.
 *
 * Owns: the alarm "library changed"; which consensus tables wait; CALL
 * paxos_rebuild_text(), which rebuilds what may be out of order, writes the new versions
 * down, and is the whole repair.  Who does the same by hand, as PostgreSQL's warning
 * says, has done it, too: the recorded versions are all that is asked here.
 *
 * Not its business: who is held up (apply/command_tables.c asks for each command, and
 * paxos_known_table_id() for whatever a session sends about a table), and that the slot is
 * tried again (learner/state.c); what nodes with different libraries would compute differently, which
 * does not travel (values/expression_write.c).
 *
 * The versions of the database's default collation and of replicated collations decide for consensus
 * tables, and those of the system's collations as far as their indexes use them.  The
 * rebuilding looks at every collation and every index of the database, because writing
 * down the new version silences PostgreSQL's warning for all of them.  It rebuilds what was
 * computed with other time zone rules along with them (tables/time_zones.c), which keeps nobody waiting.
 *
 * A version that was not recorded, as for locale C, never differs.
 *
 * The tables that wait are listed once, when the difference is seen: what is made later is
 * made in the new order.  The list is the learner's own; shared memory says only whether
 * there is a difference, so that sessions need not look.  A crash forgets both, and the
 * next learner looks before it applies anything.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/stratnum.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/index.h"
#include "catalog/pg_am.h"
#include "catalog/pg_collation.h"
#include "catalog/pg_database.h"
#include "catalog/pg_index.h"
#include "catalog/pg_opclass.h"
#include "catalog/pg_opfamily.h"
#include "catalog/pg_type.h"
#include "commands/dbcommands.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "nodes/parsenodes.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/ruleutils.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "base/alarm.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/own_objects.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "tables/damage.h"
#include "tables/library.h"
#include "tables/object.h"
#include "tables/stored_tree.h"
#include "tables/table.h"
#include "tables/time_zones.h"
#include "values/inner_types.h"
#include "values/portable.h"

PG_FUNCTION_INFO_V1(paxos_rebuild_text);

/* More tables are only counted in the alarm. */
#define TABLES_NAMED 5

#define REMEDY "Run CALL paxos_rebuild_text() on this node."

/* Collations that were asked about, in one look. */
typedef struct Versions
{
	List *changed;
	List *same;
	bool zones; /* time zone rules count, and have changed */
} Versions;

/* The learner's: numbers of the tables that wait. */
static int64 *waiting = NULL;
static int n_waiting = 0;
static bool listed = false;

/*
 * ---- versions ----
 */

/* What the system has now, by one of PostgreSQL's functions; NULL: it does not say. */
static char *
actual_version(Oid function, Oid object)
{
	LOCAL_FCINFO(fcinfo, 1);
	FmgrInfo finfo;
	Datum version;

	fmgr_info(function, &finfo);
	InitFunctionCallInfoData(*fcinfo, &finfo, 1, InvalidOid, NULL, NULL);
	fcinfo->args[0].value = ObjectIdGetDatum(object);
	fcinfo->args[0].isnull = false;
	version = FunctionCallInvoke(fcinfo);
	return fcinfo->isnull ? NULL : TextDatumGetCString(version);
}

/* What was written down; NULL: nothing was. */
static char *
recorded_version(int cache, Oid object, AttrNumber column)
{
	HeapTuple tuple = SearchSysCache1(cache, ObjectIdGetDatum(object));
	bool isnull;
	Datum version;
	char *result;

	if (!HeapTupleIsValid(tuple))
		return NULL;
	version = SysCacheGetAttr(cache, tuple, column, &isnull);
	result = isnull ? NULL : TextDatumGetCString(version);
	ReleaseSysCache(tuple);
	return result;
}

/* Without one of them there is nothing to compare, nor could it be written down. */
static bool
differ(const char *recorded, const char *actual)
{
	return recorded != NULL && actual != NULL && strcmp(recorded, actual) != 0;
}

static bool
database_changed(char **recorded, char **actual)
{
	*recorded = recorded_version(DATABASEOID, MyDatabaseId, Anum_pg_database_datcollversion);
	*actual = actual_version(F_PG_DATABASE_COLLATION_ACTUAL_VERSION, MyDatabaseId);
	return differ(*recorded, *actual);
}

static bool
collation_changed(Versions *v, Oid collation)
{
	char *recorded;
	char *actual;
	bool changed;

	if (!OidIsValid(collation) || collation == C_COLLATION_OID || collation == POSIX_COLLATION_OID)
		return false;
	if (list_member_oid(v->changed, collation))
		return true;
	if (list_member_oid(v->same, collation))
		return false;
	if (collation == DEFAULT_COLLATION_OID)
		changed = database_changed(&recorded, &actual);
	else
	{
		changed = differ(recorded_version(COLLOID, collation, Anum_pg_collation_collversion),
						 actual_version(F_PG_COLLATION_ACTUAL_VERSION, collation));
	}
	if (changed)
		v->changed = lappend_oid(v->changed, collation);
	else
		v->same = lappend_oid(v->same, collation);
	return changed;
}

/* Of the collations that consensus tables can use, one that has changed: its description and versions.  Or NULL. */
static char *
changed_collation(char **recorded, char **actual)
{
	ListCell *lc;

	if (database_changed(recorded, actual))
		return "its collation";
	foreach (lc, paxos_objects_of_class(CollationRelationId))
	{
		*recorded = recorded_version(COLLOID, lfirst_oid(lc), Anum_pg_collation_collversion);
		if (*recorded == NULL)
			continue;
		*actual = actual_version(F_PG_COLLATION_ACTUAL_VERSION, lfirst_oid(lc));
		if (differ(*recorded, *actual))
			return psprintf("collation \"%s\"", get_collation_name(lfirst_oid(lc)));
	}
	return NULL;
}

/*
 * ---- what depends on them ----
 *
 * From the catalogs' caches alone, without opening the index: the learner must not come
 * across the lock of whoever rebuilds it.
 */

/* Are values of the type ordered by such a collation somewhere inside? */
static bool
type_changed(Versions *v, Oid type)
{
	bool changed = false;
	ListCell *lc;

	foreach (lc, paxos_types_within(type))
	{
		Oid inner = lfirst_oid(lc);
		TupleDesc desc =
			get_typtype(inner) == TYPTYPE_COMPOSITE ? lookup_rowtype_tupdesc_copy(inner, -1) : NULL;

		changed =
			changed || (type_is_range(inner) && collation_changed(v, get_range_collation(inner)));
		changed = changed || (inner == JSONBOID && collation_changed(v, DEFAULT_COLLATION_OID));
		for (int i = 0; desc != NULL && i < desc->natts && !changed; i++)
			changed = !TupleDescAttr(desc, i)->attisdropped &&
					  collation_changed(v, TupleDescAttr(desc, i)->attcollation);
	}
	return changed;
}

/* "=" and "<>" of texts are a matter of their bytes, unless the collation says otherwise. */
static bool
is_equality(Oid op, Oid collation)
{
	Oid negator = get_negator(op);

	return (op_hashjoinable(op, TEXTOID) ||
			(OidIsValid(negator) && op_hashjoinable(negator, TEXTOID))) &&
		   get_collation_isdeterministic(collation);
}

static bool
expression_changed(Node *node, void *context)
{
	Versions *v = context;
	ListCell *lc;

	if (node == NULL)
		return false;
	if (v->zones && paxos_portable_goes_by_zones(node))
		return true;
	foreach (lc, paxos_input_collations(node))
	{
		Oid collation = lfirst_oid(lc);

		if (collation_changed(v, collation) &&
			!(IsA(node, OpExpr) && is_equality(((OpExpr *) node)->opno, collation)) &&
			!(IsA(node, ScalarArrayOpExpr) &&
			  is_equality(((ScalarArrayOpExpr *) node)->opno, collation)))
			return true;
	}
	return expression_tree_walker(node, expression_changed, context);
}

static bool
column_changed(Versions *v, Oid opclass, Oid collation, Oid type)
{
	HeapTuple tuple = SearchSysCache1(CLAOID, ObjectIdGetDatum(opclass));
	Oid family;
	Oid method;

	if (!HeapTupleIsValid(tuple))
		elog(ERROR, "operator class %u is missing", opclass);
	family = ((Form_pg_opclass) GETSTRUCT(tuple))->opcfamily;
	method = ((Form_pg_opclass) GETSTRUCT(tuple))->opcmethod;
	ReleaseSysCache(tuple);

	/* by their bytes, whatever the collation says */
	if (family == TEXT_PATTERN_BTREE_FAM_OID || family == BPCHAR_PATTERN_BTREE_FAM_OID)
		return false;
	if (method == HASH_AM_OID)
		return collation_changed(v, collation) && !get_collation_isdeterministic(collation);
	return collation_changed(v, collation) || type_changed(v, type);
}

/* May the order of this index, or what is in it, be another one by the library of now? */
static bool
index_changed(Versions *v, Oid index)
{
	HeapTuple tuple = SearchSysCache1(INDEXRELID, ObjectIdGetDatum(index));
	static const AttrNumber expressions[] = {Anum_pg_index_indexprs, Anum_pg_index_indpred};
	Form_pg_index form;
	oidvector *collations;
	oidvector *classes;
	bool isnull;
	bool changed = false;

	if (!HeapTupleIsValid(tuple))
		return false; /* dropped meanwhile */
	form = (Form_pg_index) GETSTRUCT(tuple);
	collations = (oidvector *) DatumGetPointer(
		SysCacheGetAttr(INDEXRELID, tuple, Anum_pg_index_indcollation, &isnull));
	classes = (oidvector *) DatumGetPointer(
		SysCacheGetAttr(INDEXRELID, tuple, Anum_pg_index_indclass, &isnull));
	for (int i = 0; i < form->indnkeyatts && !changed; i++)
		changed = column_changed(v, classes->values[i], collations->values[i],
								 get_atttype(index, (AttrNumber) (i + 1)));
	for (int i = 0; i < lengthof(expressions) && !changed; i++)
	{
		Datum tree = SysCacheGetAttr(INDEXRELID, tuple, expressions[i], &isnull);

		if (!isnull)
			changed = expression_changed(stringToNode(TextDatumGetCString(tree)), v);
	}
	ReleaseSysCache(tuple);
	return changed;
}

static bool
table_changed(Versions *v, Oid relid)
{
	Relation indexes = table_open(IndexRelationId, AccessShareLock);
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple tuple;
	bool changed = false;

	ScanKeyInit(&key, Anum_pg_index_indrelid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(relid));
	scan = systable_beginscan(indexes, IndexIndrelidIndexId, true, NULL, 1, &key);
	while (!changed && HeapTupleIsValid(tuple = systable_getnext(scan)))
		changed = index_changed(v, ((Form_pg_index) GETSTRUCT(tuple))->indexrelid);
	systable_endscan(scan);
	table_close(indexes, AccessShareLock);
	return changed;
}

/* Like changed_collation().  The system has hundreds of collations, so only those of consensus tables' indexes count. */
static char *
changed_collation_of_index(char **recorded, char **actual)
{
	Versions v = {NIL, NIL, false};
	Relation indexes = table_open(IndexRelationId, AccessShareLock);
	SysScanDesc scan = systable_beginscan(indexes, InvalidOid, false, NULL, 0, NULL);
	HeapTuple tuple;
	Oid collation = InvalidOid;

	while (!OidIsValid(collation) && HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_index index = (Form_pg_index) GETSTRUCT(tuple);

		/* An index that does not depend on the order can leave an entry, too. */
		v.changed = NIL;
		if (paxos_table_id(index->indrelid) != 0 && index_changed(&v, index->indexrelid) &&
			v.changed != NIL)
			collation = llast_oid(v.changed);
	}
	systable_endscan(scan);
	table_close(indexes, AccessShareLock);
	if (!OidIsValid(collation))
		return NULL;
	*recorded = recorded_version(COLLOID, collation, Anum_pg_collation_collversion);
	*actual = actual_version(F_PG_COLLATION_ACTUAL_VERSION, collation);
	return psprintf("collation \"%s\"", get_collation_name(collation));
}

static void
refuse(const char *table)
{
	ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("indexes of table \"%s\" may be out of order", table),
					errdetail("The collation library has changed since they were built."),
					errhint(REMEDY)));
}

/*
 * ---- the learner ----
 */

static void
forget_list(void)
{
	if (waiting != NULL)
		pfree(waiting);
	waiting = NULL;
	n_waiting = 0;
	listed = false;
}

/* Which tables wait; their names, for the alarm, are added to 'names'. */
static void
list_tables(Versions *v, StringInfo names)
{
	forget_list();

	/* The lock keeps the name ours. */
	table_close(paxos_open_internal("tables", AccessShareLock), NoLock);
	SPI_connect();
	if (SPI_execute("SELECT t.table_id, t.relid::oid FROM paxos.tables t"
					" JOIN pg_catalog.pg_class c ON c.oid = t.relid ORDER BY t.table_id",
					true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not list the tables of this node");
	waiting = MemoryContextAlloc(TopMemoryContext, sizeof(int64) * (SPI_processed + 1));
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		HeapTuple row = SPI_tuptable->vals[i];
		bool isnull;
		Oid relid = DatumGetObjectId(SPI_getbinval(row, SPI_tuptable->tupdesc, 2, &isnull));

		if (!table_changed(v, relid))
			continue;
		if (n_waiting < TABLES_NAMED)
			appendStringInfo(names, "%s%s", n_waiting > 0 ? ", " : "", get_rel_name(relid));
		waiting[n_waiting++] = DatumGetInt64(SPI_getbinval(row, SPI_tuptable->tupdesc, 1, &isnull));
	}
	if (n_waiting > TABLES_NAMED)
		appendStringInfo(names, " and %d more", n_waiting - TABLES_NAMED);
	SPI_finish();
	listed = true;
}

bool
paxos_library_look(bool begins)
{
	Versions v = {NIL, NIL, false};
	char *recorded;
	char *actual;
	const char *collation;
	bool changed;

	if (begins)
		forget_list();

	StartTransactionCommand();
	PushActiveSnapshot(GetTransactionSnapshot());
	collation = changed_collation(&recorded, &actual);
	if (collation == NULL)
		collation = changed_collation_of_index(&recorded, &actual);
	changed = collation != NULL;
	if (changed && !listed)
	{
		StringInfoData names;
		StringInfoData detail;

		initStringInfo(&names);
		initStringInfo(&detail);
		list_tables(&v, &names);
		appendStringInfo(&detail,
						 "indexes of database \"%s\" were built with version %s of %s, "
						 "the system has %s; ",
						 get_database_name(MyDatabaseId), recorded, collation, actual);
		if (n_waiting > 0)
			appendStringInfo(&detail, "nothing is applied to tables whose indexes order text: %s",
							 names.data);
		else
			appendStringInfoString(&detail, "no consensus table depends on it");
		paxos_damage_of_indexes(n_waiting > 0);
		paxos_alarm_raise(PAXOS_ALARM_LIBRARY, 0, detail.data);
	}
	else if (!changed)
	{
		forget_list();
		paxos_damage_of_indexes(false);
		(void) paxos_alarm_clear(PAXOS_ALARM_LIBRARY, 0);
	}
	PopActiveSnapshot();
	CommitTransactionCommand();
	pg_atomic_write_u32(&paxos_shared->library,
						changed ? PAXOS_LIBRARY_CHANGED : PAXOS_LIBRARY_SAME);
	return changed;
}

void
paxos_library_require(int64 table_id)
{
	for (int i = 0; i < n_waiting; i++)
	{
		if (waiting[i] == table_id)
			refuse(paxos_relation_name(paxos_table_relid(table_id)));
	}
}

/*
 * ---- sessions ----
 */

/* The same for a session that is about to change a table, or rows of it, and has it locked. */
static void
paxos_library_require_here(Oid relid)
{
	Versions v = {NIL, NIL, false};

	if (pg_atomic_read_u32(&paxos_shared->library) == PAXOS_LIBRARY_SAME)
		return;
	if (table_changed(&v, relid))
		refuse(paxos_relation_name(relid));
}

/*
 * ---- the repair ----
 */

/* Identifiers of what the query finds, in memory that outlives transactions. */
static List *
find(const char *query, MemoryContext cxt)
{
	int nest_level = paxos_secure_search_path();
	List *found = NIL;
	MemoryContext old;

	if (SPI_execute(query, true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not look into the catalogs: %s", query);
	old = MemoryContextSwitchTo(cxt);
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		bool isnull;

		found = lappend_oid(found, DatumGetObjectId(SPI_getbinval(
									   SPI_tuptable->vals[i], SPI_tuptable->tupdesc, 1, &isnull)));
	}
	MemoryContextSwitchTo(old);
	SPI_freetuptable(SPI_tuptable);
	AtEOXact_GUC(true, nest_level);
	return found;
}

static void
run(const char *statement)
{
	if (SPI_execute(statement, false, 0) != SPI_OK_UTILITY)
		elog(ERROR, "could not execute: %s", statement);
}

/* As REINDEX does, but before the name is looked up, so that it stays that of this index.  False: it is gone. */
static bool
lock_for_rebuild(Oid index)
{
	Oid table = IndexGetRelation(index, true);

	if (!OidIsValid(table))
		return false;
	LockRelationOid(table, ShareLock);
	LockRelationOid(index, AccessExclusiveLock);
	return IndexGetRelation(index, true) == table;
}

/*
 * CALL paxos_rebuild_text()
 *
 * Each index has a transaction of its own, so that its table is locked no longer than it
 * takes, and the old one's disk space is there for the next.  The versions are written
 * down last: a call that was broken off has declared nothing, and can be made again.
 */
Datum
paxos_rebuild_text(PG_FUNCTION_ARGS)
{
	MemoryContext cxt = CurrentMemoryContext;
	List *indexes;
	List *collations;
	ListCell *lc;
	char *recorded;
	char *actual;
	bool zones;
	int n = 0;

	if (fcinfo->context == NULL || !IsA(fcinfo->context, CallContext) ||
		castNode(CallContext, fcinfo->context)->atomic)
		ereport(ERROR, (errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
						errmsg("paxos_rebuild_text() cannot run inside a transaction block")));
	if (!superuser())
		ereport(ERROR, (errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
						errmsg("only superusers may call paxos_rebuild_text()")));
	SPI_connect_ext(SPI_OPT_NONATOMIC);
	indexes = find("SELECT i.indexrelid FROM pg_catalog.pg_index i"
				   " JOIN pg_catalog.pg_class c ON c.oid = i.indexrelid"
				   " WHERE c.relkind = 'i' AND c.relpersistence <> 't' ORDER BY c.relpages, c.oid",
				   cxt);
	collations = find("SELECT oid FROM pg_catalog.pg_collation WHERE collversion IS NOT NULL"
					  " AND collencoding IN (-1, (SELECT encoding FROM pg_catalog.pg_database"
					  " WHERE datname = pg_catalog.current_database()))",
					  cxt);
	zones = paxos_zones_changed();
	foreach (lc, indexes)
	{
		Versions v = {NIL, NIL, zones};
		Oid index = lfirst_oid(lc);

		if (!index_changed(&v, index) || !lock_for_rebuild(index))
			continue;
		paxos_schema_keep_name(get_rel_namespace(index));
		run(psprintf("REINDEX INDEX %s", paxos_qualified_name(index)));
		SPI_commit();
		n++;
	}
	foreach (lc, collations)
	{
		Versions v = {NIL, NIL, false};
		Oid collation = lfirst_oid(lc);

		if (collation_changed(&v, collation))
			run(psprintf("ALTER COLLATION %s REFRESH VERSION", generate_collation_name(collation)));
	}
	if (database_changed(&recorded, &actual))
		run(psprintf("ALTER DATABASE %s REFRESH COLLATION VERSION",
					 quote_identifier(get_database_name(MyDatabaseId))));
	if (zones)
	{
		PushActiveSnapshot(GetTransactionSnapshot());
		paxos_zones_remember();
		PopActiveSnapshot();
	}
	SPI_commit();
	SPI_finish();
	if (zones)
		(void) paxos_alarm_clear(PAXOS_ALARM_ZONES, 0); /* the learner would, in a while */
	paxos_wake_learner();
	ereport(NOTICE, (errmsg_plural("%d index has been rebuilt", "%d indexes have been rebuilt",
								   (unsigned long) n, n)));
	PG_RETURN_VOID();
}

/*
 * ---- replicated table ids ----
 *
 * Only what was found is cached.  A row of paxos.tables goes away only with its
 * relation, whose relcache invalidation strikes the entry; a row that appears
 * later was not cached.
 */

int64
paxos_known_table_id(Oid relid)
{
	int64 id = paxos_table_id(relid);

	if (id == 0)
		ereport(ERROR,
				(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				 errmsg("table \"%s\" is not known to the cluster", paxos_relation_name(relid)),
				 errhint("If it is being converted to a consensus table, retry when the "
						 "conversion has finished.")));
	if (!paxos_applying)
		paxos_library_require_here(relid);
	return id;
}
