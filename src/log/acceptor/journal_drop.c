/*
 * journal_drop.c
 *	  Removing the journal's file with its extension or database.  It holds the values of rows.
 *
 * The file goes when DROP EXTENSION or DROP DATABASE has committed, which PostgreSQL always flushes.  A file that a
 * crash at that moment leaves behind, or a prepared transaction, is removed later: by paxos_journal_unload() if the
 * database remains, and otherwise by the next node that starts on this server.
 *
 * State: whose file goes with this transaction.
 */
#include "postgres.h"

#include "access/xact.h"
#include "access/xlog_internal.h"
#include "catalog/objectaccess.h"
#include "catalog/pg_database.h"
#include "catalog/pg_extension.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "storage/fd.h"
#include "utils/inval.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "acceptor/journal_drop.h"
#include "acceptor/journal_file.h"

static Oid dropped = InvalidOid; /* the database */
static SubTransactionId dropped_in;

void
paxos_journal_drop_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id,
						  void *arg)
{
	if (access != OAT_DROP || OidIsValid(dropped))
		return;
	if (class_id == DatabaseRelationId)
		dropped = object_id;
	else if (class_id == ExtensionRelationId && object_id == get_extension_oid("paxos_ext", true))
		dropped = MyDatabaseId;
	dropped_in = GetCurrentSubTransactionId();
}

void
paxos_journal_drop_at_end(bool committed)
{
	if (committed && OidIsValid(dropped))
		paxos_journal_file_remove(dropped);
	dropped = InvalidOid;
}

void
paxos_journal_drop_at_rollback(SubTransactionId ended)
{
	if (ended <= dropped_in)
		dropped = InvalidOid;
}

void
paxos_journal_remove_orphans(void)
{
	Size prefix = strlen(PAXOS_JOURNAL_FILE_PREFIX);
	DIR *directory = AllocateDir(XLOGDIR);
	struct dirent *entry;

	while ((entry = ReadDirExtended(directory, XLOGDIR, LOG)) != NULL)
	{
		Oid database;

		if (strncmp(entry->d_name, PAXOS_JOURNAL_FILE_PREFIX, prefix) != 0)
			continue;
		database = atooid(entry->d_name + prefix);

		/* A database is created before its file, so a look at the catalog after the file's finds it. */
		InvalidateCatalogSnapshot();
		AcceptInvalidationMessages();
		if (!SearchSysCacheExists1(DATABASEOID, ObjectIdGetDatum(database)))
			paxos_journal_file_remove(database);
	}
	FreeDir(directory);
}
