/*
 * object.h
 *	  Objects that exist on every node (tables/object.c), written down: the statement that
 *	  makes one, and what follows it.
 */
#ifndef PAXOS_DDL_DEPARSE_OBJECT_H
#define PAXOS_DDL_DEPARSE_OBJECT_H

#include "catalog/objectaddress.h"
#include "nodes/pg_list.h"

/* The statements that make it, every name qualified; 0A000 for what cannot be shared. */
extern char *paxos_object_definition(const ObjectAddress *object);

/*
 * The same for another node, with the dropped attributes of a composite type.  They count toward the limit on attributes, and
 * make ROW(...)::type IS NOT NULL false.
 */
extern char *paxos_object_exact_definition(const ObjectAddress *object);

/* What CREATE does not say: privileges, comments; of char *.  grantors: see privileges/deparse.h. */
extern List *paxos_object_rest(const ObjectAddress *object, bool grantors);

/* The default of a view's column, written down; NULL: it has none. */
extern char *paxos_view_default(const ObjectAddress *view, const char *column);

/* The statement that says whether a materialized view is populated (ddl/apply/matview.c). */
extern char *paxos_deparse_matview_state(Oid relid, bool populated);

#endif /* PAXOS_DDL_DEPARSE_OBJECT_H */
