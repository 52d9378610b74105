/*
 * parsed_text.h
 *	  Text that the constraints, generated columns and indexes of a table parse (tables/parsed_text.c).
 */
#ifndef PAXOS_TABLES_PARSED_TEXT_H
#define PAXOS_TABLES_PARSED_TEXT_H

#include "executor/tuptable.h"
#include "nodes/pg_list.h"
#include "utils/relcache.h"

/* Which expressions of a table; bits. */
#define PAXOS_PARSED_BY_GENERATED 0x01 /* generated columns */
#define PAXOS_PARSED_BY_OTHERS 0x02    /* CHECK constraints and indexes */
#define PAXOS_PARSED_BY_ANY (PAXOS_PARSED_BY_GENERATED | PAXOS_PARSED_BY_OTHERS)

/* What they parse, as a new list of PaxosParsedArgument (values/nesting.h).  Usually NIL. */
extern List *paxos_parsed_arguments(Relation rel, int by);

/* Raises 54001 if one of the arguments, evaluated over the row, is nested too deeply. */
extern void paxos_parsed_check_row(List *arguments, TupleTableSlot *row);

/* Are they all plain columns, so that the check runs no function? */
extern bool paxos_parsed_are_columns(const List *arguments);

#endif /* PAXOS_TABLES_PARSED_TEXT_H */
