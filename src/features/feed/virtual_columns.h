/*
 * virtual_columns.h
 *	  Virtual generated columns in change feeds (feed/virtual_columns.c).
 */
#ifndef PAXOS_FEED_VIRTUAL_COLUMNS_H
#define PAXOS_FEED_VIRTUAL_COLUMNS_H

#include "executor/tuptable.h"

/* As paxos_row_json(), with the values of virtual columns.  The caller has locked the table. */
extern char *paxos_json_with_virtual(Oid relid, TupleTableSlot *row);

#endif /* PAXOS_FEED_VIRTUAL_COLUMNS_H */
