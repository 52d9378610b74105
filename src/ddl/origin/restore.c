/*
 * restore.c
 *	  Statements of pg_dump's output that need care on a member of a cluster.
 *
 * pg_dump --clean drops every extension and creates it again.  For this one that would take the
 * node out of its cluster in the middle of the restore, with its log and its promises.  What the
 * dump means by it is that the extension's dumped table, paxos.kv, is empty before its rows are
 * loaded; that is done instead.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "miscadmin.h"
#include "utils/guc.h"
#include "utils/guc_tables.h"

#include "base/compat.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/trial.h"
#include "ddl/origin/restore.h"
#include "tables/table.h"

static bool
is_set_by_session(const char *name)
{
	return paxos_setting_record(name)->source == PGC_S_SESSION;
}

/*
 * Every dump begins by making these two settings, and so does each connection of pg_restore.
 * Defaults do not count: the owner of the database can set those for a superuser.
 */
bool
paxos_restoring(void)
{
	return !check_function_bodies && namespace_search_path[0] == '\0' &&
		   is_set_by_session("check_function_bodies") && is_set_by_session("search_path");
}

bool
paxos_restore_keeps_extension(const DropStmt *stmt)
{
	if (!paxos_restoring() || list_length(stmt->objects) != 1 || stmt->behavior != DROP_RESTRICT ||
		!superuser() || !paxos_member_here())
		return false;
	ereport(NOTICE, (errmsg("extension \"paxos_ext\" is not dropped while a dump is restored"),
					 errdetail("This node stays a member of its cluster, and table paxos.kv is "
							   "emptied.")));
	paxos_ddl_run_text("DELETE FROM paxos.kv");
	return true;
}
