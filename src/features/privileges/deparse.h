/*
 * deparse.h
 *	  Queries that return the privileges on an object as GRANT and REVOKE statements.
 *
 * The statements turn the privileges of a new object into those of this one.  With 'grantors', one
 * that was not granted by the owner ends in GRANTED BY.  PostgreSQL does not accept that clause
 * from another role; privileges/snapshot.c does.
 */
#ifndef PAXOS_PRIVILEGES_DEPARSE_H
#define PAXOS_PRIVILEGES_DEPARSE_H

#include "catalog/objectaddress.h"

/* For relation $1 and its columns, without grantors. */
extern const char *const paxos_grants_query;

/* The same with grantors, and for the sequences of its columns, each named by its column.  $2 lists those to leave out. */
extern const char *const paxos_table_grants_query;

/* For the sequences of its columns alone, without grantors. */
extern const char *const paxos_sequence_grants_query;

/* The statements for a replicated object, as it is now; of char *. */
extern List *paxos_deparse_grants(const ObjectAddress *object, bool grantors);

#endif /* PAXOS_PRIVILEGES_DEPARSE_H */
