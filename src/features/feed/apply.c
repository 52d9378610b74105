/*
 * apply.c
 *	  paxos_record_changes() at its slot: from here on changes of the table are recorded, or no more
 *	  (feed/origin.c).
 *
 * No state.
 */
#include "postgres.h"

#include "utils/inval.h"

#include "base/error.h"
#include "ddl/apply/statement.h"
#include "feed/apply.h"
#include "feed/kv_version.h"
#include "feed/record.h"
#include "session/yield.h"
#include "tables/recorded.h"
#include "tables/table.h"

/*
 * The lock ends transactions of this node that have changed the table and not recorded it.
 * Commands that follow in the slot may have the same position: they are behind 'since'.
 */
void
paxos_record_apply(const PaxosDdlOp *op)
{
	Oid relid = op->n_tables == 1 ? paxos_ddl_lock_table(op->table_ids[0], ShareRowExclusiveLock)
								  : InvalidOid;
	PaxosRecorded recorded = {paxos_change_position() - 1};
	int64 keep_us = strtoi64(op->sql, NULL, 10);
	bool before;

	if (!OidIsValid(relid))
		ereport(ERROR, (errcode(ERRCODE_UNDEFINED_TABLE),
						errmsg("the table does not exist any more"), paxos_err_decided()));
	if (op->unseen != 0 && paxos_table_altered(op->table_ids[0]) >= op->unseen)
		ereport(ERROR, (errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
						errmsg("the table was altered concurrently"), paxos_err_decided()));

	/* "paxos keeper" changes rows of it, too */
	(void) paxos_lock_for_apply(paxos_internal_relid("recorded"), ShareRowExclusiveLock);
	before = paxos_recorded_read(op->table_ids[0], NULL, &recorded);
	recorded.keep_us = keep_us;
	paxos_recorded_write(op->table_ids[0], keep_us > 0 ? &recorded : NULL);
	CacheInvalidateRelcacheByRelid(relid);
	if (op->table_ids[0] == PAXOS_KV_TABLE_ID && !before && keep_us > 0)
		paxos_kv_version_begin(paxos_change_position());
	else if (op->table_ids[0] == PAXOS_KV_TABLE_ID && before && keep_us == 0)
		paxos_kv_version_end();
}
