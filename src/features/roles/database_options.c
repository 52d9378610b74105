/*
 * database_options.c
 *	  ALLOW_CONNECTIONS, CONNECTION LIMIT and IS_TEMPLATE on a replicated server.
 *
 * They are changes in the root's log, like those of roles.  So they are part of their transaction, and logins wait for them.
 * The root's learner stores them (replicated/server.c), and writes them to pg_database.  The launcher does the latter if the
 * database was missing or being loaded at that time, or if a snapshot has brought them.
 *
 * Invariant: whoever writes them holds SHARE UPDATE EXCLUSIVE on the root database.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_database.h"
#include "miscadmin.h"
#include "storage/lock.h"
#include "utils/builtins.h"

#include "base/error.h"
#include "base/places.h"
#include "base/shmem.h"
#include "replicated/server.h"
#include "roles/catalog_write.h"
#include "roles/database_options.h"

static PaxosCatalogKey
key_of(Oid database)
{
	return paxos_key_of_object(DatabaseRelationId, database);
}

static bool
read_catalog(Oid database, PaxosDatabaseOptions *options)
{
	HeapTuple row = paxos_catalog_row(key_of(database), NULL);
	Form_pg_database form;

	if (row == NULL)
		return false;
	form = (Form_pg_database) GETSTRUCT(row);
	*options = (PaxosDatabaseOptions){form->datistemplate, form->datconnlimit, form->datallowconn};
	return true;
}

static bool
differs(int64 number, Oid database, PaxosDatabaseOptions *wanted)
{
	PaxosDatabaseOptions has;

	return paxos_listed_database_options(number, wanted) && read_catalog(database, &has) &&
		   (has.is_template != wanted->is_template ||
			has.connection_limit != wanted->connection_limit ||
			has.allows_connections != wanted->allows_connections);
}

static void
write_catalog(int64 number, Oid database)
{
	PaxosDatabaseOptions wanted;

	if (!differs(number, database, &wanted))
		return;
	paxos_database_set_column(database, Anum_pg_database_datistemplate,
							  BoolGetDatum(wanted.is_template));
	paxos_database_set_column(database, Anum_pg_database_datconnlimit,
							  Int32GetDatum(wanted.connection_limit));
	paxos_database_set_column(database, Anum_pg_database_datallowconn,
							  BoolGetDatum(wanted.allows_connections));
}

bool
paxos_alters_database_options(const AlterDatabaseStmt *stmt)
{
	return paxos_server_is_whole() && paxos_cluster_find(stmt->dbname) >= 0 &&
		   stmt->options != NIL &&
		   strcmp(linitial_node(DefElem, stmt->options)->defname, "tablespace") != 0;
}

List *
paxos_database_options_describe(Oid database)
{
	PaxosDatabasePlace place = {0};
	PaxosDatabaseOptions options;

	if (!read_catalog(database, &options) ||
		(database != MyDatabaseId && !paxos_place_get(paxos_place_of_database(database), &place)))
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_DATABASE),
						errmsg("the database has been dropped concurrently")));
	return paxos_role_change_add(
		NIL, PAXOS_ROLE_OPTIONS, NULL, psprintf(INT64_FORMAT, place.number),
		psprintf("%c%c%d", options.is_template ? 't' : 'f', options.allows_connections ? 't' : 'f',
				 options.connection_limit));
}

/* A snapshot that is being loaded keeps the row of its database locked. */
void
paxos_database_options_apply(const PaxosRoleChange *change)
{
	int64 number = strtoi64(change->name, NULL, 10);
	int cluster = paxos_place_numbered(number);
	PaxosDatabasePlace place;

	paxos_listed_alter(
		number, (PaxosDatabaseOptions){.is_template = change->value[0] == 't',
									   .allows_connections = change->value[1] == 't',
									   .connection_limit = pg_strtoint32(change->value + 2)});
	if (number == 0)
		write_catalog(number, MyDatabaseId);
	else if (paxos_place_get(cluster, &place) &&
			 pg_atomic_read_u32(&paxos_shared_of(cluster)->loading_pid) == 0)
		write_catalog(number, place.database);
}

void
paxos_database_options_follow(int64 number, Oid database)
{
	PaxosDatabaseOptions wanted;
	LOCKTAG root;

	SET_LOCKTAG_OBJECT(root, InvalidOid, DatabaseRelationId, MyDatabaseId, 0);
	if (differs(number, database, &wanted) &&
		!TransactionIdIsValid(paxos_catalog_writer(key_of(database))) &&
		LockAcquire(&root, ShareUpdateExclusiveLock, false, true) != LOCKACQUIRE_NOT_AVAIL)
		write_catalog(number, database);
}
