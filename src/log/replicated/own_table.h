/*
 * own_table.h
 *	  Opening, emptying and resetting the extension's own tables.
 */
#ifndef PAXOS_REPLICATED_OWN_TABLE_H
#define PAXOS_REPLICATED_OWN_TABLE_H

#include "utils/relcache.h"

/*
 * For changes by the learner, which lets nobody keep it waiting; 55000 if the table or the index is
 * missing.  The index's number is wanted by scans.
 */
extern Relation paxos_own_table(const char *name, const char *index_name, Oid *index);

/* Delete all rows, if the table is there: by row, as no trigger of it may fire. */
extern void paxos_own_table_clear(const char *name);

typedef struct PaxosOwnColumn
{
	const char *name;
	const char *text;
} PaxosOwnColumn;

/*
 * Change or delete the row of a table that has one at most, and that nobody else is writing.  Such a table has no key,
 * so SQL would refuse if a publication has all tables.  The array ends with an element whose name is NULL.
 */
extern void paxos_own_row_update(const char *name, const PaxosOwnColumn *columns);
extern void paxos_own_row_delete(const char *name);

#endif /* PAXOS_REPLICATED_OWN_TABLE_H */
