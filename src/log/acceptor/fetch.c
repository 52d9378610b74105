/*
 * fetch.c
 *	  paxos.fetch(): entries of the log for a member that is behind.
 *
 * A reader of entries known chosen needs no lock (log.c).
 *
 * No state.
 */
#include "postgres.h"

#include "funcapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"

#include "acceptor/caller.h"
#include "acceptor/log.h"

PG_FUNCTION_INFO_V1(paxos_sql_fetch);

/*
 * ---- tables ----
 */

static void
refuse_truncated(px_slot from)
{
	ereport(ERROR, (errcode(ERRCODE_NO_DATA_FOUND),
					errmsg("slot " UINT64_FORMAT " is truncated on this node", from),
					errdetail("Its log begins after slot " UINT64_FORMAT ".",
							  paxos_acceptor_look().truncated)));
}

static void
return_entry(ReturnSetInfo *rsinfo, const px_entry *entry)
{
	text *value =
		cstring_to_text_with_len((const char *) entry->value.data, (int) entry->value.len);
	Datum row[3] = {Int64GetDatum((int64) entry->slot), Int64GetDatum((int64) entry->ballot),
					PointerGetDatum(value)};
	bool nulls[3] = {false};

	tuplestore_putvalues(rsinfo->setResult, rsinfo->setDesc, row, nulls);
	pfree(value);
}

/*
 * paxos.fetch(cluster, version, sender, from_slot, to_slot, max_bytes)
 *
 * Entries this node knows chosen, in order and without holes, beginning at
 * from_slot; at least one if it knows that one, else no more than max_bytes of
 * values.  No rows: this node does not know from_slot chosen.  An
 * error when from_slot is truncated here.
 */
Datum
paxos_sql_fetch(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *rsinfo = (ReturnSetInfo *) fcinfo->resultinfo;
	px_slot from;
	px_slot to;
	int64 budget;
	px_acceptor a;
	px_entry entry;
	px_slot expected;
	bool damaged = false;

	(void) paxos_peer_check(fcinfo, NULL);
	from = paxos_arg_u64(fcinfo, 3, "from_slot");
	to = paxos_arg_u64(fcinfo, 4, "to_slot");
	if (PG_ARGISNULL(5) || PG_GETARG_INT32(5) <= 0)
		ereport(ERROR,
				(errcode(ERRCODE_INVALID_PARAMETER_VALUE), errmsg("max_bytes must be positive")));
	budget = PG_GETARG_INT32(5);
	if (from == 0 || to < from)
		ereport(ERROR, (errcode(ERRCODE_INVALID_PARAMETER_VALUE),
						errmsg("slots to fetch must be positive and ascending")));

	InitMaterializedSRF(fcinfo, 0);

	/* Watermark first, entries second (log.c). */
	a = paxos_acceptor_look();

	/*
	 * Not by what is found: behind a snapshot that was loaded, entries that were
	 * accepted and perhaps never chosen stand at or below truncated, and so
	 * below chosen, until they are swept away.
	 */
	if (from <= a.truncated)
		refuse_truncated(from);
	for (expected = from; expected <= to && paxos_log_get(expected, &entry); expected++)
	{
		px_value_view view;

		if (expected > a.chosen && !entry.chosen)
			break;
		if (!px_value_open(entry.value, &view))
		{
			/* Nobody else shall have to find out. */
			paxos_log_damaged(expected);
			damaged = true;
			break;
		}
		budget -= entry.value.len;
		if (budget < 0 && expected != from)
			break;
		return_entry(rsinfo, &entry);
		pfree(unconstify(uint8_t *, entry.value.data));
		CHECK_FOR_INTERRUPTS();
	}

	if (expected == from && damaged)
		ereport(ERROR,
				(errcode(ERRCODE_DATA_CORRUPTED),
				 errmsg("the value of slot " UINT64_FORMAT " is damaged on this node", from)));

	/*
	 * Nothing found although the node knows it chosen: it is gone, or went
	 * while we looked.
	 */
	if (expected == from && from <= Max(a.truncated, a.chosen))
		refuse_truncated(from);
	return (Datum) 0;
}
