/*
 * recover.c
 *	  Disaster: a majority of the members is gone for good.
 *	  paxos_recover_from_majority_loss() makes a new cluster, of one node, from
 *	  what this survivor has.
 *
 * Consensus cannot promise anything any more: what the lost majority chose and
 * this node never heard of is lost, and an operator has to say that this is
 * accepted.  What is kept:
 *
 * - all that is applied here;
 * - what stands in this node's log above that, whether it was known chosen or
 *	 not.  A client may have been told that it took effect, and nobody can have
 *	 been told of anything else at those slots that this node knows less of.  The
 *	 new cluster's first leader, this node, recovers and decides it in the
 *	 ordinary way.  Up to the first configuration among it: the members it speaks
 *	 of are of the old cluster, and it and what follows are cut off.
 *
 * The new cluster has an ID of its own.  Old members that come back quarantine themselves when they
 * hear of it (acceptor/lineage.c).  They must leave (paxos_leave_cluster) and be added as
 * new nodes.  Node ids go on from the highest of the old cluster.
 *
 * The workers and peers are held off meanwhile; a crash in between leaves
 * everything as it was.
 */
#include "postgres.h"

#include "access/xact.h"
#include "executor/spi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/snapmgr.h"

#include "acceptor/configuration.h"
#include "acceptor/identity.h"
#include "acceptor/lineage.h"
#include "acceptor/lock.h"
#include "acceptor/log.h"
#include "acceptor/node.h"
#include "acceptor/node_row.h"
#include "admin/form.h"
#include "admin/form_node.h"
#include "admin/member_change.h"
#include "base/clusters.h"
#include "base/error.h"
#include "base/hold_off.h"
#include "base/settings.h"
#include "base/sql_function.h"
#include "base/stand_aside.h"
#include "base/trial.h"
#include "replicated/closed.h"
#include "server/whole.h"
#include "snapshot/load.h"
#include "tables/recorded.h"
#include "tables/table.h"

PG_FUNCTION_INFO_V1(paxos_recover_from_majority_loss);

/* Entries looked at in one go. */
#define LOOK_ENTRIES 64

/* Changes an internal table.  The caller needs only EXECUTE. */
static void
run(const char *sql)
{
	PaxosPowers before = paxos_take_powers();

	SPI_connect();
	paxos_applying = true;
	PG_TRY();
	{
		if (SPI_execute(sql, false, 0) < 0)
			elog(ERROR, "could not execute \"%s\"", sql);
	}
	PG_FINALLY();
	{
		paxos_applying = false;
	}
	PG_END_TRY();
	SPI_finish();
	paxos_give_back(before);
}

/* Delete the log from a slot on. */
static void
cut_log(px_slot from)
{
	paxos_log_absorb();
	run(psprintf("DELETE FROM paxos.log_entry WHERE slot >= " UINT64_FORMAT, from));
	paxos_configuration_forget(from);
}

/*
 * Others may have seen positions that would be given once more now.  So all that come are higher, and who
 * follows a table from an old one begins anew.
 */
static void
leap(void)
{
	Oid recorded = paxos_internal_relid("recorded");
	PaxosRecorded of_all = {0};

	(void) paxos_recorded_read(0, NULL, &of_all);
	of_all.since += PAXOS_LEAP;
	paxos_recorded_write(0, &of_all);
	run(psprintf("UPDATE paxos.recorded SET since = " INT64_FORMAT, of_all.since));
	CacheInvalidateRelcacheByRelid(recorded);
}

/* For proposer/split_brain.c. */
static void
record_former_members(px_node self)
{
	ListCell *lc;

	foreach (lc, paxos_node_members())
	{
		const PaxosMember *member = lfirst(lc);

		if (member->node != self)
			run(psprintf("INSERT INTO paxos.former_member VALUES (%s, %s, pg_catalog.now())",
						 quote_literal_cstr(member->name), quote_literal_cstr(member->conninfo)));
	}
}

/*
 * The last slot of what follows 'applied' in the log without a hole, a
 * configuration or a value that cannot be read.
 */
static px_slot
usable_end(px_slot applied)
{
	px_slot end = applied;

	for (;;)
	{
		px_entry entries[LOOK_ENTRIES];
		px_slot last;
		int n = paxos_log_above(end, LOOK_ENTRIES, entries, &last);

		for (int i = 0; i < n; i++)
		{
			px_value_view view;

			if (entries[i].slot != end + 1 || !px_value_open(entries[i].value, &view) ||
				view.kind == PX_VALUE_CONFIG)
				return end;
			end++;
		}
		if (n < LOOK_ENTRIES)
			return end;
	}
}

/* paxos_alter_member() would come too late: a node cannot lead unless it reaches itself at its address. */
static void
change_member(PaxosMember *self, const char *conninfo, const char *name)
{
	static const PaxosMemberList nobody;

	paxos_form_check_conninfo(1, conninfo);
	paxos_members_check_name(&nobody, self, name);
	strlcpy(self->conninfo, conninfo, sizeof(self->conninfo));
	strlcpy(self->name, name, sizeof(self->name));
}

