/*
 * rename.c
 *	  A further database gets the name that the root's log has for it.
 *
 * One transaction in that database changes pg_database and paxos.further_database.  The place follows afterwards, also if a crash
 * has come in between.  No client gets in while the place, the catalog and the log disagree (drain/admission.c).  Sessions that
 * have come after the statement's check are ended.
 *
 * A node that has missed several statements can find the name taken, for example because two databases have swapped theirs.
 * The database then steps aside, so that its own name is free.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_database.h"
#include "commands/dbcommands.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "storage/procarray.h"
#include "utils/builtins.h"
#include "utils/inval.h"

#include "base/database_worker.h"
#include "base/error.h"
#include "base/hold_off.h"
#include "base/require.h"
#include "replicated/own_table.h"
#include "roles/catalog_write.h"
#include "server/rename.h"

PG_FUNCTION_INFO_V1(paxos_sql_database_oid);

/* paxos.database_oid(number bigint) RETURNS oid */
Datum
paxos_sql_database_oid(PG_FUNCTION_ARGS)
{
	PaxosDatabasePlace place;

	paxos_require_database();
	if (!paxos_place_get(paxos_place_numbered(PG_GETARG_INT64(0)), &place))
		PG_RETURN_NULL();
	PG_RETURN_OID(place.database);
}

/* The lock keeps logins out, as in PostgreSQL's own statement, which refuses the current database. */
static char *
rename_here(const void *name)
{
	int sessions;
	int prepared;

	LockSharedObject(DatabaseRelationId, MyDatabaseId, 0, AccessExclusiveLock);
	TerminateOtherDBBackends(MyDatabaseId);
	if (CountOtherDBBackends(MyDatabaseId, &sessions, &prepared))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_IN_USE),
						errmsg("it cannot be renamed, because its sessions do not end")));
	paxos_database_set_column(MyDatabaseId, Anum_pg_database_datname, PointerGetDatum(name));
	paxos_own_row_update("further_database", (PaxosOwnColumn[]){{"name", name}, {0}});
	ForceSyncCommit();
	return NULL;
}

/* The processes of a database know its name, so new ones are started. */
static void
take_name(int cluster, PaxosDatabasePlace *place, const char *name)
{
	NameData new_name;

	namestrcpy(&new_name, name);
	paxos_place_stop_workers(cluster);
	PG_TRY();
	{
		paxos_workers_hold_off(cluster, true);
		TerminateOtherDBBackends(place->database); /* one of them can have a lock on it */
		(void) paxos_database_worker_call(-1, place->database, rename_here, &new_name,
										  sizeof(new_name));
		place->name = new_name;
		paxos_place_update(cluster, place);
	}
	PG_FINALLY();
	{
		paxos_workers_hold_off(cluster, false);
		paxos_place_renew_workers(cluster);
	}
	PG_END_TRY();
	ereport(LOG, (errmsg("paxos steward: a database was renamed to \"%s\"", name)));
}

bool
paxos_rename_follow(int cluster, PaxosDatabasePlace *place, const char *name)
{
	char *aside = psprintf("paxos_renaming_" INT64_FORMAT, place->number);
	char *in_catalog;
	bool is_taken;

	AcceptInvalidationMessages();
	in_catalog = get_database_name(place->database);
	if (in_catalog != NULL && strcmp(in_catalog, NameStr(place->name)) != 0)
	{
		take_name(cluster, place, in_catalog);
		return true;
	}
	if (strcmp(name, NameStr(place->name)) == 0)
		return false;
	is_taken = OidIsValid(get_database_oid(name, true)) || paxos_place_named(name) >= 0;
	if (!is_taken || strcmp(aside, NameStr(place->name)) != 0)
		take_name(cluster, place, is_taken ? aside : name);
	else if (paxos_place_named(name) < 0)
		ereport(ERROR, (errcode(ERRCODE_DUPLICATE_DATABASE),
						errmsg("a local database of this name is in the way; rename or drop it")));
	return true;
}
