/*
 * stored_form.c
 *	  The form in which the values of a consensus table's row are stored.
 *
 * A row must fit into its indexes on all nodes or on none, so its compression cannot be left to the session's settings
 * (indexes/entry.c).  The access method sees to that for most rows (row_locks/access_method.c).  Rows that are written
 * like those of a system catalog do not pass it (feed/kv_version.c).
 *
 * No state beside the hook.
 */
#include "postgres.h"

#include "access/toast_compression.h"
#include "utils/guc.h"

#include "replicated/stored_form.h"

void (*paxos_row_store_hook)(Relation rel) = NULL;

void
paxos_fix_compression(void)
{
	if (default_toast_compression != TOAST_PGLZ_COMPRESSION)
		(void) set_config_option("default_toast_compression", "pglz", PGC_USERSET, PGC_S_SESSION,
								 GUC_ACTION_LOCAL, true, ERROR, false);
}

void
paxos_row_prepare(Relation rel)
{
	/* The statement can have changed the setting since it began. */
	paxos_fix_compression();
	if (paxos_row_store_hook != NULL)
		paxos_row_store_hook(rel);
}
