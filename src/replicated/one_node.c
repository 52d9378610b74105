/*
 * one_node.c
 *	  A statement is replicated or fails, unless its session has asked for one node.
 *
 * The request is paxos.ddl = tables.  A default of the database is none, because its owner can set that for a superuser.
 *
 * No state.
 */
#include "postgres.h"

#include "commands/extension.h"
#include "miscadmin.h"
#include "utils/guc_tables.h"

#include "base/compat.h"
#include "base/settings.h"
#include "base/stand_aside.h"
#include "replicated/database.h"
#include "replicated/one_node.h"

bool
paxos_expects_all_nodes(void)
{
	return (paxos_ddl_scope >= PAXOS_DDL_ALL ||
			(MyBackendType == B_BACKEND &&
			 paxos_setting_record("paxos.ddl")->source == PGC_S_DATABASE)) &&
		   !creating_extension && !paxos_applying && paxos_database_replicated();
}
