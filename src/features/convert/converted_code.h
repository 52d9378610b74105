/*
 * converted_code.h
 *	  Users' code in the indexes and partition keys of converted tables (convert/converted_code.c).
 */
#ifndef PAXOS_CONVERT_CONVERTED_CODE_H
#define PAXOS_CONVERT_CONVERTED_CODE_H

#include "nodes/pg_list.h"

/* The OIDs of the indexes of this locked table that its conversion rebuilds. */
extern List *paxos_converted_code_indexes(Oid relid);

/* Raises an error if ALTER TYPE or settings have left values in this locked table that a node that joins would not get. */
extern void paxos_converted_check_values(Oid relid);

/*
 * Call these when all objects have been recorded as replicated.  The first raises an error if the rows do not fit the code.  The
 * second also rebuilds indexes.
 */
extern void paxos_converted_check_rows(Oid relid);
extern void paxos_converted_code_adopt(Oid relid);

#endif /* PAXOS_CONVERT_CONVERTED_CODE_H */
