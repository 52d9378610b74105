/*
 * capture.c
 *	  What the running transaction notifies of: a part of its write set, by which listeners on the
 *	  other nodes hear it too (notify/apply.c, notify/deliver.c).
 *
 * PostgreSQL keeps a list of its own, and shows it to nobody.  So what adds to that is met on its
 * way there: NOTIFY as a statement (hooks/statement.c), and pg_notify(), whose calls become calls of
 * paxos.pg_notify() when a query is planned (hooks/call_rewrite.c).  Code in C that calls
 * Async_Notify() itself is heard on its own node only.
 *
 * Kept as PostgreSQL keeps its list: what is said twice in a transaction is said once, and what a
 * savepoint has said goes with it.  paxos.notify counts when it is said.  Everything here has been
 * taken by PostgreSQL before, so it is valid.
 *
 * Not its business: the lock of NOTIFY (notify/commit_lock.c), and whether there is a write set.
 *
 * State: the list, in memory of the transaction.  A crash takes both along.
 */
#include "postgres.h"

#include "access/xact.h"
#include "catalog/pg_type.h"
#include "common/hashfn.h"
#include "fmgr.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/fmgrprotos.h"
#include "utils/hsearch.h"
#include "utils/memutils.h"

#include "base/builtin_call.h"
#include "base/require.h"
#include "base/settings.h"
#include "base/shmem.h"
#include "base/stand_aside.h"
#include "notify/capture.h"
#include "tables/table.h"
#include "writeset/sent.h"

PG_FUNCTION_INFO_V1(paxos_pg_notify);

/* Two counts of bytes. */
#define NOTIFICATION_BYTES 8

/* In TopTransactionContext; NULL: nothing has been said. */
static PaxosNotification *said = NULL;
static SubTransactionId *said_in = NULL; /* of each */
static int n_said = 0;
static int room = 0;
static Size said_bytes = 0;
static HTAB *known = NULL;     /* its keys are those of 'said' */
static bool said_here = false; /* something, for this node alone */

static uint32
hash_of(const void *key, Size size)
{
	const PaxosNotification *n = key;

	return hash_combine(hash_bytes((const unsigned char *) n->channel, (int) strlen(n->channel)),
						hash_bytes((const unsigned char *) n->payload, (int) strlen(n->payload)));
}

static int
differ(const void *a, const void *b, Size size)
{
	const PaxosNotification *x = a;
	const PaxosNotification *y = b;

	return strcmp(x->channel, y->channel) != 0 || strcmp(x->payload, y->payload) != 0;
}

static void
begin(void)
{
	HASHCTL ctl = {.keysize = sizeof(PaxosNotification),
				   .entrysize = sizeof(PaxosNotification),
				   .hash = hash_of,
				   .match = differ,
				   .hcxt = TopTransactionContext};

	room = 8;
	said = MemoryContextAlloc(TopTransactionContext, sizeof(PaxosNotification) * room);
	said_in = MemoryContextAlloc(TopTransactionContext, sizeof(SubTransactionId) * room);
	known = hash_create("paxos notified", room, &ctl,
						HASH_ELEM | HASH_FUNCTION | HASH_COMPARE | HASH_CONTEXT);
}

static Size
bytes_of(const PaxosNotification *n)
{
	return NOTIFICATION_BYTES + strlen(n->channel) + strlen(n->payload);
}

