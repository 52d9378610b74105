/*
 * mail.c
 *	  The kinds of mail between nodes (session/mailbox.c), and who handles each.
 *
 * No state.
 */
#include "postgres.h"

#include "acceptor/vote.h"
#include "config/watch.h"
#include "ddl/origin/propagate.h"
#include "deadlocks/wait_exchange.h"
#include "logical/decoding.h"
#include "parallel_apply/state.h"
#include "proposer/member_version.h"
#include "row_locks/manager.h"
#include "sequences/counter.h"
#include "session/mailbox.h"
#include "table_locks/bypass.h"

const PaxosMailHandler paxos_mail_handlers[PAXOS_MAIL_KINDS] = {
	[PAXOS_MAIL_ROW_LOCKS] = {paxos_lock_manager_receive, paxos_lock_manager_mail_lost},
	[PAXOS_MAIL_SEQUENCES] = {paxos_counter_receive, paxos_counter_mail_lost},
	[PAXOS_MAIL_DEADLOCKS] = {paxos_wait_exchange_receive, paxos_wait_exchange_mail_lost},
	[PAXOS_MAIL_TABLE_LOCKS] = {paxos_bypass_receive},
	[PAXOS_MAIL_DDL] = {paxos_ddl_propagate_receive, paxos_ddl_propagate_mail_lost},
	[PAXOS_MAIL_VOTES] = {paxos_vote_receive},
	[PAXOS_MAIL_PARALLEL_APPLY] = {paxos_jobs_receive},
	[PAXOS_MAIL_VERSIONS] = {paxos_member_versions_receive},
	[PAXOS_MAIL_DECODING] = {paxos_decoding_receive},
	[PAXOS_MAIL_SETTINGS] = {paxos_config_receive},
};
