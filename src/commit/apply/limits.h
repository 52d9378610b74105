/*
 * limits.h
 *	  Limits on the rows that commands compute at their slot (apply/limits.c).
 */
#ifndef PAXOS_APPLY_LIMITS_H
#define PAXOS_APPLY_LIMITS_H

#include "executor/tuptable.h"
#include "nodes/pg_list.h"
#include "utils/relcache.h"

/* The rows in the result of one command with several operations, before and after, as text. */
#define PAXOS_MAX_ANSWER_BYTES ((Size) 16 * 1024 * 1024)

/* Checks the values of the generated columns (values/value_check.h). */
extern void paxos_limits_check_generated(TupleTableSlot *row);

/*
 * To be called around a DDL statement.  The first checks what the statement will parse, the second
 * the rows that it has rewritten.  The second takes what the first has returned.
 */
extern List *paxos_limits_before_ddl(Node *stmt, const char *sql);
extern void paxos_limits_after_ddl(List *tables);

#endif /* PAXOS_APPLY_LIMITS_H */
