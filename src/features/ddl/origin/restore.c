/*
 * restore.c
 *	  Statements of pg_dump's output that need care on a member of a cluster.
 *
 * pg_dump --clean drops every extension and creates it again.  For this one that would take the
 * node out of its cluster in the middle of the restore, with its log and its promises.  What the
 * dump means by it is that the extension's dumped table, paxos.kv, is empty before its rows are
 * loaded; that is done instead.
 *
 * The owner of a database does not own the extension, and must still be able to restore the database.
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/namespace.h"
#include "catalog/pg_database.h"
#include "catalog/pg_extension.h"
#include "commands/comment.h"
#include "commands/extension.h"
#include "miscadmin.h"
#include "utils/acl.h"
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

static bool
is_restoring_own_database(void)
{
	return paxos_restoring() && PaxosOwnsDatabase(MyDatabaseId, GetUserId()) && paxos_member_here();
}

bool
paxos_restore_repeats_comment(const Node *stmt)
{
	const CommentStmt *comment = (const CommentStmt *) stmt;
	const char *old;

	if (!IsA(stmt, CommentStmt) || comment->objtype != OBJECT_EXTENSION ||
		strcmp(strVal(comment->object), PAXOS_EXTENSION) != 0 || !is_restoring_own_database())
		return false;
	old = GetComment(get_extension_oid(PAXOS_EXTENSION, false), ExtensionRelationId, 0);
	return old != NULL && comment->comment != NULL && strcmp(old, comment->comment) == 0;
}

bool
paxos_restore_keeps_extension(const DropStmt *stmt)
{
	if (list_length(stmt->objects) != 1 || stmt->behavior != DROP_RESTRICT ||
		!is_restoring_own_database())
		return false;
	ereport(NOTICE, (errmsg("extension \"paxos_ext\" is not dropped while a dump is restored"),
					 errdetail("This node stays a member of its cluster, and table paxos.kv is "
							   "emptied.")));
	paxos_ddl_run_text("DELETE FROM paxos.kv");
	return true;
}
