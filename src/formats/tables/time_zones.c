/*
 * time_zones.c
 *	  Have the rules of time zones changed under this node, as they do with a new tzdata?
 *
 * PostgreSQL takes "at AT TIME ZONE 'Europe/Kyiv'" for immutable, and does not write down by
 * which rules it was computed.  By new ones an index over it misses rows, and a stored column or
 * a constraint is of the old ones.  That stops no node: values travel, a row is found by its key,
 * and what every node would have to compute alike has been refused since 1.1
 * (ddl/deparse/suspect.c).  It remains an index that is not unique, a definition of 1.0, or an
 * ordinary table.
 *
 * Owns: paxos.zone_files, which has the release that this node has worked with; the alarm "time
 * zones changed", which names what depends on them.  Where nothing does, a line in the log is all:
 * there are several releases a year.  The repair is CALL paxos_rebuild_text() (tables/library.c).
 *
 * The release is that of the file tzdata.zi beside the zones where PostgreSQL uses the system's,
 * and else its own minor release, which brings the zones along.  A system that says neither is
 * never called changed.  Processes keep rules that they have read, so the learner looks when it
 * begins.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/indexing.h"
#include "common/config_info.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "storage/fd.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/alarm.h"
#include "base/compat.h"
#include "tables/table.h"
#include "tables/time_zones.h"
#include "values/portable.h"

/* More are only counted in the alarm. */
#define DEPENDENTS_NAMED 5

/*
 * ---- releases ----
 */

/* Where the system's zone files are; NULL: PostgreSQL has its own. */
static char *
system_directory(void)
{
	static const char option[] = "--with-system-tzdata=";
	size_t n;
	ConfigData *config = get_configdata(my_exec_path, &n);

	for (size_t i = 0; i < n; i++)
	{
		const char *at;

		if (strcmp(config[i].name, "CONFIGURE") != 0)
			continue;
		at = strstr(config[i].setting, option);
		if (at == NULL)
			return NULL;
		at += strlen(option);
		return pnstrdup(at, strcspn(at, "'"));
	}
	return NULL;
}

/* NULL: it does not say. */
static char *
release_now(void)
{
	const char *directory = system_directory();
	const char *server = GetConfigOption("server_version", false, false);
	char line[64] = "";
	char release[64];
	FILE *file;

	if (directory == NULL)
		return psprintf("PostgreSQL %.*s", (int) strcspn(server, " "), server);
	file = AllocateFile(psprintf("%s/tzdata.zi", directory), "r");
	if (file == NULL)
		return NULL;
	if (fgets(line, sizeof(line), file) == NULL)
		line[0] = '\0';
	FreeFile(file);
	return sscanf(line, "# version %63s", release) == 1 ? psprintf("tzdata %s", release) : NULL;
}

/* The one row, or none; its table is open with this lock. */
static HeapTuple
find_row(LOCKMODE mode, Relation *rel)
{
	SysScanDesc scan;
	HeapTuple tuple;

	*rel = paxos_open_internal("zone_files", mode);
	scan = systable_beginscan(*rel, InvalidOid, false, SnapshotSelf, 0, NULL);
	tuple = systable_getnext(scan);
	if (HeapTupleIsValid(tuple))
		tuple = heap_copytuple(tuple);
	systable_endscan(scan);
	return tuple;
}

/* NULL: none was written down. */
static char *
release_known(void)
{
	Relation rel;
	HeapTuple tuple = find_row(AccessShareLock, &rel);
	char *release = NULL;
	bool isnull;

	if (HeapTupleIsValid(tuple))
		release = TextDatumGetCString(heap_getattr(tuple, 1, RelationGetDescr(rel), &isnull));
	table_close(rel, AccessShareLock);
	return release;
}

void
paxos_zones_remember(void)
{
	Relation rel;
	HeapTuple old = find_row(ShareRowExclusiveLock, &rel);
	char *release = release_now();

	if (HeapTupleIsValid(old))
		CatalogTupleDelete(rel, &old->t_self);
	if (release != NULL)
	{
		Datum value = CStringGetTextDatum(release);
		bool isnull = false;

		CatalogTupleInsert(rel, heap_form_tuple(RelationGetDescr(rel), &value, &isnull));
	}
	table_close(rel, NoLock);
}

bool
paxos_zones_changed(void)
{
	const char *known = release_known();
	const char *now = release_now();

	return known != NULL && now != NULL && strcmp(known, now) != 0;
}

/*
 * ---- what depends on them ----
 */

static bool
depends(Node *node, void *context)
{
	return node != NULL &&
		   (paxos_portable_goes_by_zones(node) || expression_tree_walker(node, depends, context));
}

/* What was computed with time zones, in words; empty: nothing. */
static char *
dependents(void)
{
	StringInfoData names;
	const char *last = "";
	int n = 0;

	initStringInfo(&names);
	SPI_connect();
	if (SPI_execute(
			"SELECT 'index ' || indexrelid::regclass, indexprs::text FROM pg_index"
			" WHERE indexprs IS NOT NULL"
			" UNION ALL SELECT 'index ' || indexrelid::regclass, indpred::text FROM pg_index"
			" WHERE indpred IS NOT NULL"
			" UNION ALL SELECT format('column %I of %s', attname, attrelid::regclass), adbin::text"
			" FROM pg_attrdef JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum"
			" WHERE attgenerated = 's'"
			" UNION ALL SELECT format('constraint %I of %s', conname,"
			" CASE WHEN conrelid <> 0 THEN conrelid::regclass::text ELSE contypid::regtype::text END),"
			" conbin::text FROM pg_constraint WHERE conbin IS NOT NULL"
			" UNION ALL SELECT 'partitions of ' || partrelid::regclass, partexprs::text"
			" FROM pg_partitioned_table WHERE partexprs IS NOT NULL"
			" ORDER BY 1",
			true, 0) != SPI_OK_SELECT)
		elog(ERROR, "could not list what may depend on time zones");
	for (uint64 i = 0; i < SPI_processed; i++)
	{
		char *name = SPI_getvalue(SPI_tuptable->vals[i], SPI_tuptable->tupdesc, 1);
		char *tree = SPI_getvalue(SPI_tuptable->vals[i], SPI_tuptable->tupdesc, 2);

		if (strcmp(name, last) == 0 || !depends(stringToNode(tree), NULL))
			continue;
		last = name;
		if (n++ < DEPENDENTS_NAMED)
			appendStringInfo(&names, "%s%s", n > 1 ? ", " : "", name);
	}
	if (n > DEPENDENTS_NAMED)
		appendStringInfo(&names, " and %d more", n - DEPENDENTS_NAMED);
	SPI_finish();
	return names.data;
}

/*
 * ---- the learner ----
 */

bool
paxos_zones_look(void)
{
	const char *known = release_known();
	const char *now = release_now();

	if (now == NULL)
		return false;
	if (known == NULL)
		paxos_zones_remember();
	else if (strcmp(known, now) != 0)
	{
		const char *names = dependents();

		if (*names != '\0')
		{
			paxos_alarm_raise(PAXOS_ALARM_ZONES, 0,
							  psprintf("the time zone files were those of %s and are those of %s; "
									   "this was computed with the old ones: %s",
									   known, now, names));
			return true;
		}
		ereport(LOG, (errmsg("paxos learner: the time zone files were those of %s and are those of "
							 "%s; nothing in this database depends on them",
							 known, now)));
		paxos_zones_remember();
	}
	(void) paxos_alarm_clear(PAXOS_ALARM_ZONES, 0);
	return false;
}
