/*
 * sum.h
 *	  "column +=" and "column -=" where what is added is of another type than the column: an
 *	  interval to a time, days to a date, a number to an address.
 */
#ifndef PAXOS_KEYED_SUM_H
#define PAXOS_KEYED_SUM_H

#include "command/command.h"
#include "keyed/columns.h"

/*
 * The type of what is added to a column without + and - of its own; 42883 if there is no such operator.  'text' is NULL for
 * a null, and 'number' says that it was a JSON number.
 */
extern Oid paxos_api_sum_operand(PaxosApiColumn *c, bool subtract, const char *text, bool number);

/* Turns such a set into what a command can say.  Returns false if nodes might compute different values. */
extern bool paxos_api_put_sum(PaxosColumn *set, PaxosApiColumn *c, Oid operand);

/* The same for PAXOS_COND_JSON_EQ or _NE with a null, on a column of type jsonb. */
extern void paxos_api_put_json_null(PaxosColumn *condition, PaxosApiColumn *c);

#endif /* PAXOS_KEYED_SUM_H */
