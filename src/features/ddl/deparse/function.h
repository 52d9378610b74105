/*
 * function.h
 *	  The definition of a function or procedure (ddl/deparse/function.c).
 */
#ifndef PAXOS_DDL_DEPARSE_FUNCTION_H
#define PAXOS_DDL_DEPARSE_FUNCTION_H

#include "access/htup.h"

/* Use this instead of pg_get_functiondef(), whose SET clauses can have another meaning than the function's. */
extern char *paxos_function_definition(Oid function);

/* Has this row of pg_proc a list that cannot be split?  The function above then fails. */
extern bool paxos_function_has_malformed_list(HeapTuple row);

#endif /* PAXOS_DDL_DEPARSE_FUNCTION_H */