void
paxos_notified(const char *channel, const char *payload)
{
	PaxosNotification n = {(char *) channel, payload != NULL ? (char *) payload : ""};

	if (!paxos_notify || paxos_applying || paxos_trying || !paxos_extension_here() ||
		strlen(n.channel) > PAXOS_MAX_CHANNEL || strlen(n.payload) > PAXOS_MAX_PAYLOAD)
	{
		said_here = true;
		return;
	}
	if (known == NULL)
		begin();
	if (hash_search(known, &n, HASH_FIND, NULL) != NULL)
		return;
	if (n_said == room)
	{
		said = repalloc_huge(said, sizeof(PaxosNotification) * room * 2);
		said_in = repalloc_huge(said_in, sizeof(SubTransactionId) * room * 2);
		room *= 2;
	}
	n.channel = MemoryContextStrdup(TopTransactionContext, n.channel);
	n.payload = MemoryContextStrdup(TopTransactionContext, n.payload);
	(void) hash_search(known, &n, HASH_ENTER, NULL);
	said[n_said] = n;
	said_in[n_said++] = GetCurrentSubTransactionId();
	said_bytes += bytes_of(&n);
}

void
paxos_notified_alone(bool *needs_set)
{
	*needs_set |=
		n_said > 0 && paxos_session_uses_cluster() && !paxos_witness && paxos_member_here();
}

bool
paxos_notified_by_log(void)
{
	return !said_here && *(volatile int *) &paxos_shared->notifier_procno >= 0;
}

/* What listeners elsewhere are to hear: beside rows that leave room for it, or in parts. */
void
paxos_notified_put(PaxosPartRows *rows)
{
	PaxosWriteSet *w = &rows->body;
	PaxosNotification *all = said;
	Size bytes = said_bytes;
	int n = n_said;

	if (n == 0)
		return;

	/* PostgreSQL's casts can produce invalid text, which no node would decode. */
	for (int i = 0; i < n_said; i++)
	{
		(void) pg_verifymbstr(said[i].channel, (int) strlen(said[i].channel), false);
		(void) pg_verifymbstr(said[i].payload, (int) strlen(said[i].payload), false);
	}
	if (bytes <= PAXOS_PART_BYTES / 4 && rows->bytes <= PAXOS_PART_BYTES)
	{
		w->n_notifications = n;
		w->notifications = all;
		return;
	}
	while (n > 0)
	{
		PaxosWriteSet part = {.notifications = all};

		for (bytes = 0; n > 0 && bytes <= PAXOS_PART_BYTES; n--, all++, part.n_notifications++)
			bytes += strlen(all->channel) + strlen(all->payload) + PAXOS_PART_ROW_BYTES;
		(void) paxos_writeset_send_part(&part);
		if (w->first_notifying == 0)
			w->first_notifying = paxos_sent.n;
		w->last_notifying = paxos_sent.n;
	}
}

/* ------------------------------------------------------------------
 * pg_notify()
 * ------------------------------------------------------------------
 */

/* paxos.pg_notify(text, text): whoever may call the other may do what it does. */
Datum
paxos_pg_notify(PG_FUNCTION_ARGS)
{
	paxos_builtin_check_execute(F_PG_NOTIFY);
	(void) pg_notify(fcinfo);
	paxos_notified(PG_ARGISNULL(0) ? "" : text_to_cstring(PG_GETARG_TEXT_PP(0)),
				   PG_ARGISNULL(1) ? NULL : text_to_cstring(PG_GETARG_TEXT_PP(1)));
	PG_RETURN_VOID();
}

void
paxos_notified_replace(FuncExpr *call)
{
	Oid types[2] = {TEXTOID, TEXTOID};

	call->funcid = paxos_internal_function("pg_notify", 2, types);
}

/* ------------------------------------------------------------------
 * What is rolled back
 * ------------------------------------------------------------------
 */

/* What a subtransaction and those in it have said stands at the end. */
void
paxos_notify_capture_at_rollback(SubTransactionId ended)
{
	while (n_said > 0 && said_in[n_said - 1] >= ended)
	{
		n_said--;
		said_bytes -= bytes_of(&said[n_said]);
		(void) hash_search(known, &said[n_said], HASH_REMOVE, NULL);
	}
}

void
paxos_notify_capture_forget(void)
{
	said = NULL;
	said_in = NULL;
	known = NULL;
	n_said = room = 0;
	said_bytes = 0;
	said_here = false;
}
