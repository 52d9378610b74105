/*
 * kept_value.h
 *	  A column of a write set's row whose value is not sent (writeset/kept_values.c).
 */
#ifndef PAXOS_COMMAND_KEPT_VALUE_H
#define PAXOS_COMMAND_KEPT_VALUE_H

#include "command/command.h"

/*
 * From version 5 on, PaxosColumn.op in the new version of a row that keeps its key.  The column has the value of the
 * version that it replaces, and is encoded like a null.
 */
#define PAXOS_VALUE_KEPT 2

static inline bool
paxos_row_keeps_values(const PaxosSetRow *row)
{
	for (int i = 0; i < row->n_row; i++)
	{
		if (row->row[i].op == PAXOS_VALUE_KEPT)
			return true;
	}
	return false;
}

#endif /* PAXOS_COMMAND_KEPT_VALUE_H */
