/*
 * catalog_scan.h
 *	  Reading and changing rows of PostgreSQL's catalogs (base/catalog_scan.c).
 *
 * The lists have copies of the rows, as HeapTuple.  A snapshot of NULL is that of the catalogs.
 */
#ifndef PAXOS_BASE_CATALOG_SCAN_H
#define PAXOS_BASE_CATALOG_SCAN_H

#include "access/htup_details.h"
#include "catalog/objectaddress.h"
#include "catalog/pg_database.h"
#include "nodes/pg_list.h"
#include "utils/snapshot.h"

#define lfirst_form(lc) ((void *) GETSTRUCT((HeapTuple) lfirst(lc)))

extern List *paxos_scan_all(Oid catalog, Snapshot snapshot);

/* Those of objects that initdb has not made. */
extern List *paxos_scan_created(Oid catalog, Snapshot snapshot);

/* By the first column of the index. */
extern List *paxos_scan_oid(Oid catalog, Oid index, AttrNumber column, Oid value);

/* From pg_depend, with those of columns.  The second takes InvalidOid for any object of the class. */
extern List *paxos_scan_dependencies_of(Oid class_id, Oid object_id);
extern List *paxos_scan_dependencies_on(Oid class_id, Oid object_id, Snapshot snapshot);

/* From pg_shdepend, as Form_pg_shdepend: this database's dependencies of one kind on the role. */
extern List *paxos_scan_role_dependents(Oid role, char kind);

/* A copy of the object's row, or NULL. */
extern HeapTuple paxos_object_row(Oid class_id, Oid object_id);

/* Sets a column of that row, and leaves the command counter alone.  Returns false if the object is missing. */
extern bool paxos_object_set(Oid class_id, Oid object_id, int column, Datum value, bool missing_ok);

/* InvalidOid if there is no such function. */
extern Oid paxos_function_language(Oid function);

/* NULL unless it is written in C, and initdb has not made it. */
extern char *paxos_function_symbol(Oid function);

/* NULL if there is none.  It works during authentication. */
extern Form_pg_database paxos_database_at_login(const char *name);
extern HeapTuple paxos_database_row_at_login(const char *name);

#endif /* PAXOS_BASE_CATALOG_SCAN_H */
