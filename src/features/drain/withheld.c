/*
 * withheld.c
 *	  The statements that a node which may not serve rejects, in the sessions that it admits (drain/admission.c).
 *
 * Such a session can be an application's, so it gets what repair and monitoring need, and no more: the catalogs, the extension's
 * views and administrative functions, and the utility statements that are listed here.
 *
 * Tables and functions are checked wherever they are used, so a user's view or function needs no check of its own.  Utility
 * statements are checked only if the client has sent them, because the extension's functions run others.
 *
 * No state.
 */
#include "postgres.h"

#include "access/transam.h"
#include "catalog/pg_class.h"
#include "catalog/pg_proc.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"

#include "base/own_objects.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "drain/admission.h"
#include "drain/withheld.h"
#include "guard/reserve.h"
#include "replicated/closed.h"
#include "roles/other_database.h"
#include "tables/table.h"

/* The beginnings of the names of the extension's functions that use rows, but not through a query. */
static const char *const row_functions[] = {
	"paxos_cas", "paxos_changes",   "paxos_delete_if", "paxos_insert_if", "paxos_kv_",
	"paxos_txn", "paxos_update_if", "paxos_upsert",    "paxos_wait",      NULL};

/* The same for other data, among the built-in functions and their replacements (hooks/call_rewrite.c). */
static const char *const database_functions[] = {
	"advisory_",        "lo_",       "loread",          "lowrite", "nextval", "pg_advisory_lock",
	"pg_advisory_xact", "pg_notify", "pg_try_advisory", "setval",  NULL};

static bool
is_users_table(const RangeTblEntry *rte)
{
	if (rte->rtekind != RTE_RELATION || rte->relid < FirstNormalObjectId ||
		rte->relkind == RELKIND_VIEW)
		return false;
	return !paxos_is_own_object(RelationRelationId, rte->relid) ||
		   rte->relid == paxos_internal_relid("kv");
}

void
paxos_withheld_check_tables(const List *range_table)
{
	PaxosWithheld withheld = paxos_admission_withholds();
	ListCell *lc;

	if (likely(withheld == PAXOS_WITHHOLDS_NOTHING))
		return;
	foreach (lc, range_table)
	{
		const RangeTblEntry *rte = lfirst_node(RangeTblEntry, lc);

		if (is_users_table(rte) &&
			(withheld == PAXOS_WITHHOLDS_DATABASE || paxos_is_consensus_table(rte->relid)))
			paxos_admission_reject();
	}
}

static bool
begins_with_any(const char *name, const char *const *prefixes)
{
	while (*prefixes != NULL && strncmp(name, *prefixes, strlen(*prefixes)) != 0)
		prefixes++;
	return *prefixes != NULL;
}

void
paxos_withheld_access(ObjectAccessType access, Oid class_id, Oid object_id, int sub_id, void *arg)
{
	PaxosWithheld withheld;
	const char *name;

	if (access != OAT_FUNCTION_EXECUTE ||
		likely((withheld = paxos_admission_withholds()) == PAXOS_WITHHOLDS_NOTHING))
		return;
	name = get_func_name(object_id);
	if (name != NULL &&
		(begins_with_any(name, row_functions) ||
		 (withheld == PAXOS_WITHHOLDS_DATABASE && begins_with_any(name, database_functions))) &&
		(object_id < FirstNormalObjectId || paxos_is_own_object(ProcedureRelationId, object_id)))
		paxos_admission_reject();
}

static bool
is_ours(const char *extension)
{
	return strcmp(extension, PAXOS_EXTENSION) == 0;
}

static bool
is_allowed(Node *statement)
{
	switch (nodeTag(statement))
	{
		/* The queries of these are checked like others. */
		case T_ClosePortalStmt:
		case T_CopyStmt:
		case T_DeallocateStmt:
		case T_DeclareCursorStmt:
		case T_ExecuteStmt:
		case T_FetchStmt:
		case T_PrepareStmt:

		/* These concern the session. */
		case T_ConstraintsSetStmt:
		case T_DiscardStmt:
		case T_LoadStmt:
		case T_TransactionStmt:
		case T_UnlistenStmt:
		case T_VariableSetStmt:
		case T_VariableShowStmt:

		/* These affect one node anyway. */
		case T_AlterCollationStmt:
		case T_AlterDatabaseRefreshCollStmt:
		case T_AlterDatabaseStmt:
		case T_AlterSystemStmt:
		case T_CheckPointStmt:
		case T_ClusterStmt:
		case T_ReindexStmt:
		case T_VacuumStmt:
			return true;

		case T_ExplainStmt:
		{
			const Query *query = castNode(Query, ((ExplainStmt *) statement)->query);

			return query->utilityStmt == NULL || is_allowed(query->utilityStmt);
		}
		case T_AlterRoleStmt: /* each node has its own role for the others */
			return paxos_role_belongs(get_rolespec_oid(((AlterRoleStmt *) statement)->role, true),
									  get_role_oid(PAXOS_PEER_ROLE, true));
		case T_CallStmt:
			return paxos_is_own_object(ProcedureRelationId,
									   ((CallStmt *) statement)->funcexpr->funcid);
		case T_CreateExtensionStmt:
			return is_ours(((CreateExtensionStmt *) statement)->extname);
		case T_AlterExtensionStmt:
			return is_ours(((AlterExtensionStmt *) statement)->extname);
		case T_DropStmt:
		{
			const DropStmt *drop = (DropStmt *) statement;

			return drop->removeType == OBJECT_EXTENSION && list_length(drop->objects) == 1 &&
				   is_ours(strVal(linitial(drop->objects)));
		}
		case T_AlterDatabaseSetStmt:
		{
			const char *name = ((AlterDatabaseSetStmt *) statement)->setstmt->name;

			return name != NULL && pg_strcasecmp(name, PAXOS_CLOSED_SETTING) == 0;
		}
		default:
			return false;
	}
}

/* pg_dump sends that before it reads anything. */
static bool
is_sign_of_dump(const Node *statement)
{
	const VariableSetStmt *set = (const VariableSetStmt *) statement;

	return IsA(statement, VariableSetStmt) && set->name != NULL &&
		   strcmp(set->name, "synchronize_seqscans") == 0;
}

void
paxos_withheld_utility(PaxosUtility *u)
{
	Node *statement = u->pstmt->utilityStmt;

	if (u->context == PROCESS_UTILITY_TOPLEVEL &&
		unlikely(paxos_admission_withholds() == PAXOS_WITHHOLDS_DATABASE))
	{
		if (is_sign_of_dump(statement))
			paxos_admission_note_dump();
		else if (!is_allowed(statement) &&
				 !(paxos_is_meant_for_this_node() && GetCommandLogLevel(statement) == LOGSTMT_DDL))
			paxos_admission_reject();
	}
	paxos_utility_pass(u);
}
