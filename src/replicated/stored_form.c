/*
 * stored_form.c
 *	  The form in which the values of a consensus table's row are stored.
 *
 * A row must fit into its indexes on all nodes or on none, so its compression cannot be left to the session's settings
 * (apply/index_entry.c).  The access method sees to that for most rows (locks/access_method.c).  Rows that are written
 * like those of a system catalog do not pass it (replicated/kv_version.c).
 *
 * No state beside the hook.
 */
#include "postgres.h"

#include "replicated/stored_form.h"

void (*paxos_row_store_hook)(Relation rel, TupleTableSlot *row) = NULL;

void
paxos_row_prepare(Relation rel, TupleTableSlot *row)
{
	if (paxos_row_store_hook != NULL)
		paxos_row_store_hook(rel, row);
}
