/*
 * replace.h
 *	  A snapshot's table takes the place of the one that an extension's script has made (extensions/replace.c).
 */
#ifndef PAXOS_EXTENSIONS_REPLACE_H
#define PAXOS_EXTENSIONS_REPLACE_H

#include "nodes/pg_list.h"

/* This node has had the extension as a local one, so its tables can have rows that no other node has. */
extern void paxos_extension_was_local(Oid extension);

/* The local table of this name, if it belongs to a replicated extension.  Otherwise InvalidOid. */
extern Oid paxos_extension_table_named(const char *schema, const char *name);

/*
 * Each of the 'loaded' tables, which are still in their loading schemas, takes over from the one at the same position of 'old'.
 * These are dropped.  Returns statements that have to be executed once the loaded tables have their names.
 */
extern List *paxos_extension_replace_tables(const List *old, const List *loaded);

#endif /* PAXOS_EXTENSIONS_REPLACE_H */