/*
 * paxos_recover_from_majority_loss(accept_loss boolean DEFAULT false,
 *									OUT cluster uuid, OUT applied bigint, OUT kept bigint)
 * paxos.recover_as(accept_loss boolean, conninfo text, name text, ...)
 */
Datum
paxos_recover_from_majority_loss(PG_FUNCTION_ARGS)
{
	PaxosNodeRow row;
	PaxosConfiguration held;
	PaxosMember self;
	px_slot applied;
	px_slot kept;
	uint8 *buf = palloc(PX_MAX_CONFIG_BYTES);
	px_value_writer w;
	pg_uuid_t *cluster = palloc(sizeof(pg_uuid_t));
	Datum values[3];
	bool nulls[3] = {false};

	paxos_require_right_place();
	if (paxos_witness)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node is a witness"),
						errdetail("A cluster made from it would have no consensus tables."),
						errhint("Recover on another survivor.")));
	if (IsTransactionBlock() || IsSubTransaction())
		ereport(ERROR, (errcode(ERRCODE_ACTIVE_SQL_TRANSACTION),
						errmsg("paxos_recover_from_majority_loss() cannot run inside a "
							   "transaction block")));

	/* Nobody changes what is reported from here on. */
	paxos_hold_off_until_end();
	paxos_acceptor_lock_acquire();
	PushActiveSnapshot(GetLatestSnapshot());
	memset(&row, 0, sizeof(row));

	/* It would become an empty database that accepts writes.  The server's other databases are still worth recovering. */
	if (PaxosIsFurther(paxos_cluster) && paxos_snapshot_needed())
	{
		PopActiveSnapshot();
		ereport(WARNING, (errmsg("database \"%s\" is not recovered", paxos_database),
						  errdetail("This node has not received its tables yet."),
						  errhint("Drop it, and restore it from a backup.")));
		return paxos_result_row(fcinfo, (Datum[]){0, 0, 0}, (bool[]){true, true, true});
	}
	if (!paxos_node_row_read(&row) || !row.begun)
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node is not in a cluster")));
	if (!paxos_configuration_read(&held) || !paxos_node_member(row.node_id, &self))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("this node is not a member of the last configuration that it knows"),
						errhint("Recover on another survivor.")));
	applied = paxos_node_applied();
	kept = usable_end(applied);

	if (PG_ARGISNULL(0) || !PG_GETARG_BOOL(0))
		ereport(ERROR, (errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
						errmsg("a new cluster made from this node alone may lack committed writes"),
						errdetail("On this node, slots up to " UINT64_FORMAT
								  " are applied, and entries up to slot " UINT64_FORMAT
								  " would be kept.  All later entries would be lost, including "
								  "acknowledged writes.",
								  applied, kept),
						errhint("If a majority of the members is permanently lost, and this is the "
								"most advanced survivor, call "
								"paxos_recover_from_majority_loss(accept_loss => true).")));

	if (PG_NARGS() > 1)
		change_member(&self, text_to_cstring(PG_GETARG_TEXT_PP(1)),
					  text_to_cstring(PG_GETARG_TEXT_PP(2)));
	(void) paxos_for_all_databases(PAXOS_ALL_RECOVER, self.conninfo, self.name);
	record_former_members(row.node_id);
	cut_log(kept + 1);
	leap();
	px_value_begin(&w, buf, PX_MAX_CONFIG_BYTES, PX_VALUE_CONFIG, 0);
	if (!px_value_add_member(&w, row.node_id, true, self.name, self.conninfo))
		elog(ERROR, "the configuration does not fit");
	px_value_set_highest(&w, px_config_highest(&held.config));
	paxos_configuration_write(applied, 0, px_value_end(&w), true);
	*cluster = paxos_random_uuid();
	paxos_lineage_continue(cluster, &row.cluster_id);
	row.cluster_id = *cluster;
	row.removed = false;
	paxos_identity_adopt(&row);
	paxos_node_row_write(&row);
	if (applied > 0)
		paxos_set_closed(false);
	PopActiveSnapshot();
	paxos_commit_locally();
	paxos_node_reload_at_commit();

	ereport(WARNING,
			(errmsg("this node is now a cluster of its own, %s", paxos_uuid_text(cluster)),
			 errdetail("Applied up to slot " UINT64_FORMAT
					   ", entries kept up to slot " UINT64_FORMAT "; all later entries are lost.",
					   applied, kept),
			 errhint("Old members that come back must leave (paxos_leave_cluster) and be added "
					 "as new nodes (paxos_add_member).")));
	values[0] = UUIDPGetDatum(cluster);
	values[1] = Int64GetDatum((int64) applied);
	values[2] = Int64GetDatum((int64) kept);
	return paxos_result_row(fcinfo, values, nulls);
}
