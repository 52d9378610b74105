/*
 * temporary.h
 *	  Temporary views that depend on a consensus table (ddl/apply/temporary.c).
 */
#ifndef PAXOS_DDL_APPLY_TEMPORARY_H
#define PAXOS_DDL_APPLY_TEMPORARY_H

#include "catalog/objectaddress.h"
#include "nodes/parsenodes.h"

/* Is it the query of a temporary view, or a default of a temporary table? */
extern bool paxos_temporary_gives_way(const ObjectAddress *user);

/* Is it a column of a temporary table?  That may have the row type of a consensus table. */
extern bool paxos_is_temporary_column(const ObjectAddress *user);

/* Drop the views and defaults that depend on this object or column, which is about to be dropped. */
extern void paxos_drop_temporary_views(const ObjectAddress *used);

/* The same for a table that is about to be dropped, and the temporary functions and columns that use its row type. */
extern void paxos_drop_temporary_users(Oid table);

/* Only those in the way of the statement, also in the table's children; and such temporary functions. */
extern void paxos_drop_temporary_views_for(const AlterTableStmt *stmt, Oid table);

/* The PaxosUse of the table's row type, and of the types that contain it. */
extern List *paxos_row_type_uses(Oid table);

#endif /* PAXOS_DDL_APPLY_TEMPORARY_H */
