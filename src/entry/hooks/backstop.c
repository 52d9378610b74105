/*
 * backstop.c
 *	  The internal BEFORE triggers of every consensus table, which refuse a change that no write set captures.
 *
 * They see what no hook does: subscriptions (logical/subscriber.c), and other extensions that call the executor's row functions.
 * The learner fires no triggers, and a statement that is known to be captured skips the row trigger (hooks/query.c).
 */
#include "postgres.h"

#include "commands/dbcommands.h"
#include "commands/extension.h"
#include "commands/trigger.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/rel.h"

#include "base/clusters.h"
#include "base/compat.h"
#include "base/error.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "base/utility.h"
#include "extensions/apply.h"
#include "hooks/statement.h"
#include "leases/kv_expiry.h"
#include "logical/subscriber.h"
#include "tables/own_triggers.h"
#include "tables/table.h"
#include "writeset/capture.h"

PG_FUNCTION_INFO_V1(paxos_backstop);
PG_FUNCTION_INFO_V1(paxos_backstop_install);

static const char *const use_functions =
	"Use paxos_insert_if_not_exists(), paxos_cas(), paxos_update_if(), paxos_delete_if() or paxos_upsert().";

/* paxos.backstop(): the trigger function */
Datum
paxos_backstop(PG_FUNCTION_ARGS)
{
	TriggerData *data = (TriggerData *) fcinfo->context;
	bool subscribes;

	if (!CALLED_AS_TRIGGER(fcinfo))
		ereport(ERROR, (errcode(ERRCODE_E_R_I_E_TRIGGER_PROTOCOL_VIOLATED),
						errmsg("paxos.backstop() must be called as a trigger")));
	paxos_require_preload();
	if (paxos_runs_script && creating_extension)
		paxos_refuse(RelationGetRelid(data->tg_relation), "a change by the script of an extension",
					 NULL);
	subscribes = paxos_subscriber_announce(data);
	if (TRIGGER_FIRED_BY_TRUNCATE(data->tg_event) && (subscribes || paxos_truncating > 0) &&
		paxos_table_id(RelationGetRelid(data->tg_relation)) == PAXOS_KV_TABLE_ID)
		paxos_kv_expiry_forget(data);
	if (subscribes && TRIGGER_FIRED_BY_TRUNCATE(data->tg_event))
		return PointerGetDatum(NULL);
	if (TRIGGER_FIRED_FOR_ROW(data->tg_event) &&
		paxos_writeset_captures(RelationGetRelid(data->tg_relation)))
	{
		if (TRIGGER_FIRED_BY_INSERT(data->tg_event) && subscribes)
			return PointerGetDatum(paxos_subscriber_new_row(data));
		if (TRIGGER_FIRED_BY_INSERT(data->tg_event))
			paxos_writeset_proposes(RelationGetRelid(data->tg_relation), data->tg_trigslot);
		else
			paxos_writeset_needs_key(RelationGetRelid(data->tg_relation));
		return PointerGetDatum(TRIGGER_FIRED_BY_UPDATE(data->tg_event) ? data->tg_newtuple
																	   : data->tg_trigtuple);
	}
	if (TRIGGER_FIRED_BY_TRUNCATE(data->tg_event) && paxos_truncating > 0)
	{
		paxos_writeset_will_truncate(RelationGetRelid(data->tg_relation), paxos_truncating);
		return PointerGetDatum(NULL);
	}
	paxos_refuse(RelationGetRelid(data->tg_relation),
				 TRIGGER_FIRED_BY_INSERT(data->tg_event)   ? "direct INSERT"
				 : TRIGGER_FIRED_BY_UPDATE(data->tg_event) ? "direct UPDATE"
				 : TRIGGER_FIRED_BY_DELETE(data->tg_event) ? "direct DELETE"
														   : "TRUNCATE",
				 use_functions);
	PG_RETURN_NULL();
}

/* paxos.backstop_install(regclass): the extension's script calls it for paxos.kv.  It also refuses the wrong database. */
Datum
paxos_backstop_install(PG_FUNCTION_ARGS)
{
	paxos_require_preload();
	if (!paxos_in_own_script())
		ereport(ERROR, (errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
						errmsg("paxos.backstop_install() belongs to CREATE EXTENSION")));
	if (paxos_cluster_find(get_database_name(MyDatabaseId)) < 0)
		ereport(
			ERROR,
			(errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			 errmsg("extension \"paxos_ext\" belongs in %s", paxos_databases_text()),
			 errdetail("paxos.database names the database whose tables are replicated."),
			 errhint(
				 "Connect to it, or change paxos.database in postgresql.conf and restart the server.")));
	paxos_backstop_create(PG_GETARG_OID(0));
	PG_RETURN_VOID();
}
