/*
 * stored_call.h
 *	  The calls and conversions in a stored definition that a new overload or cast could capture (ddl/bindings/stored_call.c).
 */
#ifndef PAXOS_DDL_BINDINGS_STORED_CALL_H
#define PAXOS_DDL_BINDINGS_STORED_CALL_H

#include "catalog/objectaddress.h"
#include "catalog/pg_cast.h"

/* Does one of them take the row of a table?  Its meaning then depends on the table's parents, and on its OF type. */
extern bool paxos_stored_calls_pass_rows(const ObjectAddress *part);

/* The overloads, casts and tables that decide what the calls mean, of ObjectAddress *. */
extern List *paxos_stored_calls_context(const ObjectAddress *part);

/* The OIDs of the user-defined casts between whose types it converts in another way, because it is older. */
extern List *paxos_stored_bypassed_casts(const ObjectAddress *part);

#endif /* PAXOS_DDL_BINDINGS_STORED_CALL_H */
