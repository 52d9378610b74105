/*
 * apply.c
 *	  What applying a write set needs for logical replication, besides its rows (apply/write_set.c).
 *
 * A message that is not transactional is emitted again if the slot is retried.
 *
 * No state.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/xlog.h"
#include "fmgr.h"
#include "replication/message.h"
#include "utils/fmgrprotos.h"

#include "base/compat.h"
#include "logical/apply.h"
#include "logical/progress.h"
#include "logical/subscription_apply.h"

static void
emit_message(const PaxosColumn *columns)
{
	bytea *content = DatumGetByteaPP(
		DirectFunctionCall1(byteain, CStringGetDatum(columns[PAXOS_MESSAGE_CONTENT].text)));

	(void) PaxosLogMessage(columns[PAXOS_MESSAGE_PREFIX].text, VARDATA_ANY(content),
						   VARSIZE_ANY_EXHDR(content),
						   columns[PAXOS_MESSAGE_TRANSACTIONAL].text[0] == 't');
}

void
paxos_apply_extra_row(const PaxosSetRow *row)
{
	if (row->what == PAXOS_ROW_PROGRESS)
		paxos_logical_progress_apply(row);
	else if (row->what == PAXOS_ROW_SUBSCRIPTION)
		paxos_subscription_apply(row);
	else if (XLogLogicalInfoActive())
		emit_message(row->row);
}
