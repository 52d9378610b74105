/*
 * early_exit.c
 *	  Exits that cannot wait for PostgreSQL's own: callbacks that run before a session's temporary objects are dropped, and
 *	  the exit after a commit.
 *
 * Any role can lock another's temporary table, and an exiting session waits for that with interrupts held.  Callbacks run in
 * reverse order, and PostgreSQL registers its own when the first temporary object is committed.  So ours are then registered
 * again.  That commit calls the transaction callbacks too early for this, but frees its memory late enough.
 */
#include "postgres.h"

#include <unistd.h>

#include "access/transam.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "storage/ipc.h"
#include "utils/memutils.h"

#include "base/early_exit.h"

typedef struct Callback
{
	void (*function)(void);
	bool has_run;
	MemoryContextCallback after_commit;
	struct Callback *next;
} Callback;

/* Those that have been registered only once, newest first. */
static Callback *pending = NULL;

static void
run_once(int code, Datum arg)
{
	Callback *callback = (Callback *) DatumGetPointer(arg);

	if (callback->has_run)
		return;
	callback->has_run = true;
	callback->function();
}

static void
register_callback(void *callback)
{
	before_shmem_exit(run_once, PointerGetDatum(callback));
}

void
paxos_early_exit_at_commit(void)
{
	Oid schema;
	Oid toast_schema;

	if (pending == NULL || proc_exit_inprogress)
		return;
	GetTempNamespaceState(&schema, &toast_schema);
	for (; pending != NULL && OidIsValid(schema); pending = pending->next)
		MemoryContextRegisterResetCallback(TopTransactionContext, &pending->after_commit);
}

void
paxos_at_early_exit(void (*function)(void))
{
	Callback *callback = MemoryContextAlloc(TopMemoryContext, sizeof(Callback));

	*callback = (Callback){
		.function = function, .after_commit = {register_callback, callback}, .next = pending};
	pending = callback;
	register_callback(callback);
}

void
paxos_exit_without_postmaster(void)
{
	TransactionId xid = GetTopTransactionIdIfAny();

	/* proc_exit() would abort the transaction, and panic because it has committed. */
	if (TransactionIdIsValid(xid) && TransactionIdDidCommit(xid))
		_exit(1);
	proc_exit(1);
}
