/*
 * local_tables.h
 *	  Local tables that have the names of the cluster's tables.
 */
#ifndef PAXOSCTL_LOCAL_TABLES_H
#define PAXOSCTL_LOCAL_TABLES_H

#include "database.h"

/*
 * The local tables of 'conn' that have the name of a consensus table of 'member'.  The column "name"
 * is qualified and quoted.  There are no rows if either server cannot tell.
 */
extern PGresult *tables_in_the_way(PGconn *conn, PGconn *member);

/* SQL that moves these tables to other schemas, with their rows, indexes and sequences. */
extern const char *statement_to_move(const PGresult *tables);

#endif /* PAXOSCTL_LOCAL_TABLES_H */
