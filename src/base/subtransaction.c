/*
 * subtransaction.c
 *	  Catching the error of a function.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "utils/guc.h"
#include "utils/resowner.h"

#include "base/subtransaction.h"

/*
 * With exit_on_error, which any role can set, PostgreSQL would send the error to the client at once.  The setting is
 * restored at the end of the current nesting level.
 */
static void
allow_catching(void)
{
	if (ExitOnAnyError)
		(void) set_config_option("exit_on_error", "off", PGC_USERSET, PGC_S_SESSION,
								 GUC_ACTION_SAVE, true, ERROR, false);
}

ErrorData *
paxos_catch_error(void (*function)(void *arg), void *arg)
{
	MemoryContext caller = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	ErrorData *volatile error = NULL;

	BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(caller);
	PG_TRY();
	{
		allow_catching();
		function(arg);
		ReleaseCurrentSubTransaction();
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		error = CopyErrorData();
		FlushErrorState();
		RollbackAndReleaseCurrentSubTransaction();
	}
	PG_END_TRY();
	MemoryContextSwitchTo(caller);
	CurrentResourceOwner = owner;
	return error;
}

ErrorData *
paxos_intercept_error(void (*function)(void *arg), void *arg)
{
	MemoryContext caller = CurrentMemoryContext;
	int nest_level = ExitOnAnyError ? NewGUCNestLevel() : 0;
	ErrorData *volatile error = NULL;

	PG_TRY();
	{
		allow_catching();
		function(arg);
		if (nest_level != 0)
			AtEOXact_GUC(true, nest_level);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		error = CopyErrorData();
		FlushErrorState();
	}
	PG_END_TRY();
	return error;
}

bool
paxos_error_is_transient(const ErrorData *error)
{
	int category = ERRCODE_TO_CATEGORY(error->sqlerrcode);

	return category == ERRCODE_OPERATOR_INTERVENTION || category == ERRCODE_TRANSACTION_ROLLBACK ||
		   category == ERRCODE_INSUFFICIENT_RESOURCES ||
		   error->sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE;
}
