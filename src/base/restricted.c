/*
 * restricted.c
 *	  The extension's functions that PUBLIC may not execute: the administrative ones, and those that nodes call.
 *
 * pg_init_privs does not tell, because it includes default privileges, and grants that predate an update.  A test compares this
 * list with the scripts (test/t/security/345_unintended_grants.pl).
 *
 * No state.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "fmgr.h"
#include "utils/lsyscache.h"

#include "base/restricted.h"

PG_FUNCTION_INFO_V1(paxos_sql_is_restricted);

static const char *const names[] = {
	"accept",
	"accept_slots",
	"act_for",
	"add_member",
	"admit",
	"alter_system",
	"await_database",
	"await_lockers",
	"await_transactions",
	"backstop",
	"backstop_install",
	"barrier",
	"build_index",
	"capture",
	"caught_up",
	"certificates",
	"check_conversion",
	"check_drop",
	"check_extensions",
	"check_function",
	"check_rename",
	"check_restart",
	"check_roles",
	"check_setting",
	"check_statement",
	"check_storage",
	"claim_any_invitation",
	"client_rules",
	"close_invitation",
	"compare_digests",
	"configure",
	"create_cluster",
	"database_oid",
	"database_room",
	"deliver_messages",
	"describe_roles",
	"drain",
	"fail_command",
	"failed_settings",
	"fetch",
	"fetch_settings",
	"first_configuration",
	"form_begin",
	"form_contents",
	"form_identity",
	"form_lock",
	"form_probe",
	"form_reach",
	"form_record",
	"form_unlock",
	"forward",
	"forward_batches",
	"greet",
	"hand_over",
	"health",
	"introduce",
	"is_instance",
	"join_record",
	"leave_cluster",
	"lock_invitation",
	"lock_table",
	"log_entries",
	"member_conninfos",
	"member_settings",
	"paxos_add_database",
	"paxos_add_member",
	"paxos_alter_member",
	"paxos_amcheck",
	"paxos_conversion_obstacles",
	"paxos_create_cluster",
	"paxos_demote_member",
	"paxos_detach_database",
	"paxos_drain",
	"paxos_fail_command",
	"paxos_leave_cluster",
	"paxos_promote_member",
	"paxos_rebuild_text",
	"paxos_recover_from_majority_loss",
	"paxos_rejoin",
	"paxos_remove_member",
	"paxos_replicate_database",
	"paxos_replicate_new_objects",
	"paxos_replicate_not_null",
	"paxos_replicate_server",
	"paxos_resync",
	"paxos_table_definition",
	"paxos_transfer_leadership",
	"paxos_truncate_log",
	"paxos_trust_node",
	"paxos_undrain",
	"paxos_unreplicate_database",
	"paxos_verify",
	"policies_of",
	"pre_vote",
	"prepare",
	"readmit",
	"rebuild_text",
	"recover_as",
	"recover_from_majority_loss",
	"rejoin",
	"remove_member",
	"replicate_database",
	"resync",
	"role_definitions",
	"sequence_next",
	"server_facts",
	"share_setting",
	"shared_settings",
	"snapshot_objects",
	"snapshot_open",
	"snapshot_parts",
	"snapshot_read",
	"store_keys",
	"table_handler",
	"table_place",
	"table_rest",
	"table_statement",
	"transfer",
	"transfer_leadership",
	"try_setting",
	"try_statement",
	"undrain",
	"unlock_tables",
	"verified",
	"verify_prepare",
	"verify_read",
};

/* The overloads of sql/1.3/71-member-numbers.sql only call the restricted function of their name. */
static bool
takes_member_number(Oid function)
{
	Oid *types;
	int n;

	(void) get_func_signature(function, &types, &n);
	return n > 0 && types[0] == INT4OID;
}

bool
paxos_function_is_restricted(Oid function)
{
	const char *name = get_func_name(function);

	for (int i = 0; name != NULL && i < lengthof(names); i++)
	{
		if (strcmp(name, names[i]) == 0)
			return strncmp(name, "paxos_", strlen("paxos_")) != 0 || !takes_member_number(function);
	}
	return false;
}

/* For the update script (sql/1.2/96-captured-names.sql). */
Datum
paxos_sql_is_restricted(PG_FUNCTION_ARGS)
{
	PG_RETURN_BOOL(paxos_function_is_restricted(PG_GETARG_OID(0)));
}
