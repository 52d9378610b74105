/*
 * one_node.c
 *	  A statement is replicated or fails, unless its session has asked for one node.
 *
 * The request is paxos.ddl = tables.  A default of the database is none, because its owner can set that for a superuser.
 *
 * State: the last transaction that has changed this node alone.
 */
#include "postgres.h"

#include "commands/extension.h"
#include "miscadmin.h"
#include "storage/proc.h"
#include "utils/guc_tables.h"

#include "base/compat.h"
#include "base/settings.h"
#include "base/stand_aside.h"
#include "replicated/database.h"
#include "replicated/one_node.h"

static LocalTransactionId changed_in = InvalidLocalTransactionId;

bool
paxos_expects_all_nodes(void)
{
	return (paxos_ddl_scope >= PAXOS_DDL_ALL ||
			(MyBackendType == B_BACKEND &&
			 paxos_setting_record("paxos.ddl")->source == PGC_S_DATABASE)) &&
		   !creating_extension && !paxos_applying && paxos_database_replicated();
}

/* The statement and its context can contain a password. */
void
paxos_refuse_one_node(const char *what, const char *reason)
{
	ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("%s would take effect on this node only", what),
					reason != NULL ? errdetail_internal("%s", reason) : 0,
					errhint(PAXOS_HINT_ONE_NODE), errhidestmt(true), errhidecontext(true)));
}

void
paxos_note_one_node(void)
{
	changed_in = PaxosMyTransaction();
}

bool
paxos_has_changed_one_node(void)
{
	return changed_in == PaxosMyTransaction();
}
