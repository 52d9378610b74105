/*
 * sql_function.h
 *	  Arguments and results of SQL-callable functions (base/sql_function.c).
 */
#ifndef PAXOS_BASE_SQL_FUNCTION_H
#define PAXOS_BASE_SQL_FUNCTION_H

#include "fmgr.h"
#include "utils/uuid.h"

/* Error 22004 if that argument is null. */
extern void paxos_require_argument(FunctionCallInfo fcinfo, int n, const char *name);

/* The result of a function that is declared to return one row. */
extern Datum paxos_result_row(FunctionCallInfo fcinfo, Datum *values, bool *nulls);

extern char *paxos_uuid_text(const pg_uuid_t *uuid);

#endif /* PAXOS_BASE_SQL_FUNCTION_H */
