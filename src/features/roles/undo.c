/*
 * undo.c
 *	  Takes back what a committing transaction has written, and lets the commit go on.
 *
 * Only the callback before the commit sees the end of every transaction: of a block, a query, a pipeline or a procedure.
 * There PostgreSQL still expects an error, so the transaction can be aborted.  Another one is started in its place,
 * which CommitTransaction() then finishes, or an error aborts.  That works because all top-level transactions have the same
 * static state.
 *
 * The abort also undoes SET and releases advisory locks, so both are carried over.  Notifications cannot be.
 *
 * No state.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "nodes/makefuncs.h"
#include "storage/lock.h"
#include "utils/guc_tables.h"
#include "utils/inval.h"

#include "base/compat.h"
#include "roles/undo.h"

/* What SET has assigned before a SET LOCAL. */
static const char *
masked_value(struct config_generic *setting)
{
	const union config_var_val *value = &setting->stack->masked.val;

	switch (setting->vartype)
	{
		case PGC_BOOL:
			return value->boolval ? "on" : "off";
		case PGC_INT:
			return psprintf("%d", value->intval);
		case PGC_REAL:
			return psprintf("%.17g", value->realval);
		case PGC_STRING:
			return value->stringval;
		case PGC_ENUM:
			return config_enum_lookup_by_value((struct config_enum *) setting, value->enumval);
	}
	pg_unreachable();
}

static bool
outlasts_transaction(const struct config_generic *setting)
{
	return setting->stack != NULL && setting->context >= PGC_SUSET &&
		   (setting->stack->state == GUC_SET || setting->stack->state == GUC_SET_LOCAL) &&
		   strcmp(setting->name, "transaction_isolation") != 0 &&
		   strcmp(setting->name, "transaction_read_only") != 0 &&
		   strcmp(setting->name, "transaction_deferrable") != 0 &&
		   strcmp(setting->name, "seed") != 0;
}

/* As DefElem, without an argument for RESET.  The session's user comes first, because setting it resets the role. */
static List *
lasting_settings(void)
{
	int n;
	struct config_generic **all = PaxosAllSettings(&n);
	List *settings = NIL;

	for (int i = 0; i < n; i++)
	{
		const char *value;
		DefElem *setting;

		if (!outlasts_transaction(all[i]))
			continue;
		value = all[i]->stack->state == GUC_SET_LOCAL ? masked_value(all[i])
				: all[i]->source == PGC_S_SESSION     ? GetConfigOption(all[i]->name, false, false)
													  : NULL;
		setting = makeDefElem(pstrdup(all[i]->name),
							  value != NULL ? (Node *) makeString(pstrdup(value)) : NULL, -1);
		settings = strcmp(setting->defname, "session_authorization") == 0
					   ? lcons(setting, settings)
					   : lappend(settings, setting);
	}
	return settings;
}

/* Of LockInstanceData *, each with one mode in waitLockMode. */
static List *
advisory_locks(void)
{
	const LockData *data = GetLockStatusData();
	List *locks = NIL;

	for (int i = 0; i < data->nelements; i++)
	{
		const LockInstanceData *held = &data->locks[i];

		if (held->pid != MyProcPid || held->locktag.locktag_lockmethodid != USER_LOCKMETHOD)
			continue;
		for (LOCKMODE mode = AccessShareLock; mode <= MaxLockMode; mode++)
		{
			LockInstanceData *lock;

			if ((held->holdMask & LOCKBIT_ON(mode)) == 0)
				continue;
			lock = palloc(sizeof(LockInstanceData));
			*lock = (LockInstanceData){.locktag = held->locktag, .waitLockMode = mode};
			locks = lappend(locks, lock);
		}
	}
	return locks;
}

static void
pass_locks(const List *locks, bool to_session)
{
	ListCell *lc;

	foreach (lc, locks)
	{
		const LockInstanceData *lock = lfirst(lc);

		(void) LockAcquire(&lock->locktag, lock->waitLockMode, to_session, false);
		if (!to_session)
			(void) LockRelease(&lock->locktag, lock->waitLockMode, true);
	}
}

List *
paxos_undo_transaction(MemoryContext context)
{
	List *settings;
	List *locks;

	MemoryContextSwitchTo(context);
	settings = lasting_settings();
	locks = advisory_locks();

	HOLD_INTERRUPTS();
	pass_locks(locks, true);
	AbortCurrentTransaction();
	StartTransactionCommand();
	pass_locks(locks, false);
	RESUME_INTERRUPTS();
	return settings;
}

/* The session was allowed to make them.  SET ROLE can name a role that has just been created. */
void
paxos_undo_restore_settings(const List *settings)
{
	ListCell *lc;

	AcceptInvalidationMessages();
	foreach (lc, settings)
	{
		const DefElem *setting = lfirst(lc);

		SetConfigOption(setting->defname, setting->arg != NULL ? strVal(setting->arg) : NULL,
						PGC_SUSET, PGC_S_SESSION);
	}
}
