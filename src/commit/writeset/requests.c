/*
 * requests.c
 *	  The request ids of calls that run in a transaction (protocol.md § 5).
 *
 * Such a call first looks whether its id has a result.  If not, it runs, and the write set carries the id with the result.
 * Another call with the id can get into the log in between, so a set loses at its slot if one of its ids is remembered by
 * then.  The next attempt finds that result.
 *
 * State: a list in the transaction's capture.
 */
#include "postgres.h"

#include "access/xact.h"

#include "base/error.h"
#include "base/settings.h"
#include "replicated/request.h"
#include "writeset/captured.h"
#include "writeset/requests.h"

static void
copy_result(PaxosCommandResult *to, const PaxosCommandResult *from)
{
	Size len;
	char *bytes = paxos_result_encode(from, &len);

	if (!paxos_result_decode(bytes, len, to))
		elog(ERROR, "could not read the result of a call");
	pfree(bytes);
}

bool
paxos_requests_find(const pg_uuid_t *id, PaxosCommandResult *result)
{
	ListCell *lc;

	foreach (lc, paxos_captured != NULL ? paxos_captured->requests : NIL)
	{
		const PaxosSetRequest *request = &((PaxosCaptureRequest *) lfirst(lc))->request;

		if (memcmp(request->id.data, id->data, UUID_LEN) == 0)
		{
			copy_result(result, request->result);
			return true;
		}
	}
	return paxos_request_read(id, result);
}

void
paxos_requests_add(const pg_uuid_t *id, const PaxosCommandResult *result)
{
	MemoryContext caller;
	PaxosCaptureRequest *entry;

	paxos_capture_begin(true);
	caller = MemoryContextSwitchTo(paxos_captured->cxt);
	entry = palloc_object(PaxosCaptureRequest);
	entry->subid = GetCurrentSubTransactionId();
	entry->request = (PaxosSetRequest){*id, (uint64) paxos_request_retention_s * USECS_PER_SEC,
									   palloc_object(PaxosCommandResult)};
	copy_result(entry->request.result, result);
	paxos_captured->requests = lappend(paxos_captured->requests, entry);
	MemoryContextSwitchTo(caller);
}

void
paxos_requests_put(PaxosPartRows *rows)
{
	PaxosWriteSet *set = &rows->body;
	ListCell *lc;

	if (paxos_captured->requests == NIL)
		return;
	set->requests = palloc_array(PaxosSetRequest, list_length(paxos_captured->requests));
	foreach (lc, paxos_captured->requests)
		set->requests[set->n_requests++] = ((PaxosCaptureRequest *) lfirst(lc))->request;
}

void
paxos_requests_check(void)
{
	PaxosCommandResult result;
	ListCell *lc;

	foreach (lc, paxos_captured->requests)
	{
		if (paxos_request_read(&((PaxosCaptureRequest *) lfirst(lc))->request.id, &result))
			ereport(
				ERROR,
				(errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				 errmsg(
					 "could not serialize access due to a concurrent call with the same request id"),
				 errhint("The transaction might succeed if retried.")));
	}
}
